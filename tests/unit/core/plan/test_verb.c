/*
 * test_verb.c - every verb of the list has a complete descriptor.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/plan/verb.h"

static void stored_names_are_unchanged(void **state)
{
    (void)state;
    static const char *const names[] = {"fence",      "unfence",   "reopen",   "rescue",
                                        "promote",    "consumers", "failover", "evacuate",
                                        "switchover", "reconcile", "demote",   "failback",
                                        "nudge",      "leader",    "flip"};
    for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        assert_string_equal(name_of(&names_plan_verb, i), names[i]);
    }
}

static void every_verb_has_steps_and_wording(void **state)
{
    (void)state;
    for (enum plan_verb i = 0; i < VERBS; i++) {
        const struct verb *verb = verb_of(i);
        assert_true(verb->add_steps != NULL && verb->button != NULL && verb->undo != NULL);
        assert_non_null(verb->help);
    }
}

static void traits_do_not_contradict_each_other(void **state)
{
    (void)state;
    for (enum plan_verb verb = 0; verb < VERBS; verb++) {
        bool needs_life = verb_has(verb, VERB_MOVES_LIVE | VERB_AFTER_FAILOVER);
        assert_false(needs_life && verb_has(verb, VERB_NEEDS_DEATH));
        assert_false(verb_has(verb, VERB_ONLY_DNS) && !verb_has(verb, VERB_CHANGES_DNS));
        assert_false(verb_has(verb, VERB_DEMOTES) && !verb_has(verb, VERB_AFTER_FAILOVER));
        if (verb_has(verb, VERB_PROMOTES)) { /* it drains the origin, or it shows the loss */
            assert_true(verb_has(verb, VERB_MOVES_LIVE) != verb_has(verb, VERB_LOSES_MESSAGES));
        }
    }
}

static void verbs_with_a_form_are_counted(void **state)
{
    (void)state;
    size_t count = 0;
    for (enum plan_verb verb = 0; verb < VERBS; verb++) {
        if (verb_of(verb)->form_help != NULL) {
            assert_int_equal(verb_with_form(count++), verb);
        }
    }
    assert_int_equal(count, VERBS_WITH_FORM);
}

static void a_stored_name_may_be_unknown(void **state)
{
    (void)state;
    assert_true(verb_name_has("nudge", VERB_ONLY_ELECTS));
    assert_false(verb_name_has("failover", VERB_ONLY_ELECTS));
    assert_false(verb_name_has("of-a-later-version", ~0U));
    assert_false(verb_name_has(NULL, ~0U));
}

/* A server without a gate serves its old streams for a moment, and then erases those writes. */
static void a_verb_that_fails_over_says_how_to_start_servers_without_gates(void **state)
{
    (void)state;
    assert_non_null(strstr(verb_of(VERB_FAILOVER)->when_done, "farshore plan return"));
    assert_non_null(strstr(verb_of(VERB_EVACUATE)->when_done, "farshore plan return"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stored_names_are_unchanged),
        cmocka_unit_test(every_verb_has_steps_and_wording),
        cmocka_unit_test(traits_do_not_contradict_each_other),
        cmocka_unit_test(verbs_with_a_form_are_counted),
        cmocka_unit_test(a_stored_name_may_be_unknown),
        cmocka_unit_test(a_verb_that_fails_over_says_how_to_start_servers_without_gates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
