/*
 * workload.c - the lab's NATS clients: the provisioner, and a worker for each account.
 *
 * Why:   nats.c has threads and blocks, which the supervisor must not, so they are child processes.
 * How:   on a pipe, a worker prints a line of JSON every second, and the provisioner its error. A
 *        worker exits when its standard input closes.
 * Rules: a worker that exits unexpectedly is restarted, and its counts continue.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "farshore/base/log.h"
#include "farshore/base/number.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_decode.h"
#include "lab/workload/worker_ledger.h"
#include "supervisor.h"

#define WORKER_RESTART_S 1.

static void helper_close(struct supervised_helper *helper)
{
    ev_io_stop(helper->supervisor->loop, &helper->readable);
    if (helper->fd >= 0) {
        close(helper->fd);
        helper->fd = -1;
    }
    if (helper->stdin_fd >= 0) {
        close(helper->stdin_fd);
        helper->stdin_fd = -1;
    }
}

static void take_line(struct supervised_worker *worker, const char *line)
{
    const struct workload_counts *ended = &worker->counts_ended;
    struct json_span json = json_span_text(line);

    if (line[0] != '{' || line[strlen(line) - 1] != '}' || !text_is_clean(line, strlen(line))) {
        return;
    }
    text_copy(worker->last_line, sizeof(worker->last_line), line);
    worker->counts.published = ended->published + json_u64(json, "published");
    worker->counts.acked = ended->acked + json_u64(json, "acked");
    worker->counts.consumed = ended->consumed + json_u64(json, "consumed");
    worker->counts.errors = ended->errors + json_u64(json, "errors");
}

/* Read what is there; false at the end of the stream. A line that is too long is dropped whole. */
static bool helper_read(struct supervised_helper *helper)
{
    ssize_t count =
        read(helper->fd, helper->line + helper->used, sizeof(helper->line) - 1 - helper->used);

    if (count < 0 && (errno == EINTR || errno == EAGAIN)) {
        return true;
    }
    if (count <= 0) {
        return false;
    }
    helper->used += (size_t)count;
    helper->line[helper->used] = '\0';
    return true;
}

static void on_worker_line(struct ev_loop *loop, ev_io *watcher, int)
{
    struct supervised_helper *helper = watcher->data;
    char *end;

    if (!helper_read(helper)) {
        ev_io_stop(loop, watcher);
        return;
    }
    while ((end = strchr(helper->line, '\n')) != NULL) {
        *end = '\0';
        take_line(watcher->data, helper->line);
        helper->used -= (size_t)(end + 1 - helper->line);
        memmove(helper->line, end + 1, helper->used + 1);
    }
    if (helper->used == sizeof(helper->line) - 1) {
        helper->used = 0;
        helper->line[0] = '\0';
    }
}

static void on_provision_text(struct ev_loop *loop, ev_io *watcher, int)
{
    struct supervised_helper *helper = watcher->data;

    if (helper->used == sizeof(helper->line) - 1 || !helper_read(helper)) {
        ev_io_stop(loop, watcher);
    }
}

static void on_worker_exit(struct ev_loop *loop, ev_child *watcher, int)
{
    struct supervised_worker *worker = watcher->data;
    struct supervised_helper *helper = &worker->helper;
    struct supervisor *supervisor = helper->supervisor;

    ev_child_stop(loop, watcher);
    memset(&helper->process, 0, sizeof(helper->process));
    helper_close(helper);
    worker->counts_ended = worker->counts;
    if (supervisor->is_work_wanted && !supervisor->is_ending) {
        log_write(LOG_LEVEL_ERROR, "lab",
                  "the worker of %s exited, wait status %d; restarting it in 1 s",
                  accounts_name(worker->account), watcher->rstatus);
        worker->restarts++;
        ev_timer_set(&worker->restart, WORKER_RESTART_S, 0.);
        ev_timer_start(loop, &worker->restart);
    }
    supervisor_save_processes(supervisor);
    supervisor_child_gone(supervisor);
}

static void on_provision_exit(struct ev_loop *loop, ev_child *watcher, int)
{
    struct supervised_helper *helper = watcher->data;
    struct supervisor *supervisor = helper->supervisor;
    char text[ERR_TEXT_BYTES];
    enum fs_status status = ST_IO;

    ev_child_stop(loop, watcher);
    while (helper->fd >= 0 && helper->used < sizeof(helper->line) - 1) {
        size_t before = helper->used;
        if (!helper_read(helper) || helper->used == before) {
            break; /* the pipe is drained */
        }
    }
    if (WIFEXITED(watcher->rstatus) && WEXITSTATUS(watcher->rstatus) <= ST_UNSUPPORTED) {
        status = (enum fs_status)WEXITSTATUS(watcher->rstatus);
    }
    helper->line[strcspn(helper->line, "\n")] = '\0';
    (void)text_clean(text, sizeof(text), helper->line, strlen(helper->line));
    memset(&helper->process, 0, sizeof(helper->process));
    helper_close(helper);
    supervisor_save_processes(supervisor);
    control_provision_done(supervisor, status, text);
    supervisor_child_gone(supervisor);
}

static enum fs_status helper_start(struct supervisor *supervisor, struct supervised_helper *helper,
                                   const char *name, const char *const *argv, struct err *err)
{
    int in[2] = {-1, -1};
    int out[2] = {-1, -1};
    char log[LAB_PATH_BYTES + 64];

    if (!system_pipe(in) || !system_pipe(out)) {
        if (in[0] >= 0) {
            close(in[0]);
            close(in[1]);
        }
        return err_set_errno(err, ST_IO, errno, "cannot start the %s", name);
    }
    (void)snprintf(log, sizeof(log), "%s/logs/%s.log", supervisor->layout.dir, name);
    int log_fd = file_create(log, O_WRONLY | O_APPEND | O_NOFOLLOW);
    struct process_spawn spawn = {.path = "/proc/self/exe",
                                  .argv = argv,
                                  .stdin_fd = in[0],
                                  .stdout_fd = out[1],
                                  .stderr_fd = log_fd};
    enum fs_status status = process_spawn(&spawn, name, &helper->process, err);
    close(in[0]);
    close(out[1]);
    if (log_fd >= 0) {
        close(log_fd);
    }
    if (status != ST_OK) {
        close(in[1]);
        close(out[0]);
        return status;
    }
    (void)fcntl(out[0], F_SETFL, O_NONBLOCK);
    (void)fcntl(in[1], F_SETFL, O_NONBLOCK);
    helper->supervisor = supervisor;
    helper->fd = out[0];
    helper->stdin_fd = in[1];
    helper->used = 0;
    helper->line[0] = '\0';
    return ST_OK;
}

static void helper_watch(struct supervised_helper *helper,
                         void (*readable)(struct ev_loop *, ev_io *, int),
                         void (*exited)(struct ev_loop *, ev_child *, int))
{
    struct ev_loop *loop = helper->supervisor->loop;

    ev_io_init(&helper->readable, readable, helper->fd, EV_READ);
    helper->readable.data = helper;
    ev_io_start(loop, &helper->readable);
    ev_child_init(&helper->child, exited, helper->process.pid, 0);
    helper->child.data = helper;
    ev_child_start(loop, &helper->child);
    supervisor_save_processes(helper->supervisor);
}

/* A worker starts at the rate of `lab up`. A frozen one must not block the supervisor. */
static void send_rate(const struct supervisor *supervisor, const struct supervised_worker *worker)
{
    int32_t rate_per_s = layout_account_rate(&supervisor->layout, worker->account);

    if (worker->helper.process.pid > 0 &&
        write(worker->helper.stdin_fd, &rate_per_s, sizeof(rate_per_s)) < 0) {
        log_write(LOG_LEVEL_ERROR, "lab", "cannot send the rate to the worker of %s, errno %d",
                  accounts_name(worker->account), errno);
    }
}

void workload_set_rate(struct supervisor *supervisor, int rate_per_s)
{
    supervisor->layout.rate_per_s = rate_per_s;
    for (int i = 0; i < layout_account_count(&supervisor->layout); i++) {
        send_rate(supervisor, &supervisor->workers[i]);
    }
}

static void worker_start(struct supervisor *supervisor, struct supervised_worker *worker)
{
    const char *dir = supervisor->layout.dir;
    char account[NUMBER_TEXT_BYTES];
    char folder[WORKER_LEDGER_NAME_BYTES];
    char ledger[LAB_PATH_BYTES];
    char name[LAB_NAME_BYTES] = "worker";
    const char *argv[] = {"farshore", "lab", "worker", "run", dir, account, NULL};
    struct err err = {.status = ST_OK};

    if (worker->helper.process.pid > 0 || supervisor->is_ending) {
        return;
    }
    (void)number_print_i64(account, worker->account);
    if (worker->account > 0) {
        (void)snprintf(name, sizeof(name), "worker-%s", accounts_name(worker->account));
    }
    worker_ledger_folder(folder, worker->account);
    if (dir_make_below(ledger, sizeof(ledger), dir, folder, &err) != ST_OK) {
        log_write(LOG_LEVEL_ERROR, "lab", "%s: no acknowledgement is recorded", err.text);
    }
    if (helper_start(supervisor, &worker->helper, name, argv, &err) != ST_OK) {
        log_write(LOG_LEVEL_ERROR, "lab", "%s", err.text);
        return;
    }
    helper_watch(&worker->helper, on_worker_line, on_worker_exit);
    send_rate(supervisor, worker);
}

static void on_restart(struct ev_loop *, ev_timer *timer, int)
{
    struct supervised_worker *worker = timer->data;

    worker_start(worker->helper.supervisor, worker);
}

void workload_start(struct supervisor *supervisor)
{
    for (int i = 0; i < layout_account_count(&supervisor->layout); i++) {
        struct supervised_worker *worker = &supervisor->workers[i];
        if (!supervisor->is_work_wanted) {
            worker->account = i;
            ev_timer_init(&worker->restart, on_restart, 0., 0.);
            worker->restart.data = worker;
        }
        worker_start(supervisor, worker);
    }
    supervisor->is_work_wanted = true;
}

enum fs_status provision_start(struct supervisor *supervisor, const char *job, struct err *err)
{
    const char *argv[] = {"farshore", "lab", "worker", job, supervisor->layout.dir, NULL};

    if (supervisor->provision.process.pid > 0) {
        return err_set(err, ST_REFUSED, "the streams are already being created");
    }
    TRY(helper_start(supervisor, &supervisor->provision, "provision", argv, err));
    helper_watch(&supervisor->provision, on_provision_text, on_provision_exit);
    return ST_OK;
}

void helpers_kill(struct supervisor *supervisor)
{
    for (int i = 0; supervisor->is_work_wanted && i < layout_account_count(&supervisor->layout);
         i++) {
        ev_timer_stop(supervisor->loop, &supervisor->workers[i].restart);
        (void)process_signal(&supervisor->workers[i].helper.process, SIGKILL);
    }
    (void)process_signal(&supervisor->provision.process, SIGKILL);
}

bool helpers_are_gone(const struct supervisor *supervisor)
{
    for (int i = 0; i < layout_account_count(&supervisor->layout); i++) {
        if (supervisor->workers[i].helper.process.pid > 0) {
            return false;
        }
    }
    return supervisor->provision.process.pid <= 0;
}
