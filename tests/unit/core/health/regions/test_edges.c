/*
 * test_edges.c - which origins edges copy, and which edges and copies are back after a move.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/views/view_readers.h"
#include "support/core/applications_world.h"

#define OWN 1 /* ORDERS_MIRROR reads ORDERS too */

static void assert_readers(bool is_known, uint32_t outside_copies)
{
    struct readers_view view = view_readers(world.model, "rg1", "APP", "ORDERS");
    assert_int_equal(view.outside_copies, outside_copies);
    assert_int_equal(view.is_known, is_known);
}

static void set_copies(unsigned region, int64_t count)
{
    copies[region] = (struct evt_edge_copies){.count = count, .settled = count};
}

/* "shop" is connected to rg1, with so many copies of ORDERS. */
static void attach_shop(int64_t count)
{
    edges[0] = (struct named_clients){.name = "shop", .counts = {1, 0}};
    set_copies(0, OWN + count);
    pass_with_clients(4);
}

static struct application_view find(const char *name)
{
    struct application_view view;
    for (size_t at = 0; view_application_next(world.model, &at, &view);) {
        if (strcmp(view.name, name) == 0) {
            return view;
        }
    }
    return (struct application_view){.state = APPLICATION_NOT_COMPARED};
}

static void the_own_mirror_is_no_outside_copy(void **state)
{
    (void)state;
    assert_readers(true, 0);
    attach_shop(0);
    assert_readers(true, 0);
    attach_shop(2);
    assert_readers(true, 2);
    assert_int_equal(view_readers(world.model, "rg1", "APP", "OTHER").outside_copies, 0);
}

static void nor_is_the_tail_mirror(void **state)
{
    (void)state;
    streams[EXTRA] = (struct replicas){.name = "FARSHORE_TAIL_ORDERS",
                                       .servers = RG1,
                                       .created_ns = world.at_ns,
                                       .sources = "ORDERS"};
    attach_shop(1);
    assert_readers(true, 0);
}

static void a_new_copy_counts_as_a_reader_but_not_for_the_baseline(void **state)
{
    (void)state;
    attach_shop(0);
    copies[0].count++;
    pass_with_clients(2);
    kill_rg1();
    restart_with_handover();
    assert_readers(true, 1);
    fail_over_to_rg2();
    pass_with_clients(2);
    assert_int_equal(applications().copies.before, 0);
}

static void a_copy_that_names_its_domain_counts_without_the_own_mirror(void **state)
{
    (void)state;
    attach_shop(0);
    copies[0] = (struct evt_edge_copies){.count = 1, .mirrors = "shop/ORDERS"};
    pass_with_clients(2);
    assert_readers(true, 1);
}

static void a_disconnected_edge_counts_for_a_quarter_of_an_hour(void **state)
{
    (void)state;
    attach_shop(1);
    edges[0].counts[0] = 0;
    copies[0].count = -1;
    pass_with_clients(14 * 60);
    assert_readers(true, 1);
    pass_with_clients(2 * 60);
    assert_readers(true, 0);
}

static void an_edge_whose_copies_were_not_listed_may_copy_anything(void **state)
{
    (void)state;
    edges[0] = (struct named_clients){.name = "shop", .counts = {1, 0}};
    pass_with_clients(10);
    assert_readers(false, 1);
    assert_int_equal(view_readers(world.model, "rg1", "OTHER", "ORDERS").outside_copies, 0);
    /* That would cost the origin its gap. */
    assert_int_equal(view_readers(world.model, "rg2", "APP", "ORDERS_MIRROR").outside_copies, 0);
}

static void an_edge_that_first_appears_in_the_standby_may_copy_anything(void **state)
{
    (void)state;
    attach_shop(0);
    kill_rg1();
    restart_with_handover();
    edges[0].counts[1] = 1;
    pass_with_clients(4);
    assert_readers(true, 0);
    edges[1] = (struct named_clients){.name = "late", .counts = {0, 1}};
    pass_with_clients(2);
    assert_readers(false, 2);
}

static void edges_and_copies_are_missing_until_all_are_back(void **state)
{
    char text[APPLICATIONS_TEXT_BYTES];
    (void)state;
    edges[1] = (struct named_clients){.name = "kiosk", .counts = {1, 0}};
    attach_shop(2);
    kill_rg1();
    restart_with_handover();
    fail_over_to_rg2();
    clients[0].counts[1] = 3;
    clients[1].counts[1] = 1;
    streams[RECLAIMED].has_pull_request = true;
    edges[0].counts[1] = 1;
    set_copies(1, OWN + 1);
    pass_with_clients(4);
    assert_int_equal(view_applications_text(world.model, 3, text), SEV_WARN);
    assert_string_equal(
        text, "1 of 1 consumer and 2 of 2 clients back in rg2; 1 of 2 edges back; edge copies "
              "resumed for 0 of 1 stream; missing: ORDERS/edge copies, kiosk");
    assert_int_equal(find("shop").kind, APPLICATION_EDGE);
    assert_int_equal(find("edge copies").now, 1);
    edges[1].counts[1] = 1;
    set_copies(1, OWN + 2);
    pass_with_clients(2);
    assert_true(applications().is_working);
}

static void without_any_edge_the_copies_are_missing_and_not_unknown(void **state)
{
    (void)state;
    attach_shop(1);
    kill_rg1();
    fail_over_to_rg2();
    pass_with_clients(62);
    assert_int_equal(find("edge copies").state, APPLICATION_MISSING);
}

static void an_edge_that_works_through_the_gateways_has_stayed(void **state)
{
    (void)state;
    attach_shop(0);
    post_move("switchover", 10, "rg1", "rg2", ACT_RUNNING);
    pass_with_clients(2);
    post_move("switchover", 10, "rg1", "rg2", ACT_DONE);
    pass_with_clients(2);
    assert_int_equal(find("shop").state, APPLICATION_STAYED);
}

static void many_edges_are_one_row(void **state)
{
    (void)state;
    attach_shop(0);
    edges[1] = (struct named_clients){.name = "", .counts = {4999, 0}};
    copies[0].count = -1;
    pass_with_clients(20);
    assert_readers(false, 5000);
    kill_rg1();
    fail_over_to_rg2();
    edges[1].counts[1] = 4990;
    pass_with_clients(2);
    char detail[APPLICATION_DETAIL_BYTES];
    struct application_view view = find("all edges");
    application_print_detail(detail, &view);
    assert_int_equal(view.state, APPLICATION_MISSING);
    assert_string_equal(detail, "4,990 of 5,000 connected");
    assert_int_equal(applications().edges.before, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, applications_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_own_mirror_is_no_outside_copy),
        TEST(nor_is_the_tail_mirror),
        TEST(a_new_copy_counts_as_a_reader_but_not_for_the_baseline),
        TEST(a_copy_that_names_its_domain_counts_without_the_own_mirror),
        TEST(a_disconnected_edge_counts_for_a_quarter_of_an_hour),
        TEST(an_edge_whose_copies_were_not_listed_may_copy_anything),
        TEST(an_edge_that_first_appears_in_the_standby_may_copy_anything),
        TEST(edges_and_copies_are_missing_until_all_are_back),
        TEST(without_any_edge_the_copies_are_missing_and_not_unknown),
        TEST(an_edge_that_works_through_the_gateways_has_stayed),
        TEST(many_edges_are_one_row),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
