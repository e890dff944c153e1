/*
 * test_assert.c - a broken rule names itself and stops the program; a kept one costs nothing.
 */
#include "farshore/base/assert.h"

#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "support/cmocka_all.h"

static void kept_rule_goes_on(void **state)
{
    (void)state;
    FS_ASSERT(1 + 1 == 2);
}

static void give_back(void)
{
    (void)!write(STDERR_FILENO, "given back\n", 11);
}

/* What a child prints that breaks a rule; it must end by SIGABRT. */
static void expect_printed(void (*hook)(void), const char *wanted)
{
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        const struct rlimit no_core = {0, 0};
        (void)setrlimit(RLIMIT_CORE, &no_core);
        (void)signal(SIGABRT, SIG_DFL);
        (void)dup2(ends[1], STDERR_FILENO);
        fs_assert_before_print(hook);
        fs_assert_failed("sky == blue", "weather.c", 42);
    }
    close(ends[1]);
    char text[256] = "";
    size_t used = 0;
    for (ssize_t count = 1; count > 0 && used < sizeof text - 1; used += (size_t)count) {
        count = read(ends[0], text + used, sizeof text - 1 - used);
        assert_true(count >= 0);
    }
    close(ends[0]);
    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_string_equal(text, wanted);
    assert_true(WIFSIGNALED(status));
    assert_int_equal(WTERMSIG(status), SIGABRT);
}

static void broken_rule_prints_its_place_and_aborts(void **state)
{
    (void)state;
    expect_printed(NULL, "farshore: bug: weather.c:42: sky == blue\n");
}

static void the_terminal_is_given_back_before_the_line_is_printed(void **state)
{
    (void)state;
    expect_printed(give_back, "given back\nfarshore: bug: weather.c:42: sky == blue\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(kept_rule_goes_on),
        cmocka_unit_test(broken_rule_prints_its_place_and_aborts),
        cmocka_unit_test(the_terminal_is_given_back_before_the_line_is_printed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
