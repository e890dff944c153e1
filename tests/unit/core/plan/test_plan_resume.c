/*
 * test_plan_resume.c - an interrupted run's streams are known and guarded while their mirror is gone.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/guards/guard.h"
#include "support/core/plan_world.h"

#define STEP_RESTORE                                                                               \
    {.kind = DO_RESTORE,                                                                           \
     .id = "restore.ORDERS",                                                                       \
     .account = "APP",                                                                             \
     .stream = "ORDERS_MIRROR",                                                                    \
     .region = "rg2",                                                                              \
     .body = "{\"config\":{\"name\":\"ORDERS_MIRROR\",\"subjects\":[\"_RESTORED.x\"]},"            \
             "\"state\":{state}}"}
#define STEP_GIVE                                                                                  \
    {.kind = DO_OPEN_RESTORED,                                                                     \
     .id = "open.ORDERS",                                                                          \
     .account = "APP",                                                                             \
     .stream = "ORDERS_MIRROR",                                                                    \
     .region = "rg2",                                                                              \
     .body = "{\"name\":\"ORDERS_MIRROR\",\"subjects\":[\"orders.*\"]}"}

static void a_stream_without_its_mirror_is_told_by_its_steps(void **state)
{
    (void)state;
    const struct plan_step steps[] = {
        {.kind = DO_DELETE, .id = "delete.ORDERS", .account = "APP", .stream = "ORDERS_MIRROR"},
        STEP_RESTORE,
        STEP_GIVE};
    plan_world_begin("2.9.10", 7);
    struct plan *plan = plan_world_make(VERB_PROMOTE, NULL);
    plan_take_up(plan, steps, 3);
    assert_int_equal(plan->stream_count, 1);
    const struct plan_stream *stream = &plan->streams[0];
    assert_string_equal(stream->origin, "ORDERS");
    assert_string_equal(stream->mirror, "ORDERS_MIRROR");
    assert_string_equal(stream->successor, "ORDERS_MIRROR");
    assert_string_equal(stream->subjects, "[\"orders.*\"]");
    assert_int_equal(stream->recipe, RECIPE_RESTORE);
    plan_destroy(plan);
}

static void another_owner_of_the_subjects_stops_a_restore_that_goes_on(void **state)
{
    (void)state;
    struct plan_step steps[] = {STEP_RESTORE, STEP_GIVE};
    const struct plan_owner owner = {"APP", "orders.*", "RIVAL"};
    const struct plan_facts facts = {.owners = &owner, .owner_count = 1};
    struct guard_report report;
    plan_world_begin("2.9.10", 7);
    plan_world_kill(false);
    struct plan *plan = plan_world_make(VERB_PROMOTE, &facts);
    plan_take_up(plan, steps, 2);
    struct plan judged = *plan;
    judged.steps = steps;
    judged.step_count = 2;
    guard_evaluate(world.model, &facts, &judged, 0, alloc_heap(), &report);
    bool is_stopped = false;
    for (uint32_t i = 0; i < report.count; i++) {
        is_stopped = is_stopped ||
                     (strcmp(report.rows[i].id, "G8") == 0 && report.rows[i].state == GUARD_STOP &&
                      strstr(report.rows[i].text, "RIVAL") != NULL);
    }
    assert_true(is_stopped);
    guard_report_end(&report);
    plan_destroy(plan);
}

static void accounts_in_ids_are_no_part_of_names(void **state)
{
    (void)state;
    const struct plan_step step = {.kind = DO_OPEN,
                                   .id = "open.APP/JOBS",
                                   .account = "APP",
                                   .stream = "JOBS_M_DR",
                                   .body = "{\"subjects\":[\"jobs\"]}"};
    plan_world_begin("2.9.10", 7);
    struct plan *plan = plan_world_make(VERB_PROMOTE, NULL);
    plan_take_up(plan, &step, 1);
    const struct plan_stream *stream = &plan->streams[plan->stream_count - 1];
    assert_string_equal(stream->origin, "JOBS");
    assert_int_equal(stream->recipe, RECIPE_SOURCES);
    plan_destroy(plan);
}

static void what_it_has_promoted_is_not_lost_for_want_of_a_mirror(void **state)
{
    (void)state;
    const struct plan_step steps[] = {STEP_RESTORE};
    plan_world_begin("2.15.2", 7);
    struct plan *plan = plan_world_make(VERB_PROMOTE, NULL);
    plan->loss.bare = 1;
    plan_take_up(plan, steps, 1);
    assert_int_equal(plan->loss.bare, 0);
    plan_destroy(plan);
}

/* It was confirmed for one stream, and goes on for that one alone. */
static void a_run_of_one_stream_is_not_stopped_by_another(void **state)
{
    (void)state;
    const struct plan_step steps[] = {
        {.kind = DO_FENCE, .id = "fence.EVENTS", .account = "APP", .stream = "EVENTS"},
        {.kind = DO_PROMOTE,
         .id = "promote.EVENTS",
         .account = "APP",
         .stream = "EVENTS_MIRROR",
         .body = "{\"subjects\":[\"events.*\"]}"}};
    plan_world_begin("2.15.2", 7);
    struct plan *plan = plan_world_make(VERB_FAILOVER, NULL);
    plan->streams[0].name = "APP/AGENTESE"; /* as in a plan of several accounts */
    plan->streams[1].name = "APP/EVENTS";
    plan->loss.unknown = 1;
    plan_take_up(plan, steps, 2);
    assert_int_equal(plan->stream_count, 1);
    assert_string_equal(plan->streams[0].name, "EVENTS");
    assert_int_equal(plan->loss.mirrors, 1);
    assert_int_equal(plan->loss.unknown, 0);
    assert_int_equal(plan->loss.low, plan->streams[0].loss.low);
    plan_destroy(plan);
}

/* Who has its subjects is asked before the promotion: nobody would know which, and nobody may have them. */
static void a_fenced_origin_on_its_way_home_has_its_subjects(void **state)
{
    (void)state;
    const struct plan_step steps[] = {
        {.kind = DO_REMOVE, .id = "remove.AGENTESE", .account = "APP", .stream = "AGENTESE"},
        {.kind = DO_PROMOTE,
         .id = "promote.AGENTESE_MIRROR",
         .account = "APP",
         .stream = "AGENTESE",
         .body = "{\"subjects\":[\"agentese.>\"]}"}};
    plan_world_begin("2.15.2", 7);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>",
                      "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}");
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>", PLAN_FENCED);
    struct plan *plan = plan_world_make(VERB_FAILBACK, NULL);
    assert_non_null(plan->streams[0].lack); /* its successor's config is not asked for again */
    plan_take_up(plan, steps, 2);
    assert_int_equal(plan->stream_count, 1);
    assert_string_equal(plan->streams[0].name, "AGENTESE"); /* as it was waived */
    assert_string_equal(plan->streams[0].subjects, "[\"agentese.>\"]");
    assert_null(plan->streams[0].lack);
    plan_destroy(plan);
}

/* It was killed between the delete of the last old origin and its making as a mirror. */
static void a_demotion_goes_on_when_no_origin_is_left(void **state)
{
    (void)state;
    const struct plan_step step = {
        .kind = DO_MIRROR, .id = "mirror.ORDERS", .account = "APP", .stream = "ORDERS"};
    plan_world_begin("2.15.2", 7);
    struct plan *plan = plan_world_make(VERB_DEMOTE, NULL);
    assert_non_null(plan->lack);
    plan_take_up(plan, &step, 1);
    assert_null(plan->lack);
    plan_destroy(plan);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_fenced_origin_on_its_way_home_has_its_subjects, plan_world_end),
        cmocka_unit_test_teardown(a_demotion_goes_on_when_no_origin_is_left, plan_world_end),
        cmocka_unit_test_teardown(a_stream_without_its_mirror_is_told_by_its_steps, plan_world_end),
        cmocka_unit_test_teardown(what_it_has_promoted_is_not_lost_for_want_of_a_mirror,
                                  plan_world_end),
        cmocka_unit_test_teardown(another_owner_of_the_subjects_stops_a_restore_that_goes_on,
                                  plan_world_end),
        cmocka_unit_test_teardown(a_run_of_one_stream_is_not_stopped_by_another, plan_world_end),
        cmocka_unit_test_teardown(accounts_in_ids_are_no_part_of_names, plan_world_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
