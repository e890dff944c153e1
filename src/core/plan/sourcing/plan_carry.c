/*
 * plan_carry.c - see plan_carry.h.
 *
 * Facts: in a cluster a mirror's duplicate_window is always 0, so it remembers no ids, and an update does
 *        not read them from the messages. A restore does.
 * Rules: both the markers and the moved message must stay in their stream, so one with republish or
 *        other copies gets neither.
 * See:   step_fill.c; step_newest.c; tests/unit/core/plan/names/test_plan_reclaim.c
 */
#include "plan_carry.h"

#include "core/plan/names/plan_holes.h"
#include "farshore/core/formats/carry.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/views/view_readers.h"
#include "plan_gap.h"

#define CARRIES "carries"

struct json_item plan_carry_member(struct plan_ctx *ctx, const struct plan_stream *stream,
                                   bool has_copies)
{
    const struct readers_view readers =
        view_readers(ctx->model, ctx->plan->from, stream->account, stream->origin);
    bool is_possible = (stream->naming.gap.sequences > 0 || stream->naming.is_drained) &&
                       stream->recipe == RECIPE_IN_PLACE;
    return JSON_IF(
        is_possible,
        JSON_RAW(CARRIES,
                 PLAN_JSON(ctx->plan,
                           JSON_BOOL("is_copied", has_copies || readers.outside_copies > 0),
                           JSON_BOOL("ends_empty", plan_count_unreached(ctx, stream) > 0),
                           JSON_BOOL("can_reset", plan_survivors_have(ctx, 14)))));
}

static struct json_span facts_of(const struct plan_stream *stream)
{
    return json_get(json_span_text(stream->record), PLAN_COPIES "." CARRIES);
}

static const char *find_spreading(const struct plan_stream *stream,
                                  const struct stream_config *config)
{
    return config->republish.length > 0                  ? "it has republish"
           : json_is_true(facts_of(stream), "is_copied") ? "another stream copies it"
                                                         : NULL;
}

static void put_positions(struct plan *plan, const struct plan_stream *stream,
                          struct plan_step *step)
{
    step_add_number(plan, step, CARRY_REPLICATED, plan_recorded(stream, "replicated_seq"));
}

/* ---- message ids ---- */

/* The clients of buckets set no ids. */
static bool has_ids(const struct plan_stream *stream, const struct stream_config *config)
{
    return facts_of(stream).length > 0 && config->duplicate_window_ns > 0 && !config->sealed &&
           !stream_is_bucket(stream->origin);
}

static const char *find_ids_obstacle(const struct plan_stream *stream,
                                     const struct stream_config *config)
{
    char start[SUBJECT_BYTES] = "";
    if (plan_keeps_given_up(stream)) {
        return "the purge of the markers would delete its given-up jobs";
    }
    (void)json_get_text(config->subject_transform, "src", start, sizeof(start));
    bool takes_markers = config->subject_transform.length > 0 &&
                         (start[0] == '\0' || start[0] == '>' || start[0] == '*');
    return takes_markers ? "its subject_transform applies to all subjects"
                         : find_spreading(stream, config);
}

bool plan_carries_ids(const struct plan_stream *stream)
{
    const struct stream_config config = plan_recorded_origin(stream);
    return has_ids(stream, &config) && find_ids_obstacle(stream, &config) == NULL;
}

const char *plan_why_no_ids(const struct plan_stream *stream)
{
    const struct stream_config config = plan_recorded_origin(stream);
    return has_ids(stream, &config) ? find_ids_obstacle(stream, &config) : NULL;
}

void plan_put_carried_ids(struct plan *plan, const struct plan_stream *stream,
                          struct plan_step *step)
{
    if (plan_carries_ids(stream)) {
        put_positions(plan, stream, step);
        step_add_number(plan, step, CARRY_GAP_END,
                        plan_recorded(stream, PLAN_COPIES "." PLAN_GAP_SEQ));
    }
}

/* It follows the drain, while the subjects are still reserved, so no owner's update meets its markers. */
void plan_add_carry(struct plan_ctx *ctx, const struct plan_stream *stream,
                    const struct plan_stream *pair)
{
    if (!plan_carries_ids(stream)) {
        return;
    }
    const struct plan_raws raws = plan_raws_of(ctx, pair);
    struct plan_step *step = STEP_OF(ctx, pair, DO_FILL, "carry", "give ", stream->origin,
                                     " the ids of the recent messages of ", stream->mirror);
    step_sends(ctx->plan, step, JS_STREAM_UPDATE, stream->origin,
               plan_promoted_config(ctx, pair, pair->subjects, &raws));
    step->expect = stream->mirror;
    plan_put_carried_ids(ctx->plan, stream, step);
}

bool plan_may_be_carrying(const struct plan_stream *stream)
{
    return plan_carries_ids(stream) &&
           (move_is_being_filled(json_span_text(stream->earlier.stream.config)) ||
            move_is_reserving(json_span_text(stream->earlier.mirror.config)));
}

/* ---- the newest message ---- */

static bool needs_newest(const struct plan_stream *stream)
{
    struct json_span facts = facts_of(stream);
    return facts.length > 0 && !json_is_true(facts, "ends_empty") &&
           !json_is_true(json_span_text(stream->record), "is_drained") &&
           plan_recorded(stream, "replicated_seq") > 0;
}

static bool has_fixed_consumer(const struct plan_stream *stream)
{
    bool can_reset = json_is_true(facts_of(stream), "can_reset");
    for (struct json_list rows = json_list(json_span_text(stream->record), "consumers");
         json_list_object(&rows);) {
        if (!can_reset || !carry_can_reset(json_get(rows.item, "config"))) {
            return true;
        }
    }
    return false;
}

static const char *find_newest_obstacle(const struct plan_stream *stream)
{
    const struct stream_config config = plan_recorded_origin(stream);
    bool is_kv = stream_is_kv(stream->origin);
    const struct {
        bool applies;
        const char *why;
    } obstacles[] = {
        {config.removes_acked, "it is a work queue or has interest retention"},
        {stream_is_bucket(stream->origin) && !is_kv, "it is an object store"},
        {config.allow_msg_schedules, "it allows schedules"},
        {config.has_sources, "it has sources"},
        {config.no_ack, "it has no_ack"},
        {config.sealed || (config.deny_delete && !is_kv), "it denies deletes"},
        {stream->origin[0] == '$', "it belongs to the servers"},
        {has_fixed_consumer(stream), "the servers cannot move one of its durable consumers"}};
    for (size_t i = 0; i < sizeof(obstacles) / sizeof(*obstacles); i++) {
        if (obstacles[i].applies) {
            return obstacles[i].why;
        }
    }
    return find_spreading(stream, &config);
}

const char *plan_why_no_newest(const struct plan_stream *stream)
{
    if (stream->naming.gap.sequences > 0 && plan_recorded_origin(stream).allow_msg_counter) {
        return "it is a counter";
    }
    return needs_newest(stream) ? find_newest_obstacle(stream) : NULL;
}

static bool moves_newest(const struct plan_stream *stream)
{
    return needs_newest(stream) && find_newest_obstacle(stream) == NULL;
}

void plan_put_newest(struct plan *plan, const struct plan_stream *stream, struct plan_step *step)
{
    /* The stream may be reversed, so the record has its name. */
    struct plan_stream own = *stream;
    own.origin = plan_read_name(plan, json_span_text(stream->record), "stream");
    if (moves_newest(&own) && !stream_is_kv(own.origin)) {
        put_positions(plan, stream, step);
    }
}

/* Publish a stream's newest message again, after its gap, and delete the original. */
DEFINE_STEP_KIND(newest, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

void plan_add_newest(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    if (moves_newest(stream)) {
        struct plan_step *step =
            STEP_OF(ctx, stream, DO_NEWEST, "newest", "if no write has reached ", stream->origin,
                    ", move its newest message to the end of its gap");
        step->stream = stream->origin;
        step->expect = stream->mirror;
        put_positions(ctx->plan, stream, step);
    }
}

bool plan_postpones_deny_delete(const struct plan_stream *stream)
{
    const struct stream_config config = plan_recorded_origin(stream);
    return config.deny_delete && config.max_msgs_per_subject != 1 && moves_newest(stream);
}
