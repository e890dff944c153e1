/*
 * readiness_accounts.h - account names, and which login is in which account, for the files that
 * hold the checks. Accounts are given by their keys.
 */
#ifndef FARSHORE_SRC_CORE_READINESS_ACCOUNTS_H
#define FARSHORE_SRC_CORE_READINESS_ACCOUNTS_H

#include "readiness_impl.h"

/* The name under which an account is shown; its key when no server reported a name. */
const char *ready_account_name(const struct judge *judge, const char *key);

/* The key of an account that the model shows under this name. */
const char *ready_account_key(const struct judge *judge, const char *name);

/* "account/stream" as the name of the next item, which also gets the account's name and key. */
const char *ready_name_item(struct judge *judge, char room[READY_NAME_BYTES], const char *key,
                            const char *stream);

/* An account that has mirrors in the standby. Zero it before the first call. */
struct ready_mirrored {
    const char *key;
    const char *mirror; /* the name of its first mirror */
    uint32_t mirrors;
    uint32_t next; /* private */
};

/* Advance to the next such account; false after the last. */
bool ready_next_mirrored(const struct judge *judge, struct ready_mirrored *account);

/* Is the region configured without URLs, so that it has no connection of its own? */
bool ready_has_no_urls(const struct judge *judge, const char *region);

/* Whose logins a failover depends on: the standby's; if it has no URLs, another region's. */
const char *ready_acting_region(const struct judge *judge);

/* The first of a region's logins of one kind; NULL: the survey has none. */
const struct ready_login *ready_first_login(const struct judge *judge, const char *region,
                                            enum ready_login_kind kind);

/* The region's operator.app login that is established in the account; NULL none. */
const struct ready_login *ready_login_in(const struct judge *judge, const char *region,
                                         const char *key);

/* Is it its region's only operator.app login, and are all mirrors in other accounts? */
bool ready_is_in_wrong_account(const struct judge *judge, const struct ready_login *login);

/* Where the lock belongs; NULL: no region has the role. */
const char *ready_lock_region(const struct judge *judge);

/*
 * The account of farshore's own buckets: that of the first operator.app login. While that is not
 * established, or in the wrong account: that of the first observe login, else the only account with mirrors or with streams.
 * NULL: unknown.
 */
const char *ready_own_account(const struct judge *judge);

#endif
