/*
 * plan_request.h - the request that `plan` or `run` gets from its command line, and the facts that
 * need no server.
 */
#ifndef FARSHORE_FAILOVER_PLAN_REQUEST_H
#define FARSHORE_FAILOVER_PLAN_REQUEST_H

#include "farshore/config/config_types.h"
#include "farshore/config/disk_check.h"
#include "farshore/config/options.h"
#include "farshore/connect/custom_steps.h"
#include "farshore/core/plan/plan.h"
#include "farshore/core/views/agreement.h"
#include "farshore/failover/plan_files.h"
#include "farshore/session/run_history.h"

struct plan_asked {
    struct plan_request request;
    const char *streams[PLAN_STREAMS_MOST], *excepted[PLAN_STREAMS_MOST];
    struct plan_waiver waivers[OPTIONS_LIST];
    char *names; /* storage for the names of --streams or --except */
    struct plan_files *files;
    struct custom_problems problems; /* errors found in request.custom */
};

/*
 * plan_ask() parses the verb, streams, recipe and waivers. plan_query_config() then resolves the
 * regions and keep_names against the configuration.
 *
 * Both return ST_OK, or ST_INVALID with a message for the user.
 */
enum fs_status plan_ask(const struct options *options, struct plan_asked *out, struct err *err);
enum fs_status plan_query_config(const struct options *options, const struct config *config,
                                 struct plan_asked *asked, struct err *err);
void plan_ask_end(struct plan_asked *asked);

/* The `kubernetes` section; it borrows from the configuration. */
struct plan_kube_settings plan_kube_settings_of(const struct config *config);

/* failover.priority; it borrows from the configuration. */
struct stream_priority plan_priority_of(const struct config *config);
struct link_settings plan_link_settings_of(const struct config *config);

/* The longest time to observe before planning: --for, or a default that suits the options. */
int64_t plan_look_ns(const struct options *options);

/* What must be known to end that observation early. */
enum agreement_use plan_look_use(const struct plan_request *request);

/* Facts from this machine's disk. Zero-initialise, set `cluster`; free with plan_here_end(). */
struct plan_here {
    char cluster[PAST_CLUSTER_BYTES]; /* only this deployment's runs count: plan_past_cluster() */
    struct place journal;
    struct plan_past past;
};
void plan_here_end(struct plan_here *here);

/* Fill `out` from the options and this machine's disk, and mark all other facts as not queried.
 * `at_ns` is the current UTC time. */
void plan_take_facts(const struct options *options, const struct plan_asked *asked, int64_t at_ns,
                     struct plan_here *here, struct plan_facts *out);

/* What the options and the configuration say of keeping names; TRI_UNKNOWN if they leave it open. */
enum tri plan_wants_names(enum plan_verb verb, const struct config *config,
                          const struct options *options);

#endif
