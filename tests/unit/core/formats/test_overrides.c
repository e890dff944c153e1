/*
 * test_overrides.c - which of a run's values in a stream's config are reverted, and when.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/formats/overrides.h"
#include "farshore/core/util/edit.h"

#define SOURCE(more) "[{\"name\":\"A\"" more "}]"
#define START(seq) ",\"opt_start_seq\":" #seq
#define LINK(more) HOLDS(1, 9) ",\"sources\":" SOURCE("," more)
#define HOLDS(messages, bytes)                                                                     \
    "\"state\":{\"first_seq\":1,\"last_seq\":9,\"messages\":" #messages ",\"bytes\":" #bytes "}"

static struct strbuf config, before;
static struct overrides_review review;

static void owner_sets(const char *field, const char *value)
{
    strbuf_reset(&before);
    strbuf_put(&before, config.text);
    strbuf_reset(&config);
    assert_int_equal(
        edit_object(before.text, before.length, &(struct edit){field, value}, 1, &config, NULL),
        ST_OK);
}

static void run_sets(const char *field, const char *value)
{
    owner_sets(field, value);
    overrides_record_starts(json_get(json_span_buf(&before), "sources"), &config);
    overrides_record_limits(json_span_buf(&before), &config);
}

/* The obsolete overrides, if the leader reports these members beside the config. */
static const char *obsolete_with(const char *members)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    STRBUF_PUT(&text, "{\"config\":", config.text, ",", members, "}");
    const struct stream_info info = stream_info_of(json_span_buf(&text));
    if (review.config.alloc != NULL) {
        overrides_review_end(&review);
    }
    assert_true(overrides_review(&info, alloc_heap(), &review));
    strbuf_destroy(&text);
    return review.obsolete.text;
}

static int begin(void **state)
{
    (void)state;
    review = (struct overrides_review){0};
    strbuf_init(&before, alloc_heap());
    strbuf_init(&config, alloc_heap());
    strbuf_put(&config, "{\"sources\":" SOURCE("") "}");
    return 0;
}

static int end(void **state)
{
    (void)state;
    overrides_review_end(&review);
    strbuf_destroy(&before);
    strbuf_destroy(&config);
    return 0;
}

static void a_start_stays_until_the_stream_has_a_position_in_the_present_source(void **state)
{
    (void)state;
    run_sets("sources", SOURCE(START(51)));
    assert_string_equal(obsolete_with(LINK("\"active\":5")), "");
    assert_string_equal(obsolete_with(LINK("\"seq\":49,\"active\":5")), "");
    assert_string_equal(obsolete_with(LINK("\"seq\":50,\"active\":-1")), "");
    assert_string_equal(obsolete_with(LINK("\"seq\":50,\"active\":5,\"error\":{}")), "");
    assert_string_equal(obsolete_with(LINK("\"seq\":99,\"filter_subject\":\"other\"")), "");
    assert_string_equal(
        obsolete_with(HOLDS(0, 0) ",\"sources\":" SOURCE(",\"seq\":50,\"active\":5")), "");
    assert_string_equal(review.config.text, config.text);
    assert_string_not_equal(obsolete_with(LINK("\"seq\":50,\"active\":5")), "");
    assert_string_equal(obsolete_with(LINK("\"seq\":51")), "opt_start_seq 51 of the source A");
    assert_string_equal(review.config.text, "{\"sources\":" SOURCE("") "}");
}

static void the_owners_start_returns_after_a_pause_and_two_runs(void **state)
{
    (void)state;
    owner_sets("sources", SOURCE(",\"opt_start_time\":\"2026-01-01T00:00:00Z\""));
    run_sets("sources", "[{\"name\":\"FARSHORE_PAUSED_A\"" START(51) "}]");
    run_sets("sources", SOURCE(START(51)));
    run_sets("sources", SOURCE(START(71)));
    (void)obsolete_with(LINK("\"seq\":71"));
    assert_string_equal(review.config.text,
                        "{\"sources\":" SOURCE(",\"opt_start_time\":\"2026-01-01T00:00:00Z\"") "}");
}

static void a_start_without_a_matching_record_is_only_named(void **state)
{
    (void)state;
    owner_sets("sources", SOURCE(START(7)));
    assert_string_equal(obsolete_with(LINK("\"seq\":99")), "");
    assert_string_equal(review.unrecorded.text, "opt_start_seq 7 of the source A");
    run_sets("sources", SOURCE(START(51)));
    owner_sets("sources", SOURCE(START(60)));
    assert_string_equal(obsolete_with(LINK("\"seq\":99")), "the metadata " OVERRIDES_KEY);
    assert_string_equal(review.config.text, "{\"sources\":" SOURCE(START(60)) "}");
}

static void each_limit_returns_when_half_of_it_is_free(void **state)
{
    (void)state;
    owner_sets("sources", NULL);
    owner_sets("max_msgs", "4");
    owner_sets("max_bytes", "100");
    run_sets("max_msgs", "6");
    run_sets("max_bytes", "150");
    assert_string_equal(obsolete_with("\"state\":{}"), "");
    assert_string_equal(obsolete_with(HOLDS(3, 51)), "");
    assert_string_equal(obsolete_with(HOLDS(2, 51)), "max_msgs 6");
    assert_true(overrides_are_recorded(json_span_buf(&review.config)));
    assert_string_equal(obsolete_with(HOLDS(2, 50)), "max_msgs 6, max_bytes 150");
    assert_string_equal(review.config.text, "{\"max_msgs\":4,\"max_bytes\":100}");
}

/* The id of a source is a stored format. */
static void a_stored_record_is_read(void **state)
{
    (void)state;
    owner_sets("sources", SOURCE(START(51)));
    owner_sets("metadata",
               "{\"" OVERRIDES_KEY "\":\"{\\\"12382027655766571940\\\":{\\\"set\\\":51}}\"}");
    assert_string_equal(obsolete_with(LINK("\"seq\":51")), "opt_start_seq 51 of the source A");
}

static void room_returns_to_an_earlier_override_and_not_over_the_owners_change(void **state)
{
    (void)state;
    owner_sets("max_msgs", "4");
    owner_sets("max_bytes", "900");
    run_sets("max_msgs", "6");
    overrides_add_room((struct overrides_room){10, 10, 100}, &config);
    assert_int_equal(stream_config_of_text(config.text).max_msgs, 16);
    assert_int_equal(stream_config_of_text(config.text).max_msgs_per_subject, 0);
    assert_string_equal(obsolete_with(HOLDS(6, 9)), "the higher limits of an interrupted run");
    assert_string_equal(review.needed.text, "max_msgs 6");
    assert_int_equal(stream_config_of_text(review.config.text).max_bytes, 900);
    owner_sets("max_bytes", "2000");
    assert_true(overrides_remove_room(&config));
    assert_int_equal(stream_config_of_text(config.text).max_msgs, 6);
    assert_int_equal(stream_config_of_text(config.text).max_bytes, 2000);
    assert_false(overrides_remove_room(&config));
    assert_string_equal(obsolete_with(HOLDS(1, 9)), "max_msgs 6");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_start_stays_until_the_stream_has_a_position_in_the_present_source),
        TEST(the_owners_start_returns_after_a_pause_and_two_runs),
        TEST(a_start_without_a_matching_record_is_only_named),
        TEST(each_limit_returns_when_half_of_it_is_free),
        TEST(a_stored_record_is_read),
        TEST(room_returns_to_an_earlier_override_and_not_over_the_owners_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
