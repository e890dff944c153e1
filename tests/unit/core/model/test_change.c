/*
 * test_change.c - the log of changes, and what counts as one.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "support/core/world.h"

static struct world world;

static void changes_count_changes_of_state_alone(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world.leader = 6;
    world_seconds(&world, 5);
    uint64_t changes = model_changes(world.model);
    uint64_t revision = model_revision(world.model);
    world_seconds(&world, 10);
    struct event note = {.type = EVT_NOTE, .u.note = {SEV_WARN, "config", "text"}};
    struct event fault = {.type = EVT_FAULT, .u.fault = {"kill rg1", "ok", true}};
    world_post(&world, &note);
    world_post(&world, &fault);
    assert_true(model_changes(world.model) == changes);
    assert_true(model_revision(world.model) > revision);
    assert_true(world_has_change(&world, "config: text"));
    world.is_alive[0] = false;
    world_seconds(&world, 5);
    assert_true(model_changes(world.model) > changes);
    world_end(&world);
}

static void a_tick_of_a_quiet_world_is_no_revision(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world.leader = 6;
    world_seconds(&world, 5);
    uint64_t revision = model_revision(world.model);
    world_pass(&world, 250 * WORLD_MS);
    world_tick(&world);
    assert_true(model_revision(world.model) == revision);
    world_end(&world);
}

static void the_log_keeps_the_newest_lines(void **state)
{
    (void)state;
    char text[32];
    world_begin(&world, 7);
    for (unsigned i = 0; i < 1000; i++) {
        struct event note = {.type = EVT_NOTE, .u.note = {SEV_INFO, NULL, text}};
        snprintf(text, sizeof(text), "line %u", i);
        world_post(&world, &note);
    }
    assert_int_equal(view_changes(world.model), 512);
    struct change_view view;
    view_change(world.model, 0, &view);
    assert_string_equal(view.text, "line 999");
    view_change(world.model, 511, &view);
    assert_string_equal(view.text, "line 488");
    world_end(&world);
}

static void lines_count_notes_too_so_that_the_newest_ones_are_those_unread(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world.leader = 6;
    world_seconds(&world, 5);
    uint64_t lines = model_lines(world.model);
    struct event bye = {.type = EVT_BYE};
    bye.u.bye = (struct evt_bye){"rg1-n1", "NA1", "rg1", BYE_SHUTDOWN};
    struct event note = {.type = EVT_NOTE, .u.note = {SEV_WARN, "config", "text"}};
    world_post(&world, &bye);
    world_post(&world, &note);
    uint64_t unread = model_lines(world.model) - lines;
    bool has_bye = false;
    for (size_t i = 0; i < unread; i++) {
        struct change_view view;
        view_change(world.model, i, &view);
        has_bye = has_bye || strstr(view.text, "rg1-n1") != NULL;
    }
    assert_true(unread >= 2);
    assert_true(has_bye);
    world_end(&world);
}

static void what_the_operator_looks_at_is_kept_and_is_no_news(void **state)
{
    (void)state;
    struct recorder_view view;
    world_begin(&world, 7);
    uint64_t revision = model_revision(world.model);
    uint64_t digest = model_digest(world.model);
    int64_t mono_ns = model_mono_ns(world.model);
    world_pass(&world, 30 * WORLD_MS);
    struct event screen = {.type = EVT_SCREEN, .u.screen = {"{\"page\":\"log\"}"}};
    struct event shown = {.type = EVT_SHOWN, .u.shown = {UINT64_MAX}};
    world_post(&world, &screen);
    world_post(&world, &shown);
    assert_true(model_revision(world.model) == revision);
    assert_true(model_digest(world.model) != digest);
    assert_true(model_mono_ns(world.model) == mono_ns); /* nor is it a moment of the world */
    view_recorder(world.model, &view);
    assert_string_equal(view.screen, "{\"page\":\"log\"}");
    world_end(&world);
}

static void a_mark_is_a_line_of_the_log(void **state)
{
    (void)state;
    struct recorder_view view;
    world_begin(&world, 7);
    view_recorder(world.model, &view);
    assert_true(view.mark == NULL && view.mark_age_ns == -1);
    struct event mark = {.type = EVT_MARK, .u.mark = {"called the network team"}};
    world_post(&world, &mark);
    world_pass(&world, 3 * NS_PER_S);
    world_tick(&world);
    assert_true(world_has_change(&world, "mark: called the network team"));
    view_recorder(world.model, &view);
    assert_string_equal(view.mark, "called the network team");
    assert_true(view.mark_age_ns == 3 * NS_PER_S);
    world_end(&world);
}

static void a_failing_recorder_is_said_once_and_so_is_its_return(void **state)
{
    (void)state;
    struct recorder_view view;
    struct event word = {.type = EVT_RECORDER, .u.recorder = {RECORDER_ON, "a.frec", NULL, 0}};
    world_begin(&world, 7);
    view_recorder(world.model, &view);
    assert_true(view.health == RECORDER_OFF && view.for_ns == 0);
    world_post(&world, &word);
    world_pass(&world, 7 * NS_PER_S);
    uint64_t lines = model_lines(world.model);
    uint64_t revision = model_revision(world.model);
    word.u.recorder = (struct evt_recorder){RECORDER_FAILING, "a.frec", "disk full", 3};
    world_post(&world, &word);
    assert_true(world_has_change(&world, "recording is failing: disk full"));
    assert_true(model_revision(world.model) > revision);
    word.u.recorder.lost = 90;
    world_post(&world, &word);
    assert_true(model_lines(world.model) == lines + 1);
    view_recorder(world.model, &view);
    assert_true(view.health == RECORDER_FAILING && view.lost == 90 && view.for_ns == 0);
    assert_string_equal(view.reason, "disk full");
    word.u.recorder = (struct evt_recorder){RECORDER_ON, "a.frec", NULL, 1204};
    world_post(&world, &word);
    assert_true(world_has_change(&world, "recording has resumed; events lost so far: 1,204"));
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(changes_count_changes_of_state_alone),
        cmocka_unit_test(what_the_operator_looks_at_is_kept_and_is_no_news),
        cmocka_unit_test(a_mark_is_a_line_of_the_log),
        cmocka_unit_test(a_failing_recorder_is_said_once_and_so_is_its_return),
        cmocka_unit_test(a_tick_of_a_quiet_world_is_no_revision),
        cmocka_unit_test(the_log_keeps_the_newest_lines),
        cmocka_unit_test(lines_count_notes_too_so_that_the_newest_ones_are_those_unread),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
