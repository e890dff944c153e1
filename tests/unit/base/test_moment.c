/*
 * test_moment.c - times as people type them, held against a recording that passes midnight.
 */
#include "farshore/base/moment.h"

#include <string.h>

#include "farshore/base/duration.h"

#include "support/cmocka_all.h"

static int64_t at(const char *text)
{
    int64_t ns = -1;

    assert_true(time_parse_rfc3339(text, strlen(text), &ns));
    return ns;
}

/* 22:05:10 until 01:07:10 of the next day; one stands at `here`. */
static struct moment_range range_at(const char *here)
{
    return (struct moment_range){.first_at_ns = at("2026-11-22T22:05:10Z"),
                                 .last_at_ns = at("2026-11-23T01:07:10Z"),
                                 .here_at_ns = at(here)};
}

static void expect_time(const char *text, const char *wanted)
{
    static const char *const here[] = {"2026-11-22T22:05:10Z", "2026-11-22T23:59:59Z",
                                       "2026-11-23T00:00:00Z", "2026-11-23T01:07:10Z"};
    for (size_t i = 0; i < sizeof(here) / sizeof(here[0]); i++) {
        struct moment_range range = range_at(here[i]);
        struct err err = {.status = ST_OK};
        struct moment moment;
        assert_int_equal(moment_parse(text, &range, &moment, &err), ST_OK);
        assert_false(moment.is_offset);
        assert_true(moment.ns == at(wanted));
    }
}

static void a_time_of_day_is_the_one_in_the_recording(void **state)
{
    (void)state;
    expect_time("23:12", "2026-11-22T23:12:00Z");
    expect_time("00:12", "2026-11-23T00:12:00Z");
    expect_time("0:12", "2026-11-23T00:12:00Z");
    expect_time("23:12:44", "2026-11-22T23:12:44Z");
    expect_time("0:12:44.5Z", "2026-11-23T00:12:44.5Z");
    expect_time("00:30:00+01:00", "2026-11-22T23:30:00Z");
}

static void of_two_days_the_nearer_one_is_meant(void **state)
{
    struct moment_range range = {.first_at_ns = at("2026-11-20T12:00:00Z"),
                                 .last_at_ns = at("2026-11-25T12:00:00Z"),
                                 .here_at_ns = at("2026-11-23T23:00:00Z")};
    struct moment moment;

    (void)state;
    assert_int_equal(moment_parse("03:00", &range, &moment, NULL), ST_OK);
    assert_true(moment.ns == at("2026-11-24T03:00:00Z"));
    assert_int_equal(moment_parse("20:00", &range, &moment, NULL), ST_OK);
    assert_true(moment.ns == at("2026-11-23T20:00:00Z"));
}

static void a_whole_minute_may_begin_before_the_recording(void **state)
{
    struct moment_range range = range_at("2026-11-22T23:00:00Z");
    struct moment moment;

    (void)state;
    expect_time("22:05", "2026-11-22T22:05:10Z");
    expect_time("01:07", "2026-11-23T01:07:00Z");
    assert_int_equal(moment_parse("22:05:09", &range, &moment, NULL), ST_INVALID);
    assert_int_equal(moment_parse("22:04", &range, &moment, NULL), ST_INVALID);
    assert_int_equal(moment_parse("01:08", &range, &moment, NULL), ST_INVALID);
}

static void iso_times_may_leave_out_what_is_clear(void **state)
{
    (void)state;
    expect_time("2026-11-22T23:12:44Z", "2026-11-22T23:12:44Z");
    expect_time("2026-11-22T23:12:44.123Z", "2026-11-22T23:12:44.123Z");
    expect_time("2026-11-22 23:12", "2026-11-22T23:12:00Z");
    expect_time("2026-11-22t23:12Z", "2026-11-22T23:12:00Z");
    expect_time("2026-11-23T01:12+01:00", "2026-11-23T00:12:00Z");
    expect_time("start", "2026-11-22T22:05:10Z");
    expect_time("end", "2026-11-23T01:07:10Z");
}

static void signed_lengths_count_from_here(void **state)
{
    struct moment_range range = range_at("2026-11-22T23:00:00Z");
    struct moment moment;

    (void)state;
    assert_int_equal(moment_parse("-5m", &range, &moment, NULL), ST_OK);
    assert_true(moment.is_offset && moment.ns == -5 * NS_PER_MINUTE);
    assert_int_equal(moment_parse("+90s", &range, &moment, NULL), ST_OK);
    assert_true(moment.is_offset && moment.ns == 90 * NS_PER_S);
    assert_int_equal(moment_parse("-40h", &range, &moment, NULL), ST_OK);
    assert_true(moment.is_offset);
}

static void what_is_no_time_names_what_was_expected(void **state)
{
    static const char *const bad[] = {
        "",         "5m",         "5",           "now",       "-",
        "-5",       "--5m",       "24:00",       "03:60",     "03:1",
        "03:12:4",  "03:12:",     "03:12:44:55", "03.12",     " 03:12",
        "3:12 am",  "2026-11-23", "2026-11-23T", "23:12:44X", "2026-02-30T03:12:44Z",
        "%s%n%s%n", "03:12:44.",  "::::::",      "+",         "2026-11-22  23:12",
    };
    struct moment_range range = range_at("2026-11-22T23:00:00Z");

    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        struct err err = {.status = ST_OK};
        struct moment moment;
        assert_int_equal(moment_parse(bad[i], &range, &moment, &err), ST_INVALID);
        assert_non_null(strstr(err.text, "expected 03:12, "));
    }
}

static void a_time_outside_names_the_range(void **state)
{
    struct moment_range range = range_at("2026-11-22T23:00:00Z");
    struct err err = {.status = ST_OK};
    struct moment moment;

    (void)state;
    assert_int_equal(moment_parse("12:00", &range, &moment, &err), ST_INVALID);
    assert_string_equal(err.text, "the recording covers "
                                  "2026-11-22T22:05:10Z to 2026-11-23T01:07:10Z");
    err_reset(&err);
    range.first_at_ns = at("2026-11-22T22:50:00Z");
    range.last_at_ns = at("2026-11-22T23:50:00Z");
    assert_int_equal(moment_parse("2026-11-22T12:00", &range, &moment, &err), ST_INVALID);
    assert_string_equal(err.text, "the recording covers "
                                  "2026-11-22T22:50:00Z to 23:50:00Z");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_time_of_day_is_the_one_in_the_recording),
        cmocka_unit_test(of_two_days_the_nearer_one_is_meant),
        cmocka_unit_test(a_whole_minute_may_begin_before_the_recording),
        cmocka_unit_test(iso_times_may_leave_out_what_is_clear),
        cmocka_unit_test(signed_lengths_count_from_here),
        cmocka_unit_test(what_is_no_time_names_what_was_expected),
        cmocka_unit_test(a_time_outside_names_the_range),
    };

    return cmocka_run_group_tests_name("base_moment", tests, NULL, NULL);
}
