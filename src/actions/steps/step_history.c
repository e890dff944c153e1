/*
 * step_history.c - has a successor all that its origin had before it was taken over?
 *
 * Why:   the mirror of a part alone may have been promoted, and nothing in the stream says so afterwards. On the
 *        way home its origin is deleted, and with it what nobody else has.
 * How:   both count their messages up to where the successor left off. What its own limits dropped
 *        since is not missed. Of a bucket, where new messages replace old ones, the subjects are counted; of
 *        a log with a limit for each subject both, and each new message may have pushed out one.
 * Facts: the successor takes writes while it is counted: whichever way tells more of it is right, for
 *        neither tells too much.
 * See:   step_remove.c; docs/OPERATIONS.md "Switchover"
 */
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "actions/stream/bucket.h"
#include "actions/stream/stream_reader.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "step.h"

#define TRIES 20 /* one drops its oldest a moment after the other */
#define AGAIN_NS (250 * NS_PER_MS)

struct history {
    struct stream_state state;
    uint64_t subjects;
    bool is_full;      /* its limits drop the oldest messages */
    bool keeps_newest; /* of each subject */
    bool has_limit;    /* for each subject: a new message may push out an old one */
    bool is_objects;   /* whose parts go when they are written anew */
};

/* Is the oldest message about as old as it may get? */
static bool is_aging(struct json_span info)
{
    int64_t age_ns = (int64_t)json_u64(info, "config.max_age");
    int64_t first_ns = 0;
    return age_ns > 0 && json_get_time(info, "state.first_ts", &first_ns) &&
           clock_wall_ns() - first_ns >= age_ns - age_ns / 10;
}

static void read_limits(struct json_span info, struct history *out)
{
    struct json_span config = json_get(info, "config");
    uint64_t most = json_u64(config, "max_msgs");
    uint64_t most_bytes = json_u64(config, "max_bytes");
    out->is_full =
        (most > 0 && out->state.messages >= most) ||
        (most_bytes > 0 && out->state.bytes >= most_bytes / 2) || /* a message may be large */
        (out->state.messages > 0 && is_aging(info));
    out->keeps_newest =
        config_is_bucket(config.text, config.length) || json_is_true(config, "allow_rollup_hdrs");
    out->has_limit = json_u64(config, "max_msgs_per_subject") > 0;
    out->is_objects = config_is_objects(config.text, config.length);
}

static enum fs_status ask(struct step_ctx *ctx, const char *stream, struct history *out,
                          struct err *err)
{
    struct api_reply reply = {0};
    enum fs_status status = ST_OK;
    enum step_check checked = step_query_stream(ctx, stream, &reply);
    struct json_span info = json_span_buf(&reply.body);
    if (checked != STEP_CHECK_YES || !json_has(info, "config") ||
        !stream_state_read(json_get(info, "state"), &out->state)) {
        status = err_set(err, ST_TIMEOUT, "%s: %.300s", stream, ctx->text);
    } else {
        out->subjects = json_u64(info, "state.num_subjects");
        read_limits(info, out);
    }
    api_reply_end(&reply);
    return status;
}

/* How many messages a stream has from the one to the other; fewer while new ones come in. */
static enum fs_status count(struct step_ctx *ctx, const char *stream, uint64_t first, uint64_t last,
                            uint64_t *out, struct err *err)
{
    struct stream_range range = {
        .region = ctx->step->region, .stream = stream, .first = first, .last = last};
    uint64_t all = 0, behind = 0;
    enum fs_status status = stream_reader_count(ctx->api, &range, &all, err);
    range.first = last + 1;
    status = status == ST_OK ? stream_reader_count(ctx->api, &range, &behind, err) : status;
    *out = all > behind ? all - behind : 0;
    return status;
}

/* The same by what it told at one moment; fewer where single ones were deleted. */
static uint64_t count_told(const struct stream_state *state, uint64_t first, uint64_t last)
{
    uint64_t others = (state->last_seq > last ? state->last_seq - last : 0) +
                      (first > state->first_seq ? first - state->first_seq : 0);
    return state->messages > others ? state->messages - others : 0;
}

static enum fs_status judge(const struct plan_step *step, const char *what, uint64_t found,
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

/* Has the successor as many messages from first to last? */
static enum fs_status compare_messages(struct step_ctx *ctx, const struct history *origin,
                                       const struct history *successor, uint64_t first,
                                       uint64_t last, struct err *err)
{
    const struct plan_step *step = ctx->step;
    uint64_t since = successor->state.last_seq > last ? successor->state.last_seq - last : 0;
    uint64_t dropped =
        successor->has_limit ? since : 0; /* at most: each new one pushed out an old one */
    uint64_t all = 0, found = 0;
    enum fs_status status = count(ctx, step->stream, first, last, &all, err);
    uint64_t reported = count_told(&origin->state, first, last);
    all = reported > all ? reported : all; /* the replica that counts may be behind */
    all = all > dropped ? all - dropped : 0;
    found = count_told(&successor->state, first, last);
    if (status == ST_OK && found < all) {
        status = count(ctx, step->expect, first, last, &found, err);
    }
    return status == ST_OK ? judge(step, "messages", found, all, err) : status;
}

/* ST_REFUSED: the successor has fewer. */
static enum fs_status compare(struct step_ctx *ctx, uint64_t last, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct history origin = {0}, successor = {0};
    enum fs_status status = ask(ctx, step->stream, &origin, err);
    status = status == ST_OK ? ask(ctx, step->expect, &successor, err) : status;
    uint64_t first = origin.state.first_seq;
    if (successor.is_full && successor.state.first_seq > first) {
        first = successor.state.first_seq;
    }
    if (status != ST_OK || first > last || successor.is_objects) {
        return status;
    }
    if (successor.keeps_newest || successor.has_limit) {
        status = judge(step, "subjects", successor.subjects,
                       successor.is_full ? 0 : origin.subjects, err);
    }
    return status == ST_OK && !successor.keeps_newest
               ? compare_messages(ctx, &origin, &successor, first, last, err)
               : status;
}

enum fs_status step_check_history(struct step_ctx *ctx, struct err *err)
{
    const struct timespec pause = {0, AGAIN_NS};
    uint64_t last = json_u64(json_span_text(plan_step_value(ctx->step, PLAN_SUCCESSOR_SEQ)), "");
    enum fs_status status = last > 0 ? compare(ctx, last, err) : ST_OK;
    for (int i = 1; status == ST_REFUSED && i < TRIES; i++) {
        (void)nanosleep(&pause, NULL);
        status = compare(ctx, last, err);
    }
    return status;
}
