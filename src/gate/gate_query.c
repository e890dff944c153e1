/*
 * gate_query.c - ask the servers for their streams or for a sign of life, through whichever region can
 * be reached.
 *
 * How:   a request leaves a region through the gateways of the server that the connection ends on, and
 *        that one machine may have lost its network. So contact is also sought from the other regions'
 *        side, and through scouts: temporary connections to the other servers of the own region.
 * Rules: a login that cannot be fetched is tried again, because at boot a secret store may start later
 *        than the gate.
 * See:   gate_query.h
 */
#include "gate_query.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/wait.h"
#include "farshore/config/config.h"
#include "farshore/connect/login.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/wide.h"
#include "farshore/net/nats_expiry.h"
#include "farshore/net/nats_lib.h"
#include "farshore/net/nats_queue.h"

#define CLOSE_MS 100
#define MAX_MSGS 4096
#define MAX_BYTES (256 * 1024 * 1024)
#define SCOUTS 5 /* as many as a large region has servers */
#define PING_ALL_BODY "{\"js-enabled-only\":true}"
#define FIRST_SCOUTS_NS (2 * NS_PER_S)

/* Where a connection really ends. A name such as nats.nats.svc leads to the local region everywhere. */
enum link_end {
    END_UNKNOWN,
    END_OWN_REGION,
    END_ELSEWHERE,
};

struct gate_link {
    struct nats_link nats;
    struct login_renewal renewal;
    const struct config_region *region;
    bool is_scout;
    bool is_queried;              /* in this round */
    char problem[ERR_TEXT_BYTES]; /* of its login or its requests; "" once a server has replied */
    /* When the last ping was sent that the own region answered, and that another one did. */
    int64_t own_ns, other_ns;
    enum link_end end; /* as the connected server itself has reported */
    bool is_required;  /* by gate_query_require() */
};

/* Connections that are closed together. */
struct gate_pool {
    struct nats_client *client;
    struct nats_queue *queue;
    int cancel_fd; /* ends their secret commands */
    size_t count;
    struct gate_link links[];
};

struct gate_query {
    const struct config *config;
    const char *region;
    const char *server;        /* NULL in a gate, which sends no pings */
    struct gate_pool *regions; /* a link for each */
    unsigned round;
    int64_t round_limit_ns;
    bool has_login; /* one was fetched, or failed for a reason that may pass */
    bool requires_other_region;
    struct gate_contact contact;
    int64_t direct_ns; /* as contact.relayed_ns, but only through the own region's usual link */
    char witness
        [JSZ_NAME_BYTES]; /* the server of another region that was the first to reply there */

    struct gate_pool *scouts; /* NULL while that link has contact */
    struct login own_login;   /* for them: fetching it again could block beyond the lease */
    size_t next_url;
    int64_t scouts_ns, scouts_life_ns; /* when they were opened, and for how long */
};

static void close_pool(struct gate_pool *pool)
{
    if (pool != NULL) {
        system_event_raise(pool->cancel_fd);
        nats_queue_close(pool->queue);
        (void)nats_client_close(pool->client, CLOSE_MS);
        file_close(pool->cancel_fd);
        free(pool);
    }
}

/* NULL without memory. */
static struct gate_pool *open_pool(size_t count)
{
    const struct nats_client_options options = {
        .name = "farshore gate", .max_msgs = MAX_MSGS, .max_bytes = MAX_BYTES, .is_eager = true};
    struct gate_pool *pool = calloc(1, sizeof(*pool) + count * sizeof(pool->links[0]));
    if (pool == NULL) {
        return NULL;
    }
    pool->cancel_fd = system_event_open();
    if (nats_client_open(&pool->client, &options, NULL) == ST_OK) {
        pool->queue = nats_queue_open(pool->client);
    }
    if (pool->queue == NULL) {
        close_pool(pool);
        return NULL;
    }
    pool->count = count;
    nats_queue_watch_links(pool->queue);
    return pool;
}

struct gate_query *gate_query_open(const struct config *config, const char *region)
{
    struct gate_query *query = calloc(1, sizeof(*query));
    if (query != NULL && nats_lib_open(NULL) == ST_OK) {
        query->regions = open_pool(config->regions.count);
    }
    if (query == NULL || query->regions == NULL) {
        free(query);
        return NULL;
    }
    query->config = config;
    query->region = region;
    return query;
}

void gate_query_close(struct gate_query *query)
{
    if (query != NULL) {
        close_pool(query->scouts);
        close_pool(query->regions);
        login_forget(&query->own_login);
        free(query);
    }
}

static bool is_for_own_region(const struct gate_query *query, const struct gate_link *link)
{
    return strcmp(link->region->name, query->region) == 0;
}

/* url: the only one to use; NULL for all of the login's. */
static void connect_link(const struct gate_query *query, struct gate_pool *pool,
                         struct gate_link *link, struct login *login, const char *const *url)
{
    const struct nats_login_source source =
        login_renewal_begin(&link->renewal, link->region, query->config->path, pool->cancel_fd);
    struct nats_endpoint endpoint = login_region(login, &source);
    if (url != NULL) {
        endpoint.urls = url;
        endpoint.url_count = 1;
    }
    (void)nats_client_connect(pool->client, &link->nats, &endpoint, link, &login->err);
}

/* A file may appear later, but a variable cannot. */
static bool is_unset_variable(const struct config_secret *secret)
{
    const char *value = secret->source == SECRET_ENV ? getenv(secret->text) : NULL;
    return secret->source == SECRET_ENV && (value == NULL || value[0] == '\0');
}

static bool is_command(const struct config_secret *secret)
{
    return secret->source == SECRET_COMMAND;
}

static bool has_secret(const struct config_login *login,
                       bool (*matches)(const struct config_secret *secret))
{
    const struct config_secret secrets[] = {login->user, login->password, login->token, login->nkey,
                                            login->creds};
    for (size_t i = 0; i < ARRAY_COUNT(secrets); i++) {
        if (matches(&secrets[i])) {
            return true;
        }
    }
    return false;
}

static void connect_region(struct gate_query *query, size_t index)
{
    const struct config_region *region =
        (const struct config_region *)query->config->regions.rows + index;
    struct gate_link *link = &query->regions->links[index];
    link->region = region;
    struct login other = {0};
    struct login *login = is_for_own_region(query, link) ? &query->own_login : &other;
    login_forget(login);
    *login = (struct login){.region = region, .cancel_fd = -1};
    login_resolve(login, query->config->path);
    if (login->status == ST_OK) {
        connect_link(query, query->regions, link, login, NULL);
    }
    query->has_login = query->has_login || !has_secret(&region->nats.view, is_unset_variable);
    text_copy(link->problem, sizeof(link->problem), login->err.text);
    login_forget(&other);
}

/* The own region is a route too: gateways that ended at the stopped server take 1 s to reconnect. */
void gate_query_connect(struct gate_query *query)
{
    const struct config_region *regions = query->config->regions.rows;
    for (size_t i = 0; i < query->config->regions.count; i++) {
        if (query->regions->links[i].nats.conn == NULL && config_region_has_urls(&regions[i])) {
            connect_region(query, i);
        }
    }
}

/* ---- scouts ---- */

static void open_scouts(struct gate_query *query, size_t count)
{
    struct login *login = &query->own_login;
    query->scouts = login->status == ST_OK && login->url_count > 0 ? open_pool(count) : NULL;
    for (size_t i = 0; query->scouts != NULL && i < count; i++) {
        struct gate_link *link = &query->scouts->links[i];
        link->region = login->region;
        link->is_scout = link->is_queried = true;
        connect_link(query, query->scouts, link, login,
                     &login->urls[query->next_url++ % login->url_count]);
    }
}

/* Behind a load balancer, all scouts may end on the same servers, so those without success are replaced. */
void gate_query_scout(struct gate_query *query, bool is_allowed)
{
    const struct gate_contact *contact = &query->contact;
    int64_t now_ns = clock_mono_ns();
    bool is_needless = !is_allowed || now_ns - query->direct_ns < GATE_CALM_NS;
    bool is_due = contact->alone_ns > contact->relayed_ns &&
                  now_ns - contact->relayed_ns >= GATE_CALM_NS &&
                  now_ns - query->scouts_ns >= query->scouts_life_ns;
    if (is_needless || is_due) {
        close_pool(query->scouts);
        query->scouts = NULL;
    }
    if (is_needless) {
        query->scouts_life_ns = 0;
    } else if (is_due) {
        open_scouts(query, SCOUTS);
        /* A long outage replaces them ever more rarely. */
        int64_t last_ns = query->scouts_ns > contact->relayed_ns ? query->scouts_life_ns : 0;
        query->scouts_life_ns = last_ns > 0 ? last_ns + last_ns / 2 : FIRST_SCOUTS_NS;
        query->scouts_ns = now_ns;
    }
}

void gate_query_try_own_urls(struct gate_query *query)
{
    bool is_connected = false;
    for (size_t i = 0; i < query->regions->count; i++) {
        const struct gate_link *link = &query->regions->links[i];
        if (link->region != NULL && is_for_own_region(query, link)) {
            is_connected = atomic_load(&link->nats.is_up);
        }
    }
    if (is_connected) {
        close_pool(query->scouts);
        query->scouts = NULL;
    } else if (query->scouts == NULL) {
        size_t url_count = query->own_login.url_count;
        open_scouts(query, url_count < SCOUTS ? url_count : SCOUTS);
    }
}

bool gate_query_is_refused_by_own_region(const struct gate_query *query)
{
    const struct nats_login *login = &query->own_login.login;
    size_t refusals = 0;
    for (size_t i = 0; query->scouts != NULL && i < query->scouts->count; i++) {
        struct nats_link_status status;
        nats_link_status(&query->scouts->links[i].nats, &status);
        refusals += status.is_refused ? 1 : 0;
    }
    if (refusals == 0 || 2 * refusals < query->scouts->count) {
        return false;
    }
    /* A login with a missing or damaged file is refused before any server has seen it. */
    return nats_login_check_keys(login, 0, NULL, NULL) == ST_OK &&
           nats_login_check_tls(login, 0, NULL) == ST_OK;
}

/* ---- pings ---- */

/* A link asks all servers until its own one has replied, and until a problem is over. */
static void ping_pool(struct gate_pool *pool, const char *body, bool is_narrow)
{
    const unsigned no_round = 0;
    for (size_t i = 0; pool != NULL && i < pool->count; i++) {
        struct gate_link *link = &pool->links[i];
        bool asks_all = !is_narrow || link->end == END_UNKNOWN || link->problem[0] != '\0';
        const struct nats_outgoing ping = {.subject = SYS_PING_HEALTHZ,
                                           .body = asks_all ? PING_ALL_BODY : body};
        const struct nats_request_options options = {.replies = asks_all ? NATS_REPLIES_MANY
                                                                         : NATS_REPLIES_ONE,
                                                     .timeout_ns = GATE_PING_NS,
                                                     .tag = &no_round,
                                                     .tag_bytes = sizeof(no_round)};
        if (atomic_load(&link->nats.is_up) && (asks_all || link->end == END_OWN_REGION)) {
            (void)nats_queue_send(pool->queue, &link->nats, &ping, &options);
        }
    }
}

void gate_query_ping(struct gate_query *query, const char *server, bool is_calm)
{
    bool is_narrow = is_calm && clock_mono_ns() - query->direct_ns < GATE_CALM_NS;
    TEXT_BUF(body);
    struct json_out json = json_out_object(&body);
    json_bool(&json, "js-enabled-only", true); /* the server then checks no stream */
    json_text(&json, "server_name", query->witness);
    json_bool(&json, "exact_match", true);
    json_close(&json, '}');
    query->server = server;
    if (!body.has_failed) {
        ping_pool(query->regions, body.text, is_narrow);
        ping_pool(query->scouts, body.text, is_narrow);
    }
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

/*
 * When the last ping was sent that crossed the region's border on this link, in both directions.
 * Unless the link is known to end in the own region, both sides must have replied.
 */
static int64_t crossed_ns(const struct gate_link *link)
{
    return link->end == END_OWN_REGION || link->other_ns < link->own_ns ? link->other_ns
                                                                        : link->own_ns;
}

/* Returns true if it is from another region, or shows contact with one. */
static bool take_pong(struct gate_query *query, const struct nats_event *event,
                      struct gate_link *link)
{
    struct gate_contact *contact = &query->contact;
    struct jsz_reply reply;
    int64_t sent_ns = event->request.sent_ns;
    if (!jsz_decode_reply(json_span(event->bytes, event->length), &reply)) {
        return false;
    }
    bool is_other = is_other_region(query, reply.server.cluster);
    bool is_own = strcmp(reply.server.cluster, query->region) == 0;
    struct nats_link_status status;
    nats_link_status(&link->nats, &status);
    if (strcmp(reply.server.id, status.server_id) == 0) {
        link->end = is_own ? END_OWN_REGION : END_ELSEWHERE;
    }
    bool is_inside = link->end == END_OWN_REGION;
    contact->replied_ns =
        is_other ? wide_later(contact->replied_ns, event->mono_ns) : contact->replied_ns;
    link->other_ns = is_other ? wide_later(link->other_ns, sent_ns) : link->other_ns;
    link->own_ns = is_own ? wide_later(link->own_ns, sent_ns) : link->own_ns;
    if (is_inside && !link->is_scout && is_other && sent_ns > query->direct_ns) {
        query->direct_ns = sent_ns;
        text_copy(query->witness, sizeof(query->witness), reply.server.name);
    }
    int64_t proof_ns = crossed_ns(link);
    if (proof_ns > contact->relayed_ns) {
        contact->since_ns =
            proof_ns - contact->relayed_ns > GATE_PING_NS ? proof_ns : contact->since_ns;
        contact->relayed_ns = proof_ns;
        return true;
    }
    if (is_inside && is_own && sent_ns > contact->own_ns &&
        text_equal(reply.server.name, query->server)) {
        if (contact->alone_ns <= contact->relayed_ns || sent_ns - contact->own_ns > GATE_PING_NS) {
            contact->alone_ns = sent_ns;
            contact->noticed_ns = event->mono_ns;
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
    struct gate_link *best = NULL;
    query->round++;
    query->round_limit_ns = limit_ns;
    for (size_t i = 0; i < query->regions->count; i++) {
        query->regions->links[i].is_queried = false;
    }
    /* The replies are large, so only one scout asks: the one with the latest contact. */
    for (size_t i = 0; query->scouts != NULL && i < query->scouts->count; i++) {
        struct gate_link *link = &query->scouts->links[i];
        best = link->other_ns > (best != NULL ? best->other_ns : 0) ? link : best;
        link->is_queried = true;
    }
    if (best != NULL) {
        best->is_queried = false;
    }
}

static void send_requests(const struct gate_query *query, struct gate_pool *pool)
{
    const struct nats_outgoing request = {.subject = GATE_SUBJECT, .body = GATE_BODY};
    const struct nats_request_options options = {.replies = NATS_REPLIES_MANY,
                                                 .timeout_ns = query->round_limit_ns,
                                                 .tag = &query->round,
                                                 .tag_bytes = sizeof(query->round)};
    for (size_t i = 0; pool != NULL && i < pool->count; i++) {
        struct gate_link *link = &pool->links[i];
        if (!link->is_queried && atomic_load(&link->nats.is_up)) {
            link->is_queried =
                nats_queue_send(pool->queue, &link->nats, &request, &options) == ST_OK;
        }
    }
}

/* Returns true if another region has answered a ping. */
static bool take_event(struct gate_query *query, const struct nats_event *event,
                       struct gate_replies *replies)
{
    struct gate_link *link = event->link->context;
    unsigned round = 0;
    memcpy(&round, event->request.tag, sizeof(round));
    const char *problem =
        event->kind == NATS_EVENT_ERROR ? event->error->text
        : event->kind == NATS_EVENT_REPLY && event->status == NATS_STATUS_NO_RESPONDERS
            ? "no server responds to the view login; use farshore-gate and its account from "
              "`farshore setup users`"
            : NULL;
    if (event->kind == NATS_EVENT_STATE) {
        link->end = END_UNKNOWN;
    } else if (problem != NULL) {
        text_copy(link->problem, sizeof(link->problem), problem);
    } else if (event->kind == NATS_EVENT_REPLY) {
        link->problem[0] = '\0';
        if (round == 0) {
            return take_pong(query, event, link);
        }
        if (round == query->round && replies != NULL) {
            gate_replies_take(replies, event->bytes, event->length);
        }
    }
    return false;
}

static void drain_pool(struct gate_query *query, struct gate_pool *pool,
                       struct gate_replies *replies)
{
    struct nats_event *event = NULL;
    while (pool != NULL && nats_queue_next(pool->queue, 0, &event) == ST_OK) {
        (void)take_event(query, event, replies);
        free(event);
    }
}

void gate_query_wait(struct gate_query *query, int64_t until_ns, struct gate_replies *replies)
{
    bool has_pong = false;
    struct nats_event *event = NULL;
    while (!has_pong && (replies == NULL || !gate_replies_are_complete(replies, false))) {
        if (replies != NULL) {
            send_requests(query, query->regions);
            send_requests(query, query->scouts);
        }
        enum fs_status status = nats_queue_next(query->regions->queue, until_ns, &event);
        if (status != ST_OK) {
            wait_sleep(status == ST_TIMEOUT ? 0 : until_ns - clock_mono_ns());
            break;
        }
        has_pong = take_event(query, event, replies);
        free(event);
    }
    drain_pool(query, query->scouts, replies);
}

/* ---- problems ---- */

bool gate_query_lacks_login(const struct gate_query *query)
{
    return !query->has_login;
}

/* False, with out unchanged, if the link works or its region has no URLs. */
static bool explain_link(const struct gate_query *query, const struct gate_link *link,
                         char out[ERR_TEXT_BYTES])
{
    struct nats_link_status status;
    if (link->region == NULL) {
        return false;
    }
    nats_link_status(&link->nats, &status);
    bool is_own = is_for_own_region(query, link);
    const char *why = status.reason[0] != '\0'   ? status.reason
                      : link->problem[0] != '\0' ? link->problem
                      : status.state != CONN_UP  ? "it is not connected yet"
                      : link->end == END_UNKNOWN && query->server != NULL
                          ? "the connected server has not replied yet"
                      : link->end == END_OWN_REGION && !is_own
                          ? "its URL leads to this server's own region"
                      : link->end == END_ELSEWHERE && is_own ? "its URL leads to another cluster"
                                                             : NULL;
    if (why != NULL) {
        (void)snprintf(out, ERR_TEXT_BYTES, "cannot query %.80s: %.400s", link->region->name, why);
    }
    return why != NULL;
}

void gate_query_explain(const struct gate_query *query, char out[ERR_TEXT_BYTES])
{
    out[0] = '\0';
    for (size_t i = 0; i < query->regions->count; i++) {
        const struct gate_link *link = &query->regions->links[i];
        if (explain_link(query, link, out) && !is_for_own_region(query, link)) {
            return;
        }
    }
}

bool gate_query_leaves_region(const struct gate_query *query)
{
    for (size_t i = 0; i < query->regions->count; i++) {
        if (query->regions->links[i].end == END_ELSEWHERE) {
            return true;
        }
    }
    return false;
}

/* ---- a changed configuration ---- */

void gate_query_require(struct gate_query *trial, const struct gate_query *old)
{
    char ignored[ERR_TEXT_BYTES];
    trial->requires_other_region |= gate_query_leaves_region(old);
    for (size_t i = 0; i < old->regions->count; i++) {
        const struct gate_link *before = &old->regions->links[i];
        bool works = before->region != NULL && !explain_link(old, before, ignored);
        for (size_t k = 0; works && k < trial->regions->count; k++) {
            struct gate_link *link = &trial->regions->links[k];
            link->is_required |=
                link->region != NULL && text_equal(link->region->name, before->region->name);
        }
    }
}

void gate_query_require_only(struct gate_query *trial, const struct gate_query *old)
{
    trial->requires_other_region = false;
    for (size_t i = 0; i < trial->regions->count; i++) {
        trial->regions->links[i].is_required = false;
    }
    gate_query_require(trial, old);
}

bool gate_query_runs_commands(const struct gate_query *query)
{
    const struct config_region *regions = query->config->regions.rows;
    for (size_t i = 0; i < query->config->regions.count; i++) {
        if (has_secret(&regions[i].nats.view, is_command)) {
            return true;
        }
    }
    return false;
}

bool gate_query_take_over(struct gate_query *trial, const struct gate_query *old,
                          char why[ERR_TEXT_BYTES])
{
    drain_pool(trial, trial->regions, NULL);
    gate_query_ping(trial, old->server, true);
    for (size_t i = 0; i < trial->regions->count; i++) {
        const struct gate_link *link = &trial->regions->links[i];
        if (link->is_required && explain_link(trial, link, why)) {
            return false;
        }
    }
    if (trial->requires_other_region && !gate_query_leaves_region(trial)) {
        gate_query_explain(trial, why);
        return false;
    }
    trial->contact = old->contact;
    gate_query_begin(trial, old->round_limit_ns);
    return true;
}

struct login_validity gate_query_validity(const struct gate_query *query)
{
    struct nats_login files = query->own_login.login;
    files.creds = NULL; /* a command may print newer ones by now */
    return nats_login_validity(&files);
}
