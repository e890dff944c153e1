/*
 * provision.h - create the lab's streams, mirrors, consumers and buckets.
 *
 * These calls block: run them in a child process, never on the supervisor's loop.
 */
#ifndef FARSHORE_LAB_PROVISION_H
#define FARSHORE_LAB_PROVISION_H

#include "farshore/base/err.h"
#include "lab/auth/login.h"

struct lab_provision {
    const char *urls;              /* comma separated, tried in order */
    const struct lab_login *login; /* of the account's application user */
    const struct lab_account *account;
    bool has_own_streams;       /* also create farshore's buckets and journal */
    bool has_tail_mirrors;      /* one beside each origin */
    bool has_quiet_mirrors;     /* core/formats/quiet_mirror.h; the account has the import */
    bool copies_queue;          /* instead of mirroring it */
    bool has_apps;              /* a work queue, a KV bucket and an object store */
    bool has_single_replica;    /* a stream and a KV bucket with one replica and no tail mirror */
    const char *origin_cluster; /* of the origins, such as rg1 */
    const char *mirror_cluster; /* of mirrors, buckets and journal, such as rg2 */
    /* Across domains, else NULL: the origins' domain, and the cluster of urls. Only that cluster's
     * streams are created, and it gets buckets and a journal of its own. */
    const char *origin_domain, *only_cluster;
    int replicas;      /* 1..5, of everything but the extra streams */
    int extra_streams; /* 0..10000: X0001, X0002 … each with a mirror, R1 */
};

/*
 * Create everything of one account, which needs JetStream. Whatever exists with the same
 * configuration is left alone. It waits up to 60 s for a server, and retries each item for 60 s
 * after temporary errors (no suitable peers, temporarily unavailable, no response).
 *
 * Returns ST_OK; ST_INVALID for bad arguments; ST_REFUSED if a server refused, or the name exists
 * with another configuration; ST_TIMEOUT. err may be NULL; it names the item and the server's
 * error.
 * Thread  any, one call at a time; nats.c's threads stay running.
 * Source  docs/tasks/lab.md; nats-server's JetStream API, as 2.9.10 and 2.15.2 accept it.
 */
enum fs_status lab_provision_run(const struct lab_provision *provision, struct err *err);

/* lab_provision_run() for each account of the lab; err names the account. */
enum fs_status lab_provision_accounts(const struct lab_layout *layout, struct err *err);

#endif
