/*
 * test_check_import.c - the check `import`.
 */
#include "support/cmocka_all.h"

#include "support/core/ready_world.h"

static int begin(void **)
{
    ready_world_begin(7);
    return 0;
}

static int end(void **)
{
    ready_world_end();
    return 0;
}

static void add_leaf_user(const char *name, const char *publish)
{
    *ready_add_user(&facts) =
        (struct ready_user){.account = "APP", .region = "rg1", .name = name, .publish = publish};
}

static void a_user_that_is_denied_the_api_must_be_denied_the_import_too(void **)
{
    add_leaf_user("trusted", "{}");
    add_leaf_user("listed", "{\"allow\":[\"orders.>\"]}");
    add_leaf_user("closed", "{\"deny\":[\"$JS.API.>\",\"$NRG.>\"]}");
    expect("import", READY_GO);
    assert_false(judge("import")->is_unchecked);
    add_leaf_user("partner", "{\"deny\":[\"$JS.API.CONSUMER.*.SECRETS.>\"]}");
    expect_text("import", READY_STOP, "can read every stream");
}

static void unknown_permissions_are_not_checked(void **)
{
    add_leaf_user("by-password", NULL);
    assert_true(judge("import")->is_unchecked);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_user_that_is_denied_the_api_must_be_denied_the_import_too,
                                        begin, end),
        cmocka_unit_test_setup_teardown(unknown_permissions_are_not_checked, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
