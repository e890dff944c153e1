/*
 * observer.c - the lab's `farshore observe`, which runs from provisioning until the lab stops.
 *
 * Why:   as in production, a console that starts during an outage gets its history from an
 *        observer.
 * How:   its state folder is DIR/logs, so its recordings survive `lab down`.
 * Rules: it is restarted after an unexpected exit, unless it repeatedly exits right after its
 *        start.
 * See:   docs/guide/observer.md "The observer"; docs/tasks/lab.md
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/log.h"
#include "supervisor.h"

#define RESTART_S 1.
#define KILL_S 2. /* time to close its recording */
#define EARLY_EXITS_MAX 5
#define EARLY_EXIT_S 5.

static void start_observer(struct supervisor *supervisor);

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
    struct supervisor *supervisor = timer->data;

    if (supervisor->is_ending) {
        (void)process_signal(&supervisor->observer.process, SIGKILL);
    } else {
        start_observer(supervisor);
    }
}

static void on_ended(struct ev_loop *loop, ev_child *watcher, int)
{
    struct supervisor *supervisor = watcher->data;
    struct supervised_observer *observer = &supervisor->observer;

    ev_child_stop(loop, watcher);
    ev_timer_stop(loop, &observer->timer);
    memset(&observer->process, 0, sizeof(observer->process));
    if (!supervisor->is_ending) {
        bool is_early = ev_now(loop) - observer->began_s < EARLY_EXIT_S;
        observer->early_exits = is_early ? observer->early_exits + 1 : 0;
        observer->restarts++;
        bool is_over = observer->early_exits >= EARLY_EXITS_MAX;
        log_write(LOG_LEVEL_ERROR, "lab", "the observer exited, wait status %d; %s",
                  watcher->rstatus, is_over ? "it is not restarted again" : "restarting it in 1 s");
        if (!is_over) {
            ev_timer_set(&observer->timer, RESTART_S, 0.);
            ev_timer_start(loop, &observer->timer);
        }
    }
    supervisor_save_processes(supervisor);
    supervisor_child_gone(supervisor);
}

/* The child inherits our environment. setenv() is safe, because the supervisor has one thread. */
static enum fs_status spawn_observer(struct supervisor *supervisor, struct err *err)
{
    const char *dir = supervisor->layout.dir;
    char config[LAB_PATH_BYTES + 32];
    char log[LAB_PATH_BYTES + 32];
    char logs[LAB_PATH_BYTES + 32];
    const char *argv[] = {"farshore", "observe", "--config", config, NULL};
    struct process_spawn child = {.path = "/proc/self/exe",
                                  .argv = argv,
                                  .stdin_fd = -1,
                                  .stdout_fd = -1,
                                  .stderr_fd = -1,
                                  .log_path = log};

    (void)snprintf(config, sizeof(config), "%s/farshore.yaml", dir);
    (void)snprintf(log, sizeof(log), "%s/logs/observer.log", dir);
    (void)snprintf(logs, sizeof(logs), "%s/logs", dir);
    (void)setenv("XDG_STATE_HOME", logs, 1);
    return process_spawn(&child, "observer", &supervisor->observer.process, err);
}

static void start_observer(struct supervisor *supervisor)
{
    struct supervised_observer *observer = &supervisor->observer;
    struct err err = {.status = ST_OK};

    observer->began_s = ev_now(supervisor->loop);
    if (spawn_observer(supervisor, &err) != ST_OK) {
        log_write(LOG_LEVEL_ERROR, "lab", "%s", err.text);
        return;
    }
    ev_child_init(&observer->child, on_ended, observer->process.pid, 0);
    observer->child.data = supervisor;
    ev_child_start(supervisor->loop, &observer->child);
    supervisor_save_processes(supervisor);
}

void observer_start(struct supervisor *supervisor)
{
    struct supervised_observer *observer = &supervisor->observer;

    if (supervisor->layout.has_no_observer || observer->process.pid > 0 || supervisor->is_ending) {
        return;
    }
    ev_timer_init(&observer->timer, on_timer, 0., 0.);
    observer->timer.data = supervisor;
    start_observer(supervisor);
}

void observer_end(struct supervisor *supervisor)
{
    struct supervised_observer *observer = &supervisor->observer;

    if (observer->timer.data != NULL) {
        ev_timer_stop(supervisor->loop, &observer->timer);
    }
    if (observer->process.pid > 0) {
        (void)process_signal(&observer->process, SIGTERM);
        ev_timer_set(&observer->timer, KILL_S, 0.);
        ev_timer_start(supervisor->loop, &observer->timer);
    }
}
