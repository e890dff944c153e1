/*
 * test_subject_drift.c - a server that keeps other subjects than the rest is found, and named rightly.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/health/promotion/subject_drift.h"
#include "support/core/world.h"

#define OLD "agentese.>"
#define NEW "_FENCED.AGENTESE.>"

static struct world world;

static void start_at(unsigned server, int64_t start_ns)
{
    struct event event = {.type = EVT_STATS};
    event.u.stats = (struct evt_stats){.server = world_server_name(server),
                                       .cluster = world_region_name(server),
                                       .start_ns = start_ns};
    world_post(&world, &event);
}

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world.leader = 6;
    world_seconds(&world, 5);
    for (unsigned i = 0; i < 3; i++) {
        start_at(i, 1000 * NS_PER_S);
    }
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static void say(unsigned server, const char *subjects)
{
    struct event event = {.type = EVT_STREAM_CONFIG};
    event.u.stream_config = (struct evt_stream_config){.server = world_server_name(server),
                                                       .cluster = world_region_name(server),
                                                       .account = "APP",
                                                       .stream = "AGENTESE",
                                                       .subjects = subjects,
                                                       .replicas = 3};
    world_post(&world, &event);
}

/* One round of configs, ten seconds long; NULL: the server does not report. */
static void round_of(const char *n1, const char *n2, const char *n3)
{
    const char *const said[] = {n1, n2, n3};
    world_seconds(&world, 10);
    for (unsigned i = 0; i < 3; i++) {
        if (said[i] != NULL) {
            say(i, said[i]);
        }
    }
}

static void rounds_of(unsigned rounds, const char *n1, const char *n2, const char *n3)
{
    for (unsigned i = 0; i < rounds; i++) {
        round_of(n1, n2, n3);
    }
}

static const char *dissenter(void)
{
    return subjects_dissenter(world.model, 0, NULL);
}

static void servers_that_agree_have_no_dissenter(void **state)
{
    (void)state;
    rounds_of(5, OLD, OLD, OLD);
    assert_null(dissenter());
    rounds_of(5, NEW, NEW, NEW);
    assert_null(dissenter());
}

static void a_fence_on_its_way_is_no_dissent(void **state)
{
    (void)state;
    rounds_of(3, OLD, OLD, OLD);
    rounds_of(2, OLD, NEW, NEW);
    assert_null(dissenter());
    rounds_of(3, NEW, NEW, NEW);
    assert_null(dissenter());
    assert_false(world_has_change(&world, "has different subjects"));
}

static void a_server_that_keeps_old_subjects_is_named(void **state)
{
    (void)state;
    uint32_t stream = 99;
    rounds_of(3, OLD, OLD, OLD);
    rounds_of(5, NEW, OLD, NEW);
    assert_string_equal(dissenter(), "rg1-n2");
    assert_string_equal(subjects_dissenter(world.model, 0, &stream), "rg1-n2");
    assert_int_not_equal(stream, 99);
    assert_null(subjects_dissenter(world.model, 1, NULL));
    assert_true(world_has_change(&world, "server rg1-n2 has different subjects for AGENTESE"));
    rounds_of(1, NEW, NEW, NEW);
    assert_null(dissenter());
    assert_true(world_has_change(&world, "servers agree on the subjects of AGENTESE again"));
}

/* The console saw the fence; one server was restarted alone and lost it. */
static void a_server_that_went_back_alone_is_named(void **state)
{
    (void)state;
    rounds_of(4, NEW, NEW, NEW);
    world.run[2]++;
    start_at(2, 2000 * NS_PER_S);
    rounds_of(5, NEW, NEW, OLD);
    assert_string_equal(dissenter(), "rg1-n3");
}

/* Two of three kept the old ones: most are wrong, but all began together with what was known. */
static void most_are_wrong_when_all_returned_with_the_old_ones(void **state)
{
    (void)state;
    rounds_of(4, OLD, OLD, OLD);
    for (unsigned i = 0; i < 3; i++) {
        world.run[i]++;
        start_at(i, (3000 + i) * NS_PER_S);
    }
    rounds_of(5, NEW, OLD, OLD);
    assert_string_equal(dissenter(), "rg1-n2");
}

/* Nothing was known before: the one that changed under our eyes has the last word. */
static void a_running_process_that_changed_is_right(void **state)
{
    (void)state;
    round_of(OLD, OLD, NEW);
    round_of(OLD, NEW, NEW);
    rounds_of(4, OLD, NEW, NEW);
    assert_string_equal(dissenter(), "rg1-n1");
}

static void with_two_servers_the_younger_process_is_wrong(void **state)
{
    (void)state;
    rounds_of(4, NEW, NEW, NULL);
    world.run[1]++;
    start_at(1, 9000 * NS_PER_S);
    rounds_of(5, NEW, OLD, NULL);
    assert_string_equal(dissenter(), "rg1-n2");
}

static void a_server_that_stopped_reporting_is_forgotten(void **state)
{
    (void)state;
    rounds_of(3, OLD, OLD, OLD);
    rounds_of(4, NEW, OLD, NEW);
    assert_non_null(dissenter());
    world.is_alive[1] = false;
    rounds_of(4, NEW, NULL, NEW);
    assert_null(dissenter());
}

/* In lists of leaders a stream's word moves from server to server. */
static void a_leader_that_moved_is_no_dissent(void **state)
{
    (void)state;
    rounds_of(4, OLD, NULL, NULL);
    rounds_of(4, NULL, NEW, NULL);
    assert_null(dissenter());
    rounds_of(4, NULL, NULL, NEW);
    assert_null(dissenter());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(servers_that_agree_have_no_dissenter, begin, end),
        cmocka_unit_test_setup_teardown(a_fence_on_its_way_is_no_dissent, begin, end),
        cmocka_unit_test_setup_teardown(a_server_that_keeps_old_subjects_is_named, begin, end),
        cmocka_unit_test_setup_teardown(a_server_that_went_back_alone_is_named, begin, end),
        cmocka_unit_test_setup_teardown(most_are_wrong_when_all_returned_with_the_old_ones, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_running_process_that_changed_is_right, begin, end),
        cmocka_unit_test_setup_teardown(with_two_servers_the_younger_process_is_wrong, begin, end),
        cmocka_unit_test_setup_teardown(a_server_that_stopped_reporting_is_forgotten, begin, end),
        cmocka_unit_test_setup_teardown(a_leader_that_moved_is_no_dissent, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
