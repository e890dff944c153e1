/*
 * feed_closed.c - count refused logins and slow consumers by name, from the servers' disconnect events.
 *
 * Cost:  a server builds these events whether or not anyone subscribes. All of this process's connections
 *        share a queue group, so an event is delivered once, in its own region, and does not cross the link.
 *        Thousands of refused clients still make only one event of ours for each name and interval.
 * See:   include/farshore/core/formats/client_census.h; src/core/events/source_closed_clients.c
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/js_api.h"
#include "feed_impl.h"
#include "feeds/decode/decode.h"

#define QUEUED_MSGS 65536 /* a server's default max_connections, which may all end at once */
#define QUEUED_BYTES (64 << 20)

struct nats_subscription feed_closed_subscription(struct nats_feed *feed)
{
    (void)snprintf(feed->closed_subject, sizeof(feed->closed_subject),
                   SYS_DISCONNECTS " farshore-%ld-%" PRId64, (long)getpid(), clock_mono_ns());
    return (struct nats_subscription){feed->closed_subject, QUEUED_MSGS, QUEUED_BYTES};
}

static bool is_same(const struct census_closed *a, const struct census_closed *b)
{
    return a->reason == b->reason && strcmp(a->name, b->name) == 0 &&
           strcmp(a->account, b->account) == 0;
}

static void count_closed(struct feed_closed *closed, const struct census_closed *client)
{
    size_t at = 0;
    while (at < closed->count && !is_same(&closed->clients[at], client)) {
        at++;
    }
    if (at == FEED_CLOSED_NAMES) {
        closed->lost++;
        return;
    }
    if (at == closed->count) {
        closed->clients[closed->count++] = *client;
        closed->counts[at] = 0;
    }
    closed->counts[at]++;
}

void feed_closed_take(struct nats_feed *feed, const struct nats_message *message)
{
    struct census_closed client;
    LOCK_SCOPE(&feed->clients_mutex);
    if (census_read_closed(json_span(message->data, message->length), feed->system_account,
                           &client)) {
        count_closed(&feed->closed, &client);
    }
}

void feed_closed_emit(struct nats_feed *feed)
{
    pthread_mutex_lock(&feed->clients_mutex);
    const struct feed_closed closed = feed->closed;
    feed->closed.count = 0;
    feed->closed.lost = 0;
    pthread_mutex_unlock(&feed->clients_mutex);
    for (size_t i = 0; i < closed.count; i++) {
        const struct census_closed *client = &closed.clients[i];
        const struct event event = {
            .type = EVT_CLOSED_CLIENT,
            .u.closed_client = {.account_key = decode_text_or_null(client->account),
                                .name = client->name,
                                .is_slow = client->is_slow,
                                .reason = client->reason,
                                .count = closed.counts[i]}};
        feed->sink.put(feed->sink.context, &event);
    }
    decode_put_lost(&(struct decode){.out = &feed->sink}, "names of closed connections",
                    closed.lost);
}

bool feed_closed_note_denial(struct feed_region *connection, const char *error)
{
    if (strstr(error, SYS_DISCONNECTS) == NULL) {
        return false;
    }
    feed_warn(connection, "refused logins and slow consumers are not noticed: allow the view login "
                          "to subscribe to " SYS_DISCONNECTS);
    return true;
}
