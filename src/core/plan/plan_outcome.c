/*
 * plan_outcome.c - what a plan has achieved once all its steps are done.
 *
 * Rules: a dead origin's unreplicated messages are "stranded" while a reconcile can recover them, and "lost"
 *        otherwise. Both are ranges, because only the dead region knows its last writes.
 * See:   tests/unit/core/plan/names/test_plan_reclaim.c
 */
#include "farshore/core/plan/plan_outcome.h"

#include <string.h>

#include "core/util/line.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/plan/plan.h"
#include "farshore/core/plan/verb.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/name_fit.h"
#include "farshore/core/util/wide.h"
#include "plan_impl.h"

#define LEFT_OUT_CHARS 48 /* for the names of the streams that were left out */

#define ADD(...) LINE_ADD(out, RUN_OUTCOME_BYTES, __VA_ARGS__)

/* "3 NOUNs RESULT". Without a phase, the plan's streams are counted; without a noun, nothing is. */
static const struct {
    const char *noun, *result;
    enum phase phase;
} results[VERBS] = {
    [VERB_FENCE] = {"stream", "fenced", PHASE_FENCE},
    [VERB_UNFENCE] = {"stream", "unfenced", PHASE_UNFENCE},
    [VERB_REOPEN] = {"stream", "fenced", PHASE_FENCE},
    [VERB_RESCUE] = {NULL, "the meta quorum is restored", PHASE_OTHER},
    [VERB_PROMOTE] = {"mirror", "promoted", PHASE_OTHER},
    [VERB_CONSUMERS] = {"consumer", "recreated", PHASE_CONSUMERS},
    [VERB_FAILOVER] = {"stream", "failed over", PHASE_OTHER},
    [VERB_EVACUATE] = {"stream", "evacuated", PHASE_OTHER},
    [VERB_SWITCHOVER] = {"stream", "switched over", PHASE_OTHER},
    [VERB_RECONCILE] = {NULL, "", PHASE_OTHER}, /* only its steps know the streams and messages */
    [VERB_DEMOTE] = {"stream", "mirrored again", PHASE_OTHER},
    [VERB_FAILBACK] = {"stream", "failed back", PHASE_OTHER},
    [VERB_NUDGE] = {"mirror", "reconnected", PHASE_NUDGE},
    [VERB_LEADER] = {NULL, "the meta leader has moved", PHASE_OTHER},
    [VERB_RELIEVE] = {NULL, "the leaders have moved off ", PHASE_OTHER},
    [VERB_FLIP] = {NULL, "", PHASE_OTHER}, /* as for any plan that changes only DNS */
    [VERB_RECLAIM] = {"stream name", "reclaimed", PHASE_OTHER},
    [VERB_FREEZE] = {"controller", "frozen", PHASE_FREEZE},
    [VERB_UNFREEZE] = {"controller", "unfrozen", PHASE_UNFREEZE},
    [VERB_RESTORE] = {NULL, "the backup is restored", PHASE_OTHER},
    [VERB_SYNC] = {"Argo CD app", "synced", PHASE_SYNC},
    [VERB_SCALE] = {"workload", "scaled", PHASE_SCALE},
    [VERB_SECRETS] = {"secret", "refreshed", PHASE_SECRETS},
    [VERB_RETIRE] = {NULL, "the region is retired, and the messages that only it had are lost",
                     PHASE_OTHER},
    [VERB_REPAIR] = {"mirror", "repaired", PHASE_REPAIR},
    [VERB_OFFLINE] = {"server", "flagged offline", PHASE_OFFLINE},
    [VERB_CLEAR] = {NULL, "the set-aside folders are deleted", PHASE_OTHER},
};

static bool is_moved(const struct plan_stream *stream)
{
    return stream->lack == NULL && !stream->naming.is_left && !stream->is_uncounted;
}

static int64_t count_objects(const struct plan *plan, enum phase phase)
{
    int64_t count = 0;
    for (uint32_t i = 0; phase == PHASE_OTHER && i < plan->stream_count; i++) {
        count += is_moved(&plan->streams[i]) ? 1 : 0;
    }
    for (uint32_t i = 0; phase != PHASE_OTHER && i < plan->step_count; i++) {
        struct step_class step = step_class_of(plan->steps[i].id);
        count += step.phase == phase && step.is_counted ? 1 : 0;
    }
    return count;
}

static void add_count(char *out, int64_t count, const char *noun, const char *result)
{
    line_count(out, RUN_OUTCOME_BYTES, count);
    ADD(" ", noun, count == 1 ? " " : "s ", result);
}

/* The first number is that of the confirmation phrase, which leaves out origins without a pair. */
static void add_uncounted(const struct plan *plan, char *out)
{
    int64_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        count += plan->streams[i].is_uncounted && plan->streams[i].lack == NULL ? 1 : 0;
    }
    if (count > 0 && verb_has(plan->verb, VERB_MOVES_LIVE)) {
        ADD(", ");
        add_count(out, count, "new stream", "moved too");
    }
}

struct unreplicated {
    struct message_range range;
    struct allowance unseen;
};

static void add_stream(struct unreplicated *sum, const struct plan_stream *stream, int64_t low,
                       int64_t high)
{
    bool is_whole =
        high >= stream->loss.high; /* a part of the loss need not include its allowance */
    message_range_add(&sum->range, high >= 0 ? wide_least(low, high) : low,
                      is_whole ? allowance_add(&sum->unseen, stream->loss.unseen, high) : high);
}

static void count_unreplicated(const struct plan_stream *stream, struct unreplicated *stranded,
                               struct unreplicated *lost)
{
    const struct plan_naming *naming = &stream->naming;
    int64_t low = stream->loss.low;
    if (stream->is_promoted) { /* no mirror is left that has a loss */
        low =
            wide_later(low, wide_signed(json_u64(json_span_text(stream->record), "lost_at_least")));
    }
    if (!naming->is_reclaimed && naming->emptied == EMPTY_NOT_CHOSEN) { /* the origin remains */
        add_stream(stranded, stream, low, stream->loss.is_known ? stream->loss.high : -1);
        message_range_add(&lost->range, stream->holes, stream->holes > 0 ? -1 : 0);
    } else if (!naming->is_reconciled) {
        add_stream(stranded, stream, naming->unrecoverable == 0 ? low : 0, naming->recoverable);
        add_stream(lost, stream, naming->recoverable == 0 ? low : 0, naming->unrecoverable);
    }
}

static void add_unreplicated(const struct plan *plan, struct outcome_counts *counts, char *out)
{
    struct unreplicated stranded = {0}, lost = {0};
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (is_moved(&plan->streams[i])) {
            count_unreplicated(&plan->streams[i], &stranded, &lost);
        }
    }
    counts->has_estimate = true;
    counts->stranded = stranded.range;
    counts->lost = lost.range;
    counts->bare = plan->loss.bare;
    ADD(", ");
    if (stranded.range.high != 0) {
        message_range_print(stranded.range, out, RUN_OUTCOME_BYTES);
        ADD(" stranded in ", plan->from, ", ");
    }
    if (stranded.range.high != 0 && lost.range.high == 0) {
        ADD("0 known to be"); /* a power cut may have taken stranded ones from the disks */
    } else {
        message_range_print(lost.range, out, RUN_OUTCOME_BYTES);
    }
    ADD(" lost");
    if (plan->loss.bare > 0) {
        ADD(", ");
        add_count(out, plan->loss.bare, "stream", "without a mirror left behind");
    }
}

/* A deleted origin without a tail mirror or a folder has no step, so a reconcile's counts leave it out. */
static void add_partial_reconcile(const struct plan *plan, struct outcome_counts *counts, char *out)
{
    int64_t read = 0;
    int64_t all = count_objects(plan, PHASE_OTHER);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_recovery *recovery = &plan->streams[i].recovery;
        read += recovery->reads_folders || recovery->reads_tail_mirror ? 1 : 0;
    }
    if (read > 0 && read < all) {
        counts->streams = all;
        counts->streams_read = read;
        line_count(out, RUN_OUTCOME_BYTES, read);
        ADD(" of ");
        add_count(out, all, "stream",
                  "reconciled (the others have no tail mirror or folder to read)");
    }
}

static void add_results(const struct plan *plan, struct outcome_counts *counts, char *out)
{
    const char *noun = results[plan->verb].noun;
    if (plan_is_only_dns(plan)) {
        ADD("DNS points to ", plan_dns_points_to(plan));
        return;
    }
    if (plan->verb == VERB_RECONCILE) {
        add_partial_reconcile(plan, counts, out);
    }
    if (noun == NULL) {
        ADD(results[plan->verb].result, plan->relief.server);
        ADD(plan->relief.stays != NULL ? ", except " : "", plan->relief.stays);
        return;
    }
    int64_t count = count_objects(plan, results[plan->verb].phase);
    if (count == 0) {
        return;
    }
    add_count(out, count, noun, results[plan->verb].result);
    if (results[plan->verb].phase == PHASE_OTHER) {
        counts->streams = counts->streams_read = count;
    }
    add_uncounted(plan, out);
    if (verb_has(plan->verb, VERB_LOSES_MESSAGES | VERB_RECLAIMS)) {
        add_unreplicated(plan, counts, out);
    }
}

bool plan_dns_is_there(const struct plan *plan)
{
    bool is_there = plan->lead_count > 0;
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        is_there = is_there && plan->leads[i].is_there;
    }
    return is_there;
}

void plan_name_left_out(struct plan *plan, const struct plan_request *request)
{
    char names[LEFT_OUT_BYTES] = "", first[NAME_FIT_BYTES];
    size_t named = 1, count = request->excepted_count;
    if (count == 0) {
        return;
    }
    text_copy(names, LEFT_OUT_CHARS + 1,
              name_fit(request->excepted[0], NULL, LEFT_OUT_CHARS, "~", first));
    while (named < count && strlen(names) + strlen(request->excepted[named]) < LEFT_OUT_CHARS) {
        LINE_ADD(names, sizeof(names), ", ", request->excepted[named++]);
    }
    if (named < count) {
        line_add(names, sizeof(names), " and ");
        line_count(names, sizeof(names), (int64_t)(count - named));
        line_add(names, sizeof(names), " more");
    }
    plan->left_out = plan_keep_clean(plan, names);
    plan->left_out_count = (uint32_t)count;
}

struct outcome_counts plan_outcome_print(const struct plan *plan, char out[RUN_OUTCOME_BYTES])
{
    struct outcome_counts counts = {0};
    out[0] = '\0';
    if (plan->lack != NULL) {
        return counts;
    }
    add_results(plan, &counts, out);
    counts.was_dns_there = plan_dns_is_there(plan);
    if (plan->left_out != NULL) {
        counts.left_out = plan->left_out_count;
        text_copy(counts.left_out_names, sizeof(counts.left_out_names), plan->left_out);
        ADD(out[0] != '\0' ? ", " : "");
        add_count(out, counts.left_out, "stream", "left out");
        ADD(" (", plan->left_out, ")");
    }
    if (counts.streams > 0 && !plan->peer_removal.is_planned &&
        (plan->peer_removal.server != NULL || plan->peer_removal.obstacle != NULL)) {
        ADD("; " OUTCOME_QUORUM_ENDS);
    }
    return counts;
}
