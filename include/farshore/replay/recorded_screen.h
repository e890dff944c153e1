/*
 * recorded_screen.h - a ui without a terminal that redraws what a recorded console showed.
 */
#ifndef FARSHORE_REPLAY_RECORDED_SCREEN_H
#define FARSHORE_REPLAY_RECORDED_SCREEN_H

#include "farshore/ui/ui.h"

/* The console's `:` commands. They are here because the help page of a recorded screen lists them. */
extern const struct ui_command console_commands[];
extern const size_t console_command_count; /* the last one is `lab` */

struct recorded_screen {
    struct ui *ui; /* the owner calls ui_destroy() */
    struct theme theme;
    struct keymap keymap;
};

enum fs_status recorded_screen_open(struct recorded_screen *screen, struct err *err);

/* ui_load() the state of an EVT_SCREEN, then the theme and keymap that it names if they exist. */
enum fs_status recorded_screen_load(struct recorded_screen *screen, const char *state,
                                    struct err *err);

#endif
