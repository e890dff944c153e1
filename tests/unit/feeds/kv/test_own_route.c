/*
 * test_own_route.c - by which region's connection farshore's own streams are asked.
 *
 * The linker gives us connections and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "feeds/kv/own_route.h"

static struct nats_conn_handler handlers[3];
static size_t opened;
static int64_t now_ns;
static char asked[OWN_INBOX_BYTES + 32]; /* the reply subject of the last question */
static struct own_ways ways;
static enum conn_state state_told;
static unsigned told, denied;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
enum fs_status __wrap_nats_conn_open(struct nats_conn **out,
                                     const struct nats_conn_options *options, struct err *err);
enum fs_status __wrap_nats_conn_publish(struct nats_conn *conn,
                                        const struct nats_outgoing *message);

int64_t __wrap_clock_mono_ns(void)
{
    return now_ns;
}

enum fs_status __wrap_nats_conn_open(struct nats_conn **out,
                                     const struct nats_conn_options *options, struct err *err)
{
    (void)err;
    *out = NULL;
    handlers[opened++] = options->handler;
    return ST_OK;
}

enum fs_status __wrap_nats_conn_publish(struct nats_conn *conn, const struct nats_outgoing *message)
{
    (void)conn;
    (void)snprintf(asked, sizeof(asked), "%s", message->reply);
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static void on_state(void *context, const struct nats_conn_report *report)
{
    (void)context;
    state_told = report->state;
    told++;
}

static void on_message(void *context, size_t subscription, const struct nats_message *message)
{
    (void)context;
    (void)subscription;
    (void)message;
}

static void on_trouble(void *context, enum nats_trouble kind, const char *text, int64_t count)
{
    (void)context;
    (void)kind;
    (void)text;
    (void)count;
    denied++;
}

static void becomes(size_t way, enum conn_state state)
{
    const struct nats_conn_report report = {.state = state};
    handlers[way].on_state(handlers[way].context, &report);
}

static void pass(int64_t ns)
{
    now_ns += ns;
    own_way_tick(&ways);
}

/* Whom is it asked by? The prefix of its inbox; NULL nobody. */
static const char *asks_by(void)
{
    asked[0] = '\0';
    if (own_way_publish(&ways, (struct nats_outgoing){.subject = "x"}, 7) != ST_OK) {
        return NULL;
    }
    assert_string_equal(strrchr(asked, '.'), ".7");
    *strchr(asked, '.') = '\0';
    return asked;
}

/* rg2 has the lock; rg3's login comes first. */
static int begin(void **state)
{
    static const struct nats_feed_region regions[] = {{.name = "rg3", .inbox_prefix = "three"},
                                                      {.name = "rg2", .inbox_prefix = "two"},
                                                      {.name = "rg1", .inbox_prefix = "one"}};
    const struct nats_conn_handler handler = {
        .on_state = on_state, .on_message = on_message, .on_trouble = on_trouble};
    (void)state;
    opened = told = denied = 0;
    now_ns = 100 * NS_PER_S;
    own_way_begin(&ways, "test", 1, 1, &handler);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(own_way_open(&ways, &regions[i], i == 1, NULL), ST_OK);
    }
    return 0;
}

static int end(void **state)
{
    (void)state;
    assert_int_equal(own_way_close(&ways, 0), ST_OK);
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
    handlers[0].on_trouble(handlers[0].context, NATS_TROUBLE_PERMISSION, "x", 0);
    assert_string_equal(asks_by(), "one");
    handlers[2].on_trouble(handlers[2].context, NATS_TROUBLE_PERMISSION, "x", 0);
    assert_null(asks_by());
    assert_int_equal(state_told, CONN_LOST);
    assert_int_equal(denied, 0);
    becomes(1, CONN_UP);
    handlers[1].on_trouble(handlers[1].context, NATS_TROUBLE_PERMISSION, "x", 0);
    assert_int_equal(denied, 1); /* that is said */
    assert_string_equal(asks_by(), "two");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_locks_region_has_a_head_start, begin, end),
        cmocka_unit_test_setup_teardown(another_one_is_used_while_it_is_down, begin, end),
        cmocka_unit_test_setup_teardown(who_may_not_ask_is_as_if_not_there, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
