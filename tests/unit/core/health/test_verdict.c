/*
 * test_verdict.c - what follows from words, whatever their order and number.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/base/duration.h"
#include "farshore/core/health/witness.h"
#include "support/random.h"

#define FRESH_NS (5 * NS_PER_S / 2)
#define WORDS_MOST 12
#define ROUNDS 200000

static struct witness_word word(enum witness_class class, uint32_t source, enum witness_says says,
                                int64_t life_age_ms)
{
    return (struct witness_word){.class = class,
                                 .says = says,
                                 .source = source,
                                 .is_main = class == CLASS_A,
                                 .life_age_ns = life_age_ms < 0 ? -1 : life_age_ms * NS_PER_MS};
}

static enum verdict conclude(const struct witness_word *words, size_t count)
{
    return verdict_conclude(words, count, false, FRESH_NS).verdict;
}

static const struct {
    const char *what;
    enum verdict verdict;
    struct witness_word words[4];
    bool is_blind, is_downable;
} situations[] = {
    {"all see it",
     VERDICT_OK,
     {{CLASS_A, SAYS_UP, 0, true, false, 0, 0, 0}, {CLASS_B, SAYS_UP, 1, false, false, 0, 0, 0}},
     false,
     false},
    {"we see it, nobody else says a thing",
     VERDICT_OK,
     {{CLASS_A, SAYS_UP, 0, true, false, 0, 0, 0},
      {CLASS_B, SAYS_NOTHING, 1, false, false, -1, 0, 0}},
     false,
     false},
    {"one server is silent",
     VERDICT_DEGRADED,
     {{CLASS_A, SAYS_SICK, 0, true, false, 0, 0, 0}, {CLASS_B, SAYS_UP, 1, false, false, 0, 0, 0}},
     false,
     false},
    {"the application answers, its servers do not",
     VERDICT_DEGRADED,
     {{CLASS_A, SAYS_SILENT, 0, true, false, 9 * NS_PER_S, 0, 0},
      {CLASS_A, SAYS_UP, 0, false, false, 0, 0, 0}},
     false,
     false},
    {"one of two others has lost it",
     VERDICT_DEGRADED,
     {{CLASS_A, SAYS_UP, 0, true, false, 0, 0, 0},
      {CLASS_B, SAYS_SILENT, 1, false, false, -1, 0, 0},
      {CLASS_C, SAYS_UP, 2, false, false, 0, 0, 0}},
     false,
     false},
    {"only we see it",
     VERDICT_PARTITION,
     {{CLASS_A, SAYS_UP, 0, true, false, 0, 0, 0},
      {CLASS_B, SAYS_SILENT, 1, false, false, -1, 0, 0},
      {CLASS_C, SAYS_SILENT, 2, false, false, -1, 0, 0}},
     false,
     false},
    {"one has lost it, another says nothing",
     VERDICT_DEGRADED,
     {{CLASS_A, SAYS_UP, 0, true, false, 0, 0, 0},
      {CLASS_B, SAYS_SILENT, 1, false, false, -1, 0, 0},
      {CLASS_C, SAYS_NOTHING, 2, false, false, -1, 0, 0}},
     false,
     false},
    {"mirrors are silent, messages come in over the gateway",
     VERDICT_OK,
     {{CLASS_A, SAYS_UP, 0, true, false, 0, 0, 0},
      {CLASS_B, SAYS_SILENT, 1, false, false, 5 * NS_PER_S, 0, 0},
      {CLASS_B, SAYS_UP, 1, false, false, 0, 0, 0}},
     false,
     false},
    {"nobody sees it",
     VERDICT_SUSPECT,
     {{CLASS_A, SAYS_SILENT, 0, true, false, 3 * NS_PER_S, 0, 0},
      {CLASS_B, SAYS_SILENT, 1, false, false, 3 * NS_PER_S, 0, 0}},
     false,
     true},
    {"we do not see it, and nobody else could say",
     VERDICT_SUSPECT,
     {{CLASS_A, SAYS_SILENT, 0, true, false, 3 * NS_PER_S, 0, 0},
      {CLASS_B, SAYS_NOTHING, 1, false, false, -1, 0, 0}},
     false,
     false},
    {"others saw it until we lost it: too early to tell",
     VERDICT_SUSPECT,
     {{CLASS_A, SAYS_SILENT, 0, true, false, 3 * NS_PER_S, 0, 0},
      {CLASS_B, SAYS_UP, 1, false, false, 2 * NS_PER_S, 0, 0}},
     false,
     false},
    {"others heard it after our last look, or a look before: too early to tell",
     VERDICT_SUSPECT,
     {{CLASS_A, SAYS_SILENT, 0, true, false, 3 * NS_PER_S, 0, 0},
      {CLASS_C, SAYS_UP, 2, false, false, NS_PER_S, 0, NS_PER_S}},
     false,
     false},
    {"others still see it",
     VERDICT_UNREACHABLE,
     {{CLASS_A, SAYS_SILENT, 0, true, false, 3 * NS_PER_S, 0, 0},
      {CLASS_B, SAYS_UP, 1, false, false, NS_PER_S / 2, 0, 0}},
     false,
     false},
    {"never reached from here, others see it",
     VERDICT_UNREACHABLE,
     {{CLASS_A, SAYS_SILENT, 0, true, false, -1, 0, 0},
      {CLASS_B, SAYS_UP, 1, false, false, 0, 0, 0}},
     false,
     false},
    {"not reached yet",
     VERDICT_UNKNOWN,
     {{CLASS_A, SAYS_NOTHING, 0, true, false, -1, 0, 0},
      {CLASS_B, SAYS_UP, 1, false, false, 0, 0, 0}},
     false,
     false},
    {"never reached, and nobody to ask",
     VERDICT_UNKNOWN,
     {{CLASS_A, SAYS_SILENT, 0, true, false, -1, 0, 0},
      {CLASS_B, SAYS_NOTHING, 1, false, false, -1, 0, 0}},
     false,
     false},
    {"our link fails",
     VERDICT_BLIND,
     {{CLASS_A, SAYS_SILENT, 0, true, false, 3 * NS_PER_S, 0, 0}},
     true,
     false},
    {"our link fails, but it answers",
     VERDICT_OK,
     {{CLASS_A, SAYS_UP, 0, true, false, 0, 0, 0}},
     true,
     false},
};

static void each_situation_has_its_conclusion(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(situations) / sizeof(situations[0]); i++) {
        size_t count = 0;
        while (count < 4 && (situations[i].words[count].says != SAYS_NOTHING ||
                             situations[i].words[count].life_age_ns < 0)) {
            count++;
        }
        struct conclusion found =
            verdict_conclude(situations[i].words, count, situations[i].is_blind, FRESH_NS);
        if (found.verdict != situations[i].verdict ||
            found.is_downable != situations[i].is_downable) {
            print_error("%s: %s\n", situations[i].what, name_of(&names_verdict, found.verdict));
        }
        assert_int_equal(found.verdict, situations[i].verdict);
        assert_int_equal(found.is_downable, situations[i].is_downable);
    }
}

static struct witness_word any_word(struct test_random *random)
{
    static const int64_t ages_ms[] = {-1, 0, 300, 1200, 2400, 2600, 9000};
    enum witness_class class = (enum witness_class)test_random_below(random, 3);
    uint32_t source = class == CLASS_A ? 0 : 1 + (uint32_t)test_random_below(random, 3);
    enum witness_says says = (enum witness_says)test_random_below(random, 4);
    struct witness_word out = word(class, source, says, ages_ms[test_random_below(random, 7)]);
    out.is_main = class == CLASS_A && test_random_below(random, 2) == 0;
    return out;
}

static size_t any_words(struct test_random *random, struct witness_word *words)
{
    size_t count = test_random_below(random, WORDS_MOST);
    for (size_t i = 0; i < count; i++) {
        words[i] = any_word(random);
    }
    return count;
}

static void the_order_of_words_does_not_matter(void **state)
{
    (void)state;
    struct test_random random = {.state = 1};
    struct witness_word words[WORDS_MOST];
    for (unsigned round = 0; round < ROUNDS; round++) {
        size_t count = any_words(&random, words);
        struct conclusion before = verdict_conclude(words, count, round % 2 == 0, FRESH_NS);
        for (size_t i = count; i > 1; i--) {
            size_t other = test_random_below(&random, i);
            struct witness_word moved = words[i - 1];
            words[i - 1] = words[other];
            words[other] = moved;
        }
        struct conclusion after = verdict_conclude(words, count, round % 2 == 0, FRESH_NS);
        assert_memory_equal(&before, &after, sizeof(before));
    }
}

/* Another one who says what somebody says already. */
static void one_more_that_agrees_never_makes_it_milder(void **state)
{
    (void)state;
    struct test_random random = {.state = 2};
    struct witness_word words[WORDS_MOST + 1];
    for (unsigned round = 0; round < ROUNDS; round++) {
        size_t count = any_words(&random, words);
        if (count == 0) {
            continue;
        }
        enum verdict before = conclude(words, count);
        words[count] = words[test_random_below(&random, count)];
        enum verdict after = conclude(words, count + 1);
        bool is_ordered = before <= VERDICT_DOWN && after <= VERDICT_DOWN;
        assert_true(is_ordered ? after >= before : after == before);
    }
}

/* A further source that has lost the region, too, or sees it as we do. */
static void one_more_source_that_agrees_never_makes_it_milder(void **state)
{
    (void)state;
    struct test_random random = {.state = 3};
    struct witness_word words[WORDS_MOST + 1];
    for (unsigned round = 0; round < ROUNDS; round++) {
        size_t count = any_words(&random, words);
        enum verdict before = conclude(words, count);
        if (before > VERDICT_DOWN) {
            continue;
        }
        bool is_loss =
            before == VERDICT_SUSPECT || before == VERDICT_PARTITION || before == VERDICT_DEGRADED;
        words[count] = word(CLASS_B, 9, is_loss ? SAYS_SILENT : SAYS_UP, is_loss ? -1 : 0);
        enum verdict after = conclude(words, count + 1);
        assert_true(after <= VERDICT_DOWN && after >= before);
    }
}

static void without_samples_nothing_is_well(void **state)
{
    (void)state;
    struct test_random random = {.state = 4};
    struct witness_word words[WORDS_MOST];
    for (unsigned round = 0; round < ROUNDS; round++) {
        size_t count = any_words(&random, words);
        for (size_t i = 0; i < count; i++) {
            words[i].says = SAYS_NOTHING;
        }
        assert_int_equal(verdict_conclude(words, count, false, FRESH_NS).verdict, VERDICT_UNKNOWN);
        assert_int_equal(verdict_conclude(words, count, true, FRESH_NS).verdict, VERDICT_BLIND);
    }
}

static void a_fresh_sign_of_life_of_ours_is_never_silence(void **state)
{
    (void)state;
    struct test_random random = {.state = 5};
    struct witness_word words[WORDS_MOST + 1];
    for (unsigned round = 0; round < ROUNDS; round++) {
        size_t count = any_words(&random, words);
        words[count] = word(CLASS_A, 0, SAYS_UP, 500);
        struct conclusion found = verdict_conclude(words, count + 1, round % 2 == 0, FRESH_NS);
        assert_true(found.verdict == VERDICT_OK || found.verdict == VERDICT_DEGRADED ||
                    found.verdict == VERDICT_PARTITION);
        assert_false(found.is_downable);
    }
}

/* DOWN follows only from silence of class A and of another. */
static void one_class_alone_never_makes_it_downable(void **state)
{
    (void)state;
    struct test_random random = {.state = 6};
    struct witness_word words[WORDS_MOST];
    for (unsigned round = 0; round < ROUNDS; round++) {
        size_t count = any_words(&random, words);
        bool is_own = round % 2 == 0;
        for (size_t i = 0; i < count; i++) {
            words[i].says = (words[i].class == CLASS_A) == is_own ? words[i].says : SAYS_NOTHING;
        }
        assert_false(verdict_conclude(words, count, false, FRESH_NS).is_downable);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_situation_has_its_conclusion),
        cmocka_unit_test(the_order_of_words_does_not_matter),
        cmocka_unit_test(one_more_that_agrees_never_makes_it_milder),
        cmocka_unit_test(one_more_source_that_agrees_never_makes_it_milder),
        cmocka_unit_test(without_samples_nothing_is_well),
        cmocka_unit_test(a_fresh_sign_of_life_of_ours_is_never_silence),
        cmocka_unit_test(one_class_alone_never_makes_it_downable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
