/*
 * builtin_comparison.h - rows {name, text} of the shell functions that setup_shares.c writes.
 */
#ifndef FARSHORE_SETUP_BUILTIN_COMPARISON_H
#define FARSHORE_SETUP_BUILTIN_COMPARISON_H

/* clang-format off */
    {"compare", (const char *)(const unsigned char[]){
#embed "../../packaging/install/compare.sh" suffix(, 0)
    }},
    {"application", (const char *)(const unsigned char[]){
#embed "../../packaging/install/application.sh" suffix(, 0)
    }},
/* clang-format on */

#endif
