/*
 * check_complete.c - has each mirror that a failover would promote all of its origin's messages, apart
 * from its lag?
 *
 * See: include/farshore/core/fate.h; tests/unit/core/readiness/test_readiness_complete.c
 */
#include "farshore/base/text.h"
#include "readiness_impl.h"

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
    enum ready_result worst = READY_GO;
    for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++) {
        char sentence[FATE_TEXT_BYTES];
        if (fate_has(fate, reasons[i])) {
            enum ready_result result = result_of(fate, reasons[i], contact);
            fate_explain(fate, reasons[i], sentence);
            SAY(text, text->length > 0 ? "; " : "", sentence);
            worst = result > worst ? result : worst;
            ctx->fate_reasons |= result != READY_GO ? 1u << reasons[i] : 0;
        }
    }
    return worst;
}

static void judge_content(struct ready_ctx *ctx, const struct stream_fate *fate,
                          const struct ready_contact_of *contact, const char *name)
{
    struct ready_number count;
    struct strbuf text;
    strbuf_init(&text, ctx->report->alloc);
    enum ready_result result = explain(ctx, fate, contact, &text);
    enum ready_result doubt = ready_of_mirror(contact->state);
    const char *then = text.length > 0 ? "; " : "";
    if (contact->origin_break == ORIGIN_THROWN_BACK && contact->rewritten > 0) {
        SAY(&text, " (", ready_print(&count, contact->rewritten), " so far)");
    } else if (contact->origin_break < ORIGIN_THROWN_BACK && contact->ahead > 0) {
        doubt = doubt > READY_UNKNOWN ? doubt : READY_UNKNOWN;
        ctx->fate_reasons |= 1u << FATE_ROLLED_BACK;
        SAY(&text, then, "has ", ready_print(&count, contact->ahead), " messages that its origin ",
            fate->stream, " lacks; unknown what the origin has written since it lost them");
    } else if (doubt != READY_GO) {
        SAY(&text, then, name_of(&names_mirror_state, contact->state),
            ": unknown which messages it lacks now");
    } else if (text.length == 0) {
        SAY(&text,
            fate->loss.missing.high > 0
                ? "complete by counts: it has no more gaps than its origin has deleted messages"
                : "complete up to its last message");
    }
    ITEM(ctx, doubt > result ? doubt : result, name, text.text);
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
    strbuf_destroy(&text);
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
        judge_content(ctx, &fate, &contact, name);
    }
}

static void check_complete(struct ready_ctx *ctx)
{
    if (ready_each_mirror(ctx, judge_complete)) {
        ready_say_counts(ctx, "mirrors have every message up to their last one");
        ready_add_fate_remedies(ctx);
        ready_contact_remedy(ctx);
    }
}

const struct ready_check_def ready_check_complete = {
    .id = "complete",
    .title = "mirrors are complete",
    .run = check_complete,
};
