/*
 * kube_async.h - GET requests to a Kubernetes API server on the event loop.
 *
 * Connections are reused, and responses may be compressed. Exec plugins run and token files are read
 * on a thread, so nothing here blocks the loop.
 *
 * Thread  the loop's only.
 */
#ifndef FARSHORE_NET_KUBE_ASYNC_H
#define FARSHORE_NET_KUBE_ASYNC_H

#include "farshore/net/kube.h"

struct ev_loop;
struct kube_async;
struct kube_async_call;

/*
 * Called once, from the loop, never from within kube_async_get(). The response lives until it returns.
 * It may start and cancel calls, and must not call kube_async_close().
 */
typedef void kube_async_done(void *context, const struct kube_response *response);

/* client must outlive the result. Returns ST_OK, ST_NO_MEMORY or ST_UNSUPPORTED. */
enum fs_status kube_async_open(struct kube_async **out, struct ev_loop *loop,
                               struct kube_client *client, struct err *err);

/*
 * Start a request whose method is KUBE_GET; the request and its texts are copied.
 *
 * out      may be NULL; valid until done is called or the call is cancelled.
 * Returns  ST_OK: done is called within the request's timeout. Else ST_NO_MEMORY.
 */
enum fs_status kube_async_get(struct kube_async *async, const struct kube_request *request,
                              kube_async_done *done, void *context, struct kube_async_call **out,
                              struct err *err);

/* End a call without its done. NULL is fine. */
void kube_async_cancel(struct kube_async_call *call);

/* Cancel every call, and free everything but the client. NULL is fine. */
void kube_async_close(struct kube_async *async);

#endif
