/*
 * test_advice_guards.c - no step is recommended that a guard would stop, in any combination.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/base/duration.h"
#include "support/core/steps_world.h"

static void check_guards(struct situation *now)
{
    struct next_view step;
    next_step(now, &step);
    bool is_act = step.kind == NEXT_FENCE || step.kind == NEXT_PROMOTE;
    const struct next_region *rg1 = &now->regions[0];
    if (is_act || step.kind == NEXT_RESCUE) {
        assert_int_equal(rg1->verdict, VERDICT_DOWN);
        assert_false(now->is_blind);
        assert_true(rg1->target_verdict == VERDICT_OK || rg1->target_verdict == VERDICT_DEGRADED);
    }
    assert_true(!is_act || (now->has_quorum == TRI_YES && rg1->unconfigured == 0));
    assert_true(!is_act ||
                (now->has_lock != TRI_NO && !rg1->is_target_off && !rg1->is_target_weak));
    assert_true(step.kind != NEXT_RESTART || rg1->servers_up == rg1->servers);
    assert_true(step.kind != NEXT_RESCUE ||
                (now->has_quorum == TRI_NO && now->has_rescue == TRI_YES));
    assert_true(step.kind != NEXT_FENCE || rg1->fence.window == FENCE_OPEN);
    if (step.kind == NEXT_PROMOTE) {
        assert_true(rg1->loss.unknown < rg1->loss.mirrors);
        assert_true(rg1->fence.window != FENCE_UNKNOWN);
        assert_string_equal(step.verb,
                            "failover"); /* unlike `promote`, it reopens a closed window */
    }
    assert_true(step.kind != NEXT_NOTHING || (rg1->verdict == VERDICT_OK && !now->is_blind));
    assert_true(step.text[0] != '\0');
}

static void no_step_passes_a_guard_in_any_combination(void **state)
{
    (void)state;
    struct situation now;
    for (unsigned v = 0; v < 9 * 9; v++) {
        for (unsigned w = 0; w < 6 * 3 * 3 * 2 * 3; w++) {
            steps_make_well(&now);
            now.regions[0].verdict = (enum verdict)(v / 9);
            now.regions[1].verdict = (enum verdict)(v % 9);
            now.regions[0].target_verdict = now.regions[1].verdict;
            now.regions[0].fence =
                (struct fence_view){.window = (enum fence_window)(w % 6), .left_ns = NS_PER_S};
            now.has_quorum = (enum tri)(w / 6 % 3);
            now.has_rescue = (enum tri)(w / 18 % 3);
            now.is_blind = w / 54 % 2 == 1;
            now.regions[0].loss.unknown = w / 108;
            now.regions[0].unconfigured = w % 7 == 0 ? 1 : 0;
            now.regions[0].unconfigured_name = "AGENTESE";
            now.regions[0].keeper = w % 5 == 0 ? "rg1-n2" : NULL;
            now.regions[0].kept = "AGENTESE";
            now.has_lock = (enum tri)(w % 11 % 3);
            now.regions[0].is_target_off = w % 13 == 0;
            now.regions[0].is_target_weak = w % 17 == 0;
            now.regions[0].servers = 3;
            now.regions[0].servers_up = 2 + w % 2;
            check_guards(&now);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_step_passes_a_guard_in_any_combination),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
