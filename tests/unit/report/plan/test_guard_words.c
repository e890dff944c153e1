/*
 * test_guard_words.c - guard numbers after their sentences, and what the tokens of a phrase accept.
 */
#include "support/cmocka_all.h"

#include "farshore/report/guard_words.h"

static void expect_moved(const char *text, const char *wanted)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    guard_put_number_last(text, &out);
    assert_string_equal(out.text, wanted);
    strbuf_destroy(&out);
}

static void a_leading_guard_number_moves_to_the_end(void **state)
{
    (void)state;
    expect_moved("G1 Region verdict: rg1 is OK", "Region verdict: rg1 is OK (G1)");
    expect_moved("G23:APP/JOBS Redelivery: 7", "Redelivery: 7 (G23:APP/JOBS)");
    expect_moved("erase.G2: G17 Split-brain risk: rg1", "erase.G2: Split-brain risk: rg1 (G17)");
}

static void other_texts_stay_as_they_are(void **state)
{
    static const char *const texts[] = {"",
                                        "G",
                                        "G1",
                                        "G2X has no leader",
                                        "Gate 1: up",
                                        "fence.G1: no response",
                                        "fence.A: ",
                                        "G20 has its subjects",
                                        "G7 is full: 9 messages"};
    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        expect_moved(texts[i], texts[i]);
    }
}

static void add_line(void *context, const char *text)
{
    strbuf_printf(context, "%s\n", text);
}

static void expect_explained(const char *phrase, const char *wanted)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    phrase_explain(phrase, add_line, &out);
    assert_string_equal(out.text, wanted);
    strbuf_destroy(&out);
}

static void each_token_is_explained(void **state)
{
    (void)state;
    expect_explained("failover rg2 5", "");
    expect_explained("failover rg2 5 accept-unknown delete-origins waive G23:JOBS",
                     "the loss of an UNKNOWN number of messages (accept-unknown)\n"
                     "that the old origin streams are DELETED (delete-origins)\n"
                     "that acknowledged messages are delivered again (G23:JOBS)\n");
    expect_explained("retire rg1 2 accept-data-loss",
                     "that all data which only a removed server has is LOST (accept-data-loss)\n");
    expect_explained("reconcile rg2 1 skip-up-to 40",
                     "that up to 40 finished messages are NOT restored (skip-up-to)\n");
    expect_explained("repair rg2 2 erase-up-to 100 waive G58",
                     "that up to 100 messages are ERASED from copies (erase-up-to)\n"
                     "that some copies are not repaired (G58)\n");
}

static void a_guard_has_one_line_for_all_of_its_streams(void **state)
{
    (void)state;
    expect_explained("failover rg2 5 waive G3,G33:a,b,G33:C,G34",
                     "the finding of a guard (G3)\n"
                     "the PERMANENT loss of unreplicated messages (G33, 2 waivers)\n"
                     "that space for the second copy may run out (G34)\n");
    expect_explained("flip rg2 1 waive ,x,", "the finding of a guard (,x,)\n");
}

static void each_word_of_a_short_phrase_is_explained(void **state)
{
    (void)state;
    expect_explained("failover rg2 201 accept unknown-loss,unrecoverable,later 7k3m9",
                     "the loss of an UNKNOWN number of messages (unknown-loss)\n"
                     "the PERMANENT loss of unreplicated messages (unrecoverable)\n"
                     "the finding of a guard (later)\n");
    assert_true(phrase_names_guard("failover rg2 5 accept loss,two-runs", "G65"));
    assert_false(phrase_names_guard("failover rg2 5 accept loss space", "G34")); /* a digest */
    assert_false(phrase_names_guard(NULL, "G65"));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leading_guard_number_moves_to_the_end),
        cmocka_unit_test(other_texts_stay_as_they_are),
        cmocka_unit_test(each_token_is_explained),
        cmocka_unit_test(a_guard_has_one_line_for_all_of_its_streams),
        cmocka_unit_test(each_word_of_a_short_phrase_is_explained),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
