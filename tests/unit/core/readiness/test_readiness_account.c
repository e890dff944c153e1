/*
 * test_readiness_account.c - logins, limits and buckets in any number of accounts.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "support/core/ready_world.h"

static struct ready_login *standby_login(void)
{
    return &facts.logins[1];
}

static struct ready_login *add_login(enum ready_login_kind kind, uint32_t index, const char *key)
{
    struct ready_login *row = ready_add_login(&facts);
    *row = (struct ready_login){.region = "rg2",
                                .kind = kind,
                                .index = index,
                                .state = READY_LOGIN_WORKS,
                                .account = key,
                                .has_permissions = true};
    return row;
}

/* A second account, whose key is not its name, with a mirrored stream of a name that APP has too. */
static void add_sales(void)
{
    ready_name_account(&facts, "ASALES", "SALES");
    add_stream("AGENTESE", "rg1", "agentese.>", NULL)->account = "ASALES";
    add_stream("AGENTESE_MIRROR", "rg2", NULL, "AGENTESE")->account = "ASALES";
}

static const struct ready_item *item(const char *id, const char *name)
{
    const struct ready_check *check = judge(id);
    for (uint32_t i = 0; i < check->item_count; i++) {
        if (strcmp(check->items[i].name, name) == 0) {
            return &check->items[i];
        }
    }
    fail_msg("%s has no item %s", id, name);
    abort();
}

static void a_users_key_is_shortened(void **state)
{
    (void)state;
    ready_world_begin(7);
    standby_login()->account = "OTHER";
    standby_login()->user = "UDXU4RCSJNZOIQHZNWXHXORDPRTGNJAHAHFRGZNEEJCPQTT2M7NLCNF4";
    expect_text("logins", READY_STOP, "works as UDXU4R...CNF4 in account OTHER");
    ready_world_end();
}

static void a_login_of_another_account_stops_and_names_it(void **state)
{
    (void)state;
    ready_world_begin(7);
    expect("logins", READY_GO);
    standby_login()->account = "OTHER";
    expect_text("logins", READY_STOP,
                "rg2/operator.app works as ana in account OTHER, which has no mirror");
    expect_text("logins", READY_STOP, "for each of these accounts: APP in rg2");
    expect("buckets", READY_GO);     /* setup would create them in the wrong account */
    standby_login()->region = "rg1"; /* another region's does not stop */
    expect_text("logins", READY_WARN, "in account OTHER");
    ready_world_end();
}

static void every_account_with_mirrors_needs_a_login(void **state)
{
    (void)state;
    ready_world_begin(7);
    add_sales();
    expect_text("logins", READY_STOP, "rg2/account/SALES has no operator.app login");
    assert_string_equal(item("logins", "rg2/account/SALES")->account_key, "ASALES");
    assert_int_equal(item("logins", "rg2/operator.app")->result, READY_GO);
    struct ready_login *second = add_login(READY_LOGIN_APP, 1, "SALES"); /* a name is not a key */
    expect("logins", READY_STOP);
    second->account = "ASALES";
    expect("logins", READY_GO);
    assert_string_equal(item("logins", "rg2/operator.app[1]")->text, "works in account SALES");
    second->state = READY_LOGIN_UNABLE;
    expect("logins", READY_STOP);
    ready_world_end();
}

static void an_account_that_is_not_established_is_never_go(void **state)
{
    (void)state;
    ready_world_begin(7);
    standby_login()->account = NULL;
    expect_text("logins", READY_UNKNOWN, "its account is unknown");
    expect_text("logins", READY_UNKNOWN, "$SYS.REQ.USER.INFO");
    standby_login()->account = "APP";
    add_sales();
    add_login(READY_LOGIN_APP, 1, NULL);
    expect("logins", READY_UNKNOWN);
    assert_int_equal(item("logins", "rg2/account/SALES")->result, READY_UNKNOWN);
    ready_world_end();
}

static void accounts_of_the_same_name_are_shown_by_their_keys(void **state)
{
    (void)state;
    ready_world_begin(7);
    add_sales();
    ready_name_account(&facts, "ATWIN", "SALES");
    add_stream("TWINS", "rg2", "twins.>", NULL)->account = "ATWIN";
    add_login(READY_LOGIN_APP, 1, "ATWIN");
    expect_text("logins", READY_STOP, "rg2/account/ASALES has no operator.app login");
    ready_world_end();
}

static void limits_are_judged_for_each_account(void **state)
{
    (void)state;
    ready_world_begin(7);
    add_sales();
    expect("limits", READY_UNKNOWN);
    assert_int_equal(item("limits", "account/SALES")->result, READY_UNKNOWN);
    *ready_add_account(&facts) = (struct ready_account){"ASALES", "rg2", 95, 100, NULL};
    expect("limits", READY_STOP);
    assert_int_equal(item("limits", "account/APP")->result, READY_GO);
    assert_string_equal(item("limits", "account/SALES")->account_key, "ASALES");
    ready_world_end();
}

static void accepted_loss_takes_an_accounts_name_or_key(void **state)
{
    (void)state;
    static const char *const entries[] = {"SALES/AUDIT", "ASALES/AUDIT", "ASA*",
                                          "APP/AUDIT",   "SALES/AUDITS", "SALES/"};
    ready_world_begin(7);
    add_sales();
    add_stream("AUDIT", "rg1", "audit.>", NULL)->account = "ASALES";
    expect_text("coverage", READY_STOP, "`farshore setup --mirrors`");
    assert_string_equal(item("coverage", "SALES/AUDIT")->account, "SALES");
    for (size_t i = 0; i < sizeof(entries) / sizeof(entries[0]); i++) {
        accept_loss(entries[i]);
        expect("coverage", i < 3 ? READY_GO : READY_STOP);
    }
    ready_world_end();
}

static void a_region_without_urls_gets_advice_only(void **state)
{
    (void)state;
    ready_world_begin(7);
    world_conn(&world, "rg1", CONN_NONE);
    world_second(&world);
    expect("regions", READY_WARN);
    facts.regions[0].has_no_urls = true;
    expect_text("regions", READY_GO, "set nats.urls of rg1");
    expect("logins", READY_GO);
    facts.regions[1].has_no_urls = true; /* no connection would survive the primary */
    expect_text("logins", READY_STOP, "set nats.urls of rg2");
    ready_world_end();
}

static void without_a_mirror_that_is_known_nothing_is_said_of_the_account(void **state)
{
    (void)state;
    ready_world_begin(7);
    standby_login()->account = "OTHER";
    remove_stream("AGENTESE_MIRROR");
    expect("logins", READY_GO); /* `promotion` stops */
    facts.regions[1].servers = 0;
    expect_text("logins", READY_UNKNOWN, "did not report which accounts have mirrors");
    ready_world_end();
}

static void a_view_outside_the_system_account_says_so(void **state)
{
    (void)state;
    ready_world_begin(7);
    struct ready_login *row = ready_add_login(&facts);
    row->region = "rg2";
    row->kind = READY_LOGIN_VIEW;
    row->state = READY_LOGIN_UNABLE;
    row->account = "APP";
    row->why = "no server listens: not a user of the system account";
    expect_text("logins", READY_STOP, "account APP, but is not usable: no server listens");
    expect_text("logins", READY_STOP, "nats.view the view user of `farshore setup users`");
    assert_string_equal(judge("logins")->items[2].name, "rg2/view");
    ready_world_end();
}

/* ---- farshore's own buckets ---- */

static void another_accounts_lock_is_not_the_lock(void **state)
{
    (void)state;
    ready_world_begin(7);
    add_stream("KV_FARSHORE_LOCK", "rg2", "$KV.FARSHORE_LOCK.>", NULL)->account = "OTHER";
    expect("buckets", READY_GO);
    stream("KV_FARSHORE_LOCK")->account = "THIRD"; /* APP has none any more */
    expect_text("buckets", READY_STOP, "missing in account APP");
    expect_text("buckets", READY_STOP, "`farshore setup`");
    ready_world_end();
}

static void another_accounts_stream_of_such_a_name_needs_a_mirror(void **state)
{
    (void)state;
    ready_world_begin(7);
    add_stream("FARSHORE_JOURNAL", "rg1", "journal.>", NULL)->account = "OTHER";
    expect_text("coverage", READY_STOP, "1 without a mirror");
    ready_world_end();
}

static void without_mirrors_the_runs_login_says_whose_lock_counts(void **state)
{
    (void)state;
    ready_world_begin(7);
    remove_stream("AGENTESE_MIRROR");
    add_stream("MORE", "rg2", "y", NULL)->account = "OTHER";
    expect("buckets", READY_GO); /* operator.app of rg2 is of APP */
    standby_login()->state = READY_LOGIN_UNTESTED;
    standby_login()->account = NULL;
    expect_text("buckets", READY_UNKNOWN, "exists in account APP");
    ready_world_end();
}

static void a_second_lock_in_another_configured_account_is_a_warning(void **state)
{
    (void)state;
    ready_world_begin(7);
    add_sales();
    add_stream("KV_FARSHORE_LOCK", "rg2", "$KV.FARSHORE_LOCK.>", NULL)->account = "ASALES";
    assert_int_equal(judge("buckets")->result, READY_GO);
    add_login(READY_LOGIN_APP, 1, "ASALES");
    expect_text("buckets", READY_WARN, "exists in account SALES too");
    ready_world_end();
}

static void buckets_in_a_later_logins_account_ask_for_another_order(void **state)
{
    (void)state;
    ready_world_begin(7);
    add_sales();
    standby_login()->account = "ASALES";
    add_login(READY_LOGIN_APP, 1, "APP");
    expect_text("buckets", READY_STOP, "missing in account SALES");
    assert_string_equal(
        judge("buckets")->remedy.text,
        "list the login of account APP first under nats.operator.app and nats.observe");
    ready_world_end();
}

static void observe_must_begin_with_the_account_of_the_buckets(void **state)
{
    (void)state;
    ready_world_begin(7);
    struct ready_login *observe = add_login(READY_LOGIN_OBSERVE, 0, "APP");
    expect("buckets", READY_GO);
    observe->account = "OTHER";
    expect_text("buckets", READY_WARN, "list a login of account APP first under nats.observe");
    observe->account = NULL;
    observe->state = READY_LOGIN_REFUSED;
    expect("buckets", READY_GO);
    expect("logins", READY_GO); /* a run does not use it */
    ready_world_end();
}

static void a_printed_command_quotes_the_region(void **state)
{
    (void)state;
    ready_world_begin(7);
    facts.lock_region = "r&d";
    *ready_add_region(&facts) = (struct ready_region){.name = "r&d", .servers = 1, .listed = 1};
    expect_text("buckets", READY_WARN, "nats stream edit KV_FARSHORE_LOCK --cluster 'r&d'");
    ready_world_end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_users_key_is_shortened),
        cmocka_unit_test(a_login_of_another_account_stops_and_names_it),
        cmocka_unit_test(every_account_with_mirrors_needs_a_login),
        cmocka_unit_test(an_account_that_is_not_established_is_never_go),
        cmocka_unit_test(accounts_of_the_same_name_are_shown_by_their_keys),
        cmocka_unit_test(limits_are_judged_for_each_account),
        cmocka_unit_test(accepted_loss_takes_an_accounts_name_or_key),
        cmocka_unit_test(a_region_without_urls_gets_advice_only),
        cmocka_unit_test(without_a_mirror_that_is_known_nothing_is_said_of_the_account),
        cmocka_unit_test(a_view_outside_the_system_account_says_so),
        cmocka_unit_test(another_accounts_lock_is_not_the_lock),
        cmocka_unit_test(another_accounts_stream_of_such_a_name_needs_a_mirror),
        cmocka_unit_test(without_mirrors_the_runs_login_says_whose_lock_counts),
        cmocka_unit_test(a_second_lock_in_another_configured_account_is_a_warning),
        cmocka_unit_test(buckets_in_a_later_logins_account_ask_for_another_order),
        cmocka_unit_test(observe_must_begin_with_the_account_of_the_buckets),
        cmocka_unit_test(a_printed_command_quotes_the_region),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
