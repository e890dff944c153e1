/*
 * lab.c - stop a running lab, query it, or inject a fault, from another process.
 *
 * How:   each is one request to the supervisor (client.c). lab_down() also works without one,
 *        because DIR/processes lists the lab's processes with their start times.
 * Rules: a pid is signalled only while its start time is the recorded one.
 */
#include "farshore/lab/lab.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "clean.h"
#include "client.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "lab/env/process.h"
#include "lab/wan/fault.h"
#include "up.h"

#define REQUEST_MS                                                                                 \
    10000 /* the supervisor also runs the WAN proxy, and a busy machine can delay it */
#define DOWN_MS 15000
#define GONE_MS 5000

const char *const *lab_fault_verbs(void)
{
    return fault_verbs();
}

/* Retry while the socket's backlog is full. */
static enum fs_status connect_in_time(const char *dir, int timeout_ms, int *fd, struct err *err)
{
    int64_t until_ms = clock_mono_ms() + timeout_ms;
    enum fs_status status = client_connect(dir, fd, err);
    while (status == ST_AGAIN && clock_mono_ms() < until_ms) {
        clock_sleep_ns(20000000);
        status = client_connect(dir, fd, err);
    }
    return status;
}

static enum fs_status request(const char *wanted_dir, const char *text, int timeout_ms,
                              struct strbuf *answer, struct err *err)
{
    char dir[LAB_PATH_BYTES];
    int fd = -1;
    TRY(up_resolve_dir(wanted_dir, dir, sizeof(dir), err));

    TRY(connect_in_time(dir, timeout_ms, &fd, err));
    enum fs_status status = client_request(fd, text, timeout_ms, answer, err);
    close(fd);
    return status;
}

static enum fs_status send_fault(const char *dir, int argc, const char *const *argv, char *reply,
                                 size_t reply_bytes, struct err *err)
{
    TEXT_BUF(text);
    TEXT_BUF(answer);
    strbuf_put(&text, "fault");
    for (int i = 0; i < argc; i++) {
        strbuf_put_char(&text, ' ');
        strbuf_put(&text, argv[i]);
    }
    if (text.length > 500 || !text_is_clean(text.text, text.length)) {
        return err_set(err, ST_INVALID, "a fault must be a few words of plain ASCII");
    }
    TRY(request(dir, text.text, REQUEST_MS, &answer, err));
    (void)text_clean(reply, reply_bytes, answer.text, answer.length);
    return ST_OK;
}

#define CRASH_STALL_NS (2 * NS_PER_S) /* too short to count as a partition */

/* The writes of the region's last seconds stay in the stalled link, and the cut discards them. */
static enum fs_status crash(const char *dir, const char *const *argv, char *reply,
                            size_t reply_bytes, struct err *err)
{
    static const char *const stall[] = {"stall", "rg1-rg2"}, *const cut[] = {"cut", "rg1-rg2"},
                             *const heal[] = {"heal", "rg1-rg2"};
    char unused[ERR_TEXT_BYTES];
    TRY(send_fault(dir, 2, stall, unused, sizeof(unused), err));
    (void)clock_sleep_ns(CRASH_STALL_NS);
    TRY(send_fault(dir, 2, argv, reply, reply_bytes, err));
    TRY(send_fault(dir, 2, cut, unused, sizeof(unused), err));
    return send_fault(dir, 2, heal, unused, sizeof(unused), err);
}

enum fs_status lab_fault(const char *dir, int argc, const char *const *argv, char *reply,
                         size_t reply_bytes, struct err *err)
{
    bool is_crash = argc == 2 && text_equal(argv[0], "crash") &&
                    (text_equal(argv[1], "rg1") || text_equal(argv[1], "rg2"));
    text_copy(reply, reply_bytes, "");
    return is_crash ? crash(dir, argv, reply, reply_bytes, err)
                    : send_fault(dir, argc, argv, reply, reply_bytes, err);
}

enum fs_status lab_status(const char *dir, char **json_out, struct err *err)
{
    *json_out = NULL;
    TEXT_BUF(answer);
    TRY(request(dir, "status", REQUEST_MS, &answer, err));
    *json_out = strdup(answer.text);
    if (*json_out == NULL) {
        return err_no_memory(err);
    }
    return ST_OK;
}

/* Kill the recorded processes that still run, and wait for them. */
static enum fs_status kill_processes(const struct process_id *ids, int count, bool *was_running,
                                     struct err *err)
{
    enum fs_status status = ST_OK;

    for (int i = 0; i < count; i++) {
        *was_running = *was_running || process_is_alive(&ids[i]);
        (void)process_signal(&ids[i], SIGKILL);
    }
    for (int i = 0; i < count; i++) {
        if (!process_wait_gone(&ids[i], GONE_MS)) {
            status = err_set(err, ST_TIMEOUT, "%s, process %d, does not exit", ids[i].name,
                             (int)ids[i].pid);
        }
    }
    return status;
}

/* Request a clean shutdown. The caller reads the processes again, as one may start meanwhile. */
static int request_shutdown(const char *dir, struct process_id *ids, bool *was_running)
{
    int fd = -1;
    int count = process_load(dir, ids, PROCESS_MAX);

    if (client_connect(dir, &fd, NULL) != ST_OK) {
        return count;
    }
    *was_running = true;
    TEXT_BUF(answer);
    (void)client_request(fd, "down", DOWN_MS, &answer, NULL);
    close(fd);
    for (int i = 0; i < count; i++) {
        if (strcmp(ids[i].name, "supervisor") == 0) {
            (void)process_wait_gone(&ids[i], GONE_MS);
        }
    }
    return count;
}

static enum fs_status lock_when_free(const char *dir, int *fd, struct err *err)
{
    struct timespec wait = {.tv_nsec = 20000000};
    enum fs_status status = ST_AGAIN;

    for (int i = 0; i < GONE_MS / 20 && status == ST_AGAIN; i++) {
        status = up_lock_dir(dir, fd, NULL);
        if (status == ST_AGAIN) {
            (void)nanosleep(&wait, NULL);
        }
    }
    return status == ST_OK ? ST_OK : err_set(err, status, "%s is in use by another `lab up`", dir);
}

enum fs_status lab_down(const char *wanted_dir, bool *was_running, struct err *err)
{
    char dir[LAB_PATH_BYTES];
    struct process_id ids[PROCESS_MAX];
    bool is_any = false;
    int lock_fd = -1;
    enum fs_status status = up_resolve_dir(wanted_dir, dir, sizeof(dir), err);

    if (status == ST_OK && dir_has(dir, "lab.conf")) {
        int count = request_shutdown(dir, ids, &is_any);
        status = kill_processes(ids, count, &is_any, err);
        if (status == ST_OK) {
            status = lock_when_free(dir, &lock_fd, err);
        }
        if (status == ST_OK && dir_has(dir, "lab.conf")) {
            count = process_load(dir, ids, PROCESS_MAX);
            status = kill_processes(ids, count, &is_any, err);
            if (status == ST_OK) {
                status = clean_dir(dir, err);
            }
        }
        if (lock_fd >= 0) {
            close(lock_fd);
        }
    }
    if (was_running != NULL) {
        *was_running = is_any;
    }
    return status;
}
