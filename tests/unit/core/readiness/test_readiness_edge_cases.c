/*
 * test_readiness_edge_cases.c - promotion and what it needs around the streams, three ways each.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/advice/advice.h"
#include "farshore/core/health/view_coverage.h"
#include "support/core/ready_world.h"

static void versions_decide_the_recipe(void **state)
{
    (void)state;
    static const struct {
        const char *version;
        enum ready_result result;
        const char *part, *recipe;
    } rows[] = {
        {"2.15.99", READY_GO, "promoted in place", "in place"},
        {"2.16.0", READY_WARN, "2.16.0 is newer than 2.15", "in place"},
        {"3.0.0", READY_WARN, "does not bridge", "in place"},
        {"2.12.7", READY_GO, "promoted in place", "in place"},
        {"2.12.4", READY_WARN, "upgrade to 2.12.7", "in place"},
        {"2.11.17", READY_GO, "through a snapshot", "restore"},
        {"2.9.10", READY_GO, "the fence watchdog", "restore"},
        {"2.8.4", READY_STOP, "upgrade", "restore"},
        {"2.12.0-RC.1", READY_WARN, "upgrade to 2.12.7", "in place"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        ready_world_begin(7);
        world.version = rows[i].version;
        world_second(&world);
        expect_text("versions", rows[i].result, rows[i].part);
        expect_text("promotion", READY_GO, rows[i].recipe);
        ready_world_end();
    }
    ready_world_begin(7);
    post_version("rg2-n1", "rg2", "two");
    expect("versions", READY_UNKNOWN);
    expect("promotion", READY_UNKNOWN);
    ready_world_end();
}

static void minor_versions_that_differ_are_a_warning(void **state)
{
    (void)state;
    ready_world_begin(7);
    post_version("rg2-n1", "rg2", "2.15.0");
    expect("versions", READY_GO);
    post_version("rg3-n1", "rg3", "2.14.7");
    expect_text("versions", READY_WARN, "cannot move a stream between 2.14.7 and 2.15.2");
    expect_text("versions", READY_WARN, "upgrade rg3 to nats-server 2.15");
    assert_null(strstr(judge("versions")->evidence.text, "add replicas"));
    post_version("rg2-n1", "rg2", "2.12.15");
    expect_text("versions", READY_WARN, "nor add replicas to one in rg2");
    expect_text("versions", READY_WARN, "upgrade rg2 and rg3 to");
    ready_world_end();
}

/* The rescue is of JetStream's group: a server without JetStream has no say in it. */
static void a_server_without_jetstream_does_not_hinder_the_rescue(void **state)
{
    (void)state;
    ready_world_begin(6);
    struct event leaf = {
        .type = EVT_SERVER,
        .u.server = {
            .server = "rg2-edge", .id = "X", .cluster = "rg2", .version = "2.12.9", .via = "rg2"}};
    world_post(&world, &leaf);
    const struct ready_check *check = judge("quorum");
    for (uint32_t i = 0; i < check->item_count; i++) { /* whichever region is lost */
        assert_true(check->items[i].is_note ||
                    strstr(check->items[i].text, "`rescue` can restore it"));
    }
    struct quorum_advice advice;
    view_quorum_advice(world.model, &advice);
    assert_int_equal(advice.has_rescue, TRI_YES);
    ready_world_end();
}

/* One server was silent for six seconds: what is said of its region is as old as that. */
static void an_age_is_that_of_the_oldest_answer(void **state)
{
    (void)state;
    ready_world_begin(7);
    assert_true(judge("regions")->age_ns < NS_PER_S);
    world.is_alive[5] = false;
    world_seconds(&world, 6);
    assert_true(judge("regions")->age_ns >= 6 * NS_PER_S);
    assert_true(judge("versions")->age_ns >= 6 * NS_PER_S);
    ready_world_end();
}

/* The watch and the checks speak of the same region: the first that the configuration names. */
static void of_two_primaries_the_first_counts_everywhere(void **state)
{
    (void)state;
    ready_world_begin(7);
    struct event second = {.type = EVT_REGION};
    second.u.region.region = "rg4";
    second.u.region.role = ROLE_PRIMARY;
    world_post(&world, &second);
    struct coverage_view coverage;
    view_coverage(world.model, &coverage);
    assert_string_equal(coverage.primary, "rg1");
    expect_text("coverage", READY_GO, "1 stream in rg1");
    ready_world_end();
}

static void a_restore_is_timed_by_its_bytes(void **state)
{
    (void)state;
    ready_world_begin(7);
    post_version("rg3-n1", "rg3", "2.9.10");
    stream("AGENTESE_MIRROR")->bytes = INT64_C(116000000000);
    struct event large = world_stream("APP", "AGENTESE_MIRROR", 3, 1000);
    large.u.stream.bytes = stream("AGENTESE_MIRROR")->bytes;
    world_post(&world, &large);
    expect_text("promotion", READY_WARN, "objectives.stream_rto");
    facts.places[0].free_bytes = INT64_C(200000000000);
    expect_text("places", READY_STOP, "needed"); /* room for twice its size */
    facts.places[0].free_bytes = INT64_C(300000000000);
    expect("places", READY_GO);
    stream("AGENTESE_MIRROR")->storage = "memory";
    expect_text("promotion", READY_WARN, "memory");
    ready_world_end();
}

static void a_work_queue_stops_and_may_be_waived(void **state)
{
    (void)state;
    ready_world_begin(7);
    stream("AGENTESE")->retention = "workqueue";
    stream("AGENTESE")->msgs = 10;
    sample_as_scanned("AGENTESE");
    sample_as_scanned("AGENTESE_MIRROR");
    expect_text("retention", READY_STOP, "about 990 messages");
    assert_true(judge("retention")->is_waivable);
    stream("AGENTESE")->retention = "interest";
    expect("retention", READY_STOP);
    stream("AGENTESE")->retention = NULL;
    expect("retention", READY_UNKNOWN);
    ready_world_end();
}

static void a_login_is_go_only_when_it_works(void **state)
{
    (void)state;
    static const struct {
        enum ready_login_state state;
        enum ready_result standby, elsewhere;
    } rows[] = {
        {READY_LOGIN_ABSENT, READY_STOP, READY_WARN},
        {READY_LOGIN_REFUSED, READY_STOP, READY_WARN},
        {READY_LOGIN_UNABLE, READY_STOP, READY_WARN},
        {READY_LOGIN_SILENT, READY_UNKNOWN, READY_UNKNOWN},
    };
    ready_world_begin(7);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        facts.logins[1].state = rows[i].state;
        expect("logins", rows[i].standby);
        facts.logins[1].region = "rg1";
        expect("logins", rows[i].elsewhere);
        facts.logins[1].region = "rg2";
    }
    facts.logins[1].state = READY_LOGIN_SILENT;
    expect_text("logins", READY_UNKNOWN, "once the region responds");
    facts.logins[1].state = READY_LOGIN_UNTESTED;
    facts.logins[1].why = "not armed";
    expect_text("logins", READY_GO, "not tested: not armed");
    assert_true(judge("logins")->is_unchecked);
    facts.logins[0].state = READY_LOGIN_REFUSED;
    expect("logins", READY_WARN);
    ready_world_end();
}

static void a_clock_far_away_warns(void **state)
{
    (void)state;
    ready_world_begin(7);
    facts.servers[4].offset_ns = -3 * NS_PER_S;
    expect_text("clock", READY_WARN, "behind this machine");
    facts.servers[4].error_ns = 2500 * WORLD_MS; /* the way there explains it */
    expect("clock", READY_GO);
    facts.servers[4].error_ns = WORLD_MS;
    expect_text("clock", READY_WARN, "fix NTP on the servers");
    assert_true(judge("clock")->affects_promotion);
    for (uint32_t i = 0; i < facts.server_count; i++) {
        facts.servers[i].offset_ns = -3 * NS_PER_S;
    }
    expect_text("clock", READY_WARN, "fix NTP on this machine");
    assert_false(judge("clock")->affects_promotion);
    for (uint32_t i = 0; i < facts.server_count; i++) {
        facts.servers[i].has_clock = false;
    }
    expect("clock", READY_UNKNOWN);
    ready_world_end();
    ready_world_begin(7);
    world.unnamed = 2; /* peers that nobody has named yet */
    world_seconds(&world, 2);
    expect_text("clock", READY_UNKNOWN, "2 more peers are not known by name");
    ready_world_end();
}

static void a_full_store_stops(void **state)
{
    (void)state;
    ready_world_begin(7);
    facts.servers[3].space[0].used_bytes = 760;
    expect_text("limits", READY_WARN, "76 %");
    facts.servers[3].space[0].used_bytes = 900;
    expect("limits", READY_STOP);
    facts.servers[3].space[0].used_bytes = 0;
    facts.servers[3].space[0].reserved_bytes = 950;
    expect("limits", READY_STOP);
    facts.servers[3].has_store = false;
    expect("limits", READY_UNKNOWN);
    facts.servers[3].has_store = true;
    facts.servers[3].space[0].reserved_bytes = 0;
    facts.servers[0].space[0].used_bytes = 999; /* the primary's is not the question */
    facts.accounts[0].storage_bytes = 95;
    expect_text("limits", READY_STOP, "of storage used");
    ready_world_end();
}

/* Limits of the account are told to its own login alone: without one they are not known. */
static void limits_that_nobody_told_are_unknown(void **state)
{
    (void)state;
    ready_world_begin(7);
    expect("limits", READY_GO);
    facts.account_count = 0;
    expect_text("limits", READY_UNKNOWN, "account limits are unknown");
    facts.logins[1].state = READY_LOGIN_UNTESTED;
    expect_text("limits", READY_GO, "need the operator's logins");
    assert_true(judge("limits")->is_unchecked);
    facts.logins[1].state = READY_LOGIN_WORKS;
    facts.account_count = 1;
    facts.accounts[0].key = "OTHER";
    expect_text("limits", READY_UNKNOWN, "no operator.app login of rg2 works in this account");
    facts.accounts[0].key = "APP";
    facts.accounts[0].storage_bytes = -1;
    expect_text("limits", READY_UNKNOWN, "its usage was not reported");
    ready_world_end();
}

static void a_missing_bucket_is_told_with_its_command(void **state)
{
    (void)state;
    ready_world_begin(7);
    remove_stream("FARSHORE_JOURNAL");
    expect_text("buckets", READY_WARN, "`farshore setup`");
    remove_stream("KV_FARSHORE_LOCK");
    expect_text("buckets", READY_STOP, "`farshore setup`");
    add_stream("KV_FARSHORE_LOCK", "rg1", "$KV.FARSHORE_LOCK.>", NULL);
    expect_text("buckets", READY_STOP, "nats stream edit KV_FARSHORE_LOCK --cluster rg2");
    expect("coverage", READY_GO); /* farshore's own need no mirror */
    facts.lock_region = "rg1";    /* whoever says so: it would be lost with the streams */
    expect_text("buckets", READY_STOP, "is stored in rg1, the primary");
    facts.lock_region = "rg9";
    expect_text("buckets", READY_STOP, "no server of rg9"); /* G6: the lock is still in rg1 */
    facts.lock_region = NULL;
    remove_stream("KV_FARSHORE_LOCK");
    add_stream("KV_FARSHORE_LOCK", "rg2", "$KV.FARSHORE_LOCK.>", NULL)->leader = NULL;
    expect_text("buckets", READY_STOP, "no leader");
    ready_world_end();
}

static void a_place_must_be_writable_with_room(void **state)
{
    (void)state;
    ready_world_begin(7);
    facts.places[0].free_bytes = 1 << 20;
    expect("places", READY_STOP);
    facts.places[0].free_bytes = -1;
    expect("places", READY_UNKNOWN);
    facts.places[0].why = "Permission denied";
    expect_text("places", READY_STOP, "Permission denied");
    ready_world_end();
}

static void a_stop_outranks_an_unknown_and_that_a_warning(void **state)
{
    (void)state;
    ready_world_begin(7);
    post_consumer("worker", 5, NULL);
    expect("fit", READY_WARN);
    assert_int_equal(ready_exit_code(&report), 1);
    facts.places[0].free_bytes = -1;
    expect("places", READY_UNKNOWN);
    assert_int_equal(ready_exit_code(&report), 3);
    facts.places[0].why = "full";
    expect("places", READY_STOP);
    assert_int_equal(ready_exit_code(&report), 2);
    ready_world_end();
}

static void a_survey_that_lost_answers_warns(void **state)
{
    (void)state;
    ready_world_begin(7);
    expect("regions", READY_GO);
    facts.has_lost = true;
    expect_text("regions", READY_WARN, "the inventory is incomplete");
    ready_world_end();
}

static void remove_server(const char *name)
{
    for (uint32_t i = 0; i < facts.server_count; i++) {
        if (strcmp(facts.servers[i].name, name) == 0) {
            facts.servers[i] = facts.servers[--facts.server_count];
            return;
        }
    }
    fail_msg("no server %s", name);
}

/* One dead server of the standby: what only it holds is not known, and what the others say is. */
static void a_silent_server_leaves_its_region_partly_known(void **state)
{
    (void)state;
    static const char *const ids[] = {"complete", "subjects", "promotion", "retention", "limits"};
    ready_world_begin(7);
    world.is_alive[5] = false;
    world_seconds(&world, 4);
    post_mirror(1014, 1014, 100 * WORLD_MS);
    remove_server("rg2-n3");
    facts.regions[1].servers = 2;
    facts.regions[1].listed = 2;
    for (size_t i = 0; i < 5; i++) {
        expect_text(ids[i], READY_UNKNOWN, "rg2-n3");
    }
    expect("coverage", READY_GO); /* each has a mirror that is known */
    expect("buckets", READY_GO);  /* all are found, with their leaders */
    remove_stream("KV_FARSHORE_LOCK");
    expect_text("buckets", READY_UNKNOWN, "not found, but some streams of rg2 are unknown");
    add_stream("KV_FARSHORE_LOCK", "rg2", "$KV.FARSHORE_LOCK.>", NULL);
    remove_stream("AGENTESE_MIRROR"); /* the scan may have missed it, but the model saw it go */
    expect_text("coverage", READY_STOP, "its mirror was deleted");
    expect("promotion", READY_UNKNOWN);
    add_stream("AGENTESE_MIRROR", "rg2", NULL, "AGENTESE");
    add_stream("THIEF", "rg2", "agentese.x", NULL); /* a STOP that is known is said */
    expect_text("subjects", READY_STOP, "THIEF");
    stream("AGENTESE")->retention = "workqueue";
    expect("retention", READY_STOP);
    ready_world_end();
}

/* A dead server of the primary may hold a stream of one replica that nothing copies. */
static void a_silent_server_of_the_primary_leaves_coverage_unknown(void **state)
{
    (void)state;
    ready_world_begin(7);
    world.is_alive[2] = false;
    world_seconds(&world, 4);
    remove_server("rg1-n3");
    facts.regions[0].servers = 2; /* of those that answered this ping, all told their streams */
    facts.regions[0].listed = 2;
    expect_text("coverage", READY_UNKNOWN, "no response from rg1-n3");
    ready_world_end();
}

/* The same, dead before we began: the meta leader counts it, and nobody knows its region. */
static void a_server_that_was_never_heard_leaves_coverage_unknown(void **state)
{
    (void)state;
    ready_world_begin(7);
    world.unnamed = 1;
    world_seconds(&world, 2);
    post_mirror(1014, 1014, 100 * WORLD_MS);
    expect_text("coverage", READY_UNKNOWN, "1 peer of the meta group did not respond");
    expect("subjects", READY_UNKNOWN);
    expect("promotion", READY_UNKNOWN);
    add_stream("SCRATCH", "rg1", "scratch.>", NULL);
    expect_text("coverage", READY_UNKNOWN, "has no mirror in rg2");
    ready_world_end();
}

/* All of a region was dead before we began: the peers that nobody heard are its. */
static void a_region_that_was_never_heard_leaves_the_others_known(void **state)
{
    (void)state;
    ready_world_begin(7);
    struct event fourth = {.type = EVT_REGION};
    fourth.u.region.region = "rg4";
    fourth.u.region.role = ROLE_NONE;
    world_post(&world, &fourth);
    world.unnamed = 3;
    world_seconds(&world, 2);
    expect("limits", READY_GO);
    expect("coverage", READY_GO);
    expect_text("regions", READY_WARN, "3 of 4 regions are OK"); /* all together is not GO */
    ready_world_end();
}

static void room_counts_for_the_worst_while_the_recipe_is_unknown(void **state)
{
    (void)state;
    ready_world_begin(7);
    post_version("rg3-n1", "rg3", "two");
    stream("AGENTESE_MIRROR")->bytes = INT64_C(1) << 30;
    facts.places[0].free_bytes = INT64_C(1) << 40;
    expect("places", READY_GO);
    facts.places[0].free_bytes = INT64_C(1) << 30;
    expect_text("places", READY_UNKNOWN, "if the promotion uses snapshots");
    facts.places[0].free_bytes = 1 << 20;
    expect("places", READY_STOP);
    facts.places[0].free_bytes = INT64_C(1) << 40;
    facts.regions[1].servers = 0;
    expect("places", READY_UNKNOWN);
    ready_world_end();
}

static void memory_that_runs_out_is_never_go(void **state)
{
    (void)state;
    struct counting_alloc counting;
    ready_world_begin(7);
    ready_facts_settle(&facts);
    for (uint64_t at = 1; at < 400; at++) {
        counting_begin(&counting);
        counting.fail_at = at;
        ready_report_end(&report);
        ready_evaluate(world.model, &facts, &counting.alloc, &report);
        if (counting.failed > 0) {
            assert_int_equal(ready_exit_code(&report), 3);
        }
        ready_report_end(&report);
        assert_int_equal(counting.bytes, 0);
    }
    ready_world_end();
}

static void a_lock_beside_a_mirrored_origin_is_a_warning(void **state)
{
    (void)state;
    ready_world_begin(7);
    add_stream("WEST", "rg2", "west.>", NULL);
    add_stream("WEST_NEAR", "rg2", NULL, "WEST");
    expect("buckets", READY_GO);
    add_stream("WEST_DR", "rg1", NULL, "WEST");
    expect_text("buckets", READY_WARN, "lost with rg2, so WEST cannot be failed over");
    ready_world_end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lock_beside_a_mirrored_origin_is_a_warning),
        cmocka_unit_test(versions_decide_the_recipe),
        cmocka_unit_test(minor_versions_that_differ_are_a_warning),
        cmocka_unit_test(a_server_without_jetstream_does_not_hinder_the_rescue),
        cmocka_unit_test(an_age_is_that_of_the_oldest_answer),
        cmocka_unit_test(of_two_primaries_the_first_counts_everywhere),
        cmocka_unit_test(a_restore_is_timed_by_its_bytes),
        cmocka_unit_test(a_work_queue_stops_and_may_be_waived),
        cmocka_unit_test(a_login_is_go_only_when_it_works),
        cmocka_unit_test(a_clock_far_away_warns),
        cmocka_unit_test(a_full_store_stops),
        cmocka_unit_test(limits_that_nobody_told_are_unknown),
        cmocka_unit_test(a_missing_bucket_is_told_with_its_command),
        cmocka_unit_test(a_place_must_be_writable_with_room),
        cmocka_unit_test(a_stop_outranks_an_unknown_and_that_a_warning),
        cmocka_unit_test(a_survey_that_lost_answers_warns),
        cmocka_unit_test(a_silent_server_leaves_its_region_partly_known),
        cmocka_unit_test(a_silent_server_of_the_primary_leaves_coverage_unknown),
        cmocka_unit_test(a_server_that_was_never_heard_leaves_coverage_unknown),
        cmocka_unit_test(a_region_that_was_never_heard_leaves_the_others_known),
        cmocka_unit_test(room_counts_for_the_worst_while_the_recipe_is_unknown),
        cmocka_unit_test(memory_that_runs_out_is_never_go),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
