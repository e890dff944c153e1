/*
 * plan_request.h - what the command lines of `plan` and `run` ask for, and what they know at once.
 */
#ifndef FARSHORE_FAILOVER_PLAN_REQUEST_H
#define FARSHORE_FAILOVER_PLAN_REQUEST_H

#include "config/config_types.h"
#include "config/disk_check.h"
#include "config/options.h"
#include "connect/custom_steps.h"
#include "farshore/core/plan.h"
#include "plan_files.h"
#include "session/run_history.h"

#define PLAN_STREAMS_MOST 1024

struct plan_asked {
    struct plan_request request;
    const char *streams[PLAN_STREAMS_MOST];
    struct plan_waiver waivers[OPTIONS_LIST];
    char *names; /* the words of --streams */
    struct plan_files *files;
    struct custom_problems problems; /* of request.custom */
};

/*
 * Read verb, streams, recipe and waivers; then, against a configuration, the regions and keep_names.
 *
 * Returns  ST_OK; ST_INVALID with the message for the user.
 */
enum fs_status plan_ask(const struct options *options, struct plan_asked *out, struct err *err);
enum fs_status plan_ask_config(const struct options *options, const struct config *config,
                               struct plan_asked *asked, struct err *err);
void plan_ask_end(struct plan_asked *asked);

/* The `kubernetes` section; it borrows from the configuration. */
struct plan_kube_settings plan_kube_settings_of(const struct config *config);

/* failover.priority; it borrows from the configuration. */
struct stream_priority plan_priority_of(const struct config *config);

/* How long to observe at most: --for, or long enough for what the plan is asked to believe. */
int64_t plan_look_ns(const struct options *options);

/* What this machine knows beside the options. Zero-initialise but for cluster; plan_here_end() frees. */
struct plan_here {
    char cluster[PAST_CLUSTER_BYTES]; /* whose runs count: plan_past_cluster() */
    struct place journal;
    struct plan_past past;
};
void plan_here_end(struct plan_here *here);

/*
 * What the options and this machine's disk say; all else is marked as not queried.
 *
 * at_ns  UTC, now.
 */
void plan_take_facts(const struct options *options, const struct plan_asked *asked, int64_t at_ns,
                     struct plan_here *here, struct plan_facts *out);

#endif
