/*
 * account_shares.h - the exports, imports and mappings that join farshore's accounts to the system account.
 *
 * nats-server does not check a request's reply subject against the user's permissions, and publishes the
 * reply in the user's account. In the system account, a user that may only read can therefore have a
 * server publish anywhere. So the `view` and gate logins each get an account without streams, which
 * imports what they need. `farshore setup users` and the lab write these tables as configuration or JWTs.
 *
 * Pure. Source: docs/reference/security.md "Reply subjects"
 */
#ifndef FARSHORE_CORE_ACCOUNT_SHARES_H
#define FARSHORE_CORE_ACCOUNT_SHARES_H

#include <stddef.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/js_api.h"

#define SHARE_VIEW_NAME "FARSHORE_VIEW"
#define SHARE_GATE_NAME "FARSHORE_GATE"
#define SHARE_HOME_NAME "FARSHORE" /* the recommended account for the lock and the state */

/* The view account maps CONNZ to this subject, and a server checks permissions after the mapping. */
#define SHARE_CONNZ_SUBJECT "farshore.connz"
/* A request from another account arrives with such a reply subject. */
#define SHARE_REPLY_SUBJECTS "_R_.>"

/*
 * A mirror answers its origin's direct gets unless it has `external`. So an application's account imports
 * the system account's consumer API under this prefix, and its mirrors name that as their external API.
 * Servers refuse clients that publish to $NRG.>, so the import bypasses no user's permissions.
 */
#define SHARE_MIRROR_API "$NRG.FARSHORE"
#define SHARE_MIRROR_IMPORT SHARE_MIRROR_API ".CONSUMER.>"
#define SHARE_MIRROR_EXPORT JS_API_CONSUMER ">"
#define SHARE_MIRROR_VERSION "2.15" /* the oldest server that gets the import */

enum share_account {
    SHARE_HOME, /* has farshore's buckets */
    SHARE_VIEW,
    SHARE_GATE,
    SHARE_SYSTEM,
};
#define SHARE_ACCOUNTS (SHARE_SYSTEM + 1)

/* The accounts' names. All that involves an account whose name is NULL is left out. */
struct share_names {
    const char *of[SHARE_ACCOUNTS];
    bool has_mirror_api; /* the system account exports SHARE_MIRROR_EXPORT */
};

enum share_kind {
    SHARE_ONE_REPLY,    /* a service */
    SHARE_MANY_REPLIES, /* a service with the response type `stream` */
    SHARE_EVENTS,       /* a stream, in the sense of exports */
};

struct account_share {
    enum share_account exporter, importer;
    enum share_kind kind;
    const char *subject;
    /* NULL, or the importer's name for a subject that another share already exports. */
    const char *renamed;
};

struct share_mapping {
    enum share_account account;
    const char *from, *to;
};

/* Each table's rows, and NULL after the last. */
const struct account_share *account_share_at(size_t index);
const struct share_mapping *share_mapping_at(size_t index);

/* True if nats-server 2.9 rejects an account's JWT that has this mapping. */
bool share_mapping_needs_2_10(const struct share_mapping *mapping);

/* True if both accounts of the share have a name. */
bool share_is_named(const struct share_names *names, const struct account_share *share);

/* Append the members `exports`, `imports` and `mappings` of one account in a server's configuration. */
void share_put_conf(const struct share_names *names, enum share_account account,
                    struct strbuf *out);

/* Append the member `imports` of an application's account. It needs has_mirror_api. */
void share_put_conf_mirror_import(const struct share_names *names, struct strbuf *out);

#endif
