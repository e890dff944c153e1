/*
 * test_main_screen.c - what the main screen must say, whatever else changes on it.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/events/events_account_api.h"
#include "farshore/ui/ui.h"

#include "support/dns_names.h"
#include "support/ui/world.h"
#include "ui/screen/ui_impl.h"

static struct world world;
static struct ui *ui;

static int begin(void **state)
{
    (void)state;
    world_init(&world, 3);
    (void)world_add_probe(&world, "api", 0);
    world_add_probe(&world, "lb-from-eu", 0)->is_third_party = true;
    world_start(&world);
    world_run(&world, 60);
    return ui_create(&(struct ui_options){.is_ascii = true}, &ui, NULL) == ST_OK ? 0 : -1;
}

static int end(void **state)
{
    (void)state;
    ui_destroy(ui);
    world_destroy(&world);
    return 0;
}

static void kill_primary(void)
{
    world_kill(&world, 0);
    world.probe[0].is_failing = world.probe[1].is_failing = true;
    world_run(&world, 38);
}

static void look(int cols, int rows, const char *keys)
{
    ui_resize(ui, cols, rows);
    (void)ui_draw(ui, world.model);
    ui_input_bytes(ui, world.model, keys, strlen(keys));
    (void)ui_draw(ui, world.model);
}

/* Does that row hold the text? Row -1: any row. */
static bool shows(int row, const char *text)
{
    for (int y = row < 0 ? 0 : row; y < (row < 0 ? ui->grid.rows : row + 1); y++) {
        char line[1024] = "";
        for (int x = 0; x < ui->grid.cols; x++) {
            (void)strcat(line, grid_cell(&ui->grid, x, y)->text);
        }
        if (strstr(line, text) != NULL) {
            return true;
        }
    }
    return false;
}

static void a_healthy_screen_is_green_and_offers_no_action(void **state)
{
    (void)state;
    look(120, 36, "");
    assert_true(shows(0, "my connection: OK"));
    assert_true(shows(1, "all 3 regions are OK"));
    assert_int_equal(grid_cell(&ui->grid, 119, 1)->role, ROLE_HEADLINE_OK);
    assert_false(shows(2, "["));
    assert_false(shows(35, "failover"));
    assert_false(shows(-1, "EVIDENCE"));
}

static void a_congested_link_is_never_called_ok(void **state)
{
    (void)state;
    look(120, 36, "");
    assert_true(shows(-1, "gateway 12kB/s") && shows(-1, "backlog 0.0s"));
    world.clogged_s = world.mono_ns / NS_PER_S;
    world_run(&world, 16);
    look(120, 36, "");
    assert_true(shows(1, "link rg1 -> rg2 is CONGESTED, backlog 15.0s"));
    assert_false(shows(1, "OK"));
    assert_int_equal(grid_cell(&ui->grid, 119, 1)->role, ROLE_HEADLINE_WARN);
    assert_true(shows(2, "find what floods the link from rg1 to rg2"));
    look(80, 24, "");
    assert_true(shows(-1, " CONGESTED >") && shows(-1, "backlog 15s"));
    look(80, 24, "l");
    assert_true(shows(-1, "CONGESTED for 00:05") && shows(-1, "BACKLOG"));
}

static void a_failed_step_makes_the_headline_red_while_its_run_goes_on(void **state)
{
    (void)state;
    world_act(&world, ACT_RUNNING);
    look(120, 36, "");
    assert_int_equal(grid_cell(&ui->grid, 119, 1)->role, ROLE_HEADLINE_WARN);
    world_put(&world, (struct event){.type = EVT_STEP,
                                     .u.step = {.run = "20261124T030130Z-failover-9f3a",
                                                .id = "fence.EVENTS",
                                                .index = 2,
                                                .state = ACT_STEP_REFUSED}});
    look(120, 36, "");
    assert_true(shows(1, "step fence.EVENTS FAILED"));
    assert_false(shows(1, "OK"));
    assert_int_equal(grid_cell(&ui->grid, 119, 1)->role, ROLE_HEADLINE_CRIT);
}

static void put_in_world(void *context, struct event event)
{
    world_put(context, event);
}

static void an_outage_shows_what_fails_its_cost_and_the_key(void **state)
{
    const struct dns_teller teller = {put_in_world, &world};

    (void)state;
    kill_primary();
    dns_configure(&teller, "api.example.org.");
    dns_agree(&teller, "api.example.org.", DNS_OF_RG1, 60);
    look(120, 36, "");
    assert_true(shows(1, "rg1 is DOWN for 00:28, 7 of 7 signals agree"));
    assert_true(shows(1, "writes failing on 2 streams"));
    assert_int_equal(grid_cell(&ui->grid, 119, 1)->role, ROLE_HEADLINE_CRIT);
    assert_true(shows(2, "[n] fail over to rg2, or [F] fence only"));
    assert_true(shows(-1, "rg1: 3 servers DOWN"));
    assert_true(shows(35, " n failover  F fence  D flip DNS  A arm  ENTER details"));
    assert_false(shows(-1, "EVIDENCE"));
    look(80, 24, "");
    assert_true(shows(1, "at risk: 0-338 msgs"));
    assert_true(shows(2, "[n] fail over to rg2, or [F] fence"));
    assert_true(shows(2, "[A] arms first"));
    assert_true(shows(4, "gateway"));
    assert_true(shows(-1, "quorum 4/7: held  no further server may fail"));
    assert_true(shows(-1, "api.example.org  -> rg1 (DOWN)"));
    assert_true(shows(-1, "AGENTESE"));
}

static void note_request(void *context, enum action action, const char *words)
{
    (void)words;
    *(enum action *)context = action;
}

static void the_next_key_requests_the_advised_form_from_any_page(void **state)
{
    enum action requested = ACTION_NONE;

    (void)state;
    ui->requests.danger = note_request;
    ui->requests.context = &requested;
    look(80, 24, "n");
    assert_int_equal(requested, ACTION_NONE);
    assert_true(shows(23, "no form for this step: nothing to do"));
    assert_false(shows(3, "[failover]"));
    kill_primary();
    look(80, 24, "e");
    assert_true(shows(3, "[failover]  apps  return  reconcile  failback"));
    look(80, 24, "n");
    assert_int_equal(requested, action_by_name("failover"));
    requested = ACTION_NONE;
    ui_set_replay(ui, &(struct ui_replay){.kind = UI_REPLAY_FILE, .speed_pct = 100});
    look(80, 24, "n");
    assert_int_equal(requested, ACTION_NONE);
}

static void the_observers_brief_lock_does_not_take_the_next_key(void **state)
{
    enum action requested = ACTION_NONE;

    (void)state;
    ui->requests.danger = note_request;
    ui->requests.context = &requested;
    kill_primary();
    world_put(&world, (struct event){.type = EVT_LOCK,
                                     .u.lock = {.state = LOCK_OTHERS,
                                                .operator_name = "farshore",
                                                .host = "monitor",
                                                .run = "20261231T220752Z-setup-auto-b2c1"}});
    look(120, 36, "n");
    assert_int_equal(requested, action_by_name("failover"));
}

static void next_names_only_keys_that_work(void **state)
{
    static const char keys[] =
        "bind generic n none\nbind main X none\nbind main <F5> failover\nbind main F none\n";
    struct keymap keymap;

    (void)state;
    kill_primary();
    keymap_init(&keymap);
    assert_int_equal(keymap_parse(&keymap, "test", keys, strlen(keys), NULL), ST_OK);
    ui_set_keymap(ui, &keymap);
    ui_set_top(ui, &(struct ui_top){.mode = "LIVE", .is_writable = true});
    look(120, 36, "");
    assert_true(shows(2, "[F5] fail over to rg2, or [:fence] fence only"));
    assert_false(shows(2, "arms first"));
    assert_true(shows(35, " F5 failover  :fence  ENTER"));
    look(120, 36, "e"); /* a page has the main page's keys for verbs */
    assert_true(shows(2, "[F5] fail over to rg2"));
    ui_set_replay(ui, &(struct ui_replay){.kind = UI_REPLAY_FILE, .speed_pct = 100});
    look(120, 36, "");
    assert_true(shows(2, "fail over to rg2"));
    assert_false(shows(2, "["));
}

static void evidence_returns_when_signals_disagree(void **state)
{
    (void)state;
    world_kill(&world, 0);
    world.probe[0].is_failing = true;
    world_run(&world, 38);
    look(120, 36, "");
    assert_true(shows(-1, "signals disagree about rg1"));
    assert_true(shows(-1, "UP  disagrees"));
    look(80, 24, "");
    assert_true(shows(-1, "UP (!)"));
}

static void enter_on_a_region_lists_its_servers(void **state)
{
    (void)state;
    look(80, 24, "");
    assert_false(shows(-1, "rg2-n3   OK"));
    look(80, 24, "\t\tj\r");
    assert_true(shows(-1, "rg2-n3   OK"));
}

static void a_warning_in_healthy_regions_is_named_in_the_headline(void **state)
{
    (void)state;
    world_put(&world, (struct event){.type = EVT_OBSERVER,
                                     .u.observer = {.host = "ops-1", .age_ns = 600 * NS_PER_S}});
    look(120, 36, "");
    assert_true(shows(1, "the observer has stopped"));
}

static void a_healthy_start_is_one_event_and_the_log_has_all(void **state)
{
    (void)state;
    look(120, 36, "");
    assert_true(shows(-1, "started; the log has"));
    assert_false(shows(-1, "is up, version"));
    look(120, 36, "L");
    assert_true(shows(-1, "is up, version"));
    look(120, 36, "L");
    world_destroy(&world);
    world_init(&world, 3);
    world_start(&world);
    world_run(&world, 1);
    world_put(&world, (struct event){.type = EVT_MARK, .u.mark = {.text = "paged"}});
    look(120, 36, "");
    assert_true(shows(-1, "started; the log has"));
    assert_true(shows(-1, "mark: paged"));
}

static void a_failover_is_named_and_unprotected(void **state)
{
    (void)state;
    kill_primary();
    world_split_brain(&world);
    world_kill(&world, 0);
    world_run(&world, 40);
    look(80, 24, "");
    assert_true(shows(1, "failed over to rg2, unprotected"));
    look(200, 50, "");
    assert_false(shows(1, "writes failing"));
    assert_false(shows(1, "at risk"));
}

static void single_probes_are_only_in_the_log(void **state)
{
    static const char *const subjects[] = {"a.probe", "b.probe", "c.probe"};

    (void)state;
    for (size_t i = 0; i < 3; i++) {
        world_put(&world,
                  (struct event){
                      .type = EVT_WRITE,
                      .u.write = {.via = "rg1", .subject = subjects[i], .result = WRITE_DENIED}});
    }
    look(120, 36, "");
    assert_false(shows(-1, "denied"));
    assert_false(shows(-1, "b.probe"));
    look(120, 36, "L");
    assert_true(shows(-1, "b.probe"));
}

static void an_event_of_several_lines_reads_forwards_and_is_not_cut(void **state)
{
    struct event event = {.type = EVT_OBSERVER, .u.observer = {.host = "watch1"}};

    (void)state;
    event.u.observer.warnings[WARNING_NO_ROOM] =
        "ORDERS has no mirror: it does not fit; raise the limit";
    world_put(&world, event);
    for (int is_log = 0; is_log < 2; is_log++) {
        look(120, 36, is_log ? "L" : "");
        assert_true(
            shows(-1, "auto_mirror: ORDERS has no mirror: it does not fit; raise the limit"));
        assert_false(shows(-1, ": ..."));
    }
    look(70, 24, "");
    assert_true(shows(-1, "the limit"));
}

static void without_the_system_account_no_server_or_link_is_claimed(void **state)
{
    const struct event api = {.type = EVT_ACCOUNT_API, .u.account_api = {.has_leader = true}};

    (void)state;
    world_destroy(&world);
    world_init(&world, 3);
    world_put(&world, api);
    world_start(&world);
    world_run(&world, 3);
    world_put(&world, api);
    world_put(&world, (struct event){.type = EVT_SERVER,
                                     .u.server = {.server = "rg1" ACCOUNT_API_SUFFIX,
                                                  .id = "rg1",
                                                  .cluster = "rg1",
                                                  .kind = ASK_META}});
    look(120, 36, "");
    assert_true(shows(-1, "not available without the system"));
    assert_true(shows(-1, "not visible"));
    assert_false(shows(-1, "servers up"));
    assert_false(shows(-1, "quorum"));
}

static void only_a_calm_lab_says_how_to_kill_the_primary(void **state)
{
    (void)state;
    look(80, 24, "");
    assert_false(shows(-1, "lab kill"));
    world_put(&world, (struct event){.type = EVT_START, .u.start.mode = "lab"});
    world_run(&world, 1);
    look(80, 24, "");
    assert_true(shows(2, "[:lab kill rg1] starts an outage"));
    world.leader_region = 0;
    world_run(&world, 60);
    look(80, 24, "");
    assert_true(shows(2, "move the meta leader") && shows(2, "[:lab kill rg1] starts an outage"));
    kill_primary();
    look(80, 24, "");
    assert_false(shows(-1, "lab kill"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_a_calm_lab_says_how_to_kill_the_primary, begin, end),
        cmocka_unit_test_setup_teardown(an_event_of_several_lines_reads_forwards_and_is_not_cut,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_healthy_screen_is_green_and_offers_no_action, begin, end),
        cmocka_unit_test_setup_teardown(an_outage_shows_what_fails_its_cost_and_the_key, begin,
                                        end),
        cmocka_unit_test_setup_teardown(the_next_key_requests_the_advised_form_from_any_page, begin,
                                        end),
        cmocka_unit_test_setup_teardown(the_observers_brief_lock_does_not_take_the_next_key, begin,
                                        end),
        cmocka_unit_test_setup_teardown(next_names_only_keys_that_work, begin, end),
        cmocka_unit_test_setup_teardown(evidence_returns_when_signals_disagree, begin, end),
        cmocka_unit_test_setup_teardown(enter_on_a_region_lists_its_servers, begin, end),
        cmocka_unit_test_setup_teardown(a_failover_is_named_and_unprotected, begin, end),
        cmocka_unit_test_setup_teardown(a_healthy_start_is_one_event_and_the_log_has_all, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_warning_in_healthy_regions_is_named_in_the_headline,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_congested_link_is_never_called_ok, begin, end),
        cmocka_unit_test_setup_teardown(a_failed_step_makes_the_headline_red_while_its_run_goes_on,
                                        begin, end),
        cmocka_unit_test_setup_teardown(single_probes_are_only_in_the_log, begin, end),
        cmocka_unit_test_setup_teardown(without_the_system_account_no_server_or_link_is_claimed,
                                        begin, end),
    };

    return cmocka_run_group_tests_name("ui_main_screen", tests, NULL, NULL);
}
