/*
 * logins.h - fetch the logins of all regions in parallel, retrying until each succeeds.
 *
 * A failed fetch (a missing file, a failing command) is retried after 10 s, backing off to a
 * minute. A slow command delays only its own region. If the server refuses a login, its connection
 * fetches it again, in case it was rotated.
 */
#ifndef FARSHORE_CONNECT_LOGINS_H
#define FARSHORE_CONNECT_LOGINS_H

#include "farshore/base/err.h"
#include "farshore/config/config_types.h"
#include "farshore/connect/login.h"
#include "farshore/net/loop_queue.h"

struct ev_loop;
struct logins;

enum logins_kind {
    LOGINS_VIEW,
    LOGINS_FIRST_OBSERVE, /* the one whose account holds farshore's buckets */
    LOGINS_EVERY_OBSERVE,
    LOGINS_ACCOUNTS, /* without the system account: every `observe`, or else `view` */
};

/* How many logins of that kind are fetched for a region. */
size_t logins_count(const struct config_region *region, enum logins_kind which);

struct logins_options {
    struct ev_loop *loop;
    struct loop_queue *loop_queue; /* outlives the logins */
    const struct config *config;   /* outlives the logins */
    enum logins_kind which;        /* regions without URLs are skipped */
    /*
     * Called after each attempt. Unless login->status is ST_OK, login->err has the reason and the
     * fetch is retried. The login's texts are wiped when this returns.
     *
     * source  fetches the login again if the server refuses it; valid until logins_close().
     */
    void (*done)(void *context, const struct login *login, const struct nats_login_source *source);
    void *context;
};

/* Start fetching. Returns ST_OK, ST_NO_MEMORY or ST_IO. Call all functions here on the loop. */
enum fs_status logins_start(struct logins **out, const struct logins_options *options,
                            struct err *err);

/* Stop, and end secret commands that still run. Call after loop_queue_stop(). Accepts NULL. */
void logins_stop(struct logins *logins);

/* Free, when no connection can fetch a login any more. NULL is fine. */
void logins_close(struct logins *logins);

#endif
