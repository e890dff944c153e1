/*
 * test_promoted.c - the record of a promotion in the promoted stream's metadata.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "farshore/base/array.h"
#include "farshore/core/promoted.h"

static void the_record_is_read_back(void **state)
{
    (void)state;
    const struct promoted record = {"east", "A\"&B", 179, INT64_C(1790000000123456789)};
    struct promoted read;
    struct strbuf config;
    strbuf_init(&config, alloc_heap());
    strbuf_put(&config, "{\"metadata\":{\"a\":\"b\",\"" PROMOTED_KEY "\":");
    promoted_put_value(&record, &config);
    strbuf_put(&config, "}}");
    assert_true(promoted_read(json_span_buf(&config), &read));
    assert_string_equal(read.from, "east");
    assert_string_equal(read.origin, "A\"&B");
    assert_int_equal(read.seq, 179);
    assert_int_equal(read.at_ns, record.at_ns);
    strbuf_destroy(&config);
}

static bool is_read(const char *record)
{
    struct promoted read;
    struct strbuf config;
    strbuf_init(&config, alloc_heap());
    strbuf_put(&config, "{\"metadata\":{\"" PROMOTED_KEY "\":");
    strbuf_put_json(&config, record);
    strbuf_put(&config, "}}");
    bool is_good = promoted_read(json_span_buf(&config), &read);
    assert_true(is_good || (read.from[0] == '\0' && read.seq == 0));
    strbuf_destroy(&config);
    return is_good;
}

static void a_malformed_record_is_no_record(void **state)
{
    (void)state;
    static const char *const bad[] = {
        "",
        "{\"from\":\"east\",\"origin\":\"A\",\"seq\":1,\"at\":1",
        "{\"from\":\"\",\"origin\":\"A\",\"seq\":1,\"at\":1}",
        "{\"from\":\"east\",\"seq\":1,\"at\":1}",
        "{\"from\":\"east\",\"origin\":\"A\",\"at\":1}",
        "{\"from\":\"east\",\"origin\":\"A\",\"seq\":-1,\"at\":1}",
        "{\"from\":\"east\",\"origin\":\"A\",\"seq\":18446744073709551615,\"at\":1}",
        "{\"from\":\"east\",\"origin\":\"A\",\"seq\":1,\"at\":-1}",
    };
    struct promoted read;
    assert_true(is_read("{\"from\":\"east\",\"origin\":\"A\",\"seq\":0,\"at\":0,\"later\":[]}"));
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        assert_false(is_read(bad[i]));
    }
    assert_false(promoted_read(json_span_text("{}"), &read));
    assert_false(promoted_read(json_span_text(NULL), &read));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_record_is_read_back),
        cmocka_unit_test(a_malformed_record_is_no_record),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
