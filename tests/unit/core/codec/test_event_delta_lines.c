/*
 * test_event_delta_lines.c - lines of others: hostile ones are refused, those of a newer program
 * are passed over, texts are cleaned.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/events/event_delta.h"
#include "support/cmocka_all.h"

static struct event_texts texts;

static enum fs_status read_one(struct event_delta *delta, const char *line, struct event *event,
                               struct err *err)
{
    enum fs_status status = event_delta_line(delta, line, strlen(line), err);
    return status == ST_OK ? event_delta_next(delta, event, &texts, err) : status;
}

static void lines_that_make_no_sense_are_refused(void **state)
{
    (void)state;
    static const char *const lines[] = {"",
                                        "[]",

                                        "{\"type\":\"tick\"",
                                        "{\"type\":\"tick\",\"of\":[0]}",
                                        "{\"type\":\"tick\",\"of\":[1,0]}",
                                        "{\"type\":\"tick\",\"of\":[1,[3]]}",
                                        "{\"type\":\"tick\",\"of\":[-1,-1,\"x\"]}",
                                        "{\"type\":\"tick\",\"by\":3}",
                                        "{\"type\":\"tick\",\"by\":[1.5e3]}",
                                        "{\"type\":\"tick\",\"by\":[\"1\"]}",
                                        "{\"type\":\"tick\",\"seq\":\"1\"}",
                                        "{\"type\":\"tick\",\"late_ns\":true}",
                                        "{\"type\":\"tick\",\"after_ms\":{}}"};
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        struct event_delta *delta = event_delta_create(alloc_heap());
        struct event event;
        struct err err = {0};
        assert_int_equal(read_one(delta, lines[i], &event, &err), ST_INVALID);
        assert_string_not_equal(err.text, "");
        event_delta_destroy(delta);
    }
}

static void a_run_names_only_kinds_of_its_type(void **state)
{
    (void)state;
    struct event_delta *delta = event_delta_create(alloc_heap());
    struct event event;
    assert_int_equal(read_one(delta, "{\"type\":\"tick\",\"late_ns\":5}", &event, NULL), ST_OK);
    assert_int_equal(read_one(delta, "{\"type\":\"resize\",\"of\":[1,0]}", &event, NULL),
                     ST_INVALID);
    assert_int_equal(read_one(delta, "{\"type\":\"tick\",\"of\":[2,0]}", &event, NULL), ST_INVALID);
    assert_int_equal(read_one(delta, "{\"type\":\"tick\",\"of\":[1,[2]]}", &event, NULL), ST_OK);
    assert_int_equal(event.u.tick.late_ns, 5 + 2 * NS_PER_MS);
    event_delta_destroy(delta);
}

/* No writer makes such a run: what the limits refuse is written out. */
static void a_run_of_a_kind_that_the_limits_cut_in_half_is_read(void **state)
{
    (void)state;
    struct event_delta *delta = event_delta_create(alloc_heap());
    struct event event;
    char line[64];
    for (int i = 1; i < DELTA_KINDS; i++) {
        (void)snprintf(line, sizeof(line), "{\"type\":\"region\",\"region\":\"r%d\"}", i);
        assert_int_equal(read_one(delta, line, &event, NULL), ST_OK);
    }
    assert_int_equal(
        read_one(delta, "{\"type\":\"stream\",\"stream\":\"A\",\"msgs\":7}", &event, NULL), ST_OK);
    (void)snprintf(line, sizeof(line), "{\"type\":\"stream\",\"of\":[%d,[3]]}", DELTA_KINDS);
    assert_int_equal(read_one(delta, line, &event, NULL), ST_OK);
    assert_string_equal(event.u.stream.stream, "A");
    assert_int_equal(event.u.stream.msgs, 0);
    event_delta_destroy(delta);
}

static void a_newer_programs_event_is_passed_over_and_counts(void **state)
{
    (void)state;
    struct event_delta *delta = event_delta_create(alloc_heap());
    struct event event;
    static const char line[] = "{\"type\":\"dream\",\"after_ms\":3,\"of\":{},\"by\":\"x\"}";
    assert_int_equal(read_one(delta, "{\"type\":\"tick\",\"seq\":8,\"mono_ns\":5}", &event, NULL),
                     ST_OK);
    assert_int_equal(event_delta_line(delta, line, strlen(line), NULL), ST_UNSUPPORTED);
    assert_int_equal(read_one(delta, "{\"type\":\"tick\",\"of\":[-4,1,0]}", &event, NULL), ST_OK);
    assert_true(event.seq == 10 && event.mono_ns == 5 + 7 * NS_PER_MS);
    event_delta_destroy(delta);
}

static void sums_wrap_and_never_trap(void **state)
{
    (void)state;
    struct event_delta *delta = event_delta_create(alloc_heap());
    struct event event;
    assert_int_equal(read_one(delta,
                              "{\"type\":\"tick\",\"mono_ns\":9223372036854775807,"
                              "\"at_ns\":-9223372036854775808,\"late_ns\":9223372036854775807}",
                              &event, NULL),
                     ST_OK);
    assert_int_equal(read_one(delta,
                              "{\"type\":\"tick\",\"of\":[-9223372036854775807,"
                              "-9223372036854775807,1,[9223372036854775807]]}",
                              &event, NULL),
                     ST_OK);
    event_delta_destroy(delta);
}

static void texts_are_cleaned(void **state)
{
    (void)state;
    struct event_delta *delta = event_delta_create(alloc_heap());
    struct event event;
    assert_int_equal(
        read_one(delta, "{\"type\":\"note\",\"text\":\"\\u001b[0m\\u202e\"}", &event, NULL), ST_OK);
    assert_string_equal(event.u.note.text, "\\x1b[0m\\xe2\\x80\\xae");
    assert_int_equal(read_one(delta, "{\"type\":\"note\",\"of\":[1,0]}", &event, NULL), ST_OK);
    assert_string_equal(event.u.note.text, "\\x1b[0m\\xe2\\x80\\xae");
    event_delta_destroy(delta);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_that_make_no_sense_are_refused),
        cmocka_unit_test(a_run_names_only_kinds_of_its_type),
        cmocka_unit_test(a_run_of_a_kind_that_the_limits_cut_in_half_is_read),
        cmocka_unit_test(a_newer_programs_event_is_passed_over_and_counts),
        cmocka_unit_test(sums_wrap_and_never_trap),
        cmocka_unit_test(texts_are_cleaned),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
