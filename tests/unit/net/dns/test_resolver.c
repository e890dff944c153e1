/*
 * test_resolver.c - one server is asked, and says what it says: also when it refuses, cuts or is silent.
 */
#include "farshore/net/resolver.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/base/duration.h"
#include "support/net/dns_peer.h"
#include "support/net/peer.h"

#include "support/cmocka_all.h"

#define NAME "api.example.org."

struct fixture {
    struct ev_loop *loop;
    struct dns_peer peer;
    struct resolver *resolver;
    unsigned ended;
    enum resolver_outcome outcome;
    struct wire_answer wire;
    char values[4096];
};

static void open_to(struct fixture *fixture, const char *address, bool is_recursive)
{
    struct resolver_options options = {.loop = fixture->loop,
                                       .address = address,
                                       .is_recursive = is_recursive,
                                       .wait_ns = 50 * NS_PER_MS};
    assert_int_equal(resolver_open(&fixture->resolver, &options, NULL), ST_OK);
}

static int begin(void **state)
{
    static struct fixture fixture;
    memset(&fixture, 0, sizeof(fixture));
    fixture.loop = ev_loop_new(EVFLAG_AUTO);
    dns_peer_open(&fixture.peer, fixture.loop, "example.org.");
    dns_peer_set(&fixture.peer, 0, NAME, WIRE_A, 30, "192.0.2.11");
    dns_peer_set(&fixture.peer, 1, NAME, WIRE_A, 30, "192.0.2.10");
    open_to(&fixture, fixture.peer.address, false);
    *state = &fixture;
    return 0;
}

static int end(void **state)
{
    struct fixture *fixture = *state;
    resolver_close(fixture->resolver);
    dns_peer_close(&fixture->peer);
    ev_loop_destroy(fixture->loop);
    return 0;
}

static void done(void *context, const struct resolver_answer *answer)
{
    struct fixture *fixture = context;
    struct strbuf values;
    strbuf_init(&values, alloc_heap());
    fixture->ended++;
    fixture->outcome = answer->outcome;
    if (answer->outcome == RESOLVER_ANSWERED) {
        assert_true(
            wire_answer_read(answer->bytes, answer->length, NAME, WIRE_A, &fixture->wire, &values));
        assert_true(values.length < sizeof(fixture->values));
        memcpy(fixture->values, values.text, values.length + 1);
    }
    strbuf_destroy(&values);
    ev_break(fixture->loop, EVBREAK_ONE);
}

static void ask(struct fixture *fixture)
{
    unsigned before = fixture->ended;
    resolver_query(fixture->resolver, NAME, WIRE_A, done, fixture);
    if (fixture->ended == before) {
        ev_run(fixture->loop, 0);
    }
    assert_int_equal(fixture->ended, before + 1);
}

static void a_server_is_asked_for_what_it_has_itself(void **state)
{
    struct fixture *fixture = *state;
    ask(fixture);
    assert_int_equal(fixture->outcome, RESOLVER_ANSWERED);
    assert_string_equal(fixture->values, "192.0.2.10 192.0.2.11");
    assert_true(fixture->wire.header.is_authoritative && fixture->wire.ttl_s == 30);
    assert_int_equal(fixture->peer.recursive, 0);
    ask(fixture); /* nothing is remembered */
    assert_int_equal(fixture->peer.questions, 2);
}

static void a_resolver_is_asked_to_ask_others(void **state)
{
    struct fixture *fixture = *state;
    resolver_close(fixture->resolver);
    open_to(fixture, fixture->peer.address, true);
    ask(fixture);
    assert_int_equal(fixture->peer.recursive, 1);
}

static void who_refuses_is_heard(void **state)
{
    struct fixture *fixture = *state;
    static const uint8_t codes[] = {WIRE_SERVFAIL, WIRE_REFUSED, WIRE_NOTIMP, WIRE_NXDOMAIN};
    for (size_t i = 0; i < sizeof(codes); i++) {
        fixture->peer.rcode = codes[i];
        ask(fixture);
        assert_int_equal(fixture->outcome, RESOLVER_ANSWERED);
        assert_int_equal(fixture->wire.header.rcode, codes[i]);
    }
}

static void a_cut_answer_comes_whole_by_tcp(void **state)
{
    struct fixture *fixture = *state;
    fixture->peer.cuts_udp = true;
    ask(fixture);
    assert_string_equal(fixture->values, "192.0.2.10 192.0.2.11");
    assert_int_equal(fixture->peer.tcp_questions, 1);
}

static void a_silent_server_is_a_timeout_after_two_tries(void **state)
{
    struct fixture *fixture = *state;
    fixture->peer.is_silent = true;
    ask(fixture);
    assert_int_equal(fixture->outcome, RESOLVER_TIMEOUT);
    assert_int_equal(fixture->peer.questions, 2);
    fixture->peer.is_silent = false;
    ask(fixture);
    assert_int_equal(fixture->outcome, RESOLVER_ANSWERED);
}

static void where_nobody_listens_is_unreachable(void **state)
{
    struct fixture *fixture = *state;
    char address[32];
    snprintf(address, sizeof(address), "127.0.0.1:%d", peer_free_port());
    resolver_close(fixture->resolver);
    open_to(fixture, address, false);
    ask(fixture);
    assert_int_equal(fixture->outcome, RESOLVER_UNREACHABLE);
}

static void a_closed_resolver_says_nothing_and_keeps_nothing(void **state)
{
    struct fixture *fixture = *state;
    int before = peer_count_fds();
    resolver_query(fixture->resolver, NAME, WIRE_A, done, fixture);
    assert_true(peer_count_fds() > before);
    resolver_close(fixture->resolver);
    fixture->resolver = NULL;
    assert_int_equal(peer_count_fds(), before);
    assert_int_equal(fixture->ended, 0);
}

static void addresses_are_read_with_and_without_a_port(void **state)
{
    struct fixture *fixture = *state;
    static const char *const good[] = {"192.0.2.1", "192.0.2.1:53", "::1", "[::1]", "[::1]:5300"};
    static const char *const bad[] = {
        "",     "example.org", "192.0.2.1:",   "192.0.2.1:0", "192.0.2.1:65536",
        "[::1", "[::1]x",      "192.0.2.1:5x", "1.2.3"};
    struct resolver_options options = {.loop = fixture->loop, .wait_ns = NS_PER_S};
    struct resolver *resolver = NULL;
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
        options.address = good[i];
        assert_int_equal(resolver_open(&resolver, &options, NULL), ST_OK);
        resolver_close(resolver);
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        options.address = bad[i];
        assert_int_equal(resolver_open(&resolver, &options, NULL), ST_INVALID);
        assert_false(resolver_has_route(bad[i]));
    }
    assert_true(resolver_has_route("127.0.0.1"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
        TEST(a_server_is_asked_for_what_it_has_itself),
        TEST(a_resolver_is_asked_to_ask_others),
        TEST(who_refuses_is_heard),
        TEST(a_cut_answer_comes_whole_by_tcp),
        TEST(a_silent_server_is_a_timeout_after_two_tries),
        TEST(where_nobody_listens_is_unreachable),
        TEST(a_closed_resolver_says_nothing_and_keeps_nothing),
        TEST(addresses_are_read_with_and_without_a_port),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
