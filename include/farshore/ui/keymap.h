/*
 * keymap.h - which key means what, from line files: `bind <table> <key> <action>`.
 *
 * Actions and their classes are a table in C; a keymap can move a key and never change what an
 * action may do. Keys are looked up in the table of what is open, then in `generic`. The main
 * page's keys for filter, sort and the forms also work on other pages, unless they are bound there.
 * Bad lines are reported with file:line and the nearest valid name, and skipped. Pure functions over text.
 */
#ifndef FARSHORE_UI_KEYMAP_H
#define FARSHORE_UI_KEYMAP_H

#include <stddef.h>

#include "farshore/ui/action.h"
#include "farshore/ui/problems.h"
#include "farshore/ui/theme.h"

enum keymap_table {
    KEYS_GENERIC,
    KEYS_MAIN,
    KEYS_PAGE,
    KEYS_POPUP,
    KEYS_PROMPT,
    KEYS_REPLAY, /* in replay: overrides the table of what is open */
    KEYMAP_TABLES
};

#define KEY_NAME_BYTES 16
#define KEYMAP_BINDINGS 305 /* grows with the default keys, so that a full keymap still loads */

struct key_binding {
    enum keymap_table table;
    enum action action;
    char key[KEY_NAME_BYTES];
};

struct keymap {
    char name[ASSET_NAME_BYTES];
    size_t count;
    struct key_binding bindings[KEYMAP_BINDINGS];
};

/* The built-in keys: the text of keymaps/default.keys, and the key of each page. */
void keymap_init(struct keymap *keymap);

/* Add a file's bindings to the keymap, like theme_parse(). Returns ST_INVALID if any line is bad;
 * the valid lines still apply. */
enum fs_status keymap_parse(struct keymap *keymap, const char *name, const char *text, size_t count,
                            struct problems *problems);

/* What a key means in a table, generic included; ACTION_NONE unbound. */
enum action keymap_lookup(const struct keymap *keymap, enum keymap_table table, const char *key);

/* Look a key up in one table only; false if the table does not mention it. */
bool keymap_binds(const struct keymap *keymap, enum keymap_table table, const char *key,
                  enum action *out);

/* A key that means action in that table (or generic); NULL when none does. */
const char *keymap_key_for(const struct keymap *keymap, enum keymap_table table,
                           enum action action);

/* True for one printable character, or a key name in angle brackets. */
bool key_is_valid(const char *key);

#endif
