/*
 * test_verdict_events.c - every changed verdict is written once, behind what changed it.
 *
 * The transitions are put into the model by a sink, as judging does on an event; what judging
 * concludes is tested in core.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "core/model/model_impl.h"
#include "session/bus/verdict_events.h"

struct fixture {
    struct model *model;
    struct bus bus;
    struct verdict_events writer;
    unsigned judge;       /* transitions that the next tick brings about */
    unsigned judge_again; /* … that the next EVT_VERDICT brings about */
    unsigned ticks, verdicts, drops;
    int64_t dropped;
    enum event_type last;
    struct evt_verdict verdict;
    char inputs[64];
};

static void conclude(struct fixture *fixture, unsigned count)
{
    struct model *model = fixture->model;
    if (model->transitions == NULL) {
        model->transitions = alloc_zeroed(model->alloc, TRANSITIONS, sizeof(*model->transitions));
        assert_non_null(model->transitions);
    }
    for (unsigned i = 0; i < count; i++) {
        struct transition_row *row = &model->transitions[model->transition_count++ % TRANSITIONS];
        *row = (struct transition_row){.region = 0,
                                       .before = VERDICT_OK,
                                       .after = VERDICT_SUSPECT,
                                       .confidence = CONFIDENCE_LOW,
                                       .before_for_ns = 7};
        snprintf(row->inputs, sizeof(row->inputs), "W1 A connection rg1 SILENT");
    }
}

static void see(void *context, const struct event *event)
{
    struct fixture *fixture = context;
    fixture->last = event->type;
    if (event->type == EVT_TICK) {
        fixture->ticks++;
        conclude(fixture, fixture->judge);
        fixture->judge = 0;
    } else if (event->type == EVT_VERDICT) {
        fixture->verdicts++;
        fixture->verdict = event->u.verdict;
        snprintf(fixture->inputs, sizeof(fixture->inputs), "%s", event->u.verdict.inputs);
        conclude(fixture, fixture->judge_again);
    } else if (event->type == EVT_DROP) {
        fixture->drops++;
        fixture->dropped = event->u.drop.count;
    }
}

static void begin(struct fixture *fixture)
{
    memset(fixture, 0, sizeof(*fixture));
    fixture->model = model_create(alloc_heap(), NULL);
    bus_init(&fixture->bus, fixture->model, NULL);
    struct event region = {.type = EVT_REGION, .u.region = {.region = "rg1"}};
    bus_put(&fixture->bus, &region);
    conclude(fixture, 1); /* before the writer began */
    verdict_events_init(&fixture->writer, &fixture->bus);
    assert_int_equal(bus_add_sink(&fixture->bus, (struct event_sink){fixture, see}, NULL), ST_OK);
}

static void tick(struct fixture *fixture)
{
    struct event event = {.type = EVT_TICK};
    struct event_sink sink = verdict_events_sink(&fixture->writer);
    sink.put(sink.context, &event);
}

static void a_changed_verdict_follows_what_changed_it(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture);
    tick(&fixture);
    assert_int_equal(fixture.verdicts, 0);
    fixture.judge = 1;
    tick(&fixture);
    assert_int_equal(fixture.verdicts, 1);
    assert_int_equal(fixture.last, EVT_VERDICT);
    assert_int_equal(fixture.verdict.before, VERDICT_OK);
    assert_int_equal(fixture.verdict.after, VERDICT_SUSPECT);
    assert_int_equal(fixture.verdict.confidence, CONFIDENCE_LOW);
    assert_int_equal(fixture.verdict.before_for_ns, 7);
    assert_string_equal(fixture.inputs, "W1 A connection rg1 SILENT");
    tick(&fixture);
    assert_int_equal(fixture.verdicts, 1);
    model_destroy(fixture.model);
}

static void several_at_once_are_each_written(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture);
    fixture.judge = TRANSITIONS;
    tick(&fixture);
    assert_int_equal(fixture.verdicts, TRANSITIONS);
    assert_int_equal(fixture.drops, 0);
    model_destroy(fixture.model);
}

static void what_was_forgotten_is_counted(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture);
    fixture.judge = TRANSITIONS + 3;
    tick(&fixture);
    assert_int_equal(fixture.verdicts, TRANSITIONS);
    assert_int_equal(fixture.drops, 1);
    assert_int_equal(fixture.dropped, 3);
    model_destroy(fixture.model);
}

static void a_verdict_that_brings_about_another_does_not_run_in_a_circle(void **state)
{
    (void)state;
    struct fixture fixture;
    begin(&fixture);
    fixture.judge = 1;
    fixture.judge_again = 1;
    tick(&fixture);
    assert_int_equal(fixture.verdicts, 1);
    tick(&fixture);
    assert_int_equal(fixture.verdicts, 2);
    assert_int_equal(fixture.ticks, 2);
    model_destroy(fixture.model);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_changed_verdict_follows_what_changed_it),
        cmocka_unit_test(several_at_once_are_each_written),
        cmocka_unit_test(what_was_forgotten_is_counted),
        cmocka_unit_test(a_verdict_that_brings_about_another_does_not_run_in_a_circle),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
