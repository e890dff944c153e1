/*
 * test_plan_index.c - a plan's index finds the same streams as a search through all of them.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "core/plan/plan_index.h"
#include "core/plan/plan_select.h"
#include "farshore/core/formats/move_copy.h"
#include "support/core/sized_world.h"

static struct sized_world sized;
static struct plan *plan;

static int begin(void **state)
{
    (void)state;
    const struct plan_request request = {.verb = VERB_FAILOVER, .keeps_names = true};
    sized_begin(&sized, 30, true, alloc_heap());
    sized_kill(&sized);
    plan = plan_make(sized.world.model, &sized.facts, &request, alloc_heap());
    return plan != NULL && plan->stream_count == sized.count ? 0 : -1;
}

static int end(void **state)
{
    (void)state;
    plan_destroy(plan);
    sized_end(&sized);
    return 0;
}

static void each_step_finds_the_first_stream_that_it_is_about(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_stream *first = NULL;
        for (uint32_t k = plan->stream_count; k-- > 0;) {
            first = plan_is_about(&plan->steps[i], &plan->streams[k]) ? &plan->streams[k] : first;
        }
        assert_ptr_equal(plan_find_stream_of(plan, &plan->steps[i]), first);
    }
}

static void a_range_covers_every_stream_that_a_step_is_about(void **state)
{
    (void)state;
    struct plan chain = *plan;
    struct plan_stream streams[5];
    memcpy(streams, plan->streams, sizeof(streams));
    streams[3].origin = streams[1].mirror;
    chain.streams = streams;
    chain.stream_count = 5;

    struct plan_step step = {.account = streams[1].account, .stream = streams[1].mirror};
    struct plan_range range = plan_range_of(&chain, &step);
    assert_int_equal(range.begin, 1);
    assert_int_equal(range.end, 4);
    range = plan_range_of(plan, &step);
    assert_int_equal(range.begin, 1);
    assert_int_equal(range.end, 2);
    step.stream = "OTHER";
    assert_int_equal(plan_range_of(plan, &step).end, 0);
}

static void a_draft_has_the_same_streams_and_the_steps_before_the_reclaims(void **state)
{
    (void)state;
    const struct plan_request request = {
        .verb = VERB_FAILOVER, .keeps_names = true, .is_draft = true};
    struct plan *draft = plan_make(sized.world.model, &sized.facts, &request, alloc_heap());
    assert_non_null(draft);
    assert_int_equal(draft->stream_count, plan->stream_count);
    assert_in_range(draft->step_count, plan->stream_count, plan->step_count / 2);
    for (uint32_t i = 0; i < draft->step_count; i++) {
        assert_string_equal(draft->steps[i].id, plan->steps[i].id);
    }
    assert_int_equal(plan->steps[draft->step_count].kind, DO_HOLD);
    plan_destroy(draft);
}

static void a_step_on_a_copy_or_a_sourcing_stream_finds_its_stream(void **state)
{
    (void)state;
    const struct plan_stream *stream = &plan->streams[17];
    char name[128];
    struct plan_step step = {.account = stream->account, .stream = name};
    (void)snprintf(name, sizeof(name), "%s_DR", stream->mirror);
    assert_ptr_equal(plan_find_stream_of(plan, &step), stream);
    (void)snprintf(name, sizeof(name), MOVE_COPY_PREFIX "rg1_%s", stream->origin);
    assert_ptr_equal(plan_find_stream_of(plan, &step), stream);
    step.account = plan->streams[0].account;
    assert_null(plan_find_stream_of(plan, &step));
}

static void a_name_finds_an_origin_only_in_its_account(void **state)
{
    (void)state;
    const struct plan_stream *stream = &plan->streams[29];
    char waiver[128];
    assert_ptr_equal(plan_find_stream(plan, stream->account, stream->origin), stream);
    assert_null(plan_find_stream(plan, stream->account, stream->mirror));
    assert_null(plan_find_stream(plan, plan->streams[0].account, stream->origin));
    (void)snprintf(waiver, sizeof(waiver), "G33:%s", stream->origin);
    assert_ptr_equal(plan_waived_stream(plan, waiver), stream);
}

static void a_copy_of_the_plan_with_other_streams_does_not_use_the_index(void **state)
{
    (void)state;
    struct plan part = *plan;
    const struct plan_stream *stream = &plan->streams[12];
    part.streams += 10;
    part.stream_count = 5;
    assert_ptr_equal(plan_find_stream(&part, stream->account, stream->origin), stream);
    assert_null(plan_find_stream(&part, plan->streams[2].account, plan->streams[2].origin));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_step_finds_the_first_stream_that_it_is_about),
        cmocka_unit_test(a_range_covers_every_stream_that_a_step_is_about),
        cmocka_unit_test(a_draft_has_the_same_streams_and_the_steps_before_the_reclaims),
        cmocka_unit_test(a_step_on_a_copy_or_a_sourcing_stream_finds_its_stream),
        cmocka_unit_test(a_name_finds_an_origin_only_in_its_account),
        cmocka_unit_test(a_copy_of_the_plan_with_other_streams_does_not_use_the_index),
    };
    return cmocka_run_group_tests(tests, begin, end);
}
