/*
 * replay_console.h - a recording on the terminal.
 */
#ifndef FARSHORE_CONSOLE_REPLAY_CONSOLE_H
#define FARSHORE_CONSOLE_REPLAY_CONSOLE_H

#include "farshore/config/options.h"

struct replay_options {
    const struct options *options; /* theme, keymap, colours */
    const char *path;
    bool is_newest; /* no file was named, so show which one was chosen */
    const char *at; /* where to start; NULL for the beginning */
    int speed_pct;  /* 0 for the original speed */
    bool is_followed;
};

/* Print the recording's state changes as lines on standard output. Returns the exit code. */
int replay_plain(const struct replay_options *options);

/* Show the replay until the operator quits. Returns the exit code; errors go to standard error.
 * Falls back to replay_plain() if the terminal cannot show a full screen. */
int replay_run(const struct replay_options *options);

#endif
