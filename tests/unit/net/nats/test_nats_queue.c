/*
 * test_nats_queue.c - requests of a thread that waits for their outcomes.
 */
#include "support/cmocka_all.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wall_clock.h"
#include "farshore/net/nats_queue.h"
#include "support/net/fake_conn.h"

#define IN_FLIGHT 200

static struct {
    struct nats_client *client;
    struct nats_link links[2];
    struct nats_queue *queue;
    struct nats_event *event; /* that was taken last */
    unsigned listens;
    size_t listened_index; /* of the last one */
    char listened_subject[NATS_INBOX_BYTES];
} test;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_nats_listen_once(struct nats_conn *conn, size_t index,
                                       const struct nats_subscription *subscription);

enum fs_status __wrap_nats_listen_once(struct nats_conn *conn, size_t index,
                                       const struct nats_subscription *subscription)
{
    (void)conn;
    test.listens++;
    test.listened_index = index;
    text_copy(test.listened_subject, sizeof(test.listened_subject), subscription->subject);
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static int begin(void **state)
{
    const struct nats_client_options options = {.takes_deliveries = true};
    (void)state;
    memset(&test, 0, sizeof(test));
    fake_nats_reset();
    assert_int_equal(nats_client_open(&test.client, &options, NULL), ST_OK);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(nats_client_connect(test.client, &test.links[i],
                                             &(struct nats_endpoint){0}, NULL, NULL),
                         ST_OK);
        fake_set_state(i, CONN_UP);
    }
    test.queue = nats_queue_open(test.client);
    return 0;
}

static int end(void **state)
{
    (void)state;
    free(test.event);
    nats_queue_close(test.queue);
    return nats_client_close(test.client, 0) == ST_OK ? 0 : -1;
}

/* The tag is the number of the message. */
static void send_request(size_t link, enum nats_replies replies, int64_t timeout_ns)
{
    unsigned char tag = (unsigned char)fake_nats.message_count;
    const struct nats_request_options options = {
        .replies = replies, .timeout_ns = timeout_ns, .tag = &tag, .tag_bytes = 1};
    assert_int_equal(nats_queue_send(test.queue, &test.links[link],
                                     &(struct nats_outgoing){.subject = "a"}, &options),
                     ST_OK);
}

static enum fs_status take(struct nats_queue *queue, int64_t until_ns)
{
    free(test.event);
    test.event = NULL;
    return nats_queue_next(queue, until_ns, &test.event);
}

static void expect(enum nats_event_kind kind, size_t tag)
{
    assert_int_equal(take(test.queue, INT64_MAX), ST_OK);
    assert_int_equal(test.event->kind, kind);
    assert_int_equal(test.event->request.tag[0], tag);
}

static void *reply_backwards(void *context)
{
    for (size_t i = IN_FLIGHT; i-- > 0;) {
        fake_reply(i, "done");
    }
    return context;
}

static void many_requests_are_in_flight_at_once(void **state)
{
    pthread_t server;
    (void)state;
    for (size_t i = 0; i < IN_FLIGHT; i++) {
        send_request(i % 2, NATS_REPLIES_ONE, NS_PER_MINUTE);
    }
    assert_int_equal(pthread_create(&server, NULL, reply_backwards, NULL), 0);
    for (size_t left = IN_FLIGHT; left > 0; left--) {
        assert_int_equal(nats_queue_pending(test.queue), left);
        expect(NATS_EVENT_REPLY, left - 1);
        assert_string_equal(test.event->bytes, "done");
    }
    pthread_join(server, NULL);
    fake_reply(0, "again");
    assert_int_equal(nats_queue_pending(test.queue), 0);
}

static void unsent_differs_from_unanswered_and_nothing_is_resent(void **state)
{
    (void)state;
    send_request(0, NATS_REPLIES_ONE, NS_PER_MINUTE);
    fake_set_sent(0, false);
    expect(NATS_EVENT_UNSENT, 0);
    send_request(0, NATS_REPLIES_ONE, NS_PER_MS);
    fake_set_sent(1, true);
    expect(NATS_EVENT_TIMEOUT, 1);
    fake_reply(1, "too late");
    assert_int_equal(take(test.queue, 0), ST_TIMEOUT);
    assert_int_equal(fake_nats.message_count, 2);
}

static void a_lost_link_ends_only_its_own_unanswered_requests(void **state)
{
    (void)state;
    send_request(0, NATS_REPLIES_MANY, NS_PER_MINUTE);
    send_request(0, NATS_REPLIES_ONE, NS_PER_MINUTE);
    send_request(1, NATS_REPLIES_ONE, NS_PER_MINUTE);
    send_request(0, NATS_REPLIES_MANY, 0);
    fake_reply(0, "one of many");
    fake_set_state(0, CONN_LOST);
    fake_set_sent(1, false); /* the write may have failed halfway: still unknown */
    expect(NATS_EVENT_REPLY, 0);
    expect(NATS_EVENT_LOST, 1);
    assert_int_equal(take(test.queue, 0), ST_TIMEOUT);
    assert_int_equal(nats_queue_pending(test.queue), 3);
}

static void a_denial_ends_the_newest_request_to_its_subject(void **state)
{
    (void)state;
    send_request(0, NATS_REPLIES_ONE, NS_PER_MINUTE);
    send_request(0, NATS_REPLIES_ONE, NS_PER_MINUTE);
    send_request(1, NATS_REPLIES_ONE, NS_PER_MINUTE);
    fake_deny(0, "Permissions Violation for Publish to \"b\"");
    assert_int_equal(take(test.queue, 0), ST_TIMEOUT);
    fake_deny(0, "Permissions Violation for Publish to \"a\"");
    expect(NATS_EVENT_DENIED, 1);
    assert_int_equal(nats_queue_pending(test.queue), 2);
}

static void a_message_without_replies_is_complete_once_sent(void **state)
{
    (void)state;
    send_request(0, NATS_REPLIES_NONE, NS_PER_MINUTE);
    assert_int_equal(take(test.queue, 0), ST_TIMEOUT);
    fake_set_sent(0, true);
    fake_reply(0, ""); /* no responders */
    expect(NATS_EVENT_SENT, 0);
}

static void a_closed_queue_forgets_its_requests(void **state)
{
    (void)state;
    send_request(0, NATS_REPLIES_ONE, NS_PER_MINUTE);
    nats_queue_close(test.queue);
    test.queue = nats_queue_open(test.client);
    fake_reply(0, "late");
    assert_int_equal(nats_queue_pending(test.queue), 0);
}

static void a_watching_queue_gets_states_and_errors(void **state)
{
    (void)state;
    nats_queue_watch_links(test.queue);
    fake_deny(1, "Permissions Violation for Publish to \"a\"");
    fake_set_state(1, CONN_LOST);
    expect(NATS_EVENT_ERROR, 0);
    assert_string_equal(test.event->error->denied_subject, "a");
    expect(NATS_EVENT_STATE, 0);
    assert_ptr_equal(test.event->link, &test.links[1]);
}

static void a_stream_queue_numbers_replies_and_breaks_at_a_gap(void **state)
{
    const struct nats_outgoing message = {.subject = "a"};
    struct nats_queue *reader = nats_queue_open_stream(
        &test.links[0], &(struct nats_stream_options){.takes_deliveries = true});
    struct nats_queue *other = nats_queue_open_stream(
        &test.links[0], &(struct nats_stream_options){.takes_deliveries = true, .inbox = 1});
    struct nats_queue *writer =
        nats_queue_open_stream(&test.links[0], &(struct nats_stream_options){.numbers = 3});
    (void)state;
    assert_int_equal(nats_queue_publish(writer, &message, 2), ST_OK);
    assert_int_not_equal(fake_nats.messages[0].order, 0);
    send_request(0, NATS_REPLIES_ONE, NS_PER_MINUTE);
    fake_reply(1, "reply");
    fake_reply(0, "ack");
    fake_deliver(1, 1, "orders.9", "of another link");
    fake_deliver(0, 1, "orders.1", "stored");
    expect(NATS_EVENT_REPLY, 1);
    assert_int_equal(take(writer, 0), ST_OK);
    assert_int_equal(test.event->number, 2);
    assert_int_equal(take(reader, 0), ST_OK);
    assert_string_equal(test.event->subject, "orders.1");
    fake_deliver(0, 2, "events.1", "to the second inbox");
    assert_int_equal(take(reader, 0), ST_TIMEOUT);
    assert_int_equal(take(other, 0), ST_OK);
    assert_string_equal(test.event->subject, "events.1");
    nats_queue_close(other);
    fake_reply(0, "taken only if nothing were missing");
    fake_set_state(0, CONN_LOST);
    fake_set_state(0, CONN_UP);
    assert_int_equal(take(writer, 0), ST_IO);
    nats_queue_close(reader);
    nats_queue_close(writer);
}

static struct nats_queue *open_writer(size_t link)
{
    return nats_queue_open_stream(&test.links[link], &(struct nats_stream_options){.numbers = 1});
}

/* Returns how many messages the writer could send without a reply. */
static size_t fill_budget(struct nats_queue *writer, const char *subject)
{
    size_t count = 0;
    while (count < 100000 && nats_queue_await_budget(writer, 0)) {
        fake_nats.message_count = 0;
        assert_int_equal(nats_queue_publish(writer, &(struct nats_outgoing){.subject = subject}, 0),
                         ST_OK);
        count++;
    }
    return count;
}

static void the_writers_of_a_link_share_one_budget_of_open_requests(void **)
{
    static const char request[] = "$JS.API.STREAM.MSG.DELETE.A";
    struct nats_queue *first = open_writer(0), *second = open_writer(0), *other = open_writer(1);
    assert_int_equal(fill_budget(other, "orders"), 8192);
    assert_int_equal(fill_budget(second, request), 1024);
    fake_reply(0, "a reply counts before it is taken");
    assert_int_equal(fill_budget(second, request), 1);
    assert_int_equal(fill_budget(first, request), 8); /* no writer starves */
    nats_queue_close(second);
    assert_int_equal(fill_budget(first, request), 1024 - 8);
    nats_queue_close(first);
    nats_queue_close(other);
}

static void a_message_beyond_the_reserved_numbers_is_refused(void **)
{
    struct nats_queue *writer = open_writer(0);
    assert_int_equal(nats_queue_publish(writer, &(struct nats_outgoing){.subject = "a"}, 1),
                     ST_FULL);
    assert_int_equal(fake_nats.message_count, 0);
    nats_queue_close(writer);
}

static void a_link_subscribes_only_to_the_delivery_inboxes_that_it_uses(void **state)
{
    char inbox[NATS_INBOX_BYTES];
    (void)state;
    assert_int_equal(fake_nats.conns[0].subscription_count, 1);
    nats_queue_close(
        nats_queue_open_stream(&test.links[0], &(struct nats_stream_options){.numbers = 3}));
    assert_int_equal(test.listens, 0);
    struct nats_queue *reader = nats_queue_open_stream(
        &test.links[0], &(struct nats_stream_options){.takes_deliveries = true, .inbox = 7});
    nats_link_delivery_inbox(&test.links[0], 7, inbox);
    assert_int_equal(test.listens, 1);
    assert_string_equal(test.listened_subject, inbox);
    fake_deliver(0, test.listened_index, "orders.1", "stored");
    assert_int_equal(take(reader, 0), ST_OK);
    nats_queue_close(reader);
}

static void ask_server(const char *subject, const char *server_id)
{
    char body[128];
    assert_int_equal(nats_queue_send(test.queue, &test.links[0],
                                     &(struct nats_outgoing){.subject = subject},
                                     &(struct nats_request_options){0}),
                     ST_OK);
    (void)snprintf(body, sizeof(body),
                   "{\"server\":{\"id\":\"%s\",\"time\":\"1970-01-01T01:00:00Z\"}}", server_id);
    fake_reply(fake_nats.message_count - 1, body);
}

static void the_connections_own_server_sets_the_time_but_no_leaf_or_application(void **state)
{
    (void)state;
    ask_server("orders.new", "N1");
    ask_server("$SYS.REQ.USER.INFO", "LEAF");
    assert_int_equal(wall_clock_earliest_ns(), 0);
    ask_server("$SYS.REQ.USER.INFO", "N1");
    assert_in_range(wall_clock_earliest_ns() / NS_PER_MINUTE, 59, 70);
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        ONE(many_requests_are_in_flight_at_once),
        ONE(unsent_differs_from_unanswered_and_nothing_is_resent),
        ONE(a_lost_link_ends_only_its_own_unanswered_requests),
        ONE(a_denial_ends_the_newest_request_to_its_subject),
        ONE(a_message_without_replies_is_complete_once_sent),
        ONE(a_closed_queue_forgets_its_requests),
        ONE(a_watching_queue_gets_states_and_errors),
        ONE(a_stream_queue_numbers_replies_and_breaks_at_a_gap),
        ONE(the_writers_of_a_link_share_one_budget_of_open_requests),
        ONE(a_message_beyond_the_reserved_numbers_is_refused),
        ONE(a_link_subscribes_only_to_the_delivery_inboxes_that_it_uses),
        cmocka_unit_test_setup_teardown(
            the_connections_own_server_sets_the_time_but_no_leaf_or_application, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
