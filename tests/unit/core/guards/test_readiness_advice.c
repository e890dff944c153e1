/*
 * test_readiness_advice.c - every result has a consequence, and one cause is one problem.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/guards/guard_impl.h"
#include "farshore/base/text.h"
#include "support/core/ready_world.h"

static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

static void expect_sentence(const char *owner, const char *text)
{
    if (text == NULL || strlen(text) < 20 || text[strlen(text) - 1] != '.') {
        fail_msg("%s lacks a whole sentence that states its consequence", owner);
    }
}

static void every_check_states_its_consequence(void **state)
{
    (void)state;
    for (size_t i = 0; ready_check_def_at(i) != NULL; i++) {
        const struct ready_check_def *check = ready_check_def_at(i);
        for (enum ready_result result = READY_WARN; result <= READY_STOP; result++) {
            expect_sentence(check->id, ready_consequence_of(check, result));
        }
        assert_non_null(strstr(check->unknown, "could not check"));
    }
}

static bool is_check(const char *id)
{
    size_t at = 0;
    while (ready_check_def_at(at) != NULL && !text_equal(ready_check_def_at(at)->id, id)) {
        at++;
    }
    return ready_check_def_at(at) != NULL;
}

static void every_guard_of_the_day_has_a_consequence_or_a_check(void **state)
{
    (void)state;
    for (size_t i = 0; i < guard_count; i++) {
        const struct guard *guard = guard_table[i];
        if (guard_applies_to(guard, VERB_FAILOVER) && guard->day.outlook != OUTLOOK_MOMENTARY &&
            (guard->consequence != NULL || !is_check(guard->day.check))) {
            expect_sentence(guard->id, guard->consequence);
        }
    }
}

/* The report's lines of one kind, each ending with a line feed. */
static const char *lines_of(enum ready_line_kind kind)
{
    static char text[4096];
    (void)judge("plan");
    text[0] = '\0';
    for (uint32_t i = 0; i < report.line_count; i++) {
        if (report.lines[i].kind == kind) {
            LINE_ADD(text, sizeof(text), report.lines[i].text, "\n");
        }
    }
    return text;
}

static struct ready_stream *add_unmirrored(const char *name)
{
    struct ready_stream *row = add_stream(name, "rg1", name, NULL);
    sample_as_scanned(name);
    return row;
}

static void a_ready_deployment_has_nothing_to_fix(void **state)
{
    (void)state;
    assert_null(judge("coverage")->consequence);
    assert_int_equal(report.line_count, 0);
}

static void the_coverage_counts_a_stream_that_would_start_empty(void **state)
{
    (void)state;
    (void)add_unmirrored("A");
    world_post(&world, &(struct event){.type = EVT_SETTINGS,
                                       .u.settings = {.interval_ns = NS_PER_S,
                                                      .hold_ns = world.model->hold_ns,
                                                      .keeps_names = true,
                                                      .accept_empty = "1000000:APP/A"}});
    assert_non_null(strstr(judge("coverage")->evidence.text,
                           "1 would start EMPTY; of the others, 0 without a mirror"));
}

static void missing_mirrors_are_one_problem(void **state)
{
    static const char *const names[] = {"B", "C", "D", "E", "F"};
    (void)state;
    (void)add_unmirrored("A");
    assert_string_equal(lines_of(READY_LINE_PROBLEM),
                        "If rg1 fails, APP/A will stop working, for lack of a mirror in rg2.\n");
    assert_int_equal(judge("plan")->result, READY_WARN);
    for (size_t i = 0; i < 5; i++) {
        (void)add_unmirrored(names[i]);
    }
    assert_string_equal(
        lines_of(READY_LINE_PROBLEM),
        "If rg1 fails, 6 streams will stop working, for lack of a mirror in rg2.\n");
    assert_non_null(strstr(lines_of(READY_LINE_DETAIL), "\nand 3 more\n"));
    assert_string_equal(lines_of(READY_LINE_FIX), "run `farshore setup --mirrors`\n");
}

static void a_queue_with_an_uncovered_subject_is_offered_a_mirror_first(void **state)
{
    (void)state;
    struct ready_stream *queue = add_unmirrored("JOBS");
    const struct json_span config =
        json_span_text("{\"retention\":\"workqueue\",\"subjects\":[\"jobs.>\"]}");
    queue->retention = "workqueue";
    queue->hazard = queue_mirror_hazard(config, json_span_text("[]"), "2.15.2", "2.15.2", false);
    assert_non_null(strstr(lines_of(READY_LINE_FIX), "narrow the queue's subjects"));
    assert_non_null(strstr(lines_of(READY_LINE_FIX), "create each queue empty"));

    /* On these servers, the queue would still get no mirror. */
    queue = stream("JOBS"); /* judge() has sorted the rows */
    queue->hazard = queue_mirror_hazard(config, json_span_text("[]"), "2.12.1", "2.12.1", false);
    assert_null(strstr(lines_of(READY_LINE_FIX), "narrow"));
}

static void a_stalled_mirror_is_one_problem(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 90; i++) {
        world_second(&world);
        post_mirror(1015 + i, 1014, (i + 1) * NS_PER_S);
    }
    expect("lag", READY_STOP);
    expect("complete", READY_STOP);
    assert_null(strstr(lines_of(READY_LINE_PROBLEM), "missing or outdated"));
    assert_null(strstr(lines_of(READY_LINE_PROBLEM), "your limits"));
    assert_string_equal(report.lines[0].text, "If rg1 fails, the newest messages will be lost, "
                                              "because APP/AGENTESE_MIRROR stopped copying them.");
}

static void mqtt_comes_first_with_the_entry_that_saves_it(void **state)
{
    (void)state;
    facts.keeps_names = true;
    (void)add_unmirrored("A");
    (void)add_unmirrored("$MQTT_out");
    (void)add_unmirrored("$MQTT_qos2in");
    assert_non_null(strstr(lines_of(READY_LINE_PASTE),
                           "objectives:\n  accept_loss:\n    - \"APP/$MQTT_msgs\"\n"));
    assert_null(strstr(lines_of(READY_LINE_PASTE), "$MQTT_out"));
    assert_string_equal(report.lines[0].text, "If rg1 fails, no MQTT client of APP can connect.");
}

static void expect_one_problem_after_the_deletion_in(const char *home, const char *away)
{
    add_stream("GONE", home, "gone.>", NULL);
    add_stream("GONE_MIRROR", away, NULL, "GONE");
    (void)judge("coverage");
    struct event event = world_mirror("APP", "GONE_MIRROR", "GONE", 100 * WORLD_MS);
    world_post(&world, &event);
    remove_stream("GONE");
    assert_string_equal(lines_of(READY_LINE_PROBLEM),
                        "No failover includes APP/GONE, because only the mirror is left.\n");
    assert_non_null(
        strstr(lines_of(READY_LINE_FIX), "otherwise delete the mirror and any tail mirror"));
    assert_int_equal(ready_exit_code(&report), 1);
}

static void a_deleted_origin_of_the_primary_is_one_problem(void **state)
{
    (void)state;
    expect_one_problem_after_the_deletion_in("rg1", "rg2");
}

static void a_deleted_origin_of_the_standby_is_one_problem(void **state)
{
    (void)state;
    expect_one_problem_after_the_deletion_in("rg2", "rg1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_check_states_its_consequence),
        cmocka_unit_test(every_guard_of_the_day_has_a_consequence_or_a_check),
        cmocka_unit_test_setup_teardown(a_ready_deployment_has_nothing_to_fix, begin, end),
        cmocka_unit_test_setup_teardown(the_coverage_counts_a_stream_that_would_start_empty, begin,
                                        end),
        cmocka_unit_test_setup_teardown(missing_mirrors_are_one_problem, begin, end),
        cmocka_unit_test_setup_teardown(a_queue_with_an_uncovered_subject_is_offered_a_mirror_first,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_stalled_mirror_is_one_problem, begin, end),
        cmocka_unit_test_setup_teardown(mqtt_comes_first_with_the_entry_that_saves_it, begin, end),
        cmocka_unit_test_setup_teardown(a_deleted_origin_of_the_primary_is_one_problem, begin, end),
        cmocka_unit_test_setup_teardown(a_deleted_origin_of_the_standby_is_one_problem, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
