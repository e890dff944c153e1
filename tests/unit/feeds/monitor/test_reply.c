/*
 * test_reply.c - what becomes of a message of the system account, from callback to loop.
 *
 * No connection is open: messages are given as nats.c's threads give them.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/net/bridge.h"
#include "farshore/net/nats_conn.h"
#include "feeds/monitor/feed_impl.h"

#define STATS 1 /* the first of feed_pushes, behind the inbox */

static size_t counts[EVENT_TYPES];

static void count(void *context, const struct event *event)
{
    (void)context;
    counts[event->type]++;
}

static int begin(void **state)
{
    struct nats_feed *feed = calloc(1, sizeof(*feed));
    if (feed == NULL || pthread_mutex_init(&feed->mutex, NULL) != 0) {
        return -1;
    }
    memset(counts, 0, sizeof(counts));
    feed->loop = ev_loop_new(EVFLAG_AUTO);
    feed->regions[0].feed = feed;
    (void)snprintf(feed->regions[0].name, sizeof(feed->regions[0].name), "rg1");
    *state = feed;
    struct bridge_options options = {.loop = feed->loop, .sink = {.put = count}};
    return bridge_open(&feed->bridge, &options, NULL) == ST_OK ? 0 : -1;
}

static int end(void **state)
{
    struct nats_feed *feed = *state;
    bridge_close(feed->bridge);
    ev_loop_destroy(feed->loop);
    pthread_mutex_destroy(&feed->mutex);
    free(feed);
    return 0;
}

/* A push of a server with many gateways is larger than what a writer holds back. */
static void a_copy_of_a_large_push_is_no_sign_of_life(void **state)
{
    static char text[20000];
    struct nats_feed *feed = *state;
    struct nats_conn_handler handler = feed_handler(&feed->regions[0]);
    int length = snprintf(text, sizeof(text),
                          "{\"server\":{\"name\":\"n1\",\"id\":\"NA\",\"seq\":7},"
                          "\"statsz\":{\"mem\":1,\"gateways\":\"%012000d\"}}",
                          0);
    struct nats_message message = {
        .subject = "$SYS.SERVER.NA.STATSZ", .data = text, .length = (size_t)length};
    for (int i = 0; i < 3; i++) {
        handler.on_message(handler.context, STATS, &message);
    }
    ev_run(feed->loop, EVRUN_NOWAIT);
    assert_int_equal(counts[EVT_SERVER], 1);
    assert_int_equal(counts[EVT_STATS], 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_copy_of_a_large_push_is_no_sign_of_life, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
