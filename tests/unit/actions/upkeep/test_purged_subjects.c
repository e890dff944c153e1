/*
 * test_purged_subjects.c - which subjects a partial sample names.
 */
#include "support/cmocka_all.h"

#include "actions/upkeep/purged_subjects.h"
#include "farshore/core/util/small_json.h"

#define ENTRY(subject, last_seq, messages)                                                         \
    "{\"subject\":\"" subject "\",\"last_seq\":" #last_seq ",\"messages\":" #messages "}"

static struct subject_count in_origin[] = {{(char[]){"a"}, 2}, {(char[]){"b"}, 5}};
static struct subject_count in_mirror[] = {
    {(char[]){"a"}, 9}, {(char[]){"b"}, 5}, {(char[]){"c"}, 7}, {(char[]){"d.*"}, 1}};
static const struct subject_lists lists = {.origin = {.rows = in_origin, .count = 2},
                                           .mirror = {.rows = in_mirror, .count = 4},
                                           .origin_seq = 90};

static void expect_subjects(const struct subject_lists *listed, const char *earlier,
                            const char *expected)
{
    const struct copy_scan scan = {.origin = {.first_seq = 10}, .mirror = {.first_seq = 1}};
    TEXT_BUF(text);
    struct json_out out = json_out_object(&text);
    purged_subjects_put(&scan, listed, &(struct holes_sample){.subjects = json_span_text(earlier)},
                        &out);
    json_close(&out, '}');
    assert_string_equal(text.text, expected);
}

static void only_a_literal_subject_without_any_message_is_named(void **)
{
    expect_subjects(&lists, NULL, "{\"subjects\":[" ENTRY("c", 90, 7) "]}");
}

static void a_subject_that_is_written_again_keeps_its_old_bound(void **)
{
    expect_subjects(&lists, "[" ENTRY("a", 50, 8) "," ENTRY("c", 50, 3) "," ENTRY("e", 50, 1) "]",
                    "{\"subjects\":[" ENTRY("a", 50, 7) "," ENTRY("c", 90, 7) "]}");
}

static void without_lists_the_valid_entries_stay_until_the_origin_starts_after_them(void **)
{
    expect_subjects(
        &(struct subject_lists){0},
        "[" ENTRY("a", 50, 8) "," ENTRY("b", 9, 3) "," ENTRY("", 50, 1) "," ENTRY(">", 50, 1) "]",
        "{\"subjects\":[" ENTRY("a", 50, 8) "]}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_literal_subject_without_any_message_is_named),
        cmocka_unit_test(a_subject_that_is_written_again_keeps_its_old_bound),
        cmocka_unit_test(without_lists_the_valid_entries_stay_until_the_origin_starts_after_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
