/*
 * test_subprocess.c - a program runs without a shell, within its limits, and leaves nothing behind.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/base/subprocess.h"

#define ARGV(...) ((const char *const[]){__VA_ARGS__, NULL})
#define SHELL(script) ARGV("sh", "-c", script)

struct outcome {
    enum fs_status status;
    bool has_started;
    struct err err;
    char output[256], errors_end[16];
};

static struct outcome run(struct subprocess program)
{
    struct outcome out = {0};
    struct subprocess_result result;
    program.name = "test";
    program.timeout_ns = program.timeout_ns > 0 ? program.timeout_ns : 10 * NS_PER_MINUTE;
    program.max_output_bytes = program.max_output_bytes > 0 ? program.max_output_bytes : 1000;
    out.status = subprocess_run(&program, &result, &out.err);
    out.has_started = result.has_started;
    assert_true(result.output.length <= program.max_output_bytes && result.errors.length <= 16384);
    (void)snprintf(out.output, sizeof(out.output), "%.200s", result.output.text);
    size_t skipped = result.errors.length > 8 ? result.errors.length - 8 : 0;
    (void)snprintf(out.errors_end, sizeof(out.errors_end), "%.8s", result.errors.text + skipped);
    subprocess_result_end(&result);
    return out;
}

/* Every process of the group inherits a pipe, which ends only when all of them are dead. */
static struct outcome run_and_wait_for_group(struct subprocess program)
{
    int ends[2];
    char byte = 0;
    assert_int_equal(pipe(ends), 0);
    program.inherits_descriptors = true;
    struct outcome out = run(program);
    close(ends[1]);
    assert_int_equal(read(ends[0], &byte, 1), 0);
    close(ends[0]);
    return out;
}

static void arguments_are_not_interpreted(void **state)
{
    (void)state;
    struct outcome out = run((struct subprocess){.argv = ARGV("echo", "$HOME; *", "a  b")});
    assert_int_equal(out.status, ST_OK);
    assert_string_equal(out.output, "$HOME; * a  b\n");
}

static void input_directory_and_environment_are_given(void **state)
{
    (void)state;
    struct outcome out =
        run((struct subprocess){.argv = SHELL("cat; pwd -P"), .input = "in\n", .directory = "/"});
    assert_int_equal(out.status, ST_OK);
    assert_string_equal(out.output, "in\n/\n");
    out = run((struct subprocess){.argv = ARGV("env"), .envp = ARGV("ONLY=this")});
    assert_string_equal(out.output, "ONLY=this\n");
}

static void large_input_need_not_be_read(void **state)
{
    static char input[1 << 20];
    (void)state;
    memset(input, 'x', sizeof(input) - 1);
    assert_int_equal(run((struct subprocess){.argv = ARGV("true"), .input = input}).status, ST_OK);
    assert_string_equal(run((struct subprocess){.argv = ARGV("wc", "-c"), .input = input}).output,
                        "1048575\n");
}

static void other_descriptors_are_closed_unless_wanted(void **state)
{
    const char *const *argv = ARGV("test", "-e", "/proc/self/fd/77");
    (void)state;
    assert_int_equal(dup2(STDERR_FILENO, 77), 77);
    assert_int_equal(run((struct subprocess){.argv = argv}).status, ST_REFUSED);
    assert_int_equal(run((struct subprocess){.argv = argv, .inherits_descriptors = true}).status,
                     ST_OK);
    close(77);
}

static void a_missing_program_has_not_started(void **state)
{
    (void)state;
    struct outcome out = run((struct subprocess){.argv = ARGV("/nonexistent/program")});
    assert_int_equal(out.status, ST_NOT_FOUND);
    assert_false(out.has_started);
    assert_string_equal(out.err.text, "test: cannot be started: No such file or directory");
    out = run((struct subprocess){.argv = SHELL("exit 127")});
    assert_true(out.has_started);
}

static void a_file_without_interpreter_is_not_given_to_a_shell(void **state)
{
    char path[] = "subprocess-XXXXXX";
    char relative[32];
    int fd = mkstemp(path);
    (void)state;
    assert_int_equal(write(fd, "echo ran\n", 9), 9);
    assert_int_equal(fchmod(fd, 0700), 0);
    close(fd);
    (void)snprintf(relative, sizeof(relative), "./%s", path);
    struct outcome out = run((struct subprocess){.argv = ARGV(relative)});
    unlink(path);
    assert_false(out.has_started);
}

static void a_failure_keeps_the_end_of_standard_error(void **state)
{
    (void)state;
    struct outcome out =
        run((struct subprocess){.argv = SHELL("yes | head -c 300000 >&2; echo bad >&2; exit 3")});
    assert_int_equal(out.status, ST_REFUSED);
    assert_string_equal(out.err.text, "test: failed with status 3");
    assert_string_equal(out.errors_end, "y\ny\nbad\n");
}

static void output_is_bounded(void **state)
{
    (void)state;
    assert_int_equal(run((struct subprocess){.argv = ARGV("yes")}).status, ST_INVALID);
    assert_int_equal(run((struct subprocess){.argv = SHELL("yes | head -c 1000")}).status, ST_OK);
}

static void the_deadline_kills_the_group(void **state)
{
    (void)state;
    struct outcome out = run_and_wait_for_group(
        (struct subprocess){.argv = SHELL("sleep 1000 & wait"), .timeout_ns = 200 * NS_PER_MS});
    assert_int_equal(out.status, ST_TIMEOUT);
    assert_string_equal(out.err.text, "test: timed out after 0.2 s");
}

static void a_crash_kills_the_group(void **state)
{
    (void)state;
    struct outcome out =
        run_and_wait_for_group((struct subprocess){.argv = SHELL("sleep 1000 & kill -9 $$")});
    assert_int_equal(out.status, ST_REFUSED);
    assert_string_equal(out.err.text, "test: killed by signal 9");
}

static void stopping_cancels_it(void **state)
{
    atomic_bool is_stopping = true;
    (void)state;
    struct outcome out = run_and_wait_for_group(
        (struct subprocess){.argv = ARGV("sleep", "1000"), .is_stopping = &is_stopping});
    assert_int_equal(out.status, ST_AGAIN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(arguments_are_not_interpreted),
        cmocka_unit_test(input_directory_and_environment_are_given),
        cmocka_unit_test(large_input_need_not_be_read),
        cmocka_unit_test(other_descriptors_are_closed_unless_wanted),
        cmocka_unit_test(a_missing_program_has_not_started),
        cmocka_unit_test(a_file_without_interpreter_is_not_given_to_a_shell),
        cmocka_unit_test(a_failure_keeps_the_end_of_standard_error),
        cmocka_unit_test(output_is_bounded),
        cmocka_unit_test(the_deadline_kills_the_group),
        cmocka_unit_test(a_crash_kills_the_group),
        cmocka_unit_test(stopping_cancels_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
