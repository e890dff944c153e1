/*
 * source_wiring.c - how servers are joined where no gateway joins them: VARZ, LEAFZ and ROUTEZ.
 *
 * Why:   leaf nodes and the routes of a stretch cluster link regions as gateways do, and two JetStream
 *        domains may use the same name for a server or a stream.
 * How:   a server's connections to each other region are summed into the row that a gateway would
 *        have, so that links and witnesses are evaluated in one way. While an event is applied,
 *        model->event_region says in which domain its names are looked up.
 * See:   core/model/wiring.h; tests/unit/core/events/test_model_wiring.c
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/model/wiring.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "source.h"

#define LISTS_COUNTED 2

uint32_t wiring_event_region(const struct model *model, const struct event *event)
{
    const struct event_info *info = event_info(event->type);
    for (size_t i = 0; wiring_has_several_jetstreams(model) && i < info->field_count; i++) {
        const struct event_field *field = &info->fields[i];
        if (field->kind == FIELD_TEXT &&
            (strcmp(field->name, "cluster") == 0 || strcmp(field->name, "region") == 0)) {
            return model_find_region(model, state_text((const char *)event + field->offset));
        }
    }
    return ROW_NONE;
}

/* ---- what a server is configured to join ---- */

static void sum_wiring(struct model *model, uint32_t region, const struct evt_wiring *event)
{
    struct region_wiring *wiring = &model->regions[region].wiring;
    wiring->has_gateway = event->has_gateway;
    wiring->is_clustered = event->is_clustered;
    wiring->has_leaf_nodes = event->accepts_leaf_nodes || event->leaf_remotes > 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region == region && row->state == SERVER_UP) {
            wiring->has_gateway = wiring->has_gateway || row->wiring.has_gateway;
            wiring->has_leaf_nodes = wiring->has_leaf_nodes || row->wiring.has_leaf_nodes;
        }
    }
    if (event->has_jetstream) {
        model_set_text(model, &wiring->domain_name, event->domain);
    }
    wiring->is_known = true;
}

/* Without a server the event is from another process, and counts until a server reports. */
static void apply_wiring(struct model *model, const struct event *any)
{
    const struct evt_wiring *event = &any->u.wiring;
    uint32_t region = model_find_region(model, event->cluster);
    uint32_t server = model_find_server(model, event->server);
    if (region == ROW_NONE || (server == ROW_NONE && model->regions[region].wiring.is_known)) {
        return;
    }
    if (server != ROW_NONE) {
        struct server_wiring *wiring = &model->servers[server].wiring;
        wiring->has_gateway = event->has_gateway;
        wiring->has_leaf_remotes = event->leaf_remotes > 0;
        wiring->has_leaf_nodes = event->accepts_leaf_nodes || wiring->has_leaf_remotes;
    }
    sum_wiring(model, region, event);
    wiring_number_domains(model);
}

/* ---- leaf node connections and routes ---- */

/* The region of the server at the other end; ROW_NONE when none is known, or several could be. */
static uint32_t region_of_peer(const struct model *model, const struct server_row *reporter,
                               const struct evt_peer_link *event)
{
    uint32_t region = ROW_NONE;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL) {
            continue;
        }
        bool is_it = event->is_route
                         ? text_equal(row->id, event->peer_id) || text_equal(row->name, event->peer)
                         : row->region != reporter->region && text_equal(row->name, event->peer);
        if (is_it && region != ROW_NONE && region != row->region) {
            return ROW_NONE;
        }
        region = is_it ? row->region : region;
    }
    return region;
}

static void add_connection(struct model *model, struct gateway_row *sum,
                           const struct evt_peer_link *event)
{
    if (!sum->is_listed) {
        sum->is_listed = true;
        sum->is_spoke = false;
        sum->prev_msgs = sum->msgs;
        sum->prev_mono_ns = sum->is_up ? sum->mono_ns : NEVER;
        sum->msgs = sum->bytes = sum->pending_bytes = sum->in_taken = 0;
    }
    sum->is_spoke = sum->is_spoke || event->is_spoke;
    sum->msgs = wide_add(sum->msgs, wide_count(event->out_msgs));
    sum->in_taken = wide_add(sum->in_taken, wide_count(event->in_msgs));
    sum->pending_bytes = wide_add(sum->pending_bytes, wide_count(event->pending_bytes));
    sum->mono_ns = model->mono_ns;
    if (event->rtt_ns >= 0 && (event->rtt_ns != sum->rtt_ns || !sum->is_up)) {
        sum->rtt_ns = event->rtt_ns;
        sum->rtt_mono_ns = model->mono_ns;
    }
}

static void apply_peer_link(struct model *model, const struct event *any)
{
    const struct evt_peer_link *event = &any->u.peer_link;
    uint32_t server = model_find_server(model, event->server);
    if (server == ROW_NONE) {
        return;
    }
    struct server_row *row = &model->servers[server];
    uint32_t remote = region_of_peer(model, row, event);
    row->wiring.links_taken = wide_add(row->wiring.links_taken, 1);
    if (remote == ROW_NONE || !model->regions[remote].is_configured) {
        row->wiring.unknown_taken = wide_add(row->wiring.unknown_taken, 1);
    }
    if (remote == ROW_NONE || remote == row->region ||
        wiring_link_kind(model, row->region, remote) == LINK_BY_GATEWAYS) {
        return;
    }
    struct gateway_row *sum = server_take_gateway(model, row, remote);
    if (sum != NULL && model_link(model, row->region, remote) != NULL) {
        add_connection(model, sum, event);
    }
}

/* Messages that came in are a sign of life of the other region. */
static void close_sum(const struct model *model, const struct server_row *row,
                      struct gateway_row *sum)
{
    if (sum->is_listed && !sum->is_up) { /* LEAFZ does not say since when it is connected */
        const struct link_row *link = model_find_link(model, row->region, sum->remote);
        sum->up_mono_ns = link != NULL && link->state == LINK_DOWN ? model->mono_ns : NEVER;
    }
    int64_t in_msgs = sum->is_listed ? sum->in_taken : 0;
    if (sum->in_msgs >= 0 && sum->in_mono_ns != NEVER && in_msgs > sum->in_msgs) {
        sum->received_mono_ns = model->mono_ns;
        sum->received_span_ns = model->mono_ns - sum->in_mono_ns;
    }
    if (sum->msgs < sum->prev_msgs) {
        sum->prev_mono_ns = NEVER; /* a connection closed, and took its count with it */
    }
    sum->in_msgs = in_msgs;
    sum->in_mono_ns = model->mono_ns;
    sum->is_up = sum->is_listed;
}

/* An incomplete reply changes nothing. */
static void apply_peer_links(struct model *model, const struct event *any)
{
    const struct evt_peer_links *event = &any->u.peer_links;
    uint32_t server = model_find_server(model, event->server);
    if (server == ROW_NONE) {
        return;
    }
    struct server_row *row = &model->servers[server];
    struct server_wiring *wiring = &row->wiring;
    bool is_whole = wiring->links_taken == event->links;
    for (uint32_t i = 0; i < row->gateway_count; i++) {
        struct gateway_row *sum = &row->gateways[i];
        if (wiring_link_kind(model, row->region, sum->remote) == LINK_BY_GATEWAYS) {
            continue;
        }
        if (is_whole) {
            close_sum(model, row, sum);
        }
        sum->is_listed = false;
    }
    if (is_whole) {
        wiring->has_unknown_peers = wiring->unknown_taken > 0 || event->unknown > 0;
        wiring->lists += wiring->lists < LISTS_COUNTED ? 1 : 0;
        wiring->links_mono_ns = model->mono_ns;
        row->gateways_mono_ns = model->mono_ns;
    }
    wiring->links_taken = 0;
    wiring->unknown_taken = 0;
    uint64_t before = model->changes;
    judge_links_of(model, row->region);
    if (model->changes != before) {
        judge_regions(model);
    }
}

/* ---- event types ---- */

static const struct event_field wiring_fields[] = {
    KEY_TEXT("server", wiring.server),
    KEY_TEXT("cluster", wiring.cluster),
    TEXT("domain", wiring.domain),
    BOOL("has_jetstream", wiring.has_jetstream),
    BOOL("is_clustered", wiring.is_clustered),
    BOOL("has_gateway", wiring.has_gateway),
    BOOL("accepts_leaf_nodes", wiring.accepts_leaf_nodes),
    I64("leaf_remotes", wiring.leaf_remotes, UNIT_COUNT),
};

static const struct event_field peer_link_fields[] = {
    KEY_TEXT("server", peer_link.server),
    KEY_TEXT("cluster", peer_link.cluster),
    KEY_TEXT("peer", peer_link.peer),
    KEY_TEXT("peer_id", peer_link.peer_id),
    BOOL("is_route", peer_link.is_route),
    BOOL("is_spoke", peer_link.is_spoke),
    I64("rtt_ns", peer_link.rtt_ns, UNIT_NS),
    MOVES("in_msgs", peer_link.in_msgs, UNIT_MSGS, 1),
    MOVES("out_msgs", peer_link.out_msgs, UNIT_MSGS, 1),
    I64("pending_bytes", peer_link.pending_bytes, UNIT_BYTES),
};

static const struct event_field peer_links_fields[] = {
    KEY_TEXT("server", peer_links.server),
    KEY_TEXT("cluster", peer_links.cluster),
    I64("links", peer_links.links, UNIT_COUNT),
    I64("unknown", peer_links.unknown, UNIT_COUNT),
};

static const struct event_info events[] = {
    {.type = EVT_WIRING,
     .name = "wiring",
     BODY(wiring),
     FIELDS(wiring_fields),
     .apply = apply_wiring,
     .is_apart = true},
    {.type = EVT_PEER_LINK,
     .name = "peer_link",
     BODY(peer_link),
     FIELDS(peer_link_fields),
     .apply = apply_peer_link,
     .is_apart = true},
    {.type = EVT_PEER_LINKS,
     .name = "peer_links",
     BODY(peer_links),
     FIELDS(peer_links_fields),
     .apply = apply_peer_links,
     .is_apart = true},
};

static void init(struct model *model)
{
    model->event_region = ROW_NONE;
}

const struct source source_wiring = {
    EVENTS(events),
    .init = init,
};
