/*
 * test_own_process.c - the gate as a container's command, and the watcher's supervisor.
 *
 * Each test runs in a child, whose standard output is a pipe.
 */
#include "support/cmocka_all.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/own_process.h"

#define SETTINGS "umask; ulimit -c; ls /proc/$$/fd; exec grep -E '^Sig(Blk|Ign)' /proc/self/status"

struct child {
    pid_t pid;
    FILE *output;
    char text[1024];
};

static int release[2]; /* a byte on this pipe ends waits() */

static int changes_everything(const struct options *options)
{
    (void)options;
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
    (void)signal(SIGQUIT, SIG_IGN);
    return open("/dev/null", O_RDONLY) < 0;
}

static int refuses(const struct options *options)
{
    (void)options;
    return 78;
}

static int waits(const struct options *options)
{
    char byte = 0;
    (void)options;
    printf("%ld\n", (long)getpid());
    (void)fflush(stdout);
    return read(release[0], &byte, 1) != 1;
}

/* Without work, the script runs directly. Without a script, the work is supervised. */
static struct child start(int (*work)(const struct options *), const char *script,
                          const char *pid_file)
{
    int ends[2];
    char name[] = "sh", flag[] = "-c", text[256] = "";
    char *const program[] = {name, flag, text, NULL};
    assert_int_equal(pipe(ends), 0);
    (void)fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        (void)dup2(ends[1], STDOUT_FILENO);
        (void)close(ends[0]);
        (void)close(ends[1]);
        (void)umask(027);
        (void)snprintf(text, sizeof(text), "%s", script != NULL ? script : "");
        if (work == NULL) {
            (void)execvp(name, program);
            _exit(1);
        }
        own_process_init();
        _exit(script != NULL ? own_process_exec_after(work, NULL, pid_file, program)
                             : own_process_supervise(work, NULL));
    }
    (void)close(ends[1]);
    return (struct child){.pid = pid, .output = fdopen(ends[0], "r")};
}

static const char *read_line(struct child *child)
{
    assert_non_null(fgets(child->text, sizeof(child->text), child->output));
    return child->text;
}

static pid_t read_pid(struct child *child)
{
    return (pid_t)strtol(read_line(child), NULL, 10);
}

/* The output ends only when the work has ended too. Returns the status of waitpid(). */
static int finish(struct child *child)
{
    int status = 0;
    child->text[fread(child->text, 1, sizeof(child->text) - 1, child->output)] = '\0';
    (void)fclose(child->output);
    assert_int_equal(waitpid(child->pid, &status, 0), child->pid);
    return status;
}

static void the_program_inherits_nothing_of_farshore(void **state)
{
    (void)state;
    struct child direct = start(NULL, SETTINGS, NULL);
    assert_int_equal(finish(&direct), 0);
    struct child gated = start(changes_everything, SETTINGS, NULL);
    assert_int_equal(finish(&gated), 0);
    assert_non_null(strstr(gated.text, "0027"));
    assert_string_equal(gated.text, direct.text);
}

static void a_refusal_starts_no_program(void **state)
{
    (void)state;
    struct child child = start(refuses, "echo running", NULL);
    int status = finish(&child);
    assert_int_equal(WEXITSTATUS(status), 78);
    assert_string_equal(child.text, "");
}

static void the_servers_signals_do_not_disturb_the_wait(void **state)
{
    (void)state;
    char path[] = "/tmp/farshore-pid-XXXXXX", wanted[32], found[32] = "";
    int file = mkstemp(path);
    assert_int_equal(write(file, "999999999", 9), 9);
    struct child child = start(waits, "echo $$", path);
    (void)read_pid(&child);
    (void)snprintf(wanted, sizeof(wanted), "%ld", (long)child.pid);
    assert_true(pread(file, found, sizeof(found) - 1, 0) > 0);
    (void)close(file);
    (void)unlink(path);
    assert_string_equal(found, wanted);

    assert_int_equal(kill(child.pid, SIGHUP) | kill(child.pid, SIGUSR1) | kill(child.pid, SIGUSR2),
                     0);
    assert_int_equal(write(release[1], "", 1), 1);
    assert_int_equal(read_pid(&child), child.pid);
    assert_int_equal(finish(&child), 0);
}

static void a_stop_during_the_wait_starts_no_program(void **state)
{
    (void)state;
    static const int numbers[] = {SIGTERM, SIGKILL};
    for (size_t i = 0; i < 2; i++) {
        struct child child = start(waits, "echo running", NULL);
        (void)read_pid(&child);
        assert_int_equal(kill(child.pid, numbers[i]), 0);
        int status = finish(&child);
        assert_int_equal(WTERMSIG(status), numbers[i]);
        assert_null(strstr(child.text, "running"));
    }
}

static void the_supervisor_outlives_the_work(void **state)
{
    (void)state;
    struct child child = start(waits, NULL, NULL);
    pid_t first = read_pid(&child);
    assert_int_equal(kill(first, SIGKILL), 0);
    assert_non_null(strstr(read_line(&child), "exited with 137"));
    assert_int_equal(kill(child.pid, SIGALRM), 0); /* ends the pause */
    assert_int_not_equal(read_pid(&child), first);
    assert_int_equal(kill(child.pid, SIGTERM), 0);
    assert_int_equal(finish(&child), 0);

    child = start(refuses, NULL, NULL);
    assert_non_null(strstr(read_line(&child), "exited with 78"));
    assert_int_equal(kill(child.pid, SIGTERM), 0);
    assert_int_equal(finish(&child), 0);
}

static void a_program_with_shared_libraries_is_not_copied(void **state)
{
    (void)state;
    char dir[] = "/tmp/farshore-copy-XXXXXX";
    assert_non_null(mkdtemp(dir));
    assert_int_equal(own_process_copy_program(dir, NULL), ST_UNSUPPORTED);
    assert_int_equal(rmdir(dir), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_program_inherits_nothing_of_farshore),
        cmocka_unit_test(a_refusal_starts_no_program),
        cmocka_unit_test(the_servers_signals_do_not_disturb_the_wait),
        cmocka_unit_test(a_stop_during_the_wait_starts_no_program),
        cmocka_unit_test(the_supervisor_outlives_the_work),
        cmocka_unit_test(a_program_with_shared_libraries_is_not_copied),
    };
    return pipe(release) != 0 || cmocka_run_group_tests(tests, NULL, NULL) != 0;
}
