/*
 * test_run_effects.c - the log during a run: its intended effects raise no alarm, and no line is repeated or cut.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "support/core/names_world.h"

static const char *const no_steps[] = {NULL};

/* How many lines have this text. The newest one is returned. */
static size_t find_lines(const char *part, struct change_view *newest)
{
    size_t count = 0;
    for (size_t i = view_changes(world.model); i-- > 0;) {
        struct change_view change;
        view_change(world.model, i, &change);
        if (strstr(change.text, part) != NULL) {
            *newest = change;
            count++;
        }
    }
    return count;
}

static void expect_one_line(const char *part, enum severity severity)
{
    struct change_view change = {0};
    assert_int_equal(find_lines(part, &change), 1);
    assert_int_equal(change.severity, severity);
}

static void accept_writes(const char *stream)
{
    static const char *const regions[] = {"rg2", "rg3"};
    for (size_t i = 0; i < 2; i++) {
        struct event event = {.type = EVT_WRITE,
                              .u.write = {.via = regions[i],
                                          .subject = "orders.farshore-probe",
                                          .result = WRITE_TAKEN,
                                          .stream = stream}};
        world_post(&world, &event);
    }
}

static void promote_after(enum act_state run, enum severity severity)
{
    accept_writes("ORDERS");
    kill_rg1();
    post_run("failover", run, no_steps);
    promote_mirror(2);
    accept_writes("ORDERS_MIRROR");
    expect_one_line("ORDERS_MIRROR is no longer a mirror", severity);
    expect_one_line("are now accepted by ORDERS_MIRROR instead of ORDERS", severity);
}

static void a_promotion_by_a_run_is_no_warning(void **state)
{
    (void)state;
    promote_after(ACT_RUNNING, SEV_INFO);
}

static void a_promotion_after_the_run_has_stopped_is_a_warning(void **state)
{
    (void)state;
    promote_after(ACT_STOPPED, SEV_WARN);
}

static void a_mirror_that_a_run_has_created_may_take_some_seconds_to_connect(void **state)
{
    (void)state;
    kill_rg1();
    post_run("failover", ACT_RUNNING, no_steps);
    promote_mirror(2);
    reclaim_name(0);
    pass(1);
    streams[MIRROR].name = "ORDERS_COPY";
    streams[MIRROR].leader = -1;
    for (int second = 1; second <= 14; second++) {
        struct event sample = world_stream("APP", "ORDERS_COPY", 3, 0);
        struct event silent = world_mirror("APP", "ORDERS_COPY", "ORDERS", -1);
        pass(1);
        world_post(&world, &sample);
        world_post(&world, &silent);
        world_tick(&world);
        if (second == 8 || second == 14) {
            assert_int_equal(world_mirror_view(&world, "APP", "ORDERS_COPY").state,
                             second == 8 ? MIRROR_UNKNOWN : MIRROR_STALLED);
        }
    }
}

static void end_run(const char *run, const char *from, const char *text)
{
    struct event event = {.type = EVT_RUN,
                          .u.run = {.run = run,
                                    .verb = "reconcile",
                                    .from = from,
                                    .to = "rg2",
                                    .operator_name = "ana",
                                    .state = ACT_DONE,
                                    .text = text}};
    world_post(&world, &event);
}

static void a_run_ends_with_its_whole_outcome(void **state)
{
    (void)state;
    end_run("1", "rg1", "2 streams reconciled, 2,109 messages recovered, 0 lost; NO WATCHDOG");
    expect_one_line("reconcile rg1 -> rg2 by ana is DONE: 2 streams reconciled, 2,109 messages "
                    "recovered, 0 lost",
                    SEV_OK);
    expect_one_line("reconcile: NO WATCHDOG", SEV_WARN);
    end_run("2", "a-region-with-a-very-long-name",
            "200 streams reconciled, 2,109 messages recovered, 1,200 already present, 262 not "
            "needed, 3 or more lost");
    expect_one_line("262 not needed, 3 or more lost", SEV_INFO);
}

static void a_long_result_of_a_step_continues_on_a_second_line(void **state)
{
    struct event event = {
        .type = EVT_STEP,
        .u.step = {.run = "1",
                   .id = "import.KV_CONFIG",
                   .state = ACT_STEP_DONE,
                   .text = "KV_CONFIG has 15 of the 30 unreplicated messages that were found: 15 "
                           "copied now; 15 left out, their subjects have newer messages"}};
    (void)state;
    end_run("1", "rg1", NULL);
    world_post(&world, &event);
    expect_one_line("that were found: 15 copied now", SEV_INFO);
    expect_one_line("step import.KV_CONFIG: 15 left out, their subjects have newer messages",
                    SEV_INFO);
}

static void the_temporary_copy_of_a_move_stalls_without_an_alarm(void **state)
{
    (void)state;
    streams[EXTRA_MIRROR] = streams[MIRROR];
    streams[EXTRA_MIRROR].name = "FARSHORE_COPY_rg2_ORDERS";
    streams[EXTRA_MIRROR].more = ",\"metadata\":{\"farshore.mirror\":\"ORDERS_MIRROR\"}";
    pass(3);
    post_run("failback", ACT_RUNNING, no_steps);
    kill_rg1();
    struct change_view change = {0};
    assert_true(find_lines("mirror FARSHORE_COPY_rg2_ORDERS", &change) > 1);
    assert_int_equal(change.severity, SEV_INFO);
    assert_true(find_lines("mirror ORDERS_MIRROR", &change) > 1);
    assert_int_equal(change.severity, SEV_CRIT);
}

static void a_line_that_is_too_long_ends_after_a_word_and_shows_the_cut(void **state)
{
    char text[400] = "";
    struct change_view change = {0};
    (void)state;
    for (int i = 0; i < 40; i++) {
        strcat(text, "several ");
    }
    struct event event = {.type = EVT_NOTE, .u.note = {.severity = SEV_INFO, .text = text}};
    world_post(&world, &event);
    assert_int_equal(find_lines("several several", &change), 1);
    assert_string_equal(change.text + strlen(change.text) - strlen(" several …"), " several …");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, names_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_promotion_by_a_run_is_no_warning),
        TEST(a_mirror_that_a_run_has_created_may_take_some_seconds_to_connect),
        TEST(a_promotion_after_the_run_has_stopped_is_a_warning),
        TEST(a_run_ends_with_its_whole_outcome),
        TEST(a_long_result_of_a_step_continues_on_a_second_line),
        TEST(the_temporary_copy_of_a_move_stalls_without_an_alarm),
        TEST(a_line_that_is_too_long_ends_after_a_word_and_shows_the_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
