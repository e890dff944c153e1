/*
 * advice.c - the names of steps of advice and of fence windows.
 *
 * See: next_step.c, fence_window.c, quorum_advice.c
 */
#include "farshore/core/advice.h"

static const char *const step_words[] = {
    [STEP_NOTHING] = "nothing",
    [STEP_WATCH] = "watch",
    [STEP_WAIT] = "wait",
    [STEP_RECONNECT] = "reconnect",
    [STEP_FENCE] = "fence",
    [STEP_RESCUE] = "rescue",
    [STEP_PROMOTE] = "promote",
    [STEP_MOVE_LEADER] = "leader",
    [STEP_NUDGE] = "nudge",
    [STEP_RESTART] = "restart",
    [STEP_REPAIR_LINK] = "repair link",
    [STEP_UNFENCE] = "unfence",
    [STEP_RECONCILE] = "reconcile",
    [STEP_FLIP] = "flip",
    [STEP_RECLAIM] = "reclaim",
    [STEP_FAILBACK] = "failback",
};
const struct name_table names_step_kind = {step_words, sizeof(step_words) / sizeof(step_words[0])};

static const char *const fence_words[] = {
    [FENCE_NOT_NEEDED] = "not needed", [FENCE_OPEN] = "open",     [FENCE_UNCERTAIN] = "uncertain",
    [FENCE_CLOSED] = "closed",         [FENCE_ALWAYS] = "always", [FENCE_UNKNOWN] = "unknown",
};
const struct name_table names_fence_window = {fence_words,
                                              sizeof(fence_words) / sizeof(fence_words[0])};
