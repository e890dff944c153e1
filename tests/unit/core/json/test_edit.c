/*
 * test_edit.c - members of a config changed, and nothing else of it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_decode.h"
#include "support/random.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static struct strbuf out;

static int begin(void **state)
{
    (void)state;
    strbuf_init(&out, alloc_heap());
    return 0;
}

static int end(void **state)
{
    (void)state;
    strbuf_destroy(&out);
    return 0;
}

static const char *edited(const char *raw, const struct edit *edits, size_t count)
{
    struct err err = {0};
    strbuf_reset(&out);
    enum fs_status status = edit_object(raw, strlen(raw), edits, count, &out, &err);
    assert_string_equal(err.text, "");
    assert_int_equal(status, ST_OK);
    return out.text;
}

static void a_member_is_replaced_in_its_place(void **state)
{
    (void)state;
    static const struct edit edits[] = {{"subjects", "[\"_FENCED.A.>\"]"}};
    assert_string_equal(
        edited("{\"name\":\"A\",\"subjects\":[\"a.\\u003e\"],\"max_age\":1}", edits, 1),
        "{\"name\":\"A\",\"subjects\":[\"_FENCED.A.>\"],\"max_age\":1}");
    assert_string_equal(edited(" { \"subjects\" :\t[ ] , \"b\" : 1 }\n", edits, 1),
                        " { \"subjects\" :\t[\"_FENCED.A.>\"] , \"b\" : 1 }\n");
}

static void a_missing_member_is_added_behind_the_last(void **state)
{
    (void)state;
    static const struct edit edits[] = {{"mirror_direct", "false"}, {"subjects", "[\"a\"]"}};
    assert_string_equal(edited("{\"name\":\"A\" }", edits, 2),
                        "{\"name\":\"A\",\"mirror_direct\":false,\"subjects\":[\"a\"] }");
    assert_string_equal(edited("{ }", edits, 1), "{\"mirror_direct\":false }");
}

static void a_removed_member_takes_one_comma_along(void **state)
{
    (void)state;
    static const struct edit first[] = {{"a", NULL}};
    static const struct edit last[] = {{"c", NULL}};
    static const struct edit all[] = {{"a", NULL}, {"b", NULL}, {"c", NULL}};
    static const struct edit mixed[] = {{"a", NULL}, {"b", NULL}, {"c", "0"}, {"d", "4"}};
    static const char raw[] = "{ \"a\":1 , \"b\": 2 , \"c\":{\"a\":3} }";
    assert_string_equal(edited(raw, first, 1), "{ \"b\": 2 , \"c\":{\"a\":3} }");
    assert_string_equal(edited(raw, last, 1), "{ \"a\":1 , \"b\": 2 }");
    assert_string_equal(edited(raw, all, 3), "{  }");
    assert_string_equal(edited(raw, all, 2), "{ \"c\":{\"a\":3} }");
    assert_string_equal(edited(raw, all + 1, 2), "{ \"a\":1 }");
    assert_string_equal(edited(raw, mixed, 4), "{ \"c\":0,\"d\":4 }");
}

static void nested_members_and_texts_are_left_alone(void **state)
{
    (void)state;
    static const struct edit edits[] = {{"mirror", NULL}, {"subjects", "[]"}};
    assert_string_equal(
        edited("{\"metadata\":{\"mirror\":\"x\",\"subjects\":\"{\\\"subjects\\\":[]}\"},"
               "\"mirror\":{\"name\":\"A\",\"subjects\":1},\"sources\":[{\"mirror\":1}]}",
               edits, 2),
        "{\"metadata\":{\"mirror\":\"x\",\"subjects\":\"{\\\"subjects\\\":[]}\"},"
        "\"sources\":[{\"mirror\":1}],\"subjects\":[]}");
}

static void an_escaped_name_is_the_same_member(void **state)
{
    (void)state;
    static const struct edit edits[] = {{"mirror", "null"}};
    assert_string_equal(edited("{\"\\u006dirror\":1}", edits, 1), "{\"\\u006dirror\":null}");
}

static void refused(const char *raw, const struct edit *edits, size_t count, const char *why)
{
    struct err err = {0};
    strbuf_reset(&out);
    strbuf_put(&out, "before");
    assert_int_equal(edit_object(raw, strlen(raw), edits, count, &out, &err), ST_INVALID);
    assert_string_equal(out.text, "before");
    assert_non_null(strstr(err.text, why));
}

static void what_is_not_certain_is_refused(void **state)
{
    (void)state;
    static const struct edit edits[] = {{"subjects", "[]"}};
    static const struct edit bad[] = {{"subjects", "[}"}};
    static const struct edit two[] = {{"subjects", "1 2"}};
    refused("{\"a\":1,\"b\":2,\"a\":3}", edits, 1, "twice");
    refused("{\"a\":1,\"b\":2,\"\\u0061\":3}", edits, 1, "twice");
    refused("{\"Subjects\":[\"a\"]}", edits, 1, "twice"); /* a server takes it for subjects */
    refused("{\"a\":1,\"A\":2}", edits, 1, "twice");
    refused("[1]", edits, 1, "no JSON object");
    refused("", edits, 1, "no JSON object");
    refused("{\"a\":1", edits, 1, "no JSON object");
    refused("{\"a\":1}}", edits, 1, "no JSON object");
    refused("{}", bad, 1, "no JSON");
    refused("{}", two, 1, "no JSON");
}

static void a_member_is_found_as_it_stands(void **state)
{
    (void)state;
    static const char raw[] = "{\"a\":{\"max_age\":1},\"max_age\": 31536000000000000 }";
    struct json_span value = json_get(json_span_text(raw), "max_age");
    assert_int_equal(value.length, 17);
    assert_memory_equal(value.text, "31536000000000000", 17);
    assert_false(json_has(json_span_text(raw), "max"));
    assert_false(json_has(json_span_text("[]"), "max"));
}

/* ---- a real config with every field of the newest server ---- */

static char *read_fixture(const char *name)
{
    char path[512];
    (void)snprintf(path, sizeof(path), "%s/configs/%s", FS_FIXTURES, name);
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    char *text = calloc(1, 65536);
    assert_non_null(text);
    assert_true(fread(text, 1, 65535, file) > 0);
    assert_int_equal(fclose(file), 0);
    return text;
}

static void every_field_of_a_real_config_survives_a_fence_and_back(void **state)
{
    (void)state;
    char *raw = read_fixture("stream-every-2.15.3.json");
    struct json_span found = json_get(json_span_text(raw), "subjects");
    const char *value = found.text;
    size_t bytes = found.length;
    assert_non_null(value);
    char *subjects = strndup(value, bytes);
    assert_non_null(subjects);
    size_t before = (size_t)(value - raw);
    struct edit fence[] = {{"subjects", "[\"_FENCED.EVERY.>\"]"}};
    const char *fenced = edited(raw, fence, 1);
    assert_memory_equal(fenced, raw, before);
    assert_string_equal(fenced + before + strlen(fence[0].value), value + bytes);
    char *copy = strdup(fenced);
    assert_non_null(copy);
    struct edit back[] = {{"subjects", subjects}};
    assert_string_equal(edited(copy, back, 1), raw);
    free(copy);
    free(subjects);
    free(raw);
}

static void a_mirror_becomes_a_stream_by_four_members(void **state)
{
    (void)state;
    static const struct edit edits[] = {{"mirror", NULL},
                                        {"subjects", "[\"every.>\"]"},
                                        {"duplicate_window", "120000000000"},
                                        {"mirror_direct", "false"}};
    char *raw = read_fixture("stream-every-m-2.15.3.json");
    assert_string_equal(
        edited(raw, edits, COUNT(edits)),
        "{\"name\":\"EVERY_M\",\"retention\":\"limits\",\"max_consumers\":-1,\"max_msgs\":-1,"
        "\"max_bytes\":-1,\"max_age\":31536000000000000,\"max_msgs_per_subject\":-1,"
        "\"max_msg_size\":-1,\"discard\":\"old\",\"storage\":\"file\",\"num_replicas\":1,"
        "\"compression\":\"none\",\"allow_direct\":false,\"mirror_direct\":false,\"sealed\":false,"
        "\"deny_delete\":false,\"deny_purge\":false,\"allow_rollup_hdrs\":false,"
        "\"consumer_limits\":{},\"allow_msg_ttl\":false,"
        "\"metadata\":{\"_nats.req.level\":\"0\",\"x\":\"y\"},"
        "\"subjects\":[\"every.>\"],\"duplicate_window\":120000000000}");
    free(raw);
}

/* ---- any object, any edits ---- */

#define NAMES 8

static const char *const values[] = {"1",
                                     "9223372036854775807",
                                     "\"}, \\\"c\\\":{\"",
                                     "{\"a\":{}}",
                                     "[]",
                                     "[1, {\"b\" : 2}]",
                                     "null",
                                     "2.592e+15"};

/* Members a.. each there or not; value[i] < 0: not there. */
static void write_object(struct strbuf *text, const int value[NAMES], const char *blank)
{
    bool has_member = false;
    strbuf_reset(text);
    strbuf_put_char(text, '{');
    for (int i = 0; i < NAMES; i++) {
        if (value[i] < 0) {
            continue;
        }
        strbuf_put(text, has_member ? "," : "");
        strbuf_put(text, blank);
        strbuf_put_char(text, '"');
        strbuf_put_char(text, (char)('a' + i));
        strbuf_put(text, "\":");
        strbuf_put(text, values[value[i]]);
        has_member = true;
    }
    strbuf_put_char(text, '}');
}

static void edits_of_any_object_give_the_object_that_they_say(void **state)
{
    (void)state;
    struct test_random random = {6};
    struct strbuf raw;
    strbuf_init(&raw, alloc_heap());
    for (int round = 0; round < 20000; round++) {
        int value[NAMES];
        struct edit edits[NAMES];
        char names[NAMES][2];
        size_t count = 0;
        int last = -1;
        for (int i = 0; i < NAMES; i++) {
            value[i] = (int)test_random_below(&random, COUNT(values) + 4) - 4;
            last = value[i] >= 0 ? i : last;
        }
        write_object(&raw, value, "");
        for (int i = 0; i < NAMES; i++) {
            int now = (int)test_random_below(&random, COUNT(values) + 4) - 4;
            if (test_random_below(&random, 2) == 0 || (value[i] < 0 && now >= 0 && i < last)) {
                continue; /* one that is added in the middle stands at the end */
            }
            names[count][0] = (char)('a' + i);
            names[count][1] = '\0';
            edits[count] = (struct edit){names[count], now < 0 ? NULL : values[now]};
            count++;
            value[i] = now;
        }
        char *once = strdup(edited(raw.text, edits, count));
        assert_non_null(once);
        write_object(&raw, value, "");
        assert_string_equal(once, raw.text);
        assert_string_equal(edited(once, edits, count), once);
        free(once);
    }
    strbuf_destroy(&raw);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_member_is_replaced_in_its_place, begin, end),
        cmocka_unit_test_setup_teardown(a_missing_member_is_added_behind_the_last, begin, end),
        cmocka_unit_test_setup_teardown(a_removed_member_takes_one_comma_along, begin, end),
        cmocka_unit_test_setup_teardown(nested_members_and_texts_are_left_alone, begin, end),
        cmocka_unit_test_setup_teardown(an_escaped_name_is_the_same_member, begin, end),
        cmocka_unit_test_setup_teardown(what_is_not_certain_is_refused, begin, end),
        cmocka_unit_test_setup_teardown(a_member_is_found_as_it_stands, begin, end),
        cmocka_unit_test_setup_teardown(every_field_of_a_real_config_survives_a_fence_and_back,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_mirror_becomes_a_stream_by_four_members, begin, end),
        cmocka_unit_test_setup_teardown(edits_of_any_object_give_the_object_that_they_say, begin,
                                        end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
