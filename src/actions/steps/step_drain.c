/*
 * step_drain.c - DRAIN: wait until the mirror has every message of its fenced, running origin.
 *
 * Why:   a promotion a moment too early loses the messages that are still being replicated.
 * How:   query each replica of the origin for its own config, because one that lacks the fence
 *        could still accept a write. Then two reads, half a second apart, must show both streams
 *        equal and the origin unchanged.
 * Rules: messages expire at different moments in each region, so counts start at the first message
 *        that both streams have. A message that only the mirror has dropped must expire in the
 *        origin too. Server-generated messages do not count as a change. Before the fence, the same
 *        step with PLAN_BEFORE detects a drain that could never finish.
 * Facts: STREAM.INFO shows only the leader's config; a server's own is in its JSZ.
 * See:   core/plan_step.h
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "actions/reconcile/copy_message.h"
#include "actions/streams/stored_message.h"
#include "actions/streams/stream_reader.h"
#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/json_out.h"
#include "farshore/core/listed.h"
#include "farshore/core/move.h"
#include "step_state.h"

#define STILL_NS (500 * NS_PER_MS) /* between the two reads */
#define ANSWER_NS NS_PER_S
#define REPLICAS_MOST 16
#define NAME_BYTES 256

static struct step_drain *state_of(const struct step_ctx *ctx)
{
    return ctx->state;
}

/* ---- one server's config ---- */

struct server_check {
    const struct plan_step *step;
    enum step_check checked;
};

static void take_config(void *context, const struct listed_config *row)
{
    struct server_check *check = context;
    if (listed_is_stream(row, check->step->account_key, check->step->account,
                         check->step->stream)) {
        check->checked =
            config_is_fenced(row->config, row->length) ? STEP_CHECK_YES : STEP_CHECK_NO;
    }
}

/* Does this JSZ reply come from the named server, and show the fence? */
static enum step_check evaluate_server(const struct step_ctx *ctx, const struct api_reply *reply,
                                       const char *server)
{
    struct server_check check = {.step = ctx->step, .checked = STEP_CHECK_NO_RESPONSE};
    struct json_span answer = json_span_buf(&reply->body);
    struct json_span data = json_get(answer, "data");
    if (json_is_text(answer, "server.name", server)) {
        listed_configs(data.text, data.length, take_config, &check);
    }
    return check.checked;
}

bool step_query_servers(struct step_ctx *ctx, const char *server, int64_t wait_ns,
                        struct api_reply *reply)
{
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    struct json_out out = json_out_object(&body);
    json_text(&out, "account", plan_step_key(ctx->step)); /* JSZ filters by key */
    json_bool(&out, "streams", true);
    json_bool(&out, "config", true);
    const char *domain = plan_step_value(ctx->step, PLAN_DOMAIN);
    if (domain != NULL) { /* a link may carry the system account */
        json_raw(&out, "domain", domain);
    }
    if (server != NULL) {
        json_bool(&out, "exact_match", true);
        json_text(&out, "server_name", server);
    }
    json_close(&out, '}');
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .is_gathered = server == NULL,
                                        .is_shared = true,
                                        .subject = "$SYS.REQ.SERVER.PING.JSZ",
                                        .body = body.text,
                                        .wait_ns = wait_ns};
    bool is_asked = !body.has_failed && api_read(ctx->api, &request, reply, NULL) == ST_OK;
    strbuf_destroy(&body);
    return is_asked;
}

static enum step_check check_server(struct step_ctx *ctx, const char *server)
{
    struct api_reply reply = {0};
    bool is_reported =
        step_query_servers(ctx, server, ANSWER_NS, &reply) && reply.outcome == OUTCOME_OK;
    enum step_check checked =
        is_reported ? evaluate_server(ctx, &reply, server) : STEP_CHECK_NO_RESPONSE;
    if (checked != STEP_CHECK_YES) {
        (void)snprintf(ctx->text, sizeof(ctx->text), "%.255s %s", server,
                       checked == STEP_CHECK_NO ? "still has the old subjects"
                                                : "has not reported the stream's subjects");
    }
    api_reply_end(&reply);
    return checked;
}

/* ---- all replicas ---- */

/* Read the names of the leader and the followers. Returns their count; 0 if one is missing. */
static size_t read_replicas(struct json_span info, char names[][NAME_BYTES])
{
    size_t count = 1;
    if (!json_get_text(info, "cluster.leader", names[0], NAME_BYTES)) {
        return 0;
    }
    struct json_list replicas = json_list(info, "cluster.replicas");
    while (count < REPLICAS_MOST && json_list_object(&replicas)) {
        if (!json_get_text(replicas.item, "name", names[count++], NAME_BYTES)) {
            return 0;
        }
    }
    return count;
}

/* Without a system account, trust the leader's config once every replica is current. */
static enum step_check check_current(struct step_ctx *ctx, struct json_span info)
{
    for (struct json_list peers = json_list(info, "cluster.replicas"); json_list_object(&peers);) {
        if (!json_is_true(peers.item, "current")) {
            text_copy(ctx->text, sizeof(ctx->text), "a replica of the stream is not current");
            return STEP_CHECK_NO_RESPONSE;
        }
    }
    return STEP_CHECK_YES;
}

enum step_check step_query_replicas(struct step_ctx *ctx, struct json_span info)
{
    char names[REPLICAS_MOST][NAME_BYTES] = {{0}};
    size_t count = read_replicas(info, names);
    if (count == 0) {
        text_copy(ctx->text, sizeof(ctx->text),
                  "the stream has no leader that reports its replicas");
        return STEP_CHECK_NO_RESPONSE;
    }
    struct json_span config = json_get(info, "config");
    if (!config_is_fenced(config.text, config.length)) {
        (void)snprintf(
            ctx->text, sizeof(ctx->text),
            "%.255s still has the old subjects, or another client's update has restored them",
            names[0]);
        return STEP_CHECK_NO;
    }
    if (ctx->options != NULL && ctx->options->has_no_system_account) {
        return check_current(ctx, info);
    }
    for (size_t i = 1; i < count; i++) {
        enum step_check checked = check_server(ctx, names[i]);
        if (checked != STEP_CHECK_YES) {
            return checked;
        }
    }
    return STEP_CHECK_YES;
}

/* ---- after the fence ---- */

/* A fence stops clients, but the server keeps writing markers for expired keys, and scheduled
 * messages. Those never stop, and the successor generates its own. */
enum step_check step_is_untouched(struct step_ctx *ctx, uint64_t after, uint64_t last,
                                  uint64_t *count)
{
    const struct plan_step *step = ctx->step;
    const struct stream_range range = {.region = step->region,
                                       .stream = step->stream,
                                       .first = after + 1,
                                       .last = last,
                                       .is_queue = step->expect_region != NULL, /* it may be */
                                       .is_bare = true};
    struct stream_reader *reader = NULL;
    struct stream_message message = {0};
    struct err err = {0};
    bool is_untouched = true;
    *count = 0;
    enum fs_status status = stream_reader_open(&reader, ctx->api, &range, &err);
    while (status == ST_OK && is_untouched) {
        status = stream_reader_next(reader, &message, &err);
        is_untouched = status != ST_OK || copy_is_by_server(&message) || copy_is_sourced(&message);
        *count += status == ST_OK ? 1 : 0;
    }
    stream_reader_close(reader);
    if (!is_untouched) {
        (void)snprintf(ctx->text, sizeof(ctx->text),
                       "message %" PRIu64 " of %.200s was written after the fence", message.seq,
                       step->stream);
        return STEP_CHECK_NO;
    }
    if (status != ST_END) {
        text_copy(ctx->text, sizeof(ctx->text), err.text);
        return STEP_CHECK_NO_RESPONSE;
    }
    return STEP_CHECK_YES;
}

/* ---- the step ---- */

enum fs_status step_keep_drained(struct step_ctx *ctx, const struct stream_state *state,
                                 uint64_t successor_seq, struct err *err)
{
    char json[128];
    (void)snprintf(json, sizeof(json),
                   "{\"messages\":%" PRIu64 ",\"last_seq\":%" PRIu64 ",\"heir_seq\":%" PRIu64 "}",
                   state->messages, state->last_seq, successor_seq);
    return step_keep(ctx, STEP_DRAINED, json, err);
}

enum step_check step_keep_mirrored(struct step_ctx *ctx, uint64_t seq)
{
    char json[NUMBER_TEXT_BYTES];
    struct err err = {0};
    number_print_u64(json, seq);
    if (seq <= json_u64(json_span_text(step_value(ctx, STEP_MIRRORED)), "") ||
        step_keep(ctx, STEP_MIRRORED, json, &err) == ST_OK) {
        return STEP_CHECK_YES;
    }
    text_copy(ctx->text, sizeof(ctx->text), err.text);
    return STEP_CHECK_NO_RESPONSE;
}

/* keeps_all: consuming deletes nothing. replaces: a new message may delete an old one. */
struct held {
    struct stream_state state;
    bool keeps_all, replaces, is_mirror, is_reserving;
    bool is_outgrown; /* it deletes messages that its mirror in another domain keeps */
};

enum side {
    ORIGIN,
    MIRROR
};

static enum step_check query_held(struct step_ctx *ctx, enum side side, struct held *out)
{
    struct api_reply reply = {0};
    enum step_check checked = side == MIRROR ? step_query_expected(ctx, &reply)
                                             : step_query_stream(ctx, ctx->step->stream, &reply);
    struct json_span info = json_span_buf(&reply.body);
    if (checked == STEP_CHECK_YES && !stream_state_read(json_get(info, "state"), &out->state)) {
        text_copy(ctx->text, sizeof(ctx->text), "STREAM.INFO returned no state");
        checked = STEP_CHECK_NO_RESPONSE;
    }
    out->is_mirror = json_has(info, "config.mirror");
    out->is_reserving = move_is_reserving(json_get(info, "config"));
    out->keeps_all = checked == STEP_CHECK_YES && json_is_text(info, "config.retention", "limits");
    out->replaces = out->keeps_all && (json_u64(info, "config.max_msgs_per_subject") > 0 ||
                                       json_is_true(info, "config.allow_rollup_hdrs"));
    /* By its name, because a fenced object store has no subjects to tell by. */
    out->is_outgrown = ctx->step->expect_region != NULL &&
                       (!out->keeps_all || strncmp(ctx->step->stream, "OBJ_", 4) == 0);
    api_reply_end(&reply);
    return checked;
}

/* True if the stream has exactly other->messages messages from `first` on. */
static bool has_count(struct step_ctx *ctx, enum side side, uint64_t first,
                      const struct stream_state *other, struct err *err)
{
    const struct plan_step *step = ctx->step;
    const struct stream_range range = {.region =
                                           side == MIRROR ? step_expect_region(step) : step->region,
                                       .stream = side == MIRROR ? step->expect : step->stream,
                                       .first = first,
                                       .last = other->last_seq};
    uint64_t count = 0;
    return first > other->last_seq ? other->messages == 0
                                   : stream_reader_count(ctx->api, &range, &count, err) == ST_OK &&
                                         count == other->messages;
}

enum step_check step_is_copied(struct step_ctx *ctx, uint64_t last_seq)
{
    const struct plan_step *step = ctx->step;
    struct stored_message ours = {0}, theirs = {0};
    struct api_reply reply = {0};
    struct err err = {0};
    enum fs_status status =
        stored_message_query(ctx->api, step->region, step->stream, last_seq, &reply, &ours, &err);
    if (status == ST_OK) {
        status = stored_message_query(ctx->api, step_expect_region(step), step->expect, ours.seq,
                                      &reply, &theirs, &err);
    }
    api_reply_end(&reply);
    if (status != ST_OK && status != ST_END) {
        text_copy(ctx->text, sizeof(ctx->text), err.text);
        return STEP_CHECK_NO_RESPONSE;
    }
    if (status == ST_OK && theirs.seq == ours.seq && theirs.at_ns != ours.at_ns) {
        (void)snprintf(ctx->text, sizeof(ctx->text),
                       "%.200s is not a copy of %.200s: its message %" PRIu64 " differs",
                       step->expect, step->stream, ours.seq);
        return STEP_CHECK_NO;
    }
    return STEP_CHECK_YES;
}

/* True if the mirror has everything that its fenced origin still has. */
static bool is_whole(struct step_ctx *ctx, const struct held *origin, const struct held *mirror,
                     struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct held again = {0};
    if (mirror->state.last_seq > origin->state.last_seq ||
        step_has_copied(ctx, step->stream, mirror->state.last_seq, origin->state.last_seq) !=
            STEP_CHECK_YES) {
        return false;
    }
    /* A clone was counted when it caught up. Purges by clients may change the counts now. */
    if (plan_step_value(step, PLAN_INTERIM) != NULL) {
        return step_is_copied(ctx, mirror->state.last_seq) == STEP_CHECK_YES;
    }
    if (origin->is_outgrown) {
        return origin->state.messages == 0 || (mirror->state.messages >= origin->state.messages &&
                                               mirror->state.first_seq <= origin->state.first_seq);
    }
    if (origin->state.first_seq == mirror->state.first_seq || !origin->keeps_all ||
        !mirror->keeps_all) {
        return origin->state.messages == mirror->state.messages;
    }
    if (origin->state.first_seq > mirror->state.first_seq) {
        return has_count(ctx, MIRROR, origin->state.first_seq, &origin->state, err);
    }
    /* The count is valid only if the origin has not expired more than the mirror meanwhile. */
    return origin->state.first_seq >= state_of(ctx)->mirror_first &&
           has_count(ctx, ORIGIN, mirror->state.first_seq, &mirror->state, err) &&
           query_held(ctx, ORIGIN, &again) == STEP_CHECK_YES &&
           again.state.first_seq <= mirror->state.first_seq;
}

static enum step_check check_fence(struct step_ctx *ctx)
{
    struct api_reply reply = {0};
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &reply);
    if (checked == STEP_CHECK_YES) {
        checked = step_query_replicas(ctx, json_span_buf(&reply.body));
    }
    api_reply_end(&reply);
    state_of(ctx)->is_shown = checked == STEP_CHECK_YES;
    return checked;
}

/* True if less than STILL_NS has passed since both streams were found equal. */
static bool is_early(const struct step_drain *drain)
{
    return drain->since_ns != 0 && clock_mono_ns() - drain->since_ns < STILL_NS;
}

/* Call it when both streams are equal. True if they were equal before too, and no client has
 * written to the origin since. */
static bool is_unchanged(struct step_ctx *ctx, const struct stream_state *origin)
{
    struct step_drain *drain = state_of(ctx);
    uint64_t count = 0;
    bool is_still =
        drain->since_ns != 0 &&
        (drain->last_seq == origin->last_seq ||
         step_is_untouched(ctx, drain->last_seq, origin->last_seq, &count) == STEP_CHECK_YES);
    drain->since_ns = clock_mono_ns();
    drain->last_seq = origin->last_seq;
    return is_still;
}

/* The number of deleted messages between the first and the last. */
static int64_t holes(const struct stream_state *state)
{
    return state->messages == 0
               ? 0
               : (int64_t)(state->last_seq - state->first_seq + 1 - state->messages);
}

static void describe_difference(struct step_ctx *ctx, int64_t more)
{
    const struct plan_step *step = ctx->step;
    (void)snprintf(ctx->text, sizeof(ctx->text),
                   "%.100s has %" PRId64
                   " %s message%s than %.100s: a mirror keeps manually deleted messages, and never "
                   "fetches missed ones; delete them there too, or recreate the mirror",
                   step->expect, more < 0 ? -more : more, more < 0 ? "fewer" : "more",
                   more == 1 || more == -1 ? "" : "s", step->stream);
}

static void describe_lag(struct step_ctx *ctx, const struct stream_state *origin,
                         const struct stream_state *mirror, const struct err *err)
{
    int64_t more = (int64_t)(mirror->messages - origin->messages);
    if (err->text[0] != '\0') {
        text_copy(ctx->text, sizeof(ctx->text), err->text);
    } else if (more != 0 && origin->first_seq == mirror->first_seq &&
               origin->last_seq == mirror->last_seq) {
        describe_difference(ctx, more);
    } else {
        (void)snprintf(ctx->text, sizeof(ctx->text),
                       "%s has %" PRIu64 " messages up to %" PRIu64 ", %s %" PRIu64
                       " up to %" PRIu64,
                       ctx->step->expect, mirror->messages, mirror->last_seq, ctx->step->stream,
                       origin->messages, origin->last_seq);
    }
}

/* Before the fence: can the drain succeed? A live mirror lags a little, but has the same holes as
 * its origin. If the oldest messages are expiring, or new ones replace old ones, the holes cannot
 * be compared and the check passes. */
static enum step_check check_before_fence(struct step_ctx *ctx)
{
    const struct plan_step *step = ctx->step;
    struct held origin = {0}, mirror = {0};
    enum step_check checked = query_held(ctx, ORIGIN, &origin);
    checked = checked == STEP_CHECK_YES ? query_held(ctx, MIRROR, &mirror) : checked;
    if (checked != STEP_CHECK_YES) {
        return checked;
    }
    bool is_reported = origin.state.first_seq == mirror.state.first_seq &&
                       mirror.state.messages > 0 && !origin.is_outgrown &&
                       (!origin.replaces || origin.state.last_seq == mirror.state.last_seq);
    int64_t more = holes(&origin.state) - holes(&mirror.state);
    if (is_reported && more != 0) {
        describe_difference(ctx, more);
        return STEP_CHECK_NO;
    }
    (void)snprintf(ctx->text, sizeof(ctx->text), "%.200s matches its origin", step->expect);
    return STEP_CHECK_YES;
}

static enum step_check check_drained(struct step_ctx *ctx)
{
    const struct plan_step *step = ctx->step;
    if (plan_step_value(step, PLAN_BEFORE) != NULL) {
        return check_before_fence(ctx);
    }
    struct step_drain *drain = state_of(ctx);
    struct held origin = {0}, mirror = {0};
    struct err err = {0};
    if (is_early(drain)) {
        text_copy(ctx->text, sizeof(ctx->text), "both streams are equal; checking again");
        return STEP_CHECK_NO;
    }
    enum step_check checked = drain->is_shown ? STEP_CHECK_YES : check_fence(ctx);
    checked = checked == STEP_CHECK_YES ? query_held(ctx, ORIGIN, &origin) : checked;
    checked = checked == STEP_CHECK_YES ? query_held(ctx, MIRROR, &mirror) : checked;
    if (checked != STEP_CHECK_YES) {
        return checked;
    }
    if (origin.is_reserving && !mirror.is_mirror) { /* UNRESERVE copies the rest */
        (void)snprintf(ctx->text, sizeof(ctx->text), "another client has promoted %.255s",
                       step->expect);
        return STEP_CHECK_YES;
    }
    if (origin.is_reserving && step_keep_mirrored(ctx, mirror.state.last_seq) != STEP_CHECK_YES) {
        return STEP_CHECK_NO_RESPONSE;
    }
    drain->goal = drain->goal == 0 ? origin.state.last_seq : drain->goal;
    ctx->progress = mirror.state.last_seq < drain->goal ? mirror.state.last_seq : drain->goal;
    drain->mirror_first = drain->mirror_first == 0 ? mirror.state.first_seq : drain->mirror_first;
    if (!is_whole(ctx, &origin, &mirror, &err)) {
        describe_lag(ctx, &origin.state, &mirror.state, &err);
        return STEP_CHECK_NO;
    }
    if (!is_unchanged(ctx, &origin.state)) {
        text_copy(ctx->text, sizeof(ctx->text), "both streams are equal; checking again");
        return STEP_CHECK_NO;
    }
    if (step_keep_drained(ctx, &origin.state, mirror.state.last_seq, &err) != ST_OK) {
        text_copy(ctx->text, sizeof(ctx->text), err.text);
        return STEP_CHECK_NO_RESPONSE;
    }
    (void)snprintf(ctx->text, sizeof(ctx->text), "%s has all %" PRIu64 " message%s up to %" PRIu64,
                   step->expect, origin.state.messages, origin.state.messages == 1 ? "" : "s",
                   origin.state.last_seq);
    return STEP_CHECK_YES;
}

/* Never retried: writes fail during a drain, so a failed one unfences the origin at once. */
const struct step_ops step_ops_drain = {
    .check = check_drained,
    .timeout_ns = 5 * NS_PER_S,
    .is_never_retried = true,
    .state_bytes = sizeof(struct step_drain),
};
