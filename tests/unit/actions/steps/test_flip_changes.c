/*
 * test_flip_changes.c - a flip's records, as they come back from its step.
 */
#include "support/cmocka_all.h"

#include "actions/steps/dns/flip_changes.h"

static void records_come_back_as_they_were_planned(void **state)
{
    (void)state;
    struct flip_changes changes;
    assert_int_equal(
        flip_changes_read("{\"provider\":\"main\",\"records\":["
                          "{\"name\":\"a.\",\"type\":\"A\",\"ttl_s\":30,\"before\":[\"1.1.1.1\"],"
                          "\"after\":[\"2.2.2.2\",\"3.3.3.3\"]},"
                          "{\"name\":\"b.\",\"type\":\"CNAME\",\"ttl_s\":60,\"before\":[\"x.\"],"
                          "\"after\":[\"y.\"]}],\"details\":[null,{\"id\":[7,{}]}]}",
                          &changes, NULL),
        ST_OK);
    assert_string_equal(changes.provider, "main");
    assert_int_equal(changes.count, 2);
    assert_string_equal(changes.wanted[1].name, "b.");
    assert_int_equal(changes.rows[0].after.value_count, 2);
    assert_string_equal(changes.rows[0].after.values[1], "3.3.3.3");
    assert_int_equal(changes.rows[0].after.ttl_s, 30);
    assert_null(changes.rows[0].before.detail);
    assert_string_equal(changes.rows[1].before.detail, "{\"id\":[7,{}]}");
    flip_changes_free(&changes);
}

static void what_leads_nowhere_is_refused(void **state)
{
    (void)state;
    static const char *const bodies[] = {
        "",
        "{}",
        "[]",
        "{\"provider\":\"main\"}",
        "{\"provider\":\"main\",\"records\":[]}",
        "{\"provider\":\"main\",\"records\":[{\"name\":\"a.\",\"type\":\"A\",\"before\":[\"1\"],"
        "\"after\":[]}]}",
        "{\"provider\":\"main\",\"records\":[{\"name\":\"a.\",\"type\":\"A\",\"before\":[\"1\"],"
        "\"after\":[\"2\"],\"after\":[\"3\"]}]}",
        "{\"records\":[{\"name\":\"a.\",\"type\":\"A\",\"before\":[\"1\"],\"after\":[\"2\"]}]}",
        "{\"provider\":\"main\",\"records\":[{\"name\":\"a.\",\"before\":[\"1\"],\"after\":"};
    for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
        struct flip_changes changes;
        assert_int_equal(flip_changes_read(bodies[i], &changes, NULL), ST_INVALID);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records_come_back_as_they_were_planned),
        cmocka_unit_test(what_leads_nowhere_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
