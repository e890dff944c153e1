/*
 * test_compare.c - comparisons with earlier reports, and the document of `drill all`.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "drill/report/compare.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/drill/suite.h"
#include "support/ui/golden.h"

static struct baselines baselines;
static struct drill_entry entries[3];
static struct strbuf text;

static int set_up(void **state)
{
    (void)state;
    memset(entries, 0, sizeof(entries));
    strbuf_init(&text, alloc_heap());
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    strbuf_destroy(&text);
    return 0;
}

/* A drill with one phase, which is done. */
static struct drill_report *begin(size_t index, const char *scenario, const char *phase)
{
    struct drill_report *report = &entries[index].report;
    drill_report_init(report, scenario, scenario);
    text_copy(report->server, sizeof(report->server), "2.15.3");
    report->at_ns = INT64_C(1795403564) * NS_PER_S;
    report->rate_per_s = 100;
    report->phases[report->phase_count++] =
        (struct drill_phase){.name = phase, .state = DRILL_DONE};
    return report;
}

/* Write a suite as JSON, and read it back. */
static void take_as_baseline(const struct drill_suite *suite)
{
    strbuf_reset(&text);
    drill_suite_json(suite, &text);
    assert_int_equal(baselines_parse(json_span_buf(&text), &baselines, NULL), ST_OK);
}

static struct json_span comparison_of(const struct drill_report *report)
{
    strbuf_reset(&text);
    struct json_out out = json_out_object(&text);
    compare_json(report, &baselines.rows[0], &out);
    json_close(&out, '}');
    return json_get(json_span_buf(&text), "comparison");
}

static void a_change_is_rated_by_direction_and_noise(void **state)
{
    static const struct {
        struct drill_measurement now;
        int64_t before;
        const char *change;
    } cases[] = {
        {{.value = 3 * NS_PER_S}, 2 * NS_PER_S, "same"},
        {{.value = 3001 * NS_PER_MS}, 2 * NS_PER_S, "worse"},
        {{.value = 90 * NS_PER_S}, 100 * NS_PER_S, "same"},
        {{.value = 89 * NS_PER_S}, 100 * NS_PER_S, "better"},
        {{.value = 9 * NS_PER_S, .noise = 10 * NS_PER_S}, 0, "same"},
        {{.value = 101, .unit = DRILL_COUNT}, 100, "worse"},
        {{.value = 550, .unit = DRILL_PER_S, .better = DRILL_HIGHER}, 500, "same"},
        {{.value = 551, .unit = DRILL_PER_S, .better = DRILL_HIGHER}, 500, "better"},
        {{.value = 400, .unit = DRILL_PER_S, .better = DRILL_HIGHER}, 500, "worse"},
        {{.value = 4096, .unit = DRILL_BYTES, .better = DRILL_NEITHER}, 1024, "changed"},
        {{.value = DRILL_UNKNOWN}, NS_PER_S, "unknown"},
        {{.value = 0}, DRILL_UNKNOWN, "unknown"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct drill_report *report = begin(0, "one", "phase");
        drill_measure(report, report->phases, cases[i].now);
        text_copy(report->measurements[0].name, DRILL_NAME_BYTES, "x");
        report->measurements[0].value = cases[i].before;
        take_as_baseline(&(struct drill_suite){.entries = entries, .count = 1});
        report->measurements[0].value = cases[i].now.value;
        struct json_span found = comparison_of(report);
        struct json_list rows = json_list(found, "measurements");
        struct json_list warnings = json_list(found, "warnings");
        assert_true(json_list_object(&rows));
        if (!json_is_text(rows.item, "change", cases[i].change)) {
            fail_msg("case %zu: %s", i, text.text);
        }
        assert_false(json_list_object(&rows));
        assert_false(json_list_next(&warnings));
    }
}

static void a_report_of_the_first_release_is_compared(void **state)
{
    (void)state;
    assert_int_equal(file_read(FS_CORPUS "/release-0.1.0", FILE_REGULAR, 65536, &text, NULL),
                     ST_OK);
    assert_int_equal(baselines_parse(json_span_buf(&text), &baselines, NULL), ST_OK);
    struct drill_report *report = begin(0, "region-loss", "verify");
    const struct drill_measurement now[] = {{.name = "API RTO", .value = 12 * NS_PER_S},
                                            {.name = "RPO", .value = 0},
                                            {.name = "missing", .value = 40, .unit = DRILL_COUNT},
                                            {.name = "new", .value = NS_PER_S}};
    for (size_t i = 0; i < sizeof(now) / sizeof(now[0]); i++) {
        drill_measure(report, report->phases, now[i]);
    }
    text_copy(report->server, sizeof(report->server), "2.12.1");
    report->rate_per_s = 500;
    report->names = DRILL_NAMES_KEPT;
    strbuf_reset(&text);
    compare_markdown(report, baselines_find(&baselines, "region-loss"), &text);
    golden_compare("compared", &text);
}

#define ONE(members) "{\"scenario\":\"x\",\"passed\":true,\"phases\":[]," members "}"
#define VALUE(value)                                                                               \
    ONE("\"measurements\":[{\"phase\":\"a\",\"name\":\"b\",\"unit\":\"ms\",\"value\":" value "}]")

static void a_damaged_report_is_refused(void **state)
{
    static const char *const cases[][2] = {
        {"", "not valid JSON"},
        {"# Drill: split brain: PASSED", "not valid JSON"},
        {"{\"scenario\":\"x\",\"passed\":true,\"phases\":[", "not valid JSON"},
        {"{\"regions\":[]}", "not a drill's report"},
        {"{\"scenario\":\"all\",\"drills\":[{}]}", "not a drill's report"},
        {ONE("\"measurements\":7"), "must be a list"},
        {ONE("\"measurements\":[{\"unit\":\"ms\",\"value\":1}]"), "no phase or no name"},
        {VALUE("-1"), "whole number"},
        {VALUE("\"1\""), "whole number"},
        {VALUE("9223372036855"), "whole number"},
    };
    (void)state;
    assert_int_equal(baselines_parse(json_span_text(VALUE("1")), &baselines, NULL), ST_OK);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct err err = {.status = ST_OK};
        assert_int_equal(baselines_parse(json_span_text(cases[i][0]), &baselines, &err),
                         ST_INVALID);
        assert_non_null(strstr(err.text, cases[i][1]));
    }
}

static void a_skipped_drill_is_no_pass_and_a_failure_outweighs_it(void **state)
{
    static const struct drill_column columns[] = {
        {"link", "link", DRILL_TEXT}, {"lag_ms", "lag", DRILL_TIME}, {0}};
    struct drill_suite suite = {.is_all = true, .entries = entries, .count = 1};
    struct drill_report *first = begin(0, "first", "load");
    (void)state;
    drill_measure(first, first->phases,
                  (struct drill_measurement){.name = "rate",
                                             .value = 2000,
                                             .unit = DRILL_PER_S,
                                             .better = DRILL_HIGHER,
                                             .objective = DRILL_LIMIT(500)});
    drill_table_add(drill_table(first, "steps", "Steps", columns),
                    (struct drill_cell[]){drill_text_cell("a|b"), {.value = DRILL_UNKNOWN}});
    assert_int_equal(drill_suite_result(&suite), DRILL_RESULT_PASSED);
    begin(suite.count++, "second", "none");
    text_copy(entries[1].skipped, sizeof(entries[1].skipped), "cannot run here: no Kubernetes");
    assert_int_equal(drill_suite_result(&suite), DRILL_RESULT_INCONCLUSIVE);
    take_as_baseline(&suite);
    assert_null(baselines_find(&baselines, "second"));

    first->measurements[0].value = 499;
    text_copy(first->setup, sizeof(first->setup), "--tls");
    struct drill_phase *phase = begin(suite.count++, "third", "load")->phases;
    phase->state = DRILL_UNMEASURED;
    text_copy(phase->text, sizeof(phase->text), "the machine is too slow");
    assert_int_equal(drill_suite_result(&suite), DRILL_RESULT_FAILED);
    suite.baselines = &baselines;
    strbuf_reset(&text);
    drill_suite_markdown(&suite, &text);
    golden_compare("all/report", &text);
    strbuf_reset(&text);
    drill_suite_json(&suite, &text);
    assert_true(json_is_valid(json_span_buf(&text)));
    golden_compare("all/report.json", &text);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_change_is_rated_by_direction_and_noise),
        TEST(a_report_of_the_first_release_is_compared),
        TEST(a_damaged_report_is_refused),
        TEST(a_skipped_drill_is_no_pass_and_a_failure_outweighs_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
