/*
 * replay_blips.h - the verdict changes in a recording's index that are a run's intended effects.
 */
#ifndef FARSHORE_REPLAY_REPLAY_BLIPS_H
#define FARSHORE_REPLAY_REPLAY_BLIPS_H

#include <stdint.h>

#include "farshore/record/recording.h"

struct replay_blips;

/* NULL without memory. Every function accepts NULL, which has no blips. */
struct replay_blips *replay_blips_new(void);
void replay_blips_free(struct replay_blips *blips);

/* Catch up with the recording at `path`, which may have grown or be another one. Cheap if it is neither. */
void replay_blips_update(struct replay_blips *blips, const char *path,
                         const struct recording *recording);

/* Is the index entry with this number either end of a DEGRADED that a run explains? */
bool replay_blips_has(const struct replay_blips *blips, uint64_t seq);

#endif
