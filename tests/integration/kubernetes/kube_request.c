/*
 * kube_request.c - sends the requests of client.py through one Kubernetes client.
 *
 * Usage: kube_request KUBECONFIG CONTEXT, where "" is the default of either. It prints a line of JSON
 *        once the client is open, and then one for each response. A line of its input is
 *        {"method", "path", "body", "timeout_ms", "max_bytes", "async": COPIES, "cancel": true}.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include <ev.h>

#include "farshore/base/assert.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/json_out.h"
#include "farshore/net/kube_async.h"

static void print_line(struct json_out *json)
{
    json_close(json, '}');
    puts(json->buf->text);
    (void)fflush(stdout);
    strbuf_destroy(json->buf);
}

static void print_response(void *context, const struct kube_response *response)
{
    static const char *const outcomes[] = {"not sent", "no response", "server error", "rejected",
                                           "ok"};
    static const char *const failures[] = {"",      "credentials", "unresolved", "refused", "tls",
                                           "reset", "timeout",     "too large",  "other"};
    size_t *pending = context;
    struct strbuf line;
    strbuf_init(&line, alloc_heap());
    struct json_out json = json_out_object(&line);
    json_text(&json, "outcome", outcomes[response->outcome]);
    json_text(&json, "failure", failures[response->failure]);
    json_int(&json, "status", response->status);
    json_text(&json, "reason", response->reason);
    json_text(&json, "message", response->message);
    json_int(&json, "retry_after_s", response->retry_after_ns / NS_PER_S);
    json_text(&json, "body", response->body.text);
    print_line(&json);
    --*pending;
}

static void send_request(struct kube_client *client, struct kube_async *async, struct ev_loop *loop,
                         struct json_span line)
{
    char path[1024] = "";
    char body[4096] = "";
    (void)json_get_text(line, "path", path, sizeof(path));
    (void)json_get_text(line, "body", body, sizeof(body));
    const struct kube_request request = {
        .method = json_is_text(line, "method", "POST")    ? KUBE_POST
                  : json_is_text(line, "method", "PATCH") ? KUBE_PATCH
                                                          : KUBE_GET,
        .path = path,
        .body = body,
        .timeout_ns = (int64_t)json_u64(line, "timeout_ms") * NS_PER_MS,
        .max_bytes = json_u64(line, "max_bytes")};
    size_t pending = 0;
    for (uint64_t i = 0; i < json_u64(line, "async"); i++) {
        struct kube_async_call *call = NULL;
        FS_ASSERT(kube_async_get(async, &request, print_response, &pending, &call, NULL) == ST_OK);
        if (i == 0 && json_is_true(line, "cancel")) {
            ev_run(loop, EVRUN_NOWAIT); /* starts its transfer, but cannot finish it */
            kube_async_cancel(call);
        } else {
            pending++;
        }
    }
    if (pending == 0) {
        struct kube_response response = {0};
        pending = 1;
        (void)kube_call(client, &request, &response);
        print_response(&pending, &response);
        kube_response_end(&response);
    }
    while (pending > 0) {
        ev_run(loop, EVRUN_ONCE);
    }
}

int main(int argc, char **argv)
{
    struct kube_client *client = NULL;
    struct kube_async *async = NULL;
    struct err err = {0};
    struct strbuf first;
    FS_ASSERT(argc == 3);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)kube_open(&client, argv[1][0] != '\0' ? argv[1] : NULL,
                    argv[2][0] != '\0' ? argv[2] : NULL, &err);
    strbuf_init(&first, alloc_heap());
    struct json_out json = json_out_object(&first);
    json_text(&json, "error", err.text);
    json_text(&json, "warning", client != NULL ? kube_warning(client) : NULL);
    print_line(&json);
    if (client == NULL) {
        return 1;
    }
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    FS_ASSERT(kube_async_open(&async, loop, client, NULL) == ST_OK);
    for (char line[8192]; fgets(line, sizeof(line), stdin) != NULL;) {
        send_request(client, async, loop, json_span_text(line));
    }
    kube_async_close(async);
    kube_close(client);
    ev_loop_destroy(loop);
    return 0;
}
