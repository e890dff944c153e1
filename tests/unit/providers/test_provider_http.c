/*
 * test_provider_http.c - the key goes along and is forgotten; a status says no more than it knows.
 */
#include "providers/provider_http.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "support/net/peer_thread.h"

#include "support/cmocka_all.h"

static const struct provider_driver none = {.traits = {.type = "none"}};

static enum fs_status fetch(void *context, struct strbuf *out, struct err *err)
{
    unsigned *fetched = context;
    if (*fetched == 2) {
        return err_set(err, ST_NOT_FOUND, "no variable API_KEY");
    }
    ++*fetched;
    strbuf_put(out, "s3cret");
    return ST_OK;
}

static void the_key_is_fetched_for_each_request(void **state)
{
    (void)state;
    struct peer_thread server;
    struct provider *provider = NULL;
    struct http_call_answer answer = {0};
    struct err err = {0};
    unsigned fetched = 0;
    struct provider_options options = {
        .name = "main", .type = "none", .key = {.fetch = fetch, .context = &fetched}};
    peer_thread_begin(&server, PEER_REPLIES, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}");
    assert_int_equal(provider_open_driver(&provider, &none, &options, NULL), ST_OK);
    struct provider_request request = {
        .method = "GET", .url = server.url, .key_header = "Authorization", .key_before = "Bearer "};
    assert_int_equal(provider_request(provider, &request, &answer, NULL), ST_OK);
    assert_int_equal(provider_request(provider, &request, &answer, NULL), ST_OK);
    assert_int_equal(provider_read_status(provider, &answer, "", NULL), ST_OK);
    assert_int_equal(provider_request(provider, &request, &answer, &err), ST_NOT_FOUND);
    assert_string_equal(err.text, "no variable API_KEY");
    peer_thread_stop(&server);
    assert_int_equal(server.peer.accepted, 2);
    assert_non_null(strstr(server.peer.last_request, "\r\nAuthorization: Bearer s3cret\r\n"));
    http_call_end(&answer);
    provider_close(provider);
    peer_thread_end(&server);
}

#define RESPONSE(status, more) "HTTP/1.1 " status " X\r\n" more "Content-Length: 4\r\n\r\nBusy"

static void only_a_transient_failure_of_a_read_is_retried(void **state)
{
    (void)state;
    static const char *const codes[] = {"Busy", NULL};
    static const struct {
        const char *method, *reply;
        const char *const *codes;
        int64_t limit_ns; /* 0: no deadline */
        enum peer_mode mode;
        unsigned requests;
    } rows[] = {
        {"GET", RESPONSE("400", ""), codes, 0, PEER_REPLIES, 5},
        {"GET", RESPONSE("400", ""), NULL, 0, PEER_REPLIES, 1},
        {"GET", RESPONSE("429", ""), NULL, 0, PEER_REPLIES, 1},
        {"GET", RESPONSE("503", "Retry-After: 60\r\n"), NULL, 0, PEER_REPLIES, 1},
        {"GET", RESPONSE("503", "Retry-After: 4\r\n"), NULL, 4 * NS_PER_S, PEER_REPLIES, 1},
        {"GET", "", NULL, 0, PEER_SILENT, 2},
        {"POST", RESPONSE("503", ""), NULL, 0, PEER_REPLIES, 1},
        {"PATCH", "", NULL, 0, PEER_CLOSES, 1},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct peer_thread server;
        struct provider *provider = NULL;
        struct http_call_answer answer = {0};
        const struct provider_options options = {.name = "main", .type = "none"};
        peer_thread_begin(&server, rows[i].mode, rows[i].reply);
        assert_int_equal(provider_open_driver(&provider, &none, &options, NULL), ST_OK);
        provider->mono_end_ns =
            rows[i].limit_ns > 0 ? clock_mono_ns() + rows[i].limit_ns : INT64_MAX;
        const struct provider_request request = {
            .method = rows[i].method,
            .url = server.url,
            .timeout_ns = rows[i].mode == PEER_SILENT ? 300 * NS_PER_MS : 0,
            .transient_codes = rows[i].codes};
        assert_int_equal(provider_request(provider, &request, &answer, NULL), ST_OK);
        peer_thread_stop(&server);
        assert_int_equal(server.peer.accepted, rows[i].requests);
        http_call_end(&answer);
        provider_close(provider);
        peer_thread_end(&server);
    }
}

/* ---- a list that does not end ---- */

#define PAGE_BYTES ((size_t)24 << 20)
#define PAGES 4

/* Answers each question by a page. */
static void *give_pages(void *context)
{
    static const char head[] =
        "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 25165824\r\n\r\n";
    char request[1024];
    char *page = calloc(1, PAGE_BYTES);
    int fd = -1;
    assert_non_null(page);
    while ((fd = accept(*(int *)context, NULL, NULL)) >= 0) {
        size_t at = 0;
        ssize_t sent = recv(fd, request, sizeof(request), 0) > 0
                           ? send(fd, head, sizeof(head) - 1, MSG_NOSIGNAL)
                           : 0;
        while (sent > 0 && at < PAGE_BYTES) {
            sent = send(fd, page + at, PAGE_BYTES - at, MSG_NOSIGNAL);
            at += sent > 0 ? (size_t)sent : 0;
        }
        close(fd);
    }
    free(page);
    return NULL;
}

static enum fs_status read_pages(struct provider *provider, struct strbuf *out, struct err *err)
{
    const struct provider_request request = {.method = "GET", .url = provider->options.url};
    enum fs_status status = ST_OK;
    for (int i = 0; i < PAGES && status == ST_OK; i++) {
        struct http_call_answer answer = {0};
        status = provider_request(provider, &request, &answer, err);
        status = status == ST_OK ? provider_read_status(provider, &answer, "", err) : status;
        strbuf_put(out, status == ST_OK ? "page " : "");
        http_call_end(&answer);
    }
    return status;
}

static const struct provider_driver paged = {.traits = {.type = "paged"}, .snapshot = read_pages};

static void all_answers_together_have_one_limit(void **state)
{
    (void)state;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t bytes = sizeof(address);
    struct provider *provider = NULL;
    struct err err = {0};
    struct strbuf out;
    pthread_t thread;
    char url[64];
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (const struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(listen(fd, 8), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &bytes), 0);
    snprintf(url, sizeof(url), "http://127.0.0.1:%u/", ntohs(address.sin_port));
    const struct provider_options options = {.name = "main", .type = "paged", .url = url};
    assert_int_equal(provider_open_driver(&provider, &paged, &options, NULL), ST_OK);
    assert_int_equal(pthread_create(&thread, NULL, give_pages, &fd), 0);
    for (int i = 0; i < 2; i++) { /* each call anew */
        strbuf_init(&out, alloc_heap());
        assert_int_equal(provider_snapshot(provider, &out, &err), ST_TIMEOUT);
        assert_string_equal(err.text, "provider main: the response is larger than the limit of 64 "
                                      "MiB for all pages together");
        assert_string_equal(out.text, "page page ");
        strbuf_destroy(&out);
    }
    shutdown(fd, SHUT_RDWR);
    pthread_join(thread, NULL);
    close(fd);
    provider_close(provider);
}

static struct http_call_answer answer_of(int status, const char *headers)
{
    struct http_call_answer answer = {.outcome = HTTP_ANSWERED, .status = status};
    strbuf_init(&answer.headers, alloc_heap());
    strbuf_put(&answer.headers, headers);
    return answer;
}

static void a_status_tells_what_became_of_a_change(void **state)
{
    (void)state;
    static const struct {
        int status;
        enum provider_outcome outcome;
        int64_t retry_ns;
        const char *headers, *text;
    } rows[] = {
        {204, PROVIDER_OK, 0, "", ""},
        {302, PROVIDER_REFUSED, 0, "", "HTTP 302: why\\x07"},
        {422, PROVIDER_REFUSED, 0, "retry-after: 9\n", "HTTP 422: why\\x07"},
        {429, PROVIDER_REFUSED, 9 * NS_PER_S, "retry-after: 9\n", "HTTP 429: why\\x07"},
        {429, PROVIDER_REFUSED, 5 * NS_PER_S, "retry-after: Wed\n", "HTTP 429: why\\x07"},
        {502, PROVIDER_UNKNOWN, 0, "", "HTTP 502: why\\x07"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct http_call_answer answer = answer_of(rows[i].status, rows[i].headers);
        struct provider_reply reply = {0};
        provider_set_outcome(&answer, "why\a", &reply);
        assert_int_equal(reply.outcome, rows[i].outcome);
        assert_int_equal(reply.retry_ns, rows[i].retry_ns);
        assert_string_equal(reply.text, rows[i].text);
        http_call_end(&answer);
    }
}

static void silence_is_no_refusal_unless_nothing_was_sent(void **state)
{
    (void)state;
    struct provider_reply reply = {0};
    struct http_call_answer answer = {.outcome = HTTP_RESET, .status = 204, .reason = "reset"};
    provider_set_outcome(&answer, "", &reply);
    assert_int_equal(reply.outcome, PROVIDER_UNKNOWN);
    assert_string_equal(reply.text, "reset");
    answer.is_unsent = true;
    provider_set_outcome(&answer, "", &reply);
    assert_int_equal(reply.outcome, PROVIDER_REFUSED);
    assert_true(reply.is_unsent);
}

static void a_reading_says_who_did_not_answer(void **state)
{
    (void)state;
    static const struct {
        int status;
        enum fs_status wanted;
    } rows[] = {{401, ST_REFUSED}, {403, ST_REFUSED}, {404, ST_NOT_FOUND},
                {500, ST_TIMEOUT}, {422, ST_TIMEOUT}, {301, ST_TIMEOUT}};
    struct provider *provider = NULL;
    struct provider_options options = {.name = "main", .type = "none"};
    assert_int_equal(provider_open_driver(&provider, &none, &options, NULL), ST_OK);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct http_call_answer answer = answer_of(rows[i].status, "");
        assert_int_equal(provider_read_status(provider, &answer, "", NULL), rows[i].wanted);
        http_call_end(&answer);
    }
    struct err err = {0};
    struct http_call_answer answer = {.outcome = HTTP_REFUSED, .reason = "connection refused"};
    assert_int_equal(provider_read_status(provider, &answer, "", &err), ST_TIMEOUT);
    assert_string_equal(err.text, "provider main: connection refused");
    provider_close(provider);
}

static void a_snapshot_can_be_shown_and_is_the_same_json(void **state)
{
    (void)state;
    static const char json[] = "{\"a\":\t\"\xc3\xa4 \xe2\x80\x8b \xf0\x9f\x98\x80 \xff\"}\r\n";
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    provider_put_json(&out, json, strlen(json));
    assert_string_equal(out.text, "{\"a\": \"\\u00e4 \\u200b \\ud83d\\ude00 \\ufffd\"} \n");
    strbuf_destroy(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_key_is_fetched_for_each_request),
        cmocka_unit_test(only_a_transient_failure_of_a_read_is_retried),
        cmocka_unit_test(all_answers_together_have_one_limit),
        cmocka_unit_test(a_status_tells_what_became_of_a_change),
        cmocka_unit_test(silence_is_no_refusal_unless_nothing_was_sent),
        cmocka_unit_test(a_reading_says_who_did_not_answer),
        cmocka_unit_test(a_snapshot_can_be_shown_and_is_the_same_json),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
