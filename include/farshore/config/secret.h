/*
 * secret.h - fetch a secret from where the configuration says, late, and forget it soon.
 *
 * Nothing is fetched before a login is used; nothing fetched is printed, logged or recorded. The
 * first fetch turns core files off for this process, so that no dump holds it.
 */
#ifndef FARSHORE_CONFIG_SECRET_H
#define FARSHORE_CONFIG_SECRET_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/config/config_login.h"
#include "farshore/net/nats_secret.h"

#define SECRET_MAX_BYTES NATS_SECRET_BYTES

/*
 * Fetch the text of a secret.
 *
 * config_path  relative *_file paths and commands start from its folder; NULL: from the current
 *              folder.
 * text         set on ST_OK to a NUL-terminated copy without byte order mark and last
 *              line ends; give it to
 *              secret_forget(). NULL for SECRET_NONE.
 * cancel_fd    a command is killed, and ST_AGAIN given back, once this can be read; -1: never.
 *
 * Returns  ST_OK, ST_NOT_FOUND (no such file or variable), ST_REFUSED (a file that every user
 *          can write), ST_INVALID (empty, too long or not one line where it must be), ST_TIMEOUT (the
 *          command took over 10 s), ST_IO. err names the source, never the secret.
 * Thread   any; may wait as long as a command runs, so not the loop thread.
 */
enum fs_status secret_fetch(const struct config_secret *secret, const char *config_path,
                            int cancel_fd, char **text, struct err *err);

/*
 * The same for a DNS provider's key: err also quotes a failing command's standard error, masked by
 * redact_text(). A login's command is not quoted, because a password cannot be recognised by its form.
 */
enum fs_status secret_fetch_key(const struct config_secret *secret, const char *config_path,
                                char **text, struct err *err);

/* Wipe and free; NULL is fine. */
void secret_forget(char *text);

/* Resolve "~/" and relative paths of a *_file key to the path that will be opened. */
bool secret_path(const char *path, const char *config_path, char *out, size_t out_bytes);

/* Turn core files off for this process; called by the first fetch too. */
void secret_forbid_core(void);

/*
 * May the name of the secret's file or variable be printed? Only if that exists, or has the usual form of
 * such a name: anything else may be the secret itself. False for the other sources.
 */
bool secret_has_public_name(const struct config_secret *secret, const char *config_path);

#endif
