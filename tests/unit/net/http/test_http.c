/*
 * test_http.c - calls end once, in time, with the right words, and never hold the loop.
 *
 * getaddrinfo() is this program's own: libcurl's threads find it before libc's, so that names can
 * be unknown, or hang until they are let go.
 */
#include "farshore/net/http.h"

#include <netdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <ev.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "support/net/peer.h"

#include "support/cmocka_all.h"

#define OK_REPLY "HTTP/1.1 200 OK\r\nContent-Length: 3\r\nConnection: close\r\n\r\nok\n"

static pthread_mutex_t lookups_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t lookups_go = PTHREAD_COND_INITIALIZER;
static bool lookups_hang;
static atomic_int lookups_now;

void freeaddrinfo(struct addrinfo *list)
{
    while (list != NULL) {
        struct addrinfo *next = list->ai_next;
        free(list);
        list = next;
    }
}

int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                struct addrinfo **out)
{
    (void)hints;
    if (strcmp(host, "hang.test") == 0) {
        atomic_fetch_add(&lookups_now, 1);
        pthread_mutex_lock(&lookups_lock);
        while (lookups_hang) {
            pthread_cond_wait(&lookups_go, &lookups_lock);
        }
        pthread_mutex_unlock(&lookups_lock);
        atomic_fetch_sub(&lookups_now, 1);
        return EAI_AGAIN;
    }
    if (strcmp(host, "local.test") != 0) {
        return EAI_NONAME;
    }
    struct addrinfo *found = calloc(1, sizeof(*found) + sizeof(struct sockaddr_in));
    struct sockaddr_in *address = (void *)(found + 1);
    address->sin_family = AF_INET;
    address->sin_port = htons((uint16_t)atoi(service != NULL ? service : "0"));
    address->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    found->ai_family = AF_INET;
    found->ai_socktype = SOCK_STREAM;
    found->ai_addr = (struct sockaddr *)address;
    found->ai_addrlen = sizeof(*address);
    *out = found;
    return 0;
}

struct ended {
    struct ev_loop *loop;
    unsigned calls;
    enum http_outcome outcome;
    int status;
    size_t body_bytes, body_dropped_bytes;
    bool is_body_cut;
    char body[64];
    char reason[HTTP_REASON_BYTES];
    int64_t elapsed_ns;
};

static void done(void *context, const struct http_answer *answer)
{
    struct ended *ended = context;
    ended->calls++;
    ended->outcome = answer->outcome;
    ended->status = answer->status;
    ended->body_bytes = answer->body_bytes;
    ended->body_dropped_bytes = answer->body_dropped_bytes;
    ended->is_body_cut = answer->is_body_cut;
    ended->elapsed_ns = answer->elapsed_ns;
    snprintf(ended->body, sizeof(ended->body), "%.*s", (int)answer->body_bytes, answer->body);
    text_copy(ended->reason, sizeof(ended->reason), answer->reason);
    ev_break(ended->loop, EVBREAK_ONE);
}

struct fixture {
    struct ev_loop *loop;
    struct http_client *client;
    struct peer peer;
    struct ended ended;
};

static void begin(struct fixture *fixture, enum peer_mode mode, const char *reply)
{
    memset(fixture, 0, sizeof(*fixture));
    fixture->loop = ev_loop_new(EVFLAG_AUTO);
    fixture->ended.loop = fixture->loop;
    peer_open(&fixture->peer, fixture->loop, mode, reply);
    assert_int_equal(http_open(&fixture->client, fixture->loop, NULL), ST_OK);
}

static void end(struct fixture *fixture)
{
    http_close(fixture->client);
    peer_close(&fixture->peer);
    ev_loop_destroy(fixture->loop);
}

static struct http_request request_of(struct fixture *fixture, int64_t timeout_ns)
{
    return (struct http_request){
        .timeout_ns = timeout_ns, .done = done, .context = &fixture->ended};
}

/* One call to http://HOST:PORT/healthz, until it has ended. */
static const struct ended *ask(struct fixture *fixture, const char *host, int port,
                               struct http_request request)
{
    char url[128];
    struct http_call *call = NULL;
    snprintf(url, sizeof(url), "http://%s:%d/healthz", host, port);
    request.url = url;
    assert_int_equal(http_start(fixture->client, &request, &call, NULL), ST_OK);
    assert_non_null(call);
    assert_int_equal(fixture->ended.calls, 0);
    ev_run(fixture->loop, 0);
    assert_int_equal(fixture->ended.calls, 1);
    assert_int_equal(http_calls(fixture->client), 0);
    return &fixture->ended;
}

static const struct ended *ask_peer(struct fixture *fixture, int64_t timeout_ns)
{
    return ask(fixture, "127.0.0.1", fixture->peer.port, request_of(fixture, timeout_ns));
}

static void an_answer_comes_with_status_and_body(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    const struct ended *ended = ask_peer(&fixture, 10 * NS_PER_S);
    assert_int_equal(ended->outcome, HTTP_ANSWERED);
    assert_int_equal(ended->status, 200);
    assert_string_equal(ended->body, "ok\n");
    assert_string_equal(ended->reason, "");
    assert_true(ended->elapsed_ns > 0);
    assert_non_null(strstr(fixture.peer.last_request, "GET /healthz HTTP/1.1\r\n"));
    end(&fixture);
}

static void a_redirect_is_an_answer_and_is_not_followed(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES,
          "HTTP/1.1 302 Found\r\nLocation: /elsewhere\r\nContent-Length: 0\r\n\r\n");
    const struct ended *ended = ask_peer(&fixture, 10 * NS_PER_S);
    assert_int_equal(ended->outcome, HTTP_ANSWERED);
    assert_int_equal(ended->status, 302);
    assert_int_equal(fixture.peer.accepted, 1);
    end(&fixture);
}

static void a_proxy_of_the_environment_is_not_used(void **state)
{
    (void)state;
    struct fixture fixture;
    setenv("http_proxy", "http://127.0.0.1:1", 1);
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    assert_int_equal(ask_peer(&fixture, 10 * NS_PER_S)->status, 200);
    end(&fixture);
    unsetenv("http_proxy");
}

static void nobody_at_the_port_is_refused(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    const struct ended *ended =
        ask(&fixture, "127.0.0.1", peer_free_port(), request_of(&fixture, 10 * NS_PER_S));
    assert_int_equal(ended->outcome, HTTP_REFUSED);
    assert_string_equal(ended->reason, "connection refused");
    end(&fixture);
}

static void a_connection_that_ends_without_an_answer_is_a_reset(void **state)
{
    (void)state;
    static const enum peer_mode modes[] = {PEER_CLOSES, PEER_RESETS};
    for (size_t i = 0; i < 2; i++) {
        struct fixture fixture;
        begin(&fixture, modes[i], NULL);
        const struct ended *ended = ask_peer(&fixture, 10 * NS_PER_S);
        assert_int_equal(ended->outcome, HTTP_RESET);
        assert_int_equal(ended->status, 0);
        assert_non_null(strstr(ended->reason, i == 0 ? "closed" : "reset"));
        end(&fixture);
    }
}

static void silence_ends_at_the_deadline(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_SILENT, NULL);
    const struct ended *ended = ask_peer(&fixture, 100 * NS_PER_MS);
    assert_int_equal(ended->outcome, HTTP_TIMEOUT);
    assert_string_equal(ended->reason, "no answer in 100ms");
    assert_true(ended->elapsed_ns >= 90 * NS_PER_MS);
    end(&fixture);
}

static void a_status_before_the_deadline_is_kept(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_HOLDS, "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nonly a part");
    const struct ended *ended = ask_peer(&fixture, NS_PER_S);
    assert_int_equal(ended->outcome, HTTP_TIMEOUT);
    assert_int_equal(ended->status, 200);
    assert_string_equal(ended->body, "only a part");
    end(&fixture);
}

static void what_is_not_http_says_nothing(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, "INFO {\"server_id\":\"x\"}\r\n");
    const struct ended *ended = ask_peer(&fixture, 10 * NS_PER_S);
    assert_int_equal(ended->outcome, HTTP_FAILED);
    assert_int_equal(ended->status, 0);
    assert_string_equal(ended->reason, "the response is not HTTP");
    end(&fixture);
}

static void a_large_body_is_cut_and_counted(void **state)
{
    (void)state;
    enum {
        BODY = 200000
    };
    static char reply[BODY + 100];
    struct fixture fixture;
    int head =
        snprintf(reply, sizeof(reply), "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n", BODY);
    memset(reply + head, 'x', BODY);
    begin(&fixture, PEER_HOLDS, reply);
    fixture.peer.reply_bytes = (size_t)head + BODY;
    const struct ended *ended = ask_peer(&fixture, 10 * NS_PER_S);
    assert_int_equal(ended->outcome, HTTP_ANSWERED);
    assert_int_equal(ended->body_bytes, HTTP_BODY_KEPT_BYTES);
    assert_int_equal(ended->body_dropped_bytes, BODY - HTTP_BODY_KEPT_BYTES);
    assert_false(ended->is_body_cut);
    end(&fixture);
}

static void a_body_without_an_end_is_left(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_ENDLESS, "HTTP/1.1 200 OK\r\n\r\n");
    const struct ended *ended = ask_peer(&fixture, 10 * NS_PER_S);
    assert_int_equal(ended->outcome, HTTP_ANSWERED);
    assert_int_equal(ended->status, 200);
    assert_true(ended->is_body_cut);
    assert_int_equal(ended->body_bytes, HTTP_BODY_KEPT_BYTES);
    end(&fixture);
}

static void endless_headers_are_a_failure(void **state)
{
    (void)state;
    struct fixture fixture;
    static char reply[400000];
    size_t length = (size_t)snprintf(reply, sizeof(reply), "HTTP/1.1 200 OK\r\n");
    while (length < 300000) {
        length +=
            (size_t)snprintf(reply + length, sizeof(reply) - length, "X-%zu: %090d\r\n", length, 0);
    }
    begin(&fixture, PEER_HOLDS, reply);
    const struct ended *ended = ask_peer(&fixture, 10 * NS_PER_S);
    assert_int_equal(ended->outcome, HTTP_FAILED);
    end(&fixture);
}

static void a_pinned_address_stands_in_for_the_name(void **state)
{
    (void)state;
    struct fixture fixture;
    char host[64];
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    struct http_request request = request_of(&fixture, 10 * NS_PER_S);
    request.pin = "127.0.0.1";
    const struct ended *ended = ask(&fixture, "nowhere.test", fixture.peer.port, request);
    assert_int_equal(ended->outcome, HTTP_ANSWERED);
    snprintf(host, sizeof(host), "Host: nowhere.test:%d\r\n", fixture.peer.port);
    assert_non_null(strstr(fixture.peer.last_request, host));
    /* The next call for the same name without a pin does not profit from it. */
    fixture.ended.calls = 0;
    ended = ask(&fixture, "nowhere.test", fixture.peer.port, request_of(&fixture, 10 * NS_PER_S));
    assert_int_equal(ended->outcome, HTTP_UNRESOLVED);
    assert_string_equal(ended->reason, "host name does not resolve");
    end(&fixture);
}

static void a_name_is_resolved_off_the_loop(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    const struct ended *ended =
        ask(&fixture, "local.test", fixture.peer.port, request_of(&fixture, 10 * NS_PER_S));
    assert_int_equal(ended->outcome, HTTP_ANSWERED);
    end(&fixture);
}

static void on_beat(struct ev_loop *loop, ev_timer *timer, int events)
{
    (void)loop;
    (void)events;
    (*(unsigned *)timer->data)++;
}

static void a_resolver_that_hangs_holds_nothing_up(void **state)
{
    (void)state;
    struct fixture fixture;
    unsigned beats = 0;
    ev_timer beat;
    lookups_hang = true;
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    ev_timer_init(&beat, on_beat, 0.01, 0.01);
    beat.data = &beats;
    ev_timer_start(fixture.loop, &beat);
    const struct ended *ended =
        ask(&fixture, "hang.test", fixture.peer.port, request_of(&fixture, 500 * NS_PER_MS));
    assert_int_equal(ended->outcome, HTTP_UNRESOLVED);
    assert_string_equal(ended->reason, "name not resolved in 500ms");
    assert_true(beats > 2);
    /* And cancelling or closing waits for it as little; the lookup is still under way. */
    struct http_request request = request_of(&fixture, 10 * NS_PER_S);
    struct http_call *call = NULL;
    request.url = "http://hang.test/";
    assert_int_equal(http_start(fixture.client, &request, &call, NULL), ST_OK);
    while (atomic_load(&lookups_now) < 2) {
        ev_run(fixture.loop, EVRUN_ONCE);
    }
    http_cancel(call);
    assert_int_equal(http_start(fixture.client, &request, NULL, NULL), ST_OK);
    while (atomic_load(&lookups_now) < 3) {
        ev_run(fixture.loop, EVRUN_ONCE);
    }
    ev_timer_stop(fixture.loop, &beat);
    end(&fixture);
    assert_int_equal(fixture.ended.calls, 1);
    pthread_mutex_lock(&lookups_lock);
    lookups_hang = false;
    pthread_cond_broadcast(&lookups_go);
    pthread_mutex_unlock(&lookups_lock);
    while (atomic_load(&lookups_now) > 0) {
        sched_yield();
    }
}

static void a_bare_connection_is_made_and_closed(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_SILENT, NULL);
    struct http_request request = request_of(&fixture, 10 * NS_PER_S);
    request.is_connect_only = true;
    assert_int_equal(ask(&fixture, "127.0.0.1", fixture.peer.port, request)->outcome,
                     HTTP_CONNECTED);
    while (fixture.peer.accepted == 0 || fixture.peer.open > 0) {
        ev_run(fixture.loop, EVRUN_ONCE);
    }
    fixture.ended.calls = 0;
    assert_int_equal(ask(&fixture, "127.0.0.1", peer_free_port(), request)->outcome, HTTP_REFUSED);
    end(&fixture);
}

static void a_cancelled_call_is_never_heard_of_again(void **state)
{
    (void)state;
    struct fixture fixture;
    char url[64];
    struct http_call *first = NULL;
    begin(&fixture, PEER_SILENT, NULL);
    struct http_request request = request_of(&fixture, 100 * NS_PER_MS);
    snprintf(url, sizeof(url), "http://127.0.0.1:%d/", fixture.peer.port);
    request.url = url;
    assert_int_equal(http_start(fixture.client, &request, &first, NULL), ST_OK);
    assert_int_equal(http_start(fixture.client, &request, NULL, NULL), ST_OK);
    while (fixture.peer.accepted < 2) {
        ev_run(fixture.loop, EVRUN_ONCE);
    }
    http_cancel(first);
    http_cancel(NULL);
    assert_int_equal(http_calls(fixture.client), 1);
    ev_run(fixture.loop, 0);
    assert_int_equal(fixture.ended.calls, 1);
    end(&fixture);
}

static void what_is_no_url_is_refused_at_once(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    static const char *const urls[] = {"file:///etc/passwd", "gopher://127.0.0.1/"};
    for (size_t i = 0; i < 2; i++) {
        struct http_request request = request_of(&fixture, 10 * NS_PER_S);
        request.url = urls[i];
        fixture.ended.calls = 0;
        if (http_start(fixture.client, &request, NULL, NULL) == ST_OK) {
            ev_run(fixture.loop, 0);
            assert_int_equal(fixture.ended.outcome, HTTP_FAILED);
        }
    }
    end(&fixture);
}

static void a_thousand_calls_leave_no_descriptor(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    (void)ask_peer(&fixture, 10 * NS_PER_S);
    int before = peer_count_fds();
    int refused = peer_free_port();
    for (unsigned i = 0; i < 1000; i++) {
        struct http_request request = request_of(&fixture, 10 * NS_PER_S);
        request.is_connect_only = i % 5 == 4;
        fixture.ended.calls = 0;
        (void)ask(&fixture, i % 10 == 3 ? "local.test" : "127.0.0.1",
                  i % 7 == 6 ? refused : fixture.peer.port, request);
    }
    while (fixture.peer.open > 0) {
        ev_run(fixture.loop, EVRUN_ONCE);
    }
    assert_int_equal(peer_count_fds(), before);
    end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_comes_with_status_and_body),
        cmocka_unit_test(a_redirect_is_an_answer_and_is_not_followed),
        cmocka_unit_test(a_proxy_of_the_environment_is_not_used),
        cmocka_unit_test(nobody_at_the_port_is_refused),
        cmocka_unit_test(a_connection_that_ends_without_an_answer_is_a_reset),
        cmocka_unit_test(silence_ends_at_the_deadline),
        cmocka_unit_test(a_status_before_the_deadline_is_kept),
        cmocka_unit_test(what_is_not_http_says_nothing),
        cmocka_unit_test(a_large_body_is_cut_and_counted),
        cmocka_unit_test(a_body_without_an_end_is_left),
        cmocka_unit_test(endless_headers_are_a_failure),
        cmocka_unit_test(a_pinned_address_stands_in_for_the_name),
        cmocka_unit_test(a_name_is_resolved_off_the_loop),
        cmocka_unit_test(a_resolver_that_hangs_holds_nothing_up),
        cmocka_unit_test(a_bare_connection_is_made_and_closed),
        cmocka_unit_test(a_cancelled_call_is_never_heard_of_again),
        cmocka_unit_test(what_is_no_url_is_refused_at_once),
        cmocka_unit_test(a_thousand_calls_leave_no_descriptor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
