/*
 * outside_life.h - evidence from outside NATS that a silent region may only be cut off.
 *
 * It cannot show that the streams accept writes, so it keeps the region SUSPECT, and an operator's
 * assertion of its death overrides it.
 */
#ifndef FARSHORE_CORE_OUTSIDE_LIFE_H
#define FARSHORE_CORE_OUTSIDE_LIFE_H

#include "core/model/model_impl.h"

/* A static clause, such as "its API is healthy"; NULL if there is no such evidence. */
const char *outside_life_of(const struct model *model, const struct region_row *row);

#endif
