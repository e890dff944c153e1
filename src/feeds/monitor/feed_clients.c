/*
 * feed_clients.c - count each region's clients in rounds of CONNZ, for the comparison across a move.
 *
 * How:   a round requests one page after the other from all servers of a region. nats.c's threads count the
 *        replies, and the loop then emits one event for each name.
 * Cost:  a server visits all its connections for each page. So the pause after a round grows with its
 *        pages: on average, a server gets one request in 10 s, and one in 2 s shortly after a run.
 * Rules: no reply counts as a sign of life. A region that does not reply has no list, not an empty one.
 * See:   include/farshore/core/formats/client_census.h; tests/unit/feeds/monitor/test_feed_clients.c
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/client_census.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/wide.h"
#include "feed_impl.h"
#include "feeds/decode/jsz_size.h"

#define PAGE_LEAST 16
#define PAGE_MOST 1024
#define PAGES_MOST 64          /* of 1,024: a server's default max_connections */
#define RESERVED_BYTES 8192    /* for a connection with its JWT, and the other polls' replies */
#define PAGE_NS (NS_PER_S / 2) /* the least wait for a page's replies */
#define PAGE_TIMEOUT_NS (3 * NS_PER_S)
#define PAUSE_NS (9 * NS_PER_S) /* for each page */
#define HURRIED_PAUSE_NS NS_PER_S
#define HURRY_NS (2 * NS_PER_MINUTE)
#define DENIED_NS (10 * NS_PER_MINUTE) /* the server logs each denial */

static bool send_page(struct feed_region *region, int64_t now_ns)
{
    struct feed_clients *round = &region->clients;
    pthread_mutex_lock(&region->feed->clients_mutex);
    const struct feed_request request = {
        .region = region->index, .is_connz = true, .clients_page = ++round->page_id};
    round->replies = 0;
    pthread_mutex_unlock(&region->feed->clients_mutex);
    const struct nats_request_options options = {.replies = NATS_REPLIES_MANY,
                                                 .timeout_ns = PAGE_TIMEOUT_NS,
                                                 .tag = &request,
                                                 .tag_bytes = sizeof(request)};
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    feed_put_filter(&out, region);
    json_int(&out, "offset", round->pages * round->limit);
    json_int(&out, "limit", round->limit);
    json_bool(&out, "auth", true); /* without it, the reply names no account */
    json_close(&out, '}');
    const struct nats_outgoing message = {.subject = SYS_PING_CONNZ, .body = body.text};
    bool is_sent = !body.has_failed && region->via != FEED_NO_REGION &&
                   nats_request_send(&region->feed->regions[region->via].link, &message, &options,
                                     NULL) == ST_OK;
    round->pages++;
    round->sent_ns = now_ns;
    return is_sent;
}

static void emit_census(const struct feed_region *region, const struct client_census *census,
                        bool is_partial)
{
    const struct event_sink *sink = &region->feed->sink;
    for (size_t i = 0; i < census->count; i++) {
        const struct census_client *client = &census->clients[i];
        sink->put(sink->context,
                  &(struct event){.type = EVT_CLIENT,
                                  .u.client = {.cluster = region->name,
                                               .account_key = client->account,
                                               .name = client->name,
                                               .count = client->count,
                                               .settled = client->settled,
                                               .may_lack_timer = client->may_lack_timer}});
    }
    sink->put(sink->context,
              &(struct event){.type = EVT_APPLICATION_LIST,
                              .u.application_list = {.cluster = region->name,
                                                     .is_partial = is_partial || census->is_cut}});
}

static void end_round(struct feed_region *region, bool is_partial, int64_t now_ns)
{
    struct feed_clients *round = &region->clients;
    pthread_mutex_lock(&region->feed->clients_mutex);
    AUTO_FREE struct client_census *census = round->census;
    bool has_reply = round->total >= 0;
    round->census = NULL;
    pthread_mutex_unlock(&region->feed->clients_mutex);
    round->ended_ns = now_ns;
    if (has_reply) {
        emit_census(region, census, is_partial);
    }
}

static void begin_round(struct feed_region *region, int64_t now_ns)
{
    struct feed_clients *round = &region->clients;
    int64_t bytes = jsz_budget_bytes(region->feed->regions[region->via].listing.max_pending_bytes);
    struct client_census *census = calloc(1, sizeof(*census));
    if (census == NULL) {
        return;
    }
    round->servers = feed_consumers_servers(region);
    round->limit =
        wide_clamp(bytes / RESERVED_BYTES / wide_later(round->servers, 1), PAGE_LEAST, PAGE_MOST);
    round->pages = 0;
    pthread_mutex_lock(&region->feed->clients_mutex);
    round->census = census;
    round->total = -1;
    round->page_id++;
    pthread_mutex_unlock(&region->feed->clients_mutex);
    if (!send_page(region, now_ns)) {
        end_round(region, true, now_ns);
    }
}

static void continue_round(struct feed_region *region, int64_t now_ns)
{
    struct feed_clients *round = &region->clients;
    pthread_mutex_lock(&region->feed->clients_mutex);
    int64_t replies = round->replies, total = round->total;
    pthread_mutex_unlock(&region->feed->clients_mutex);
    bool is_complete = replies > 0 && replies >= round->servers;
    if (now_ns - round->sent_ns < (is_complete ? PAGE_NS : PAGE_TIMEOUT_NS)) {
        return;
    }
    bool has_more = total > round->pages * round->limit;
    if (!is_complete || !has_more || round->pages == PAGES_MOST || !send_page(region, now_ns)) {
        end_round(region, !is_complete || has_more, now_ns);
    }
}

void feed_clients_poll(struct feed_region *region, int64_t now_ns)
{
    const struct nats_feed *feed = region->feed;
    struct feed_clients *round = &region->clients;
    bool is_hurried = now_ns < feed->hurry_until_ns;
    if (!feed->lists_clients || !region->is_configured) {
        return;
    }
    if (is_hurried) {
        feed_consumers_hurry(region, now_ns);
    }
    if (round->census != NULL) {
        continue_round(region, now_ns);
    } else if (region->via != FEED_NO_REGION && region->is_wiring_known && region->streams >= 0 &&
               now_ns >= feed->clients_denied_until_ns &&
               now_ns - round->ended_ns >=
                   round->pages * (is_hurried ? HURRIED_PAUSE_NS : PAUSE_NS)) {
        begin_round(region, now_ns);
    }
}

void nats_feed_hurry_applications(struct nats_feed *feed)
{
    feed->hurry_until_ns = clock_mono_ns() + HURRY_NS;
}

bool feed_clients_note_denial(struct feed_region *connection, const char *subject)
{
    if (!connection->feed->lists_clients || strcmp(subject, SYS_PING_CONNZ) != 0) {
        return false;
    }
    connection->feed->clients_denied_until_ns = clock_mono_ns() + DENIED_NS;
    feed_warn(connection,
              "clients are not counted: the view login may not publish to " SYS_PING_CONNZ);
    return true;
}

void feed_clients_take_vars(struct nats_feed *feed, const struct nats_message *message)
{
    char account[sizeof(feed->system_account)];
    if (json_get_text(json_span(message->data, message->length), "data.system_account", account,
                      sizeof(account))) {
        pthread_mutex_lock(&feed->clients_mutex);
        memcpy(feed->system_account, account, sizeof(account));
        pthread_mutex_unlock(&feed->clients_mutex);
    }
}

void feed_clients_take_page(struct feed_region *region, uint64_t page_id, struct json_span data)
{
    struct feed_clients *round = &region->clients;
    LOCK_SCOPE(&region->feed->clients_mutex);
    int64_t total = round->census != NULL && round->page_id == page_id
                        ? census_add_page(round->census, data, region->feed->system_account)
                        : -1;
    if (total >= 0) {
        round->replies++;
        round->total = wide_later(round->total, total);
    }
}
