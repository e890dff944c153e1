/*
 * released_counts.h - read the numbers of outcome_counts.h from the texts of versions up to 0.5.0.
 */
#ifndef FARSHORE_CORE_RELEASED_COUNTS_H
#define FARSHORE_CORE_RELEASED_COUNTS_H

#include "farshore/core/formats/outcome_counts.h"

/* A completed run's final text, which may be NULL. What cannot be read stays zero. */
struct outcome_counts released_outcome_counts(const char *text);

/* The result of a COPY or ERASE. In other words than theirs, its counts are unknown. */
struct step_counts released_step_counts(const char *text);

#endif
