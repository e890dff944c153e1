/*
 * test_readiness_privileges.c - the check `privileges`.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "support/core/ready_world.h"

static struct ready_login *view, *sys;

static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    facts.login_count = 0;
    (void)ready_add_login(&facts);
    (void)ready_add_login(&facts);
    view = &facts.logins[0];
    sys = &facts.logins[1];
    *view = (struct ready_login){.region = "rg2",
                                 .kind = READY_LOGIN_VIEW,
                                 .account = "SYS",
                                 .user = "view",
                                 .publish = "{}",
                                 .system_account = "SYS",
                                 .has_system_watchers = TRI_NO};
    *sys = (struct ready_login){.region = "rg2", .kind = READY_LOGIN_SYS, .user = "sys"};
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

static void expect_unchecked(const char *part)
{
    expect_text("privileges", READY_GO, part);
    assert_true(judge("privileges")->is_unchecked);
}

static void a_view_login_is_unsafe_only_in_the_system_account(void **state)
{
    (void)state;
    expect_text("privileges", READY_WARN, "the view login is in the system account");
    view->account = "FARSHORE_VIEW";
    expect("privileges", READY_GO);
    assert_false(judge("privileges")->is_unchecked);
    view->account = NULL;
    expect_unchecked("did not report");
}

static void the_operator_s_own_login_is_not_checked(void **state)
{
    (void)state;
    view->user = "sys";
    expect_unchecked("an operator's rights");
    sys->user = NULL;
    expect_unchecked("an operator's rights");
    view->publish = "{\"allow\":[\"$SYS.REQ.SERVER.PING.*\"]}";
    expect_text("privileges", READY_WARN, "farshore setup users");
}

static void a_watcher_in_the_system_account_is_unsafe(void **state)
{
    (void)state;
    view->account = "FARSHORE_VIEW";
    view->has_system_watchers = TRI_YES;
    expect_text("privileges", READY_WARN, "the gate login is in the system account");
    view->has_system_watchers = TRI_UNKNOWN;
    expect_unchecked("CONNZ");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_view_login_is_unsafe_only_in_the_system_account),
        TEST(the_operator_s_own_login_is_not_checked),
        TEST(a_watcher_in_the_system_account_is_unsafe),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
