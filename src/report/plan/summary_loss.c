/*
 * summary_loss.c - the rows of a plan's summary about what is lost, and what cannot be undone.
 *
 * Rules: an unknown loss is called unknown, and a loss is only called temporary if it can be recovered.
 * See:   tests/unit/report/plan/test_plan_summary.c
 */
#include <stdckdint.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/saved_holes.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "farshore/report/plan_out.h"
#include "guard_briefs.h"
#include "summary_impl.h"

#define NAMED_MOST 3 /* streams in one row */

/* The origins that the plan deletes. */
struct deleted {
    uint32_t count, gated, reconciled;
    int64_t unrecoverable;   /* what no gate and no tail mirror saves; -1 unknown */
    struct allowance unseen; /* of those */
};

static struct deleted count_deleted(const struct plan *plan)
{
    struct deleted all = {0};
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_naming *naming = &plan->streams[i].naming;
        if (!naming->is_reclaimed) {
            continue;
        }
        all.count++;
        all.gated += naming->tail == PLAN_TAIL_GATE ? 1 : 0;
        all.reconciled += naming->is_reconciled ? 1 : 0;
        int64_t lost = plan_naming_lost(naming);
        if (lost >= plan->streams[i].loss.high) {
            lost = allowance_add(&all.unseen, plan->streams[i].loss.unseen, lost);
        }
        if (all.unrecoverable < 0 || lost < 0 ||
            ckd_add(&all.unrecoverable, all.unrecoverable, lost)) {
            all.unrecoverable = -1;
        }
    }
    return all;
}

int64_t summary_count_unrecoverable(const struct plan *plan)
{
    return count_deleted(plan).unrecoverable;
}

static int64_t count_dropped(const struct plan *plan)
{
    int64_t messages = 0;
    for (uint32_t i = 0; i < plan->drop_count && verb_has(plan->verb, VERB_DEMOTES); i++) {
        messages = wide_add(messages, plan->drops[i].messages);
    }
    return messages;
}

/* A stream without a mirror is never deleted, so its part of the loss is not permanent. */
static bool is_all_permanent(const struct plan *plan, const struct deleted *deleted)
{
    const struct total_loss_view *loss = &plan->loss;
    return loss->unknown == 0 && !loss->is_unbounded && loss->bare == 0 && loss->high > 0 &&
           !verb_has(plan->verb, VERB_RECLAIMS) && deleted->unrecoverable >= loss->high &&
           deleted->unseen.own >= loss->unseen.own;
}

/* Follows a number of messages. */
static void put_duration(const struct plan *plan, struct strbuf *out)
{
    const struct deleted deleted = count_deleted(plan);
    if (is_all_permanent(plan, &deleted)) {
        strbuf_put(out, ", all PERMANENTLY");
    } else if (deleted.unrecoverable > 0) {
        strbuf_put(out, ", up to ");
        plan_put_range(deleted.unrecoverable, deleted.unrecoverable, out);
        strbuf_put(out, " of them PERMANENTLY");
    } else if (deleted.unrecoverable < 0) {
        STRBUF_PUT(out, plan->loss.bare > 0 ? ", an UNKNOWN number" : ", possibly all",
                   " of them PERMANENTLY");
    } else {
        /* Servers acknowledge a message before they sync it, so intact disks are not enough. */
        STRBUF_PUT(out, ", recoverable if ", plan->from, " returns with them on disk",
                   deleted.count > deleted.gated ? ", except perhaps the newest" : "");
    }
}

static void put_failover_loss(const struct plan *plan, struct strbuf *out)
{
    const struct total_loss_view *loss = &plan->loss;
    bool is_unknown = loss->unknown > 0 || loss->is_unbounded;
    int64_t likely = total_loss_likely(loss);
    if (is_unknown && loss->low == 0) {
        strbuf_put(out, "an UNKNOWN number of messages");
    } else if (likely >= 0) {
        strbuf_put(out, "likely ");
        plan_put_range(loss->low, likely, out);
        strbuf_put(out, likely == 1 ? " message (up to " : " messages (up to ");
        plan_put_range(loss->high, loss->high, out);
        STRBUF_PUT(out, " so far if only cut off", loss->is_own_estimate ? ", own estimate)" : ")");
    } else {
        plan_put_range(loss->low, is_unknown ? -1 : loss->low, out);
        strbuf_put(out, loss->low == 1 ? " message" : " messages");
        const char *so_far = loss->may_grow_per_s > 0 ? " so far" : "";
        if (!is_unknown && loss->high > loss->low) {
            strbuf_put(out, " (up to ");
            plan_put_range(loss->high, loss->high, out);
            STRBUF_PUT(out, so_far, loss->is_own_estimate ? ", own estimate)" : ")");
        } else {
            STRBUF_PUT(out, loss->is_own_estimate ? OWN_ESTIMATE : "", so_far);
        }
    }
    put_duration(plan, out);
    if (loss->unknown > 0 && loss->low > 0) {
        strbuf_put(out, "; the loss of ");
        phase_put_count(loss->unknown, "stream", out);
        strbuf_put(out, " is UNKNOWN");
    }
}

/* The part of a failover's loss that is in streams without a mirror. */
static void add_left_behind(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    struct strbuf *out = &summary->text;
    int64_t low = 0, high = 0;
    struct allowance unseen = {0};
    bool is_known = true;
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        const struct stream_fate *fate = &plan->fates[i];
        if (fate->action == FATE_LOSE && !fate->is_loss_accepted) {
            is_known = is_known && fate->loss.is_known && fate->loss.high >= 0;
            low = wide_add(low, fate->loss.low);
            high = wide_add(high, allowance_add(&unseen, fate->loss.unseen, fate->loss.high));
        }
    }
    strbuf_put(out, "the total includes ");
    if (is_known && high > 1) {
        plan_put_range(low, high, out);
    } else {
        strbuf_put(out, "all");
    }
    strbuf_put(out, " messages of ");
    phase_put_count(plan->loss.bare, "stream", out);
    STRBUF_PUT(out, " without a mirror: they stay in ", plan->from,
               ", and are lost if it never returns");
    summary_end_row(summary, SUMMARY_FACT, SEV_INFO, "");
}

/* What a reconcile will not bring back. False, with nothing appended, if there is no such thing. */
static bool put_unrecovered(const struct plan *plan, struct strbuf *out)
{
    const struct plan_recovery lost = plan_total_recovery(plan, false);
    const struct plan_recovery waiting = plan_total_recovery(plan, true);
    if (plan_recovery_is_short(&lost)) {
        strbuf_put(out, "from the failover: ");
        plan_recovery_put(&lost, out);
    } else if (lost.is_uncounted) {
        strbuf_put(out, "what the tail mirrors lack, which was not counted");
    }
    bool has_loss = plan_recovery_is_short(&lost) || lost.is_uncounted;
    if (waiting.awaits_import) {
        strbuf_put(out, has_loss ? "; and " : "");
        strbuf_printf(out, "what is only on the disks of %s, until it is imported", plan->from);
    }
    if (waiting.missing > 0) {
        strbuf_put(out, ": at least ");
        phase_put_count((int64_t)waiting.missing, "message", out);
    }
    return has_loss || waiting.awaits_import;
}

/* Replicas have the same messages, so the folders' counts cannot be added up. */
static bool put_unproved_folders(const struct plan *plan, struct strbuf *out)
{
    int64_t folders = 0, most = 0;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const char *body = plan->steps[i].kind == DO_CLEAR ? plan->steps[i].body : NULL;
        for (struct json_list list = json_list(json_span_text(body), "folders");
             json_list_object(&list);) {
            if (json_has(list.item, PLAN_FOLDER_UNPROVED)) {
                folders++;
                most = wide_later(most, wide_signed(json_u64(list.item, "messages")));
            }
        }
    }
    if (folders > 0) {
        strbuf_put(out, "PERMANENTLY, any messages that are only in ");
        phase_put_count(folders, "folder", out);
    }
    if (most > 0) {
        strbuf_put(out, "; the largest has ");
        phase_put_count(most, "unreplicated message", out);
    }
    return folders > 0;
}

/* The stream that loses most. One whose loss is unknown counts with its lower bound. */
struct largest {
    const char *account, *stream;
    int64_t messages;
    bool is_lower_bound;
    uint32_t of; /* streams compared */
};

static void compare_loss(struct largest *largest, const char *account, const char *stream,
                         const struct loss_view *loss)
{
    bool is_lower_bound = !loss->is_known || loss->high < 0;
    int64_t messages = is_lower_bound ? loss->low : loss->high;
    largest->of++;
    if (messages > largest->messages) {
        *largest = (struct largest){account, stream, messages, is_lower_bound, largest->of};
    }
}

/* It compares the same streams as the plan's total, or what a reconcile cannot bring back. */
static struct largest find_largest(const struct plan *plan)
{
    struct largest largest = {0};
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        const struct stream_fate *fate = &plan->fates[i];
        if (fate->action != FATE_PROMOTED) {
            compare_loss(&largest, fate->account, fate->stream, &fate->loss);
        }
    }
    for (uint32_t i = 0; plan->fate_count == 0 && i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        const struct loss_view missing = {.low = (int64_t)plan_recovery_of(plan, stream)->missing};
        bool has_lag = verb_has(plan->verb, VERB_LOSES_MESSAGES | VERB_RETIRES);
        compare_loss(&largest, stream->account, stream->origin, has_lag ? &stream->loss : &missing);
    }
    return largest;
}

/* The deleted origin that takes most messages with it. */
static struct largest find_largest_permanent(const struct plan *plan)
{
    struct largest largest = {.of = plan->loss.bare};
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        int64_t lost = stream->naming.is_reclaimed ? plan_naming_lost(&stream->naming) : 0;
        compare_loss(&largest, stream->account, stream->origin,
                     &(struct loss_view){.is_known = true, .high = lost});
    }
    return largest;
}

/* If a part of the loss is permanent, only that part is compared. */
static void add_largest(struct summary *summary, const struct deleted *deleted)
{
    const struct plan *plan = summary->plan;
    bool is_permanent = deleted->unrecoverable != 0 && plan->retirement.loss == NULL;
    const struct largest largest = is_permanent ? find_largest_permanent(plan) : find_largest(plan);
    bool has_unknown = is_permanent ? deleted->unrecoverable < 0 : plan->loss.unknown > 0;
    struct strbuf *out = &summary->text;
    if (largest.stream == NULL || largest.of < 2) {
        return;
    }
    STRBUF_PUT(out, has_unknown ? "most known " : "most ",
               is_permanent && !is_all_permanent(plan, deleted) ? "PERMANENTLY in " : "in ");
    summary_put_stream(plan, largest.account, largest.stream, out);
    strbuf_put(out, largest.is_lower_bound ? ": at least " : ": up to ");
    plan_put_range(largest.messages, largest.messages, out);
    summary_end_row(summary, SUMMARY_FACT, SEV_INFO, "");
}

static void put_erased(const struct plan *plan, struct strbuf *out)
{
    strbuf_put(out, "the last copies of ");
    phase_put_count(plan->repair.erased, "removed message", out);
    strbuf_put(out, ", PERMANENTLY");
    if (plan->repair.limit > plan->repair.erased) {
        strbuf_put(out, "; up to ");
        plan_put_range(plan->repair.limit, plan->repair.limit, out);
        strbuf_put(out, " if more are removed meanwhile");
    }
}

/* True if the text has an exception, because another row says that messages can be lost. */
static bool put_no_loss(struct summary *summary)
{
    const struct guard_finding *risk = guard_worst_loss(summary->report);
    strbuf_put(&summary->text, "no messages");
    if (risk != NULL) {
        STRBUF_PUT(&summary->text, ", except as the ", guard_row_label(risk), " row says");
    }
    return risk != NULL;
}

/* The mirrors may have the last copies of messages that were removed by accident. */
static void add_holes(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    int64_t count = 0, unlisted = 0;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        if (step->kind == DO_APPLY_HOLES) {
            struct json_span sample = json_span_text(plan_step_value(step, HOLES_SAMPLE));
            count = wide_add(count, wide_signed(json_u64(
                                        json_span_text(plan_step_value(step, HOLES_COUNT)), "")));
            count = wide_add(count, wide_signed(json_u64(
                                        json_span_text(plan_step_value(step, HOLES_PURGED)), "")));
            unlisted = wide_add(unlisted, wide_signed(json_u64(sample, "unlisted")));
        }
    }
    if (count == 0) {
        return;
    }
    strbuf_put(&summary->text, "up to ");
    phase_put_count(count, "removed message", &summary->text);
    strbuf_put(&summary->text, "; --keep-removed keeps them");
    if (unlisted > 0) {
        strbuf_put(&summary->text, "; too many to list, and back: ");
        plan_put_range(unlisted, unlisted, &summary->text);
    }
    summary_end_row(summary, SUMMARY_FACT, unlisted > 0 ? SEV_WARN : SEV_INFO, "Erases");
}

static bool leaves_given_up(const struct plan_stream *stream)
{
    return stream->naming.leaves_given_up;
}

static bool retries_given_up(const struct plan_stream *stream)
{
    return json_has(json_span_text(stream->record), HOLES_RETRIED);
}

static bool returns_removed(const struct plan_stream *stream)
{
    return json_has(json_span_text(stream->record), HOLES_RETURNING);
}

/* Append the subject and the first few streams that match. False, with nothing appended, if none does. */
static bool put_streams(struct summary *summary, const char *subject,
                        bool (*matches)(const struct plan_stream *stream))
{
    const struct plan *plan = summary->plan;
    int64_t count = 0;
    for (uint32_t i = 0; verb_has(plan->verb, VERB_LOSES_MESSAGES) && i < plan->stream_count; i++) {
        if (matches(&plan->streams[i]) && ++count <= NAMED_MOST) {
            STRBUF_PUT(&summary->text, count == 1 ? subject : ", ", plan->streams[i].name);
        }
    }
    if (count > NAMED_MOST) {
        strbuf_put(&summary->text, " and ");
        phase_put_count(count - NAMED_MOST, "other stream", &summary->text);
    }
    return count > 0;
}

static void add_removed_and_given_up(struct summary *summary)
{
    if (put_streams(summary, "removed messages of ", returns_removed)) {
        strbuf_put(&summary->text, ", which no usable sample of the observer lists");
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "May return");
    }
    if (put_streams(summary, "given-up jobs of ", leaves_given_up)) {
        strbuf_put(&summary->text, summary->plan->has_gates
                                       ? ", until a reconcile adds them as new jobs"
                                       : ", PERMANENTLY");
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "May lack");
    }
    if (put_streams(summary, "given-up jobs of ", retries_given_up)) {
        strbuf_put(&summary->text, " that are above an ack floor");
        summary_end_row(summary, SUMMARY_FACT, SEV_INFO, "May retry");
    }
}

static bool are_all_drained(const struct plan *plan)
{
    uint32_t at = 0;
    while (at < plan->stream_count &&
           (plan->streams[at].naming.is_drained || plan->streams[at].lack != NULL)) {
        at++;
    }
    return at == plan->stream_count && verb_has(plan->verb, VERB_EVACUATES);
}

void summary_add_loss(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    const struct total_loss_view *loss = &plan->loss;
    const struct deleted deleted = count_deleted(plan);
    struct strbuf *out = &summary->text;
    bool has_loss = verb_has(plan->verb, VERB_LOSES_MESSAGES) &&
                    (loss->low > 0 || loss->high > 0 || loss->unknown > 0 || loss->is_unbounded ||
                     loss->bare > 0);
    bool has_left_behind = false, has_risk = false;
    if (plan->retirement.loss != NULL) {
        has_loss = true;
        strbuf_put(out, plan->retirement.loss);
    } else if (plan->repair.erased > 0) {
        has_loss = true;
        put_erased(plan, out);
    } else if (deleted.count > 0 && deleted.reconciled == deleted.count) {
        has_loss = false;
        strbuf_put(out, "no messages: they are copied from each old stream before it is deleted");
    } else if (!has_loss && are_all_drained(plan)) {
        strbuf_put(out, "no messages: each stream rejects writes until its mirror has them all");
    } else if (has_loss && !verb_has(plan->verb, VERB_RECLAIMS)) {
        put_failover_loss(plan, out);
        has_left_behind = loss->bare > 0;
    } else if (deleted.count > 0) {
        has_loss = deleted.unrecoverable != 0;
        strbuf_put(out, "the unreplicated messages");
        put_duration(plan, out);
    } else if (put_unproved_folders(plan, out) || put_unrecovered(plan, out)) {
        has_loss = true;
    } else if (count_dropped(plan) > 0) {
        has_loss = true;
        phase_put_count(count_dropped(plan), "message", out);
        strbuf_put(out, " of streams that their owners have deleted");
    } else {
        has_risk = put_no_loss(summary);
    }
    if (summary->phases->objects[PHASE_FENCE] > 0 && verb_has(plan->verb, VERB_MOVES_LIVE)) {
        strbuf_put(out, "; each stream rejects writes while it moves");
    } else if (verb_has(plan->verb, VERB_MOVES_LIVE) && plan_count_relocated(plan) > 0) {
        strbuf_put(out, "; writes pause while a stream changes its leader");
    }
    if (plan->floors == FLOORS_SKIP) {
        has_loss = true;
        strbuf_put(out, "; consumers with an unknown ack floor skip all earlier messages");
    }
    summary_end_row(summary, SUMMARY_FACT, has_loss || has_risk ? SEV_WARN : SEV_INFO,
                    SUMMARY_LOSS_LABEL);
    if (has_loss) {
        add_largest(summary, &deleted);
    }
    if (has_left_behind) {
        add_left_behind(summary);
    }
    add_holes(summary);
    add_removed_and_given_up(summary);
}

/* The streams that were created empty, and whose consumers get their whole history again. */
static void add_replays(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    struct strbuf *out = &summary->text;
    int64_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *at = &plan->streams[i];
        if (at->replays_to != NULL && !at->skips_finished && count++ == 0) {
            STRBUF_PUT(out, "the history of ", at->name, " goes to ", at->replays_to, " again");
        }
    }
    if (count > 1) {
        strbuf_put(out, ", likewise for ");
        phase_put_count(count - 1, "other stream", out);
    }
    if (count > 0) {
        strbuf_put(out, plan->skipped > 0
                            ? "; no folder shows a message as finished by all"
                            : "; --skip-finished leaves out what folders show as finished by all");
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "Replays");
    }
    if (plan->skipped > 0) {
        strbuf_put(out, "up to ");
        phase_put_count(plan->skipped, "finished message", out);
        strbuf_put(out, "; their set-aside folders stay");
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "Skips");
    }
}

static void add_duplicates(struct summary *summary)
{
    int64_t count = 0;
    for (size_t i = 0; i < summary->plan->tail_count; i++) {
        count = wide_add(count, wide_signed(summary->plan->tails[i].in_doubt));
    }
    if (count > 0) {
        strbuf_put(&summary->text, "up to ");
        phase_put_count(count, "message", &summary->text);
        strbuf_put(&summary->text, " that the new streams may have already");
        summary_end_row(summary, SUMMARY_FACT, SEV_INFO, "Duplicates");
    }
}

/* Consumers get the messages after their saved positions again, and the copies that a reconcile makes. */
void summary_add_repeats(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    struct strbuf *out = &summary->text;
    char age[DURATION_TEXT_BYTES];
    int64_t copies = 0;
    bool is_unfetched = false; /* only the run finds out how many it skips */
    for (size_t i = 0; i < plan->tail_count; i++) {
        copies = wide_add(copies, wide_signed(plan->tails[i].repeats));
        is_unfetched = is_unfetched || plan->tails[i].is_unfetched;
    }
    if (plan->positions_age_ns > 0 && !plan->is_virtual) {
        (void)duration_print_age(age, plan->positions_age_ns);
        STRBUF_PUT(out, "rewind ", age);
        if (plan->repeats > 0) {
            strbuf_put(out, ", ~");
            phase_put_count(plan->repeats, "message", out);
        }
    } else if (copies > 0) {
        strbuf_put(out, "repeat up to ");
        phase_put_count(copies, "message", out);
        strbuf_put(out, is_unfetched && plan->skipped > 0 ? ", less those skipped" : "");
    }
    if (out->length > 0) {
        summary_end_row(summary, SUMMARY_FACT, SEV_INFO, "Consumers");
    }
    add_duplicates(summary);
    add_replays(summary);
}

/* After a failover that kept names, a demote has no old stream left to delete. */
static bool moves_only_mirrors(const struct plan *plan)
{
    return plan->verb == VERB_DEMOTE && plan->drop_count == 0 && plan->stream_count > 0 &&
           plan_count_relocated(plan) == plan->stream_count;
}

static bool has_only_reverts(const struct plan *plan)
{
    for (uint32_t i = 0; i < plan->step_count; i++) {
        if (plan->steps[i].kind != DO_REVERT) {
            return false;
        }
    }
    return plan->step_count > 0;
}

void summary_add_undo(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    const char *own = plan->verb == VERB_FAILOVER && !plan->is_virtual
                          ? plan->strategy->words->failover_undo
                      : moves_only_mirrors(plan) ? "not needed: no stream is deleted"
                                                 : NULL;
    if (verb_has(plan->verb, VERB_REPAIRS) && has_only_reverts(plan)) {
        own = "not needed: the streams get their owners' values back";
    }
    if (count_deleted(plan).count > 0 && !plan_promotes_only_orphans(plan)) {
        strbuf_printf(&summary->text, "%s's old streams are DELETED", plan->from);
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "No undo");
        return;
    }
    if (plan->peer_removal.is_planned && verb_has(plan->verb, VERB_ONLY_RESCUES)) {
        strbuf_printf(&summary->text, "%s stays out of the meta group until it runs again",
                      plan->peer_removal.server);
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "No undo");
        return;
    }
    strbuf_put(&summary->text,
               own != NULL ? own : verb_of(plan->is_virtual ? VERB_FLIP : plan->verb)->undo);
    summary_end_row(summary, SUMMARY_FACT, SEV_INFO, "Undo");
}

/* A region that has lost only its network looks like a dead one, and cannot be reached. */
static void add_if_alive(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    struct strbuf *out = &summary->text;
    char text[DURATION_TEXT_BYTES];
    if (plan->loss.may_grow_per_s > 0) {
        strbuf_put(out, "up to ");
        plan_put_range(plan->loss.may_grow_per_s, plan->loss.may_grow_per_s, out);
        strbuf_printf(out, " messages a second, if %s is only cut off", plan->from);
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "More loss");
    }
    if (plan->self_fence_ns > 0) {
        (void)duration_print_exact(text, plan->self_fence_ns);
        strbuf_printf(out,
                      "self-fencing is on: the servers of %s stop %s after they are cut off, "
                      "provided that their watchers run",
                      plan->from, text);
    } else {
        strbuf_printf(out,
                      "no self-fencing: a cut-off %s goes on, and a lock can have two holders "
                      "until the network heals",
                      plan->from);
    }
    summary_end_row(summary, SUMMARY_DETAIL, SEV_INFO, "If alive");
    if (count_deleted(plan).gated > 0) {
        strbuf_put(out, "a server without a watcher that returns without a restart passes no gate, "
                        "and erases what no tail mirror has");
        summary_end_row(summary, SUMMARY_DETAIL, SEV_INFO, "");
    }
}

/* A server that wakes keeps its process, so only a watcher comes before it. */
void summary_add_old_region(struct summary *summary)
{
    const struct plan *plan = summary->plan;
    if (plan->is_virtual || plan->from == NULL || !verb_has(plan->verb, VERB_LOSES_MESSAGES) ||
        plan_promotes_only_orphans(plan)) {
        return;
    }
    if (verb_has(plan->verb, VERB_EVACUATES)) { /* G75 says when servers should be stopped */
        STRBUF_PUT(&summary->text, "the streams are UNPROTECTED until their mirrors are in ",
                   plan->from);
        summary_end_row(summary, SUMMARY_FACT, SEV_WARN, "Afterwards");
        return;
    }
    if (!verb_has(plan->verb, VERB_RECLAIMS)) {
        add_if_alive(summary);
    }
    if (strategy_is_across_domains(plan->strategy)) {
        strbuf_put(
            &summary->text,
            "nothing is fenced or deleted; the unreplicated messages stay in the old origins");
        summary_end_row(summary, SUMMARY_DETAIL, SEV_INFO, "Origins");
        strbuf_printf(&summary->text,
                      "keep clients away from %s when it returns, until it rejects writes",
                      plan->from);
        summary_end_row(summary, SUMMARY_FACT, SEV_INFO, "You must");
    } else if (!verb_has(plan->verb, VERB_RECLAIMS)) {
        /* NEXT repeats this after the run. With gates, the recovery of messages depends on it. */
        strbuf_printf(&summary->text, "stop %s's frozen or cut-off servers", plan->from);
        summary_end_row(summary, plan->has_gates ? SUMMARY_FACT : SUMMARY_DETAIL, SEV_INFO,
                        "You must");
    }
}
