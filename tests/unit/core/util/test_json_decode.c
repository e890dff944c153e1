/*
 * test_json_decode.c - path lookup and tables: every kind of row, wrong types, malformed text.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/util/json_decode.h"

struct peer {
    int64_t lag;
};

struct sample {
    bool flag, has_signed, has_inner, has_anything;
    int64_t signed_, at_ns, took_ns, count, lag_sum, others;
    uint64_t unsigned_, deep;
    char text[8], name[8], keys[8];
    struct json_span raw;
    struct peer peer;
};

static const struct json_field peer_fields[] = {{"lag", JSON_AS_I64(struct peer, lag)}, {0}};

static void add_lag(struct json_reader *in, void *target)
{
    struct peer peer = {0};
    if (json_read_object(in, peer_fields, &peer)) {
        *(int64_t *)target += peer.lag;
    }
}

/* Reads no value, so the decoder must skip it. */
static void add_key(struct json_reader *in, void *target)
{
    struct sample *sample = target;
    size_t used = strlen(sample->keys);
    json_token_text(in, sample->keys + used, sizeof(sample->keys) - used);
}

static void count_other(struct json_reader *in, void *target)
{
    (void)in;
    ((struct sample *)target)->others++;
}

static const struct json_field more_fields[] = {
    {"took", JSON_AS_DURATION(struct sample, took_ns)},
    {JSON_AS_CALL(count_other)},
};

static const struct json_field fields[] = {
    {"flag", JSON_AS_BOOL(struct sample, flag)},
    {"signed", JSON_AS_I64(struct sample, signed_), JSON_SEEN(struct sample, has_signed)},
    {"unsigned", JSON_AS_U64(struct sample, unsigned_)},
    {"text", JSON_AS_TEXT(struct sample, text)},
    {"name", JSON_AS_NAME(struct sample, name)},
    {"at", JSON_AS_TIME(struct sample, at_ns)},
    {"raw", JSON_AS_SPAN(struct sample, raw)},
    {"count", JSON_AS_COUNT(struct sample, count)},
    {"inner", JSON_AS_MEMBERS({"deep", JSON_AS_U64(struct sample, deep)}),
     JSON_SEEN(struct sample, has_inner)},
    {"peer", JSON_AS_OBJECT(peer_fields), JSON_IN(struct sample, peer)},
    {"peers", JSON_AS_EACH(add_lag), JSON_IN(struct sample, lag_sum)},
    {"map", JSON_AS_MAP(add_key)},
    {"anything", JSON_SEEN(struct sample, has_anything)},
    {JSON_ALSO(more_fields)},
};

static const char whole[] =
    "{\"flag\":true,\"\\u0073igned\":-9223372036854775808,\"unsigned\":18446744073709551615,"
    "\"text\":\"a\\u001bbcdefg\",\"name\":\"abcdefgh\",\"at\":\"1970-01-01T00:00:01.5Z\","
    "\"raw\": { \"n\": 2.592e+15 } ,\"count\":[1,[2,3],{}],\"inner\":{\"x\":[],\"deep\":7},"
    "\"peer\":{\"lag\":5},\"peers\":[{\"lag\":1}, 9 ,[{\"lag\":50}],{\"lag\":2}],"
    "\"map\":{\"a\":{\"z\":1},\"b\":2},\"anything\":null,\"took\":\"1m30s\",\"\":1,\"fla\":[false]"
    "}";

static void a_table_stores_every_kind_of_member(void **state)
{
    (void)state;
    struct sample got = {0};
    assert_true(json_decode(json_span_text(whole), fields, &got));
    assert_true(got.flag && got.has_signed && got.has_inner && got.has_anything);
    assert_true(got.signed_ == INT64_MIN && got.unsigned_ == UINT64_MAX);
    assert_string_equal(got.text, "a\\x1bbc");
    assert_string_equal(got.name, "abcd\xe2\x80\xa6");
    assert_int_equal(got.at_ns, 1500000000);
    assert_int_equal(got.raw.length, strlen("{ \"n\": 2.592e+15 }"));
    assert_memory_equal(got.raw.text, "{ \"n\": 2.592e+15 }", got.raw.length);
    assert_int_equal(got.count, 3);
    assert_int_equal(got.deep, 7);
    assert_int_equal(got.peer.lag, 5);
    assert_int_equal(got.lag_sum, 3);
    assert_string_equal(got.keys, "ab");
    assert_int_equal(got.took_ns, 90000000000);
    assert_int_equal(got.others, 2);
}

static void a_wrong_type_keeps_the_default_or_fails_a_strict_decoding(void **state)
{
    (void)state;
    static const char *const wrong[] = {
        "{\"flag\":1}",     "{\"signed\":\"1\"}",        "{\"unsigned\":-1}", "{\"text\":[\"a\"]}",
        "{\"name\":null}",  "{\"at\":\"noon\"}",         "{\"took\":5}",      "{\"count\":{}}",
        "{\"inner\":null}", "{\"peer\":{\"lag\":true}}", "{\"peers\":{}}",    "{\"map\":[]}",
    };
    static const struct sample untouched;
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        struct sample got;
        memset(&got, 0, sizeof(got));
        assert_true(json_decode(json_span_text(wrong[i]), fields, &got));
        assert_memory_equal(&got, &untouched, sizeof(got));
        assert_false(json_decode_strict(json_span_text(wrong[i]), fields, &got));
    }
    struct sample got = {0};
    assert_true(json_decode_strict(json_span_text(whole), fields, &got));
}

static void malformed_text_and_other_values_are_refused(void **state)
{
    (void)state;
    static const char *const bad[] = {NULL,
                                      "[]",
                                      "1",
                                      "{\"peers\":[{},]}",
                                      "{\"peers\":[,{}]}",
                                      "{\"count\":[1 2]}",
                                      "{\"count\":[1}}"};
    struct sample got = {0};
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_false(json_decode(json_span_text(bad[i]), fields, &got));
    }
    for (size_t length = 1; length < sizeof(whole) - 1; length++) {
        char *cut = malloc(length); /* exactly as long, so that ASan sees a read beyond it */
        assert_non_null(cut);
        memcpy(cut, whole, length);
        assert_false(json_decode(json_span(cut, length), fields, &got));
        assert_false(json_is_valid(json_span(cut, length)));
        free(cut);
    }
    assert_true(json_is_valid(json_span_text(" {} ")));
    assert_false(json_is_valid(json_span_text("{} {}")));
}

static void a_path_finds_nested_members_only(void **state)
{
    (void)state;
    struct json_span doc = json_span_text(
        "{\"x\":{\"seq\":1},\"a\":{\"seq\":18446744073709551615,\"n\":-2,\"no\":null,\"yes\":true,"
        "\"s\":\"x\\u003ey\",\"at\":\"1970-01-01T00:00:01Z\"},\"a.b\":3,\"a\":4}");
    char text[4] = "";
    int64_t number = 9;
    assert_true(json_u64(doc, "a.seq") == UINT64_MAX);
    assert_false(json_has(doc, "seq") || json_has(doc, "a.b") || json_has(doc, "a.seq.more"));
    assert_int_equal(json_u64(json_member(doc, "a.b"), ""), 3);
    assert_true(json_has(doc, "a.no"));
    assert_int_equal(json_type(doc, "a.no"), JSON_NULL);
    assert_int_equal(json_type(doc, "b.c"), JSON_ERROR);
    assert_true(json_is_true(doc, "a.yes") && !json_is_true(doc, "a.no"));
    assert_true(json_is_text(doc, "a.s", "x>y"));
    assert_false(json_is_text(doc, "a.s", "x>") || json_is_text(doc, "a.s", "x>yz"));
    assert_false(json_get_i64(doc, "a.s", &number));
    assert_int_equal(number, 9);
    assert_true(json_get_i64(doc, "a.n", &number) && number == -2);
    assert_true(json_get_time(doc, "a.at", &number) && number == 1000000000);
    assert_true(json_get_text(doc, "a.s", text, sizeof(text)));
    assert_string_equal(text, "x>y");
    assert_false(json_get_text(doc, "a.s", text, 3));
    assert_string_equal(text, "x>");
}

static void a_list_gives_its_elements_by_type(void **state)
{
    (void)state;
    struct json_span doc = json_span_text("{\"l\":[ 1, {\"n\":2} ,\"s\",[{}],{\"n\":3}],\"o\":{}}");
    struct json_list list = json_list(doc, "l");
    assert_true(json_list_next(&list) && json_u64(list.item, "") == 1);
    assert_true(json_list_string(&list) && json_is_text(list.item, "", "s"));
    assert_true(json_list_object(&list) && json_u64(list.item, "n") == 3);
    assert_false(json_list_next(&list) || json_list_next(&list) || list.in.has_failed);
    list = json_list(doc, "o");
    assert_true(!json_list_next(&list) && list.in.has_failed);
    list = json_list(json_span_text("[1,"), "");
    assert_true(json_list_next(&list) && !json_list_next(&list) && list.in.has_failed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_table_stores_every_kind_of_member),
        cmocka_unit_test(a_wrong_type_keeps_the_default_or_fails_a_strict_decoding),
        cmocka_unit_test(malformed_text_and_other_values_are_refused),
        cmocka_unit_test(a_path_finds_nested_members_only),
        cmocka_unit_test(a_list_gives_its_elements_by_type),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
