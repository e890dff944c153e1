/*
 * nats_login.h - the credentials of a NATS connection, and their source.
 */
#ifndef FARSHORE_NET_NATS_LOGIN_H
#define FARSHORE_NET_NATS_LOGIN_H

#include <stdint.h>

#include "farshore/base/err.h"

#define NATS_USER_KEY_BYTES 64 /* a public nkey of 56 characters and its NUL, rounded up */

/* Credentials and TLS settings. Absent members are NULL. */
struct nats_login {
    const char *user;
    const char *password;
    const char *token;
    const char *nkey_file;  /* holds a seed (SU…) */
    const char *creds_file; /* JWT and seed */
    const char *nkey;       /* the content itself, used when there is no nkey_file */
    const char *creds;      /* the content itself, used when there is no creds_file */
    const char *ca_file;
    const char *cert_file;
    const char *key_file;
    const char *expected_host; /* in the server's certificate; else the URL's host */
    bool use_tls;              /* also when the URLs do not say tls:// */
    bool tls_first;            /* the handshake comes before the server's INFO */
};

/*
 * Check the login's creds or nkey, if it has either, without connecting. Reads their file.
 *
 * now_s     Unix time against which expiry is checked; 0 leaves that to the server.
 * user_key  NULL, or NATS_USER_KEY_BYTES for the user's public key; "" when there is none.
 * Returns   ST_OK; ST_NOT_FOUND, ST_IO or ST_REFUSED for the file; ST_INVALID. No secret is in err.
 */
enum fs_status nats_login_check_keys(const struct nats_login *login, int64_t now_s, char *user_key,
                                     struct err *err);

/* The same for CA, certificate and key. ST_UNSUPPORTED: the linked nats.c lacks tls_first. */
enum fs_status nats_login_check_tls(const struct nats_login *login, int64_t now_s, struct err *err);

/* Deep copy. False without memory; `to` must still be cleared. */
bool nats_login_copy(struct nats_login *to, const struct nats_login *from);

/* Overwrite and free every text. */
void nats_login_clear(struct nats_login *login);

/* Where a login comes from, so that a changed secret is picked up without a restart. Both callbacks
 * run on the connection's thread, may block, and are never nested. */
struct nats_login_source {
    void *context; /* in use until nats_conn_close() returns */
    /* Fill *out with the current login; its strings are borrowed until forget(). Sets err on
     * failure. */
    enum fs_status (*fetch)(void *context, struct nats_login *out, struct err *err);
    void (*forget)(void *context); /* *out was copied: wipe what it points to */
};

#endif
