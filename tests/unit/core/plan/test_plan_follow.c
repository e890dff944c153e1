/*
 * test_plan_follow.c - farshore's own streams go where the next disaster is looked at from.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "support/core/plan_world.h"

static int begin(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    return 0;
}

static void behind_a_switchover_they_move_and_the_lock_last(void **state)
{
    (void)state;
    struct plan *plan = plan_world_make(VERB_SWITCHOVER, &plan_world_told);
    const struct plan_step *step = &plan->steps[plan->step_count - 1];
    assert_string_equal(step->id, "follow.KV_FARSHORE_LOCK");
    assert_string_equal(step->subject, "$JS.API.STREAM.UPDATE.KV_FARSHORE_LOCK");
    assert_string_equal(step->body, "{\"placement\":{\"cluster\":\"rg1\"}}");
    assert_string_equal(step->expect, "rg1");
    assert_string_equal(step->region, "rg1");
    assert_string_equal(step->account, "APP");
    assert_string_equal(step->values[0].json, "\"rg2\"");
    assert_string_equal(step->undo_body, "{\"placement\":{\"cluster\":\"rg2\"}}");
    plan_destroy(plan);
}

static void they_stay_with_the_mirrors_of_what_did_not_move(void **state)
{
    static const char *const one[] = {"EVENTS"};
    const struct plan_request request = {
        .verb = VERB_SWITCHOVER, .streams = one, .stream_count = 1};
    (void)state;
    struct plan *plan = plan_make(world.model, &plan_world_told, &request, alloc_heap());
    assert_int_not_equal(plan_find_step(plan, "mirror.EVENTS"), SIZE_MAX);
    assert_int_equal(plan_find_step(plan, "follow.KV_FARSHORE_LOCK"), SIZE_MAX);
    plan_destroy(plan);
}

static void only_what_is_told_of_their_place_changes(void **state)
{
    static const char told[] = "{\"name\":\"KV_FARSHORE_LOCK\",\"placement\":{\"cluster\":\"rg2\"},"
                               "\"future\":1e3,\"metadata\":{\"_nats.level\":\"0\"}}";
    static const char planned[] = "{\"placement\":{\"cluster\":\"rg1\"}}";
    struct strbuf body;
    (void)state;
    strbuf_init(&body, alloc_heap());
    assert_int_equal(plan_renew_place(told, strlen(told), planned, strlen(planned), &body, NULL),
                     ST_OK);
    assert_string_equal(body.text, "{\"name\":\"KV_FARSHORE_LOCK\",\"placement\":"
                                   "{\"cluster\":\"rg1\"},\"future\":1e3}");
    strbuf_destroy(&body);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(behind_a_switchover_they_move_and_the_lock_last, begin,
                                        plan_world_end),
        cmocka_unit_test_setup_teardown(they_stay_with_the_mirrors_of_what_did_not_move, begin,
                                        plan_world_end),
        cmocka_unit_test(only_what_is_told_of_their_place_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
