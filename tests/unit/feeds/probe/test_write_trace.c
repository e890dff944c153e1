/*
 * test_write_trace.c - when a write probe is a trace, and how what a trace misses is still noticed.
 *
 * With real servers it is tests/integration/monitoring/probe_reach.py.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/write_probe_header.h"
#include "feeds/probe/write_impl.h"
#include "support/net/fake_conn.h"

#define PROBED "orders.farshore-probe"
#define INFO JS_STREAM_INFO "ORDERS"
#define REJECTED(code) "{\"stream\":\"ORDERS\",\"error\":{\"err_code\":" #code "}}"
#define USAGE(used) "{\"storage\":" #used ",\"limits\":{\"max_storage\":9000,\"max_memory\":-1}}"

static struct {
    struct ev_loop *loop;
    struct write_probe *probe;
    struct write_target target;
    int64_t now_ns;
    size_t results, notes;
    struct evt_write last; /* its texts have ended */
} test;

int64_t __wrap_clock_mono_ns(void);

int64_t __wrap_clock_mono_ns(void)
{
    return test.now_ns;
}

static void put(void *context, const struct event *event)
{
    (void)context;
    if (event->type == EVT_WRITE) {
        test.results++;
        test.last = event->u.write;
    }
    test.notes += event->type == EVT_NOTE ? 1 : 0;
}

static struct write_target describe(void *context, const char *region, const char *account,
                                    const char *stream)
{
    (void)context;
    (void)region;
    (void)account;
    (void)stream;
    return test.target;
}

static void deliver(void)
{
    ev_timer_stop(test.loop, &test.probe->ticker);
    ev_timer_stop(test.loop, &test.probe->account_timer);
    ev_timer_stop(test.loop, &test.probe->usage_timer);
    ev_run(test.loop, EVRUN_NOWAIT);
}

static size_t count_sent(const char *subject)
{
    size_t count = 0;
    for (size_t i = 0; i < fake_nats.message_count; i++) {
        count += text_equal(fake_nats.messages[i].subject, subject) ? 1 : 0;
    }
    return count;
}

static void reply(const char *subject, const char *body)
{
    size_t i = fake_nats.message_count;
    assert_true(count_sent(subject) > 0);
    while (!text_equal(fake_nats.messages[--i].subject, subject)) {
    }
    fake_reply(i, body);
    deliver();
}

static void connect_to(const char *version)
{
    char body[96];
    (void)snprintf(body, sizeof(body), "{\"server\":{\"ver\":\"%s\"},\"data\":{\"account\":\"A\"}}",
                   version);
    fake_set_state(0, CONN_LOST);
    fake_set_state(0, CONN_UP);
    deliver();
    reply(SYS_USER_INFO, body);
}

static int begin(void **state)
{
    (void)state;
    memset(&test, 0, sizeof(test));
    fake_nats_reset();
    test.now_ns = NS_PER_MINUTE;
    test.target = (struct write_target){.servers_trace = TRI_YES, .replicas = 3};
    test.loop = ev_loop_new(EVFLAG_AUTO);
    const struct write_probe_options options = {
        .loop = test.loop, .sink = {.put = put}, .connections = 1, .describe = describe};
    assert_int_equal(write_probe_open(&test.probe, &options, NULL), ST_OK);
    write_probe_set(test.probe, &(struct write_probe_subject){"A", "ORDERS", PROBED, "A"}, 1);
    assert_int_equal(
        write_probe_connect(test.probe, &(struct nats_endpoint){.name = "rg2"}, 0, 1, NULL), ST_OK);
    connect_to("2.11.0");
    return 0;
}

static int end(void **state)
{
    (void)state;
    assert_int_equal(write_probe_close(test.probe, 0), ST_OK);
    ev_loop_destroy(test.loop);
    return 0;
}

/* Send the next probe, and return its subject. */
static const char *probe(void)
{
    size_t message = fake_nats.message_count;
    write_send_due(test.probe);
    assert_int_equal(fake_nats.message_count, message + 1);
    fake_set_sent(message, true);
    return fake_nats.messages[message].subject;
}

static const char *probe_without_reply(void)
{
    const char *subject = probe();
    nats_client_expire_all(test.probe->client);
    return subject;
}

static int64_t code_after(const char *body)
{
    reply(probe(), body);
    assert_int_equal(test.last.result,
                     write_probe_is_rejection(test.last.code) ? WRITE_TAKEN : WRITE_ERROR);
    return test.last.code;
}

static void nothing_is_published_while_a_server_is_too_old(void **state)
{
    (void)state;
    assert_string_equal(probe_without_reply(), PROBED);
    test.probe->mode = WRITE_ALWAYS;
    test.target.servers_trace = TRI_NO;
    assert_string_equal(probe_without_reply(), INFO);
    test.target.servers_trace = TRI_YES; /* the model has not seen the connection's server yet */
    connect_to("2.10.29");
    assert_string_equal(probe_without_reply(), INFO);
}

static void nor_to_mqtt_clients_or_a_stream_without_acks_or_with_never(void **state)
{
    (void)state;
    test.target.may_reach_mqtt = true;
    assert_string_equal(probe_without_reply(), INFO);
    test.probe->mode = WRITE_ALWAYS;
    assert_string_equal(probe_without_reply(), PROBED);
    test.target = (struct write_target){.is_silent = true};
    assert_string_equal(probe_without_reply(), INFO);
    test.target.is_silent = false;
    test.probe->mode = WRITE_NEVER;
    assert_string_equal(probe_without_reply(), INFO);
}

static void a_login_that_may_not_trace_queries_the_leader_without_a_failure(void **state)
{
    (void)state;
    assert_string_equal(probe(), PROBED);
    fake_deny(0, "Permissions Violation for Publish to \"" WRITE_PROBE_TRACE_SUBJECT "\"");
    deliver();
    nats_client_expire_all(test.probe->client);
    assert_int_equal(test.results, 0);
    assert_int_equal(test.notes, 1);
    assert_string_equal(probe_without_reply(), INFO);
    connect_to("2.15.3");
    assert_string_equal(probe_without_reply(), PROBED);
}

static void silence_is_no_responders_only_if_no_stream_has_the_subject(void **state)
{
    (void)state;
    static const struct {
        const char *listing;
        enum write_result result;
    } cases[] = {
        {"{\"total\":0,\"streams\":null}", WRITE_NO_RESPONDERS},
        {"{\"total\":0,\"streams\":null,\"error\":{\"err_code\":10008}}", WRITE_TIMEOUT},
        {"{\"total\":1,\"streams\":[\"ORDERS\"]}", WRITE_TIMEOUT},
    };
    for (size_t i = 0; i < 3; i++) {
        test.now_ns += 10 * NS_PER_S;
        (void)probe();
        write_check_overdue(test.probe, test.now_ns);
        write_check_overdue(test.probe, test.now_ns + NS_PER_S);
        assert_int_equal(count_sent(JS_STREAM_NAMES), i + 1);
        reply(JS_STREAM_NAMES, cases[i].listing);
        nats_client_expire_all(test.probe->client);
        assert_int_equal(test.last.result, cases[i].result);
    }
}

static void a_full_account_fails_the_probe_while_its_sample_is_fresh(void **state)
{
    (void)state;
    reply(JS_ACCOUNT_INFO, USAGE(8000));
    assert_int_equal(code_after(REJECTED(10071)), 10071);
    reply(JS_ACCOUNT_INFO, USAGE(8700)); /* three replicas need more than that leaves */
    assert_int_equal(code_after(REJECTED(10071)), 10002);
    write_poll_usage(test.probe, test.now_ns + 2 * NS_PER_S);
    assert_int_equal(count_sent(JS_ACCOUNT_INFO), 2);
    test.target.is_in_memory = true;
    assert_int_equal(code_after(REJECTED(10071)), 10071);
    test.target.is_in_memory = false;
    test.now_ns += NS_PER_MINUTE;
    assert_int_equal(code_after(REJECTED(10071)), 10071);
}

static void only_the_tier_of_the_stream_counts(void **state)
{
    (void)state;
    reply(JS_ACCOUNT_INFO, "{\"tiers\":{\"R1\":" USAGE(9000) ",\"R3\":" USAGE(9000) "}}");
    assert_int_equal(code_after(REJECTED(10071)), 10071);
    test.target.replicas = 1;
    assert_int_equal(code_after(REJECTED(10071)), 10002);
}

static void a_full_server_fails_the_probe_and_a_small_message_limit_does_not(void **state)
{
    (void)state;
    assert_int_equal(code_after(REJECTED(10054)), 10054);
    assert_int_equal(test.last.result, WRITE_TAKEN);
    test.target.is_server_full = true;
    assert_int_equal(code_after(REJECTED(10071)), 10023);
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        ONE(nothing_is_published_while_a_server_is_too_old),
        ONE(nor_to_mqtt_clients_or_a_stream_without_acks_or_with_never),
        ONE(a_login_that_may_not_trace_queries_the_leader_without_a_failure),
        ONE(silence_is_no_responders_only_if_no_stream_has_the_subject),
        ONE(a_full_account_fails_the_probe_while_its_sample_is_fresh),
        ONE(only_the_tier_of_the_stream_counts),
        ONE(a_full_server_fails_the_probe_and_a_small_message_limit_does_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
