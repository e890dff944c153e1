/*
 * api.c - requests to the servers that wait for their answer, and the one way to change anything.
 *
 * Why:   a run is a list of steps, and reads best as one; nats_conn.h never waits.
 * How:   one connection a login. A call stands in a list while its thread waits on the condition; its
 *        number is the last token of the reply's subject. A connection that breaks ends the waiting
 *        of all that left by it: their outcome is unknown.
 * Rules: a message that never left changed nothing; every other silence is UNKNOWN. A server that knows
 *        no meta leader says so by itself: the leader may be there, and has a moment to answer.
 * See:   include/farshore/actions/api.h; api_judge.c
 */
#include "farshore/actions/api.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "api_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

#define MAX_MSGS 16384
#define MAX_BYTES (256 * 1024 * 1024)
#define CLOSE_MS 500
#define LOOK_NS (60 * NS_PER_MS) /* between two looks at what a request without an answer did */
#define OTHERS_NS NS_PER_S       /* for the leader's answer behind it */
#define NEVER_STORED "999999999999999999" /* as the last sequence: none has it (ARCHITECTURE.md) */

enum call_state {
    CALL_WAITS,
    CALL_LEFT, /* the message did; that is all that an unanswered one waits for */
    CALL_UNSENT,
    CALL_LOST, /* the connection broke while it waited */
    CALL_ANSWERED,
};

struct call {
    struct call *next;
    uint64_t id;
    struct api_link *link;
    const struct api_request *request;
    enum call_state state;
    int64_t until_ns; /* it waits no longer */
    struct api_reply *reply;
};

/* ---- callbacks, on foreign threads ---- */

uint64_t api_number_of(const char *subject)
{
    const char *dot = strrchr(subject, '.');
    uint64_t id = 0;
    return dot != NULL && number_parse_u64(dot + 1, strlen(dot + 1), &id) ? id : 0;
}

static struct call *find_call(struct api_pool *pool, const char *subject)
{
    uint64_t id = api_number_of(subject);
    for (struct call *call = pool->calls; call != NULL; call = call->next) {
        if (call->id == id) {
            return call;
        }
    }
    return NULL;
}

static void on_state(void *context, const struct nats_conn_report *report)
{
    struct api_link *link = context;
    struct api_pool *pool = link->pool;
    pthread_mutex_lock(&pool->mutex);
    link->is_up = report->state == CONN_UP;
    link->max_payload = link->is_up ? report->max_payload : link->max_payload;
    text_copy(link->reason, sizeof(link->reason), report->reason);
    link->identity = (struct api_identity){.client_id = report->client_id};
    text_copy(link->identity.server_id, sizeof(link->identity.server_id), report->server_id);
    if (!link->is_up) {
        bulk_on_loss(pool, link);
    }
    for (struct call *call = pool->calls; !link->is_up && call != NULL; call = call->next) {
        if (call->link == link && (call->state == CALL_WAITS || call->state == CALL_LEFT)) {
            call->state = CALL_LOST;
        }
    }
    pthread_cond_broadcast(&pool->changed);
    pthread_mutex_unlock(&pool->mutex);
}

static bool is_over(const struct call *call)
{
    switch (call->state) {
    case CALL_WAITS:
        return false;
    case CALL_LEFT:
        return call->request->is_unanswered;
    case CALL_ANSWERED:
        return !call->request->is_gathered && call->reply->code != API_LEADERLESS;
    case CALL_UNSENT:
    case CALL_LOST:
        return true;
    }
    return true;
}

/* Of several answers the best counts: one server that did it is enough. */
static void take_answer(struct call *call, const struct nats_message *message)
{
    struct api_reply *reply = call->reply;
    bool is_better = call->state != CALL_ANSWERED || reply->outcome != OUTCOME_OK;
    if (is_better && message->status == NATS_STATUS_NOBODY) {
        reply->outcome = OUTCOME_REFUSED;
        reply->status = message->status;
        (void)snprintf(reply->text, sizeof(reply->text), "nobody there answers to %.200s",
                       call->request->subject);
    } else if (is_better) {
        api_judge(reply, message->data, message->length);
        if (message->status >= 400) {
            reply->outcome = OUTCOME_REFUSED;
            reply->status = message->status;
        }
    }
    reply->stored_seq = message->stored_seq;
    if (!call->request->is_gathered) {
        int64_t others_ns =
            clock_mono_ns() + OTHERS_NS; /* only a API_LEADERLESS one is not the last */
        call->until_ns = others_ns < call->until_ns ? others_ns : call->until_ns;
        strbuf_reset(&reply->body);
    }
    strbuf_put_bytes(&reply->body, message->data, message->length);
    if (call->request->is_gathered) {
        strbuf_put_char(&reply->body, '\n');
    }
    call->state = CALL_ANSWERED;
}

static void on_message(void *context, size_t subscription, const struct nats_message *message)
{
    struct api_pool *pool = ((struct api_link *)context)->pool;
    pthread_mutex_lock(&pool->mutex);
    struct call *call = subscription == 0 ? find_call(pool, message->subject) : NULL;
    if (call != NULL && !is_over(call)) {
        take_answer(call, message);
        pthread_cond_broadcast(&pool->changed);
    } else if (call == NULL && (bulk_on_message(context, subscription > 0, message) ||
                                api_identify_on_message(context, message))) {
        pthread_cond_broadcast(&pool->changed);
    }
    pthread_mutex_unlock(&pool->mutex);
}

static void set_state(struct api_link *link, const char *reply, enum call_state state)
{
    struct api_pool *pool = link->pool;
    pthread_mutex_lock(&pool->mutex);
    struct call *call = find_call(pool, reply);
    if (call != NULL && call->state == CALL_WAITS) {
        call->state = state;
        pthread_cond_broadcast(&pool->changed);
    }
    pthread_mutex_unlock(&pool->mutex);
}

static void on_sent(void *context, const char *reply)
{
    set_state(context, reply, CALL_LEFT);
}

static void on_unsent(void *context, const char *reply)
{
    set_state(context, reply, CALL_UNSENT);
}

static void on_trouble(void *context, enum nats_trouble kind, const char *text, int64_t count)
{
    struct api_link *link = context;
    (void)count;
    pthread_mutex_lock(&link->pool->mutex);
    if (kind == NATS_TROUBLE_PERMISSION) {
        if (strstr(text, ACCOUNT_USER_INFO) != NULL) {
            link->identity.is_denied = true;
            link->identity.due_ns = 0;
            pthread_cond_broadcast(&link->pool->changed);
        } else {
            text_copy(link->reason, sizeof(link->reason), text);
        }
    }
    pthread_mutex_unlock(&link->pool->mutex);
}

/* ---- connections ---- */

static enum fs_status open_link(struct api_link *link, const struct api_options *options,
                                const struct api_login *login, struct err *err)
{
    char name[192];
    char subject[INBOX_BYTES + 2];
    uint64_t random = 0;
    if (getrandom(&random, sizeof(random), 0) != (ssize_t)sizeof(random)) {
        return err_set_errno(err, ST_IO, errno, "random numbers");
    }
    (void)snprintf(link->inbox, sizeof(link->inbox), "%.48s.farshore.%016" PRIx64,
                   login->inbox_prefix != NULL ? login->inbox_prefix : "_INBOX", random);
    (void)snprintf(subject, sizeof(subject), "%s.*", link->inbox);
    (void)snprintf(name, sizeof(name), "farshore/%.64s/%.64s",
                   options->operator_ != NULL ? options->operator_ : "-", options->run);
    /* A server that sends a snapshot sees no interest in the first: it would wait for 2 s. */
    const struct nats_subscription subscriptions[] = {{subject, MAX_MSGS, MAX_BYTES},
                                                      {link->inbox, MAX_MSGS, MAX_BYTES}};
    const struct nats_conn_options wanted = {.name = name,
                                             .urls = login->urls,
                                             .url_count = login->url_count,
                                             .login = login->login,
                                             .source = login->source,
                                             .subscriptions = subscriptions,
                                             .subscription_count = 2,
                                             .handler = {.context = link,
                                                         .on_state = on_state,
                                                         .on_message = on_message,
                                                         .on_trouble = on_trouble,
                                                         .on_sent = on_sent,
                                                         .on_unsent = on_unsent}};
    return nats_conn_open(&link->conn, &wanted, err);
}

static enum fs_status add_link(struct api_pool *pool, const struct api_options *options,
                               const struct api_login *login, struct err *err)
{
    struct api_link *link = &pool->links[pool->link_count];
    *link = (struct api_link){.pool = pool, .use = login->use};
    text_copy(link->region, sizeof(link->region), login->region);
    text_copy(link->reason, sizeof(link->reason), login->failure);
    for (size_t i = 0; i < pool->link_count; i++) {
        bool is_alike =
            pool->links[i].use == link->use && text_equal(pool->links[i].region, link->region);
        link->position += is_alike ? 1 : 0;
    }
    pthread_mutex_lock(&pool->mutex); /* the callbacks of earlier connections walk the list */
    pool->link_count++;
    pthread_mutex_unlock(&pool->mutex);
    return login->failure == NULL ? open_link(link, options, login, err) : ST_OK;
}

enum fs_status api_open(struct api **out, const struct api_options *options, struct err *err)
{
    pthread_condattr_t clock;
    struct api_pool *pool =
        calloc(1, sizeof(*pool) + options->login_count * sizeof(struct api_link));
    if (pool == NULL) {
        return err_set(err, ST_NO_MEMORY, "requests: no memory");
    }
    pthread_mutex_init(&pool->mutex, NULL);
    pthread_condattr_init(&clock);
    pthread_condattr_setclock(&clock, CLOCK_MONOTONIC);
    pthread_cond_init(&pool->changed, &clock);
    pthread_condattr_destroy(&clock);
    pool->opened_ns = clock_mono_ns();
    pool->first.pool = pool;
    pool->nowhere = (struct api){.pool = pool, .key = "\n"}; /* no cleaned key has a control byte */
    for (size_t i = 0; i < options->login_count; i++) {
        enum fs_status status = add_link(pool, options, &options->logins[i], err);
        if (status != ST_OK) {
            api_close(&pool->first);
            return status;
        }
    }
    *out = &pool->first;
    return ST_OK;
}

void api_close(struct api *api)
{
    if (api == NULL) {
        return;
    }
    struct api_pool *pool = api->pool;
    for (size_t i = 0; i < pool->link_count; i++) {
        if (pool->links[i].conn != NULL) {
            nats_conn_stop(pool->links[i].conn);
        }
    }
    for (size_t i = 0; i < pool->link_count; i++) {
        (void)nats_conn_close(pool->links[i].conn, CLOSE_MS);
    }
    while (pool->first.next != NULL) {
        struct api *handle = pool->first.next;
        pool->first.next = handle->next;
        free(handle);
    }
    pthread_cond_destroy(&pool->changed);
    pthread_mutex_destroy(&pool->mutex);
    free(pool);
}

/* ---- one call ---- */

void api_reply_end(struct api_reply *reply)
{
    if (reply->body.alloc != NULL) {
        strbuf_destroy(&reply->body);
    }
    *reply = (struct api_reply){0};
}

/* Under the mutex; false when the time is over. */
bool api_wait_until(struct api_pool *pool, int64_t until_ns)
{
    const struct timespec until = {(time_t)(until_ns / NS_PER_S), (long)(until_ns % NS_PER_S)};
    return pthread_cond_timedwait(&pool->changed, &pool->mutex, &until) != ETIMEDOUT;
}

static void say_unsent(struct api_reply *reply, const char *format, const char *what)
{
    reply->outcome = OUTCOME_REFUSED;
    reply->is_unsent = true;
    (void)snprintf(reply->text, sizeof(reply->text), "nothing was sent: %s%.250s", format, what);
}

static void settle(struct call *call, int64_t wait_ns)
{
    struct api_reply *reply = call->reply;
    switch (call->state) {
    case CALL_ANSWERED:
        return;
    case CALL_UNSENT:
        say_unsent(reply, "not connected to ", call->link->region);
        return;
    case CALL_LOST:
        reply->outcome = OUTCOME_UNKNOWN;
        (void)snprintf(reply->text, sizeof(reply->text),
                       "the connection to %s broke before an answer came", call->link->region);
        return;
    case CALL_LEFT:
    case CALL_WAITS:
        break;
    }
    if (call->state == CALL_LEFT && call->request->is_unanswered) {
        reply->outcome = OUTCOME_OK;
        return;
    }
    reply->outcome = OUTCOME_UNKNOWN;
    (void)snprintf(reply->text, sizeof(reply->text), "no answer within %.1f s",
                   (double)wait_ns / (double)NS_PER_S);
}

/* What reading shows while nobody answers. */
static bool look(struct api_pool *pool, const struct call *call)
{
    if (call->request->is_seen == NULL) {
        return false;
    }
    pthread_mutex_unlock(&pool->mutex);
    bool is_seen = call->request->is_seen(call->request->context);
    pthread_mutex_lock(&pool->mutex);
    return is_seen;
}

/* Under the mutex, which is given away while the message is handed over and while it waits. */
static void make_call(struct api_pool *pool, struct call *call, int64_t wait_ns)
{
    const struct api_request *request = call->request;
    char inbox[INBOX_BYTES + NUMBER_TEXT_BYTES];
    (void)snprintf(inbox, sizeof(inbox), "%s.%" PRIu64, call->link->inbox, call->id);
    const struct nats_outgoing message = {.subject = request->subject,
                                          .reply = inbox,
                                          .body = request->body,
                                          .headers = request->headers,
                                          .header_count = request->header_count};
    call->next = pool->calls;
    pool->calls = call;
    pthread_mutex_unlock(&pool->mutex);
    enum fs_status status = nats_conn_publish(call->link->conn, &message);
    pthread_mutex_lock(&pool->mutex);
    if (status != ST_OK) {
        call->state = CALL_UNSENT;
    }
    bool is_seen = false;
    while (!is_over(call) && !is_seen) {
        int64_t look_ns = clock_mono_ns() + LOOK_NS;
        bool is_late = !api_wait_until(
            pool, request->is_seen != NULL && look_ns < call->until_ns ? look_ns : call->until_ns);
        if (is_late && clock_mono_ns() >= call->until_ns) {
            break;
        }
        is_seen = is_late && !is_over(call) && look(pool, call);
    }
    for (struct call **at = &pool->calls; *at != NULL; at = &(*at)->next) {
        if (*at == call) {
            *at = call->next;
            break;
        }
    }
    settle(call, wait_ns);
    if (is_seen && !is_over(call)) {
        call->reply->outcome = OUTCOME_UNKNOWN;
        call->reply->code = 0;
        text_copy(call->reply->text, sizeof(call->reply->text), "not answered, but seen to be so");
    }
    if (status == ST_INVALID) {
        say_unsent(call->reply, "the request is too long", "");
    }
}

enum fs_status api_send(struct api *api, const struct api_request *request, struct api_reply *reply,
                        struct err *err)
{
    int64_t begin_ns = clock_mono_ns();
    int64_t wait_ns = request->wait_ns > 0 ? request->wait_ns : API_WAIT_NS;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    struct api_pool *pool = api->pool;
    pthread_mutex_lock(&pool->mutex);
    struct api_link *link =
        api_await_link(api, request->region, request->is_system, begin_ns + wait_ns);
    if (link == NULL || !api_is_ready(api, link)) {
        char why[ERR_TEXT_BYTES];
        api_why_unready(api, link, request->is_system, why, sizeof(why));
        say_unsent(reply, "", why);
    } else {
        struct call call = {.id = ++pool->last_id,
                            .link = link,
                            .request = request,
                            .until_ns = clock_mono_ns() + wait_ns,
                            .reply = reply};
        make_call(pool, &call, wait_ns);
    }
    pthread_mutex_unlock(&pool->mutex);
    reply->took_ns = clock_mono_ns() - begin_ns;
    return reply->body.has_failed ? err_set(err, ST_NO_MEMORY, "an answer: no memory") : ST_OK;
}

enum fs_status api_read(struct api *api, const struct api_request *request, struct api_reply *reply,
                        struct err *err)
{
    if (!api_is_reading(request->subject)) {
        return err_set(err, ST_INVALID, "%s is no question", request->subject);
    }
    return api_send(api, request, reply, err);
}

enum fs_status api_probe(struct api *api, const char *region, const char *subject,
                         struct api_reply *reply, struct err *err)
{
    const struct nats_header header = {"Nats-Expected-Last-Sequence", NEVER_STORED};
    const struct api_request request = {
        .region = region, .subject = subject, .headers = &header, .header_count = 1};
    if (strncmp(subject, "$JS.", 4) == 0 || strncmp(subject, "$SYS.", 5) == 0 ||
        strpbrk(subject, "*> ") != NULL) {
        return err_set(err, ST_INVALID, "%s is no subject for a write probe", subject);
    }
    enum fs_status status = api_send(api, &request, reply, err);
    if (status == ST_OK && reply->outcome == OUTCOME_REFUSED && reply->code == 10071) {
        reply->outcome = OUTCOME_OK;
    }
    return status;
}
