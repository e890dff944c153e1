/*
 * test_plan_watchers.c - how long a plan waits for a watcher that is counting its folders' messages.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/watcher_fetch.h"
#include "farshore/failover/plan_query.h"

static struct {
    int64_t now_ns, ready_ns, stalled_ns, stop_ns;
    atomic_bool is_stopping;
    int reports;
} world;
static struct plan_live_facts received;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
int64_t __wrap_clock_mono_ns(void);
int64_t __wrap_clock_mono_ns(void)
{
    return world.now_ns;
}

bool __wrap_clock_sleep_ns(int64_t duration_ns);
bool __wrap_clock_sleep_ns(int64_t duration_ns)
{
    world.now_ns += duration_ns;
    world.is_stopping = world.stop_ns > 0 && world.now_ns >= world.stop_ns;
    return true;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    bool is_stalled = world.stalled_ns > 0 && world.now_ns > world.stalled_ns;
    (void)api;
    (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    if (strcmp(request->subject, WATCHER_STATUS_SUBJECT) == 0) {
        strbuf_put(&reply->body, "{\"server\":\"n1\",\"region\":\"east\",\"self_fence_ns\":0}");
    } else if (world.now_ns < world.ready_ns) {
        strbuf_printf(&reply->body,
                      "{\"server\":\"n1\",\"problem\":\"it is still counting\","
                      "\"retry\":\"counting\",\"counted\":%d}",
                      1 + (int)((is_stalled ? world.stalled_ns : world.now_ns) / NS_PER_S));
    } else {
        strbuf_put(&reply->body, "{\"server\":\"n1\",\"folders\":[{\"account_key\":\"SHOP\","
                                 "\"stream\":\"ORDERS\",\"stamp\":\"T-1\",\"bytes\":1}]}");
    }
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void on_wait(void *context, const char *text)
{
    (void)context;
    assert_non_null(strstr(text, "the watcher of n1 is counting"));
    world.reports++;
}

static void fetch(void)
{
    const struct plan plan = {.verb = VERB_CLEAR, .from = "east", .to = "west"};
    received.listener = (struct plan_listener){on_wait, NULL, &world.is_stopping};
    plan_live_facts_end(&received);
    ready_facts_begin(&received.texts, alloc_heap());
    plan_fetch_watched(NULL, &plan, &received);
}

static int end(void **state)
{
    (void)state;
    plan_live_facts_end(&received);
    memset(&world, 0, sizeof(world));
    return 0;
}

static void a_plan_waits_while_the_count_makes_progress(void **state)
{
    (void)state;
    world.ready_ns = 10 * NS_PER_MINUTE;
    fetch();
    assert_int_equal(received.deletable_count, 1);
    assert_null(received.watcher_notes);
    assert_in_range(world.reports, 60, 300);
}

static void a_count_that_has_stalled_is_reported(void **state)
{
    (void)state;
    world.ready_ns = 10 * NS_PER_MINUTE;
    world.stalled_ns = NS_PER_MINUTE;
    fetch();
    assert_non_null(strstr(received.watcher_notes, "n1 cannot list all its folders: it is still"));
    assert_in_range(world.now_ns / NS_PER_S, 89, 92);
}

static void an_interrupted_run_stops_waiting(void **state)
{
    (void)state;
    world.ready_ns = 10 * NS_PER_MINUTE;
    world.stop_ns = 5 * NS_PER_S;
    fetch();
    assert_non_null(received.watcher_notes);
    assert_int_equal(world.now_ns / NS_PER_S, 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_plan_waits_while_the_count_makes_progress, end),
        cmocka_unit_test_teardown(a_count_that_has_stalled_is_reported, end),
        cmocka_unit_test_teardown(an_interrupted_run_stops_waiting, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
