/*
 * console.h - entry points of the live console, with or without a screen.
 */
#ifndef FARSHORE_CONSOLE_CONSOLE_H
#define FARSHORE_CONSOLE_CONSOLE_H

#include "farshore/base/err.h"
#include "farshore/config/config_types.h"
#include "farshore/config/options.h"

#define CONSOLE_NO_SCREEN (-1)

struct listen_address;

struct console_options {
    const struct config *config;
    const struct options *options;
    const char *mode;    /* recorded in EVT_START, such as "live" or "lab" */
    const char *lab_dir; /* the lab that `:lab` controls; NULL if none */
    bool is_observer;    /* writes the state bucket; exits only on a signal */
    bool is_wall;        /* the read-only wallboard; see wall_config.h */
    /* Where an observer serves /metrics and /healthz; NULL: nowhere. */
    const struct listen_address *listen;
    int64_t check_interval_ns; /* between an observer's readiness checks; 0: it runs none */
};

/*
 * Run the console until the operator quits. Call it on the main thread.
 *
 * Returns the exit code: 0; 1 if there is no terminal or startup failed; CONSOLE_NO_SCREEN if the
 * terminal cannot show a full screen.
 */
int console_run(const struct console_options *options);

/* Run without a screen: print a line for each change of state until SIGINT, SIGTERM or SIGHUP. */
int plain_run(const struct console_options *options);

/* Call console_run() or, without a usable terminal, print a notice and call plain_run(). */
int console_or_plain(const struct console_options *options);

#endif
