/*
 * ready_world.c - a world that is ready for a failover, for tests to break.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/health/loss/fate_impl.h"
#include "farshore/core/guards/forecast.h"
#include "farshore/core/util/json_out.h"
#include "ready_world.h"

struct world world;
struct ready_facts facts;
struct ready_report report;
struct plan_facts night_facts;

/* ---- a world that is well ---- */

struct ready_stream *add_stream(const char *name, const char *region, const char *subjects,
                                const char *origin)
{
    struct ready_stream *row = ready_add_stream(&facts);
    row->account = "APP";
    row->name = name;
    row->region = region;
    row->leader = "n1";
    row->is_leader = true;
    row->has_config = true;
    row->subjects = subjects;
    row->origin = origin;
    row->retention = "limits";
    row->storage = "file";
    row->replicas = 3;
    row->peers = 3;
    row->msgs = 1000;
    row->bytes = 500000;
    row->first_seq = 1;
    row->last_seq = 1000;
    return row;
}

static void add_region(const char *name, enum region_role role, int64_t servers)
{
    struct ready_region *row = ready_add_region(&facts);
    row->name = name;
    row->role = role;
    row->servers = servers;
    row->listed = servers;
    row->is_own_link_up = true;
}

static void add_servers(void)
{
    for (unsigned i = 0; i < WORLD_SERVERS; i++) {
        struct ready_server *row = ready_add_server(&facts);
        row->name = world_server_name(i);
        row->region = world_region_name(i);
        row->has_jetstream = true;
        row->has_store = true;
        row->has_clock = true;
        row->offset_ns = 2 * WORLD_MS;
        row->error_ns = WORLD_MS;
        row->space[0].used_bytes = 100;
        row->space[0].limit_bytes = 1000;
    }
}

static void add_login(const char *region, enum ready_login_kind kind, enum ready_login_state state)
{
    struct ready_login *row = ready_add_login(&facts);
    row->region = region;
    row->kind = kind;
    row->state = state;
    row->user = "ana";
    row->has_permissions = true;
    row->account = "APP";
}

void post_mirror(uint64_t origin_seq, uint64_t mirror_seq, int64_t active_ns)
{
    struct event event = world_stream("APP", "AGENTESE", 0, origin_seq);
    world_post(&world, &event);
    event = world_stream("APP", "AGENTESE_MIRROR", 3, mirror_seq);
    world_post(&world, &event);
    event = world_mirror("APP", "AGENTESE_MIRROR", "AGENTESE", active_ns);
    world_post(&world, &event);
}

void post_config(const char *name, const char *origin, const char *raw)
{
    struct event event = {.type = EVT_STREAM_CONFIG,
                          .u.stream_config = {.server = origin != NULL ? "rg2-n1" : "rg1-n1",
                                              .cluster = origin != NULL ? "rg2" : "rg1",
                                              .account = "APP",
                                              .stream = name,
                                              .origin = origin,
                                              .raw = raw}};
    world_post(&world, &event);
}

void post_consumer(const char *name, uint64_t ack_seq, const char *raw)
{
    struct event event = {.type = EVT_CONSUMER,
                          .u.consumer = {.server = "rg1-n1",
                                         .cluster = "rg1",
                                         .account = "APP",
                                         .stream = "AGENTESE",
                                         .consumer = name,
                                         .is_leader = true,
                                         .ack_seq = ack_seq,
                                         .raw = raw}};
    world_post(&world, &event);
}

void ready_world_begin(unsigned servers)
{
    world_begin(&world, servers);
    world.leader = servers == 7 ? 6 : 3;
    static const char *const names[] = {"rg1", "rg2", "rg3"};
    for (unsigned i = 0; i < (servers == 7 ? 3u : 2u); i++) {
        world_conn(&world, names[i], CONN_UP);
    }
    for (unsigned i = 0; i < 15; i++) {
        world_second(&world);
        post_mirror(1000 + i, 1000 + i, 100 * WORLD_MS);
    }
    post_config("AGENTESE", NULL, "{\"scanned\":true}");
    post_config("AGENTESE_MIRROR", "AGENTESE", "{\"scanned\":true}");
    night_facts = (struct plan_facts){
        .is_dry = true, .journal = {.is_writable = TRI_YES, .free_bytes = INT64_C(1) << 40}};
    world_list_consumers(&world);
    struct event observer = {.type = EVT_OBSERVER,
                             .u.observer = {.host = "watch1", .recording = RECORDER_ON}};
    world_post(&world, &observer);
    ready_facts_begin(&facts, alloc_heap());
    facts.mono_ns = model_mono_ns(world.model) - 2 * NS_PER_S;
    facts.lag_warn_ns = 180 * NS_PER_S;
    facts.stream_rto_ns = 900 * NS_PER_S;
    add_region("rg1", ROLE_PRIMARY, 3);
    add_region("rg2", ROLE_STANDBY, 3);
    struct ready_stream *origin = add_stream("AGENTESE", "rg1", "agentese.>", NULL);
    origin->consumers = 2;
    origin->consumers_known = 2;
    origin->consumers_durable = 1;
    add_stream("AGENTESE_MIRROR", "rg2", NULL, "AGENTESE");
    add_stream("KV_FARSHORE_LOCK", "rg2", "$KV.FARSHORE_LOCK.>", NULL);
    add_stream("KV_FARSHORE_STATE", "rg2", "$KV.FARSHORE_STATE.>", NULL);
    add_stream("FARSHORE_JOURNAL", "rg2", "farshore.journal.>", NULL);
    add_servers();
    add_login("rg1", READY_LOGIN_SYS, READY_LOGIN_WORKS);
    add_login("rg2", READY_LOGIN_APP, READY_LOGIN_WORKS);
    struct ready_account *account = ready_add_account(&facts);
    *account = (struct ready_account){"APP", "rg2", 10, 100,
                                      "{\"storage\":10,\"limits\":{\"max_storage\":100}}"};
    struct ready_place *place = ready_add_place(&facts);
    place->purpose = "journal";
    place->path = "/state";
    place->free_bytes = INT64_C(1) << 40;
}

void ready_world_end(void)
{
    ready_report_end(&report);
    ready_facts_end(&facts);
    world_end(&world);
}

struct ready_stream *stream(const char *name)
{
    for (uint32_t i = 0; i < facts.stream_count; i++) {
        if (strcmp(facts.streams[i].name, name) == 0) {
            return &facts.streams[i];
        }
    }
    fail_msg("no stream %s", name);
    abort();
}

void remove_stream(const char *name)
{
    struct ready_stream *row = stream(name);
    uint32_t sampled = model_find_stream(world.model, row->account, name);
    if (sampled != ROW_NONE) {
        world.model->streams[sampled].gone_mono_ns = model_mono_ns(world.model);
    }
    facts.stream_count--;
    *row = facts.streams[facts.stream_count];
}

void accept_loss(const char *entries)
{
    world_post(&world, &(struct event){.type = EVT_SETTINGS,
                                       .u.settings = {.interval_ns = NS_PER_S,
                                                      .hold_ns = world.model->hold_ns,
                                                      .accept_loss = entries}});
}

void sample_as_scanned(const char *name)
{
    const struct ready_stream *row = stream(name);
    struct event event = world_stream("APP", name, row->origin != NULL ? 3 : 0, row->last_seq);
    event.u.stream.first_seq = row->first_seq;
    event.u.stream.msgs = row->msgs;
    world_post(&world, &event);
}

static void put_scanned_config(const struct ready_stream *row, struct strbuf *raw)
{
    struct json_out out = json_out_object(raw);
    json_bool(&out, "scanned", true);
    json_text(&out, "name", row->name);
    json_text_if_any(&out, "retention", row->retention);
    json_text_if_any(&out, "storage", row->storage);
    json_int(&out, "num_replicas", row->replicas);
    json_int(&out, "max_bytes", row->limits.bytes);
    json_int(&out, "max_msgs_per_subject", row->limits.msgs_per_subject);
    json_bool(&out, "allow_msg_counter", row->has_counters);
    json_bool(&out, "allow_msg_schedules", row->has_schedules);
    if (row->subjects != NULL) {
        json_open(&out, "subjects", '[');
        json_text(&out, NULL, row->subjects);
        json_close(&out, ']');
    }
    if (row->sources != NULL) {
        json_open(&out, "sources", '[');
        json_open(&out, NULL, '{');
        json_text(&out, "name", row->sources);
        json_close(&out, '}');
        json_close(&out, ']');
    }
    if (row->origin != NULL) {
        json_open(&out, "mirror", '{');
        json_text(&out, "name", row->origin);
        json_text_if_any(&out, "filter_subject", row->is_filtered ? "agentese.a" : NULL);
        json_close(&out, '}');
    }
    json_close(&out, '}');
}

/* The plan reads the model, which gets the scan's config and size unless the test has posted a config. */
static void post_as_scanned(const struct ready_stream *row, const char *account, unsigned server)
{
    uint32_t at = model_find_stream(world.model, account, row->name);
    struct strbuf raw;
    if (at == ROW_NONE) { /* the model shows its account by key */
        return;
    }
    struct stream_row *known = &world.model->streams[at];
    known->bytes = row->bytes;
    if (known->raw_config != NULL && strstr(known->raw_config, "scanned") == NULL) {
        return;
    }
    strbuf_init(&raw, alloc_heap());
    put_scanned_config(row, &raw);
    struct event event = {.type = EVT_STREAM_CONFIG,
                          .u.stream_config = {.server = world_server_name(server),
                                              .cluster = row->region,
                                              .account = account,
                                              .stream = row->name,
                                              .subjects = row->subjects,
                                              .origin = row->origin,
                                              .external = row->external,
                                              .sources = row->sources,
                                              .raw = raw.text}};
    world_post(&world, &event);
    strbuf_destroy(&raw);
}

/* The model's feed would have sampled what the inventory scan found. */
static void post_unsampled(void)
{
    for (uint32_t i = 0; i < facts.stream_count; i++) {
        const struct ready_stream *row = &facts.streams[i];
        const char *named = ready_find_account_name(&facts, row->account);
        const char *account = named != NULL ? named : row->account;
        unsigned server = strcmp(row->region, "rg1") == 0   ? 0
                          : strcmp(row->region, "rg2") == 0 ? 3
                                                            : 6;
        uint32_t sampled = model_find_stream(world.model, account, row->name);
        if (sampled != ROW_NONE) {
            world.model->streams[sampled].region = model_find_region(world.model, row->region);
            world.model->streams[sampled].gone_mono_ns = NEVER;
        } else {
            struct event event = world_stream(account, row->name, server, row->last_seq);
            event.u.stream.account_key = named != NULL ? row->account : NULL;
            world_post(&world, &event);
        }
        post_as_scanned(row, account, server);
    }
    for (unsigned server = 3; server < 6; server++) {
        struct event list = {.type = EVT_STREAMS,
                             .u.streams = {.server = world_server_name(server),
                                           .cluster = "rg2",
                                           .is_complete = true,
                                           .is_leaders_only = true}};
        world_post(&world, &list);
    }
    fate_link_copies(world.model);
}

const struct ready_check *judge(const char *id)
{
    post_unsampled();
    post_unsampled(); /* the model keeps an origin's config only once it knows a mirror */
    ready_report_end(&report);
    ready_facts_settle(&facts);
    const struct plan_request request = {.verb = VERB_FAILOVER,
                                         .keeps_names = facts.keeps_names,
                                         .accept = facts.accept,
                                         .assumes_death = true};
    forecast_make(world.model, &night_facts, &request, &facts);
    ready_evaluate(world.model, &facts, alloc_heap(), &report);
    assert_false(report.has_failed);
    for (size_t i = 0; i < report.count; i++) {
        assert_true(report.checks[i].evidence.length > 0);
        if (strcmp(report.checks[i].id, id) == 0) {
            return &report.checks[i];
        }
    }
    fail_msg("no check %s", id);
    abort();
}

void expect(const char *id, enum ready_result result)
{
    const struct ready_check *check = judge(id);
    if (check->result != result) {
        fail_msg("%s is %s: %s", id, name_of(&names_ready_result, check->result),
                 check->evidence.text);
    }
}

void expect_text(const char *id, enum ready_result result, const char *part)
{
    expect(id, result);
    const struct ready_check *check = judge(id);
    if (strstr(check->evidence.text, part) != NULL || strstr(check->remedy.text, part) != NULL) {
        return;
    }
    for (uint32_t i = 0; i < check->item_count; i++) {
        if (strstr(check->items[i].text, part) != NULL) {
            return;
        }
    }
    fail_msg("%s does not say \"%s\": %s", id, part, check->evidence.text);
}

void post_version(const char *server, const char *region, const char *version)
{
    struct event event = {.type = EVT_SERVER,
                          .u.server = {.server = server,
                                       .id = "X",
                                       .cluster = region,
                                       .version = version,
                                       .via = region,
                                       .has_jetstream = true}};
    world_post(&world, &event);
}
