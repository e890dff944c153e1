/*
 * feed_request.c - send the polls, close their windows, and time the routes.
 *
 * Why:   silence is the only sign of a killed server, so every request has a window.
 * How:   each tick sends what is due to all regions at once, so that origin and mirror are read
 *        together. A window is the request's timeout. It only marks silence: a late reply still
 *        counts.
 * Rules: small requests go first, because a server answers JSZ and GATEWAYZ serially.
 * See:   docs/develop/architecture.md "Polling"; src/feeds/monitor/feed_pace.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_out.h"
#include "feed_impl.h"

#define WINDOW_LEAST_NS (250 * NS_PER_MS)
#define WINDOW_MOST_NS (2 * NS_PER_S)
#define SILENT_NS (5 * NS_PER_S)
#define FOLLOW_RUN_NS (10 * NS_PER_S)
#define ALERT_NS NS_PER_MINUTE
#define WRITERS_NS (5 * NS_PER_S / 2)
#define IDENTIFY_NS (5 * NS_PER_S)

/* ---- one request ---- */

static const char *endpoint(enum ask_kind kind)
{
    switch (kind) {
    case ASK_META:
    case ASK_STREAMS:
    case ASK_CONFIGS:
        return "JSZ";
    case ASK_GATEWAYS:
        return "GATEWAYZ";
    case ASK_STATS:
        return "STATSZ";
    case ASK_VARS:
        return "VARZ";
    case ASK_LEAF_NODES:
        return "LEAFZ";
    case ASK_ROUTES:
        return "ROUTEZ";
    case ASK_META_LOG:
        return "RAFTZ";
    case ASK_PUSH:
    case ASK_KINDS:
        break;
    }
    return "";
}

/* exact_match is known from 2.12 on; before, the filter means "contains" and replies are checked. */
void feed_put_filter(struct json_out *out, struct feed_region *region)
{
    char name[FEED_NAME_BYTES];
    if (region->tag[0] != '\0') {
        json_open(out, "tags", '[');
        json_text(out, NULL, region->tag);
        json_close(out, ']');
        return;
    }
    bool is_single = feed_place_single(region, name);
    json_text(out, is_single ? "server_name" : "cluster", is_single ? name : region->name);
    json_bool(out, "exact_match", true);
}

static bool write_body(struct strbuf *body, struct feed_region *region,
                       const struct feed_request *request)
{
    struct json_out out = json_out_object(body);
    if (!request->is_to_all) {
        feed_put_filter(&out, region);
    }
    if (request->kind == ASK_STREAMS || request->kind == ASK_CONFIGS) {
        json_bool(&out, "accounts", true);
        json_bool(&out, "streams", true);
        json_int(&out, "limit", FEED_ACCOUNTS);
    }
    if (request->kind == ASK_CONFIGS) {
        json_bool(&out, "config", true);
    }
    if (request->kind == ASK_META_LOG) {
        json_text(&out, "group", "_meta_");
    }
    if (request->has_consumers) {
        json_bool(&out, "consumer", true);
    }
    if (request->has_copies) {
        json_bool(&out, "direct_consumer", true);
    }
    if (request->is_leaders_only && !request->needs_followers) {
        json_bool(&out, "stream_leader_only", true);
    }
    json_close(&out, '}');
    return !body->has_failed;
}

static int64_t window_for(const struct feed_region *region, enum ask_kind kind)
{
    int64_t window_ns = 2 * feed_rtt_worst(region);
    if (kind == ASK_STREAMS || kind == ASK_CONFIGS) {
        window_ns += 2 * region->pace[kind].cost_ns;
    }
    if (window_ns < WINDOW_LEAST_NS) {
        return WINDOW_LEAST_NS;
    }
    return window_ns > WINDOW_MOST_NS ? WINDOW_MOST_NS : window_ns;
}

enum request_reason {
    REASON_DUE,
    REASON_EXTRA,    /* between two that are due */
    REASON_IDENTIFY, /* to all servers */
};

/* False if the request was not queued. */
static bool send_request(struct feed_region *region, int via, enum ask_kind kind,
                         enum request_reason reason, int64_t now_ns)
{
    struct nats_feed *feed = region->feed;
    struct feed_region *route = &feed->regions[via];
    char subject[64];
    struct feed_request request = {
        .region = region->index,
        .kind = kind,
        .is_leaders_only = region->is_large && (kind == ASK_STREAMS || kind == ASK_CONFIGS),
        .is_to_all = reason == REASON_IDENTIFY,
        .busy_ns = atomic_load(&route->busy_ns),
    };
    /* Across domains, any request can be the first to show a mirror as an origin. Without its
     * consumers, a failover would take it for a stream that has none. */
    if (kind == ASK_CONFIGS && (reason == REASON_DUE || feed->is_across_domains)) {
        feed_consumers_plan(region, &request, reason == REASON_DUE);
    }
    const struct nats_request_options options = {
        .replies = NATS_REPLIES_MANY,
        .timeout_ns = request.is_to_all ? 0 : window_for(region, kind),
        .tag = &request,
        .tag_bytes = sizeof(request)};
    (void)snprintf(subject, sizeof(subject), SYS_PING ".%s", endpoint(kind));
    TEXT_BUF(body);
    bool is_written = write_body(&body, region, &request);
    const struct nats_outgoing message = {.subject = subject, .body = body.text};
    bool is_queued =
        is_written && nats_request_send(&route->link, &message, &options, NULL) == ST_OK;
    if (is_queued && !request.is_to_all && kind != ASK_META_LOG) {
        const struct event event = {
            .type = EVT_ASK, .u.ask = {.region = region->name, .via = route->name, .kind = kind}};
        region->configs_ns = kind == ASK_CONFIGS ? now_ns : region->configs_ns;
        feed_route_asked(region, via, now_ns);
        feed->sink.put(feed->sink.context, &event);
    }
    return is_queued;
}

/* ---- what is due ---- */

static bool is_due(const struct feed_region *region, enum ask_kind kind, int64_t now_ns)
{
    return now_ns + region->feed->interval_ns / 2 >= region->pace[kind].next_ns;
}

/* Send and schedule the next request, without drift unless a whole interval was missed. If the
 * queue is full, the request stays due. */
static bool send_paced(struct feed_region *region, int via, enum ask_kind kind, int64_t now_ns)
{
    struct feed_pace *pace = &region->pace[kind];
    if (!send_request(region, via, kind, REASON_DUE, now_ns)) {
        return false;
    }
    pace->next_ns += pace->interval_ns;
    if (pace->next_ns <= now_ns || pace->next_ns > now_ns + pace->interval_ns) {
        pace->next_ns = now_ns + pace->interval_ns;
    }
    return true;
}

/*
 * Is a region silent, or back for under a minute, or is a run active? Then 10 s between configs is
 * too slow: streams are promoted, returning servers accept writes on subjects that have moved, and
 * a run changes a config several times.
 */
static bool is_alert(const struct nats_feed *feed, int64_t now_ns)
{
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        const struct feed_region *region = &feed->regions[i];
        bool is_back = region->back_ns != 0 && now_ns - region->back_ns < ALERT_NS;
        bool is_silent = region->contact_ns != 0 && now_ns - region->contact_ns > SILENT_NS;
        if (region->is_configured && (is_back || is_silent)) {
            return true;
        }
    }
    return now_ns < feed->run_until_ns;
}

/* Across domains, one update by an application gives a stream a second writer. Only its config shows that. */
static bool are_writers_due(const struct feed_region *region, int64_t now_ns)
{
    return region->feed->is_across_domains && now_ns - region->configs_ns >= WRITERS_NS;
}

/* An origin's config is stored only once its mirror is known. So after a region's first request for
 * configs, all regions are polled again soon. */
static void repeat_configs(struct feed_region *region, int64_t now_ns)
{
    struct nats_feed *feed = region->feed;
    if (region->has_asked_configs) {
        return;
    }
    region->has_asked_configs = true;
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        struct feed_pace *pace = &feed->regions[i].pace[ASK_CONFIGS];
        int64_t soon_ns = now_ns + feed->interval_ns;
        pace->next_ns = pace->next_ns > soon_ns ? soon_ns : pace->next_ns;
    }
}

void nats_feed_poll_again(struct nats_feed *feed)
{
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        feed->regions[i].pace[ASK_CONFIGS].next_ns = clock_mono_ns();
    }
}

void nats_feed_follow_run(struct nats_feed *feed)
{
    feed->run_until_ns = clock_mono_ns() + FOLLOW_RUN_NS;
}

void nats_feed_want_consumers(struct nats_feed *feed)
{
    if (feed->consumers == FEED_CONSUMERS_NONE) {
        feed->consumers = FEED_CONSUMERS_SMALL;
        nats_feed_poll_again(feed);
    }
}

static void poll_streams(struct feed_region *region, int via, int64_t now_ns)
{
    struct feed_pace *streams = &region->pace[ASK_STREAMS];
    feed_consumers_keep_fresh(region);
    if (is_due(region, ASK_CONFIGS, now_ns)) {
        if (!send_paced(region, via, ASK_CONFIGS, now_ns)) {
            return;
        }
        repeat_configs(region, now_ns);
        if (is_due(region, ASK_STREAMS, now_ns)) {
            streams->next_ns = now_ns + streams->interval_ns; /* configs carry states too */
        }
    } else if (is_due(region, ASK_STREAMS, now_ns) && !region->is_large &&
               (is_alert(region->feed, now_ns) || are_writers_due(region, now_ns))) {
        if (send_request(region, via, ASK_CONFIGS, REASON_EXTRA, now_ns)) {
            streams->next_ns = now_ns + streams->interval_ns;
        }
    } else if (is_due(region, ASK_STREAMS, now_ns)) {
        (void)send_paced(region, via, ASK_STREAMS, now_ns);
    }
}

void nats_feed_list_now(struct nats_feed *feed, const char *region_name)
{
    int index = feed_find_region(feed, region_name);
    struct feed_region *region = index != FEED_NO_REGION ? &feed->regions[index] : NULL;
    if (region != NULL && region->streams < 0 && region->streams_next >= 0 &&
        region->via != FEED_NO_REGION) {
        feed_pace_streams(region, region->streams_next);
        poll_streams(region, region->via, clock_mono_ns());
    }
}

void nats_feed_list_again(struct nats_feed *feed)
{
    nats_feed_poll_again(feed);
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        struct feed_region *region = &feed->regions[i];
        if (region->via != FEED_NO_REGION) {
            poll_streams(region, region->via, clock_mono_ns());
        }
    }
}

static bool lacks_gateway(const struct feed_region *region)
{
    return region->is_wiring_known && !region->has_gateway;
}

/* Is this small request of any use for the region? */
static bool is_needed(const struct feed_region *region, enum ask_kind kind)
{
    const struct nats_feed *feed = region->feed;
    int count = atomic_load(&feed->region_count);
    if (kind == ASK_GATEWAYS) { /* it also shows that a region is alive, where no other kind does */
        return !feed->is_stretched && (!lacks_gateway(region) || count == 1);
    }
    if (kind == ASK_ROUTES) {
        return feed->is_stretched;
    }
    for (int i = 0; kind == ASK_LEAF_NODES && !feed->is_stretched && count > 1 && i < count; i++) {
        if (lacks_gateway(&feed->regions[i])) {
            return true;
        }
    }
    return kind != ASK_LEAF_NODES;
}

/* The request that is sent at every interval, and times the route. */
static enum ask_kind link_kind(const struct feed_region *region)
{
    return is_needed(region, ASK_GATEWAYS) ? ASK_GATEWAYS
           : is_needed(region, ASK_ROUTES) ? ASK_ROUTES
                                           : ASK_LEAF_NODES;
}

static void poll_region(struct feed_region *region, int64_t now_ns)
{
    /* VARZ is first, because it determines what the other replies mean. */
    static const enum ask_kind small[] = {ASK_VARS, ASK_STATS, ASK_GATEWAYS, ASK_LEAF_NODES,
                                          ASK_ROUTES};
    int via = feed_route_choose(region, now_ns);
    if (via == FEED_NO_REGION) {
        return;
    }
    if (via != region->index && is_due(region, link_kind(region), now_ns) &&
        feed_route_is_up(region)) {
        /* Keep polling the silent connection, to see when it recovers. */
        (void)send_request(region, region->index, link_kind(region), REASON_DUE, now_ns);
    }
    if (via != region->via) {
        region->via = via;
        region->rtt_count = 0;
    }
    for (size_t i = 0; i < ARRAY_COUNT(small); i++) {
        if (is_needed(region, small[i]) && is_due(region, small[i], now_ns)) {
            (void)send_paced(region, via, small[i], now_ns);
        }
    }
    bool is_known = region->streams >= 0;
    bool is_slowed = region->pace[ASK_STREAMS].interval_ns > region->feed->interval_ns;
    if ((region->is_large || is_slowed || !is_known) && is_due(region, ASK_META, now_ns)) {
        (void)send_paced(region, via, ASK_META, now_ns);
    }
    if (is_known) {
        poll_streams(region, via, now_ns);
    }
}

/* A region's replies identify the connected server, unless its URL reaches another cluster. */
static void identify_server(struct feed_region *region, int64_t now_ns)
{
    /* In a stretch cluster the replies also name the servers that have none of the tags. */
    bool is_wanted =
        region->server_name[0] == '\0' || (region->feed->is_stretched && !region->has_asked_who);
    if (region->state == CONN_UP && is_wanted && now_ns >= region->who_ns) {
        region->who_ns = now_ns + IDENTIFY_NS;
        region->has_asked_who = true;
        (void)send_request(region, region->index, ASK_STATS, REASON_IDENTIFY, now_ns);
    }
}

void feed_send_due(struct nats_feed *feed)
{
    int64_t now_ns = clock_mono_ns();
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        feed_clients_poll(&feed->regions[i], now_ns);
        feed_edges_poll(&feed->regions[i], now_ns);
        poll_region(&feed->regions[i], now_ns);
        feed_watchers_poll(&feed->regions[i], now_ns);
        identify_server(&feed->regions[i], now_ns);
        feed_consumers_continue(&feed->regions[i]);
    }
}

void feed_send_meta(struct nats_feed *feed)
{
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        struct feed_region *region = &feed->regions[i];
        if (region->via == region->index) {
            (void)send_request(region, region->via, ASK_META, REASON_EXTRA, clock_mono_ns());
        }
    }
}

void feed_poll_now(struct feed_region *region)
{
    int64_t now_ns = clock_mono_ns();
    region->pace[ASK_VARS].next_ns = now_ns;
    region->pace[ASK_META].next_ns = now_ns;
    feed_route_answered(region, region->index);
    poll_region(region, now_ns);
}

void feed_route_changed(struct nats_feed *feed)
{
    int64_t now_ns = clock_mono_ns();
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        struct feed_region *region = &feed->regions[i];
        if (feed_route_choose(region, now_ns) != region->via) {
            region->pace[ASK_META].next_ns = now_ns;
            region->pace[link_kind(region)].next_ns = now_ns;
            region->pace[ASK_VARS].next_ns =
                region->is_wiring_known ? region->pace[ASK_VARS].next_ns : now_ns;
            region->pace[ASK_STREAMS].next_ns =
                region->is_large ? region->pace[ASK_STREAMS].next_ns : now_ns;
        }
    }
    feed_send_due(feed);
}

/* ---- meta logs ---- */

/* An older view login may not send this request, so its silence says nothing about the region. */
void feed_poll_meta_logs(struct feed_region *region)
{
    int64_t now_ns = clock_mono_ns();
    if (region->via != FEED_NO_REGION && is_due(region, ASK_META_LOG, now_ns) &&
        send_request(region, region->via, ASK_META_LOG, REASON_DUE, now_ns)) {
        region->pace[ASK_META_LOG].next_ns = now_ns + region->feed->interval_ns;
    }
}

bool feed_meta_logs_note_denial(struct feed_region *connection, const char *subject)
{
    struct nats_feed *feed = connection->feed;
    if (strcmp(subject, SYS_PING_RAFTZ) != 0) {
        return false;
    }
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        feed->regions[i].pace[ASK_META_LOG].next_ns = clock_mono_ns() + NS_PER_MINUTE;
    }
    feed_warn(
        connection,
        "empty meta logs are not detected: the view login may not publish to " SYS_PING_RAFTZ);
    return true;
}

/* ---- windows and replies ---- */

void feed_close_window(void *context, const struct nats_request *request)
{
    struct nats_feed *feed = context;
    const struct feed_region *route = request->link->context;
    struct feed_request tag;
    memcpy(&tag, request->tag, sizeof(tag));
    struct feed_region *region = &feed->regions[tag.region];
    if (tag.is_to_watchers) {
        feed_watchers_end_round(region, tag.clients_page, request->state == NATS_REQUEST_SENT);
    }
    if (tag.is_connz || tag.is_to_watchers || tag.is_accountz || tag.kind == ASK_META_LOG) {
        return;
    }
    if (request->state == NATS_REQUEST_SENT) { /* silence means nothing if it was not sent */
        const struct event event = {.type = EVT_WINDOW,
                                    .u.window = {.region = region->name,
                                                 .via = route->name,
                                                 .kind = tag.kind,
                                                 .replies = request->reply_count,
                                                 .window_ns = request->timeout_ns,
                                                 .rtt_ns = request->first_rtt_ns}};
        feed->sink.put(feed->sink.context, &event);
    }
    if (route == region && request->reply_count == 0 && !region->has_asked_who) {
        region->who_ns = 0; /* it may be a server without a cluster, which no filter matched */
        identify_server(region, clock_mono_ns());
    }
    bool has_streams = tag.kind <= ASK_CONFIGS && request->state != NATS_REQUEST_UNSENT;
    if (has_streams && region->streams_next >= 0) {
        bool is_first = region->streams < 0;
        feed_pace_streams(region, region->streams_next);
        region->streams_next = -1;
        if (is_first) { /* the size is known now: do not wait for the tick */
            feed_edges_poll(region, clock_mono_ns());
            poll_streams(region, route->index, clock_mono_ns());
        }
    }
}

void feed_note_reply(struct nats_feed *feed, const struct nats_result *result, int64_t net_ns,
                     int64_t streams)
{
    const struct feed_region *route = result->request->link->context;
    struct feed_request tag;
    memcpy(&tag, result->request->tag, sizeof(tag));
    struct feed_region *region = &feed->regions[tag.region];
    bool is_first = result->request->first_rtt_ns < 0;
    int64_t now_ns = clock_mono_ns();
    if (region->contact_ns != 0 && now_ns - region->contact_ns > SILENT_NS) {
        region->back_ns = now_ns;
    }
    if (!region->is_wiring_known && region->back_ns == now_ns) {
        region->pace[ASK_VARS].next_ns = now_ns;
    }
    region->contact_ns = now_ns;
    feed_route_answered(region, route->index);
    if (streams > region->streams_next) {
        region->streams_next = streams;
    }
    if (is_first && (tag.kind == link_kind(region) || tag.kind == ASK_STATS) &&
        route->index == region->via) {
        feed_rtt_add(region, result->rtt_ns);
    }
    int64_t base_ns = feed_rtt_best(region);
    feed_pace_cost(region, result->request->id, tag.kind, net_ns > base_ns ? net_ns - base_ns : 0);
}
