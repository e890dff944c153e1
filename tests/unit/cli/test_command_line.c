/*
 * test_command_line.c - from argv to a command and its options; the list of commands.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "cli/commands.h"
#include "farshore/base/duration.h"
#include "farshore/lab/lab.h"

#define WORDS 8

static struct command_line line;
static struct err err;

/* Up to WORDS words behind the program's name; NULL ends them. */
static enum fs_status parse(const char *const *words)
{
    static char room[WORDS + 1][64];
    char *argv[WORDS + 2] = {room[WORDS]};
    int argc = 1;
    memset(&err, 0, sizeof(err));
    for (; words[argc - 1] != NULL; argc++) {
        strcpy(room[argc - 1], words[argc - 1]);
        argv[argc] = room[argc - 1];
    }
    command_line_destroy(&line);
    return command_line_parse(argc, argv, &line, &err);
}

#define PARSE(...) parse((const char *const[]){__VA_ARGS__, NULL})

static void options_stand_before_and_after_the_word(void **state)
{
    (void)state;
    assert_int_equal(PARSE("--config", "a.yaml", "status", "--json", "--for=1500ms"), ST_OK);
    assert_string_equal(line.options.config, "a.yaml");
    assert_string_equal(line.options.command, "status");
    assert_true(line.options.json);
    assert_int_equal(line.options.for_ns, 1500 * NS_PER_MS);
    assert_null(line.misplaced);
}

static void words_after_the_command_are_kept_in_order(void **state)
{
    (void)state;
    assert_int_equal(PARSE("config", "check", "--", "--odd.yaml"), ST_OK);
    assert_int_equal(line.options.operand_count, 2);
    assert_string_equal(line.options.operands[1], "--odd.yaml");
}

static void the_servers_command_is_left_alone(void **state)
{
    (void)state;
    assert_int_equal(PARSE("gate", "--", "nats-server", "-c", "a", "b", "c", "--help"), ST_OK);
    assert_int_equal(line.options.operand_count, 0);
    assert_null(line.options.config);
    assert_false(line.options.help);
    assert_int_equal(PARSE("gate", "--", "watch"), ST_OK);
    assert_string_equal(line.options.operands[0], "watch");
    assert_int_equal(PARSE("gate", "copy", "--", "-dir"), ST_OK);
    assert_string_equal(line.options.operands[1], "-dir");
}

static void the_labs_words_are_left_alone(void **state)
{
    (void)state;
    assert_int_equal(PARSE("lab", "up", "--whatever"), ST_OK);
    assert_int_equal(line.subcommand_at, 1);
    assert_int_equal(PARSE("lab", "--dir", "d", "--rate", "0"), ST_OK);
    assert_int_equal(line.subcommand_at, 0);
    const struct lab_options *lab = line.options.own;
    assert_string_equal(lab->dir, "d");
    assert_true(lab->rate_per_s.is_given);
    assert_int_equal(lab->rate_per_s.value, 0);
    assert_false(lab->extra_streams.is_given);
}

static void mistakes_are_named(void **state)
{
    (void)state;
    assert_int_equal(PARSE("--jsno"), ST_INVALID);
    assert_non_null(strstr(err.text, "did you mean --json?"));
    assert_int_equal(PARSE("--json=yes"), ST_INVALID);
    assert_non_null(strstr(err.text, "takes no value"));
    assert_int_equal(PARSE("--config"), ST_INVALID);
    assert_non_null(strstr(err.text, "needs a value: FILE"));
    assert_int_equal(PARSE("--for", "10"), ST_INVALID);
    assert_int_equal(PARSE("--interval", "1ms"), ST_INVALID);
    assert_int_equal(PARSE("--interval", "1h"), ST_INVALID);
    assert_int_equal(PARSE("lab", "--rate", "-1"), ST_INVALID);
    assert_int_equal(PARSE("--config", ""), ST_INVALID);
}

static void the_command_decides_what_an_option_means(void **state)
{
    (void)state;
    assert_int_equal(PARSE("--streams", "A,B", "plan", "fence", "--waive", "G4", "--waive=G5"),
                     ST_OK);
    assert_string_equal(line.options.stream_names.rows[0], "A,B");
    assert_int_equal(line.options.waive.count, 2);
    assert_string_equal(line.options.waive.rows[1], "G5");
    assert_null(line.misplaced);
    assert_int_equal(PARSE("lab", "--streams", "3"), ST_OK);
    assert_int_equal(((struct lab_options *)line.options.own)->extra_streams.value, 3);
    assert_int_equal(PARSE("export", "a.frec", "--from", "+5m"), ST_OK);
    assert_null(line.options.from); /* that is a region */
    assert_null(line.misplaced);
}

static void contexts_accumulate_and_a_value_is_no_command(void **state)
{
    (void)state;
    assert_int_equal(PARSE("--context", "plan", "--context=b", "-s", "export", "status", "--json"),
                     ST_OK);
    assert_int_equal(line.options.contexts.count, 2);
    assert_string_equal(line.options.url, "export");
    assert_null(line.misplaced);
}

static void a_letter_takes_its_value_in_three_ways(void **state)
{
    (void)state;
    assert_int_equal(PARSE("-c", "plan", "status"), ST_OK);
    assert_string_equal(line.options.config, "plan");
    assert_string_equal(line.options.command, "status");
    assert_int_equal(PARSE("status", "-c=a.yaml", "-V"), ST_OK);
    assert_string_equal(line.options.config, "a.yaml");
    assert_true(line.options.version);
    assert_int_equal(PARSE("-ca=b.yaml", "-snats://host:4222", "status"), ST_OK);
    assert_string_equal(line.options.config, "a=b.yaml");
    assert_string_equal(line.options.url, "nats://host:4222");
    assert_int_equal(PARSE("-Vx"), ST_INVALID);
    assert_int_equal(PARSE("-c"), ST_INVALID);
}

static void a_long_name_with_one_dash_is_no_letter(void **state)
{
    (void)state;
    assert_int_equal(PARSE("-config", "a.yaml"), ST_INVALID);
    assert_non_null(strstr(err.text, "did you mean --config?"));
    assert_int_equal(PARSE("status", "-server=host"), ST_INVALID);
    assert_non_null(strstr(err.text, "did you mean --server?"));
}

static void a_password_is_refused_and_not_repeated(void **state)
{
    (void)state;
    assert_int_equal(PARSE("--password=hunter2"), ST_INVALID);
    assert_non_null(strstr(err.text, "$NATS_PASSWORD"));
    assert_null(strstr(err.text, "hunter2"));
}

static void an_option_of_another_command_is_misplaced(void **state)
{
    (void)state;
    assert_int_equal(PARSE("plan", "fence", "--confirm", "yes"), ST_OK);
    assert_string_equal(line.misplaced, "--confirm");
    assert_null(line.options.confirm);
    assert_false(line.has_misplaced_discovery);
    assert_int_equal(PARSE("wall", "--watch", "-s", "host"), ST_OK);
    assert_true(line.has_misplaced_discovery);
}

/* The option of that name among all that a command takes, but for one; NULL when there is none. */
static const struct option_spec *find_other(const struct command *command,
                                            const struct option_spec *but)
{
    for (size_t i = 0; i <= COMMAND_GROUPS; i++) {
        const struct option_group *group =
            i < COMMAND_GROUPS ? command->options[i] : &global_options;
        for (size_t k = 0; group != NULL && group->table[k].name != NULL; k++) {
            if (&group->table[k] != but && strcmp(group->table[k].name, but->name) == 0) {
                return &group->table[k];
            }
        }
    }
    return NULL;
}

static void check_option(const struct command *command, const struct option_group *group,
                         const struct option_spec *option)
{
    const char *value = option->kind == OPTION_DURATION ? "1s" : "1";
    assert_int_equal(strncmp(option->name, "--", 2), 0);
    assert_int_equal(option->value == NULL, option->kind == OPTION_FLAG);
    assert_true(strlen(option->help) > 0);
    assert_true(option->offset <
                (group->own_bytes > 0 ? group->own_bytes : sizeof(struct options)));
    assert_null(find_other(command, option));

    /* Before the name, it works only if all options of one name agree on taking a value. */
    assert_int_equal(option->value != NULL ? PARSE(option->name, value, command->name)
                                           : PARSE(option->name, command->name),
                     ST_OK);
    assert_ptr_equal(line.command, command);
    assert_null(line.misplaced);
    const void *values = group->own_bytes > 0 ? line.options.own : &line.options;
    assert_non_null(
        option_first_given(group->table, values, (const char *const[]){option->name, NULL}));
}

static void every_command_is_complete_and_takes_its_options(void **state)
{
    (void)state;
    for (const struct command *const *at = command_list; *at != NULL; at++) {
        const struct command *command = *at;
        assert_ptr_equal(command_find(command->name), command);
        assert_true(strlen(command->summary) > 0);
        assert_non_null(command->details);
        assert_non_null(command->run);
        for (size_t i = 0; i < COMMAND_GROUPS && command->options[i] != NULL; i++) {
            for (size_t k = 0; command->options[i]->table[k].name != NULL; k++) {
                check_option(command, command->options[i], &command->options[i]->table[k]);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(options_stand_before_and_after_the_word),
        cmocka_unit_test(words_after_the_command_are_kept_in_order),
        cmocka_unit_test(the_servers_command_is_left_alone),
        cmocka_unit_test(the_labs_words_are_left_alone),
        cmocka_unit_test(mistakes_are_named),
        cmocka_unit_test(the_command_decides_what_an_option_means),
        cmocka_unit_test(contexts_accumulate_and_a_value_is_no_command),
        cmocka_unit_test(a_letter_takes_its_value_in_three_ways),
        cmocka_unit_test(a_long_name_with_one_dash_is_no_letter),
        cmocka_unit_test(a_password_is_refused_and_not_repeated),
        cmocka_unit_test(an_option_of_another_command_is_misplaced),
        cmocka_unit_test(every_command_is_complete_and_takes_its_options),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
