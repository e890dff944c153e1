/*
 * endpoint.c - a tiny HTTP application endpoint and a TCP control canary.
 *
 * Why:   a verdict about a region needs a witness that is not NATS, and one about our own link
 *        needs a target that no region owns; the lab must be able to break each of them alone.
 * How:   an HTTP server that is closed while the endpoint is DOWN, and paused while it is FROZEN.
 * See:   docs/tasks/lab.md "Faults"; tests/unit/lab/wan/test_endpoint.c
 */
#include "endpoint.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/net/http_server.h"

#define CLIENT_TIMEOUT_NS (2 * NS_PER_S)
#define LISTEN_RETRY_S 0.2

struct lab_endpoint {
    struct http_server_options options;
    struct http_server *server; /* NULL while DOWN */
    enum lab_endpoint_mode mode;
    ev_timer retry; /* listen again while another process has the port */
};

static struct http_response respond(void *context, const struct http_request_head *request)
{
    const struct lab_endpoint *endpoint = context;
    if (strcmp(request->path, "/healthz") != 0) {
        return (struct http_response){.status = "404 Not Found", .text = "not found\n"};
    }
    if (strcmp(request->method, "GET") != 0) {
        return (struct http_response){
            .status = "405 Method Not Allowed", .allow = "GET", .text = "GET only\n"};
    }
    if (endpoint->mode == LAB_ENDPOINT_503) {
        return (struct http_response){.status = "503 Service Unavailable", .text = "unavailable\n"};
    }
    return (struct http_response){.status = "200 OK", .text = "ok\n"};
}

static void apply_mode(struct lab_endpoint *endpoint)
{
    ev_timer_stop(endpoint->options.loop, &endpoint->retry);
    if (endpoint->mode == LAB_ENDPOINT_DOWN) {
        http_server_close(endpoint->server);
        endpoint->server = NULL;
    } else if (endpoint->server != NULL ||
               http_server_open(&endpoint->options, &endpoint->server, NULL) == ST_OK) {
        http_server_pause(endpoint->server, endpoint->mode == LAB_ENDPOINT_FROZEN);
    } else {
        ev_timer_again(endpoint->options.loop, &endpoint->retry);
    }
}

static void on_retry(struct ev_loop *, ev_timer *timer, int)
{
    apply_mode(timer->data);
}

struct lab_endpoint *lab_endpoint_open(struct ev_loop *loop, int port, enum lab_endpoint_kind kind,
                                       struct err *err)
{
    struct lab_endpoint *endpoint = calloc(1, sizeof *endpoint);
    if (endpoint == NULL) {
        (void)err_set(err, ST_NO_MEMORY, "endpoint: out of memory");
        return NULL;
    }
    endpoint->options =
        (struct http_server_options){.loop = loop,
                                     .address = listen_address_loopback((uint16_t)port),
                                     .timeout_ns = CLIENT_TIMEOUT_NS,
                                     .respond = kind == LAB_ENDPOINT_APP ? respond : NULL,
                                     .context = endpoint};
    endpoint->mode = LAB_ENDPOINT_OK;
    ev_timer_init(&endpoint->retry, on_retry, LISTEN_RETRY_S, LISTEN_RETRY_S);
    endpoint->retry.data = endpoint;
    if (http_server_open(&endpoint->options, &endpoint->server, err) != ST_OK) {
        free(endpoint);
        return NULL;
    }
    endpoint->options.address = *http_server_address(endpoint->server);
    return endpoint;
}

void lab_endpoint_set(struct lab_endpoint *endpoint, enum lab_endpoint_mode mode)
{
    endpoint->mode = mode;
    apply_mode(endpoint);
}

int lab_endpoint_port(const struct lab_endpoint *endpoint)
{
    return listen_address_port(&endpoint->options.address);
}

void lab_endpoint_close(struct lab_endpoint *endpoint)
{
    if (endpoint != NULL) {
        lab_endpoint_set(endpoint, LAB_ENDPOINT_DOWN);
        free(endpoint);
    }
}
