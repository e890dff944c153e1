/*
 * readiness_account.h - the rows of a survey that describe logins and accounts.
 *
 * Throughout the facts an account is given by its key (account.h). Rules: readiness_facts.h.
 */
#ifndef FARSHORE_CORE_READINESS_ACCOUNT_H
#define FARSHORE_CORE_READINESS_ACCOUNT_H

#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/formats/validity.h"

enum ready_login_kind {
    READY_LOGIN_SYS,
    READY_LOGIN_APP,
    READY_LOGIN_VIEW,   /* the console's own */
    READY_LOGIN_OBSERVE /* the first one's account holds the state bucket */
};

enum ready_login_state {
    READY_LOGIN_ABSENT,   /* not in the configuration */
    READY_LOGIN_UNTESTED, /* on purpose; `why` has the reason */
    READY_LOGIN_WORKS,
    READY_LOGIN_REFUSED, /* could not be fetched, or the server refuses it */
    READY_LOGIN_UNABLE,  /* connected, but may not do its work */
    READY_LOGIN_SILENT,  /* no connection or no answer in time */
};

struct ready_login {
    const char *region;
    enum ready_login_kind kind;
    uint32_t index; /* in the region's list of logins of this kind, from 0 */
    enum ready_login_state state;
    const char *account;  /* NULL: not established */
    const char *user;     /* NULL: anonymous, a token, or not reported */
    bool has_permissions; /* the server reported them (USER.INFO) */
    const char *publish;  /* those, as permission_read() has them; NULL: no restrictions */
    bool is_user_info_denied;
    struct login_validity validity;
    const char *why; /* NULL when it works */
    /* Of a view login: the system account's key on its server, or NULL if that is unknown; and whether a
     * watcher of its region is connected to that account. */
    const char *system_account;
    enum tri has_system_watchers;
};

/* Something that expires, other than this machine's logins. */
struct ready_expiry {
    const char *name; /* a server, an account, or a certificate's subject */
    const char *what; /* "the CA certificate"; static */
    struct validity validity;
};

/* An account's usage and limits as $JS.API.INFO reports them; a limit of -1 is none. */
struct ready_account {
    const char *key;    /* NULL: the account of the login was not established */
    const char *region; /* of the login that queried it */
    int64_t storage_bytes, storage_limit_bytes; /* with tiered limits: of the fullest tier */
    const char *info;                           /* the whole reply; NULL none */
};

/* The name that a server reported for an account. Two accounts may have the same name. */
struct ready_account_name {
    const char *key, *name;
};

#endif
