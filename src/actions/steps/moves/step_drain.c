/*
 * step_drain.c - DRAIN: wait until the mirror has every message of its fenced, running origin.
 *
 * Why:   a promotion a moment too early loses the messages that are still being replicated.
 * How:   query each replica of the origin for its own config, because one that lacks the fence
 *        could still accept a write. Two reads must show both streams equal, and the origin must be
 *        unchanged for half a second, for which the fence's own reply counts. Writes fail meanwhile,
 *        so the requests of one check are sent together.
 * Rules: messages expire at different moments in each region, so counts start at the first message
 *        that both streams have. A message that only the mirror has dropped must expire in the
 *        origin too. Server-generated messages do not count as a change. Before the fence, the same
 *        step with PLAN_BEFORE detects a drain that could never finish.
 * Facts: STREAM.INFO shows only the leader's config; a server's own is in its JSZ.
 * See:   core/plan/plan_step.h
 */
#include <inttypes.h>
#include <string.h>

#include "actions/reconcile/copy_message.h"
#include "actions/steps/sourcing/recent_ids.h"
#include "actions/steps/step_state.h"
#include "actions/streams/stored_message.h"
#include "actions/streams/stream_peer.h"
#include "actions/streams/stream_reader.h"
#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/lifted_limits.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/util/small_json.h"

#define STILL_NS (500 * NS_PER_MS) /* for the writes that were accepted before the fence */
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
    /* JSZ filters by the account's key. A link between domains may carry the system account. */
    const char *body = JSON_BODY(JSON_TEXT("account", plan_step_key(ctx->step)),
                                 JSON_BOOL("streams", true), JSON_BOOL("config", true),
                                 JSON_RAW("domain", plan_step_value(ctx->step, PLAN_DOMAIN)),
                                 JSON_IF(server != NULL, JSON_BOOL("exact_match", true)),
                                 JSON_IF(server != NULL, JSON_TEXT("server_name", server)));
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .is_gathered = server == NULL,
                                        .is_shared = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = body,
                                        .wait_ns = wait_ns};
    return api_read(ctx->api, &request, reply, NULL) == ST_OK;
}

static enum step_check check_server(struct step_ctx *ctx, const char *server)
{
    API_REPLY(reply);
    bool is_reported =
        step_query_servers(ctx, server, ANSWER_NS, &reply) && reply.outcome == OUTCOME_OK;
    enum step_check checked =
        is_reported ? evaluate_server(ctx, &reply, server) : STEP_CHECK_NO_RESPONSE;
    if (checked != STEP_CHECK_YES) {
        step_note(ctx, "%.255s %s", server,
                  checked == STEP_CHECK_NO ? "still has the old subjects"
                                           : "has not reported the stream's subjects");
    }
    return checked;
}

/* ---- all replicas ---- */

/* Read the names of the leader and the followers. Returns their count; 0 if one is missing. */
static size_t read_replicas(const struct stream_cluster *cluster, char names[][NAME_BYTES])
{
    size_t count = 1;
    if (!json_get_text(cluster->leader, "", names[0], NAME_BYTES)) {
        return 0;
    }
    struct stream_peers peer = stream_peers_of(cluster->replicas);
    while (count < REPLICAS_MOST && stream_peers_next(&peer)) {
        if (!json_get_text(peer.name, "", names[count++], NAME_BYTES)) {
            return 0;
        }
    }
    return count;
}

/* Without a system account, trust the leader's config once every replica is current. */
static enum step_check check_current(struct step_ctx *ctx, const struct stream_cluster *cluster)
{
    for (struct stream_peers peer = stream_peers_of(cluster->replicas); stream_peers_next(&peer);) {
        if (!peer.is_current) {
            return step_report(ctx, STEP_CHECK_NO_RESPONSE,
                               "a replica of the stream is not current");
        }
    }
    return STEP_CHECK_YES;
}

/* The leader, and the followers that must report their own configs. */
struct replicas {
    char names[REPLICAS_MOST][NAME_BYTES];
    size_t followers;
    bool may_be_silent[REPLICAS_MOST], is_skipped[REPLICAS_MOST]; /* of each follower */
};

/*
 * A standby may lack a server for days, and its promoted mirror must still get its name. A minority
 * that the leader has lost can accept no write.
 */
static void excuse_absent(const struct stream_cluster *cluster, struct replicas *out)
{
    size_t excused = 0, most = out->followers / 2;
    struct stream_peers peer = stream_peers_of(cluster->replicas);
    for (size_t i = 0; i < out->followers && excused < most && stream_peers_next(&peer); i++) {
        out->may_be_silent[i] = peer_is_away(&peer, true);
        out->is_skipped[i] = peer_is_away(&peer, false);
        excused += out->may_be_silent[i] ? 1 : 0;
    }
}

/* Does the leader of this STREAM.INFO show the fence? */
static enum step_check check_leader(struct step_ctx *ctx, const struct stream_info *info,
                                    struct replicas *out)
{
    size_t count = read_replicas(&info->cluster, out->names);
    if (count == 0) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE,
                           "the stream has no leader that reports its replicas");
    }
    if (!info->config.is_fenced) {
        return step_report(
            ctx, STEP_CHECK_NO,
            "%.255s still has the old subjects, or another client's update has restored them",
            out->names[0]);
    }
    if (ctx->options != NULL && ctx->options->has_no_system_account) {
        return check_current(ctx, &info->cluster);
    }
    out->followers = count - 1;
    if (step_has_planned(ctx, PLAN_INTERIM)) {
        excuse_absent(&info->cluster, out);
    }
    return STEP_CHECK_YES;
}

static enum step_check check_follower(struct step_ctx *ctx, size_t index, void *context)
{
    const struct replicas *replicas = context;
    if (replicas->is_skipped[index]) {
        return STEP_CHECK_YES;
    }
    enum step_check checked = check_server(ctx, replicas->names[1 + index]);
    return checked == STEP_CHECK_NO_RESPONSE && replicas->may_be_silent[index] ? STEP_CHECK_YES
                                                                               : checked;
}

enum step_check step_query_replicas(struct step_ctx *ctx, struct json_span info)
{
    struct replicas replicas = {0};
    const struct stream_info stream = stream_info_of(info);
    TRY_CHECK(check_leader(ctx, &stream, &replicas));
    return step_check_together(ctx, replicas.followers, check_follower, &replicas);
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
                                       .is_queue = step_is_across_domains(ctx), /* it may be */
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
        return step_report(ctx, STEP_CHECK_NO,
                           "message %" PRIu64 " of %.200s was written after the fence", message.seq,
                           step->stream);
    }
    if (status != ST_END) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    return STEP_CHECK_YES;
}

/* ---- the step ---- */

enum fs_status step_keep_drained(struct step_ctx *ctx, const struct stream_state *state,
                                 uint64_t successor_seq, struct err *err)
{
    const char *json =
        JSON_BODY(JSON_UINT("messages", state->messages), JSON_UINT("last_seq", state->last_seq),
                  JSON_UINT("heir_seq", successor_seq));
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
    return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
}

/* keeps_all: consuming deletes nothing. replaces: a new message may delete an old one. */
struct held {
    struct api_reply reply;
    int64_t received_ns;
    struct stream_info info; /* of the reply */
    bool keeps_all, replaces, is_reserving;
    bool is_outgrown; /* it deletes messages that its mirror in another domain keeps */
};

enum side {
    ORIGIN,
    MIRROR,
    SIDES
};

static enum step_check query_held(struct step_ctx *ctx, enum side side, struct held *out)
{
    enum step_check checked = side == MIRROR
                                  ? step_query_expected(ctx, &out->reply)
                                  : step_query_stream(ctx, ctx->step->stream, &out->reply);
    const struct stream_config *config = &out->info.config;
    out->received_ns = clock_mono_ns();
    out->info = step_info_of(&out->reply);
    if (checked == STEP_CHECK_YES && !out->info.has_state) {
        checked = step_report(ctx, STEP_CHECK_NO_RESPONSE, "STREAM.INFO returned no state");
    }
    struct lifted lifted;
    bool was_interest = lifted_read(config->raw, &lifted) && lifted.limits[LIFTED_INTEREST] > 0;
    out->is_reserving = move_is_reserving(config->raw);
    out->keeps_all =
        checked == STEP_CHECK_YES && !was_interest && config->retention == RETENTION_LIMITS;
    out->replaces = out->keeps_all && config->replaces_messages;
    /* By its name, because a fenced object store has no subjects to tell by. */
    out->is_outgrown = step_is_across_domains(ctx) &&
                       (!out->keeps_all || strncmp(ctx->step->stream, "OBJ_", 4) == 0);
    return checked;
}

/* The reads of one check. */
struct reading {
    struct held sides[SIDES];
    struct replicas replicas;
};

static enum step_check read_part(struct step_ctx *ctx, size_t index, void *context)
{
    struct reading *reading = context;
    return index < SIDES ? query_held(ctx, (enum side)index, &reading->sides[index])
                         : check_follower(ctx, index - SIDES, &reading->replicas);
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

struct comparison {
    uint64_t from;
    struct stored_message messages[SIDES]; /* seq 0: there is none */
};

static enum step_check query_message(struct step_ctx *ctx, size_t side, void *context)
{
    const struct plan_step *step = ctx->step;
    struct comparison *comparison = context;
    struct stored_message message = {0};
    API_REPLY(reply);
    struct err err = {0};
    enum fs_status status = stored_message_query(
        ctx->api, side == MIRROR ? step_expect_region(step) : step->region,
        side == MIRROR ? step->expect : step->stream, comparison->from, &reply, &message, &err);
    comparison->messages[side] = status == ST_OK ? message : (struct stored_message){0};
    if (status != ST_OK && status != ST_END) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    return STEP_CHECK_YES;
}

/* *is_compared is set if both streams have the message. */
static enum step_check compare_message(struct step_ctx *ctx, uint64_t seq, bool *is_compared)
{
    struct comparison comparison = {.from = seq};
    const struct stored_message *ours = &comparison.messages[ORIGIN];
    const struct stored_message *theirs = &comparison.messages[MIRROR];
    enum step_check checked = step_check_together(ctx, SIDES, query_message, &comparison);
    if (checked == STEP_CHECK_YES && theirs->seq != 0 && theirs->seq < ours->seq) {
        comparison.from = ours->seq;
        checked = query_message(ctx, MIRROR, &comparison);
    }
    bool has_both = checked == STEP_CHECK_YES && ours->seq != 0 && theirs->seq == ours->seq;
    if (has_both && theirs->at_ns != ours->at_ns) {
        return step_report(ctx, STEP_CHECK_NO,
                           "%.200s is not a copy of %.200s: its message %" PRIu64 " differs",
                           ctx->step->expect, ctx->step->stream, ours->seq);
    }
    *is_compared = has_both;
    return checked;
}

enum step_check step_is_copied(struct step_ctx *ctx, uint64_t last_seq)
{
    bool is_compared = false;
    return compare_message(ctx, last_seq, &is_compared);
}

/* True if both streams have every sequence from their first to the same last one. */
static bool are_dense(const struct stream_state *held, const struct stream_state *copied)
{
    return held->messages > 0 && copied->messages > 0 && held->last_seq == copied->last_seq &&
           stream_state_holes(held) == 0 && stream_state_holes(copied) == 0;
}

/* True if the mirror has everything that its fenced origin still has. */
static bool is_whole(struct step_ctx *ctx, const struct held *origin, const struct held *mirror,
                     struct err *err)
{
    const struct stream_state *held = &origin->info.state, *copied = &mirror->info.state;
    struct step_drain *drain = state_of(ctx);
    struct stream_state again = {0};
    if (copied->last_seq > held->last_seq ||
        step_has_copied(ctx, ctx->step->stream, copied->last_seq, held->last_seq) !=
            STEP_CHECK_YES) {
        return false;
    }
    /* A clone was counted when it caught up. Purges by clients may change the counts now. */
    if (step_has_planned(ctx, PLAN_INTERIM)) {
        return (drain->is_copy && mirror->info.config.is_mirror) ||
               compare_message(ctx, copied->last_seq, &drain->is_copy) == STEP_CHECK_YES;
    }
    if (origin->is_outgrown) {
        return held->messages == 0 ||
               (copied->messages >= held->messages && copied->first_seq <= held->first_seq);
    }
    if (held->first_seq == copied->first_seq || !origin->keeps_all || !mirror->keeps_all) {
        return held->messages == copied->messages;
    }
    /* A count is a later request, and fails whenever more messages have expired by then. */
    if (are_dense(held, copied)) {
        return held->first_seq > copied->first_seq || held->first_seq >= drain->mirror_first;
    }
    if (held->first_seq > copied->first_seq) {
        return has_count(ctx, MIRROR, held->first_seq, held, err);
    }
    /* The count is valid only if the origin has not expired more than the mirror meanwhile. */
    return held->first_seq >= drain->mirror_first &&
           has_count(ctx, ORIGIN, copied->first_seq, copied, err) &&
           step_query_state(ctx, ctx->step->stream, &again) == STEP_CHECK_YES &&
           again.first_seq <= copied->first_seq;
}

/* Start the wait for STILL_NS from this STREAM.INFO of the origin. */
static void note_end(struct step_drain *drain, const struct stream_info *info, int64_t received_ns)
{
    drain->since_ns = received_ns;
    drain->last_seq = info->state.last_seq;
    drain->leader[0] = '\0';
    (void)json_get_text(info->cluster.leader, "", drain->leader, sizeof(drain->leader));
}

/* Find the replicas that must show the fence, in the fence's reply if that is at hand. */
static enum step_check find_replicas(struct step_ctx *ctx, struct replicas *out)
{
    int64_t received_ns = step_take_handoff(ctx);
    enum step_check checked = received_ns != 0 ? STEP_CHECK_YES : step_check_stream(ctx);
    const struct stream_info info = step_info_of(&ctx->info);
    if (received_ns != 0) {
        note_end(state_of(ctx), &info, received_ns);
    }
    TRY_CHECK(checked);
    TRY_CHECK(check_leader(ctx, &info, out));
    recent_ids_prefetch(ctx, &info);
    return STEP_CHECK_YES;
}

/* When a read may be sent that finds the origin STILL_NS later. The earlier reply's way here and the
 * read's way there are part of that time. */
static int64_t still_at(const struct step_ctx *ctx)
{
    return state_of(ctx)->since_ns + STILL_NS - api_round_trip_ns(ctx->api, ctx->step->region);
}

/* Call it when both streams are equal. True if they were equal before too, and no client has
 * written to the origin for STILL_NS. Another leader may have accepted writes until now. */
static bool is_unchanged(struct step_ctx *ctx, const struct held *origin, int64_t asked_ns)
{
    struct step_drain *drain = state_of(ctx);
    const struct stream_info *info = &origin->info;
    uint64_t count = 0;
    bool has_other_leader =
        info->cluster.has_leader && !json_is_text(info->cluster.leader, "", drain->leader);
    bool is_known = drain->since_ns != 0 && !has_other_leader;
    bool is_due = is_known && drain->was_equal && asked_ns >= still_at(ctx);
    drain->was_equal = true;
    if (is_known && drain->last_seq == info->state.last_seq) {
        return is_due;
    }
    bool is_still = is_due && step_is_untouched(ctx, drain->last_seq, info->state.last_seq,
                                                &count) == STEP_CHECK_YES;
    note_end(drain, info, origin->received_ns);
    return is_still;
}

static void describe_difference(struct step_ctx *ctx, int64_t more)
{
    const struct plan_step *step = ctx->step;
    int64_t count = more < 0 ? -more : more;
    step_note(ctx,
              "%.100s has %" PRId64
              " %s message%s than %.100s: a mirror keeps manually deleted messages, and never "
              "fetches missed ones; delete them there too, or recreate the mirror",
              step->expect, count, more < 0 ? "fewer" : "more", count == 1 ? "" : "s",
              step->stream);
}

static void describe_lag(struct step_ctx *ctx, const struct stream_state *origin,
                         const struct stream_state *mirror, const struct err *err)
{
    int64_t more = (int64_t)(mirror->messages - origin->messages);
    if (err->text[0] != '\0') {
        step_note(ctx, "%s", err->text);
    } else if (more != 0 && origin->first_seq == mirror->first_seq &&
               origin->last_seq == mirror->last_seq) {
        describe_difference(ctx, more);
    } else {
        step_note(ctx,
                  "%s has %" PRIu64 " messages up to %" PRIu64 ", %s %" PRIu64 " up to %" PRIu64,
                  ctx->step->expect, mirror->messages, mirror->last_seq, ctx->step->stream,
                  origin->messages, origin->last_seq);
    }
}

/* Before the fence: can the drain succeed? A live mirror lags a little, but has the same holes as
 * its origin. If the oldest messages are expiring, or new ones replace old ones, the holes cannot
 * be compared and the check passes. */
static enum step_check evaluate_before_fence(struct step_ctx *ctx, const struct held *origin,
                                             const struct held *mirror)
{
    const struct stream_state *held = &origin->info.state, *copied = &mirror->info.state;
    bool has_same_start = held->first_seq == copied->first_seq && copied->messages > 0;
    bool is_replacing = origin->replaces && held->last_seq != copied->last_seq;
    bool is_comparable = has_same_start && !origin->is_outgrown && !is_replacing;
    int64_t more = (int64_t)(stream_state_holes(held) - stream_state_holes(copied));
    if (is_comparable && more != 0) {
        describe_difference(ctx, more);
        return STEP_CHECK_NO;
    }
    return step_report(ctx, STEP_CHECK_YES, "%.200s matches its origin", ctx->step->expect);
}

static enum step_check evaluate_after_fence(struct step_ctx *ctx, struct held *origin,
                                            const struct held *mirror, int64_t asked_ns)
{
    const struct plan_step *step = ctx->step;
    struct step_drain *drain = state_of(ctx);
    const struct stream_state *held = &origin->info.state, *copied = &mirror->info.state;
    struct err err = {0};
    drain->is_shown = true;
    if (origin->is_reserving && !mirror->info.config.is_mirror) { /* UNRESERVE copies the rest */
        return step_report(ctx, STEP_CHECK_YES, "another client has promoted %.255s", step->expect);
    }
    if (origin->is_reserving && step_keep_mirrored(ctx, copied->last_seq) != STEP_CHECK_YES) {
        return STEP_CHECK_NO_RESPONSE;
    }
    drain->goal = drain->goal == 0 ? held->last_seq : drain->goal;
    ctx->progress = copied->last_seq < drain->goal ? copied->last_seq : drain->goal;
    drain->mirror_first = drain->mirror_first == 0 ? copied->first_seq : drain->mirror_first;
    if (!is_whole(ctx, origin, mirror, &err)) {
        describe_lag(ctx, held, copied, &err);
        if (mirror->info.config.is_queue_copy) {
            unfed_copy_attend(ctx, &drain->unfed, step->stream, &mirror->info, NS_PER_S);
        }
        return STEP_CHECK_NO;
    }
    if (!is_unchanged(ctx, origin, asked_ns)) {
        step_note(ctx, "both streams are equal; checking again");
        ctx->again_ns = still_at(ctx);
        return STEP_CHECK_NO;
    }
    if (step_keep_drained(ctx, held, copied->last_seq, &err) != ST_OK) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    if (held->messages == 0) { /* a queue's promoted copy never had its earlier jobs */
        step_note(ctx, "%s is complete up to sequence %" PRIu64, step->expect, held->last_seq);
    } else {
        step_note(ctx, "%s has all %" PRIu64 " message%s up to %" PRIu64, step->expect,
                  held->messages, held->messages == 1 ? "" : "s", held->last_seq);
    }
    if (mirror->info.config.is_mirror) {
        recent_ids_confirm(ctx, held->last_seq);
    }
    if (origin->is_reserving) { /* for UNRESERVE */
        step_pass_info(ctx, &origin->reply, origin->received_ns);
    }
    return STEP_CHECK_YES;
}

static enum step_check check_drained(struct step_ctx *ctx)
{
    bool is_before = step_has_planned(ctx, PLAN_BEFORE);
    struct reading reading = {0};
    struct held *origin = &reading.sides[ORIGIN], *mirror = &reading.sides[MIRROR];
    enum step_check checked = is_before || state_of(ctx)->is_shown
                                  ? STEP_CHECK_YES
                                  : find_replicas(ctx, &reading.replicas);
    int64_t asked_ns = clock_mono_ns();
    if (checked == STEP_CHECK_YES) {
        checked = step_check_together(ctx, SIDES + reading.replicas.followers, read_part, &reading);
    }
    if (checked == STEP_CHECK_YES) {
        checked = is_before ? evaluate_before_fence(ctx, origin, mirror)
                            : evaluate_after_fence(ctx, origin, mirror, asked_ns);
    }
    api_reply_end(&origin->reply);
    api_reply_end(&mirror->reply);
    return checked;
}

/* Never retried: writes fail during a drain, so a failed one unfences the origin at once. */
const struct step_ops step_ops_drain = {
    .check = check_drained,
    .timeout_ns = 5 * NS_PER_S,
    .is_never_retried = true,
    .state_bytes = sizeof(struct step_drain),
};
