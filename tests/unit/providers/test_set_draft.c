/*
 * test_set_draft.c - whatever the order that a provider has, the sets are the same.
 */
#include "providers/set_draft.h"

#include <string.h>

#include "support/cmocka_all.h"

static void put(struct set_draft *draft, const char *name, const char *type, const char *value)
{
    draft_put(draft, draft_find(draft, name, type), value, strlen(value));
}

static void values_are_sorted_and_each_is_there_once(void **state)
{
    (void)state;
    const struct record_set wanted[] = {{.name = "WWW.example.org", .type = "A"},
                                        {.name = "api.example.org.", .type = "AAAA"},
                                        {.name = "api.example.org.", .type = "A"}};
    struct set_draft draft;
    struct provider_sets sets;
    draft_begin(&draft, wanted, 3);
    assert_true(draft_find(&draft, "other.example.org.", "A") == DRAFT_NONE);
    assert_true(draft_find(&draft, "www.example.org.", "AAAA") == DRAFT_NONE);
    put(&draft, "api.example.org.", "A", "198.51.100.2");
    put(&draft, "other.example.org.", "A", "192.0.2.99"); /* nobody asked for it */
    for (int i = 0; i < 40; i++) {                        /* more than fits at first: texts move */
        put(&draft, "www.example.org.", "A", i % 2 == 0 ? "192.0.2.2" : "192.0.2.1");
    }
    put(&draft, "API.example.org", "A", "192.0.2.1");
    draft_describe(
        &draft, 2,
        &(struct record_set){
            .ttl_s = 30, .note = "by \033[1m", .how = "weighted", .detail = "{\"id\":1}"});
    assert_int_equal(draft_end(&draft, &sets, NULL), ST_OK);
    assert_int_equal(sets.count, 3);
    assert_string_equal(sets.sets[0].name, "www.example.org.");
    assert_int_equal(sets.sets[0].value_count, 2);
    assert_string_equal(sets.sets[0].values[0], "192.0.2.1");
    assert_string_equal(sets.sets[0].values[1], "192.0.2.2");
    assert_string_equal(sets.sets[0].how, "simple");
    assert_null(sets.sets[0].note);
    assert_null(sets.sets[0].detail);
    assert_int_equal(sets.sets[1].value_count, 0);
    assert_int_equal(sets.sets[2].value_count, 2);
    assert_string_equal(sets.sets[2].values[0], "192.0.2.1");
    assert_string_equal(sets.sets[2].note, "by \\x1b[1m");
    assert_string_equal(sets.sets[2].how, "weighted");
    assert_string_equal(sets.sets[2].detail, "{\"id\":1}");
    assert_int_equal(sets.sets[2].ttl_s, 30);
    provider_sets_free(&sets);
    provider_sets_free(&sets);
}

static void a_draft_can_be_dropped(void **state)
{
    (void)state;
    const struct record_set wanted = {.name = "a.", .type = "A"};
    struct set_draft draft;
    draft_begin(&draft, &wanted, 1);
    draft_put(&draft, 0, "192.0.2.1", 9);
    draft_drop(&draft);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_sorted_and_each_is_there_once),
        cmocka_unit_test(a_draft_can_be_dropped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
