/*
 * wired_world.c - regions without gateways that tests play.
 */
#include "wired_world.h"

#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/util/small_json.h"

#define POST(wired, ...) world_post(&(wired)->world, &(struct event){__VA_ARGS__})

static const char *const ids[WIRED_SERVERS] = {"N0", "N1", "N2", "N3", "N4", "N5"};

void wired_leaf_pair(struct wired_world *wired)
{
    *wired = (struct wired_world){
        .servers = {{"harbor-1", "harbor", "hub", .is_meta_leader = true},
                    {"harbor-2", "harbor", "hub", .is_meta_leader = false},
                    {"inland-1", "inland", "edge", .hub = 1},
                    {"inland-2", "inland", "edge", .hub = 1, .is_meta_leader = true}}};
}

void wired_stretch(struct wired_world *wired)
{
    *wired = (struct wired_world){
        .is_stretched = true,
        .servers = {{.name = "e1", .region = "east"},
                    {.name = "w1", .region = "west"},
                    {.name = "n1", .region = "north", .is_meta_leader = true}}};
}

static int count_servers(const struct wired_world *wired)
{
    int count = 0;
    while (count < WIRED_SERVERS && wired->servers[count].name != NULL) {
        count++;
    }
    return count;
}

void wired_begin(struct wired_world *wired)
{
    unsigned regions = 0;
    world_begin(&wired->world, 0);
    for (int i = 0; i < count_servers(wired); i++) {
        const struct wired_server *server = &wired->servers[i];
        if (i > 0 && text_equal(server->region, server[-1].region)) {
            continue;
        }
        POST(wired, .type = EVT_REGION,
             .u.region = {server->region, (enum region_role)regions++,
                          wired->is_stretched ? server->region : NULL,
                          wired->names_domains ? server->domain : NULL});
        POST(wired, .type = EVT_CONN,
             .u.conn = {.region = server->region,
                        .state = server->is_dead ? CONN_CONNECTING : CONN_UP,
                        .server = server->is_dead ? NULL : server->name,
                        .reason = server->is_dead ? "No server available for connection" : NULL});
    }
}

void wired_kill(struct wired_world *wired, const char *region)
{
    for (int i = 0; i < count_servers(wired); i++) {
        wired->servers[i].is_dead |= text_equal(wired->servers[i].region, region);
    }
    world_conn(&wired->world, region, CONN_LOST);
}

static void post_identity(struct wired_world *wired, int index)
{
    const struct wired_server *server = &wired->servers[index];
    POST(wired, .type = EVT_SERVER,
         .u.server = {server->name, ids[index], server->region,
                      wired->version != NULL ? wired->version : "2.12.15", "127.0.0.1",
                      server->region, ASK_VARS, WORLD_MS, true, TRI_UNKNOWN});
    POST(wired, .type = EVT_WIRING,
         .u.wiring = {.server = server->name,
                      .cluster = server->region,
                      .domain = server->domain,
                      .has_jetstream = true,
                      .is_clustered = !server->is_standalone,
                      .has_gateway = wired->has_gateways,
                      .accepts_leaf_nodes = !wired->is_stretched && server->hub == 0,
                      .leaf_remotes = server->hub != 0 ? 1 : 0});
}

static void post_links(struct wired_world *wired, int index)
{
    const struct wired_server *server = &wired->servers[index];
    int64_t links = 0;
    for (int i = 0; i < count_servers(wired); i++) {
        const struct wired_server *peer = &wired->servers[i];
        bool is_leaf = !wired->is_cut && (server->hub == i + 1 || peer->hub == index + 1);
        if (i != index && !peer->is_dead && (wired->is_stretched || is_leaf)) {
            links++;
            POST(wired, .type = EVT_PEER_LINK,
                 .u.peer_link = {.server = server->name,
                                 .cluster = server->region,
                                 .peer = peer->name,
                                 .is_route = wired->is_stretched,
                                 .is_spoke = server->hub == i + 1,
                                 .rtt_ns = 12 * WORLD_MS,
                                 .in_msgs = wired->world.now_ns / NS_PER_S * 5,
                                 .out_msgs = wired->world.now_ns / NS_PER_S * 5});
        }
    }
    POST(wired, .type = EVT_PEER_LINKS,
         .u.peer_links = {server->name, server->region, links, server->strangers});
}

static void post_meta(struct wired_world *wired, int index)
{
    const struct wired_server *server = &wired->servers[index];
    int64_t size = 0;
    for (int i = 0; i < count_servers(wired); i++) {
        const struct wired_server *peer = &wired->servers[i];
        bool is_member =
            wired->is_stretched || wired->has_gateways || text_equal(peer->region, server->region);
        bool is_unknown = wired->has_gateways && !text_equal(peer->domain, server->domain);
        size += is_member ? 1 : 0;
        if (is_member && i != index && server->is_meta_leader) {
            POST(wired, .type = EVT_META_PEER,
                 .u.meta_peer = {.server = server->name,
                                 .cluster = server->region,
                                 .peer = is_unknown ? ids[i] : peer->name,
                                 .is_offline = is_unknown,
                                 .is_current = !peer->is_dead,
                                 .active_ns = peer->is_dead ? 20 * NS_PER_S : 100 * WORLD_MS});
        }
    }
    POST(wired, .type = EVT_META,
         .u.meta = {.server = server->name,
                    .cluster = server->region,
                    .leader = server->is_meta_leader ? server->name : NULL,
                    .is_leader = server->is_meta_leader,
                    .size = size,
                    .peers = server->is_meta_leader ? size - 1 : 0});
}

static void post_config(struct wired_world *wired, const struct wired_stream *stream)
{
    const struct wired_server *server = &wired->servers[stream->leader];
    const char *subjects = stream->subjects != NULL ? stream->subjects : "orders.>";
    char raw[512];
    (void)snprintf(
        raw, sizeof(raw), "{\"name\":\"%s\",\"%s\":%s\"%s\"%s,\"metadata\":%s}", stream->name,
        stream->origin != NULL ? "mirror" : "subjects", stream->origin != NULL ? "{\"name\":" : "[",
        stream->origin != NULL ? stream->origin : subjects, stream->origin != NULL ? "}" : "]",
        stream->metadata != NULL ? stream->metadata : "{}");
    POST(wired, .type = EVT_STREAM_CONFIG,
         .u.stream_config = {.server = server->name,
                             .cluster = server->region,
                             .account = stream->account,
                             .stream = stream->name,
                             .subjects = stream->origin == NULL ? subjects : NULL,
                             .origin = stream->origin,
                             .external = stream->external,
                             .replicas = wired->names_domains ? 1 : 0,
                             .raw = wired->names_domains ? raw : NULL});
    if (stream->consumer != NULL) {
        POST(wired, .type = EVT_CONSUMER,
             .u.consumer = {.server = server->name,
                            .cluster = server->region,
                            .account = stream->account,
                            .stream = stream->name,
                            .consumer = stream->consumer,
                            .is_leader = true,
                            .ack_seq = stream->last_seq,
                            .raw = JSON_BODY(JSON_TEXT("durable_name", stream->consumer))});
    }
}

static void post_stream(struct wired_world *wired, const struct wired_stream *stream)
{
    const struct wired_server *server = &wired->servers[stream->leader];
    bool has_contact = !wired->is_cut && !wired->servers[0].is_dead;
    POST(wired, .type = EVT_STREAM,
         .u.stream = {.server = server->name,
                      .cluster = server->region,
                      .account = stream->account,
                      .stream = stream->name,
                      .leader = server->name,
                      .is_leader = true,
                      .msgs = (int64_t)stream->last_seq,
                      .first_seq = 1,
                      .last_seq = stream->last_seq,
                      .last_ts_ns = stream->last_ts_ns,
                      .created_ns = stream->created_ns != 0
                                        ? stream->created_ns
                                        : (1700000000 + 100 * stream->leader) * NS_PER_S,
                      .peers = stream->peers});
    if (stream->origin != NULL) {
        POST(wired, .type = EVT_MIRROR,
             .u.mirror = {.server = server->name,
                          .cluster = server->region,
                          .account = stream->account,
                          .stream = stream->name,
                          .origin = stream->origin,
                          .external = stream->external,
                          .active_ns = has_contact ? 100 * WORLD_MS : 3600 * NS_PER_S});
    }
    post_config(wired, stream);
}

static void post_report(struct wired_world *wired, int index)
{
    const struct wired_server *server = &wired->servers[index];
    post_links(wired, index);
    if (!server->is_standalone) {
        post_meta(wired, index);
    }
    for (int i = 0; i < WIRED_STREAMS && wired->streams[i].name != NULL; i++) {
        if (wired->streams[i].leader == index) {
            post_stream(wired, &wired->streams[i]);
        }
    }
    POST(wired, .type = EVT_STREAMS,
         .u.streams = {.server = server->name,
                       .cluster = server->region,
                       .has_config = true,
                       .is_complete = true});
}

void wired_seconds(struct wired_world *wired, unsigned seconds)
{
    for (unsigned quarter = 1; quarter <= 4 * seconds; quarter++) {
        world_pass(&wired->world, NS_PER_S / 4);
        for (int i = 0; quarter % 4 == 0 && i < 2 * count_servers(wired); i++) {
            int index = i % count_servers(wired);
            if (!wired->servers[index].is_dead) {
                (i == index ? post_identity : post_report)(wired, index);
            }
        }
        world_tick(&wired->world);
    }
}
