/*
 * shortfall.h - messages of an origin that its mirror has passed, and yet does not hold.
 */
#ifndef FARSHORE_CORE_SHORTFALL_H
#define FARSHORE_CORE_SHORTFALL_H

#include "core/model/rows_stream.h"

/* Both streams must have been sampled, and have the same history. */
struct shortfall shortfall_of(const struct model *model, const struct mirror_row *row);

#endif
