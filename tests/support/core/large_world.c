/*
 * large_world.c - see large_world.h.
 */
#include "large_world.h"

#include "support/cmocka_all.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/plan/plan_outcome.h"
#include "farshore/core/plan/verb.h"

#define START_NS INT64_C(1795489200000000000) /* 2026-11-24T03:00:00Z */
#define CREATED_NS (START_NS - 86400 * NS_PER_S)
#define RUN "20261124T030131Z-failover_reclaim-9f3a"
#define STEPS_PER_S 200
#define SERVERS 7
#define META_LEADER 6
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

enum {
    PRIMARY,
    STANDBY,
    ARBITER
};

static const char *const regions[] = {LARGE_PRIMARY, LARGE_STANDBY, LARGE_ARBITER};
static const char *const servers[SERVERS] = {
    "nats-prod-" LARGE_PRIMARY "-0", "nats-prod-" LARGE_PRIMARY "-1",
    "nats-prod-" LARGE_PRIMARY "-2", "nats-prod-" LARGE_STANDBY "-0",
    "nats-prod-" LARGE_STANDBY "-1", "nats-prod-" LARGE_STANDBY "-2",
    "nats-prod-" LARGE_ARBITER "-0"};
static const char *const own_streams[] = {LARGE_OWN_STREAMS};
static const char *const record_names[LARGE_RECORDS] = {"api.example.org.", "nats.example.org.",
                                                        "ws.example.org."};
static const char *const addresses[] = {"192.0.2.10", "198.51.100.10"};
static const struct plan_target targets[] = {{LARGE_PRIMARY, &addresses[PRIMARY], 1},
                                             {LARGE_STANDBY, &addresses[STANDBY], 1}};
static const struct {
    enum dns_role role;
    const char *server;
} dns_servers[] = {{DNS_ROLE_AUTH, "ns1.example.org 192.0.2.53"},
                   {DNS_ROLE_RESOLVER, "system 192.0.2.1"},
                   {DNS_ROLE_PROVIDER, "main"}};

static int64_t now_ns(const struct large_world *world)
{
    return START_NS + world->mono_ns;
}

static bool is_up(const struct large_world *world, unsigned region)
{
    return region != PRIMARY || world->died_mono_ns == 0;
}

static bool is_every(const struct large_world *world, int64_t seconds)
{
    return world->mono_ns / NS_PER_S % seconds == 1;
}

void large_post(struct large_world *world, struct event event)
{
    event.seq = ++world->seq;
    event.mono_ns = world->mono_ns;
    event.at_ns = now_ns(world);
    model_apply(world->model, &event);
}

#define POST(world, kind, member, ...)                                                             \
    large_post(world, (struct event){.type = (kind), .u.member = {__VA_ARGS__}})

/* ---- servers ---- */

static void post_connection(struct large_world *world, unsigned region)
{
    bool is_alive = is_up(world, region);
    POST(world, EVT_CONN, conn, .region = regions[region], .state = is_alive ? CONN_UP : CONN_LOST,
         .url = "tls://nats.example.org:4222", .server = is_alive ? servers[3 * region] : NULL,
         .reason = is_alive ? NULL : "connection refused");
}

static void post_meta(struct large_world *world, unsigned server)
{
    for (unsigned peer = 0; server == META_LEADER && peer < META_LEADER; peer++) {
        bool is_alive = is_up(world, peer / 3);
        POST(world, EVT_META_PEER, meta_peer, .server = servers[server], .peer = servers[peer],
             .is_current = is_alive,
             .active_ns = is_alive ? 300 * NS_PER_MS : world->mono_ns - world->died_mono_ns);
    }
    POST(world, EVT_META, meta, .server = servers[server], .cluster = regions[server / 3],
         .leader = servers[META_LEADER], .is_leader = server == META_LEADER, .size = SERVERS,
         .quorum_needed = SERVERS / 2 + 1, .peers = server == META_LEADER ? SERVERS - 1 : 0);
}

static void post_gateways(struct large_world *world, unsigned server)
{
    int64_t outbound = 0;
    for (unsigned to = 0; to < COUNT(regions); to++) {
        if (to != server / 3 && is_up(world, to)) {
            outbound++;
            POST(world, EVT_GATEWAY, gateway, .server = servers[server],
                 .cluster = regions[server / 3], .remote = regions[to],
                 .direction = GATEWAY_OUTBOUND, .peer_id = servers[3 * to],
                 .rtt_ns = 24 * NS_PER_MS, .msgs = world->mono_ns / NS_PER_S * 400,
                 .bytes = world->mono_ns / NS_PER_S * 90000,
                 .uptime_ns = now_ns(world) - CREATED_NS, .is_configured = true);
        }
    }
    POST(world, EVT_GATEWAYS, gateways, .server = servers[server], .cluster = regions[server / 3],
         .outbound = outbound);
}

static void post_server(struct large_world *world, unsigned server)
{
    const char *name = servers[server], *region = regions[server / 3];
    char statsz[256];

    POST(world, EVT_SERVER, server, .server = name, .id = name, .cluster = region,
         .version = "2.15.2", .host = "10.0.0.7", .via = region, .kind = ASK_META,
         .rtt_ns = (2 + server) * NS_PER_MS, .has_jetstream = true, .has_gate = TRI_NO);
    if (is_every(world, 10)) {
        (void)snprintf(statsz, sizeof(statsz),
                       "{\"server\":{\"name\":\"%s\",\"id\":\"%s\",\"seq\":7},\"statsz\":{}}", name,
                       name);
        POST(world, EVT_STATS, stats, .server = name, .cluster = region, .start_ns = CREATED_NS,
             .connections = server < 3 ? 410 + server : 6, .subscriptions = 900,
             .cpu_milli_pct = 12500, .mem_bytes = 640 << 20, .active_servers = SERVERS,
             .is_push = true, .raw = statsz);
    }
    post_meta(world, server);
    post_gateways(world, server);
}

/* ---- streams and consumers ---- */

/* A stream or a mirror, as its leader reports it. */
struct replica {
    const char *name;
    const char *origin; /* NULL unless it is a mirror */
    bool is_fenced;
    uint64_t seq;
    int64_t created_ns;
};

static void post_config(struct large_world *world, const struct large_stream *stream,
                        const struct replica *replica, unsigned server)
{
    const char *region = regions[server / 3];
    bool is_home_marker = replica->origin == stream->name && stream->stage == LARGE_MOVED;
    char subjects[128], member[256], metadata[320] = "", raw[768];

    (void)snprintf(subjects, sizeof(subjects), "%s%s.>", replica->is_fenced ? "_FENCED." : "",
                   replica->is_fenced ? replica->name : stream->name);
    if (replica->origin != NULL) {
        (void)snprintf(member, sizeof(member), "\"mirror\":{\"name\":\"%s\"}", replica->origin);
    } else {
        (void)snprintf(member, sizeof(member), "\"subjects\":[\"%s\"]", subjects);
    }
    if (is_home_marker) {
        (void)snprintf(
            metadata, sizeof(metadata),
            ",\"metadata\":{\"farshore.home\":\"{\\\"cluster\\\":\\\"" LARGE_PRIMARY "\\\"}\","
            "\"farshore.tail\":\"{\\\"after_seq\\\":%" PRIu64 ",\\\"lost_at_least\\\":%" PRIu64 ","
            "\\\"origin_created\\\":\\\"2026-11-23T03:00:00Z\\\",\\\"gates\\\":false}\"}",
            stream->promoted_seq, stream->lost);
    }
    (void)snprintf(raw, sizeof(raw),
                   "{\"name\":\"%s\",%s,\"retention\":\"limits\",\"storage\":\"file\","
                   "\"num_replicas\":3,\"placement\":{\"cluster\":\"%s\"}%s}",
                   replica->name, member, region, metadata);
    POST(world, EVT_STREAM_CONFIG, stream_config, .server = servers[server], .cluster = region,
         .account = stream->account, .stream = replica->name,
         .subjects = replica->origin == NULL ? subjects : NULL, .origin = replica->origin,
         .retention = "limits", .storage = "file", .replicas = 3, .raw = raw);
}

static int64_t post_consumers(struct large_world *world, const struct large_stream *stream,
                              unsigned server, bool has_config)
{
    int64_t count = 0;
    for (size_t i = 0; i < LARGE_CONSUMERS; i++) {
        const struct large_consumer *consumer = &world->consumers[i];
        count += consumer->stream == stream;
        if (consumer->stream == stream && has_config) {
            POST(world, EVT_CONSUMER, consumer, .server = servers[server],
                 .cluster = regions[server / 3], .account = stream->account, .stream = stream->name,
                 .consumer = consumer->name, .is_leader = true,
                 .created_ns = server < 3 ? CREATED_NS : stream->reclaimed_ns,
                 .ack_seq = consumer->ack_seq, .delivered_seq = consumer->ack_seq,
                 .pending = (int64_t)(stream->seq - consumer->ack_seq), .raw = consumer->config,
                 .has_redelivered = true, .has_pull_request = true);
        }
    }
    return count;
}

static void post_replica(struct large_world *world, const struct large_stream *stream,
                         const struct replica *replica, unsigned server, bool has_config)
{
    const unsigned first = server / 3 * 3;
    bool has_consumers = replica->name == stream->name && replica->origin == NULL;
    char raft[256];

    (void)snprintf(raft, sizeof(raft), "leader:%s current:%s current:%s", servers[server],
                   servers[first + (server + 1) % 3], servers[first + (server + 2) % 3]);
    POST(world, EVT_STREAM, stream, .server = servers[server], .cluster = regions[server / 3],
         .account = stream->account, .stream = replica->name, .leader = servers[server],
         .is_leader = true, .msgs = (int64_t)replica->seq,
         .bytes = (int64_t)replica->seq * LARGE_MESSAGE_BYTES, .first_seq = 1,
         .last_seq = replica->seq,
         .last_ts_ns = stream->written_ns - (int64_t)(stream->seq - replica->seq) * NS_PER_S /
                                                (stream->rate > 0 ? stream->rate : 1),
         .consumers = has_consumers ? post_consumers(world, stream, server, false) : 0,
         .created_ns = replica->created_ns, .raft = raft);
    if (replica->origin != NULL) {
        POST(world, EVT_MIRROR, mirror, .server = servers[server], .cluster = regions[server / 3],
             .account = stream->account, .stream = replica->name, .origin = replica->origin,
             .active_ns = stream->contact_ns);
    }
    if (has_config) {
        post_config(world, stream, replica, server);
    }
    if (has_consumers) {
        (void)post_consumers(world, stream, server, has_config);
    }
}

/* What the region has of the stream. Returns the count. */
static unsigned list_replicas(const struct large_stream *stream, unsigned region,
                              struct replica out[2])
{
    const enum large_stage stage = stream->stage;
    bool is_mirror = stage == LARGE_MIRRORED || stage == LARGE_MOVED;

    if (region == PRIMARY) {
        out[0] = (struct replica){stream->name, NULL, false, stream->seq, CREATED_NS};
        return stage < LARGE_COPYING ? 1 : 0;
    }
    out[0] = (struct replica){stream->mirror, is_mirror ? stream->name : NULL,
                              !is_mirror && stage >= LARGE_DRAINING, stream->mirrored,
                              stage == LARGE_MOVED ? stream->remirrored_ns : CREATED_NS + NS_PER_S};
    out[1] = (struct replica){stream->name, stage < LARGE_RECLAIMED ? stream->mirror : NULL, false,
                              stream->seq, stream->reclaimed_ns};
    return stage >= LARGE_COPYING ? 2 : 1;
}

static void post_own_streams(struct large_world *world, unsigned server)
{
    for (size_t i = 0; i < COUNT(own_streams); i++) {
        struct large_stream own = {
            .account = world->streams[0].account, .seq = 40, .written_ns = now_ns(world)};
        (void)snprintf(own.name, sizeof(own.name), "%s", own_streams[i]);
        post_replica(world, &own, &(struct replica){own.name, NULL, false, own.seq, CREATED_NS},
                     server, is_every(world, 10));
    }
}

/* Each server leads a third of its region's streams. */
static void post_streams(struct large_world *world, unsigned server)
{
    bool has_config = is_every(world, 10) || world->run != NULL;
    int64_t count = 0;

    for (size_t i = server % 3; i < LARGE_STREAMS && server / 3 != ARBITER; i += 3) {
        struct replica replicas[2];
        unsigned listed = list_replicas(&world->streams[i], server / 3, replicas);
        for (unsigned k = 0; k < listed; k++) {
            post_replica(world, &world->streams[i], &replicas[k], server, has_config);
        }
        count += listed;
    }
    if (server == 3 * STANDBY) {
        post_own_streams(world, server);
        count += (int64_t)COUNT(own_streams);
    }
    POST(world, EVT_STREAMS, streams, .server = servers[server], .cluster = regions[server / 3],
         .streams = count, .has_config = has_config, .has_consumers = has_config,
         .is_complete = true);
}

/* A busy mirror is a few messages behind, by a number that changes every second. */
static void write_messages(struct large_world *world, struct large_stream *stream)
{
    bool is_written = stream->stage == LARGE_MIRRORED ? is_up(world, PRIMARY) : world->is_flipped;
    bool is_copied =
        stream->stage != LARGE_MIRRORED || (is_up(world, PRIMARY) && !stream->is_stalled);
    int64_t noise = (world->mono_ns / NS_PER_S + (stream - world->streams)) % 3;

    if (is_written && stream->rate > 0) {
        stream->seq += (uint64_t)stream->rate;
        stream->written_ns = now_ns(world);
    }
    if (is_copied) {
        bool is_behind = stream->stage == LARGE_MIRRORED && stream->rate >= 5;
        stream->mirrored = stream->seq - (uint64_t)(is_behind ? noise : 0);
    }
    stream->contact_ns = is_copied ? 200 * NS_PER_MS : stream->contact_ns + NS_PER_S;
    for (size_t i = 0; i < LARGE_CONSUMERS && is_written; i++) {
        struct large_consumer *consumer = &world->consumers[i];
        if (consumer->stream == stream) {
            consumer->ack_seq =
                consumer->is_slow ? consumer->ack_seq + (uint64_t)stream->rate / 2 : stream->seq;
        }
    }
}

/* ---- time ---- */

static void post_dns(struct large_world *world)
{
    for (size_t i = 0; i < LARGE_RECORDS * COUNT(dns_servers); i++) {
        POST(world, EVT_DNS_ANSWER, dns_answer, .name = record_names[i % LARGE_RECORDS],
             .kind = "A", .role = dns_servers[i / LARGE_RECORDS].role,
             .server = dns_servers[i / LARGE_RECORDS].server, .outcome = DNS_ANSWER_OK,
             .values = addresses[world->is_flipped ? STANDBY : PRIMARY], .ttl_s = 60,
             .rtt_ns = 9 * NS_PER_MS);
    }
}

static void post_round(struct large_world *world)
{
    bool is_running = world->run != NULL && world->steps_done < world->run->step_count;

    for (unsigned server = 0; server < SERVERS; server++) {
        if (is_up(world, server / 3)) {
            post_server(world, server);
            post_streams(world, server);
        }
    }
    post_dns(world);
    POST(world, EVT_OBSERVER, observer, .host = "observer-0", .version = "0.8.0",
         .started_ns = CREATED_NS, .recording = RECORDER_ON);
    POST(world, EVT_LOCK, lock, .state = is_running ? LOCK_OURS : LOCK_FREE,
         .operator_name = is_running ? "ana" : NULL, .host = is_running ? "bastion-2" : NULL,
         .run = is_running ? RUN : NULL);
    POST(world, EVT_TICK, tick, .late_ns = 0);
}

void large_pass(struct large_world *world, unsigned seconds)
{
    for (unsigned second = 0; second < seconds; second++) {
        world->mono_ns += NS_PER_S;
        for (size_t i = 0; i < LARGE_STREAMS; i++) {
            write_messages(world, &world->streams[i]);
        }
        post_round(world);
    }
}

void large_kill(struct large_world *world)
{
    world->died_mono_ns = world->mono_ns;
    post_connection(world, PRIMARY);
    large_pass(world, 20);
}

void large_return(struct large_world *world)
{
    world->died_mono_ns = 0;
    post_connection(world, PRIMARY);
    large_pass(world, 30);
}

/* ---- the start ---- */

static void name_stream(struct large_stream *stream, size_t number)
{
    static const char *const teams[][2] = {
        {"CUSTOMER_PLATFORM_PROD", "customer-identity-verification"},
        {"CUSTOMER_PLATFORM_PROD", "customer-identity-onboarding"},
        {"PAYMENTS_PROD", "payments-settlement"},
        {"LOGISTICS_PROD", "logistics-carrier-integration"},
        {"PAYMENTS_PROD", "payments-fraud-screening"}};
    static const char *const kinds[] = {"events", "commands", "audit", "deadletter"};
    static const char *const countries[] = {"de", "es", "nl", "fr", "uk"};
    static const int64_t rates[] = {12, 0, 1, 2, 0, 5, 1};

    *stream = (struct large_stream){.account = teams[number / 40][0],
                                    .rate = rates[number % COUNT(rates)],
                                    .seq = 20000 + 137 * number,
                                    .written_ns = START_NS - 600 * NS_PER_S};
    (void)snprintf(stream->name, sizeof(stream->name), "%s-%s-%s-v%zu", teams[number / 40][1],
                   kinds[number / 10 % 4], countries[number / 2 % 5], number % 2 + 1);
    (void)snprintf(stream->mirror, sizeof(stream->mirror), "%s_MIRROR", stream->name);
}

/* Three for each of 24 busy streams. */
static void name_consumer(struct large_world *world, size_t number)
{
    static const char *const roles[] = {"ledger-projection-writer", "data-warehouse-exporter",
                                        "notification-dispatcher"};
    struct large_consumer *consumer = &world->consumers[number];
    const char *role = roles[(number + number / 9) % 3];

    consumer->stream = &world->streams[number / 3 * 7 + 21];
    consumer->is_slow = number % 9 == 0;
    consumer->ack_seq = consumer->stream->seq - (consumer->is_slow ? 60 * (number + 1) : 0);
    (void)snprintf(consumer->name, sizeof(consumer->name), "%s", role);
    (void)snprintf(consumer->config, sizeof(consumer->config),
                   "{\"durable_name\":\"%s\",\"deliver_policy\":\"all\","
                   "\"ack_policy\":\"explicit\",\"max_ack_pending\":1000}",
                   role);
}

static void post_configuration(struct large_world *world)
{
    POST(world, EVT_START, start, .program = "farshore", .version = "0.8.0", .mode = "live",
         .context = "prod", .operator_name = "ana", .host = "bastion-2");
    POST(world, EVT_SETTINGS, settings, .interval_ns = NS_PER_S, .hold_ns = 10 * NS_PER_S,
         .clear_ns = 10 * NS_PER_S, .lag_warn_ns = 180 * NS_PER_S, .rpo_ns = 300 * NS_PER_S);
    large_post(world, (struct event){.type = EVT_APPLICATIONS});
    for (unsigned region = 0; region < COUNT(regions); region++) {
        POST(world, EVT_REGION, region, .region = regions[region],
             .role = (enum region_role)region);
        post_connection(world, region);
    }
    for (size_t i = 0; i < LARGE_RECORDS; i++) {
        for (size_t k = 0; k < COUNT(targets); k++) {
            POST(world, EVT_DNS_RECORD, dns_record, .name = record_names[i], .kind = "A",
                 .region = regions[k], .values = addresses[k], .provider = "main");
        }
        for (size_t k = 0; k < COUNT(dns_servers); k++) {
            POST(world, EVT_DNS_SERVER, dns_server, .name = record_names[i], .kind = "A",
                 .role = dns_servers[k].role, .server = dns_servers[k].server, .is_asked = true);
        }
        POST(world, EVT_DNS_OWNER, dns_owner, .name = record_names[i], .kind = "A");
    }
}

struct large_world *large_begin(void)
{
    struct large_world *world = calloc(1, sizeof(*world));

    if (world == NULL || (world->model = model_create(alloc_heap(), NULL)) == NULL) {
        abort();
    }
    for (size_t i = 0; i < LARGE_STREAMS; i++) {
        name_stream(&world->streams[i], i);
    }
    for (size_t i = 0; i < LARGE_CONSUMERS; i++) {
        name_consumer(world, i);
    }
    world->streams[LARGE_BROKEN].rate = 14;
    post_configuration(world);
    large_pass(world, 30);
    world->streams[LARGE_BROKEN].is_stalled = true;
    large_pass(world, 40);
    return world;
}

void large_end(struct large_world *world)
{
    model_destroy(world->model);
    free(world);
}

/* ---- plans and their runs ---- */

static int compare_listed(const void *one, const void *other)
{
    const struct plan_consumer *a = one, *b = other;
    int order = plan_compare_names(a->account, a->stream, b->account, b->stream);
    return order != 0 ? order
                      : strcmp(a->consumer != NULL ? a->consumer : "",
                               b->consumer != NULL ? b->consumer : "");
}

/* Only the streams that respond list their consumers. */
static size_t list_consumers(struct large_world *world)
{
    size_t count = 0;
    for (size_t i = 0; i < LARGE_STREAMS; i++) {
        const struct large_stream *stream = &world->streams[i];
        world->listed[count++] =
            (struct plan_consumer){.account = stream->account, .stream = stream->mirror};
        if (!is_up(world, PRIMARY) && stream->stage < LARGE_RECLAIMED) {
            continue;
        }
        world->listed[count++] =
            (struct plan_consumer){.account = stream->account, .stream = stream->name};
        for (size_t k = 0; k < LARGE_CONSUMERS; k++) {
            const struct large_consumer *consumer = &world->consumers[k];
            if (consumer->stream == stream) {
                world->listed[count++] =
                    (struct plan_consumer){stream->account,  stream->name, consumer->name,
                                           consumer->config, CREATED_NS,   NULL};
            }
        }
    }
    qsort(world->listed, count, sizeof(world->listed[0]), compare_listed);
    return count;
}

const struct plan_facts *large_facts(struct large_world *world)
{
    static const char unlimited[] = "{\"memory\":0,\"storage\":0,\"streams\":160,\"consumers\":30,"
                                    "\"limits\":{\"max_memory\":-1,"
                                    "\"max_storage\":-1,\"max_streams\":-1,\"max_consumers\":-1}}";
    static const struct plan_usage usages[] = {{"CUSTOMER_PLATFORM_PROD", unlimited},
                                               {"LOGISTICS_PROD", unlimited},
                                               {"PAYMENTS_PROD", unlimited}};
    static const struct server_store stores[] = {
        {.cluster = LARGE_STANDBY, .space = {{.limit_bytes = LARGE_STORE_BYTES}}},
        {.cluster = LARGE_STANDBY, .space = {{.limit_bytes = LARGE_STORE_BYTES}}},
        {.cluster = LARGE_STANDBY, .space = {{.limit_bytes = LARGE_STORE_BYTES}}}};

    for (size_t i = 0; i < LARGE_RECORDS; i++) {
        world->records[i] =
            (struct plan_record){.name = record_names[i],
                                 .type = "A",
                                 .provider = "main",
                                 .is_atomic = true,
                                 .targets = targets,
                                 .target_count = COUNT(targets),
                                 .values = &addresses[world->is_flipped ? STANDBY : PRIMARY],
                                 .value_count = 1,
                                 .ttl_s = 60,
                                 .how = "simple"};
    }
    world->facts = (struct plan_facts){
        .is_armed = true,
        .armed_left_ns = 30 * NS_PER_MINUTE,
        .reason = "INC-1042",
        .lock = {.state = LOCK_FREE},
        .journal = {.is_writable = TRI_YES, .is_recorded = TRI_YES, .free_bytes = 1 << 30},
        .last_run = {.age_ns = -1},
        .consumers = world->listed,
        .consumer_count = list_consumers(world),
        .room = {{stores, COUNT(stores)}, usages, COUNT(usages)},
        .records = world->records,
        .record_count = LARGE_RECORDS};
    return &world->facts;
}

struct plan_request large_request(enum plan_verb verb)
{
    return (struct plan_request){.verb = verb,
                                 .to = verb == VERB_FLIP ? LARGE_STANDBY : NULL,
                                 .keeps_names = verb_has(verb, VERB_TAKES_KEEP_NAMES),
                                 .max_sequence_gap = 100000};
}

struct plan *large_plan(struct large_world *world, enum plan_verb verb)
{
    const struct plan_request request = large_request(verb);
    struct plan *plan = plan_make(world->model, large_facts(world), &request, alloc_heap());
    assert_non_null(plan);
    return plan;
}

/* The stage that a step leads to, by its kind and by whether it acts on NAME or on NAME_MIRROR. */
static void move_stream(struct large_world *world, struct large_stream *stream,
                        const struct plan_step *step)
{
    bool is_on_mirror = strcmp(step->stream, stream->mirror) == 0;

    if (!is_on_mirror && strcmp(step->stream, stream->name) != 0) {
        return;
    }
    if (step->kind == DO_PROMOTE && is_on_mirror) {
        stream->stage = LARGE_PROMOTED;
        stream->lost = stream->seq - stream->mirrored;
        stream->seq = stream->promoted_seq = stream->mirrored;
    } else if (step->kind == DO_PROMOTE) {
        stream->stage = LARGE_RECLAIMED;
    } else if (step->kind == DO_FENCE && is_on_mirror) {
        stream->stage = LARGE_DRAINING;
    } else if (step->kind == DO_CLONE) {
        stream->stage = is_on_mirror ? LARGE_MOVED : LARGE_COPYING;
        *(is_on_mirror ? &stream->remirrored_ns : &stream->reclaimed_ns) = now_ns(world);
    }
}

static void apply_step(struct large_world *world, const struct plan_step *step)
{
    world->is_flipped |= step_kind_has(step->kind, STEP_CHANGES_DNS);
    for (size_t i = 0; i < LARGE_STREAMS && step->stream != NULL; i++) {
        move_stream(world, &world->streams[i], step);
    }
    for (size_t i = 0; i < LARGE_CONSUMERS && step->kind == DO_PROMOTE; i++) {
        struct large_consumer *consumer = &world->consumers[i];
        if (consumer->ack_seq > consumer->stream->seq) {
            consumer->ack_seq = consumer->stream->seq;
        }
    }
}

static void post_run(struct large_world *world, enum act_state state)
{
    char outcome[RUN_OUTCOME_BYTES];

    plan_outcome_print(world->run, outcome);
    POST(world, EVT_RUN, run, .run = RUN, .verb = "failover", .from = LARGE_PRIMARY,
         .to = LARGE_STANDBY, .operator_name = "ana", .host = "bastion-2", .state = state,
         .is_here = true, .steps = world->run->step_count, .reason = "INC-1042",
         .text = state == ACT_DONE ? outcome : NULL);
}

static void post_step(struct large_world *world, uint32_t index, enum act_step_state state)
{
    const struct plan_step *step = &world->run->steps[index];
    POST(world, EVT_STEP, step, .run = RUN, .id = step->id, .index = index, .title = step->title,
         .state = state);
}

void large_run_until(struct large_world *world, const struct plan *plan, uint32_t steps)
{
    if (world->run == NULL) {
        world->run = plan;
        post_run(world, ACT_RUNNING);
        for (uint32_t i = 0; i < plan->step_count; i++) {
            post_step(world, i, ACT_STEP_NOT_STARTED);
        }
    }
    while (world->steps_done < steps) {
        apply_step(world, &plan->steps[world->steps_done]);
        post_step(world, world->steps_done++, ACT_STEP_DONE);
        large_pass(world, world->steps_done % STEPS_PER_S == 0);
    }
    if (steps < plan->step_count) {
        post_step(world, steps, ACT_STEP_RUNNING);
    } else {
        post_run(world, ACT_DONE);
    }
    large_pass(world, 1);
}

void large_stop_run(struct large_world *world, const char *phrase)
{
    post_step(world, world->steps_done, ACT_STEP_NOT_STARTED);
    POST(world, EVT_RUN, run, .run = RUN, .verb = "failover", .from = LARGE_PRIMARY,
         .to = LARGE_STANDBY, .operator_name = "ana", .host = "bastion-2", .state = ACT_STOPPED,
         .is_here = true, .steps = world->run->step_count, .reason = "INC-1042", .sentence = phrase,
         .text = "stopped by the operator");
    large_pass(world, 5);
}
