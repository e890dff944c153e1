/*
 * test_plan_sources.c - the steps and findings for sourcing streams in a move.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/plan/plan_source_values.h"
#include "support/core/plan_world.h"

#define RG1 0 /* a server of each region */
#define RG2 3
#define ASSIGNED_NS INT64_C(1790000000000000000)
#define RESTORED_NS (ASSIGNED_NS + 100 * NS_PER_MS)
#define REPAIR "detach-source.JOBS.AUDIT step-down.JOBS reattach-source.JOBS.AUDIT "

static struct plan *plan;
static struct plan_facts facts;

static void put_replica(unsigned server, bool is_leader, int64_t created_ns)
{
    struct event event = world_stream("APP", "JOBS", server, 10);
    event.u.stream.is_leader = is_leader;
    event.u.stream.group = "S-R3F-jobs";
    event.u.stream.created_ns = created_ns;
    world_post(&world, &event);
}

static void put_mirror(const char *name, const char *origin)
{
    struct event event = world_stream("APP", name, RG2, 10);
    world_post(&world, &event);
    event = world_mirror("APP", name, origin, WORLD_MS);
    event.u.mirror.server = world_server_name(RG2);
    event.u.mirror.cluster = world_region_name(RG2);
    world_post(&world, &event);
    plan_world_config(name, world_server_name(RG2), origin, NULL, "{\"mirror\":{}}");
}

static void put_sourcing(const char *account, unsigned server, const char *source, const char *api,
                         const char *raw)
{
    struct event event = world_stream(account, "AUDIT", server, 10);
    world_post(&world, &event);
    world_post(&world, &(struct event){.type = EVT_STREAM_CONFIG,
                                       .u.stream_config = {.server = world_server_name(server),
                                                           .cluster = world_region_name(server),
                                                           .account = account,
                                                           .stream = "AUDIT",
                                                           .sources = source,
                                                           .replicas = 3,
                                                           .raw = raw}});
    world_post(&world, &(struct event){.type = EVT_SOURCE,
                                       .u.source = {.account = account,
                                                    .stream = "AUDIT",
                                                    .origin = source,
                                                    .external = api}});
}

/* JOBS is in rg1, where the leader has this time, and its mirror is in rg2. */
static void put_origin(int64_t leader_ns)
{
    put_replica(RG1 + 1, false, ASSIGNED_NS);
    put_replica(RG1, true, leader_ns);
    put_replica(RG1 + 2, false, ASSIGNED_NS);
    put_mirror("COPY", "JOBS");
    plan_world_config("JOBS", "rg1-n1", NULL, NULL, "{\"subjects\":[\"jobs.>\"]}");
}

static const char *make(void)
{
    plan_destroy(plan);
    plan = plan_make(world.model, &facts,
                     &(struct plan_request){.verb = VERB_SWITCHOVER, .keeps_names = true},
                     alloc_heap());
    assert_false(plan->has_failed);
    return plan_world_ids(plan);
}

/* The state of the finding of this kind, or -1. */
static int find(const char *kind, const char *part)
{
    struct guard_report report;
    int found = -1;
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        const struct guard_finding *row = &report.rows[i];
        if (row->reason.kind != NULL && strcmp(row->reason.kind, kind) == 0 &&
            strstr(row->text, part) != NULL) {
            found = (int)row->state;
        }
    }
    guard_report_end(&report);
    return found;
}

static void begin_with(const char *version)
{
    world_begin(&world, 7);
    world.version = version;
    world_seconds(&world, 5);
    facts = plan_world_told;
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static void a_split_origin_is_repaired_before_anything_moves(void **state)
{
    (void)state;
    begin_with("2.15.3");
    put_origin(RESTORED_NS);
    put_sourcing("APP", RG2, "JOBS", NULL, NULL);
    assert_non_null(strstr(make(), "listen " REPAIR));
    const struct plan_step *step = plan_world_step(plan, "step-down.JOBS");
    assert_string_equal(plan_step_value(step, PLAN_RESTORED_NS), "1790000000100000000");
    assert_non_null(
        plan_step_value(plan_world_step(plan, "reattach-source.JOBS.AUDIT"), PLAN_BEFORE));
    assert_int_equal(find("split-repaired", "AUDIT"), GUARD_GO);
}

static void another_leader_of_a_split_origin_is_no_recreated_stream(void **state)
{
    (void)state;
    begin_with("2.15.3");
    put_origin(RESTORED_NS);
    put_sourcing("APP", RG2, "JOBS", NULL, NULL);
    put_replica(RG1 + 1, true, ASSIGNED_NS);
    assert_int_equal(
        world.model->streams[model_find_stream(world.model, "APP", "JOBS")].origin_break,
        ORIGIN_WHOLE);
    assert_non_null(strstr(make(), REPAIR)); /* its former leader may still serve the source */
    assert_string_equal(plan_step_value(plan_world_step(plan, "step-down.JOBS"), PLAN_RESTORED_NS),
                        "1790000000100000000");
    world_seconds(&world, 10);
    put_origin(ASSIGNED_NS);
    assert_null(strstr(make(), "-source"));
}

static void a_source_that_a_run_left_paused_is_resumed(void **state)
{
    (void)state;
    begin_with("2.15.3");
    put_origin(ASSIGNED_NS);
    put_sourcing("APP", RG2, "JOBS", NULL, NULL);
    put_sourcing("APP", RG2, PLAN_PAUSED "JOBS", NULL, NULL);
    assert_non_null(strstr(make(), "listen reattach-source.JOBS.AUDIT "));
}

static void another_account_is_repaired_with_a_login_and_else_named(void **state)
{
    (void)state;
    static const char *const keys[] = {"APP", "BI"};
    begin_with("2.15.3");
    put_origin(RESTORED_NS);
    put_sourcing("BI", RG2, "JOBS", "app.API", NULL);
    facts.logins = (struct plan_logins){.is_asked = true, .keys = keys, .count = 2};
    assert_non_null(strstr(make(), "step-down.JOBS reattach-source.JOBS.BI.AUDIT "));
    assert_int_equal(find("split-unreachable", ""), -1);
    facts.logins.count = 1;
    assert_null(strstr(make(), "AUDIT"));
    assert_int_equal(find("split-unreachable", "AUDIT of account BI"), GUARD_WARN);
}

static void a_sourcing_stream_reconnects_after_its_own_move_and_its_sources(void **state)
{
    (void)state;
    begin_with("2.15.3");
    put_origin(ASSIGNED_NS);
    put_mirror("AUDIT_MIRROR", "AUDIT");
    put_sourcing("APP", RG1, "JOBS", NULL, "{\"sources\":[{\"name\":\"JOBS\"}]}");
    assert_non_null(strstr(make(), "verify.JOBS reconnect.JOBS.AUDIT "));
    assert_null(strstr(plan_world_ids(plan), "-source"));
    assert_string_equal(plan_world_step(plan, "reconnect.JOBS.AUDIT")->body,
                        "{\"sources\":[{\"name\":\"AUDIT\"},{\"name\":\"JOBS\"}]}");
    put_sourcing("APP", RG1, "JOBS", NULL,
                 "{\"sources\":[{\"name\":\"JOBS\",\"opt_start_seq\":3}]}");
    assert_non_null(strstr(make(), "advance-sources.AUDIT move.AUDIT "));
}

static void a_repair_reverts_overrides_and_keeps_its_phrase(void **state)
{
    (void)state;
    const struct plan_copy copy = {.account = "APP", .mirror = "COPY", .messages = 9, .excess = 2};
    const struct plan_overridden reports[] = {{"APP", "AUDIT", NULL},
                                              {"APP", "AUDIT", "max_msgs 6"}};
    begin_with("2.15.3");
    put_origin(ASSIGNED_NS);
    put_sourcing("APP", RG2, "JOBS", NULL, "{\"metadata\":{\"farshore.overrides\":\"{}\"}}");
    for (size_t i = 0; i < 2; i++) {
        struct strbuf phrase;
        facts.copies = (struct plan_copies){true, &copy, 1, &reports[i], 1};
        plan_destroy(plan);
        plan = plan_make(world.model, &facts, &(struct plan_request){.verb = VERB_REPAIR},
                         alloc_heap());
        assert_int_equal(plan_find_step(plan, "revert.APP/AUDIT") != SIZE_MAX,
                         reports[i].obsolete != NULL);
        strbuf_init(&phrase, alloc_heap());
        plan_phrase(plan, NULL, 0, &phrase);
        assert_string_equal(phrase.text, "repair rg2 1 erase-up-to 2");
        strbuf_destroy(&phrase);
    }
}

static void older_servers_get_none_of_these_steps(void **state)
{
    (void)state;
    begin_with("2.12.15");
    put_origin(RESTORED_NS);
    put_sourcing("APP", RG2, "JOBS", NULL, NULL);
    assert_non_null(strstr(make(), "move.JOBS"));
    assert_null(strstr(plan_world_ids(plan), "AUDIT"));
}

static void a_failover_pauses_the_source_of_a_mirror_and_names_an_importer(void **state)
{
    (void)state;
    static const char *const keys[] = {"APP", "BI"};
    plan_world_begin("2.15.3", 7);
    plan_world_kill(false);
    put_sourcing("APP", RG2, "EVENTS_MIRROR", NULL, NULL);
    put_sourcing("BI", RG2, "EVENTS", "app.API", NULL);
    facts = plan_world_told;
    for (size_t count = 1; count <= 2; count++) {
        facts.logins = (struct plan_logins){.is_asked = true, .keys = keys, .count = count};
        plan_destroy(plan);
        plan = plan_make(world.model, &facts,
                         &(struct plan_request){.verb = VERB_FAILOVER, .keeps_names = true},
                         alloc_heap());
        assert_int_equal(find("importer-repeats", "AUDIT of account BI"),
                         count == 1 ? (int)GUARD_WARN : -1);
    }
    const char *pause = strstr(plan_world_ids(plan), "detach-source.EVENTS.AUDIT");
    assert_non_null(pause);
    assert_non_null(strstr(pause, "remove.EVENTS"));
    assert_non_null(strstr(strstr(pause, "remove.EVENTS"), "reattach-source.EVENTS.AUDIT"));
}

#define TEST(name) cmocka_unit_test_teardown(name, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_split_origin_is_repaired_before_anything_moves),
        TEST(another_leader_of_a_split_origin_is_no_recreated_stream),
        TEST(a_source_that_a_run_left_paused_is_resumed),
        TEST(another_account_is_repaired_with_a_login_and_else_named),
        TEST(a_sourcing_stream_reconnects_after_its_own_move_and_its_sources),
        TEST(a_failover_pauses_the_source_of_a_mirror_and_names_an_importer),
        TEST(a_repair_reverts_overrides_and_keeps_its_phrase),
        TEST(older_servers_get_none_of_these_steps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
