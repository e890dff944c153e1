/*
 * review_action.h - the runs and steps that a review collects. Included by review.h.
 */
#ifndef FARSHORE_REPORT_REVIEW_ACTION_H
#define FARSHORE_REPORT_REVIEW_ACTION_H

#include <stddef.h>

#include "farshore/core/events/event.h"

#define REVIEW_ACTIONS 64

struct model;
struct review;
struct review_incident;

/* A point in time; unset if at_ns is 0. mono_ns is the model's clock and includes suspends. */
struct instant {
    int64_t mono_ns, at_ns;
};

/* An array's size, and the number of rows that did not fit. */
struct tally {
    size_t count, capacity;
    uint64_t more;
};

struct review_step {
    struct instant when; /* of the last state change; unset if not started */
    char *id, *title, *text, *counts;
    enum act_step_state state;
    int64_t index, code, took_ns;
};

/* The streams that had the alarm NO WRITES during a run. */
struct review_stall {
    char *stream;              /* the first; NULL none */
    uint32_t streams;          /* the most at one time */
    struct instant begin, end; /* of all stalls together */
    int64_t stalled_ns;        /* for which any stream was stalled */
};

struct review_action {
    char *run, *verb, *from, *to, *operator_name, *host, *reason, *sentence, *text, *counts;
    enum act_state state;
    struct instant begin, end; /* after an interruption, the latest end */
    struct review_step *steps;
    struct tally step_tally;
    const struct review_incident *incident; /* set by review_end(); NULL none */
    bool is_unordered;                      /* a step is not in the row of its index */
    int64_t planned_steps; /* of another process's long run, only some steps are recorded */
    char *totals;          /* as that process has counted them; NULL none */
    /* Which applications came back after the run moved streams, as the console said it last, or
     * when all were back. NULL if it never said. */
    char *applications;
    struct instant applications_at;
    bool are_applications_back;
    struct review_stall stall;
    struct review_step first_failure; /* only id, text and when; kept if the step is retried */
};

/* Collect a run or step event, and follow the applications after any other. */
void review_take_action(struct review *review, const struct model *model, const struct event *event,
                        struct instant now);
/* Give each run its incident, and each incident its failover. */
void review_assign_actions(struct review *review);
void review_free_actions(struct review *review);

/* True if the run belongs to this incident. NULL matches runs in no incident. */
bool review_is_of(const struct review_action *action, const struct review_incident *incident);

bool review_is_reconcile(const struct review_action *action);

#endif
