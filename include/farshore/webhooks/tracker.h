/*
 * tracker.h - decide which notices the observer posts, and when.
 *
 * The tracker compares what the model shows with what was reported last. After a start or a change of observer,
 * "reported last" is what the previous observer stored in the state bucket.
 * It does no I/O and reads no clock. Thread: one at a time.
 */
#ifndef FARSHORE_WEBHOOKS_TRACKER_H
#define FARSHORE_WEBHOOKS_TRACKER_H

#include <stddef.h>

#include "farshore/core/events/event.h"
#include "farshore/core/problems/problem_list.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_run.h"
#include "farshore/webhooks/notice.h"

#define TRACKER_SETTLE_NS                                                                          \
    (5 * INT64_C(1000000000)) /* the first verdicts are based on too few replies */
#define TRACKER_CONFIRM_NS (5 * INT64_C(1000000000)) /* a notice waits this long for the bucket */
#define TRACKER_LOST_NS                                                                            \
    (3 * INT64_C(1000000000)) /* the lock is released before the run's end is read */

/* A run that stops this soon after a step has failed gets one notice, STOPPED, and not two. */
#define TRACKER_STEP_NS (2 * INT64_C(1000000000))

/* By then an observer that has started has found the problems that its predecessor knew. */
#define TRACKER_FOUND_NS (30 * INT64_C(1000000000))

/* The present. Everything is borrowed for one call. */
struct tracker_input {
    int64_t mono_ns, at_ns;
    int64_t clear_ns;                  /* verdict.clear */
    const struct region_view *regions; /* the configured ones */
    size_t region_count;
    const struct problem_list *problems;
    const struct run_view *run;              /* the newest; NULL none */
    const struct run_step_view *approval;    /* the one that this run waits for; NULL none */
    const struct run_step_view *failed_step; /* as of view_failed_step(); NULL none */
    const struct check_history *readiness;   /* NULL none */
    int64_t check_paused_at_ns;              /* as in struct scheduled_check */
    bool has_no_connection;                  /* the view login is connected to no region */
    bool is_acting;                          /* view_run_redirects_clients() */
    bool has_bucket;                         /* without it, observers do not know of each other */
    bool is_standing_by;                     /* another observer is active, and was seen lately */
    int64_t confirmed_at_ns; /* when the bucket last accepted this observer's write; 0 never */
};

struct tracker;

/* hold_ns is verdict.hold. Returns NULL without memory. */
struct tracker *tracker_new(int64_t hold_ns, struct notice_sink sink);
void tracker_free(struct tracker *tracker);

/* Learn from another observer's EVT_PAST, EVT_PROBLEM and EVT_OBSERVER. Other events are ignored. */
void tracker_inherit(struct tracker *tracker, const struct event *event);

/*
 * Call it several times a second. Notices that are due go to the sink, in order.
 *
 * Returns  true while notices wait for a write to the state bucket.
 */
bool tracker_update(struct tracker *tracker, const struct tracker_input *input);

#endif
