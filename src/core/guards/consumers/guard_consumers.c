/*
 * guard_consumers.c - G25: whether each consumer can continue on the promoted stream.
 *
 * See: core/plan/consumers/consumer_fit.h; tests/unit/core/plan/consumers/test_consumer_set.c
 */
#include "core/guards/guard_impl.h"
#include "core/guards/promotion/guard_carried.h"
#include "core/plan/consumers/consumer_text.h"
#include "core/plan/plan_impl.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"

struct tally {
    int64_t streams, created, age_ns;
    int64_t renamed; /* consumers on renamed streams, whose deliver policy changes */
    bool is_all_ok;  /* all consumers are known, and keep their positions */
};

static void find_unlisted(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    FIND_REASON(ctx, "unlisted", stream->account, stream->origin, GUARD_WARN, -1,
                "the consumers of ", stream->name,
                " are not created: the meta leader does not list them yet");
    SET_REMEDY(ctx, "Accept it with --waive G25 to restore writes now. Then run `farshore plan ",
               "consumers`, which waits until the meta leader lists them, within 4 minutes of the ",
               "crash.");
    guard_set_console_remedy(
        ctx, "After the run, `farshore plan consumers` creates them in a shell, within 4 minutes "
             "of the crash.");
}

static void find_unknown_floors(struct guard_ctx *ctx, const struct plan_stream *stream,
                                uint32_t count)
{
    struct ready_number number;
    bool is_skipping = ctx->plan->floors == FLOORS_SKIP;
    FIND_REASON(ctx, "unknown-floors", stream->account, stream->origin, GUARD_WARN, -1,
                stream->name, ": the ack floor of ", ready_print(&number, count),
                count == 1 ? " consumer" : " consumers", " is unknown: ",
                is_skipping ? "every message from before the failover is skipped, processed or not"
                            : "every retained message is delivered again",
                " (--unknown-floors ", name_of(&names_plan_floors, ctx->plan->floors), ")");
    SET_SHELL_REMEDY(ctx, "Accept it with --waive G25, or choose --unknown-floors ",
                     is_skipping
                         ? "redeliver: no message is missed, but every retained message is "
                           "delivered again."
                         : "skip: no message is delivered twice, but messages that were not "
                           "processed before the outage are missed.");
}

/* Report unsampled consumers. This is a WARN if the stream counted more consumers than are known,
 * or if unknown consumers would be deleted. */
static void find_unsampled(struct guard_ctx *ctx, const struct plan_stream *stream,
                           const char *server, uint32_t known)
{
    uint32_t row = plan_origin_row(ctx->model, stream);
    bool has_more = row != ROW_NONE && ctx->model->streams[row].consumers > known;
    bool is_deleted = stream->naming.is_reclaimed;
    bool is_warning = server == NULL && (has_more || is_deleted);
    FIND_REASON(ctx, "not-sampled", stream->account, stream->origin,
                is_warning ? GUARD_WARN : GUARD_GO, -1, stream->name, ": its consumers",
                server != NULL ? " on " : "", server != NULL ? server : "",
                " were not sampled, so any that farshore does not know are not created",
                is_deleted ? ", and are deleted with the origin" : "");
    if (is_warning) {
        SET_REMEDY(ctx, "Accept it with --waive G25, and create the missing consumers after the ",
                   "run. `farshore observe` samples them, unless their list exceeds the servers' ",
                   "max_pending.");
        guard_set_console_remedy(ctx, "Create the missing consumers after the run.");
        *guard_day(ctx) = (struct guard_day){OUTLOOK_UNOBSERVED, "consumers", NULL};
    } else {
        guard_set_check(ctx, GUARD_NOT_CHECKED);
    }
}

/* Report positions from long before the outage, and a list of consumers that is as old. */
static void find_old_floors(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    char age[DURATION_TEXT_BYTES];
    bool is_listed = stream->unseen.consumers != NULL;
    (void)duration_print_age(age, stream->unseen.outdated_ns);
    FIND_REASON(ctx, "old-floors", stream->account, stream->origin, GUARD_WARN, -1, stream->name,
                is_listed ? ": the ack floors" : ": the consumers", " were saved ", age,
                " before the outage: messages acknowledged since are delivered again",
                is_listed ? "" : ", newer consumers are missing, and deleted ones come back");
    SET_SHELL_REMEDY(ctx, "Accept it with --waive G25",
                     is_listed ? "." : ", and create or delete those consumers after the run.");
}

/* Report missing information about the stream's consumers. Returns true if nothing is missing. */
static bool check_consumers_known(struct guard_ctx *ctx, const struct plan_stream *stream,
                                  const struct consumer_set *set)
{
    const struct plan_unseen *unseen = &stream->unseen;
    const char *server = NULL;
    uint32_t unknown = 0;
    if (unseen->consumers == NULL && unseen->is_unseen) {
        find_unlisted(ctx, stream);
        return false;
    }
    if (unseen->consumers == NULL && unseen->outdated_ns > 0) {
        find_old_floors(ctx, stream);
        return false;
    }
    if (unseen->consumers == NULL &&
        !consumers_are_sampled(ctx->model, stream->origin_region, stream->account, stream->origin,
                               &server)) {
        find_unsampled(ctx, stream, server, set->count);
        return false;
    }
    if (stream->naming.emptied != EMPTY_NOT_CHOSEN) {
        return true;
    }
    for (uint32_t i = 0; i < set->count; i++) {
        unknown += set->rows[i].has_position ? 0 : 1;
    }
    bool has_old = unseen->outdated_ns > 0 && unknown < set->count;
    if (unknown > 0) {
        find_unknown_floors(ctx, stream, unknown);
    }
    if (has_old) {
        find_old_floors(ctx, stream);
    }
    return unknown == 0 && !has_old;
}

/* Report the consumers that have this issue. Returns true if that is a WARN. */
static bool find_issue(struct guard_ctx *ctx, const struct plan_stream *stream,
                       const struct consumer_set *set, enum consumer_issue issue)
{
    TEXT_BUF_IN(text, ctx->report->alloc);
    bool is_found = consumer_issue_put(set, issue, &text) > 0;
    bool is_warning = is_found && (issue < CONSUMER_FIRST_ADAPTED || issue == CONSUMER_POLICY);
    if (is_found) {
        FIND_REASON(ctx, consumer_issue_id(issue), stream->account, stream->origin,
                    is_warning ? GUARD_WARN : GUARD_GO, set->age_ns, stream->name, ": ", text.text);
        guard_day(ctx)->remedy = consumer_issue_remedy(issue);
    }
    if (is_found && !is_warning && consumer_issue_remedy(issue) != NULL) {
        guard_set_note(ctx);
        SET_REMEDY(ctx, "Let applications bind to these consumers, or declare the new values.");
    }
    if (is_warning && (issue == CONSUMER_BLOCKS_QUEUE || issue == CONSUMER_TAKES_SLOT)) {
        SET_REMEDY(ctx, "Accept it with --waive G25, and restart their clients after the run.");
        guard_set_console_remedy(ctx, "Restart the clients of these consumers after the run.");
    } else if (is_warning && issue < CONSUMER_FIRST_CHANGED) {
        SET_REMEDY(ctx, "Accept it with --waive G25: the clients of these consumers stay down ",
                   "until you create the consumers with a compatible config.");
        guard_set_console_remedy(ctx,
                                 "Create these consumers with a compatible config after the run.");
    }
    if (is_warning) {
        guard_set_risk(ctx, RISK_CONSUMERS, -1);
    }
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
    return is_warning;
}

static void note_abandoned(struct guard_ctx *ctx, const struct plan_stream *stream,
                           const char *consumer)
{
    FIND_REASON(ctx, "ephemeral", stream->account, stream->origin, GUARD_GO, -1, stream->name,
                ": ephemeral consumers such as ", consumer,
                " are not recreated, which needs a super-cluster with names kept");
    guard_set_note(ctx);
    SET_REMEDY(ctx, "Restart their clients after the run.");
    guard_day(ctx)->remedy = consumer_issue_remedy(CONSUMER_BLOCKS_QUEUE);
}

static void check_stream(struct guard_ctx *ctx, const struct plan_stream *stream,
                         struct tally *tally)
{
    AUTO(consumer_set_end) struct consumer_set set = {0};
    bool keeps_policies =
        stream->naming.has_name || strategy_is_across_domains(ctx->plan->strategy);
    plan_fit_consumers(ctx->model, stream, ctx->report->alloc, &set);
    tally->is_all_ok = check_consumers_known(ctx, stream, &set) && tally->is_all_ok;
    for (enum consumer_issue issue = 0; issue < CONSUMER_ISSUES; issue++) {
        /* For renamed streams, CONSUMER_POLICY is reported once, in the summary. */
        if (issue != CONSUMER_POLICY || keeps_policies) {
            tally->is_all_ok = !find_issue(ctx, stream, &set, issue) && tally->is_all_ok;
        }
    }
    if (set.abandoned != NULL) {
        note_abandoned(ctx, stream, set.abandoned);
    }
    tally->is_all_ok = !guard_find_missing_markers(ctx, stream, set.count > 0) && tally->is_all_ok;
    for (uint32_t i = 0; i < set.count && !keeps_policies; i++) {
        tally->renamed += consumer_has(&set.rows[i], CONSUMER_POLICY) ? 1 : 0;
    }
    tally->created += set.count;
    tally->age_ns = wide_later(tally->age_ns, set.age_ns);
    ctx->report->has_failed = ctx->report->has_failed || set.has_failed;
}

/* Only count an earlier run's recorded consumers: they were checked when it was confirmed. */
static void count_recorded(struct guard_ctx *, const struct plan_stream *stream,
                           struct tally *tally)
{
    struct json_list rows = json_list(json_span_text(stream->record), "consumers");
    while (stream->state != LIFE_REMIRRORING && json_list_object(&rows)) {
        tally->created++;
    }
}

static void check_consumers(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    struct tally tally = {.age_ns = -1, .is_all_ok = true};
    struct ready_number number;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan_takes_over(&plan->streams[i])) {
            tally.streams++;
            (plan_continues(&plan->streams[i]) ? count_recorded
                                               : check_stream)(ctx, &plan->streams[i], &tally);
        }
    }
    if (tally.streams == 0) {
        NOT_APPLICABLE(ctx, "no stream is failed over");
    } else if (tally.is_all_ok) {
        FIND(ctx, GUARD_GO, tally.age_ns, ready_print(&number, tally.created),
             tally.created == 1 ? " consumer is recreated" : " consumers are recreated");
    }
    if (tally.renamed > 0) {
        FIND_REASON(ctx, consumer_issue_id(CONSUMER_POLICY), NULL, NULL, GUARD_GO, tally.age_ns,
                    "deliver_policy becomes by_start_sequence for ",
                    ready_print(&number, tally.renamed),
                    tally.renamed == 1 ? " consumer" : " consumers",
                    ": applications must bind by name, not create or update");
    }
}

const struct guard guard_consumers = {
    .id = "G25",
    .risk = "consumers",
    .title = "Consumer positions",
    .judge = check_consumers,
    .day = {.check = "fit",
            .remedy = "change these consumers so that they fit the promoted stream"},
    .verbs = VERB_RECREATES_CONSUMERS,
    .waiver = WAIVE_WARN,
    .accepts = "that consumers may be missing, skip or repeat messages",
    .remedy = "Accept it with --waive G25, and check these consumers after the run. `farshore "
              "check` names the cause beforehand.",
    .console_remedy = "Check these consumers after the run.",
    .go = "Each consumer's leader reported its config and ack floor, and it fits its new stream. "
          "Further findings name what is changed to make it fit.",
    .note =
        "A setting is lowered, so that the servers refuse an application that declares the old "
        "one. Or watchers would miss the delete markers of the outage. Or a stream has ephemeral "
        "consumers, and is not recreated under its name.",
    .warn = "A consumer is left out, may get other messages than on its origin, or cannot keep its "
            "deliver policy on a stream that keeps its name; an ack floor is unknown (see "
            "`--unknown-floors`), comes from a follower, or was saved long before the outage; or a "
            "stream has consumers that were not sampled, are not listed yet, or would miss the "
            "delete markers of the outage.",
    .not_checked = "A stream's consumers were not sampled on all of its servers.",
};
