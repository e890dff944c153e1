/*
 * builtin_scripts.h - rows {name, text} of the install scripts that setup_folders.c writes.
 */
#ifndef FARSHORE_SETUP_BUILTIN_SCRIPTS_H
#define FARSHORE_SETUP_BUILTIN_SCRIPTS_H

/* clang-format off */
    {"install", (const char *)(const unsigned char[]){
#embed "../../packaging/install/install.sh" suffix(, 0)
    }},
    {"gate", (const char *)(const unsigned char[]){
#embed "../../packaging/install/gate.sh" suffix(, 0)
    }},
    {"observer", (const char *)(const unsigned char[]){
#embed "../../packaging/install/observer.sh" suffix(, 0)
    }},
/* clang-format on */

#endif
