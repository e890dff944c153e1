/*
 * monitor.h - the limits that operators gave a stream for the nats CLI's checks.
 *
 * They are strings in the stream's metadata, under io.nats.monitor.*. They override farshore's own
 * objective in live status, panels and the readiness check.
 */
#ifndef FARSHORE_CORE_MONITOR_H
#define FARSHORE_CORE_MONITOR_H

#include <stdint.h>

#include "farshore/core/util/json_decode.h"

struct monitor_limits {
    int64_t lag_critical;     /* messages; -1 not given */
    int64_t seen_critical_ns; /* -1 not given */
    int64_t peer_expect;      /* -1 not given */
    bool is_bad;              /* a limit is set but cannot be parsed */
};

void monitor_clear(struct monitor_limits *limits);

/* Read the "metadata" of a config. With enabled false all are as not given. */
void monitor_read_metadata(struct json_span metadata, struct monitor_limits *out);

/* The same from a stream's whole config; NULL, or one without metadata, gives no limits. */
void monitor_read_config(const char *raw, struct monitor_limits *out);

#endif
