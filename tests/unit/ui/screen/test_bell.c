/*
 * test_bell.c - the bell rings once for each change of a verdict, and for a run that needs someone.
 */
#include "support/cmocka_all.h"

#include "farshore/ui/ui.h"
#include "support/ui/world.h"

static struct world world;

static int rings_in(struct ui *ui, int seconds)
{
    int rings = 0;

    for (int i = 0; i < seconds; i++) {
        world_run(&world, 1);
        rings += ui_ring_on_change(ui, world.model) ? 1 : 0;
    }
    return rings;
}

static void a_healthy_start_is_silent_and_an_outage_is_not(void **state)
{
    struct ui *ui = NULL;

    (void)state;
    assert_int_equal(ui_create(&(struct ui_options){0}, &ui, NULL), ST_OK);
    world_init(&world, 3);
    world_start(&world);
    assert_false(ui_ring_on_change(ui, world.model));
    assert_int_equal(rings_in(ui, 20), 0);
    world_kill(&world, 0);
    assert_int_equal(rings_in(ui, 90), 2); /* SUSPECT, then DOWN */
    assert_int_equal(rings_in(ui, 20), 0);
    world_split_brain(&world);
    assert_int_equal(rings_in(ui, 1), 1);
    ui_destroy(ui);
    world_destroy(&world);
}

static void a_stall_rings_once_after_it_has_lasted(void **state)
{
    struct ui *ui = NULL;

    (void)state;
    assert_int_equal(ui_create(&(struct ui_options){0}, &ui, NULL), ST_OK);
    world_init(&world, 3);
    world_start(&world);
    assert_int_equal(rings_in(ui, 120), 0);
    world.mirror[0].is_stalled = true;
    assert_int_equal(rings_in(ui, 12), 0);
    assert_int_equal(rings_in(ui, 60), 1);
    ui_destroy(ui);
    world_destroy(&world);
}

static int rings_for_run(struct ui *ui, bool is_here, enum act_state state)
{
    world_put(&world, (struct event){.type = EVT_RUN,
                                     .u.run = {.run = is_here ? "2" : "1",
                                               .verb = "switchover",
                                               .is_here = is_here,
                                               .state = state}});
    return rings_in(ui, 5);
}

static void any_run_rings_when_it_stops_and_only_our_own_when_it_ends(void **state)
{
    struct ui *ui = NULL;

    (void)state;
    assert_int_equal(ui_create(&(struct ui_options){0}, &ui, NULL), ST_OK);
    world_init(&world, 3);
    world_start(&world);
    for (int is_here = 0; is_here < 2; is_here++) {
        assert_int_equal(rings_for_run(ui, is_here, ACT_RUNNING), 0);
        assert_int_equal(rings_for_run(ui, is_here, ACT_STOPPED), 1);
        assert_int_equal(rings_for_run(ui, is_here, ACT_RUNNING), 0);
        assert_int_equal(rings_for_run(ui, is_here, ACT_DONE), is_here);
    }
    ui_destroy(ui);
    world_destroy(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_healthy_start_is_silent_and_an_outage_is_not),
        cmocka_unit_test(a_stall_rings_once_after_it_has_lasted),
        cmocka_unit_test(any_run_rings_when_it_stops_and_only_our_own_when_it_ends),
    };

    return cmocka_run_group_tests_name("ui_bell", tests, NULL, NULL);
}
