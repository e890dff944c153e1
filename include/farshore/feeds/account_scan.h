/*
 * account_scan.h - read all streams of one connection's account, once, without the system account.
 *
 * Each stream is handed over in the shape of a server's JSZ reply, so that whatever reads JSZ reads this
 * too. The "server" is the endpoint of the stream's cluster (core/events/events_account_api.h).
 *
 * It only reads, and blocks for seconds: each silent stream is waited for 3 s, 256 side by side.
 * Thread: any but the loop's.
 */
#ifndef FARSHORE_FEEDS_ACCOUNT_SCAN_H
#define FARSHORE_FEEDS_ACCOUNT_SCAN_H

#include <stdatomic.h>
#include <stddef.h>

#include "farshore/core/formats/jsz.h"
#include "farshore/net/nats_client.h"

struct account_scan_options {
    struct nats_client *client; /* without a loop */
    struct nats_link *link;     /* connected */
    bool wants_consumers;
    const atomic_bool *is_stopping; /* NULL never */
    /* Once for each stream. The text is valid during the call. */
    void (*take_jsz)(void *context, const char *cluster, const char *text, size_t length);
    void *context;
};

struct account_scan {
    struct jsz_server server; /* of the connection */
    struct jsz_account account;
    size_t silent; /* listed streams that did not respond */
};

/*
 * Returns  ST_OK when all streams were listed; ST_TIMEOUT or ST_REFUSED when USER.INFO or STREAM.NAMES
 *          failed, with the reason in err; ST_NO_MEMORY.
 */
enum fs_status account_scan(const struct account_scan_options *options, struct account_scan *out,
                            struct err *err);

#endif
