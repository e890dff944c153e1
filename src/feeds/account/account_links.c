/*
 * account_links.c - the account feed's connections: their accounts, clusters and health.
 *
 * Only the server of a connection responds to USER.INFO. The response names the account and the
 * server's cluster, and is a sign of life of a region that has no streams.
 */
#include <stdio.h>
#include <string.h>

#include "account_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/formats/js_api.h"

#define ENDPOINT_NS (250 * NS_PER_MS) /* between two EVT_SERVERs of one route, at least */
#define IDENTITY_NS (2 * NS_PER_S)    /* for the first response to USER.INFO */

void account_put(const struct account_feed *feed, const struct event *event)
{
    feed->sink.put(feed->sink.context, event);
}

int account_take_region(struct account_feed *feed, const char *name)
{
    for (int i = 0; i < feed->region_count; i++) {
        if (strcmp(feed->regions[i].name, name) == 0) {
            return i;
        }
    }
    if (feed->region_count == ACCOUNT_REGIONS) {
        return NO_INDEX;
    }
    struct account_region *region = &feed->regions[feed->region_count];
    text_copy(region->name, sizeof(region->name), name);
    (void)snprintf(region->endpoint, sizeof(region->endpoint), "%.255s" ACCOUNT_API_SUFFIX, name);
    region->pace_ns = feed->interval_ns;
    return feed->region_count++;
}

void account_report_endpoint(struct account_feed *feed, int region, const struct account_link *via,
                             int64_t rtt_ns)
{
    struct account_region *row = &feed->regions[region];
    int64_t *last_ns = &row->checks[via->region].endpoint_ns;
    int64_t now_ns = clock_mono_ns();
    if (now_ns - *last_ns < ENDPOINT_NS && now_ns - *last_ns < feed->interval_ns / 2) {
        return;
    }
    *last_ns = now_ns;
    account_put(feed, &(struct event){.type = EVT_SERVER,
                                      .u.server = {.server = row->endpoint,
                                                   .cluster = row->name,
                                                   .version = decode_text_or_null(row->version),
                                                   .via = feed->regions[via->region].name,
                                                   .kind = ASK_STREAMS,
                                                   .rtt_ns = rtt_ns,
                                                   .has_jetstream = true}});
}

/* ---- choosing a connection ---- */

static bool is_in_other_cluster(const struct account_feed *feed, const struct account_link *link)
{
    return link->account != NO_INDEX && link->server.cluster[0] != '\0' &&
           strcmp(link->server.cluster, feed->regions[link->region].name) != 0;
}

bool account_link_works(const struct account_feed *feed, const struct account_link *link)
{
    return link->account != NO_INDEX &&
           clock_mono_ns() - link->response_ns <= feed->interval_ns * 3 / 2 + ENDPOINT_NS;
}

struct account_link *account_own_link(const struct account_feed *feed, int account, int region)
{
    for (size_t i = 0; i < feed->link_count; i++) {
        struct account_link *link = &feed->links[i];
        if (link->region == region && (account == NO_INDEX || link->account == account) &&
            account_link_works(feed, link) && !is_in_other_cluster(feed, link)) {
            return link;
        }
    }
    return NULL;
}

struct account_link *account_next_link(const struct account_feed *feed, int account,
                                       const struct account_link *after)
{
    size_t first = after != NULL ? (size_t)(after - feed->links) + 1 : 0;
    for (size_t i = 0; i < feed->link_count; i++) {
        struct account_link *link = &feed->links[(first + i) % feed->link_count];
        if (link->account == account && account_link_works(feed, link)) {
            return link;
        }
    }
    return NULL;
}

bool account_send(struct account_link *link, const char *subject, const char *body,
                  struct account_tag tag)
{
    static_assert(sizeof(tag) <= NATS_TAG_BYTES, "the tag fits into a request");
    const struct nats_request_options options = {.tag = &tag, .tag_bytes = sizeof(tag)};
    return nats_request_send(&link->nats, &(struct nats_outgoing){.subject = subject, .body = body},
                             &options, NULL) == ST_OK;
}

/* ---- the state of a connection ---- */

/* A connection that reached its region, and now reaches another cluster, counts as lost. */
static void report_link(const struct account_feed *feed, const struct account_link *link)
{
    char text[2 * JSZ_NAME_BYTES + 64];
    const char *region = feed->regions[link->region].name;
    struct evt_conn conn = {.region = region,
                            .state = link->status.state,
                            .reason = decode_text_or_null(link->status.reason)};
    if (link->position != 0) {
        return;
    }
    if (is_in_other_cluster(feed, link)) {
        (void)snprintf(text, sizeof(text), "its URL connects to cluster %s, not to %s",
                       link->server.cluster, region);
        conn.state = link->was_home ? CONN_LOST : conn.state;
        conn.reason = text;
    } else if (link->is_unanswered) {
        conn.reason = SYS_USER_INFO " gets no response: it needs nats-server 2.10, and permission";
    }
    conn.url = conn.state == CONN_UP ? link->status.url : NULL;
    conn.server = conn.state == CONN_UP && link->account != NO_INDEX ? link->server.name : NULL;
    account_put(feed, &(struct event){.type = EVT_CONN, .u.conn = conn});
}

static void ping(struct account_link *link)
{
    if (link->status.state == CONN_UP) {
        (void)account_send(link, SYS_USER_INFO, NULL, (struct account_tag){.kind = REQUEST_USER});
    }
}

/* After a reconnect an auth callout may put the same login into another account. */
void account_on_state(void *context, struct nats_link *link, const struct nats_link_status *status)
{
    struct account_link *own = link->context;
    own->status = *status;
    own->account = NO_INDEX;
    own->connected_ns = clock_mono_ns();
    own->denied[0] = '\0';
    own->is_unanswered = false;
    report_link(context, own);
    ping(own);
}

void account_on_error(void *context, struct nats_link *link, const struct nats_error *error)
{
    const struct account_feed *feed = context;
    struct account_link *own = link->context;
    if (error->kind == NATS_FAULT_SLOW) {
        account_put(feed, &(struct event){
                              .type = EVT_DROP,
                              .u.drop = {.where = "account API queue", .count = error->dropped}});
    } else if (own->denied[0] == '\0') {
        text_copy(own->denied, sizeof(own->denied), error->denied_subject);
    }
}

void account_ping_links(struct account_feed *feed)
{
    for (size_t i = 0; i < feed->link_count; i++) {
        struct account_link *link = &feed->links[i];
        if (link->status.state == CONN_UP && link->account == NO_INDEX && !link->is_unanswered &&
            clock_mono_ns() - link->connected_ns >= IDENTITY_NS) {
            link->is_unanswered = true;
            report_link(feed, link);
        }
        ping(link);
    }
}

static int take_account(struct account_feed *feed, const struct jsz_account *id)
{
    for (int i = 0; i < feed->account_count; i++) {
        if (strcmp(feed->accounts[i].id.key, id->key) == 0) {
            return i;
        }
    }
    if ((size_t)feed->account_count == feed->link_count) {
        return NO_INDEX;
    }
    feed->accounts[feed->account_count].id = *id;
    return feed->account_count++;
}

bool account_take_user(struct account_feed *feed, const struct account_reply *reply)
{
    struct account_link *link = reply->link;
    struct jsz_account id;
    if (link->status.state != CONN_UP || reply->sent_ns < link->connected_ns ||
        !decode_user_info(json_span(reply->bytes, reply->length), &link->server, &id)) {
        return false;
    }
    bool is_first = link->account == NO_INDEX;
    link->account = take_account(feed, &id);
    link->response_ns = reply->sent_ns + reply->rtt_ns;
    link->is_unanswered = false;
    if (link->account == NO_INDEX) {
        return false;
    }
    link->was_home = link->was_home || !is_in_other_cluster(feed, link);
    if (is_first) {
        report_link(feed, link);
    }
    if (!is_in_other_cluster(feed, link)) {
        struct account_region *region = &feed->regions[link->region];
        text_copy(region->version, sizeof(region->version), link->server.version);
        account_report_endpoint(feed, link->region, link, reply->rtt_ns);
    }
    return is_first;
}
