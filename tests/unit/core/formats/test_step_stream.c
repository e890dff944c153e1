/*
 * test_step_stream.c - splitting a step id into its account, stream and suffix.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/formats/step_stream.h"

static void expect(const char *id, const char *label, const char *name)
{
    struct step_stream stream = step_stream_of(id);
    assert_int_equal(stream.label_bytes, strlen(label));
    assert_int_equal(strncmp(stream.label, label, stream.label_bytes), 0);
    assert_int_equal(stream.name_bytes, strlen(name));
    assert_int_equal(strncmp(stream.name, name, stream.name_bytes), 0);
}

static void the_name_follows_the_prefix_and_the_account(void **state)
{
    (void)state;
    expect("fence.ORDERS", "ORDERS", "ORDERS");
    expect("fence.APP/ORDERS", "APP/ORDERS", "ORDERS");
    expect("fence.eu.shop/a/ORDERS", "eu.shop/a/ORDERS", "ORDERS");
}

static void the_name_ends_before_a_suffix(void **state)
{
    (void)state;
    expect("consumer.ORDERS.worker", "ORDERS", "ORDERS");
    expect("consumer.eu.shop/ORDERS.worker", "eu.shop/ORDERS", "ORDERS");
}

static void an_id_may_name_no_stream(void **state)
{
    (void)state;
    assert_null(step_stream_of("").name);
    assert_null(step_stream_of("leader").name);
    assert_int_equal(step_stream_of("leader").label_bytes, 0);
    expect("fence.", "", "");
    expect("fence.APP/", "APP/", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_name_follows_the_prefix_and_the_account),
        cmocka_unit_test(the_name_ends_before_a_suffix),
        cmocka_unit_test(an_id_may_name_no_stream),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
