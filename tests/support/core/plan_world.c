/*
 * plan_world.c - a super-cluster with all that a failover is planned from, and its end.
 */
#include "plan_world.h"

#include <string.h>

#include "farshore/core/advice/preview.h"
#include "farshore/core/formats/meta_members.h"
#include "support/cmocka_all.h"

struct world world;

/* Consumers as both regions tell them: none reads a mirror. */
static const struct plan_consumer consumers[] = {
    ASKED("AGENTESE"),
    {"APP", "AGENTESE", "agents", "{\"durable_name\":\"agents\",\"deliver_policy\":\"all\"}", 1,
     NULL},
    {"APP", "AGENTESE", "tasks", "{\"durable_name\":\"tasks\"}", 1, NULL},
    ASKED("AGENTESE_MIRROR"),
    ASKED("EVENTS"),
    ASKED("EVENTS_MIRROR")};
const struct plan_facts plan_world_told = {
    .consumers = consumers, .consumer_count = sizeof(consumers) / sizeof(consumers[0])};

static uint64_t seq;
static int64_t unheard_ns; /* since the mirrors heard their origins */

#define MIRROR(name, origin)                                                                       \
    "{\"name\":\"" name "\",\"retention\":\"limits\",\"storage\":\"file\",\"num_replicas\":3,"     \
    "\"placement\":{\"cluster\":\"rg2\"},\"mirror\":{\"name\":\"" origin "\"},"                    \
    "\"mirror_direct\":true}"

void plan_world_config(const char *stream, const char *server, const char *origin,
                       const char *subjects, const char *raw)
{
    struct event event = {.type = EVT_STREAM_CONFIG,
                          .u.stream_config = {.server = server,
                                              .cluster = server[2] == '1' ? "rg1" : "rg2",
                                              .account = "APP",
                                              .stream = stream,
                                              .origin = origin,
                                              .subjects = subjects,
                                              .retention = "limits",
                                              .raw = raw}};
    world_post(&world, &event);
}

void plan_world_consumer(const char *name, uint64_t ack_seq, uint64_t delivered_seq,
                         const char *raw)
{
    struct event event = {.type = EVT_CONSUMER,
                          .u.consumer = {.server = "rg1-n1",
                                         .cluster = "rg1",
                                         .account = "APP",
                                         .stream = "AGENTESE",
                                         .consumer = name,
                                         .is_leader = true,
                                         .ack_seq = ack_seq,
                                         .delivered_seq = delivered_seq,
                                         .unacked = ack_seq > 0 && delivered_seq > ack_seq,
                                         .open_deliveries = ack_seq > 0 && delivered_seq > ack_seq,
                                         .raw = raw}};
    world_post(&world, &event);
}

static void put_push(const char *server, const char *raw)
{
    struct event event = {
        .type = EVT_STATS,
        .u.stats = {.server = server, .cluster = "rg1", .is_push = true, .raw = raw}};
    world_post(&world, &event);
}

static void put_streams(const char *origin, const char *mirror)
{
    struct event event;
    if (world.is_alive[0]) {
        event = world_stream("APP", origin, 0, seq);
        world_post(&world, &event);
    }
    event = world_stream("APP", mirror, 3, seq - 10);
    world_post(&world, &event);
    event = world_mirror("APP", mirror, origin, unheard_ns);
    world_post(&world, &event);
}

void plan_world_second(void)
{
    world_second(&world);
    seq += world.is_alive[0] ? 10 : 0;
    unheard_ns = world.is_alive[0] && !world.is_cut[0][1] ? 100 * WORLD_MS : unheard_ns + NS_PER_S;
    put_streams("AGENTESE", "AGENTESE_MIRROR");
    put_streams("EVENTS", "EVENTS_MIRROR");
}

static void populate(const char *version)
{
    world.version = version;
    world.leader = world.servers == 7 ? 6 : 3;
    seq = 1000;
    for (unsigned i = 0; i < 5; i++) {
        plan_world_second();
    }
    plan_world_config("AGENTESE", "rg1-n1", NULL, "agentese.>", PLAN_OWN);
    plan_world_config("EVENTS", "rg1-n1", NULL, "events.*",
                      "{\"name\":\"EVENTS\",\"subjects\":[\"events.*\"],\"retention\":\"limits\"}");
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", "AGENTESE", NULL,
                      MIRROR("AGENTESE_MIRROR", "AGENTESE"));
    plan_world_config("EVENTS_MIRROR", "rg2-n1", "EVENTS", NULL, MIRROR("EVENTS_MIRROR", "EVENTS"));
    world_list_consumers(&world);
    plan_world_consumer("tasks", 700, 720,
                        strncmp(version, "2.9.", 4) == 0 || strncmp(version, "2.10.", 5) == 0
                            ? "{\"durable_name\":\"tasks\",\"deliver_policy\":\"by_start_time\","
                              "\"opt_start_time\":\"2026-01-01T00:00:00Z\"}"
                            : "{\"durable_name\":\"tasks\",\"deliver_policy\":\"by_start_time\","
                              "\"opt_start_time\":\"2026-01-01T00:00:00Z\",\"pause_until\":\"2030-"
                              "01-01T00:00:00Z\","
                              "\"priority_groups\":[\"A\"]}");
    plan_world_consumer("agents", 1050, 1050,
                        "{\"durable_name\":\"agents\",\"deliver_policy\":\"all\"}");
    put_push("rg1-n2", "{\"server\":{\"name\":\"rg1-n2\",\"id\":\"NB\",\"seq\":7},\"statsz\":{}}");
    put_push("rg1-n1",
             "{\"server\":{\"name\":\"rg1-n1\",\"id\":\"NA\",\"seq\":18446744073709551614},"
             "\"statsz\":{\"mem\":1,\"jetstream\":{\"stats\":{}},\"cpu\":0.5}}");
}

void plan_world_begin(const char *version, unsigned servers)
{
    world_begin(&world, servers);
    populate(version);
}

void plan_world_begin_two_regions(void)
{
    world_begin(&world, 6);
    world.followers_list_peers = true;
    world_post(&world, &(struct event){.type = EVT_SETTINGS,
                                       .u.settings = {.interval_ns = NS_PER_S,
                                                      .hold_ns = 10 * NS_PER_S,
                                                      .clear_ns = 10 * NS_PER_S,
                                                      .lag_warn_ns = 180 * NS_PER_S,
                                                      .rpo_ns = 300 * NS_PER_S,
                                                      .accept_two_regions = "no third site"}});
    world.leader = 3;
    for (unsigned i = 1; i < 6; i++) { /* rg1-n1 replies after the meta leader */
        world.unheard_ns[i] = world.unheard_ns[0] = 100 * WORLD_MS;
        world_answer(&world, i, world_region_name(i));
    }
    world_meta(&world, 3);
    world_tick(&world);
    populate("2.15.2");
    for (unsigned i = 0; i < 3; i++) {
        world_post(&world, &(struct event){.type = EVT_STREAMS,
                                           .u.streams = {.server = world_server_name(i),
                                                         .cluster = "rg1",
                                                         .is_complete = true,
                                                         .is_leaders_only = true,
                                                         .has_consumers = true,
                                                         .sole_durables = SOLE_DURABLES_NONE}});
    }
    const struct preview preview = {.removes_server = preview_removes_server(
                                        world.model, (struct accept_list){0}, alloc_heap())};
    struct event event = preview_event(&preview);
    world_post(&world, &event);
}

void plan_world_kill(bool is_graceful)
{
    static const char *const bye_ids[] = {"NA1", "NA2", "NA3"};
    for (unsigned i = 0; i < 3; i++) {
        struct event event = {.type = EVT_BYE,
                              .u.bye = {.server = world_server_name(i),
                                        .id = bye_ids[i],
                                        .cluster = "rg1",
                                        .kind = BYE_SHUTDOWN}};
        if (is_graceful) {
            world_post(&world, &event);
        }
        world.is_alive[i] = false;
    }
    world_conn(&world, "rg1", CONN_LOST);
    for (unsigned i = 0; i < 20; i++) {
        plan_world_second();
    }
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
}

struct plan *plan_world_make(enum plan_verb verb, const struct plan_facts *facts)
{
    static const struct plan_facts nothing;
    struct plan_request request = {.verb = verb};
    struct plan *plan =
        plan_make(world.model, facts != NULL ? facts : &nothing, &request, alloc_heap());
    assert_non_null(plan);
    assert_false(plan->has_failed);
    return plan;
}

const struct plan_step *plan_world_step(const struct plan *plan, const char *id)
{
    size_t at = plan_find_step(plan, id);
    if (at == SIZE_MAX) {
        fail_msg("no step %s", id);
        return NULL;
    }
    return &plan->steps[at];
}

const char *plan_world_ids(const struct plan *plan)
{
    static char text[4096];
    text[0] = '\0';
    for (uint32_t i = 0; i < plan->step_count; i++) {
        strcat(text, i > 0 ? " " : "");
        strcat(text, plan->steps[i].id);
    }
    return text;
}

int plan_world_end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}
