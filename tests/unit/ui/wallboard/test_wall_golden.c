/*
 * test_wall_golden.c - the wallboard against files in tests/golden/ui, at each size that it hangs
 * at.
 *
 * FS_GOLDEN_UPDATE=1 writes them anew; then look at each as somebody across the room would.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/ui/ui.h"

#include "support/dns_names.h"
#include "support/ui/golden.h"
#include "support/ui/world.h"
#include "ui/screen/ui_impl.h"
#include "ui/term/grid.h"

struct size {
    int cols, rows;
};

static const struct size sizes[] = {{120, 36}, {80, 24}, {200, 50}, {40, 12}, {10, 3}, {1, 1}};

static struct ui *open_wall(bool is_ascii, const struct theme *theme)
{
    struct ui_options options = {.is_ascii = is_ascii, .is_wall = true, .theme = theme};
    struct ui_top top = {.mode = "WALLBOARD", .on_call = "ana"};
    struct ui *ui;

    assert_int_equal(ui_create(&options, &ui, NULL), ST_OK);
    ui_set_top(ui, &top);
    return ui;
}

static void shoot(struct world *world, const char *name, const char *keys, const struct size *size,
                  const char *look)
{
    char file[128];
    struct strbuf text;
    struct theme theme;
    bool is_mono = strcmp(look, "mono") == 0;
    struct ui *ui;

    theme_init(&theme);
    theme_make_mono(&theme);
    ui = open_wall(strcmp(look, "utf8") != 0, is_mono ? &theme : NULL);
    ui_resize(ui, size->cols, size->rows);
    ui_input_bytes(ui, world->model, keys, strlen(keys));
    (void)ui_draw(ui, world->model);
    strbuf_init(&text, alloc_heap());
    if (is_mono) {
        grid_dump_roles(&ui->grid, &text);
    } else {
        ui_dump(ui, &text);
    }
    (void)snprintf(file, sizeof(file), "wall-%s-%dx%d-%s", name, size->cols, size->rows, look);
    golden_compare(file, &text);
    strbuf_destroy(&text);
    ui_destroy(ui);
}

static void shoot_all(struct world *world, const char *name)
{
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        shoot(world, name, "", &sizes[i], "utf8");
        shoot(world, name, "", &sizes[i], "ascii");
    }
    shoot(world, name, "", &sizes[1], "mono");
}

static void init_recorded(struct world *world, int regions)
{
    world_init(world, regions);
    world_put(world, (struct event){.type = EVT_RECORDER, .u.recorder = {.health = RECORDER_ON}});
    world_put(world, (struct event){.type = EVT_LOCK, .u.lock = {.state = LOCK_FREE}});
}

/* Twelve mirrors, two of them in trouble, and witnesses of the primary. */
static void begin(struct world *world, int regions)
{
    static const char *const names[] = {"ORDERS", "PAYMENTS", "LEDGER",   "AUDIT",   "SESSIONS",
                                        "NOTIFY", "RISK",     "WEBHOOKS", "REFUNDS", "RATES"};
    static char mirrors[10][32];

    init_recorded(world, regions);
    (void)world_add_probe(world, "dns1", -1);
    (void)world_add_probe(world, "api", 0);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        (void)snprintf(mirrors[i], sizeof(mirrors[i]), "%s_MIRROR", names[i]);
        world_add_mirror(world, names[i], mirrors[i])->rate = 30;
    }
    world_start(world);
    world_run(world, 75);
}

static void all_well_is_two_big_words(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 3);
    shoot_all(&world, "well");
    shoot(&world, "well", "", &(struct size){300, 100}, "ascii");
    shoot(&world, "help", "?", &sizes[0], "ascii");
    shoot(&world, "help", "?", &sizes[1], "ascii");
    world_destroy(&world);
}

static void put_in_world(void *world, struct event event)
{
    world_put(world, event);
}

static void where_users_are_sent_stands_beside_the_loss(void **state)
{
    static struct world world;
    const struct dns_teller teller = {put_in_world, &world};

    (void)state;
    begin(&world, 2);
    dns_configure(&teller, "api.example.org.");
    dns_agree(&teller, "api.example.org.", DNS_OF_RG1, 60);
    shoot_all(&world, "users");
    world_run(&world, 1);
    dns_answer(&teller, "api.example.org.", DNS_ROLE_AUTH, DNS_NS1, DNS_OF_RG2, 60);
    dns_answer(&teller, "api.example.org.", DNS_ROLE_AUTH, DNS_NS2, DNS_OF_RG2, 60);
    shoot(&world, "users-moving", "", &sizes[0], "ascii");
    shoot(&world, "users-moving", "", &sizes[1], "ascii");
    dns_answer(&teller, "api.example.org.", DNS_ROLE_AUTH, DNS_NS1, "", 60);
    shoot_all(&world, "users-nowhere");
    world_destroy(&world);
}

static void a_region_that_is_down_shows_what_a_promotion_loses(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 3);
    world.mirror[2].behind = 1204;
    world.mirror[3].behind = 80;
    world_run(&world, 20);
    world_kill(&world, 0);
    world.probe[1].is_failing = true;
    world_run(&world, 38);
    shoot_all(&world, "down");
    world_promote(&world);
    for (size_t i = 0; i < 4; i++) {
        shoot(&world, "failed-over", "", &sizes[i], "ascii");
    }
    world_destroy(&world);
}

/* Once while the region settles, once when its own verdict is OK again. */
static void a_split_brain_is_the_headline(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 3);
    world_kill(&world, 0);
    world_run(&world, 20);
    world_split_brain(&world);
    shoot(&world, "split-early", "", &sizes[1], "ascii");
    world_run(&world, 20);
    shoot_all(&world, "split");
    world_destroy(&world);
}

static void streams_without_a_writer_are_the_headline(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 3);
    world_fence(&world);
    for (size_t i = 0; i < 4; i++) {
        shoot(&world, "unserved", "", &sizes[i], "ascii");
    }
    world_destroy(&world);
}

static void a_region_that_is_back_and_fenced_is_no_ok(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 3);
    world_kill(&world, 0);
    world_run(&world, 20);
    world_split_brain(&world);
    world_fence(&world);
    world_run(&world, 60);
    for (size_t i = 0; i < 4; i++) {
        shoot(&world, "fenced", "", &sizes[i], "ascii");
    }
    world_destroy(&world);
}

static void silence_of_everybody_is_no_data(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 3);
    for (int i = 0; i < 3; i++) {
        world_kill(&world, i);
    }
    world.probe[1].is_failing = true;
    world_run(&world, 41);
    shoot_all(&world, "no-data");
    world_destroy(&world);
}

static void blind_is_never_ok(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 3);
    for (int i = 0; i < 3; i++) {
        world_kill(&world, i);
    }
    world.probe[0].is_failing = world.probe[1].is_failing = true;
    world_run(&world, 3);
    shoot_all(&world, "blind");
    world_destroy(&world);
}

static void two_regions_alone_fill_the_board(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 2);
    world_kill(&world, 1);
    world_run(&world, 5);
    shoot_all(&world, "two");
    world_destroy(&world);
}

static void a_start_in_the_dark_knows_nothing(void **state)
{
    static struct world world;

    (void)state;
    init_recorded(&world, 2);
    world_put(&world, (struct event){.type = EVT_LOCK,
                                     .u.lock = {.state = LOCK_SILENT,
                                                .text = "no connection to the lock's region"}});
    world_start_dark(&world);
    world_run(&world, 2);
    shoot_all(&world, "dark");
    world_destroy(&world);
}

static void a_region_that_only_we_do_not_reach_is_said_so(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 3);
    world_cut(&world, 0);
    world.probe[1].is_failing = true;
    world_run(&world, 14);
    shoot_all(&world, "unreachable");
    world_destroy(&world);
}

static void who_acts_and_what_was_done_last_stand_at_the_foot(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 3);
    world_kill(&world, 0);
    world_run(&world, 20);
    world_act(&world, ACT_RUNNING);
    world_run(&world, 1);
    for (size_t i = 0; i < 3; i++) {
        shoot(&world, "acting", "", &sizes[i], "ascii");
    }
    world_act(&world, ACT_DONE);
    world_run(&world, 4);
    for (size_t i = 0; i < 3; i++) {
        shoot(&world, "acted", "", &sizes[i], "ascii");
    }
    world_destroy(&world);
}

static void a_stream_that_moved_beside_its_mirror_is_named(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 3);
    world.mirror[1].is_beside = true;
    world_run(&world, 10);
    shoot(&world, "alarms", "", &sizes[0], "ascii");
    shoot(&world, "alarms", "", &sizes[1], "ascii");
    world_destroy(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_well_is_two_big_words),
        cmocka_unit_test(where_users_are_sent_stands_beside_the_loss),
        cmocka_unit_test(a_region_that_is_down_shows_what_a_promotion_loses),
        cmocka_unit_test(a_split_brain_is_the_headline),
        cmocka_unit_test(streams_without_a_writer_are_the_headline),
        cmocka_unit_test(a_region_that_is_back_and_fenced_is_no_ok),
        cmocka_unit_test(silence_of_everybody_is_no_data),
        cmocka_unit_test(blind_is_never_ok),
        cmocka_unit_test(two_regions_alone_fill_the_board),
        cmocka_unit_test(a_start_in_the_dark_knows_nothing),
        cmocka_unit_test(a_region_that_only_we_do_not_reach_is_said_so),
        cmocka_unit_test(who_acts_and_what_was_done_last_stand_at_the_foot),
        cmocka_unit_test(a_stream_that_moved_beside_its_mirror_is_named),
    };

    return cmocka_run_group_tests_name("ui_wall_golden", tests, NULL, NULL);
}
