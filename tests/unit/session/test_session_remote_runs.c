/*
 * test_session_remote_runs.c - a run elsewhere is told once, and our own not a second time.
 */
#include "support/cmocka_all.h"

#include "farshore/base/duration.h"
#include "farshore/core/views/view_run.h"
#include "session/session_remote_runs.h"

#define ID "20261123T031244Z-failover-9f3a"

static struct model *model;
static struct remote_run_filter filter;
static int64_t mono_ns;
static int told; /* events that passed */

static void put(void *context, const struct event *event)
{
    struct event copy = *event;
    (void)context;
    copy.mono_ns = mono_ns;
    copy.at_ns = INT64_C(1795403580000000000) + mono_ns;
    model_apply(model, &copy);
    told++;
}

static int begin(void **state)
{
    (void)state;
    model = model_create(alloc_heap(), NULL);
    filter = (struct remote_run_filter){.sink = {NULL, put}, .model = model};
    mono_ns = 1000 * NS_PER_S;
    told = 0;
    return model != NULL ? 0 : -1;
}

static int end(void **state)
{
    (void)state;
    model_destroy(model);
    return 0;
}

static struct event run(enum act_state state, bool is_here, int64_t age_ns)
{
    return (struct event){.type = EVT_RUN,
                          .u.run = {.run = ID,
                                    .verb = "failover",
                                    .operator_name = "ana",
                                    .host = "bastion-2",
                                    .state = state,
                                    .is_here = is_here,
                                    .steps = 2,
                                    .age_ns = age_ns}};
}

/* As the key is read: the run, then both of its steps. Returns how many were news. */
static int read_run(enum act_state state, enum act_step_state first, int64_t age_ns)
{
    struct event event = run(state, false, age_ns);
    int before = told;
    remote_run_filter_put(&filter, &event);
    for (int i = 0; i < 2; i++) {
        remote_run_filter_put(&filter,
                              &(struct event){.type = EVT_STEP,
                                              .u.step = {.run = ID,
                                                         .id = i == 0 ? "fence.A" : "promote.A",
                                                         .index = i,
                                                         .state = i == 0 ? first : 0}});
    }
    return told - before;
}

static int read_lock(int64_t age_ns)
{
    int before = told;
    remote_run_filter_put(&filter, &(struct event){.type = EVT_LOCK,
                                                   .u.lock = {.state = LOCK_OTHERS,
                                                              .operator_name = "ana",
                                                              .host = "bastion-2",
                                                              .run = ID,
                                                              .age_ns = age_ns}});
    return told - before;
}

static void each_change_elsewhere_is_told_once(void **state)
{
    (void)state;
    assert_int_equal(read_run(ACT_RUNNING, ACT_STEP_RUNNING, 0), 3);
    assert_int_equal(read_run(ACT_RUNNING, ACT_STEP_RUNNING, NS_PER_S), 0);
    assert_int_equal(read_run(ACT_RUNNING, ACT_STEP_DONE, NS_PER_S), 1);
    assert_int_equal(read_run(ACT_DONE, ACT_STEP_DONE, 0), 1);
    assert_int_equal(read_lock(0), 1);
}

static void our_own_run_is_not_told_back(void **state)
{
    struct run_view view;
    struct holder_view holder;
    struct event event = run(ACT_RUNNING, true, 0);
    (void)state;
    put(NULL, &event);
    assert_int_equal(read_run(ACT_RUNNING, ACT_STEP_RUNNING, 0), 0);
    assert_int_equal(read_lock(0), 1);
    view_holder(model, &holder);
    assert_int_equal(holder.state, LOCK_OURS);
    event = run(ACT_DONE, true, 0);
    put(NULL, &event);
    assert_int_equal(read_run(ACT_RUNNING, ACT_STEP_DONE, 2 * NS_PER_S), 0);
    assert_int_equal(read_run(ACT_DONE, ACT_STEP_DONE, 0), 0);
    assert_int_equal(read_lock(NS_PER_S), 0);
    assert_false(view_run(model, RUN_ELSEWHERE, &view));
}

static void who_takes_our_stopped_run_up_is_told(void **state)
{
    struct acting_view acting;
    struct event event = run(ACT_STOPPED, true, 0);
    (void)state;
    put(NULL, &event);
    mono_ns += 60 * NS_PER_S;
    put(NULL, &(struct event){.type = EVT_TICK});
    assert_int_equal(read_run(ACT_STOPPED, ACT_STEP_DONE, 60 * NS_PER_S), 0);
    assert_int_equal(read_run(ACT_RUNNING, ACT_STEP_RUNNING, 2 * NS_PER_S), 3);
    assert_int_equal(read_lock(0), 1);
    view_acting(model, &acting);
    assert_true(acting.is_acting && !acting.is_here);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_change_elsewhere_is_told_once, begin, end),
        cmocka_unit_test_setup_teardown(our_own_run_is_not_told_back, begin, end),
        cmocka_unit_test_setup_teardown(who_takes_our_stopped_run_up_is_told, begin, end),
    };
    return cmocka_run_group_tests_name("app_session_told", tests, NULL, NULL);
}
