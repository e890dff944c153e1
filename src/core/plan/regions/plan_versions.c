/*
 * plan_versions.c - see plan_versions.h.
 *
 * Facts:  before 2.12, a server drops the config members that it does not know. From 2.12 on it refuses the
 *         request, or takes the stream offline if a newer meta leader has accepted it.
 * Source: nats-server server/stream.go, server/consumer.go and server/jetstream_versioning.go
 * See:    tests/unit/core/guards/moves/test_guard_versions.c; tests/integration/keep_names/versions.py
 */
#include "plan_versions.h"

#include <string.h>

#include "farshore/core/formats/scaling.h"
#include "farshore/core/formats/setting_rules.h"

bool plan_feature_at(size_t n, struct feature *out)
{
    for (enum setting_source source = SETTINGS_OF_STREAM; source < SETTING_SOURCES; source++) {
        for (struct setting at = setting_first(source); at.field != NULL; setting_next(&at)) {
            const struct setting_feature *row = &at.rule->feature;
            if (row->kind != NULL && n-- == 0) {
                *out = (struct feature){
                    row->kind, at.field, row->value, row->minor, source == SETTINGS_OF_CONSUMER,
                    row->text};
                return true;
            }
        }
    }
    *out = (struct feature){.kind = n == 0 ? "level" : "consumer-level",
                            .is_of_consumer = n > 0,
                            .text = "a feature of a higher API level"};
    return n < 2;
}

bool feature_is_used(const struct feature *feature, const char *config)
{
    struct json_span value = json_get(json_span_text(config), feature->member);
    if (feature->value != NULL) {
        return json_is_text(value, "", feature->value);
    }
    return value.length > 0 && plan_sets(config, feature->member) &&
           (value.text[0] != '{' || memchr(value.text, ':', value.length) != NULL);
}

struct oldest_survivor plan_find_oldest(const struct model *model, uint32_t dead_region)
{
    struct oldest_survivor oldest = {0};
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        const struct server_row *row = &model->servers[model->server_order[i]];
        struct version version;
        if (!row->has_jetstream || row->region == dead_region) {
            continue;
        }
        if (!version_parse(row->version, &version)) {
            oldest.has_unknown = true;
        } else if (oldest.server == NULL || version_compare(&version, &oldest.version) < 0) {
            oldest.server = row;
            oldest.version = version;
        }
    }
    return oldest;
}

static const char *without_features(struct plan *plan, const char *config,
                                    const struct version *oldest)
{
    struct feature row;
    for (size_t i = 0; config != NULL && plan_feature_at(i, &row) && !row.is_of_consumer; i++) {
        if (version_compare(&(struct version){2, row.minor, 0}, oldest) > 0 &&
            feature_is_used(&row, config)) {
            config = EDITED(plan, config, {row.member, NULL});
        }
    }
    return config;
}

struct plan_raws plan_drop_features(const struct plan_ctx *ctx, struct plan_raws raws)
{
    static const struct version first_strict = {2, 12, 0};
    if (!verb_has(ctx->plan->verb, VERB_NEEDS_DEATH)) {
        return raws;
    }
    const struct version oldest = plan_find_oldest(ctx->model, ctx->from).version;
    if (version_compare(&oldest, &first_strict) >= 0) {
        const char *own = without_features(ctx->plan, raws.own, &oldest);
        raws.now = raws.now == raws.own ? own : without_features(ctx->plan, raws.now, &oldest);
        raws.own = own;
    }
    return raws;
}

/* Where the step creates its mirror. Without a placement, MIRROR keeps the region of the stream
 * that it replaces. */
static uint32_t find_new_region(const struct plan_ctx *ctx, const struct plan_step *step)
{
    const struct model *model = ctx->model;
    char placed[STREAM_NAME_BYTES];
    if (json_get_text(json_span_text(step->body), "placement.cluster", placed, sizeof(placed))) {
        return model_find_region(model, placed);
    }
    uint32_t replaced = step->kind == DO_MIRROR && !strategy_is_across_domains(ctx->plan->strategy)
                            ? model_find_stream(model, step->account, step->stream)
                            : ROW_NONE;
    return replaced != ROW_NONE ? model->streams[replaced].region
                                : model_find_region(model, step->region);
}

void plan_avoid_scaling(struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    if (!versions_are_mixed(model)) {
        return;
    }
    for (uint32_t i = 0; i < ctx->plan->step_count; i++) {
        struct plan_step *step = &ctx->plan->steps[i];
        if (step->kind != DO_CLONE && step->kind != DO_MIRROR) {
            continue;
        }
        uint32_t region = find_new_region(ctx, step);
        uint32_t meta_group = strategy_is_across_domains(ctx->plan->strategy) ? region : ROW_NONE;
        step_add_flag(ctx->plan, step, PLAN_STARTS_WHOLE,
                      scaling_is_ignored(versions_span(model, region).oldest_text,
                                         versions_span(model, meta_group).newest_text));
    }
}
