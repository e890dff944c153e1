/*
 * test_write_owner.c - whose stream answered a write probe, when accounts have streams of one name,
 * and what follows when that stream is deleted.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/health/witness.h"
#include "support/core/world.h"

static struct world world;
static uint64_t seq;

static int begin(void **state)
{
    (void)state;
    seq = 100;
    world_begin(&world, 7);
    world_seconds(&world, 3);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

/* ORDERS of an account on one server, its mirror on another, and what clients publish to. */
static void orders(const char *account, unsigned server, unsigned copy_server, const char *subjects)
{
    struct event origin = world_stream(account, "ORDERS", server, seq);
    struct event copy = world_stream(account, "COPY", copy_server, seq);
    struct event mirror = world_mirror(account, "COPY", "ORDERS", 100 * WORLD_MS);
    struct event config = {.type = EVT_STREAM_CONFIG};
    config.u.stream_config = (struct evt_stream_config){.server = world_server_name(server),
                                                        .cluster = world_region_name(server),
                                                        .account = account,
                                                        .stream = "ORDERS",
                                                        .subjects = subjects,
                                                        .retention = "limits"};
    world_post(&world, &origin);
    world_post(&world, &copy);
    world_post(&world, &mirror);
    world_post(&world, &config);
}

static void taken_in(const char *account_key)
{
    struct event event = {.type = EVT_WRITE};
    event.u.write = (struct evt_write){.via = "rg1",
                                       .subject = "orders.farshore-probe",
                                       .result = WRITE_TAKEN,
                                       .stream = "ORDERS",
                                       .rtt_ns = WORLD_MS,
                                       .account_key = account_key};
    world_post(&world, &event);
}

static void taken(void)
{
    taken_in(NULL);
}

/* Is the answer that came over rg1's connection a witness of rg1? */
static bool is_of_rg1(void)
{
    struct witness_view rows[WITNESSES_MOST];
    size_t count = view_witnesses(world.model, 0, rows);
    for (size_t i = 0; i < count; i++) {
        if (strcmp(rows[i].name, "writes rg1") == 0) {
            return true;
        }
    }
    return false;
}

static void another_accounts_stream_that_moves_takes_no_answer_along(void **state)
{
    (void)state;
    orders("APP", 0, 4, "orders.>");
    orders("BILL", 3, 1, "bills.>");
    taken();
    assert_true(is_of_rg1());
    world_second(&world);
    orders("BILL", 6, 1, "bills.>"); /* to rg3 */
    assert_true(is_of_rg1());
    world_second(&world);
    orders("APP", 4, 0, "orders.>"); /* this one did answer */
    assert_false(is_of_rg1());
}

static void the_account_with_the_probes_subject_is_meant(void **state)
{
    (void)state;
    orders("BILL", 3, 1, "bills.>");
    orders("APP", 0, 4, "orders.>");
    taken();
    assert_true(is_of_rg1());
}

static void an_answer_that_either_account_may_have_given_is_nobodys(void **state)
{
    (void)state;
    orders("BILL", 3, 1, "orders.>");
    orders("APP", 0, 4, "orders.>");
    taken();
    assert_false(is_of_rg1());
    world_second(&world);
    orders("BILL", 1, 4, "orders.>"); /* both in rg1: whichever it was, it is there */
    assert_true(is_of_rg1());
}

static void another_accounts_writes_let_no_loss_grow(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        world_second(&world);
        seq += 20;
        orders("APP", 0, 4, "orders.>");
        orders("BILL", 3, 1, "bills.>");
    }
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_seconds(&world, 5);
    taken();
    assert_true(world_mirror_view(&world, "APP", "COPY").loss.is_growing);
    assert_false(world_mirror_view(&world, "BILL", "COPY").loss.is_growing);
}

static void an_answer_belongs_to_the_account_that_was_probed(void **state)
{
    (void)state;
    orders("BILL", 3, 1, "orders.>");
    orders("APP", 0, 4, "orders.>");
    taken();
    taken_in("BILL"); /* the row from before the account was established goes on */
    assert_int_equal(view_writes(world.model), 1);
    assert_false(is_of_rg1());
    taken_in("APP");
    assert_int_equal(view_writes(world.model), 2);
    assert_true(is_of_rg1());
}

static void the_same_stream_name_and_region_let_only_the_probed_loss_grow(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        world_second(&world);
        seq += 20;
        orders("APP", 0, 4, "orders.>");
        orders("BILL", 1, 3, "orders.>");
    }
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_seconds(&world, 5);
    taken_in("APP");
    assert_true(world_mirror_view(&world, "APP", "COPY").loss.is_growing);
    assert_false(world_mirror_view(&world, "BILL", "COPY").loss.is_growing);
}

/* A second in which rg1 lists its streams, the mirror has lost contact, and the probe finds no stream. */
static void second_without_responders(bool is_listed, int64_t silence_ns)
{
    struct event probe = {.type = EVT_WRITE,
                          .u.write = {.via = "rg1",
                                      .subject = "orders.farshore-probe",
                                      .result = WRITE_NO_RESPONDERS,
                                      .rtt_ns = WORLD_MS}};
    struct event origin = world_stream("APP", "ORDERS", 0, seq);
    struct event copy = world_stream("APP", "COPY", 4, seq);
    struct event mirror = world_mirror("APP", "COPY", "ORDERS", silence_ns);
    world_post(&world, &probe);
    world_second(&world);
    world_post(&world, &copy);
    world_post(&world, &mirror);
    if (is_listed) {
        world_post(&world, &origin);
    }
    for (unsigned server = 0; server < 3; server++) {
        struct event list = {.type = EVT_STREAMS,
                             .u.streams = {.server = world_server_name(server),
                                           .cluster = "rg1",
                                           .is_complete = true}};
        world_post(&world, &list);
    }
}

static void lose_responders(bool is_listed)
{
    for (int i = 0; i < 4; i++) {
        world_second(&world);
        orders("APP", 0, 4, "orders.>");
        taken();
    }
    for (int64_t i = 2; i < 8; i++) {
        second_without_responders(is_listed, i * NS_PER_S);
    }
}

static void a_deleted_stream_gets_one_line_and_degrades_no_region(void **state)
{
    (void)state;
    lose_responders(false);
    assert_true(world_has_change(&world, "stream ORDERS is gone"));
    assert_false(world_has_change(&world, "DEGRADED"));
    assert_false(world_has_change(&world, "no responders"));
    assert_false(world_has_change(&world, "STALLED"));
    assert_false(world_has_change(&world, "LAST KNOWN"));
}

static void a_listed_stream_without_responders_degrades_its_region(void **state)
{
    (void)state;
    lose_responders(true);
    assert_true(world_has_change(&world, "rg1 OK -> DEGRADED"));
    assert_true(world_has_change(&world, "accepted -> no responders"));
    assert_true(world_has_change(&world, "CAUGHT UP -> STALLED"));
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        ONE(another_accounts_stream_that_moves_takes_no_answer_along),
        ONE(the_account_with_the_probes_subject_is_meant),
        ONE(an_answer_that_either_account_may_have_given_is_nobodys),
        ONE(another_accounts_writes_let_no_loss_grow),
        ONE(an_answer_belongs_to_the_account_that_was_probed),
        ONE(the_same_stream_name_and_region_let_only_the_probed_loss_grow),
        cmocka_unit_test_setup_teardown(a_deleted_stream_gets_one_line_and_degrades_no_region,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_listed_stream_without_responders_degrades_its_region,
                                        begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
