/*
 * check_complete.c - has each mirror that a failover would promote all of its origin's messages, apart
 * from its lag?
 *
 * See: include/farshore/core/health/fate.h; tests/unit/core/readiness/test_readiness_complete.c
 */
#include "core/guards/readiness_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/guards/readiness_settings.h"
#include "farshore/core/util/wide.h"

#define LEAST_REDELIVERED 100000 /* a suggested limit, which also covers the open jobs */

#define COPIED_NS (10 * NS_PER_S) /* after which a mirror that is in contact has a message */

static enum ready_result result_of(const struct stream_fate *fate, enum fate_reason reason,
                                   const struct ready_contact_of *contact)
{
    if (reason == FATE_RECREATED || (reason == FATE_ROLLED_BACK && contact->rewritten > 0)) {
        return READY_STOP;
    }
    return fate_level_of(fate, reason) == FATE_NOTE && reason != FATE_FILTER ? READY_GO
                                                                             : READY_WARN;
}

/* Returns the worst result of the reasons that it appends. */
static enum ready_result explain(struct ready_ctx *ctx, const struct stream_fate *fate,
                                 const struct ready_contact_of *contact, struct strbuf *text)
{
    static const enum fate_reason reasons[] = {FATE_RECREATED, FATE_ROLLED_BACK, FATE_FILTER,
                                               FATE_START,     FATE_LIMITS,      FATE_GAPS,
                                               FATE_PURGED};
    const struct ready_stream *origin = ready_find_stream_in(
        ctx->facts, fate->region, ready_account_key(ctx, fate->account), fate->stream);
    enum ready_result worst = READY_GO;
    for (size_t i = 0; i < ARRAY_COUNT(reasons); i++) {
        char explanation[FATE_TEXT_BYTES];
        if (fate_has(fate, reasons[i])) {
            const struct ready_finding *finding =
                ready_find_finding(ctx, origin, "G4", name_of(&names_fate_reason, reasons[i]));
            enum ready_result result = finding != NULL && finding->is_accepted
                                           ? READY_GO
                                           : result_of(fate, reasons[i], contact);
            fate_explain(fate, reasons[i], explanation);
            STRBUF_PUT(text, text->length > 0 ? "; " : "", explanation);
            worst = result > worst ? result : worst;
            ctx->fate_reasons |= result != READY_GO ? 1u << reasons[i] : 0;
        }
    }
    if (worst != READY_GO && fate->loss.missing.high != 0) {
        ready_add_effect(ctx, "lacks-messages", fate->loss.missing.high);
    }
    return worst;
}

static int64_t count_gaps(const struct ready_stream *stream)
{
    return stream->msgs > 0
               ? wide_count(wide_signed(stream->last_seq - stream->first_seq + 1) - stream->msgs)
               : 0;
}

static void explain_acceptance(struct ready_ctx *ctx, const struct ready_stream *origin,
                               int64_t removed)
{
    char name[READY_NAME_BYTES];
    ctx->cause = (struct ready_cause){
        .consequence =
            "If {primary} fails, finished or removed jobs will come back from {mirrors}.",
        .fix = "if the consumers tolerate that, accept it in the configuration, with your reason:",
        .section = READY_ACCEPT_SECTION};
    strbuf_put(&ctx->entry, "{stream: ");
    strbuf_put_json(&ctx->entry, ready_stream_name(name, ready_account_name(ctx, origin->account),
                                                   origin->name));
    strbuf_put(&ctx->entry, ", risk: redelivery, limit: ");
    strbuf_put_i64(&ctx->entry, wide_later(wide_scale(removed, 10, 1), LEAST_REDELIVERED));
    strbuf_put(&ctx->entry, ", reason: WHY}");
}

/* Does the observer sample them, and the failover erase them (core/plan/names/plan_holes.h)? */
static bool are_holes_erased(const struct ready_ctx *ctx, const struct ready_stream *mirror)
{
    return strategy_erases_origins(ctx->strategy) && !mirror->is_filtered &&
           auto_mark_is_set(ready_stream_config(ctx->facts, mirror)) &&
           !priority_lists(ctx->model, &ctx->facts->archives,
                           ready_account_name(ctx, mirror->account), mirror->name);
}

/* In a queue, gaps are mostly jobs that finished out of order. An accepted redelivery covers them. */
static enum ready_result explain_finished(struct ready_ctx *ctx, const struct ready_stream *mirror,
                                          struct strbuf *text)
{
    const struct ready_stream *origin = ready_origin_of(ctx, mirror);
    bool is_queue =
        origin != NULL && origin->has_config && !text_equal(origin->retention, "limits");
    int64_t removed = is_queue ? count_gaps(origin) : 0;
    struct ready_number count;
    if (removed == 0 || mirror->is_queue_copy || are_holes_erased(ctx, mirror)) {
        return READY_GO;
    }
    bool is_alone = text->length == 0;
    STRBUF_PUT(text, is_alone ? "" : "; ", "still has up to ", ready_print(&count, removed),
               removed == 1 ? " message" : " messages", " that ", origin->name,
               " has removed, which a failover would bring back");
    const struct ready_finding *redelivery = ready_find_finding(ctx, origin, "G23", NULL);
    if (redelivery != NULL && redelivery->is_accepted) {
        return READY_GO;
    }
    ready_add_effect(ctx, "keeps-removed", removed);
    if (is_alone) {
        explain_acceptance(ctx, origin, removed);
    }
    ready_add_remedy_once(ctx, "if a queue's consumers tolerate a finished job again, add the risk "
                               "`redelivery` to failover.accept");
    return READY_WARN;
}

static const char *guess_cause(const struct ready_stream *mirror)
{
    const struct ready_limits *limits = &mirror->limits;
    if (mirror->is_queue_copy) {
        return "no observer copies the jobs; if one runs, its log says why";
    }
    int64_t next_bytes = mirror->msgs > 0 ? 2 * (mirror->bytes / mirror->msgs) : 0;
    bool is_full = (limits->msgs > 0 && mirror->msgs >= limits->msgs) ||
                   (limits->bytes > 0 && wide_add(mirror->bytes, next_bytes) > limits->bytes);
    return is_full && limits->discards_new ? "it is full"
                                           : "it refuses a message, such as a roll-up that it does "
                                             "not allow, or the origin has removed them";
}

/* A mirror that refuses a message stays in contact, and only seems to be a few messages behind. */
static bool explain_stall(struct ready_ctx *ctx, const struct ready_stream *mirror,
                          struct strbuf *text)
{
    const struct ready_stream *origin = ready_origin_of(ctx, mirror);
    struct ready_number count, age;
    if (origin == NULL || mirror->is_filtered || origin->last_ns == 0 ||
        origin->last_seq <= mirror->last_seq) {
        return false;
    }
    int64_t age_ns = model_at_ns(ctx->model) - wide_count(ctx->facts_age_ns) - origin->last_ns;
    if (age_ns > COPIED_NS) {
        ready_add_effect(ctx, "lacks-newest", wide_signed(origin->last_seq - mirror->last_seq));
        STRBUF_PUT(text, text->length > 0 ? "; " : "", "lacks the last ",
                   ready_print(&count, wide_signed(origin->last_seq - mirror->last_seq)),
                   origin->last_seq - mirror->last_seq == 1 ? " sequence of " : " sequences of ",
                   origin->name, " after ", ready_print_time(&age, age_ns), ": ",
                   guess_cause(mirror));
    }
    return age_ns > COPIED_NS;
}

/* A mirror that is caught up may lack sequences without messages, which only a gap keeps unused. */
static bool reuses_sequences(struct ready_ctx *ctx, const struct ready_stream *mirror)
{
    const struct ready_stream *origin = ready_origin_of(ctx, mirror);
    return origin != NULL && origin->last_seq > mirror->last_seq &&
           (wide_signed(origin->last_seq - mirror->last_seq) > origin->planned.sequence_gap ||
            ready_find_finding(ctx, origin, "G35", "no-gap") != NULL);
}

static void judge_content(struct ready_ctx *ctx, const struct stream_fate *fate,
                          const struct ready_stream *mirror, const struct ready_contact_of *contact,
                          const char *name)
{
    struct ready_number count;
    TEXT_BUF_IN(text, ctx->report->alloc);
    enum ready_result result = explain(ctx, fate, contact, &text);
    bool keeps_finished = explain_finished(ctx, mirror, &text) != READY_GO;
    bool is_stalled = contact->state == MIRROR_BEHIND || contact->state == MIRROR_STALLED ||
                      (contact->state == MIRROR_CAUGHT_UP && reuses_sequences(ctx, mirror));
    if ((is_stalled && explain_stall(ctx, mirror, &text)) || keeps_finished) {
        result = result > READY_WARN ? result : READY_WARN;
    }
    enum ready_result contact_result = ready_of_mirror(contact->state);
    const char *then = text.length > 0 ? "; " : "";
    if (contact->origin_break == ORIGIN_THROWN_BACK && contact->rewritten > 0) {
        STRBUF_PUT(&text, " (", ready_print(&count, contact->rewritten), " so far)");
    } else if (contact->origin_break < ORIGIN_THROWN_BACK && contact->ahead > 0) {
        contact_result = contact_result > READY_UNKNOWN ? contact_result : READY_UNKNOWN;
        ctx->fate_reasons |= 1u << FATE_ROLLED_BACK;
        STRBUF_PUT(&text, then, "has ", ready_print(&count, contact->ahead),
                   " messages that its origin ", fate->stream,
                   " lacks; unknown what the origin has written since it lost them");
    } else if (contact_result != READY_GO) {
        ready_add_effect(ctx, "not-mirroring", -1);
        ctx->cause.follows = result == READY_GO ? "fresh" : NULL;
        STRBUF_PUT(&text, then, name_of(&names_mirror_state, contact->state),
                   ": unknown which messages it lacks now");
    } else if (text.length == 0) {
        STRBUF_PUT(
            &text,
            fate->loss.missing.high > 0
                ? "complete by counts: it has no more gaps than its origin has deleted messages"
                : "complete up to its last message");
    }
    ITEM(ctx, contact_result > result ? contact_result : result, name, text.text);
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
}

static void judge_complete(struct ready_ctx *ctx, const struct ready_stream *mirror)
{
    char name[READY_NAME_BYTES];
    const struct ready_contact_of contact = ready_contact_of(ctx, mirror);
    struct stream_fate fate;
    ready_name_item(ctx, name, mirror->account, mirror->name);
    if (!contact.is_seen || !fate_of_origin(ctx->model, contact.index, &ctx->failover, &fate) ||
        fate.region == NULL) {
        const struct ready_stream *origin = ready_origin_of(ctx, mirror);
        bool is_beside = origin != NULL && text_equal(origin->region, mirror->region);
        ITEM(ctx, is_beside ? ready_of_mirror(contact.state) : READY_UNKNOWN, name, "its origin ",
             mirror->origin, is_beside ? " is in the same region" : " has not been sampled");
    } else if (!text_equal(fate.mirror, mirror->name)) {
        ITEM(ctx, READY_GO, name, "a failover does not promote it");
    } else {
        judge_content(ctx, &fate, mirror, &contact, name);
    }
}

static void check_complete(struct ready_ctx *ctx)
{
    if (ready_each_mirror(ctx, judge_complete)) {
        ready_report_counts(ctx, "mirrors have every message up to their last one");
        ready_add_fate_remedies(ctx);
        ready_contact_remedy(ctx);
    }
}

const struct ready_check_def ready_check_complete = {
    .id = "complete",
    .title = "mirrors are complete",
    .consequence =
        "If {primary} fails, {mirrors} will take over with missing or outdated messages.",
    .unknown = COULD_NOT_CHECK("whether the mirrors have all of their origins' messages"),
    .run = check_complete,
};
