/*
 * origin_replicas.c - see origin_replicas.h.
 *
 * Facts: a server with a slow disk may take minutes to list its streams, although the meta leader or
 *        another replica hears from it. Such a server is "late".
 * Rules: a late server counts as a silent one only while a quorum and the leader have reported without it.
 * See:   tests/integration/keep_names/evacuate.py
 */
#include "origin_replicas.h"

#include "farshore/base/text.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/formats/watcher_report.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/small_json.h"

#define REPORTS_NS (3 * NS_PER_S)
#define SILENCE_NS (250 * NS_PER_MS) /* if no server is expected to reply */
#define WATCHERS_NS (2 * NS_PER_S)

static bool has_name(const struct server_names *set, const char *name)
{
    size_t at = 0;
    while (at < set->count && !text_equal(set->names[at], name)) {
        at++;
    }
    return at < set->count;
}

static void add_name(struct server_names *set, const char *name)
{
    if (name[0] != '\0' && set->count < ORIGIN_SERVERS_MOST && !has_name(set, name)) {
        text_copy(set->names[set->count++], JSZ_NAME_BYTES, name);
    }
}

/* The first name of `set` that `other` lacks, or NULL. */
static const char *find_missing(const struct server_names *set, const struct server_names *other)
{
    for (size_t i = 0; i < set->count; i++) {
        if (!has_name(other, set->names[i])) {
            return set->names[i];
        }
    }
    return NULL;
}

/* Add the region's servers that this view of a Raft group shows to be alive. */
static void add_heard(const struct step_ctx *ctx, struct json_span group,
                      struct server_names *heard)
{
    struct json_span origin = origin_of(ctx);
    char name[JSZ_NAME_BYTES];
    if (json_get_text(group, "leader", name, sizeof(name)) &&
        json_lists_text(origin, "servers", name)) {
        add_name(heard, name);
    }
    for (struct json_list peers = json_list(group, "replicas"); json_list_object(&peers);) {
        if (step_is_peer_alive(peers.item) &&
            json_get_text(peers.item, "name", name, sizeof(name)) &&
            json_lists_text(origin, "servers", name)) {
            add_name(heard, name);
        }
    }
}

/* replica is a stream of a JSZ reply, or a STREAM.INFO. */
static void take_replica(const char *server, struct json_span replica, struct origin_replicas *out)
{
    struct json_span config = json_get(replica, "config");
    uint64_t last_seq = json_u64(replica, "state.last_seq");
    add_name(&out->holding, server);
    if (!config_is_fenced(config.text, config.length)) {
        text_copy(out->unfenced, sizeof(out->unfenced), server);
    }
    if (json_is_text(replica, "cluster.leader", server)) {
        out->has_leader = true;
        out->leader_seq = last_seq;
    }
    out->last_seq = last_seq > out->last_seq ? last_seq : out->last_seq;
}

static void take_report(const struct step_ctx *ctx, struct json_span report,
                        struct server_names *heard, struct origin_replicas *out)
{
    char server[JSZ_NAME_BYTES], region[JSZ_NAME_BYTES] = "";
    struct json_span replica;
    (void)json_get_text(report, "server.cluster", region, sizeof(region));
    if (!json_is_text(origin_of(ctx), "region", region) ||
        !json_get_text(report, "server.name", server, sizeof(server)) ||
        !step_find_replica(report, ctx->step->stream, &replica)) {
        return;
    }
    add_name(&out->responding, server);
    if (replica.length > 0) {
        add_heard(ctx, json_get(replica, "cluster"), heard);
        take_replica(server, replica, out);
        if (json_u64(report, "data.api.level") > 0) {
            text_copy(out->successor, sizeof(out->successor), server);
        }
    }
}

static void query_reports(struct step_ctx *ctx, size_t awaited, struct server_names *heard,
                          struct origin_replicas *out)
{
    API_REPLY(reply);
    const char *body = JSON_BODY(JSON_SPAN("cluster", json_get(origin_of(ctx), "region")),
                                 JSON_TEXT("account", plan_step_key(ctx->step)),
                                 JSON_BOOL("streams", true), JSON_BOOL("config", true));
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .is_shared = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = body,
                                        .reply_count = awaited,
                                        .wait_ns = awaited > 0 ? REPORTS_NS : SILENCE_NS};
    if (api_read(ctx->api, &request, &reply, NULL) == ST_OK) {
        for (struct json_lines lines = json_lines(json_span_buf(&reply.body));
             json_lines_next(&lines);) {
            take_report(ctx, lines.item, heard, out);
        }
    }
}

/* A server that reports no replica has none, so only the other servers can have the missing ones. */
static bool may_be_cut_off(const struct step_ctx *ctx, const struct origin_replicas *found)
{
    struct json_span origin = origin_of(ctx);
    uint64_t replicas = json_u64(origin, "replicas"), servers = 0;
    for (struct json_list names = json_list(origin, "servers"); json_list_string(&names);) {
        servers++;
    }
    servers = servers > replicas ? servers : replicas;
    uint64_t quorum = replicas / 2 + 1;
    return found->holding.count + quorum <= replicas && found->responding.count + quorum <= servers;
}

static bool is_quorum(const struct step_ctx *ctx, const struct origin_replicas *found)
{
    return 2 * found->holding.count > json_u64(origin_of(ctx), "replicas");
}

enum step_check origin_query_replicas(struct step_ctx *ctx, struct origin_replicas *out)
{
    struct server_names heard = {0};
    API_REPLY(leader);
    struct json_span meta = step_query_meta(ctx, &leader);
    add_heard(ctx, meta, &heard);
    if (meta.length == 0) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "the meta leader does not respond");
    }
    char skipped[JSZ_NAME_BYTES];
    text_copy(skipped, sizeof(skipped), out->is_quorum && out->has_leader ? out->late : "");
    /* A new meta leader has not heard from every server yet, so the replicas may name more. */
    size_t awaited = 0;
    do {
        awaited = heard.count;
        *out = (struct origin_replicas){0};
        query_reports(ctx, awaited - (has_name(&heard, skipped) ? 1 : 0), &heard, out);
    } while (heard.count > awaited && find_missing(&heard, &out->responding) != NULL);
    out->is_quorum = is_quorum(ctx, out);
    const char *late = find_missing(&heard, &out->responding);
    text_copy(out->late, sizeof(out->late), late != NULL ? late : "");
    out->may_be_cut_off = may_be_cut_off(ctx, out);
    return STEP_CHECK_YES;
}

/* A late server may still answer for a stream that it leads, such as one with a single replica. */
static void query_late_leader(struct step_ctx *ctx, struct origin_replicas *replicas)
{
    API_REPLY(info);
    if (step_query_stream(ctx, ctx->step->stream, &info) == STEP_CHECK_YES &&
        json_is_text(json_span_buf(&info.body), "cluster.leader", replicas->late)) {
        add_name(&replicas->responding, replicas->late);
        take_replica(replicas->late, json_span_buf(&info.body), replicas);
        replicas->is_quorum = is_quorum(ctx, replicas);
        replicas->may_be_cut_off = may_be_cut_off(ctx, replicas);
    }
}

enum step_check origin_query_fenced(struct step_ctx *ctx, struct origin_replicas *replicas)
{
    if (origin_query_replicas(ctx, replicas) != STEP_CHECK_YES) {
        return STEP_CHECK_NO_RESPONSE;
    }
    if (replicas->late[0] != '\0' && !replicas->has_leader) {
        query_late_leader(ctx, replicas);
    }
    if (replicas->unfenced[0] != '\0') {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE,
                           "%s has not applied the fence; if it never does, stop that server",
                           replicas->unfenced);
    }
    if (replicas->late[0] != '\0' && !(replicas->is_quorum && replicas->has_leader)) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE,
                           "%s is running, and has not reported the fence; if it never does, stop "
                           "that server",
                           replicas->late);
    }
    return STEP_CHECK_YES;
}

/* ---- watchers ---- */

struct watcher_poll {
    const struct server_names *wanted;
    struct server_names linking;
    struct api_reply reply;
};

static bool are_linking(void *context)
{
    struct watcher_poll *poll = context;
    struct watcher_report report;
    for (struct json_lines lines = json_lines(json_span_buf(&poll->reply.body));
         json_lines_next(&lines);) {
        if (watcher_report_parse(lines.item, &report) && report.store_problem[0] == '\0' &&
            report.streams > 0 && has_name(poll->wanted, report.server)) {
            add_name(&poll->linking, report.server);
        }
    }
    return poll->linking.count == poll->wanted->count;
}

enum step_check origin_check_watchers(struct step_ctx *ctx, const struct origin_replicas *replicas)
{
    struct watcher_poll poll = {.wanted = &replicas->holding};
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .subject = WATCHER_STATUS_SUBJECT,
                                        .wait_ns = WATCHERS_NS,
                                        .is_gathered = true,
                                        .expects_silence = true,
                                        .is_seen = are_linking,
                                        .context = &poll};
    (void)api_read(ctx->api, &request, &poll.reply, NULL);
    bool are_all = are_linking(&poll);
    api_reply_end(&poll.reply);
    return are_all ? STEP_CHECK_YES
                   : step_report(ctx, STEP_CHECK_NO_RESPONSE,
                                 "the watcher of %.100s has not confirmed that it would keep the "
                                 "files of %.100s: start or repair that watcher",
                                 find_missing(poll.wanted, &poll.linking), ctx->step->stream);
}
