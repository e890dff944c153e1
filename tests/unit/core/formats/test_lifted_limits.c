/*
 * test_lifted_limits.c - a config loses every limit that deletes messages, and gets them back.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/formats/lifted_limits.h"

#define LIMITED                                                                                    \
    "{\"description\":\"a; \\\"b\\\"\",\"retention\":\"interest\",\"max_msgs\":20,"                \
    "\"max_bytes\":9223372036854775807,\"max_age\":5,\"max_msgs_per_subject\":1,"                  \
    "\"future\":[1e3],\"discard_new_per_subject\":true}"

static struct strbuf lifted, restored;

static int begin(void **state)
{
    (void)state;
    strbuf_init(&lifted, alloc_heap());
    strbuf_init(&restored, alloc_heap());
    return 0;
}

static int end(void **state)
{
    (void)state;
    strbuf_destroy(&lifted);
    strbuf_destroy(&restored);
    return 0;
}

static const char *lift(const char *config, unsigned except)
{
    strbuf_reset(&lifted);
    assert_int_equal(lifted_put(json_span_text(config), 7, except, &lifted, NULL), ST_OK);
    return lifted.text;
}

static const char *restore(const char *config, unsigned except)
{
    strbuf_reset(&restored);
    return lifted_restore(json_span_text(config), except, &restored).text;
}

static void every_limit_is_lifted_and_restored(void **state)
{
    (void)state;
    assert_string_equal(
        lift(LIMITED, 0),
        "{\"description\":\"farshore lifted the limits: at=7 max_msgs=20 "
        "max_bytes=9223372036854775807 max_age=5 max_msgs_per_subject=1 discard_new_per_subject=1 "
        "retention=1; a; \\\"b\\\"\",\"retention\":\"limits\",\"max_msgs\":-1,\"max_bytes\":-1,"
        "\"max_age\":0,\"max_msgs_per_subject\":-1,\"future\":[1e3]}");
    assert_string_equal(restore(lifted.text, 0), LIMITED);
    assert_string_equal(restore(lift("{\"max_msgs\":3}", 0), 0), "{\"max_msgs\":3}");
}

static void a_config_is_lifted_only_once_and_only_if_it_has_limits(void **state)
{
    static const char unlimited[] = "{\"retention\":\"workqueue\",\"max_msgs\":-1,\"max_age\":0}";
    static const char noted[] =
        "{\"max_bytes\":9,\"description\":\"farshore lifted the limits: at=1 max_msgs=3; \"}";
    (void)state;
    assert_string_equal(lift(unlimited, 0), unlimited);
    assert_string_equal(lift(noted, 0), noted);
}

static void excepted_limits_stay_as_they_are(void **state)
{
    (void)state;
    assert_non_null(strstr(lift(LIMITED, LIFTED_BIT(LIFTED_BYTES)), "\"max_bytes\":9223"));
    struct json_span config = json_span_text(restore(lifted.text, LIFTED_BIT(LIFTED_PER_SUBJECT)));
    assert_int_equal(json_u64(config, "max_msgs"), 20);
    assert_int_equal(json_u64(config, "max_msgs_per_subject"), 0);
    assert_false(json_has(config, "discard_new_per_subject"));
}

static void a_limit_that_was_set_since_is_kept(void **state)
{
    (void)state;
    assert_string_equal(
        restore("{\"max_msgs\":50,\"description\":\"farshore lifted the limits: max_msgs=3; \"}",
                0),
        "{\"max_msgs\":50}");
}

static void a_damaged_note_is_an_ordinary_description(void **state)
{
    static const char *const configs[] = {
        "{\"description\":\"farshore lifted the limits:\"}",
        "{\"description\":\"farshore lifted the limits: max_msgs=3;\"}",
        "{\"description\":\"farshore lifted the limits: max_msgs=-3; \"}",
        "{\"description\":\"farshore lifted the limits:  max_msgs; \"}"};
    (void)state;
    for (size_t i = 0; i < sizeof(configs) / sizeof(configs[0]); i++) {
        assert_ptr_equal(restore(configs[i], 0), configs[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_limit_is_lifted_and_restored),
        cmocka_unit_test(a_config_is_lifted_only_once_and_only_if_it_has_limits),
        cmocka_unit_test(excepted_limits_stay_as_they_are),
        cmocka_unit_test(a_limit_that_was_set_since_is_kept),
        cmocka_unit_test(a_damaged_note_is_an_ordinary_description),
    };
    return cmocka_run_group_tests(tests, begin, end);
}
