/*
 * check_consumers.c - are the origins' consumers known, and would they fit the promoted streams?
 *
 * Both checks read the model, as a plan does.
 *
 * See: core/plan/consumers/consumer_fit.h; tests/unit/core/plan/consumers/test_consumer_text.c
 */
#include "check_consumers.h"

#include "core/health/consumers/applications.h"
#include "core/model/model_impl.h"
#include "core/plan/consumers/consumer_text.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"

void ready_fit_consumers(const struct ready_ctx *ctx, const struct ready_stream *origin,
                         const struct ready_stream *mirror, bool keeps_name,
                         struct consumer_set *out)
{
    bool has_scope = origin->scope != NULL;
    const struct consumer_pair pair = {.account = view_account_name(ctx->model, origin->account),
                                       .origin = origin->name,
                                       .mirror = mirror->name,
                                       .origin_region = origin->scope,
                                       .mirror_region = mirror->scope,
                                       .keeps_name = keeps_name,
                                       .is_adopted = has_scope};
    consumer_set_begin(out, ctx->model, &pair, ctx->report->alloc);
    consumer_set_add_sampled(out);
    consumer_set_fit(out);
    ctx->report->has_failed = ctx->report->has_failed || out->has_failed;
}

struct tally {
    uint32_t streams, consumers, left_out, changed, adapted;
};

/* Call a function for each origin that a failover would replace. False: the primary is unknown. */
static bool each_origin(struct ready_ctx *ctx, struct tally *tally,
                        void (*judge)(struct ready_ctx *, const struct consumer_set *, const char *,
                                      struct tally *))
{
    char name[READY_NAME_BYTES];
    if (!ready_need_region(ctx, ctx->primary)) {
        return false;
    }
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *mirror = &ctx->facts->streams[i];
        const struct ready_stream *origin = ready_failed_over_by(ctx, mirror);
        if (origin != NULL) {
            AUTO(consumer_set_end) struct consumer_set set = {0};
            ready_fit_consumers(ctx, origin, mirror, ready_keeps_name(ctx, origin, mirror), &set);
            tally->streams += set.count > 0 ? 1 : 0;
            tally->consumers += set.count;
            judge(ctx, &set, ready_name_item(ctx, name, origin->account, origin->name), tally);
            ready_note_age(ctx, set.age_ns);
        }
    }
    ctx->item_account = NULL;
    return true;
}

/* False: reported as UNKNOWN. */
static bool need_sample(struct ready_ctx *ctx, const struct consumer_set *set, const char *name)
{
    const char *server = NULL;
    if (consumers_are_sampled(ctx->model, set->pair.origin_region, set->pair.account,
                              set->pair.origin, &server)) {
        return true;
    }
    ctx->cause.follows = "consumers";
    ITEM(ctx, READY_UNKNOWN, name, "its consumers", server != NULL ? " on " : "",
         server != NULL ? server : "", " were not sampled");
    return false;
}

static void report_unsampled(struct ready_ctx *ctx)
{
    struct ready_number number;
    uint32_t count = ready_count(ctx, READY_UNKNOWN);
    if (count > 0) {
        EVIDENCE(ctx, "; unknown for ", ready_print(&number, count),
                 count == 1 ? " stream" : " streams");
        ADD_REMEDY(ctx, "check again with --for 15s; if a running server still lists no consumers, "
                        "the list exceeds max_pending: raise that limit");
    }
}

/* ---- definitions ---- */

static void judge_known(struct ready_ctx *ctx, const struct consumer_set *set, const char *name,
                        struct tally *)
{
    struct ready_number number;
    if (need_sample(ctx, set, name) && set->count > 0) {
        ITEM(ctx, READY_GO, name, ready_print(&number, set->count),
             " known, not counting ordered consumers");
    }
}

static void check_known(struct ready_ctx *ctx)
{
    struct tally tally = {0};
    struct ready_number consumers, streams;
    if (each_origin(ctx, &tally, judge_known)) {
        EVIDENCE(ctx, ready_print(&consumers, tally.consumers),
                 tally.consumers == 1 ? " definition on " : " definitions on ",
                 ready_print(&streams, tally.streams), tally.streams == 1 ? " stream" : " streams");
        report_unsampled(ctx);
    }
}

const struct ready_check_def ready_check_consumers = {
    .id = "consumers",
    .title = "consumer definitions are known",
    .consequence = "If {primary} fails, the consumers of {streams} may be missing in {standby}.",
    .unknown = COULD_NOT_CHECK("which consumers a failover would have to create"),
    .run = check_known,
};

/* ---- fit ---- */

/* The ack floor passes a lagging mirror all the time, and the check `names` reports deliver policies. */
#define UNREPORTED (1U << CONSUMER_FLOOR_AHEAD | 1U << CONSUMER_POLICY)

static void count_issues(const struct consumer_set *set, struct tally *tally)
{
    for (uint32_t i = 0; i < set->count; i++) {
        uint32_t issues = set->rows[i].issues & ~UNREPORTED;
        if (consumer_is_left_out(&set->rows[i])) {
            tally->left_out++;
        } else if ((issues & ((1U << CONSUMER_FIRST_ADAPTED) - 1)) != 0) {
            tally->changed++;
        } else if (issues != 0) {
            tally->adapted++;
        }
    }
}

/* The amount is that of the consumer with the most messages after its ack floor. */
static void warn_of_replaced_values(struct ready_ctx *ctx, const struct consumer_set *set,
                                    const char *name, const char *text)
{
    struct ready_number number;
    uint64_t most = 0;
    for (uint32_t i = 0; i < set->count; i++) {
        const struct consumer_fit *row = &set->rows[i];
        if (consumer_has(row, CONSUMER_REPLACED_VALUES) &&
            row->done_seq + most < set->target.last_seq) {
            most = set->target.last_seq - row->done_seq;
        }
    }
    ready_add_effect(ctx, consumer_issue_id(CONSUMER_REPLACED_VALUES), wide_signed(most));
    ITEM(ctx, READY_WARN, name, text, " (at most ", ready_print(&number, wide_signed(most)), ")");
    ready_add_remedy_once(
        ctx,
        "let a last_per_subject consumer catch up, or make it tolerate a value that was replaced");
}

static void judge_fit(struct ready_ctx *ctx, const struct consumer_set *set, const char *name,
                      struct tally *tally)
{
    const char *account = ctx->item_account;
    if (need_sample(ctx, set, name) && set->count > 0 && set->target.mirror_config == NULL) {
        ITEM(ctx, READY_UNKNOWN, name, "the config of ", set->pair.mirror, " is not known");
    }
    count_issues(set, tally);
    TEXT_BUF_IN(text, ctx->report->alloc);
    /* The other issues are findings of G25. */
    for (enum consumer_issue issue = CONSUMER_FIRST_ADAPTED; issue < CONSUMER_ISSUES; issue++) {
        strbuf_reset(&text);
        if ((UNREPORTED >> issue & 1) == 0 && consumer_issue_put(set, issue, &text) > 0) {
            ctx->item_account = account;
            if (issue == CONSUMER_REPLACED_VALUES) {
                warn_of_replaced_values(ctx, set, name, text.text);
            } else {
                ITEM(ctx, READY_GO, name, text.text);
            }
        }
        ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
    }
}

/* A failover moves no mirror of the primary, so it recreates none of their consumers. */
static uint32_t report_mirror_readers(struct ready_ctx *ctx)
{
    const struct model *model = ctx->model;
    char name[READY_NAME_BYTES];
    uint32_t count = 0;
    for (uint32_t i = 0; i < model->applications.count; i++) {
        const struct application_row *row = &model->applications.rows[i];
        const struct stream_row *mirror =
            text_equal(row->region, ctx->primary) ? applications_mirror_of(model, row) : NULL;
        if (mirror == NULL) {
            continue;
        }
        const struct accept_entry *entry = accept_find(model, &ctx->facts->accept, RISK_CONSUMERS,
                                                       mirror->account, mirror->stream);
        ctx->cause = (struct ready_cause){
            .consequence = "If {primary} fails, the consumers of {streams} will stop working, "
                           "because a failover moves no mirror.",
            .fix = "let these consumers read the mirror's origin, or list the mirror with the "
                   "risk `consumers` in failover.accept"};
        ITEM(ctx, entry != NULL ? READY_GO : READY_WARN,
             ready_name_item(ctx, name, row->account_key, row->stream), "a failover leaves ",
             row->name, " behind, because ", row->stream, " is a mirror in ", ctx->primary,
             entry != NULL ? " (accepted)" : "");
        if (entry == NULL) {
            ready_add_remedy_once(ctx, "let the consumers of a mirror read its origin");
        }
        count += row->usual;
    }
    return count;
}

static void put_count(struct ready_ctx *ctx, uint32_t count, const char *what)
{
    struct ready_number number;
    if (count > 0) {
        EVIDENCE(ctx, ", ", ready_print(&number, count), what);
    }
}

static void check_fit(struct ready_ctx *ctx)
{
    struct tally tally = {0};
    struct ready_number good, all;
    if (!each_origin(ctx, &tally, judge_fit)) {
        return;
    }
    if (tally.consumers == 0) {
        EVIDENCE(ctx, "no consumer is known");
    } else {
        EVIDENCE(ctx, ready_print(&good, tally.consumers - tally.left_out - tally.changed), " of ",
                 ready_print(&all, tally.consumers), " consumers would resume at their position");
    }
    put_count(ctx, tally.adapted, " of them with an adapted config");
    put_count(ctx, tally.changed, " would behave differently");
    put_count(ctx, tally.left_out, " would be left out");
    put_count(ctx, report_mirror_readers(ctx), " on mirrors would be left behind");
    report_unsampled(ctx);
    ready_need_plan(ctx);
}

const struct ready_check_def ready_check_consumer_fit = {
    .id = "fit",
    .title = "consumers fit the promoted streams",
    .consequence =
        "After a failover, consumers of {streams} may be missing, or skip or repeat messages.",
    .unknown = COULD_NOT_CHECK("whether every consumer would continue at its position"),
    .run = check_fit,
};
