/*
 * names_world.c - see names_world.h.
 */
#include "names_world.h"

#include <stdio.h>
#include <string.h>

#define LONG_AGO_NS (1000 * NS_PER_S)

struct world world;
struct replicas streams[SLOTS];
bool is_polling_configs;
unsigned disabled_servers;

static void post_config(const struct replicas *stream, unsigned server)
{
    char raw[512];
    (void)snprintf(raw, sizeof(raw), "{\"name\":\"%s\",\"subjects\":[\"%s\"],\"num_replicas\":3%s}",
                   stream->name, stream->subjects != NULL ? stream->subjects : "",
                   stream->more != NULL ? stream->more : "");
    struct event config = {.type = EVT_STREAM_CONFIG,
                           .u.stream_config = {.server = world_server_name(server),
                                               .cluster = world_region_name(server),
                                               .account = "APP",
                                               .stream = stream->name,
                                               .subjects = stream->subjects,
                                               .origin = stream->origin,
                                               .sources = stream->sources,
                                               .retention = "limits",
                                               .replicas = 3,
                                               .raw = raw}};
    world_post(&world, &config);
    if (stream->consumer != NULL) {
        struct event consumer = {.type = EVT_CONSUMER,
                                 .u.consumer = {.server = world_server_name(server),
                                                .cluster = world_region_name(server),
                                                .account = "APP",
                                                .stream = stream->name,
                                                .consumer = stream->consumer,
                                                .is_leader = stream->leader == (int)server,
                                                .ack_seq = stream->seq,
                                                .pending = stream->pending,
                                                .has_pull_request = stream->has_pull_request,
                                                .raw = stream->consumer_raw,
                                                .clients = stream->has_clients ? "pull" : NULL}};
        world_post(&world, &consumer);
    }
}

static void post_stream(const struct replicas *stream, unsigned server)
{
    struct event state = world_stream("APP", stream->name, server, stream->seq);
    state.u.stream.first_seq += stream->removed;
    state.u.stream.msgs -= (int64_t)stream->removed;
    state.u.stream.is_leader = stream->leader == (int)server;
    state.u.stream.leader =
        stream->leader >= 0 ? world_server_name((unsigned)stream->leader) : NULL;
    state.u.stream.created_ns = stream->created_ns;
    state.u.stream.last_ts_ns = stream->last_ts_ns;
    state.u.stream.raft = stream->raft;
    state.u.stream.group = stream->group;
    state.u.stream.lost_leader =
        (stream->stopped >> server & 1) != 0 ? state.u.stream.leader : NULL;
    world_post(&world, &state);
    if (stream->origin != NULL && stream->leader == (int)server) {
        bool is_origin_in_rg1 = streams[RECLAIMED].name == NULL;
        int64_t active_ns = is_origin_in_rg1 ? world.unheard_ns[0] : 100 * WORLD_MS;
        active_ns = stream->is_backing_off ? LONG_AGO_NS : active_ns;
        active_ns = stream->cut_at_ns != 0 ? world.now_ns - stream->cut_at_ns : active_ns;
        struct event mirror = world_mirror("APP", stream->name, stream->origin, active_ns);
        mirror.u.mirror.server = world_server_name(server);
        mirror.u.mirror.cluster = world_region_name(server);
        world_post(&world, &mirror);
    }
    if (is_polling_configs) {
        post_config(stream, server);
    }
}

void post_list(unsigned server)
{
    const struct replicas lock = {.name = "KV_FARSHORE_LOCK", .leader = 3, .created_ns = 1};
    bool is_disabled = (disabled_servers >> server & 1) != 0;
    for (unsigned i = 0; i < SLOTS && !is_disabled; i++) {
        if (streams[i].name != NULL && (streams[i].servers >> server & 1) != 0) {
            post_stream(&streams[i], server);
        }
    }
    if (server == 3) {
        post_stream(&lock, server);
    }
    struct event end = {.type = EVT_STREAMS,
                        .u.streams = {.server = world_server_name(server),
                                      .cluster = world_region_name(server),
                                      .has_config = is_polling_configs,
                                      .has_consumers = is_polling_configs,
                                      .is_disabled = is_disabled,
                                      .is_complete = !is_disabled}};
    world_post(&world, &end);
}

void pass(unsigned seconds)
{
    for (unsigned second = 0; second < seconds; second++) {
        world_second(&world);
        for (unsigned server = 0; server < WORLD_SERVERS; server++) {
            if (world.is_alive[server]) {
                post_list(server);
            }
        }
        world_tick(&world);
    }
}

int names_begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world.leader = 6;
    is_polling_configs = true;
    disabled_servers = 0;
    memset(streams, 0, sizeof(streams));
    streams[ORIGIN] = (struct replicas){.name = "ORDERS",
                                        .servers = RG1,
                                        .leader = 0,
                                        .created_ns = world.at_ns - LONG_AGO_NS,
                                        .seq = 107,
                                        .subjects = "orders.>",
                                        .consumer = "old"};
    streams[MIRROR] = (struct replicas){.name = "ORDERS_MIRROR",
                                        .servers = RG2,
                                        .leader = 3,
                                        .created_ns = world.at_ns - LONG_AGO_NS + NS_PER_S,
                                        .seq = 107,
                                        .origin = "ORDERS"};
    pass(5);
    return 0;
}

int names_end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

void start_later(void)
{
    const struct world before = world;
    world_end(&world);
    world_begin(&world, 7);
    world.leader = before.leader;
    world.at_ns = before.at_ns;
    world.version = before.version;
    memcpy(world.is_alive, before.is_alive, sizeof(world.is_alive));
    if (!world.is_alive[0]) {
        world_conn(&world, "rg1", CONN_LOST);
    }
}

void kill_rg1(void)
{
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    world_conn(&world, "rg1", CONN_LOST);
    pass(90);
}

void start_rg1(void)
{
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = true;
        world.run[i]++;
    }
    world_conn(&world, "rg1", CONN_UP);
}

void post_run(const char *verb, enum act_state state, const char *const *steps)
{
    char id[64];
    int64_t count = 0;
    (void)snprintf(id, sizeof(id), "20261123T031244Z-%s-9f3a", verb);
    while (steps[count] != NULL) {
        count++;
    }
    struct event run = {
        .type = EVT_RUN,
        .u.run = {
            .run = id, .verb = verb, .from = "rg1", .to = "rg2", .state = state, .steps = count}};
    world_post(&world, &run);
    for (int64_t i = 0; i < count; i++) {
        struct event one = {.type = EVT_STEP,
                            .u.step = {.run = id, .id = steps[i], .index = i, .age_ns = -1}};
        world_post(&world, &one);
    }
}

void promote_mirror(unsigned seconds)
{
    streams[MIRROR].origin = NULL;
    streams[MIRROR].subjects = "orders.>";
    streams[MIRROR].seq = 200;
    pass(seconds);
}

void reclaim_name(unsigned seconds)
{
    streams[RECLAIMED] = (struct replicas){.name = "ORDERS",
                                           .servers = RG2,
                                           .leader = 4,
                                           .created_ns = world.at_ns,
                                           .seq = 200,
                                           .origin = "ORDERS_MIRROR"};
    pass(seconds);
    streams[MIRROR].subjects = "_FENCED.ORDERS_MIRROR.>";
    pass(seconds);
    streams[RECLAIMED].origin = NULL;
    streams[RECLAIMED].subjects = "orders.>";
    streams[RECLAIMED].consumer = "new";
    pass(seconds);
    streams[MIRROR].subjects = NULL;
    streams[MIRROR].origin = "ORDERS";
    streams[MIRROR].created_ns = world.at_ns + 1;
    streams[MIRROR].more = HOME_RG1;
    pass(seconds);
}

/* KV_LOCKS and its mirror, as the same failover left them, and its old self in rg1. */
void add_failed_over_bucket(void)
{
    streams[EXTRA] = streams[RECLAIMED];
    streams[EXTRA_STALE] = streams[ORIGIN];
    streams[EXTRA_MIRROR] = streams[MIRROR];
    streams[EXTRA].name = streams[EXTRA_STALE].name = streams[EXTRA_MIRROR].origin = "KV_LOCKS";
    streams[EXTRA].subjects = streams[EXTRA_STALE].subjects = "$KV.LOCKS.>";
    streams[EXTRA].consumer = streams[EXTRA_STALE].consumer = NULL;
    streams[EXTRA_MIRROR].name = "KV_LOCKS_MIRROR";
    pass(5);
}

void play_harmful_return(void)
{
    kill_rg1();
    promote_mirror(2);
    reclaim_name(2);
    streams[RECLAIMED].has_pull_request = true;
    add_failed_over_bucket();
    start_rg1();
    pass(2);
    streams[ORIGIN].seq += 14;
    streams[EXTRA_STALE].seq += 2;
    streams[ORIGIN].last_ts_ns = streams[EXTRA_STALE].last_ts_ns = world.at_ns;
    pass(2);
    streams[ORIGIN].name = streams[EXTRA_STALE].name = NULL;
    streams[RECLAIMED].has_pull_request = false;
    pass(70);
}

struct next_view step(void)
{
    struct next_view view;
    view_next(world.model, &view);
    return view;
}

struct moved_view moved_of(size_t region)
{
    struct moved_view view;
    view_moved(world.model, region, &view);
    return view;
}

struct alarms_view alarms(void)
{
    struct alarms_view view;
    view_alarms(world.model, &view);
    return view;
}

const char *logged(int64_t after_at_ns, enum severity severity)
{
    for (size_t i = 0; i < view_changes(world.model); i++) {
        struct change_view change;
        view_change(world.model, i, &change);
        if (change.at_ns > after_at_ns && change.severity >= severity) {
            return change.text;
        }
    }
    return "";
}
