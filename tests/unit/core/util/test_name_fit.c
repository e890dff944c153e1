/*
 * test_name_fit.c - shortened names fill their width, and still differ from each other.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/core/util/name_fit.h"
#include "support/cmocka_all.h"

struct row {
    int number;
    const char *name;
};

static const char *fitted(const struct row *rows, size_t count, size_t row, int chars)
{
    static char out[NAME_FIT_BYTES];

    return name_fit(rows[row].name, &NAME_SET(rows, count, name), chars, "+", out);
}

static void test_a_name_that_fits_stays_whole(void **state)
{
    const struct row rows[] = {{0, "ORDERS"}, {0, NULL}};

    (void)state;
    assert_string_equal(fitted(rows, 2, 0, 6), "ORDERS");
    assert_string_equal(fitted(rows, 2, 0, 1), "+");
    assert_string_equal(fitted(rows, 2, 0, 0), "");
}

static void test_the_words_that_differ_stay(void **state)
{
    const struct row ends[] = {{0, "customer-identity-verification-events-de-1"},
                               {0, "customer-identity-verification-events-fr-1"}};
    const struct row middles[] = {{0, "platform-shared-orders-integration-events-v1"},
                                  {0, "platform-shared-refund-integration-events-v1"}};
    const struct row prefix[] = {{0, "customer-identity-events"},
                                 {0, "customer-identity-events-dlq"}};

    (void)state;
    assert_string_equal(fitted(ends, 2, 0, 24), "customer-ide+events-de-1");
    assert_string_equal(fitted(middles, 2, 1, 20), "platform-+refund-+v1");
    assert_string_equal(fitted(middles, 2, 1, 9), "+refun+v1");
    assert_string_equal(fitted(prefix, 2, 0, 16), "customer-+events");
    assert_string_equal(fitted(prefix, 2, 1, 16), "customer-ide+dlq");
}

static void test_a_name_alone_keeps_both_ends(void **state)
{
    char out[NAME_FIT_BYTES];

    (void)state;
    assert_string_equal(name_fit("logistics-carrier-integration-events-fr-v2", NULL, 24, "+", out),
                        "logistics-c+events-fr-v2");
    assert_string_equal(name_fit("ääääääääöööööööö", NULL, 5, "…", out), "ä…ööö");
}

static void test_240_similar_names_differ_at_every_width(void **state)
{
    static const char *const teams[] = {"customer-identity", "customer-idle", "paymentsSettlement"};
    static const char *const kinds[] = {"events", "event", "commands", "deadletter"};
    static char names[240][64], cut[240][NAME_FIT_BYTES];
    struct row rows[240];

    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        (void)snprintf(names[i], sizeof(names[i]), "%s-verification-%s-shard%zu-v1", teams[i % 3],
                       kinds[i / 3 % 4], i / 12);
        rows[i].name = names[i];
    }
    for (int chars = 14; chars < 42; chars++) {
        for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
            strcpy(cut[i], fitted(rows, ARRAY_COUNT(rows), i, chars));
            assert_int_equal(strlen(cut[i]),
                             strlen(names[i]) < (size_t)chars ? strlen(names[i]) : (size_t)chars);
            for (size_t other = 0; other < i; other++) {
                assert_string_not_equal(cut[i], cut[other]);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_name_that_fits_stays_whole),
        cmocka_unit_test(test_the_words_that_differ_stay),
        cmocka_unit_test(test_a_name_alone_keeps_both_ends),
        cmocka_unit_test(test_240_similar_names_differ_at_every_width),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
