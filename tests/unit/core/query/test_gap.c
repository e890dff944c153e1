/*
 * test_gap.c - how long nobody takes a stream's writes in a switchover, by the steps of its run.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/events/snapshot.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/health/view_gap.h"
#include "support/core/world.h"

#define ID "20261223T031244Z-switchover-9f3a"

static struct world world;

static const char *const living[] = {"fence.A", "fence.B",   "drain.A", "promote.A",
                                     "drain.B", "promote.B", "verify.A"};

static const char *const reclaiming[] = {"fence.A",        "promote.A",      "delete.A",
                                         "fence.A_MIRROR", "drain.A_MIRROR", "promote.A_MIRROR",
                                         "mirror.A_MIRROR"};
static const char *const evacuating[] = {"fence.A",        "drain-origin.A", "promote.A",
                                         "fence.A_MIRROR", "drain.A_MIRROR", "promote.A_MIRROR",
                                         "mirror.A_MIRROR"};
static const char *const *ids;

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static void tell(int64_t index, enum act_step_state state, int64_t took_ms)
{
    struct event event = {.type = EVT_STEP,
                          .u.step = {.run = ID,
                                     .id = ids[index],
                                     .index = index,
                                     .title = "a step",
                                     .state = state,
                                     .took_ns = took_ms * NS_PER_MS,
                                     .age_ns = state == ACT_STEP_NOT_STARTED ? -1 : 0}};
    world_post(&world, &event);
}

static void begin_run(const char *verb)
{
    struct event event = {.type = EVT_RUN,
                          .u.run = {.run = ID,
                                    .verb = verb,
                                    .from = "rg1",
                                    .to = "rg2",
                                    .state = ACT_RUNNING,
                                    .is_here = true,
                                    .steps = 7}};
    ids = strcmp(verb, "failover") == 0   ? reclaiming
          : strcmp(verb, "evacuate") == 0 ? evacuating
                                          : living;
    world_begin(&world, 7);
    world_seconds(&world, 3);
    world_post(&world, &event);
    for (int64_t i = 0; i < 7; i++) {
        tell(i, ACT_STEP_NOT_STARTED, 0);
    }
}

/* A step that takes so long from now on. */
static void make(int64_t index, int64_t took_ms)
{
    tell(index, ACT_STEP_RUNNING, 0);
    world_pass(&world, took_ms * NS_PER_MS);
    tell(index, ACT_STEP_DONE, took_ms);
}

static void says(const char *words)
{
    char text[GAP_TEXT_BYTES];
    struct gap_view gap;
    assert_true(view_gap(world.model, RUN_HERE, &gap));
    gap_print(text, &gap);
    assert_string_equal(text, words);
}

static void it_grows_until_the_writes_are_taken_again(void **state)
{
    struct gap_view gap;
    bool is_open = false;
    (void)state;
    begin_run("switchover");
    assert_false(view_gap(world.model, RUN_HERE, &gap));
    make(0, 20);
    says("1 stream has accepted no writes for 20ms");
    make(1, 30); /* A: 50 ms by now */
    says("2 streams have accepted no writes for 50ms");
    assert_int_equal(view_step_gap(world.model, RUN_HERE, 0, &is_open), 50 * NS_PER_MS);
    assert_true(is_open);
    assert_int_equal(view_step_gap(world.model, RUN_HERE, 3, &is_open), -1);
    make(2, 100);
    make(3, 10); /* A: 160 ms */
    assert_int_equal(view_step_gap(world.model, RUN_HERE, 0, &is_open), -1);
    assert_int_equal(view_step_gap(world.model, RUN_HERE, 3, &is_open), 160 * NS_PER_MS);
    assert_false(is_open);
    says("1 stream has accepted no writes for 140ms; writes paused for 160ms (A)");
    make(4, 200);
    make(5, 10); /* B: 350 ms */
    world_pass(&world, 5 * NS_PER_S);
    says("writes paused for 255ms, the median of 2 streams; 350ms at most (B)");
    assert_int_equal(view_step_gap(world.model, RUN_HERE, 6, &is_open), -1);
    assert_int_equal(view_step_gap(world.model, RUN_HERE, 99, &is_open), -1);
}

static void a_refused_fence_has_taken_nothing(void **state)
{
    struct gap_view gap;
    (void)state;
    begin_run("switchover");
    tell(0, ACT_STEP_REFUSED, 20);
    assert_false(view_gap(world.model, RUN_HERE, &gap));
    assert_false(view_gap(world.model, RUN_ELSEWHERE, &gap));
}

/* Who goes on with an interrupted run does not know when its fences were made. */
static void what_was_not_timed_is_not_told(void **state)
{
    struct gap_view gap;
    (void)state;
    begin_run("switchover");
    struct event event = {
        .type = EVT_STEP,
        .u.step = {.run = ID, .id = "fence.A", .state = ACT_STEP_DONE, .age_ns = -1}};
    world_post(&world, &event);
    make(3, 10);
    assert_false(view_gap(world.model, RUN_HERE, &gap));
}

/* A dead origin took no writes before its fence either. */
static void a_failover_has_one_only_where_it_reclaims_a_name(void **state)
{
    struct gap_view gap;
    bool is_open = false;
    (void)state;
    begin_run("failover");
    make(0, 20);
    assert_false(view_gap(world.model, RUN_HERE, &gap));
    assert_int_equal(view_step_gap(world.model, RUN_HERE, 0, &is_open), -1);
    make(1, 500);
    make(2, 500);
    assert_int_equal(view_step_gap(world.model, RUN_HERE, 1, &is_open), -1);
    make(3, 20);
    says("1 stream has accepted no writes for 20ms");
    make(4, 100);
    make(5, 10);
    says("renaming paused writes for 130ms (A_MIRROR)");
    assert_int_equal(view_step_gap(world.model, RUN_HERE, 5, &is_open), 130 * NS_PER_MS);
}

static void an_evacuation_pauses_one_stream_twice(void **state)
{
    (void)state;
    begin_run("evacuate");
    for (int64_t i = 0; i < 6; i++) {
        make(i, i < 3 ? 100 : 20);
    }
    says("writes paused for 180ms, the median of 2 pauses; 300ms at most (A)");
}

static void a_colleagues_run_is_done_before_its_last_steps_are_known(void **state)
{
    struct event run = {.type = EVT_RUN,
                        .u.run = {.run = ID, .verb = "failover", .state = ACT_RUNNING, .steps = 7}};
    (void)state;
    ids = reclaiming;
    world_begin(&world, 7);
    world_post(&world, &run);
    for (int64_t i = 0; i < 7; i++) {
        tell(i, ACT_STEP_NOT_STARTED, 0);
    }
    make(3, 20);
    run.u.run.state = ACT_DONE;
    world_post(&world, &run);
    for (int64_t i = 4; i < 7; i++) {
        tell(i, ACT_STEP_DONE, 0);
    }
    assert_false(world_has_change(&world, "accepted no writes"));
    assert_true(world_has_change(&world, "renaming paused writes for 20ms (A_MIRROR)"));
}

static void unknown_verbs_and_steps_pause_nothing(void **state)
{
    struct gap_view gap;
    (void)state;
    begin_run("migrate");
    make(0, 20);
    assert_false(view_gap(world.model, RUN_HERE, &gap));
    assert_int_equal(step_class_of("fencer.A").phase, PHASE_OTHER);
    assert_int_equal(step_class_of("fen.A").role, STEP_ROLE_NONE);
    assert_int_equal(step_class_of("fence").phase, PHASE_FENCE);
    assert_int_equal(step_class_of("fence").role, STEP_ROLE_NONE);
    assert_int_equal(step_class_of(NULL).phase, PHASE_OTHER);
}

static void a_loaded_snapshot_has_the_same_gap(void **state)
{
    struct gap_view gap;
    struct strbuf text;
    struct model *copy = model_create(alloc_heap(), NULL);
    (void)state;
    begin_run("switchover");
    make(0, 20);
    make(3, 10);
    strbuf_init(&text, alloc_heap());
    snapshot_write(world.model, &text);
    for (const char *line = text.text; *line != '\0'; line = strchr(line, '\n') + 1) {
        assert_int_equal(snapshot_read_line(copy, line, strcspn(line, "\n"), NULL), ST_OK);
    }
    assert_int_equal(snapshot_read_end(copy, NULL), ST_OK);
    assert_true(view_gap(copy, RUN_HERE, &gap));
    assert_int_equal(gap.worst_ns, 30 * NS_PER_MS);
    strbuf_destroy(&text);
    model_destroy(copy);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(it_grows_until_the_writes_are_taken_again, end),
        cmocka_unit_test_teardown(a_refused_fence_has_taken_nothing, end),
        cmocka_unit_test_teardown(what_was_not_timed_is_not_told, end),
        cmocka_unit_test_teardown(a_failover_has_one_only_where_it_reclaims_a_name, end),
        cmocka_unit_test_teardown(an_evacuation_pauses_one_stream_twice, end),
        cmocka_unit_test_teardown(a_colleagues_run_is_done_before_its_last_steps_are_known, end),
        cmocka_unit_test_teardown(unknown_verbs_and_steps_pause_nothing, end),
        cmocka_unit_test_teardown(a_loaded_snapshot_has_the_same_gap, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
