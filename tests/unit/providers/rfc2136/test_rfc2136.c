/*
 * test_rfc2136.c - a copy of the zone that cannot be had ends, and says why. The rest is in tests/integration/dns/provider_rfc2136.py.
 */
#include "farshore/providers/provider.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "farshore/base/duration.h"

#include "support/cmocka_all.h"

static enum fs_status fetch(void *context, struct strbuf *out, struct err *err)
{
    (void)context;
    (void)err;
    strbuf_put(out, "bG9vcGJhY2sgb25seSwgZm9yIHRlc3RzIGFsb25lISE=");
    return ST_OK;
}

/* A port of 127.0.0.1 where somebody may knock, and a provider behind it. */
static int serve(struct provider **provider)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t bytes = sizeof(address);
    char url[64];
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (const struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(listen(fd, 8), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &bytes), 0);
    snprintf(url, sizeof(url), "dns://127.0.0.1:%u", ntohs(address.sin_port));
    const struct provider_options options = {.name = "main",
                                             .type = "rfc2136",
                                             .url = url,
                                             .zone = "example.org.",
                                             .key_name = "flip",
                                             .key = {.fetch = fetch}};
    assert_int_equal(provider_open(provider, &options, NULL), ST_OK);
    return fd;
}

static void assert_no_copy(struct provider *provider, const char *part)
{
    struct strbuf zone;
    struct err err = {0};
    strbuf_init(&zone, alloc_heap());
    assert_int_not_equal(provider_snapshot(provider, &zone, &err), ST_OK);
    if (strstr(err.text, part) == NULL) {
        fail_msg("it says: %s", err.text);
    }
    strbuf_destroy(&zone);
}

static void who_takes_no_connections_gives_no_copy(void **state)
{
    (void)state;
    struct provider *provider = NULL;
    close(serve(&provider));
    assert_no_copy(provider, "cannot connect");
    provider_close(provider);
}

/* Answers, each whole and none signed, as long as anybody reads them. */
static void *babble(void *context)
{
    char request[512];
    int fd = accept(*(int *)context, NULL, NULL);
    ssize_t got = recv(fd, request, sizeof(request), 0);
    char answer[14] = {0, 12, request[2], request[3], (char)0x84};
    while (got > 0 && send(fd, answer, sizeof(answer), MSG_NOSIGNAL) > 0) {
    }
    close(fd);
    return NULL;
}

static void a_transfer_that_is_never_signed_ends(void **state)
{
    (void)state;
    struct provider *provider = NULL;
    pthread_t thread;
    int fd = serve(&provider);
    alarm(60);
    assert_int_equal(pthread_create(&thread, NULL, babble, &fd), 0);
    assert_no_copy(provider, "NOERROR (the response has a wrong signature)");
    alarm(0);
    pthread_join(thread, NULL);
    close(fd);
    provider_close(provider);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_takes_no_connections_gives_no_copy),
        cmocka_unit_test(a_transfer_that_is_never_signed_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
