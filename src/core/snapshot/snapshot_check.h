/*
 * snapshot_check.h - may a model that was read be worked with?
 */
#ifndef FARSHORE_CORE_SNAPSHOT_CHECK_H
#define FARSHORE_CORE_SNAPSHOT_CHECK_H

#include <stdbool.h>

struct model;

/* Do all numbers of rows point at rows that fit, and do all chains of rows end? */
bool snapshot_check(const struct model *model);

#endif
