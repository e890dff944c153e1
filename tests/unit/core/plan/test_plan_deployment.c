/*
 * test_plan_deployment.c - a plan's phrase has its deployment's name, and its command fits no other servers.
 */
#include "support/cmocka_all.h"

#include "farshore/core/plan/plan.h"
#include "support/core/plan_world.h"

static int begin(void **)
{
    plan_world_begin("2.15.4", 6);
    return 0;
}

static struct plan *make(const char *deployment)
{
    const struct plan_request request = {.verb = VERB_SWITCHOVER, .deployment = deployment};
    return plan_make(world.model, &plan_world_told, &request, alloc_heap());
}

static void expect_phrase(const char *deployment, const char *wanted)
{
    AUTO(plan_destroy_at) struct plan *plan = make(deployment);
    TEXT_BUF(phrase);
    plan_phrase(plan, NULL, 0, &phrase);
    assert_string_equal(phrase.text, wanted);
}

static void the_phrase_has_the_name_as_one_word(void **)
{
    expect_phrase(NULL, "switchover rg2 2");
    expect_phrase("prod/payments", "switchover prod/payments rg2 2");
    expect_phrase("we accept all", "switchover we-accept-all rg2 2");
    expect_phrase("waive", "switchover waive- rg2 2");
}

static void the_plan_fits_while_one_of_its_servers_runs(void **)
{
    AUTO(plan_destroy_at) struct plan *plan = make(NULL);
    assert_string_equal(plan->planned_on, "NA4,NA5");
    world.run[3]++;
    plan_world_second();
    assert_true(plan_was_made_on(world.model, plan->planned_on));
    world.run[4]++;
    plan_world_second();
    assert_false(plan_was_made_on(world.model, plan->planned_on));
}

static void an_empty_or_partial_id_fits_no_server(void **)
{
    static const char *const wrong[] = {"", ",", "N", "NA,", "NA44"};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_false(plan_was_made_on(world.model, wrong[i]));
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, plan_world_end)

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(the_phrase_has_the_name_as_one_word),
        TEST(the_plan_fits_while_one_of_its_servers_runs),
        TEST(an_empty_or_partial_id_fits_no_server),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
