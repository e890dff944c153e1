/*
 * test_list_pages.c - the pages of Raft groups, connections and links.
 *
 * FS_GOLDEN_UPDATE=1 writes the files in tests/golden/ui anew.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/connections.h"
#include "farshore/core/views/view_raft.h"
#include "farshore/ui/connections.h"
#include "farshore/ui/saved.h"
#include "farshore/ui/ui.h"
#include "support/ui/golden.h"
#include "support/ui/world.h"

static struct world world;
static struct connections table;
static struct strbuf shown;

static int begin(void **state)
{
    (void)state;
    world_init(&world, 3);
    world.mirrors = 0;
    world_start(&world);
    world_run(&world, 15);
    memset(&table, 0, sizeof(table));
    strbuf_init(&shown, alloc_heap());
    return 0;
}

static int end(void **state)
{
    (void)state;
    strbuf_destroy(&shown);
    world_destroy(&world);
    return 0;
}

static struct ui *open_ui(int cols, int rows, const char *keys)
{
    struct ui *ui = NULL;
    assert_int_equal(ui_create(&(struct ui_options){.is_ascii = true}, &ui, NULL), ST_OK);
    ui_resize(ui, cols, rows);
    ui_set_connections(ui, &table);
    (void)ui_draw(ui, world.model);
    ui_input_bytes(ui, world.model, keys, strlen(keys));
    return ui;
}

static const char *draw_and_close(struct ui *ui)
{
    (void)ui_draw(ui, world.model);
    strbuf_reset(&shown);
    ui_dump(ui, &shown);
    ui_destroy(ui);
    return shown.text;
}

static void shoot(const char *name, const char *keys)
{
    static const int sizes[][2] = {{200, 50}, {120, 36}, {80, 24}};
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        char file[128];
        (void)draw_and_close(open_ui(sizes[i][0], sizes[i][1], keys));
        (void)snprintf(file, sizeof(file), "%s-%dx%d-ascii", name, sizes[i][0], sizes[i][1]);
        golden_compare(file, &shown);
    }
}

/* ---- Raft groups ---- */

static void put_group(int region, const char *stream, const char *raft)
{
    const char *server = world_server_name(&world, region, 0);
    bool is_leader = raft == NULL || strncmp(raft, "leader:", 7) == 0;
    world_put(&world, (struct event){.type = EVT_STREAM,
                                     .u.stream = {.server = server,
                                                  .cluster = region == 0 ? "rg1" : "rg2",
                                                  .account = "APP",
                                                  .stream = stream,
                                                  .leader = is_leader ? server : NULL,
                                                  .is_leader = is_leader,
                                                  .created_ns = 1,
                                                  .raft = raft}});
}

static void put_groups(void)
{
    put_group(0, "AUDIT", "leader:rg1-n1 current:rg1-n2 current:rg1-n3");
    put_group(0, "EVENTS", "leader:rg1-n1 current:rg1-n2 18200:rg1-n3");
    put_group(0, "ORDERS", "leader:rg1-n1 offline:rg1-n2 current:rg1-n3");
    put_group(0, "SINGLE", NULL);
    put_group(1, "JOBS", "unknown:rg2-n1 unknown:rg2-n2 unknown:rg2-n3");
    put_group(1, "LOGS", "leader:rg2-n1 silent:rg2-n2 offline:?");
}

/* NULL: the meta group. */
static struct raft_group group_of(const char *stream)
{
    struct raft_group group = {0};
    for (uint32_t id = 0; id < view_raft_ids(world.model); id++) {
        if (view_raft_group(world.model, id, &group) &&
            (stream == NULL ? group.stream == NULL : text_equal(group.stream, stream))) {
            return group;
        }
    }
    return (struct raft_group){.size = -1};
}

static void groups_have_the_state_that_their_leader_reports(void **state)
{
    (void)state;
    put_groups();
    assert_int_equal(group_of(NULL).state, RAFT_OK);
    assert_int_equal(group_of("AUDIT").state, RAFT_OK);
    assert_int_equal(group_of("EVENTS").state, RAFT_BEHIND);
    assert_int_equal(group_of("EVENTS").lag, 18200);
    assert_int_equal(group_of("ORDERS").state, RAFT_DEGRADED);
    assert_int_equal(group_of("JOBS").state, RAFT_NO_LEADER);
    assert_int_equal(group_of("LOGS").state, RAFT_NO_QUORUM);
    assert_int_equal(group_of("LOGS").lag, -1);
    assert_int_equal(group_of("SINGLE").size, -1);
    shoot("raft", "R");
    shoot("raft-detail", "Rjjj\r");
    put_group(0, "AUDIT", NULL); /* scaled down to one replica */
    assert_int_equal(group_of("AUDIT").size, -1);
}

static void an_old_report_is_unknown(void **state)
{
    (void)state;
    put_groups();
    world_run(&world, 5);
    assert_int_equal(group_of("AUDIT").state, RAFT_UNKNOWN);
    assert_string_equal(group_of("AUDIT").leader, "");
    assert_int_equal(group_of("EVENTS").lag, -1);
}

static void the_groups_of_a_dead_region_have_no_quorum(void **state)
{
    (void)state;
    put_groups();
    world_kill(&world, 0);
    world_run(&world, 70);
    assert_int_equal(group_of("AUDIT").state, RAFT_NO_QUORUM);
    assert_int_equal(group_of(NULL).state, RAFT_DEGRADED);
    assert_int_equal(group_of(NULL).online, 4);
    shoot("raft-dead", "R");
}

/* ---- connections ---- */

static void add_connection(const char *name, const char *ip, int64_t per_s, int64_t age_ns)
{
    struct connection *row = &table.rows[table.count++];
    *row = (struct connection){.server = "rg1-n2",
                               .region = "rg1",
                               .account = "APP",
                               .language = "go",
                               .version = "1.37.0",
                               .id = table.count,
                               .start_ns = 1767225600 * NS_PER_S,
                               .port = 50412,
                               .rtt_ns = 2 * NS_PER_MS,
                               .pending_bytes = table.count == 2 ? 3 << 20 : 0,
                               .subscriptions = 12,
                               .totals = {1204000, 830, 512000000, 91000},
                               .per_s = {per_s, per_s < 0 ? -1 : 4, per_s * 400, per_s * 2},
                               .mono_ns = -age_ns};
    text_copy(row->name, sizeof(row->name), name);
    text_copy(row->ip, sizeof(row->ip), ip);
    table.state = CONNECTIONS_POLLING;
}

static void connections_show_rates_and_what_is_stale_or_unknown(void **state)
{
    (void)state;
    add_connection("orders-api", "10.0.4.17", 18200, NS_PER_S);
    add_connection("billing-worker-7d9f8c6b5-x2x4k", "2001:db8::17", 210, NS_PER_S);
    add_connection("", "10.200.114.201", 3, 10 * NS_PER_S);
    add_connection("just-connected", "10.0.4.18", -1, 0);
    text_copy(table.problem, sizeof(table.problem), "Incomplete: no reply from rg2");
    shoot("connections", "N");
    shoot("connections-detail", "Nj\r");
}

static void the_selection_follows_its_connection_and_stays_visible(void **state)
{
    (void)state;
    for (int i = 0; i < 100; i++) {
        add_connection(i == 99 ? "the-last" : "client", "10.0.0.1", 1, 0);
    }
    assert_null(strstr(draw_and_close(open_ui(80, 24, "N")), "the-last"));
    assert_non_null(strstr(draw_and_close(open_ui(80, 24, "NG")), "the-last"));
    struct ui *ui = open_ui(80, 24, "NG\r");
    table.rows[0] = table.rows[--table.count];
    assert_non_null(strstr(draw_and_close(ui), "the-last"));
}

static void without_connections_the_page_says_why(void **state)
{
    static const char *const reasons[] = {[CONNECTIONS_NO_SYSTEM_ACCOUNT] = "system account",
                                          [CONNECTIONS_POLLING] = "report no client connections",
                                          [CONNECTIONS_DENIED] = "$SYS.REQ.SERVER.PING.CONNZ",
                                          [CONNECTIONS_OFFLINE] = "not connected to any server"};
    (void)state;
    for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++) {
        table.state = (enum connections_state)i;
        assert_non_null(strstr(draw_and_close(open_ui(80, 24, "Nj\r")), reasons[i]));
    }
    struct ui *ui = open_ui(80, 24, "N");
    assert_true(ui_shows_connections(ui));
    assert_string_equal(ui_saved_gap(ui), "the page of connections");
    ui_set_connections(ui, NULL);
    assert_non_null(strstr(draw_and_close(ui), "Connections are not recorded"));
    ui = open_ui(80, 24, "NN");
    assert_false(ui_shows_connections(ui));
    ui_destroy(ui);
}

/* ---- links ---- */

static void links_show_the_transfer_with_its_notes_at_every_size(void **state)
{
    (void)state;
    assert_null(strstr(draw_and_close(open_ui(120, 36, "l")), "TRANSFER"));
    world_put(&world, (struct event){.type = EVT_COST, .u.cost = {20000, "USD"}});
    world_run(&world, 5);
    shoot("links-transfer", "l");
    assert_non_null(strstr(shown.text, "Includes farshore's own polling"));
    assert_non_null(strstr(draw_and_close(open_ui(80, 24, "l\r")), "USD a month"));
    assert_non_null(strstr(draw_and_close(open_ui(80, 16, "l")), " total "));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(groups_have_the_state_that_their_leader_reports),
        TEST(an_old_report_is_unknown),
        TEST(the_groups_of_a_dead_region_have_no_quorum),
        TEST(connections_show_rates_and_what_is_stale_or_unknown),
        TEST(the_selection_follows_its_connection_and_stays_visible),
        TEST(without_connections_the_page_says_why),
        TEST(links_show_the_transfer_with_its_notes_at_every_size),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
