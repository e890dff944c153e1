/*
 * api.c - blocking requests to the NATS servers, and their connections.
 *
 * Why:   blocking calls let a run be written as a plain list of steps.
 * How:   one link for each login. Each request has its own queue, so any number of threads may
 *        send.
 * Rules: a request that was never sent, or was denied, changed nothing; any other missing reply is
 *        UNKNOWN. A "no meta leader" error is only one server's view, so the real leader gets one
 *        more second to reply. Once none has, a plan's next reads wait only for a prompt leader:
 *        two equal regions have no leader before their failover, and each read would delay it.
 * See:   include/farshore/actions/api.h; api_judge.c
 */
#include "farshore/actions/api.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "api_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/write_probe_header.h"

#define MAX_MSGS 16384
#define MAX_BYTES (256 * 1024 * 1024)
#define IDENTITY_HISTORY 1024 /* recent account lookups whose replies are still accepted */
#define CLOSE_MS 500
#define POLL_NS (60 * NS_PER_MS)      /* between is_seen() polls while no reply has come */
#define FIRST_POLL_NS (4 * NS_PER_MS) /* if no reply is expected; doubles up to POLL_NS */
#define LEADER_REPLY_NS NS_PER_S      /* wait for the leader's reply after JS_ERR_NO_META_LEADER */
#define PROMPT_LEADER_NS                                                                           \
    (100 * NS_PER_MS)                 /* the same, beyond two round trips, if none is expected */
#define LEADERLESS_NS (10 * NS_PER_S) /* for so long after a full wait, none is expected */

/* ---- connections ---- */

static void on_state(void *context, struct nats_link *nats, const struct nats_link_status *status)
{
    struct api_pool *pool = context;
    struct api_link *link = nats->context;
    LOCK_SCOPE(&pool->mutex);
    link->status = *status;
    link->is_up = status->state == CONN_UP;
    link->is_inbox_denied = link->is_inbox_denied && link->is_up;
    link->identity = (struct api_identity){0};
    link->round_trip_ns = 0;
    pthread_cond_broadcast(&pool->changed);
}

static void on_error(void *context, struct nats_link *nats, const struct nats_error *error)
{
    struct api_pool *pool = context;
    struct api_link *link = nats->context;
    LOCK_SCOPE(&pool->mutex);
    if (strcmp(error->denied_subject, SYS_USER_INFO) == 0) {
        link->identity.is_denied = true;
        link->identity.due_ns = 0;
    }
    /* Replies come to INBOX.*; only snapshots and fetched messages come to INBOX itself. */
    if (error->is_inbox_denied && strstr(error->text, ".*\"") != NULL) {
        link->is_inbox_denied = true;
    }
    pthread_cond_broadcast(&pool->changed);
}

static enum fs_status add_link(struct api_pool *pool, const struct api_login *login,
                               struct err *err)
{
    const struct nats_endpoint endpoint = {.urls = login->urls,
                                           .url_count = login->url_count,
                                           .login = login->login,
                                           .source = login->source,
                                           .inbox_prefix = login->inbox_prefix};
    struct api_link *link = &pool->links[pool->link_count];
    link->use = login->use;
    link->is_hub = login->is_hub;
    text_copy(link->region, sizeof(link->region), login->region);
    text_copy(link->status.reason, sizeof(link->status.reason), login->failure);
    for (size_t i = 0; i < pool->link_count; i++) {
        bool is_alike =
            pool->links[i].use == link->use && text_equal(pool->links[i].region, link->region);
        link->position += is_alike ? 1 : 0;
    }
    pool->link_count++;
    if (login->use == API_USE_APP && !api_keep_login(link, login)) {
        return err_set(err, ST_NO_MEMORY, "API client: out of memory");
    }
    return login->failure == NULL
               ? nats_client_connect(pool->client, &link->nats, &endpoint, link, err)
               : ST_OK;
}

static enum fs_status open_links(struct api_pool *pool, const struct api_options *options,
                                 struct err *err)
{
    const struct nats_client_options client = {
        .name = pool->name,
        .inbox_token = OPERATOR_INBOX_TOKEN,
        .max_msgs = MAX_MSGS,
        .max_bytes = MAX_BYTES,
        /* A server sending a snapshot ignores wildcard interest, and would wait 2 s. */
        .takes_deliveries = true,
        .handler = {.on_reply = api_on_identity_reply, .on_state = on_state, .on_error = on_error},
        .context = pool,
        .history = IDENTITY_HISTORY};
    TRY(nats_client_open(&pool->client, &client, err));
    for (size_t i = 0; i < options->login_count; i++) {
        TRY(add_link(pool, &options->logins[i], err));
    }
    return ST_OK;
}

enum fs_status api_open(struct api **out, const struct api_options *options, struct err *err)
{
    char name[API_NAME_BYTES];
    (void)snprintf(name, sizeof(name), "farshore/%.64s/%.64s",
                   options->operator_ != NULL ? options->operator_ : "-", options->run);
    return api_open_named(out, name, options, err);
}

enum fs_status api_open_named(struct api **out, const char *name, const struct api_options *options,
                              struct err *err)
{
    struct api_pool *pool =
        calloc(1, sizeof(*pool) + options->login_count * sizeof(struct api_link));
    if (pool == NULL) {
        return err_set(err, ST_NO_MEMORY, "API client: out of memory");
    }
    pthread_mutex_init(&pool->mutex, NULL);
    (void)system_condition_init(&pool->changed);
    text_copy(pool->name, sizeof(pool->name), name);
    pool->opened_ns = clock_mono_ns();
    pool->strategy = options->strategy;
    pool->first.pool = pool;
    pool->nowhere = (struct api){.pool = pool, .key = "\n"}; /* no cleaned key has a control byte */
    enum fs_status status = open_links(pool, options, err);
    if (status != ST_OK) {
        api_close(&pool->first);
        return status;
    }
    *out = &pool->first;
    return ST_OK;
}

const struct strategy *api_strategy(const struct api *api)
{
    return api != NULL && api->pool->strategy != NULL ? api->pool->strategy
                                                      : &strategy_names_not_kept;
}

static void close_pool(struct api_pool *pool)
{
    (void)nats_client_close(pool->client, CLOSE_MS);
    while (pool->first.next != NULL) {
        AUTO_FREE struct api *handle = pool->first.next;
        pool->first.next = handle->next;
    }
    for (size_t i = 0; i < pool->link_count; i++) {
        api_forget_login(&pool->links[i]);
    }
    free(pool->streams.rows);
    pthread_cond_destroy(&pool->changed);
    pthread_mutex_destroy(&pool->mutex);
    free(pool);
}

void api_close(struct api *api)
{
    if (api == NULL) {
        return;
    }
    if (api->pool->heartbeats != NULL) {
        close_pool(api->pool->heartbeats->pool);
    }
    close_pool(api->pool);
}

/* ---- one request ---- */

void api_reply_end(struct api_reply *reply)
{
    if (reply->body.alloc != NULL) {
        strbuf_destroy(&reply->body);
    }
    *reply = (struct api_reply){0};
}

/* Call it with the mutex held. Returns false at the deadline. */
bool api_wait_until(struct api_pool *pool, int64_t until_ns)
{
    const struct timespec until = {(time_t)(until_ns / NS_PER_S), (long)(until_ns % NS_PER_S)};
    return pthread_cond_timedwait(&pool->changed, &pool->mutex, &until) != ETIMEDOUT;
}

/* A request that has been handed to its link. */
struct pending_request {
    struct api *api;
    const struct api_request *request;
    struct api_link *link;
    struct nats_queue *queue;
    struct api_reply *reply;
    int64_t trip_ns; /* the link's round trip before this request */
    int64_t sent_ns, replied_ns, until_ns;
    bool expects_no_leader;
    size_t replies;
};

static void set_unsent(struct api_reply *reply, const char *why, const char *detail)
{
    reply->outcome = OUTCOME_REFUSED;
    reply->is_unsent = true;
    (void)snprintf(reply->text, sizeof(reply->text), "nothing was sent: %s%.250s", why, detail);
}

/* Of several replies, a success wins over any error. Returns true if no more are awaited. */
static bool take_reply(struct pending_request *pending, const struct nats_event *event)
{
    struct api_reply *reply = pending->reply;
    bool is_gathered = pending->request->is_gathered;
    bool is_better = pending->replies == 0 || reply->outcome != OUTCOME_OK;
    if (is_better && event->status == NATS_STATUS_NO_RESPONDERS) {
        (void)snprintf(reply->text, sizeof(reply->text), "no responders for %.200s",
                       pending->request->subject);
    } else if (is_better) {
        api_parse_reply(reply, event->bytes, event->length);
    }
    if (is_better && event->status >= 400) {
        reply->outcome = OUTCOME_REFUSED;
        reply->status = event->status;
    }
    reply->stored_seq = event->stored_seq;
    if (!is_gathered) { /* after JS_ERR_NO_META_LEADER, wait briefly for another reply */
        int64_t others_ns =
            event->mono_ns + (pending->expects_no_leader ? PROMPT_LEADER_NS + 2 * pending->trip_ns
                                                         : LEADER_REPLY_NS);
        pending->until_ns = others_ns < pending->until_ns ? others_ns : pending->until_ns;
        strbuf_reset(&reply->body);
    }
    strbuf_put_bytes(&reply->body, event->bytes, event->length);
    if (is_gathered) {
        strbuf_put_char(&reply->body, '\n');
    }
    pending->replied_ns = pending->replies++ == 0 ? event->mono_ns : pending->replied_ns;
    return is_gathered ? pending->replies == pending->request->reply_count
                       : reply->code != JS_ERR_NO_META_LEADER;
}

/* True when the event decides the outcome. */
static bool take_event(struct pending_request *pending, const struct nats_event *event)
{
    struct api_reply *reply = pending->reply;
    switch (event->kind) {
    case NATS_EVENT_REPLY:
        return !api_is_of_deleted(pending->api, pending->request,
                                  json_span(event->bytes, event->length)) &&
               take_reply(pending, event);
    case NATS_EVENT_SENT:
        reply->outcome = OUTCOME_OK;
        return true;
    case NATS_EVENT_UNSENT:
        set_unsent(reply, "not connected to ", pending->link->region);
        return true;
    case NATS_EVENT_DENIED:
        reply->outcome = OUTCOME_REFUSED;
        reply->is_unsent = reply->is_denied = true;
        (void)snprintf(reply->text, sizeof(reply->text),
                       "permission denied: operator.%s in %s may not publish to %.300s",
                       pending->request->is_system ? "sys" : "app", pending->link->region,
                       pending->request->subject);
        return true;
    case NATS_EVENT_LOST:
        (void)snprintf(reply->text, sizeof(reply->text),
                       "the connection to %s was lost before a response arrived",
                       pending->link->region);
        return true;
    case NATS_EVENT_TIMEOUT:
        pending->until_ns = 0;
        break;
    case NATS_EVENT_STATE:
    case NATS_EVENT_ERROR:
        break;
    }
    return false;
}

/* Wait until an event decides the outcome, the time is over, or a read shows the change. */
static enum fs_status await_outcome(struct pending_request *pending, int64_t wait_ns)
{
    const struct api_request *request = pending->request;
    struct api_reply *reply = pending->reply;
    bool is_seen = false;
    int64_t pause_ns = request->expects_silence ? FIRST_POLL_NS : POLL_NS;
    /* A poll keeps the thread for a round trip, so none is sent while the reply is still due. */
    int64_t due_ns = request->expects_silence ? 0 : 2 * pending->trip_ns + request->reply_due_ns;
    enum fs_status status = ST_OK;
    reply->outcome = OUTCOME_UNKNOWN;
    while (status != ST_IO) {
        struct nats_event *event = NULL;
        int64_t poll_ns =
            request->is_seen != NULL ? clock_mono_ns() + due_ns + pause_ns : INT64_MAX;
        int64_t until_ns = poll_ns < pending->until_ns ? poll_ns : pending->until_ns;
        /* If is_seen() succeeded, still prefer a reply that arrived in the meantime. */
        status = nats_queue_next(pending->queue, is_seen ? 0 : until_ns, &event);
        if (status == ST_OK) {
            bool is_decided = take_event(pending, event);
            free(event);
            if (is_decided) {
                return ST_OK;
            }
        } else if (is_seen || request->is_seen == NULL || clock_mono_ns() >= pending->until_ns) {
            break;
        } else {
            is_seen = request->is_seen(request->context);
            due_ns = 0;
            pause_ns = 2 * pause_ns < POLL_NS ? 2 * pause_ns : POLL_NS;
        }
    }
    if (is_seen) {
        reply->outcome = OUTCOME_UNKNOWN;
        reply->is_confirmed = true;
        reply->code = 0;
        text_copy(reply->text, sizeof(reply->text),
                  "no response, but the change was confirmed by a read");
    } else if (pending->replies == 0) {
        (void)snprintf(reply->text, sizeof(reply->text), "no response within %.1f s",
                       (double)wait_ns / (double)NS_PER_S);
    }
    return status == ST_IO ? ST_NO_MEMORY : ST_OK;
}

/* False: nothing was sent, and the reply says why. */
static bool send_request(struct api *api, struct pending_request *pending, int64_t wait_ns)
{
    const struct api_request *request = pending->request;
    const struct nats_outgoing message = {.subject = request->subject,
                                          .body = request->body,
                                          .headers = request->headers,
                                          .header_count = request->header_count};
    struct nats_request_options options = {.replies = request->is_unanswered ? NATS_REPLIES_NONE
                                                                             : NATS_REPLIES_MANY};
    enum fs_status status = ST_REFUSED;
    /* Hold the mutex until the request is queued, so that a reconnect cannot change its account. */
    LOCK_SCOPE(&api->pool->mutex);
    struct api_link *link =
        api_await_link(api, request->region, request->is_system, clock_mono_ns() + wait_ns);
    if (link == NULL || !api_is_ready(api, link) || link->is_inbox_denied) {
        char why[ERR_TEXT_BYTES];
        api_why_unready(api, link, request->is_system, why, sizeof(why));
        set_unsent(pending->reply, "", why);
        pending->reply->is_denied = link != NULL && link->is_inbox_denied;
    } else if (request->is_traced && !link->identity.account.server_traces) {
        set_unsent(pending->reply, "a message trace needs nats-server 2.11 in ", link->region);
        pending->reply->is_denied = true;
    } else {
        pending->link = link;
        pending->trip_ns = api_shortest_trip_ns(api->pool, link->region);
        options.timeout_ns = wait_ns + pending->trip_ns;
        pending->sent_ns = clock_mono_ns();
        pending->until_ns = pending->sent_ns + options.timeout_ns;
        if (api->is_of_step) {
            api->pool->leaderless_until_ns = 0; /* the step may be the rescue */
        }
        pending->expects_no_leader =
            api_is_reading(request->subject) && pending->sent_ns < api->pool->leaderless_until_ns;
        status = nats_queue_send(pending->queue, &link->nats, &message, &options);
        if (status == ST_INVALID) {
            set_unsent(pending->reply, "the request is too long", "");
        } else if (status != ST_OK) {
            set_unsent(pending->reply, "not connected to ", link->region);
        }
    }
    return status == ST_OK;
}

static void note_reply(struct api *api, const struct pending_request *pending)
{
    struct api_link *link = pending->link;
    int64_t took_ns = pending->replied_ns - pending->sent_ns;
    LOCK_SCOPE(&api->pool->mutex);
    link->is_unanswered = false;
    if (pending->reply->code == JS_ERR_NO_META_LEADER && !pending->expects_no_leader) {
        api->pool->leaderless_until_ns = pending->replied_ns + LEADERLESS_NS;
    }
    if (took_ns > 0 && (link->round_trip_ns == 0 || took_ns < link->round_trip_ns)) {
        link->round_trip_ns = took_ns;
    }
    if (api->is_of_step && pending->reply->outcome == OUTCOME_OK) {
        api_load_note(&api->pool->load, pending->request->subject, took_ns - link->round_trip_ns,
                      pending->replied_ns);
    }
}

void api_expect_no_leader(struct api *api)
{
    LOCK_SCOPE(&api->pool->mutex);
    api->pool->leaderless_until_ns = clock_mono_ns() + LEADERLESS_NS;
}

/* Slow servers get more time, unless the request waits out its time in any case. */
static int64_t timeout_of(const struct api *api, const struct api_request *request)
{
    int64_t wait_ns = request->wait_ns > 0 ? request->wait_ns : API_WAIT_NS;
    bool is_waited_out = request->is_gathered && request->reply_count == 0;
    return api->is_of_step && !is_waited_out ? api_stretch(api, wait_ns) : wait_ns;
}

enum fs_status api_send(struct api *api, const struct api_request *request, struct api_reply *reply,
                        struct err *err)
{
    int64_t begin_ns = clock_mono_ns();
    api = request->is_heartbeat ? api_for_heartbeat(api, request->region) : api;
    struct pending_request pending = {.api = api,
                                      .request = request,
                                      .queue = nats_queue_open(api->pool->client),
                                      .reply = reply};
    enum fs_status status = ST_OK;
    struct err undeclared = {0};
    const struct api_moment sent = api_begin_request(api);
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    if (api_check_subject(api, request->subject, &undeclared) != ST_OK) {
        set_unsent(reply, "", undeclared.text);
        reply->is_denied = true;
    } else if (pending.queue == NULL) {
        set_unsent(reply, "out of memory", "");
    } else if (send_request(api, &pending, timeout_of(api, request))) {
        status = await_outcome(&pending, pending.until_ns - pending.sent_ns);
    }
    if (pending.replies > 0) {
        note_reply(api, &pending);
    }
    nats_queue_close(pending.queue);
    api_end_request(api, request, reply, sent);
    api_note_stream(api, request, reply);
    api_note_denial(api, reply->is_denied ? reply->text : NULL);
    reply->took_ns = clock_mono_ns() - begin_ns;
    return status != ST_OK || reply->body.has_failed
               ? err_set(err, ST_NO_MEMORY, "out of memory for a response")
               : ST_OK;
}

enum fs_status api_read(struct api *api, const struct api_request *request, struct api_reply *reply,
                        struct err *err)
{
    if (!api_is_reading(request->subject)) {
        return err_set(err, ST_INVALID, "%s is not a read-only request", request->subject);
    }
    return (request->is_shared ? api_send_shared : api_send)(api, request, reply, err);
}

static enum fs_status send_probe(struct api *api, const char *region, const char *subject,
                                 bool is_traced, struct api_reply *reply, struct err *err)
{
    static const struct nats_header headers[] = WRITE_PROBE_TRACE_HEADERS;
    const struct api_request request = {.region = region,
                                        .subject = subject,
                                        .headers = headers,
                                        .header_count = is_traced ? ARRAY_COUNT(headers) : 1,
                                        .is_traced = is_traced};
    if (js_subject_is_of_servers(subject) || strpbrk(subject, "*> ") != NULL) {
        return err_set(err, ST_INVALID, "%s is not a valid subject for a write probe", subject);
    }
    TRY(api_send(api, &request, reply, err));
    if (reply->outcome == OUTCOME_REFUSED && write_probe_is_rejection(reply->code)) {
        reply->outcome = OUTCOME_OK;
    }
    return ST_OK;
}

enum fs_status api_probe(struct api *api, const char *region, const char *subject,
                         struct api_reply *reply, struct err *err)
{
    return send_probe(api, region, subject, false, reply, err);
}

enum fs_status api_trace(struct api *api, const char *region, const char *subject,
                         struct api_reply *reply, struct err *err)
{
    return send_probe(api, region, subject, true, reply, err);
}

static enum fs_status repeat_probe(struct api *api, const char *region, const char *subject,
                                   bool is_traced, struct wait *wait, struct api_reply *reply,
                                   struct err *err)
{
    enum fs_status status = ST_OK;
    do {
        status = send_probe(api, region, subject, is_traced, reply, err);
    } while (status == ST_OK && reply->outcome != OUTCOME_OK && !reply->is_denied &&
             wait_retry(wait));
    return status;
}

enum fs_status api_await_subject(struct api *api, const char *region, const char *subject,
                                 struct api_reply *reply, struct err *err)
{
    struct wait wait = wait_begin(WAIT_SUBJECT);
    TRY(repeat_probe(api, region, subject, true, &wait, reply, err));
    /* Without a trace only a publish proves the route. The caller is about to publish there too. */
    if (reply->outcome != OUTCOME_OK) {
        TRY(repeat_probe(api, region, subject, false, &wait, reply, err));
    }
    return reply->outcome == OUTCOME_OK
               ? ST_OK
               : err_set(err, reply->is_denied ? ST_REFUSED : ST_TIMEOUT,
                         "cannot publish to %.200s: %.250s", subject, reply->text);
}
