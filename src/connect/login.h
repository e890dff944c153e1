/*
 * login.h - what one region's connection needs, fetched from where the configuration says.
 *
 * The view login, unless another one is named: write probes name `observe`, and `check` the
 * operator's, to test them.
 */
#ifndef FARSHORE_CONNECT_LOGIN_H
#define FARSHORE_CONNECT_LOGIN_H

#include <stdbool.h>
#include <stddef.h>

#include "config/config_types.h"
#include "farshore/base/err.h"
#include "farshore/net/nats_client.h"
#include "farshore/net/nats_context.h"

#define LOGIN_TEXTS 12

/* One region's login; members after `login` are private. Zero-initialise, then set region and
 * cancel_fd. */
struct login {
    const struct config_region *region;
    const struct config_login *which; /* instead of the region's view; NULL: view */
    int cancel_fd; /* readable once nobody waits for the login any more; -1 none */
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
 * Fetch everything; status and err tell how it went.
 *
 * Thread: any but the loop's; may wait as long as a command runs (10 s at most each), unless
 * cancelled.
 */
void login_resolve(struct login *login, const char *config_path);

/*
 * Read a context that a configuration names; a relative path starts from the configuration's folder.
 *
 * with_login  false: only its URLs and TLS settings. Returns as nats_context_read().
 */
enum fs_status login_read_context(struct nats_context *out, const char *name,
                                  const char *config_path, bool with_login, struct err *err);

/*
 * A region to connect to with a login that was fetched; its texts are the login's.
 *
 * source   fetches it anew for the connection, when the server refused it.
 */
struct nats_endpoint login_region(const struct login *login,
                                  const struct nats_login_source *source);

/* As login_region(), on the connection that a session's other feeds with this login use. */
struct nats_endpoint login_shared_region(const struct login *login,
                                         const struct nats_login_source *source);

/* Move what from holds to out. */
void login_take(struct login *out, struct login *from);

/* Wipe the texts, once the connection has copied them. */
void login_forget(struct login *login);

#endif
