/*
 * test_http_call.c - a request is made once, and what is said of it is so: above all, that nothing was sent.
 */
#include "farshore/net/http_call.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/thread.h"
#include "support/net/peer_thread.h"

#include "support/cmocka_all.h"

struct fixture {
    struct peer_thread server;
    char url[80];
    struct http_call_answer answer;
};

static void begin(struct fixture *fixture, enum peer_mode mode, const char *reply)
{
    memset(fixture, 0, sizeof(*fixture));
    peer_thread_begin(&fixture->server, mode, reply);
    snprintf(fixture->url, sizeof(fixture->url), "%s/zones", fixture->server.url);
}

static void end(struct fixture *fixture)
{
    http_call_end(&fixture->answer);
    peer_thread_end(&fixture->server);
}

static struct http_call_request request_of(const struct fixture *fixture)
{
    return (struct http_call_request){
        .method = "GET", .url = fixture->url, .timeout_ns = 10 * NS_PER_S, .most_bytes = 1000};
}

static const struct http_call_answer *ask(struct fixture *fixture,
                                          const struct http_call_request *request)
{
    assert_int_equal(http_call(request, &fixture->answer, NULL), ST_OK);
    return &fixture->answer;
}

static void assert_header(const struct http_call_answer *answer, const char *name,
                          const char *wanted)
{
    size_t length = 0;
    const char *value = http_call_header(answer, name, &length);
    assert_non_null(value);
    assert_int_equal(length, strlen(wanted));
    assert_memory_equal(value, wanted, length);
}

static void a_change_is_sent_as_it_is_and_answered(void **state)
{
    (void)state;
    static const struct http_header headers[] = {
        {"X-API-Key", "secret"}, {"Content-Type", "application/json"}, {"X-Empty", ""}};
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES,
          "HTTP/1.1 100 Continue\r\nX-Early: 1\r\n\r\n"
          "HTTP/1.1 422 No\r\nRetry-After:  7 \r\nX-None:\r\nContent-Length: 3\r\n\r\nno\n");
    struct http_call_request request = request_of(&fixture);
    request.method = "PATCH";
    request.headers = headers;
    request.header_count = 3;
    request.body = "{\"rrsets\":[]}";
    request.body_bytes = strlen(request.body);
    const struct http_call_answer *answer = ask(&fixture, &request);
    assert_int_equal(answer->outcome, HTTP_ANSWERED);
    assert_int_equal(answer->status, 422);
    assert_string_equal(answer->body.text, "no\n");
    assert_string_equal(answer->reason, "");
    assert_false(answer->is_unsent);
    assert_true(answer->elapsed_ns > 0);
    assert_header(answer, "retry-after", "7");
    assert_header(answer, "x-none", "");
    size_t length = 0;
    assert_null(http_call_header(answer, "x-early", &length));
    assert_null(http_call_header(answer, "retry", &length));
    peer_thread_stop(&fixture.server);
    const char *sent = fixture.server.peer.last_request;
    assert_non_null(strstr(sent, "PATCH /zones HTTP/1.1\r\n"));
    assert_non_null(strstr(sent, "\r\nX-API-Key: secret\r\n"));
    assert_non_null(strstr(sent, "\r\nContent-Type: application/json\r\n"));
    assert_non_null(strstr(sent, "\r\nX-Empty:\r\n"));
    assert_non_null(strstr(sent, "\r\n\r\n{\"rrsets\":[]}"));
    assert_int_equal(fixture.server.peer.accepted, 1);
    end(&fixture);
}

static void what_has_no_body_says_so_where_it_changes_something(void **state)
{
    (void)state;
    static const char *const methods[] = {"GET", "DELETE", "PUT"};
    for (size_t i = 0; i < 3; i++) {
        struct fixture fixture;
        begin(&fixture, PEER_REPLIES, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        struct http_call_request request = request_of(&fixture);
        request.method = methods[i];
        assert_int_equal(ask(&fixture, &request)->status, 200);
        peer_thread_stop(&fixture.server);
        const char *sent = fixture.server.peer.last_request;
        assert_memory_equal(sent, methods[i], strlen(methods[i]));
        assert_int_equal(strstr(sent, "\r\nContent-Length: 0\r\n") != NULL, i == 2);
        assert_null(strstr(sent, "Content-Type"));
        end(&fixture);
    }
}

static void what_never_left_is_unsent(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_SILENT, NULL);
    struct http_call_request request = request_of(&fixture);
    snprintf(fixture.url, sizeof(fixture.url), "http://127.0.0.1:%d/", peer_free_port());
    assert_int_equal(ask(&fixture, &request)->outcome, HTTP_REFUSED);
    assert_true(fixture.answer.is_unsent);
    /* The peer takes the connection and says nothing to the handshake: the request waits for it. */
    snprintf(fixture.url, sizeof(fixture.url), "https://127.0.0.1:%d/", fixture.server.peer.port);
    request.timeout_ns = 100 * NS_PER_MS;
    assert_int_equal(ask(&fixture, &request)->outcome, HTTP_TIMEOUT);
    assert_true(fixture.answer.is_unsent);
    peer_thread_stop(&fixture.server);
    end(&fixture);
}

static void what_left_without_a_whole_answer_is_not_unsent(void **state)
{
    (void)state;
    static const struct {
        enum peer_mode mode;
        enum http_outcome outcome;
        const char *reply;
    } rows[] = {
        {PEER_CLOSES, HTTP_RESET, NULL},
        {PEER_SILENT, HTTP_TIMEOUT, NULL},
        {PEER_REPLIES, HTTP_RESET, "HTTP/1.1 204 OK\r\nContent-Length"},
        {PEER_REPLIES, HTTP_RESET, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{}"},
        {PEER_HOLDS, HTTP_TIMEOUT, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{}"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct fixture fixture;
        begin(&fixture, rows[i].mode, rows[i].reply);
        struct http_call_request request = request_of(&fixture);
        request.timeout_ns = rows[i].outcome == HTTP_TIMEOUT ? 200 * NS_PER_MS : 10 * NS_PER_S;
        const struct http_call_answer *answer = ask(&fixture, &request);
        assert_int_equal(answer->outcome, rows[i].outcome);
        assert_false(answer->is_unsent);
        assert_true(answer->reason[0] != '\0');
        peer_thread_stop(&fixture.server);
        assert_int_equal(fixture.server.peer.accepted, 1);
        end(&fixture);
    }
}

static void an_answer_that_is_too_long_is_none(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok\n");
    struct http_call_request request = request_of(&fixture);
    request.most_bytes = 2;
    assert_int_equal(ask(&fixture, &request)->outcome, HTTP_FAILED);
    assert_string_equal(fixture.answer.reason, "the response is larger than the limit of 2 bytes");
    assert_false(fixture.answer.is_unsent);
    request.most_bytes = 3;
    assert_int_equal(ask(&fixture, &request)->outcome, HTTP_ANSWERED);
    peer_thread_stop(&fixture.server);
    end(&fixture);
}

static void *set_soon(void *flag)
{
    struct timespec soon = {.tv_nsec = 50 * NS_PER_MS};
    nanosleep(&soon, NULL);
    atomic_store((atomic_bool *)flag, true);
    return NULL;
}

static void a_wish_to_stop_ends_it(void **state)
{
    (void)state;
    struct fixture fixture;
    atomic_bool is_stopping = true;
    pthread_t thread;
    begin(&fixture, PEER_SILENT, NULL);
    struct http_call_request request = request_of(&fixture);
    request.timeout_ns = 3600 * NS_PER_S;
    request.is_stopping = &is_stopping;
    assert_int_equal(ask(&fixture, &request)->outcome, HTTP_FAILED);
    assert_string_equal(fixture.answer.reason, "stopped");
    assert_true(fixture.answer.is_unsent);
    is_stopping = false;
    assert_int_equal(thread_start(&thread, set_soon, &is_stopping, NULL), ST_OK);
    assert_string_equal(ask(&fixture, &request)->reason, "stopped");
    assert_false(fixture.answer.is_unsent);
    pthread_join(thread, NULL);
    peer_thread_stop(&fixture.server);
    end(&fixture);
}

static void what_cannot_be_asked_is_invalid(void **state)
{
    (void)state;
    static const struct http_header split = {"X-API-Key", "a\r\nHost: other"};
    struct http_call_answer answer = {0};
    struct err err = {0};
    struct http_call_request request = {
        .method = "GET", .url = "http://127.0.0.1:1/", .headers = &split, .header_count = 1};
    assert_int_equal(http_call(&request, &answer, &err), ST_INVALID);
    assert_null(strstr(err.text, "other"));
    assert_true(answer.is_unsent);
    request = (struct http_call_request){.method = "GET",
                                         .url = "http://127.0.0.1:1/",
                                         .pin = "127.0.0.1",
                                         .timeout_ns = 20 * NS_PER_S};
    assert_int_equal(http_call(&request, &answer, NULL), ST_OK);
    assert_int_equal(answer.outcome, HTTP_REFUSED);
    http_call_end(&answer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_change_is_sent_as_it_is_and_answered),
        cmocka_unit_test(what_has_no_body_says_so_where_it_changes_something),
        cmocka_unit_test(what_never_left_is_unsent),
        cmocka_unit_test(what_left_without_a_whole_answer_is_not_unsent),
        cmocka_unit_test(an_answer_that_is_too_long_is_none),
        cmocka_unit_test(a_wish_to_stop_ends_it),
        cmocka_unit_test(what_cannot_be_asked_is_invalid),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
