/*
 * test_probe_feed.c - probes run at their interval against real sockets and say what they found.
 */
#include "farshore/feeds/probe_feed.h"

#include <stdio.h>
#include <string.h>

#include <ev.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "support/net/peer.h"

#include "support/cmocka_all.h"

#define OK_REPLY "HTTP/1.1 200 OK\r\nContent-Length: 3\r\nConnection: close\r\n\r\nok\n"
#define BUSY_REPLY "HTTP/1.1 503 Nope\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"

struct seen {
    struct ev_loop *loop;
    unsigned configs, probes, wanted;
    struct evt_probe_config config;
    char target[128];
    enum probe_result result;
    int64_t status, rtt_ns;
    bool is_control;
    char detail[128];
};

static void put(void *context, const struct event *event)
{
    struct seen *seen = context;
    if (event->type == EVT_PROBE_CONFIG) {
        seen->configs++;
        seen->config = event->u.probe_config;
        text_copy(seen->target, sizeof(seen->target), event->u.probe_config.target);
        return;
    }
    assert_int_equal(event->type, EVT_PROBE);
    const struct evt_probe *probe = &event->u.probe;
    assert_string_equal(probe->name, "api");
    seen->probes++;
    seen->result = probe->result;
    seen->status = probe->status;
    seen->rtt_ns = probe->rtt_ns;
    seen->is_control = probe->region == NULL;
    text_copy(seen->detail, sizeof(seen->detail), probe->detail);
    if (seen->probes >= seen->wanted) {
        ev_break(seen->loop, EVBREAK_ONE);
    }
}

struct fixture {
    struct ev_loop *loop;
    struct peer peer;
    struct seen seen;
    char address[64];
    struct probe_feed_target target;
    struct probe_feed *feed;
};

static void begin(struct fixture *fixture, enum peer_mode mode, const char *reply)
{
    memset(fixture, 0, sizeof(*fixture));
    fixture->loop = ev_loop_new(EVFLAG_AUTO);
    fixture->seen.loop = fixture->loop;
    peer_open(&fixture->peer, fixture->loop, mode, reply);
    snprintf(fixture->address, sizeof(fixture->address), "http://127.0.0.1:%d/healthz",
             fixture->peer.port);
    fixture->target = (struct probe_feed_target){.name = "api",
                                                 .region = "rg1",
                                                 .kind = PROBE_HTTP,
                                                 .address = fixture->address,
                                                 .interval_ns = 20 * NS_PER_MS,
                                                 .timeout_ns = 10 * NS_PER_S,
                                                 .slow_ns = 5 * NS_PER_S};
}

static void open_feed(struct fixture *fixture, size_t count)
{
    struct probe_feed_target targets[8];
    struct probe_feed_options options = {.loop = fixture->loop,
                                         .sink = {&fixture->seen, put},
                                         .targets = targets,
                                         .target_count = count};
    for (size_t i = 0; i < count; i++) {
        targets[i] = fixture->target;
    }
    assert_int_equal(probe_feed_open(&fixture->feed, &options, NULL), ST_OK);
    memset(targets, 0, sizeof(targets)); /* the feed has its own copies */
}

static void see(struct fixture *fixture, unsigned more)
{
    fixture->seen.wanted = fixture->seen.probes + more;
    ev_run(fixture->loop, 0);
}

static void end(struct fixture *fixture)
{
    probe_feed_close(fixture->feed);
    peer_close(&fixture->peer);
    ev_loop_destroy(fixture->loop);
}

static void probe_says_what_it_is_and_what_it_found(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    fixture.target.pin = "127.0.0.1";
    fixture.target.is_third_party = true;
    open_feed(&fixture, 1);
    assert_int_equal(fixture.seen.configs, 1);
    assert_string_equal(fixture.seen.target, fixture.address);
    assert_int_equal(fixture.seen.config.kind, PROBE_HTTP);
    assert_true(fixture.seen.config.is_third_party);
    assert_int_equal(fixture.seen.config.interval_ns, 20 * NS_PER_MS);
    see(&fixture, 1);
    assert_int_equal(fixture.seen.result, PROBE_OK);
    assert_int_equal(fixture.seen.status, 200);
    assert_true(fixture.seen.rtt_ns > 0);
    assert_string_equal(fixture.seen.detail, "");
    end(&fixture);
}

static void probe_follows_what_its_peer_does(void **state)
{
    (void)state;
    static const struct {
        enum peer_mode mode;
        const char *reply;
        enum probe_result result;
        const char *detail;
    } rows[] = {
        {PEER_REPLIES, BUSY_REPLY, PROBE_HTTP5XX, "503 Service Unavailable"},
        {PEER_CLOSES, NULL, PROBE_RESET, "connection closed before a complete response"},
        {PEER_RESETS, NULL, PROBE_RESET, "connection reset by peer"},
        {PEER_SILENT, NULL, PROBE_TIMEOUT, "no answer in 1.0s"},
        {PEER_REPLIES, "SSH-2.0-x\r\n", PROBE_ERROR, "the response is not HTTP"},
        {PEER_REPLIES, OK_REPLY, PROBE_OK, ""},
    };
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    fixture.target.timeout_ns = NS_PER_S;
    fixture.target.slow_ns = NS_PER_S;
    open_feed(&fixture, 1);
    see(&fixture, 1);
    assert_int_equal(fixture.seen.result, PROBE_OK);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        fixture.peer.mode = rows[i].mode;
        fixture.peer.reply = rows[i].reply;
        see(&fixture, 1);
        assert_string_equal(fixture.seen.detail, rows[i].detail);
        assert_int_equal(fixture.seen.result, rows[i].result);
    }
    end(&fixture);
}

static void a_service_that_is_gone_is_refused_and_is_seen_again(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    snprintf(fixture.address, sizeof(fixture.address), "127.0.0.1:%d", peer_free_port());
    fixture.target.kind = PROBE_TCP;
    fixture.target.region = NULL;
    open_feed(&fixture, 1);
    see(&fixture, 2);
    assert_int_equal(fixture.seen.result, PROBE_REFUSED);
    assert_string_equal(fixture.seen.detail, "connection refused");
    assert_true(fixture.seen.is_control);
    end(&fixture);
}

static void a_bare_connection_is_enough_for_tcp(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_SILENT, NULL);
    snprintf(fixture.address, sizeof(fixture.address), "127.0.0.1:%d", fixture.peer.port);
    fixture.target.kind = PROBE_TCP;
    open_feed(&fixture, 1);
    see(&fixture, 1);
    assert_string_equal(fixture.seen.target, fixture.address);
    assert_int_equal(fixture.seen.result, PROBE_OK);
    assert_int_equal(fixture.seen.status, 0);
    end(&fixture);
}

static void the_next_begins_only_when_the_last_has_ended(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_SILENT, NULL);
    fixture.target.timeout_ns = 100 * NS_PER_MS; /* five intervals */
    open_feed(&fixture, 1);
    see(&fixture, 3);
    assert_int_equal(fixture.peer.accepted, 3);
    assert_true(fixture.peer.open <= 1);
    end(&fixture);
}

static void an_interval_lies_between_two_begins(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    open_feed(&fixture, 1);
    see(&fixture, 1);
    int64_t begin_ns = clock_mono_ns();
    see(&fixture, 10);
    assert_true(clock_mono_ns() - begin_ns >= 10 * (20 - 5) * NS_PER_MS);
    end(&fixture);
}

static void what_cannot_begin_is_an_error_every_interval(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    char pin[400] = ""; /* longer than any address or host name */
    memset(pin, 'x', sizeof(pin) - 1);
    fixture.target.pin = pin;
    open_feed(&fixture, 1);
    see(&fixture, 2);
    assert_int_equal(fixture.seen.result, PROBE_ERROR);
    assert_string_equal(fixture.seen.detail, "invalid URL or address");
    end(&fixture);
}

static void a_feed_without_probes_is_quiet_and_closes(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    open_feed(&fixture, 0);
    assert_int_equal(fixture.seen.configs, 0);
    end(&fixture);
    probe_feed_close(NULL);
}

static void a_thousand_probes_leave_no_descriptor(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture, PEER_REPLIES, OK_REPLY);
    fixture.target.interval_ns = NS_PER_MS;
    int before = peer_count_fds();
    open_feed(&fixture, 4);
    see(&fixture, 1000);
    assert_int_equal(fixture.seen.result, PROBE_OK);
    probe_feed_close(fixture.feed);
    fixture.feed = NULL;
    while (fixture.peer.open > 0) {
        ev_run(fixture.loop, EVRUN_ONCE);
    }
    assert_int_equal(peer_count_fds(), before);
    end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(probe_says_what_it_is_and_what_it_found),
        cmocka_unit_test(probe_follows_what_its_peer_does),
        cmocka_unit_test(a_service_that_is_gone_is_refused_and_is_seen_again),
        cmocka_unit_test(a_bare_connection_is_enough_for_tcp),
        cmocka_unit_test(the_next_begins_only_when_the_last_has_ended),
        cmocka_unit_test(an_interval_lies_between_two_begins),
        cmocka_unit_test(what_cannot_begin_is_an_error_every_interval),
        cmocka_unit_test(a_feed_without_probes_is_quiet_and_closes),
        cmocka_unit_test(a_thousand_probes_leave_no_descriptor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
