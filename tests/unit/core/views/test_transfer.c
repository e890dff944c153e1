/*
 * test_transfer.c - counting what the gateways send, its projection, overhead and price.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/events/snapshot.h"
#include "farshore/core/views/view_transfer.h"
#include "support/core/world.h"

#define HOUR_S 3600
#define MB INT64_C(1000000)

static struct world world;

static void set_price(int64_t micros)
{
    world_post(&world, &(struct event){.type = EVT_COST, .u.cost = {micros, "USD"}});
}

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 6);
    set_price(-1);
    world_answer(&world, 0, "rg1");
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static void post(unsigned server, enum gateway_direction direction, int64_t age_s, int64_t msgs,
                 int64_t bytes)
{
    world_answer(&world, server, world_region_name(server));
    world_post(&world, &(struct event){.type = EVT_GATEWAY,
                                       .u.gateway = {.server = world_server_name(server),
                                                     .cluster = world_region_name(server),
                                                     .remote = server < 3 ? "rg2" : "rg1",
                                                     .direction = direction,
                                                     .msgs = msgs,
                                                     .bytes = bytes,
                                                     .uptime_ns = age_s * NS_PER_S}});
}

/* Without messages there is no overhead, so the figures are exact. */
static void report(unsigned server, int64_t age_s, int64_t bytes)
{
    post(server, GATEWAY_OUTBOUND, age_s, 0, bytes);
}

static void pass(int64_t seconds)
{
    for (int64_t i = 0; i < 4 * seconds; i++) {
        world_pass(&world, NS_PER_S / 4);
        world_tick(&world);
    }
}

static struct transfer_view first(void)
{
    struct transfer_view view;
    assert_true(view_transfers(world.model) > 0);
    view_transfer(world.model, 0, &view);
    return view;
}

static const struct transfer_texts *texts(void)
{
    static struct transfer_texts found;
    struct transfer_view view = first();
    transfer_texts(&view, &found);
    return &found;
}

static void one_report_projects_the_totals_of_all_connections_over_their_age(void **state)
{
    (void)state;
    report(0, HOUR_S, 700 * MB);
    report(1, HOUR_S, 200 * MB);
    report(2, HOUR_S, 100 * MB);
    post(3, GATEWAY_INBOUND, HOUR_S, 0, 1000 * MB); /* the other end of the same connections */
    assert_int_equal(view_transfers(world.model), 1);
    assert_int_equal(first().window_ns, HOUR_S * NS_PER_S);
    assert_int_equal(first().day_bytes, 24000 * MB);
    assert_int_equal(first().month_bytes, 720000 * MB);
    assert_int_equal(first().watched_bytes, 0);
    assert_string_equal(texts()->day, "24.0 GB");
    assert_string_equal(texts()->cost, "-");
    set_price(20000);
    assert_int_equal(first().day_micros, 480000);
    assert_string_equal(texts()->cost, "14.40");
    set_price(0);
    assert_string_equal(texts()->cost, "0.00");
}

static void nothing_is_counted_in_a_recording_without_the_cost_event(void **state)
{
    (void)state;
    world_end(&world);
    world_begin(&world, 6);
    report(0, HOUR_S, MB);
    assert_int_equal(view_transfers(world.model), 0);
}

static void a_short_window_is_unknown_and_an_old_report_stale(void **state)
{
    (void)state;
    set_price(20000);
    report(0, 9, MB);
    assert_int_equal(first().trust, TRUST_UNKNOWN);
    assert_int_equal(first().month_micros, -1);
    assert_string_equal(texts()->month, "-");
    pass(1);
    report(0, 10, MB);
    assert_string_equal(texts()->day, "8.64 GB");
    pass(5);
    assert_string_equal(texts()->day, "~8.64 GB");
}

static void a_new_connection_counts_from_zero_even_if_it_has_sent_more(void **state)
{
    (void)state;
    report(0, 100, 500);
    pass(1);
    report(0, 101, 600);
    pass(20);
    report(0, 15, 50);
    assert_int_equal(first().payload_bytes, 650);
    pass(20);
    report(0, 10, 9000);
    assert_int_equal(first().payload_bytes, 9650);
    assert_int_equal(first().window_ns, 141 * NS_PER_S);
}

static void repeated_late_and_delayed_replies_count_once(void **state)
{
    (void)state;
    report(0, 100, 500);
    pass(2);
    report(0, 102, 700);
    report(0, 102, 700);
    report(0, 101, 600);
    assert_int_equal(first().payload_bytes, 700);
    pass(9);
    report(0, 103, 800);
    assert_int_equal(first().payload_bytes, 800);
    assert_int_equal(first().watched_bytes, 300);
}

static void a_counter_that_falls_on_an_old_connection_only_moves_the_base(void **state)
{
    (void)state;
    report(0, 100, 500);
    pass(1);
    report(0, 101, 400);
    pass(1);
    report(0, 102, 450);
    assert_int_equal(first().payload_bytes, 550);
}

/* A replay may begin at any snapshot. */
static void the_count_continues_from_a_snapshot(void **state)
{
    struct model *copy = model_create(alloc_heap(), NULL);
    struct strbuf lines;
    struct err err = {0};
    (void)state;
    set_price(20000);
    report(0, HOUR_S - 2, 800 * MB);
    pass(1);
    report(0, HOUR_S - 1, 900 * MB);
    strbuf_init(&lines, alloc_heap());
    snapshot_write(world.model, &lines);
    for (const char *at = lines.text; *at != '\0'; at += strcspn(at, "\n") + 1) {
        assert_int_equal(snapshot_read_line(copy, at, strcspn(at, "\n"), &err), ST_OK);
    }
    strbuf_destroy(&lines);
    assert_int_equal(snapshot_read_end(copy, &err), ST_OK);
    model_destroy(world.model);
    world.model = copy;
    pass(1);
    report(0, HOUR_S, 1000 * MB);
    assert_int_equal(first().day_bytes, 24000 * MB);
    assert_int_equal(first().watched_bytes, 200 * MB);
    assert_string_equal(texts()->cost, "14.40");
}

static void connections_of_different_ages_give_a_lower_bound_for_a_minute(void **state)
{
    (void)state;
    report(0, 24 * HOUR_S, 1000 * MB);
    report(1, HOUR_S, 1000 * MB);
    assert_string_equal(texts()->day, ">=2.00 GB");
    pass(60);
    report(0, 24 * HOUR_S + 60, 1000 * MB);
    report(1, HOUR_S + 60, 1010 * MB);
    assert_int_equal(first().window_ns, 60 * NS_PER_S);
    assert_string_equal(texts()->day, "14.4 GB");
}

static void a_server_that_is_missing_or_reports_late_gives_a_lower_bound(void **state)
{
    (void)state;
    report(0, HOUR_S, MB);
    assert_false(first().is_lower_bound);
    world_answer(&world, 1, "rg1");
    assert_true(first().is_lower_bound);
    pass(30);
    report(1, HOUR_S + 30, 500 * MB);
    assert_int_equal(first().payload_bytes, MB);
    assert_true(first().is_lower_bound);
}

static void the_total_is_a_lower_bound_until_every_direction_is_known(void **state)
{
    struct transfer_view total;
    (void)state;
    report(3, 5, MB);
    report(0, HOUR_S, 100 * MB);
    assert_string_equal(first().from, "rg1");
    view_transfer_total(world.model, &total);
    assert_int_equal(total.day_bytes, 2400 * MB);
    assert_true(total.is_lower_bound);
    pass(5);
    report(3, 10, MB);
    view_transfer_total(world.model, &total);
    assert_int_equal(total.day_bytes, (2400 + 8640) * MB);
    assert_int_equal(total.window_ns, 10 * NS_PER_S);
    assert_int_equal(total.trust, TRUST_STALE);
    assert_false(total.is_lower_bound);
}

static void add_mirrored_origin(int64_t age_s, uint64_t last_seq)
{
    struct event origin = world_stream("APP", "ORDERS", 0, last_seq);
    struct event config = {.type = EVT_STREAM_CONFIG,
                           .u.stream_config = {.server = world_server_name(0),
                                               .account = "APP",
                                               .stream = "ORDERS",
                                               .raw = "{\"subjects\":[\"orders.eu.created\"]}"}};
    struct event copy = world_stream("APP", "ORDERS_MIRROR", 3, last_seq);
    struct event mirror = world_mirror("APP", "ORDERS_MIRROR", "ORDERS", NS_PER_MS);
    origin.u.stream.created_ns = world.at_ns - age_s * NS_PER_S;
    world_answer(&world, 3, "rg2");
    world_post(&world, &copy);
    world_post(&world, &mirror);
    world_post(&world, &origin);
    world_post(&world, &config);
}

/* The lines were captured between real servers. */
static void a_delivery_to_a_mirror_costs_the_line_that_the_servers_send(void **state)
{
    static const char newer[] =
        "RMSG APP $JS.M.CguF3m2H $JS.ACK.ORDERS.JS_MIRROR_55n8moAb-Aet9BNvr."
        "1.150.150.1798314730600959468.0@orders.eu.created 16\r\n\r\n";
    static const char older[] = "RMSG APP $JS.M.2AAjz3AF $JS.ACK.ORDERS.RGoQ2NGB."
                                "1.150.150.1798314737943840061.0@orders.eu.created 16\r\n\r\n";
    (void)state;
    add_mirrored_origin(50, 150);
    post(0, GATEWAY_OUTBOUND, 100, 150, 150 * 16);
    assert_int_equal(first().overhead_bytes, 150 * strlen(newer));
    assert_string_equal(texts()->accuracy, "rough");
    world.version = "2.9.10";
    world_answer(&world, 0, "rg1");
    world_answer(&world, 3, "rg2");
    assert_int_equal(first().overhead_bytes, 150 * strlen(older));
}

static void messages_from_before_the_window_are_no_deliveries_and_tls_adds_records(void **state)
{
    (void)state;
    add_mirrored_origin(300, 150); /* 50 in the window, at 125 bytes; the others have 53 */
    post(0, GATEWAY_OUTBOUND, 100, 150, 150 * 1000);
    assert_int_equal(first().overhead_bytes, 50 * 125 + 100 * 53);
    assert_false(first().is_rough);
    world_post(&world, &(struct event){.type = EVT_GATEWAY_TLS,
                                       .u.gateway_tls = {"rg1-n1", "rg1", "rg2", "1.3"}});
    assert_int_equal(first().overhead_bytes, 50 * 125 + 100 * 53 + (9 + 100 + 25) * 22);
}

static void huge_numbers_saturate_and_notes_fit_80_columns(void **state)
{
    char notes[TRANSFER_NOTES][TRANSFER_NOTE_BYTES];
    (void)state;
    set_price(12345);
    post(0, GATEWAY_OUTBOUND, 100, INT64_MAX, INT64_MAX);
    post(1, GATEWAY_OUTBOUND, 10, INT64_MAX, INT64_MAX);
    assert_int_equal(first().month_bytes, INT64_MAX);
    assert_string_equal(texts()->month, ">=9223 PB");
    assert_int_equal(transfer_notes(world.model, notes), TRANSFER_NOTES);
    assert_non_null(strstr(notes[0], "Price: 0.012345 USD per GB."));
    for (size_t i = 0; i < TRANSFER_NOTES; i++) {
        assert_in_range(strlen(notes[i]), 1, 78);
    }
}

static void sizes_have_three_digits_in_powers_of_1000(void **state)
{
    static const struct {
        int64_t bytes;
        const char *text;
    } rows[] = {{0, "0.00 kB"},      {9994, "9.99 kB"},   {9995, "10.0 kB"},
                {999499, "999 kB"},  {999500, "1.00 MB"}, {1050 * MB, "1.05 GB"},
                {MB * MB, "1.00 TB"}};
    struct transfer_texts found;
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        transfer_texts(&(struct transfer_view){.trust = TRUST_OK, .day_bytes = rows[i].bytes},
                       &found);
        assert_string_equal(found.day, rows[i].text);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_report_projects_the_totals_of_all_connections_over_their_age),
        TEST(nothing_is_counted_in_a_recording_without_the_cost_event),
        TEST(a_short_window_is_unknown_and_an_old_report_stale),
        TEST(a_new_connection_counts_from_zero_even_if_it_has_sent_more),
        TEST(repeated_late_and_delayed_replies_count_once),
        TEST(a_counter_that_falls_on_an_old_connection_only_moves_the_base),
        TEST(the_count_continues_from_a_snapshot),
        TEST(connections_of_different_ages_give_a_lower_bound_for_a_minute),
        TEST(a_server_that_is_missing_or_reports_late_gives_a_lower_bound),
        TEST(the_total_is_a_lower_bound_until_every_direction_is_known),
        TEST(a_delivery_to_a_mirror_costs_the_line_that_the_servers_send),
        TEST(messages_from_before_the_window_are_no_deliveries_and_tls_adds_records),
        TEST(huge_numbers_saturate_and_notes_fit_80_columns),
        cmocka_unit_test(sizes_have_three_digits_in_powers_of_1000),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
