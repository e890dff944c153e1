/*
 * test_kube_controllers.c - no controller undoes a step of a move: what is paused, what stays paused,
 * and what the guards say about the rest.
 */
#include "shop.h"

static bool has_step(const char *id)
{
    assert_null(plan->lack);
    return plan_find_step(plan, id) != SIZE_MAX;
}

/* Any new commit starts a sync, which puts Git's replicas back. */
static void an_application_without_self_heal_stays_paused(void **state)
{
    (void)state;
    make(VERB_SWITCHOVER);
    assert_true(has_step("kube-freeze.rg2/argocd/shop"));
    assert_false(has_step("kube-unfreeze.rg2/argocd/shop"));
    assert_true(has_step("kube-unfreeze.rg1/argocd/shop"));
    assert_result("G44", "GO", "");
    make(VERB_SCALE);
    assert_result("G44", "WARN", "may reset the replicas of shop/api (Application shop)");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_SHOP(an_application_without_self_heal_stays_paused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
