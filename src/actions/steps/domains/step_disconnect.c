/*
 * step_disconnect.c - DISCONNECT: disconnect the clients and edges of the domain that has lost the writes.
 *
 * Why:   the link carries no client traffic, so a client works again only after it has reconnected
 *        through the changed address.
 * How:   list the accounts' connections, and close each. A client may have cached the old address, so
 *        this is repeated until none comes back, or the DNS records have expired.
 * Rules: only connections of the planned accounts on servers of the planned domain; never farshore itself.
 *        A leaf node is an edge only if it connected to this domain, and the other region has listed its
 *        servers without that name. Each request is journaled.
 * See:   docs/variants/domains.md "Switchover and failback"; tests/integration/domains/failback.py
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "actions/steps/step.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"

#define GATHER_NS NS_PER_S
#define LISTED_MOST 4096 /* of one server, in one round */
#define NAMES_BYTES 200
#define OWN_NAME "farshore"

/* The servers of the other region, whose leaf node connections are the link. */
struct link_servers {
    bool was_requested;
    char domain[STREAM_NAME_BYTES];
    struct strbuf replies; /* to JSZ, one on each line */
};

struct round {
    struct step_ctx *ctx;
    struct link_servers *link;
    struct err *err;
    char domain[STREAM_NAME_BYTES];
    uint64_t servers, clients;
    bool has_more;           /* a server has listed only some of its connections */
    char names[NAMES_BYTES]; /* of the first clients */
};

/* farshore's connections are named "farshore/OPERATOR/RUN" or "farshore PURPOSE". */
static bool is_own(const char *name)
{
    size_t length = strlen(OWN_NAME);
    return strncmp(name, OWN_NAME, length) == 0 && (name[length] == '/' || name[length] == ' ');
}

static void note_client(struct round *round, const char *name)
{
    char clean[64];
    size_t length = strlen(round->names);
    (void)text_clean(clean, sizeof(clean), name, strlen(name));
    if (strstr(round->names, clean) == NULL && length + strlen(clean) + 2 < sizeof(round->names)) {
        (void)snprintf(round->names + length, sizeof(round->names) - length, "%s%s",
                       length > 0 ? ", " : "", clean);
    }
    round->clients++;
}

/* A failure leaves the replies empty, as does the plan of an earlier release. */
static void request_link_servers(const struct step_ctx *ctx, struct link_servers *link)
{
    struct json_span step = step_body(ctx);
    char region[STREAM_NAME_BYTES];
    API_REPLY(reply);
    link->was_requested = true;
    if (!json_get_text(step, "other_region", region, sizeof(region)) ||
        !json_get_text(step, "other_domain", link->domain, sizeof(link->domain))) {
        return;
    }
    const struct api_request request = {.region = region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = JSON_BODY(JSON_TEXT("domain", link->domain)),
                                        .wait_ns = GATHER_NS};
    if (api_read(ctx->api, &request, &reply, NULL) == ST_OK && reply.body.text != NULL) {
        strbuf_put(&link->replies, reply.body.text);
    }
}

/* The meta leader also names the servers that are slow to reply. */
static bool names_server(struct json_span answer, const char *name)
{
    bool is_named = json_is_text(answer, "server.name", name) ||
                    json_is_text(answer, "data.meta_cluster.leader", name);
    for (struct json_list peers = json_list(answer, "data.meta_cluster.replicas");
         !is_named && json_list_object(&peers);) {
        is_named = json_is_text(peers.item, "name", name);
    }
    return is_named;
}

/* A connection that this domain's server made has no name. */
static bool is_edge(const struct round *round, struct json_span connection)
{
    char name[STREAM_NAME_BYTES] = "";
    bool has_other_region = false;
    if (!json_is_text(connection, "kind", "Leafnode") ||
        !json_get_text(connection, "name", name, sizeof(name)) || name[0] == '\0') {
        return false;
    }
    if (!round->link->was_requested) {
        request_link_servers(round->ctx, round->link);
    }
    for (struct json_lines lines = json_lines(json_span_buf(&round->link->replies));
         json_lines_next(&lines);) {
        if (json_is_text(lines.item, "server.domain", round->link->domain) &&
            json_has(lines.item, "data")) {
            if (names_server(lines.item, name)) {
                return false;
            }
            has_other_region = true;
        }
    }
    return has_other_region && !round->link->replies.has_failed;
}

static enum fs_status kick(struct round *round, const char *server, struct json_span connection)
{
    struct step_ctx *ctx = round->ctx;
    char name[STREAM_NAME_BYTES] = "";
    API_REPLY(reply);
    if (!json_get_text(connection, "name", name, sizeof(name)) || name[0] == '\0') {
        (void)json_get_text(connection, "ip", name, sizeof(name));
    }
    if (json_is_text(connection, "kind", "Client") ? is_own(name) : !is_edge(round, connection)) {
        return ST_OK;
    }
    const struct api_request request = {
        .region = ctx->step->region,
        .is_system = true,
        .subject = JS_SUBJECT(SYS_SERVER_REQUEST, server, "KICK"),
        .body = JSON_BODY(JSON_UINT("cid", json_u64(connection, "cid")))};
    enum fs_status status = api_change(ctx->api, &ctx->right, &request, &reply, round->err);
    /* Any other refusal means that the client has just left. */
    if (status == ST_OK && (reply.is_unsent || reply.outcome == OUTCOME_UNKNOWN)) {
        status =
            err_set(round->err, reply.is_denied ? ST_REFUSED : ST_TIMEOUT,
                    "cannot disconnect a client of %.60s: %.300s", ctx->step->region, reply.text);
    }
    ctx->was_sent = ctx->was_sent || status == ST_OK;
    note_client(round, name);
    return status;
}

/* answer: one server's CONNZ. */
static enum fs_status kick_listed(struct round *round, struct json_span answer)
{
    char id[STREAM_NAME_BYTES];
    if (!json_is_text(answer, "server.domain", round->domain) || !json_has(answer, "data") ||
        !json_get_text(answer, "server.id", id, sizeof(id)) || id[0] == '\0' ||
        id[strspn(id, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567")] != '\0') {
        return ST_OK;
    }
    round->servers++;
    round->has_more = round->has_more || json_u64(answer, "data.total") > LISTED_MOST;
    for (struct json_list rows = json_list(answer, "data.connections"); json_list_object(&rows);) {
        TRY(kick(round, id, rows.item));
    }
    return ST_OK;
}

static enum fs_status kick_account(struct round *round, struct json_span key)
{
    struct step_ctx *ctx = round->ctx;
    API_REPLY(reply);
    const char *body = JSON_BODY(JSON_SPAN("acc", key), JSON_TEXT("domain", round->domain),
                                 JSON_UINT("limit", LISTED_MOST));
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .subject = SYS_PING_CONNZ,
                                        .body = body,
                                        .wait_ns = GATHER_NS};
    enum fs_status status = api_read(ctx->api, &request, &reply, round->err);
    round->servers = 0;
    for (struct json_lines lines = json_lines(json_span_buf(&reply.body));
         status == ST_OK && json_lines_next(&lines);) {
        TRY(kick_listed(round, lines.item));
    }
    TRY(status);
    if (round->servers == 0) {
        TRY(err_set(round->err, reply.is_denied ? ST_REFUSED : ST_TIMEOUT,
                    "no server of the JetStream domain %.100s has listed its clients%s%.250s",
                    round->domain, reply.text[0] != '\0' ? ": " : "", reply.text));
    }
    return ST_OK;
}

static enum fs_status kick_all(struct step_ctx *ctx, struct link_servers *link, struct round *round,
                               struct err *err)
{
    struct json_span body = step_body(ctx);
    *round = (struct round){.ctx = ctx, .link = link, .err = err};
    (void)json_get_text(body, "domain", round->domain, sizeof(round->domain));
    for (struct json_list keys = json_list(body, "accounts"); json_list_string(&keys);) {
        TRY(kick_account(round, keys.item));
    }
    return ST_OK;
}

static enum fs_status describe(const struct round *first, const struct round *last,
                               struct api_reply *reply)
{
    const char *region = first->ctx->step->region;
    if (first->clients == 0) {
        return step_done(reply, "no client is connected to %.60s", region);
    }
    if (last->clients == 0) {
        return step_done(reply, "%" PRIu64 " client%s left %.60s: %s", first->clients,
                         first->clients == 1 ? " has" : "s have", region, first->names);
    }
    return step_done(reply,
                     "%" PRIu64 " client%s CONNECTING TO %.60s, where the streams that moved "
                     "accept no writes: %s",
                     last->clients, last->clients == 1 ? " KEEPS" : "s KEEP", region, last->names);
}

static enum fs_status kick_until_gone(struct step_ctx *ctx, struct link_servers *link,
                                      struct api_reply *reply, struct err *err)
{
    uint64_t wait_s = step_planned_u64(ctx, PLAN_WAIT_S);
    struct wait wait = wait_begin(WAIT_CLIENTS_GONE);
    struct round first;
    TRY(kick_all(ctx, link, &first, err));
    struct round last = first;
    for (bool is_over = false; last.clients > 0 && !is_over;) {
        if (step_is_stopping(ctx)) {
            return err_set(err, ST_REFUSED, "stopped while clients were connected to %.60s",
                           ctx->step->region);
        }
        step_show_status(ctx, "%" PRIu64 " disconnected: %s", last.clients, last.names);
        /* The round that follows the expiry only shows who came back in spite of it. */
        is_over = (uint64_t)(wait_elapsed_ns(&wait) / NS_PER_S) > wait_s;
        wait_sleep(last.has_more ? 0 : wait.time.pause_ns);
        TRY(kick_all(ctx, link, &last, err));
    }
    return describe(&first, &last, reply);
}

static enum fs_status execute_disconnect(struct step_ctx *ctx, struct api_reply *reply,
                                         struct err *err)
{
    struct link_servers link = {0};
    strbuf_init(&link.replies, alloc_heap());
    enum fs_status status = kick_until_gone(ctx, &link, reply, err);
    strbuf_destroy(&link.replies);
    return status;
}

const struct step_ops step_ops_disconnect = {.execute = execute_disconnect,
                                             .render = step_fill_later};
