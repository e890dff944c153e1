/*
 * test_title.c - the terminal's title is never OK while line 2 of the screen warns.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "support/ui/world.h"
#include "ui/widgets/screen.h"

static char title[96];

static const char *title_of(const struct world *world)
{
    top_title(world->model, title, sizeof(title));
    return title;
}

static struct world *begin(int regions)
{
    struct world *world = calloc(1, sizeof(*world));

    assert_non_null(world);
    world_init(world, regions);
    world_start(world);
    world_run(world, 10);
    return world;
}

static void end(struct world *world)
{
    world_destroy(world);
    free(world);
}

static void all_well_is_ok(void **state)
{
    struct world *world = begin(3);

    (void)state;
    assert_int_equal(strncmp(title_of(world), "OK farshore ", 12), 0);
    end(world);
}

static void a_stalled_mirror_is_not_ok(void **state)
{
    struct world *world = begin(3);

    (void)state;
    world->mirror[0].is_stalled = true;
    world->mirror[0].contact_ns = 9000000000;
    world_run(world, 13);
    assert_int_equal(strncmp(title_of(world), "!! 1 mirror STALLED ", 20), 0);
    end(world);
}

static void a_split_brain_is_worse_than_any_verdict(void **state)
{
    struct world *world = begin(3);

    (void)state;
    world_kill(world, 0);
    world_run(world, 20);
    world_split_brain(world);
    assert_int_equal(strncmp(title_of(world), "!! SPLIT BRAIN rg1 ", 19), 0);
    world_run(world, 20); /* its servers answer: the region is OK */
    assert_int_equal(strncmp(title_of(world), "!! SPLIT BRAIN rg1 ", 19), 0);
    end(world);
}

/* Every region answers and is OK, and nobody takes the writes. */
static void streams_without_a_writer_are_not_ok(void **state)
{
    struct world *world = begin(3);

    (void)state;
    world_fence(world);
    assert_int_equal(strncmp(title_of(world), "!! UNSERVED rg1 ", 16), 0);
    end(world);
}

static void a_region_that_is_back_and_fenced_is_not_ok(void **state)
{
    struct world *world = begin(3);

    (void)state;
    world_kill(world, 0);
    world_run(world, 20);
    world_split_brain(world);
    world_fence(world);
    world_run(world, 60);
    assert_int_equal(strncmp(title_of(world), "! FENCED rg1 ", 13), 0);
    end(world);
}

static void two_regions_without_an_arbiter_are_not_ok(void **state)
{
    struct world *world = begin(2);

    (void)state;
    assert_non_null(strstr(title_of(world), "! no quorum if rg1 fails"));
    end(world);
}

static void a_region_in_doubt_comes_first(void **state)
{
    struct world *world = begin(3);

    (void)state;
    world->mirror[0].is_stalled = true;
    world_kill(world, 0);
    world_run(world, 5);
    assert_int_equal(strncmp(title_of(world), "!! rg1 SUSPECT", 14), 0);
    end(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_well_is_ok),
        cmocka_unit_test(a_stalled_mirror_is_not_ok),
        cmocka_unit_test(a_split_brain_is_worse_than_any_verdict),
        cmocka_unit_test(streams_without_a_writer_are_not_ok),
        cmocka_unit_test(a_region_that_is_back_and_fenced_is_not_ok),
        cmocka_unit_test(two_regions_without_an_arbiter_are_not_ok),
        cmocka_unit_test(a_region_in_doubt_comes_first),
    };

    return cmocka_run_group_tests_name("title", tests, NULL, NULL);
}
