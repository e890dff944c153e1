/*
 * metrics_server.c - serve the live model to Prometheus, and a liveness check to Kubernetes.
 *
 * How:   both are answered on the loop that does the observer's work, so an answer to /healthz proves
 *        that the loop runs. Scrapes share one rendered page, which bounds their CPU time and memory.
 * Rules: /healthz ignores regions, the state bucket and the disk. A restart would repair none of them,
 *        and would discard what the observer knows about a dead region.
 * See:   docs/tasks/monitoring.md
 */
#include "metrics_server.h"

#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"

#define CLIENT_TIMEOUT_NS (10 * NS_PER_S) /* Prometheus' default scrape timeout */
#define PAGE_LIFE_NS NS_PER_S             /* counted from the end of rendering */

/* The cached page, rendered again if it has expired. Returns NULL if out of memory. */
static struct http_body *current_page(struct metrics_server *server)
{
    if (server->page != NULL && clock_mono_ns() < server->page_expires_ns) {
        return server->page;
    }
    http_body_release(server->page);
    server->page = NULL;
    struct http_body *page = http_body_new();
    if (page == NULL) {
        return NULL;
    }
    server->render(server->context, &page->text);
    if (page->text.has_failed) {
        http_body_release(page);
        return NULL;
    }
    server->page = page;
    server->page_expires_ns = clock_mono_ns() + PAGE_LIFE_NS;
    return page;
}

static struct http_response respond(void *context, const struct http_request_head *request)
{
    bool is_health = strcmp(request->path, "/healthz") == 0;
    if (!is_health && strcmp(request->path, "/metrics") != 0) {
        return (struct http_response){.status = "404 Not Found",
                                      .text = "not found: try /metrics or /healthz\n"};
    }
    if (strcmp(request->method, "GET") != 0 && strcmp(request->method, "HEAD") != 0) {
        return (struct http_response){
            .status = "405 Method Not Allowed", .allow = "GET, HEAD", .text = "use GET or HEAD\n"};
    }
    if (is_health) {
        return (struct http_response){.status = "200 OK", .text = "ok\n"};
    }
    struct http_body *page = current_page(context);
    if (page == NULL) {
        return (struct http_response){.status = "500 Internal Server Error",
                                      .text = "out of memory\n"};
    }
    return (struct http_response){.status = "200 OK",
                                  .content_type = "text/plain; version=0.0.4; charset=utf-8",
                                  .body = page};
}

enum fs_status metrics_server_open(struct metrics_server *server, struct ev_loop *loop,
                                   const struct listen_address *address, struct err *err)
{
    /* Eviction keeps idle connections from delaying a liveness probe until it fails. */
    const struct http_server_options options = {.loop = loop,
                                                .address = *address,
                                                .timeout_ns = CLIENT_TIMEOUT_NS,
                                                .evicts_oldest = true,
                                                .respond = respond,
                                                .context = server};
    return http_server_open(&options, &server->http, err);
}

void metrics_server_close(struct metrics_server *server)
{
    http_server_close(server->http);
    http_body_release(server->page);
    *server = (struct metrics_server){0};
}
