/*
 * step_rescue.c - RESCUE: lower the meta group's quorum for five minutes after it lost a region.
 *                 OFFLINE: have the meta leader flag one of that region's servers offline.
 *
 * Facts: servers from 2.15 on accept the request individually. They refuse it while they still know
 *        a leader: each for 4 to 9 s after the leader crashed, or 17 s if it survived. Only a server
 *        that has accepted can win the election, and only if no other one has a longer meta log.
 *        That takes a second. A rescue expires after five minutes, and cannot be renewed while
 *        there is a leader.
 * Rules: a server that claims to lead counts only if it is in contact with a quorum of peers.
 *        One server's acceptance proves nothing, so the request is repeated until a leader exists.
 * See:   core/plan/plan_step.h; run_step.c renews an expired rescue
 */
#include <string.h>

#include "actions/steps/step.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/views/view_rescue.h"

#define GATHER_NS (400 * NS_PER_MS) /* for all servers' replies */
#define ALIVE_NS (3 * NS_PER_S)     /* peers contact the leader every second */
#define LAPSE_NS (20 * NS_PER_S)    /* no step starts this close to the end of a rescue */
#define ELECTION_NS (2 * NS_PER_S)  /* another request would restart the election */

#define HAS_QUORUM_TEXT "the meta group has a leader with a quorum"

/* True if the peer has contacted the leader recently. */
static bool is_alive(const struct stream_peers *peer)
{
    return peer->active_ns > 0 && peer->active_ns < ALIVE_NS;
}

static int64_t count_alive(struct json_span meta)
{
    int64_t alive = 0;
    for (struct stream_peers peer = stream_peers_of(json_get(meta, "replicas"));
         stream_peers_next(&peer);) {
        alive += is_alive(&peer) ? 1 : 0;
    }
    return alive;
}

/* True if this JSZ reply is from the meta leader, and it is in contact with a quorum. */
static bool is_leader_with_quorum(struct json_span answer)
{
    struct json_span name = json_get(answer, "server.name");
    struct json_span meta = json_get(answer, "data.meta_cluster");
    struct json_span leader = json_get(meta, "leader");
    int64_t size = (int64_t)json_u64(meta, "cluster_size");
    int64_t needed = (int64_t)json_u64(meta, "quorum_needed");
    bool is_leader = name.length > 0 && name.length == leader.length &&
                     memcmp(name.text, leader.text, name.length) == 0;
    return is_leader && size > 0 && 1 + count_alive(meta) >= (needed > 0 ? needed : size / 2 + 1);
}

static bool has_leader_reply(const struct api_reply *reply)
{
    for (struct json_lines lines = json_lines(json_span_buf(&reply->body));
         json_lines_next(&lines);) {
        if (is_leader_with_quorum(lines.item)) {
            return true;
        }
    }
    return false;
}

/* Only the leader replies to leader_only, and it does so quickly. False without a quorum. */
static bool query_leader(struct step_ctx *ctx, int64_t wait_ns, struct api_reply *reply)
{
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = "{\"leader_only\":true}",
                                        .wait_ns = wait_ns};
    return api_read(ctx->api, &request, reply, NULL) == ST_OK && reply->body.length > 0 &&
           is_leader_with_quorum(json_span_buf(&reply->body));
}

bool step_query_meta_leader(struct step_ctx *ctx, struct meta_leader *out)
{
    API_REPLY(reply);
    bool is_there = query_leader(ctx, GATHER_NS, &reply);
    struct json_span answer = json_span_buf(&reply.body);
    if (is_there) {
        *out = (struct meta_leader){0};
        (void)json_get_text(answer, "server.name", out->name, sizeof(out->name));
        (void)json_get_text(answer, "server.cluster", out->cluster, sizeof(out->cluster));
    }
    return is_there;
}

/* The servers that the plan counts on. A request to all ends once so many have replied. */
static size_t count_survivors(const struct step_ctx *ctx)
{
    return (size_t)step_planned_u64(ctx, "quorum");
}

/* True if all of those have replied as members that know no leader. */
static bool are_all_leaderless(const struct step_ctx *ctx, const struct api_reply *reply)
{
    size_t count = 0;
    for (struct json_lines lines = json_lines(json_span_buf(&reply->body));
         json_lines_next(&lines);) {
        struct json_span meta = json_get(lines.item, "data.meta_cluster");
        bool knows_leader = json_has(meta, "leader") && !json_is_text(meta, "leader", "");
        count += meta.length > 0 && !knows_leader ? 1 : 0;
    }
    return count > 0 && count == count_survivors(ctx);
}

static enum step_check check_quorum(struct step_ctx *ctx)
{
    struct err err = {0};
    API_REPLY(reply);
    struct meta_leader leader;
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .subject = SYS_PING_JSZ,
                                        .wait_ns = GATHER_NS,
                                        .reply_count = count_survivors(ctx)};
    enum step_check checked = STEP_CHECK_NO_RESPONSE;
    if (api_read(ctx->api, &request, &reply, &err) != ST_OK) {
        step_note(ctx, "%s", err.text);
    } else if (has_leader_reply(&reply) ||
               (!are_all_leaderless(ctx, &reply) && step_query_meta_leader(ctx, &leader))) {
        checked = step_report(ctx, STEP_CHECK_YES, HAS_QUORUM_TEXT);
    } else if (reply.body.length == 0) {
        step_note(ctx, "%s", reply.text);
    } else {
        checked = step_report(ctx, STEP_CHECK_NO, "the meta group has no leader with a quorum");
    }
    return checked;
}

static bool await_election(struct step_ctx *ctx)
{
    struct wait wait = wait_begin_for(WAIT_READ_BACK, ELECTION_NS);
    bool is_elected = false;
    while (!is_elected && wait_next(&wait)) {
        is_elected = check_quorum(ctx) == STEP_CHECK_YES;
    }
    return is_elected;
}

/* Reach the servers that refused or missed the accepted request. The step's check has the verdict. */
static void repeat_until_elected(struct step_ctx *ctx, const struct api_request *request,
                                 struct wait *wait)
{
    API_REPLY(reply);
    enum fs_status status = ST_OK;
    while (status == ST_OK && !await_election(ctx) && !wait_is_over(wait) &&
           !step_is_stopping(ctx)) {
        status = api_change(ctx->api, &ctx->right, request, &reply, NULL);
    }
}

static enum fs_status execute_rescue(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .subject = ctx->step->subject,
                                        .body = ctx->body,
                                        .wait_ns = GATHER_NS,
                                        .reply_count = count_survivors(ctx)};
    for (struct wait wait = wait_begin(WAIT_RESCUE);; (void)wait_pause(&wait)) {
        TRY(api_change(ctx->api, &ctx->right, &request, reply, err));
        if (reply->outcome == OUTCOME_OK) {
            repeat_until_elected(ctx, &request, &wait);
            return ST_OK;
        }
        if (reply->is_unsent || wait_is_over(&wait)) {
            return ST_OK;
        }
        if (check_quorum(ctx) == STEP_CHECK_YES) { /* recovered without a rescue */
            reply->outcome = OUTCOME_OK;
            return ST_OK;
        }
    }
}

const struct step_ops step_ops_rescue = {
    .check = check_quorum,
    .execute = execute_rescue,
    .timeout_ns = 20 * NS_PER_S,
};

/* Near the expiry, wait for it: a request in flight at that moment could apply much later. */
bool step_has_lapsed(struct step_ctx *ctx, int64_t rescued_ns, bool is_unsure)
{
    int64_t end_ns = rescued_ns + RESCUE_NS;
    bool is_near = rescued_ns != 0 && clock_mono_ns() >= end_ns - LAPSE_NS;
    if (rescued_ns != 0 && !is_near && !is_unsure) {
        return false;
    }
    enum step_check checked = check_quorum(ctx);
    struct wait wait = wait_begin_for(WAIT_RESCUE_LAPSED, end_ns + LAPSE_NS - clock_mono_ns());
    while (is_near && checked != STEP_CHECK_NO && wait_retry(&wait)) {
        checked = check_quorum(ctx);
    }
    return checked == STEP_CHECK_NO;
}

int64_t step_note_rescue(struct step_ctx *ctx)
{
    char end[DURATION_TEXT_BYTES];
    (void)time_print_clock(end, clock_wall_ns() + RESCUE_NS);
    step_note(ctx, "the remaining servers form a quorum until %s", end);
    text_copy(ctx->counts, sizeof(ctx->counts), JSON_BODY(JSON_BOOL(RESCUE_SENT_KEY, true)));
    return clock_mono_ns();
}

int64_t step_rescue_again(struct step_ctx *ctx)
{
    API_REPLY(reply);
    TEXT_BUF(body);
    if (step_fill(ctx, &body, NULL) == ST_OK) {
        ctx->body = body.text;
        (void)execute_rescue(ctx, &reply, NULL);
    }
    return clock_mono_ns();
}

/* ---- OFFLINE ---- */

struct step_offline {
    bool is_silent; /* the leader has just reported that it is not in contact with the server */
};

static enum step_check check_offline(struct step_ctx *ctx)
{
    struct step_offline *state = ctx->state;
    API_REPLY(reply);
    const char *server = ctx->step->expect;
    enum step_check checked = STEP_CHECK_NO_RESPONSE;
    bool has_leader = query_leader(ctx, API_WAIT_NS, &reply);
    struct stream_peers peer =
        stream_peers_of(json_get(json_span_buf(&reply.body), "data.meta_cluster.replicas"));
    state->is_silent = false;
    step_note(ctx, "no meta leader with a quorum reports on %.255s", server);
    while (has_leader && stream_peers_next(&peer)) {
        if (json_is_text(peer.name, "", server)) {
            state->is_silent = !is_alive(&peer);
            const char *unflagged = state->is_silent
                                        ? "is not flagged offline yet"
                                        : "is running: the meta leader is in contact with it";
            checked = step_report(ctx, step_check_of(peer.is_offline), "%.255s %s", server,
                                  peer.is_offline ? "is flagged offline" : unflagged);
        }
    }
    return checked;
}

/* The guards judge the region. This checks the server itself, whose region may be a guess. */
static enum fs_status execute_offline(struct step_ctx *ctx, struct api_reply *reply,
                                      struct err *err)
{
    const struct step_offline *state = ctx->state;
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .is_unanswered = true,
                                        .subject = ctx->step->subject,
                                        .body = ctx->body};
    return state->is_silent ? api_change(ctx->api, &ctx->right, &request, reply, err)
                            : err_set(err, ST_REFUSED, "%s", ctx->text);
}

const struct step_ops step_ops_offline = {
    .check = check_offline,
    .execute = execute_offline,
    .timeout_ns = 10 * NS_PER_S,
    .state_bytes = sizeof(struct step_offline),
};
