/*
 * test_consumer_replicas.c - the wait for the replicas of many consumers, and when there is none.
 *
 * The linker gives us the lists and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <time.h>

#include "actions/steps/step.h"

#define COUNT 100
#define MANY "{\"config\":{\"num_replicas\":3},\"state\":{\"consumer_count\":100}}"

static struct world {
    int64_t now_ns;
    unsigned lists;
    unsigned ready_most; /* each list shows one more consumer with its replicas, up to so many */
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
    (void)api, (void)request, (void)err;
    world.lists++;
    *reply = (struct api_reply){.outcome = OUTCOME_OK};
    strbuf_init(&reply->body, alloc_heap());
    strbuf_put(&reply->body, "{\"consumers\":[");
    for (unsigned i = 0; i < COUNT; i++) {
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_wait_lasts_while_replicas_start),
        cmocka_unit_test(replicas_that_never_start_end_the_wait),
        cmocka_unit_test(few_consumers_or_one_replica_cost_no_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
