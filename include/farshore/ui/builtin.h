/*
 * builtin.h - the files of themes/ and keymaps/, compiled in, so that a bare binary has them all.
 */
#ifndef FARSHORE_UI_BUILTIN_H
#define FARSHORE_UI_BUILTIN_H

#include <stddef.h>

struct builtin {
    const char *name;
    const char *text; /* of the file */
};

/* The n-th built-in file; 0 is "default". NULL after the last. */
const struct builtin *builtin_theme(size_t n);
const struct builtin *builtin_keymap(size_t n);

#endif
