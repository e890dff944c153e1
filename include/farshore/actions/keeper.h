/*
 * keeper.h - the fence watchdog: resends fences until every server of a returning region has them.
 *
 * A server before 2.9.12 that returns and catches up from a snapshot keeps the subjects that a
 * stream had before the outage, so the old origin accepts writes alongside the promoted stream. The
 * same update does apply if it is sent again after the snapshot. The watchdog therefore waits for
 * the region's servers to catch up, then sends each missing fence every half second. It reports the
 * last sequence before the outage of each stream that accepted writes.
 *
 * Thread  the caller's, which blocks.
 * Source  docs/reference/fences.md
 */
#ifndef FARSHORE_ACTIONS_KEEPER_H
#define FARSHORE_ACTIONS_KEEPER_H

#include <stddef.h>

#include "farshore/actions/api.h"
#include "farshore/core/events/event.h"
#include "farshore/core/plan/plan_step.h"

struct keeper_options {
    struct api *api;
    const struct api_right *right;  /* its lock comes from lock_follow() */
    const struct plan_step *fences; /* the fence steps of the run */
    size_t fence_count;
    const char *region; /* the fenced region */
    bool is_unsure;     /* some fences may have been undone since: query the meta group first */
    int64_t away_ns;    /* UTC time during the outage; a fence's PLAN_AWAY takes precedence */
    bool (*is_over)(void *context); /* polled several times a second; true stops the watchdog */
    /* Called after the last fence, for each stream written to since the region returned. */
    void (*found_end)(void *context, const struct evt_stream_end *end);
    void *context;
};

enum keeper_end {
    KEEPER_DONE,  /* each server of the region showed each fence */
    KEEPER_TAKEN, /* the fences were undone, so none is left to enforce */
    KEEPER_ENDED, /* stopped early, by is_over() or an error */
};

/* Run until every server has every fence, no fence is left, or is_over() returns true. text
 * (ERR_TEXT_BYTES) receives the reason. */
enum keeper_end keeper_work(const struct keeper_options *options, char *text);

#endif
