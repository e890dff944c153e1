/*
 * step_retire.c - DISCARD and REMOVE_PEER_TO_RETIRE: delete a dead region's streams, and remove its servers
 * from the meta group.
 *
 * Facts: the deletion of a dead stream commits without a response. The meta leader refuses a second
 *        change of its group until the first has committed.
 * See:   core/plan/plan_step.h; src/core/plan/regions/plan_retire.c; tests/integration/keep_names/retire.py
 */
#include "actions/steps/step.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/util/json_lines.h"

#define GATHER_NS (400 * NS_PER_MS) /* doubled until every running peer has answered */
#define GATHER_MOST_NS (15 * NS_PER_S)
#define NO_LEADER_TEXT "no meta leader reports its peers"

/* ---- DISCARD ---- */

static enum step_check check_discarded(struct step_ctx *ctx)
{
    enum step_check listed = step_query_listed(ctx, NULL);
    if (listed == STEP_CHECK_NO_RESPONSE) {
        return listed;
    }
    return listed == STEP_CHECK_NO ? step_report(ctx, STEP_CHECK_YES, "the stream is deleted")
                                   : step_report(ctx, STEP_CHECK_NO, "the stream still exists");
}

struct listing {
    const struct plan_step *step;
    bool is_listed;
};

static void take_listed(void *context, const struct listed_config *row)
{
    struct listing *listing = context;
    const struct plan_step *step = listing->step;
    listing->is_listed =
        listing->is_listed || listed_is_stream(row, step->account_key, step->account, step->stream);
}

bool step_is_on_a_server(struct step_ctx *ctx, int64_t wait_ns, int64_t *servers)
{
    struct listing listing = {.step = ctx->step};
    API_REPLY(reply);
    int64_t count = 0;
    bool is_read = step_query_servers(ctx, NULL, wait_ns, &reply);
    for (struct json_lines lines = json_lines(json_span_buf(&reply.body));
         is_read && json_lines_next(&lines);) {
        struct json_span data = json_get(lines.item, "data");
        count += json_has(data, "meta_cluster") ? 1 : 0;
        listed_configs(data.text, data.length, take_listed, &listing);
    }
    if (servers != NULL) {
        *servers = count;
    }
    return listing.is_listed;
}

/* ST_OK if every peer that the leader is in contact with has answered, and none has the stream. */
static enum fs_status prove_dead(struct step_ctx *ctx, struct err *err)
{
    API_REPLY(reply);
    struct json_span meta = step_query_meta(ctx, &reply);
    int64_t alive = 1;
    for (struct json_list peers = json_list(meta, "replicas"); json_list_object(&peers);) {
        alive += step_is_peer_alive(peers.item) ? 1 : 0;
    }
    bool has_quorum = meta.length > 0 && 2 * (uint64_t)alive > json_u64(meta, "cluster_size");
    if (!has_quorum) {
        return err_set(err, ST_TIMEOUT, "no meta leader reports a quorum");
    }
    for (int64_t wait_ns = GATHER_NS; wait_ns < GATHER_MOST_NS; wait_ns *= 2) {
        int64_t servers = 0;
        if (step_is_on_a_server(ctx, wait_ns, &servers)) {
            return err_set(err, ST_REFUSED,
                           "a running server has the stream %.255s, so it is not deleted. Run "
                           "`farshore plan retire` again",
                           ctx->step->stream);
        }
        if (servers >= alive) {
            return ST_OK;
        }
    }
    return err_set(err, ST_TIMEOUT, "not every running server has listed its streams");
}

static enum fs_status discard(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct api_request request = {.region = ctx->step->region,
                                        .subject = ctx->step->subject,
                                        .expects_silence = true,
                                        .is_seen = step_is_seen,
                                        .context = ctx};
    /* The messages are given up for good, and the plan has only inferred that the stream is dead.
     * So every running server must first confirm that it has no replica, in a resume too. */
    TRY(prove_dead(ctx, err));
    return api_change(ctx->api, &ctx->right, &request, reply, err);
}

const struct step_ops step_ops_discard = {
    .check = check_discarded,
    .execute = discard,
    .timeout_ns = 20 * NS_PER_S,
    .is_one_request = true,
    .drops = DROP_ACCEPTED,
};

/* ---- REMOVE_PEER_TO_RETIRE ---- */

enum peer_state {
    PEER_UNKNOWN,
    PEER_ABSENT,
    PEER_SILENT,
    PEER_ALIVE,
};

static enum peer_state query_peer(struct step_ctx *ctx)
{
    API_REPLY(reply);
    struct json_span meta = step_query_meta(ctx, &reply);
    if (meta.length == 0) {
        step_note(ctx, NO_LEADER_TEXT);
        return PEER_UNKNOWN;
    }
    bool is_leader = json_is_text(meta, "peer", ctx->step->expect);
    enum peer_state state = is_leader ? PEER_ALIVE : PEER_ABSENT;
    for (struct json_list peers = json_list(meta, "replicas"); json_list_object(&peers);) {
        if (json_is_text(peers.item, "peer", ctx->step->expect)) {
            state = step_is_peer_alive(peers.item) ? PEER_ALIVE : PEER_SILENT;
        }
    }
    step_note(ctx, "the meta group has %llu peers, %s this server",
              (unsigned long long)json_u64(meta, "cluster_size"),
              state == PEER_ABSENT ? "without" : "including");
    return state;
}

static enum step_check check_peer_removed(struct step_ctx *ctx)
{
    enum peer_state state = query_peer(ctx);
    return state == PEER_UNKNOWN ? STEP_CHECK_NO_RESPONSE : step_check_of(state == PEER_ABSENT);
}

static enum fs_status remove_peer(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    for (struct wait wait = wait_begin(WAIT_PEER_CHANGE);;) {
        /* The server may start while the leader still commits the previous removal, so each attempt
         * checks it again. After a crash, a peer that is no longer listed counts as done. */
        enum peer_state state = query_peer(ctx);
        if (state == PEER_UNKNOWN) {
            return err_set(err, ST_TIMEOUT, NO_LEADER_TEXT);
        }
        if (state == PEER_ALIVE) {
            return err_set(err, ST_REFUSED, "the peer %.64s is running, so it is not removed",
                           ctx->step->expect);
        }
        TRY(step_send(ctx, reply, err));
        if (reply->code != JS_ERR_PEERS_CHANGING || !wait_retry(&wait)) {
            return ST_OK;
        }
    }
}

const struct step_ops step_ops_remove_peer_to_retire = {
    .check = check_peer_removed,
    .execute = remove_peer,
    .timeout_ns = 20 * NS_PER_S,
};
