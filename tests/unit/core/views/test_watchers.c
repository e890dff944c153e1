/*
 * test_watchers.c - when a watcher counts as dead, and what `check` says of the disks.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/events/handover.h"
#include "farshore/core/views/view_watchers.h"
#include "support/core/ready_world.h"

static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

static void reply(struct evt_watcher event)
{
    event.server = "rg1-n1";
    event.region = event.region != NULL ? event.region : "rg1";
    world_post(&world, &(struct event){.type = EVT_WATCHER, .u.watcher = event});
}

static void end_polls(int count, bool is_denied)
{
    while (count-- > 0) {
        world_post(&world,
                   &(struct event){.type = EVT_WATCHER_POLL, .u.watcher_poll = {"rg1", is_denied}});
    }
}

static const char *warning(void)
{
    static char text[WATCHER_WARNING_BYTES];
    (void)view_watcher_warning(world.model, text);
    return text;
}

static struct watcher_view first(void)
{
    struct watcher_view watcher;
    assert_true(view_watcher(world.model, 0, &watcher));
    return watcher;
}

static void observer_has_seen_a_watcher(void)
{
    world_post(&world, &(struct event){.type = EVT_OBSERVER,
                                       .u.observer = {.host = "ops", .has_seen_watcher = true}});
}

static void gates_without_any_watcher_are_no_warning(void **state)
{
    struct watcher_view watcher;
    (void)state;
    world.has_gate[0] = TRI_YES;
    world_second(&world);
    end_polls(3, false);
    assert_string_equal(warning(), "");
    assert_false(view_watcher(world.model, 0, &watcher));
    assert_false(world_has_change(&world, "the watcher of rg1-n1 does not respond"));
    world_post(&world, &(struct event){.type = EVT_WATCHER,
                                       .u.watcher = {.server = "rg1-n2", .region = "rg1"}});
    assert_string_equal(warning(), "the watcher of rg1-n1 does not respond");
}

static void a_gate_whose_watcher_misses_two_polls_is_a_warning(void **state)
{
    (void)state;
    end_polls(2, false);
    assert_string_equal(warning(), "");
    world.has_gate[0] = TRI_YES;
    world_second(&world);
    observer_has_seen_a_watcher();
    assert_true(view_awaits_watchers(world.model, false));
    end_polls(1, false);
    assert_true(!view_awaits_watchers(world.model, false) &&
                view_awaits_watchers(world.model, true));
    assert_string_equal(warning(), "");
    end_polls(1, false);
    assert_string_equal(warning(), "the watcher of rg1-n1 does not respond");
    assert_true(world_has_change(&world, warning()) && !view_awaits_watchers(world.model, true));
    reply((struct evt_watcher){.region = "rg2", .free_bytes = 7}); /* its --region is wrong */
    assert_true(first().state == WATCHER_UP && first().free_bytes == 7);
}

static void a_watcher_without_a_gate_counts_once_it_has_responded(void **state)
{
    (void)state;
    reply((struct evt_watcher){.free_bytes = 7});
    end_polls(3, false);
    assert_true(first().state == WATCHER_SILENT && first().free_bytes == -1);
    reply((struct evt_watcher){.is_stalled = true});
    assert_string_equal(warning(), "the watcher of rg1-n1 has stalled");
}

static void a_denied_poll_or_a_dead_server_says_nothing_about_the_watcher(void **state)
{
    (void)state;
    world.has_gate[0] = TRI_YES;
    world_second(&world);
    observer_has_seen_a_watcher();
    end_polls(3, true);
    assert_true(first().state == WATCHER_UNKNOWN && !view_awaits_watchers(world.model, true));
    world.is_alive[0] = false;
    world_seconds(&world, 12);
    end_polls(3, false);
    world.is_alive[0] = true;
    world_seconds(&world, 2);
    assert_int_equal(first().state, WATCHER_UNKNOWN);
}

static void keep_watcher(void *kept, const struct event *event)
{
    if (event->type == EVT_WATCHER) {
        *(struct evt_watcher *)kept = event->u.watcher;
    }
}

static void a_watcher_that_was_silent_before_its_server_is_handed_over(void **state)
{
    struct evt_watcher kept = {0};
    (void)state;
    reply((struct evt_watcher){0});
    end_polls(3, false);
    world.is_alive[0] = false;
    world_seconds(&world, 12);
    end_polls(1, false);
    hand_over_emit(world.model, HAND_OVER_SERVERS, &(struct event_sink){&kept, keep_watcher});
    assert_true(kept.was_silent);
    ready_world_end();
    ready_world_begin(7);
    world.has_gate[0] = TRI_YES;
    world_second(&world);
    observer_has_seen_a_watcher();
    reply((struct evt_watcher){.was_silent = true});
    assert_int_equal(first().state, WATCHER_SILENT);
}

static void check_warns_where_a_dead_watchers_links_could_fill_the_disk(void **state)
{
    struct ready_server *server = &facts.servers[0];
    (void)state;
    expect("disks", READY_GO);
    assert_string_equal(ready_check_word(judge("disks")), "NOT CHECKED");
    server->has_store = true;
    server->space[0].used_bytes = 600;
    server->watcher = (struct ready_watcher){.has_disk = true, .free_bytes = 600};
    expect_text("disks", READY_GO, "1 of 6 servers");
    server->watcher.free_bytes = 400;
    expect_text("disks", READY_WARN, "links of a dead or hung watcher could fill the disk");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(gates_without_any_watcher_are_no_warning),
        TEST(a_gate_whose_watcher_misses_two_polls_is_a_warning),
        TEST(a_watcher_without_a_gate_counts_once_it_has_responded),
        TEST(a_denied_poll_or_a_dead_server_says_nothing_about_the_watcher),
        TEST(a_watcher_that_was_silent_before_its_server_is_handed_over),
        TEST(check_warns_where_a_dead_watchers_links_could_fill_the_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
