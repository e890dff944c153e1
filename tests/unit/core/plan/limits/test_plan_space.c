/*
 * test_plan_space.c - a failover needs space for a stream's max_bytes once, and its mirror gets the rest.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/formats/reduced_mirror.h"
#include "farshore/core/guards/guard.h"
#include "support/core/plan_world.h"
#include "support/core/stores.h"

#define MIB (INT64_C(1) << 20)

static struct plan *plan;
static struct plan_facts facts;
static struct plan_usage usage;
static struct guard_report report;

static void put_stream(const char *name, unsigned server)
{
    struct event event = world_stream("APP", name, server, 100);
    event.u.stream.first_seq = 1;
    event.u.stream.msgs = 100;
    event.u.stream.bytes = 10 * MIB;
    event.u.stream.created_ns = 1;
    world_post(&world, &event);
}

/* A stream of 10 MiB on that server, and its mirror in rg2, both with this max_bytes. */
static void put_pair(const char *name, unsigned server, int mib, int replicas, const char *more)
{
    char mirror[16], config[512];
    (void)snprintf(mirror, sizeof(mirror), "%s_M", name);
    for (int second = 0; second < 3; second++) {
        struct event event = world_mirror("APP", mirror, name, WORLD_MS);
        world_second(&world);
        put_stream(mirror, 3);
        world_post(&world, &event);
        put_stream(name, server);
    }
    (void)snprintf(config, sizeof(config),
                   "{\"name\":\"%s\",\"mirror\":{\"name\":\"%s\"},\"max_bytes\":%d,"
                   "\"num_replicas\":%d%s}",
                   mirror, name, mib << 20, replicas, more);
    plan_world_config(mirror, "rg2-n1", name, NULL, config);
    (void)snprintf(config, sizeof(config),
                   "{\"name\":\"%s\",\"subjects\":[\"%s\"],\"retention\":\"limits\","
                   "\"max_bytes\":%d,\"num_replicas\":%d}",
                   name, name, mib << 20, replicas);
    plan_world_config(name, server < 3 ? "rg1-n1" : "rg2-n1", NULL, name, config);
}

/* The standby's servers have 1,000 MiB each, of which they store `used` and have reserved these. */
static void put_servers(int used, int first, int second, int third)
{
#define SERVER "{\"config\":{\"max_storage\":1048576000},\"storage\":%d,\"reserved_storage\":%d}"
    char json[512];
    (void)snprintf(json, sizeof(json), "[" SERVER "," SERVER "," SERVER "]", used << 20,
                   first << 20, used << 20, second << 20, used << 20, third << 20);
    facts.room = (struct plan_room){stores_of(json), &usage, 1};
}

static void make(enum plan_verb verb)
{
    const struct plan_request request = {.verb = verb, .keeps_names = true};
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_false(plan->has_failed);
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
}

static void expect_space(enum guard_state state, const char *words)
{
    for (uint32_t i = 0; i < report.count; i++) {
        if (strcmp(report.rows[i].id, "G34") == 0) {
            if (report.rows[i].state != state || strstr(report.rows[i].text, words) == NULL) {
                fail_msg("G34: %s", report.rows[i].text);
            }
            return;
        }
    }
    fail_msg("G34 has no finding");
}

static void fail_over(enum guard_state state, const char *words)
{
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 20);
    make(VERB_FAILOVER);
    expect_space(state, words);
}

static int64_t value_of(const char *id, const char *name)
{
    const char *value = plan_step_value(plan_world_step(plan, id), name);
    return value == NULL                ? 0
           : strcmp(value, "true") == 0 ? 1
                                        : (int64_t)json_u64(json_span_text(value), "");
}

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world.version = "2.12.15";
    world.leader = 6;
    world_seconds(&world, 5);
    facts = (struct plan_facts){.is_dry = true};
    usage = (struct plan_usage){.account = "APP", .raw = "{}"};
    return 0;
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    guard_report_end(&report);
    return plan_world_end(state);
}

static int begin_without_arbiter(void **state)
{
    (void)state;
    world_begin(&world, 6);
    world.version = "2.15.3";
    world.leader = 3;
    world_seconds(&world, 5);
    facts = (struct plan_facts){.is_dry = true};
    usage = (struct plan_usage){.account = "APP"};
    return 0;
}

/* info is the account's reply to $JS.API.INFO, or NULL for none. */
static void expect_before_fence(const char *info, enum guard_state state, const char *words)
{
    usage.raw = info;
    facts.room = (struct plan_room){.usages = &usage, .usage_count = info != NULL ? 1 : 0};
    facts.is_after_rescue = true;
    guard_report_end(&report);
    guard_evaluate(world.model, &facts, plan, plan_find_step(plan, "fence.X"), alloc_heap(),
                   &report);
    expect_space(state, words);
}

static void account_limits_are_checked_after_the_rescue(void **state)
{
    (void)state;
    put_pair("X", 0, 700, 3, "");
    put_servers(10, 700, 700, 700);
    facts.room.usage_count = 0;
    fail_over(GUARD_GO, "after its rescue");
    assert_true(plan->awaits_rescue);
    expect_before_fence("{}", GUARD_GO, "fit the accounts' limits");
    expect_before_fence(NULL, GUARD_GO, "unknown");
    expect_before_fence("{\"limits\":{\"max_storage\":1000}}", GUARD_STOP, "account APP has");
    expect_before_fence("{\"limits\":{\"max_storage\":-1,\"max_bytes_required\":true}}", GUARD_STOP,
                        "requires max_bytes");
}

static void reservations_that_fit_twice_are_left_alone(void **state)
{
    (void)state;
    put_pair("X", 0, 500, 3, "");
    put_servers(10, 500, 500, 500);
    fail_over(GUARD_GO, "enough space");
    assert_int_equal(value_of("trial.X", REDUCED_LIFTS), 0);
    assert_int_equal(value_of("mirror.X_M", REDUCED_BYTES), 0);
}

static void the_new_stream_takes_over_the_reservation_of_its_mirror(void **state)
{
    (void)state;
    put_pair("X", 0, 700, 3, "");
    put_pair("Y", 0, 20, 3, "");
    put_servers(20, 720, 720, 720);
    fail_over(GUARD_GO, "a lower max_bytes until the failback");
    assert_int_equal(value_of("trial.X", REDUCED_LIFTS), 1);
    assert_int_equal(json_u64(json_span_text(plan_world_step(plan, "mirror.X")->body), "max_bytes"),
                     700 * MIB);
    assert_int_equal(value_of("mirror.X_M", REDUCED_BYTES), 75 * MIB);
    assert_int_equal(value_of("mirror.Y_M", REDUCED_BYTES), 20 * MIB);
    assert_int_equal(json_u64(json_span_text(plan->streams[0].record), REDUCED_BYTES), 75 * MIB);
}

static void one_empty_server_is_not_enough_for_two_replicas(void **state)
{
    (void)state;
    put_pair("X", 0, 700, 2, "");
    put_servers(10, 700, 700, 0);
    fail_over(GUARD_GO, "a lower max_bytes");
    assert_int_equal(value_of("trial.X", REDUCED_LIFTS), 1);
}

static void an_account_that_requires_max_bytes_needs_both_reservations(void **state)
{
    (void)state;
    put_pair("X", 0, 700, 3, "");
    put_servers(10, 700, 700, 700);
    usage.raw = "{\"limits\":{\"max_bytes_required\":true}}";
    fail_over(GUARD_STOP, "rg2 has 900");
    assert_int_equal(value_of("trial.X", REDUCED_LIFTS), 0);
}

static void the_reservation_must_fit_beside_the_stored_bytes(void **state)
{
    (void)state;
    put_pair("X", 0, 700, 3, "");
    put_servers(400, 700, 700, 700);
    fail_over(GUARD_STOP, "the fullest server of rg2 has 600");
}

static void the_bytes_must_fit_twice(void **state)
{
    (void)state;
    put_pair("X", 0, 995, 3, "");
    put_servers(5, 995, 995, 995);
    fail_over(GUARD_STOP, "rg2 has 15");
}

static void a_failback_restores_only_a_limit_that_a_failover_has_lowered(void **state)
{
    (void)state;
    static const char noted[] = ",\"metadata\":{\"farshore.max_bytes\":\"{\\\"full\\\":734003200,"
                                "\\\"reduced\\\":1048576}\"}";
    put_pair("X", 3, 1, 3, noted);
    put_pair("Y", 3, 2, 3, noted); /* its owner has changed the limit since */
    make(VERB_FAILBACK);
    assert_non_null(strstr(plan_world_ids(plan), " move.Y "));
    assert_non_null(strstr(plan_world_ids(plan), " resize.X follow."));
    assert_null(strstr(plan_world_ids(plan), "resize.Y"));
}

static void a_mirror_that_is_reduced_twice_gets_its_first_limit_back(void **state)
{
    (void)state;
    static const char config[] = "{\"max_bytes\":700,\"metadata\":{\"team\":\"shop\"}}";
    struct strbuf texts[4];
    for (size_t i = 0; i < 4; i++) {
        strbuf_init(&texts[i], alloc_heap());
    }
    assert_int_equal(reduced_put(json_span_text(config), 700, &texts[0], NULL), ST_OK);
    assert_string_equal(texts[0].text, config);
    assert_int_equal(reduced_put(json_span_text(config), 100, &texts[1], NULL), ST_OK);
    assert_int_equal(reduced_put(json_span_buf(&texts[1]), 50, &texts[2], NULL), ST_OK);
    assert_int_equal(json_u64(json_span_buf(&texts[2]), "max_bytes"), 50);
    assert_int_equal(reduced_restore(json_span_buf(&texts[2]), &texts[3], NULL), ST_OK);
    assert_string_equal(texts[3].text, config);
    for (size_t i = 0; i < 4; i++) {
        strbuf_destroy(&texts[i]);
    }
}

/* With only one server of rg1 in it, the meta group keeps its quorum. */
static void lose_a_standby_server(const char *version, int reserved_mib)
{
    world_end(&world);
    world_begin(&world, 7);
    world.version = version;
    world.leader = 6;
    world_seconds(&world, 5);
    put_pair("A", 0, 400, 3, "");
    put_servers(10, reserved_mib, reserved_mib, reserved_mib);
    facts.room.servers.count = 2;
    world.is_removed[0] = world.is_removed[1] = true;
    world.is_alive[5] = false;
}

static void a_standby_that_lacks_one_server_gets_all_replicas(void **state)
{
    (void)state;
    lose_a_standby_server("2.15.3", 400);
    fail_over(GUARD_GO, "have enough space");
    assert_int_equal(plan->streams[0].naming.replicas, 3);
    assert_int_equal(plan->standby_servers, 2);
}

static void the_space_of_the_other_two_still_counts(void **state)
{
    (void)state;
    lose_a_standby_server("2.15.3", 999);
    fail_over(GUARD_STOP, "the second copies need");
}

static void a_server_that_has_left_the_meta_group_gets_no_replica(void **state)
{
    (void)state;
    lose_a_standby_server("2.15.3", 400);
    world.is_removed[5] = true;
    fail_over(GUARD_GO, "have enough space");
    assert_int_equal(plan->streams[0].naming.replicas, 2);
}

static void nor_does_an_absent_server_of_an_older_version(void **state)
{
    (void)state;
    lose_a_standby_server("2.12.15", 400);
    fail_over(GUARD_STOP, "needs 3 replicas");
}

static void nor_does_one_in_a_plan_with_a_rescue(void **state)
{
    (void)state;
    lose_a_standby_server("2.15.3", 400);
    world.is_removed[0] = world.is_removed[1] = false;
    world.leader = -1;
    fail_over(GUARD_STOP, "needs 3 replicas");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(account_limits_are_checked_after_the_rescue,
                                        begin_without_arbiter, end),
        TEST(reservations_that_fit_twice_are_left_alone),
        TEST(the_new_stream_takes_over_the_reservation_of_its_mirror),
        TEST(one_empty_server_is_not_enough_for_two_replicas),
        TEST(an_account_that_requires_max_bytes_needs_both_reservations),
        TEST(the_reservation_must_fit_beside_the_stored_bytes),
        TEST(the_bytes_must_fit_twice),
        TEST(a_standby_that_lacks_one_server_gets_all_replicas),
        TEST(the_space_of_the_other_two_still_counts),
        TEST(a_server_that_has_left_the_meta_group_gets_no_replica),
        TEST(nor_does_an_absent_server_of_an_older_version),
        TEST(nor_does_one_in_a_plan_with_a_rescue),
        TEST(a_failback_restores_only_a_limit_that_a_failover_has_lowered),
        cmocka_unit_test(a_mirror_that_is_reduced_twice_gets_its_first_limit_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
