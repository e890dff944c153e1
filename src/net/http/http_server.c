/*
 * http_server.c - accept connections, read one request from each, and send its response.
 *
 * Why:   the observer serves its metrics, and the lab imitates an application's health check.
 * How:   a fixed table of clients, each with one deadline for the whole exchange. After the response
 *        the server sends FIN and waits for the client's, so that no reset overtakes the response.
 * Rules: a callback makes one system call on a client's data, so no client can hold up the loop.
 * See:   tests/unit/net/http/test_http_server.c
 */
#include "farshore/net/http_server.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include <ev.h>

#include "farshore/base/assert.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"

#define BACKLOG 128
#define ACCEPT_RETRY_S 0.2

enum client_stage {
    CLIENT_FREE,
    CLIENT_READING,
    CLIENT_WRITING,
    CLIENT_CLOSING, /* the response and FIN are sent; further input is discarded */
};

struct client {
    struct http_server *server;
    enum client_stage stage;
    uint64_t number; /* in the order of arrival */
    ev_io io;
    ev_timer deadline;
    size_t received_bytes;
    struct iovec unsent[2]; /* of the response's head and body */
    struct http_body *body;
    char buffer[HTTP_REQUEST_MAX_BYTES]; /* the request, and then the response's head */
};

struct http_server {
    struct http_server_options options;
    ev_io accept;
    ev_timer retry; /* accept again after the process ran out of descriptors or memory */
    uint64_t accepted;
    struct client clients[HTTP_SERVER_CLIENTS];
};

struct http_body *http_body_new(void)
{
    struct http_body *body = calloc(1, sizeof(*body));
    if (body != NULL) {
        strbuf_init(&body->text, alloc_heap());
        body->references = 1;
    }
    return body;
}

void http_body_release(struct http_body *body)
{
    if (body != NULL && --body->references == 0) {
        strbuf_destroy(&body->text);
        free(body);
    }
}

/* ---- one client ---- */

static void client_close(struct client *client)
{
    struct http_server *server = client->server;
    if (client->stage == CLIENT_FREE) {
        return;
    }
    ev_io_stop(server->options.loop, &client->io);
    ev_timer_stop(server->options.loop, &client->deadline);
    close(client->io.fd);
    http_body_release(client->body);
    client->body = NULL;
    client->stage = CLIENT_FREE;
    ev_io_start(server->options.loop, &server->accept); /* it is stopped while the table is full */
}

static void client_enter(struct client *client, enum client_stage stage)
{
    struct ev_loop *loop = client->server->options.loop;
    client->stage = stage;
    ev_io_stop(loop, &client->io);
    ev_io_set(&client->io, client->io.fd, stage == CLIENT_WRITING ? EV_WRITE : EV_READ);
    ev_io_start(loop, &client->io);
}

static void client_write(struct client *client)
{
    const struct msghdr message = {.msg_iov = client->unsent, .msg_iovlen = 2};
    ssize_t sent = sendmsg(client->io.fd, &message, MSG_NOSIGNAL);
    if (sent < 0) {
        if (errno != EAGAIN && errno != EINTR) {
            client_close(client);
        }
        return;
    }
    size_t left = (size_t)sent;
    for (size_t i = 0; i < 2; i++) {
        struct iovec *part = &client->unsent[i];
        size_t done = left < part->iov_len ? left : part->iov_len;
        *part = (struct iovec){(char *)part->iov_base + done, part->iov_len - done};
        left -= done;
    }
    if (client->unsent[0].iov_len + client->unsent[1].iov_len == 0) {
        shutdown(client->io.fd, SHUT_WR);
        client_enter(client, CLIENT_CLOSING);
    }
}

static void client_respond(struct client *client, struct http_response response, bool has_body)
{
    const char *text = response.body != NULL ? "" : response.text;
    size_t body_bytes = response.body != NULL ? response.body->text.length : strlen(text);
    bool has_allow = response.allow != NULL;
    int length = snprintf(client->buffer, sizeof(client->buffer),
                          "HTTP/1.1 %s\r\n%s%s%sContent-Type: %s\r\nContent-Length: %zu\r\n"
                          "Cache-Control: no-store\r\nConnection: close\r\n\r\n%s",
                          response.status, has_allow ? "Allow: " : "",
                          has_allow ? response.allow : "", has_allow ? "\r\n" : "",
                          response.content_type != NULL ? response.content_type : "text/plain",
                          body_bytes, has_body ? text : "");
    FS_ASSERT(length > 0 && (size_t)length < sizeof(client->buffer));
    client->unsent[0] = (struct iovec){client->buffer, (size_t)length};
    client->unsent[1] = (struct iovec){client->buffer, 0};
    if (response.body != NULL && has_body) {
        client->body = response.body;
        client->body->references++;
        client->unsent[1] = (struct iovec){client->body->text.text, body_bytes};
    }
    client_enter(client, CLIENT_WRITING);
}

static void client_parse(struct client *client)
{
    static const struct http_response malformed = {.status = "400 Bad Request",
                                                   .text = "bad request\n"};
    static const struct http_response too_large = {.status = "431 Request Header Fields Too Large",
                                                   .text = "too large\n"};
    const struct http_server_options *options = &client->server->options;
    struct http_request_head request;
    switch (http_request_parse(client->buffer, client->received_bytes, &request)) {
    case HTTP_REQUEST_PARTIAL:
        break;
    case HTTP_REQUEST_MALFORMED:
        client_respond(client, malformed, true);
        break;
    case HTTP_REQUEST_TOO_LARGE:
        client_respond(client, too_large, true);
        break;
    case HTTP_REQUEST_COMPLETE:
        client_respond(client, options->respond(options->context, &request),
                       strcmp(request.method, "HEAD") != 0);
        break;
    }
}

static void client_read(struct client *client)
{
    size_t kept = client->stage == CLIENT_READING ? client->received_bytes : 0;
    ssize_t got = recv(client->io.fd, client->buffer + kept, sizeof(client->buffer) - kept, 0);
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) {
        client_close(client);
    } else if (got > 0 && client->stage == CLIENT_READING) {
        client->received_bytes += (size_t)got;
        client_parse(client);
    }
}

static void on_client(struct ev_loop *, ev_io *watcher, int)
{
    struct client *client = watcher->data;
    if (client->stage == CLIENT_WRITING) {
        client_write(client);
    } else {
        client_read(client);
    }
}

static void on_deadline(struct ev_loop *, ev_timer *timer, int)
{
    client_close(timer->data);
}

static void client_open(struct http_server *server, struct client *client, int fd)
{
    struct ev_loop *loop = server->options.loop;
    double timeout_s = (double)server->options.timeout_ns / (double)NS_PER_S;
    client->server = server;
    client->stage = CLIENT_READING;
    client->number = server->accepted++;
    client->received_bytes = 0;
    ev_io_init(&client->io, on_client, fd, EV_READ);
    client->io.data = client;
    ev_io_start(loop, &client->io);
    ev_now_update(loop);
    ev_timer_init(&client->deadline, on_deadline, timeout_s, 0.);
    client->deadline.data = client;
    ev_timer_start(loop, &client->deadline);
}

/* ---- the listener ---- */

static struct client *free_or_oldest_client(struct http_server *server)
{
    struct client *oldest = &server->clients[0];
    for (size_t i = 0; i < HTTP_SERVER_CLIENTS; i++) {
        struct client *client = &server->clients[i];
        if (client->stage == CLIENT_FREE) {
            return client;
        }
        oldest = client->number < oldest->number ? client : oldest;
    }
    return oldest;
}

static void on_accept(struct ev_loop *loop, ev_io *watcher, int)
{
    struct http_server *server = watcher->data;
    struct client *client = free_or_oldest_client(server);
    if (client->stage != CLIENT_FREE && !server->options.evicts_oldest) {
        ev_io_stop(loop, watcher); /* client_close() starts it again */
        return;
    }
    int fd = system_accept(watcher->fd);
    if (fd < 0) {
        if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
            ev_io_stop(loop, watcher);
            ev_timer_again(loop, &server->retry);
        }
    } else if (server->options.respond == NULL) {
        close(fd);
    } else {
        client_close(client);
        client_open(server, client, fd);
    }
}

static void on_retry(struct ev_loop *loop, ev_timer *timer, int)
{
    struct http_server *server = timer->data;
    ev_timer_stop(loop, timer);
    ev_io_start(loop, &server->accept);
}

static enum fs_status listen_error(const struct listen_address *address, int cause, struct err *err)
{
    char text[LISTEN_ADDRESS_TEXT_BYTES];
    const char *reason =
        cause == EADDRINUSE ? "the port is in use. Stop the process that has it, or choose another"
        : cause == EADDRNOTAVAIL ? "this machine does not have that address. Choose one of its own"
        : cause == EACCES        ? "permission denied. Choose a port above 1023"
                                 : NULL;
    listen_address_print(address, text);
    return reason != NULL ? err_set(err, ST_IO, "cannot listen on %s: %s", text, reason)
                          : err_set_errno(err, ST_IO, cause, "cannot listen on %s", text);
}

/* The listening socket, or -1 with errno. The address receives the port that was bound. */
static int listen_on(struct listen_address *address)
{
    const int on = 1;
    const int off = 0;
    bool is_v6 = address->any.sa_family == AF_INET6;
    socklen_t bytes = is_v6 ? sizeof(address->v6) : sizeof(address->v4);
    int fd = system_socket_nonblocking(address->any.sa_family, SOCK_STREAM, 0);
    if (fd < 0) {
        return -1;
    }
    /* [::] includes IPv4, whatever the system's default is. */
    if ((is_v6 && setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off)) < 0) ||
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) < 0 ||
        bind(fd, &address->any, bytes) < 0 || listen(fd, BACKLOG) < 0 ||
        getsockname(fd, &address->any, &bytes) < 0) {
        int cause = errno;
        close(fd);
        errno = cause;
        return -1;
    }
    return fd;
}

enum fs_status http_server_open(const struct http_server_options *options, struct http_server **out,
                                struct err *err)
{
    struct http_server *server = calloc(1, sizeof(*server));
    if (server == NULL) {
        return err_no_memory(err);
    }
    server->options = *options;
    int fd = listen_on(&server->options.address);
    if (fd < 0) {
        enum fs_status status = listen_error(&options->address, errno, err);
        free(server);
        return status;
    }
    ev_timer_init(&server->retry, on_retry, ACCEPT_RETRY_S, ACCEPT_RETRY_S);
    server->retry.data = server;
    ev_io_init(&server->accept, on_accept, fd, EV_READ);
    server->accept.data = server;
    ev_io_start(options->loop, &server->accept);
    *out = server;
    return ST_OK;
}

const struct listen_address *http_server_address(const struct http_server *server)
{
    return &server->options.address;
}

void http_server_pause(struct http_server *server, bool is_paused)
{
    struct ev_loop *loop = server->options.loop;
    for (size_t i = 0; i < HTTP_SERVER_CLIENTS; i++) {
        struct client *client = &server->clients[i];
        if (client->stage != CLIENT_FREE && is_paused) {
            ev_io_stop(loop, &client->io);
            ev_timer_stop(loop, &client->deadline); /* libev keeps the remaining time */
        } else if (client->stage != CLIENT_FREE) {
            ev_io_start(loop, &client->io);
            ev_timer_start(loop, &client->deadline);
        }
    }
    if (is_paused) {
        ev_timer_stop(loop, &server->retry);
        ev_io_stop(loop, &server->accept);
    } else {
        ev_io_start(loop, &server->accept);
    }
}

void http_server_close(struct http_server *server)
{
    if (server == NULL) {
        return;
    }
    for (size_t i = 0; i < HTTP_SERVER_CLIENTS; i++) {
        client_close(&server->clients[i]);
    }
    ev_timer_stop(server->options.loop, &server->retry);
    ev_io_stop(server->options.loop, &server->accept);
    close(server->accept.fd);
    free(server);
}
