/*
 * step_history.c - check that a promoted stream has everything its origin had before the promotion.
 *
 * Why:   a partial mirror may have been promoted, and the stream does not show that afterwards. A
 *        failback deletes the origin, and with it any messages that exist only there.
 * How:   count both streams' messages up to the last replicated sequence, ignoring what the
 *        successor's own limits have dropped. For a bucket, where new messages replace old ones,
 *        count subjects instead. For a log with a per-subject limit, count both, and allow each new
 *        message to have pushed out one.
 * Facts: the successor accepts writes while it is counted. Both counting methods can only
 *        undercount, so the higher result is used.
 * See:   step_remove.c; docs/variants/names-not-kept.md "When names are not kept"
 */
#include <inttypes.h>

#include "actions/reconcile/boundary.h"
#include "actions/steps/step.h"
#include "actions/streams/bucket.h"
#include "actions/streams/stream_reader.h"
#include "farshore/base/duration.h"
#include "farshore/base/wait.h"
#include "farshore/base/wall_clock.h"
#include "farshore/core/formats/closed_mirror.h"
#include "farshore/core/formats/stream_info.h"

struct history {
    struct stream_state state;
    uint64_t subjects;
    int64_t oldest_ns;      /* the least age of its first message; 0 without one */
    int64_t max_age_ns;     /* 0 if unlimited */
    bool is_full;           /* its limits drop the oldest messages */
    bool keeps_newest;      /* a bucket or rollup stream */
    bool has_limit;         /* max_msgs_per_subject: a new message may push out an old one */
    bool is_objects;        /* an object store, which purges replaced chunks */
    bool is_queue;          /* it deletes consumed messages, so it has no history */
    bool has_all_consumers; /* max_consumers leaves room for none that counts */
};

enum side {
    ORIGIN,
    SUCCESSOR
};

/* True if a message of this age is within 10 % of the stream's max_age, or beyond it. */
static bool is_aging(const struct history *stream, int64_t age_ns)
{
    return stream->max_age_ns > 0 && age_ns >= stream->max_age_ns - stream->max_age_ns / 10;
}

static struct history history_of(const struct stream_info *info)
{
    const struct stream_config *config = &info->config;
    bool has_first = info->state.messages > 0 && info->has_first_ts;
    struct history history = {
        .state = info->state,
        .subjects = info->num_subjects,
        .oldest_ns = has_first ? wall_clock_earliest_ns() - info->first_ns : 0,
        .max_age_ns = (int64_t)config->max_age_ns,
        .keeps_newest =
            config_is_bucket(config->raw.text, config->raw.length) || config->allow_rollup_hdrs,
        .has_limit = config->max_msgs_per_subject > 0,
        .is_objects = config_is_objects(config->raw.text, config->raw.length),
        .is_queue = config->removes_acked,
        .has_all_consumers = config->max_consumers > 0 && !mirror_is_closed(config->raw) &&
                             info->consumer_count >= config->max_consumers};
    bool has_max_msgs = config->max_msgs > 0 && info->state.messages >= config->max_msgs;
    /* Half is enough, because a message may be large. */
    bool nears_max_bytes = config->max_bytes > 0 && info->state.bytes >= config->max_bytes / 2;
    history.is_full = has_max_msgs || nears_max_bytes || is_aging(&history, history.oldest_ns);
    return history;
}

static enum fs_status query_history(struct step_ctx *ctx, enum side side, struct history *out,
                                    struct err *err)
{
    API_REPLY(reply);
    const char *stream = side == SUCCESSOR ? ctx->step->expect : ctx->step->stream;
    enum step_check checked = side == SUCCESSOR ? step_query_expected(ctx, &reply)
                                                : step_query_stream(ctx, stream, &reply);
    const struct stream_info info = step_info_of(&reply);
    bool is_read = checked == STEP_CHECK_YES && info.has_config && info.has_state;
    *out = history_of(&info);
    return is_read ? ST_OK : err_set(err, ST_TIMEOUT, "%s: %.300s", stream, ctx->text);
}

/* Count messages from first to last with a consumer. Concurrent writes lower the result. */
static enum fs_status count_by_consumer(struct step_ctx *ctx, enum side side, uint64_t first,
                                        uint64_t last, uint64_t *out, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct stream_range range = {.region =
                                     side == SUCCESSOR ? step_expect_region(step) : step->region,
                                 .stream = side == SUCCESSOR ? step->expect : step->stream,
                                 .first = first,
                                 .last = last};
    uint64_t all = 0, later = 0;
    TRY(stream_reader_count(ctx->api, &range, &all, err));
    range.first = last + 1;
    TRY(stream_reader_count(ctx->api, &range, &later, err));
    *out = all > later ? all - later : 0;
    return ST_OK;
}

/* The same count from a stream state. Deleted messages outside the range lower the result. */
static uint64_t count_by_state(const struct stream_state *state, uint64_t first, uint64_t last)
{
    uint64_t others = (state->last_seq > last ? state->last_seq - last : 0) +
                      (first > state->first_seq ? first - state->first_seq : 0);
    return state->messages > others ? state->messages - others : 0;
}

static enum fs_status require_count(const struct plan_step *step, const char *what, uint64_t found,
                                    uint64_t all, struct err *err)
{
    return found >= all ? ST_OK
                        : err_set(err, ST_REFUSED,
                                  "%.100s has %" PRIu64 " of the %" PRIu64
                                  " %s that %.100s had at the failover: the mirror was partial, or "
                                  "some were deleted. Keep %.100s, or save it with `nats stream "
                                  "backup` and delete it yourself",
                                  step->expect, found, all, what, step->stream, step->stream);
}

/* ST_REFUSED if the successor has fewer messages from first to last than the origin. */
static enum fs_status compare_messages(struct step_ctx *ctx, const struct history *origin,
                                       const struct history *successor, uint64_t first,
                                       uint64_t last, struct err *err)
{
    const struct plan_step *step = ctx->step;
    uint64_t since = successor->state.last_seq > last ? successor->state.last_seq - last : 0;
    uint64_t dropped = successor->has_limit ? since : 0; /* an upper bound */
    uint64_t all = 0, found = 0;
    enum fs_status status =
        origin->has_all_consumers ? ST_OK : count_by_consumer(ctx, ORIGIN, first, last, &all, err);
    uint64_t reported = count_by_state(&origin->state, first, last);
    all = reported > all ? reported : all; /* the counting replica may lag */
    /* Such a limit drops a message only for a new one. The sequences may have a gap, and say more. */
    if (status == ST_OK && successor->has_limit) {
        status = require_count(step, "messages", successor->state.messages, all, err);
    }
    all = all > dropped ? all - dropped : 0;
    found = count_by_state(&successor->state, first, last);
    TRY(status);
    if (found < all) {
        TRY(count_by_consumer(ctx, SUCCESSOR, first, last, &found, err));
    }
    return require_count(step, "messages", found, all, err);
}

/* ST_REFUSED if the successor has fewer of the messages up to `last` than the origin. */
static enum fs_status compare(struct step_ctx *ctx, uint64_t last, struct err *err)
{
    struct history origin = {0}, successor = {0};
    TRY(query_history(ctx, ORIGIN, &origin, err));
    TRY(query_history(ctx, SUCCESSOR, &successor, err));
    /* An origin whose limits the fence lifted still has the messages that have expired since. */
    bool is_full = successor.is_full || is_aging(&successor, origin.oldest_ns);
    uint64_t first = origin.state.first_seq;
    if (is_full && successor.state.first_seq > first) {
        first = successor.state.first_seq;
    }
    bool has_consumed = step_is_across_domains(ctx) && (origin.is_queue || successor.is_queue);
    if (first > last || successor.is_objects || has_consumed) {
        return ST_OK;
    }
    if (!is_full && (successor.keeps_newest || successor.has_limit)) {
        TRY(require_count(ctx->step, "subjects", successor.subjects, origin.subjects, err));
    }
    return !successor.keeps_newest ? compare_messages(ctx, &origin, &successor, first, last, err)
                                   : ST_OK;
}

enum fs_status step_find_boundary(struct step_ctx *ctx, bool is_successor, uint64_t *out,
                                  struct err *err)
{
    const struct plan_step *step = ctx->step;
    const struct boundary_side own = {step->region, step->stream};
    const struct boundary_side other = {step_expect_region(step), step->expect};
    struct boundary boundary = {0};
    enum fs_status status = boundary_find(ctx->api, is_successor ? &other : &own,
                                          is_successor ? &own : &other, &boundary, err);
    *out = boundary.seq;
    return status;
}

enum fs_status step_check_history(struct step_ctx *ctx, struct err *err)
{
    uint64_t last = step_planned_u64(ctx, PLAN_SUCCESSOR_SEQ);
    enum fs_status status = step_has_planned(ctx, PLAN_SUCCESSOR_SEQ) && step_is_across_domains(ctx)
                                ? step_find_boundary(ctx, false, &last, err)
                                : ST_OK;
    struct wait wait = wait_begin(WAIT_HISTORY);
    if (status == ST_OK && last > 0) {
        status = compare(ctx, last, err);
    }
    while (status == ST_REFUSED && wait_retry(&wait)) {
        status = compare(ctx, last, err);
    }
    return status;
}
