/*
 * test_readiness_expiry.c - logins that expire, or that the observer lacks.
 */
#include "support/cmocka_all.h"

#include "farshore/base/duration.h"
#include "support/core/ready_world.h"

static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

static struct validity days(int64_t age, int64_t left)
{
    int64_t now_s = model_at_ns(world.model) / NS_PER_S;
    return (struct validity){now_s - age * 86400, now_s + left * 86400};
}

static void the_notice_is_30_days_or_a_fifth_of_a_short_life(void **state)
{
    (void)state;
    struct validity *jwt = &facts.logins[1].validity.jwt;
    *jwt = days(334, 31);
    expect("expiry", READY_GO);
    *jwt = days(336, 29);
    expect_text("expiry", READY_WARN, "the user JWT expires in");
    expect("logins", READY_GO);
    *jwt = days(70, 20);
    expect("expiry", READY_GO);
    *jwt = days(73, 17);
    expect("expiry", READY_WARN);
    *jwt = (struct validity){INT64_MIN, INT64_MAX};
    expect("expiry", READY_GO);
}

static void an_expired_login_stops_a_failover_only_if_the_server_agrees(void **state)
{
    (void)state;
    facts.logins[1].validity.certificate = days(90, -1);
    expect("logins", READY_GO);
    facts.logins[1].state = READY_LOGIN_SILENT;
    expect_text("logins", READY_STOP, "its client certificate has expired");
}

static void the_observer_needs_a_login_in_each_account_with_mirrors(void **state)
{
    (void)state;
    struct ready_login *login = ready_add_login(&facts);
    *login = (struct ready_login){
        .region = "rg2", .kind = READY_LOGIN_OBSERVE, .state = READY_LOGIN_WORKS, .account = "APP"};
    expect("observer", READY_GO);
    login->account = "OTHER";
    expect_text("observer", READY_WARN, "has mirrors, but no observe login");
    login->account = NULL;
    login->state = READY_LOGIN_UNTESTED;
    expect("observer", READY_GO);
    login->state = READY_LOGIN_REFUSED;
    login->validity.jwt = days(90, -1);
    expect_text("observer", READY_WARN, "has expired");
}

static void a_long_pause_and_a_failing_webhook_are_warnings(void **state)
{
    struct event event = {.type = EVT_OBSERVER, .u.observer = {.host = "ops"}};
    (void)state;
    event.u.observer.check.paused_at_ns = world.at_ns - 59 * NS_PER_MINUTE;
    world_post(&world, &event);
    expect("observer", READY_GO);
    event.u.observer.check.paused_at_ns -= 2 * NS_PER_MINUTE;
    world_post(&world, &event);
    expect_text("observer", READY_WARN, "its check has been paused for");
    event.u.observer = (struct evt_observer){.host = "ops", .failing_webhook = "pager: HTTP 500"};
    world_post(&world, &event);
    expect_text("observer", READY_WARN, "cannot post to pager: HTTP 500");
}

static void an_observer_does_not_judge_the_machine_of_an_operator(void **state)
{
    (void)state;
    facts.custom =
        (struct ready_custom_steps){.configured = 1, .failing = 1, .fails_failover = true};
    expect("custom_steps", READY_STOP);
    facts.is_scheduled = true;
    assert_string_equal(ready_check_word(judge("custom_steps")), "NOT CHECKED");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_notice_is_30_days_or_a_fifth_of_a_short_life),
        TEST(an_expired_login_stops_a_failover_only_if_the_server_agrees),
        TEST(the_observer_needs_a_login_in_each_account_with_mirrors),
        TEST(a_long_pause_and_a_failing_webhook_are_warnings),
        TEST(an_observer_does_not_judge_the_machine_of_an_operator),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
