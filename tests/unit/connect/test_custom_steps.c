/*
 * test_custom_steps.c - configured commands, run by the executor as real processes in a temporary folder.
 */
#include "support/cmocka_all.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "actions/client/api_impl.h"
#include "farshore/actions/run.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/connect/custom_steps.h"

#define MOST 4
#define COUNTS "echo x >> ran"
#define SH(script) "[sh, -c, '" script "']"

static struct world {
    char folder[64], path[96];
    struct config config;
    struct plan_step steps[MOST];
    struct journal_step known[MOST];
    char ids[MOST][64], phases[MOST][32];
    size_t count;
    const char *to;
    enum custom_decision decision;
    enum outcome outcome; /* of the last step that ended */
    char text[ERR_TEXT_BYTES], value[128];
    struct run_report report;
} world;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
typeof(journal_outcome) __wrap_journal_outcome;
typeof(journal_end) __wrap_journal_end;
typeof(journal_value) __wrap_journal_value;
typeof(api_pass) __wrap_api_pass;

enum fs_status __wrap_journal_outcome(struct journal *journal, const char *step,
                                      const struct journal_answer *outcome, struct err *err)
{
    (void)journal, (void)step, (void)err;
    world.outcome = outcome->outcome;
    text_copy(world.text, sizeof(world.text), outcome->text);
    return ST_OK;
}

enum fs_status __wrap_journal_end(struct journal *journal, bool is_done, const char *text,
                                  const char *counts, struct err *err)
{
    (void)counts;
    (void)journal, (void)is_done, (void)text, (void)err;
    return ST_OK;
}

enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err)
{
    (void)journal, (void)step, (void)name, (void)err;
    text_copy(world.value, sizeof(world.value), json);
    return ST_OK;
}

enum fs_status __wrap_api_pass(const struct api_right *right, const struct api_passing *passing,
                               struct api_reply *reply, struct err *err)
{
    (void)right;
    return passing->send(passing->context, reply, err);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static int begin(void **state)
{
    (void)state;
    world = (struct world){.folder = "/tmp/farshore-steps-XXXXXX", .to = "b"};
    assert_non_null(mkdtemp(world.folder));
    (void)snprintf(world.path, sizeof(world.path), "%s/farshore.yaml", world.folder);
    return 0;
}

static const char *in_folder(const char *name)
{
    static char path[128];
    (void)snprintf(path, sizeof(path), "%s/%s", world.folder, name);
    return path;
}

static int end(void **state)
{
    (void)state;
    config_destroy(&world.config);
    (void)unlink(in_folder("ran"));
    (void)unlink(in_folder("pipe"));
    return rmdir(world.folder);
}

static const char *ran(void)
{
    static char text[128];
    int fd = open(in_folder("ran"), O_RDONLY | O_CLOEXEC);
    ssize_t count = fd >= 0 ? read(fd, text, sizeof(text) - 1) : 0;
    text[count > 0 ? count : 0] = '\0';
    if (fd >= 0) {
        close(fd);
    }
    return text;
}

static void configure(const char *steps)
{
    static struct config_problems problems;
    char text[2048];
    (void)snprintf(text, sizeof(text),
                   "version: 1\nregions:\n  - {name: a, role: primary, nats: {urls: [nats://a]}}\n"
                   "  - {name: b, role: standby, nats: {urls: [nats://b]}}\n"
                   "failover: {steps: [%s]}\n",
                   steps);
    config_destroy(&world.config);
    if (config_parse(text, strlen(text), &world.config, &problems) != ST_OK) {
        fail_msg("%s", problems.rows[0].text);
    }
    world.config.path = world.path;
    const struct custom_steps custom = config_custom_steps(&world.config, VERB_FAILOVER);
    for (size_t i = 0; i < custom.count; i++) {
        const struct custom_step *row = &custom.rows[i];
        (void)snprintf(world.ids[i], sizeof(world.ids[i]), CUSTOM_STEP_PREFIX "%s", row->name);
        (void)snprintf(world.phases[i], sizeof(world.phases[i]), "\"%s\"",
                       name_of(&names_custom_phase, row->phase));
        world.steps[i] = (struct plan_step){.kind = row->kind,
                                            .id = world.ids[i],
                                            .title = row->title,
                                            .body = row->body,
                                            .values = {{CUSTOM_STEP_PHASE, world.phases[i]}},
                                            .value_count = 1};
    }
    world.count = custom.count;
}

static enum fs_status open_call(void *context, const struct plan_step *step,
                                struct custom_call **out, struct err *err)
{
    const struct custom_run run = {.run = "R1", .verb = VERB_FAILOVER, .from = "a", .to = world.to};
    (void)context;
    return custom_call_open(&world.config, &run, step, out, err);
}

static enum custom_decision decide(void *context, const struct plan_step *step)
{
    (void)context, (void)step;
    return world.decision;
}

/* As a resumed run whose journal has this state for the first step. */
static void execute(enum step_state state)
{
    const struct run_custom custom = {
        .open = open_call, .close = custom_call_close, .decision = decide};
    const struct journal_state story = {.steps = world.known, .step_count = world.count};
    world.known[0] = (struct journal_step){.state = state, .sent = state == STEP_UNSURE ? 1 : 0};
    run_steps(&(struct run_options){.steps = world.steps,
                                    .step_count = world.count,
                                    .logged = &story,
                                    .max_wait_ns = INT64_MAX,
                                    .operator_ = "ada",
                                    .custom = &custom},
              &world.report);
}

static void expect(enum step_state state, enum outcome outcome, const char *part, const char *file)
{
    execute(state);
    if (strstr(world.text, part) == NULL) {
        fail_msg("\"%s\" lacks \"%s\"", world.text, part);
    }
    assert_int_equal(world.outcome, outcome);
    assert_int_equal(world.report.result == RESULT_DONE, outcome == OUTCOME_OK);
    assert_string_equal(ran(), file);
}

static void a_command_gets_the_run_as_arguments_and_variables(void **state)
{
    (void)state;
    assert_int_equal(setenv("FARSHORE_TO", "inherited", 1), 0);
    configure("{name: db, env: [{name: MODE, value: 'to-{to}'}], command: [sh, -c, "
              "'echo \"$0|$1|$FARSHORE_RUN $FARSHORE_VERB $FARSHORE_FROM $FARSHORE_TO "
              "$FARSHORE_STEP $MODE\" > ran', '{run} {verb} {from}{to} {step}', '{x}; $HOME']}");
    expect(STEP_NOT_STARTED, OUTCOME_OK, "command: succeeded",
           "R1 failover ab db|{x}; $HOME|R1 failover a b db to-b\n");
}

static void a_failure_stops_the_later_steps(void **state)
{
    (void)state;
    configure(
        "{name: db, command: " SH("echo no >&2; exit 3") "}, {name: b, command: " SH(COUNTS) "}");
    expect(STEP_NOT_STARTED, OUTCOME_REFUSED, "failed with status 3: no", "");
    assert_int_equal(world.report.result, RESULT_STOPPED);
}

static void a_kill_or_a_timeout_is_unknown_and_not_repeated(void **state)
{
    (void)state;
    configure("{name: db, command: " SH(COUNTS "; kill -9 $$") "}");
    expect(STEP_NOT_STARTED, OUTCOME_UNKNOWN, "killed by signal 9", "x\n");
    expect(STEP_UNSURE, OUTCOME_UNKNOWN, "--run-again db or --take-as-done db", "x\n");
    configure("{name: db, command: " SH(COUNTS "; exit 137") ", verify: ['false']}");
    expect(STEP_NOT_STARTED, OUTCOME_UNKNOWN, "is not done", "x\nx\n");
    configure("{name: db, timeout: 1s, command: [sleep, '600']}");
    expect(STEP_NOT_STARTED, OUTCOME_UNKNOWN, "timed out", "x\nx\n");
}

static void the_verify_command_settles_a_step(void **state)
{
    (void)state;
    configure("{name: db, command: " SH(COUNTS) ", verify: ['true']}");
    expect(STEP_UNSURE, OUTCOME_OK, "the step is done", "");
    expect(STEP_NOT_STARTED, OUTCOME_OK, "the step is done", "");
    configure("{name: db, command: " SH(COUNTS) ", verify: [./missing]}");
    expect(STEP_UNSURE, OUTCOME_UNKNOWN, "cannot tell", "");
    configure("{name: db, command: " SH(COUNTS) ", verify: " SH("exit 2") "}");
    expect(STEP_UNSURE, OUTCOME_UNKNOWN, "cannot tell", "");
    expect(STEP_NOT_STARTED, OUTCOME_OK, "succeeded", "x\n");
    configure("{name: db, command: " SH(COUNTS) ", verify: ['false']}");
    expect(STEP_UNSURE, OUTCOME_OK, "succeeded", "x\nx\n");
    configure("{name: db, command: " SH("echo y > ran; kill -9 $$") ", verify: [grep, y, ran]}");
    expect(STEP_NOT_STARTED, OUTCOME_OK, "the step is done", "y\n");
}

static void the_operator_settles_a_step(void **state)
{
    (void)state;
    configure("{name: db, command: " SH(COUNTS) ", verify: ['true']}");
    world.decision = CUSTOM_TAKE_AS_DONE;
    expect(STEP_UNSURE, OUTCOME_OK, "taken as done by ada", "");
    assert_string_equal(world.value, "{\"action\":\"take-as-done\",\"operator\":\"ada\"}");
    world.decision = CUSTOM_RUN_AGAIN;
    expect(STEP_UNSURE, OUTCOME_OK, "run again by ada", "x\n");
    assert_string_equal(world.value, "{\"action\":\"run-again\",\"operator\":\"ada\"}");
}

static void only_the_configuration_names_a_command(void **state)
{
    (void)state;
    configure("{name: db, command: " SH(COUNTS) "}");
    world.to = "-rf";
    expect(STEP_NOT_STARTED, OUTCOME_REFUSED, "not a plain name", "");
    world.to = "b";
    world.steps[0].body = "{\"phase\":\"before-dns\",\"timeout_ms\":60000,"
                          "\"command\":[\"sh\",\"-c\",\"echo other > ran\"]}";
    expect(STEP_NOT_STARTED, OUTCOME_REFUSED, "differs from the journal", "");
    world.decision = CUSTOM_RUN_AGAIN;
    expect(STEP_UNSURE, OUTCOME_REFUSED, "differs from the journal", "");
}

static void output_is_clean_bounded_and_without_secrets(void **state)
{
    (void)state;
    assert_int_equal(setenv("STEP_PIN", "a b!", 1), 0);
    configure("{name: db, env: [{name: PIN, value_env: STEP_PIN}], command: " SH(
        "yes | head -c 300000; printf \"\\033[2J<$PIN> end\"") "}");
    expect(STEP_NOT_STARTED, OUTCOME_OK, "<***> end", "");
    assert_null(strchr(world.text, '\033'));
    assert_in_range(strlen(world.text), 200, 300);
}

static void a_hidden_literal_reaches_the_command_but_not_its_result(void **state)
{
    (void)state;
    configure("{name: db, command: [sh, -c, 'echo $0 > ran; echo $0 4x2; exit 1', "
              "'http://h/?pin=4x2']}");
    expect(STEP_NOT_STARTED, OUTCOME_REFUSED, "status 1: http://h/?pin=*** ***",
           "http://h/?pin=4x2\n");
}

/* The grandchild holds the pipe open, so the pipe ends when it dies. */
static void a_command_dies_with_farshore(void **state)
{
    char byte = 0;
    (void)state;
    configure("{name: db, timeout: 1h, command: " SH("(echo; exec sleep 3600) > pipe & wait") "}");
    assert_int_equal(mkfifo(in_folder("pipe"), 0600), 0);
    pid_t pid = fork();
    if (pid == 0) {
        execute(STEP_NOT_STARTED);
        _exit(0);
    }
    int fd = open(in_folder("pipe"), O_RDONLY | O_CLOEXEC);
    assert_int_equal(read(fd, &byte, 1), 1);
    assert_int_equal(kill(pid, SIGKILL), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    assert_int_equal(read(fd, &byte, 1), 0);
    close(fd);
}

static void what_is_missing_is_named(void **state)
{
    struct custom_problems problems;
    struct ready_custom_steps survey;
    (void)state;
    close(open(in_folder("ran"), O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
    configure("{name: a, command: [sh]}, {name: b, command: [./ran]}, "
              "{name: c, command: [sh], verify: [no-such-program]}, "
              "{name: d, http: {url_file: absent}}");
    const struct custom_steps steps = custom_steps_check(&world.config, VERB_FAILOVER, &problems);
    assert_null(steps.problems[0]);
    assert_string_equal(steps.problems[1], "the program ./ran is not executable");
    assert_string_equal(steps.problems[2], "the program no-such-program is not in PATH");
    assert_string_equal(steps.problems[3], "the file for the URL (line 5) cannot be read");
    custom_steps_survey(&world.config, &survey);
    assert_int_equal(survey.failing, 3);
    assert_true(survey.fails_failover);
    for (size_t i = 1; i < 4; i++) {
        assert_non_null(strstr(survey.problem, steps.problems[i]));
    }
}

static void a_missing_variable_is_named_unless_it_looks_like_a_secret(void **state)
{
    struct custom_problems problems;
    (void)state;
    configure("{name: a, command: sh, env: [{name: A, value_env: TEST_UNSET_TOKEN}]},"
              "{name: b, command: sh, env: [{name: B, value_env: "
              "SUAKYA2B3A2B3A2B3A2B3A2B3A2B3A2B3A2B3A2B3A2B3A2B3A2B3A2B3}]}");
    const struct custom_steps steps = custom_steps_check(&world.config, VERB_FAILOVER, &problems);
    assert_string_equal(steps.problems[0],
                        "the variable $TEST_UNSET_TOKEN for A (line 5) is not set");
    assert_null(strstr(steps.problems[1], "SUAKY"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_command_gets_the_run_as_arguments_and_variables),
        TEST(a_failure_stops_the_later_steps),
        TEST(a_kill_or_a_timeout_is_unknown_and_not_repeated),
        TEST(the_verify_command_settles_a_step),
        TEST(the_operator_settles_a_step),
        TEST(only_the_configuration_names_a_command),
        TEST(output_is_clean_bounded_and_without_secrets),
        TEST(a_hidden_literal_reaches_the_command_but_not_its_result),
        TEST(a_command_dies_with_farshore),
        TEST(what_is_missing_is_named),
        TEST(a_missing_variable_is_named_unless_it_looks_like_a_secret),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
