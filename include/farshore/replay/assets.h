/*
 * assets.h - themes and keymaps by name or path.
 *
 * A name is looked for in $XDG_CONFIG_HOME/farshore/<kind>, and then in the installed share
 * folder. The shipped ones are also built in.
 */
#ifndef FARSHORE_REPLAY_ASSETS_H
#define FARSHORE_REPLAY_ASSETS_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/ui/keymap.h"
#include "farshore/ui/theme.h"

#define ASSET_PATH_BYTES 4096

enum asset_kind {
    ASSET_THEME,
    ASSET_KEYMAP
};

/*
 * Load over the built-in one.
 *
 * name      a name, or a path when it holds a '/' or ends with .theme or .keys.
 * path      receives what was read, or "built in"; ASSET_PATH_BYTES.
 * Returns   ST_OK; ST_INVALID with bad lines in problems (the rest holds); ST_NOT_FOUND or ST_IO,
 *           then it is the built-in one.
 */
enum fs_status asset_load_theme(const char *name, struct theme *theme, char *path,
                                struct problems *problems, struct err *err);
enum fs_status asset_load_keymap(const char *name, struct keymap *keymap, char *path,
                                 struct problems *problems, struct err *err);

/* The n-th name that can be loaded, the built-in ones first; false after the last. */
bool asset_name(enum asset_kind kind, size_t n, char *out, size_t out_bytes);

#endif
