/*
 * write_probe_header.h - the header that makes every stream reject a write probe.
 *
 * See:   docs/develop/architecture.md "Write probes"
 */
#ifndef FARSHORE_CORE_WRITE_PROBE_HEADER_H
#define FARSHORE_CORE_WRITE_PROBE_HEADER_H

#define WRITE_PROBE_HEADER "Nats-Expected-Last-Sequence"
/* No stream ever reaches this sequence: at one message a nanosecond it takes 31 years. If a
 * stream's last sequence did match, the probe would be stored. */
#define WRITE_PROBE_SEQUENCE "999999999999999999"

#endif
