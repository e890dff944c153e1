/*
 * review_net_loss.c - add up the outcomes of an incident's runs.
 *
 * Why:   a failover can only estimate what it leaves behind. Beside a reconcile's exact count, that estimate
 *        reads as a loss that never happened.
 * How:   the estimate counts until a reconcile has read the streams, and its counts then replace it. What
 *        the failover reported as lost stays unless the gates' folders were read, because a reconcile cannot
 *        count what no copy has.
 * Rules: each figure is a range that contains the truth, and a caveat says why it is not one number.
 * See:   core/formats/outcome_counts.h; docs/tasks/review.md "The net loss"; tests/unit/report/incident/test_net_loss.c
 */
#include "review_net_loss.h"

#include "farshore/base/array.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/plan/verb.h"
#include "farshore/core/util/wide.h"
#include "review_impl.h"
#include "review_recovery.h"

static const char *const part_words[] = {
    [NET_STRANDED] = "stranded",
    [NET_RECOVERED] = "recovered",
    [NET_NOT_NEEDED] = "not_needed",
    [NET_WAITING] = "still_stranded",
    [NET_LOST] = "lost",
};
const struct name_table names_net_part = {part_words, ARRAY_COUNT(part_words)};

static const char *const caveat_words[] = {
    [LOSS_EVENTS_MISSING] = "events_missing",
    [LOSS_NO_ESTIMATE] = "no_estimate",
    [LOSS_NO_RECONCILE] = "no_reconcile",
    [LOSS_UNSPLIT] = "no_outcome",
    [LOSS_UNFINISHED] = "reconcile_unfinished",
    [LOSS_STREAMS_LEFT] = "streams_not_reconciled",
    [LOSS_FOLDERS_UNREAD] = "folders_unread",
    [LOSS_SAVED] = "refused_or_conflicting",
    [LOSS_RETIRED] = "region_retired",
    [LOSS_NOT_FOUND] = "not_found",
    [LOSS_NO_COPY] = "no_copy",
    [LOSS_WIDER] = "partial_failover",
    [LOSS_NO_MIRROR] = "streams_without_mirror",
    [LOSS_UNCOUNTED] = "steps_uncounted",
    [LOSS_REPEATED] = "read_twice",
};
const struct name_table names_loss_caveat = {caveat_words, ARRAY_COUNT(caveat_words)};

static const struct message_range unknown = {0, -1};

static void add(struct message_range *sum, struct message_range range)
{
    message_range_add(sum, range.low, range.high);
}

/* Of two bounds for what may be the same messages. */
static struct message_range larger(struct message_range a, struct message_range b)
{
    return (struct message_range){wide_later(a.low, b.low),
                                  a.high < 0 || b.high < 0 ? -1 : wide_later(a.high, b.high)};
}

/* ---- the failover ---- */

struct estimate {
    struct message_range stranded, lost;
    size_t runs;
    bool is_split; /* every run has an outcome; otherwise `stranded` includes what is lost */
    bool has_finished;
    bool
        is_only_tail; /* the mirrors lacked nothing but the newest messages, which a reconcile reads */
};

static bool lacks_only_tail(const struct failover_loss *sampled)
{
    for (size_t i = 0; i < sampled->tally.count; i++) {
        if (sampled->rows[i].lacks_older) {
            return false;
        }
    }
    return sampled->tally.count > 0;
}

static int64_t count_promotions(const struct review_action *action)
{
    struct phases phases = {0};
    int64_t count = 0;
    for (size_t i = 0; i < action->step_tally.count; i++) {
        const struct review_step *step = &action->steps[i];
        enum phase phase = phases_add(&phases, step->id);
        bool may_be_done = step->state != ACT_STEP_NOT_STARTED && step->state != ACT_STEP_REFUSED;
        bool promotes = phase == PHASE_PROMOTE || phase == PHASE_EMPTY;
        count += may_be_done && promotes && step_class_of(step->id).is_counted ? 1 : 0;
    }
    return count;
}

static void add_failover(const struct recovery_run *run, struct estimate *estimate,
                         struct net_loss *out)
{
    const struct outcome_counts *outcome = &run->outcome;
    int64_t streams = outcome->has_estimate ? outcome->streams : count_promotions(run->action);
    if (verb_name_has(run->action->verb, VERB_RECLAIMS)) { /* it deletes origins that were fenced */
        estimate->lost = larger(estimate->lost, outcome->lost);
        estimate->stranded.low = wide_minus(
            estimate->stranded.low, outcome->lost.high < 0 ? INT64_MAX : outcome->lost.high);
    } else if (streams > 0 || run->action->state == ACT_DONE) {
        add(&estimate->stranded, outcome->stranded);
        add(&estimate->lost, outcome->lost);
        estimate->runs++;
        estimate->is_split = estimate->is_split && outcome->has_estimate;
        estimate->has_finished = estimate->has_finished || run->action->state == ACT_DONE;
        out->streams = wide_add(out->streams, streams);
        out->bare = outcome->bare;
    }
}

/* Without an outcome, the recording's own figure at the start of the failover counts. */
static struct estimate read_estimate(const struct review_incident *incident,
                                     const struct review_recovery *recovery, struct net_loss *out)
{
    const struct failover_loss *sampled = &incident->failover_loss;
    struct estimate estimate = {.is_split = true};
    for (size_t i = 0; i < recovery->run_count; i++) {
        if (verb_name_has(recovery->runs[i].action->verb, VERB_LOSES_MESSAGES)) {
            add_failover(&recovery->runs[i], &estimate, out);
        }
    }
    if (estimate.runs == 0 && incident->failover != NULL && is_set(incident->promoted)) {
        estimate = (struct estimate){.runs = 1}; /* its steps were not recorded */
    }
    if (estimate.runs > 1 &&
        sampled->tally.count > 0) { /* a run may continue with another's streams */
        out->streams =
            wide_least(out->streams, wide_signed(sampled->tally.count + sampled->tally.more));
    }
    if (!estimate.is_split) {
        bool is_wider = sampled->is_wider || !estimate.has_finished;
        estimate.stranded = is_set(sampled->at)
                                ? (struct message_range){is_wider ? 0 : sampled->low, sampled->high}
                                : unknown;
        out->has[LOSS_WIDER] = is_wider && is_set(sampled->at);
        out->has[LOSS_NO_ESTIMATE] = !is_set(sampled->at);
    }
    for (size_t i = 0; i < incident->stray_tally.count; i++) { /* written after the return */
        int64_t strays = wide_count(incident->strays[i].strays);
        message_range_add(&estimate.stranded, strays, strays);
    }
    estimate.is_only_tail = lacks_only_tail(sampled);
    return estimate;
}

/* ---- the reconciles ---- */

/* A later run finds what an earlier one has copied or left out again, and cannot distinguish it. */
static void add_settled(const struct recovery_run *run, bool is_first, struct net_loss *out)
{
    struct message_range *recovered = &out->parts[NET_RECOVERED];
    struct message_range *not_needed = &out->parts[NET_NOT_NEEDED];
    int64_t found = wide_add(run->tally.present, run->tally.not_needed);
    bool is_exact = !run->is_uncounted && !run->is_rest_uncounted;
    out->has[LOSS_UNCOUNTED] = out->has[LOSS_UNCOUNTED] || !is_exact;
    if (!is_first && run->has_repeated && found > 0) {
        found = wide_minus(found, wide_add(recovered->low, not_needed->low));
        if (found > 0 || run->tally.recovered > 0) {
            out->has[LOSS_REPEATED] = true;
            is_exact = false;
        }
    }
    message_range_add(not_needed, found, is_exact ? found : -1);
    message_range_add(recovered, run->tally.recovered,
                      run->is_uncounted ? -1 : run->tally.recovered);
}

/* What is still left of a run's remainder, after the runs that follow it. */
static struct message_range still_left(const struct recovery_run *run, enum remainder kind,
                                       bool is_last, struct message_range range)
{
    if (is_last || (run->left[kind] > 0 && run->read_again[kind] == 0)) {
        return range;
    }
    bool is_replaced = run->left[kind] > 0 && run->read_again[kind] == run->left[kind];
    return (struct message_range){0, is_replaced ? 0 : range.high};
}

static void add_remainders(const struct recovery_run *run, bool is_last, struct net_loss *out)
{
    const struct copy_tally *tally = &run->tally;
    int64_t saved = wide_add(tally->refused, tally->conflicting);
    const struct message_range unread = {tally->stranded, tally->has_unread ? -1 : 0};
    const struct message_range lost = {tally->lost, tally->is_open ? -1 : 0};
    add(&out->saved,
        still_left(run, REMAINDER_SAVED, is_last, (struct message_range){saved, saved}));
    add(&out->parts[NET_WAITING], still_left(run, REMAINDER_MISSING, is_last, unread));
    add(&out->parts[NET_LOST], still_left(run, REMAINDER_MISSING, is_last, lost));
}

/* The streams that reconciles have covered, and those of them that had a source to read. */
struct coverage {
    int64_t covered, read;
    int64_t imported; /* those that were read from the gates' folders */
    bool has_copies, is_retired;
};

static struct coverage add_reconciles(const struct review_recovery *recovery, struct net_loss *out)
{
    struct coverage coverage = {0};
    size_t last = 0;
    for (size_t i = 0; i < recovery->tally.count; i++) {
        coverage.read += recovery->streams[i].is_read ? 1 : 0;
        coverage.imported += recovery->streams[i].is_imported ? 1 : 0;
    }
    for (size_t i = 0; i < recovery->run_count; i++) {
        last = recovery->runs[i].has_copies ? i : last;
    }
    for (size_t i = 0; i < recovery->run_count; i++) {
        const struct recovery_run *run = &recovery->runs[i];
        bool is_done = run->action->state == ACT_DONE;
        if (run->has_copies) {
            add_settled(run, !coverage.has_copies, out);
            add_remainders(run, i == last, out);
            coverage.has_copies = true;
            out->has[LOSS_UNFINISHED] = out->has[LOSS_UNFINISHED] && !is_done;
        }
        if (review_is_reconcile(run->action)) {
            out->has[LOSS_UNFINISHED] =
                !is_done && (out->has[LOSS_UNFINISHED] || run->has_copies || !coverage.has_copies);
            coverage.covered = wide_later(coverage.covered, run->outcome.streams);
            coverage.read = wide_later(coverage.read, run->outcome.streams_read);
        }
        coverage.is_retired =
            coverage.is_retired || (is_done && verb_name_has(run->action->verb, VERB_RETIRES));
    }
    coverage.covered = wide_later(coverage.covered, coverage.read);
    out->has[LOSS_FOLDERS_UNREAD] = out->parts[NET_WAITING].high != 0;
    out->has[LOSS_NOT_FOUND] = out->parts[NET_LOST].high != 0;
    out->has[LOSS_SAVED] = out->saved.high != 0;
    return coverage;
}

/* ---- the sum ---- */

/* The failover's figures count where no reconcile has replaced them. */
static void add_estimate(struct estimate estimate, const struct coverage *coverage,
                         struct net_loss *out)
{
    struct message_range *parts = out->parts;
    bool may_have_stranded = estimate.stranded.high != 0;
    bool is_all_read = coverage->has_copies && coverage->read >= out->streams;
    out->unread = wide_minus(out->streams, coverage->covered);
    if (!coverage->has_copies) {
        parts[NET_WAITING] = estimate.stranded;
        out->has[LOSS_NO_RECONCILE] = may_have_stranded && !out->has[LOSS_UNFINISHED];
        out->has[LOSS_UNSPLIT] = may_have_stranded && !estimate.is_split;
    } else {
        out->has[LOSS_WIDER] = out->has[LOSS_NO_ESTIMATE] = false;
        out->has[LOSS_STREAMS_LEFT] = may_have_stranded && out->unread > 0;
        if (out->has[LOSS_STREAMS_LEFT] || out->has[LOSS_UNFINISHED]) {
            add(&parts[NET_WAITING], unknown);
        }
        if (!estimate.is_split && !is_all_read) {
            estimate.lost.high = larger(estimate.lost, estimate.stranded).high;
        }
    }
    if (is_all_read && !out->has[LOSS_NOT_FOUND]) {
        estimate.lost.low = 0; /* files that the failover did not know of may have had them */
        if (estimate.is_only_tail && coverage->imported >= out->streams) {
            estimate.lost.high = 0;
        }
        out->is_loss_unproven = estimate.lost.high != 0;
    }
    out->has[LOSS_NO_COPY] = estimate.lost.high != 0;
    parts[NET_LOST] = larger(parts[NET_LOST], estimate.lost);
}

static void give_up_waiting(struct net_loss *out)
{
    add(&out->parts[NET_LOST], out->parts[NET_WAITING]);
    out->parts[NET_WAITING] = (struct message_range){0};
    out->has[LOSS_RETIRED] = true;
    out->has[LOSS_NO_RECONCILE] = out->has[LOSS_UNSPLIT] = out->has[LOSS_UNFINISHED] = false;
    out->has[LOSS_STREAMS_LEFT] = out->has[LOSS_FOLDERS_UNREAD] = false;
}

bool review_net_loss(const struct review *review, const struct review_incident *incident,
                     struct net_loss *out)
{
    struct review_recovery recovery;
    struct message_range *parts = out->parts;
    *out = (struct net_loss){0};
    review_recovery(review, incident, &recovery);
    const struct estimate estimate = read_estimate(incident, &recovery, out);
    const struct coverage coverage = add_reconciles(&recovery, out);
    review_recovery_free(&recovery);
    add_estimate(estimate, &coverage, out);
    out->estimate = estimate.stranded;
    add(&out->estimate, estimate.lost);
    if (coverage.is_retired && parts[NET_WAITING].high != 0) {
        give_up_waiting(out);
    }
    add(&parts[NET_WAITING], out->saved);
    for (enum net_part part = NET_RECOVERED; part < NET_PARTS; part++) {
        add(&parts[NET_STRANDED], parts[part]);
    }
    if (out->has[LOSS_UNSPLIT]) {
        parts[NET_STRANDED] = larger(estimate.stranded, estimate.lost);
        parts[NET_WAITING] = unknown;
        parts[NET_LOST].high = -1;
    }
    out->has[LOSS_NO_MIRROR] = out->bare > 0;
    out->has[LOSS_EVENTS_MISSING] =
        is_set(review->missing_to) && instant_after(review->missing_to, incident->begin) > 0;
    out->is_final = parts[NET_WAITING].high == 0 && !out->has[LOSS_EVENTS_MISSING];
    return estimate.runs > 0;
}
