/*
 * test_kill.c - a recorder that is killed at a random moment: its file opens, at most a second is
 * lost, and never an event that was synced.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/record/verify.h"
#include "support/cmocka_all.h"
#include "support/record/world.h"
#include "unit/record/write/record_writer.h"

#define EVENTS_MOST 100000
#define SLACK_NS (500 * NS_PER_MS) /* a machine that is busy writes late */

static const char *writer_path;
static int64_t put_ns[EVENTS_MOST]; /* when each event was put, by seq */
static uint64_t last_put, last_synced;

static int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * NS_PER_S + now.tv_nsec;
}

static void take(const struct reported *told)
{
    if (told->kind == TOLD_SYNCED) {
        last_synced = told->seq;
    } else if (told->seq < EVENTS_MOST) {
        last_put = told->seq;
        put_ns[told->seq] = told->mono_ns;
    }
}

/* Hear what it tells until a time, or until it ends. */
static void listen_until(int fd, int64_t until_ns)
{
    static char pending[sizeof(struct reported) * 256];
    static size_t length;
    for (int64_t left_ns = until_ns - now_ns(); left_ns > 0; left_ns = until_ns - now_ns()) {
        struct pollfd ready = {.fd = fd, .events = POLLIN};
        if (poll(&ready, 1, (int)(left_ns / NS_PER_MS) + 1) <= 0) {
            continue;
        }
        ssize_t got = read(fd, pending + length, sizeof(pending) - length);
        if (got <= 0) {
            break;
        }
        length += (size_t)got;
        size_t whole = length / sizeof(struct reported);
        for (size_t i = 0; i < whole; i++) {
            struct reported told;
            memcpy(&told, pending + i * sizeof(told), sizeof(told));
            take(&told);
        }
        length -= whole * sizeof(struct reported);
        memmove(pending, pending + whole * sizeof(struct reported), length);
    }
}

/* Start it, let it live for a while, kill it; returns when it died. */
static int64_t live_and_die(const char *path, int64_t life_ns)
{
    int ends[2];
    last_put = last_synced = 0;
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        (void)dup2(ends[1], STDOUT_FILENO);
        execl(writer_path, writer_path, path, (char *)NULL);
        _exit(127);
    }
    close(ends[1]);
    listen_until(ends[0], now_ns() + life_ns);
    int64_t died_ns = now_ns();
    assert_int_equal(kill(pid, SIGKILL), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    listen_until(ends[0], now_ns() + 5 * NS_PER_S); /* to the end of the pipe */
    close(ends[0]);
    return died_ns;
}

static void check_file(const char *path, int64_t died_ns)
{
    static struct recording_report report;
    struct recording *recording = NULL;
    struct err err = {.status = ST_OK};
    if (recording_open(path, &recording, &err) != ST_OK) {
        /* Killed before the first flush: nothing older than a second may be missing. */
        assert_int_equal(last_synced, 0);
        assert_true(last_put == 0 || died_ns - put_ns[1] < NS_PER_S + SLACK_NS);
        return;
    }
    size_t frames = recording_frame_count(recording);
    uint64_t last_seq = recording_frame(recording, frames - 1)->last_seq;
    recording_close(recording);
    assert_true(last_seq >= last_synced);
    if (last_seq < last_put) {
        assert_true(died_ns - put_ns[last_seq + 1] < NS_PER_S + SLACK_NS);
    }
    assert_int_equal(recording_verify(path, &report, NULL), ST_OK);
    assert_true(report.verdict == RECORDING_INTACT || report.verdict == RECORDING_TORN);
    assert_int_equal(report.events, last_seq);
}

static void a_killed_recorder_leaves_a_file_that_opens(void **state)
{
    (void)state;
    struct world world;
    int kills = world_is_short() ? 5 : 20;
    world_begin(&world);
    srand(4711);
    for (int i = 0; i < kills; i++) {
        char path[WORLD_PATH_BYTES + 32];
        (void)snprintf(path, sizeof(path), "%s/%d.frec", world.folder, i);
        int64_t life_ns = (30 + rand() % 1400) * NS_PER_MS;
        check_file(path, live_and_die(path, life_ns));
    }
    world_end(&world);
}

int main(int count, char **arguments)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_killed_recorder_leaves_a_file_that_opens),
    };
    writer_path = count > 1 ? arguments[1] : "";
    (void)signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
