/*
 * test_rows.c - each stream has one row, the worst is first, and the order changes only for a reason.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "support/core/large_world.h"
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
                              : strcmp(a->stream, b->stream) < 0;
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

static const struct mirror_row *row_of(const struct mirror_rows *rows, const char *stream)
{
    for (size_t i = 0; i < rows->count; i++) {
        if (strcmp(rows->rows[i].stream, stream) == 0) {
            return &rows->rows[i];
        }
    }
    fail_msg("%s has no row", stream);
    return rows->rows;
}

static void a_second_mirror_adds_no_row_but_shows_its_trouble(void **unused)
{
    static struct world world;
    struct mirror_rows rows;

    (void)unused;
    mirror_rows_init(&rows, alloc_heap());
    world_init(&world, 3);
    world.mirror[0].rate = 0;
    struct world_mirror *second = world_add_mirror(&world, "AGENTESE", "OLD_COPY");
    *second = (struct world_mirror){"AGENTESE", "OLD_COPY", .last_seq = 1000, .mirrored = 900,
                                    .is_stalled = true};
    world_start(&world);
    world_run(&world, 10);
    mirror_rows_update(&rows, world.model, &(struct ui_state){0});
    assert_int_equal(rows.count, 2);
    assert_string_equal(rows.rows[0].copy, "AGENTESE_MIRROR");
    assert_string_equal(rows.rows[0].other_state, "STALLED");
    assert_true(rows.rows[0].is_trouble);
    mirror_rows_destroy(&rows);
    world_destroy(&world);
}

static void a_mirror_that_lacks_messages_is_never_green(void **unused)
{
    static struct world world;
    struct mirror_rows rows;

    (void)unused;
    mirror_rows_init(&rows, alloc_heap());
    set_up(&world);
    world.mirror[30].holes = 40;
    for (int is_dead = 0; is_dead < 2; is_dead++) {
        world_run(&world, 20);
        mirror_rows_update(&rows, world.model, &(struct ui_state){0});
        assert_string_equal(rows.rows[0].stream, world.mirror[30].origin);
        assert_string_equal(rows.rows[0].state, "INCOMPLETE");
        assert_true(rows.rows[0].severity >= SEV_WARN);
        world_kill(&world, 0);
    }
    mirror_rows_destroy(&rows);
    world_destroy(&world);
}

static void after_a_death_the_largest_possible_loss_is_first(void **unused)
{
    static struct world world;
    struct mirror_rows rows;

    (void)unused;
    mirror_rows_init(&rows, alloc_heap());
    set_up(&world);
    world.mirror[35].rate = 900; /* no mirror lags, so every lower bound is 0 */
    world_run(&world, 10);
    world_kill(&world, 0);
    world_run(&world, 20);
    mirror_rows_update(&rows, world.model, &(struct ui_state){0});
    assert_string_equal(rows.rows[0].stream, world.mirror[35].origin);
    assert_string_equal(rows.rows[1].stream, "AGENTESE");
    assert_string_equal(rows.rows[2].stream, "EVENTS");
    mirror_rows_destroy(&rows);
    world_destroy(&world);
}

/* Half of the mirrors are a message or two behind, and the others about 1,000. One recovers for moments. */
static void noise_changes_no_order(void **unused)
{
    static struct world world;
    struct mirror_rows rows;
    size_t order[UI_SORTS][MIRRORS];

    (void)unused;
    mirror_rows_init(&rows, alloc_heap());
    set_up(&world);
    for (int round = 0; round < 150; round++) {
        for (int i = 0; i < MIRRORS; i++) {
            world.mirror[i].rate = 100;
            world.mirror[i].behind = (i % 2 == 0 ? 0 : 1000) + (round * 7 + i * i * round) % 3;
        }
        world.mirror[4].behind = round % 3 == 0 ? 95 : 130;
        world_run(&world, 1);
        for (enum ui_sort sort = 0; sort < UI_SORTS && round >= 90; sort++) {
            mirror_rows_update(&rows, world.model, &(struct ui_state){.sort = sort});
            for (size_t i = 0; i < MIRRORS; i++) {
                if (round > 90 && order[sort][i] != rows.rows[i].stream_index) {
                    fail_msg("second %d, by %s: %s has moved", round, sort_name(sort),
                             rows.rows[i].stream);
                }
                order[sort][i] = rows.rows[i].stream_index;
            }
        }
    }
    mirror_rows_destroy(&rows);
    world_destroy(&world);
}

/* A run can promote a mirror and create the stream again before the model next evaluates its state. */
static void a_stream_that_was_just_replaced_has_not_lost_its_mirror(void **unused)
{
    static struct world world;
    struct mirror_rows rows;

    (void)unused;
    mirror_rows_init(&rows, alloc_heap());
    set_up(&world);
    world_kill(&world, 0);
    world_run(&world, 20);
    world_put(&world, (struct event){.type = EVT_STREAM_CONFIG,
                                     .u.stream_config = {.server = "rg2-n1",
                                                         .cluster = "rg2",
                                                         .account = "APP",
                                                         .stream = "EVENTS_MIRROR",
                                                         .subjects = "events.>"}});
    world_put(&world, (struct event){.type = EVT_STREAM,
                                     .u.stream = {.server = "rg2-n1",
                                                  .cluster = "rg2",
                                                  .account = "APP",
                                                  .stream = "EVENTS",
                                                  .is_leader = true,
                                                  .created_ns = model_at_ns(world.model)}});
    mirror_rows_update(&rows, world.model, &(struct ui_state){0});
    assert_int_equal(rows.count, MIRRORS);
    assert_string_equal(row_of(&rows, "EVENTS")->state, "MOVING");
    mirror_rows_destroy(&rows);
    world_destroy(&world);
}

static void every_stream_has_one_row_throughout_a_failover(void **unused)
{
    struct large_world *world = large_begin();
    struct mirror_rows rows;
    bool has_copied = false;

    (void)unused;
    mirror_rows_init(&rows, alloc_heap());
    large_kill(world);
    struct plan *plan = large_plan(world, VERB_FAILOVER);
    const char *watched = world->streams[0].name;
    struct stream_progress before = {0};
    for (uint32_t steps = 1; steps < plan->step_count; steps += steps < 1300 ? 97 : 41) {
        large_run_until(world, plan, steps);
        large_pass(world, 1);
        mirror_rows_update(&rows, world->model, &(struct ui_state){0});
        assert_int_equal(rows.count, LARGE_STREAMS);
        assert_int_equal(rows.in_run, LARGE_STREAMS);
        for (size_t i = 0; i < rows.count; i++) {
            assert_null(strstr(rows.rows[i].stream, "_MIRROR"));
            assert_false(life_is(rows.rows[i].life, LIFE_UNEXPECTED));
            has_copied = has_copied || rows.rows[i].life == LIFE_COPYING;
        }
        const struct stream_progress now = row_of(&rows, watched)->progress;
        assert_true(now.done >= before.done && (before.steps == 0 || now.steps == before.steps));
        before = now;
    }
    assert_true(has_copied);
    assert_int_equal(before.done, before.steps);
    large_run_until(world, plan, plan->step_count);
    large_pass(world, 15);
    mirror_rows_update(&rows, world->model, &(struct ui_state){0});
    assert_int_equal(rows.in_run, 0);
    assert_string_equal(row_of(&rows, watched)->state, "UNPROTECTED");
    plan_destroy(plan);
    mirror_rows_destroy(&rows);
    large_end(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_kept_up_are_like_rows_made_afresh),
        cmocka_unit_test(nothing_is_sorted_while_mirrors_do_not_change),
        cmocka_unit_test(a_second_mirror_adds_no_row_but_shows_its_trouble),
        cmocka_unit_test(a_mirror_that_lacks_messages_is_never_green),
        cmocka_unit_test(after_a_death_the_largest_possible_loss_is_first),
        cmocka_unit_test(noise_changes_no_order),
        cmocka_unit_test(a_stream_that_was_just_replaced_has_not_lost_its_mirror),
        cmocka_unit_test(every_stream_has_one_row_throughout_a_failover),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
