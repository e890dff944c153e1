/*
 * test_streams.c - the table of streams, the charts, and the pages of streams and consumers.
 *
 * FS_GOLDEN_UPDATE=1 writes the files tests/golden/ui/streams-* anew.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "support/ui/frame.h"
#include "support/ui/golden.h"
#include "support/ui/world.h"
#include "ui/screen/ui_impl.h"
#include "ui/streams/listing.h"
#include "ui/streams/spark.h"

static struct world world;
static struct world_mirror *orders, *invoices;
static char shown[64 * 1024];

static struct ui *open_ui(int cols, int rows, bool is_ascii, const char *keys)
{
    struct ui *ui = NULL;

    assert_int_equal(ui_create(&(struct ui_options){.is_ascii = is_ascii}, &ui, NULL), ST_OK);
    ui_resize(ui, cols, rows);
    (void)ui_draw(ui, world.model);
    ui_input_bytes(ui, world.model, keys, strlen(keys));
    (void)ui_draw(ui, world.model);
    frame_check(&ui->grid);
    return ui;
}

/* The screen's text, with each run of blanks as one. Closes the ui. */
static const char *text_of(struct ui *ui)
{
    struct strbuf text;
    size_t used = 0;

    strbuf_init(&text, alloc_heap());
    ui_dump(ui, &text);
    for (const char *at = text.text; *at != '\0' && used + 1 < sizeof(shown); at++) {
        if (at[0] != ' ' || at[1] != ' ') {
            shown[used++] = *at;
        }
    }
    shown[used] = '\0';
    strbuf_destroy(&text);
    ui_destroy(ui);
    return shown;
}

static const char *show(int cols, int rows, const char *keys)
{
    return text_of(open_ui(cols, rows, false, keys));
}

/* The parts are on the screen that was shown last, in this order. */
static void expect_parts(const char *const *parts)
{
    for (const char *at = shown; *parts != NULL; parts++) {
        at = strstr(at, *parts);
        if (at == NULL) {
            (void)fputs(shown, stderr);
            fail_msg("missing, or out of order: \"%s\"", *parts);
            return;
        }
    }
}
#define EXPECT(...) expect_parts((const char *const[]){__VA_ARGS__, NULL})

static void shoot(const char *name, const char *keys)
{
    static const int sizes[][2] = {{200, 50}, {120, 36}, {80, 24}};

    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        struct ui *ui = open_ui(sizes[i][0], sizes[i][1], true, keys);
        struct strbuf text;
        char file[128];
        strbuf_init(&text, alloc_heap());
        ui_dump(ui, &text);
        (void)snprintf(file, sizeof(file), "streams-%s-%dx%d-ascii", name, sizes[i][0],
                       sizes[i][1]);
        golden_compare(file, &text);
        strbuf_destroy(&text);
        ui_destroy(ui);
    }
}

static void put_stream(const char *account, const char *name, const char *raft)
{
    world_put(&world, (struct event){.type = EVT_STREAM,
                                     .u.stream = {.server = "rg1-n1",
                                                  .cluster = "rg1",
                                                  .account = account,
                                                  .stream = name,
                                                  .leader = "rg1-n1",
                                                  .is_leader = true,
                                                  .msgs = 1204,
                                                  .bytes = 3 << 20,
                                                  .consumers = 2,
                                                  .first_seq = 1,
                                                  .last_seq = 1204,
                                                  .created_ns = 1,
                                                  .raft = raft}});
}

/* redelivered -1: as 0.1.0 recorded it. */
static void put_consumer(const char *name, int64_t pending, int64_t unacked, int64_t redelivered)
{
    world_put(
        &world,
        (struct event){.type = EVT_CONSUMER,
                       .u.consumer = {.server = "rg1-n1",
                                      .cluster = "rg1",
                                      .account = "APP",
                                      .stream = "ORDERS",
                                      .consumer = name,
                                      .is_leader = true,
                                      .ack_seq = 4000,
                                      .delivered_seq = 4000 + (uint64_t)unacked,
                                      .pending = pending,
                                      .unacked = unacked,
                                      .redelivered = redelivered < 0 ? 0 : redelivered,
                                      .has_redelivered = redelivered >= 0,
                                      .raw = "{\"durable_name\":\"x\",\"max_ack_pending\":100}"}});
}

static void run(int seconds)
{
    for (int s = 0; s < seconds; s++) {
        world_run(&world, 1);
        for (int i = 0; i < WORLD_SERVERS; i++) {
            world_put(&world,
                      (struct event){.type = EVT_STREAMS,
                                     .u.streams = {.server = world_server_name(&world, 1, i),
                                                   .cluster = "rg2",
                                                   .is_complete = true,
                                                   .has_config = true}});
        }
        if (world.is_up[0]) {
            put_stream("BILLING", "AUDIT", "leader:rg1-n1 current:rg1-n2 current:rg1-n3");
            put_stream("BILLING", "OBJ_FILES", "leader:rg1-n1 current:rg1-n2 offline:rg1-n3");
            put_consumer("archiver", 0, 0, -1);
            put_consumer("billing", 5200, 100, 0);
            put_consumer("mailer", 12, 7, 3);
            put_consumer("search", 9000, 1, 0);
        }
    }
}

static int set_up(void **state)
{
    (void)state;
    world_init(&world, 3);
    world.mirrors = 0;
    orders = world_add_mirror(&world, "ORDERS", "ORDERS_MIRROR");
    orders->rate = 100;
    orders->behind = 3;
    invoices = world_add_mirror(&world, "INVOICES", "INVOICES_MIRROR");
    invoices->rate = 20;
    world_add_mirror(&world, "KV_CONFIG", "CONFIG_MIRROR")->rate = 0;
    world_start(&world);
    run(70);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    world_destroy(&world);
    return 0;
}

static void fall_behind(void)
{
    for (int i = 1; i <= 30; i++) {
        orders->rate = 300;
        orders->behind = 60 * i;
        run(1);
    }
}

/* ---- the table ---- */

static void table_names_origins_stores_and_losses_worst_first(void **state)
{
    (void)state;
    fall_behind();
    show(120, 36, "");
    EXPECT("STREAMS 5, worst first", "ACCOUNT STREAM WRITES IN/s READERS MIRROR LAG", "0-2k",
           "MIRROR NAME AT RISK", "BILLING AUDIT", "NO MIRROR", " all 1,204 messages",
           "BILLING OBJ FILES", "NO MIRROR", "APP ORDERS ok 300", "5200 behind BEHIND 1,800",
           " 1,800-2,", "APP KV CONFIG ok 0 LEFT OUT", "CONFIG_MIRROR left out: bucket",
           "APP INVOICES ok 20 CAUGHT UP");
    assert_null(strstr(shown, "INVOICES_MIRROR"));
    show(120, 36, "/kv_\r");
    EXPECT("STREAMS 1 of 5", "\n STREAM WRITES", "KV CONFIG");
    show(120, 36, "/state:no-mirror !audit\r");
    EXPECT("STREAMS 1 of 5", "OBJ FILES", "NO MIRROR");
    shoot("behind", "");
    shoot("behind-detail", "jj\r");
}

static void bars_of_the_selected_row_are_drawn_like_the_others(void **state)
{
    int bars[2] = {0, 0};

    (void)state;
    fall_behind();
    for (int is_selected = 0; is_selected < 2; is_selected++) {
        struct ui *ui = open_ui(120, 36, false, is_selected ? "jj" : "");
        for (int x = 0; x < 120; x++) {
            int y = ui->layout.panels[PANEL_MIRRORS].y + 4;
            const struct cell *cell = grid_cell(&ui->grid, x, y);
            bool is_bar = strncmp(cell->text, "\xe2\x96", 2) == 0; /* U+2580 to U+25BF */
            bars[is_selected] += is_bar && cell->role == ROLE_WARN && cell->marks == 0 ? 1 : 0;
        }
        ui_destroy(ui);
    }
    assert_true(bars[0] >= 6);
    assert_int_equal(bars[1], bars[0]);
}

static void a_caught_up_stream_is_flat_and_has_no_warning_colour(void **state)
{
    (void)state;
    struct ui *ui = open_ui(120, 36, false, "/ORDERS\r");
    const struct rect *table = &ui->layout.panels[PANEL_MIRRORS];
    int mirror_x = 0; /* the row's readers are behind */

    while (strcmp(grid_cell(&ui->grid, mirror_x, table->y + 2)->text, "C") != 0) {
        mirror_x++;
    }
    for (int x = mirror_x; x < table->cols; x++) {
        enum theme_role role = grid_cell(&ui->grid, x, table->y + 2)->role;
        assert_true(role != ROLE_WARN && role != ROLE_CRIT && role != ROLE_UNKNOWN);
    }
    text_of(ui);
    EXPECT("LAG 1m (0-200)", "CAUGHT UP 3", " ▂▂▂▂▂▂▂▂▂▂▂▂▂▂▂▂▂▂▂▂");
}

static void zero_lag_and_no_data_look_different_also_in_ascii(void **state)
{
    (void)state;
    show(120, 36, "/INVOICES\rc");
    EXPECT("LAG 10m (0-100)", "CAUGHT UP 0", " ·····", "▁▁ ");
    text_of(open_ui(120, 36, true, "/INVOICES\rc"));
    EXPECT("CAUGHT UP 0", " .....", "__ ");
}

static void the_minute_before_a_death_stays_on_the_screen(void **state)
{
    (void)state;
    fall_behind();
    world_kill(&world, 0);
    run(30);
    shoot("dead", "");
    run(300);
    show(120, 36, "/ORDERS\r");
    EXPECT("(~ last known)", "LAG 1m (0-2k)", "LAST KNOWN ~1,800", " ~▂▂▂", "█");
    show(200, 50, "");
    EXPECT("LAST 1m before the data ended at 03:01:4", "last ~1,800 peak 1,800", "peak 320",
           "03:00:4", "03:01:4");
    show(120, 36, "/ORDERS\rv");
    EXPECT("lag, last 1m ~", "writes/s, 1m ~", "The bars end at 03:01:4");
}

static void a_failed_over_stream_keeps_its_one_row(void **state)
{
    (void)state;
    world_split_brain(&world);
    show(120, 36, "");
    EXPECT("STREAMS 5,", "ORDERS", "SPLIT BRAIN", "failed over to ORDERS_MIRROR");
}

static void names_are_whole_before_any_optional_column_gets_room(void **state)
{
    static const char name[] = "customer-identity-verification-events-de-1";

    (void)state;
    put_stream("BILLING", name, NULL);
    put_stream("BILLING", "customer-identity-verification-events-fr-1", NULL);
    run(1);
    for (int cols = 98; cols < 170; cols += 3) {
        show(cols, 36, "");
        EXPECT(name, "NO MIRROR");
    }
    show(50, 36, "");
    EXPECT("de-1", "NO MIRROR", "fr-1", "NO MIRROR");
}

static void an_account_stays_if_only_it_tells_two_rows_apart(void **state)
{
    static const char name[] = "customer-identity-verification-events-de-1";

    (void)state;
    put_stream("BILLING", name, NULL);
    assert_null(strstr(show(80, 36, ""), "BILLING customer-"));
    put_stream("SHIPPING", name, NULL);
    show(80, 36, "");
    EXPECT("BILLING customer-", "SHIPPING customer-");
}

static void a_marked_row_is_not_folded_away(void **state)
{
    (void)state;
    for (int i = 0; i < 40; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "BARE%02d", i);
        put_stream("APP", name, NULL);
    }
    assert_null(strstr(show(120, 36, ""), "INVOICES ok"));
    show(120, 36, "/INVOICES\rx/\x15\rg");
    EXPECT("STREAMS 45, worst first 1 marked", "*APP INVOICES ok", " more, ");
}

static void scales_are_round_and_hold_their_peak(void **state)
{
    static const struct {
        int64_t peak;
        const char *top, *half;
    } rows[] = {{-1, "10", "5"},          {10, "10", "5"},      {11, "20", "10"},
                {501, "1k", "500"},       {2001, "5k", "2.5k"}, {1000001, "2M", "1M"},
                {INT64_MAX, "5P", "2.5P"}};
    char text[VALUE_TEXT_BYTES];

    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        spark_scale_text(text, spark_scale(rows[i].peak));
        assert_string_equal(text, rows[i].top);
        spark_scale_text(text, spark_scale(rows[i].peak) / 2);
        assert_string_equal(text, rows[i].half);
    }
}

/* ---- the charts ---- */

static void charts_are_of_all_streams_until_one_is_selected(void **state)
{
    (void)state;
    show(160, 45, "");
    EXPECT("LAST 1m all mirrored streams", "Highest mirror lag, messages now 3 peak 3",
           "Writes, messages per second now 120 peak 120", "200 ", "100 ", "60s ago", "30s", "now");
    show(160, 45, "G");
    EXPECT("LAST 1m INVOICES", "now 0 peak 0", "now 20 peak 20");
    show(160, 45, "c");
    EXPECT("LAST 10m", "10m ago", "8m", "2m", "now");
    show(160, 45, "cc");
    EXPECT("LAST 1h", "60m ago", "45m", "now");
    assert_non_null(strstr(show(120, 36, ""), "LAST 1m"));
    assert_null(strstr(show(120, 28, ""), "LAST 1m"));
    world_kill(&world, 0);
    run(30);
    assert_null(strstr(show(159, 45, ""), "LAST 1m"));
    assert_null(strstr(show(160, 44, ""), "LAST 1m"));
}

static void an_outage_is_no_data_and_the_catching_up_no_write_rate(void **state)
{
    struct trend_view traffic;

    (void)state;
    world_kill(&world, 0);
    run(20);
    orders->last_seq += 1000000;
    world.is_up[0] = true;
    run(12);
    view_trend(world.model, VIEW_NO_STREAM, TREND_MINUTE, &traffic);
    assert_int_equal(traffic.writes.steps[0], 120);
    assert_int_equal(traffic.writes.steps[TREND_STEPS - 10], -1);
    assert_int_equal(traffic.writes.steps[TREND_STEPS - 1], 120);
    assert_int_equal(spark_peak(&traffic.writes), 120);
    assert_int_equal(traffic.ended_at_ns, 0);
}

static void an_origin_with_two_mirrors_counts_once(void **state)
{
    struct trend_view traffic;

    (void)state;
    world_put(&world, (struct event){.type = EVT_MIRROR,
                                     .u.mirror = {.server = "rg2-n1",
                                                  .cluster = "rg2",
                                                  .account = "APP",
                                                  .stream = "SECOND",
                                                  .origin = "ORDERS"}});
    assert_int_equal(view_mirrors(world.model), 4);
    run(4);
    view_trend(world.model, VIEW_NO_STREAM, TREND_MINUTE, &traffic);
    assert_int_equal(spark_peak(&traffic.writes), 120);
}

/* ---- the pages ---- */

static void streams_page_lists_every_region_with_replicas_worst_first(void **state)
{
    (void)state;
    show(200, 50, "S");
    EXPECT("ALL STREAMS 8, worst first",
           ("rg1 BILLING OBJ_FILES stream DEGRADED rg1-n1 2/3 1,204 3.0 MiB 2 rg1-n3 offline, "
            "rg1-n2 current"),
           "rg1 APP ORDERS origin UNKNOWN rg1-n1 ?/3", "rg1 BILLING AUDIT stream OK rg1-n1 3/3",
           "rg2 APP ORDERS_MIRROR mirror OK rg2-n1");
    show(120, 36, "S");
    EXPECT("rg1-n3 offline", "AUDIT stream OK rg1-n1 3/3 1,204 3.0 MiB all current");
    show(120, 36, "SG\r");
    EXPECT("ORDERS_MIRROR in rg2, account APP", "mirror of ORDERS");
    shoot("page", "S");
    shoot("page-detail", "S\r");
}

static void streams_of_a_dead_region_have_no_leader_and_old_numbers(void **state)
{
    (void)state;
    world_kill(&world, 0);
    run(30);
    show(200, 50, "S");
    EXPECT("AUDIT stream NO QUORUM - 0/3 ~1,204 ~3.0 MiB ~2 all offline",
           "ORDERS origin NO RESPONSE - ?/3 ~", "ORDERS_MIRROR mirror OK");
    shoot("page-dead", "S");
}

static void consumers_page_shows_progress_worst_first(void **state)
{
    (void)state;
    show(120, 36, "C");
    EXPECT("CONSUMERS 4, worst first", "PENDING GROWTH RATE UNACKED REDELIVERED ACK FLOOR",
           "ORDERS billing rg1 ACK LIMIT 5,200 0/s 0/s 100 0 4,000", "search rg1 LAGGING 9,000",
           "mailer rg1 LAGGING 12 0/s 0/s 7 3 4,000", "archiver rg1 CAUGHT UP 0 0/s 0/s 0 - 4,000");
    show(120, 36, "Cjj\r");
    EXPECT("mailer on ORDERS, account APP", "redelivered 3", "last delivered 4,007");
    shoot("consumers", "C");
    shoot("consumers-detail", "C\r");
    world_kill(&world, 0);
    run(10);
    show(120, 36, "C");
    EXPECT("search rg1 LAST KNOWN ~9,000");
}

static void a_selected_consumer_stays_selected_when_rows_move(void **state)
{
    (void)state;
    struct ui *ui = open_ui(120, 36, false, "CG");

    put_consumer("archiver", 99000, 100, 0);
    ui_input_bytes(ui, world.model, "\r", 1);
    (void)ui_draw(ui, world.model);
    text_of(ui);
    EXPECT("archiver on ORDERS", "pending 99,000");
}

static void every_size_draws_whole_rows(void **state)
{
    static const char *const keys[] = {"", "S", "SG\r", "C", "CG\r", "\tz"};

    (void)state;
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        for (int size = 1; size < 60; size += 1 + size / 8) {
            ui_destroy(open_ui(size, 30, false, keys[i]));
            ui_destroy(open_ui(170, size, false, keys[i]));
        }
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

static size_t random_below(size_t limit)
{
    static uint64_t seed = 25;
    seed = seed * UINT64_C(6364136223846793005) + 1;
    return (size_t)(seed >> 33) % limit;
}

static void a_sorted_range_is_that_of_a_full_sort(void **state)
{
    static const char *const names[] = {"A", "B", "C"};
    static struct listing_entry all[300];
    static struct listing_entry part[300];
    (void)state;
    for (int round = 0; round < 500; round++) {
        size_t count = 1 + random_below(300);
        size_t last = random_below(count + 1);
        size_t first = random_below(last + 1);
        for (size_t i = 0; i < count; i++) {
            all[i] = (struct listing_entry){.index = i, .account = "APP", .within = "rg1"};
            all[i].rank = (int)random_below(3);
            all[i].name = names[random_below(3)];
            part[i] = all[i];
        }
        qsort(all, count, sizeof(*all), listing_compare);
        listing_sort_range(part, count, first, last);
        for (size_t i = first; i < last; i++) {
            assert_int_equal(part[i].index, all[i].index);
        }
    }
}

static void the_readers_of_a_stream_without_a_leader_are_not_ok(void **state)
{
    (void)state;
    show(120, 36, "/audit\r");
    EXPECT("AUDIT ok", " 2 ok ");
    put_stream("BILLING", "AUDIT", "leader:rg1-n1 offline:rg1-n2 offline:rg1-n3");
    for (int i = 0; i < WORLD_SERVERS; i++) {
        world_put(&world, (struct event){.type = EVT_STREAMS,
                                         .u.streams = {.server = world_server_name(&world, 0, i),
                                                       .cluster = "rg1",
                                                       .is_complete = true}});
    }
    show(120, 36, "/audit\r");
    EXPECT("AUDIT NO LEADER");
    assert_null(strstr(shown, " 2 ok "));
}

static void the_last_page_of_many_streams_is_in_order(void **state)
{
    (void)state;
    for (int i = 0; i < 700; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "Z%03d", i * 13 % 700);
        put_stream("zz", name, "leader:rg1-n1 offline:rg1-n2 offline:rg1-n3");
    }
    (void)show(200, 50, "S");
    EXPECT("Z000", "Z001", "Z002", "Z030");
    (void)show(200, 50, "S\x1b[F\x1b[5~");
    EXPECT("Z650", "Z651", "Z652", "Z653");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(table_names_origins_stores_and_losses_worst_first),
        TEST(bars_of_the_selected_row_are_drawn_like_the_others),
        TEST(a_caught_up_stream_is_flat_and_has_no_warning_colour),
        TEST(zero_lag_and_no_data_look_different_also_in_ascii),
        TEST(the_minute_before_a_death_stays_on_the_screen),
        TEST(a_failed_over_stream_keeps_its_one_row),
        TEST(names_are_whole_before_any_optional_column_gets_room),
        TEST(an_account_stays_if_only_it_tells_two_rows_apart),
        TEST(a_marked_row_is_not_folded_away),
        cmocka_unit_test(scales_are_round_and_hold_their_peak),
        TEST(charts_are_of_all_streams_until_one_is_selected),
        TEST(an_outage_is_no_data_and_the_catching_up_no_write_rate),
        TEST(an_origin_with_two_mirrors_counts_once),
        TEST(streams_page_lists_every_region_with_replicas_worst_first),
        TEST(streams_of_a_dead_region_have_no_leader_and_old_numbers),
        TEST(consumers_page_shows_progress_worst_first),
        TEST(a_selected_consumer_stays_selected_when_rows_move),
        TEST(every_size_draws_whole_rows),
        cmocka_unit_test(a_sorted_range_is_that_of_a_full_sort),
        TEST(the_readers_of_a_stream_without_a_leader_are_not_ok),
        TEST(the_last_page_of_many_streams_is_in_order),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
