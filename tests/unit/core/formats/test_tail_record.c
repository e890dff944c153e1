/*
 * test_tail_record.c - the record of a deleted origin's tail in its mirror's metadata.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/formats/tail_record.h"

static void it_is_read_back_and_leaves_the_config_alone(void **state)
{
    (void)state;
    const struct tail_record record = {.after_seq = 10,
                                       .lost_at_least = 3,
                                       .origin_created_ns = INT64_C(1790000000123000000),
                                       .has_gates = true,
                                       .mirrored_first = 11,
                                       .copies_from = 30,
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
    assert_int_equal(read.copies_from, 30);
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

/* As a later run reads it. */
static struct tail_record stored(const struct tail_record *record)
{
    struct tail_record read;
    struct strbuf config;
    strbuf_init(&config, alloc_heap());
    assert_int_equal(tail_record_store(record, json_span_text("{}"), &config, NULL), ST_OK);
    assert_true(tail_record_read(json_span_buf(&config), &read));
    strbuf_destroy(&config);
    return read;
}

static void a_gap_is_missing_until_another_source_has_it(void **state)
{
    const struct tail_gaps first = {{{1, 20, false}, {31, 40, true}}, 2, false};
    const struct tail_gaps second = {{{11, 14, false}}, 1, false};
    struct tail_record record = {.after_seq = 10, .is_imported = true};
    (void)state;
    tail_record_add_import(&record, 50, &first);
    record = stored(&record);
    assert_true(tail_record_missing(&record) == 10 && tail_record_unknown(&record) == 10);
    assert_true(tail_record_covers(&record, 21) && !tail_record_covers(&record, 31));
    tail_record_add_import(&record, 35, &second);
    assert_true(tail_record_missing(&record) == 4 && tail_record_unknown(&record) == 5);
    tail_record_add_mirrored(&record, 13, 50);
    assert_true(tail_record_missing(&record) == 2 && tail_record_unknown(&record) == 0);
    assert_int_equal(tail_record_state(&record), TAIL_SHORT);
    tail_record_add_import(&record, 12, NULL);
    assert_int_equal(tail_record_state(&record), TAIL_WHOLE);
}

static void too_many_gaps_become_unknown_and_none_is_dropped(void **state)
{
    struct tail_gaps gaps = {0};
    struct tail_record record = {0};
    (void)state;
    for (uint64_t seq = 2; seq <= 40; seq += 2) {
        tail_gaps_add(&gaps, (struct tail_gap){seq, seq, false});
    }
    tail_record_add_import(&record, 41, &gaps);
    for (uint64_t seq = 2; seq <= 40; seq += 2) {
        assert_false(tail_record_covers(&record, seq));
    }
    assert_true(tail_record_missing(&record) < 20 && tail_record_unknown(&record) > 0);
}

static uint64_t read_in_a_run(struct tail_record *record, const char *folders)
{
    uint64_t count = tail_record_add_replicas(record, json_span_text(folders));
    *record = stored(record);
    return count;
}

static void replicas_of_different_runs_add_up_once_each(void **state)
{
    struct tail_record record = {.has_gates = true};
    (void)state;
    assert_int_equal(read_in_a_run(&record, "[]"), 0);
    assert_int_equal(read_in_a_run(&record, "[{\"id\":2,\"replicas\":3}]"), 1);
    assert_int_equal(
        read_in_a_run(&record, "[{\"id\":2,\"server\":\"a\"},{\"id\":4,\"server\":\"b\"}]"), 2);
    assert_int_equal(read_in_a_run(&record, "[{},{\"server\":\"c\",\"incomplete\":true}]"), 2);
    assert_true(tail_record_has_server(&record, "a") && !tail_record_has_server(&record, "c"));
    assert_int_equal(tail_record_state(&record), TAIL_AWAITS_FOLDERS);
    assert_int_equal(read_in_a_run(&record, "[{\"id\":6}]"), 3);
    assert_int_equal(tail_record_state(&record), TAIL_WHOLE);
}

static void only_a_record_that_is_not_whole_outlives_the_failback(void **state)
{
    (void)state;
    for (int has_gates = 0; has_gates < 2; has_gates++) {
        struct tail_record record = {.has_gates = has_gates};
        struct strbuf config, closed;
        strbuf_init(&config, alloc_heap());
        strbuf_init(&closed, alloc_heap());
        assert_int_equal(tail_record_store(&record, json_span_text("{}"), &config, NULL), ST_OK);
        assert_int_equal(tail_record_close(json_span_buf(&config), &closed, NULL), ST_OK);
        assert_false(tail_record_read(json_span_buf(&closed), &record));
        assert_int_equal(tail_record_read_any(json_span_buf(&closed), &record), has_gates);
        assert_int_equal(record.is_late, has_gates);
        strbuf_destroy(&config);
        strbuf_destroy(&closed);
    }
}

static void only_a_source_that_saw_the_end_closes_an_open_tail(void **state)
{
    const struct tail_gaps open = {.is_open = true}, closed = {0};
    struct tail_record record = {.after_seq = 10, .is_imported = true}, again;
    struct strbuf text;
    (void)state;
    strbuf_init(&text, alloc_heap());
    tail_record_add_import(&record, 50, &open);
    tail_record_add_import(&record, 51, &open);
    tail_record_put(&record, &text);
    assert_true(tail_record_parse(json_span_buf(&text), &again));
    assert_int_equal(tail_record_state(&again), TAIL_SHORT);
    tail_record_add_mirrored(&again, 11, 90);
    assert_int_equal(tail_record_state(&again), TAIL_WHOLE);
    tail_record_add_import(&record, 90, &closed);
    tail_record_add_import(&record, 50, &open);
    assert_int_equal(tail_record_state(&record), TAIL_WHOLE);
    strbuf_destroy(&text);
}

static void a_drain_covers_the_folders_that_end_where_it_did(void **state)
{
    struct tail_record record = {.after_seq = 10,
                                 .origin_created_ns = INT64_C(1790000000123000000),
                                 .has_earlier = true,
                                 .is_imported = true,
                                 .imported_seq = 15};
    (void)state;
    record = stored(&record);
    assert_false(tail_record_has_folder(&record, "a", 2, 15));
    record.is_drained = true;
    record = stored(&record);
    assert_true(tail_record_has_folder(&record, "a", 2, 15));
    assert_false(tail_record_has_folder(&record, "a", 2, 16));
    record.has_earlier = false;
    assert_false(tail_record_has_folder(&record, "a", 2, 15));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_read_back_and_leaves_the_config_alone),
        cmocka_unit_test(a_missing_or_malformed_record_is_none),
        cmocka_unit_test(missing_are_the_known_sequences_that_nothing_covered),
        cmocka_unit_test(a_gap_is_missing_until_another_source_has_it),
        cmocka_unit_test(only_a_source_that_saw_the_end_closes_an_open_tail),
        cmocka_unit_test(a_drain_covers_the_folders_that_end_where_it_did),
        cmocka_unit_test(too_many_gaps_become_unknown_and_none_is_dropped),
        cmocka_unit_test(replicas_of_different_runs_add_up_once_each),
        cmocka_unit_test(only_a_record_that_is_not_whole_outlives_the_failback),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
