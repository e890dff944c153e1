/*
 * kube_async.c - runs the exchanges of kube_exchange.c on the loop.
 *
 * How:   a call either has a transfer under way, or a timer that makes it advance. Even the first
 *        attempt starts from that timer, so `done` is never called from within kube_async_get().
 */
#include "farshore/net/kube_async.h"

#include <stdlib.h>
#include <string.h>

#include <ev.h>

#include "farshore/base/assert.h"
#include "kube_exchange.h"

struct kube_async {
    struct ev_loop *loop;
    struct kube_client *client;
    struct http_client *http;
    struct kube_async_call *calls;
};

struct kube_async_call {
    struct kube_async *async;
    struct kube_async_call *next;
    struct kube_exchange exchange;
    struct kube_response response;
    struct http_call *transfer;
    ev_timer timer;
    kube_async_done *done;
    void *context;
    char texts[]; /* the path, then the Accept header */
};

enum fs_status kube_async_open(struct kube_async **out, struct ev_loop *loop,
                               struct kube_client *client, struct err *err)
{
    AUTO_FREE struct kube_async *async = calloc(1, sizeof(*async));
    if (async == NULL) {
        return err_no_memory(err);
    }
    *async = (struct kube_async){.loop = loop, .client = client};
    TRY(http_open(&async->http, loop, err));
    *out = TAKE(async);
    return ST_OK;
}

void kube_async_cancel(struct kube_async_call *call)
{
    if (call == NULL) {
        return;
    }
    struct kube_async_call **link = &call->async->calls;
    while (*link != call) {
        link = &(*link)->next;
    }
    *link = call->next;
    http_cancel(call->transfer);
    ev_timer_stop(call->async->loop, &call->timer);
    kube_exchange_end(&call->exchange);
    kube_response_end(&call->response);
    free(call);
}

static void finish(struct kube_async_call *call)
{
    call->done(call->context, &call->response);
    kube_async_cancel(call);
}

static void advance_after(struct kube_async_call *call, int64_t delay_ns)
{
    ev_timer_set(&call->timer, (double)delay_ns / (double)NS_PER_S, 0.);
    ev_timer_start(call->async->loop, &call->timer);
}

static void on_answer(void *context, struct http_call_answer *answer)
{
    struct kube_async_call *call = context;
    call->transfer = NULL;
    if (kube_exchange_receive(&call->exchange, answer)) {
        advance_after(call, 0);
    } else {
        finish(call);
    }
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
    struct kube_async_call *call = timer->data;
    struct http_call_request request;
    struct err err = {0};
    enum kube_next next = kube_exchange_prepare(&call->exchange, &request);
    if (next == KUBE_NEXT_WAIT) {
        advance_after(call, KUBE_CREDENTIALS_POLL_NS);
    } else if (next == KUBE_NEXT_DONE) {
        finish(call);
    } else if (http_start_get(call->async->http, &request, on_answer, call, &call->transfer,
                              &err) != ST_OK) {
        kube_exchange_fail(&call->exchange, KUBE_FAILURE_OTHER, err.text);
        finish(call);
    }
}

enum fs_status kube_async_get(struct kube_async *async, const struct kube_request *request,
                              kube_async_done *done, void *context, struct kube_async_call **out,
                              struct err *err)
{
    FS_ASSERT(request->method == KUBE_GET);
    size_t path_bytes = strlen(request->path) + 1;
    size_t accept_bytes = request->accept != NULL ? strlen(request->accept) + 1 : 0;
    struct kube_async_call *call = calloc(1, sizeof(*call) + path_bytes + accept_bytes);
    if (call == NULL) {
        return err_no_memory(err);
    }
    struct kube_request copy = {.method = KUBE_GET,
                                .path = memcpy(call->texts, request->path, path_bytes),
                                .timeout_ns = request->timeout_ns,
                                .max_bytes = request->max_bytes};
    if (request->accept != NULL) {
        copy.accept = memcpy(call->texts + path_bytes, request->accept, accept_bytes);
    }
    kube_exchange_begin(&call->exchange, async->client, &copy, &call->response);
    call->async = async;
    call->done = done;
    call->context = context;
    call->next = async->calls;
    async->calls = call;
    ev_init(&call->timer, on_timer);
    call->timer.data = call;
    advance_after(call, 0);
    if (out != NULL) {
        *out = call;
    }
    return ST_OK;
}

void kube_async_close(struct kube_async *async)
{
    if (async == NULL) {
        return;
    }
    while (async->calls != NULL) {
        kube_async_cancel(async->calls);
    }
    http_close(async->http);
    free(async);
}
