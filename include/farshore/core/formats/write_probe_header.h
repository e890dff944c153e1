/*
 * write_probe_header.h - the headers that keep a write probe from streams and from subscribers.
 *
 * See:   docs/develop/architecture.md "Write probes"
 */
#ifndef FARSHORE_CORE_WRITE_PROBE_HEADER_H
#define FARSHORE_CORE_WRITE_PROBE_HEADER_H

#include <stdint.h>

#define WRITE_PROBE_HEADER "Nats-Expected-Last-Sequence"
/* No stream ever reaches this sequence: at one message a nanosecond it takes 31 years. If a
 * stream's last sequence did match, the probe would be stored. */
#define WRITE_PROBE_SEQUENCE "999999999999999999"

/* A server traces only with a destination to which the login may publish. Nothing subscribes to
 * ours, because the stream also sends its usual reply. */
#define WRITE_PROBE_TRACE_HEADER "Nats-Trace-Dest"
#define WRITE_PROBE_TRACE_SUBJECT "farshore.trace"

/* Initializes an array of struct nats_header. The first alone makes a probe that is not a trace. */
/* clang-format off */
#define WRITE_PROBE_TRACE_HEADERS {                        \
    {WRITE_PROBE_HEADER, WRITE_PROBE_SEQUENCE},            \
    {WRITE_PROBE_TRACE_HEADER, WRITE_PROBE_TRACE_SUBJECT}, \
    {"Nats-Trace-Only", "true"}}
/* clang-format on */

/* True from nats-server 2.11 on; an older server would deliver the probe. NULL is unknown, so false. */
bool write_probe_version_traces(const char *version);

/* True if this err_code shows that a stream's leader has examined the probe and rejected it. */
bool write_probe_is_rejection(int64_t code);

#endif
