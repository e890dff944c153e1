/*
 * test_promoted.c - the record of a promotion, its config, and the reservation of its subjects.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "farshore/base/array.h"
#include "farshore/core/formats/promoted.h"

static void the_record_is_read_back(void **state)
{
    (void)state;
    const struct promoted record = {"east", "A\"&B", 179, INT64_C(1790000000123456789), true};
    struct promoted read;
    struct strbuf config;
    strbuf_init(&config, alloc_heap());
    strbuf_put(&config, "{\"metadata\":{\"a\":\"b\",\"" PROMOTED_KEY "\":");
    promoted_put_value(&record, &config);
    strbuf_put(&config, "}}");
    assert_true(promoted_read(json_span_buf(&config), &read));
    assert_string_equal(read.from, "east");
    assert_string_equal(read.origin, "A\"&B");
    assert_int_equal(read.seq, 179);
    assert_int_equal(read.at_ns, record.at_ns);
    assert_true(read.is_at_least);
    strbuf_destroy(&config);
}

static bool is_read(const char *record)
{
    struct promoted read;
    struct strbuf config;
    strbuf_init(&config, alloc_heap());
    strbuf_put(&config, "{\"metadata\":{\"" PROMOTED_KEY "\":");
    strbuf_put_json(&config, record);
    strbuf_put(&config, "}}");
    bool is_good = promoted_read(json_span_buf(&config), &read);
    assert_true(is_good || (read.from[0] == '\0' && read.seq == 0));
    strbuf_destroy(&config);
    return is_good;
}

static void a_malformed_record_is_no_record(void **state)
{
    (void)state;
    static const char *const bad[] = {
        "",
        "{\"from\":\"east\",\"origin\":\"A\",\"seq\":1,\"at\":1",
        "{\"from\":\"\",\"origin\":\"A\",\"seq\":1,\"at\":1}",
        "{\"from\":\"east\",\"seq\":1,\"at\":1}",
        "{\"from\":\"east\",\"origin\":\"A\",\"at\":1}",
        "{\"from\":\"east\",\"origin\":\"A\",\"seq\":-1,\"at\":1}",
        "{\"from\":\"east\",\"origin\":\"A\",\"seq\":18446744073709551615,\"at\":1}",
        "{\"from\":\"east\",\"origin\":\"A\",\"seq\":1,\"at\":-1}",
    };
    struct promoted read;
    assert_true(is_read("{\"from\":\"east\",\"origin\":\"A\",\"seq\":0,\"at\":0,\"later\":[]}"));
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        assert_false(is_read(bad[i]));
    }
    assert_false(promoted_read(json_span_text("{}"), &read));
    assert_false(promoted_read(json_span_text(NULL), &read));
}

static void a_note_is_not_about_a_later_stream_of_that_name(void **state)
{
    (void)state;
    struct json_span notes = json_span_text(
        "{\"metadata\":{\"promoted.A\":\"{\\\"from\\\":\\\"east\\\",\\\"origin\\\":\\\"A\\\","
        "\\\"seq\\\":7,\\\"at\\\":60000000000}\"}}");
    struct promoted read;
    assert_true(promoted_find(
        notes, json_span_text("{\"config\":{\"name\":\"A\"},\"created\":\"1970-01-01T00:00:59Z\"}"),
        &read));
    assert_int_equal(read.seq, 7);
    assert_false(promoted_find(
        notes, json_span_text("{\"config\":{\"name\":\"A\"},\"created\":\"1970-01-01T00:01:05Z\"}"),
        &read));
}

static void check_fit(const char *owners, const char *wanted)
{
    static const char info[] =
        "{\"ts\":\"1970-01-01T00:01:00Z\",\"config\":{\"max_msgs\":-1,\"max_bytes\":900},\"state\":"
        "{\"messages\":5,\"bytes\":500,\"num_subjects\":4,\"first_ts\":\"1970-01-01T00:00:59Z\"}}";
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    assert_int_equal(promoted_fit(json_span_text(owners), json_span_text(info), &out, NULL), ST_OK);
    assert_string_equal(out.text, wanted != NULL ? wanted : owners);
    strbuf_destroy(&out);
}

static void a_promotion_lowers_no_limit_that_would_remove_a_message(void **state)
{
    (void)state;
    check_fit(
        "{\"max_msgs\":5,\"max_bytes\":500,\"max_msgs_per_subject\":2,\"max_age\":1000000000}",
        NULL);
    check_fit("{\"max_msgs\":4,\"max_bytes\":499,\"max_msgs_per_subject\":1,\"max_age\":999999999}",
              "{\"max_bytes\":900}");
}

static void a_limit_that_stayed_the_mirrors_is_named(void **state)
{
    (void)state;
    struct json_span owners = json_span_text("{\"max_bytes\":-1}");
    assert_string_equal(promoted_find_difference(owners, json_span_text("{\"max_bytes\":64}")),
                        "max_bytes");
    assert_null(promoted_find_difference(owners, json_span_text("{}")));
}

static void check_reservation(const char *subjects, const char *wanted)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    assert_int_equal(pair_put_reservation(json_span_text(subjects), &out), wanted[0] != '\0');
    assert_string_equal(out.text, wanted);
    strbuf_destroy(&out);
}

static void a_reservation_avoids_the_subjects_that_applications_use(void **state)
{
    (void)state;
    check_reservation("[\"a\",\"b.*.c.\\u003e\",\"d\"]", "b.farshore-reserved.c.farshore-reserved");
    check_reservation("[\"a\"]", "a");
    check_reservation("[\"_FENCED.A.>\"]", "");
    check_reservation("[\">\"]", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_record_is_read_back),
        cmocka_unit_test(a_malformed_record_is_no_record),
        cmocka_unit_test(a_note_is_not_about_a_later_stream_of_that_name),
        cmocka_unit_test(a_promotion_lowers_no_limit_that_would_remove_a_message),
        cmocka_unit_test(a_limit_that_stayed_the_mirrors_is_named),
        cmocka_unit_test(a_reservation_avoids_the_subjects_that_applications_use),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
