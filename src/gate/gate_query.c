/*
 * gate_query.c - ask all servers for their streams, through whichever region can be reached.
 *
 * Rules: a login that cannot be fetched is tried again in each round, because at boot a secret store
 *        may start later than the gate.
 * See:   gate_query.h
 */
#include "gate_query.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/config.h"
#include "connect/login.h"
#include "farshore/base/clock.h"
#include "farshore/net/nats_lib.h"
#include "farshore/net/nats_queue.h"

#define CLOSE_MS 100
#define MAX_MSGS 4096
#define MAX_BYTES (256 * 1024 * 1024)

struct gate_link {
    struct nats_link nats;
    const struct config_region *region;
    bool is_queried; /* in this round */
};

struct gate_query {
    const struct config *config;
    struct nats_client *client;
    struct nats_queue *queue;
    struct gate_link links[CONFIG_MAX_REGIONS];
    unsigned round;
    bool has_login; /* one was fetched, or failed for a reason that may pass */
    char problem[ERR_TEXT_BYTES];
};

struct gate_query *gate_query_open(const struct config *config)
{
    const struct nats_client_options options = {
        .name = "farshore gate", .max_msgs = MAX_MSGS, .max_bytes = MAX_BYTES};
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
    nats_queue_watch_links(query->queue);
    return query;
}

void gate_query_close(struct gate_query *query)
{
    if (query != NULL) {
        nats_queue_close(query->queue);
        (void)nats_client_close(query->client, CLOSE_MS);
        free(query);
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
    struct login login = {.region = region, .cancel_fd = -1};
    login_resolve(&login, query->config->path);
    if (login.status == ST_OK) {
        const struct nats_endpoint endpoint = login_region(&login, &(struct nats_login_source){0});
        struct gate_link *link = &query->links[index];
        link->region = region;
        (void)nats_client_connect(query->client, &link->nats, &endpoint, link, &login.err);
    }
    query->has_login = query->has_login || login.status != ST_NOT_FOUND;
    note_problem(query, region, login.err.text);
    login_forget(&login);
}

/* The own region is a route too: gateways that ended at the stopped server take 1 s to reconnect. */
static void connect_regions(struct gate_query *query)
{
    const struct config_region *regions = query->config->regions.rows;
    for (size_t i = 0; i < query->config->regions.count; i++) {
        query->links[i].is_queried = false;
        if (query->links[i].nats.conn == NULL && config_region_has_urls(&regions[i])) {
            connect_region(query, i);
        }
    }
}

static void send_requests(struct gate_query *query)
{
    const struct nats_outgoing request = {.subject = GATE_SUBJECT, .body = GATE_BODY};
    const struct nats_request_options options = {
        .replies = NATS_REPLIES_MANY, .tag = &query->round, .tag_bytes = sizeof(query->round)};
    for (size_t i = 0; i < query->config->regions.count; i++) {
        struct gate_link *link = &query->links[i];
        if (!link->is_queried && atomic_load(&link->nats.is_up)) {
            link->is_queried =
                nats_queue_send(query->queue, &link->nats, &request, &options) == ST_OK;
        }
    }
}

static void take_event(struct gate_query *query, const struct nats_event *event,
                       struct gate_replies *replies)
{
    const struct config_region *region = ((const struct gate_link *)event->link->context)->region;
    bool is_other = strcmp(region->name, replies->region) != 0;
    if (event->kind == NATS_EVENT_STATE && is_other) {
        struct nats_link_status status;
        nats_link_status(event->link, &status);
        note_problem(query, region, status.reason);
    } else if (event->kind == NATS_EVENT_ERROR) {
        note_problem(query, region, event->error->text);
    } else if (event->kind == NATS_EVENT_REPLY && event->status == NATS_STATUS_NO_RESPONDERS) {
        note_problem(query, region, "the view login is not in the system account");
    } else if (event->kind == NATS_EVENT_REPLY &&
               memcmp(event->request.tag, &query->round, sizeof(query->round)) == 0) {
        gate_replies_take(replies, event->bytes, event->length);
    }
}

void gate_query_round(struct gate_query *query, int64_t until_ns, struct gate_replies *replies)
{
    query->round++;
    connect_regions(query);
    while (query->has_login && !gate_replies_are_complete(replies, false)) {
        struct nats_event *event = NULL;
        send_requests(query);
        enum fs_status status = nats_queue_next(query->queue, until_ns, &event);
        if (status != ST_OK) {
            (void)clock_sleep_ns(status == ST_TIMEOUT ? 0 : until_ns - clock_mono_ns());
            break;
        }
        take_event(query, event, replies);
        free(event);
    }
    gate_replies_settle(replies);
}

bool gate_query_lacks_login(const struct gate_query *query)
{
    return !query->has_login;
}

const char *gate_query_problem(const struct gate_query *query)
{
    return query->problem;
}
