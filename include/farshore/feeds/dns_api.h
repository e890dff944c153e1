/*
 * dns_api.h - poll the DNS providers' APIs for the records, apart from what their servers answer.
 *
 * Feeds hold no credentials, so the caller supplies the read function. It runs at once, and then
 * DNS_API_NS after each result, because providers limit requests.
 *
 * Thread: the loop's.
 */
#ifndef FARSHORE_FEEDS_DNS_API_H
#define FARSHORE_FEEDS_DNS_API_H

#include "farshore/base/err.h"
#include "farshore/core/events/event.h"
#include "farshore/net/loop_queue.h"

struct ev_loop;
struct dns_api;

struct dns_api_options {
    struct ev_loop *loop;
    struct loop_queue *loop_queue; /* carries the answers; outlives this */
    /* Query all providers and emit an EVT_DNS_ANSWER (DNS_ROLE_PROVIDER) for each record. It runs
     * on its own thread and may block. */
    void (*read)(void *context, struct event_sink out);
    void *context;
};

/* Start polling. Returns ST_OK or ST_NO_MEMORY. */
enum fs_status dns_api_open(struct dns_api **out, const struct dns_api_options *options,
                            struct err *err);

/* Poll now, or right after the poll in progress. */
void dns_api_poll_soon(struct dns_api *api);

/* True once the first poll has ended, and its events were delivered. */
bool dns_api_has_polled(const struct dns_api *api);

/* Call after loop_queue_stop(); accepts NULL. ST_TIMEOUT: a provider hangs and its thread is abandoned;
 * api, context and loop queue then stay in use until the process exits. */
enum fs_status dns_api_close(struct dns_api *api, int wait_ms);

#endif
