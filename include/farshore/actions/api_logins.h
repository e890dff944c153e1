/*
 * api_logins.h - the operator's connections, and the account in which a request is sent.
 *
 * A request acts in the account of its connection, so a `struct api` is bound to one account. The
 * handle from api_open() uses each region's first application login, whose account has farshore's
 * own streams. A handle from api_in_account() uses a connection only after a server has confirmed
 * its account (core/formats/account.h), and again after each reconnect. System account requests always use
 * a system login.
 *
 * Thread  any but the event loop's, because calls block. Concurrent calls are safe.
 */
#ifndef FARSHORE_ACTIONS_API_LOGINS_H
#define FARSHORE_ACTIONS_API_LOGINS_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/model/strategy.h"
#include "farshore/core/plan/plan_permissions.h"
#include "farshore/net/nats_conn.h"

struct api;

enum api_use {
    API_USE_APP,    /* a login of an account that has streams */
    API_USE_SYSTEM, /* a login of the system account */
    API_USE_LOOKUP, /* a system login, only to look up the accounts of other connections */
};

/* One login of one region. The strings are copied. */
struct api_login {
    const char *region;
    enum api_use use;
    const char *const *urls;
    size_t url_count;
    struct nats_login login;
    struct nats_login_source source; /* as in nats_conn_options */
    const char *inbox_prefix;        /* NULL: _INBOX */
    const char *failure; /* if set, why the credentials are unreadable; it never connects */
    bool is_hub;         /* its region only joins two domains, and has none of farshore's streams */
};

struct api_options {
    const char *operator_, *run; /* connections are called farshore/OPERATOR/RUN */
    const struct api_login *logins;
    size_t login_count;
    const struct strategy *strategy; /* NULL: a super-cluster's */
};

/* Start connecting; requests wait for the result. ST_OK, ST_INVALID, ST_NO_MEMORY, ST_IO. */
enum fs_status api_open(struct api **out, const struct api_options *options, struct err *err);

/* A super-cluster's, if api is NULL. */
const struct strategy *api_strategy(const struct api *api);

/* Close the handle from api_open(), and with it all others. NULL is fine. */
void api_close(struct api *api);

/*
 * The handle for the account with this key, valid until api_close(). A journal that has no keys may give
 * the account's name instead.
 *
 * Returns  api itself when it or key is NULL. Without memory, a handle that sends nothing.
 */
struct api *api_in_account(struct api *api, const char *key);

/* The same account, for a step: it sends only the subjects that the kind declares (core/formats/step_subjects.h). */
struct api *api_for_step(struct api *api, enum plan_kind kind);

/* A handle for the same step, if any, in the account of farshore's own streams. NULL gives NULL. */
struct api *api_home(struct api *api);

/* The accounts that the application logins are confirmed to be in. */
struct api_accounts {
    struct strbuf keys; /* each once, with a NUL after it */
    size_t count;
    size_t home;                  /* index of the first login's; SIZE_MAX if unknown */
    char unknown[ERR_TEXT_BYTES]; /* why a login's account is unknown; "" if all are known */
};

/*
 * Wait until the accounts of a region's logins are known, at most a few seconds after they connect.
 *
 * region  if NULL or unreachable, the logins of the other regions are used.
 * out     the caller destroys out->keys.
 */
void api_accounts(struct api *api, const char *region, struct api_accounts *out);

/* True if the region has URLs, and they reach no server within a second. A server that refuses a login
 * was reached. */
bool api_is_unconnected(struct api *api, const char *region, char why[ERR_TEXT_BYTES]);

/* The permissions of the operator logins that are connected. It owns the rows and their texts. */
struct api_permissions {
    struct login_permissions *rows;
    size_t count;
    char **texts; /* private */
    size_t text_count;
};

/* Query the permissions in one round trip. An application login is included once its account is
 * known (api_accounts()). Waits while the system login of `region` (NULL: any) is connecting. */
void api_permissions(struct api *api, const char *region, struct api_permissions *out);
void api_permissions_end(struct api_permissions *permissions);

#endif
