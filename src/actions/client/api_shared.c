/*
 * api_shared.c - do identical concurrent work once: a read, or a proof.
 *
 * Why:   parallel steps read the lock, the list of streams and each server's JSZ, and prove the
 *        meta quorum. Those cost the servers as much for one stream as for all.
 * Rules: without may_have_left, a thread joins only work that has not begun, so the reply is never
 *        older than the call. The next work begins when the previous one has ended. From afar
 *        most of that time is spent on the way, so a few may be under way at once.
 * See:   include/farshore/actions/api.h; tests/unit/actions/client/test_api_shared.c
 */
#include <stdlib.h>

#include "api_impl.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/core/util/wide.h"

#define OVERLAPPING_MOST 6

/* Guarded by the pool's mutex. */
struct api_flight {
    struct api_flight *next;
    const struct api *api;
    const struct api_request *request; /* the sender's, while it is in the pool's list */
    pthread_cond_t changed;
    size_t users;
    struct api_share share;
    bool has_left, has_ended;
    enum fs_status status;
    struct api_reply reply;
    struct err err;
};

static bool is_alike(const struct api_flight *flight, const struct api *api,
                     const struct api_request *request)
{
    const struct api_request *other = flight->request;
    return flight->api == api && other->is_system == request->is_system &&
           other->is_gathered == request->is_gathered && other->wait_ns == request->wait_ns &&
           other->reply_count == request->reply_count &&
           text_equal(other->subject, request->subject) && text_equal(other->body, request->body) &&
           text_equal(other->region, request->region);
}

static struct api_flight *find_flight(const struct api *api, const struct api_request *request,
                                      bool has_left)
{
    struct api_flight *flight = api->pool->flights;
    while (flight != NULL && !(flight->has_left == has_left && is_alike(flight, api, request))) {
        flight = flight->next;
    }
    return flight;
}

static size_t count_under_way(const struct api *api, const struct api_request *request)
{
    size_t count = 0;
    for (struct api_flight *flight = api->pool->flights; flight != NULL; flight = flight->next) {
        count += flight->has_left && is_alike(flight, api, request) ? 1 : 0;
    }
    return count;
}

/* Call it with the mutex held; it is released during the request. */
static void send_flight(struct api *api, const struct api_work *work, struct api_flight *flight)
{
    struct api_pool *pool = api->pool;
    int64_t trip_ns = api_shortest_trip_ns(pool, flight->request->region);
    size_t most = work->may_overlap && trip_ns > 0 && api_is_far(pool) ? OVERLAPPING_MOST : 1;
    while (count_under_way(api, flight->request) >= most) {
        pthread_cond_wait(&flight->changed, &pool->mutex);
    }
    if (count_under_way(api, flight->request) > 0) { /* let others join */
        pthread_mutex_unlock(&pool->mutex);
        wait_sleep(trip_ns / OVERLAPPING_MOST);
        pthread_mutex_lock(&pool->mutex);
    }
    flight->has_left = true;
    const struct api_share share = flight->share;
    pthread_mutex_unlock(&pool->mutex);
    enum fs_status status = work->run(work->context, share, &flight->reply, &flight->err);
    pthread_mutex_lock(&pool->mutex);
    flight->status = status;
    flight->has_ended = true;
    struct api_flight **at = &pool->flights;
    while (*at != flight) {
        at = &(*at)->next;
    }
    *at = flight->next;
    struct api_flight *waiting = find_flight(api, flight->request, false);
    if (waiting != NULL) {
        pthread_cond_broadcast(&waiting->changed);
    }
    pthread_cond_broadcast(&flight->changed);
}

static struct api_flight *await_flight(struct api *api, const struct api_work *work)
{
    const struct api_request *request = work->key;
    struct api_pool *pool = api->pool;
    LOCK_SCOPE(&pool->mutex);
    struct api_flight *flight = request->may_have_left ? find_flight(api, request, true) : NULL;
    flight = flight != NULL ? flight : find_flight(api, request, false);
    if (flight != NULL) {
        flight->users++;
        flight->share.callers++;
        flight->share.bytes = wide_add(flight->share.bytes, work->bytes);
        while (!flight->has_ended) {
            pthread_cond_wait(&flight->changed, &pool->mutex);
        }
    } else {
        flight = malloc(sizeof(*flight));
        if (flight != NULL) {
            *flight = (struct api_flight){.next = pool->flights,
                                          .api = api,
                                          .request = request,
                                          .users = 1,
                                          .share = {1, work->bytes}};
            pthread_cond_init(&flight->changed, NULL);
            pool->flights = flight;
            send_flight(api, work, flight);
        }
    }
    return flight;
}

static void leave_flight(struct api_pool *pool, struct api_flight *flight)
{
    pthread_mutex_lock(&pool->mutex);
    bool is_last = --flight->users == 0;
    pthread_mutex_unlock(&pool->mutex);
    if (is_last) {
        api_reply_end(&flight->reply);
        pthread_cond_destroy(&flight->changed);
        free(flight);
    }
}

enum fs_status api_share(struct api *api, const struct api_work *work, struct api_reply *reply,
                         struct err *err)
{
    struct api_flight *flight = api != NULL ? await_flight(api, work) : NULL;
    if (flight == NULL) {
        return work->run(work->context, (struct api_share){1, work->bytes}, reply, err);
    }
    api_reply_end(reply);
    *reply = flight->reply;
    strbuf_init(&reply->body, alloc_heap());
    strbuf_put_bytes(&reply->body, flight->reply.body.text, flight->reply.body.length);
    enum fs_status status =
        flight->status != ST_OK  ? err_set(err, flight->status, "%s", flight->err.text)
        : reply->body.has_failed ? err_set(err, ST_NO_MEMORY, "out of memory for a response")
                                 : ST_OK;
    leave_flight(api->pool, flight);
    api_note_denial(api, reply->is_denied ? reply->text : NULL);
    return status;
}

struct shared_read {
    struct api *api;
    const struct api_request *request;
};

static enum fs_status send_read(void *context, struct api_share, struct api_reply *reply,
                                struct err *err)
{
    const struct shared_read *read = context;
    return api_send(read->api, read->request, reply, err);
}

enum fs_status api_send_shared(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    struct shared_read read = {api, request};
    const struct api_work work = {
        .key = request, .may_overlap = true, .run = send_read, .context = &read};
    return api_share(api, &work, reply, err);
}
