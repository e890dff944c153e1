/*
 * preset.h - what the rows of PLAN_PRESETS have besides those of a move record's consumers.
 *
 * See: core/plan/consumers/plan_consumers.c; actions/steps/consumers/adopt_presets.c
 */
#ifndef FARSHORE_CORE_PRESET_H
#define FARSHORE_CORE_PRESET_H

/* The consumer is in memory, so only the snapshot format of nats-server 2.15 keeps its position. */
#define PRESET_NEEDS_ARCHIVE "needs_archive"

#endif
