/*
 * config_load.c - find and read the configuration file, and check its permissions.
 *
 * Why:   config_parse() is pure, so file and environment access is here.
 * Rules: at most CONFIG_MAX_BYTES are read, from a regular file. A file with a secret in it must be
 *        0600 (or stricter) and owned by this user.
 * See:   config.h
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config_walk.h"
#include "farshore/base/file.h"
#include "farshore/config/config.h"
#include "farshore/config/config_schema.h"

static const struct config_place whole_file = {0, 0};

bool config_find(const char *explicit_path, char *out, size_t out_bytes)
{
    const char *from_env = getenv("FARSHORE_CONFIG");
    const char *xdg = getenv("XDG_CONFIG_HOME");
    const char *home = getenv("HOME");
    int length = -1;
    if (explicit_path != NULL) {
        length = snprintf(out, out_bytes, "%s", explicit_path);
    } else if (from_env != NULL && from_env[0] != '\0') {
        length = snprintf(out, out_bytes, "%s", from_env);
    } else if (xdg != NULL && xdg[0] == '/') {
        length = snprintf(out, out_bytes, "%s/farshore/farshore.yaml", xdg);
    } else if (home != NULL && home[0] == '/') {
        length = snprintf(out, out_bytes, "%s/.config/farshore/farshore.yaml", home);
    }
    return length > 0 && (size_t)length < out_bytes;
}

/* Report permissions that expose the file's secrets, or let other users edit it. */
static void check_mode(const struct stat *info, const struct config *config,
                       struct config_problems *out)
{
    if (config->inline_secret.line != 0) {
        bool is_private = (info->st_mode & 077) == 0 && info->st_uid == geteuid();
        config_problem_add(
            out, is_private ? CONFIG_WARNING : CONFIG_ERROR, config->inline_secret,
            is_private
                ? "the file contains a secret; prefer a key that ends in _file, _env or _command"
                : "the file contains a secret, and other users can read it: run chmod 600, or use "
                  "a key that ends in _file, _env or _command");
    }
    if ((info->st_mode & 022) != 0) {
        config_problem_add(
            out, CONFIG_WARNING, whole_file,
            "other users can write this file, and it may name commands to run: run chmod go-w");
    }
}

static const char *keep_text(struct config *config, const char *text, size_t length)
{
    char *copy = config_alloc(config, length + 1);
    if (copy != NULL) {
        memcpy(copy, text, length);
    }
    return copy;
}

/* Without a `name` key, use the file's name without its folder and extension. */
static void name_after_file(struct config *config, const char *path)
{
    const char *base = path_name(path);
    size_t length = strcspn(base, ".");
    const char *name = length > 0 ? keep_text(config, base, length) : NULL;
    if (name != NULL && config_value_problem(KIND_TEXT, name, length) == NULL) {
        config->name = name;
    }
}

static const char *get_variable(const char *name)
{
    return getenv(name);
}

enum fs_status config_load(const char *path, struct config *out, struct config_problems *problems)
{
    struct stat info;
    struct strbuf text;
    memset(out, 0, sizeof(*out));
    memset(problems, 0, sizeof(*problems));
    strbuf_init(&text, alloc_wiped());
    /* With one byte too many, config_parse() reports a file that is too large. */
    enum fs_status status = file_read(path, FILE_REGULAR, CONFIG_MAX_BYTES + 1, &text, &info);
    if (status == ST_OK || status == ST_FULL) {
        status = config_parse_env(text.text, text.length, get_variable, out, problems);
        check_mode(&info, out, problems);
        if (status == ST_OK && problems->errors > 0) {
            status = ST_INVALID;
        }
    } else if (status == ST_REFUSED) {
        config_problem_add(problems, CONFIG_ERROR, whole_file, "is not a regular file");
        status = ST_IO;
    } else if (status != ST_NO_MEMORY) {
        config_problem_add(problems, CONFIG_ERROR, whole_file, "cannot be %s: %s",
                           info.st_mode == 0 ? "opened" : "read", strerror(errno));
    }
    strbuf_destroy(&text);
    problems->file = path;
    if (info.st_mode == 0) {
        return status;
    }
    if (status == ST_NO_MEMORY) {
        config_problem_add(problems, CONFIG_ERROR, whole_file, "out of memory");
        return status;
    }
    out->path = keep_text(out, path, strlen(path));
    if (!out->has_name) {
        name_after_file(out, path);
    }
    return status;
}

void config_print_problems(const struct config_problems *problems, bool with_notes, FILE *stream)
{
    static const char *const words[] = {"", "warning: ", "note: "};
    for (size_t i = 0; i < problems->count; i++) {
        const struct config_problem *row = &problems->rows[i];
        if (row->severity == CONFIG_NOTE && !with_notes) {
            continue;
        }
        if (row->place.line == 0) {
            fprintf(stream, "%s: %s%s\n", problems->file, words[row->severity], row->text);
        } else {
            fprintf(stream, "%s:%u:%u: %s%s\n", problems->file, row->place.line, row->place.column,
                    words[row->severity], row->text);
        }
    }
    if (problems->dropped > 0) {
        fprintf(stream, "%s: and %zu more\n", problems->file, problems->dropped);
    }
}
