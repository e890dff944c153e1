/*
 * test_rows.c - the order of mirrors is worked out when it may have changed, and only then.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "support/ui/world.h"
#include "ui/widgets/rows.h"

#define MIRRORS 40

static void set_up(struct world *world)
{
    static char names[MIRRORS][16];

    world_init(world, 3);
    for (int i = 2; i < MIRRORS; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "S%02d_MIRROR", i);
        world_add_mirror(world, names[i] + 1, names[i]);
    }
    world_start(world);
    world_run(world, 10);
}

static bool is_in_order(const struct mirror_row *a, const struct mirror_row *b)
{
    return a->rank != b->rank ? a->rank < b->rank
           : a->key != b->key ? a->key > b->key
                              : strcmp(mirror_row_origin(a), mirror_row_origin(b)) < 0;
}

static void assert_like_fresh(const struct mirror_rows *rows, const struct world *world,
                              const struct ui_state *state)
{
    struct mirror_rows fresh;

    mirror_rows_init(&fresh, alloc_heap());
    mirror_rows_update(&fresh, world->model, state);
    assert_int_equal(rows->count, fresh.count);
    assert_int_equal(rows->all, fresh.all);
    assert_int_equal(rows->trouble, fresh.trouble);
    assert_int_equal(rows->selected, fresh.selected);
    assert_memory_equal(rows->states, fresh.states, sizeof(fresh.states));
    for (size_t i = 0; i < fresh.count; i++) {
        assert_string_equal(rows->rows[i].stream, fresh.rows[i].stream);
        assert_true(i == 0 || is_in_order(&rows->rows[i - 1], &rows->rows[i]));
    }
    mirror_rows_destroy(&fresh);
}

static void rows_kept_up_are_like_rows_made_afresh(void **unused)
{
    static struct world world;
    struct mirror_rows rows;
    struct ui_state state = {.sort = SORT_TROUBLE};

    (void)unused;
    set_up(&world);
    mirror_rows_init(&rows, alloc_heap());
    for (int round = 0; round < 60; round++) {
        for (int i = 0; i < world.mirrors; i++) {
            world.mirror[i].behind = (round * 31 + i * 17) % 7 == 0 ? 900 + i : 0;
            world.mirror[i].rate = 100;
        }
        state.sort = (enum ui_sort)(round / 15 % UI_SORTS);
        (void)strcpy(state.filter, round % 9 == 8 ? "s1" : "");
        (void)strcpy(state.selected[PANEL_MIRRORS].name, "S07_MIRROR");
        (void)strcpy(state.selected[PANEL_MIRRORS].group, "APP");
        state.selected[PANEL_MIRRORS].is_set = round > 5;
        world_run(&world, 1);
        if (round == 20) { /* a row that is no mirror */
            world_put(&world, (struct event){.type = EVT_STREAM,
                                             .u.stream = {.server = "rg1-n1",
                                                          .cluster = "rg1",
                                                          .account = "APP",
                                                          .stream = "BARE",
                                                          .is_leader = true}});
        }
        if (round == 50) {
            world_kill(&world, 0);
        }
        mirror_rows_update(&rows, world.model, &state);
        assert_like_fresh(&rows, &world, &state);
    }
    mirror_rows_destroy(&rows);
    world_destroy(&world);
}

/* A row is spoilt on purpose: it stays so for as long as nothing about mirrors has changed. */
static void nothing_is_sorted_while_mirrors_do_not_change(void **unused)
{
    static struct world world;
    struct mirror_rows rows;
    struct ui_state state = {.sort = SORT_NAME};

    (void)unused;
    set_up(&world);
    world.streams_every_s = 1000000;
    mirror_rows_init(&rows, alloc_heap());
    mirror_rows_update(&rows, world.model, &state);
    rows.rows[0].key = 7;
    world_put(&world, (struct event){.type = EVT_NOTE,
                                     .u.note = {.severity = SEV_INFO, .source = "t", .text = "t"}});
    world_put(&world, (struct event){.type = EVT_TICK});
    mirror_rows_update(&rows, world.model, &state);
    assert_int_equal(rows.rows[0].key, 7);
    state.sort = SORT_TROUBLE;
    mirror_rows_update(&rows, world.model, &state);
    assert_int_not_equal(rows.rows[0].key, 7);
    mirror_rows_destroy(&rows);
    world_destroy(&world);
}

/* Behind a failover the streams are alone: that is known, and no riddle. */
static void after_a_failover_it_is_said_that_nothing_copies(void **unused)
{
    static struct world world;
    struct mirror_rows rows;
    struct ui_state state = {.sort = SORT_TROUBLE};

    (void)unused;
    mirror_rows_init(&rows, alloc_heap());
    world_init(&world, 3);
    mirror_rows_update(&rows, world.model, &state);
    assert_string_equal(mirror_rows_none(&rows, world.model), "?  no mirror is known yet");
    (void)world_add_mirror(&world, "AGENTESE", "AGENTESE_MIRROR");
    world_start(&world);
    world_run(&world, 10);
    world_split_brain(&world);
    mirror_rows_update(&rows, world.model, &state);
    assert_int_equal(rows.count, 0);
    assert_string_equal(mirror_rows_none(&rows, world.model),
                        "!  unprotected: the failed-over streams have no mirror");
    mirror_rows_destroy(&rows);
    world_destroy(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_kept_up_are_like_rows_made_afresh),
        cmocka_unit_test(nothing_is_sorted_while_mirrors_do_not_change),
        cmocka_unit_test(after_a_failover_it_is_said_that_nothing_copies),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
