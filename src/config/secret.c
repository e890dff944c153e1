/*
 * secret.c - secrets from files, the environment and commands.
 *
 * Why:   a credential should be in memory as short and as rarely as possible.
 * How:   a file is read whole; a command runs under /bin/sh with a deadline (base/subprocess.h).
 * Rules: buffers are wiped before they are freed; err never holds a secret.
 * See:   secret.h
 */
#include "farshore/config/secret.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/redact.h"
#include "farshore/base/subprocess.h"
#include "farshore/base/system.h"

#define COMMAND_LIMIT_NS (10 * NS_PER_S)
#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define VARIABLE_WORD_MOST 15

void secret_forbid_core(void)
{
    struct rlimit none = {0, 0};
    (void)setrlimit(RLIMIT_CORE, &none);
    /* The leak checker attaches to its own process, which an undumpable one refuses. */
#if !__has_feature(address_sanitizer)
    system_forbid_core();
#endif
}

void secret_forget(char *text)
{
    nats_secret_free(text);
}

bool secret_path(const char *path, const char *config_path, char *out, size_t out_bytes)
{
    const char *home = getenv("HOME");
    if (strncmp(path, "~/", 2) == 0 && home != NULL) {
        return path_join(out, out_bytes, home, path + 2, NULL) == ST_OK;
    }
    const char *beside = path[0] == '/' || config_path == NULL ? "" : config_path;
    return path_sibling(out, out_bytes, beside, path) && out[0] != '\0';
}

/* Such as RG1_PASSWORD or TOKEN, and unlike HUNTER2 or an AWS key id. */
static bool is_usual_variable(const char *name)
{
    bool has_words = strchr(name, '_') != NULL;
    for (const char *at = name;; at++) {
        size_t length = strspn(at, has_words ? CAPITALS "0123456789" : CAPITALS);
        at += length;
        if (length > VARIABLE_WORD_MOST || *at != '_') {
            return length <= VARIABLE_WORD_MOST && *at == '\0';
        }
    }
}

static bool is_usual_path(const char *path)
{
    static const char *const starts[] = {"/", "./", "../", "~/"};
    static const char *const endings[] = {"creds",  "json", "key",   "nk",  "password", "pem",
                                          "secret", "seed", "token", "txt", "url",      "user"};
    const char *dot = strrchr(path_name(path), '.');
    const char *ending = dot != NULL ? dot + 1 : path_name(path);
    bool is_usual = false;
    for (size_t i = 0; i < ARRAY_COUNT(starts); i++) {
        is_usual = is_usual || strncmp(path, starts[i], strlen(starts[i])) == 0;
    }
    for (size_t i = 0; i < ARRAY_COUNT(endings); i++) {
        is_usual = is_usual || strcmp(ending, endings[i]) == 0;
    }
    return is_usual && strstr(path, "://") == NULL;
}

bool secret_has_public_name(const struct config_secret *secret, const char *config_path)
{
    const char *name = secret->text;
    char path[FILE_PATH_BYTES];
    struct stat info;
    if ((secret->source != SECRET_ENV && secret->source != SECRET_FILE) ||
        nats_secret_name(name) != name) {
        return false;
    }
    if (secret->source == SECRET_ENV) {
        return is_usual_variable(name) || getenv(name) != NULL;
    }
    return is_usual_path(name) ||
           (secret_path(name, config_path, path, sizeof(path)) && stat(path, &info) == 0);
}

/* Kubernetes, Docker and systemd choose a secret's owner and read bits; `config check` warns. */
static enum fs_status fetch_file(const char *path, struct strbuf *text, struct err *err)
{
    struct stat info;
    if (stat(path, &info) == 0 && S_ISREG(info.st_mode) && (info.st_mode & S_IWOTH) != 0) {
        return err_set(err, ST_REFUSED,
                       "%s: every user can write this file (mode %03o); run chmod o-w",
                       nats_secret_name(path), (unsigned)(info.st_mode & 0777));
    }
    return nats_secret_read(text, path, err);
}

static enum fs_status fetch_command(const char *command, int cancel_fd, bool quotes_errors,
                                    struct strbuf *text, struct err *err)
{
    const char *const argv[] = {"/bin/sh", "-c", command, NULL};
    const struct subprocess program = {.name = "command",
                                       .argv = argv,
                                       .timeout_ns = COMMAND_LIMIT_NS,
                                       .max_output_bytes = SECRET_MAX_BYTES - 1,
                                       .inherits_descriptors = true,
                                       .cancel_fd = &cancel_fd};
    AUTO(subprocess_result_end) struct subprocess_result result = {0};
    struct err why = {0};
    char quote[REDACT_BYTES] = "";
    enum fs_status status = subprocess_run(&program, &result, &why);
    if (status != ST_OK && quotes_errors) {
        redact_text(quote, result.errors.text, result.errors.length,
                    (const char *const[]){command, result.output.text, NULL});
    }
    if (status != ST_OK) {
        (void)err_set(err, status, "%s%s%s", why.text, quote[0] != '\0' ? ": " : "", quote);
    }
    TRY(status);
    strbuf_put_bytes(text, result.output.text, result.output.length);
    status = nats_secret_trim(text, &why);
    status = status == ST_OK ? ST_OK : err_set(err, status, "command: %s", why.text);
    return status;
}

static enum fs_status fetch_env(const char *name, struct strbuf *text, struct err *err)
{
    const char *value = getenv(name);
    if (value == NULL || value[0] == '\0') {
        return err_set(err, ST_NOT_FOUND, "$%s is not set", nats_secret_name(name));
    }
    if (strlen(value) >= SECRET_MAX_BYTES) {
        return err_set(err, ST_INVALID, "$%s is larger than %d bytes", name, SECRET_MAX_BYTES - 1);
    }
    strbuf_put(text, value);
    return nats_secret_trim(text, err);
}

static enum fs_status fetch(const struct config_secret *secret, const char *config_path,
                            int cancel_fd, bool quotes_errors, struct strbuf *text, struct err *err)
{
    char path[4096];
    switch (secret->source) {
    case SECRET_FILE:
        if (!secret_path(secret->text, config_path, path, sizeof(path))) {
            return err_set(err, ST_INVALID, "the path of a secret is too long");
        }
        return fetch_file(path, text, err);
    case SECRET_ENV:
        return fetch_env(secret->text, text, err);
    case SECRET_COMMAND:
        return fetch_command(secret->text, cancel_fd, quotes_errors, text, err);
    case SECRET_INLINE:
        strbuf_put(text, secret->text);
        return nats_secret_trim(text, err);
    case SECRET_NONE:
        break;
    }
    return ST_NOT_FOUND;
}

/* Report a failure without the path or name, which may by mistake be the secret itself. */
static void report_unnamed(const struct config_secret *secret, enum fs_status status,
                           struct err *err)
{
    const char *cause = status == ST_NOT_FOUND ? "does not exist"
                        : status == ST_REFUSED ? "is refused: check its type and permissions"
                        : status == ST_IO      ? "cannot be read"
                                               : "is too large, or is not text";
    if (err != NULL) {
        *err = (struct err){0};
    }
    const char *source = secret->source == SECRET_ENV ? "variable" : "file";
    if (secret->written != NULL) {
        (void)err_set(err, status, "the %s %.120s %s", source, secret->written, cause);
    } else {
        (void)err_set(err, status,
                      "the %s that line %u names (not shown: it may be the secret itself) %s",
                      source, secret->place.line, cause);
    }
}

static enum fs_status fetch_trimmed(const struct config_secret *secret, const char *config_path,
                                    int cancel_fd, bool quotes_errors, char **text, struct err *err)
{
    *text = NULL;
    if (secret->source == SECRET_NONE) {
        return ST_OK;
    }
    secret_forbid_core();
    SECRET_BUF(value);
    enum fs_status status = fetch(secret, config_path, cancel_fd, quotes_errors, &value, err);
    if (status != ST_OK && secret->source != SECRET_COMMAND &&
        (secret->written != NULL || !secret_has_public_name(secret, config_path))) {
        report_unnamed(secret, status, err);
    }
    TRY(status);
    if (value.length == 0) {
        return err_set(err, ST_INVALID, "the secret on line %u of the config is empty",
                       secret->place.line);
    }
    *text = strdup(value.text);
    return *text != NULL ? ST_OK : err_no_memory(err);
}

enum fs_status secret_fetch(const struct config_secret *secret, const char *config_path,
                            int cancel_fd, char **text, struct err *err)
{
    return fetch_trimmed(secret, config_path, cancel_fd, false, text, err);
}

enum fs_status secret_fetch_key(const struct config_secret *secret, const char *config_path,
                                char **text, struct err *err)
{
    return fetch_trimmed(secret, config_path, -1, true, text, err);
}
