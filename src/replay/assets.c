/*
 * assets.c - themes and keymaps by name or path; see assets.h.
 */
#include "farshore/replay/assets.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "farshore/base/suggest.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/text_file.h"
#include "farshore/ui/builtin.h"

#define ASSET_MAX_BYTES (256 * 1024)

#ifndef FARSHORE_DATADIR
#define FARSHORE_DATADIR "/usr/local/share/farshore"
#endif
#ifndef FARSHORE_DATA_FROM_BIN
#define FARSHORE_DATA_FROM_BIN "../share/farshore"
#endif

#define ASSET_NAMES 32 /* candidates for a suggestion */

static const char *const folder_names[] = {"themes", "keymaps"};
static const char *const endings[] = {".theme", ".keys"};

static const struct builtin *nth_builtin(enum asset_kind kind, size_t n)
{
    return kind == ASSET_THEME ? builtin_theme(n) : builtin_keymap(n);
}

static const struct builtin *find_builtin(enum asset_kind kind, const char *name)
{
    size_t n = 0;
    while (nth_builtin(kind, n) != NULL && strcmp(nth_builtin(kind, n)->name, name) != 0) {
        n++;
    }
    return nth_builtin(kind, n);
}

/* Relative to the executable if that folder exists, else the configured install path. */
static int installed_folder(const char *name, char *out, size_t out_bytes)
{
    char self[FILE_PATH_BYTES];
    char *slash = system_program_path(self) ? strrchr(self, '/') : NULL;
    if (slash != NULL) {
        *slash = '\0';
        int count = snprintf(out, out_bytes, "%s/%s/%s", self, FARSHORE_DATA_FROM_BIN, name);
        if (count > 0 && (size_t)count < out_bytes && access(out, R_OK) == 0) {
            return count;
        }
    }
    return snprintf(out, out_bytes, "%s/%s", FARSHORE_DATADIR, name);
}

/* The n-th folder that is looked into, from 0; false after the last. */
static bool asset_folder(enum asset_kind kind, size_t n, char *out, size_t out_bytes)
{
    const char *xdg = getenv("XDG_CONFIG_HOME");
    const char *home = getenv("HOME");
    int length = -1;
    size_t at = 0;
    if (xdg != NULL && xdg[0] == '/') {
        if (n == at++) {
            length = snprintf(out, out_bytes, "%s/farshore/%s", xdg, folder_names[kind]);
        }
    } else if (home != NULL && home[0] == '/') {
        if (n == at++) {
            length = snprintf(out, out_bytes, "%s/.config/farshore/%s", home, folder_names[kind]);
        }
    }
    if (n == at) {
        length = installed_folder(folder_names[kind], out, out_bytes);
    }
    return length > 0 && (size_t)length < out_bytes;
}

static bool ends_with(const char *text, const char *ending)
{
    size_t length = strlen(text);
    size_t tail = strlen(ending);
    return length > tail && strcmp(text + length - tail, ending) == 0;
}

/* Every failure is ST_IO, because ST_INVALID means that the file was read and has bad lines. */
static enum fs_status read_asset(const char *path, struct strbuf *text, struct err *err)
{
    struct err cause = {0};
    enum fs_status status = text_file_read(path, FILE_ANY, ASSET_MAX_BYTES, text, NULL, &cause);
    return status == ST_OK ? ST_OK : err_set(err, ST_IO, "%s: %s", path, cause.text);
}

static enum fs_status unknown_asset_error(enum asset_kind kind, const char *name, struct err *err)
{
    char names[ASSET_NAMES][64];
    const char *known[ASSET_NAMES];
    size_t count = 0;
    while (count < ASSET_NAMES && asset_name(kind, count, names[count], sizeof(names[count]))) {
        known[count] = names[count];
        count++;
    }
    const char *what = kind == ASSET_THEME ? "theme" : "keymap";
    const char *nearest = suggest_nearest(name, known, count);
    return nearest != NULL
               ? err_set(err, ST_NOT_FOUND, "no %s is named \"%.64s\"; did you mean \"%s\"?", what,
                         name, nearest)
               : err_set(err, ST_NOT_FOUND, "no %s is named \"%.64s\"%s", what, name,
                         kind == ASSET_THEME ? "; `farshore theme list` lists them" : "");
}

/* Find and read; a file replaces the built-in one of its name. */
static enum fs_status load_text(enum asset_kind kind, const char *name, char *path,
                                struct strbuf *text, struct err *err)
{
    if (strchr(name, '/') != NULL || ends_with(name, endings[kind])) {
        snprintf(path, ASSET_PATH_BYTES, "%s", name);
        return read_asset(path, text, err);
    }
    char folder[ASSET_PATH_BYTES - 80];
    for (size_t i = 0; asset_folder(kind, i, folder, sizeof(folder)); i++) {
        snprintf(path, ASSET_PATH_BYTES, "%s/%.64s%s", folder, name, endings[kind]);
        if (access(path, F_OK) == 0) {
            return read_asset(path, text, err);
        }
    }
    snprintf(path, ASSET_PATH_BYTES, "built in");
    const struct builtin *builtin = find_builtin(kind, name);
    if (builtin != NULL) {
        strbuf_put(text, builtin->text);
        return ST_OK;
    }
    return unknown_asset_error(kind, name, err);
}

enum fs_status asset_load_theme(const char *name, struct theme *theme, char *path,
                                struct problems *problems, struct err *err)
{
    TEXT_BUF(text);
    theme_init(theme);
    TRY(load_text(ASSET_THEME, name, path, &text, err));
    enum fs_status status = theme_parse(theme, path, text.text, text.length, problems);
    text_copy(theme->name, sizeof(theme->name), name);
    return status;
}

enum fs_status asset_load_keymap(const char *name, struct keymap *keymap, char *path,
                                 struct problems *problems, struct err *err)
{
    TEXT_BUF(text);
    keymap_init(keymap);
    TRY(load_text(ASSET_KEYMAP, name, path, &text, err));
    enum fs_status status = keymap_parse(keymap, path, text.text, text.length, problems);
    text_copy(keymap->name, sizeof(keymap->name), name);
    return status;
}

bool asset_name(enum asset_kind kind, size_t n, char *out, size_t out_bytes)
{
    char folder[ASSET_PATH_BYTES];
    size_t at = 0;
    for (; nth_builtin(kind, at) != NULL; at++) {
        if (at == n) {
            text_copy(out, out_bytes, nth_builtin(kind, at)->name);
            return true;
        }
    }
    for (size_t i = 0; asset_folder(kind, i, folder, sizeof(folder)); i++) {
        AUTO(closedir_at) DIR *dir = opendir(folder);
        const struct dirent *row = NULL;
        while (dir != NULL && (row = readdir(dir)) != NULL) {
            if (!ends_with(row->d_name, endings[kind]) ||
                !text_is_clean(row->d_name, strlen(row->d_name))) {
                continue;
            }
            size_t length = strlen(row->d_name) - strlen(endings[kind]);
            snprintf(out, out_bytes, "%.*s", (int)length, row->d_name);
            if (find_builtin(kind, out) == NULL && at++ == n) {
                return true;
            }
        }
    }
    return false;
}
