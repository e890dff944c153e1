/*
 * test_nats_share.c - clients on one connection get only their own replies and denials.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/net/nats_queue.h"
#include "support/net/fake_conn.h"

struct member {
    struct nats_client *client;
    struct nats_link link;
    struct nats_queue *queue;
    int errors;
};

static const char keys[2];

static void count_error(void *context, struct nats_link *link, const struct nats_error *error)
{
    struct member *member = context;
    (void)link;
    (void)error;
    member->errors++;
}

static void join(struct member *member, const void *key, const char *region)
{
    const struct nats_client_options options = {.context = member,
                                                .handler = {.on_error = count_error}};
    const struct nats_endpoint endpoint = {.name = region, .share_key = key};
    *member = (struct member){0};
    assert_int_equal(nats_client_open(&member->client, &options, NULL), ST_OK);
    assert_int_equal(nats_client_connect(member->client, &member->link, &endpoint, NULL, NULL),
                     ST_OK);
    member->queue = nats_queue_open(member->client);
}

static void leave(struct member *member)
{
    nats_queue_close(member->queue);
    assert_int_equal(nats_client_close(member->client, 0), ST_OK);
}

static void send_request(struct member *member, const char *subject)
{
    assert_int_equal(nats_queue_send(member->queue, &member->link,
                                     &(struct nats_outgoing){.subject = subject},
                                     &(struct nats_request_options){.timeout_ns = NS_PER_MINUTE}),
                     ST_OK);
}

static void expect(struct member *member, enum nats_event_kind kind, const char *body)
{
    struct nats_event *event = NULL;
    assert_int_equal(nats_queue_next(member->queue, 0, &event), ST_OK);
    assert_int_equal(event->kind, kind);
    assert_string_equal(event->bytes, body);
    free(event);
}

static int begin(void **state)
{
    (void)state;
    fake_nats_reset();
    return 0;
}

static void only_the_same_key_and_region_share_a_connection(void **state)
{
    struct member members[5];
    (void)state;
    join(&members[0], &keys[0], "rg1");
    join(&members[1], &keys[0], "rg1");
    assert_int_equal(fake_nats.conn_count, 1);
    join(&members[2], &keys[1], "rg1");
    join(&members[3], &keys[0], "rg2");
    join(&members[4], NULL, "rg1");
    assert_int_equal(fake_nats.conn_count, 4);
    for (size_t i = 0; i < 5; i++) {
        leave(&members[i]);
    }
}

static void replies_reach_their_own_client_also_after_the_other_has_left(void **state)
{
    struct member first;
    struct member second;
    (void)state;
    join(&first, keys, "rg1");
    fake_set_state(0, CONN_UP);
    join(&second, keys, "rg1");
    assert_true(second.link.is_up);
    for (size_t i = 0; i < 3; i++) { /* both clients use the same ids */
        send_request(&first, "a");
        send_request(&second, "a");
    }
    fake_reply(1, "second");
    fake_reply(0, "first");
    expect(&first, NATS_EVENT_REPLY, "first");
    expect(&second, NATS_EVENT_REPLY, "second");
    leave(&first);
    fake_reply(2, "late");
    fake_set_sent(3, false);
    expect(&second, NATS_EVENT_UNSENT, "");
    fake_set_state(0, CONN_LOST);
    expect(&second, NATS_EVENT_LOST, "");
    leave(&second);
}

static void a_denial_reaches_only_the_client_that_used_the_subject(void **state)
{
    struct member first;
    struct member second;
    (void)state;
    join(&first, keys, "rg1");
    join(&second, keys, "rg1");
    fake_set_state(0, CONN_UP);
    send_request(&first, "orders.new");
    send_request(&second, "orders");
    fake_deny(0, "Permissions Violation for Publish to \"orders\"");
    expect(&second, NATS_EVENT_DENIED, "");
    assert_int_equal(first.errors, 0);
    fake_deny(0, "Permissions Violation for Publish to \"orders.n"); /* a long subject is cut off */
    assert_int_equal(first.errors, 1);
    assert_int_equal(second.errors, 1);
    fake_deny(0, "Permissions Violation for Subscription to \"_INBOX.x.*\"");
    assert_int_equal(first.errors, 2);
    assert_int_equal(second.errors, 2);
    leave(&first);
    leave(&second);
}

static void only_a_few_connections_take_a_thread_to_gather_their_writes(void **state)
{
    static struct member members[FAKE_CONNS];
    size_t gathering = 0;
    (void)state;
    for (size_t i = 0; i < FAKE_CONNS; i++) {
        join(&members[i], &members[i], "rg1");
        gathering += fake_nats.conns[i].gathers_writes ? 1 : 0;
    }
    assert_in_range(gathering, 5, 8);
    for (size_t i = 0; i < FAKE_CONNS; i++) {
        leave(&members[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(only_the_same_key_and_region_share_a_connection, begin),
        cmocka_unit_test_setup(replies_reach_their_own_client_also_after_the_other_has_left, begin),
        cmocka_unit_test_setup(a_denial_reaches_only_the_client_that_used_the_subject, begin),
        cmocka_unit_test_setup(only_a_few_connections_take_a_thread_to_gather_their_writes, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
