/*
 * test_option.c - the option parser.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/option.h"

struct values {
    bool is_loud;
    const char *name;
    struct option_list tags;
    int64_t wait_ns;
    struct option_number count, digit;
};

#define IN(member) OPTION_IN(struct values, member)

static const struct option_range digit_range = {1, 9, "a digit"};
static const struct option_spec table[] = {
    {"--loud", NULL, "one line\nand another", IN(is_loud), .letter = 'l'},
    {"--name", "TEXT", "a name", IN(name), .letter = 'n'},
    {"--tag", "TAG", NULL, IN(tags)},
    {"--wait", "TIME", NULL, IN(wait_ns)},
    {"--count", "N", NULL, IN(count)},
    {"--digit", "N", NULL, IN(digit), .range = &digit_range},
    {0},
};

static struct values values;
static struct option_set set;
static struct option_parser parser;

static void begin(const char *const *args)
{
    values = (struct values){0};
    set = (struct option_set){.table = table, .values = &values};
    parser = (struct option_parser){.args = args, .sets = &set, .set_count = 1};
    while (args[parser.count] != NULL) {
        parser.count++;
    }
}

#define ARGS(...) ((const char *const[]){__VA_ARGS__, NULL})

static void assert_operand(const char *text)
{
    assert_int_equal(option_next(&parser), OPTION_OPERAND);
    assert_string_equal(parser.arg, text);
}

static void assert_mistake(const char *const *args, const char *text)
{
    struct err err = {0};
    begin(args);
    assert_int_equal(option_error(&parser, option_next(&parser), &err), ST_INVALID);
    assert_string_equal(err.text, text);
}

static void each_kind_is_stored_in_either_spelling(void **state)
{
    (void)state;
    begin(ARGS("-l", "--name", "a", "-n=b=c", "--tag", "--loud", "--tag=y", "--wait=2s", "--count",
               "0"));
    assert_int_equal(option_next(&parser), OPTION_END);
    assert_true(values.is_loud);
    assert_string_equal(values.name, "b=c");
    assert_int_equal(values.tags.count, 2);
    assert_string_equal(values.tags.rows[0], "--loud");
    assert_int_equal(values.wait_ns, 2 * NS_PER_S);
    assert_true(values.count.is_given);
    assert_false(values.digit.is_given);
    assert_string_equal(set.last, "--count");
}

static void operands_mix_with_options_until_two_dashes(void **state)
{
    (void)state;
    begin(ARGS("a", "--digit", "9", "-", "", "--", "--loud", "--"));
    assert_operand("a");
    assert_operand("-");
    assert_operand("");
    assert_operand("--loud");
    assert_operand("--");
    assert_int_equal(option_next(&parser), OPTION_END);
    assert_int_equal(values.digit.value, 9);
    assert_false(values.is_loud);
}

static void long_only_takes_one_dash_as_an_operand(void **state)
{
    (void)state;
    begin(ARGS("-5", "-l", "--"));
    parser.is_long_only = true;
    assert_operand("-5");
    assert_operand("-l");
    assert_int_equal(option_next(&parser), OPTION_UNKNOWN);
}

static void each_mistake_has_its_message(void **state)
{
    (void)state;
    assert_mistake(ARGS("--nam=secret"), "unknown option --nam; did you mean --name?");
    assert_mistake(ARGS("--xxxxxxxx"), "unknown option --xxxxxxxx");
    assert_mistake(ARGS("-l=1"), "unknown option -l");
    assert_mistake(ARGS("--loud=1"), "--loud takes no value");
    assert_mistake(ARGS("-n"), "--name needs a value: TEXT");
    assert_mistake(ARGS("--tag="), "--tag needs a value, not an empty one");
    assert_mistake(ARGS("--wait", "99ms"), "--wait needs a duration such as 3s, at least 100ms");
    assert_mistake(ARGS("--count", "1000001"), "--count needs a whole number");
    assert_mistake(ARGS("--digit", "0"), "--digit needs a digit");
    assert_mistake(ARGS("--digit", "10"), "--digit needs a digit");
}

static void a_full_list_is_a_mistake(void **state)
{
    (void)state;
    const char *args[OPTIONS_LIST + 2] = {NULL};
    for (size_t i = 0; i <= OPTIONS_LIST; i++) {
        args[i] = "--tag=x";
    }
    assert_mistake(args, "--tag is given too often");
    assert_int_equal(values.tags.count, OPTIONS_LIST);
}

static void a_shared_name_goes_to_the_set_with_values(void **state)
{
    (void)state;
    static const struct option_spec other[] = {
        {"--name", "N", NULL, IN(count)}, {"--only", "N", NULL, IN(count)}, {0}};
    struct option_set sets[] = {{.table = other}, {.table = table, .values = &values}};
    begin(ARGS("--name", "a", "--only", "1", "--only", "x"));
    parser.sets = sets;
    parser.set_count = 2;
    assert_int_equal(option_next(&parser), OPTION_BAD_VALUE);
    assert_string_equal(values.name, "a");
    assert_false(values.count.is_given);
    assert_string_equal(sets[0].last, "--only");
}

static void given_options_are_found_by_name(void **state)
{
    (void)state;
    begin(ARGS("--count", "0", "--tag", "x"));
    assert_null(option_first_given(table, &values, NULL));
    assert_int_equal(option_next(&parser), OPTION_END);
    assert_string_equal(option_first_given(table, &values, NULL), "--tag");
    assert_string_equal(option_first_given(table, &values, ARGS("--wait", "--count")), "--count");
    assert_null(option_first_given(table, &values, ARGS("--name", "--loud", "--absent")));
}

static void an_unknown_word_gets_the_nearest_or_all(void **state)
{
    (void)state;
    struct err near = {0}, far = {0};
    (void)option_unknown_word("verb", "fenec", ARGS("fence", "flip"), 2, &near);
    (void)option_unknown_word("verb", "zzz", ARGS("fence", "flip"), 2, &far);
    assert_string_equal(near.text, "unknown verb fenec; did you mean fence?");
    assert_string_equal(far.text, "unknown verb zzz; expected one of: fence, flip");
}

static void help_lists_the_options_that_have_some(void **state)
{
    (void)state;
    char *text = NULL;
    size_t length = 0;
    FILE *stream = open_memstream(&text, &length);
    assert_non_null(stream);
    option_print(table, 11, stream);
    assert_int_equal(fclose(stream), 0);
    assert_string_equal(text, "  --loud       one line\n"
                              "               and another\n"
                              "  --name TEXT  a name\n");
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_kind_is_stored_in_either_spelling),
        cmocka_unit_test(operands_mix_with_options_until_two_dashes),
        cmocka_unit_test(long_only_takes_one_dash_as_an_operand),
        cmocka_unit_test(each_mistake_has_its_message),
        cmocka_unit_test(a_full_list_is_a_mistake),
        cmocka_unit_test(a_shared_name_goes_to_the_set_with_values),
        cmocka_unit_test(given_options_are_found_by_name),
        cmocka_unit_test(an_unknown_word_gets_the_nearest_or_all),
        cmocka_unit_test(help_lists_the_options_that_have_some),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
