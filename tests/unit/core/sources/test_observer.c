/*
 * test_observer.c - what is said of the observer, and when it is worth a warning.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/views/view_kept.h"
#include "support/core/world.h"

static struct world world;

static struct observer_view seen(void)
{
    struct observer_view view;
    view_observer(world.model, &view);
    return view;
}

static void is_said(enum observer_state state, enum severity severity, const char *text)
{
    struct observer_view view = seen();
    assert_string_equal(view.text, text);
    assert_int_equal(view.state, state);
    assert_int_equal(view.severity, severity);
}

static void tell(const struct evt_observer *observer)
{
    struct event event = {.type = EVT_OBSERVER, .u.observer = *observer};
    world_post(&world, &event);
}

/* The bucket's stream, as the servers of the standby list it: no login but `view` is needed. */
static void list_bucket(int64_t written_ns_ago)
{
    struct event event = world_stream("APP", "KV_FARSHORE_STATE", 3, 7);
    event.u.stream.last_ts_ns = world.at_ns - written_ns_ago;
    world_post(&world, &event);
}

static void its_own_words_age_until_it_is_silent(void **state)
{
    (void)state;
    world_begin(&world, 7);
    is_said(OBSERVER_UNKNOWN, SEV_UNKNOWN, "unknown");
    tell(&(struct evt_observer){.host = "watch1", .version = "1", .age_ns = 2 * NS_PER_S});
    is_said(OBSERVER_ALIVE, SEV_OK, "on watch1, saved 2s ago");
    world_pass(&world, 28 * NS_PER_S);
    world_tick(&world);
    assert_int_equal(seen().state, OBSERVER_ALIVE);
    world_pass(&world, NS_PER_S);
    world_tick(&world);
    is_said(OBSERVER_OLD, SEV_WARN, "on watch1, SILENT: last saved 31s ago");
    world_end(&world);
}

static void a_failing_recording_and_a_second_one_are_said(void **state)
{
    (void)state;
    world_begin(&world, 7);
    tell(&(struct evt_observer){.host = "watch1",
                                .also = "watch2",
                                .age_ns = NS_PER_S,
                                .recording = RECORDER_FAILING,
                                .trouble = "no space left"});
    is_said(
        OBSERVER_ALIVE, SEV_WARN,
        "on watch1, saved 1s ago, its recording is FAILING: no space left; a standby observer is "
        "on watch2");
    assert_true(world_has_change(&world, "two observers are running, on watch1 and watch2"));
    tell(&(struct evt_observer){.host = "watch2", .age_ns = 0});
    assert_true(world_has_change(&world, "the observer is now on watch2; it was on watch1"));
    world_end(&world);
}

static void without_its_words_the_bucket_tells_its_age(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 2);
    list_bucket(4 * NS_PER_S);
    is_said(OBSERVER_ALIVE, SEV_OK, "one, saved 4s ago");
    list_bucket(45 * NS_PER_S);
    is_said(OBSERVER_OLD, SEV_WARN, "one, SILENT: last saved 45s ago");
    world_end(&world);
}

static void that_there_is_none_is_said_calmly(void **state)
{
    (void)state;
    world_begin(&world, 7);
    tell(&(struct evt_observer){.age_ns = -1, .trouble = "no bucket FARSHORE_STATE"});
    is_said(OBSERVER_NONE, SEV_INFO, "none: no bucket FARSHORE_STATE");
    world_end(&world);
}

static void the_result_of_a_rehearsal_is_no_sign_of_an_observer(void **state)
{
    (void)state;
    world_begin(&world, 7);
    struct event event = world_stream("APP", "KV_FARSHORE_STATE", 3, 1);
    event.u.stream.last_ts_ns = world.at_ns - 60 * NS_PER_S;
    world_post(&world, &event);
    is_said(OBSERVER_NONE, SEV_INFO, "none");
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(its_own_words_age_until_it_is_silent),
        cmocka_unit_test(a_failing_recording_and_a_second_one_are_said),
        cmocka_unit_test(without_its_words_the_bucket_tells_its_age),
        cmocka_unit_test(that_there_is_none_is_said_calmly),
        cmocka_unit_test(the_result_of_a_rehearsal_is_no_sign_of_an_observer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
