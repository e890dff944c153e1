/*
 * gate_query.c - ask the servers for their streams or for a sign of life, through whichever region can
 * be reached.
 *
 * Rules: a login that cannot be fetched is tried again, because at boot a secret store may start later
 *        than the gate.
 * See:   gate_query.h
 */
#include "gate_query.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/config.h"
#include "connect/login.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/json_out.h"
#include "farshore/net/nats_lib.h"
#include "farshore/net/nats_queue.h"

#define CLOSE_MS 100
#define MAX_MSGS 4096
#define MAX_BYTES (256 * 1024 * 1024)
#define PING_SUBJECT "$SYS.REQ.SERVER.PING.HEALTHZ"
#define PING_NS (2 * NS_PER_S) /* a later reply does not count */

struct gate_link {
    struct nats_link nats;
    struct login_renewal renewal;
    const struct config_region *region;
    bool is_queried;              /* in this round */
    char problem[ERR_TEXT_BYTES]; /* of its login or its requests; "" once a server has replied */
};

struct gate_query {
    const struct config *config;
    const char *region, *server;
    struct nats_client *client;
    struct nats_queue *queue;
    struct gate_link links[CONFIG_MAX_REGIONS];
    unsigned round;
    int64_t round_limit_ns;
    bool has_login; /* one was fetched, or failed for a reason that may pass */
    char problem[ERR_TEXT_BYTES];
    struct gate_contact contact;
    char witness[JSZ_NAME_BYTES]; /* the server of another region that was the first to reply */
};

struct gate_query *gate_query_open(const struct config *config, const char *region)
{
    const struct nats_client_options options = {
        .name = "farshore gate", .max_msgs = MAX_MSGS, .max_bytes = MAX_BYTES, .is_eager = true};
    struct gate_query *query = calloc(1, sizeof(*query));
    if (query != NULL && nats_lib_open(NULL) == ST_OK &&
        nats_client_open(&query->client, &options, NULL) == ST_OK) {
        query->queue = nats_queue_open(query->client);
    }
    if (query == NULL || query->queue == NULL) {
        gate_query_close(query);
        return NULL;
    }
    query->config = config;
    query->region = region;
    nats_queue_watch_links(query->queue);
    return query;
}

void gate_query_close(struct gate_query *query)
{
    if (query == NULL) {
        return;
    }
    nats_queue_close(query->queue);
    /* An abandoned connection may still fetch its login. */
    static struct gate_query *volatile abandoned;
    if (nats_client_close(query->client, CLOSE_MS) == ST_OK) {
        free(query);
    } else {
        abandoned = query;
        (void)abandoned;
    }
}

static void note_problem(struct gate_query *query, const struct config_region *region,
                         const char *text)
{
    if (text[0] != '\0') {
        (void)snprintf(query->problem, sizeof(query->problem), "%.100s: %.400s", region->name,
                       text);
    }
}

static void connect_region(struct gate_query *query, size_t index)
{
    const struct config_region *region =
        (const struct config_region *)query->config->regions.rows + index;
    struct gate_link *link = &query->links[index];
    struct login login = {.region = region, .cancel_fd = -1};
    link->region = region;
    login_resolve(&login, query->config->path);
    if (login.status == ST_OK) {
        const struct nats_login_source source =
            login_renewal_begin(&link->renewal, region, query->config->path, -1);
        const struct nats_endpoint endpoint = login_region(&login, &source);
        (void)nats_client_connect(query->client, &link->nats, &endpoint, link, &login.err);
    }
    query->has_login = query->has_login || login.status != ST_NOT_FOUND;
    text_copy(link->problem, sizeof(link->problem), login.err.text);
    note_problem(query, region, login.err.text);
    login_forget(&login);
}

/* The own region is a route too: gateways that ended at the stopped server take 1 s to reconnect. */
void gate_query_connect(struct gate_query *query)
{
    const struct config_region *regions = query->config->regions.rows;
    for (size_t i = 0; i < query->config->regions.count; i++) {
        if (query->links[i].nats.conn == NULL && config_region_has_urls(&regions[i])) {
            connect_region(query, i);
        }
    }
}

/* ---- pings ---- */

void gate_query_ping(struct gate_query *query, const char *server, bool is_calm)
{
    const unsigned no_round = 0;
    const struct nats_request_options options = {.replies =
                                                     is_calm ? NATS_REPLIES_ONE : NATS_REPLIES_MANY,
                                                 .timeout_ns = PING_NS,
                                                 .tag = &no_round,
                                                 .tag_bytes = sizeof(no_round)};
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    struct json_out json = json_out_object(&body);
    json_bool(&json, "js-enabled-only", true); /* the server then checks no stream */
    json_text_if_any(&json, "server_name", is_calm ? query->witness : NULL);
    json_bool(&json, "exact_match", true);
    json_close(&json, '}');
    query->server = server;
    for (size_t i = 0; i < query->config->regions.count && !body.has_failed; i++) {
        struct gate_link *link = &query->links[i];
        if (atomic_load(&link->nats.is_up) &&
            (!is_calm || strcmp(link->region->name, query->region) == 0)) {
            (void)nats_queue_send(
                query->queue, &link->nats,
                &(struct nats_outgoing){.subject = PING_SUBJECT, .body = body.text}, &options);
        }
    }
    strbuf_destroy(&body);
}

/* A leaf node that shares the system account is no region. */
static bool is_other_region(const struct gate_query *query, const char *cluster)
{
    const struct config_region *regions = query->config->regions.rows;
    bool is_known = false;
    for (size_t i = 0; i < query->config->regions.count; i++) {
        is_known = is_known || strcmp(regions[i].name, cluster) == 0;
    }
    return is_known && strcmp(cluster, query->region) != 0;
}

/* Returns true if it is from another region. */
static bool take_pong(struct gate_query *query, const struct nats_event *event, bool is_relayed)
{
    struct gate_contact *contact = &query->contact;
    struct jsz_reply reply;
    int64_t sent_ns = event->request.sent_ns;
    if (!jsz_decode_reply(json_span(event->bytes, event->length), &reply)) {
        return false;
    }
    bool is_other = is_other_region(query, reply.server.cluster);
    contact->replied_ns = is_other ? event->mono_ns : contact->replied_ns;
    if (is_relayed && is_other && sent_ns > contact->relayed_ns) {
        contact->since_ns = sent_ns - contact->relayed_ns > PING_NS ? sent_ns : contact->since_ns;
        contact->relayed_ns = sent_ns;
        text_copy(query->witness, sizeof(query->witness), reply.server.name);
    } else if (is_relayed && sent_ns > contact->own_ns &&
               text_equal(reply.server.name, query->server) &&
               strcmp(reply.server.cluster, query->region) == 0) {
        if (contact->alone_ns <= contact->relayed_ns || sent_ns - contact->own_ns > PING_NS) {
            contact->alone_ns = sent_ns;
        }
        contact->own_ns = sent_ns;
    }
    return is_other;
}

const struct gate_contact *gate_query_contact(const struct gate_query *query)
{
    return &query->contact;
}

/* ---- rounds ---- */

void gate_query_begin(struct gate_query *query, int64_t limit_ns)
{
    query->round++;
    query->round_limit_ns = limit_ns;
    for (size_t i = 0; i < query->config->regions.count; i++) {
        query->links[i].is_queried = false;
    }
}

static void send_requests(struct gate_query *query)
{
    const struct nats_outgoing request = {.subject = GATE_SUBJECT, .body = GATE_BODY};
    const struct nats_request_options options = {.replies = NATS_REPLIES_MANY,
                                                 .timeout_ns = query->round_limit_ns,
                                                 .tag = &query->round,
                                                 .tag_bytes = sizeof(query->round)};
    for (size_t i = 0; i < query->config->regions.count; i++) {
        struct gate_link *link = &query->links[i];
        if (!link->is_queried && atomic_load(&link->nats.is_up)) {
            link->is_queried =
                nats_queue_send(query->queue, &link->nats, &request, &options) == ST_OK;
        }
    }
}

/* Returns true if another region has answered a ping. */
static bool take_event(struct gate_query *query, const struct nats_event *event,
                       struct gate_replies *replies)
{
    struct gate_link *link = event->link->context;
    bool is_own = strcmp(link->region->name, query->region) == 0;
    unsigned round = 0;
    memcpy(&round, event->request.tag, sizeof(round));
    const char *problem =
        event->kind == NATS_EVENT_ERROR ? event->error->text
        : event->kind == NATS_EVENT_REPLY && event->status == NATS_STATUS_NO_RESPONDERS
            ? "the view login is not in the system account"
            : NULL;
    if (event->kind == NATS_EVENT_STATE && !is_own) {
        struct nats_link_status status;
        nats_link_status(event->link, &status);
        note_problem(query, link->region, status.reason);
    } else if (problem != NULL) {
        text_copy(link->problem, sizeof(link->problem), problem);
        note_problem(query, link->region, problem);
    } else if (event->kind == NATS_EVENT_REPLY) {
        link->problem[0] = '\0';
        if (round == 0) {
            return take_pong(query, event, is_own);
        }
        if (round == query->round && replies != NULL) {
            gate_replies_take(replies, event->bytes, event->length);
        }
    }
    return false;
}

void gate_query_wait(struct gate_query *query, int64_t until_ns, struct gate_replies *replies)
{
    bool has_pong = false;
    while (!has_pong && (replies == NULL || !gate_replies_are_complete(replies, false))) {
        struct nats_event *event = NULL;
        if (replies != NULL) {
            send_requests(query);
        }
        enum fs_status status = nats_queue_next(query->queue, until_ns, &event);
        if (status != ST_OK) {
            (void)clock_sleep_ns(status == ST_TIMEOUT ? 0 : until_ns - clock_mono_ns());
            break;
        }
        has_pong = take_event(query, event, replies);
        free(event);
    }
}

/* ---- problems ---- */

bool gate_query_lacks_login(const struct gate_query *query)
{
    return !query->has_login;
}

const char *gate_query_problem(const struct gate_query *query)
{
    return query->problem;
}

void gate_query_explain(const struct gate_query *query, char *out, size_t out_bytes)
{
    char text[2 * ERR_TEXT_BYTES] = "";
    for (size_t i = 0; i < query->config->regions.count && text[0] == '\0'; i++) {
        const struct gate_link *link = &query->links[i];
        struct nats_link_status status;
        if (link->region == NULL || (atomic_load(&link->nats.is_up) && link->problem[0] == '\0')) {
            continue;
        }
        nats_link_status(&link->nats, &status);
        (void)snprintf(text, sizeof(text), "cannot query %.100s: %s", link->region->name,
                       status.reason[0] != '\0'   ? status.reason
                       : link->problem[0] != '\0' ? link->problem
                                                  : "it is not connected yet");
    }
    (void)text_clean(out, out_bytes, text, strlen(text));
}
