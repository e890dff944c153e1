/*
 * plan_queue_copy.c - see plan_queue_copy.h.
 *
 * See: tests/integration/keep_names/queue_copy.py
 */
#include "plan_queue_copy.h"

#include "core/health/stream_quorum.h"

bool plan_has_queue_copy(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct stream_row *row =
        stream->mirror != NULL ? plan_mirror_of(ctx->model, stream) : NULL;
    if (row != NULL && row->traits.is_queue_copy) {
        return true;
    }
    return (row == NULL || row->mirror == ROW_NONE) &&
           queue_copy_is_or_was(json_span_text(plan_raws_of(ctx, stream).copy));
}

const char *plan_copy_config(struct plan *plan, const struct plan_stream *stream,
                             const char *config, const char *name)
{
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    enum fs_status status =
        queue_copy_put(json_span_text(config), stream->origin, name, &text, NULL);
    plan->has_failed = plan->has_failed || status != ST_OK;
    return plan_keep_end(plan, &text);
}

const char *plan_obstacle_of_pages(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    char name[STREAM_NAME_BYTES];
    if (stream->recipe != RECIPE_IN_PLACE) {
        return "its copy can only be promoted in place";
    }
    (void)queue_copy_pages_name(stream->mirror, name);
    const struct stream_row *pages = plan_row_named(ctx->model, stream->account, name);
    if (pages == NULL || pages->gone_mono_ns != NEVER || pages->region != ctx->to) {
        return JOIN(ctx->plan, ctx->plan->to, " lacks ", name, ", which has its jobs");
    }
    return stream_broken_by(ctx->model, pages) != NULL
               ? JOIN(ctx->plan, name, ", which has its jobs, has no quorum")
               : NULL;
}
