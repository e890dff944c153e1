/*
 * test_congestion.c - a gateway's backlog in seconds, and when its link counts as congested.
 *
 * The first server of rg1 sends as nats-server does: it writes its whole queue as one batch, and reports that as
 * pending until the last byte has left.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/core/problems/problem_list.h"
#include "support/core/world.h"

#define MB INT64_C(1000000)
#define SLICES 100 /* of a second */

static struct world world;
static int64_t batch_bytes, written_bytes;

static void queue(int64_t bytes)
{
    world.out_bytes += bytes;
    world.pending_bytes += bytes;
}

static void write_some(int64_t bytes)
{
    batch_bytes = batch_bytes > 0 ? batch_bytes : world.pending_bytes;
    written_bytes += bytes;
    if (written_bytes >= batch_bytes) {
        world.pending_bytes -= batch_bytes;
        batch_bytes = written_bytes = 0;
    }
}

static struct link_view link_out(void)
{
    return world_link(&world, "rg1", "rg2");
}

/* Returns the longest backlog that was shown meanwhile. */
static int64_t send_for(unsigned seconds, int64_t offered_per_s, int64_t bandwidth_per_s)
{
    int64_t longest_ns = 0;
    for (unsigned i = 0; i < seconds; i++) {
        for (int slice = 0; slice < SLICES; slice++) {
            write_some(bandwidth_per_s / SLICES);
            queue(offered_per_s / SLICES);
        }
        world_second(&world);
        int64_t backlog_ns = link_out().backlog_ns.number;
        longest_ns = backlog_ns > longest_ns ? backlog_ns : longest_ns;
    }
    return longest_ns;
}

static void a_link_that_keeps_up_shows_its_throughput_and_no_backlog(void **state)
{
    (void)state;
    assert_in_range(send_for(20, 5 * MB, 12 * MB), 0, 20 * NS_PER_MS);
    assert_in_range(link_out().bytes_per_s.number, 5 * MB - MB / 10, 5 * MB + MB / 10);
    assert_int_equal(link_out().is_congested, TRI_NO);
}

static void a_burst_on_an_idle_link_is_no_long_backlog(void **state)
{
    (void)state;
    (void)send_for(5, 1000, 12 * MB);
    queue(10 * MB);
    world_second(&world);
    assert_in_range(link_out().backlog_ns.number, 0, NS_PER_S);
}

static void a_paced_copy_is_not_congested(void **state)
{
    (void)state;
    queue(26 * MB);
    assert_in_range(send_for(300, 10 * MB, 10 * MB), 2 * NS_PER_S, 45 * NS_PER_S / 10);
    assert_in_range(link_out().bytes_per_s.number, 8 * MB, 14 * MB);
    assert_false(world_has_change(&world, "CONGESTED"));
}

static void a_long_backlog_is_congestion_and_changes_no_state(void **state)
{
    (void)state;
    queue(30 * MB);
    (void)send_for(20, 2 * MB, 2 * MB);
    for (int i = 0; i < 60; i++) {
        assert_in_range(send_for(1, 2 * MB, 2 * MB), 13 * NS_PER_S, 17 * NS_PER_S);
        assert_int_equal(link_out().is_congested, TRI_YES);
    }
    assert_in_range(link_out().bytes_per_s.number, 18 * MB / 10, 22 * MB / 10);
    assert_int_equal(link_out().state, LINK_UP);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_OK);
    assert_int_equal(world_region(&world, "rg2").verdict, VERDICT_OK);
    assert_int_equal(world_link(&world, "rg2", "rg1").is_congested, TRI_NO);
    assert_true(world_has_change(&world, "gateway rg1 -> rg2 is CONGESTED"));
    (void)send_for(10, 1000, 100 * MB);
    assert_int_equal(link_out().is_congested, TRI_NO);
    assert_true(world_has_change(&world, "gateway rg1 -> rg2 is no longer congested"));
}

/* Real servers count some bytes as sent that never count as pending. */
static void a_skew_between_the_counters_is_no_rate(void **state)
{
    (void)state;
    queue(40 * MB);
    (void)send_for(20, 5 * MB, 5 * MB);
    for (int i = 0; i < 60; i++) {
        world.out_bytes += 50000;
        assert_in_range(send_for(1, 5 * MB, 5 * MB), 6 * NS_PER_S, 11 * NS_PER_S);
    }
}

static void a_few_bytes_on_an_idle_link_are_no_backlog(void **state)
{
    (void)state;
    queue(300);
    world_second(&world);
    assert_int_equal(link_out().backlog_ns.number, 0);
}

static void a_connection_that_drains_nothing_is_congested_once_that_lasts(void **state)
{
    (void)state;
    (void)send_for(8, 1000, 0);
    assert_int_equal(link_out().is_congested, TRI_NO);
    (void)send_for(4, 1000, 0);
    assert_int_equal(link_out().is_congested, TRI_YES);
    assert_int_equal(link_out().backlog_ns.number, 11 * NS_PER_S);
}

static void the_backlog_of_a_new_connection_is_unknown_until_it_is_measured(void **state)
{
    (void)state;
    (void)send_for(5, 10 * MB, 20 * MB);
    world.out_bytes = world.pending_bytes = 30 * MB;
    world_seconds(&world, 3);
    assert_int_equal(link_out().backlog_ns.trust, TRUST_UNKNOWN);
    assert_int_equal(link_out().bytes_per_s.trust, TRUST_UNKNOWN);
    assert_int_equal(link_out().is_congested, TRI_UNKNOWN);
    world_seconds(&world, 10);
    assert_int_equal(link_out().is_congested, TRI_YES);
}

static void the_receivers_count_gives_a_backlog_before_the_first_batch_ends(void **state)
{
    struct evt_gateway inbound = {.server = world_server_name(3),
                                  .cluster = "rg2",
                                  .remote = "rg1",
                                  .peer_id = "NA1",
                                  .direction = GATEWAY_INBOUND};
    (void)state;
    queue(30 * MB);
    for (int i = 0; i < 3; i++) {
        inbound.bytes += MB;
        world_post(&world, &(struct event){.type = EVT_GATEWAY, .u.gateway = inbound});
        (void)send_for(1, 0, MB);
    }
    assert_in_range(link_out().backlog_ns.number, 27 * NS_PER_S, 29 * NS_PER_S);
    assert_in_range(link_out().bytes_per_s.number, MB - MB / 10, MB + MB / 10);
}

static void a_link_that_is_down_is_not_congested(void **state)
{
    (void)state;
    (void)send_for(15, 1000, 0);
    world.is_cut[0][1] = true;
    world_second(&world);
    assert_int_equal(link_out().state, LINK_DOWN);
    assert_int_equal(link_out().is_congested, TRI_UNKNOWN);
}

static void a_link_that_stays_down_is_a_problem_of_its_region(void **state)
{
    static struct problem_list list;
    (void)state;
    world.is_cut[0][1] = true;
    world_seconds(&world, 15);
    view_problems(world.model, &list);
    assert_true(list.shown > 0);
    assert_ptr_equal(list.at[0].kind, &problem_region);
    assert_non_null(strstr(list.at[0].cause, "gateway"));
}

static void a_snapshot_keeps_the_congestion(void **state)
{
    struct strbuf lines;
    (void)state;
    (void)send_for(15, 1000, 0);
    strbuf_init(&lines, alloc_heap());
    snapshot_write(world.model, &lines);
    model_destroy(world.model);
    world.model = model_create(alloc_heap(), NULL);
    for (const char *at = lines.text; *at != '\0'; at += strcspn(at, "\n") + 1) {
        assert_int_equal(snapshot_read_line(world.model, at, strcspn(at, "\n"), NULL), ST_OK);
    }
    assert_int_equal(snapshot_read_end(world.model, NULL), ST_OK);
    strbuf_destroy(&lines);
    assert_int_equal(send_for(1, 1000, 0), 15 * NS_PER_S);
    assert_int_equal(link_out().is_congested, TRI_YES);
    assert_int_equal(link_out().shown_for_ns, 5 * NS_PER_S);
}

static int begin(void **state)
{
    (void)state;
    batch_bytes = written_bytes = 0;
    world_begin(&world, 6);
    world_seconds(&world, 15);
    return 0;
}

static void congestion_that_returns_is_one_problem(void **state)
{
    static struct problem_list list;
    (void)state;
    world_post(&world, &(struct event){
                           .type = EVT_SETTINGS,
                           .u.settings = {.interval_ns = NS_PER_S, .clear_ns = 120 * NS_PER_S}});
    (void)send_for(5, 1000, 12 * MB);
    (void)send_for(20, MB, 0);
    view_problems(world.model, &list);
    int64_t since_at_ns = problems_find(&list, &problem_link_congested)->since_at_ns;
    (void)send_for(15, 1000, 120 * MB);
    view_problems(world.model, &list);
    assert_null(problems_find(&list, &problem_link_congested));
    (void)send_for(20, MB, 0);
    view_problems(world.model, &list);
    assert_int_equal(problems_find(&list, &problem_link_congested)->since_at_ns, since_at_ns);
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_link_that_keeps_up_shows_its_throughput_and_no_backlog),
        TEST(a_burst_on_an_idle_link_is_no_long_backlog),
        TEST(a_paced_copy_is_not_congested),
        TEST(a_long_backlog_is_congestion_and_changes_no_state),
        TEST(a_skew_between_the_counters_is_no_rate),
        TEST(a_few_bytes_on_an_idle_link_are_no_backlog),
        TEST(a_connection_that_drains_nothing_is_congested_once_that_lasts),
        TEST(the_backlog_of_a_new_connection_is_unknown_until_it_is_measured),
        TEST(the_receivers_count_gives_a_backlog_before_the_first_batch_ends),
        TEST(a_link_that_is_down_is_not_congested),
        TEST(a_link_that_stays_down_is_a_problem_of_its_region),
        TEST(a_snapshot_keeps_the_congestion),
        TEST(congestion_that_returns_is_one_problem),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
