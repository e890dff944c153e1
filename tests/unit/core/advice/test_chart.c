/*
 * test_chart.c - what a chart collects from a model: lanes, curves and chapters.
 */
#include "farshore/core/advice/chart.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/events/event.h"
#include "support/cmocka_all.h"
#include "support/ui/charted.h"

#define RATE 306 /* of the world's two streams */

static struct world world;
static struct chart *chart;

static int begin(void **state)
{
    (void)state;
    chart = chart_create(alloc_heap());
    world_init(&world, 3);
    world_start(&world);
    charted_run(&world, chart, 60);
    return 0;
}

static int end(void **state)
{
    (void)state;
    chart_destroy(chart);
    world_destroy(&world);
    return 0;
}

/* The value in the second that ended so many seconds ago. */
static int64_t value_ago(enum chart_curve curve, int seconds)
{
    struct chart_axis axis;
    int64_t value = 0;

    chart_axis_even(&axis, world.mono_ns - (seconds + 1) * NS_PER_S,
                    world.mono_ns - seconds * NS_PER_S, 1);
    chart_curve(chart, curve, &axis, &value);
    return value;
}

/* "outage,detected 0:10": times of day are left out. */
static const char *chapters(void)
{
    static char text[CHART_CHAPTERS * 200];
    struct chart_chapter rows[CHART_CHAPTERS];
    size_t count = chart_chapters(chart, 0, INT64_MAX, rows);
    size_t used = 0;

    text[0] = '\0';
    for (size_t i = 0; i < count; i++) {
        used += (size_t)snprintf(text + used, sizeof(text) - used, "%s%s%s%s", i > 0 ? "," : "",
                                 rows[i].name, rows[i].is_stage ? " " : "",
                                 rows[i].is_stage ? rows[i].time : "");
    }
    return text;
}

static void fail_over(void)
{
    world_kill(&world, 0);
    charted_run(&world, chart, 30);
    world_act(&world, ACT_RUNNING);
    charted_run(&world, chart, 5);
    world_promote(&world);
    world_act(&world, ACT_DONE);
    charted_run(&world, chart, 10);
}

static void the_writes_end_at_the_death(void **state)
{
    (void)state;
    assert_int_equal(value_ago(CHART_WRITES, 0), RATE);
    world_kill(&world, 0);
    charted_run(&world, chart, 8);
    assert_int_equal(value_ago(CHART_WRITES, 0), CHART_UNKNOWN); /* it is only SUSPECT */
    charted_run(&world, chart, 12);
    for (int seconds = 0; seconds < 20; seconds++) {
        assert_int_equal(value_ago(CHART_WRITES, seconds), 0);
    }
    assert_int_equal(value_ago(CHART_WRITES, 21), RATE);
}

static void the_writes_of_a_region_that_only_went_silent_are_unknown(void **state)
{
    (void)state;
    world.is_up[0] = false; /* no connection is reset */
    charted_run(&world, chart, 120);
    assert_int_equal(value_ago(CHART_WRITES, 0), CHART_UNKNOWN);
    assert_int_equal(value_ago(CHART_WRITES, 60), CHART_UNKNOWN);
}

static void the_risk_rises_only_when_a_mirror_stalls(void **state)
{
    struct total_loss_view loss;

    (void)state;
    int64_t calm = value_ago(CHART_RISK, 0);
    assert_int_equal(calm, 0);
    world.mirror[0].is_stalled = true;
    charted_run(&world, chart, 30);
    view_total_loss(world.model, SIZE_MAX, &loss);
    charted_run(&world, chart, 1);
    assert_true(loss.low > 6000);
    assert_int_equal(value_ago(CHART_RISK, 0), loss.low);
    assert_int_equal(value_ago(CHART_RISK, 32), calm);
}

static void time_that_was_not_taken_is_blank(void **state)
{
    struct chart_axis axis;
    struct chart_cell cell;

    (void)state;
    world_run(&world, 20);
    charted_run(&world, chart, 5);
    assert_int_equal(value_ago(CHART_WRITES, 10), CHART_UNRECORDED);
    assert_int_equal(value_ago(CHART_WRITES, 0), RATE);
    chart_axis_even(&axis, world.mono_ns - 20 * NS_PER_S, world.mono_ns - 10 * NS_PER_S, 1);
    (void)chart_lane(chart, 0, &axis, &cell);
    assert_false(cell.is_recorded);
}

static void the_chapters_are_the_stages_of_the_incident_line(void **state)
{
    struct incident_view incident;
    char detected[STAGE_TEXT_BYTES], failover[STAGE_TEXT_BYTES], expected[200];

    (void)state;
    assert_string_equal(chapters(), "");
    fail_over();
    assert_true(view_incident(world.model, &incident));
    incident_print_stage(detected, &incident, STAGE_DETECTED, false);
    incident_print_stage(failover, &incident, STAGE_FAILED_OVER, false);
    (void)snprintf(expected, sizeof(expected), "outage,%s,%s", detected, failover);
    assert_string_equal(chapters(), expected);
    assert_string_equal(failover, "failover 0:37");
    assert_int_equal(value_ago(CHART_RUNS, 14), 1);
    assert_int_equal(value_ago(CHART_RUNS, 0), 0);
    assert_int_equal(value_ago(CHART_RUNS, 20), 0);
}

static void trouble_without_an_outage_has_chapters_too(void **state)
{
    (void)state;
    world_kill(&world, 1);
    charted_run(&world, chart, 2);
    charted_revive(&world, 1);
    charted_run(&world, chart, 30);
    assert_string_equal(chapters(), "rg2 SUSPECT,all OK");
}

static void of_too_many_chapters_the_outage_stays(void **state)
{
    char words[32];

    (void)state;
    for (int i = 0; i < 12; i++) {
        (void)snprintf(words, sizeof(words), "fault %d", i);
        chart_take(chart, world.model,
                   &(struct event){.type = EVT_FAULT, .u.fault = {.words = words, .is_ok = true}});
        charted_run(&world, chart, 5);
    }
    fail_over();
    assert_string_equal(chapters(), "fault 6,fault 7,fault 8,fault 9,fault 10,fault 11,outage,"
                                    "detected 0:10,failover 0:37");
}

static void of_too_many_runs_the_failover_that_was_done_stays(void **state)
{
    char id[64];

    (void)state;
    for (int i = 0; i < 12; i++) {
        const char *verb = i < 3 ? "failover" : "switchover";
        (void)snprintf(id, sizeof(id), "20991124T0300%02dZ-%s-9f3a", i, verb);
        world_put(&world,
                  (struct event){
                      .type = EVT_RUN,
                      .u.run = {.run = id, .verb = verb, .state = i < 2 ? ACT_STOPPED : ACT_DONE}});
        charted_run(&world, chart, 5);
    }
    assert_non_null(strstr(chapters(), "failover STOPPED,failover STOPPED,failover,switchover"));
}

static void a_later_part_may_be_taken_first(void **state)
{
    static struct world again;

    (void)state;
    world_kill(&world, 0);
    world_run(&world, 30);
    world_act(&world, ACT_RUNNING);
    world_run(&world, 5);
    world_promote(&world);
    world_act(&world, ACT_DONE);
    charted_run(&world, chart, 10);
    world_init(&again, 3);
    world_start(&again);
    world_run(&again, 60);
    world_kill(&again, 0);
    charted_run(&again, chart, 30);
    world_destroy(&again);
    assert_null(chart_outage(chart, 1));
    assert_string_equal(chapters(), "outage,detected 0:10,failover 0:37");
    assert_in_range(chart_outage(chart, 0)->shown_ns[STAGE_DETECTED] / NS_PER_S, 70, 73);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_writes_end_at_the_death),
        TEST(the_writes_of_a_region_that_only_went_silent_are_unknown),
        TEST(the_risk_rises_only_when_a_mirror_stalls),
        TEST(time_that_was_not_taken_is_blank),
        TEST(the_chapters_are_the_stages_of_the_incident_line),
        TEST(trouble_without_an_outage_has_chapters_too),
        TEST(of_too_many_chapters_the_outage_stays),
        TEST(of_too_many_runs_the_failover_that_was_done_stays),
        TEST(a_later_part_may_be_taken_first),
    };

    return cmocka_run_group_tests_name("core_chart", tests, NULL, NULL);
}
