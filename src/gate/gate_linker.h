/*
 * gate_linker.h - the watcher's thread that follows the store with inotify, and keeps its links.
 *
 * It never waits for the network, so a new block is linked within milliseconds. Without inotify
 * it polls.
 */
#ifndef FARSHORE_GATE_GATE_LINKER_H
#define FARSHORE_GATE_GATE_LINKER_H

#include "farshore/core/formats/watcher_report.h"
#include "farshore/gate/gate.h"

/* A proof of contact that is older than this no longer shows that no failover happened. */
#define GATE_PROOF_NS INT64_C(2500000000)

struct gate_linker;

/* options is borrowed. NULL without memory or a thread. */
struct gate_linker *gate_linker_start(const struct gate_options *options);
void gate_linker_stop(struct gate_linker *linker); /* NULL is fine */

/* No failover had happened at this time of clock_mono_ns(). */
void gate_linker_prove(struct gate_linker *linker, int64_t at_ns);

/* Set gate.lock_account, which is copied; NULL for none. */
void gate_linker_set_lock_account(struct gate_linker *linker, const char *account);

/* Mark the report as stalled if the thread that does `work` last ran long before now, at ran_ns. */
void gate_note_stall(struct watcher_report *report, int64_t ran_ns, const char *work);

/* Fill in the report's numbers, its store_problem and is_stalled. */
void gate_linker_report(struct gate_linker *linker, struct watcher_report *report);

#endif
