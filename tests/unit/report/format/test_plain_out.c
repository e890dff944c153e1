/*
 * test_plain_out.c - a reader that does not read holds nobody up, and finds whole lines later.
 *
 * A fault is a write that never returns: CTest ends it.
 */
#include "support/cmocka_all.h"

#include <pty.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "farshore/report/plain_out.h"

#define LINES 3000
#define LINE "a line that somebody reads later\n"

static int own_stdout, reader;

/* Standard output leads to the writer from here on. */
static void begin(int writer)
{
    (void)fflush(stdout);
    own_stdout = dup(STDOUT_FILENO);
    assert_true(own_stdout >= 0 && dup2(writer, STDOUT_FILENO) >= 0);
    (void)close(writer);
}

static void end(void)
{
    (void)fflush(stdout);
    clearerr(stdout);
    (void)dup2(own_stdout, STDOUT_FILENO);
    (void)close(own_stdout);
    (void)close(reader);
}

static void begin_terminal(void)
{
    struct termios raw;
    int writer = -1;
    memset(&raw, 0, sizeof(raw));
    cfmakeraw(&raw);
    assert_int_equal(openpty(&reader, &writer, NULL, &raw, NULL), 0);
    begin(writer);
}

static void begin_pipe(void)
{
    int fds[2];
    assert_int_equal(pipe(fds), 0);
    reader = fds[0];
    begin(fds[1]);
}

/* What was taken, and what is taken while somebody reads a little at a time. */
static void reads_all_of_it(struct plain_out *out)
{
    static char text[LINES * sizeof(LINE)];
    size_t length = 0;
    size_t expected = LINES * strlen(LINE);
    while (length < expected) {
        ssize_t count = read(reader, text + length, length % 5 == 0 ? 100 : 3000);
        assert_true(count > 0);
        length += (size_t)count;
        assert_int_not_equal(plain_out_send(out), ST_IO);
    }
    assert_int_equal(length, expected);
    assert_true(plain_out_is_free(out));
    for (size_t at = 0; at < length; at += strlen(LINE)) {
        assert_memory_equal(text + at, LINE, strlen(LINE));
    }
}

static void lines_wait_for_who_does_not_read(void)
{
    struct plain_out out;
    plain_out_begin(&out);
    assert_true(plain_out_is_free(&out));
    for (int i = 0; i < LINES; i++) {
        strbuf_put(&out.text, LINE);
    }
    assert_int_equal(plain_out_send(&out), ST_AGAIN);
    assert_int_equal(plain_out_send(&out), ST_AGAIN);
    assert_false(plain_out_is_free(&out));
    reads_all_of_it(&out);
    plain_out_end(&out, false);
    end();
}

static void a_full_pipe_holds_nobody_up(void **state)
{
    (void)state;
    begin_pipe();
    lines_wait_for_who_does_not_read();
}

static void a_terminal_that_stands_still_holds_nobody_up(void **state)
{
    (void)state;
    begin_terminal();
    lines_wait_for_who_does_not_read();
}

static void who_is_gone_gets_nothing_and_main_sees_it(void **state)
{
    struct plain_out out;
    (void)state;
    begin_pipe();
    (void)close(reader);
    plain_out_begin(&out);
    strbuf_put(&out.text, LINE);
    enum fs_status status = plain_out_send(&out);
    bool has_error = ferror(stdout) != 0;
    bool is_free = plain_out_is_free(&out);
    plain_out_end(&out, false);
    reader = -1;
    end();
    assert_int_equal(status, ST_IO);
    assert_true(has_error && is_free);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_full_pipe_holds_nobody_up),
        cmocka_unit_test(a_terminal_that_stands_still_holds_nobody_up),
        cmocka_unit_test(who_is_gone_gets_nothing_and_main_sees_it),
    };
    (void)signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
