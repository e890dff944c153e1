/*
 * advice.c - the names of steps of advice and of fence windows.
 *
 * See: next_step.c, fence_window.c, quorum_advice.c
 */
#include "farshore/core/advice/advice.h"

#include <string.h>

#include "core/util/line.h"
#include "core/util/shell_word.h"
#include "farshore/base/array.h"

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
    [STEP_FINISH] = "finish",
};
const struct name_table names_step_kind = {step_words, ARRAY_COUNT(step_words)};

static const char *const fence_words[] = {
    [FENCE_NOT_NEEDED] = "not needed", [FENCE_OPEN] = "open",     [FENCE_UNCERTAIN] = "uncertain",
    [FENCE_CLOSED] = "closed",         [FENCE_ALWAYS] = "always", [FENCE_UNKNOWN] = "unknown",
};
const struct name_table names_fence_window = {fence_words, ARRAY_COUNT(fence_words)};

/* A name that needs quotes or might be cut off is left to the operator. */
static void add_stream(const struct step_view *step, char out[ADVICE_BYTES])
{
    char ref[ADVICE_BYTES] = "";
    if (step->account != NULL) {
        LINE_ADD(ref, sizeof(ref), step->account, "/");
    }
    line_add(ref, sizeof(ref), step->stream);
    bool is_plain = strlen(ref) < ADVICE_BYTES / 3 && strchr(ref, ',') == NULL &&
                    shell_word_is_plain(step->stream) &&
                    (step->account == NULL || shell_word_is_plain(step->account));
    LINE_ADD(out, ADVICE_BYTES, step->creates_empty ? " --create-empty " : " --streams ",
             is_plain ? ref : "STREAM");
}

bool step_names_from(const struct step_view *step)
{
    return !step->has_to && (step->kind == STEP_UNFENCE || step->has_from);
}

void step_command(const struct step_view *step, char out[ADVICE_BYTES])
{
    const char *verb = step->verb != NULL ? step->verb : step->plan;
    line_set(out, ADVICE_BYTES, "");
    if (step->run != NULL) { /* its id may come from another machine, through the state bucket */
        line_add(out, ADVICE_BYTES, "run --resume ");
        line_add(out, ADVICE_BYTES, shell_word_is_plain(step->run) ? step->run : "RUN");
        line_add(out, ADVICE_BYTES, " --reason TEXT");
    } else if (verb != NULL) {
        line_add(out, ADVICE_BYTES, "plan ");
        line_add(out, ADVICE_BYTES, verb);
    } else if (step->setup != NULL) {
        LINE_ADD(out, ADVICE_BYTES, "setup ", step->setup);
    } else if (step->acknowledges) {
        line_add(out, ADVICE_BYTES, "acknowledge");
    }
    if (step->run == NULL && (step_names_from(step) || step->has_to) && step->region != NULL) {
        LINE_ADD(out, ADVICE_BYTES, step->has_to ? " --to " : " --from ",
                 shell_word_is_plain(step->region) ? step->region : "REGION");
    }
    if (step->stream != NULL) {
        add_stream(step, out);
    }
}
