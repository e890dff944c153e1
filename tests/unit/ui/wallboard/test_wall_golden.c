/*
 * test_wall_golden.c - the wallboard against files in tests/golden/ui, at each size that it hangs
 * at.
 *
 * FS_GOLDEN_UPDATE=1 writes them anew; then look at each as somebody across the room would,
 * in the colours that FS_GOLDEN_COLOUR=FOLDER writes.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/ui/ui.h"

#include "support/dns_names.h"
#include "support/ui/colour.h"
#include "support/ui/golden.h"
#include "support/ui/world.h"
#include "ui/screen/ui_impl.h"
#include "ui/term/grid.h"

struct size {
    int cols, rows;
};

static const struct size sizes[] = {{120, 36}, {80, 24}, {200, 55}, {300, 80}, {40, 12}};

static struct ui *open_wall(bool is_ascii, const struct theme *theme)
{
    struct ui_options options = {.is_ascii = is_ascii, .is_wall = true, .theme = theme};
    struct ui_top top = {.mode = "WALLBOARD", .on_call = "Platform SRE, +44 20 7946 0123"};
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
    if (strcmp(look, "utf8") == 0) {
        char picture[128];
        (void)snprintf(picture, sizeof(picture), "wall-%s-%dx%d", name, size->cols, size->rows);
        colour_write(ui, picture);
    }
    golden_compare(file, &text);
    strbuf_destroy(&text);
    ui_destroy(ui);
}

static void shoot_usual(struct world *world, const char *name)
{
    shoot(world, name, "", &sizes[0], "utf8");
    shoot(world, name, "", &sizes[1], "utf8");
}

static void shoot_all(struct world *world, const char *name)
{
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        shoot(world, name, "", &sizes[i], "utf8");
    }
    shoot(world, name, "", &sizes[1], "mono");
}

static void init_recorded(struct world *world, int regions)
{
    world_init(world, regions);
    world_put(world, (struct event){.type = EVT_RECORDER, .u.recorder = {.health = RECORDER_ON}});
    world_put(world, (struct event){.type = EVT_LOCK, .u.lock = {.state = LOCK_FREE}});
}

static void put_in_world(void *world, struct event event)
{
    world_put(world, event);
}

/* Twelve mirrors, and a probe of the primary. */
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

/* Time passes with writes that rise and fall, while DNS and the observer keep reporting. */
static void pass(struct world *world, int seconds, const char *address)
{
    const struct dns_teller teller = {put_in_world, world};

    for (int i = 0; i < seconds; i++) {
        int64_t phase = world->mono_ns / NS_PER_S % 240;
        world->mirror[0].rate = 150 + (phase < 120 ? phase : 240 - phase) * 2;
        world_run(world, 1);
        dns_agree(&teller, "api.example.org.", address, 60);
        world_put(world, (struct event){.type = EVT_OBSERVER, .u.observer = {.host = "watch1"}});
    }
}

static void begin_day(struct world *world)
{
    const struct dns_teller teller = {put_in_world, world};

    begin(world, 3);
    dns_configure(&teller, "api.example.org.");
    pass(world, 530, DNS_OF_RG1);
}

static void a_healthy_day_is_serving_and_protected(void **state)
{
    static struct world world;

    (void)state;
    begin_day(&world);
    shoot_all(&world, "healthy");
    shoot(&world, "help", "?", &sizes[1], "ascii");
    world.mirror[0].is_stalled = true;
    pass(&world, 70, DNS_OF_RG1);
    shoot_all(&world, "stalled");
    world_destroy(&world);
}

static void the_last_check_is_shown_with_its_age(void **state)
{
    static struct world world;
    struct event heartbeat = {.type = EVT_OBSERVER, .u.observer = {.host = "watch1"}};

    (void)state;
    begin(&world, 3);
    heartbeat.u.observer.check.at_ns = model_at_ns(world.model) - 2 * NS_PER_MINUTE;
    world_put(&world, heartbeat);
    shoot_usual(&world, "checked");
    heartbeat.u.observer.check.problem = "AGENT/LEDGER: the account has no space for a second copy";
    heartbeat.u.observer.check.is_stop = true;
    world_put(&world, heartbeat);
    shoot_usual(&world, "not-ready");
    world_destroy(&world);
}

static void an_outage_is_followed_through_its_run_and_the_time_after(void **state)
{
    static struct world world;

    (void)state;
    begin_day(&world);
    world.mirror[2].behind = 1204;
    world.mirror[3].behind = 80;
    pass(&world, 20, DNS_OF_RG1);
    world_kill(&world, 0);
    world.probe[1].is_failing = true;
    pass(&world, 70, DNS_OF_RG1);
    shoot_all(&world, "outage");
    world_act(&world, ACT_RUNNING);
    pass(&world, 1, DNS_OF_RG1);
    shoot_all(&world, "run");
    world_promote(&world);
    pass(&world, 1, DNS_OF_RG2);
    world_act(&world, ACT_DONE);
    pass(&world, 70, DNS_OF_RG2);
    shoot_all(&world, "after");
    world_destroy(&world);
}

static void dns_shows_a_change_and_a_missing_record(void **state)
{
    static struct world world;
    const struct dns_teller teller = {put_in_world, &world};

    (void)state;
    begin(&world, 2);
    dns_configure(&teller, "api.example.org.");
    pass(&world, 1, DNS_OF_RG1);
    dns_answer(&teller, "api.example.org.", DNS_ROLE_AUTH, DNS_NS1, DNS_OF_RG2, 60);
    dns_answer(&teller, "api.example.org.", DNS_ROLE_AUTH, DNS_NS2, DNS_OF_RG2, 60);
    shoot_usual(&world, "dns-moving");
    dns_answer(&teller, "api.example.org.", DNS_ROLE_AUTH, DNS_NS1, "", 60);
    shoot_usual(&world, "dns-missing");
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
    shoot_usual(&world, "split");
    world_destroy(&world);
}

static void streams_without_a_writer_are_the_headline(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 3);
    world_fence(&world);
    shoot_usual(&world, "unserved");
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
    shoot_usual(&world, "fenced");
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
    shoot_usual(&world, "no-data");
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
    shoot_usual(&world, "blind");
    world_destroy(&world);
}

static void two_regions_alone_fill_the_board(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 2);
    world_kill(&world, 1);
    world_run(&world, 5);
    shoot_usual(&world, "two");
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
    shoot_usual(&world, "dark");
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
    shoot_usual(&world, "unreachable");
    world_destroy(&world);
}

static void a_stream_that_moved_beside_its_mirror_is_named(void **state)
{
    static struct world world;

    (void)state;
    begin(&world, 3);
    world.mirror[1].is_beside = true;
    world_run(&world, 10);
    shoot_usual(&world, "alarms");
    world_destroy(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_healthy_day_is_serving_and_protected),
        cmocka_unit_test(the_last_check_is_shown_with_its_age),
        cmocka_unit_test(an_outage_is_followed_through_its_run_and_the_time_after),
        cmocka_unit_test(dns_shows_a_change_and_a_missing_record),
        cmocka_unit_test(a_split_brain_is_the_headline),
        cmocka_unit_test(streams_without_a_writer_are_the_headline),
        cmocka_unit_test(a_region_that_is_back_and_fenced_is_no_ok),
        cmocka_unit_test(silence_of_everybody_is_no_data),
        cmocka_unit_test(blind_is_never_ok),
        cmocka_unit_test(two_regions_alone_fill_the_board),
        cmocka_unit_test(a_start_in_the_dark_knows_nothing),
        cmocka_unit_test(a_region_that_only_we_do_not_reach_is_said_so),
        cmocka_unit_test(a_stream_that_moved_beside_its_mirror_is_named),
    };

    return cmocka_run_group_tests_name("ui_wall_golden", tests, NULL, NULL);
}
