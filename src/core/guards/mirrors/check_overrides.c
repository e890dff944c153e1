/*
 * check_overrides.c - does a stream's config still have a value of a run that has done its job?
 *
 * See: core/formats/overrides.h; tests/integration/keep_names/overrides.py
 */
#include "core/guards/readiness_impl.h"
#include "farshore/core/formats/overrides.h"

/* An item for the list, unless that is empty. A GO is shown as a note. */
static void report_list(struct ready_ctx *ctx, const struct ready_stream *stream,
                        enum ready_result result, const char *lead, const struct strbuf *list)
{
    char name[READY_NAME_BYTES];
    uint32_t at = ctx->check->item_count;
    if (list->length > 0) {
        ITEM(ctx, result, ready_name_item(ctx, name, stream->account, stream->name), lead,
             list->text);
    }
    if (ctx->check->item_count > at) {
        ctx->check->items[at].is_note = result == READY_GO;
    }
}

static void check_overrides(struct ready_ctx *ctx)
{
    struct ready_number number;
    uint32_t obsolete = 0;
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *stream = &ctx->facts->streams[i];
        if (stream->override_info == NULL) {
            continue;
        }
        const struct stream_info info = stream_info_of(json_span_text(stream->override_info));
        AUTO(overrides_review_end) struct overrides_review review = {0};
        if (overrides_review(&info, ctx->report->alloc, &review) && stream->is_leader) {
            obsolete += review.obsolete.length > 0 ? 1 : 0;
            report_list(ctx, stream, READY_WARN,
                        "no longer needs what a run has set: ", &review.obsolete);
            report_list(ctx, stream, READY_GO,
                        "may still need what a run has set: ", &review.needed);
            report_list(
                ctx, stream, READY_GO,
                "would skip messages of a recreated source. Unless its owner wants that, remove ",
                &review.unrecorded);
        } else {
            ctx->check->is_unchecked = true;
        }
    }
    ready_note_age(ctx, ctx->facts_age_ns);
    EVIDENCE(ctx, ready_print(&number, obsolete), obsolete == 1 ? " stream has" : " streams have",
             " obsolete overrides");
    if (obsolete > 0) {
        REMEDY(ctx, "run `farshore plan repair`");
    }
}

static bool has_candidates(const struct ready_ctx *ctx)
{
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        if (ctx->facts->streams[i].override_info != NULL) {
            return true;
        }
    }
    return false;
}

const struct ready_check_def ready_check_overrides = {
    .id = "overrides",
    .title = "no run has left an obsolete setting",
    .consequence =
        "An earlier run has left settings in {streams}, which can skip a recreated source's "
        "messages or make CreateStream fail.",
    .unknown = COULD_NOT_CHECK("what earlier runs have left in the streams' configs"),
    .applies = has_candidates,
    .run = check_overrides,
};
