/*
 * plan_pair.c - the two streams of a pair, which across domains differ only in their regions.
 */
#include <string.h>

#include "core/model/wiring.h"
#include "farshore/base/text.h"
#include "plan_impl.h"

uint32_t plan_find_row(const struct model *model, const char *region, const char *account,
                       const char *stream)
{
    return model_find_stream_in(model, region != NULL ? model_find_region(model, region) : ROW_NONE,
                                account, stream);
}

uint32_t plan_origin_row(const struct model *model, const struct plan_stream *stream)
{
    return plan_find_row(model, stream->origin_region, stream->account, stream->origin);
}

uint32_t plan_mirror_row(const struct model *model, const struct plan_stream *stream)
{
    return plan_find_row(model, stream->mirror_region, stream->account, stream->mirror);
}

static const struct stream_row *row_at(const struct model *model, uint32_t at)
{
    return at != ROW_NONE ? &model->streams[at] : NULL;
}

const struct stream_row *plan_origin_of(const struct model *model, const struct plan_stream *stream)
{
    return row_at(model, plan_origin_row(model, stream));
}

const struct stream_row *plan_mirror_of(const struct model *model, const struct plan_stream *stream)
{
    return row_at(model, plan_mirror_row(model, stream));
}

const struct stream_row *plan_row_named(const struct model *model, const char *account,
                                        const char *name)
{
    return row_at(model, model_find_stream(model, account, name));
}

int plan_compare_regions(const char *region, const char *other)
{
    return strcmp(region != NULL ? region : "", other != NULL ? other : "");
}

struct plan_stream plan_reverse_pair(struct plan *plan, const struct plan_stream *stream)
{
    struct plan_stream back = *stream;
    bool has_account = !text_equal(stream->name, stream->origin);
    back.origin = stream->successor;
    back.mirror = back.successor = stream->origin;
    back.origin_region = stream->mirror_region;
    back.mirror_region = stream->origin_region;
    back.name = has_account ? JOIN(plan, stream->account, "/", back.origin) : back.origin;
    back.is_reversed = !stream->is_reversed;
    back.is_promoted = false;
    return back;
}

const char *plan_label(struct plan *plan, const char *name, const char *region)
{
    return region != NULL ? JOIN(plan, name, " in ", region) : name;
}

const char *plan_domain_of(const struct plan_ctx *ctx, const char *region)
{
    return wiring_domain_name(ctx->model,
                              text_equal(region, ctx->plan->from) ? ctx->from : ctx->to);
}

const char *plan_api_prefix(const struct plan_ctx *ctx, const char *region)
{
    return strategy_is_across_domains(ctx->plan->strategy)
               ? plan_keep(ctx->plan, JS_DOMAIN_API(plan_domain_of(ctx, region)))
               : NULL;
}

void plan_pin_domains(struct plan_ctx *ctx, struct plan_step *step)
{
    if (step->expect_region != NULL) {
        step_add_text(ctx->plan, step, PLAN_DOMAIN, plan_domain_of(ctx, step->region));
        step_add_text(ctx->plan, step, PLAN_EXPECT_DOMAIN,
                      plan_domain_of(ctx, step->expect_region));
    }
}

const char *plan_route_to(const struct plan *plan, const char *region)
{
    return plan->strategy->scope(region) != NULL ? region : plan->to;
}

const char *plan_gives_subjects_in(const struct plan *plan)
{
    if (verb_has(plan->verb, VERB_ONLY_UNFENCES)) {
        return plan->from; /* the other region may be dead */
    }
    return plan_route_to(plan, plan_next_primary(plan));
}
