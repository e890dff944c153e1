/*
 * test_resolve.c - a name is asked of a server on loopback, and only its own answer counts.
 */
#include <arpa/inet.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lab/env/resolve.h"
#include "support/cmocka_all.h"

#define HEADER_BYTES 12
#define EDNS_BYTES 11 /* the record after the question, which this server drops */

/* A server for one question. */
struct server {
    int fd, port;
    int id_shift;        /* of the answer's id */
    unsigned char rcode; /* and its answers, then: */
    int answers;
    pthread_t thread;
};

static void *serve(void *context)
{
    /* A name that points at the question, A, IN, 5 s, 127.0.2.1 and 127.0.1.1. */
    static const unsigned char rows[2][16] = {
        {0xc0, HEADER_BYTES, 0, 1, 0, 1, 0, 0, 0, 5, 0, 4, 127, 0, 2, 1},
        {0xc0, HEADER_BYTES, 0, 1, 0, 1, 0, 0, 0, 9, 0, 4, 127, 0, 1, 1}};
    struct server *server = context;
    unsigned char bytes[512];
    struct sockaddr_in peer;
    socklen_t peer_bytes = sizeof(peer);
    ssize_t length = recvfrom(server->fd, bytes, sizeof(bytes) - sizeof(rows), 0,
                              (struct sockaddr *)&peer, &peer_bytes);
    if (length < HEADER_BYTES + EDNS_BYTES) {
        return NULL;
    }
    length -= EDNS_BYTES;
    bytes[11] = 0;
    bytes[1] = (unsigned char)(bytes[1] + server->id_shift);
    bytes[2] |= 0x80;
    bytes[3] = server->rcode;
    bytes[7] = (unsigned char)server->answers;
    memcpy(bytes + length, rows, sizeof(rows));
    (void)sendto(server->fd, bytes, (size_t)length + (size_t)server->answers * sizeof(rows[0]), 0,
                 (const struct sockaddr *)&peer, peer_bytes);
    return NULL;
}

static bool ask(struct server *server, const char *host, struct resolved *out)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t bytes = sizeof(address);
    server->fd = socket(AF_INET, SOCK_DGRAM, 0);
    assert_int_equal(bind(server->fd, (struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(getsockname(server->fd, (struct sockaddr *)&address, &bytes), 0);
    server->port = ntohs(address.sin_port);
    assert_int_equal(pthread_create(&server->thread, NULL, serve, server), 0);
    bool is_good = resolve_host(server->port, host, server->id_shift != 0 ? 300 : 10000, out);
    pthread_join(server->thread, NULL);
    close(server->fd);
    return is_good;
}

static void addresses_come_with_their_time(void **state)
{
    struct server server = {.answers = 2};
    struct resolved found;
    (void)state;
    assert_true(ask(&server, "nats.lab.test", &found));
    assert_string_equal(found.addresses, "127.0.1.1 127.0.2.1");
    assert_int_equal(found.ttl_ms, 5000);
    assert_true(resolved_has(&found, "127.0.1.1"));
    assert_true(resolved_has(&found, "127.0.2.1"));
    assert_false(resolved_has(&found, "127.0.1"));
    assert_false(resolved_has(&found, "127.0.2.11"));
}

static void what_has_no_address_leads_nowhere(void **state)
{
    struct server no_such_name = {.rcode = 3};
    struct server stranger = {.answers = 1, .id_shift = 1};
    struct resolved found;
    (void)state;
    assert_false(ask(&no_such_name, "nats.lab.test", &found));
    assert_false(ask(&stranger, "nats.lab.test", &found));
}

static void a_closed_port_is_told_at_once(void **state)
{
    struct server server = {.answers = 1};
    struct resolved found;
    (void)state;
    assert_true(ask(&server, "nats.lab.test", &found));
    assert_false(resolve_host(server.port, "nats.lab.test", 60000, &found));
    assert_false(resolve_host(server.port, "nats..test", 60000, &found)); /* no name */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_come_with_their_time),
        cmocka_unit_test(what_has_no_address_leads_nowhere),
        cmocka_unit_test(a_closed_port_is_told_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
