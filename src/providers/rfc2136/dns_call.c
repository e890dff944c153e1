/*
 * dns_call.c - sockets to a DNS server, with a deadline.
 *
 * They are polled in steps of POLL_MS, so that a stop is noticed. A TCP message has a length
 * prefix.
 *
 * See:   dns_call.h; tests/unit/providers/rfc2136/test_dns_call.c
 */
#include "dns_call.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"

#define POLL_MS 50
#define MESSAGE_MOST_BYTES 65535
#define SCHEME "dns://"

enum fs_status dns_host_of(const char *url, char host[256], char port[8], struct err *err)
{
    if (url == NULL || strncmp(url, SCHEME, strlen(SCHEME)) != 0) {
        return err_set(err, ST_INVALID, "url is missing: set it to dns://host[:port]");
    }
    const char *begin = url + strlen(SCHEME);
    bool has_brackets = *begin == '[';
    begin += has_brackets ? 1 : 0;
    const char *end = begin + strcspn(begin, has_brackets ? "]" : ":/");
    const char *number = end + (has_brackets && *end == ']' ? 1 : 0);
    size_t host_length = (size_t)(end - begin);
    size_t port_length = *number == ':' ? strcspn(number + 1, "/") : 0;
    if (host_length == 0 || host_length > 255 || port_length > 5 || (has_brackets && *end != ']')) {
        return err_set(err, ST_INVALID, "url must be dns://host[:port]");
    }
    memcpy(host, begin, host_length);
    host[host_length] = '\0';
    memcpy(port, port_length > 0 ? number + 1 : "53", port_length > 0 ? port_length : 2);
    port[port_length > 0 ? port_length : 2] = '\0';
    return ST_OK;
}

/* Until the socket is ready: ST_OK, ST_TIMEOUT or ST_AGAIN. */
static enum fs_status await(const struct dns_line *line, short events, struct err *err)
{
    for (;;) {
        struct pollfd one = {.fd = line->fd, .events = events};
        if (line->is_stopping != NULL && atomic_load(line->is_stopping)) {
            return err_set(err, ST_AGAIN, "stopped");
        }
        int64_t left_ns = line->mono_end_ns - clock_mono_ns();
        if (left_ns <= 0) {
            return err_set(err, ST_TIMEOUT, "no response in time");
        }
        int wait_ms = left_ns < POLL_MS * NS_PER_MS ? (int)(left_ns / NS_PER_MS) + 1 : POLL_MS;
        if (poll(&one, 1, wait_ms) > 0) {
            return ST_OK;
        }
    }
}

static enum fs_status connect_to(struct dns_line *line, const struct addrinfo *address,
                                 struct err *err)
{
    int number = 0;
    socklen_t bytes = sizeof(number);
    line->fd = system_socket_nonblocking(address->ai_family, address->ai_socktype, 0);
    if (line->fd < 0) {
        return err_set_errno(err, ST_IO, errno, "socket");
    }
    if (connect(line->fd, address->ai_addr, address->ai_addrlen) != 0) {
        if (errno != EINPROGRESS) {
            return err_set_errno(err, ST_TIMEOUT, errno, "cannot connect");
        }
        TRY(await(line, POLLOUT, err));
    }
    (void)getsockopt(line->fd, SOL_SOCKET, SO_ERROR, &number, &bytes);
    return number == 0 ? ST_OK : err_set_errno(err, ST_TIMEOUT, number, "cannot connect");
}

enum fs_status dns_open(struct dns_line *line, const char *url, enum dns_transport way,
                        int64_t timeout_ns, const atomic_bool *is_stopping, struct err *err)
{
    char host[256];
    char port[8];
    struct addrinfo *found = NULL;
    const struct addrinfo hints = {.ai_socktype = way == DNS_BY_UDP ? SOCK_DGRAM : SOCK_STREAM,
                                   .ai_flags = AI_NUMERICSERV};
    *line = (struct dns_line){.fd = -1,
                              .way = way,
                              .mono_end_ns = clock_mono_ns() + timeout_ns,
                              .is_stopping = is_stopping};
    TRY(dns_host_of(url, host, port, err));
    int problem = getaddrinfo(host, port, &hints, &found);
    if (problem != 0) {
        return err_set(err, ST_TIMEOUT, "%s: %s", host, gai_strerror(problem));
    }
    struct err why = {0};
    enum fs_status status = ST_TIMEOUT;
    for (const struct addrinfo *each = found; each != NULL && status == ST_TIMEOUT;
         each = each->ai_next) {
        dns_close(line);
        err_reset(&why);
        status = connect_to(line, each, &why);
    }
    freeaddrinfo(found);
    if (status != ST_OK) {
        dns_close(line);
        (void)err_set(err, status, "%s", why.text);
    }
    return status;
}

void dns_close(struct dns_line *line)
{
    if (line->fd >= 0) {
        close(line->fd);
        line->fd = -1;
    }
}

enum fs_status dns_send(struct dns_line *line, const struct strbuf *message, struct err *err)
{
    size_t sent = 0;
    const char size[2] = {(char)(message->length >> 8), (char)message->length};
    if (message->has_failed || message->length > MESSAGE_MOST_BYTES) {
        return err_set(err, ST_INVALID, "the message is too long for DNS");
    }
    TEXT_BUF(framed);
    strbuf_put_bytes(&framed, size, line->way == DNS_BY_TCP ? 2 : 0);
    strbuf_put_bytes(&framed, message->text, message->length);
    if (framed.has_failed) {
        return ST_NO_MEMORY;
    }
    while (sent < framed.length) {
        ssize_t bytes = send(line->fd, framed.text + sent, framed.length - sent, MSG_NOSIGNAL);
        if (bytes > 0) {
            sent += (size_t)bytes;
        } else if (errno == EAGAIN || errno == EINTR) {
            TRY(await(line, POLLOUT, err));
        } else {
            return err_set_errno(err, ST_TIMEOUT, errno, "cannot send the message");
        }
    }
    return ST_OK;
}

/* Receive exactly `wanted` bytes over TCP, or one datagram. */
static enum fs_status receive_bytes(struct dns_line *line, char *out, size_t wanted,
                                    size_t *received, struct err *err)
{
    bool is_stream = line->way == DNS_BY_TCP;
    *received = 0;
    while (*received == 0 || (is_stream && *received < wanted)) {
        TRY(await(line, POLLIN, err));
        ssize_t bytes = recv(line->fd, out + *received, wanted - *received, 0);
        if (bytes > 0) {
            *received += (size_t)bytes;
        } else if (bytes == 0 && is_stream) {
            return err_set(err, ST_TIMEOUT,
                           "the connection closed before the response was complete");
        } else if (bytes < 0 && errno == ECONNREFUSED) {
            return err_set_errno(err, ST_REFUSED, errno, "no response");
        } else if (bytes < 0 && errno != EAGAIN && errno != EINTR) {
            return err_set_errno(err, ST_TIMEOUT, errno, "no response");
        }
    }
    return ST_OK;
}

enum fs_status dns_receive(struct dns_line *line, struct strbuf *out, struct err *err)
{
    size_t wanted = MESSAGE_MOST_BYTES;
    size_t received = 0;
    strbuf_reset(out);
    if (line->way == DNS_BY_TCP) {
        char size[2];
        TRY(receive_bytes(line, size, 2, &received, err));
        wanted = (size_t)((uint8_t)size[0] << 8 | (uint8_t)size[1]);
    }
    if (wanted == 0 || !strbuf_reserve(out, wanted)) {
        return wanted == 0 ? err_set(err, ST_TIMEOUT, "the response is empty") : err_no_memory(err);
    }
    enum fs_status status = receive_bytes(line, out->text, wanted, &received, err);
    out->length = status == ST_OK ? received : 0;
    out->text[out->length] = '\0';
    return status;
}
