/*
 * test_closed_mirror.c - a closed mirror gets its own consumer limit back.
 */
#include "support/cmocka_all.h"

#include "farshore/core/formats/closed_mirror.h"

static void expect_round_trip(const char *config, int64_t limit)
{
    struct strbuf once, twice, open;
    strbuf_init(&once, alloc_heap());
    strbuf_init(&twice, alloc_heap());
    strbuf_init(&open, alloc_heap());
    assert_false(mirror_is_closed(json_span_text(config)));
    assert_int_equal(closed_put(json_span_text(config), &once, NULL), ST_OK);
    assert_int_equal(closed_put(json_span_buf(&once), &twice, NULL), ST_OK);
    assert_true(mirror_is_closed(json_span_buf(&twice)));
    assert_int_equal(json_u64(json_span_buf(&twice), "max_consumers"), 1);
    assert_int_equal(closed_read_limit(json_span_buf(&twice)), limit);
    assert_int_equal(closed_undo(json_span_buf(&twice), &open, NULL), ST_OK);
    assert_string_equal(open.text, config);
    strbuf_destroy(&open);
    strbuf_destroy(&twice);
    strbuf_destroy(&once);
}

static void the_limit_survives_a_repeated_closing(void **state)
{
    (void)state;
    expect_round_trip("{\"max_consumers\":-1}", 0);
    expect_round_trip("{\"max_consumers\":7,\"metadata\":{\"team\":\"shop\"}}", 7);
}

static void a_limit_that_was_raised_by_hand_stays(void **state)
{
    (void)state;
    const char *config = "{\"max_consumers\":50,\"metadata\":{\"farshore.max_consumers\":\"7\"}}";
    assert_int_equal(closed_read_limit(json_span_text(config)), 50);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_limit_survives_a_repeated_closing),
        cmocka_unit_test(a_limit_that_was_raised_by_hand_stays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
