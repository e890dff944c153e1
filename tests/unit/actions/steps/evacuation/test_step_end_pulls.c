/*
 * test_step_end_pulls.c - the step drops pull requests where it can, and otherwise waits for them.
 *
 * The linker gives us the servers and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "actions/client/pull_listener.h"
#include "actions/steps/consumers/step_pulls.h"
#include "actions/steps/evacuation/origin_replicas.h"
#include "actions/steps/step.h"
#include "farshore/actions/run.h"

#define DRAINED "{\"is_drained\":true}"

#define REPLICATED "{\"is_drained\":true,\"replicas\":3}"

static struct servers {
    int64_t now_ns, expiry_ns; /* a pull request waits until expiry_ns */
    int64_t acked_ns;          /* a message is unacknowledged until then */
    bool is_closed, is_paused, has_follower;
    bool has_pod;  /* which declares the consumer again after each update */
    uint64_t seen; /* by the listener */
    char calls[128];
} servers;

static void put_consumer(struct strbuf *out)
{
    strbuf_printf(out,
                  "{\"name\":\"C\",\"created\":\"2026-01-01T00:00:00Z\",\"num_waiting\":%d,"
                  "\"num_ack_pending\":%d,\"paused\":%s,\"cluster\":{\"leader\":\"a\"%s},"
                  "\"config\":{\"durable_name\":\"C\"%s}}",
                  servers.now_ns < servers.expiry_ns ? 1 : 0,
                  servers.now_ns < servers.acked_ns ? 1 : 0, servers.is_paused ? "true" : "false",
                  servers.has_follower ? ",\"replicas\":[{\"current\":true}]" : "",
                  servers.is_closed ? ",\"max_expires\":1000000" : "");
}

static void note_call(const char *word)
{
    size_t length = strlen(servers.calls);
    (void)snprintf(servers.calls + length, sizeof(servers.calls) - length, " %s", word);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *left);
enum fs_status __wrap_api_list_consumers(struct api *api, const char *region, const char *stream,
                                         struct strbuf *out, bool *is_named, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);
enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err);
typeof(origin_query_replicas) __wrap_origin_query_replicas;
typeof(api_read) __wrap_api_read;
typeof(step_await_pull_listener) __wrap_step_await_pull_listener;
typeof(pull_listener_open) __wrap_pull_listener_open;
typeof(pull_listener_close) __wrap_pull_listener_close;
typeof(pull_listener_count) __wrap_pull_listener_count;
typeof(pull_listener_send_empty) __wrap_pull_listener_send_empty;

struct pull_listener *__wrap_pull_listener_open(struct api *, const char *, const char *)
{
    return (struct pull_listener *)&servers;
}

void __wrap_step_await_pull_listener(struct step_ctx *)
{
    note_call("observer");
}

void __wrap_pull_listener_close(struct pull_listener *)
{
}

uint64_t __wrap_pull_listener_count(struct pull_listener *, const char *)
{
    return servers.seen;
}

void __wrap_pull_listener_send_empty(struct pull_listener *, const char *)
{
    note_call("empty");
}

enum fs_status __wrap_api_read(struct api *, const struct api_request *, struct api_reply *reply,
                               struct err *)
{
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    put_consumer(&reply->body);
    return ST_OK;
}

/* One server is left, and it does not lead the stream. */
enum step_check __wrap_origin_query_replicas(struct step_ctx *ctx, struct origin_replicas *out)
{
    (void)ctx;
    out->holding.count = 1;
    return STEP_CHECK_YES;
}

int64_t __wrap_clock_mono_ns(void)
{
    return servers.now_ns;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
    (void)left;
    servers.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    return 0;
}

enum fs_status __wrap_api_list_consumers(struct api *api, const char *region, const char *stream,
                                         struct strbuf *out, bool *is_named, struct err *err)
{
    (void)api, (void)region, (void)stream, (void)err;
    *is_named = false;
    strbuf_put_char(out, '[');
    put_consumer(out);
    strbuf_put_char(out, ']');
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api, (void)right, (void)err;
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    if (strstr(request->subject, "PAUSE") != NULL) {
        note_call("pause");
        servers.is_paused = true;
    } else if (strstr(request->subject, "STEPDOWN") != NULL) {
        note_call(servers.now_ns < servers.acked_ns ? "lost-ack" : "step-down");
        servers.seen += servers.is_closed ? 0 : 1;
        servers.expiry_ns = servers.is_closed ? 0 : servers.expiry_ns;
    } else if (strstr(request->body, "max_expires") == NULL) {
        note_call("scale");
        servers.has_follower = strstr(request->body, "\"num_replicas\":3") != NULL;
    } else {
        note_call("close");
        servers.is_closed = true;
        put_consumer(&reply->body);
        servers.is_closed = !servers.has_pod;
    }
    return ST_OK;
}

enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err)
{
    (void)journal, (void)step, (void)name, (void)json, (void)err;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* Returns the seconds that the step takes. */
static int64_t run_step(const char *origin)
{
    const struct plan_step step = {
        .kind = DO_END_PULLS,
        .id = "await-pulls.A",
        .account = "APP",
        .stream = "A",
        .values = {{PLAN_ORIGIN, origin}, {PLAN_AWAITS_PULLS, "true"}, {PLAN_RECORDED, "[\"C\"]"}},
        .value_count = 3};
    const struct run_options options = {.steps = &step};
    struct step_value *values = NULL;
    struct step_ctx ctx = {.step = &step, .options = &options, .values = &values};
    struct api_reply reply = {0};
    assert_int_equal(step_ops_end_pulls.execute(&ctx, &reply, NULL), ST_OK);
    assert_string_equal(reply.text, "no pull request is waiting");
    api_reply_end(&reply);
    step_values_free(&values);
    return servers.now_ns / NS_PER_S - 1;
}

static int64_t await_pulls(const char *origin, int64_t expiry_s, bool has_pod)
{
    servers = (struct servers){NS_PER_S, (1 + expiry_s) * NS_PER_S, .has_pod = has_pod};
    return run_step(origin);
}

static void a_replicated_consumer_drops_its_requests_after_its_acks(void **state)
{
    (void)state;
    servers = (struct servers){NS_PER_S, 31 * NS_PER_S, 6 * NS_PER_S, .has_follower = true};
    assert_int_equal(run_step(REPLICATED), 5);
    assert_string_equal(servers.calls, " pause observer step-down empty close step-down");
}

static void a_consumer_with_one_replica_first_gets_those_of_its_stream(void **state)
{
    (void)state;
    assert_int_equal(await_pulls(REPLICATED, 30, false), 0);
    assert_string_equal(servers.calls, " scale pause observer step-down empty close step-down");
}

static void a_waiting_request_expires_first(void **state)
{
    (void)state;
    assert_int_equal(await_pulls(DRAINED, 20, false), 20);
    assert_int_equal(await_pulls(DRAINED, 20, true), 20);
}

static void a_pod_that_only_declares_the_consumer_delays_nothing(void **state)
{
    (void)state;
    assert_int_equal(await_pulls(DRAINED, 0, true), 0);
}

static void a_consumer_may_still_have_a_leader_when_its_stream_has_none(void **state)
{
    (void)state;
    assert_int_equal(await_pulls("{}", 6, false), 6);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_replicated_consumer_drops_its_requests_after_its_acks),
        cmocka_unit_test(a_consumer_with_one_replica_first_gets_those_of_its_stream),
        cmocka_unit_test(a_waiting_request_expires_first),
        cmocka_unit_test(a_pod_that_only_declares_the_consumer_delays_nothing),
        cmocka_unit_test(a_consumer_may_still_have_a_leader_when_its_stream_has_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
