/*
 * write_target.h - what the model knows about a stream that a write probe cannot find out by itself.
 *
 * See:   docs/reference/configuration.md "Write probes"
 */
#ifndef FARSHORE_CORE_WRITE_TARGET_H
#define FARSHORE_CORE_WRITE_TARGET_H

#include <stdint.h>

#include "farshore/core/formats/names.h"

struct model;

struct write_target {
    enum tri servers_trace; /* TRI_NO: a server is too old, and no trace is passed on to it */
    /* Servers deliver a trace to MQTT clients. Those may be in the account, or behind its leaf nodes. */
    bool may_reach_mqtt;
    bool is_silent; /* it has no_ack, so it replies to no publish */

    /* The servers check no storage limit for a trace. */
    int64_t replicas; /* 0: its config is unknown */
    bool is_in_memory;
    bool is_server_full; /* its leader's server is above its own limit */
};

/* region: of the connection that probes, which selects the JetStream domain. */
struct write_target write_target_of(const struct model *model, const char *region,
                                    const char *account, const char *stream);

#endif
