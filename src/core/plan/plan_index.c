/*
 * plan_index.c - find a plan's streams by name, and remember what planning looks up in the model.
 *
 * Rules: a look-up gives the same result with and without the index. There is none while the streams are
 *        being chosen, nor for a copy of the plan that has other streams.
 * See:   tests/unit/core/plan/test_plan_index.c; tests/bench/bench_plan.c
 */
#include "plan_index.h"

#include <string.h>

#include "core/util/index.h"
#include "core/util/store.h"
#include "farshore/base/array.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/util/small_json.h"

struct plan_index {
    struct index names; /* each stream under its origin's name, and under its mirror's */
    const struct plan_stream *streams; /* that `names` is of; NULL none */
    uint32_t stream_count;
    uint32_t *sourcing;
    uint32_t sourcing_count, sourcing_capacity;
    bool has_sourcing;
};

static struct plan_index *index_of(struct plan *plan)
{
    if (plan->index == NULL) {
        plan->index = alloc_zeroed(plan->alloc, 1, sizeof(*plan->index));
        plan->has_failed = plan->has_failed || plan->index == NULL;
    }
    return plan->index;
}

void plan_index_drop(struct plan *plan)
{
    if (plan->index != NULL) {
        index_destroy(&plan->index->names, plan->alloc);
        plan->index->streams = NULL;
    }
}

void plan_index_destroy(struct plan *plan)
{
    struct plan_index *index = plan->index;
    if (index != NULL) {
        plan_index_drop(plan);
        alloc_release(plan->alloc, index->sourcing,
                      index->sourcing_capacity * sizeof(*index->sourcing));
        alloc_release(plan->alloc, index, sizeof(*index));
    }
}

/* ---- the plan's streams ---- */

static uint64_t hash_name(const char *name)
{
    return hash_finish(hash_text(HASH_SEED, name));
}

void plan_index_streams(struct plan *plan)
{
    struct plan_index *index = index_of(plan);
    plan_index_drop(plan);
    for (uint32_t i = 0; index != NULL && i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (!index_add(&index->names, plan->alloc, hash_name(stream->origin), i) ||
            (stream->mirror != NULL &&
             !index_add(&index->names, plan->alloc, hash_name(stream->mirror), i))) {
            plan->has_failed = true;
            return;
        }
    }
    if (index != NULL) {
        index->streams = plan->streams;
        index->stream_count = plan->stream_count;
    }
}

struct search {
    const struct plan *plan;
    plan_stream_test *test;
    const void *context;
    uint32_t *first;
};

/* Never matches, so that index_find() visits every row with the hash. */
static bool visit(const void *context, uint32_t row)
{
    const struct search *search = context;
    if (row < *search->first && search->test(&search->plan->streams[row], search->context)) {
        *search->first = row;
    }
    return false;
}

const struct plan_stream *plan_find_named(const struct plan *plan, const char *name,
                                          plan_stream_test *test, const void *context)
{
    const struct plan_index *index = plan->index;
    uint32_t first = ROW_NONE;
    const struct search search = {plan, test, context, &first};
    if (index != NULL && index->streams == plan->streams &&
        index->stream_count == plan->stream_count) {
        (void)index_find(&index->names, hash_name(name), visit, &search);
    } else {
        for (uint32_t i = 0; i < plan->stream_count && first == ROW_NONE; i++) {
            (void)visit(&search, i);
        }
    }
    return first != ROW_NONE ? &plan->streams[first] : NULL;
}

static bool is_origin(const struct plan_stream *stream, const void *context)
{
    const char *const *names = context;
    return text_equal(stream->origin, names[1]) && text_equal(stream->account, names[0]);
}

const struct plan_stream *plan_find_stream(const struct plan *plan, const char *account,
                                           const char *origin)
{
    const char *const names[] = {account, origin};
    return plan_find_named(plan, origin, is_origin, (const void *)names);
}

struct step_search {
    const struct plan *plan;
    const struct plan_step *step;
    struct plan_range *range;
};

/* Never matches, so that every stream of the name is visited. */
static bool widen_range(const struct plan_stream *stream, const void *context)
{
    const struct step_search *search = context;
    struct plan_range *range = search->range;
    uint32_t at = (uint32_t)(stream - search->plan->streams);
    if (plan_is_about(search->step, stream)) {
        range->begin = range->end == 0 || at < range->begin ? at : range->begin;
        range->end = at >= range->end ? at + 1 : range->end;
    }
    return false;
}

struct plan_range plan_range_of(const struct plan *plan, const struct plan_step *step)
{
    struct plan_range range = {0};
    const struct step_search search = {plan, step, &range};
    char sourced[STREAM_REF_BYTES];
    if (step->stream == NULL) {
        return range;
    }
    size_t length = strlen(step->stream), suffix = strlen(SOURCED);
    bool is_sourcing = length > suffix && length < sizeof(sourced) &&
                       strcmp(step->stream + length - suffix, SOURCED) == 0;
    if (is_sourcing) {
        memcpy(sourced, step->stream, length - suffix);
        sourced[length - suffix] = '\0';
    }
    const char *const names[] = {step->stream, move_copy_origin(step->stream),
                                 is_sourcing ? sourced : NULL};
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        if (names[i] != NULL) {
            (void)plan_find_named(plan, names[i], widen_range, &search);
        }
    }
    return range;
}

const struct plan_stream *plan_find_stream_of(const struct plan *plan, const struct plan_step *step)
{
    struct plan_range range = plan_range_of(plan, step);
    return range.end > 0 ? &plan->streams[range.begin] : NULL;
}

/* ---- the model's streams ---- */

bool plan_has_mqtt(struct plan_ctx *ctx, const char *account)
{
    if (ctx->mqtt.account == NULL || !text_equal(ctx->mqtt.account, account)) {
        ctx->mqtt.account = account;
        ctx->mqtt.has_streams = mqtt_count_streams(ctx->model, account) > 0;
    }
    return ctx->mqtt.has_streams;
}

static void find_sourcing(const struct model *model, struct plan *plan, struct plan_index *index)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        bool is_copy =
            row->sources != NULL ||
            (row->mirror == ROW_NONE && json_has(json_span_text(row->raw_config), "mirror.name"));
        if (!is_copy || row->gone_mono_ns != NEVER || coverage_is_own(row->stream)) {
            continue;
        }
        uint32_t *slot = table_add(plan->alloc, (void **)&index->sourcing, &index->sourcing_count,
                                   &index->sourcing_capacity, sizeof(*slot));
        if (slot == NULL) {
            plan->has_failed = true;
            return;
        }
        *slot = i;
    }
}

const uint32_t *plan_sourcing_rows(struct plan_ctx *ctx, uint32_t *count)
{
    struct plan_index *index = index_of(ctx->plan);
    if (index != NULL && !index->has_sourcing) {
        index->has_sourcing = true;
        find_sourcing(ctx->model, ctx->plan, index);
    }
    *count = index != NULL ? index->sourcing_count : 0;
    return index != NULL ? index->sourcing : NULL;
}
