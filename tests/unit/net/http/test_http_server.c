/*
 * test_http_server.c - listen addresses, the request parser, and the server over loopback sockets.
 *
 * The test turns the server's loop itself between the steps of its clients.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <ev.h>

#include "farshore/base/duration.h"
#include "farshore/net/http_server.h"

#define LARGE_BYTES ((size_t)16 << 20) /* more than the kernel buffers for a socket */
#define NEVER_NS (60 * NS_PER_MINUTE)
#define GET_SMALL "GET /small HTTP/1.1\r\n\r\n"
#define GET_LARGE "GET /large HTTP/1.1\r\n\r\n"

struct world {
    struct ev_loop *loop;
    struct http_server *server;
    struct http_body *large;
    struct strbuf reply;
};

static struct http_response respond(void *context, const struct http_request_head *request)
{
    struct world *world = context;
    return (struct http_response){.status = "200 OK",
                                  .text = "small\n",
                                  .body =
                                      strcmp(request->path, "/large") == 0 ? world->large : NULL};
}

static void world_open(struct world *world, int64_t timeout_ns)
{
    *world = (struct world){.loop = ev_loop_new(EVFLAG_AUTO), .large = http_body_new()};
    strbuf_init(&world->reply, alloc_heap());
    const struct http_server_options options = {.loop = world->loop,
                                                .address = listen_address_loopback(0),
                                                .timeout_ns = timeout_ns,
                                                .evicts_oldest = true,
                                                .respond = respond,
                                                .context = world};
    assert_int_equal(http_server_open(&options, &world->server, NULL), ST_OK);
}

/* Numbered lines, so that a byte out of place shows. */
static void fill_large(struct world *world)
{
    for (unsigned i = 0; world->large->text.length < LARGE_BYTES; i++) {
        strbuf_printf(&world->large->text, "%1000u\n", i);
    }
}

static void world_close(struct world *world)
{
    http_server_close(world->server);
    assert_int_equal(world->large->references, 1);
    http_body_release(world->large);
    strbuf_destroy(&world->reply);
    ev_loop_destroy(world->loop);
}

static int send_request(struct world *world, const char *text)
{
    const struct listen_address *address = http_server_address(world->server);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(connect(fd, &address->any, sizeof(address->v4)), 0);
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
    return fd;
}

/* Everything until the server closes the connection. */
static const char *read_reply(struct world *world, int fd)
{
    char bytes[65536];
    strbuf_reset(&world->reply);
    for (ssize_t got = -1; got != 0;) {
        ev_run(world->loop, EVRUN_NOWAIT);
        got = recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT);
        if (got < 0) {
            assert_int_equal(errno, EAGAIN);
            usleep(1000);
        } else {
            strbuf_put_bytes(&world->reply, bytes, (size_t)got);
        }
    }
    close(fd);
    return world->reply.text;
}

static const char *read_body(struct world *world, int fd)
{
    const char *end = strstr(read_reply(world, fd), "\r\n\r\n");
    assert_non_null(end);
    return end + 4;
}

static void an_address_without_a_host_is_loopback(void **state)
{
    static const char *const cases[][2] = {
        {"9464", "127.0.0.1:9464"},           {":9464", "127.0.0.1:9464"},
        {"localhost:9464", "127.0.0.1:9464"}, {"0.0.0.0:9464", "0.0.0.0:9464"},
        {"[::]:65535", "[::]:65535"},         {"[0:0::1]:0", "[::1]:0"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct listen_address address;
        char text[LISTEN_ADDRESS_TEXT_BYTES];
        assert_int_equal(listen_address_parse(cases[i][0], &address, NULL), ST_OK);
        assert_string_equal(listen_address_print(&address, text), cases[i][1]);
    }
}

static void other_addresses_are_refused(void **state)
{
    static const char *const cases[] = {"",          ":",
                                        "65536",     "-1",
                                        "127.0.0.1", "::1",
                                        "[::]",      "[]:9464",
                                        "::1:9464",  "example.org:9464",
                                        "1:9464",    "http://127.0.0.1:9464"};
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct listen_address address;
        assert_int_equal(listen_address_parse(cases[i], &address, NULL), ST_INVALID);
    }
}

static void a_request_is_complete_at_its_empty_line(void **state)
{
    char text[] = "GET /metrics?a=b HTTP/1.1\r\nHost: x\r\n\r\n";
    struct http_request_head request;
    (void)state;
    for (size_t count = 0; count < sizeof(text) - 1; count++) {
        assert_int_equal(http_request_parse(text, count, &request), HTTP_REQUEST_PARTIAL);
    }
    assert_int_equal(http_request_parse(text, sizeof(text) - 1, &request), HTTP_REQUEST_COMPLETE);
    assert_string_equal(request.method, "GET");
    assert_string_equal(request.path, "/metrics");
}

static void malformed_request_lines_are_refused(void **state)
{
    static const char *const cases[] = {"",
                                        "GET",
                                        "GET /",
                                        " / HTTP/1.1",
                                        "GET  HTTP/1.1",
                                        "GET x HTTP/1.1",
                                        "GET /\033 HTTP/1.1",
                                        "PRI * HTTP/2.0"};
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[64];
        struct http_request_head request;
        snprintf(text, sizeof(text), "%s\r\n\r\n", cases[i]);
        assert_int_equal(http_request_parse(text, strlen(text), &request), HTTP_REQUEST_MALFORMED);
    }
}

static void head_gets_the_length_and_no_body(void **state)
{
    struct world world;
    (void)state;
    world_open(&world, NEVER_NS);
    strbuf_put(&world.large->text, "123");
    assert_string_equal(read_body(&world, send_request(&world, "HEAD /small HTTP/1.1\n\n")), "");
    assert_non_null(strstr(world.reply.text, "Content-Length: 6\r\n"));
    assert_string_equal(read_body(&world, send_request(&world, "HEAD /large HTTP/1.1\n\n")), "");
    assert_non_null(strstr(world.reply.text, "Content-Length: 3\r\n"));
    world_close(&world);
}

static void a_slow_reader_delays_no_other_client_and_gets_every_byte(void **state)
{
    struct world world;
    (void)state;
    world_open(&world, NEVER_NS);
    fill_large(&world);
    int slow = send_request(&world, GET_LARGE);
    close(send_request(&world, GET_LARGE)); /* this client leaves without its response */
    assert_string_equal(read_body(&world, send_request(&world, GET_SMALL)), "small\n");
    assert_int_equal(strcmp(read_body(&world, slow), world.large->text.text), 0);
    world_close(&world);
}

static void a_client_that_stalls_is_closed_at_its_deadline(void **state)
{
    struct world world;
    (void)state;
    world_open(&world, 50 * NS_PER_MS);
    fill_large(&world);
    int deaf = send_request(&world, GET_LARGE);
    assert_string_equal(read_reply(&world, send_request(&world, "")), "");
    assert_int_equal(world.large->references, 1); /* the deadline of the first client was earlier */
    close(deaf);
    world_close(&world);
}

static void a_new_client_replaces_the_oldest_of_a_full_table(void **state)
{
    struct world world;
    int idle[HTTP_SERVER_CLIENTS];
    (void)state;
    world_open(&world, NEVER_NS);
    for (size_t i = 0; i < HTTP_SERVER_CLIENTS; i++) {
        idle[i] = send_request(&world, "");
    }
    assert_string_equal(read_body(&world, send_request(&world, GET_SMALL)), "small\n");
    assert_string_equal(read_reply(&world, idle[0]), "");
    for (size_t i = 1; i < HTTP_SERVER_CLIENTS; i++) {
        assert_int_equal(send(idle[i], GET_SMALL, strlen(GET_SMALL), 0), strlen(GET_SMALL));
        assert_string_equal(read_body(&world, idle[i]), "small\n");
    }
    world_close(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_address_without_a_host_is_loopback),
        cmocka_unit_test(other_addresses_are_refused),
        cmocka_unit_test(a_request_is_complete_at_its_empty_line),
        cmocka_unit_test(malformed_request_lines_are_refused),
        cmocka_unit_test(head_gets_the_length_and_no_body),
        cmocka_unit_test(a_slow_reader_delays_no_other_client_and_gets_every_byte),
        cmocka_unit_test(a_client_that_stalls_is_closed_at_its_deadline),
        cmocka_unit_test(a_new_client_replaces_the_oldest_of_a_full_table),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
