/*
 * test_plan_regions.c - from where to where a plan goes when nobody says it.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "support/core/plan_world.h"

static const char *way(enum plan_verb verb, const char *from, const char *to)
{
    static char text[128];
    static const struct plan_facts nothing;
    const struct plan_request request = {.verb = verb, .from = from, .to = to};
    struct plan *plan = plan_make(world.model, &nothing, &request, alloc_heap());
    assert_non_null(plan);
    (void)strcpy(text, plan->from != NULL ? plan->from : "?");
    (void)strcat(strcat(text, " -> "), plan->to != NULL ? plan->to : "?");
    plan_destroy(plan);
    return text;
}

/* AGENTESE and EVENTS are mirrors of what took their place, as a switchover leaves them. */
static void turn_round(void)
{
    static const char *const names[][2] = {{"AGENTESE", "AGENTESE_MIRROR"},
                                           {"EVENTS", "EVENTS_MIRROR"}};
    for (size_t i = 0; i < 2; i++) {
        plan_world_config(names[i][1], "rg2-n1", NULL, "a.>", "{\"subjects\":[\"a.>\"]}");
        plan_world_config(names[i][0], "rg1-n1", names[i][1], NULL,
                          "{\"mirror\":{\"name\":\"x\"}}");
        struct event event = world_mirror("APP", names[i][0], names[i][1], 0);
        world_post(&world, &event);
    }
}

static void it_goes_from_the_primary_to_the_standby(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    assert_string_equal(way(VERB_FAILOVER, NULL, NULL), "rg1 -> rg2");
    assert_string_equal(way(VERB_SWITCHOVER, NULL, NULL), "rg1 -> rg2");
    assert_string_equal(way(VERB_LEADER, NULL, NULL), "rg1 -> rg2");
}

static void one_that_is_named_names_the_other(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    assert_string_equal(way(VERB_SWITCHOVER, NULL, "rg1"), "rg2 -> rg1");
    assert_string_equal(way(VERB_SWITCHOVER, "rg2", NULL), "rg2 -> rg1");
    assert_string_equal(way(VERB_SWITCHOVER, NULL, "rg2"), "rg1 -> rg2");
    assert_string_equal(way(VERB_SWITCHOVER, NULL, "rg3"), "rg1 -> rg3");
    assert_string_equal(way(VERB_SWITCHOVER, "rg2", "rg3"), "rg2 -> rg3");
    assert_string_equal(way(VERB_SWITCHOVER, NULL, "rg9"), "? -> ?");
}

static void after_a_switchover_it_goes_back(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    turn_round();
    assert_string_equal(way(VERB_SWITCHOVER, NULL, NULL), "rg2 -> rg1");
    assert_string_equal(way(VERB_LEADER, NULL, NULL), "rg2 -> rg1");
    assert_string_equal(way(VERB_FAILBACK, NULL, NULL),
                        "rg1 -> rg2"); /* no fenced origin is left */
    assert_string_equal(way(VERB_SWITCHOVER, "rg1", "rg2"), "rg1 -> rg2");
}

/* A half-done one goes on the same way, and the fenced region is the one that is demoted. */
static void streams_that_were_promoted_still_are_of_their_old_region(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>",
                      "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}");
    plan_world_config("EVENTS_MIRROR", "rg2-n1", NULL, "events.*",
                      "{\"name\":\"EVENTS_MIRROR\",\"subjects\":[\"events.*\"]}");
    assert_string_equal(way(VERB_FAILOVER, NULL, NULL), "rg1 -> rg2");
    assert_string_equal(way(VERB_DEMOTE, NULL, NULL), "rg1 -> rg2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(it_goes_from_the_primary_to_the_standby, plan_world_end),
        cmocka_unit_test_teardown(one_that_is_named_names_the_other, plan_world_end),
        cmocka_unit_test_teardown(after_a_switchover_it_goes_back, plan_world_end),
        cmocka_unit_test_teardown(streams_that_were_promoted_still_are_of_their_old_region,
                                  plan_world_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
