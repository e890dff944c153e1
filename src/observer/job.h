/*
 * job.h - one thing that the observer does unattended.
 *
 * A job is one file, observer_NAME.c, that defines `const struct observer_job job_NAME`, and one line of
 * OBSERVER_JOBS. It works in one of three ways:
 *
 * - It takes turns with the other jobs on one thread: is_due(), run() and finish(). That is for a child process
 *   that needs the lock, so it happens only with an operator's login. observer_repair.c is the smallest.
 * - It works beside them, from tick() or a timer of its own, and keeps anything slow off the loop.
 *   observer_erase.c is an example.
 * - It is a feed of the session, which then also ends its NATS connections. observer_pulls.c is an example.
 *
 * Thread: the loop's, for every hook but run().
 */
#ifndef FARSHORE_OBSERVER_JOB_H
#define FARSHORE_OBSERVER_JOB_H

#include <stdatomic.h>

#include "farshore/base/strbuf.h"
#include "farshore/observer/observer.h"
#include "farshore/session/feed.h"

/* What a job may use; all of it outlives the job. run() may use only config and is_stopping. */
struct job_env {
    const struct observer *observer;
    const struct observer_options *options;
    const struct config *config;
    struct ev_loop *loop;
    struct session *session;
    const struct model *model;
    const atomic_bool *is_stopping; /* the observer ends, and waits for run() */
};

/* What the observer knows at this tick. A child's own rules decide what else is safe. */
struct job_moment {
    bool is_standing_by; /* another observer is the active one */
    bool is_free;        /* no run is open, and this observer is the active one */
    bool are_regions_ok; /* every configured region has the verdict OK */
    bool is_calm;        /* both */
    bool is_thread_free; /* no job has its turn */
    bool may_start;      /* calm, and the thread is free */
    bool is_locked;      /* another process holds the lock */
    bool has_unfinished_move;
};

/* Only the name is required. */
struct observer_job {
    const char *name; /* the source of its lines in the log */
    size_t
        state_bytes; /* each hook gets this memory, which begins zeroed, and outlives the session */
    const struct session_feed *feed;
    /* Before the session starts. close() follows, even after a failure. */
    enum fs_status (*open)(void *state, const struct job_env *env, struct err *err);
    /* Every second. */
    void (*tick)(void *state, const struct job_env *env, const struct job_moment *now);
    /* Every second, except during its own turn. True begins the turn, and requires is_thread_free. */
    bool (*is_due)(void *state, const struct job_env *env, const struct job_moment *now);
    /* The turn, on the thread. It may block. */
    void (*run)(void *state, const struct job_env *env);
    /* After run(), unless the observer ends. */
    void (*finish)(void *state, const struct job_env *env);
    /* Append to /metrics. */
    void (*metrics)(const void *state, struct strbuf *out);
    /* After the loop and any turn have ended. The session is still open. */
    void (*close)(void *state);
};

/* Every job, in the order in which each hook is called. So the most urgent turn comes first. */
/* clang-format off */
#define OBSERVER_JOBS \
    JOB(limits) \
    JOB(orphans) \
    JOB(mirror) \
    JOB(link) \
    JOB(repair) \
    JOB(expiry) \
    JOB(erase) \
    JOB(queues) \
    JOB(pulls) \
    JOB(pull_sample) \
    JOB(check) \
    JOB(webhooks)
/* clang-format on */

#define JOB(name) extern const struct observer_job job_##name;
OBSERVER_JOBS
#undef JOB

/* The state of another job, whose header says what may be read. It exists from the first open() on. */
const void *job_state(const struct job_env *env, const struct observer_job *job);

/* Log a text under the job's name. A remedy comes last, so a long text continues on further lines. */
void job_note(struct session *session, const struct observer_job *job, enum severity severity,
              const char *text);

#endif
