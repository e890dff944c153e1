/*
 * gate_linker.h - the watcher's thread that follows the store with inotify, and keeps its links.
 *
 * It never waits for the network, so a new block is linked within milliseconds.
 */
#ifndef FARSHORE_GATE_GATE_LINKER_H
#define FARSHORE_GATE_GATE_LINKER_H

#include "farshore/core/watcher_report.h"
#include "gate.h"

/* A proof of contact that is older than this no longer shows that no failover happened. */
#define GATE_PROOF_NS INT64_C(2500000000)

struct gate_linker;

/* options is borrowed. NULL without memory or a thread. */
struct gate_linker *gate_linker_start(const struct gate_options *options);
void gate_linker_stop(struct gate_linker *linker); /* NULL is fine */

/* No failover had happened at this time of clock_mono_ns(). */
void gate_linker_prove(struct gate_linker *linker, int64_t at_ns);

/* Fill in the report's numbers and its store_problem. */
void gate_linker_report(struct gate_linker *linker, struct watcher_report *report);

#endif
