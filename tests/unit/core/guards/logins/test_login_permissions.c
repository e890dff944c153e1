/*
 * test_login_permissions.c - the check `logins` against the subjects that the steps declare.
 */
#include "support/cmocka_all.h"

#include "support/core/ready_world.h"

#define DENY(subject) "{\"deny\":[\"" subject "\"]}"
#define SYS_IN_PRIMARY 0
#define APP_IN_STANDBY 1

static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    *ready_add_consumer(&facts) = (struct ready_consumer){
        .account = "APP", .stream = "AGENTESE", .name = "worker", .deliver_policy = "all"};
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

static void expect_app(const char *publish, enum ready_result result, const char *part)
{
    facts.logins[APP_IN_STANDBY].publish = publish;
    expect_text("logins", result, part);
}

static void what_a_failover_needs_is_a_stop(void **state)
{
    (void)state;
    expect_app(DENY("$JS.API.CONSUMER.DURABLE.>"), READY_STOP,
               "$JS.API.CONSUMER.DURABLE.CREATE.AGENTESE_MIRROR.worker, which a failover needs");
    expect_app(DENY("$JS.API.STREAM.UPDATE.AGENTESE"), READY_STOP, "UPDATE.AGENTESE, which");
    expect_app(DENY("$JS.API.DIRECT.>"), READY_STOP, "farshore setup users");
}

static void a_streams_own_subjects_are_a_warning(void **state)
{
    (void)state;
    expect_app(DENY("agentese.>"), READY_WARN, "agentese.>");
}

static void the_recipe_and_keep_names_decide_what_a_failover_needs(void **state)
{
    (void)state;
    expect_app(DENY("$JS.API.STREAM.DELETE.AGENTESE"), READY_WARN, "other commands");
    facts.keeps_names = true;
    expect_app(DENY("$JS.API.STREAM.DELETE.AGENTESE"), READY_STOP, "a failover needs");
    facts.keeps_names = false;
    expect_app(DENY("$JS.SNAPSHOT.RESTORE.>"), READY_WARN, "other commands");
    post_version("rg2-n1", "rg2", "2.10.27");
    expect_app(DENY("$JS.SNAPSHOT.RESTORE.>"), READY_STOP, "RESTORE.AGENTESE_MIRROR.*");
}

static void other_streams_and_the_buckets_of_another_login_do_not_count(void **state)
{
    (void)state;
    expect_app(DENY("$JS.API.STREAM.*.OTHER"), READY_GO, "works");
    facts.logins[APP_IN_STANDBY].index = 1;
    expect_app(DENY("$KV.>"), READY_GO, "works");
}

static void the_system_login_is_tested_too(void **state)
{
    (void)state;
    facts.logins[SYS_IN_PRIMARY].publish = DENY("$SYS.SERVER.*.SHUTDOWN");
    expect_text("logins", READY_WARN, "may not publish to $SYS.SERVER.*.SHUTDOWN");
    facts.logins[SYS_IN_PRIMARY].publish = DENY("$SYS.SERVER.ACCOUNT.*.CONNS");
    expect_text("logins", READY_WARN, "may not publish to $SYS.SERVER.ACCOUNT.*.CONNS");
    facts.logins[SYS_IN_PRIMARY].publish = DENY("$JS.API.SERVER.REMOVE"); /* only for `retire` */
    expect_text("logins", READY_GO, "");
}

static void a_restricted_login_that_hides_its_permissions_is_a_warning(void **state)
{
    (void)state;
    facts.logins[APP_IN_STANDBY].has_permissions = false;
    expect_text("logins", READY_GO, "before 2.10");
    facts.logins[APP_IN_STANDBY].is_user_info_denied = true;
    expect_text("logins", READY_WARN, "may not publish to $SYS.REQ.USER.INFO");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_a_failover_needs_is_a_stop),
        TEST(a_streams_own_subjects_are_a_warning),
        TEST(the_recipe_and_keep_names_decide_what_a_failover_needs),
        TEST(other_streams_and_the_buckets_of_another_login_do_not_count),
        TEST(the_system_login_is_tested_too),
        TEST(a_restricted_login_that_hides_its_permissions_is_a_warning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
