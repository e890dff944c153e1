/*
 * plan_names.c - the names in plans, guards and locks, and the run traits of each verb.
 */
#include "farshore/core/formats/plan_names.h"

#include "farshore/core/guards/guard.h"

#define TABLE(table, list)                                                                         \
    const struct name_table table = {.words = (list), .count = sizeof(list) / sizeof((list)[0])}

#define VERB(constant, name) #name,
static const char *const verb_words[VERBS] = {VERB_LIST};
TABLE(names_plan_verb, verb_words);

#define STEP_KIND(constant, id, name) name,
static const char *const kind_words[PLAN_KINDS] = {STEP_KIND_LIST};
TABLE(names_plan_kind, kind_words);

#define LIVE_MOVE (RUN_CHANGES_WRITER | RUN_PAUSES_WRITES | RUN_RELOCATES_STREAMS | RUN_MOVES_LIVE)
#define NAME_SWAP (RUN_CHANGES_WRITER | RUN_PAUSES_WRITES | RUN_ABANDONS_FROM | RUN_RECLAIMS_NAMES)

static const unsigned run_traits[VERBS] = {
    [VERB_FENCE] = RUN_FENCES_FROM | RUN_ONLY_FENCES,
    [VERB_REOPEN] = RUN_FENCES_FROM | RUN_ONLY_FENCES,
    [VERB_PROMOTE] = RUN_CHANGES_WRITER | RUN_FAILS_OVER | RUN_ABANDONS_FROM,
    [VERB_CONSUMERS] = RUN_ABANDONS_FROM,
    [VERB_FAILOVER] = NAME_SWAP | RUN_FAILS_OVER | RUN_FENCES_FROM | RUN_FULL_FAILOVER,
    [VERB_EVACUATE] = NAME_SWAP | RUN_FAILS_OVER | RUN_FENCES_FROM | RUN_FULL_FAILOVER,
    [VERB_SWITCHOVER] = LIVE_MOVE,
    [VERB_RECONCILE] = RUN_RECONCILES,
    [VERB_DEMOTE] = RUN_RELOCATES_STREAMS,
    [VERB_FAILBACK] = LIVE_MOVE | RUN_RETURNS_HOME,
    [VERB_REPAIR] = RUN_ONLY_REPAIRS,
    [VERB_RECLAIM] = NAME_SWAP | RUN_ONLY_RECLAIMS,
};

unsigned run_traits_of(const char *verb)
{
    unsigned value = 0;
    return verb != NULL && name_value(&names_plan_verb, verb, &value) ? run_traits[value] : 0;
}

static const char *const recipe_words[] = {
    [RECIPE_BY_VERSION] = "by-version",
    [RECIPE_IN_PLACE] = "in-place",
    [RECIPE_RESTORE] = "restore",
    [RECIPE_SOURCES] = "sources",
};
TABLE(names_plan_recipe, recipe_words);

static const char *const floors_words[] = {
    [FLOORS_REDELIVER] = "redeliver",
    [FLOORS_SKIP] = "skip",
};
TABLE(names_plan_floors, floors_words);

static const char *const tail_words[] = {
    [PLAN_TAIL_MISSING] = "missing",     [PLAN_TAIL_UNKNOWN] = "unknown",
    [PLAN_TAIL_LAGGING] = "lagging",     [PLAN_TAIL_SMALL] = "too-small",
    [PLAN_TAIL_FOLLOWING] = "following", [PLAN_TAIL_GAPS] = "gaps",
    [PLAN_TAIL_GATE] = "gate",
};
TABLE(names_plan_tail_state, tail_words);

static const char *const guard_words[] = {
    [GUARD_GO] = "GO",
    [GUARD_WARN] = "WARN",
    [GUARD_STOP] = "STOP",
};
TABLE(names_guard_state, guard_words);

static const char *const lock_words[] = {
    [LOCK_UNASKED] = "UNASKED", [LOCK_MISSING] = "MISSING", [LOCK_SILENT] = "SILENT",
    [LOCK_FREE] = "FREE",       [LOCK_OTHERS] = "OTHERS",   [LOCK_OURS] = "OURS",
};
TABLE(names_lock_state, lock_words);
