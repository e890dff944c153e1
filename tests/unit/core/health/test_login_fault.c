/*
 * test_login_fault.c - a connection that is up, with a login that no server answers.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/advice/advice.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/core/health/witness.h"
#include "support/core/world.h"

#define FAULT "its login is not of the system account"

static struct world world;

static void connect(const char *region, const char *reason)
{
    struct event event = {
        .type = EVT_CONN,
        .u.conn = {.region = region, .state = CONN_UP, .url = "nats://x", .reason = reason}};
    world_post(&world, &event);
}

/* Connections are up for a while, and nobody answers over those of regions with a fault. */
static void begin(const char *fault1, const char *fault2)
{
    world_begin(&world, 6);
    world.is_deaf[0] = fault1 != NULL;
    world.is_deaf[1] = fault2 != NULL;
    connect("rg1", fault1);
    connect("rg2", fault2);
    world_seconds(&world, 8);
}

static void no_answer_for_a_wrong_login_is_told_as_such(void **state)
{
    (void)state;
    struct region_view region;
    struct session_view session;
    struct next_view step;
    begin(FAULT, FAULT);
    view_region(world.model, 0, &region);
    assert_int_equal(region.verdict, VERDICT_UNKNOWN);
    assert_string_equal(region.conn_reason, FAULT);
    assert_non_null(strstr(region.reason, FAULT));
    view_session(world.model, &session);
    assert_int_equal(session.own_link, VERDICT_UNKNOWN); /* not our link's fault */
    view_next(world.model, &step);
    assert_non_null(strstr(step.text, "login"));
    assert_non_null(strstr(step.text, "rg1"));
    assert_string_equal(step.region, "rg1");
    world_end(&world);
}

static void one_wrong_login_does_not_blind_the_others(void **state)
{
    (void)state;
    struct region_view region;
    struct session_view session;
    struct witness_view rows[WITNESSES_MOST];
    begin(FAULT, NULL);
    view_region(world.model, 0, &region);
    assert_int_not_equal(region.verdict, VERDICT_DOWN);
    assert_int_not_equal(region.verdict, VERDICT_SUSPECT);
    view_region(world.model, 1, &region);
    assert_int_equal(region.verdict, VERDICT_OK);
    view_session(world.model, &session);
    assert_int_not_equal(session.own_link, VERDICT_BLIND);
    assert_true(view_witnesses(world.model, 0, rows) > 0);
    assert_int_equal(rows[0].says, SAYS_NOTHING);
    assert_non_null(strstr(rows[0].detail, FAULT));
    world_end(&world);
}

/* The server closes the door: mending the password is the step, not waiting. */
static void a_refused_password_is_the_next_step(void **state)
{
    (void)state;
    struct next_view step;
    world_begin(&world, 7);
    world.is_deaf[0] = true;
    struct event event = {.type = EVT_CONN};
    event.u.conn = (struct evt_conn){
        .region = "rg1", .state = CONN_CONNECTING, .reason = "Authorization Violation"};
    world_post(&world, &event);
    world_seconds(&world, 12);
    view_next(world.model, &step);
    assert_int_equal(step.kind, NEXT_RECONNECT);
    assert_string_equal(step.text, "fix nats.view of rg1: Authorization Violation");
    event.u.conn.reason = "auth";
    world_post(&world, &event);
    view_next(world.model, &step);
    assert_int_not_equal(step.kind, NEXT_RECONNECT);
    world_end(&world);
}

static void expect_refusal(const char *reason, const char *advice)
{
    struct session_view session;
    struct next_view step;
    begin(NULL, NULL);
    world.is_deaf[0] = world.is_deaf[1] = true;
    world_conn(&world, "rg1", CONN_LOST);
    struct event event = {.type = EVT_CONN};
    event.u.conn = (struct evt_conn){.region = "rg2", .state = CONN_LOST, .reason = reason};
    world_post(&world, &event);
    world_seconds(&world, 12);
    view_session(world.model, &session);
    view_next(world.model, &step);
    assert_int_equal(session.own_link == VERDICT_BLIND,
                     login_refusal_of(reason) == LOGIN_NOT_REFUSED);
    if (strncmp(step.text, advice, strlen(advice)) != 0) {
        fail_msg("%s", step.text);
    }
    world_end(&world);
}

static void a_refusal_is_no_fault_of_the_connection(void **state)
{
    (void)state;
    expect_refusal("Authorization Violation after 2 s: " LOGIN_UNANSWERED_TEXT,
                   "restore the auth callout service or account resolver for rg2");
    expect_refusal("maximum account active connections exceeded",
                   "raise the account's connection limit for rg2");
    expect_refusal("Maximum Connections Exceeded", "raise the servers' max_connections for rg2");
    expect_refusal("No server available for connection", "fix this machine's network");
}

static void a_process_that_every_region_refuses_is_blind(void **state)
{
    (void)state;
    struct session_view session;
    struct next_view step;
    begin(NULL, NULL);
    for (size_t i = 0; i < view_regions(world.model); i++) {
        struct region_view region;
        struct event event = {.type = EVT_CONN};
        view_region(world.model, i, &region);
        world.is_deaf[i] = true;
        event.u.conn = (struct evt_conn){
            .region = region.name, .state = CONN_LOST, .reason = "Authorization Violation"};
        world_post(&world, &event);
    }
    world_seconds(&world, 12);
    view_session(world.model, &session);
    assert_int_equal(session.own_link, VERDICT_BLIND);
    view_next(world.model, &step);
    assert_non_null(strstr(step.text, "fix nats.view"));
    world_end(&world);
}

static void a_first_answer_takes_the_fault_back(void **state)
{
    (void)state;
    struct region_view region;
    begin(FAULT, NULL);
    world.is_deaf[0] = false;
    connect("rg1", NULL);
    world_seconds(&world, 15);
    view_region(world.model, 0, &region);
    assert_null(region.conn_reason);
    assert_int_equal(region.verdict, VERDICT_OK);
    world_end(&world);
}

/* Its gateways fail with the other region's, and its connection is that one's: neither is its death. */
static void a_url_that_leads_elsewhere_proves_no_death(void **state)
{
    (void)state;
    begin(NULL, NULL);
    connect("rg1", "its URL leads to cluster rg2, not to rg1");
    world_seconds(&world, 5);
    world.is_deaf[0] = world.is_cut[0][1] = world.is_cut[1][0] = true;
    for (unsigned i = 0; i < 40; i++) {
        world_second(&world);
        assert_int_not_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
    }
    world_end(&world);
}

/* nats.c connects again to whoever its name leads to by now. */
static void nor_is_it_a_sign_of_life(void **state)
{
    (void)state;
    begin(NULL, NULL);
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 80);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
    connect("rg1", NULL); /* whose server it is comes with its first answer */
    for (unsigned i = 0; i < 10; i++) {
        world_second(&world);
        assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
        connect("rg1", "its URL leads to cluster rg2, not to rg1");
    }
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_answer_for_a_wrong_login_is_told_as_such),
        cmocka_unit_test(one_wrong_login_does_not_blind_the_others),
        cmocka_unit_test(a_refused_password_is_the_next_step),
        cmocka_unit_test(a_refusal_is_no_fault_of_the_connection),
        cmocka_unit_test(a_url_that_leads_elsewhere_proves_no_death),
        cmocka_unit_test(nor_is_it_a_sign_of_life),
        cmocka_unit_test(a_process_that_every_region_refuses_is_blind),
        cmocka_unit_test(a_first_answer_takes_the_fault_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
