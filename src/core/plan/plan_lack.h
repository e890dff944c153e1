/*
 * plan_lack.h - why no step can be planned for a stream.
 */
#ifndef FARSHORE_CORE_PLAN_LACK_H
#define FARSHORE_CORE_PLAN_LACK_H

#include "plan_impl.h"

/* Do its steps make streams of mirrors? */
bool plan_takes_mirrors(enum plan_verb verb);

/* In words; NULL: all is there. */
const char *plan_lack_of_stream(const struct planning *planning, const struct plan_stream *stream,
                                const struct plan_raws *raws);

#endif
