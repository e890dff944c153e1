/*
 * replay_outages.h - the incidents of a recording, counted from its index as an export counts them.
 */
#ifndef FARSHORE_REPLAY_REPLAY_OUTAGES_H
#define FARSHORE_REPLAY_REPLAY_OUTAGES_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/record/recording.h"
#include "farshore/replay/replay_blips.h"

struct replay_outages {
    size_t count;
    size_t current; /* from 1: the incident that is open right after the event; 0 none */
};

/* One pass over the index. blips may be NULL. seq: the event that `current` is about. */
struct replay_outages replay_count_outages(const struct recording *recording,
                                           const struct replay_blips *blips, uint64_t seq);

#endif
