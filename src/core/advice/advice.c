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

#define PLAIN_LIST_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-/,"

static const char *const kind_words[] = {
    [NEXT_NOTHING] = "nothing",
    [NEXT_WATCH] = "watch",
    [NEXT_WAIT] = "wait",
    [NEXT_RECONNECT] = "reconnect",
    [NEXT_FENCE] = "fence",
    [NEXT_RESCUE] = "rescue",
    [NEXT_PROMOTE] = "promote",
    [NEXT_MOVE_LEADER] = "leader",
    [NEXT_NUDGE] = "nudge",
    [NEXT_RESTART] = "restart",
    [NEXT_REPAIR_LINK] = "repair link",
    [NEXT_UNFENCE] = "unfence",
    [NEXT_RECONCILE] = "reconcile",
    [NEXT_FLIP] = "flip",
    [NEXT_RECLAIM] = "reclaim",
    [NEXT_FAILBACK] = "failback",
    [NEXT_FINISH] = "finish",
    [NEXT_RELIEVE] = "relieve",
    [NEXT_EVACUATE] = "evacuate",
};
const struct name_table names_next_kind = {kind_words, ARRAY_COUNT(kind_words)};

static const char *const fence_words[] = {
    [FENCE_NOT_NEEDED] = "not needed", [FENCE_OPEN] = "open",     [FENCE_UNCERTAIN] = "uncertain",
    [FENCE_CLOSED] = "closed",         [FENCE_ALWAYS] = "always", [FENCE_UNKNOWN] = "unknown",
};
const struct name_table names_fence_window = {fence_words, ARRAY_COUNT(fence_words)};

/* False if the name needs quotes or might be cut off. The options then have a placeholder. */
static bool print_options(const struct next_view *step, struct next_stream_name name,
                          char out[ADVICE_BYTES])
{
    char ref[ADVICE_BYTES] = "";
    if (name.account != NULL) {
        LINE_ADD(ref, sizeof(ref), name.account, "/");
    }
    line_add(ref, sizeof(ref), name.stream);
    bool is_plain = strlen(ref) < ADVICE_BYTES / 3 && strchr(ref, ',') == NULL &&
                    shell_word_is_plain(name.stream) &&
                    (name.account == NULL || shell_word_is_plain(name.account));
    out[0] = '\0';
    if (step->creates_empty) {
        LINE_ADD(out, ADVICE_BYTES, " --create-empty ", is_plain ? ref : "STREAM");
    }
    if (!step->creates_empty || step->skips_others) {
        LINE_ADD(out, ADVICE_BYTES, " --streams ", is_plain ? ref : "STREAM");
    }
    return is_plain;
}

/* A first name that is not plain is left to the operator, and further ones to the next step. */
static void add_streams(const struct next_view *step, char out[ADVICE_BYTES])
{
    char options[ADVICE_BYTES];
    (void)print_options(step, (struct next_stream_name){step->account, step->stream}, options);
    line_add(out, ADVICE_BYTES, options);
    for (size_t i = 0; i < ARRAY_COUNT(step->more) && step->more[i].stream != NULL; i++) {
        if (print_options(step, step->more[i], options) &&
            strlen(out) + strlen(options) < ADVICE_BYTES) {
            line_add(out, ADVICE_BYTES, options);
        }
    }
}

bool next_names_from(const struct next_view *step)
{
    return !step->has_to && (step->kind == NEXT_UNFENCE || step->has_from);
}

void next_command(const struct next_view *step, char out[ADVICE_BYTES])
{
    const char *verb = step->verb != NULL ? step->verb : step->plan;
    line_set(out, ADVICE_BYTES, "");
    bool resumes = step->run != NULL && step->except == NULL;
    if (resumes) { /* its id may come from another machine, through the state bucket */
        line_add(out, ADVICE_BYTES, "run --resume ");
        line_add(out, ADVICE_BYTES, shell_word_is_plain(step->run) ? step->run : "RUN");
        line_add(out, ADVICE_BYTES, " --reason TEXT");
    } else if (verb != NULL) {
        line_add(out, ADVICE_BYTES, "plan ");
        line_add(out, ADVICE_BYTES, verb);
        if (step->server != NULL) {
            LINE_ADD(out, ADVICE_BYTES, " ",
                     shell_word_is_plain(step->server) ? step->server : "SERVER");
        }
    } else if (step->setup != NULL) {
        LINE_ADD(out, ADVICE_BYTES, "setup ", step->setup);
    } else if (step->acknowledges) {
        line_add(out, ADVICE_BYTES, "acknowledge");
    }
    if (!resumes && (next_names_from(step) || step->has_to) && step->region != NULL) {
        LINE_ADD(out, ADVICE_BYTES, step->has_to ? " --to " : " --from ",
                 shell_word_is_plain(step->region) ? step->region : "REGION");
    }
    if (step->stream != NULL) {
        add_streams(step, out);
    }
    if (step->except != NULL) {
        size_t length = strspn(step->except, PLAIN_LIST_CHARS);
        bool is_plain = step->except[length] == '\0' && length < ADVICE_BYTES / 2;
        LINE_ADD(out, ADVICE_BYTES, " --except ", is_plain ? step->except : "STREAMS");
    }
}
