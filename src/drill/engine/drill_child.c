/*
 * drill_child.c - run farshore's own commands as child processes, as an operator would type them.
 *
 * How:   one thread reads both the command's output and the watch, so that neither pipe fills up.
 * Rules: every wait has a limit and ends on a signal; each child dies with this process.
 * See:   farshore/base/spawn.h
 */
#include "farshore/drill/drill_child.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/spawn.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"

#define POLL_MS 100
#define END_NS (10 * NS_PER_S) /* after SIGTERM, a run first finishes its current step */
#define READ_BYTES 16384

static volatile sig_atomic_t signal_number;
static bool are_signals_masked;

static void on_signal(int number)
{
    signal_number = number;
}

int drill_signal(void)
{
    return are_signals_masked ? 0 : signal_number;
}

void drill_mask_signals(bool is_masked)
{
    are_signals_masked = is_masked;
}

void drill_catch_signals(void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    struct sigaction action = {.sa_handler = on_signal};
    for (size_t i = 0; i < ARRAY_COUNT(numbers); i++) {
        (void)sigaction(numbers[i], &action, NULL);
    }
}

void drill_runner_begin(struct drill_runner *runner)
{
    *runner = (struct drill_runner){.log_fd = -1, .watch = {.out_fd = -1}};
    strbuf_init(&runner->watch.out, alloc_heap());
    strbuf_init(&runner->seen, alloc_heap());
    strbuf_init(&runner->output, alloc_heap());
}

/* ---- one child ---- */

static enum fs_status child_start(struct drill_child *child, const char *const *words, int log_fd,
                                  struct err *err)
{
    int ends[2];
    char program[FILE_PATH_BYTES];
    const char *argv[DRILL_WORDS + 2] = {"farshore"};
    for (size_t i = 0; i < DRILL_WORDS && words[i] != NULL; i++) {
        argv[i + 1] = words[i];
    }
    if (!system_pipe(ends)) {
        return err_set_errno(err, ST_IO, errno, "cannot run farshore %s", words[0]);
    }
    struct process_spawn spawn = {.path = system_program_to_run(program),
                                  .argv = argv,
                                  .stdin_fd = -1,
                                  .stdout_fd = ends[1],
                                  .stderr_fd = log_fd};
    enum fs_status status = spawn_process(&spawn, words[0], &child->pid, err);
    (void)close(ends[1]);
    (void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
    child->out_fd = ends[0];
    return status;
}

static void child_read(struct drill_child *child)
{
    char bytes[READ_BYTES];
    ssize_t count = read(child->out_fd, bytes, sizeof(bytes));
    if (count > 0) {
        strbuf_put_bytes(&child->out, bytes, (size_t)count);
    } else if (count == 0 || (errno != EAGAIN && errno != EINTR)) {
        (void)close(child->out_fd);
        child->out_fd = -1;
    }
}

/* ---- the watch ---- */

/* Pass each whole line to the hook, and keep the last one and any incomplete rest. */
static void take_lines(struct drill_runner *runner)
{
    struct strbuf *out = &runner->watch.out;
    char *end = out->length > 0 ? memrchr(out->text, '\n', out->length) : NULL;
    if (end == NULL) {
        return;
    }
    *end = '\0';
    char *next = out->text;
    for (const char *line = strsep(&next, "\n"); line != NULL; line = strsep(&next, "\n")) {
        if (!json_is_valid(json_span_text(line))) {
            continue;
        }
        strbuf_reset(&runner->seen);
        strbuf_put(&runner->seen, line);
        runner->lines++;
        if (runner->on_line != NULL) {
            runner->on_line(runner->context, json_span_buf(&runner->seen));
        }
    }
    size_t rest = out->length - (size_t)(end + 1 - out->text);
    memmove(out->text, end + 1, rest + 1);
    out->length = rest;
}

/* Wait up to POLL_MS for output of the watch or of child, which may be NULL. */
static void read_both(struct drill_runner *runner, struct drill_child *child)
{
    if (runner->on_wait != NULL) {
        runner->on_wait(runner->context);
    }
    struct pollfd fds[2] = {{.fd = runner->watch.out_fd, .events = POLLIN},
                            {.fd = child != NULL ? child->out_fd : -1, .events = POLLIN}};
    if (poll(fds, 2, POLL_MS) <= 0) {
        return;
    }
    if (fds[0].revents != 0) {
        child_read(&runner->watch);
        take_lines(runner);
    }
    if (child != NULL && fds[1].revents != 0) {
        child_read(child);
    }
}

enum fs_status drill_watch(struct drill_runner *runner, const char *config, struct err *err)
{
    const char *const words[] = {"--config", config, "status", "--watch", "--json", NULL};
    return child_start(&runner->watch, words, runner->log_fd, err);
}

enum fs_status drill_await(struct drill_runner *runner, const char *what,
                           bool (*is_met)(void *context, struct json_span seen), void *context,
                           int64_t limit_ns, struct err *err)
{
    int64_t until_ns = clock_mono_ns() + limit_ns;
    uint64_t checked_lines = 0;
    while (true) {
        if (runner->lines != checked_lines && is_met(context, json_span_buf(&runner->seen))) {
            return ST_OK;
        }
        checked_lines = runner->lines;
        if (drill_signal() != 0) {
            return err_set(err, ST_END, "interrupted: %s", what);
        }
        if (clock_mono_ns() > until_ns) {
            return err_set(err, ST_TIMEOUT, "timed out after %lld s: %s",
                           (long long)(limit_ns / NS_PER_S), what);
        }
        if (runner->watch.out_fd < 0) {
            return err_set(err, ST_IO, "`farshore status --watch` exited unexpectedly");
        }
        read_both(runner, NULL);
    }
}

void drill_pause(struct drill_runner *runner, int64_t ns)
{
    int64_t until_ns = clock_mono_ns() + ns;
    while (clock_mono_ns() < until_ns && drill_signal() == 0) {
        read_both(runner, NULL);
    }
}

/* ---- commands ---- */

/* If the child has exited, set *code to its exit code, or to 128 plus the signal that killed it. */
static bool child_ended(const struct drill_child *child, int *code)
{
    int status = 0;
    if (waitpid(child->pid, &status, WNOHANG) != child->pid) {
        return false;
    }
    *code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    return true;
}

/* Send SIGTERM, and SIGKILL after END_NS. */
static void child_end(struct drill_runner *runner, struct drill_child *child)
{
    int code = 0;
    int64_t until_ns = clock_mono_ns() + END_NS;
    (void)kill(child->pid, SIGTERM);
    while (!child_ended(child, &code)) {
        if (clock_mono_ns() > until_ns) {
            (void)kill(child->pid, SIGKILL);
            (void)waitpid(child->pid, NULL, 0);
            return;
        }
        read_both(runner, child);
    }
}

enum fs_status drill_command(struct drill_runner *runner, const char *const *words,
                             int64_t limit_ns, int *code, struct err *err)
{
    struct drill_child child = {.out_fd = -1};
    strbuf_init(&child.out, alloc_heap());
    int64_t until_ns = clock_mono_ns() + limit_ns;
    enum fs_status status = child_start(&child, words, runner->log_fd, err);
    bool has_ended = status != ST_OK;
    while (!has_ended && status == ST_OK) {
        read_both(runner, &child);
        if (drill_signal() != 0) {
            status = err_set(err, ST_END, "interrupted");
        } else if (clock_mono_ns() > until_ns) {
            status = err_set(err, ST_TIMEOUT, "`farshore %s` did not finish within %lld s",
                             words[0], (long long)(limit_ns / NS_PER_S));
        }
        has_ended = child_ended(&child, code);
    }
    if (!has_ended) {
        child_end(runner, &child);
    }
    for (size_t before = SIZE_MAX; child.out_fd >= 0 && before != child.out.length;) {
        before = child.out.length;
        child_read(&child); /* drain only: a grandchild may still hold the pipe open */
    }
    if (child.out_fd >= 0) {
        (void)close(child.out_fd);
    }
    strbuf_destroy(&runner->output);
    runner->output = child.out;
    return status;
}

enum fs_status drill_command_json(struct drill_runner *runner, const char *const *words,
                                  int64_t limit_ns, struct json_span *json, int *code,
                                  struct err *err)
{
    struct strbuf *out = &runner->output;
    char last[256];
    enum fs_status status = drill_command(runner, words, limit_ns, code, err);
    while (out->length > 0 && out->text[out->length - 1] == '\n') {
        out->text[--out->length] = '\0';
    }
    const char *line = strrchr(out->text, '\n');
    line = line != NULL ? line + 1 : out->text;
    if (status == ST_OK && !json_is_valid(json_span_text(line))) {
        drill_last_error_line(runner, last, sizeof(last));
        status = err_set(err, ST_IO, "exit %d: %s", *code, last);
    }
    *json = json_span_text(status == ST_OK ? line : NULL);
    return status;
}

void drill_last_error_line(const struct drill_runner *runner, char *out, size_t out_bytes)
{
    char tail[512];
    off_t size = lseek(runner->log_fd, 0, SEEK_END);
    off_t from = size > (off_t)sizeof(tail) ? size - (off_t)sizeof(tail) : 0;
    ssize_t count = pread(runner->log_fd, tail, sizeof(tail), from);
    while (count > 0 && tail[count - 1] == '\n') {
        count--;
    }
    const char *end = count > 0 ? memrchr(tail, '\n', (size_t)count) : NULL;
    const char *line = end != NULL ? end + 1 : tail;
    (void)text_clean(out, out_bytes, line, count > 0 ? (size_t)(tail + count - line) : 0);
}

void drill_runner_end(struct drill_runner *runner)
{
    runner->on_line = NULL;
    runner->on_wait = NULL;
    if (runner->watch.pid > 0) {
        child_end(runner, &runner->watch);
    }
    file_close(runner->watch.out_fd);
    file_close(runner->log_fd);
    strbuf_destroy(&runner->watch.out);
    strbuf_destroy(&runner->seen);
    strbuf_destroy(&runner->output);
}
