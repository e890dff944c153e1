/*
 * test_tail_record.c - the record of a deleted origin's tail in its mirror's metadata.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/tail_record.h"

static void it_is_read_back_and_leaves_the_config_alone(void **state)
{
    (void)state;
    const struct tail_record record = {.after_seq = 10,
                                       .lost_at_least = 3,
                                       .origin_created_ns = INT64_C(1790000000123000000),
                                       .has_gates = true,
                                       .mirrored_first = 11,
                                       .mirrored_last = 12};
    struct tail_record read;
    struct strbuf config;
    strbuf_init(&config, alloc_heap());
    assert_int_equal(tail_record_store(&record,
                                       json_span_text("{\"x\":1e3,\"metadata\":{\"a\":\"b\"}}"),
                                       &config, NULL),
                     ST_OK);
    assert_non_null(strstr(config.text, "{\"x\":1e3,\"metadata\":{\"a\":\"b\",\"farshore.tail\""));
    assert_true(tail_record_read(json_span_buf(&config), &read));
    assert_true(read.after_seq == 10 && read.origin_created_ns == record.origin_created_ns);
    assert_true(tail_record_awaits_import(&read) && !read.is_reconciled);
    assert_int_equal(tail_record_missing(&read), 1);
    strbuf_destroy(&config);
}

static void a_missing_or_malformed_record_is_none(void **state)
{
    static const char *const configs[] = {
        NULL,
        "{}",
        "{\"metadata\":{\"farshore.tail\":\"{}\"}}",
        "{\"metadata\":{\"farshore.tail\":\"{\\\"after_seq\\\":\\\"1\\\"}\"}}",
        "{\"metadata\":{\"farshore.tail\":\"{\\\"after_seq\\\":18446744073709551615}\"}}",
        "{\"metadata\":{\"farshore.tail\":\"{\\\"after_seq\\\":1\"}}"};
    (void)state;
    for (size_t i = 0; i < sizeof(configs) / sizeof(configs[0]); i++) {
        struct tail_record record = {.after_seq = 1};
        assert_false(tail_record_read(json_span_text(configs[i]), &record));
        assert_int_equal(record.after_seq, 0);
    }
}

static void missing_are_the_known_sequences_that_nothing_covered(void **state)
{
    (void)state;
    struct tail_record record = {.after_seq = 10, .lost_at_least = 5};
    assert_int_equal(tail_record_missing(&record), 5);
    record.mirrored_first = 18; /* a full tail mirror proves that 11 to 17 existed */
    record.mirrored_last = 20;
    assert_int_equal(tail_record_missing(&record), 7);
    record.imported_seq = 12;
    assert_int_equal(tail_record_missing(&record), 5);
    assert_true(tail_record_covers(&record, 12) && tail_record_covers(&record, 18));
    assert_false(tail_record_covers(&record, 13) || tail_record_covers(&record, 21));
    record.imported_seq = 19;
    assert_int_equal(tail_record_missing(&record), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_read_back_and_leaves_the_config_alone),
        cmocka_unit_test(a_missing_or_malformed_record_is_none),
        cmocka_unit_test(missing_are_the_known_sequences_that_nothing_covered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
