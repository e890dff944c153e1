/*
 * console.h - the live screen on a loop.
 */
#ifndef FARSHORE_CONSOLE_CONSOLE_H
#define FARSHORE_CONSOLE_CONSOLE_H

#include <stdbool.h>

#include "config/config_types.h"
#include "config/options.h"
#include "farshore/base/err.h"

#define CONSOLE_NO_SCREEN (-1)

struct listen_address;

struct console_options {
    const struct config *config;
    const struct options *options;
    const char *mode;    /* of EVT_START: "live", "lab" */
    const char *lab_dir; /* the lab that `:lab` reaches; NULL none */
    bool is_observer;    /* it keeps the state bucket, and ends by a signal alone */
    bool is_wall;        /* the wallboard: nothing but looking; see wall_config.h */
    /* Where plain_run() serves /metrics and /healthz; NULL: nowhere. */
    const struct listen_address *listen;
};

/*
 * Show the console until it is left.
 *
 * Returns the exit code: 0; 1 when there is no terminal; CONSOLE_NO_SCREEN when there is one that
 *         cannot show a screen.
 * Thread  main thread.
 */
int console_run(const struct console_options *options);

/* The same without a screen: a line per change of state until INT, TERM or HUP. */
int plain_run(const struct console_options *options);

/* The screen, or lines where there is none; says on standard error when it chose the latter. */
int console_or_plain(const struct console_options *options);

#endif
