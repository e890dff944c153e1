/*
 * test_jsz.c - the walk over a JSZ reply. Replies of real servers are in the tests of its users.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/formats/jsz.h"

static void note(void *context, const char *what, const char *name)
{
    strbuf_put_parts(context, (const char *const[]){what, name, " ", NULL});
}

static void on_meta(void *context, const struct jsz_meta *meta)
{
    note(context, "meta:", meta->leader);
}

static bool on_account(void *context, const struct jsz_account *account)
{
    note(context, "account:", account->name);
    return strcmp(account->key, "UNWANTED") != 0;
}

static void on_stream(void *context, const struct jsz_account *account, struct json_reader *in)
{
    struct jsz_stream stream;
    if (jsz_read_stream(in, &stream)) {
        note(context, account->key, stream.name);
    }
}

static void on_account_end(void *context, const struct jsz_account *account)
{
    note(context, "end:", account->name);
}

static bool walk(const char *data, const char *expected, struct jsz_summary *summary)
{
    struct strbuf calls;
    strbuf_init(&calls, alloc_heap());
    const struct jsz_visitor visitor = {&calls, on_meta, on_account, on_stream, on_account_end};
    bool is_whole = jsz_decode(json_span_text(data), &visitor, summary);
    assert_string_equal(calls.text, expected);
    strbuf_destroy(&calls);
    return is_whole;
}

static void streams_get_their_account_in_any_order_of_members(void **state)
{
    (void)state;
    struct jsz_summary summary;
    assert_true(
        walk("{\"meta_cluster\":{\"leader\":\"s1\",\"cluster_size\":6},\"account_details\":["
             "{\"name\":\"a\",\"id\":\"A\",\"stream_detail\":[{\"name\":\"1\"},7,{}]},"
             "{\"stream_detail\":[{\"name\":\"2\"}],\"id\":\"B\",\"name\":\"b\"},"
             "{\"name\":\"c\",\"id\":\"UNWANTED\",\"stream_detail\":[{\"name\":\"3\"}]},"
             "null,{\"name\":\"d\"}],\"total\":9,\"config\":{\"max_storage\":5}}",
             "meta:s1 account:a A1 end:a account:b B2 end:b account:c account:d end:d ", &summary));
    assert_int_equal(summary.meta.size, 6);
    assert_int_equal(summary.accounts, 4);
    assert_int_equal(summary.accounts_total, 9);
    assert_int_equal(summary.limit_bytes, 5);
    assert_int_equal(summary.streams, -1);
}

static void a_reply_that_breaks_off_gives_its_whole_streams_and_fails(void **state)
{
    (void)state;
    struct jsz_summary summary;
    assert_false(walk("{\"account_details\":[{\"name\":\"a\",\"id\":\"A\",\"stream_detail\":["
                      "{\"name\":\"1\"},{\"name\":\"2\",\"sta",
                      "account:a A1 end:a ", &summary));
    assert_false(walk("[]", "", &summary));
}

static void a_stream_keeps_the_bytes_of_its_config_and_state(void **state)
{
    (void)state;
    static const char config_text[] = "{\"max_age\":2592000000000000, "
                                      "\"mirror\":{\"name\":\"O\",\"filter_subject\":\"\\u003e\"}}";
    struct json_reader in = json_reader(
        json_span_text("{\"name\":\"M\",\"state\":{\"last_seq\":18446744073709551615},\"config\":"
                       "{\"max_age\":2592000000000000, "
                       "\"mirror\":{\"name\":\"O\",\"filter_subject\":\"\\u003e\"}},"
                       "\"cluster\":{\"leader\":\"s1\"}}"));
    struct jsz_stream stream;
    struct jsz_config config;
    assert_true(jsz_read_stream(&in, &stream));
    assert_true(stream.state.last_seq == UINT64_MAX);
    assert_true(json_u64(stream.state.raw, "last_seq") == UINT64_MAX);
    assert_int_equal(stream.config.length, strlen(config_text));
    assert_memory_equal(stream.config.text, config_text, stream.config.length);
    assert_true(jsz_is_leader(&stream, "s1") && !jsz_is_leader(&stream, "s2"));
    assert_true(jsz_decode_config(stream.config, &config));
    assert_string_equal(config.mirror.name, "O");
    assert_false(config.mirror.is_filtered || config.mirror.is_external);
    assert_int_equal(config.max_consumers, -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(streams_get_their_account_in_any_order_of_members),
        cmocka_unit_test(a_reply_that_breaks_off_gives_its_whole_streams_and_fails),
        cmocka_unit_test(a_stream_keeps_the_bytes_of_its_config_and_state),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
