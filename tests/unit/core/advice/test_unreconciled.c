/*
 * test_unreconciled.c - stranded messages from the failover to the reconcile, and the return through gates.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/advice/view_outage.h"
#include "farshore/core/util/small_json.h"
#include "support/core/names_world.h"

#define AT_HOME(members)                                                                           \
    ",\"metadata\":{\"farshore.home\":\"{\\\"cluster\\\":\\\"rg1\\\"}\",\"farshore.tail\":"        \
    "\"{\\\"after_seq\\\":100,\\\"lost_at_least\\\":30" members "}\"}"
#define GATES ",\\\"gates\\\":true"

static const char *const no_steps[] = {NULL};

static struct outage_view outage(void)
{
    struct next_view next;
    struct alarms_view all;
    struct outage_view view;
    view_situation(world.model, &next, &all, &view);
    return view;
}

static void expect(const char *text)
{
    char printed[STRANDED_TEXT_BYTES];
    const struct outage_view view = outage();
    outage_print_stranded(printed, &view, false);
    assert_string_equal(printed, text);
}

static void add_gates(void)
{
    world.has_gate[0] = world.has_gate[1] = world.has_gate[2] = TRI_YES;
    pass(1);
}

/* Another process has recorded the outage, with 25 to 60 messages at risk. */
static void kill_with_record(void)
{
    int64_t died_at_ns = world.at_ns;
    kill_rg1();
    struct event death = {.type = EVT_OUTAGE,
                          .u.outage = {.region = "rg1",
                                       .died_at_ns = died_at_ns,
                                       .age_ns = world.at_ns - died_at_ns,
                                       .is_exact = true}};
    struct event loss = {.type = EVT_OUTAGE_LOSS,
                         .u.outage_loss = {.account = "APP",
                                           .stream = "ORDERS_MIRROR",
                                           .cluster = "rg2",
                                           .region = "rg1",
                                           .died_at_ns = died_at_ns,
                                           .last_seq = 100,
                                           .low = 25,
                                           .high = 60}};
    world_post(&world, &death);
    world_post(&world, &loss);
}

static void fail_over(const char *metadata)
{
    post_run("failover", ACT_RUNNING, no_steps);
    promote_mirror(2);
    reclaim_name(0);
    streams[MIRROR].more = metadata;
    post_run("failover", ACT_DONE, no_steps);
    pass(3);
}

static void bring_rg1_back(void)
{
    streams[ORIGIN].servers = 0;
    start_rg1();
    pass(40);
}

static void the_figure_at_risk_stays_until_the_reconcile(void **state)
{
    (void)state;
    add_gates();
    kill_with_record();
    expect("");
    post_run("failover", ACT_RUNNING, no_steps);
    promote_mirror(2);
    assert_string_equal(outage().failing_over_to, "rg2");
    expect("at risk: 25 messages (up to 60)");
    fail_over(AT_HOME(GATES));
    assert_null(outage().failing_over_to);
    expect("25-60 messages stranded in rg1");
    bring_rg1_back();
    expect("25-60 messages stranded in rg1");
    streams[MIRROR].more = AT_HOME(GATES ",\\\"imported\\\":true,\\\"imported_seq\\\":140");
    post_run("reconcile", ACT_DONE, no_steps);
    pass(3);
    expect("");
}

static void withdraw_record(void)
{
    struct event event = {
        .type = EVT_OUTAGE,
        .u.outage = {.region = "rg1", .died_at_ns = world.at_ns, .is_withdrawn = true}};
    world_post(&world, &event);
}

static void the_range_outlasts_the_record_that_the_return_withdraws(void **state)
{
    (void)state;
    add_gates();
    kill_with_record();
    fail_over(AT_HOME(GATES));
    bring_rg1_back();
    withdraw_record();
    expect("25-60 messages stranded in rg1");
}

static void a_record_that_was_withdrawn_before_the_failover_does_not_count(void **state)
{
    (void)state;
    add_gates();
    kill_with_record();
    withdraw_record();
    fail_over(AT_HOME(GATES));
    expect("30 or more messages stranded in rg1");
}

static void a_second_run_does_not_risk_the_streams_of_the_first(void **state)
{
    (void)state;
    add_gates();
    kill_with_record();
    fail_over(AT_HOME(GATES));
    pass(10);
    post_run("promote", ACT_RUNNING, no_steps);
    assert_string_equal(outage().failing_over_to, "rg2");
    expect("");
}

static void a_second_run_does_not_risk_a_promoted_mirror(void **state)
{
    (void)state;
    kill_with_record();
    promote_mirror(10);
    post_run("promote", ACT_RUNNING, no_steps);
    assert_string_equal(outage().failing_over_to, "rg2");
    expect("");
}

static void a_process_without_the_record_has_a_lower_bound(void **state)
{
    (void)state;
    add_gates();
    kill_rg1();
    fail_over(AT_HOME(GATES));
    expect("30 or more messages stranded in rg1");
}

static void what_a_reconcile_could_not_read_stays(void **state)
{
    (void)state;
    add_gates();
    kill_with_record();
    fail_over(AT_HOME(GATES));
    bring_rg1_back();
    streams[MIRROR].more = AT_HOME(GATES ",\\\"imported_seq\\\":120");
    post_run("reconcile", ACT_DONE, no_steps);
    pass(5);
    expect("10 or more messages stranded in rg1");
}

static void messages_that_nothing_can_recover_are_not_stranded(void **state)
{
    (void)state;
    kill_with_record();
    fail_over(AT_HOME(""));
    expect("");
}

static void a_fenced_origin_strands_its_messages_too(void **state)
{
    (void)state;
    kill_with_record();
    promote_mirror(2);
    post_run("promote", ACT_DONE, no_steps);
    pass(2);
    expect("25-60 messages stranded in rg1");
    post_run("reconcile", ACT_DONE, no_steps);
    pass(2);
    expect("");
}

static void a_return_through_gates_is_no_critical_alarm(void **state)
{
    (void)state;
    add_gates();
    kill_rg1();
    fail_over(AT_HOME(GATES));
    streams[ORIGIN].servers = 0;
    is_polling_configs = false;
    start_rg1();
    pass(3);
    assert_int_equal(moved_of(0).state, MOVED_UNREPORTED);
    assert_int_equal(step().severity, SEV_WARN);
    assert_non_null(strstr(step().text, "the old streams are set aside"));
    is_polling_configs = true;
    pass(40);
    assert_true(world_has_change(&world, "checking that its gates have set the old streams aside"));
    assert_true(world_has_change(&world, "no server of rg1 serves the old streams"));
    assert_false(world_has_change(&world, "keep clients away"));
}

static void a_return_does_not_wait_for_a_removed_server_to_join(void **state)
{
    (void)state;
    add_gates();
    kill_rg1();
    fail_over(AT_HOME(GATES));
    world.is_removed[0] = true;
    struct event record = {
        .type = EVT_STREAM_CONFIG,
        .u.stream_config = {.server = "rg2-n1",
                            .cluster = "rg2",
                            .account = "APP",
                            .stream = "FARSHORE_JOURNAL",
                            .removed = "{\"server\":\"rg1-n1\",\"region\":\"rg1\",\"members\":3}"}};
    world_post(&world, &record);
    streams[ORIGIN].servers = 0;
    start_rg1();
    pass(40);
    assert_int_equal(moved_of(0).state, MOVED_NOTHING);
}

static void record_removal(int64_t at_ns)
{
    char record[128];
    JSON_PRINT(record, JSON_TEXT("server", "rg1-n1"), JSON_TEXT("region", "rg1"),
               JSON_INT("members", 3), JSON_IF(at_ns > 0, JSON_INT("at", at_ns)));
    struct event event = {.type = EVT_STREAM_CONFIG,
                          .u.stream_config = {.server = "rg2-n1",
                                              .cluster = "rg2",
                                              .account = "APP",
                                              .stream = "FARSHORE_JOURNAL",
                                              .removed = record}};
    world_post(&world, &event);
}

static void expect_next(const char *start, int64_t left_ns)
{
    struct next_view next;
    struct alarms_view all;
    struct outage_view view;
    view_situation(world.model, &next, &all, &view);
    next.text[strlen(start)] = '\0';
    assert_string_equal(next.text, start);
    assert_int_equal(next.left_ns, left_ns);
}

static void next_counts_down_until_the_removed_server_can_rejoin(void **state)
{
    (void)state;
    add_gates();
    kill_rg1();
    fail_over(AT_HOME(GATES));
    world.is_removed[0] = true;
    record_removal(0);
    bring_rg1_back();
    streams[MIRROR].more = AT_HOME(GATES ",\\\"imported\\\":true,\\\"imported_seq\\\":140");
    post_run("reconcile", ACT_DONE, no_steps);
    pass(3);
    expect_next("fail back to rg1, or demote", -1); /* the record has no time */
    record_removal(world.at_ns + 60 * NS_PER_S);    /* the run's clock is ahead */
    expect_next("fail back to rg1 (rg1-n1 rejoins in about 05:00): ", 300 * NS_PER_S);
    record_removal(world.at_ns - 70 * NS_PER_S);
    pass(8);
    expect_next("fail back to rg1 (rg1-n1 rejoins in about 03:42): ", 222 * NS_PER_S);
    pass(222);
    expect_next("fail back to rg1, or demote", -1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, names_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_figure_at_risk_stays_until_the_reconcile),
        TEST(the_range_outlasts_the_record_that_the_return_withdraws),
        TEST(a_record_that_was_withdrawn_before_the_failover_does_not_count),
        TEST(a_second_run_does_not_risk_the_streams_of_the_first),
        TEST(a_second_run_does_not_risk_a_promoted_mirror),
        TEST(a_process_without_the_record_has_a_lower_bound),
        TEST(what_a_reconcile_could_not_read_stays),
        TEST(messages_that_nothing_can_recover_are_not_stranded),
        TEST(a_fenced_origin_strands_its_messages_too),
        TEST(a_return_through_gates_is_no_critical_alarm),
        TEST(a_return_does_not_wait_for_a_removed_server_to_join),
        TEST(next_counts_down_until_the_removed_server_can_rejoin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
