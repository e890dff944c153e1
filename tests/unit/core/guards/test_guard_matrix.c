/*
 * test_guard_matrix.c - which guards apply to each verb, and which are evaluated before each step kind.
 *
 * A new verb, step kind or guard fails here until its row is written down: read that row before you
 * accept it.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/guards/guard_impl.h"

/* The numbers of the guards: "6" is G6. */
static const char *const by_verb[VERBS] = {
    [VERB_FENCE] = "1 2 3 5 6 7 9 10 11 12 15 20 21 22 38 45 61 65 72",
    [VERB_UNFENCE] = "6 7 8 9 10 11 12 13 15 20 21 22 38 61 65 72",
    [VERB_REOPEN] = "1 2 3 5 6 7 9 10 11 12 15 20 21 22 38 45 61 65 72",
    /* Not 7: a rescue reads and writes no stream's config. */
    [VERB_RESCUE] = "1 2 3 6 9 10 11 12 13 15 20 22 38 65 71 72",
    [VERB_PROMOTE] = ("1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 20 21 22 23 24 33 34 35 36 38 45 "
                      "54 55 60 62 65 66 67 68 72"),
    [VERB_CONSUMERS] = "6 7 9 10 11 12 13 15 17 20 21 22 25 38 57 65 72",
    [VERB_FAILOVER] =
        ("1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 20 21 22 23 24 25 29 30 31 32 "
         "33 34 35 36 38 39 40 41 42 43 44 45 46 47 54 55 57 60 62 65 66 67 68 71 72"),
    [VERB_EVACUATE] =
        ("1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 20 21 22 23 24 25 29 30 31 32 "
         "33 34 35 36 38 39 40 41 42 43 44 45 46 47 54 55 57 60 62 65 66 67 68 72 75 76 77"),
    [VERB_RECLAIM] = ("1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 20 21 22 23 24 25 33 34 35 36 38 "
                      "45 54 55 57 60 62 65 66 67 68 72"),
    [VERB_SWITCHOVER] = ("5 6 7 8 9 10 11 12 13 14 15 16 18 20 21 22 23 24 26 27 28 29 30 31 32 37 "
                         "38 39 40 41 42 43 44 45 46 47 62 63 65 68 70 72 73 74"),
    [VERB_RECONCILE] = "6 7 9 10 11 12 13 15 20 21 22 26 38 65 72",
    [VERB_DEMOTE] = "6 7 9 10 11 12 13 15 20 21 22 24 26 27 38 45 48 53 65 68 70 72 73 74",
    [VERB_FAILBACK] =
        ("5 6 7 8 9 10 11 12 13 14 15 16 18 20 21 22 23 24 26 27 29 30 31 32 37 38 39 "
         "40 41 42 43 44 45 46 47 48 53 62 63 65 68 70 72 73 74"),
    [VERB_RETIRE] = "1 2 3 6 7 9 10 11 12 13 15 20 21 22 38 50 51 52 65 72",
    [VERB_REPAIR] = "6 9 10 11 12 15 20 21 22 38 58 59 65 72",
    [VERB_OFFLINE] = "1 2 3 6 9 10 11 12 15 20 21 22 38 65 72",
    [VERB_CLEAR] = "6 9 10 11 12 15 20 21 22 38 65 69 72",
    [VERB_NUDGE] = "6 9 10 11 12 15 20 21 38 65 72",
    [VERB_RELIEVE] = "6 9 10 11 12 15 20 38 65 72",
    [VERB_LEADER] = "6 9 10 11 12 15 20 21 38 65 72",
    [VERB_FLIP] = "6 9 10 11 12 13 15 16 18 20 21 22 29 30 31 32 38 45 65 72",
    /* Not 7, 13, 21 and 22: they change nothing in NATS, and need only the lock there. */
    [VERB_FREEZE] = "6 9 10 11 12 15 20 38 39 40 41 42 43 44 65 72",
    [VERB_UNFREEZE] = "6 9 10 11 12 15 20 38 39 40 41 42 43 44 65 72",
    [VERB_RESTORE] = "6 9 10 11 12 15 20 38 39 40 41 42 43 44 65 72",
    [VERB_SYNC] = "6 9 10 11 12 15 20 38 39 40 41 42 43 44 65 72",
    [VERB_SCALE] = "6 9 10 11 12 15 20 38 39 40 41 42 43 44 65 72",
    [VERB_SECRETS] = "6 9 10 11 12 15 20 38 39 40 41 42 43 44 65 72",
};

static const char *const by_kind[PLAN_KINDS] = {
    [DO_RESCUE] = "1 2 3 6 15 22 75",
    [DO_ANNOUNCE] = "1 2 3 6 15 22 75",
    [DO_FENCE] = "1 2 3 5 6 15 21 22 26 27 61 75 76",
    [DO_WITHDRAW] = "6 15 22",
    [DO_KEEP] = "",
    [DO_SNAPSHOT] = "24",
    [DO_PROVE] = "6 15 21 22",
    [DO_PROMOTE] = "1 2 3 4 5 6 8 15 17 21 22 23",
    [DO_DELETE] = "1 2 3 4 5 6 8 15 17 21 22 23",
    /* Not 1 to 4, 17 and 23: the mirror is deleted by then, and stopping would leave no stream that takes
     * writes. 5 and 8 still prove that no other stream has the subjects. */
    [DO_RESTORE] = "5 6 8 15 21 22",
    [DO_OPEN_RESTORED] = "5 6 8 15 21 22",
    [DO_SOURCE] = "6 15 21 22",
    [DO_OPEN] = "1 2 3 4 5 6 8 15 17 21 22 23",
    [DO_CONSUMER] = "6 15 17 21 22",
    [DO_VERIFY] = "",
    [DO_UNFENCE] = "6 8 15 21 22 61",
    [DO_DRAIN] = "",
    [DO_SHED_LEADERS] = "6 15 21 22",
    [DO_QUIESCE] = "",
    [DO_AWAIT_SOURCING] = "",
    [DO_END_PULLS] = "6 15 21 22",
    [DO_COPY] = "6 15 21 22 26",
    [DO_REMOVE] = "6 15 21 22 26",
    /* Not 26: the step destroys nothing, and it fails by itself if its region is gone. */
    [DO_MIRROR] = "6 15 21 22",
    [DO_NUDGE] = "6 15 21 22",
    [DO_RELIEVE] = "6 15 21 22",
    [DO_LEADER] = "6 15 21 22",
    [DO_AWAIT_MIRRORS] = "6 15 22",
    [DO_FOLLOW] = "6 15 21 22 70",
    [DO_FLIP] = "6 15 22 29 32",
    [DO_SETUP] = "",
    [DO_DISCARD] = "1 2 3 6 15 21 22 75",
    [DO_REMOVE_PEER_TO_RETIRE] = "1 2 3 6 15 21 22 75",
    [DO_REMOVE_PEER_FOR_QUORUM] = "1 2 3 6 15 21 22 75",
    [DO_REJOIN] = "6 15 21 22",
    [DO_OFFLINE] = "1 2 3 6 15 22 75",
    [DO_REPAIR] = "6 15 21 22 59",
    [DO_CLEAR] = "6 15 21 22",
    [DO_HOLD] = "6 15 21 22",
    [DO_ERASE] = "6 15 21 22 33", /* and 1, 2 and 3 if the region is silent */
    [DO_CLONE] = "6 15 21 22",
    [DO_ADOPT] = "6 15 17 21 22",
    [DO_CONFIGURE] = "6 15 21 22",
    [DO_END_COPY] = "6 15 21 22 26",
    [DO_DISCARD_ORIGIN] = "6 15 21 22 26",
    [DO_SUPERSEDE] = "6 15 21 22",
    [DO_DELETE_MIRROR] = "6 15 21 22 26",
    [DO_HOME] = "6 15 21 22",
    [DO_MOVE] = "6 15 21 22 26 70",
    [DO_RENEW_TAIL] = "6 15 21 22 26",
    [DO_TRIAL] = "6 15 21 22",
    [DO_PRUNE] = "6 15 21 22",
    [DO_APPLY_HOLES] = "6 15 22",
    [DO_INTEREST] = "6 15 21 22",
    [DO_RESIZE] = "6 15 21 22",
    [DO_ADMIT] = "6 15 21 22",
    [DO_FILL] = "1 2 3 4 5 6 8 15 17 21 22 23",
    [DO_RELINK] = "6 15 21 22",
    [DO_ATTACH] = "6 15 21 22",
    [DO_SCHEDULES] = "6 15 21 22",
    [DO_REVERT] = "6 15 21 22",
    [DO_ADVANCE] = "6 15 21 22",
    [DO_RECONNECT] = "6 15 22",
    [DO_ALIGN] = "6 15 21 22",
    [DO_NEWEST] = "6 15 21 22",
    [DO_CREATE_EMPTY] = "6 15 21 22",
    [DO_OPEN_EMPTY] = "6 15 21 22",
    [DO_SESSIONS] = "6 15 21 22",
    [DO_UNMIRROR] = "1 2 3 4 5 6 8 15 17 21 22 23",
    [DO_PURGE] = "6 15 21 22",
    [DO_MOVE_CONSUMERS] = "6 15 17 21 22",
    [DO_DISCONNECT] = "6 15 22",
    [DO_LISTEN] = "",
    [DO_WAKE_CLIENTS] = "",
    [DO_BRIDGE] = "6 15 21 22",
    [DO_UNBRIDGE] = "6 15 21 22",
    [DO_BRIDGE_GETS] = "6 15 21 22",
    [DO_UNBRIDGE_GETS] = "",
    [DO_HOLD_WATCHES] = "6 15 21 22",
    [DO_RELEASE_WATCHES] = "6 15 21 22",
    [DO_CANCEL_MOVE] = "1 2 3 6 15 21 22 75",
    [DO_UNRESERVE] = "6 15 21 22",
    [DO_KUBE_FREEZE] = "6 15 22",
    [DO_KUBE_UNFREEZE] = "6 15 22",
    [DO_KUBE_READ_ONLY] = "6 15 22",
    [DO_KUBE_RESTORE] = "6 15 22",
    [DO_KUBE_SYNC] = "6 15 22",
    [DO_KUBE_REFRESH] = "6 15 22",
    [DO_KUBE_SCALE] = "6 15 22",
    [DO_KUBE_READY] = "",
    [DO_KUBE_HOLD] = "6 15 22",
    [DO_KUBE_VERIFY] = "",
    [DO_COMMAND] = "6 15 22",
    [DO_HTTP] = "6 15 22",
    [DO_APPROVAL] = "6 15 22",
};

static void put_id(struct strbuf *ids, const struct guard *guard)
{
    strbuf_put(ids, ids->length > 0 ? " " : "");
    strbuf_put(ids, guard->id + 1);
}

/* Prints a row that differs, so that one run shows them all. */
static bool is_pinned(const char *name, struct strbuf *ids, const char *pinned)
{
    bool is_equal = pinned != NULL && strcmp(ids->text, pinned) == 0;
    if (!is_equal) {
        print_error("%s has the guards \"%s\"\n", name, ids->text);
    }
    strbuf_destroy(ids);
    return is_equal;
}

static void each_verb_has_its_guards(void **state)
{
    (void)state;
    bool are_all_pinned = true;
    for (enum plan_verb verb = 0; verb < VERBS; verb++) {
        struct strbuf ids;
        strbuf_init(&ids, alloc_heap());
        for (size_t i = 0; i < guard_count; i++) {
            if (guard_applies_to(guard_table[i], verb)) {
                put_id(&ids, guard_table[i]);
            }
        }
        are_all_pinned =
            is_pinned(name_of(&names_plan_verb, verb), &ids, by_verb[verb]) && are_all_pinned;
    }
    assert_true(are_all_pinned);
}

static void each_step_kind_has_its_guards(void **state)
{
    (void)state;
    bool are_all_pinned = true;
    for (enum plan_kind kind = 0; kind < PLAN_KINDS; kind++) {
        struct strbuf ids;
        strbuf_init(&ids, alloc_heap());
        for (size_t i = 0; i < guard_count; i++) {
            if (step_kind_has(kind, guard_table[i]->before)) {
                put_id(&ids, guard_table[i]);
            }
        }
        are_all_pinned =
            is_pinned(name_of(&names_plan_kind, kind), &ids, by_kind[kind]) && are_all_pinned;
    }
    assert_true(are_all_pinned);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_verb_has_its_guards),
        cmocka_unit_test(each_step_kind_has_its_guards),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
