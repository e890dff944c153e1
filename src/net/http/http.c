/*
 * http.c - libcurl's multi interface on libev, so that requests never block the loop.
 *
 * How:   libcurl names the sockets and the timeout (SOCKETFUNCTION, TIMERFUNCTION). Each event goes
 *        to curl_multi_socket_action(); then the finished calls' `done` runs, outside of libcurl.
 * Rules: libcurl's threads inherit our signal mask, and signals belong to the loop thread, so every
 *        call into the multi handle blocks them.
 * See:   http_transfer.c, http_outcome.c; tests/unit/net/http/test_http.c, test_http_tls.c
 */
#include "farshore/net/http.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include <curl/curl.h>
#include <ev.h>

#include "farshore/base/assert.h"
#include "farshore/base/thread.h"
#include "http_exchange.h"

#define BODY_FIRST_BYTES 4096
#define IDLE_CONNECTIONS 64L /* of http_start_get(); libcurl's own limit shrinks between calls */

/* A socket that libcurl wants to be watched. */
struct watch {
    struct http_client *client;
    ev_io io;
    struct watch *next;
};

struct http_client {
    struct ev_loop *loop;
    CURLM *multi;
    ev_timer timer;
    struct watch *watches;
    struct http_call *calls;
    size_t call_count;
    bool is_in_done;
};

struct http_call {
    struct http_client *client;
    struct http_call *before, *next;
    struct http_transfer transfer;
    void (*done)(void *context, const struct http_answer *answer);
    void *context;
    size_t header_bytes;
    char *body;
    size_t body_bytes, body_capacity, body_dropped_bytes;
    /* Only of http_start_get(), which uses these instead of `done` and `body`: */
    http_get_done *get_done;
    struct http_exchange exchange;
    struct http_call_answer get_answer;
};

/* ---- calls into libcurl, with signals blocked ---- */

static void restore_signals(const sigset_t *before)
{
    pthread_sigmask(SIG_SETMASK, before, NULL);
}

static void take_ended(struct http_client *client);

static void run_socket_action(struct http_client *client, curl_socket_t fd, int what)
{
    sigset_t before;
    int running = 0;
    thread_block_signals(&before);
    (void)curl_multi_socket_action(client->multi, fd, what, &running);
    restore_signals(&before);
    take_ended(client);
}

/* ---- libcurl on the loop ---- */

static void on_socket(struct ev_loop *, ev_io *io, int events)
{
    const struct watch *watch = io->data;
    run_socket_action(watch->client, io->fd,
                      ((events & EV_READ) != 0 ? CURL_CSELECT_IN : 0) |
                          ((events & EV_WRITE) != 0 ? CURL_CSELECT_OUT : 0));
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
    run_socket_action(timer->data, CURL_SOCKET_TIMEOUT, 0);
}

static int set_timer(CURLM *, long timeout_ms, void *context)
{
    struct http_client *client = context;
    ev_timer_stop(client->loop, &client->timer);
    if (timeout_ms >= 0) {
        ev_now_update(client->loop);
        ev_timer_set(&client->timer, (double)timeout_ms / 1000., 0.);
        ev_timer_start(client->loop, &client->timer);
    }
    return 0;
}

static void drop_watch(struct http_client *client, struct watch *watch)
{
    struct watch **link = &client->watches;
    while (*link != watch) {
        link = &(*link)->next;
    }
    *link = watch->next;
    ev_io_stop(client->loop, &watch->io);
    free(watch);
}

static int set_socket(CURL *, curl_socket_t fd, int what, void *context, void *assigned)
{
    struct http_client *client = context;
    struct watch *watch = assigned;
    if (what == CURL_POLL_REMOVE) {
        if (watch != NULL) {
            drop_watch(client, watch);
        }
        return 0;
    }
    if (watch == NULL) {
        watch = calloc(1, sizeof(*watch));
        if (watch == NULL) {
            return -1; /* libcurl ends its calls */
        }
        watch->client = client;
        watch->next = client->watches;
        client->watches = watch;
        ev_init(&watch->io, on_socket);
        watch->io.data = watch;
        (void)curl_multi_assign(client->multi, fd, watch);
    }
    ev_io_stop(client->loop, &watch->io);
    ev_io_set(&watch->io, fd,
              ((what & CURL_POLL_IN) != 0 ? EV_READ : 0) |
                  ((what & CURL_POLL_OUT) != 0 ? EV_WRITE : 0));
    ev_io_start(client->loop, &watch->io);
    return 0;
}

/* ---- responses ---- */

static size_t take_header(char *, size_t size, size_t count, void *context)
{
    struct http_call *call = context;
    call->header_bytes += size * count;
    return call->header_bytes > HTTP_HEADERS_READ_BYTES ? 0 : size * count;
}

static bool reserve_body(struct http_call *call, size_t wanted)
{
    size_t capacity = call->body_capacity > 0 ? call->body_capacity : BODY_FIRST_BYTES;
    while (capacity < wanted) {
        capacity *= 2;
    }
    char *body = capacity > call->body_capacity ? realloc(call->body, capacity) : call->body;
    if (body == NULL) {
        return false;
    }
    call->body = body;
    call->body_capacity = capacity;
    return true;
}

static size_t take_body(char *bytes, size_t size, size_t count, void *context)
{
    struct http_call *call = context;
    size_t received = size * count;
    size_t kept = HTTP_BODY_KEPT_BYTES - call->body_bytes;
    kept = kept < received ? kept : received;
    if (kept > 0) {
        if (!reserve_body(call, call->body_bytes + kept)) {
            return 0;
        }
        memcpy(call->body + call->body_bytes, bytes, kept);
        call->body_bytes += kept;
    }
    call->body_dropped_bytes += received - kept;
    bool is_cut = call->body_bytes + call->body_dropped_bytes > HTTP_BODY_READ_BYTES;
    call->transfer.is_body_cut = is_cut;
    return is_cut ? 0 : received;
}

/* ---- calls ---- */

static void free_call(struct http_call *call)
{
    http_transfer_free(&call->transfer);
    http_exchange_free(&call->exchange);
    http_call_end(&call->get_answer);
    free(call->body);
    free(call);
}

/* Remove a call from the multi handle and the list, so that no callback follows. */
static void detach(struct http_call *call)
{
    struct http_client *client = call->client;
    sigset_t before;
    thread_block_signals(&before);
    (void)curl_multi_remove_handle(client->multi, call->transfer.easy);
    restore_signals(&before);
    *(call->before != NULL ? &call->before->next : &client->calls) = call->next;
    if (call->next != NULL) {
        call->next->before = call->before;
    }
    client->call_count--;
}

static void end_call(struct http_call *call, CURLcode code)
{
    char reason[HTTP_REASON_BYTES];
    struct http_answer answer = {
        .body = call->body != NULL ? call->body : "",
        .body_bytes = call->body_bytes,
        .body_dropped_bytes = call->body_dropped_bytes,
        .is_body_cut = call->transfer.is_body_cut,
        .reason = reason,
    };
    answer.outcome =
        http_transfer_outcome(&call->transfer, code, &answer.status, &answer.elapsed_ns, reason);
    detach(call);
    call->client->is_in_done = true;
    call->done(call->context, &answer);
    call->client->is_in_done = false;
    free_call(call);
}

static void end_get(struct http_call *call, CURLcode code)
{
    http_exchange_end(&call->exchange, code);
    detach(call);
    call->client->is_in_done = true;
    call->get_done(call->context, &call->get_answer);
    call->client->is_in_done = false;
    free_call(call);
}

static void take_ended(struct http_client *client)
{
    const CURLMsg *message;
    int left = 0;
    while ((message = curl_multi_info_read(client->multi, &left)) != NULL) {
        struct http_call *call = NULL;
        if (message->msg == CURLMSG_DONE &&
            curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &call) == CURLE_OK) {
            (call->get_done != NULL ? end_get : end_call)(call, message->data.result);
        }
    }
}

static bool set_callbacks(struct http_call *call)
{
    CURL *easy = call->transfer.easy;
    return curl_easy_setopt(easy, CURLOPT_PRIVATE, call) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, take_header) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_HEADERDATA, call) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_body) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_WRITEDATA, call) == CURLE_OK;
}

static bool attach(struct http_call *call)
{
    struct http_client *client = call->client;
    sigset_t before;
    thread_block_signals(&before);
    CURLMcode code = curl_multi_add_handle(client->multi, call->transfer.easy);
    restore_signals(&before);
    if (code != CURLM_OK) {
        return false;
    }
    call->next = client->calls;
    if (call->next != NULL) {
        call->next->before = call;
    }
    client->calls = call;
    client->call_count++;
    return true;
}

enum fs_status http_start(struct http_client *client, const struct http_request *request,
                          struct http_call **out, struct err *err)
{
    struct http_call *call = calloc(1, sizeof(*call));
    if (call == NULL) {
        return err_set(err, ST_NO_MEMORY, "http: no memory");
    }
    call->client = client;
    call->done = request->done;
    call->context = request->context;
    struct http_target target = {.url = request->url,
                                 .pin = request->pin,
                                 .ca_file = request->ca_file,
                                 .timeout_ns = request->timeout_ns,
                                 .is_connect_only = request->is_connect_only,
                                 .is_plain =
                                     strncmp(request->url, "http://", strlen("http://")) == 0};
    enum fs_status status = http_transfer_set(&call->transfer, &target, err);
    if (status == ST_OK && (!set_callbacks(call) || !attach(call))) {
        status = err_set(err, ST_NO_MEMORY, "http: no memory");
    }
    if (status != ST_OK) {
        free_call(call);
    } else if (out != NULL) {
        *out = call;
    }
    return status;
}

enum fs_status http_start_get(struct http_client *client, const struct http_call_request *request,
                              http_get_done *done, void *context, struct http_call **out,
                              struct err *err)
{
    FS_ASSERT(strcmp(request->method, "GET") == 0 && request->body == NULL);
    struct http_call *call = calloc(1, sizeof(*call));
    if (call == NULL) {
        return err_set(err, ST_NO_MEMORY, "http: no memory");
    }
    call->client = client;
    call->get_done = done;
    call->context = context;
    call->exchange = (struct http_exchange){
        .transfer = &call->transfer, .answer = &call->get_answer, .reuses_connection = true};
    enum fs_status status = http_exchange_begin(&call->exchange, request, err);
    if (status == ST_OK &&
        (curl_easy_setopt(call->transfer.easy, CURLOPT_PRIVATE, call) != CURLE_OK ||
         !attach(call))) {
        status = err_set(err, ST_NO_MEMORY, "http: no memory");
    }
    if (status != ST_OK) {
        free_call(call);
    } else if (out != NULL) {
        *out = call;
    }
    return status;
}

void http_cancel(struct http_call *call)
{
    if (call != NULL) {
        detach(call);
        free_call(call);
    }
}

size_t http_calls(const struct http_client *client)
{
    return client->call_count;
}

/* ---- the client ---- */

static bool set_up_multi(struct http_client *client)
{
    return curl_multi_setopt(client->multi, CURLMOPT_MAXCONNECTS, IDLE_CONNECTIONS) == CURLM_OK &&
           curl_multi_setopt(client->multi, CURLMOPT_SOCKETFUNCTION, set_socket) == CURLM_OK &&
           curl_multi_setopt(client->multi, CURLMOPT_SOCKETDATA, client) == CURLM_OK &&
           curl_multi_setopt(client->multi, CURLMOPT_TIMERFUNCTION, set_timer) == CURLM_OK &&
           curl_multi_setopt(client->multi, CURLMOPT_TIMERDATA, client) == CURLM_OK;
}

enum fs_status http_open(struct http_client **out, struct ev_loop *loop, struct err *err)
{
    struct http_client *client = calloc(1, sizeof(*client));
    if (client == NULL || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        free(client);
        return err_set(err, ST_NO_MEMORY, "http: no memory");
    }
    client->loop = loop;
    ev_init(&client->timer, on_timer);
    client->timer.data = client;
    client->multi = curl_multi_init();
    if (client->multi == NULL || !set_up_multi(client)) {
        http_close(client);
        return err_set(err, ST_NO_MEMORY, "http: no memory");
    }
    const curl_version_info_data *version = curl_version_info(CURLVERSION_NOW);
    if ((version->features & CURL_VERSION_ASYNCHDNS) == 0) {
        http_close(client);
        return err_set(err, ST_UNSUPPORTED, "this libcurl has no asynchronous resolver");
    }
    *out = client;
    return ST_OK;
}

void http_close(struct http_client *client)
{
    if (client == NULL) {
        return;
    }
    FS_ASSERT(!client->is_in_done);
    while (client->calls != NULL) {
        http_cancel(client->calls);
    }
    sigset_t before;
    thread_block_signals(&before);
    (void)curl_multi_cleanup(client->multi);
    restore_signals(&before);
    ev_timer_stop(client->loop, &client->timer);
    while (client->watches != NULL) {
        drop_watch(client, client->watches);
    }
    free(client);
    curl_global_cleanup();
}
