/*
 * gate.h - keep a returning nats-server from serving the streams that a failover has superseded.
 *
 * A server starts its streams and consumers from its own disk, before it has asked the meta leader.
 * So the gate runs before the server: it asks the other regions, and renames what is out of date.
 * The watcher does the same for a server that never restarts, because it was cut off or frozen.
 *
 * Thread  the main thread; gate_run() and gate_watch() block.
 * Source  docs/reference/gates.md
 */
#ifndef FARSHORE_GATE_GATE_H
#define FARSHORE_GATE_GATE_H

#include <signal.h>
#include <stdint.h>
#include <stdio.h>

#include "farshore/base/err.h"
#include "farshore/config/config_types.h"

struct gate_options {
    const struct config *config;
    const char *store;    /* the server's store_dir */
    const char *region;   /* the server's */
    const char *name;     /* its server_name; NULL if unknown */
    const char *key;      /* of an encrypted store; NULL if none */
    const char *key_file; /* where it was read; NULL if not from a file */
    const char *pid_file; /* the server's, for the watcher; NULL if none */
    int64_t wait_ns;      /* for the other regions; 0: without a limit if a failover is possible */
    bool is_strict;       /* always wait for them, even if the own region runs */
    FILE *out;            /* gets a line for each finding and each change */
};

/* Can a gate of this region use the configuration? ST_NOT_FOUND: it lacks the region; or ST_INVALID. */
enum fs_status gate_check_config(const struct config *config, const char *region, struct err *err);

/* Returns ST_OK if the server may start. Otherwise it must not, and err says why;
 * ST_INVALID is an error of the configuration. */
enum fs_status gate_run(const struct gate_options *options, struct err *err);

/* Tell the gate that is waiting on this store_dir to start its server. ST_NOT_FOUND: none is. */
enum fs_status gate_release(const char *store_dir, struct err *err);

/* Stay beside the server until *is_ending is set, and follow the files. It fails only at its start. */
enum fs_status gate_watch(const struct gate_options *options,
                          const volatile sig_atomic_t *is_ending, struct err *err);

/* gate.self_fence if it is in force (core/formats/self_fence.h); else 0. */
int64_t gate_lease_ns(const struct config *config);

struct gate_store;

/* The configured region in which the store's streams are placed, if that is not the options'. */
const char *gate_find_other_region(const struct gate_store *store,
                                   const struct gate_options *options);

#endif
