/*
 * test_consumer_replicas.c - the wait for the replicas of many consumers, and of a restored stream.
 *
 * The linker gives us the lists and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <string.h>
#include <time.h>

#include "actions/steps/promotion/step_snapshot.h"
#include "actions/steps/step.h"

#define COUNT 100
#define MANY "{\"config\":{\"num_replicas\":3},\"state\":{\"consumer_count\":100}}"

static struct world {
    int64_t now_ns;
    unsigned lists;
    unsigned ready_most; /* each list shows one more consumer with its replicas, up to so many */
    const char *info;
    int64_t copied_ns;   /* when the follower has the stream's messages */
    int64_t assigned_ns; /* when the lists have the consumers */
} world;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *rest);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);

int64_t __wrap_clock_mono_ns(void)
{
    return world.now_ns;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *rest)
{
    (void)rest;
    world.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    return 0;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)err;
    *reply = (struct api_reply){.outcome = OUTCOME_OK};
    strbuf_init(&reply->body, alloc_heap());
    if (request->is_system) {
        strbuf_printf(&reply->body,
                      "{\"data\":{\"account_details\":[{\"name\":\"APP\",\"stream_detail\":[{"
                      "\"name\":\"S\",\"state\":{\"last_seq\":%d}}]}]}}",
                      world.now_ns >= world.copied_ns ? 9 : 0);
        return ST_OK;
    }
    if (strstr(request->subject, "STREAM.INFO") != NULL) {
        strbuf_put(&reply->body, world.info);
        return ST_OK;
    }
    world.lists++;
    strbuf_put(&reply->body, "{\"consumers\":[");
    for (unsigned i = 0; i < COUNT && world.now_ns >= world.assigned_ns; i++) {
        strbuf_printf(&reply->body,
                      "%s{\"name\":\"c%u\",\"config\":{\"durable_name\":\"c%u\"},\"delivered\":{},"
                      "\"cluster\":{\"replicas\":[{\"offline\":true},{\"current\":%s}]}}",
                      i > 0 ? "," : "", i, i,
                      i < world.lists && i < world.ready_most ? "true" : "false");
    }
    strbuf_put(&reply->body, "]}");
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* Returns the number of lists that were requested. */
static unsigned await(const char *info, unsigned ready_most)
{
    const struct plan_step step = {.kind = DO_CLONE, .stream = "S"};
    world = (struct world){.now_ns = NS_PER_S, .ready_most = ready_most};
    step_await_consumers(&(struct step_ctx){.step = &step}, json_span_text(info));
    return world.lists;
}

static void the_wait_lasts_while_replicas_start(void **state)
{
    (void)state;
    assert_int_equal(await(MANY, COUNT), COUNT);
}

static void replicas_that_never_start_end_the_wait(void **state)
{
    (void)state;
    assert_in_range(await(MANY, 5), 6, 40);
}

static void few_consumers_or_one_replica_cost_no_request(void **state)
{
    (void)state;
    assert_int_equal(await("{\"config\":{\"num_replicas\":3},\"state\":{\"consumer_count\":3}}", 0),
                     0);
    assert_int_equal(
        await("{\"config\":{\"num_replicas\":1},\"state\":{\"consumer_count\":100}}", 0), 0);
}

#define RESTORED(level, consumers)                                                                 \
    "{\"config\":{\"num_replicas\":3,\"metadata\":{\"_nats.level\":\"" #level "\"}},"              \
    "\"state\":{\"messages\":9,\"last_seq\":9,\"consumer_count\":" #consumers "},"                 \
    "\"cluster\":{\"name\":\"west\",\"replicas\":[{\"name\":\"n2\",\"current\":true}]}}"

/* Returns the seconds that the wait took. */
static int64_t await_restore(const char *info, int64_t copied_s, int64_t assigned_s)
{
    const struct plan_step step = {.kind = DO_RESTORE, .account = "APP", .stream = "S"};
    world = (struct world){.lists = COUNT,
                           .ready_most = COUNT,
                           .info = info,
                           .copied_ns = copied_s * NS_PER_S,
                           .assigned_ns = assigned_s * NS_PER_S};
    restore_await_replicas(&(struct step_ctx){.step = &step});
    return world.now_ns / NS_PER_S;
}

static void an_old_servers_restore_is_awaited_on_followers_that_count_as_current(void **state)
{
    (void)state;
    assert_int_equal(await_restore(RESTORED(1, 0), 0, 0), 0);
    assert_int_equal(await_restore(RESTORED(1, 0), 5, 0), 5);
    assert_in_range(await_restore(RESTORED(1, 0), 1000, 0), 10, 15);
    assert_int_equal(await_restore(RESTORED(2, 100), 5, 5), 0);
}

static void restored_consumers_are_awaited_until_their_server_has_seen_them(void **state)
{
    (void)state;
    assert_int_equal(await_restore(RESTORED(1, 100), 0, 4), 5);
    assert_in_range(await_restore(RESTORED(1, 100), 0, 1000), 15, 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_wait_lasts_while_replicas_start),
        cmocka_unit_test(replicas_that_never_start_end_the_wait),
        cmocka_unit_test(few_consumers_or_one_replica_cost_no_request),
        cmocka_unit_test(an_old_servers_restore_is_awaited_on_followers_that_count_as_current),
        cmocka_unit_test(restored_consumers_are_awaited_until_their_server_has_seen_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
