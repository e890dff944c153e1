/*
 * api_logins.h - the operator's connections, and the account in which a request is sent.
 *
 * A request acts in the account of the connection that it leaves on. A `struct api` is therefore bound to
 * one account: the handle from api_open() to that of each region's first application login, which has
 * farshore's own streams, and a handle from api_in_account() to the account with that key. The latter
 * uses a connection only after a server has confirmed its account (core/account.h), anew after each
 * reconnect. Requests of the system account leave on a system login, whichever handle sends them.
 *
 * Thread  any but the loop's: calls wait. Several may call at once.
 */
#ifndef FARSHORE_ACTIONS_API_LOGINS_H
#define FARSHORE_ACTIONS_API_LOGINS_H

#include <stdbool.h>
#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/plan_permissions.h"
#include "farshore/net/nats_conn.h"

struct api;

enum api_use {
    API_USE_APP,    /* a login of an account that has streams */
    API_USE_SYSTEM, /* a login of the system account */
    API_USE_LOOKUP, /* the same, which only looks up the accounts of the other connections */
};

/* One login of one region. Texts are copied. */
struct api_login {
    const char *region;
    enum api_use use;
    const char *const *urls;
    size_t url_count;
    struct nats_login login;
    struct nats_login_source source; /* as nats_conn_options has it */
    const char *inbox_prefix;        /* NULL: _INBOX */
    const char *failure; /* why its credentials could not be read: it never connects; NULL none */
};

struct api_options {
    const char *operator_, *run; /* connections are called farshore/OPERATOR/RUN */
    const struct api_login *logins;
    size_t login_count;
};

/* Begin to connect; requests wait until it is done. ST_OK, ST_INVALID, ST_NO_MEMORY, ST_IO. */
enum fs_status api_open(struct api **out, const struct api_options *options, struct err *err);

/* Close the handle from api_open(), and with it all others. NULL is fine. */
void api_close(struct api *api);

/*
 * The handle for the account with this key, valid until api_close(). A journal that has no keys may give
 * the account's name instead.
 *
 * Returns  api itself when it or key is NULL. Without memory, a handle that sends nothing.
 */
struct api *api_in_account(struct api *api, const char *key);

/* The same account, for a step: it sends only the subjects that the kind declares (core/step_subjects.h). */
struct api *api_for_step(struct api *api, enum plan_kind kind);

/* The same step, if any, in the account with farshore's own streams. NULL gives NULL. */
struct api *api_home(struct api *api);

/* The accounts that the application logins are confirmed to be in. */
struct api_accounts {
    struct strbuf keys; /* each once, with a NUL after it */
    size_t count;
    size_t home;                  /* index of the first login's; SIZE_MAX unknown */
    char unknown[ERR_TEXT_BYTES]; /* why the account of a login is not known; "" all are */
};

/*
 * Wait until the accounts of a region's logins are known, for a few seconds after they connected.
 *
 * region  NULL, or one whose servers are not reachable: the logins of the other regions count.
 * out     the caller destroys its keys.
 */
void api_accounts(struct api *api, const char *region, struct api_accounts *out);

/* The permissions of the operator logins that are connected. It owns the rows and their texts. */
struct api_permissions {
    struct login_permissions *rows;
    size_t count;
    char **texts; /* private */
    size_t text_count;
};

/*
 * Query them, in one round trip. An application login counts once its account is known (api_accounts()).
 *
 * region  whose system login is waited for while it connects; NULL any.
 */
void api_permissions(struct api *api, const char *region, struct api_permissions *out);
void api_permissions_end(struct api_permissions *permissions);

#endif
