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
 * See:   step_remove.c; docs/SWITCHOVER.md
 */
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "actions/stream/bucket.h"
#include "actions/stream/stream_reader.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"
#include "step_copy.h"
#include "step_ops.h"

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
static bool is_aging(const char *state, size_t length, int64_t age_ns)
{
    const char *value = NULL;
    size_t bytes = 0;
    int64_t first_ns = 0;
    return age_ns > 0 && edit_find(state, length, "first_ts", &value, &bytes) && bytes > 2 &&
           time_parse_rfc3339(value + 1, bytes - 2, &first_ns) &&
           clock_wall_ns() - first_ns >= age_ns - age_ns / 10;
}

static void read_limits(const char *config, size_t length, const char *state, size_t state_length,
                        struct history *out)
{
    const char *value = NULL;
    size_t bytes = 0;
    uint64_t most = json_member_u64(config, length, "max_msgs");
    uint64_t most_bytes = json_member_u64(config, length, "max_bytes");
    bool is_any = out->state.messages > 0;
    out->is_full =
        (most > 0 && out->state.messages >= most) ||
        (most_bytes > 0 && out->state.bytes >= most_bytes / 2) || /* a message may be large */
        (is_any &&
         is_aging(state, state_length, (int64_t)json_member_u64(config, length, "max_age")));
    out->keeps_newest =
        config_is_bucket(config, length) ||
        (edit_find(config, length, "allow_rollup_hdrs", &value, &bytes) && bytes == strlen("true"));
    out->has_limit = json_member_u64(config, length, "max_msgs_per_subject") > 0;
    out->is_objects = config_is_objects(config, length);
}

static enum fs_status ask(struct stepping *stepping, const char *stream, struct history *out,
                          struct err *err)
{
    struct api_reply reply = {0};
    const char *state = NULL, *config = NULL;
    size_t length = 0, config_length = 0;
    enum fs_status status = ST_OK;
    if (step_ask_stream(stepping, stream, &reply) != TRUTH_YES ||
        !edit_find(reply.body.text, reply.body.length, "state", &state, &length) ||
        !edit_find(reply.body.text, reply.body.length, "config", &config, &config_length) ||
        !step_read_state(state, length, &out->state)) {
        status = err_set(err, ST_TIMEOUT, "%s: %.300s", stream, stepping->text);
    } else {
        out->subjects = json_member_u64(state, length, "num_subjects");
        read_limits(config, config_length, state, length, out);
    }
    api_reply_end(&reply);
    return status;
}

/* How many messages a stream has from the one to the other; fewer while new ones come in. */
static enum fs_status count(struct stepping *stepping, const char *stream, uint64_t first,
                            uint64_t last, uint64_t *out, struct err *err)
{
    struct stream_range range = {
        .region = stepping->step->region, .stream = stream, .first = first, .last = last};
    uint64_t all = 0, behind = 0;
    enum fs_status status = stream_reader_count(stepping->api, &range, &all, err);
    range.first = last + 1;
    status = status == ST_OK ? stream_reader_count(stepping->api, &range, &behind, err) : status;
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
    return found >= all
               ? ST_OK
               : err_set(err, ST_REFUSED,
                         "%.100s has %" PRIu64 " of the %" PRIu64
                         " %s that %.100s had when it was taken over: it was the mirror of a part "
                         "alone, or "
                         "some were deleted. Keep %.100s, or save it with `nats stream backup` and "
                         "delete it yourself",
                         step->expect, found, all, what, step->stream, step->stream);
}

/* Has the successor as many messages from first to last? */
static enum fs_status compare_messages(struct stepping *stepping, const struct history *origin,
                                       const struct history *heir, uint64_t first, uint64_t last,
                                       struct err *err)
{
    const struct plan_step *step = stepping->step;
    uint64_t since = heir->state.last_seq > last ? heir->state.last_seq - last : 0;
    uint64_t dropped =
        heir->has_limit ? since : 0; /* at most: each new one pushed out an old one */
    uint64_t all = 0, found = 0;
    enum fs_status status = count(stepping, step->stream, first, last, &all, err);
    uint64_t told = count_told(&origin->state, first, last);
    all = told > all ? told : all; /* the replica that counts may be behind */
    all = all > dropped ? all - dropped : 0;
    found = count_told(&heir->state, first, last);
    if (status == ST_OK && found < all) {
        status = count(stepping, step->expect, first, last, &found, err);
    }
    return status == ST_OK ? judge(step, "messages", found, all, err) : status;
}

/* ST_REFUSED: the successor has fewer. */
static enum fs_status compare(struct stepping *stepping, uint64_t last, struct err *err)
{
    const struct plan_step *step = stepping->step;
    struct history origin = {0}, heir = {0};
    enum fs_status status = ask(stepping, step->stream, &origin, err);
    status = status == ST_OK ? ask(stepping, step->expect, &heir, err) : status;
    uint64_t first = origin.state.first_seq;
    if (heir.is_full && heir.state.first_seq > first) {
        first = heir.state.first_seq;
    }
    if (status != ST_OK || first > last || heir.is_objects) {
        return status;
    }
    if (heir.keeps_newest || heir.has_limit) {
        status = judge(step, "subjects", heir.subjects, heir.is_full ? 0 : origin.subjects, err);
    }
    return status == ST_OK && !heir.keeps_newest
               ? compare_messages(stepping, &origin, &heir, first, last, err)
               : status;
}

enum fs_status step_check_history(struct stepping *stepping, struct err *err)
{
    const struct timespec pause = {0, AGAIN_NS};
    uint64_t last = step_heir_seq(stepping->step);
    enum fs_status status = last > 0 ? compare(stepping, last, err) : ST_OK;
    for (int i = 1; status == ST_REFUSED && i < TRIES; i++) {
        (void)nanosleep(&pause, NULL);
        status = compare(stepping, last, err);
    }
    return status;
}
