/*
 * test_drill_wan.c - how the drills mirror-lag and latency-spike evaluate what `status` printed.
 */
#include <stdio.h>
#include <string.h>

#include "drill/wan/outlook.h"
#include "drill/wan/spike.h"
#include "support/cmocka_all.h"

#define OBJECTIVE_NS (5 * NS_PER_MINUTE)
#define BEGIN_NS (INT64_C(1800000000) * NS_PER_S)

/* A status with two regions and two mirrors, of which only the first ones vary. */
struct line {
    int at_ms, lag_ms, exit_code;
    const char *verdict, *trust, *quorum; /* NULL: healthy */
};

static struct json_span line_json(struct line line)
{
    static char text[2048];
    char time[DURATION_TEXT_BYTES];
    (void)time_print_iso(time, BEGIN_NS + line.at_ms * NS_PER_MS);
    (void)snprintf(
        text, sizeof(text),
        "{\"time\":\"%s\",\"regions\":[{\"verdict\":\"%s\"},{\"verdict\":\"OK\"}],"
        "\"links\":[{\"state\":\"UP\",\"rtt_us\":2000}],\"meta\":{\"has_quorum\":%s},"
        "\"mirrors\":[{\"state\":\"CAUGHT UP\",\"lag_msgs\":%d,\"lag_ms\":%d,\"lag_trust\":\"%s\"},"
        "{\"state\":\"CAUGHT UP\",\"lag_msgs\":1,\"lag_ms\":0,\"lag_trust\":\"ok\"}],"
        "\"loss\":{\"rpo_ms\":%d},\"exit_code\":%d,\"summary\":\"reason %d\"}",
        time, line.verdict != NULL ? line.verdict : "OK",
        line.quorum != NULL ? line.quorum : "true", line.lag_ms * 2 / 5, line.lag_ms,
        line.trust != NULL ? line.trust : "ok", line.lag_ms + 700, line.exit_code, line.exit_code);
    return json_span_text(text);
}

static void add(struct window *window, struct line line)
{
    window_add(window, line_json(line));
}

static void add_healthy(struct window *window, int from_s, int to_s)
{
    for (int s = from_s; s <= to_s; s++) {
        add(window, (struct line){.at_ms = 1000 * s});
    }
}

/* Twelve lines, a second apart, at a requested rate of 400. */
static struct outlook evaluate(const int lags_ms[12], int64_t achieved_per_s, int64_t objective_ns)
{
    struct window window;
    window_init(&window);
    for (int s = 0; s < 12; s++) {
        add(&window, (struct line){.at_ms = 1000 * s,
                                   .lag_ms = lags_ms[s] < 0 ? 0 : lags_ms[s],
                                   .trust = lags_ms[s] < 0 ? "stale" : NULL});
    }
    return outlook_evaluate(&window, 400, achieved_per_s, objective_ns);
}

static const int level_ms[12] = {20, 0, 10, 0, 20, 0, 0, 30, 0, 10, 0, 20};
static const int rising_ms[12] = {0, 250, 500, 750, 1000, 1250, 1500, 1750, 2000, 2250, 2500, 2750};

static void a_level_lag_holds(void **state)
{
    (void)state;
    struct outlook outlook = evaluate(level_ms, 400, OBJECTIVE_NS);
    assert_int_equal(outlook.kind, OUTLOOK_HOLDS);
    assert_int_equal(outlook.growth_ns_per_s, 0);
    assert_int_equal(outlook.breaks_after_ns, DRILL_UNKNOWN);
}

static void a_steady_growth_is_projected_to_the_objective(void **state)
{
    (void)state;
    struct outlook outlook = evaluate(rising_ms, 400, OBJECTIVE_NS);
    assert_int_equal(outlook.kind, OUTLOOK_WILL_BREAK);
    assert_in_range(outlook.growth_ns_per_s, 249 * NS_PER_MS, 250 * NS_PER_MS);
    assert_in_range(outlook.growth_msgs_per_s, 99, 100);
    assert_in_range(outlook.breaks_after_ns, 1199 * NS_PER_S, 1200 * NS_PER_S);
}

static void spikes_and_a_single_step_are_not_growth(void **state)
{
    static const int spikes_ms[12] = {0, 0, 0, 0, 0, 900, 1900, 0, 0, 1000, 2000, 3000};
    static const int step_ms[12] = {0, 0, 0, 0, 900, 900, 900, 900, 900, 900, 900, 900};
    (void)state;
    assert_int_equal(evaluate(spikes_ms, 400, OBJECTIVE_NS).kind, OUTLOOK_HOLDS);
    assert_int_equal(evaluate(step_ms, 400, OBJECTIVE_NS).kind, OUTLOOK_HOLDS);
}

static void an_rpo_above_the_objective_is_a_measured_break(void **state)
{
    (void)state;
    assert_int_equal(evaluate(level_ms, 400, 730 * NS_PER_MS).kind, OUTLOOK_HOLDS);
    assert_int_equal(evaluate(level_ms, 400, 729 * NS_PER_MS).kind, OUTLOOK_BROKE);
    assert_int_equal(evaluate(rising_ms, 400, NS_PER_S).kind, OUTLOOK_BROKE);
}

static void what_was_not_measured_does_not_hold(void **state)
{
    static const int stale_ms[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1, -1};
    (void)state;
    assert_int_equal(evaluate(stale_ms, 400, OBJECTIVE_NS).kind, OUTLOOK_UNKNOWN);
    assert_int_equal(evaluate(stale_ms, 400, OBJECTIVE_NS).growth_ns_per_s, DRILL_UNKNOWN);
    assert_int_equal(evaluate(level_ms, 320, OBJECTIVE_NS).kind, OUTLOOK_HOLDS);
    assert_int_equal(evaluate(level_ms, 319, OBJECTIVE_NS).kind, OUTLOOK_RATE_NOT_REACHED);
    assert_int_equal(evaluate(level_ms, DRILL_UNKNOWN, OBJECTIVE_NS).kind,
                     OUTLOOK_RATE_NOT_REACHED);
    assert_int_equal(evaluate(rising_ms, 300, OBJECTIVE_NS).kind, OUTLOOK_WILL_BREAK);
}

static const char *summary_of(enum outlook_kind first, enum outlook_kind second,
                              enum outlook_kind third)
{
    static char text[DRILL_TEXT_BYTES];
    const struct outlook rates[] = {
        {.kind = first, .requested_per_s = 100, .achieved_per_s = 99},
        {.kind = second,
         .requested_per_s = 200,
         .achieved_per_s = 201,
         .breaks_after_ns = 20 * NS_PER_MINUTE},
        {.kind = third,
         .requested_per_s = 400,
         .achieved_per_s = third == OUTLOOK_HOLDS ? 400 : 250},
    };
    outlook_summarize(rates, 3, text);
    return text;
}

static void the_summary_names_the_first_break_and_how_it_is_known(void **state)
{
    (void)state;
    assert_string_equal(summary_of(OUTLOOK_HOLDS, OUTLOOK_HOLDS, OUTLOOK_HOLDS),
                        "held up to 400/s, the highest rate tried");
    assert_string_equal(summary_of(OUTLOOK_HOLDS, OUTLOOK_WILL_BREAK, OUTLOOK_HOLDS),
                        "held up to 100/s and breaks at 200/s after about 20m00s (projected from "
                        "the lag's growth, not measured)");
    assert_string_equal(summary_of(OUTLOOK_HOLDS, OUTLOOK_HOLDS, OUTLOOK_BROKE),
                        "held up to 200/s and broke at 250/s (measured)");
    assert_string_equal(summary_of(OUTLOOK_BROKE, OUTLOOK_BROKE, OUTLOOK_BROKE),
                        "broke at 100/s (measured)");
    assert_string_equal(summary_of(OUTLOOK_HOLDS, OUTLOOK_HOLDS, OUTLOOK_RATE_NOT_REACHED),
                        "held up to 200/s; higher rates could not be measured on this machine");
    assert_string_equal(summary_of(OUTLOOK_UNKNOWN, OUTLOOK_UNKNOWN, OUTLOOK_UNKNOWN),
                        "could not be measured at any rate");
}

static struct level *new_level(void)
{
    static struct level level;
    window_init(&level.window);
    level.writes = (struct level_writes){.requested_per_s = 100, .achieved_per_s = 100};
    return &level;
}

static void a_down_in_a_single_line_is_a_false_down(void **state)
{
    struct level *level = new_level();
    (void)state;
    add_healthy(&level->window, 0, 15);
    add(&level->window, (struct line){.at_ms = 15001, .verdict = "SUSPECT"});
    assert_int_equal(spike_evaluate(level), SPIKE_MEASURED);
    add(&level->window, (struct line){.at_ms = 15002, .verdict = "DOWN"});
    add_healthy(&level->window, 16, 20);
    assert_int_equal(spike_evaluate(level), SPIKE_FALSE_DOWN);
    assert_string_equal(level->window.verdicts, "OK, SUSPECT, DOWN");
}

static void a_watch_with_a_break_proves_nothing(void **state)
{
    struct level *level = new_level();
    (void)state;
    add_healthy(&level->window, 0, 9);
    add_healthy(&level->window, 14, 23);
    assert_int_equal(spike_evaluate(level), SPIKE_NOT_WATCHED);
    add(&level->window, (struct line){.at_ms = 24000, .verdict = "BLIND"});
    add_healthy(&level->window, 25, 38);
    assert_int_equal(spike_evaluate(level), SPIKE_NOT_WATCHED);
    add_healthy(&level->window, 39, 39);
    assert_int_equal(spike_evaluate(level), SPIKE_MEASURED);
    level->writes.achieved_per_s = 0;
    assert_int_equal(spike_evaluate(level), SPIKE_NO_WRITES);
}

static void the_report_has_the_worst_of_a_level(void **state)
{
    static struct drill_report report;
    struct level *level = new_level();
    struct drill_phase phase = {.name = "2s"};
    (void)state;
    drill_report_init(&report, "latency-spike", "");
    add(&level->window, (struct line){.at_ms = 0, .exit_code = 1, .quorum = "null"});
    add(&level->window, (struct line){.at_ms = 1, .exit_code = 2, .quorum = "false"});
    add(&level->window, (struct line){.at_ms = 2, .exit_code = 3, .verdict = "DEGRADED"});
    add_healthy(&level->window, 1, 3);
    level->writes.failed = 2;
    spike_report(&report, &phase, 2 * NS_PER_S, level, NS_PER_S);
    assert_string_equal(phase.text,
                        "writes failed at times; meta quorum lost at times; verdicts OK, DEGRADED");
    spike_conclude(&report, &level->window);
    assert_non_null(strstr(report.conclusion, "DOWN in none of 6 status updates over 3.0s."));
    assert_non_null(strstr(report.conclusion, "was 2: reason 2."));
}

static void recovery_needs_verdicts_and_quorum(void **state)
{
    (void)state;
    assert_true(window_is_recovered(line_json((struct line){.at_ms = 0})));
    assert_false(window_is_recovered(line_json((struct line){.verdict = "DEGRADED"})));
    assert_false(window_is_recovered(line_json((struct line){.quorum = "null"})));
    assert_false(window_is_recovered(json_span_text("{\"meta\":{\"has_quorum\":true}}")));
}

static int64_t missing_with(const char *figures)
{
    char now[256];
    (void)snprintf(
        now, sizeof(now),
        "{\"mirrors\":[{\"account\":\"B\",\"stream\":\"M\",\"last_seq\":999,\"msgs\":999},"
        "{\"account\":\"A\",\"stream\":\"M\",%s}]}",
        figures);
    return window_mirrors_missing(
        json_span_text(
            "{\"mirrors\":[{\"account\":\"A\",\"stream\":\"M\",\"origin_last_seq\":50}]}"),
        json_span_text(now));
}

static void a_mirror_lacks_its_lag_and_its_gaps(void **state)
{
    (void)state;
    assert_int_equal(missing_with("\"last_seq\":60,\"msgs\":60"), 0);
    assert_int_equal(missing_with("\"last_seq\":45,\"msgs\":45"), 5);
    assert_int_equal(missing_with("\"last_seq\":60,\"msgs\":57"), 3);
    assert_int_equal(missing_with("\"last_seq\":null,\"msgs\":null"), DRILL_UNKNOWN);
    assert_int_equal(window_mirrors_missing(json_span_text("{}"), json_span_text("{}")),
                     DRILL_UNKNOWN);
}

static struct json_span lab_json(char out[512], int time_ms, int acked, int restarts)
{
    char account[200];
    (void)snprintf(account, sizeof(account),
                   "{\"workload\":{\"rate\":200,\"restarts\":%d,\"acked\":%d,\"errors\":%d,"
                   "\"worker\":{\"time_ms\":%d,\"timeouts\":%d}}}",
                   restarts, acked, acked / 1000, time_ms, acked / 500);
    (void)snprintf(out, 512, "{\"accounts\":[%s,%s]}", account, account);
    return json_span_text(out);
}

static void the_rate_is_that_of_all_accounts_by_the_workers_clock(void **state)
{
    char first[512], second[512];
    struct json_span before = lab_json(first, 1000, 100, 0);
    (void)state;
    struct level_writes writes = level_writes_between(before, lab_json(second, 11000, 1600, 0));
    assert_int_equal(writes.requested_per_s, 400);
    assert_int_equal(writes.achieved_per_s, 300);
    assert_int_equal(writes.failed, 8);
    assert_int_equal(level_writes_between(before, before).achieved_per_s, DRILL_UNKNOWN);
    assert_int_equal(level_writes_between(before, lab_json(second, 11000, 1600, 1)).achieved_per_s,
                     DRILL_UNKNOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_level_lag_holds),
        cmocka_unit_test(a_steady_growth_is_projected_to_the_objective),
        cmocka_unit_test(spikes_and_a_single_step_are_not_growth),
        cmocka_unit_test(an_rpo_above_the_objective_is_a_measured_break),
        cmocka_unit_test(what_was_not_measured_does_not_hold),
        cmocka_unit_test(the_summary_names_the_first_break_and_how_it_is_known),
        cmocka_unit_test(a_down_in_a_single_line_is_a_false_down),
        cmocka_unit_test(a_watch_with_a_break_proves_nothing),
        cmocka_unit_test(the_report_has_the_worst_of_a_level),
        cmocka_unit_test(recovery_needs_verdicts_and_quorum),
        cmocka_unit_test(a_mirror_lacks_its_lag_and_its_gaps),
        cmocka_unit_test(the_rate_is_that_of_all_accounts_by_the_workers_clock),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
