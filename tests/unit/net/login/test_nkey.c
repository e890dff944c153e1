/*
 * test_nkey.c - seeds alone and inside creds files, good and bad.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "net/login/nkey.h"
#include "support/net/sample_login.h"

static bool read_text(const char *text, char *key)
{
    char seed[NKEY_TEXT_BYTES];
    return nkey_find_user(text, strlen(text), seed, key) && strcmp(seed, SEED) == 0;
}

static void expect_refused(const char *text)
{
    char seed[NKEY_TEXT_BYTES];
    char key[NKEY_TEXT_BYTES];
    assert_false(nkey_find_user(text, strlen(text), seed, key));
}

static void a_seed_alone_gives_its_public_key(void **state)
{
    char key[NKEY_TEXT_BYTES];
    (void)state;
    assert_true(read_text(SEED "\n", key));
    assert_string_equal(key, PUBLIC);
    assert_true(read_text(SEED, key));
    assert_string_equal(key, PUBLIC);
}

static void a_creds_file_gives_its_seeds_public_key(void **state)
{
    char key[NKEY_TEXT_BYTES];
    (void)state;
    assert_true(read_text("-----BEGIN NATS USER JWT-----\neyJ0\n------END NATS USER JWT------\n"
                          "\n-----BEGIN USER NKEY SEED-----\n" SEED
                          "\n------END USER NKEY SEED------\n",
                          key));
    assert_string_equal(key, PUBLIC);
}

static void what_is_no_user_seed_is_refused(void **state)
{
    (void)state;
    expect_refused("");
    expect_refused("\n\n");
    expect_refused("SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3V\n");
    expect_refused("SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3AY\n");
    expect_refused(PUBLIC "\n");
    expect_refused("-----BEGIN USER NKEY SEED-----\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_seed_alone_gives_its_public_key),
        cmocka_unit_test(a_creds_file_gives_its_seeds_public_key),
        cmocka_unit_test(what_is_no_user_seed_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
