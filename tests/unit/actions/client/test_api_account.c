/*
 * test_api_account.c - a request leaves only on a connection that is confirmed to be in its account.
 *
 * The linker replaces the connections and the clock. tests/integration/failover/accounts.py holds the same to real
 * servers.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/actions/api.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/formats/js_api.h"
#include "support/cmocka_all.h"

#define CONNECTIONS 3 /* two of applications, then one of the system account */
#define MANY 200

struct nats_conn {
    struct nats_conn_handler handler;
    const char *key;
    bool answers; /* USER.INFO; of the system account's: CONNZ */
    unsigned requests;
};

static struct nats_conn conns[MANY];
static size_t opened, questions;
static int64_t now_ns, step_ns = NS_PER_MS;
static bool is_edge_first; /* a leaf node answers USER.INFO before the connection's server */

static void reconnect(struct nats_conn *conn)
{
    const struct nats_conn_report report = {
        .state = CONN_UP, .server_id = "N1", .client_id = (uint64_t)(conn - conns) + 1};
    conn->handler.on_state(conn->handler.context, &report);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
enum fs_status __wrap_nats_conn_open(struct nats_conn **out,
                                     const struct nats_conn_options *options, struct err *err);
enum fs_status __wrap_nats_conn_publish(struct nats_conn *conn,
                                        const struct nats_outgoing *message);
void __wrap_nats_conn_stop(struct nats_conn *conn);
enum fs_status __wrap_nats_conn_close(struct nats_conn *conn, int wait_ms);

int64_t __wrap_clock_mono_ns(void)
{
    now_ns += step_ns;
    return now_ns;
}

enum fs_status __wrap_nats_conn_open(struct nats_conn **out,
                                     const struct nats_conn_options *options, struct err *err)
{
    (void)err;
    *out = &conns[opened++];
    (*out)->handler = options->handler;
    reconnect(*out);
    return ST_OK;
}

enum fs_status __wrap_nats_conn_publish(struct nats_conn *conn, const struct nats_outgoing *message)
{
    char body[256] = "{}";
    bool is_question = strncmp(message->subject, "$SYS.", 5) == 0;
    if (strcmp(message->subject, SYS_USER_INFO) == 0 && is_edge_first) {
        (void)snprintf(body, sizeof(body),
                       "{\"server\":{\"id\":\"EDGE\"},\"data\":{\"account\":\"$G\"}}");
    } else if (strcmp(message->subject, SYS_USER_INFO) == 0) {
        (void)snprintf(body, sizeof(body), "{\"data\":{\"account\":\"%s\"}}", conn->key);
    } else if (strcmp(message->subject, SYS_PING_CONNZ) == 0) {
        (void)snprintf(body, sizeof(body),
                       "{\"server\":{\"id\":\"N1\"},\"data\":{\"connections\":["
                       "{\"cid\":1,\"account\":\"%s\"},{\"cid\":2,\"account\":\"%s\"}]}}",
                       conns[0].key, conns[1].key);
    }
    questions += is_question ? 1 : 0;
    conn->requests += is_question ? 0 : 1;
    if (!is_question || conn->answers) {
        const struct nats_message answer = {
            .subject = message->reply, .data = body, .length = strlen(body)};
        conn->handler.on_message(conn->handler.context, 0, &answer);
    }
    return ST_OK;
}

void __wrap_nats_conn_stop(struct nats_conn *conn)
{
    (void)conn;
}

enum fs_status __wrap_nats_conn_close(struct nats_conn *conn, int wait_ms)
{
    (void)conn;
    (void)wait_ms;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static struct api *open_api(bool has_user_info, bool has_connz, const char *first_failure)
{
    const char *url = "nats://x";
    const struct api_login logins[] = {
        {.region = "rg2", .urls = &url, .url_count = 1, .failure = first_failure},
        {.region = "rg2", .urls = &url, .url_count = 1},
        {.region = "rg2", .use = API_USE_LOOKUP, .urls = &url, .url_count = 1}};
    const struct api_options options = {"o", "r", logins, CONNECTIONS, NULL};
    struct api *api = NULL;
    conns[0] = (struct nats_conn){.key = "AORDERS", .answers = has_user_info};
    conns[1] = (struct nats_conn){.key = "ABILLING", .answers = has_user_info};
    conns[2] = (struct nats_conn){.answers = has_connz};
    opened = first_failure != NULL ? 1 : 0;
    now_ns = 0; /* long ago: nothing is waited for */
    assert_int_equal(api_open(&api, &options, NULL), ST_OK);
    return api;
}

static bool is_sent(struct api *api, const char *key, const char *region)
{
    struct api_reply reply = {0};
    const struct api_request request = {.region = region, .subject = "$JS.API.STREAM.NAMES"};
    assert_int_equal(api_read(api_in_account(api, key), &request, &reply, NULL), ST_OK);
    bool has_left = !reply.is_unsent;
    api_reply_end(&reply);
    return has_left;
}

static void assert_routed(struct api *api)
{
    assert_true(is_sent(api, "ABILLING", "rg2"));
    assert_true(is_sent(api, "ABILLING", "without-logins"));
    assert_false(is_sent(api, "AOTHER", "rg2"));
    assert_int_equal(conns[0].requests, 0);
    assert_int_equal(conns[1].requests, 2);
    assert_true(is_sent(api, NULL, "rg2"));
    assert_int_equal(conns[0].requests, 1);
    api_close(api);
}

static void a_request_leaves_on_the_connection_of_its_account(void **state)
{
    (void)state;
    assert_routed(open_api(true, false, NULL));
}

static void without_user_info_the_system_account_looks_the_connection_up(void **state)
{
    (void)state;
    assert_routed(open_api(false, true, NULL));
}

static void the_answer_of_a_leaf_node_confirms_no_account(void **state)
{
    (void)state;
    is_edge_first = true;
    assert_routed(open_api(true, true, NULL));
    is_edge_first = false;
}

static void nothing_is_sent_while_no_server_confirms_the_account(void **state)
{
    struct api_accounts accounts;
    struct api *api = open_api(false, false, NULL);
    (void)state;
    assert_false(is_sent(api, "AORDERS", "rg2"));
    assert_int_equal(conns[0].requests + conns[1].requests, 0);
    api_accounts(api, "rg2", &accounts);
    assert_int_equal(accounts.count, 0);
    assert_non_null(strstr(accounts.unknown, SYS_USER_INFO));
    strbuf_destroy(&accounts.keys);
    api_close(api);
}

static void the_account_is_confirmed_again_after_a_reconnect(void **state)
{
    struct api *api = open_api(true, true, NULL);
    (void)state;
    assert_true(is_sent(api, "ABILLING", "rg2"));
    conns[1].key = "AOTHER";
    reconnect(&conns[1]);
    assert_false(is_sent(api, "ABILLING", "rg2"));
    api_close(api);
}

static void the_second_login_never_stands_in_for_a_first_that_failed(void **state)
{
    struct api_accounts accounts;
    struct api *api = open_api(true, true, "no such file");
    (void)state;
    assert_false(is_sent(api, NULL, "rg2"));
    assert_true(is_sent(api, "ABILLING", "rg2"));
    api_accounts(api, "rg2", &accounts);
    assert_int_equal(accounts.count, 1);
    assert_int_equal(accounts.home, SIZE_MAX);
    assert_non_null(strstr(accounts.unknown, "no such file"));
    strbuf_destroy(&accounts.keys);
    api_close(api);
}

static void hundreds_of_logins_do_not_flood_a_slow_server(void **state)
{
    static struct api_login logins[MANY];
    const char *url = "nats://x";
    const struct api_options options = {"o", "r", logins, MANY, NULL};
    struct api_accounts accounts;
    struct api *api = NULL;
    (void)state;
    for (size_t i = 0; i < MANY; i++) {
        logins[i] = (struct api_login){.region = "rg2", .urls = &url, .url_count = 1};
        conns[i] = (struct nats_conn){.answers = false};
    }
    logins[MANY - 1].use = API_USE_LOOKUP;
    opened = questions = 0;
    now_ns = 0;
    step_ns = NS_PER_MS / 100;
    assert_int_equal(api_open(&api, &options, NULL), ST_OK);
    api_accounts(api, "rg2", &accounts);
    step_ns = NS_PER_MS;
    assert_in_range(questions, 3 * (MANY - 1), 5 * MANY);
    strbuf_destroy(&accounts.keys);
    api_close(api);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_leaves_on_the_connection_of_its_account),
        cmocka_unit_test(without_user_info_the_system_account_looks_the_connection_up),
        cmocka_unit_test(nothing_is_sent_while_no_server_confirms_the_account),
        cmocka_unit_test(the_answer_of_a_leaf_node_confirms_no_account),
        cmocka_unit_test(the_account_is_confirmed_again_after_a_reconnect),
        cmocka_unit_test(the_second_login_never_stands_in_for_a_first_that_failed),
        cmocka_unit_test(hundreds_of_logins_do_not_flood_a_slow_server),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
