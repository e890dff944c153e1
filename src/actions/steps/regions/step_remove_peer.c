/*
 * step_remove_peer.c - REMOVE_PEER_FOR_QUORUM: remove one dead server from the meta group, so that the survivors are a majority.
 *                 REJOIN: wait until that server is a member again.
 *
 * Facts: a removed server that runs is admitted again after five minutes.
 * See:   core/plan/regions/plan_remove_peer.c; run_remove_peer.c; tests/integration/keep_names/lasting_quorum.py
 */
#include "step_remove_peer.h"

#include <openssl/evp.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "farshore/base/clock.h"
#include "farshore/core/formats/meta_members.h"
#include "farshore/core/formats/replaced.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/small_json.h"

#define GATHER_NS NS_PER_S
#define STATUS_PAUSES 10 /* between two lines about the wait */

/* ---- the record ---- */

static enum fs_status check_reply(const struct api_reply *reply, struct err *err)
{
    return reply->outcome == OUTCOME_OK
               ? ST_OK
               : err_set(err, api_may_pass(reply) ? ST_TIMEOUT : ST_REFUSED,
                         REPLACED_STREAM ": %.300s", reply->text);
}

/* Read the config of the stream that has the record into reply. The step itself is of the system account. */
static enum fs_status query_record(struct step_ctx *ctx, struct api_reply *reply,
                                   char record[REMOVED_RECORD_BYTES], struct err *err)
{
    const struct api_request request = {.region = ctx->step->region,
                                        .subject = JS_STREAM_INFO REPLACED_STREAM};
    enum fs_status status = api_read(api_home(ctx->api), &request, reply, err);
    if (status == ST_OK) {
        status = check_reply(reply, err);
    }
    if (status != ST_OK || !removed_server_find(step_info_of(reply).config.raw, record)) {
        record[0] = '\0';
    }
    return status;
}

/* Store the record, or delete it if that is "". Returns ST_OK once the servers report the result. */
static enum fs_status store_record(struct step_ctx *ctx, const char *record, struct err *err)
{
    char stored[REMOVED_RECORD_BYTES];
    API_REPLY(info);
    API_REPLY(reply);
    TEXT_BUF(value);
    TEXT_BUF(body);
    strbuf_put_json(&value, record);
    const struct edit edits[] = {{"_nats.ver", NULL},
                                 {"_nats.level", NULL},
                                 {REMOVED_KEY, record[0] != '\0' ? value.text : NULL}};
    TRY(query_record(ctx, &info, stored, err));
    if (strcmp(stored, record) != 0) {
        struct json_span config = step_info_of(&info).config.raw;
        TRY(edit_metadata(config.text, config.length, edits, 3, &body, err));
        const struct api_request request = {.region = ctx->step->region,
                                            .subject = JS_STREAM_UPDATE REPLACED_STREAM,
                                            .body = body.text};
        TRY(api_change(api_home(ctx->api), &ctx->right, &request, &reply, err));
        TRY(check_reply(&reply, err));
    }
    return ST_OK;
}

/* ---- the meta leader's view ---- */

struct members {
    int64_t size, alive;
    int64_t unflagged;         /* silent, and not flagged offline */
    bool is_listed, is_silent; /* the server `expect` */
};

/* A leader that was started after a server's death knows only its id. */
static void print_peer_id(const char *name, char out[PEER_ID_LENGTH + 1])
{
    unsigned char digest[EVP_MAX_MD_SIZE] = {0};
    (void)EVP_Digest(name, strlen(name), digest, NULL, EVP_sha256(), NULL);
    peer_id_of_digest(digest, out);
}

static struct members read_members(struct json_span meta, const char *server)
{
    char id[PEER_ID_LENGTH + 1];
    struct members members = {.size = (int64_t)json_u64(meta, "cluster_size"),
                              .alive = 1,
                              .is_listed = json_is_text(meta, "leader", server)};
    print_peer_id(server, id);
    for (struct json_list peers = json_list(meta, "replicas"); json_list_object(&peers);) {
        bool is_alive = step_is_peer_alive(peers.item);
        members.alive += is_alive ? 1 : 0;
        members.unflagged += !is_alive && !json_is_true(peers.item, "offline") ? 1 : 0;
        if (json_is_text(peers.item, "peer", id)) {
            members.is_listed = true;
            members.is_silent = !is_alive;
        }
    }
    return members;
}

/* False without a leader. */
static bool query_members(struct step_ctx *ctx, struct api_reply *reply, struct members *out)
{
    struct json_span meta = step_query_meta(ctx, reply);
    *out = read_members(meta, ctx->step->expect);
    return meta.length > 0;
}

/* ---- REMOVE_PEER_FOR_QUORUM ---- */

static enum step_check check_majority(struct step_ctx *ctx)
{
    API_REPLY(reply);
    struct members members;
    bool has_leader = query_members(ctx, &reply, &members);
    if (!has_leader) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "no meta leader reports its peers");
    }
    return step_report(ctx, step_check_of(2 * members.alive > members.size),
                       "%lld of the meta group's %lld members are up, and %.255s is %s",
                       (long long)members.alive, (long long)members.size, ctx->step->expect,
                       members.is_listed ? "a member" : "removed");
}

/* Publish the SHUTDOWN event of each silent peer in the leader's reply, as the step OFFLINE does. */
static enum fs_status flag_offline(struct step_ctx *ctx, const struct api_reply *leader,
                                   struct err *err)
{
    struct json_span meta = json_get(json_span_buf(&leader->body), "data.meta_cluster");
    API_REPLY(reply);
    for (struct json_list peers = json_list(meta, "replicas"); json_list_object(&peers);) {
        const struct api_request request = {
            .region = ctx->step->region,
            .is_system = true,
            .is_unanswered = true,
            .subject = SYS_SERVER_EVENT "FARSHORE.SHUTDOWN",
            .body = JSON_BODY(JSON_SPAN("name", json_get(peers.item, "name")))};
        if (!step_is_peer_alive(peers.item) && !json_is_true(peers.item, "offline")) {
            TRY(api_change(ctx->api, &ctx->right, &request, &reply, err));
        }
    }
    return ST_OK;
}

/* ST_OK if the leader shows that the removal is safe, apart from the flags, and gives a majority. */
static enum fs_status prove_removable(struct step_ctx *ctx, struct api_reply *reply,
                                      struct members *members, struct err *err)
{
    if (!query_members(ctx, reply, members)) {
        return err_set(err, ST_TIMEOUT, "no meta leader reports its peers");
    }
    if (!members->is_silent) {
        return err_set(err, ST_REFUSED, "%.255s is %s", ctx->step->expect,
                       members->is_listed ? "running" : "no member of the meta group");
    }
    return 2 * members->alive == members->size
               ? ST_OK
               : err_set(err, ST_REFUSED, "%lld of the meta group's %lld members are up, not half",
                         (long long)members->alive, (long long)members->size);
}

/* The plan's record, with the time from which every console counts down to the server's return. */
static enum fs_status record_removal(struct step_ctx *ctx, struct err *err)
{
    struct removed_server removed;
    char record[REMOVED_RECORD_BYTES];
    if (!removed_server_read(plan_step_value(ctx->step, PLAN_REMOVED), &removed)) {
        return err_set(err, ST_INVALID, "the step has no valid record of the removal");
    }
    JSON_PRINT(record, JSON_TEXT("server", removed.server), JSON_TEXT("region", removed.region),
               JSON_INT("members", removed.members), JSON_INT("at", clock_wall_ns()));
    return store_record(ctx, record, err);
}

/*
 * At the removal, the meta leader gives the server's replicas to any server of its region that is not
 * flagged offline, so all dead ones are flagged first. It also deletes the server's ephemeral consumers,
 * and responds to the clients that asked for them, which ends a KV watcher that still waits. Once the
 * servers are flagged, new requests get an error after which a watcher retries. The pause of 5.5 s
 * outlasts the earlier requests, whose default timeout is 5 s. Each turn proves the removal again,
 * because a server may have returned.
 */
enum fs_status step_flag_dead_servers(struct step_ctx *ctx, struct err *err)
{
    API_REPLY(reply);
    struct members members;
    for (struct wait wait = wait_begin(WAIT_FLAGGED_OFFLINE);;) {
        TRY(prove_removable(ctx, &reply, &members, err));
        if (members.unflagged == 0) {
            break;
        }
        TRY(flag_offline(ctx, &reply, err));
        if (!wait_retry(&wait)) {
            return err_set(err, ST_REFUSED, "the dead servers could not be flagged offline");
        }
    }
    return ST_OK;
}

static enum fs_status prepare_removal(struct step_ctx *ctx, struct err *err)
{
    API_REPLY(reply);
    struct members members;
    TRY(prove_removable(ctx, &reply, &members, err));
    /* The gates' record is in the same metadata, so it must not be written at the same time. */
    if (ctx->record_replaced != NULL) {
        TRY(ctx->record_replaced(ctx->executor, err));
    }
    /* The record precedes the removal, so that every process keeps expecting the server. If the
         * run dies in between, REJOIN finds the server still a member, and only clears the
         * record. */
    TRY(record_removal(ctx, err));
    return step_flag_dead_servers(ctx, err);
}

static enum fs_status remove_peer(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    char id[PEER_ID_LENGTH + 1];
    print_peer_id(ctx->step->expect, id);
    /* The goal is a majority, and a removal needs exactly half of the members up. So a resume after
     * the request finds the goal met, and no second server is removed. */
    enum fs_status status = prepare_removal(ctx, err);
    const char *body = JSON_BODY(JSON_TEXT("peer", ctx->step->expect), JSON_TEXT("peer_id", id));
    TRY(status);
    return step_send_body(ctx, body, reply, err);
}

const struct step_ops step_ops_remove_peer_for_quorum = {
    .check = check_majority,
    .execute = remove_peer,
    .timeout_ns = 20 * NS_PER_S,
};

/* ---- REJOIN ---- */

/* The running servers of the region that the leader lists. */
static int64_t count_joined(struct step_ctx *ctx, struct json_span meta, const char *region)
{
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .subject = SYS_PING_JSZ,
                                        .wait_ns = GATHER_NS};
    API_REPLY(reply);
    char name[STREAM_NAME_BYTES];
    int64_t joined = 0;
    bool is_read = api_read(ctx->api, &request, &reply, NULL) == ST_OK;
    for (struct json_lines lines = json_lines(json_span_buf(&reply.body));
         is_read && json_lines_next(&lines);) {
        if (json_is_text(lines.item, "server.cluster", region) &&
            json_get_text(lines.item, "server.name", name, sizeof(name))) {
            joined += read_members(meta, name).is_listed ? 1 : 0;
        }
    }
    return joined;
}

/* A new server that has replaced the removed one counts too. */
static bool has_rejoined(struct step_ctx *ctx, const struct removed_server *removed)
{
    API_REPLY(reply);
    struct json_span meta = step_query_meta(ctx, &reply);
    return meta.length > 0 && (read_members(meta, removed->server).is_listed ||
                               count_joined(ctx, meta, removed->region) >= removed->members);
}

static enum step_check check_forgotten(struct step_ctx *ctx)
{
    API_REPLY(reply);
    char record[REMOVED_RECORD_BYTES];
    struct err err = {0};
    enum fs_status status = query_record(ctx, &reply, record, &err);
    if (status != ST_OK) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    return record[0] == '\0' ? step_report(ctx, STEP_CHECK_YES, "no server is awaited any more")
                             : step_report(ctx, STEP_CHECK_NO, "a removed server is awaited");
}

static enum fs_status rejoin(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    char record[REMOVED_RECORD_BYTES];
    struct removed_server removed;
    enum fs_status status = query_record(ctx, reply, record, err);
    bool is_awaited = ctx->step->expect != NULL && removed_server_read(record, &removed);
    struct wait wait = step_wait(ctx, WAIT_READMITTED);
    wait.time.limit_ns = PLAN_REJOIN_S * NS_PER_S;
    while (is_awaited && !has_rejoined(ctx, &removed)) {
        if (wait.pauses % STATUS_PAUSES == 0) {
            step_show_status(ctx,
                             "%s joins once it runs, and 5 minutes after its removal; the step "
                             "gives up after %d minutes",
                             removed.server, PLAN_REJOIN_S / 60);
        }
        if (!wait_retry(&wait)) {
            return err_set(err, ST_REFUSED,
                           "%.255s is no member of the meta group yet, so nothing was moved. Start "
                           "it, or restart it if it is running, and try again",
                           removed.server);
        }
    }
    TRY(status);
    TRY(store_record(ctx, "", err));
    return step_done(reply, "no server is awaited any more");
}

const struct step_ops step_ops_rejoin = {
    .check = check_forgotten,
    .execute = rejoin,
    .timeout_ns = 10 * NS_PER_S,
};
