/*
 * plan_sizes.c - copy the sizes, round-trip times and waiting consumers that an estimate needs into the plan.
 *
 * See: tests/unit/core/plan/test_estimate.c
 */
#include "plan_sizes.h"

#include <string.h>

#include "core/plan/names/plan_bridge.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/scaling.h"
#include "farshore/core/formats/step_stream.h"
#include "farshore/core/plan/pull_bridge.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view.h"

uint32_t plan_stream_of_step(const struct plan *plan, const struct plan_step *step,
                             uint32_t *cursor)
{
    struct step_stream named = step_stream_of(step->id);
    for (uint32_t i = 0; step->account != NULL && named.name != NULL && i < plan->stream_count;
         i++) {
        uint32_t at = (*cursor + i) % plan->stream_count;
        const struct plan_stream *stream = &plan->streams[at];
        const char *const names[] = {stream->origin, stream->mirror, stream->successor};
        for (size_t k = 0; k < ARRAY_COUNT(names); k++) {
            if (names[k] != NULL && strncmp(names[k], named.name, named.name_bytes) == 0 &&
                names[k][named.name_bytes] == '\0' && text_equal(stream->account, step->account)) {
                return *cursor = at;
            }
        }
    }
    return plan->stream_count;
}

static const struct stream_row *row_at(const struct model *model, uint32_t row)
{
    return row != ROW_NONE && model->streams[row].sample_mono_ns != NEVER ? &model->streams[row]
                                                                          : NULL;
}

/* False if the step finds the messages in place, or does not wait for them. */
static bool waits_for_copy(const struct model *model, const struct plan_step *step,
                           const struct plan_stream *stream, const struct stream_row *target)
{
    if (step_kind_has(step->kind, STEP_MOVES_STREAM)) {
        bool is_recreated = stream->is_detached && !text_equal(step->stream, stream->origin);
        return !is_recreated &&
               (target == NULL || target->region != model_find_region(model, step->expect));
    }
    if (step->kind != DO_CLONE || plan_step_value(step, PLAN_CATCH_UP) != NULL) {
        return step->kind != DO_COPY;
    }
    /* A mirror that answers direct gets catches up before it gets its replicas. */
    const struct stream_config mirror = stream_config_of_text(step->body);
    return plan_recorded_origin(stream).allow_direct && mirror.num_replicas > 1 &&
           !mirror.mirror.is_quiet;
}

/* 0 if unknown. A mirror's row has them only in its config. */
static int64_t replicas_of(const struct stream_row *row)
{
    return row == NULL         ? 0
           : row->replicas > 0 ? row->replicas
                               : wide_signed(stream_config_of_text(row->raw_config).num_replicas);
}

/* The replicas that the step writes. Either row may be NULL. */
static int64_t count_written(const struct plan_step *step, const struct plan_stream *stream,
                             const struct stream_row *target, const struct stream_row *source)
{
    /* A snapshot and a restore are one transfer, however many replicas there are. */
    bool is_transfer = step_kind_has(step->kind, STEP_USES_DISK | STEP_SETS_SUCCESSOR);
    bool starts_single = step->kind == DO_CLONE && plan_step_value(step, PLAN_CATCH_UP) == NULL;
    if (is_transfer || starts_single) {
        return 1;
    }
    if (stream->naming.replicas > 0) {
        return stream->naming.replicas;
    }
    return wide_later(replicas_of(target) > 0 ? replicas_of(target) : replicas_of(source), 1);
}

static struct copy_size find_copy(const struct model *model, const struct plan_step *step,
                                  const struct plan_stream *stream)
{
    const struct stream_row *origin = row_at(model, plan_origin_row(model, stream));
    const struct stream_row *mirror = row_at(model, plan_mirror_row(model, stream));
    const struct stream_row *target = text_equal(step->stream, stream->origin) ? origin : mirror;
    /* Only a move copies the stream that it acts on. The others copy what the mirror has. */
    const struct stream_row *source =
        step_kind_has(step->kind, STEP_MOVES_STREAM) ? target : mirror;
    if (source == NULL) {
        source = origin != NULL ? origin : mirror;
    }
    if (!waits_for_copy(model, step, stream, target)) {
        return (struct copy_size){0};
    }
    return (struct copy_size){.replicas = count_written(step, stream, target, source),
                              .bytes = source != NULL ? source->bytes : -1,
                              .messages = source != NULL ? source->msgs : -1};
}

static void take_round_trips(const struct model *model, struct plan *plan)
{
    struct plan_rates *rates = &plan->rates;
    uint32_t to = plan->to != NULL ? model_find_region(model, plan->to) : ROW_NONE;
    for (uint32_t i = 0; to != ROW_NONE && i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region == to && row->state == SERVER_UP && row->rtt_ns > 0 &&
            (rates->request_rtt_ns == 0 || row->rtt_ns < rates->request_rtt_ns)) {
            rates->request_rtt_ns = row->rtt_ns;
        }
    }
    for (size_t i = 0, count = view_links(model); i < count; i++) {
        struct link_view link;
        view_link(model, i, &link);
        if (text_equal(link.from, plan->to) && link.servers_up > 0 &&
            link.rtt_ns.trust != TRUST_UNKNOWN) {
            rates->link_rtt_ns = wide_later(rates->link_rtt_ns, link.rtt_ns.number);
        }
    }
}

/* plan_stream.waiting. A stream with many consumers has one obstacle for all of them. */
static const char *list_waiting(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct json_span record = json_span_text(stream->record);
    char obstacle[ERR_TEXT_BYTES] = "";
    size_t count = 0;
    if (!json_has(record, "bridge")) {
        return NULL;
    }
    (void)json_get_text(record, "bridge.obstacle", obstacle, sizeof(obstacle));
    for (struct json_list rows = json_list(record, "consumers"); json_list_object(&rows);) {
        count++;
    }
    struct plan_array waiting = plan_array(ctx->plan);
    for (struct json_list rows = json_list(record, "consumers"); json_list_object(&rows);) {
        const char *reason = count > BRIDGE_CONSUMERS_MOST && obstacle[0] != '\0'
                                 ? obstacle
                                 : plan_bridge_obstacle(ctx, stream, rows.item);
        if (reason != NULL) {
            PLAN_ARRAY_ADD(&waiting, JSON_SPAN("name", json_get(rows.item, "name")),
                           JSON_TEXT("reason", reason));
        }
    }
    return plan_array_end(&waiting);
}

static bool syncs_always(const struct plan_ctx *ctx)
{
    const struct server_stores servers = ctx->facts->room.servers;
    for (size_t i = 0; i < servers.count; i++) {
        if (servers.rows[i].space[0].is_synced &&
            text_equal(servers.rows[i].cluster, ctx->plan->to)) {
            return true;
        }
    }
    return false;
}

void plan_take_sizes(struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    struct plan *plan = ctx->plan;
    if (ctx->facts->measured != NULL) {
        plan->rates.measured = *ctx->facts->measured;
    }
    take_round_trips(model, plan);
    bool is_synced = syncs_always(ctx);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        plan->streams[i].waiting = list_waiting(ctx, &plan->streams[i]);
    }
    for (uint32_t i = 0, cursor = 0; !plan->has_failed && i < plan->step_count; i++) {
        struct plan_step *step = &plan->steps[i];
        if (step_kind_has(step->kind, STEP_COPIES_DATA)) {
            uint32_t at = plan_stream_of_step(plan, step, &cursor);
            step->copy = at < plan->stream_count
                             ? find_copy(model, step, &plan->streams[at])
                             : (struct copy_size){.replicas = 1, .bytes = -1, .messages = -1};
            step_add_flag(plan, step, PLAN_SYNCED,
                          is_synced && step->kind == DO_CLONE &&
                              !stream_config_of_text(step->body).is_in_memory);
        } else if (step_kind_has(step->kind, STEP_CREATES_CONSUMER) && step->consumer != NULL) {
            uint32_t at = plan_stream_of_step(plan, step, &cursor);
            int64_t replicas =
                at < plan->stream_count ? find_copy(model, step, &plan->streams[at]).replicas : 1;
            step->copy = (struct copy_size){.replicas = replicas, .bytes = -1, .messages = -1};
        }
    }
}
