/*
 * test_estimate_link.c - what a plan sends between the regions, the time of that, and G73.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/guards/guard.h"
#include "report/plan/plan_estimate.h"
#include "support/core/plan_world.h"

#define RG1 0 /* a server of each region */
#define RG2 3
#define MB INT64_C(1000000)
#define LINK (100 * BYTES_PER_MBIT)
#define HOME ",\"metadata\":{\"farshore.home\":\"{\\\"cluster\\\":\\\"rg1\\\"}\"}"

static struct plan *plan;
static struct estimate estimate;

static void put_stream(const char *name, unsigned server, const char *origin, int64_t bytes,
                       const char *members)
{
    char config[512];
    struct event event = world_stream("APP", name, server, 10);
    event.u.stream.bytes = bytes;
    world_post(&world, &event);
    if (origin != NULL) {
        event = world_mirror("APP", name, origin, WORLD_MS);
        event.u.mirror.server = world_server_name(server);
        event.u.mirror.cluster = world_region_name(server);
        world_post(&world, &event);
    }
    (void)snprintf(config, sizeof(config),
                   "{\"name\":\"%s\",\"num_replicas\":3,\"placement\":{\"cluster\":\"%s\"},%s}",
                   name, world_region_name(server), members);
    plan_world_config(name, world_server_name(server), origin, NULL, config);
}

/* With its mirror in rg2. `more` are further members of the origin's config. */
static void put_pair(const char *name, unsigned server, int64_t bytes, const char *more)
{
    char mirror[32], members[256];
    (void)snprintf(mirror, sizeof(mirror), "%s_COPY", name);
    (void)snprintf(members, sizeof(members), "\"mirror\":{\"name\":\"%s\"}%s", name,
                   server == RG2 ? HOME : "");
    put_stream(mirror, RG2, name, bytes, members);
    (void)snprintf(members, sizeof(members), "\"subjects\":[\"%s.>\"]%s", name, more);
    put_stream(name, server, NULL, bytes, members);
}

static void make(enum plan_verb verb, struct link_settings link)
{
    const struct plan_request request = {.verb = verb, .keeps_names = true, .link = link};
    plan_destroy(plan);
    plan = plan_make(world.model, &plan_world_told, &request, alloc_heap());
    assert_null(plan->lack);
    plan_estimate(plan, &estimate);
}

static void expect_step(const char *id, const char *to, int64_t bytes)
{
    const struct plan_step *step = plan_world_step(plan, id);
    assert_string_equal(step->link_to != NULL ? step->link_to : "", to);
    assert_int_equal(step->link_bytes, bytes);
}

static void expect_text(const char *wanted)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    plan_estimate_put_link(plan, &estimate, &text);
    assert_string_equal(text.text, wanted);
    strbuf_destroy(&text);
}

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 5);
    return 0;
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static void a_switchover_sends_each_replica_both_ways_and_a_failback_one_way(void **state)
{
    (void)state;
    put_pair("A", RG1, 100 * MB, "");
    make(VERB_SWITCHOVER, (struct link_settings){0});
    expect_step("move-copy.A", "", 0);
    expect_step("move.A", "rg2", 300 * MB);
    expect_step("move-mirror.A", "rg1", 300 * MB);
    expect_text(
        "286.1 MiB to rg2 and 286.1 MiB to rg1; the bandwidth is unknown: set link.mbit_per_s");
    assert_true(estimate.total.is_partial);
    put_pair("A", RG2, 100 * MB, "");
    make(VERB_FAILBACK, (struct link_settings){.bytes_per_s = LINK});
    expect_step("move-mirror.A", "", 0);
    expect_text("286.1 MiB to rg1, at 100 Mbit/s (configured)");
    assert_false(estimate.total.is_partial);
}

static void the_mirrors_of_a_queue_cross_the_link_once_each(void **state)
{
    (void)state;
    world.version = "2.14.3"; /* later servers give a queue a copy */
    world_round(&world);
    put_pair("A", RG1, 100 * MB, ",\"retention\":\"workqueue\"");
    make(VERB_SWITCHOVER, (struct link_settings){0});
    expect_step("move-copy.A", "rg1", 100 * MB);
    expect_step("move-copy-to.A", "", 0);
    expect_step("move.A", "rg2", 300 * MB);
    expect_step("mirror.A", "rg1", 100 * MB);
    expect_step("move-mirror.A", "", 0);
}

static void no_step_of_a_failover_waits_for_the_link(void **state)
{
    (void)state;
    put_pair("A", RG1, 100 * MB, "");
    make(VERB_FAILOVER, (struct link_settings){.bytes_per_s = LINK});
    assert_true(plan->step_count > 5);
    for (uint32_t i = 0; i < plan->step_count; i++) {
        assert_null(plan->steps[i].link_to);
    }
}

/* Each of the eight moves needs the link for 240 s. */
static void the_directions_overlap_only_if_the_servers_limit_their_catch_ups(void **state)
{
    static const char *const names[] = {"A", "B", "C", "D"};
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        put_pair(names[i], RG1, 1000 * MB, "");
    }
    make(VERB_SWITCHOVER, (struct link_settings){LINK, 8 * MB});
    assert_in_range(estimate.total.ns / NS_PER_S, 5 * 240, 6 * 240);
    make(VERB_SWITCHOVER, (struct link_settings){LINK, 0});
    assert_in_range(estimate.total.ns / NS_PER_S, 8 * 240, 9 * 240);
}

static void the_largest_move_shows_the_bandwidth_if_the_directions_took_turns(void **state)
{
    (void)state;
    struct rate_meter meter = {0};
    struct measured_rates rates = {.step_ns[DO_MOVE] = 5 * NS_PER_S};
    struct plan_step step = {.kind = DO_MOVE, .copy = {3, 100 * MB, 10}, .link_bytes = 300 * MB};
    for (int64_t i = 1; i <= 4; i++) {
        step.link_to = i % 2 == 0 ? "rg1" : "rg2";
        rate_meter_add(&meter, &step, 35 * NS_PER_S, (100 + 35 * i) * NS_PER_S);
    }
    rate_meter_end(&meter, &rates);
    assert_int_equal(rates.bytes_per_s[COPY_BETWEEN_REGIONS], 10 * MB);
}

/* wanted is NULL if the guard has no note. */
static void expect_note(struct link_settings link, const char *wanted)
{
    struct guard_report report;
    const char *found = NULL;
    make(VERB_SWITCHOVER, link);
    guard_evaluate(world.model, &plan_world_told, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        if (strcmp(report.rows[i].id, "G73") == 0 && report.rows[i].is_note) {
            assert_int_equal(report.rows[i].state, GUARD_GO);
            found = report.rows[i].text;
        }
    }
    assert_true(wanted != NULL ? found != NULL && strstr(found, wanted) != NULL : found == NULL);
    guard_report_end(&report);
}

static void a_large_move_has_a_note_with_its_pause_until_the_setting_is_declared(void **state)
{
    (void)state;
    put_pair("A", RG1, MB, "");
    expect_note((struct link_settings){0}, NULL);
    put_pair("B", RG1, 100 * MB, "");
    expect_note((struct link_settings){0}, "wait 25s at 100 Mbit/s;");
    expect_note((struct link_settings){.bytes_per_s = 30 * BYTES_PER_MBIT}, "wait 1m;");
    expect_note((struct link_settings){.catchup_bytes = 8 * MB}, NULL);
    expect_note((struct link_settings){LINK, 40 * MB}, "wait 7s; lower");
}

#define WORLD_TEST(test) cmocka_unit_test_setup_teardown(test, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_switchover_sends_each_replica_both_ways_and_a_failback_one_way),
        WORLD_TEST(the_mirrors_of_a_queue_cross_the_link_once_each),
        WORLD_TEST(no_step_of_a_failover_waits_for_the_link),
        WORLD_TEST(the_directions_overlap_only_if_the_servers_limit_their_catch_ups),
        cmocka_unit_test(the_largest_move_shows_the_bandwidth_if_the_directions_took_turns),
        WORLD_TEST(a_large_move_has_a_note_with_its_pause_until_the_setting_is_declared),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
