/*
 * test_own_route.c - by which region's connection farshore's own streams are asked.
 *
 * The linker gives us connections and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include <ev.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "feeds/kv/own_route.h"
#include "support/net/fake_conn.h"

static struct ev_loop *loop;
static int64_t now_ns;
static struct own_route route;
static enum conn_state state_told;
static unsigned told, denied;
static bool is_time_known;

int64_t __wrap_clock_mono_ns(void);
bool __wrap_wall_clock_is_settled(void);

bool __wrap_wall_clock_is_settled(void)
{
    return is_time_known;
}

int64_t __wrap_clock_mono_ns(void)
{
    return now_ns;
}

static void on_change(void *context, bool is_up, int64_t max_payload)
{
    (void)context;
    (void)max_payload;
    state_told = is_up ? CONN_UP : CONN_LOST;
    told++;
}

static void on_denied(void *context, const char *subject)
{
    (void)context;
    (void)subject;
    denied++;
}

static void becomes(size_t conn, enum conn_state state)
{
    fake_set_state(conn, state);
    ev_run(loop, EVRUN_NOWAIT);
}

static void deny(size_t conn)
{
    fake_deny(conn, "x");
    ev_run(loop, EVRUN_NOWAIT);
}

static void pass(int64_t ns)
{
    now_ns += ns;
    own_route_tick(&route);
}

/* The inbox prefix of the link that a request leaves on; NULL none. */
static const char *asks_by(void)
{
    if (own_route_send(&route, &(struct nats_outgoing){.subject = "x"},
                       &(struct nats_request_options){0}) != ST_OK) {
        return NULL;
    }
    char *reply = fake_nats.messages[fake_nats.message_count - 1].reply;
    *strchr(reply, '.') = '\0';
    return reply;
}

/* rg2 has the lock; rg3's login comes first. */
static int begin(void **state)
{
    static const struct nats_endpoint regions[] = {{.name = "rg3", .inbox_prefix = "three"},
                                                   {.name = "rg2", .inbox_prefix = "two"},
                                                   {.name = "rg1", .inbox_prefix = "one"}};
    (void)state;
    fake_nats_reset();
    told = denied = 0;
    is_time_known = true;
    now_ns = 100 * NS_PER_S;
    loop = ev_loop_new(EVFLAG_AUTO);
    route = (struct own_route){.on_change = on_change, .on_denied = on_denied};
    assert_int_equal(own_route_open(&route, (struct nats_client_options){.loop = loop}, NULL),
                     ST_OK);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(own_route_connect(&route, &regions[i], i == 1, NULL), ST_OK);
    }
    return 0;
}

static int end(void **state)
{
    (void)state;
    assert_int_equal(nats_client_close(route.client, 0), ST_OK);
    ev_loop_destroy(loop);
    return 0;
}

static void the_locks_region_has_a_head_start(void **state)
{
    (void)state;
    becomes(0, CONN_UP);
    assert_null(asks_by());
    assert_int_equal(told, 0);
    becomes(1, CONN_UP);
    assert_string_equal(asks_by(), "two");
    assert_int_equal(told, 1);
    becomes(0, CONN_LOST);
    assert_int_equal(told, 1); /* nobody asked by that one */
}

static void another_one_is_used_while_it_is_down(void **state)
{
    (void)state;
    becomes(0, CONN_UP);
    becomes(1, CONN_UP);
    becomes(2, CONN_UP);
    becomes(1, CONN_LOST);
    assert_int_equal(state_told, CONN_LOST);
    assert_null(asks_by()); /* it may be back at once */
    pass(NS_PER_S);
    assert_int_equal(state_told, CONN_UP);
    assert_string_equal(asks_by(), "three");
    becomes(0, CONN_LOST);
    assert_string_equal(asks_by(), "one");
    becomes(0, CONN_UP);
    assert_string_equal(asks_by(), "one"); /* it works */
    told = 0;
    becomes(1, CONN_UP);
    assert_int_equal(told, 1);
    assert_string_equal(asks_by(), "two");
}

static void who_may_not_ask_is_as_if_not_there(void **state)
{
    (void)state;
    becomes(0, CONN_UP);
    becomes(2, CONN_UP);
    pass(2 * NS_PER_S);
    deny(0);
    assert_string_equal(asks_by(), "one");
    deny(2);
    assert_null(asks_by());
    assert_int_equal(state_told, CONN_LOST);
    assert_int_equal(denied, 0);
    becomes(1, CONN_UP);
    deny(1);
    assert_int_equal(denied, 1); /* that is said */
    assert_string_equal(asks_by(), "two");
}

static void the_first_read_waits_for_the_servers_time(void **state)
{
    (void)state;
    is_time_known = false;
    becomes(1, CONN_UP);
    assert_null(asks_by());
    is_time_known = true;
    while (told == 0) {
        ev_run(loop, EVRUN_ONCE);
    }
    assert_string_equal(asks_by(), "two");
}

static void the_buckets_are_read_even_if_no_server_reports_its_time(void **state)
{
    (void)state;
    is_time_known = false;
    becomes(1, CONN_UP);
    pass(2 * NS_PER_S);
    assert_string_equal(asks_by(), "two");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_locks_region_has_a_head_start, begin, end),
        cmocka_unit_test_setup_teardown(another_one_is_used_while_it_is_down, begin, end),
        cmocka_unit_test_setup_teardown(who_may_not_ask_is_as_if_not_there, begin, end),
        cmocka_unit_test_setup_teardown(the_first_read_waits_for_the_servers_time, begin, end),
        cmocka_unit_test_setup_teardown(the_buckets_are_read_even_if_no_server_reports_its_time,
                                        begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
