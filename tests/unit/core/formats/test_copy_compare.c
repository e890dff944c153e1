/*
 * test_copy_compare.c - what counts as a difference between a stream and its copy.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/formats/copy_compare.h"

#define CONFIG(members) json_span_text("{\"retention\":\"limits\"" members "}")
#define INFO(config, created, last, peers, state)                                                  \
    json_span_text(                                                                                \
        "{\"config\":{\"num_replicas\":2," config "},\"created\":\"2026-01-0" created              \
        "T00:00:00Z\",\"cluster\":{\"name\":\"a\",\"leader\":\"n1\",\"replicas\":[" peers          \
        "]},\"state\":{\"messages\":1,\"first_seq\":1,\"last_seq\":" last                          \
        ",\"first_ts\":\"2026-01-03T00:00:00Z\"" state "}}")
#define ORIGIN_OF(retention) "\"name\":\"S\",\"retention\":\"" retention "\""
#define ORIGIN ORIGIN_OF("limits")
#define MIRROR "\"name\":\"M\",\"mirror\":{\"name\":\"S\"}"

static void expect_settings(struct json_span origin, struct json_span mirror, const char *members,
                            bool keeps_more)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    assert_int_equal(copy_compare_settings(origin, mirror, &out, NULL), keeps_more);
    assert_string_equal(out.text, members);
    strbuf_destroy(&out);
}

static void only_a_lower_limit_can_delete(void **state)
{
    (void)state;
    expect_settings(CONFIG(",\"max_msgs\":-1"), CONFIG(",\"max_msgs\":0"), "", false);
    expect_settings(CONFIG(",\"max_msgs\":5"), CONFIG(""), "{\"max_msgs\":5}", true);
    expect_settings(CONFIG(",\"max_msgs\":5"), CONFIG(",\"max_msgs\":4"), "{\"max_msgs\":5}",
                    false);
    expect_settings(CONFIG(",\"discard\":\"new\""), CONFIG(",\"max_age\":9,\"max_bytes\":4"),
                    "{\"max_age\":0,\"max_bytes\":-1,\"discard\":\"new\"}", false);
    expect_settings(CONFIG(",\"name\":\"OBJ_A\",\"max_bytes\":9"), CONFIG(""), "", false);
    expect_settings(CONFIG(",\"storage\":\"memory\",\"max_bytes\":9"), CONFIG(""), "", false);
    expect_settings(CONFIG(""), CONFIG(",\"allow_rollup_hdrs\":true"), "", false);
}

static void an_update_keeps_all_other_members(void **state)
{
    (void)state;
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    assert_true(
        copy_apply_settings(json_span_text("{\"max_age\":0,\"duplicate_window\":9,\"x\":1e3}"),
                            json_span_text("{\"max_age\":5}"), &out));
    assert_string_equal(out.text, "{\"max_age\":5,\"duplicate_window\":5,\"x\":1e3}");
    strbuf_destroy(&out);
}

static void lag_and_limits_are_no_excess(void **state)
{
    (void)state;
    const struct copy_state origin = {.msgs = 90, .first_seq = 11, .last_seq = 100, .at_ns = 1000};
    const struct copy_state behind = {.msgs = 95, .first_seq = 1, .last_seq = 95};
    const struct copy_state later = {.msgs = 120, .first_seq = 1, .last_seq = 120, .first_ns = 500};
    assert_int_equal(copy_count_excess(CONFIG(""), &origin, &behind, false), 5);
    assert_int_equal(copy_count_excess(CONFIG(""), &origin, &later, false), 10);
    assert_int_equal(copy_count_excess(CONFIG(",\"max_msgs\":90"), &origin, &behind, true), 0);
    assert_int_equal(
        copy_count_excess(CONFIG(",\"max_msgs_per_subject\":1"), &origin, &later, false), 0);
    assert_int_equal(copy_count_excess(CONFIG(",\"max_age\":400"), &origin, &later, true), 0);
    assert_int_equal(copy_count_excess(CONFIG(",\"max_age\":600"), &origin, &later, true), 10);
    assert_false(
        copy_is_comparable(json_span_text("{\"retention\":\"workqueue\"}"), CONFIG("," MIRROR)));
    assert_true(copy_is_comparable(CONFIG(""), CONFIG("," MIRROR)));
}

static void a_doubtful_origin_is_an_obstacle(void **state)
{
    (void)state;
    const struct json_span origin = INFO(ORIGIN, "1", "9", "{}", ""),
                           mirror = INFO(MIRROR, "2", "9", "{}", "");
    const struct {
        struct json_span origin, mirror;
        const char *part;
    } cases[] = {
        {INFO(ORIGIN, "4", "8", "{}", ""), mirror, "recreated"},
        {INFO(ORIGIN, "1", "8", "{}", ""), mirror, "rolled back"},
        {INFO(ORIGIN, "1", "9", "{\"offline\":true}", ""), mirror, "lacks a leader or a replica"},
        {INFO(ORIGIN, "1", "9", "{},{}", ""), mirror, "moving"},
        {INFO(ORIGIN ",\"placement\":{\"cluster\":\"b\"}", "1", "9", "{}", ""), mirror, "moving"},
        {INFO(ORIGIN ",\"subjects\":[\"_FENCED.S.>\"]", "1", "9", "{}", ""), mirror, "fenced"},
        {INFO(ORIGIN, "1", "9", "{}", ",\"lost\":{}"), mirror, "disk"},
        {origin, INFO("\"name\":\"M\"", "2", "9", "{}", ""), "no longer a mirror"},
        {INFO(ORIGIN_OF("workqueue"), "1", "9", "{}", ""), mirror, "work queue"},
        {INFO(ORIGIN_OF("interest"), "1", "9", "{}", ""), mirror, "interest stream"},
        {json_span_text("{}"), mirror, "did not report"},
    };
    assert_null(copy_find_obstacle(origin, mirror));
    assert_null(
        copy_find_obstacle(INFO(ORIGIN, "4", "9", "{}", ""), INFO(MIRROR, "5", "9", "{}", "")));
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *found = copy_find_obstacle(cases[i].origin, cases[i].mirror);
        assert_true(found != NULL && strstr(found, cases[i].part) != NULL);
    }
}

/* A STREAM.INFO of a single server in that domain. */
#define INFO_IN(domain, members)                                                                   \
    json_span_text("{\"domain\":\"" domain "\",\"config\":{" ORIGIN members                        \
                   "},\"created\":\"2026-01-01T00:00:00Z\",\"cluster\":{\"leader\":\"n1\"},"       \
                   "\"state\":{\"messages\":0,\"first_seq\":0,\"last_seq\":0}}")
#define MIRROR_OF(api) ",\"mirror\":{\"name\":\"S\",\"external\":{\"api\":\"" api "\"}}"

static void a_stream_of_the_same_name_in_another_domain_is_not_the_origin(void **state)
{
    (void)state;
    const struct json_span origin = INFO_IN("A", ""), mirror = INFO_IN("B", MIRROR_OF("$JS.A.API"));
    const struct {
        struct json_span origin, mirror;
        const char *part;
    } cases[] = {
        {INFO_IN("C", ""), mirror, "another JetStream domain"},
        {INFO_IN("B", ""), mirror, "another JetStream domain"},
        {mirror, mirror, "another JetStream domain"},
        {origin, INFO_IN("B", ",\"mirror\":{\"name\":\"S\"}"), "another JetStream domain"},
        {origin, INFO_IN("A", MIRROR_OF("$JS.A.API")), "another JetStream domain"},
        {origin, INFO_IN("B", MIRROR_OF("imported.API")), "or account"},
        {origin, INFO_IN("B", ""), "no longer a mirror"},
        {origin, origin, "no longer a mirror"},
        {INFO_IN("A", MIRROR_OF("$JS.B.API")), mirror, "a mirror itself"},
    };
    assert_true(copy_is_comparable(CONFIG(""), CONFIG(MIRROR_OF("$JS.A.API"))));
    assert_null(copy_find_obstacle(origin, mirror));
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *found = copy_find_obstacle(cases[i].origin, cases[i].mirror);
        assert_true(found != NULL && strstr(found, cases[i].part) != NULL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_lower_limit_can_delete),
        cmocka_unit_test(an_update_keeps_all_other_members),
        cmocka_unit_test(lag_and_limits_are_no_excess),
        cmocka_unit_test(a_doubtful_origin_is_an_obstacle),
        cmocka_unit_test(a_stream_of_the_same_name_in_another_domain_is_not_the_origin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
