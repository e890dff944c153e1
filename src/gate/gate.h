/*
 * gate.h - keep a returning nats-server from serving the streams that a failover has superseded.
 *
 * A server starts its streams and consumers from its own disk, before it has asked the meta leader.
 * So the gate runs before the server: it asks the other regions, and renames what is out of date.
 *
 * Thread  the main thread; gate_run() blocks.
 * Source  docs/RETURN.md
 */
#ifndef FARSHORE_GATE_GATE_H
#define FARSHORE_GATE_GATE_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "config/config_types.h"
#include "farshore/base/err.h"

struct gate_options {
    const struct config *config;
    const char *store;  /* the server's store_dir */
    const char *region; /* the server's */
    const char *name;   /* its server_name; NULL if unknown */
    const char *key;    /* of an encrypted store; NULL if none */
    int64_t wait_ns;    /* for the other regions */
    bool is_strict;     /* wait for them without a limit */
    FILE *out;          /* gets a line for each finding and each change */
};

/* Returns ST_OK if the server may start. Otherwise it must not, and err says why;
 * ST_INVALID is an error of the configuration. */
enum fs_status gate_run(const struct gate_options *options, struct err *err);

#endif
