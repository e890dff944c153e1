/*
 * test_run_parallel.c - a run whose steps are under way side by side, and end in any order.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/events/handover.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/core/formats/run_totals.h"
#include "farshore/core/health/view_gap.h"
#include "support/core/world.h"

#define ID "20261223T031244Z-failover-9f3a"
#define STREAMS 2002

enum {
    FENCE,
    DRAIN,
    PROMOTE,
    KINDS
};

static struct world world, other;
static uint32_t streams;

static int end(void **state)
{
    (void)state;
    world_end(&world);
    if (other.model != NULL) {
        world_end(&other);
        other.model = NULL;
    }
    return 0;
}

static uint32_t random_below(uint32_t limit)
{
    static uint64_t seed = 25;
    seed = seed * UINT64_C(6364136223846793005) + 1;
    return (uint32_t)(seed >> 33) % limit;
}

/* The plan has all fences, then all drains and all promotions, both from the last stream to the first. */
static uint32_t index_of(uint32_t kind, uint32_t stream)
{
    return kind * streams + (kind == FENCE ? stream : streams - 1 - stream);
}

static void report(uint32_t kind, uint32_t stream, enum act_step_state state)
{
    static const char *const kinds[] = {"fence", "drain", "promote"};
    char id[32];
    (void)snprintf(id, sizeof(id), "%s.S%u", kinds[kind], stream);
    world_post(&world, &(struct event){.type = EVT_STEP,
                                       .u.step = {.run = ID,
                                                  .id = id,
                                                  .index = index_of(kind, stream),
                                                  .title = "a step",
                                                  .state = state}});
}

static void report_run(enum act_state state, bool is_here)
{
    world_post(&world, &(struct event){.type = EVT_RUN,
                                       .u.run = {.run = ID,
                                                 .verb = "failover",
                                                 .operator_name = "ana",
                                                 .host = "bastion",
                                                 .state = state,
                                                 .is_here = is_here,
                                                 .steps = (int64_t)streams * KINDS}});
}

static void begin_run(uint32_t count, bool is_here)
{
    streams = count;
    world_begin(&world, 7);
    report_run(ACT_RUNNING, is_here);
    for (uint32_t i = 0; i < streams * KINDS; i++) {
        report(i / streams, i % streams, ACT_STEP_NOT_STARTED);
    }
}

static void assert_acting(const char *text, const char *brief)
{
    struct acting_view acting;
    view_acting(world.model, &acting);
    assert_string_equal(acting.text, text);
    assert_string_equal(acting.brief, brief);
}

static void progress_is_the_number_of_steps_done(void **state)
{
    (void)state;
    begin_run(3, true);
    for (uint32_t i = 0; i < 3; i++) {
        report(FENCE, i, ACT_STEP_RUNNING);
    }
    assert_acting("ana on bastion: failover, 0 of 9 steps done, 3 running", "ana: failover 0/9");
    report(FENCE, 2, ACT_STEP_DONE);
    report(DRAIN, 2, ACT_STEP_DONE);
    report(FENCE, 1, ACT_STEP_DONE);
    assert_acting("ana on bastion: failover, 3 of 9 steps done, 1 running", "ana: failover 3/9");
    report(FENCE, 0, ACT_STEP_REFUSED);
    report(DRAIN, 1, ACT_STEP_RUNNING);
    assert_acting("ana on bastion: failover, 3 of 9 steps done, 1 running, 1 refused",
                  "ana: failover 3/9");
}

static void every_stream_has_its_own_write_gap(void **state)
{
    struct gap_view gap;
    bool is_open = false;
    (void)state;
    begin_run(STREAMS, true);
    for (uint32_t i = 0; i < STREAMS; i++) {
        report(FENCE, i, ACT_STEP_DONE);
    }
    for (uint32_t i = STREAMS - 1; i > 0; i--) {
        world_pass(&world, NS_PER_MS);
        report(PROMOTE, i, ACT_STEP_DONE);
    }
    assert_true(view_gap(world.model, RUN_HERE, &gap));
    assert_int_equal(gap.open, 1);
    assert_int_equal(gap.over, STREAMS - 1);
    assert_int_equal(gap.median_ns, 1001 * NS_PER_MS);
    assert_string_equal(gap.worst, "S1");
    assert_int_equal(view_step_gap(world.model, RUN_HERE, index_of(PROMOTE, 2000), &is_open),
                     2 * NS_PER_MS);
}

static void a_done_run_waits_for_steps_before_its_last(void **state)
{
    (void)state;
    begin_run(2, false);
    for (uint32_t i = 0; i < 2 * KINDS; i++) {
        report(i / 2, i % 2, i == 2 * KINDS - 1 ? ACT_STEP_NOT_STARTED : ACT_STEP_DONE);
    }
    report_run(ACT_DONE, false);
    report(PROMOTE, 1, ACT_STEP_DONE);
    assert_false(world_has_change(&world, "accepted no writes"));
    assert_true(world_has_change(&world, "the median of 2 streams"));
}

/* The counts that the model maintains, against a walk over all steps. */
static void assert_counts(const struct model *model, enum run_place place)
{
    struct run_view run;
    uint32_t counts[ACT_STEP_REFUSED + 1] = {0};
    assert_true(view_run(model, place, &run));
    uint32_t first = run.known;
    for (uint32_t i = run.known; i-- > 0;) {
        struct run_step_view step;
        view_run_step(model, place, i, &step);
        counts[step.state]++;
        first = step.state != ACT_STEP_DONE && step.state != ACT_STEP_NOT_STARTED ? i : first;
    }
    const uint32_t kept[] = {run.not_started, run.running, run.done, run.unsure, run.refused};
    assert_memory_equal(kept, counts, sizeof(counts));
    assert_int_equal(run.current, first);
}

static void assert_snapshot_agrees(void)
{
    struct strbuf text;
    struct model *copy = model_create(alloc_heap(), NULL);
    strbuf_init(&text, alloc_heap());
    snapshot_write(world.model, &text);
    for (const char *at = text.text; *at != '\0'; at = strchr(at, '\n') + 1) {
        assert_int_equal(snapshot_read_line(copy, at, strcspn(at, "\n"), NULL), ST_OK);
    }
    assert_int_equal(snapshot_read_end(copy, NULL), ST_OK);
    assert_counts(copy, RUN_HERE);
    for (uint32_t i = 0; i < streams * KINDS; i++) {
        bool is_open = false;
        assert_int_equal(view_step_gap(copy, RUN_HERE, i, &is_open),
                         view_step_gap(world.model, RUN_HERE, i, &is_open));
    }
    strbuf_destroy(&text);
    model_destroy(copy);
}

/* With lost steps, duplicate and changing ids, and bad letters. */
static void derived_data_equals_the_full_computation(void **state)
{
    static const char *const ids[] = {NULL, "fence.S0", "promote.S1", "open.S0", "rescue"};
    static const char *const letters[] = {NULL, "dd", "nrdux", "r?d"};
    (void)state;
    streams = 3;
    world_begin(&world, 7);
    report_run(ACT_RUNNING, true);
    for (int i = 0; i < 3000; i++) {
        enum act_step_state next = random_below(2) ? ACT_STEP_DONE : random_below(5);
        world_pass(&world, NS_PER_MS);
        if (random_below(8) > 0) {
            report(random_below(KINDS), random_below(streams), next);
        } else {
            struct event event = {.type = EVT_STEP, .u.step = {.run = ID, .state = next}};
            event.u.step.id = ids[random_below(5)];
            event.u.step.index = random_below(4);
            event.u.step.next_states = letters[random_below(4)];
            world_post(&world, &event);
        }
        assert_counts(world.model, RUN_HERE);
        if (i % 50 == 0) {
            assert_snapshot_agrees();
        }
    }
}

/* As a console does: only what its model lacks is applied. */
static void receive(void *context, const struct event *event)
{
    struct event copy = *event;
    if (event->type != EVT_STEP || !view_knows_step(other.model, &event->u.step)) {
        world_post(&other, &copy);
        ++*(uint32_t *)context;
    }
}

static void another_process_learns_the_state_of_every_step(void **state)
{
    (void)state;
    begin_run(STREAMS, true);
    world_begin(&other, 7);
    for (int round = 0; round < 6; round++) {
        uint32_t events = 0;
        hand_over_run(world.model, &(struct event_sink){&events, receive});
        assert_in_range(events, 2, 320);
        assert_counts(other.model, RUN_ELSEWHERE);
        for (uint32_t i = 0; i < STREAMS * KINDS; i++) {
            struct run_step_view here;
            struct run_step_view there;
            view_run_step(world.model, RUN_HERE, i, &here);
            view_run_step(other.model, RUN_ELSEWHERE, i, &there);
            assert_int_equal(there.state, here.state);
        }
        events = 0;
        hand_over_run(world.model, &(struct event_sink){&events, receive});
        assert_int_equal(events, 2); /* the run and its totals */
        for (int i = 0; i < 1500; i++) {
            report(random_below(KINDS), random_below(STREAMS), random_below(5));
        }
    }
}

static void put_in_other(void *context, const struct event *event)
{
    struct event copy = *event;
    if (copy.type == EVT_RUN) {
        copy.u.run.is_here = false;
    }
    world_post(context, &copy);
}

static void another_process_shows_the_runners_totals_and_time_left(void **state)
{
    static struct run_phases own, read;
    struct gap_view own_gap, read_gap;
    struct acting_view acting;
    (void)state;
    begin_run(1000, true);
    world_begin(&other, 7);
    for (uint32_t i = 0; i < 100; i++) { /* a tenth of the run takes 50 s */
        world_pass(&world, 500 * NS_PER_MS);
        world_pass(&other, 500 * NS_PER_MS);
        for (uint32_t kind = 0; kind < KINDS; kind++) {
            report(kind, i, ACT_STEP_DONE);
        }
        world_tick(&world);
    }
    hand_over_run(world.model, &(struct event_sink){&other, put_in_other});
    view_run_phases(world.model, RUN_HERE, &own);
    view_run_phases(other.model, RUN_ELSEWHERE, &read);
    assert_string_equal(read.rows[1].label, "promote 1,000 mirrors");
    assert_memory_equal(own.rows, read.rows, sizeof(own.rows));
    assert_true(view_gap(world.model, RUN_HERE, &own_gap));
    assert_true(view_gap(other.model, RUN_ELSEWHERE, &read_gap));
    assert_int_equal(read_gap.over, own_gap.over);
    view_acting(other.model, &acting);
    assert_string_equal(acting.brief, "ana: failover 300/3,000, about 8m left");
}

static void a_run_on_a_narrow_link_shows_its_plans_time_and_the_step_that_copies(void **state)
{
    static const char *const texts[] = {STEP_AWAITS_LINK, "copied about 1 MiB", "moving"};
    struct run_phases phases;
    struct run_step_view step;
    struct acting_view acting;
    (void)state;
    world_begin(&world, 7);
    world_post(&world, &(struct event){.type = EVT_RUN,
                                       .u.run = {.run = ID,
                                                 .verb = "switchover",
                                                 .operator_name = "ana",
                                                 .state = ACT_RUNNING,
                                                 .is_here = true,
                                                 .steps = 3,
                                                 .link_ns = 10 * NS_PER_MINUTE}});
    for (int i = 0; i < 3; i++) {
        const char id[] = {'m', 'o', 'v', 'e', '.', (char)('A' + i), '\0'};
        world_post(&world, &(struct event){.type = EVT_STEP,
                                           .u.step = {.run = ID,
                                                      .id = id,
                                                      .index = i,
                                                      .state = ACT_STEP_RUNNING,
                                                      .took_ns = 30 * NS_PER_S,
                                                      .text = texts[i]}});
    }
    world_seconds(&world, 2);
    view_run_phases(world.model, RUN_HERE, &phases);
    assert_int_equal(phases.rows[0].active, 1);
    view_run_step(world.model, RUN_HERE, 1, &step);
    assert_in_range(step.took_ns, 31 * NS_PER_S, 33 * NS_PER_S);
    view_acting(world.model, &acting);
    assert_non_null(strstr(acting.brief, "about 10m left"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(
            a_run_on_a_narrow_link_shows_its_plans_time_and_the_step_that_copies, end),
        cmocka_unit_test_teardown(progress_is_the_number_of_steps_done, end),
        cmocka_unit_test_teardown(another_process_shows_the_runners_totals_and_time_left, end),
        cmocka_unit_test_teardown(every_stream_has_its_own_write_gap, end),
        cmocka_unit_test_teardown(a_done_run_waits_for_steps_before_its_last, end),
        cmocka_unit_test_teardown(derived_data_equals_the_full_computation, end),
        cmocka_unit_test_teardown(another_process_learns_the_state_of_every_step, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
