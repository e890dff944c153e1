/*
 * dns_peer.c - answers from a short list of records.
 */
#include "dns_peer.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "support/cmocka_all.h"

#define MESSAGE_BYTES 4096
#define CLASS_IN 1
#define POINTER_TO_QUESTION 0xc00c

struct message {
    uint8_t bytes[MESSAGE_BYTES];
    size_t length;
};

static void put_u16(struct message *out, unsigned value)
{
    out->bytes[out->length++] = (uint8_t)(value >> 8);
    out->bytes[out->length++] = (uint8_t)value;
}

static void put_u32(struct message *out, uint32_t value)
{
    put_u16(out, value >> 16);
    put_u16(out, value & 0xffff);
}

static void put_name(struct message *out, const char *name)
{
    while (*name != '\0' && strcmp(name, ".") != 0) {
        size_t length = strcspn(name, ".");
        out->bytes[out->length++] = (uint8_t)length;
        memcpy(out->bytes + out->length, name, length);
        out->length += length;
        name += length + 1;
    }
    out->bytes[out->length++] = 0;
}

static void put_data(struct message *out, const struct dns_peer_record *record)
{
    size_t at = out->length;
    out->length += 2;
    if (record->type == WIRE_A || record->type == WIRE_AAAA) {
        int family = record->type == WIRE_A ? AF_INET : AF_INET6;
        assert_int_equal(inet_pton(family, record->value, out->bytes + out->length), 1);
        out->length += record->type == WIRE_A ? 4 : 16;
    } else if (record->type == WIRE_TXT) {
        out->bytes[out->length++] = (uint8_t)strlen(record->value);
        memcpy(out->bytes + out->length, record->value, strlen(record->value));
        out->length += strlen(record->value);
    } else {
        put_name(out, record->value);
    }
    size_t length = out->length - at - 2;
    out->bytes[at] = (uint8_t)(length >> 8);
    out->bytes[at + 1] = (uint8_t)length;
}

static void put_head(struct message *out, uint16_t type, uint32_t ttl_s)
{
    put_u16(out, type);
    put_u16(out, CLASS_IN);
    put_u32(out, ttl_s);
}

static void put_soa(const struct dns_peer *peer, struct message *out)
{
    put_name(out, peer->zone);
    put_head(out, WIRE_SOA, 60);
    size_t at = out->length;
    out->length += 2;
    put_name(out, "ns1.");
    put_name(out, "admin.");
    put_u32(out, peer->serial);
    for (int i = 0; i < 4; i++) {
        put_u32(out, 5); /* the last one: how long a denial holds */
    }
    out->bytes[at] = 0;
    out->bytes[at + 1] = (uint8_t)(out->length - at - 2);
}

/* The answer to a question; 0: none is given. */
static size_t answer(struct dns_peer *peer, const uint8_t *bytes, size_t length, bool is_udp,
                     struct message *out)
{
    struct wire_reader in;
    struct wire_record question;
    bool is_question = wire_begin(&in, bytes, length) && wire_next(&in, &question);
    assert_true(is_question);
    bool is_recursive = (bytes[2] & 1) != 0;
    peer->questions++;
    peer->tcp_questions += is_udp ? 0 : 1;
    peer->recursive += is_recursive ? 1 : 0;
    peer->by_type[question.type & 0xff]++;
    if (peer->is_silent) {
        return 0;
    }
    memcpy(out->bytes, bytes, question.end);
    out->length = question.end;
    bool is_cut = is_udp && peer->cuts_udp;
    unsigned count = 0;
    bool has_name = false;
    for (size_t i = 0; i < DNS_PEER_SETS && !is_cut && peer->rcode == 0; i++) {
        const struct dns_peer_record *record = &peer->records[i];
        bool is_named = record->name != NULL && strcmp(record->name, question.name) == 0;
        has_name = has_name || is_named;
        if (is_named && (record->type == question.type || record->type == WIRE_CNAME)) {
            put_u16(out, POINTER_TO_QUESTION);
            put_head(out, record->type, record->ttl_s);
            put_data(out, record);
            count++;
        }
    }
    bool has_soa = count == 0 && !is_cut && peer->rcode == 0;
    if (has_soa) {
        put_soa(peer, out);
    }
    bool is_apex = strcmp(question.name, peer->zone) == 0;
    unsigned rcode = peer->rcode != 0 ? peer->rcode : has_soa && !has_name && !is_apex ? 3 : 0;
    out->bytes[2] = (uint8_t)(0x80 | (peer->is_cache ? 0 : 4) | (is_cut ? 2 : 0) | (bytes[2] & 1));
    out->bytes[3] = (uint8_t)((peer->is_cache ? 0x80 : 0) | rcode);
    memset(out->bytes + 6, 0, 6);
    out->bytes[7] = (uint8_t)count;
    out->bytes[9] = has_soa ? 1 : 0;
    return out->length;
}

static void on_udp(struct ev_loop *loop, ev_io *io, int events)
{
    struct dns_peer *peer = io->data;
    struct message out = {.length = 0};
    uint8_t bytes[MESSAGE_BYTES];
    struct sockaddr_in from;
    socklen_t from_length = sizeof(from);
    (void)loop;
    (void)events;
    ssize_t length =
        recvfrom(io->fd, bytes, sizeof(bytes), 0, (struct sockaddr *)&from, &from_length);
    if (length > 0 && answer(peer, bytes, (size_t)length, true, &out) > 0) {
        (void)sendto(io->fd, out.bytes, out.length, 0, (struct sockaddr *)&from, from_length);
    }
}

/* One question a connection; it has come whole by then, as it is small and local. */
static void on_tcp(struct ev_loop *loop, ev_io *io, int events)
{
    struct dns_peer *peer = io->data;
    struct message out = {.length = 0};
    uint8_t bytes[MESSAGE_BYTES];
    uint8_t head[2];
    (void)loop;
    (void)events;
    int fd = accept(io->fd, NULL, NULL);
    assert_true(fd >= 0);
    if (recv(fd, head, sizeof(head), MSG_WAITALL) == 2) {
        size_t length = (size_t)(head[0] << 8 | head[1]);
        assert_int_equal(recv(fd, bytes, length, MSG_WAITALL), length);
        if (answer(peer, bytes, length, false, &out) > 0) {
            uint8_t reply[MESSAGE_BYTES + 2];
            reply[0] = (uint8_t)(out.length >> 8);
            reply[1] = (uint8_t)out.length;
            memcpy(reply + 2, out.bytes, out.length);
            assert_int_equal(send(fd, reply, out.length + 2, MSG_NOSIGNAL), out.length + 2);
        }
    }
    close(fd);
}

/* Both sockets on one port: the second may be taken, then another pair is tried. */
static bool bind_both(struct dns_peer *peer)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof(address);
    peer->udp_fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    peer->tcp_fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(peer->udp_fd, (struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(getsockname(peer->udp_fd, (struct sockaddr *)&address, &length), 0);
    peer->port = ntohs(address.sin_port);
    if (bind(peer->tcp_fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
        listen(peer->tcp_fd, 8) == 0) {
        return true;
    }
    close(peer->udp_fd);
    close(peer->tcp_fd);
    return false;
}

void dns_peer_open(struct dns_peer *peer, struct ev_loop *loop, const char *zone)
{
    memset(peer, 0, sizeof(*peer));
    peer->loop = loop;
    peer->zone = zone;
    peer->serial = 1;
    while (!bind_both(peer)) {
    }
    snprintf(peer->address, sizeof(peer->address), "127.0.0.1:%d", peer->port);
    ev_io_init(&peer->udp, on_udp, peer->udp_fd, EV_READ);
    ev_io_init(&peer->tcp, on_tcp, peer->tcp_fd, EV_READ);
    peer->udp.data = peer->tcp.data = peer;
    ev_io_start(loop, &peer->udp);
    ev_io_start(loop, &peer->tcp);
}

void dns_peer_close(struct dns_peer *peer)
{
    ev_io_stop(peer->loop, &peer->udp);
    ev_io_stop(peer->loop, &peer->tcp);
    close(peer->udp_fd);
    close(peer->tcp_fd);
}

void dns_peer_set(struct dns_peer *peer, size_t place, const char *name, uint16_t type,
                  uint32_t ttl_s, const char *value)
{
    peer->records[place] = (struct dns_peer_record){name, type, ttl_s, value};
}
