/*
 * test_account.c - the account of a connection, from the replies to USER.INFO and CONNZ.
 */
#include <string.h>

#include "farshore/core/formats/account.h"
#include "support/cmocka_all.h"

static bool user_info(const char *body, struct account_id *out)
{
    return account_read_user_info(body, strlen(body), out);
}

static bool connz(const char *body, const char *server_id, uint64_t client_id,
                  struct account_id *out)
{
    return account_read_connz(body, strlen(body), server_id, client_id, out);
}

static void user_info_gives_the_key_and_the_unescaped_name(void **state)
{
    struct account_id account;
    (void)state;
    assert_true(
        user_info("{\"data\":{\"account\":\"AKEY\",\"account_name\":\"R\\u0026D\"}}", &account));
    assert_string_equal(account.key, "AKEY");
    assert_string_equal(account.name, "R&D");
    assert_true(user_info("{\"data\":{\"account\":\"APP\"}}", &account));
    assert_string_equal(account.name, "");
    assert_false(user_info("{\"data\":{\"account\":\"\"}}", &account));
    assert_false(user_info("{\"error\":{\"code\":500}}", &account));
    assert_false(user_info("", &account));
}

static void connz_counts_only_for_that_connection_on_that_server(void **state)
{
    static const char reply[] = "{\"server\":{\"id\":\"N1\"},\"data\":{\"connections\":["
                                "{\"cid\":7,\"account\":\"AKEY\"},{\"cid\":8}]}}";
    struct account_id account;
    (void)state;
    assert_true(connz(reply, "N1", 7, &account));
    assert_string_equal(account.key, "AKEY");
    assert_true(connz(reply, "N1", 8, &account));
    assert_string_equal(account.key, "$G");
    assert_false(connz(reply, "N2", 7, &account));
    assert_false(connz(reply, "N1", 9, &account));
    assert_false(connz(reply, "N1", 0, &account));
    assert_string_equal(account.key, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(user_info_gives_the_key_and_the_unescaped_name),
        cmocka_unit_test(connz_counts_only_for_that_connection_on_that_server),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
