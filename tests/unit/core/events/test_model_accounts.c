/*
 * test_model_accounts.c - accounts are identified by key and shown by a unique name.
 */
#include "core/model/model_impl.h"
#include "farshore/core/views/view_account.h"
#include "support/cmocka_all.h"
#include "support/core/world.h"

static struct world world;

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_second(&world);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static void post(const char *name, const char *key, uint64_t last_seq)
{
    struct event event = world_stream(name, "ORDERS", 0, last_seq);
    event.u.stream.account_key = key;
    world_post(&world, &event);
}

static uint64_t last_seq_in(const char *account)
{
    uint32_t row = model_find_stream(world.model, account, "ORDERS");
    return row != ROW_NONE ? world.model->streams[row].last_seq : 0;
}

static void key_and_name_lead_to_each_other(void **state)
{
    (void)state;
    post("SHOP", "AKEY", 5);
    post("PLAIN", NULL, 6);
    assert_string_equal(view_account_key(world.model, "SHOP"), "AKEY");
    assert_string_equal(view_account_name(world.model, "AKEY"), "SHOP");
    assert_string_equal(view_account_key(world.model, "PLAIN"), "PLAIN");
    assert_int_equal(last_seq_in("SHOP"), 5);
}

static void an_account_that_is_reported_by_key_alone_is_the_same_account(void **state)
{
    (void)state;
    post("AKEY", NULL, 5);
    post("SHOP", "AKEY", 6);
    post("AKEY", NULL, 7);
    post("RENAMED", "AKEY", 8);
    assert_int_equal(world.model->stream_count, 1);
    assert_int_equal(last_seq_in("SHOP"), 8);
}

static void two_accounts_of_one_name_stay_apart_and_are_shown_by_key(void **state)
{
    (void)state;
    post("SHOP", "BKEY", 5);
    post("SHOP", "AKEY", 900);
    post("SHOP", "BKEY", 6);
    assert_int_equal(last_seq_in("BKEY"), 6);
    assert_int_equal(last_seq_in("AKEY"), 900);
    assert_int_equal(last_seq_in("SHOP"), 0);
    assert_string_equal(view_account_name(world.model, "BKEY"), "BKEY");
    assert_string_equal(view_account_key(world.model, "SHOP"), "SHOP"); /* it names neither */
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(key_and_name_lead_to_each_other),
        TEST(an_account_that_is_reported_by_key_alone_is_the_same_account),
        TEST(two_accounts_of_one_name_stay_apart_and_are_shown_by_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
