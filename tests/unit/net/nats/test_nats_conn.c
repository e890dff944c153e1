/*
 * test_nats_conn.c - what a connection tells of its messages, and that it tells nothing once
 * closed.
 *
 * The first report comes before the first attempt; for the rest a server that swallows everything.
 */
#include "support/cmocka_all.h"

#include <netinet/in.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/net/nats_conn.h"

/* What a user frees right after the close. */
struct user {
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    bool is_entered;
    atomic_bool is_closing, has_returned;
};

static void on_state(void *context, const struct nats_conn_report *report)
{
    struct user *user = context;
    (void)report;
    pthread_mutex_lock(&user->mutex);
    user->is_entered = true;
    pthread_cond_broadcast(&user->changed);
    pthread_mutex_unlock(&user->mutex);
    while (!atomic_load(&user->is_closing)) {
        sched_yield();
    }
    int64_t end_ns = clock_mono_ns() + 50 * NS_PER_MS; /* a large reply is being decoded */
    while (clock_mono_ns() < end_ns) {
        sched_yield();
    }
    atomic_store(&user->has_returned, true);
}

static void on_message(void *context, size_t subscription, const struct nats_message *message)
{
    (void)context;
    (void)subscription;
    (void)message;
}

static void on_trouble(void *context, enum nats_fault kind, const char *text, int64_t count)
{
    (void)context;
    (void)kind;
    (void)text;
    (void)count;
}

static void a_close_that_leaves_a_thread_behind_leaves_no_call_behind(void **state)
{
    (void)state;
    struct err err = {0};
    struct nats_conn *conn = NULL;
    const char *url = "nats://127.0.0.1:1";
    struct user *user = calloc(1, sizeof(*user));
    assert_non_null(user);
    pthread_mutex_init(&user->mutex, NULL);
    pthread_cond_init(&user->changed, NULL);
    struct nats_conn_options options = {.name = "test",
                                        .urls = &url,
                                        .url_count = 1,
                                        .handler = {.context = user,
                                                    .on_state = on_state,
                                                    .on_message = on_message,
                                                    .on_trouble = on_trouble}};
    assert_int_equal(nats_conn_open(&conn, &options, &err), ST_OK);
    pthread_mutex_lock(&user->mutex);
    while (!user->is_entered) {
        pthread_cond_wait(&user->changed, &user->mutex);
    }
    pthread_mutex_unlock(&user->mutex);
    nats_conn_stop(conn);
    atomic_store(&user->is_closing, true);
    (void)nats_conn_close(conn, 0);
    assert_true(atomic_load(&user->has_returned));
    pthread_cond_destroy(&user->changed);
    pthread_mutex_destroy(&user->mutex);
    free(user);
}

/* ---- a server that takes us and swallows what we say ---- */

struct sink {
    int listener, port;
    bool is_silent; /* after its INFO */
    pthread_t thread;
};

static void *swallow(void *context)
{
    const struct sink *sink = context;
    static const char info[] = "INFO {\"server_id\":\"S\",\"version\":\"2.10.0\",\"headers\":true,"
                               "\"max_payload\":1048576,\"proto\":1}\r\n";
    static const char slow[] = "MSG slow 1 0\r\n\r\n";
    char heard[4096];
    int client = accept(sink->listener, NULL, NULL);
    (void)!send(client, info, sizeof(info) - 1, MSG_NOSIGNAL);
    for (ssize_t count = 1; count > 0;) {
        count = recv(client, heard, sizeof(heard) - 1, 0);
        heard[count > 0 ? count : 0] = '\0';
        if (strstr(heard, "PING") != NULL && !sink->is_silent) {
            (void)!send(client, "PONG\r\n", 6, MSG_NOSIGNAL);
        }
        if (strstr(heard, "PUB slow") != NULL) {
            (void)!send(client, slow, sizeof(slow) - 1, MSG_NOSIGNAL);
        }
    }
    close(client);
    return NULL;
}

static void sink_open(struct sink *sink)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t bytes = sizeof(address);
    sink->listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(sink->listener >= 0);
    assert_int_equal(bind(sink->listener, (const struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(listen(sink->listener, 4), 0);
    assert_int_equal(getsockname(sink->listener, (struct sockaddr *)&address, &bytes), 0);
    sink->port = ntohs(address.sin_port);
    assert_int_equal(pthread_create(&sink->thread, NULL, swallow, sink), 0);
}

struct received {
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    bool is_up, is_decoding;
    char sent[64], reason[256];
};

static void hear_state(void *context, const struct nats_conn_report *report)
{
    struct received *heard = context;
    pthread_mutex_lock(&heard->mutex);
    heard->is_up = report->state == CONN_UP;
    text_copy(heard->reason, sizeof(heard->reason), report->reason != NULL ? report->reason : "");
    pthread_cond_broadcast(&heard->changed);
    pthread_mutex_unlock(&heard->mutex);
}

static void hear_sent(void *context, const char *reply)
{
    struct received *heard = context;
    pthread_mutex_lock(&heard->mutex);
    text_copy(heard->sent, sizeof(heard->sent), reply);
    pthread_cond_broadcast(&heard->changed);
    pthread_mutex_unlock(&heard->mutex);
}

static void what_left_is_told_with_its_reply(void **state)
{
    (void)state;
    struct err err = {0};
    struct sink sink = {0};
    struct received heard = {.mutex = PTHREAD_MUTEX_INITIALIZER,
                             .changed = PTHREAD_COND_INITIALIZER};
    struct nats_conn *conn = NULL;
    char url[64];
    const char *urls[] = {url};
    sink_open(&sink);
    (void)snprintf(url, sizeof(url), "nats://127.0.0.1:%d", sink.port);
    struct nats_conn_options options = {.name = "test",
                                        .urls = urls,
                                        .url_count = 1,
                                        .handler = {.context = &heard,
                                                    .on_state = hear_state,
                                                    .on_message = on_message,
                                                    .on_trouble = on_trouble,
                                                    .on_sent = hear_sent}};
    struct nats_outgoing message = {.subject = "a", .reply = "_INBOX.x.7"};
    assert_int_equal(nats_conn_open(&conn, &options, &err), ST_OK);
    pthread_mutex_lock(&heard.mutex);
    while (!heard.is_up) {
        pthread_cond_wait(&heard.changed, &heard.mutex);
    }
    assert_int_equal(nats_conn_publish(conn, &message), ST_OK);
    while (heard.sent[0] == '\0') {
        pthread_cond_wait(&heard.changed, &heard.mutex);
    }
    pthread_mutex_unlock(&heard.mutex);
    assert_string_equal(heard.sent, "_INBOX.x.7");
    assert_int_equal(nats_conn_close(conn, 5000), ST_OK);
    pthread_join(sink.thread, NULL);
    close(sink.listener);
}

static void decode_slowly(void *context, size_t subscription, const struct nats_message *message)
{
    struct received *heard = context;
    (void)subscription;
    (void)message;
    pthread_mutex_lock(&heard->mutex);
    heard->is_decoding = true;
    pthread_cond_broadcast(&heard->changed);
    pthread_mutex_unlock(&heard->mutex);
    clock_sleep_ns(2500 * NS_PER_MS); /* longer than a teardown waits by itself */
}

static void a_slow_callback_within_the_wait_is_no_timeout(void **state)
{
    (void)state;
    struct sink sink = {0};
    struct received heard = {.mutex = PTHREAD_MUTEX_INITIALIZER,
                             .changed = PTHREAD_COND_INITIALIZER};
    struct nats_conn *conn = NULL;
    char url[64];
    const char *urls[] = {url};
    sink_open(&sink);
    (void)snprintf(url, sizeof(url), "nats://127.0.0.1:%d", sink.port);
    const struct nats_subscription slow = {"slow", 1, 1024};
    struct nats_conn_options options = {.name = "test",
                                        .urls = urls,
                                        .url_count = 1,
                                        .subscriptions = &slow,
                                        .subscription_count = 1,
                                        .handler = {.context = &heard,
                                                    .on_state = hear_state,
                                                    .on_message = decode_slowly,
                                                    .on_trouble = on_trouble}};
    assert_int_equal(nats_conn_open(&conn, &options, &(struct err){0}), ST_OK);
    pthread_mutex_lock(&heard.mutex);
    while (!heard.is_up) {
        pthread_cond_wait(&heard.changed, &heard.mutex);
    }
    assert_int_equal(nats_conn_publish(conn, &(struct nats_outgoing){.subject = "slow"}), ST_OK);
    while (!heard.is_decoding) {
        pthread_cond_wait(&heard.changed, &heard.mutex);
    }
    pthread_mutex_unlock(&heard.mutex);
    assert_int_equal(nats_conn_close(conn, 30000), ST_OK);
    pthread_join(sink.thread, NULL);
    close(sink.listener);
}

static void expect_reason(const char *first, const char *second, const char *wanted)
{
    struct received heard = {.mutex = PTHREAD_MUTEX_INITIALIZER,
                             .changed = PTHREAD_COND_INITIALIZER};
    struct nats_conn *conn = NULL;
    struct err err = {0};
    const char *urls[] = {first, second};
    struct nats_conn_options options = {.name = "test",
                                        .urls = urls,
                                        .url_count = second != NULL ? 2 : 1,
                                        .handler = {.context = &heard,
                                                    .on_state = hear_state,
                                                    .on_message = on_message,
                                                    .on_trouble = on_trouble}};
    assert_int_equal(nats_conn_open(&conn, &options, &err), ST_OK);
    pthread_mutex_lock(&heard.mutex);
    while (heard.reason[0] == '\0') {
        pthread_cond_wait(&heard.changed, &heard.mutex);
    }
    bool is_wanted = strstr(heard.reason, wanted) != NULL;
    pthread_mutex_unlock(&heard.mutex);
    assert_int_equal(nats_conn_close(conn, 5000), ST_OK);
    assert_true(is_wanted);
}

/* A name with an empty label fails without a query. */
static void a_host_name_that_does_not_resolve_is_named(void **state)
{
    (void)state;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t bytes = sizeof(address);
    char refusing[64];
    int unused = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(unused, (const struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(getsockname(unused, (struct sockaddr *)&address, &bytes), 0);
    (void)snprintf(refusing, sizeof(refusing), "nats://127.0.0.1:%d", ntohs(address.sin_port));
    expect_reason("nats://a..test", "nats://user:secret@b..test:4222",
                  "cannot resolve the host name b..test: ");
    expect_reason("nats://a..test", refusing, "No server available");
    close(unused);
}

static void a_login_without_a_reply_ends_at_its_timeout(void **state)
{
    (void)state;
    struct sink sink = {.is_silent = true};
    char url[64];
    sink_open(&sink);
    (void)snprintf(url, sizeof(url), "nats://127.0.0.1:%d", sink.port);
    expect_reason(url, NULL, "no reply to the login");
    pthread_join(sink.thread, NULL);
    close(sink.listener);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_close_that_leaves_a_thread_behind_leaves_no_call_behind),
        cmocka_unit_test(what_left_is_told_with_its_reply),
        cmocka_unit_test(a_slow_callback_within_the_wait_is_no_timeout),
        cmocka_unit_test(a_host_name_that_does_not_resolve_is_named),
        cmocka_unit_test(a_login_without_a_reply_ends_at_its_timeout),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
