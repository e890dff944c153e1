/*
 * test_write_quiet.c - through which connections the subscribers of a probed subject are searched.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/core/formats/js_api.h"
#include "feeds/probe/write_impl.h"
#include "support/net/fake_conn.h"

#define REGIONS 2

static struct {
    struct ev_loop *loop;
    struct write_probe *probe;
} test;

static void ignore(void *context, const struct event *event)
{
    (void)context;
    (void)event;
}

static void deliver(void)
{
    ev_timer_stop(test.loop, &test.probe->ticker);
    ev_timer_stop(test.loop, &test.probe->account_timer);
    ev_run(test.loop, EVRUN_NOWAIT);
}

/* The connection's last request on a subject; SIZE_MAX none. */
static size_t find_sent(size_t conn, const char *subject)
{
    for (size_t i = fake_nats.message_count; i-- > 0;) {
        if (fake_nats.messages[i].conn == conn &&
            strcmp(fake_nats.messages[i].subject, subject) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

static bool is_searched_through(size_t conn)
{
    return find_sent(conn, SYS_PING_CONNZ) != SIZE_MAX;
}

/* Each letter is a server's id. Region 0 is connected to A, and region 1 to B. */
static void reply(size_t conn, const char *servers, const char *connections)
{
    char body[128];
    for (const char *id = servers; *id != '\0'; id++) {
        (void)snprintf(body, sizeof(body),
                       "{\"server\":{\"id\":\"%c\"},\"data\":{\"connections\":[%s]}}", *id,
                       connections);
        fake_reply(find_sent(conn, SYS_PING_CONNZ), body);
    }
    deliver();
}

static void search_again(void)
{
    fake_nats.message_count = 0;
    write_check_subscribers(test.probe, 0, test.probe->slots[0].asked_ns + 10 * NS_PER_S);
}

/* After a first search, in which the servers A, B and C replied through both connections. */
static int begin(void **state)
{
    static const char *const names[REGIONS] = {"rg1", "rg2"}, *const ids[REGIONS] = {"A", "B"};
    (void)state;
    fake_nats_reset();
    test.loop = ev_loop_new(EVFLAG_AUTO);
    const struct write_probe_options options = {
        .loop = test.loop, .sink = {.put = ignore}, .connections = REGIONS};
    assert_int_equal(write_probe_open(&test.probe, &options, NULL), ST_OK);
    write_probe_set(test.probe,
                    &(struct write_probe_subject){"A", "ORDERS", "orders.x", "A", false}, 1);
    for (size_t i = 0; i < REGIONS; i++) {
        const struct nats_conn_handler *handler = &fake_nats.conns[i].handler;
        assert_int_equal(
            write_probe_connect(test.probe, &(struct nats_endpoint){.name = names[i]}, 0, 1, NULL),
            ST_OK);
        handler->on_state(handler->context,
                          &(struct nats_conn_report){.state = CONN_UP, .server_id = ids[i]});
        deliver();
        fake_reply(find_sent(i, SYS_USER_INFO), "{\"data\":{\"account\":\"A\"}}");
        deliver();
    }
    write_check_subscribers(test.probe, 0, clock_mono_ns());
    for (size_t i = 0; i < REGIONS; i++) {
        assert_true(is_searched_through(i));
        reply(i, "ABC", "");
    }
    nats_client_expire_all(test.probe->client);
    assert_int_equal(test.probe->slots[0].subscribers, WRITE_SUBSCRIBERS_NONE);
    return 0;
}

static int end(void **state)
{
    (void)state;
    assert_int_equal(write_probe_close(test.probe, 0), ST_OK);
    ev_loop_destroy(test.loop);
    return 0;
}

static bool needs_second_connection(const char *servers)
{
    search_again();
    reply(0, servers, "");
    nats_client_expire_all(test.probe->client);
    bool is_needed = is_searched_through(1);
    nats_client_expire_all(test.probe->client);
    return is_needed;
}

static void one_connection_is_enough_only_while_it_reaches_every_server(void **state)
{
    (void)state;
    assert_false(needs_second_connection("ABC"));
    assert_true(needs_second_connection("AB"));
    assert_true(needs_second_connection("ACD"));
    assert_true(needs_second_connection(""));
    assert_false(needs_second_connection("CBA"));
}

static void a_subscriber_behind_a_partition_is_found(void **state)
{
    (void)state;
    search_again();
    reply(0, "A", "");
    nats_client_expire_all(test.probe->client);
    reply(1, "B", "{\"cid\":1}");
    assert_int_equal(test.probe->slots[0].subscribers, WRITE_SUBSCRIBERS_SOME);
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        ONE(one_connection_is_enough_only_while_it_reaches_every_server),
        ONE(a_subscriber_behind_a_partition_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
