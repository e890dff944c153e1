/*
 * test_write_account.c - which connection probes which account's subjects.
 *
 * The connections are played: what they publish is recorded, and their callbacks are called here.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "feeds/probe/write_impl.h"
#include "support/net/fake_conn.h"

#define CONNS 4
#define SAME "orders.farshore-probe"
#define BILLS "bills.farshore-probe"

static const struct write_probe_subject subjects[] = {
    {"SHOP", "ORDERS", SAME, "ASHOP"},
    {"BILLING", "ORDERS", SAME, "ABILLING"},
    {"BILLING", "BILLS", BILLS, "ABILLING"},
};

static struct {
    struct ev_loop *loop;
    struct write_probe *probe;
    size_t notes, views_wanted, results, usage_bytes;
    char account_key[32], note[512];
} test;

static void put(void *context, const struct event *event)
{
    (void)context;
    if (event->type == EVT_NOTE) {
        test.notes++;
        text_copy(test.note, sizeof(test.note), event->u.note.text);
    } else if (event->type == EVT_ACCOUNT_USAGE) {
        test.usage_bytes = strlen(event->u.account_usage.raw);
    } else {
        test.results++;
        text_copy(test.account_key, sizeof(test.account_key), event->u.write.account_key);
    }
}

static void want_view(void *context)
{
    (void)context;
    test.views_wanted++;
}

static struct write_target describe(void *context, const char *region, const char *account,
                                    const char *stream)
{
    (void)context;
    (void)region;
    (void)account;
    (void)stream;
    return (struct write_target){.servers_trace = TRI_YES};
}

static int begin(void **state)
{
    (void)state;
    memset(&test, 0, sizeof(test));
    fake_nats_reset();
    test.loop = ev_loop_new(EVFLAG_AUTO);
    const struct write_probe_options options = {.describe = describe,
                                                .loop = test.loop,
                                                .sink = {.put = put},
                                                .connections = CONNS,
                                                .reports_usage = true,
                                                .want_view = want_view};
    if (write_probe_open(&test.probe, &options, NULL) != ST_OK) {
        return -1;
    }
    write_probe_set(test.probe, subjects, 3);
    return 0;
}

static int end(void **state)
{
    (void)state;
    enum fs_status status = write_probe_close(test.probe, 0);
    ev_loop_destroy(test.loop);
    return status == ST_OK ? 0 : -1;
}

/* Let the loop queue deliver; the tests play the timers themselves. */
static void deliver(void)
{
    ev_timer_stop(test.loop, &test.probe->ticker);
    ev_timer_stop(test.loop, &test.probe->account_timer);
    ev_run(test.loop, EVRUN_NOWAIT);
}

static void report_state(int conn, enum conn_state state)
{
    fake_set_state((size_t)conn, state);
    deliver();
}

/* login_count 0: a view. */
static void connect_login(size_t login, size_t login_count)
{
    const struct nats_endpoint region = {.name = "rg2"};
    assert_int_equal(login_count > 0
                         ? write_probe_connect(test.probe, &region, login, login_count, NULL)
                         : write_probe_connect_view(test.probe, &region, NULL),
                     ST_OK);
    report_state(test.probe->conn_count - 1, CONN_UP);
}

static size_t count_sent(int conn, const char *subject)
{
    size_t count = 0;
    for (size_t i = 0; i < fake_nats.message_count; i++) {
        count += fake_nats.messages[i].conn == (size_t)conn &&
                         strcmp(fake_nats.messages[i].subject, subject) == 0
                     ? 1
                     : 0;
    }
    return count;
}

static size_t count_probes(void)
{
    return count_sent(0, SAME) + count_sent(0, BILLS) + count_sent(1, SAME) + count_sent(1, BILLS);
}

/* Reply to the connection's last request on a subject; an empty body is "no responders". */
static void reply(int conn, const char *subject, const char *body)
{
    for (size_t i = fake_nats.message_count; i-- > 0;) {
        if (fake_nats.messages[i].conn == (size_t)conn &&
            strcmp(fake_nats.messages[i].subject, subject) == 0) {
            fake_reply(i, body);
            deliver();
            return;
        }
    }
    fail_msg("connection %d did not request %s", conn, subject);
}

static void reply_account(int conn, const char *key)
{
    char body[96];
    (void)snprintf(body, sizeof(body),
                   "{\"server\":{\"ver\":\"2.15.3\"},\"data\":{\"account\":\"%s\"}}", key);
    reply(conn, SYS_USER_INFO, body);
}

static void deny_user_info(int conn)
{
    fake_deny((size_t)conn, "Permissions Violation for Publish to \"" SYS_USER_INFO "\"");
    deliver();
}

static void a_subject_is_probed_only_in_its_own_account(void **state)
{
    (void)state;
    connect_login(0, 2);
    connect_login(1, 2);
    write_send_due(test.probe);
    assert_int_equal(count_probes(), 0);
    reply_account(0, "ASHOP");
    assert_false(write_probe_lacks_login(test.probe, "ABILLING"));
    reply_account(1, "ABILLING");
    assert_true(write_probe_lacks_login(test.probe, "AOTHER"));
    write_send_due(test.probe);
    assert_int_equal(count_sent(0, SAME), 1);
    assert_int_equal(count_sent(0, BILLS), 0);
    assert_int_equal(count_sent(1, SAME), 1);
    assert_int_equal(count_sent(1, BILLS), 1);
    reply(0, SAME, "{\"stream\":\"ORDERS\",\"error\":{\"err_code\":10071}}");
    assert_string_equal(test.account_key, "ASHOP");
    reply(1, SAME, ""); /* it counts at once: the account is certain */
    assert_string_equal(test.account_key, "ABILLING");
    assert_int_equal(test.notes + test.views_wanted, 0);
}

static void two_logins_of_one_account_probe_once(void **state)
{
    (void)state;
    connect_login(0, 2);
    connect_login(1, 2);
    reply_account(0, "ASHOP");
    reply_account(1, "ASHOP");
    write_send_due(test.probe);
    assert_int_equal(count_probes(), 1);
    assert_true(write_probe_lacks_login(test.probe, "ABILLING"));
}

static void the_only_login_works_without_user_info_and_without_a_note(void **state)
{
    (void)state;
    connect_login(0, 1);
    deny_user_info(0);
    write_send_due(test.probe);
    assert_int_equal(count_sent(0, SAME), 1);
    assert_int_equal(count_sent(0, BILLS), 1);
    reply(0, SAME, "{\"stream\":\"ORDERS\",\"error\":{\"err_code\":10071}}");
    assert_int_equal(test.results, 1);
    assert_string_equal(test.account_key, "");
    report_state(0, CONN_LOST);
    report_state(0, CONN_UP);
    write_account_tick(test.probe, clock_mono_ns() + NS_PER_MINUTE);
    assert_int_equal(count_sent(0, SYS_USER_INFO), 1);
    assert_int_equal(test.notes + test.views_wanted, 0);
    assert_false(write_probe_lacks_login(test.probe, "AOTHER"));
}

static void one_of_several_logins_is_looked_up_by_the_view(void **state)
{
    (void)state;
    connect_login(1, 2);
    reply(0, SYS_USER_INFO, ""); /* before 2.10 */
    assert_int_equal(test.views_wanted, 1);
    write_account_tick(test.probe, clock_mono_ns() + NS_PER_MINUTE);
    assert_non_null(strstr(test.note, "probes nothing"));
    test.probe->conns[0].retried_ns = 0;
    connect_login(0, 0);
    reply(1, SYS_PING_CONNZ,
          "{\"server\":{\"id\":\"N2\"},\"data\":{\"connections\":[{\"cid\":10,\"account\":"
          "\"ASHOP\"}]}}");
    write_send_due(test.probe);
    assert_int_equal(count_probes(), 0); /* another server's client of the same id */
    reply(1, SYS_PING_CONNZ,
          "{\"server\":{\"id\":\"N1\",\"ver\":\"2.15.3\"},\"data\":{\"connections\":[{\"cid\":10,"
          "\"account\":"
          "\"ABILLING\"}]}}");
    write_send_due(test.probe);
    assert_int_equal(count_sent(0, BILLS), 1);
    assert_int_equal(count_sent(1, BILLS) + count_sent(1, SAME), 0);
}

static void the_account_is_established_again_after_a_reconnect(void **state)
{
    (void)state;
    connect_login(0, 1);
    reply_account(0, "ASHOP");
    report_state(0, CONN_LOST);
    report_state(0, CONN_UP);
    write_account_tick(test.probe, clock_mono_ns() + 5 * NS_PER_S);
    write_send_due(test.probe);
    assert_int_equal(count_probes(), 0); /* silence does not make it guess */
    reply_account(0, "ABILLING");
    write_send_due(test.probe);
    assert_int_equal(count_sent(0, BILLS), 1);
    assert_true(write_probe_lacks_login(test.probe, "ASHOP"));
}

static void the_long_usage_of_an_account_with_tiers_arrives_whole(void **state)
{
    (void)state;
    char body[3000];
    (void)snprintf(body, sizeof(body), "{\"tiers\":{},\"domain\":\"%02900d\"}", 0);
    connect_login(0, 1);
    reply_account(0, "ASHOP");
    reply(0, JS_ACCOUNT_INFO, body);
    assert_int_equal(test.usage_bytes, strlen(body));
}

static void the_usage_leaves_out_the_counts_of_requests(void **state)
{
    (void)state;
    connect_login(0, 1);
    reply_account(0, "ASHOP");
    reply(0, JS_ACCOUNT_INFO, "{\"storage\":7,\"api\":{\"total\":58,\"errors\":6}}");
    assert_int_equal(test.usage_bytes, strlen("{\"storage\":7}"));
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        ONE(a_subject_is_probed_only_in_its_own_account),
        ONE(two_logins_of_one_account_probe_once),
        ONE(the_long_usage_of_an_account_with_tiers_arrives_whole),
        ONE(the_usage_leaves_out_the_counts_of_requests),
        ONE(the_only_login_works_without_user_info_and_without_a_note),
        ONE(one_of_several_logins_is_looked_up_by_the_view),
        ONE(the_account_is_established_again_after_a_reconnect),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
