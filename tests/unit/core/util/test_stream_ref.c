/*
 * test_stream_ref.c - the stream names that an operator types.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/util/stream_ref.h"

static void an_account_is_named_by_its_name_or_its_key(void **state)
{
    (void)state;
    assert_true(stream_ref_matches("R&D", "APP", "AKEY", "R&D"));
    assert_true(stream_ref_matches("APP/R&D", "APP", "AKEY", "R&D"));
    assert_true(stream_ref_matches("AKEY/R&D", "APP", "AKEY", "R&D"));
    assert_true(stream_ref_matches("eu/team a.b/R&D", "eu/team a.b", NULL, "R&D"));
    assert_false(stream_ref_matches("AP/R&D", "APP", "AKEY", "R&D"));
    assert_false(stream_ref_matches("APP/R", "APP", "AKEY", "R&D"));
    assert_false(stream_ref_matches("/R&D", NULL, NULL, "R&D"));
    assert_false(stream_ref_matches("APP/", "APP", NULL, NULL));
}

static void a_list_gives_back_the_names_that_were_put_into_it(void **state)
{
    (void)state;
    static const char *const refs[] = {"A", "a,b", ",", "dom\\/x\\", "-é"};
    struct strbuf list;
    strbuf_init(&list, alloc_heap());
    for (size_t i = 0; i < 5; i++) {
        strbuf_put(&list, i > 0 ? "," : "");
        stream_ref_put(&list, refs[i]);
    }
    char *rest = list.text;
    for (size_t i = 0; i < 5; i++) {
        assert_string_equal(stream_ref_next(&rest, ","), refs[i]);
    }
    assert_null(stream_ref_next(&rest, ","));
    strbuf_destroy(&list);
}

static void other_backslashes_stay(void **state)
{
    (void)state;
    char list[] = "a\\x01,,team\\ a/B c\\";
    char *rest = list;
    assert_string_equal(stream_ref_next(&rest, ", "), "a\\x01");
    assert_string_equal(stream_ref_next(&rest, ", "), "");
    assert_string_equal(stream_ref_next(&rest, ", "), "team a/B");
    assert_string_equal(stream_ref_next(&rest, ", "), "c\\");
    assert_null(rest);
}

static void a_name_that_ingest_changed_is_not_intact(void **state)
{
    (void)state;
    char name[STREAM_NAME_BYTES] = "";
    memset(name, 'x', sizeof(name) - 1);
    assert_true(stream_name_is_intact(name));
    assert_true(stream_name_is_intact("wait…"));
    assert_false(stream_name_is_intact("a\\x01b"));
    memcpy(name + sizeof(name) - sizeof("…"), "…", sizeof("…"));
    assert_false(stream_name_is_intact(name));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_account_is_named_by_its_name_or_its_key),
        cmocka_unit_test(a_list_gives_back_the_names_that_were_put_into_it),
        cmocka_unit_test(other_backslashes_stay),
        cmocka_unit_test(a_name_that_ingest_changed_is_not_intact),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
