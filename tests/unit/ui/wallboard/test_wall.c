/*
 * test_wall.c - the wallboard: its two answers, any size, no keys, a heartbeat that only data moves,
 * and no number that does not hold.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/ui/ui.h"

#include "support/dns_names.h"
#include "support/ui/frame.h"
#include "support/ui/world.h"
#include "ui/screen/ui_impl.h"
#include "ui/wallboard/wall.h"

static struct ui *open_wall(int cols, int rows, const struct ui_requests *requests)
{
    struct ui_options options = {.is_ascii = true, .is_wall = true};
    struct ui *ui;

    if (requests != NULL) {
        options.requests = *requests;
    }
    assert_int_equal(ui_create(&options, &ui, NULL), ST_OK);
    ui_resize(ui, cols, rows);
    return ui;
}

/* The text of one row, in room for 512 bytes. */
static const char *row_text(const struct ui *ui, int y)
{
    static char text[512];

    text[0] = '\0';
    for (int x = 0; x < ui->grid.cols && strlen(text) + CELL_TEXT_BYTES < sizeof(text); x++) {
        strcat(text, grid_cell(&ui->grid, x, y)->text);
    }
    return text;
}

static bool holds(const struct ui *ui, const char *words)
{
    for (int y = 0; y < ui->grid.rows; y++) {
        if (strstr(row_text(ui, y), words) != NULL) {
            return true;
        }
    }
    return false;
}

static char heart(const struct ui *ui)
{
    const char *at = strchr(row_text(ui, 0), '[');

    return at != NULL && at[2] == ']' ? at[1] : '\0';
}

/* Compare the two answers' words, and the banner's severity. */
static void expect_answers(const struct world *world, const char *service, enum severity severity,
                           const char *protection)
{
    static struct wall wall;
    struct ui *ui = open_wall(80, 24, NULL);
    struct screen screen = ui_screen(ui, world->model);

    view_session(world->model, &screen.session);
    wall_facts_read(&screen, &wall.facts);
    wall_service_read(&screen, &wall.facts, &wall.service);
    wall_protection_read(&screen, &wall.facts, &wall.protection);
    assert_string_equal(wall.service.has_place ? wall.service.sign : wall.service.word, service);
    assert_int_equal(wall.service.severity, severity);
    assert_string_equal(wall.protection.word, protection);
    ui_destroy(ui);
}

static void put_in_world(void *world, struct event event)
{
    world_put(world, event);
}

static void a_stalled_mirror_changes_only_the_second_sign(void **state)
{
    static struct world world;

    (void)state;
    world_init(&world, 3);
    world_start(&world);
    world_run(&world, 20);
    expect_answers(&world, "SERVING FROM rg1", SEV_OK, "PROTECTED");
    world.mirror[0].is_stalled = true;
    world_run(&world, 6);
    struct ui *ui = open_wall(120, 36, NULL);
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "1 of 2 mirrors CAUGHT UP"));
    ui_destroy(ui);
    world_run(&world, 14);
    expect_answers(&world, "SERVING FROM rg1", SEV_OK, "AT RISK");
    world_destroy(&world);
}

static void a_congested_link_is_on_the_board(void **state)
{
    static struct world world;

    (void)state;
    world_init(&world, 3);
    world_start(&world);
    world_run(&world, 20);
    world.clogged_s = world.mono_ns / NS_PER_S;
    world_run(&world, 16);
    struct ui *ui = open_wall(120, 36, NULL);
    (void)ui_draw(ui, world.model);
    for (int y = 0; y < 36; y++)
        assert_true(holds(ui, "link rg1 -> rg2 is CONGESTED") && holds(ui, "- CONGESTED -"));
    assert_false(holds(ui, "regions are OK"));
    ui_destroy(ui);
    world_destroy(&world);
}

static void a_lag_of_one_message_is_in_the_singular(void **state)
{
    static struct world world;

    (void)state;
    world_init(&world, 2);
    world.mirror[0].behind = 1;
    world_start(&world);
    world_run(&world, 20);
    struct ui *ui = open_wall(120, 36, NULL);
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "MIRROR LAG   1 message "));
    ui_destroy(ui);
    world_destroy(&world);
}

static void a_dead_standby_leaves_the_service_unprotected(void **state)
{
    static struct world world;

    (void)state;
    world_init(&world, 3);
    world.leader_region = 0;
    world_start(&world);
    world_run(&world, 20);
    world_kill(&world, 1);
    world_run(&world, 5);
    expect_answers(&world, "SERVING FROM rg1", SEV_OK, "UNKNOWN");
    world_run(&world, 20);
    expect_answers(&world, "SERVING FROM rg1", SEV_OK, "NO STANDBY");
    world_destroy(&world);
}

static void the_standby_serves_only_once_dns_points_to_it(void **state)
{
    static struct world world;
    const struct dns_teller teller = {put_in_world, &world};

    (void)state;
    world_init(&world, 3);
    world_start(&world);
    dns_configure(&teller, "api.example.org.");
    world_run(&world, 20);
    world_kill(&world, 0);
    world_run(&world, 5);
    expect_answers(&world, "UNKNOWN", SEV_UNKNOWN, "AT RISK");
    world_run(&world, 15);
    expect_answers(&world, "NOT SERVING", SEV_CRIT, "AT RISK");
    world_act(&world, ACT_RUNNING);
    expect_answers(&world, "FAILING OVER TO rg2", SEV_WARN, "AT RISK");
    world_promote(&world);
    world_act(&world, ACT_DONE);
    dns_agree(&teller, "api.example.org.", DNS_OF_RG1, 60);
    world_run(&world, 2);
    expect_answers(&world, "NOT SERVING", SEV_CRIT, "UNPROTECTED");
    dns_agree(&teller, "api.example.org.", DNS_OF_RG2, 60);
    world_run(&world, 2);
    expect_answers(&world, "SERVING FROM rg2", SEV_OK, "UNPROTECTED");
    world_kill(&world, 2);
    world_run(&world, 20);
    expect_answers(&world, "SERVING FROM rg2", SEV_OK, "UNPROTECTED");
    world_destroy(&world);
}

static void a_partial_failover_is_partly_serving_until_all_streams_work(void **state)
{
    static struct world world;

    (void)state;
    world_init(&world, 3);
    world_start(&world);
    world_run(&world, 20);
    world_kill(&world, 0);
    world_run(&world, 20);
    world.mirrors = 1;
    world_promote(&world);
    world.mirrors = 2;
    world_run(&world, 2);
    expect_answers(&world, "PARTLY SERVING", SEV_CRIT, "AT RISK");
    world.mirrors = 1;
    world_split_brain(&world);
    world_fence(&world);
    world.mirrors = 2;
    world_run(&world, 60);
    struct top_facts top;
    top_facts_read(world.model, &top);
    assert_true(top.outage.is_partial);
    expect_answers(&world, "SERVING FROM rg2", SEV_OK, "UNKNOWN");
    world_destroy(&world);
}

static void a_switchover_is_named_while_it_runs(void **state)
{
    static struct world world;

    (void)state;
    world_init(&world, 3);
    world_start(&world);
    world_run(&world, 20);
    world_put(&world, (struct event){.type = EVT_RUN,
                                     .u.run = {.run = "20261123T031244Z-switchover-9f3a",
                                               .verb = "switchover",
                                               .from = "rg1",
                                               .to = "rg2",
                                               .state = ACT_RUNNING}});
    expect_answers(&world, "SWITCHING TO rg2", SEV_WARN, "CHANGING");
    world_destroy(&world);
}

static void every_size_keeps_a_red_banner(void **state)
{
    static const int cols_tried[] = {1,  2,  3,  7,  10,  20,  24,  40,  59, 60,
                                     61, 72, 80, 99, 100, 120, 160, 200, 300};
    static const int rows_tried[] = {1, 2, 3, 4, 5, 8, 9, 12, 18, 24, 30, 36, 45, 50, 100};
    static struct world world;
    struct ui *ui = open_wall(80, 24, NULL);

    (void)state;
    world_init(&world, 3);
    for (int i = 0; i < 40; i++) {
        static char names[40][24];
        (void)snprintf(names[i], sizeof(names[i]), "MIRROR_%02d_\xe6\x97\xa5", i);
        world_add_mirror(&world, names[i] + 7, names[i])->behind = i % 7 == 0 ? 500 : 0;
    }
    world_start(&world);
    world_run(&world, 20);
    world_kill(&world, 0);
    world_run(&world, 20);
    for (int is_help = 0; is_help < 2; is_help++) {
        for (size_t c = 0; c < sizeof(cols_tried) / sizeof(cols_tried[0]); c++) {
            for (size_t r = 0; r < sizeof(rows_tried) / sizeof(rows_tried[0]); r++) {
                bool is_found = false;
                ui_resize(ui, cols_tried[c], rows_tried[r]);
                (void)ui_draw(ui, world.model);
                frame_check(&ui->grid);
                for (int y = 0; y < ui->grid.rows; y++) {
                    is_found = is_found || grid_cell(&ui->grid, 0, y)->role == ROLE_HEADLINE_CRIT;
                }
                assert_true(cols_tried[c] < 20 || holds(ui, "NOT SERVING") ||
                            holds(ui, "not served"));
                assert_true(is_found);
            }
        }
        ui_input_bytes(ui, world.model, "?", 1);
    }
    ui_destroy(ui);
    world_destroy(&world);
}

static void the_layout_takes_exactly_the_rows_that_there_are(void **state)
{
    (void)state;
    for (int rows = 1; rows <= 120; rows++) {
        for (int cols = 1; cols <= 320; cols += 7) {
            for (int mirrors = 0; mirrors < 70; mirrors += 23) {
                struct wall_wants wants = {.notice_rows = mirrors / 23,
                                           .tiles = 3 + mirrors % 2,
                                           .streams = mirrors,
                                           .changes = cols % 9,
                                           .has_incident = mirrors % 3 > 0,
                                           .has_kube = cols % 2 > 0};
                struct wall_layout layout;
                int sum = 0;
                wall_layout_compute(&layout, cols, rows, &wants);
                for (int i = 0; i < WALL_BANDS; i++) {
                    assert_true(layout.rows[i] >= 0);
                    assert_int_equal(layout.y[i], sum);
                    sum += layout.rows[i];
                }
                assert_int_equal(sum, rows);
                assert_true(layout.rows[BAND_CAPTION] == 1);
            }
        }
    }
}

static void the_heart_moves_only_with_data(void **state)
{
    static struct world world;
    struct ui *ui = open_wall(80, 24, NULL);
    char last;

    (void)state;
    world_init(&world, 2);
    world_start(&world);
    world_run(&world, 5);
    (void)ui_draw(ui, world.model);
    for (int i = 0; i < 8; i++) {
        last = heart(ui);
        world_run(&world, 1);
        (void)ui_draw(ui, world.model);
        assert_true(heart(ui) != '\0' && heart(ui) != last);
    }
    last = heart(ui);
    for (int i = 0; i < 25; i++) { /* the clock goes on, nobody answers */
        world.mono_ns += NS_PER_S / 4;
        world_put(&world, (struct event){.type = EVT_TICK});
        (void)ui_draw(ui, world.model);
        assert_int_equal(heart(ui), last);
    }
    ui_destroy(ui);
    world_destroy(&world);
}

static void tick(struct world *world, int64_t ns)
{
    world->mono_ns += ns;
    world_put(world, (struct event){.type = EVT_TICK});
}

static void after_three_intervals_no_number_is_left(void **state)
{
    static struct world world;
    struct ui *ui = open_wall(80, 24, NULL);

    (void)state;
    world_init(&world, 2);
    world_start(&world);
    world_run(&world, 70);
    for (int i = 0; i < 12; i++) {
        tick(&world, NS_PER_S / 4);
    }
    (void)ui_draw(ui, world.model);
    assert_false(holds(ui, "no server has answered"));
    assert_true(holds(ui, " messages "));
    tick(&world, NS_PER_S / 4);
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "no server has answered"));
    assert_string_equal(ui->title, "NO DATA prod/payments");
    expect_answers(&world, "NO DATA", SEV_UNKNOWN, "UNKNOWN");
    assert_false(holds(ui, " OK") || holds(ui, "0-") || holds(ui, "3/3") || holds(ui, "clients") ||
                 holds(ui, "messages/s"));
    world_run(&world, 1);
    (void)ui_draw(ui, world.model);
    assert_false(holds(ui, "no server has answered"));
    ui_destroy(ui);
    world_destroy(&world);
}

static void a_silent_region_keeps_no_number_while_others_answer(void **state)
{
    static struct world world;
    struct ui *ui = open_wall(120, 36, NULL);

    (void)state;
    world_init(&world, 3);
    world_start(&world);
    world_run(&world, 30);
    world_kill(&world, 1);
    world_run(&world, 5);
    (void)ui_draw(ui, world.model);
    assert_false(holds(ui, "no server has answered"));
    assert_true(holds(ui, "rg2 does not answer"));
    assert_false(holds(ui, "lose "));
    assert_true(holds(ui, "servers 3/3")); /* of the one that does */
    ui_destroy(ui);
    world_destroy(&world);
}

static void one_unknown_mirror_leaves_no_most_to_be_lost(void **state)
{
    static struct world world;
    struct ui *ui = open_wall(80, 24, NULL);

    (void)state;
    world_init(&world, 2);
    world_start(&world);
    world_run(&world, 30);
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "no message is known to be missing"));
    world_put(&world, (struct event){.type = EVT_MIRROR,
                                     .u.mirror = {.server = "rg2-n1",
                                                  .cluster = "rg2",
                                                  .account = "APP",
                                                  .stream = "NEVER_SEEN_MIRROR",
                                                  .origin = "NEVER_SEEN"}});
    world_kill(&world, 0);
    world_run(&world, 1);
    (void)ui_draw(ui, world.model);
    assert_false(holds(ui, "PROTECTED"));
    assert_false(holds(ui, "would lose"));
    assert_true(holds(ui, "1 of 3 mirrors UNKNOWN"));
    ui_destroy(ui);
    world_destroy(&world);
}

static void dns_has_a_place_only_while_it_is_watched(void **state)
{
    static struct world world;
    struct ui *ui = open_wall(120, 36, NULL);
    const struct dns_teller teller = {put_in_world, &world};

    (void)state;
    world_init(&world, 2);
    world_start(&world);
    world_run(&world, 5);
    (void)ui_draw(ui, world.model);
    assert_false(holds(ui, "DNS"));
    dns_configure(&teller, "api.example.org.");
    dns_agree(&teller, "api.example.org.", DNS_OF_RG1, 60);
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "DNS      points to rg1"));
    ui_destroy(ui);
    world_destroy(&world);
}

static void after_a_failover_it_says_where_to_and_that_nothing_protects_it(void **state)
{
    static struct world world;
    struct ui *ui = open_wall(80, 24, NULL);

    (void)state;
    world_init(&world, 3);
    world_start(&world);
    world_run(&world, 20);
    world_kill(&world, 0);
    world_run(&world, 20);
    (void)ui_draw(ui, world.model);
    assert_false(holds(ui, "failed over"));
    world_promote(&world);
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "Applications are served from rg2"));
    assert_true(holds(ui, " UNPROTECTED "));
    assert_true(holds(ui, "messages may be stranded in rg1"));
    assert_false(holds(ui, "AT RISK"));
    ui_resize(ui, 50, 12);
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "SERVING FROM rg2"));
    assert_true(holds(ui, "messages may be stranded"));
    ui_destroy(ui);
    world_destroy(&world);
}

static void a_board_that_never_saw_the_mirrors_takes_the_failover_from_the_last_run(void **state)
{
    static struct world world;
    struct ui *ui = open_wall(80, 24, NULL);

    (void)state;
    world_init(&world, 3);
    world.mirrors = 0;
    world_start(&world);
    world_kill(&world, 0);
    world_run(&world, 20);
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "no mirror is known"));
    expect_answers(&world, "UNKNOWN", SEV_UNKNOWN, "UNKNOWN");
    world_put(&world, (struct event){.type = EVT_RUN,
                                     .u.run = {.run = "20261123T031244Z-failover-9f3a",
                                               .verb = "failover",
                                               .from = "rg1",
                                               .to = "rg2",
                                               .state = ACT_DONE}});
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "Applications are served from rg2"));
    assert_true(holds(ui, "only rg2 has the streams"));
    ui_destroy(ui);
    world_destroy(&world);
}

static void an_observer_that_cannot_be_read_is_not_seen(void **state)
{
    static struct world world;
    struct ui *ui = open_wall(80, 24, NULL);

    (void)state;
    world_init(&world, 2);
    world_start(&world);
    world_put(&world, (struct event){.type = EVT_OBSERVER,
                                     .u.observer = {.age_ns = -1, .trouble = "denied"}});
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "observer not seen"));
    world_put(&world, (struct event){.type = EVT_OBSERVER, .u.observer = {.host = "watch1"}});
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "observer OK"));
    ui_destroy(ui);
    world_destroy(&world);
}

static void an_observer_that_cannot_be_read_may_have_found_a_stop(void **state)
{
    static struct world world;

    (void)state;
    world_init(&world, 3);
    world_start(&world);
    world_run(&world, 20);
    world_put(&world, (struct event){.type = EVT_OBSERVER, .u.observer = {.trouble = "denied"}});
    expect_answers(&world, "SERVING FROM rg1", SEV_OK, "UNKNOWN");
    world_put(&world, (struct event){.type = EVT_OBSERVER, .u.observer = {.host = "watch1"}});
    expect_answers(&world, "SERVING FROM rg1", SEV_OK, "PROTECTED");
    world_destroy(&world);
}

static void a_board_that_cannot_read_the_buckets_marks_its_figure(void **state)
{
    static struct world world;
    struct ui *ui = open_wall(80, 24, NULL);

    (void)state;
    world_init(&world, 3);
    world_start(&world);
    world_put(&world,
              (struct event){.type = EVT_LOCK, .u.lock = {.state = LOCK_UNASKED, .age_ns = -1}});
    world_run(&world, 20);
    (void)ui_draw(ui, world.model);
    assert_false(holds(ui, "own estimate"));
    world_kill(&world, 0);
    world_run(&world, 5);
    for (int i = 0; i < 4; i++) {
        ui_resize(ui, i % 2 == 0 ? 80 : 120, i % 2 == 0 ? 24 : 36);
        (void)ui_draw(ui, world.model);
        assert_true(holds(ui, ", own estimate)"));
        assert_true(holds(ui, "DOWN in") == (i < 2));
        world_run(&world, i == 1 ? 70 : 0);
    }
    ui_destroy(ui);
    world_destroy(&world);
}

static void the_on_call_comes_from_the_configuration(void **state)
{
    static struct world world;
    struct ui *ui = open_wall(80, 24, NULL);
    struct ui_top top = {.mode = "WALLBOARD", .on_call = "ana, ext. 4711"};

    (void)state;
    world_init(&world, 2);
    world_start(&world);
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "ON CALL  not configured"));
    ui_set_top(ui, &top);
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "ON CALL  ana, ext. 4711"));
    assert_true(holds(ui, "recording OFF"));
    ui_destroy(ui);
    world_destroy(&world);
}

/* What the board asked of the app. */
struct asked {
    int quits, commands;
    char last[32];
};

static void on_quit(void *context)
{
    struct asked *asked = context;
    asked->quits++;
}

static void on_command(void *context, const char *line)
{
    struct asked *asked = context;
    asked->commands++;
    (void)snprintf(asked->last, sizeof(asked->last), "%.31s", line);
}

static void every_other_key_does_nothing(void **state)
{
    static const char paste[] = "\x1b[200~q?t:quit\r\x1b[201~";
    static struct world world;
    struct asked asked = {0};
    struct ui_requests requests = {.context = &asked, .quit = on_quit, .command = on_command};
    struct ui *ui = open_wall(120, 36, &requests);
    uint64_t before;

    (void)state;
    world_init(&world, 3);
    world_start(&world);
    world_run(&world, 5);
    (void)ui_draw(ui, world.model);
    before = ui_hash(ui);
    for (int c = 1; c < 0x7f; c++) {
        char key[2] = {(char)c, '\0'};
        if (c == 'q' || c == '?' || c == 't' || c == 3 || c == 27) {
            continue;
        }
        ui_input_bytes(ui, world.model, key, 1);
    }
    ui_input_bytes(ui, world.model, "\x1b[A\x1b[B\x1bOP\x1b[5~", 14);
    ui_input_bytes(ui, world.model, paste, strlen(paste));
    (void)ui_draw(ui, world.model);
    assert_true(ui_hash(ui) == before);
    assert_int_equal(asked.quits, 0);
    assert_int_equal(asked.commands, 0);
    ui_input_bytes(ui, world.model, "t", 1);
    assert_string_equal(asked.last, UI_NEXT_THEME);
    ui_input_bytes(ui, world.model, "?", 1);
    (void)ui_draw(ui, world.model);
    assert_true(holds(ui, "wallboard is read-only"));
    assert_true(holds(ui, "served from rg1")); /* help leaves the banner */
    ui_input_bytes(ui, world.model, "?", 1);
    (void)ui_draw(ui, world.model);
    assert_true(ui_hash(ui) == before);
    ui_input_bytes(ui, world.model, "q\x03", 2);
    assert_int_equal(asked.quits, 2);
    ui_destroy(ui);
    world_destroy(&world);
}

static void the_same_model_gives_the_same_board(void **state)
{
    static struct world world;
    struct ui *a = open_wall(120, 36, NULL);
    struct ui *b = open_wall(33, 7, NULL);

    (void)state;
    world_init(&world, 3);
    world_start(&world);
    world_run(&world, 9);
    (void)ui_draw(a, world.model);
    (void)ui_draw(b, world.model);
    ui_resize(b, 120, 36);
    (void)ui_draw(b, world.model);
    assert_true(ui_hash(a) == ui_hash(b));
    ui_destroy(a);
    ui_destroy(b);
    world_destroy(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stalled_mirror_changes_only_the_second_sign),
        cmocka_unit_test(a_dead_standby_leaves_the_service_unprotected),
        cmocka_unit_test(the_standby_serves_only_once_dns_points_to_it),
        cmocka_unit_test(a_partial_failover_is_partly_serving_until_all_streams_work),
        cmocka_unit_test(a_switchover_is_named_while_it_runs),
        cmocka_unit_test(every_size_keeps_a_red_banner),
        cmocka_unit_test(the_layout_takes_exactly_the_rows_that_there_are),
        cmocka_unit_test(the_heart_moves_only_with_data),
        cmocka_unit_test(after_three_intervals_no_number_is_left),
        cmocka_unit_test(a_silent_region_keeps_no_number_while_others_answer),
        cmocka_unit_test(one_unknown_mirror_leaves_no_most_to_be_lost),
        cmocka_unit_test(dns_has_a_place_only_while_it_is_watched),
        cmocka_unit_test(after_a_failover_it_says_where_to_and_that_nothing_protects_it),
        cmocka_unit_test(a_board_that_never_saw_the_mirrors_takes_the_failover_from_the_last_run),
        cmocka_unit_test(an_observer_that_cannot_be_read_is_not_seen),
        cmocka_unit_test(an_observer_that_cannot_be_read_may_have_found_a_stop),
        cmocka_unit_test(a_board_that_cannot_read_the_buckets_marks_its_figure),
        cmocka_unit_test(the_on_call_comes_from_the_configuration),
        cmocka_unit_test(a_congested_link_is_on_the_board),
        cmocka_unit_test(a_lag_of_one_message_is_in_the_singular),
        cmocka_unit_test(every_other_key_does_nothing),
        cmocka_unit_test(the_same_model_gives_the_same_board),
    };

    return cmocka_run_group_tests_name("ui_wall", tests, NULL, NULL);
}
