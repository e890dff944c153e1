/*
 * test_chart_draw.c - a chart as text: bars as long as their verdicts, whole names, and a bounded size.
 */
#include "farshore/ui/chart_text.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/advice/chart.h"
#include "support/cmocka_all.h"
#include "support/ui/charted.h"

#define PLOT_COLS 76 /* with short names */

static struct chart *chart;
static struct strbuf text;

static int begin(void **state)
{
    (void)state;
    chart = chart_create(alloc_heap());
    strbuf_init(&text, alloc_heap());
    return 0;
}

static int end(void **state)
{
    (void)state;
    chart_destroy(chart);
    strbuf_destroy(&text);
    return 0;
}

static void put(const char *region, enum verdict verdict, int64_t from_s, int64_t to_s)
{
    chart_outline_verdict(chart, region, verdict, from_s * NS_PER_S, to_s * NS_PER_S);
}

static void draw(const struct chart *drawn, int64_t to_s, int64_t keep_s)
{
    const struct chart_range range = {0, to_s * NS_PER_S, keep_s * NS_PER_S, 0};
    int lines = 0;

    assert_true(chart_text(drawn, &range, &text));
    for (const char *line = text.text; *line != '\0'; line += strcspn(line, "\n") + 1, lines++) {
        assert_in_range(strcspn(line, "\n"), 1, CHART_TEXT_COLS);
    }
    assert_in_range(lines, 1, 13);
}

static void expect(const char *part)
{
    if (strstr(text.text, part) == NULL) {
        fail_msg("\"%s\" is not in:\n%s", part, text.text);
    }
}

static void a_bar_is_as_long_as_its_verdict(void **state)
{
    (void)state;
    put("rg1", VERDICT_OK, 0, 100);
    put("rg1", VERDICT_SUSPECT, 100, 120);
    put("rg1", VERDICT_DOWN, 120, 220);
    put("rg1", VERDICT_OK, 220, 300);
    put("rg1", VERDICT_UNKNOWN, 300, 330);
    put("rg1", VERDICT_DEGRADED, 400, 430);
    put("rg1", VERDICT_OK, 430, 760);
    draw(chart, 10 * PLOT_COLS, 10 * PLOT_COLS);
    expect("rg1       ----------~~##DOWN####--------???       ~~~"
           "--------------------------------- 2m30s not OK\n");
}

static void a_blip_is_marked_once_and_not_stretched(void **state)
{
    (void)state;
    put("rg2", VERDICT_OK, 0, 39);
    put("rg2", VERDICT_DEGRADED, 39, 41); /* in two columns */
    put("rg2", VERDICT_OK, 41, 95);
    put("rg2", VERDICT_DEGRADED, 95, 96);
    put("rg2", VERDICT_OK, 96, 760);
    draw(chart, 10 * PLOT_COLS, 10 * PLOT_COLS);
    expect("rg2       ---+-----+------");
    expect("-- 3.0s not OK\n");
    assert_null(strstr(text.text, "DEGRADED"));
}

static void region_names_are_whole(void **state)
{
    (void)state;
    put("aws-eu-central-1-production", VERDICT_OK, 0, 100);
    put("aws-eu-central-2-production", VERDICT_OK, 0, 100);
    draw(chart, 100, 100);
    expect("aws-eu-central-1-production ---");
    expect("\naws-eu-central-2-production ---");
}

static void the_last_lane_has_the_worst_of_many_regions(void **state)
{
    char name[16];

    (void)state;
    for (int i = 0; i < CHART_LANES; i++) {
        (void)snprintf(name, sizeof(name), "rg%d", i);
        put(name, i == 9 ? VERDICT_DOWN : VERDICT_OK, 0, 100);
    }
    draw(chart, 100, 100);
    expect("\n13 others ##DOWN##");
}

static void only_idle_time_after_the_outage_is_cut(void **state)
{
    (void)state;
    draw(charted_hour(), 3600, 3600);
    assert_null(strstr(text.text, "//"));
    strbuf_reset(&text);
    draw(charted_hour(), 3600, 12 * 60);
    expect("// 19m");
    expect("3 failover 4:12");
}

static void any_time_range_is_drawn(void **state)
{
    static const int64_t times_ns[] = {INT64_MIN, -1, 0, 1, NS_PER_S, INT64_MAX};

    (void)state;
    for (size_t i = 0; i < 6 * 6 * 6; i++) {
        const struct chart_range range = {times_ns[i % 6], times_ns[i / 6 % 6], times_ns[i / 36],
                                          times_ns[i % 5]};
        assert_true(chart_text(charted_hour(), &range, &text));
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_bar_is_as_long_as_its_verdict),
        TEST(a_blip_is_marked_once_and_not_stretched),
        TEST(region_names_are_whole),
        TEST(the_last_lane_has_the_worst_of_many_regions),
        TEST(only_idle_time_after_the_outage_is_cut),
        TEST(any_time_range_is_drawn),
    };

    return cmocka_run_group_tests_name("ui_chart_draw", tests, NULL, NULL);
}
