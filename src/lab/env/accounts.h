/*
 * accounts.h - the lab's accounts: their users, streams and consumers. Names only, no I/O.
 *
 * Application accounts are numbered from 0: APP, APP2, APP3 and so on.
 */
#ifndef FARSHORE_LAB_ACCOUNTS_H
#define FARSHORE_LAB_ACCOUNTS_H

#include <stddef.h>

#include "farshore/core/formats/account_shares.h"

#define LAB_ACCOUNTS_MAX 8
/* In place of an application account's number. */
#define LAB_SYSTEM_ACCOUNT (-1)
#define LAB_GATE_ACCOUNT (-2)
#define LAB_VIEW_ACCOUNT (-3) /* the lowest */
#define LAB_ORIGINS_MAX 2
#define LAB_DURABLES_MAX 3
#define LAB_USERS_MAX (3 + 3 * LAB_ACCOUNTS_MAX)
#define LAB_SUBJECTS_MAX 27

/* The JetStream domains differ from the regions' names, so that a confusion of the two fails. */
#define LAB_PRIMARY_DOMAIN "east"
#define LAB_STANDBY_DOMAIN "west"

#define LAB_SUBJECT_AGENTESE "agentese.>"
#define LAB_SUBJECT_EVENTS "events.>"

/* With --keep-names, the first account also has a KV bucket and an object store. */
#define LAB_KV_STREAM "KV_CONFIG"
#define LAB_KV_PREFIX "$KV.CONFIG."
#define LAB_OBJECT_BUCKET "FILES"
#define LAB_OBJECT_STREAM "OBJ_" LAB_OBJECT_BUCKET
#define LAB_OBJECT_CHUNK_PREFIX "$O." LAB_OBJECT_BUCKET ".C."
#define LAB_OBJECT_META_PREFIX "$O." LAB_OBJECT_BUCKET ".M."

/* With --single-replica, it has a stream with two consumers and a KV bucket of one replica each. */
#define LAB_ORDERS_STREAM "ORDERS"
#define LAB_ORDERS_PREFIX "orders."
#define LAB_ORDERS_STEADY "steady"
#define LAB_ORDERS_ROAMING "roaming"
#define LAB_LOCKS_STREAM "KV_LOCKS"
#define LAB_LOCKS_PREFIX "$KV.LOCKS."

/* An origin stream in rg1. Its mirror in rg2 is called STREAM_MIRROR, or STREAM across domains. */
struct lab_origin {
    const char *stream;
    const char *subject;   /* what the stream captures */
    const char *published; /* the workload publishes to this prefix, a dot and a number */
    const char *probe;     /* the subject of farshore's write probe */
};

/* A durable pull consumer on an origin. Without --keep-names, its stream is found by subject. */
struct lab_durable {
    const char *stream;  /* the origin's initial name */
    const char *subject; /* what the stream captures */
    const char *name;
    const char *filter; /* NULL takes all */
};

struct lab_account {
    const char *name;
    const char *app_user; /* has no restrictions */
    const char *observe_user;
    const char *link_user; /* of the leaf node connections between domains */
    size_t origin_count;
    struct lab_origin origins[LAB_ORIGINS_MAX];
    size_t durable_count;
    struct lab_durable durables[LAB_DURABLES_MAX];
};

/* farshore's own buckets and journal are in the first. Each has a stream called EVENTS. */
extern const struct lab_account lab_accounts[LAB_ACCOUNTS_MAX];

/* With --keep-names: the first account's work queue and its worker, as one origin and one durable. */
extern const struct lab_account lab_work_queue;

/* The lists of allowed subjects end with NULL. A user with empty lists has no restrictions. */
struct lab_user {
    const char *name;
    int account;
    const char *publish[LAB_SUBJECTS_MAX];
    const char *subscribe[LAB_SUBJECTS_MAX];
};

/* The users of a lab with account_count application accounts. Returns their number. */
size_t accounts_users(int account_count, bool has_link_users, struct lab_user out[LAB_USERS_MAX]);

/* Also of the accounts with negative numbers. */
const char *accounts_name(int account);

/* The number of an account of core/formats/account_shares.h. */
int accounts_number(enum share_account account);

#endif
