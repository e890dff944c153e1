/*
 * builtin_timers.h - rows {name, text} of the systemd timer that setup_unit.c prints.
 */
#ifndef FARSHORE_SETUP_BUILTIN_TIMERS_H
#define FARSHORE_SETUP_BUILTIN_TIMERS_H

/* clang-format off */
    {"farshore-rehearse", (const char *)(const unsigned char[]){
#embed "../../packaging/systemd/farshore-rehearse.timer" suffix(, 0)
    }},
/* clang-format on */

#endif
