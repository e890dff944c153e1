/*
 * feed_edges.c - count each region's edges in rounds of LEAFZ.
 *
 * How:   as feed_clients.c, but only where a region has leaf nodes, and LEAFZ has no pages.
 * Cost:  a connection takes about 250 bytes, and lengthens the pause after a round by 4 ms. So a few edges
 *        are listed every other second, and 5,000 about every 22 s.
 * Rules: a region that does not reply has no list. Without gateways, the other region's servers are leaf
 *        nodes too, and are known by their names.
 * See:   include/farshore/core/formats/client_census.h; tests/unit/feeds/monitor/test_feed_edges.c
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

#define TIMEOUT_NS (3 * NS_PER_S)
#define PAUSE_NS (NS_PER_S / 2)
#define PAUSE_EACH_NS (4 * NS_PER_MS)
#define PAUSE_MOST_NS (50 * NS_PER_S)
#define DENIED_NS (10 * NS_PER_MINUTE) /* the server logs each denial */
#define LINK_WAIT_NS (15 * NS_PER_S)   /* for the other regions' first replies */

static bool has_leaf_nodes(const struct nats_feed *feed)
{
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        if (feed->regions[i].has_leaf_nodes) {
            return true;
        }
    }
    return false;
}

int64_t feed_edges_count(const struct nats_feed *feed)
{
    int64_t count = 0;
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        count += feed->regions[i].edges.count;
    }
    return count;
}

static void emit_census(struct feed_region *region, const struct client_census *census,
                        bool is_partial)
{
    const struct event_sink *sink = &region->feed->sink;
    bool had_edges = feed_edges_count(region->feed) > 0;
    region->edges.count = 0;
    for (size_t i = 0; i < census->count; i++) {
        const struct census_client *edge = &census->clients[i];
        bool is_total = edge->name[0] == '\0';
        region->edges.count += is_total ? edge->count : 0;
        if (census_is_edge_listed(census, edge)) {
            sink->put(sink->context,
                      &(struct event){.type = EVT_EDGE,
                                      .u.edge = {.cluster = region->name,
                                                 .account_key = edge->account,
                                                 .name = is_total ? NULL : edge->name,
                                                 .count = edge->count}});
        }
    }
    sink->put(sink->context,
              &(struct event){.type = EVT_EDGE_LIST,
                              .u.edge_list.list = {.cluster = region->name,
                                                   .is_partial = is_partial || census->is_cut}});
    if (!had_edges && region->edges.count > 0) {
        /* For their copies; twice, because those count only once all servers have listed their streams. */
        region->has_asked_configs = false;
        nats_feed_poll_again(region->feed);
    }
}

static void end_round(struct feed_region *region, int64_t now_ns)
{
    struct feed_edges *round = &region->edges;
    pthread_mutex_lock(&region->feed->clients_mutex);
    struct client_census *census = round->census;
    int64_t replies = round->replies, connections = round->connections;
    bool is_over =
        (replies > 0 && replies >= round->servers) || now_ns - round->sent_ns >= TIMEOUT_NS;
    round->census = is_over ? NULL : census;
    pthread_mutex_unlock(&region->feed->clients_mutex);
    if (!is_over) {
        return;
    }
    round->next_ns = now_ns + wide_clamp(PAUSE_NS + connections * PAUSE_EACH_NS, 0, PAUSE_MOST_NS);
    if (replies > 0) {
        emit_census(region, census, replies < round->servers);
    }
    free(census);
}

static void begin_round(struct feed_region *region, int64_t now_ns)
{
    struct feed_edges *round = &region->edges;
    struct client_census *census = calloc(1, sizeof(*census));
    round->servers = feed_consumers_servers(region);
    round->sent_ns = now_ns;
    pthread_mutex_lock(&region->feed->clients_mutex);
    const struct feed_request request = {.region = region->index,
                                         .is_connz = true,
                                         .is_leafz = true,
                                         .clients_page = ++round->round};
    round->census = census;
    round->replies = round->connections = 0;
    round->may_have_link = !region->has_gateway;
    pthread_mutex_unlock(&region->feed->clients_mutex);
    const struct nats_request_options options = {.replies = NATS_REPLIES_MANY,
                                                 .timeout_ns = TIMEOUT_NS,
                                                 .tag = &request,
                                                 .tag_bytes = sizeof(request)};
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    feed_put_filter(&out, region);
    json_close(&out, '}');
    if (census != NULL && !body.has_failed) {
        const struct nats_outgoing message = {.subject = SYS_PING_LEAFZ, .body = body.text};
        (void)nats_request_send(&region->feed->regions[region->via].link, &message, &options, NULL);
    }
}

/* Until another region has replied, its servers would pass for edges, and stay in the baseline. */
static bool awaits_link_names(struct feed_region *region, int64_t now_ns)
{
    const struct nats_feed *feed = region->feed;
    if (region->edges.first_due_ns == 0) {
        region->edges.first_due_ns = now_ns;
    }
    if (region->has_gateway || now_ns - region->edges.first_due_ns >= LINK_WAIT_NS) {
        return false;
    }
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        const struct feed_region *other = &feed->regions[i];
        if (other->is_configured && (!other->is_wiring_known || other->streams < 0)) {
            return true;
        }
    }
    return false;
}

void feed_edges_poll(struct feed_region *region, int64_t now_ns)
{
    const struct nats_feed *feed = region->feed;
    if (region->edges.census != NULL) {
        end_round(region, now_ns);
    } else if (feed->consumers == FEED_CONSUMERS_ALL && region->is_configured &&
               region->via != FEED_NO_REGION && region->is_wiring_known && region->streams >= 0 &&
               now_ns >= region->edges.next_ns && now_ns >= feed->edges_denied_until_ns &&
               has_leaf_nodes(feed) && !awaits_link_names(region, now_ns)) {
        begin_round(region, now_ns);
    }
    if (feed_edges_count(feed) > 0) {
        feed_consumers_hurry(region, now_ns); /* a new copy may be ahead within seconds */
    }
}

/* Without gateways the same request shows the link, and a denial is a fault of the login. */
bool feed_edges_note_denial(struct feed_region *connection, const char *subject)
{
    if (strcmp(subject, SYS_PING_LEAFZ) != 0 || !connection->has_gateway) {
        return false;
    }
    connection->feed->edges_denied_until_ns = clock_mono_ns() + DENIED_NS;
    feed_warn(connection,
              "edges are not listed: the view login may not publish to " SYS_PING_LEAFZ);
    return true;
}

void feed_edges_take_reply(struct feed_region *region, uint64_t round_id, struct json_span data)
{
    struct feed_edges *round = &region->edges;
    LOCK_SCOPE(&region->feed->clients_mutex);
    int64_t count = round->census != NULL && round->round == round_id
                        ? census_add_edges(round->census, data, region->feed->system_account,
                                           round->may_have_link ? feed_is_server : NULL, region)
                        : -1;
    if (count >= 0) {
        round->replies++;
        round->connections += count;
    }
}
