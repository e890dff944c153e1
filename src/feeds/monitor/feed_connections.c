/*
 * feed_connections.c - poll CONNZ while the connections are displayed.
 *
 * How:   a server sorts only by totals, so each poll requests its top publishers, its top receivers and
 *        the largest backlogs. nats.c's threads merge the replies under feed->mutex, and the loop copies
 *        the table for drawing.
 * Rules: no reply becomes an event or counts as a sign of life, so a verdict does not depend on the open
 *        page. A connection whose request was denied is not used again until the page is reopened.
 * See:   include/farshore/core/formats/connections.h; tests/unit/feeds/monitor/test_feed_connections.c
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/connections.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_out.h"
#include "feed_impl.h"

#define CONNZ_LIMIT 10                   /* connections of one server, in each order */
#define SECOND_POLL_NS (900 * NS_PER_MS) /* rates need two samples */
#define FIRST_REPLY_NS (2500 * NS_PER_MS)

struct feed_connections {
    /* loop */
    int64_t begun_ns, read_ns, next_ns;
    bool is_denied[NATS_FEED_REGIONS];
    struct connections shown;

    /* shared */
    int64_t reply_ns[NATS_FEED_REGIONS]; /* 0 never */
    int64_t error_ns;                    /* of table.problem */
    struct connections table;
};

static bool is_usable(const struct nats_feed *feed, int via)
{
    return via != FEED_NO_REGION && feed_route_is_up(&feed->regions[via]) &&
           feed->regions[via].fault != FAULT_ACCOUNT && !feed->connections->is_denied[via];
}

static int choose_route(const struct feed_region *region, int64_t now_ns)
{
    const struct nats_feed *feed = region->feed;
    int via = feed_route_choose(region, now_ns);
    for (int i = 0; !is_usable(feed, via) && i < atomic_load(&feed->region_count); i++) {
        via = i;
    }
    return is_usable(feed, via) ? via : FEED_NO_REGION;
}

static void send_request(struct feed_region *region, int via, const char *sort)
{
    const struct feed_request request = {
        .region = region->index, .is_connz = true, .only_pending = strcmp(sort, "pending") == 0};
    const struct nats_request_options options = {.replies = NATS_REPLIES_MANY,
                                                 .timeout_ns = CONNECTIONS_POLL_NS,
                                                 .tag = &request,
                                                 .tag_bytes = sizeof(request)};
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    feed_put_filter(&out, region);
    json_text(&out, "sort", sort);
    json_int(&out, "limit", CONNZ_LIMIT);
    json_bool(&out, "auth", true); /* without it, the reply names no account */
    json_close(&out, '}');
    if (!body.has_failed) {
        const struct nats_outgoing message = {.subject = SYS_PING_CONNZ, .body = body.text};
        (void)nats_request_send(&region->feed->regions[via].link, &message, &options, NULL);
    }
}

static void send_requests(struct nats_feed *feed, int64_t now_ns)
{
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        int via = choose_route(&feed->regions[i], now_ns);
        if (via != FEED_NO_REGION) {
            send_request(&feed->regions[i], via, "msgs_from");
            send_request(&feed->regions[i], via, "msgs_to");
            send_request(&feed->regions[i], via, "pending");
        }
    }
}

static enum connections_state state_of(const struct nats_feed *feed)
{
    enum connections_state state = CONNECTIONS_OFFLINE;
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        if (is_usable(feed, i)) {
            return CONNECTIONS_POLLING;
        }
        if (feed_route_is_up(&feed->regions[i])) {
            state = feed->connections->is_denied[i] ? CONNECTIONS_DENIED
                                                    : CONNECTIONS_NO_SYSTEM_ACCOUNT;
        }
    }
    return state;
}

/* Call with feed->mutex held. A server's recent error is more specific, so it stays. */
static void name_silent_regions(struct nats_feed *feed, int64_t now_ns)
{
    struct feed_connections *poll = feed->connections;
    char *text = poll->shown.problem;
    if (poll->error_ns != 0 && now_ns - poll->error_ns <= CONNECTIONS_STALE_NS) {
        return;
    }
    text[0] = '\0';
    for (int i = 0; !poll->shown.is_starting && i < atomic_load(&feed->region_count); i++) {
        if (poll->reply_ns[i] == 0 || now_ns - poll->reply_ns[i] > CONNECTIONS_STALE_NS) {
            size_t used = strlen(text);
            (void)snprintf(text + used, sizeof(poll->shown.problem) - used, "%s%.64s",
                           used == 0 ? "Incomplete: no reply from " : ", ", feed->regions[i].name);
        }
    }
}

const struct connections *nats_feed_poll_connections(struct nats_feed *feed, int64_t mono_ns)
{
    if (feed->connections == NULL) {
        feed->connections = calloc(1, sizeof(*feed->connections));
    }
    struct feed_connections *poll = feed->connections;
    if (poll == NULL) {
        return NULL;
    }
    bool is_first = poll->read_ns == 0 || mono_ns - poll->read_ns > CONNECTIONS_POLL_NS;
    if (is_first) {
        poll->begun_ns = mono_ns;
        memset(poll->is_denied, 0, sizeof(poll->is_denied));
    }
    poll->read_ns = mono_ns;
    if (is_first || mono_ns >= poll->next_ns) {
        poll->next_ns = mono_ns + (is_first ? SECOND_POLL_NS : CONNECTIONS_POLL_NS);
        send_requests(feed, mono_ns);
    }
    pthread_mutex_lock(&feed->mutex);
    connections_expire(&poll->table, mono_ns);
    poll->shown = poll->table;
    poll->shown.is_starting = mono_ns - poll->begun_ns < FIRST_REPLY_NS;
    name_silent_regions(feed, mono_ns);
    pthread_mutex_unlock(&feed->mutex);
    poll->shown.state = state_of(feed);
    qsort(poll->shown.rows, poll->shown.count, sizeof(poll->shown.rows[0]), connection_compare);
    return &poll->shown;
}

bool feed_connections_note_denial(struct feed_region *connection, const char *subject)
{
    if (connection->feed->connections == NULL || strcmp(subject, SYS_PING_CONNZ) != 0) {
        return false;
    }
    connection->feed->connections->is_denied[connection->index] = true;
    return true;
}

void feed_connections_take_reply(struct feed_region *connection, const struct feed_request *request,
                                 const struct nats_message *message)
{
    struct nats_feed *feed = connection->feed;
    struct json_span text = json_span(message->data, message->length);
    struct jsz_reply reply;
    (void)jsz_decode_reply(text, &reply);
    if (reply.server.name[0] == '\0' ||
        !feed_place_server(connection, &reply.server, json_get(text, "server.tags")) ||
        strcmp(reply.server.cluster, feed->regions[request->region].name) != 0) {
        return;
    }
    if (request->is_leafz) {
        feed_edges_take_reply(&feed->regions[request->region], request->clients_page, reply.data);
        return;
    }
    if (request->clients_page != 0) {
        feed_clients_take_page(&feed->regions[request->region], request->clients_page, reply.data);
        return;
    }
    LOCK_SCOPE(&feed->mutex);
    struct feed_connections *poll = feed->connections;
    poll->reply_ns[request->region] = message->mono_ns;
    if (!connections_merge(&poll->table, &reply.server, reply.data, request->only_pending,
                           message->mono_ns)) {
        char error[128] = "its reply cannot be read";
        char server[64];
        (void)json_get_text(text, "error.description", error, sizeof(error));
        text_copy(server, sizeof(server), reply.server.name);
        (void)snprintf(poll->table.problem, sizeof(poll->table.problem),
                       "Incomplete: CONNZ failed on %s: %s", server, error);
        poll->error_ns = message->mono_ns;
    }
}
