/*
 * plan_wait.h - wait for what time alone brings, instead of ending in a STOP.
 *
 * `plan` and `run` wait before they make their plan, unless --for says how long to observe:
 *   - until the servers that answer have reported the streams that the plan needs;
 *   - for a surviving server that has only just fallen silent;
 *   - for a fresh verdict, if the observer's last one was too old to take over;
 *   - without an observer, until the old region's verdict is settled and a meta leader is elected;
 *   - until the meta leader lists the origins whose configs farshore never saw, which a run of
 *     `offline` in another process brings about at once;
 *   - until the Kubernetes clusters have listed their objects;
 *   - after this process has stalled, until it has new samples.
 * A region that is alive is not waited for to die, and every wait has a deadline.
 *
 * Even with --for, they wait for the rest of an observer's state of which they have read a part.
 *
 *   plan_wait_begin(); plan_wait_check(); while (!is_over) { plan_wait_poll(); plan_wait_check(); }
 */
#ifndef FARSHORE_FAILOVER_PLAN_WAIT_H
#define FARSHORE_FAILOVER_PLAN_WAIT_H

#include "farshore/config/config_types.h"
#include "farshore/config/options.h"
#include "farshore/failover/plan_query.h"
#include "farshore/session/session.h"

#define PLAN_WAIT_STALLED "waiting for new samples, because this process was busy or suspended"

struct ev_loop;

struct plan_wait {
    bool is_over;
    char news[2048]; /* what the last check waits for, as lines to print; "" if none is due */

    const struct options *options;
    const struct config *config;
    const struct plan_request *request;
    struct api *api; /* NULL without a login; configs cannot be fetched then */
    struct plan *plan;
    struct plan_live_facts received;
    struct api_permissions permissions; /* fetched once configs are waited for */
    bool wants_configs;                 /* at some time during this wait */
    bool has_permissions;
    bool is_flagging;             /* a run of `offline` holds the lock */
    bool is_state_partial;        /* at the last check */
    int64_t partial_ns;           /* monotonic: when it was first found so; 0 never */
    unsigned state_polls;         /* pauses for that reason, which `polls` omits */
    int64_t begin_ns, printed_ns; /* monotonic */
    unsigned polls, printed;      /* printed: the `enum reason` bits of the last line */
};

/* All arguments outlive the wait. */
void plan_wait_begin(struct plan_wait *wait, const struct options *options,
                     const struct config *config, const struct plan_request *request,
                     struct api *api);

/* Does the session's model have only a part of the observer's state? Thread: the loop's. */
bool plan_wait_is_state_partial(struct session *session);

/* Set is_over and news. is_state_partial is from the same moment as the model. Thread: the model's. */
void plan_wait_check(struct plan_wait *wait, const struct model *model, bool is_state_partial);

/* Sleep briefly, then query the servers. Do not call it on the event loop's thread. */
void plan_wait_poll(struct plan_wait *wait);

void plan_wait_end(struct plan_wait *wait);

/* After the wait: ST_REFUSED if a plan could leave something out without a guard noticing. */
enum fs_status plan_wait_result(const struct plan_wait *wait, struct err *err);

/*
 * Run the whole wait for `farshore plan`, whose thread runs the event loop, and print progress to
 * standard error. It first publishes to the session the promoted streams that this machine's
 * journals record.
 *
 * is_interrupted  set by a watcher of the loop, which also breaks the loop.
 */
void plan_wait_on_loop(struct plan_wait *wait, struct ev_loop *loop, struct session *session,
                       const bool *is_interrupted);

#endif
