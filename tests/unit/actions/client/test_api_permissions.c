/*
 * test_api_permissions.c - requests that the server denies, or that a step has not declared.
 *
 * The linker replaces the connection with a server that does not answer subjects that contain `denied`.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define LONG_PREFIX "_INBOX_UDXU4RCSJNZOIQHZNWXHXORDPRTGNJAHAHFRGZNEEJCPQTT2M7NLCNF4"

static struct {
    struct api *api;
    struct api_reply reply;
    struct nats_conn_handler handler;
    char inbox[256], subject[256], body[64];
    unsigned published;
} test;

static void violate(const char *what, const char *subject)
{
    char text[400];
    (void)snprintf(text, sizeof(text), "Permissions Violation for %s to \"%s\"", what, subject);
    test.handler.on_trouble(test.handler.context, NATS_FAULT_PERMISSION, text, 0);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_nats_conn_open(struct nats_conn **out,
                                     const struct nats_conn_options *options, struct err *err);
enum fs_status __wrap_nats_conn_publish(struct nats_conn *conn,
                                        const struct nats_outgoing *message);
void __wrap_nats_conn_stop(struct nats_conn *conn);
enum fs_status __wrap_nats_listen_once(struct nats_conn *conn, size_t index,
                                       const struct nats_subscription *subscription);

enum fs_status __wrap_nats_conn_open(struct nats_conn **out,
                                     const struct nats_conn_options *options, struct err *err)
{
    (void)err;
    *out = NULL;
    test.handler = options->handler;
    text_copy(test.inbox, sizeof(test.inbox), options->subscriptions[0].subject);
    test.handler.on_state(test.handler.context, &(struct nats_conn_report){.state = CONN_UP});
    return ST_OK;
}

enum fs_status __wrap_nats_conn_publish(struct nats_conn *conn, const struct nats_outgoing *message)
{
    (void)conn;
    test.published++;
    text_copy(test.subject, sizeof(test.subject), message->subject);
    text_copy(test.body, sizeof(test.body), message->body);
    if (strstr(message->subject, "denied") == NULL) {
        test.handler.on_message(
            test.handler.context, 0,
            &(struct nats_message){.subject = message->reply, .data = "{}", .length = 2});
    }
    return ST_OK;
}

void __wrap_nats_conn_stop(struct nats_conn *conn)
{
    (void)conn;
}

enum fs_status __wrap_nats_listen_once(struct nats_conn *conn, size_t index,
                                       const struct nats_subscription *subscription)
{
    (void)conn;
    (void)index;
    (void)subscription;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static int begin(void **state)
{
    (void)state;
    const char *url = "nats://x";
    const struct api_login login = {
        .region = "rg2", .urls = &url, .url_count = 1, .inbox_prefix = LONG_PREFIX};
    memset(&test, 0, sizeof(test));
    return api_open(&test.api, &(struct api_options){"o", "r", &login, 1, NULL}, NULL) == ST_OK
               ? 0
               : -1;
}

static int end(void **state)
{
    (void)state;
    api_reply_end(&test.reply);
    api_close(test.api);
    return 0;
}

/* The denial comes while the request waits, as it does from a server. */
static bool deny_meanwhile(void *context)
{
    violate("Publish", context);
    return false;
}

static void send_request(struct api *api, const char *subject)
{
    char copy[128];
    text_copy(copy, sizeof(copy), subject);
    const struct api_request request = {
        .subject = subject, .wait_ns = NS_PER_MINUTE, .is_seen = deny_meanwhile, .context = copy};
    assert_int_equal(api_send(api, &request, &test.reply, NULL), ST_OK);
}

static void a_denied_request_is_refused_with_its_cause(void **state)
{
    (void)state;
    char why[ERR_TEXT_BYTES];
    struct api *fence = api_for_step(test.api, DO_FENCE);
    send_request(fence, "$JS.API.STREAM.UPDATE.denied");
    assert_int_equal(test.reply.outcome, OUTCOME_REFUSED);
    assert_true(test.reply.is_unsent && test.reply.is_denied);
    assert_false(api_was_denied(api_for_step(test.api, DO_FLIP), why));
    assert_true(api_was_denied(fence, why));
    assert_string_equal(why, "permission denied: operator.app in rg2 may not publish to "
                             "$JS.API.STREAM.UPDATE.denied");
    send_request(fence, "$JS.API.STREAM.UPDATE.A");
    assert_false(api_was_denied(fence, why));
}

static void a_step_sends_only_what_its_kind_declares(void **state)
{
    (void)state;
    struct bulk *bulk = NULL;
    struct api *fence = api_for_step(test.api, DO_FENCE);
    send_request(api_home(fence), "$JS.API.STREAM.DELETE.A");
    assert_non_null(strstr(test.reply.text, "FENCE does not declare $JS.API.STREAM.DELETE.A"));
    assert_int_equal(bulk_open_reader(fence, NULL, &bulk, NULL), ST_OK);
    assert_int_equal(bulk_pull(bulk, "A", "c", "1", NULL), ST_REFUSED);
    bulk_close(bulk);
    assert_int_equal(test.published, 0);
    send_request(api_for_step(test.api, DO_DELETE), "$JS.API.STREAM.DELETE.A");
    assert_int_equal(test.reply.outcome, OUTCOME_OK);
}

static void a_denied_message_ends_a_transfer(void **state)
{
    (void)state;
    struct bulk *bulk = NULL;
    struct nats_event *part = NULL;
    struct err err = {0};
    assert_int_equal(bulk_open_writer(test.api, NULL, 1, &bulk, NULL), ST_OK);
    assert_int_equal(bulk_publish(bulk, &(struct nats_outgoing){.subject = "denied"}, 0, NULL),
                     ST_OK);
    violate("Publish", "denied");
    assert_int_equal(bulk_take(bulk, NS_PER_MINUTE, &part, &err), ST_REFUSED);
    assert_non_null(strstr(err.text, "may not publish to denied"));
    bulk_close(bulk);
}

static void a_long_inbox_prefix_is_used_whole_and_named_if_it_is_denied(void **state)
{
    (void)state;
    assert_memory_equal(test.inbox, LONG_PREFIX ".farshore.", sizeof(LONG_PREFIX ".farshore.") - 1);
    violate("Subscription", test.inbox);
    send_request(test.api, "$JS.API.INFO");
    assert_true(test.reply.is_denied);
    assert_non_null(strstr(test.reply.text, "its inbox, " LONG_PREFIX ".farshore.>"));
    assert_int_equal(test.published, 0);
}

static void only_requests_that_cannot_act_are_tried(void **state)
{
    (void)state;
    static const char *const never[] = {"$JS.API.STREAM.DELETE.A",     "$JS.API.STREAM.PURGE.A",
                                        "$JS.API.CONSUMER.DELETE.A.c", "orders.new",
                                        "$JS.API.META.RESCUE",         "$JS.SNAPSHOT.RESTORE.A.id"};
    for (size_t i = 0; i < sizeof(never) / sizeof(never[0]); i++) {
        assert_false(api_try_permission(test.api, NULL, never[i], &test.reply));
    }
    assert_int_equal(test.published, 0);
    assert_true(api_try_permission(test.api, NULL, "$JS.API.STREAM.RESTORE.A", &test.reply));
    assert_false(json_is_valid(json_span_text(test.body)));
    assert_true(api_try_permission(test.api, NULL, "$JS.SNAPSHOT.RESTORE.A.*", &test.reply));
    assert_string_equal(test.subject, "$JS.SNAPSHOT.RESTORE.A.farshore-probe");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_denied_request_is_refused_with_its_cause),
        TEST(a_step_sends_only_what_its_kind_declares),
        TEST(a_denied_message_ends_a_transfer),
        TEST(a_long_inbox_prefix_is_used_whole_and_named_if_it_is_denied),
        TEST(only_requests_that_cannot_act_are_tried),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
