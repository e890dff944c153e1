/*
 * test_guard_list.c - every guard of the list has a complete descriptor.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "core/guards/guard_impl.h"
#include "farshore/base/number.h"
#include "farshore/core/guards/short_phrase.h"

static void every_guard_has_a_remedy_that_is_printed_whole(void **state)
{
    (void)state;
    for (size_t i = 0; i < guard_count; i++) {
        const char *remedy = guard_table[i]->remedy;
        size_t length = remedy != NULL ? strlen(remedy) : 0;
        if (length == 0 || length >= GUARD_REMEDY_BYTES || remedy[length - 1] != '.') {
            fail_msg("%s needs a remedy of whole sentences ", guard_table[i]->id);
        }
    }
}

static void every_title_is_a_short_name_with_a_capital(void **state)
{
    (void)state;
    for (size_t i = 0; i < guard_count; i++) {
        const char *title = guard_table[i]->title;
        assert_in_range(title[0], 'A', 'Z');
        assert_in_range(strlen(title), 1, 34); /* the width of the form's column */
    }
}

static void no_remedy_suggests_a_waiver_that_is_refused(void **state)
{
    (void)state;
    for (size_t i = 0; i < guard_count; i++) {
        if (guard_table[i]->waiver == WAIVE_NEVER) {
            assert_null(strstr(guard_table[i]->remedy, "--waive"));
        }
    }
}

static void every_waiver_says_what_it_accepts(void **state)
{
    (void)state;
    for (size_t i = 0; i < guard_count; i++) {
        const char *accepts = guard_waiver_accepts(guard_table[i]->id, strlen(guard_table[i]->id));
        assert_int_equal(accepts != NULL, guard_table[i]->waiver != WAIVE_NEVER);
        assert_true(accepts == NULL || strlen(accepts) <= 56); /* one row at 80 columns */
    }
}

static void every_waiver_has_a_short_word_of_its_own(void **state)
{
    (void)state;
    for (size_t i = 0; i < guard_count; i++) {
        const char *word = guard_table[i]->risk != NULL ? guard_table[i]->risk : "";
        assert_int_equal(word[0] != '\0', guard_table[i]->waiver != WAIVE_NEVER);
        if (word[0] != '\0') {
            assert_string_equal(short_phrase_guard(word, strlen(word)), guard_table[i]->id);
            assert_int_equal(strspn(word, "abcdefghijklmnopqrstuvwxyz-"), strlen(word));
            assert_true(strlen(word) <= 10 || guard_table[i] == &guard_tails);
        }
    }
}

static void ids_ascend_and_every_guard_is_documented(void **state)
{
    (void)state;
    uint64_t previous = 0;
    for (size_t i = 0; i < guard_count; i++) {
        const struct guard *guard = guard_table[i];
        uint64_t number = 0;
        assert_int_equal(guard->id[0], 'G');
        assert_true(number_parse_u64(guard->id + 1, strlen(guard->id + 1), &number));
        assert_true(number > previous); /* the confirmation phrase lists waivers in this order */
        previous = number;
        assert_true((guard->judge != NULL || guard->variant.judge != NULL) &&
                    guard->title != NULL && (guard->go != NULL || guard->not_checked != NULL));
        assert_true(guard->warn != NULL || guard->stop != NULL || guard->note != NULL);
        assert_true(guard->waiver != WAIVE_WARN || guard->warn != NULL);
    }
}

static void a_run_waits_only_for_these_guards(void **state)
{
    (void)state;
    static const enum guard_retry retries[] = {[1] = GUARD_RETRY_WHILE_REGION_SILENT,
                                               [2] = GUARD_RETRY_WHILE_REGION_SILENT,
                                               [3] = GUARD_RETRY_WHILE_REGION_SILENT,
                                               [5] = GUARD_RETRY_WHILE_SUBJECTS_UNKNOWN,
                                               [6] = GUARD_RETRY_WHILE_LOCK_SILENT,
                                               [8] = GUARD_RETRY_WHILE_SUBJECTS_UNKNOWN,
                                               [21] = GUARD_RETRY_ALWAYS,
                                               [22] = GUARD_RETRY_ALWAYS,
                                               [26] = GUARD_RETRY_ALWAYS,
                                               [27] = GUARD_RETRY_ALWAYS,
                                               [29] = GUARD_RETRY_ALWAYS,
                                               [32] = GUARD_RETRY_ALWAYS,
                                               [75] = GUARD_RETRY_ALWAYS};
    for (size_t i = 0; i < guard_count; i++) {
        size_t number = strtoul(guard_table[i]->id + 1, NULL, 10);
        bool is_listed = number < sizeof(retries) / sizeof(retries[0]);
        assert_int_equal(guard_table[i]->retry, is_listed ? retries[number] : GUARD_RETRY_NEVER);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_waiver_says_what_it_accepts),
        cmocka_unit_test(every_waiver_has_a_short_word_of_its_own),
        cmocka_unit_test(ids_ascend_and_every_guard_is_documented),
        cmocka_unit_test(a_run_waits_only_for_these_guards),
        cmocka_unit_test(every_guard_has_a_remedy_that_is_printed_whole),
        cmocka_unit_test(every_title_is_a_short_name_with_a_capital),
        cmocka_unit_test(no_remedy_suggests_a_waiver_that_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
