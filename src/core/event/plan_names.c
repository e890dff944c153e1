/*
 * plan_names.c - the words of plans, guards and locks.
 *
 * Rules: as in names.c.
 */
#include "farshore/core/plan_names.h"

#include "farshore/core/guard.h"

#define TABLE(table, list)                                                                         \
    const struct name_table table = {.words = (list), .count = sizeof(list) / sizeof((list)[0])}

static const char *const verb_words[VERBS] = {
    [VERB_FENCE] = "fence",         [VERB_UNFENCE] = "unfence",
    [VERB_REOPEN] = "reopen",       [VERB_RESCUE] = "rescue",
    [VERB_PROMOTE] = "promote",     [VERB_CONSUMERS] = "consumers",
    [VERB_FAILOVER] = "failover",   [VERB_SWITCHOVER] = "switchover",
    [VERB_RECONCILE] = "reconcile", [VERB_DEMOTE] = "demote",
    [VERB_FAILBACK] = "failback",   [VERB_NUDGE] = "nudge",
    [VERB_LEADER] = "leader",       [VERB_FLIP] = "flip",
};
TABLE(names_plan_verb, verb_words);

static const char *const kind_words[PLAN_KINDS] = {
    [DO_RESCUE] = "RESCUE",     [DO_ANNOUNCE] = "ANNOUNCE", [DO_FENCE] = "FENCE",
    [DO_WITHDRAW] = "WITHDRAW", [DO_KEEP] = "KEEP",         [DO_SNAPSHOT] = "SNAPSHOT",
    [DO_PROVE] = "PROVE",       [DO_PROMOTE] = "PROMOTE",   [DO_DELETE] = "DELETE",
    [DO_RESTORE] = "RESTORE",   [DO_SOURCE] = "SOURCE",     [DO_OPEN] = "OPEN",
    [DO_CONSUMER] = "CONSUMER", [DO_VERIFY] = "VERIFY",     [DO_UNFENCE] = "UNFENCE",
    [DO_GIVE] = "GIVE",         [DO_DRAIN] = "DRAIN",       [DO_COPY] = "COPY",
    [DO_REMOVE] = "REMOVE",     [DO_MIRROR] = "MIRROR",     [DO_WAKE] = "WAKE",
    [DO_LEAD] = "LEAD",         [DO_FOLLOW] = "FOLLOW",     [DO_FLIP] = "FLIP",
    [DO_SETUP] = "SETUP",
};
TABLE(names_plan_kind, kind_words);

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
