/*
 * test_plan_config_file.c - what a --stream-config file may contain.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/plan/plan_origin.h"

#define REST "\"retention\":\"limits\",\"storage\":\"file\",\"num_replicas\":3"

#define WITH(members) "{\"name\":\"A\",\"subjects\":[\"a\"]," REST "," members "}"

static struct plan_config_parts parts;

static int end(void **state)
{
    (void)state;
    strbuf_destroy(&parts.stream);
    strbuf_destroy(&parts.raw);
    strbuf_destroy(&parts.cluster);
    strbuf_destroy(&parts.servers);
    return 0;
}

static enum fs_status parse(const char *text, struct err *err)
{
    strbuf_init(&parts.stream, alloc_heap());
    strbuf_init(&parts.raw, alloc_heap());
    strbuf_init(&parts.cluster, alloc_heap());
    strbuf_init(&parts.servers, alloc_heap());
    return plan_parse_config_file(text, strlen(text), &parts, err);
}

static void stream_info_keeps_every_token(void **state)
{
    (void)state;
    assert_int_equal(
        parse(
            "{\n \"config\": {\n\t\"name\": \"R\\u0026D\", \"subjects\": [ \"a.\\u003e\" "
            "],\r\n" REST
            ", \"description\": \"a \\\" b\\\\\", \"max_bytes\": 9223372036854775807, \"new\": 1e3,"
            " \"metadata\": {\"_nats.ver\": \"2.12.15\"}},\n \"cluster\": {\"name\": \"east\","
            " \"leader\": \"e1\", \"replicas\": [{\"name\": \"e2\"}]}}\n",
            NULL),
        ST_OK);
    assert_string_equal(parts.stream.text, "R&D");
    assert_string_equal(parts.raw.text,
                        "{\"name\":\"R\\u0026D\",\"subjects\":[\"a.\\u003e\"]," REST
                        ",\"description\":\"a \\\" b\\\\\",\"max_bytes\":9223372036854775807,"
                        "\"new\":1e3}");
    assert_string_equal(parts.cluster.text, "east");
    assert_string_equal(parts.servers.text, "[\"e1\",\"e2\"]");
}

static void a_bare_config_is_accepted(void **state)
{
    static const char config[] = "{\"name\":\"A\",\"subjects\":[\"a\"]," REST "}";
    (void)state;
    assert_int_equal(parse(config, NULL), ST_OK);
    assert_string_equal(parts.raw.text, config);
    assert_int_equal(parts.cluster.length, 0);
}

/* The server decodes an escape to the same text, and a plan can print it. */
static void invisible_characters_are_escaped(void **state)
{
    (void)state;
    assert_int_equal(
        parse(WITH("\"description\":\"é\u200c\u200d\\\\\xc2\x9b\x7f\U000e0067\""), NULL), ST_OK);
    assert_string_equal(
        parts.raw.text,
        WITH("\"description\":\"é\\u200c\\u200d\\\\\\u009b\\u007f\\udb40\\udc67\""));
}

static void the_limits_of_each_type_and_null_are_accepted(void **state)
{
    static const char config[] =
        WITH("\"first_seq\":18446744073709551615,\"max_msg_size\":2147483647,\"max_msgs\":-1,"
             "\"discard\":\"New\",\"max_age\":null,\"placement\":null,\"sources\":[{\"opt_start_"
             "seq\":0}],"
             "\"metadata\":{\"max_age\":\"1.5\"}");
    (void)state;
    assert_int_equal(parse(config, NULL), ST_OK);
    assert_string_equal(parts.raw.text, config);
}

static void anything_else_is_refused_with_a_reason(void **state)
{
    static const char *const cases[][2] = {
        {"", "not one JSON object"},
        {"{\n\"a\": 1,\n}\n\n", "not one JSON object (line 3)"},
        {"{} {}", "not one JSON object"},
        {"{\"error\":{\"code\":404}}", "names no stream"},
        {"{\"config\":7}", "names no stream"},
        {"{\"name\":\"M\",\"mirror\":{\"name\":\"A\"}," REST "}", "of a mirror"},
        {"{\"name\":\"A\",\"subjects\":[]," REST "}", "subjects"},
        {"{\"name\":\"A\",\"subjects\":[\"a\",1]," REST "}", "subjects"},
        {"{\"name\":\"A\",\"subjects\":[\"_FENCED.A.>\"]," REST "}", "fenced"},
        {"{\"name\":\"A\",\"subjects\":[\"a\"]}", "the whole config"},
        {WITH("\"description\":\"caf\xe9\""), "not UTF-8"},
        {WITH("\"max_msgs\":-1.0"), "\"max_msgs\" must be a whole number"},
        {WITH("\"max_bytes\":\"-1\""), "\"max_bytes\" must be a whole number"},
        {WITH("\"max_age\":1e9"), "\"max_age\" must be a whole number"},
        {WITH("\"max_age\":9223372036854775808"), "\"max_age\" must be a whole number"},
        {WITH("\"max_msg_size\":2147483648"), "\"max_msg_size\" must be a whole number"},
        {WITH("\"first_seq\":-1"), "\"first_seq\" must be a whole number"},
        {WITH("\"consumer_limits\":{\"max_ack_pending\":1.5}"), "\"max_ack_pending\" must be"},
        {WITH("\"sources\":[{\"name\":\"B\"},{\"opt_start_seq\":\"7\"}]"), "\"opt_start_seq\""},
        {WITH("\"sealed\":\"false\""), "\"sealed\" must be true or false"},
        {WITH("\"discard\":\"old \""), "\"discard\" must be old or new"},
        {"{\"name\":\"A\",\"subjects\":[\"a\"],\"retention\":\"Limits\",\"storage\":\"file\","
         "\"num_replicas\":3}",
         "\"retention\" must be limits"},
        {WITH("\"description\":7"), "\"description\" must be a string"},
        {WITH("\"placement\":{\"tags\":\"ssd\"}"), "\"tags\" must be a list"},
        {WITH("\"metadata\":{\"tier\":1}"), "\"metadata\" must be an object of strings"},
        {"{\"name\":\"A\",\"subjects\":[\"a\"],\"subjects\":[\"b\"]," REST "}", "duplicate key"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct err err = {0};
        if (parse(cases[i][0], &err) != ST_INVALID || strstr(err.text, cases[i][1]) == NULL) {
            fail_msg("%s: \"%s\"", cases[i][0], err.text);
        }
        (void)end(state);
    }
}

static void the_nesting_limit_is_named_only_beyond_it(void **state)
{
    for (size_t depth = 64; depth <= 65; depth++) {
        struct err err = {0};
        char text[80] = "{\"a\":";
        memset(text + strlen(text), '[', depth - 1);
        assert_int_equal(parse(text, &err), ST_INVALID);
        assert_non_null(
            strstr(err.text, depth == 64 ? "not one JSON object" : "limit of 64 levels"));
        (void)end(state);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_nesting_limit_is_named_only_beyond_it),
        cmocka_unit_test_teardown(stream_info_keeps_every_token, end),
        cmocka_unit_test_teardown(a_bare_config_is_accepted, end),
        cmocka_unit_test_teardown(invisible_characters_are_escaped, end),
        cmocka_unit_test_teardown(the_limits_of_each_type_and_null_are_accepted, end),
        cmocka_unit_test(anything_else_is_refused_with_a_reason),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
