/*
 * test_spawn.c - a process that cannot outlive the one who started it.
 */
#include "support/cmocka_all.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/spawn.h"

static pid_t start(const char *const *argv, int out_fd)
{
    struct process_spawn spawn = {
        .path = argv[0], .argv = argv, .stdin_fd = -1, .stdout_fd = out_fd, .stderr_fd = -1};
    struct err err = {.status = ST_OK};
    pid_t child = 0;
    return spawn_process(&spawn, "a test", &child, &err) == ST_OK ? child : 0;
}

static void its_output_is_ours(void **state)
{
    static const char *const argv[] = {"/bin/echo", "here", NULL};
    char words[16] = "";
    int ends[2], status = -1;
    (void)state;
    assert_int_equal(pipe(ends), 0);
    pid_t child = start(argv, ends[1]);
    assert_true(child > 0);
    close(ends[1]);
    assert_int_equal(read(ends[0], words, sizeof(words) - 1), 5);
    assert_string_equal(words, "here\n");
    close(ends[0]);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void what_cannot_run_is_told(void **state)
{
    static const char *const argv[] = {"/nowhere/at/all", NULL};
    struct process_spawn spawn = {
        .path = argv[0], .argv = argv, .stdin_fd = -1, .stdout_fd = -1, .stderr_fd = -1};
    struct err err = {.status = ST_OK};
    pid_t child = 0;
    (void)state;
    assert_int_equal(spawn_process(&spawn, "a test", &child, &err), ST_IO);
    assert_non_null(strstr(err.text, "/nowhere/at/all"));
    assert_int_equal(child, 0);
}

/* The grandchild holds the pipe open for as long as it lives. */
static void it_dies_with_who_started_it(void **state)
{
    static const char *const argv[] = {"/bin/sleep", "600", NULL};
    char nothing;
    int ends[2], ready[2];
    (void)state;
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(pipe(ready), 0);
    pid_t parent = fork();
    if (parent == 0) {
        pid_t child = start(argv, ends[1]);
        (void)!write(ready[1], &child, sizeof(child));
        (void)pause();
        _exit(0);
    }
    pid_t child = 0;
    assert_int_equal(read(ready[0], &child, sizeof(child)), sizeof(child));
    assert_true(child > 0);
    close(ends[1]);
    assert_int_equal(kill(parent, SIGKILL), 0);
    assert_int_equal(waitpid(parent, NULL, 0), parent);
    assert_int_equal(read(ends[0], &nothing, 1), 0);
    close(ends[0]);
    close(ready[0]);
    close(ready[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(its_output_is_ours),
        cmocka_unit_test(what_cannot_run_is_told),
        cmocka_unit_test(it_dies_with_who_started_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
