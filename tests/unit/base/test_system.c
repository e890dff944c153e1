/*
 * test_system.c - base/system.c on this kernel, on one that refuses newer calls, and without /proc.
 */
#include "farshore/base/system.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "support/cmocka_all.h"

#define WAIT_MS 20000

static const int refusals[] = {0, ENOSYS, EPERM};
static int refusal; /* the errno of calls that are newer than Linux 4.18; 0: they work */
static bool lacks_proc;

long __real_syscall(long number, ...);
long __wrap_syscall(long number, long a, long b, long c, long d);
int __real_access(const char *path, int mode);
int __wrap_access(const char *path, int mode);

long __wrap_syscall(long number, long a, long b, long c, long d)
{
    if (number == SYS_getdents64 ? lacks_proc : refusal != 0) {
        errno = refusal;
        return -1;
    }
    return __real_syscall(number, a, b, c, d);
}

int __wrap_access(const char *path, int mode)
{
    return __real_access(lacks_proc && strncmp(path, "/proc/", 6) == 0 ? "" : path, mode);
}

static int reset(void **state)
{
    (void)state;
    refusal = 0;
    lacks_proc = false;
    return 0;
}

static void descriptors_are_closed_on_any_kernel(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * ARRAY_COUNT(refusals); i++) {
        refusal = refusals[i / 2];
        lacks_proc = i % 2 == 1;
        assert_int_equal(dup2(STDERR_FILENO, 499), 499);
        assert_int_equal(dup2(STDERR_FILENO, 500), 500);
        assert_int_equal(dup2(STDERR_FILENO, 900), 900);
        system_close_from(500);
        assert_int_equal(close(499), 0);
        assert_int_equal(close(500), -1);
        assert_int_equal(close(900), -1);
    }
}

static void a_process_is_signalled_and_awaited_on_any_kernel(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(refusals); i++) {
        struct system_process process;
        refusal = refusals[i];
        pid_t pid = fork();
        if (pid == 0) {
            (void)sleep(60);
            _exit(0);
        }
        assert_true(system_process_open(&process, pid));
        assert_false(system_process_wait(&process, 20));
        assert_true(system_process_signal(&process, SIGKILL));
        assert_true(system_process_wait(&process, WAIT_MS)); /* although it is not reaped */
        assert_int_equal(waitpid(pid, NULL, 0), pid);
        assert_false(system_process_signal(&process, SIGKILL));
        file_close(process.fd);
        assert_false(system_process_open(&process, pid));
        assert_false(system_process_open(&process, 0));
    }
}

static void a_scratch_file_has_a_name_only_without_proc(void **state)
{
    char dir[] = "system.XXXXXX", text[4];
    (void)state;
    assert_non_null(mkdtemp(dir));
    for (int i = 0; i < 2; i++) {
        struct system_scratch scratch;
        lacks_proc = i == 1;
        assert_int_equal(system_scratch_open(&scratch, dir, NULL), ST_OK);
        assert_true(file_write_all(scratch.fd, "abc", 3));
        assert_int_equal(dir_is_empty_but(dir, NULL), !lacks_proc);
        int again = open(scratch.path, O_RDONLY | O_CLOEXEC);
        assert_int_equal(file_read_up_to(again, text, sizeof(text)), 3);
        file_close(again);
        system_scratch_close(&scratch);
        assert_true(dir_is_empty_but(dir, NULL));
    }
    assert_int_equal(rmdir(dir), 0);
}

static void the_program_is_found_without_proc(void **state)
{
    char path[FILE_PATH_BYTES], to_run[FILE_PATH_BYTES];
    (void)state;
    assert_true(system_program_path(path));
    assert_string_equal(path_name(path), "base_system");
    lacks_proc = true;
    assert_string_equal(system_program_to_run(to_run), path);
}

static void mounts_are_compared(void **state)
{
    (void)state;
    assert_true(system_mounts_differ("/proc", "/"));
    assert_false(system_mounts_differ("/proc/self", "/proc"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(descriptors_are_closed_on_any_kernel, reset),
        cmocka_unit_test_setup(a_process_is_signalled_and_awaited_on_any_kernel, reset),
        cmocka_unit_test_setup(a_scratch_file_has_a_name_only_without_proc, reset),
        cmocka_unit_test_setup(the_program_is_found_without_proc, reset),
        cmocka_unit_test_setup(mounts_are_compared, reset),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
