/*
 * nats_context.h - the contexts of the nats CLI: URLs and credentials in a JSON file.
 *
 * See:   jsm.go 0.5, natscontext: $XDG_CONFIG_HOME or ~/.config, then nats/context/NAME.json and
 *        nats/context.txt. docs/reference/configuration.md "Contexts" lists the fields.
 */
#ifndef FARSHORE_NET_NATS_CONTEXT_H
#define FARSHORE_NET_NATS_CONTEXT_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/net/nats_conn.h"

#define NATS_CONTEXT_URLS 16

/* Everything read from one file; owns its texts. */
struct nats_context {
    char *name;
    char *path;
    char *urls[NATS_CONTEXT_URLS];
    size_t url_count; /* at least 1: without a url it is nats://127.0.0.1:4222 */
    char *inbox_prefix;
    struct nats_login login; /* points to texts owned by this struct */
};

/*
 * Read a context and resolve its data:, env:// and file:// secrets. The first login found in a URL
 * moves into `login`; only URLs with a different login keep theirs.
 *
 * which    a name, or a path when it holds a '/' or ends with ".json".
 * Returns  ST_OK; ST_NOT_FOUND when the context does not exist; ST_AGAIN when a variable that it
 *          names is not set; ST_IO, ST_REFUSED or ST_INVALID; ST_UNSUPPORTED (nsc://, op://, a
 *          SOCKS proxy); ST_NO_MEMORY. err names the context and the field, never a secret.
 */
enum fs_status nats_context_read(struct nats_context *out, const char *which, struct err *err);

/* The same without any credentials: URLs, TLS settings and inbox prefix. */
enum fs_status nats_context_read_servers(struct nats_context *out, const char *which,
                                         struct err *err);

/* Remove the logins that are left in its URLs: nats.c would prefer them to any other. */
void nats_context_drop_url_logins(struct nats_context *context);

/* Does a URL still carry a login, one that differs from `login`? */
bool nats_context_has_url_login(const struct nats_context *context);

void nats_context_destroy(struct nats_context *context);

#endif
