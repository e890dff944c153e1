/*
 * discovery_run.c - connect with every login, and query the servers about the deployment.
 *
 * How:   1. All logins connect side by side. One whose URLs do not answer tries those of another:
 *           the contexts at hand may all name the region that has died.
 *        2. Each login queries its account, and tries a system request.
 *        3. The system login queries every server (discovery_decode.c). Where leaf nodes join
 *           JetStream domains, each domain's system login does (discovery_domains.c).
 *        4. Each URL is tried alone, and belongs to the region of the server that answers there.
 * Rules: reads only. A URL that was not verified is never given to a region: it would make a
 *        living region look dead.
 * See:   docs/guide/configure.md "Write a configuration"; tests/integration/setup/discover.py
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "discovery_decode.h"
#include "discovery_domains.h"
#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/log.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/connect/login.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/discovery/discovery.h"
#include "farshore/feeds/account_scan.h"
#include "farshore/net/nats_lib.h"
#include "farshore/net/nats_queue.h"

#define SERVER_NS (NATS_CONNECT_MS * NS_PER_MS) /* what one silent URL costs */
#define FIRST_REPLY_NS (6 * NS_PER_S)
#define JSZ_NS (20 * NS_PER_S)    /* for a server that is known to live: it may have many streams */
#define EDGE_NS (500 * NS_PER_MS) /* for edges, which may answer later than the regions */
#define CLOSE_MS 500
#define INBOX_MSGS 4096
#define INBOX_PENDING_BYTES (256 << 20)

/* The tag of a request. */
enum discovery_request {
    REQUEST_USER_INFO,
    REQUEST_MONITOR, /* VARZ, only to learn whether the login may send it */
    REQUEST_CONNZ,
    REQUEST_VARZ,
    REQUEST_JSZ,
    REQUEST_LIMITS,
};

/* A client with one link, so that it can be closed by itself. */
struct discovery_link {
    struct nats_client *client;
    struct nats_queue *queue;
    struct nats_link link;
};

struct discovery_ctx {
    struct discovery *found;
    struct config_region region; /* carries the TLS settings of the options to login_resolve() */
    struct login logins[DISCOVERY_LOGINS];
    struct discovery_link *links[DISCOVERY_LOGINS];
    struct nats_link_status states[DISCOVERY_LOGINS];
    size_t system; /* the login that queries the servers */
    struct err
        unconnected; /* of a login that has connected neither to its own servers nor to others */
};

/* ---- links ---- */

/* Close them side by side, and set each to NULL. NULL entries are fine. */
static void close_links(struct discovery_link **links, size_t count)
{
    int64_t until_ns = clock_mono_ns() + CLOSE_MS * NS_PER_MS;
    for (size_t i = 0; i < count; i++) {
        nats_client_stop(links[i] != NULL ? links[i]->client : NULL);
    }
    for (size_t i = 0; i < count; i++) {
        if (links[i] == NULL) {
            continue;
        }
        int64_t left_ms = (until_ns - clock_mono_ns()) / NS_PER_MS;
        nats_queue_close(links[i]->queue);
        if (nats_client_close(links[i]->client, left_ms > 0 ? (int)left_ms : 0) == ST_TIMEOUT) {
            thread_note_abandoned();
        }
        free(links[i]);
        links[i] = NULL;
    }
}

/* Start connecting to `count` of the URLs from `first` on. */
static enum fs_status open_link(struct discovery_link **out, const struct login *login,
                                const struct discovery_urls *urls, size_t first, size_t count,
                                struct err *err)
{
    const struct nats_client_options options = {
        .name = "farshore discovery", .max_msgs = INBOX_MSGS, .max_bytes = INBOX_PENDING_BYTES};
    const char *rows[DISCOVERY_URLS];
    for (size_t i = 0; i < count; i++) {
        rows[i] = urls->rows[first + i];
    }
    const struct nats_endpoint endpoint = {.urls = rows,
                                           .url_count = count,
                                           .login = login->login,
                                           .inbox_prefix = login->inbox_prefix};
    struct discovery_link *link = calloc(1, sizeof(*link));
    if (link != NULL && nats_client_open(&link->client, &options, NULL) == ST_OK) {
        link->queue = nats_queue_open(link->client);
    }
    enum fs_status status =
        link != NULL && link->queue != NULL
            ? nats_client_connect(link->client, &link->link, &endpoint, NULL, err)
            : err_no_memory(err);
    if (status != ST_OK) {
        close_links(&link, 1);
    }
    *out = link;
    return status;
}

static bool has_connected(const struct nats_link_status *status)
{
    return status->state == CONN_UP || status->state == CONN_LOST;
}

/* A request that cannot be sent gets no reply. body may be NULL. */
static void send_request(struct discovery_link *link, enum discovery_request request,
                         const char *subject, const char *body)
{
    const struct nats_request_options options = {
        .replies = NATS_REPLIES_MANY, .tag = &request, .tag_bytes = sizeof(request)};
    (void)nats_queue_send(link->queue, &link->link,
                          &(struct nats_outgoing){.subject = subject, .body = body}, &options);
}

/* A reply that has arrived, to be freed, or NULL; does not wait. "No responders" has length 0. */
static struct nats_event *take_reply(struct discovery_link *link, enum discovery_request *request)
{
    struct nats_event *reply = NULL;
    if (nats_queue_next(link->queue, 0, &reply) != ST_OK) {
        return NULL;
    }
    memcpy(request, reply->request.tag, sizeof(*request));
    return reply;
}

/* Until each link has connected, or has tried all of its URLs once. */
static void await_links(struct discovery_link **links, struct nats_link_status *states,
                        size_t count, size_t most_urls)
{
    struct wait wait = wait_begin(WAIT_DISCOVERY_REPLY);
    bool is_pending = true;
    wait.time.limit_ns += (int64_t)most_urls * SERVER_NS;
    while (is_pending && wait_pause(&wait)) {
        is_pending = false;
        for (size_t i = 0; i < count; i++) {
            if (links[i] != NULL) {
                nats_link_status(&links[i]->link, &states[i]);
                is_pending =
                    is_pending || (!has_connected(&states[i]) && states[i].reason[0] == '\0');
            }
        }
    }
}

/* ---- 1. connect ---- */

static enum fs_status fetch_logins(struct discovery_ctx *ctx, struct err *err)
{
    ctx->region.nats.tls = ctx->found->tls;
    for (size_t i = 0; i < ctx->found->login_count; i++) {
        struct login *login = &ctx->logins[i];
        login->region = &ctx->region;
        login->which = &ctx->found->logins[i].source;
        login->cancel_fd = -1;
        login_resolve(login, NULL);
        if (login->status != ST_OK) {
            return err_set(err, ST_INVALID, "%s: %s", ctx->found->logins[i].label, login->err.text);
        }
    }
    return ST_OK;
}

/* Connect the logins that are not connected yet: at `instead`, or when that is NULL at their own URLs. */
static enum fs_status connect_logins(struct discovery_ctx *ctx,
                                     const struct discovery_urls *instead, struct err *err)
{
    struct discovery *found = ctx->found;
    size_t most_urls = 0;
    for (size_t i = 0; i < found->login_count; i++) {
        struct discovery_login *login = &found->logins[i];
        const struct discovery_urls *urls = instead != NULL ? instead : &login->urls;
        struct err cause = {0};
        if (has_connected(&ctx->states[i]) || ctx->states[i].is_refused || urls->count == 0) {
            continue;
        }
        close_links(&ctx->links[i], 1);
        login->is_rerouted = instead != NULL && login->urls.count > 0;
        most_urls = urls->count > most_urls ? urls->count : most_urls;
        if (open_link(&ctx->links[i], &ctx->logins[i], urls, 0, urls->count, &cause) != ST_OK) {
            return err_set(err, ST_INVALID, "%s: %s", login->label, cause.text);
        }
    }
    await_links(ctx->links, ctx->states, found->login_count, most_urls);
    return ST_OK;
}

/* The URLs of a login that has connected; NULL when none has by that time, or one was refused. */
static const struct discovery_urls *await_any(struct discovery_ctx *ctx, struct wait wait)
{
    bool is_refused = false;
    do {
        for (size_t i = 0; i < ctx->found->login_count; i++) {
            if (ctx->links[i] != NULL) {
                nats_link_status(&ctx->links[i]->link, &ctx->states[i]);
            }
            if (has_connected(&ctx->states[i])) {
                return &ctx->found->logins[i].urls;
            }
            is_refused = is_refused || ctx->states[i].is_refused;
        }
    } while (!is_refused && wait_pause(&wait));
    return NULL;
}

static enum fs_status connect_all(struct discovery_ctx *ctx, struct err *err)
{
    const struct discovery *found = ctx->found;
    struct wait wait = wait_begin(WAIT_DISCOVERY_LOGIN);
    TRY(connect_logins(ctx, NULL, err));
    const struct discovery_urls *working = await_any(ctx, wait);
    if (working != NULL) {
        TRY(connect_logins(ctx, working, err));
    }
    enum fs_status status = ST_OK;
    for (size_t i = 0; i < found->login_count && status == ST_OK; i++) {
        const struct discovery_login *login = &found->logins[i];
        const struct nats_link_status *state = &ctx->states[i];
        if (has_connected(state) || ctx->links[i] == NULL) {
            text_copy(ctx->found->logins[i].server_id, DISCOVERY_ID_BYTES, state->server_id);
            continue;
        }
        /* It may be a login of a dead domain, which the other domain need not accept. */
        bool may_be_dead = login->is_rerouted && !found->has_no_system_account;
        bool is_own = !login->is_rerouted && login->urls.count > 0;
        const struct discovery_urls *urls = is_own || working == NULL ? &login->urls : working;
        (void)err_set(may_be_dead ? &ctx->unconnected : err, ST_TIMEOUT,
                      "%s: cannot connect to %s%s%s: %s", login->label,
                      login->is_rerouted ? "its own servers, nor to " : "", urls->rows[0],
                      urls->count > 1 ? " or the other URLs" : "",
                      state->reason[0] != '\0' ? state->reason : "timeout");
        status = may_be_dead ? ST_OK : ST_TIMEOUT;
        close_links(&ctx->links[i], 1);
    }
    return status;
}

/* ---- 2. accounts ---- */

/* Returns the requests that got a reply, a bit for each. */
static unsigned take_identity(struct discovery_ctx *ctx, size_t index)
{
    struct discovery_login *login = &ctx->found->logins[index];
    char system_account[ACCOUNT_BYTES];
    unsigned answered = 0;
    enum discovery_request request;
    for (struct nats_event *reply; (reply = take_reply(ctx->links[index], &request)) != NULL;) {
        struct jsz_reply envelope;
        (void)jsz_decode_reply(json_span(reply->bytes, reply->length), &envelope);
        bool is_own = strcmp(envelope.server.id, login->server_id) == 0;
        if (is_own) {
            text_copy(login->domain, sizeof(login->domain), envelope.server.domain);
            text_copy(login->cluster, sizeof(login->cluster), envelope.server.cluster);
        }
        if (request == REQUEST_USER_INFO) {
            (void)account_read_user_info(reply->bytes, reply->length, &login->account);
            answered |= 1u << REQUEST_USER_INFO;
        } else if (request == REQUEST_MONITOR) {
            bool is_varz = config_ask_is_varz(reply->bytes, reply->length, system_account);
            if (is_varz) {
                login->can_monitor = true;
                text_copy(ctx->found->system_account, ACCOUNT_BYTES, system_account);
            }
            if (is_varz && is_own) {
                text_copy(login->system_account, ACCOUNT_BYTES, system_account);
                discovery_take_own_varz(ctx->found, &envelope);
            }
            answered |= !is_varz || is_own ? 1u << REQUEST_MONITOR : 0;
        }
        free(reply);
    }
    return answered;
}

static enum fs_status identify_logins(struct discovery_ctx *ctx, struct err *err)
{
    const unsigned both = 1u << REQUEST_USER_INFO | 1u << REQUEST_MONITOR;
    struct discovery *found = ctx->found;
    unsigned answered[DISCOVERY_LOGINS] = {0};
    struct wait wait = wait_begin_for(WAIT_DISCOVERY_REPLY, FIRST_REPLY_NS);
    bool is_pending = true;
    ctx->system = found->login_count;
    for (size_t i = 0; i < found->login_count; i++) {
        if (ctx->links[i] != NULL) {
            send_request(ctx->links[i], REQUEST_USER_INFO, SYS_USER_INFO, NULL);
            send_request(ctx->links[i], REQUEST_MONITOR, SYS_PING_VARZ, NULL);
        }
    }
    /* A request that permissions deny gets no reply. */
    while (is_pending && wait_pause(&wait)) {
        is_pending = false;
        for (size_t i = found->login_count; i-- > 0;) {
            answered[i] |= ctx->links[i] != NULL ? take_identity(ctx, i) : both;
            is_pending = is_pending || answered[i] != both;
            ctx->system = found->logins[i].can_monitor ? i : ctx->system;
        }
        if (ctx->system < found->login_count) {
            wait.time = WAIT_DISCOVERY_REPLY;
        }
    }
    discovery_choose_topology(found);
    if (ctx->unconnected.status != ST_OK && !found->is_by_domain) {
        return err_set(err, ST_TIMEOUT, "%s", ctx->unconnected.text);
    }
    if (ctx->system < found->login_count) {
        return ST_OK;
    }
    (void)err_set(err, ST_NOT_FOUND,
                  "%s%s no access to the system account: no server answers " SYS_PING_VARZ
                  ". Give a user of the system account, for example with --context; where there is "
                  "none, run `farshore config init --no-system-account`",
                  found->logins[0].label, found->login_count > 1 ? " and the others have" : " has");
    return ST_NOT_FOUND;
}

/* Servers before 2.10 have no USER.INFO, and permissions may deny it. */
static void look_up_account(struct discovery_ctx *ctx, size_t index)
{
    struct account_id *account = &ctx->found->logins[index].account;
    const struct nats_link_status *state = &ctx->states[index];
    struct discovery_link *system = ctx->links[ctx->system];
    FS_ASSERT(system != NULL); /* it has answered */
    TEXT_BUF(body);
    account_connz_request(state->client_id, &body);
    send_request(system, REQUEST_CONNZ, SYS_PING_CONNZ, body.text);
    struct wait wait = wait_begin(WAIT_DISCOVERY_REPLY);
    while (account->key[0] == '\0' && wait_pause(&wait)) {
        enum discovery_request request;
        for (struct nats_event *reply; (reply = take_reply(system, &request)) != NULL;) {
            if (request == REQUEST_CONNZ && account->key[0] == '\0') {
                (void)account_read_connz(reply->bytes, reply->length, state->server_id,
                                         state->client_id, account);
            }
            free(reply);
        }
    }
}

/* The limits matter only while the account of farshore's buckets is still to be chosen. */
static void query_limits(struct discovery_ctx *ctx)
{
    struct discovery *found = ctx->found;
    size_t pending = 0;
    for (size_t i = 0; i < found->account_count; i++) {
        if (found->accounts[i].has_lock) {
            return;
        }
    }
    for (size_t i = 0; i < found->login_count; i++) {
        if (ctx->links[i] != NULL && (found->has_no_system_account || i != ctx->system)) {
            send_request(ctx->links[i], REQUEST_LIMITS, JS_ACCOUNT_INFO, NULL);
            pending++;
        }
    }
    for (struct wait wait = wait_begin(WAIT_DISCOVERY_REPLY); pending > 0 && wait_pause(&wait);) {
        for (size_t i = 0; i < found->login_count; i++) {
            enum discovery_request request;
            AUTO_FREE struct nats_event *reply =
                ctx->links[i] != NULL ? take_reply(ctx->links[i], &request) : NULL;
            if (reply != NULL && request == REQUEST_LIMITS) {
                discovery_take_limits(&found->logins[i], json_span(reply->bytes, reply->length));
                pending -= pending > 0 ? 1 : 0;
            }
        }
    }
}

/* ---- 3. servers ---- */

/* A server that has answered VARZ but not JSZ; NULL when there is none. */
static const struct discovery_server *find_pending_server(const struct discovery *found)
{
    for (size_t i = 0; i < found->server_count; i++) {
        if (!found->servers[i].has_jsz) {
            return &found->servers[i];
        }
    }
    return NULL;
}

static bool is_querying(const struct discovery_ctx *ctx, size_t index)
{
    return ctx->links[index] != NULL &&
           (ctx->found->is_by_domain ? ctx->found->logins[index].can_monitor
                                     : index == ctx->system);
}

/* Returns whether there was a reply to JSZ. */
static bool take_servers(struct discovery_ctx *ctx, size_t index)
{
    bool has_jsz = false;
    enum discovery_request request;
    for (struct nats_event *reply; (reply = take_reply(ctx->links[index], &request)) != NULL;) {
        if (request == REQUEST_VARZ) {
            config_ask_take_varz(ctx->found, reply->bytes, reply->length);
        } else if (request == REQUEST_JSZ) {
            config_ask_take_jsz(ctx->found, reply->bytes, reply->length);
            has_jsz = true;
        }
        free(reply);
    }
    return has_jsz;
}

static void query_servers(struct discovery_ctx *ctx)
{
    for (size_t i = 0; i < ctx->found->login_count; i++) {
        if (is_querying(ctx, i)) {
            send_request(ctx->links[i], REQUEST_VARZ, SYS_PING_VARZ, NULL);
            send_request(ctx->links[i], REQUEST_JSZ, SYS_PING_JSZ, ASK_JSZ_BODY);
        }
    }
    struct wait whole = wait_begin_for(WAIT_DISCOVERY_REPLY, JSZ_NS);
    struct wait silence = wait_begin_for(WAIT_DISCOVERY_REPLY, FIRST_REPLY_NS);
    while ((!config_ask_is_complete(ctx->found) ||
            (ctx->found->has_leaf_connections && wait_elapsed_ns(&whole) < EDGE_NS)) &&
           wait_pause(find_pending_server(ctx->found) != NULL ? &whole : &silence)) {
        for (size_t i = 0; i < ctx->found->login_count; i++) {
            if (is_querying(ctx, i) && take_servers(ctx, i)) {
                silence = wait_begin(WAIT_DISCOVERY_REPLY);
            }
        }
    }
}

static enum fs_status check_deployment(const struct discovery_ctx *ctx, struct err *err)
{
    const struct discovery *found = ctx->found;
    const char *system = found->logins[ctx->system].label;
    if (found->has_failed) {
        return err_no_memory(err);
    }

    const struct discovery_server *pending = find_pending_server(found);
    if (pending != NULL) {
        return err_set(err, ST_TIMEOUT,
                       "%s: a server of %s does not answer " SYS_PING_JSZ
                       ", so the roles are unknown. Check the user's permissions, or try again",
                       system, found->regions[pending->region].name);
    }
    return ST_OK;
}

/* In a super-cluster, the system user's replies must include the server of each login. */
static enum fs_status check_logins(const struct discovery_ctx *ctx, struct err *err)
{
    const struct discovery *found = ctx->found;
    const char *system = found->logins[ctx->system].label;
    for (size_t i = 0; i < found->login_count; i++) {
        if (found->logins[i].is_at_edge) {
            return err_set(err, ST_INVALID,
                           "%s reaches an edge leaf node, which is not a region. Give only "
                           "contexts of the regions' own clusters",
                           found->logins[i].label);
        }
    }
    if (discovery_find_server(found, ctx->states[ctx->system].server_id) == NULL) {
        const char *why = found->skipped[0] != '\0'
                              ? "a cluster's name must be at most 64 letters, digits, - _ and ."
                              : "the server has stopped answering; try again";
        return err_set(err, ST_NOT_FOUND, "%s: %s", system,
                       found->has_standalone_server
                           ? "the server is not in a cluster, and each region must be one"
                           : why);
    }
    for (size_t i = 0; i < found->login_count; i++) {
        if (discovery_find_server(found, ctx->states[i].server_id) == NULL) {
            return err_set(
                err, ST_INVALID,
                "%s and %s reach different deployments, or regions that are cut off from "
                "each other. Give contexts of one deployment",
                system, found->logins[i].label);
        }
    }
    return ST_OK;
}

/* ---- 2. and 3. without the system account ---- */

static void take_scanned(void *context, const char *, const char *text, size_t length)
{
    config_ask_take_jsz(context, text, length);
}

/* USER.INFO is all that an account learns about the server of a connection. */
static void identify_server(struct discovery *found, struct discovery_link *link)
{
    enum discovery_request request;
    AUTO_FREE struct nats_event *reply = NULL;
    struct wait wait = wait_begin(WAIT_DISCOVERY_REPLY);
    send_request(link, REQUEST_USER_INFO, SYS_USER_INFO, NULL);
    while (reply == NULL && wait_pause(&wait)) {
        reply = take_reply(link, &request);
    }
    if (reply != NULL) {
        config_ask_take_jsz(found, reply->bytes, reply->length);
    }
}

static enum fs_status scan_accounts(struct discovery_ctx *ctx, struct err *err)
{
    struct discovery *found = ctx->found;
    for (size_t i = 0; i < found->login_count; i++) {
        struct discovery_login *login = &found->logins[i];
        struct account_scan scan;
        struct err cause = {0};
        const struct account_scan_options options = {.client = ctx->links[i]->client,
                                                     .link = &ctx->links[i]->link,
                                                     .take_jsz = take_scanned,
                                                     .context = found};
        if (account_scan(&options, &scan, &cause) != ST_OK) {
            return err_set(err, cause.status, "%s: %s", login->label, cause.text);
        }
        text_copy(login->account.key, sizeof(login->account.key), scan.account.key);
        text_copy(login->account.name, sizeof(login->account.name), scan.account.name);
        found->silent_streams += scan.silent;
        identify_server(found, ctx->links[i]);
    }
    return check_deployment(ctx, err);
}

/* ---- 4. URLs ---- */

struct trial {
    struct discovery_link *links[DISCOVERY_URLS];
    struct nats_link_status states[DISCOVERY_URLS];
};

/* The lists are tried side by side, so that all silent addresses together cost one timeout. */
static void verify_urls(struct discovery_ctx *ctx, const struct discovery_urls *const *lists,
                        size_t count)
{
    struct discovery *found = ctx->found;
    AUTO_FREE struct trial *trials = calloc(count + 1, sizeof(*trials));
    if (trials == NULL) {
        found->has_failed = true;
        return;
    }
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < lists[i]->count; k++) {
            (void)open_link(&trials[i].links[k], &ctx->logins[ctx->system], lists[i], k, 1, NULL);
        }
    }
    for (size_t i = 0; i < count; i++) {
        await_links(trials[i].links, trials[i].states, lists[i]->count, 1);
        for (size_t k = 0; k < lists[i]->count; k++) {
            if (found->has_no_system_account && has_connected(&trials[i].states[k])) {
                identify_server(found, trials[i].links[k]);
            }
            const struct discovery_server *server =
                discovery_find_server(found, trials[i].states[k].server_id);
            if (server != NULL) {
                (void)discovery_add_url(&found->regions[server->region].urls, lists[i]->rows[k]);
            } else {
                log_write(LOG_LEVEL_INFO, "discovery", "%s is left out: %s", lists[i]->rows[k],
                          has_connected(&trials[i].states[k])
                              ? "its server is not in the deployment"
                          : trials[i].states[k].reason[0] != '\0' ? trials[i].states[k].reason
                                                                  : "timeout");
            }
        }
        close_links(trials[i].links, lists[i]->count);
    }
}

static bool is_listed(const struct discovery_urls *const *lists, size_t count,
                      const struct discovery_urls *urls)
{
    for (size_t i = 0; i < count; i++) {
        bool is_same = lists[i]->count == urls->count;
        for (size_t k = 0; k < urls->count && is_same; k++) {
            is_same = strcmp(lists[i]->rows[k], urls->rows[k]) == 0;
        }
        if (is_same) {
            return true;
        }
    }
    return false;
}

/*
 * The user's own URLs come first: servers often advertise addresses of a private network. Those are tried
 * for a region with fewer URLs than servers, where one server's restart could look like an outage.
 */
static enum fs_status find_urls(struct discovery_ctx *ctx, struct err *err)
{
    struct discovery *found = ctx->found;
    const struct discovery_urls *lists[DISCOVERY_LOGINS + CONFIG_MAX_REGIONS];
    size_t count = 0;
    for (size_t i = 0; i < found->login_count; i++) {
        const struct discovery_login *login = &found->logins[i];
        if (!login->is_rerouted && !is_listed(lists, count, &login->urls)) {
            lists[count++] = &login->urls;
        }
    }
    verify_urls(ctx, lists, count);
    count = 0;
    for (size_t i = 0; i < found->region_count; i++) {
        const struct discovery_region *region = &found->regions[i];
        if (region->urls.count == 0 || region->urls.count < region->servers) {
            discovery_keep_tls(&found->regions[i].advertised, &found->logins[ctx->system].urls);
            lists[count++] = &found->regions[i].advertised;
        }
    }
    verify_urls(ctx, lists, count);
    for (size_t i = 0; i < found->region_count; i++) {
        if (found->regions[i].urls.count > 0) {
            return found->has_failed ? err_no_memory(err) : ST_OK;
        }
    }
    return err_set(err, ST_TIMEOUT, "%s: the servers accept no second connection; try again",
                   found->logins[ctx->system].label);
}

/* Each region's own system login verifies the URLs of that region's logins. */
static enum fs_status find_domain_urls(struct discovery_ctx *ctx, struct err *err)
{
    struct discovery *found = ctx->found;
    for (const struct discovery_region *region = discovery_next_region(found, NULL); region != NULL;
         region = discovery_next_region(found, region)) {
        const struct discovery_urls *lists[DISCOVERY_LOGINS];
        size_t count = 0, jetstream = discovery_jetstream_of(found, region);
        const struct discovery_login *system = discovery_system_login(found, jetstream);
        if (region->servers == 0 && region->urls.count > 0) {
            continue;
        }
        if (system == NULL) {
            return err_set(err, ST_NOT_FOUND,
                           "no login with URLs of %s gets an answer from the system account there. "
                           "Add a --context for it, or try again",
                           region->name);
        }
        for (size_t i = 0; i < found->login_count; i++) {
            const struct discovery_login *login = &found->logins[i];
            if (login->jetstream == jetstream && !login->is_rerouted &&
                !is_listed(lists, count, &login->urls)) {
                lists[count++] = &login->urls;
            }
        }
        ctx->system = (size_t)(system - found->logins);
        verify_urls(ctx, lists, count);
        if (region->urls.count == 0) {
            return err_set(err, ST_TIMEOUT,
                           "%s: the servers accept no second connection; try again", system->label);
        }
    }
    return found->has_failed ? err_no_memory(err) : ST_OK;
}

static enum fs_status discover_domains(struct discovery_ctx *ctx, struct err *err)
{
    struct discovery *found = ctx->found;
    TRY(discovery_place_logins(found, err));
    if (ctx->unconnected.status != ST_OK && found->region_count == 1) {
        return err_set(err, ST_TIMEOUT, "%s", ctx->unconnected.text);
    }
    for (size_t i = 0; i < found->login_count; i++) {
        const struct discovery_login *login = &found->logins[i];
        for (size_t k = 0; k < found->login_count && ctx->links[i] != NULL; k++) {
            if (login->account.key[0] == '\0' && found->logins[k].can_monitor &&
                found->logins[k].jetstream == login->jetstream) {
                ctx->system = k;
                look_up_account(ctx, i);
            }
        }
    }
    discovery_assign_roles(found);
    enum fs_status status = discovery_choose_primary(found, err);
    discovery_assign_logins(found);
    TRY(status);
    return find_domain_urls(ctx, err);
}

/* The URLs come before the roles here: one of them may be all that is known of a region. */
static enum fs_status discover_accounts(struct discovery_ctx *ctx, struct err *err)
{
    struct discovery *found = ctx->found;
    TRY(scan_accounts(ctx, err));
    TRY(find_urls(ctx, err));
    for (size_t i = 0; i < found->region_count; i++) {
        found->regions[i].servers = 1; /* their sizes are unknown, and must not decide a role */
        found->regions[i].has_storage = true;
    }
    query_limits(ctx);
    discovery_assign_roles(found);
    discovery_assign_logins(found);
    return discovery_choose_primary(found, err);
}

static enum fs_status discover(struct discovery_ctx *ctx, struct err *err)
{
    struct discovery *found = ctx->found;
    TRY(fetch_logins(ctx, err));
    TRY(nats_lib_open(err));
    TRY(connect_all(ctx, err));
    if (found->has_no_system_account) {
        return discover_accounts(ctx, err);
    }
    TRY(identify_logins(ctx, err));
    query_servers(ctx);
    TRY(check_deployment(ctx, err));
    if (found->is_by_domain) {
        return discover_domains(ctx, err);
    }
    TRY(check_logins(ctx, err));
    for (size_t i = 0; i < found->login_count; i++) {
        if (found->logins[i].account.key[0] == '\0') {
            look_up_account(ctx, i);
        }
    }
    query_limits(ctx);
    discovery_assign_roles(found);
    discovery_assign_logins(found);
    ctx->system = found->order[0];
    TRY(discovery_choose_primary(found, err));
    return find_urls(ctx, err);
}

enum fs_status discovery_run(struct discovery *found, struct err *err)
{
    AUTO_FREE struct discovery_ctx *ctx = calloc(1, sizeof(*ctx));
    if (ctx == NULL) {
        return err_no_memory(err);
    }
    ctx->found = found;
    enum fs_status status = discover(ctx, err);
    close_links(ctx->links, found->login_count);
    for (size_t i = 0; i < found->login_count; i++) {
        login_forget(&ctx->logins[i]);
    }
    return status;
}
