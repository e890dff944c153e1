/*
 * login.h - fetch the credentials and settings for one region's connection.
 *
 * The default is the view login. Write probes name `observe`, and `check` names the operator's.
 */
#ifndef FARSHORE_CONNECT_LOGIN_H
#define FARSHORE_CONNECT_LOGIN_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/config/config_types.h"
#include "farshore/net/nats_client.h"
#include "farshore/net/nats_context.h"

#define LOGIN_TEXTS 12

/* One region's login; members after `login` are private. Zero-initialise, then set region and
 * cancel_fd. */
struct login {
    const struct config_region *region;
    const struct config_login *which; /* instead of the region's view; NULL: view */
    int cancel_fd;                    /* becomes readable to cancel the fetch; -1 if none */
    bool skips_commands;              /* leave out the secrets that commands supply */
    enum fs_status status;
    struct err err; /* why it is not usable; never a secret */
    const char *const *urls;
    size_t url_count;         /* 0 for a region without URLs */
    const char *inbox_prefix; /* NULL: the library's */
    struct nats_login login;
    struct nats_context context;
    bool has_context;
    struct nats_context named; /* the context that the login names; zero without one */
    char *texts[LOGIN_TEXTS];  /* wiped by login_forget() */
    size_t text_count;
};

/*
 * Fetch everything, and set `status` and `err`.
 *
 * Thread: any but the loop's. Each secret command may block for up to 10 s, unless cancelled.
 */
void login_resolve(struct login *login, const char *config_path);

/*
 * Read a context that a configuration names; a relative path starts from the configuration's folder.
 *
 * with_login  false: only its URLs and TLS settings. Returns as nats_context_read().
 */
enum fs_status login_read_context(struct nats_context *out, const char *name,
                                  const char *config_path, bool with_login, struct err *err);

/* An endpoint for a fetched login, whose texts it borrows. `source` fetches the login again if the
 * server refuses it. */
struct nats_endpoint login_region(const struct login *login,
                                  const struct nats_login_source *source);

/* As login_region(), on the connection that a session's other feeds with this login use. */
struct nats_endpoint login_shared_region(const struct login *login,
                                         const struct nats_login_source *source);

/* Fetches a region's login again after a server has refused it. It must outlive the connection. */
struct login_renewal {
    struct login login;
    const struct config_region *region;
    const struct config_login *which; /* as in struct login; set it after login_renewal_begin() */
    const char *config_path;
    int cancel_fd;
};

struct nats_login_source login_renewal_begin(struct login_renewal *renewal,
                                             const struct config_region *region,
                                             const char *config_path, int cancel_fd);

/* Move the contents of `from` to `out`. */
void login_take(struct login *out, struct login *from);

/* Wipe the texts, once the connection has copied them. */
void login_forget(struct login *login);

#endif
