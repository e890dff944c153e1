/*
 * setup_login_files.h - a login as files beside a service's configuration, and the YAML that names them.
 *
 * A service has neither the engineer's contexts nor the variables. `logins` has one for each region.
 */
#ifndef FARSHORE_SETUP_SETUP_LOGIN_FILES_H
#define FARSHORE_SETUP_SETUP_LOGIN_FILES_H

#include "farshore/config/config.h"
#include "farshore/connect/login.h"

/*
 * Fetch a login, or with NULL `view`, for each region that a service connects to. Its URLs are the
 * region's service_urls, if it has any. May block as login_resolve() does. NULL after a failure.
 */
struct login *login_files_open(const struct config *config, const struct config_login *which,
                               struct err *err);
void login_files_close(struct login *logins, size_t count);

/* Write the files of TLS, and those of the login, whose names begin with `name`. */
enum fs_status login_files_write(const struct login *logins, size_t count, const char *name,
                                 const char *folder, struct err *err);

/* Append a comment line for each of those files. */
void login_files_put_list(const struct login *logins, size_t count, const char *login,
                          struct strbuf *out);

/* These append YAML in flow style, and no secret. Without TLS, not even `before` is appended. */
void login_files_put_login(const struct login *logins, size_t region, const char *name,
                           struct strbuf *out);
void login_files_put_tls(const struct login *logins, size_t region, const char *before,
                         struct strbuf *out);
void login_files_put_urls(const struct login *login, struct strbuf *out);

/* Does one of the login's URLs lead to the host that uses it? */
bool login_files_has_loopback(const struct login *login);

#endif
