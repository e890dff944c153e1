/*
 * test_step_kind.c - every step kind of the list has a descriptor that agrees with its planned steps.
 */
#include "support/cmocka_all.h"

#include "farshore/core/plan/step_kind.h"
#include "support/core/dns_world.h"

static void stored_names_are_unchanged(void **state)
{
    (void)state;
    static const char *const names[] = {"RESCUE",   "ANNOUNCE", "FENCE",   "WITHDRAW", "KEEP",
                                        "SNAPSHOT", "PROVE",    "PROMOTE", "DELETE",   "RESTORE",
                                        "GIVE",     "SOURCE",   "OPEN",    "CONSUMER", "VERIFY",
                                        "UNFENCE",  "DRAIN",    "COPY",    "REMOVE",   "MIRROR",
                                        "WAKE",     "LEAD",     "FOLLOW",  "FLIP",     "SETUP"};
    for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        assert_string_equal(name_of(&names_plan_kind, i), names[i]);
    }
}

static void traits_do_not_contradict_each_other(void **state)
{
    (void)state;
    const unsigned required = STEP_SENDS | STEP_SENDS_NOTHING | STEP_CHANGES_META |
                              STEP_KEEPS_META | STEP_IRREVERSIBLE | STEP_REVERSIBLE;
    const unsigned changes = STEP_IRREVERSIBLE | STEP_FENCES | STEP_UNFENCES | STEP_SETS_SUCCESSOR |
                             STEP_CREATES_CONSUMER | STEP_CHANGES_DNS | STEP_ANNOUNCES;
    for (enum plan_kind kind = 0; kind < PLAN_KINDS; kind++) {
        const struct step_kind_def *def = step_kind_of(kind);
        assert_int_equal(def->traits & required, 0);
        assert_false(step_kind_has(kind, changes) && step_kind_has(kind, STEP_SENDS_NOTHING));
        assert_false(step_kind_has(kind, STEP_OPENS_WRITES) &&
                     !step_kind_has(kind, STEP_SETS_SUCCESSOR));
        assert_int_equal(step_kind_has(kind, STEP_SETS_SUCCESSOR),
                         def->recipe != RECIPE_BY_VERSION);
    }
}

/* Plan every verb with every recipe in the present world. */
static void check_plans(const struct plan_facts *facts, bool is_seen[PLAN_KINDS])
{
    for (unsigned i = 0; i < VERBS * names_plan_recipe.count; i++) {
        const struct plan_request request = {.verb = i % VERBS, .recipe = i / VERBS};
        struct plan *plan = plan_make(world.model, facts, &request, alloc_heap());
        for (uint32_t k = 0; k < plan->step_count; k++) {
            const struct plan_step *step = &plan->steps[k];
            is_seen[step->kind] = true;
            assert_int_equal(step->undo == NULL, step_kind_has(step->kind, STEP_IRREVERSIBLE));
            if (step->subject != NULL && !step->is_read) {
                assert_true(step_kind_has(step->kind, STEP_SENDS));
            }
        }
        plan_destroy(plan);
    }
    plan_world_end(NULL);
}

static void planned_steps_agree_with_their_kind(void **state)
{
    (void)state;
    static const char heir[] = "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}";
    const struct plan_original config = {"APP", "AGENTESE_MIRROR", heir, NULL};
    struct plan_facts facts = plan_world_told;
    /* test_plan_leader.c has mirrors in back-off, and test_plan_relieve.c names a server. */
    bool is_seen[PLAN_KINDS] = {[DO_NUDGE] = true, [DO_RELIEVE] = true};
    is_seen[DO_ADMIT] = true;          /* keep_names/subscribers.py */
    is_seen[DO_END_PULLS] = true;      /* test_plan_evacuate.c */
    is_seen[DO_AWAIT_SOURCING] = true; /* likewise */
    is_seen[DO_RESIZE] = true;         /* test_plan_space.c */
    is_seen[DO_APPLY_HOLES] = true;    /* test_plan_holes.c */
    is_seen[DO_INTEREST] = is_seen[DO_DELETE_MIRROR] = is_seen[DO_HOME] = is_seen[DO_MOVE] =
        is_seen[DO_RENEW_TAIL] = is_seen[DO_AWAIT_MIRRORS] = true;     /* test_plan_relocate.c */
    is_seen[DO_HOLD] = is_seen[DO_CONFIGURE] = true;                   /* test_plan_reclaim.c */
    is_seen[DO_PRUNE] = is_seen[DO_ALIGN] = is_seen[DO_NEWEST] = true; /* test_plan_reclaim.c */
    /* test_plan_reclaim.c */
    is_seen[DO_SCHEDULES] = is_seen[DO_FILL] = is_seen[DO_RELINK] = is_seen[DO_ATTACH] = true;
    is_seen[DO_REVERT] = true;                                      /* test_plan_sources.c */
    is_seen[DO_ADVANCE] = is_seen[DO_RECONNECT] = true;             /* test_plan_sources.c */
    is_seen[DO_DISCARD] = is_seen[DO_REMOVE_PEER_TO_RETIRE] = true; /* test_plan_retire.c */
    is_seen[DO_REMOVE_PEER_FOR_QUORUM] = is_seen[DO_REJOIN] = true; /* test_plan_remove_peer.c */
    /* test_plan_empty.c */
    is_seen[DO_CREATE_EMPTY] = is_seen[DO_OPEN_EMPTY] = is_seen[DO_SESSIONS] = true;
    is_seen[DO_DISCARD_ORIGIN] = true;                    /* test_plan_domain_move.c */
    is_seen[DO_OFFLINE] = true;                           /* test_plan_unseen.c */
    is_seen[DO_LISTEN] = is_seen[DO_WAKE_CLIENTS] = true; /* test_plan_relocate.c */
    is_seen[DO_END_COPY] = is_seen[DO_SUPERSEDE] = true;  /* test_plan_relocate.c */
    /* test_plan_bridge.c */
    is_seen[DO_BRIDGE] = is_seen[DO_UNBRIDGE] = is_seen[DO_BRIDGE_GETS] =
        is_seen[DO_UNBRIDGE_GETS] = true;
    is_seen[DO_HOLD_WATCHES] = is_seen[DO_RELEASE_WATCHES] = true;
    is_seen[DO_CLEAR] = true;       /* test_plan_relocate.c */
    is_seen[DO_REPAIR] = true;      /* test_plan_repair.c */
    is_seen[DO_CANCEL_MOVE] = true; /* test_stream_quorum.c */
    /* tests/unit/core/plan/domains and tests/integration/domains */
    is_seen[DO_UNMIRROR] = is_seen[DO_PURGE] = is_seen[DO_MOVE_CONSUMERS] = is_seen[DO_DISCONNECT] =
        true;
    facts.lock.state = LOCK_MISSING;
    plan_world_begin("2.15.2", 6);
    check_plans(&facts, is_seen);
    plan_world_begin("2.15.2", 6);
    plan_world_kill(true);
    check_plans(&facts, is_seen);
    facts.configs = &config;
    facts.config_count = 1;
    plan_world_begin("2.15.2", 7);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", heir);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>", PLAN_FENCED);
    check_plans(&facts, is_seen);
    dns_world_begin();
    check_plans(&dns_facts, is_seen);
    for (enum plan_kind kind = 0; kind < PLAN_KINDS; kind++) {
        if (!is_seen[kind] && /* test_kube_plan.c and test_custom_plan.c have these. */
            !step_kind_has(kind, STEP_IN_KUBERNETES | STEP_CUSTOM)) {
            fail_msg("no plan of this test has a step %s", name_of(&names_plan_kind, kind));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stored_names_are_unchanged),
        cmocka_unit_test(traits_do_not_contradict_each_other),
        cmocka_unit_test(planned_steps_agree_with_their_kind),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
