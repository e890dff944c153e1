/*
 * replay_console.h - a recording on the terminal.
 */
#ifndef FARSHORE_CONSOLE_REPLAY_CONSOLE_H
#define FARSHORE_CONSOLE_REPLAY_CONSOLE_H

#include <stdbool.h>

#include "config/options.h"

struct replay_options {
    const struct options *options; /* theme, keymap, colours */
    const char *path;
    bool is_newest; /* nobody named it: say which it is */
    const char *at; /* NULL: the beginning */
    int speed_pct;  /* 0: as it was */
    bool is_followed;
};

/* Its changes of state as lines on the output. Returns the exit code. */
int replay_plain(const struct replay_options *options);

/*
 * Until the operator leaves. Returns the exit code; what hinders it is said on standard error.
 * A terminal that cannot show a screen gets replay_plain().
 */
int replay_run(const struct replay_options *options);

#endif
