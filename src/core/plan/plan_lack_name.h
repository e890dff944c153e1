/*
 * plan_lack_name.h - names with which no request can be made for a stream.
 */
#ifndef FARSHORE_CORE_PLAN_LACK_NAME_H
#define FARSHORE_CORE_PLAN_LACK_NAME_H

#include "plan_impl.h"

/* Why a name of the stream, its mirror or its consumers cannot be sent; NULL if all can. */
const char *plan_lack_of_names(const struct planning *planning, const struct plan_stream *stream);

#endif
