/*
 * builtin_units.h - rows {name, text} of the systemd services that setup_unit.c prints.
 */
#ifndef FARSHORE_SETUP_BUILTIN_UNITS_H
#define FARSHORE_SETUP_BUILTIN_UNITS_H

/* clang-format off */
    {"farshore-observe", (const char *)(const unsigned char[]){
#embed "../../packaging/systemd/farshore-observe.service" suffix(, 0)
    }},
    {"farshore-wall@", (const char *)(const unsigned char[]){
#embed "../../packaging/systemd/farshore-wall@.service" suffix(, 0)
    }},
    {"farshore-rehearse", (const char *)(const unsigned char[]){
#embed "../../packaging/systemd/farshore-rehearse.service" suffix(, 0)
    }},
/* clang-format on */

#endif
