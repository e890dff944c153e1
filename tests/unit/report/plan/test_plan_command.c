/*
 * test_plan_command.c - the command that a plan prints, as /bin/sh and the option parser read it.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "farshore/failover/plan_request.h"
#include "report/plan/plan_command.h"

#define NAME "-R&D'\";$(echo)`echo`<%s{x}:é!#"
#define WORDS_MOST 32

/* The arguments that a shell gives to farshore; they live until the next call. */
static int paste(const char *command, char **words)
{
    static char printed[4096];
    struct strbuf script;
    strbuf_init(&script, alloc_heap());
    strbuf_put(&script, "farshore() { printf '%s\\n' farshore \"$@\"; }; ");
    strbuf_put(&script, command);
    /* NOLINTNEXTLINE(cert-env33-c,bugprone-command-processor): the shell is what is tested */
    FILE *shell = popen(script.text, "r");
    assert_non_null(shell);
    printed[fread(printed, 1, sizeof(printed) - 1, shell)] = '\0';
    assert_int_equal(pclose(shell), 0);
    strbuf_destroy(&script);
    int count = 0;
    for (char *rest = printed; rest != NULL && *rest != '\0' && count < WORDS_MOST;) {
        words[count++] = strsep(&rest, "\n");
    }
    return count;
}

static void parse(const char *command, struct options *options, struct plan_asked *asked)
{
    char *words[WORDS_MOST];
    struct command_line line;
    assert_int_equal(command_line_parse(paste(command, words), words, &line, NULL), ST_OK);
    *options = line.options;
    command_line_destroy(&line);
    assert_int_equal(plan_ask(options, asked, NULL), ST_OK);
}

static void names_come_through_a_shell_unchanged(void **state)
{
    (void)state;
    static struct plan_asked asked;
    struct guard_finding finding = {.id = "G23:" NAME, .state = GUARD_STOP, .is_waivable = true};
    const struct guard_report report = {.rows = &finding, .count = 1};
    const struct plan plan = {
        .verb = VERB_FAILOVER, .from = "rg1", .to = "rg2", .asked = NAME ",a\\,b"};
    struct options options;
    struct strbuf command;
    strbuf_init(&command, alloc_heap());
    plan_put_command(&plan, &report, &command);
    parse(command.text, &options, &asked);
    assert_int_equal(asked.request.stream_count, 2);
    assert_string_equal(asked.streams[0], NAME);
    assert_string_equal(asked.streams[1], "a,b");
    assert_string_equal(options.waive.rows[0], "G23:" NAME);
    assert_non_null(strstr(options.confirm, "failover rg2 0 accept redelivery "));
    plan_ask_end(&asked);
    strbuf_destroy(&command);
}

static void repeated_options_add_up(void **state)
{
    (void)state;
    static struct plan_asked asked;
    struct options options;
    parse("farshore run fence --streams A,B --skip X --streams=EU/C --skip Y", &options, &asked);
    assert_int_equal(asked.request.stream_count, 3);
    assert_string_equal(asked.streams[0], "A");
    assert_string_equal(asked.streams[2], "EU/C");
    assert_int_equal(options.skip.count, 2);
    assert_string_equal(options.skip.rows[0], "X");
    plan_ask_end(&asked);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_come_through_a_shell_unchanged),
        cmocka_unit_test(repeated_options_add_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
