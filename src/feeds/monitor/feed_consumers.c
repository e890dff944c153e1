/*
 * feed_consumers.c - request a region's consumers in replies that its servers can deliver.
 *
 * A server lists only the consumers that run on it, so every server must answer, also for the streams
 * that it only follows. JSZ has no pages within an account, and a server closes a connection that has
 * more than max_pending bytes waiting. So the expected size decides: the consumers come with the configs
 * from all servers at once, or from one server after the other, or not at all, which is reported.
 * The consumers of mirrors and sources are not counted beforehand. They come too only if there are edges, and
 * if the reply would fit although each edge copied every stream.
 *
 * See: docs/develop/architecture.md "Polling"; tests/integration/deployments/consumers.py
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "feed_impl.h"
#include "feeds/decode/jsz_size.h"

#define MEASURED_ITEMS 100 /* in a smaller reply, the envelope distorts the average */
#define REPLY_WAIT_NS (3 * NS_PER_S)
#define HURRIED_NS (3 * NS_PER_S / 2)
#define HURRIED_ITEMS 1000 /* streams and consumers on all servers of a region */
#define OWN_COPIES 2       /* of an origin: its mirror and its tail mirror */
#define SILENT_NS (5 * NS_PER_S)

/* ---- sizes ---- */

static int64_t count_items(const struct feed_lister *server)
{
    return server->streams + server->consumers;
}

static int64_t expected_bytes(const struct feed_listing *listing, const struct feed_lister *server)
{
    return count_items(server) * (listing->item_bytes > 0 ? listing->item_bytes : JSZ_ITEM_BYTES);
}

/* What the connection's server buffers. */
static int64_t budget_bytes(const struct feed_region *route)
{
    return jsz_budget_bytes(route->listing.max_pending_bytes);
}

/* The server's entry. A new server takes a free one, or that of the server that is silent longest. */
static struct feed_lister *take_lister(struct feed_listing *listing, const char *name)
{
    struct feed_lister *oldest = &listing->servers[0];
    for (int i = 0; i < listing->server_count; i++) {
        struct feed_lister *server = &listing->servers[i];
        if (strcmp(server->name, name) == 0) {
            return server;
        }
        oldest = server->reply_ns < oldest->reply_ns ? server : oldest;
    }
    struct feed_lister *server =
        listing->server_count < FEED_LISTERS ? &listing->servers[listing->server_count++] : oldest;
    text_copy(server->name, sizeof(server->name), name);
    return server;
}

void feed_consumers_note_reply(struct feed_region *region, const struct feed_request *request,
                               const struct feed_sizes *sizes)
{
    struct feed_listing *listing = &region->listing;
    if (sizes->max_pending_bytes > 0 && (listing->max_pending_bytes == 0 ||
                                         sizes->max_pending_bytes < listing->max_pending_bytes)) {
        listing->max_pending_bytes = sizes->max_pending_bytes;
    }
    if (sizes->streams < 0) {
        return;
    }
    struct feed_lister *server = take_lister(listing, sizes->server);
    server->streams = jsz_bounded(sizes->streams);
    server->consumers = jsz_bounded(sizes->consumers);
    server->reply_ns = clock_mono_ns();
    if (request->needs_followers && count_items(server) >= MEASURED_ITEMS) {
        listing->item_bytes = sizes->reply_bytes / count_items(server) + 1;
    }
    if (request->has_consumers && listing->asked_ns != 0 &&
        server == &listing->servers[listing->left]) {
        listing->asked_ns = 0;
    }
    feed_consumers_continue(region);
}

/* ---- all servers at once ---- */

static bool is_answering(const struct feed_region *region, const struct feed_lister *server)
{
    return region->contact_ns - server->reply_ns < SILENT_NS + region->feed->interval_ns;
}

int feed_consumers_servers(const struct feed_region *region)
{
    int count = 0;
    for (int i = 0; i < region->listing.server_count; i++) {
        count += is_answering(region, &region->listing.servers[i]) ? 1 : 0;
    }
    return count;
}

/* The most consumers of mirrors and sources that the region may list; 0 if they are not wanted. */
static int64_t possible_copies(const struct feed_region *region)
{
    int64_t edges = feed_edges_count(region->feed), streams = 0;
    for (int i = 0; i < region->listing.server_count; i++) {
        streams += region->listing.servers[i].streams;
    }
    return edges > 0 && edges <= EDGES_NAMED_MOST ? (edges + OWN_COPIES) * streams : 0;
}

void feed_consumers_hurry(struct feed_region *region, int64_t now_ns)
{
    struct feed_listing *listing = &region->listing;
    int64_t items = possible_copies(region);
    for (int i = 0; i < listing->server_count; i++) {
        items += count_items(&listing->servers[i]);
    }
    if (items <= HURRIED_ITEMS && now_ns - listing->hurried_ns >= HURRIED_NS) {
        listing->hurried_ns = now_ns;
        region->pace[ASK_CONFIGS].next_ns = now_ns;
    }
}

void feed_consumers_keep_fresh(struct feed_region *region)
{
    const struct feed_listing *listing = &region->listing;
    struct feed_pace *pace = &region->pace[ASK_CONFIGS];
    int64_t consumers = 0;
    for (int i = 0; i < listing->server_count; i++) {
        const struct feed_lister *server = &listing->servers[i];
        if (expected_bytes(listing, server) <= budget_bytes(region)) {
            consumers = wide_later(consumers, server->consumers);
        }
    }
    if (region->feed->saves_positions && consumers > 0) {
        int64_t interval_ns = hand_over_positions_interval_ns(consumers, region->streams);
        pace->next_ns = wide_least(pace->next_ns, listing->sampled_ns + interval_ns);
    }
}

void feed_consumers_plan(struct feed_region *region, struct feed_request *request, bool is_due)
{
    struct feed_listing *listing = &region->listing;
    enum feed_consumers wanted = region->feed->consumers;
    if (wanted == FEED_CONSUMERS_NONE || (wanted == FEED_CONSUMERS_SMALL && region->is_large)) {
        return;
    }
    int64_t consumers = 0, bytes = 0;
    listing->sampled_ns = is_due ? clock_mono_ns() : listing->sampled_ns;
    for (int i = 0; i < listing->server_count; i++) {
        if (is_answering(region, &listing->servers[i])) {
            consumers += listing->servers[i].consumers;
            bytes += expected_bytes(listing, &listing->servers[i]);
        }
    }
    int via = region->via != FEED_NO_REGION ? region->via : region->index;
    int64_t left_bytes = budget_bytes(&region->feed->regions[via]) - bytes;
    if (consumers == 0 || left_bytes >= 0) {
        int64_t copies = possible_copies(region);
        request->has_consumers = true;
        request->has_copies = copies > 0 && copies <= left_bytes / JSZ_ITEM_BYTES;
        request->needs_followers = consumers > 0;
    } else if (is_due && listing->left == 0 && listing->asked_ns == 0) {
        listing->left = listing->server_count;
    }
}

/* ---- one server after the other ---- */

static void warn_too_many(struct feed_region *region, const struct feed_lister *server)
{
    char text[FEED_NAME_BYTES + 160];
    (void)snprintf(text, sizeof(text),
                   "the consumers on %s are not sampled, so a failover would not create them: "
                   "their list is too large for one reply (max_pending, at most 64 MiB)",
                   server->name);
    feed_warn(region, text);
}

/* This request has no window: it goes to one server, so the others' silence means nothing. */
static bool request_from_server(struct feed_region *region, const struct feed_lister *server)
{
    struct feed_region *route = &region->feed->regions[region->via];
    const struct feed_request request = {.region = region->index,
                                         .kind = ASK_CONFIGS,
                                         .is_leaders_only = region->is_large,
                                         .has_consumers = true,
                                         .needs_followers = true,
                                         .busy_ns = atomic_load(&route->busy_ns)};
    const struct nats_request_options options = {
        .replies = NATS_REPLIES_MANY, .tag = &request, .tag_bytes = sizeof(request)};
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_TEXT("server_name", server->name), JSON_BOOL("exact_match", true),
             JSON_BOOL("accounts", true), JSON_BOOL("streams", true), JSON_BOOL("config", true),
             JSON_BOOL("consumer", true), JSON_INT("limit", FEED_ACCOUNTS));
    const struct nats_outgoing message = {.subject = SYS_PING_JSZ, .body = body.text};
    return !body.has_failed && nats_request_send(&route->link, &message, &options, NULL) == ST_OK;
}

void feed_consumers_continue(struct feed_region *region)
{
    struct feed_listing *listing = &region->listing;
    int64_t now_ns = clock_mono_ns();
    if (region->via == FEED_NO_REGION ||
        (listing->asked_ns != 0 && now_ns - listing->asked_ns < REPLY_WAIT_NS)) {
        return;
    }
    listing->asked_ns = 0;
    while (listing->left > 0 && listing->asked_ns == 0) {
        const struct feed_lister *server = &listing->servers[--listing->left];
        if (!is_answering(region, server)) {
            continue;
        }
        if (server->consumers > 0 &&
            expected_bytes(listing, server) > budget_bytes(&region->feed->regions[region->via])) {
            warn_too_many(region, server);
        } else if (request_from_server(region, server)) {
            listing->asked_ns = now_ns;
        }
    }
}
