/*
 * test_filter.c - what the filter of a list matches.
 */
#include "support/cmocka_all.h"

#include "ui/view/filter.h"

static const struct filter_row row = {.account = "PAYMENTS_PROD",
                                      .name = "payments-settlement-tokens-nl-v1",
                                      .state = "NO MIRROR",
                                      .others = {NULL, "aws-eu-west-1", "shop/api"}};

static void expect(bool is_match, const char *const *filters)
{
    for (; *filters != NULL; filters++) {
        if (filter_matches(*filters, &row) != is_match) {
            fail_msg("\"%s\" must %smatch", *filters, is_match ? "" : "not ");
        }
    }
}
#define MATCH(...) expect(true, (const char *const[]){__VA_ARGS__, NULL})
#define MISS(...) expect(false, (const char *const[]){__VA_ARGS__, NULL})

static void every_word_must_match_some_text_in_any_order_and_case(void **state)
{
    (void)state;
    MATCH("settlement nl", "NL  Settlement ", "prod west", "shop/api");
    MISS("settlement fr", "nl-v12", "prodpayments");
}

static void an_exclamation_mark_excludes(void **state)
{
    (void)state;
    MATCH("!customer", "nl !fr", "!CUSTOMER/tokens");
    MISS("!settlement", "nl !mirror", "!fr|nl");
}

static void a_state_matches_as_it_is_shown(void **state)
{
    (void)state;
    MATCH("NO MIRROR", "no-mirror", "no_mirror", "state:mir", "State:no-m", "state:ok|no");
    MISS("STALLED", "state:irror", "state:payments");
    MATCH("ok", "!state:ok"); /* "tokens" */
}

static void a_slash_separates_the_account_from_the_name(void **state)
{
    (void)state;
    MATCH("PAYMENTS_PROD/payments-settlement-tokens-nl-v1", "prod/nl", "prod/", "/tokens");
    MISS("settlement/prod", "tokens/", "/prod", "CUSTOMER/tokens");
    assert_true(filter_matches("a/b/c", &(struct filter_row){.account = "a/b", .name = "c"}));
}

static void wildcards_keep_their_order_and_choices_take_either(void **state)
{
    (void)state;
    MATCH("settlement.*nl", "settlement*nl", "*nl*", "fr|nl", "pay*v1|x");
    MISS("nl*settlement", "fr|de", "settlement.nl", "v1*1");
}

static void a_filter_that_is_half_typed_hides_nothing(void **state)
{
    (void)state;
    MATCH("", " ", "!", "|", "*", ".*", "state:", "nl|", "nl !");
    assert_true(filter_matches("!a", &(struct filter_row){.name = NULL}));
    assert_false(filter_matches("a/b", &(struct filter_row){.name = NULL}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_word_must_match_some_text_in_any_order_and_case),
        cmocka_unit_test(an_exclamation_mark_excludes),
        cmocka_unit_test(a_state_matches_as_it_is_shown),
        cmocka_unit_test(a_slash_separates_the_account_from_the_name),
        cmocka_unit_test(wildcards_keep_their_order_and_choices_take_either),
        cmocka_unit_test(a_filter_that_is_half_typed_hides_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
