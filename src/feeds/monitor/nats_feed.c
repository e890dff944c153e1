/*
 * nats_feed.c - open and close the NATS feed, and learn the topology from its events.
 *
 * The loop queue hands every event to on_event(), which notes each link's server, the clusters and the
 * origins, and forwards it to the sink. Thread: the loop's.
 *
 * See:   include/farshore/feeds/nats_feed.h; docs/develop/architecture.md "Polling"
 */
#include "farshore/feeds/nats_feed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/core/formats/promoted.h"
#include "feed_impl.h"

#define LEAST_INTERVAL_NS (100 * NS_PER_MS)
#define INBOX_MSGS 8192
#define INBOX_BYTES (64 << 20) /* replies of 10,000 streams with configs from several servers */
#define HISTORY 1024           /* requests remembered: replies may be minutes late */
#define SOURCE_BYTES (FEED_NAME_BYTES + 16)
#define GIVE_UP_MS 500 /* for connections of a feed that could not be opened */

static void emit(struct nats_feed *feed, const struct event *event)
{
    feed->sink.put(feed->sink.context, event);
}

/* ---- what is learnt from events ---- */

static const char *const fault_texts[] = {
    [FAULT_NONE] = NULL,
    [FAULT_ACCOUNT] = "no server responds: the user is not in the system account",
    [FAULT_PERMISSION] = "no server responds: the user may not send system requests",
};

/* A connection that once reached its own cluster, and now reaches another, counts as lost. */
static void report_conn(struct feed_region *region, const char *reason)
{
    bool is_elsewhere = region->state == CONN_UP && region->elsewhere[0] != '\0';
    bool is_up = region->state == CONN_UP && !(is_elsewhere && region->was_home);
    char elsewhere[2 * FEED_NAME_BYTES + 64];
    (void)snprintf(elsewhere, sizeof(elsewhere),
                   region->feed->is_stretched
                       ? "its URL connects to a server in %s, without the tag %s"
                       : CONN_ELSEWHERE_TEXT "%s, not to %s",
                   region->elsewhere, region->feed->is_stretched ? region->tag : region->name);
    emit(region->feed,
         &(struct event){
             .type = EVT_CONN,
             .u.conn = {
                 .region = region->name,
                 .state = is_elsewhere && !is_up ? CONN_LOST : region->state,
                 .url = is_up ? region->url : NULL,
                 .server = is_up && region->server_name[0] != '\0' ? region->server_name : NULL,
                 .reason = is_elsewhere ? elsewhere
                           : is_up      ? fault_texts[region->fault]
                                        : reason,
             }});
}

static void on_state(void *context, struct nats_link *link, const struct nats_link_status *status)
{
    struct nats_feed *feed = context;
    struct feed_region *region = link->context;
    region->state = status->state;
    text_copy(region->url, sizeof(region->url), status->url);
    text_copy(region->server_id, sizeof(region->server_id), status->server_id);
    if (status->state == CONN_UP) {
        feed_place_connected(region, region->server_id);
    }
    region->has_asked_who = false;
    region->server_name[0] = '\0';
    region->elsewhere[0] = '\0';
    region->who_ns = clock_mono_ns() + feed->interval_ns;
    region->has_reply = false;
    region->fault = FAULT_NONE;
    report_conn(region, status->reason[0] != '\0' ? status->reason : NULL);
    feed_route_reset(feed, region->index);
    feed_route_changed(feed);
}

void feed_set_fault(struct feed_region *region, enum feed_fault fault)
{
    bool is_news = fault == FAULT_NONE ? region->fault != FAULT_NONE
                                       : region->fault == FAULT_NONE && !region->has_reply;
    region->has_reply = region->has_reply || fault == FAULT_NONE;
    region->fault = is_news ? fault : region->fault;
    if (is_news && region->state == CONN_UP) {
        report_conn(region, NULL);
    }
}

/* nats.c knows only the connected server's id; its name and cluster come with its first reply. A
 * server of another cluster is no evidence about this region, because it fails with its own. */
static void learn_server(struct nats_feed *feed, const struct evt_server *server)
{
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        struct feed_region *region = &feed->regions[i];
        if (region->state == CONN_UP && region->server_name[0] == '\0' &&
            strcmp(region->server_id, server->id) == 0) {
            text_copy(region->server_name, sizeof(region->server_name), server->server);
            bool is_home = server->cluster == NULL || strcmp(server->cluster, region->name) == 0;
            text_copy(region->elsewhere, sizeof(region->elsewhere), is_home ? "" : server->cluster);
            region->was_home = region->was_home || is_home;
            report_conn(region, NULL);
        }
    }
}

static struct feed_region *add_region(struct nats_feed *feed, const char *name)
{
    int index = atomic_load(&feed->region_count);
    if (index == NATS_FEED_REGIONS) {
        return NULL;
    }
    struct feed_region *region = &feed->regions[index];
    region->feed = feed;
    region->index = index;
    region->via = FEED_NO_REGION;
    text_copy(region->name, sizeof(region->name), name);
    feed_pace_init(region, feed->interval_ns, clock_mono_ns());
    region->contact_ns = clock_mono_ns(); /* so that silence from the start counts too */
    atomic_store(&feed->region_count, index + 1);
    return region;
}

/* A cluster that only gateways name is polled too, because it may hold the meta leader. */
static void learn_cluster(struct nats_feed *feed, const char *cluster)
{
    if (feed_find_region(feed, cluster) != FEED_NO_REGION) {
        return;
    }
    if (add_region(feed, cluster) == NULL) {
        struct evt_note note = {.severity = SEV_WARN,
                                .source = "nats",
                                .text = "more than 16 clusters: the others are not polled"};
        if (feed_is_new_note(feed, &note)) {
            emit(feed, &(struct event){.type = EVT_NOTE, .u.note = note});
        }
    }
}

/* Without gateways, a region's links are leaf node connections or routes. */
static void learn_wiring(struct nats_feed *feed, const struct evt_wiring *wiring)
{
    int index = wiring->cluster != NULL ? feed_find_region(feed, wiring->cluster) : FEED_NO_REGION;
    if (index != FEED_NO_REGION) {
        struct feed_region *region = &feed->regions[index];
        region->has_gateway =
            wiring->has_gateway || (region->has_gateway && region->is_wiring_known);
        region->has_leaf_nodes =
            region->has_leaf_nodes || wiring->accepts_leaf_nodes || wiring->leaf_remotes > 0;
        region->is_wiring_known = true;
    }
}

/* A server may be the first sign of a region that is one server, or of servers without a tag. */
static void learn_region(struct nats_feed *feed, const struct evt_server *server)
{
    char name[FEED_NAME_BYTES];
    feed_add_server(feed, server->server);
    feed_add_server(feed, server->id);
    if (server->cluster == NULL) {
        return;
    }
    if (feed->is_stretched) {
        learn_cluster(feed, server->cluster);
    }
    int index = feed_find_region(feed, server->cluster);
    struct feed_region *region = index != FEED_NO_REGION ? &feed->regions[index] : NULL;
    if (region != NULL && !region->is_single && feed_place_single(region, name)) {
        region->is_single = true;
        feed_poll_now(region);
    }
}

struct note_reader {
    struct nats_feed *feed;
    const char *account;
};

static void learn_note(void *context, const char *stream, struct json_span note)
{
    const struct note_reader *reader = context;
    struct promoted record;
    if (promoted_read_note(note, 0, &record)) {
        feed_add_origin(reader->feed, reader->account, stream);
        feed_add_origin(reader->feed, reader->account, record.origin);
    }
}

/* No mirror names a promoted stream or its origin any more. */
static void learn_promotion(struct nats_feed *feed, const struct evt_stream_config *config)
{
    struct promoted record;
    if (text_equal(config->stream, PAIR_NOTES)) {
        pair_notes_each(json_span_text(config->raw), NOTE_PROMOTED, learn_note,
                        &(struct note_reader){feed, config->account});
    } else if (config->raw != NULL && strstr(config->raw, PROMOTED_KEY) != NULL &&
               promoted_read(json_span_text(config->raw), &record)) {
        feed_add_origin(feed, config->account, record.origin);
    }
}

static void on_event(void *context, const struct event *event)
{
    struct nats_feed *feed = context;
    if (event->type == EVT_NOTE && !feed_is_new_note(feed, &event->u.note)) {
        return;
    }
    if (event->type == EVT_SERVER) {
        learn_server(feed, &event->u.server);
        learn_region(feed, &event->u.server);
    } else if (event->type == EVT_WIRING) {
        learn_wiring(feed, &event->u.wiring);
    } else if (event->type == EVT_GATEWAY) {
        learn_cluster(feed, event->u.gateway.remote);
    } else if (event->type == EVT_GATEWAY_CONFIG) {
        learn_cluster(feed, event->u.gateway_config.remote);
    } else if (event->type == EVT_STREAM_CONFIG && event->u.stream_config.origin != NULL) {
        feed_add_origin(feed, event->u.stream_config.account, event->u.stream_config.origin);
    } else if (event->type == EVT_STREAM_CONFIG && feed->is_across_domains) {
        learn_promotion(feed, &event->u.stream_config);
    }
    feed_expiry_note_event(feed, event);
    emit(feed, event);
}

void feed_warn(struct feed_region *region, const char *text)
{
    char source[SOURCE_BYTES];
    (void)snprintf(source, sizeof(source), "nats %s", region->name);
    on_event(region->feed,
             &(struct event){.type = EVT_NOTE,
                             .u.note = {.severity = SEV_WARN, .source = source, .text = text}});
}

static void on_error(void *context, struct nats_link *link, const struct nats_error *error)
{
    struct feed_region *region = link->context;
    char where[SOURCE_BYTES];
    if (error->kind == NATS_FAULT_SLOW) {
        (void)snprintf(where, sizeof(where), "nats %s queue", region->name);
        emit(context, &(struct event){.type = EVT_DROP,
                                      .u.drop = {.where = where, .count = error->dropped}});
        return;
    }
    bool is_of_clients = feed_clients_note_denial(region, error->denied_subject);
    if (feed_connections_note_denial(region, error->denied_subject) || is_of_clients ||
        feed_meta_logs_note_denial(region, error->denied_subject) ||
        feed_edges_note_denial(region, error->denied_subject) ||
        feed_watchers_note_denial(region, error->denied_subject) ||
        feed_closed_note_denial(region, error->text)) {
        return;
    }
    if (strstr(error->denied_subject, SYS_PING) != NULL) {
        feed_set_fault(region, FAULT_PERMISSION);
    }
    feed_warn(region, error->text);
}

/* ---- open ---- */

static void on_tick(struct ev_loop *, struct ev_timer *timer, int)
{
    feed_send_due(timer->data);
    feed_expiry_poll(timer->data, clock_mono_ns());
    feed_closed_emit(timer->data);
}

static enum fs_status open_client(struct nats_feed *feed, struct err *err)
{
    memcpy(feed->subscriptions, feed_pushes, sizeof(feed_pushes));
    feed->subscriptions[FEED_SUBSCRIPTIONS] = feed_closed_subscription(feed);
    const struct nats_client_options options = {
        .name = "farshore view",
        .max_msgs = INBOX_MSGS,
        .max_bytes = INBOX_BYTES,
        .subscriptions = feed->subscriptions,
        .subscription_count = FEED_SUBSCRIPTIONS + (feed->lists_clients ? 1 : 0),
        .loop = feed->loop,
        .sink = {.context = feed, .put = on_event},
        .handler = {.on_reply = feed_on_reply,
                    .on_message = feed_on_push,
                    .on_result = feed_on_result,
                    .on_timeout = feed_close_window,
                    .on_state = on_state,
                    .on_error = on_error},
        .context = feed,
        .history = HISTORY,
    };
    return nats_client_open(&feed->client, &options, err);
}

static void on_meta_poll(struct ev_loop *, struct ev_timer *timer, int)
{
    feed_send_meta(timer->data);
}

/* A request is an event too, so it is not sent from within a sink. */
void nats_feed_poll_meta(struct nats_feed *feed)
{
    ev_timer_start(feed->loop, &feed->meta_poll);
}

static enum fs_status open_connection(struct feed_region *region,
                                      const struct nats_endpoint *endpoint, struct err *err)
{
    return nats_client_connect(region->feed->client, &region->link, endpoint, region, err);
}

static enum fs_status open_regions(struct nats_feed *feed, const struct nats_feed_options *options,
                                   struct err *err)
{
    feed->is_across_domains = options->is_across_domains;
    for (size_t i = 0; i < options->region_count; i++) {
        struct feed_region *region = add_region(feed, options->regions[i].name);
        if (region == NULL) {
            return err_set(err, ST_INVALID, "more than %d regions", NATS_FEED_REGIONS);
        }
        region->is_configured = true;
        if (options->tags != NULL && options->tags[i] != NULL) {
            text_copy(region->tag, sizeof(region->tag), options->tags[i]);
            feed->is_stretched = true;
        }
    }
    for (size_t i = 0; i < options->region_count; i++) {
        if (options->regions[i].url_count > 0) {
            TRY(open_connection(&feed->regions[i], &options->regions[i], err));
        }
    }
    return ST_OK;
}

enum fs_status nats_feed_connect(struct nats_feed *feed, const struct nats_endpoint *options,
                                 struct err *err)
{
    int index = feed_find_region(feed, options->name);
    if (index == FEED_NO_REGION || feed->regions[index].link.conn != NULL) {
        return err_set(err, ST_INVALID, "region %s: unknown, or already connected", options->name);
    }
    return open_connection(&feed->regions[index], options, err);
}

enum fs_status nats_feed_open(struct nats_feed **out, const struct nats_feed_options *options,
                              struct err *err)
{
    struct nats_feed *feed = calloc(1, sizeof(*feed));
    if (feed == NULL || pthread_mutex_init(&feed->mutex, NULL) != 0 ||
        pthread_mutex_init(&feed->clients_mutex, NULL) != 0) {
        free(feed);
        return err_set(err, ST_NO_MEMORY, "NATS feed: no memory");
    }
    feed->loop = options->loop;
    feed->sink = options->sink;
    feed->interval_ns = options->interval_ns == 0 ? NS_PER_S : options->interval_ns;
    feed->consumers = options->consumers;
    feed->saves_positions = options->saves_positions;
    feed->lists_clients = options->lists_clients;
    feed->polls_expiry = options->polls_expiry;
    feed->polls_watchers = options->polls_watchers;
    if (feed->interval_ns < LEAST_INTERVAL_NS) {
        feed->interval_ns = LEAST_INTERVAL_NS;
    }
    double interval_s = (double)feed->interval_ns / (double)NS_PER_S;
    ev_timer_init(&feed->ticker, on_tick, interval_s, interval_s);
    ev_timer_init(&feed->meta_poll, on_meta_poll, 0., 0.);
    feed->ticker.data = feed->meta_poll.data = feed;
    ev_timer_start(feed->loop, &feed->ticker);
    enum fs_status status = open_client(feed, err);
    if (status == ST_OK) {
        status = open_regions(feed, options, err);
    }
    if (status != ST_OK) {
        (void)nats_feed_close(feed, GIVE_UP_MS);
        return status;
    }
    *out = feed;
    return ST_OK;
}

enum fs_status nats_feed_close(struct nats_feed *feed, int wait_ms)
{
    if (feed == NULL) {
        return ST_OK;
    }
    ev_timer_stop(feed->loop, &feed->ticker);
    ev_timer_stop(feed->loop, &feed->meta_poll);
    enum fs_status status = nats_client_close(feed->client, wait_ms);
    pthread_mutex_destroy(&feed->mutex);
    pthread_mutex_destroy(&feed->clients_mutex);
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        free(feed->regions[i].clients.census);
        free(feed->regions[i].edges.census);
    }
    free(feed->origins);
    free(feed->accounts);
    free(feed->connections);
    free(feed);
    return status;
}

void nats_feed_read_figures(struct nats_feed *feed, struct loop_queue_figures *out)
{
    loop_queue_read_figures(nats_client_loop_queue(feed->client), out);
}
