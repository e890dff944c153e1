/*
 * observer_mirror.h - decide when an observer runs `farshore setup` for copies.auto_mirror, and log the result.
 *
 * The child alone loads the operator's credentials. It takes the lock only if it has something to create.
 * Thread: one at a time. Times are monotonic.
 */
#ifndef FARSHORE_OBSERVER_MIRROR_H
#define FARSHORE_OBSERVER_MIRROR_H

#include "farshore/base/strbuf.h"
#include "farshore/config/config_login.h"
#include "farshore/core/formats/names.h"
#include "farshore/core/formats/observer_warning.h"
#include "farshore/core/model/model.h"
#include "farshore/core/views/view_copies.h"

/* A child lists all streams, so each of them lengthens the pause before one that is not urgent. */
#define OBSERVER_STREAM_PAUSE_NS INT64_C(2000000)

struct digest_set {
    uint64_t *rows; /* sorted */
    size_t count, capacity;
};

/* The state of job_mirror. Between turns, other jobs may read earliest_ns and creating_turns. */
struct observer_mirror {
    const struct config_list *patterns;
    void (*note)(void *context, enum severity severity, const char *text);
    void *context;
    struct digest_set tried;    /* the work that a child has seen, and that the model still shows */
    struct digest_set replaced; /* the recreated streams that were logged */
    struct digest_set warned;   /* the last child's warnings */
    int64_t earliest_ns;        /* of the next child */
    int64_t retry_ns;           /* when to try the same work again; INT64_MAX never */
    int64_t backoff_ns;
    uint64_t creating_turns;     /* the children that have created anything */
    struct copies_view measured; /* when the last child began, which also measured the budget */
    int64_t measured_ns;         /* then; INT64_MIN never */
    char warnings[OBSERVER_WARNINGS][OBSERVER_WARNING_BYTES]; /* for the heartbeat; "" none */
    struct strbuf output;                                     /* of the child */
    int exit_status;                                          /* -1: it did not exit by itself */
};

/* patterns is borrowed. note() gets each line for the log. */
void observer_mirror_begin(struct observer_mirror *self, const struct config_list *patterns,
                           void (*note)(void *context, enum severity severity, const char *text),
                           void *context);
void observer_mirror_end(struct observer_mirror *self);

/* Call it every second. After true, which needs may_start, set output and exit_status, and call finish(). */
bool observer_mirror_is_due(struct observer_mirror *self, const struct model *model, int64_t now_ns,
                            bool may_start);

/* Treat all work as new: after a run, an outage or an upgrade, setup may decide otherwise. */
void observer_mirror_forget(struct observer_mirror *self);

/* Log the output, without the warnings of the child before, set `warnings`, and schedule the next one. Returns whether
 * the child has created anything. */
bool observer_mirror_finish(struct observer_mirror *self, int64_t now_ns);

#endif
