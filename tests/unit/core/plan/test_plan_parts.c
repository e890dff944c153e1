/*
 * test_plan_parts.c - plans where a part of the streams has moved, or a part of a plan was made.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/advice/advice.h"
#include "farshore/core/guards/guard.h"
#include "support/core/plan_world.h"

#define PROMOTED "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}"

static void run(const char *id, const char *verb, enum act_state state)
{
    struct event event = {.type = EVT_RUN,
                          .u.run = {.run = id,
                                    .verb = verb,
                                    .from = "rg1",
                                    .to = "rg2",
                                    .state = state,
                                    .is_here = true,
                                    .steps = 4}};
    world_post(&world, &event);
}

static struct next_view step(void)
{
    struct next_view view;
    view_next(world.model, &view);
    return view;
}

static void ids_are(enum plan_verb verb, const char *expected)
{
    struct plan *plan = plan_world_make(verb, NULL);
    assert_null(plan->lack);
    assert_string_equal(plan_world_ids(plan), expected);
    plan_destroy(plan);
}

/* rg1 died, AGENTESE alone was promoted, and rg1 is back. */
static void return_half(void)
{
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", PROMOTED);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = true;
        world.run[i]++;
    }
    world_conn(&world, "rg1", CONN_UP);
    world_seconds(&world, 3);
}

static void what_moved_is_fenced_and_the_rest_unfenced(void **state)
{
    (void)state;
    return_half();
    ids_are(VERB_FENCE, "fence.AGENTESE keep");
    ids_are(VERB_UNFENCE, "unfence.EVENTS");
}

/* Another mirror is left beside the one that took over. */
static void who_took_over_goes_before_a_mirror_that_is_left(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct event event = world_stream("APP", "COPY", 3, 2000);
    world_post(&world, &event);
    event = world_mirror("APP", "COPY", "AGENTESE", 100 * WORLD_MS);
    world_post(&world, &event);
    plan_world_kill(false);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", PROMOTED);
    plan_world_config("EVENTS_MIRROR", "rg2-n1", NULL, "events.*", PROMOTED);
    world_seconds(&world, 2);
    assert_non_null(strstr(step().text, "point clients and DNS to rg2"));
    struct plan *plan = plan_world_make(VERB_RECONCILE, NULL);
    assert_string_equal(plan_world_step(plan, "copy.AGENTESE")->expect, "AGENTESE_MIRROR");
    plan_destroy(plan);
}

/* The standby died before anything was promoted, and the fenced primary is back. */
static void who_takes_its_own_subjects_back_needs_nobody_else(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    for (unsigned i = 3; i < 6; i++) {
        world.is_alive[i] = false;
    }
    world_conn(&world, "rg2", CONN_LOST);
    world_seconds(&world, 20);
    struct plan *plan = plan_world_make(VERB_UNFENCE, NULL);
    assert_string_equal(plan_world_step(plan, "unfence.AGENTESE")->region, "rg1");
    struct guard_report report = {0};
    bool is_found = false;
    guard_evaluate(world.model, &(struct plan_facts){0}, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        bool is_it = strcmp(report.rows[i].id, "G22") == 0;
        is_found = is_found || is_it;
        assert_true(!is_it || report.rows[i].state == GUARD_GO);
    }
    assert_true(is_found);
    guard_report_end(&report);
    plan_destroy(plan);
}

/* In the middle of a failover before 2.12: it may be empty. */
static void a_restored_stream_that_is_not_opened_took_nothing_over(void **state)
{
    (void)state;
    plan_world_begin("2.9.10", 7);
    plan_world_kill(false);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "_RESTORED.AGENTESE_MIRROR.>", PROMOTED);
    plan_world_config("EVENTS_MIRROR", "rg2-n1", NULL, "events.*", PROMOTED);
    struct plan *plan = plan_world_make(VERB_FAILOVER, NULL);
    assert_null(plan->lack);
    assert_non_null(
        strstr(plan->streams[0].lack, "AGENTESE_MIRROR was restored but has no subjects yet"));
    assert_null(plan->streams[1].lack);
    plan_destroy(plan);
    run("20261123T031244Z-failover-9f3a", "failover", ACT_STOPPED);
    assert_string_equal(step().run, "20261123T031244Z-failover-9f3a");
    run("20261123T041244Z-failover-1111", "failover", ACT_DONE); /* a later one did */
    assert_null(strstr(step().text, "--resume"));
}

static void a_fence_that_is_made_is_not_advised_again(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    assert_int_equal(step().kind, NEXT_FENCE);
    run("20261123T031244Z-fence-9f3a", "fence", ACT_DONE);
    assert_int_equal(step().kind, NEXT_PROMOTE);
    assert_string_equal(step().text,
                        "fail over to rg2: rg1 is already fenced; the failover promotes 2 mirrors");
}

static void a_dead_arbiter_does_not_count_for_the_quorum(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    world.is_alive[6] = false;
    world.leader = 3;
    world_seconds(&world, 20);
    plan_world_kill(false);
    ids_are(VERB_RESCUE, "rescue");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, plan_world_end)
    const struct CMUnitTest tests[] = {
        TEST(what_moved_is_fenced_and_the_rest_unfenced),
        TEST(who_took_over_goes_before_a_mirror_that_is_left),
        TEST(who_takes_its_own_subjects_back_needs_nobody_else),
        TEST(a_restored_stream_that_is_not_opened_took_nothing_over),
        TEST(a_fence_that_is_made_is_not_advised_again),
        TEST(a_dead_arbiter_does_not_count_for_the_quorum),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
