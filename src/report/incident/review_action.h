/*
 * review_action.h - runs that changed servers, as a review collects them.
 *
 * Included by review.h, which has the rules.
 */
#ifndef FARSHORE_REPORT_REVIEW_ACTION_H
#define FARSHORE_REPORT_REVIEW_ACTION_H

#include <stddef.h>

#include "farshore/core/event.h"

struct review;
struct review_incident;

/* A point in time; at_ns 0: it never came. mono_ns is the model's: time that was slept counts. */
struct instant {
    int64_t mono_ns, at_ns;
};

/* How many rows an array holds, and how many found no place. */
struct tally {
    size_t count, capacity;
    uint64_t more;
};

struct review_step {
    struct instant when; /* of its state; never of one that was not begun */
    char *id, *title, *text;
    enum act_step_state state;
    int64_t index, code, took_ns;
};

struct review_action {
    char *run, *verb, *from, *to, *operator_name, *host, *reason, *sentence, *text;
    enum act_state state;
    struct instant begin, end; /* the last one's where it was interrupted */
    struct review_step *steps;
    struct tally step_tally;
    bool is_unordered; /* a step is not in the row of its index */
};

/* A run or a step of one. */
void review_take_action(struct review *review, const struct event *event, struct instant now);
void review_free_actions(struct review *review);

/* Did it begin in this incident, or shortly before? NULL: in none. */
bool review_is_of(const struct review *review, const struct review_action *action,
                  const struct review_incident *incident);

/* The waived guards at the end of its confirmation, "G4,G5"; NULL when there are none. */
const char *review_waived(const struct review_action *action);

#endif
