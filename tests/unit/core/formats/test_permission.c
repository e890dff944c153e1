/*
 * test_permission.c - allow and deny lists, as a server applies them.
 */
#include "support/cmocka_all.h"

#include "farshore/core/formats/permission.h"

static void lists_are_applied_as_the_server_does(void **state)
{
    (void)state;
    static const struct {
        const char *publish, *subject;
        bool is_allowed;
    } rows[] = {
        {"{}", "a.b", true},
        {"{\"allow\":[\"a.\\u003e\"]}", "a.b.c", true},
        {"{\"allow\":[\"a.>\"]}", "a", false},
        {"{\"allow\":[\"a.*\"]}", "a.b", true},
        {"{\"allow\":[\"a.*\"]}", "a.b.c", false},
        {"{\"allow\":[\"a.b*\"]}", "a.bc", false},
        {"{\"allow\":[\"a.b\",\"\"]}", "a.bc", false},
        {"{\"allow\":[\">\"],\"deny\":[\"*.b\"]}", "a.b", false},
        {"{\"deny\":[\"a.b\"]}", "a.c", true},
        /* A wildcard stands for every subject that it matches. */
        {"{\"allow\":[\"a.b\"]}", "a.*", false},
        {"{\"allow\":[\"a.*\"]}", "a.>", false},
        {"{\"allow\":[\"a.>\"]}", "a.*.>", true},
        {"{\"deny\":[\"a.b\"]}", "a.*", false},
        {"{\"deny\":[\"a.b.c\"]}", "a.>", false},
        {"{\"deny\":[\"a.b.c\"]}", "a.*", true},
        {"{\"deny\":[\"a\"]}", "a.>", true},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (permission_allows(json_span_text(rows[i].publish), rows[i].subject) !=
            rows[i].is_allowed) {
            fail_msg("%s and %s", rows[i].publish, rows[i].subject);
        }
    }
}

static struct json_span read_text(const char *reply)
{
    return permission_read(json_span_text(reply));
}

static void only_a_whole_reply_reports_permissions(void **state)
{
    (void)state;
    assert_int_equal(read_text("").length, 0);
    assert_int_equal(read_text("{\"error\":{\"code\":400}}").length, 0);
    assert_int_equal(read_text("{\"data\":{\"user\":\"a\",\"permis").length, 0);
    assert_int_equal(read_text("{\"data\":{\"user\":\"a\"}}").length, 2);
    assert_false(permission_allows(
        read_text("{\"data\":{\"permissions\":{\"publish\":{\"deny\":[\"a\"]}}}}"), "a"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lists_are_applied_as_the_server_does),
        cmocka_unit_test(only_a_whole_reply_reports_permissions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
