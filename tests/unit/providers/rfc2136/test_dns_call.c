/*
 * test_dns_call.c - nobody there, silence and half an answer are told apart.
 */
#include "providers/rfc2136/dns_call.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "farshore/base/duration.h"

#include "support/cmocka_all.h"

/* A socket of the test's own on a port of 127.0.0.1, and its URL. */
static int serve(int kind, char url[64])
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t bytes = sizeof(address);
    int fd = socket(AF_INET, kind, 0);
    assert_int_equal(bind(fd, (const struct sockaddr *)&address, sizeof(address)), 0);
    assert_true(kind == SOCK_DGRAM || listen(fd, 8) == 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &bytes), 0);
    snprintf(url, 64, "dns://127.0.0.1:%u", ntohs(address.sin_port));
    return fd;
}

static void assert_host(const char *url, const char *host, const char *port)
{
    char found_host[256];
    char found_port[8];
    enum fs_status status = dns_host_of(url, found_host, found_port, NULL);
    assert_int_equal(status, host != NULL ? ST_OK : ST_INVALID);
    if (host != NULL) {
        assert_string_equal(found_host, host);
        assert_string_equal(found_port, port);
    }
}

static void a_url_names_host_and_port(void **state)
{
    (void)state;
    assert_host("dns://192.0.2.5", "192.0.2.5", "53");
    assert_host("dns://ns1.example.org:5353/", "ns1.example.org", "5353");
    assert_host("dns://[2001:db8::1]:53", "2001:db8::1", "53");
    assert_host("dns://[2001:db8::1]", "2001:db8::1", "53");
    assert_host("dns://", NULL, NULL);
    assert_host("dns://[2001:db8::1", NULL, NULL);
    assert_host("dns://a:123456", NULL, NULL);
    assert_host("http://a", NULL, NULL);
    assert_host(NULL, NULL, NULL);
}

static void nobody_there_is_known_at_once(void **state)
{
    (void)state;
    char url[64];
    struct dns_line line;
    struct strbuf message;
    strbuf_init(&message, alloc_heap());
    strbuf_put(&message, "question");
    close(serve(SOCK_STREAM, url));
    assert_int_equal(dns_open(&line, url, DNS_BY_TCP, 10 * NS_PER_S, NULL, NULL), ST_TIMEOUT);
    assert_int_equal(line.fd, -1);
    assert_int_equal(dns_open(&line, url, DNS_BY_UDP, 10 * NS_PER_S, NULL, NULL), ST_OK);
    assert_int_equal(dns_send(&line, &message, NULL), ST_OK);
    assert_int_equal(dns_receive(&line, &message, NULL), ST_REFUSED);
    dns_close(&line);
    strbuf_destroy(&message);
}

static void silence_ends_in_time_and_when_told(void **state)
{
    (void)state;
    char url[64];
    struct dns_line line;
    struct strbuf answer;
    atomic_bool is_stopping = false;
    int fd = serve(SOCK_DGRAM, url);
    strbuf_init(&answer, alloc_heap());
    assert_int_equal(dns_open(&line, url, DNS_BY_UDP, 80 * NS_PER_MS, &is_stopping, NULL), ST_OK);
    assert_int_equal(dns_receive(&line, &answer, NULL), ST_TIMEOUT);
    is_stopping = true;
    assert_int_equal(dns_receive(&line, &answer, NULL), ST_AGAIN);
    dns_close(&line);
    close(fd);
    strbuf_destroy(&answer);
}

static void a_stream_has_whole_messages_or_none(void **state)
{
    (void)state;
    char url[64];
    struct dns_line line;
    struct strbuf message;
    struct err err = {0};
    int fd = serve(SOCK_STREAM, url);
    strbuf_init(&message, alloc_heap());
    strbuf_put(&message, "question");
    assert_int_equal(dns_open(&line, url, DNS_BY_TCP, 10 * NS_PER_S, NULL, NULL), ST_OK);
    assert_int_equal(dns_send(&line, &message, NULL), ST_OK);
    int peer = accept(fd, NULL, NULL);
    char heard[16];
    assert_int_equal(recv(peer, heard, 10, MSG_WAITALL), 10);
    assert_memory_equal(heard, "\0\10question", 10);
    assert_int_equal(send(peer, "\0\3one\0\3tw", 9, 0), 9);
    close(peer);
    assert_int_equal(dns_receive(&line, &message, NULL), ST_OK);
    assert_string_equal(message.text, "one");
    assert_int_equal(dns_receive(&line, &message, &err), ST_TIMEOUT);
    assert_string_equal(err.text, "the connection closed before the response was complete");
    dns_close(&line);
    close(fd);
    strbuf_destroy(&message);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_url_names_host_and_port),
        cmocka_unit_test(nobody_there_is_known_at_once),
        cmocka_unit_test(silence_ends_in_time_and_when_told),
        cmocka_unit_test(a_stream_has_whole_messages_or_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
