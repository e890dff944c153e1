/*
 * observer.c - the lab's `farshore observe`: started when the streams are there, ended with the lab.
 *
 * Why:   a console that starts in the middle of an outage is shown against an observer as people run
 *        one: always on, a process of its own.
 * How:   the same program by another word, with the lab's own configuration; its home for recordings
 *        is the lab's folder of logs, which `lab down` keeps.
 * Rules: one that ends unasked is started again, unless it never gets anywhere.
 * See:   docs/SETUP.md "The observer"; docs/LAB.md
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/log.h"
#include "supervisor.h"

#define RESTART_S 1.
#define KILL_S 2. /* it closes its recording within that */
#define FRUITLESS 5
#define FRUITLESS_S 5.

static void start(struct supervisor *supervisor);

static void on_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
    struct supervisor *supervisor = timer->data;

    (void)loop;
    (void)events;
    if (supervisor->is_ending) {
        (void)process_signal(&supervisor->observer.process, SIGKILL);
    } else {
        start(supervisor);
    }
}

static void on_ended(struct ev_loop *loop, ev_child *watcher, int events)
{
    struct supervisor *supervisor = watcher->data;
    struct supervised_observer *observer = &supervisor->observer;

    (void)events;
    ev_child_stop(loop, watcher);
    ev_timer_stop(loop, &observer->timer);
    memset(&observer->process, 0, sizeof(observer->process));
    if (!supervisor->is_ending) {
        bool is_fruitless = ev_now(loop) - observer->began_s < FRUITLESS_S;
        observer->fruitless = is_fruitless ? observer->fruitless + 1 : 0;
        observer->restarts++;
        bool is_over = observer->fruitless >= FRUITLESS;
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

/* The child takes our environment; we have one thread and need the variable for nothing else. */
static enum fs_status spawn(struct supervisor *supervisor, struct err *err)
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

static void start(struct supervisor *supervisor)
{
    struct supervised_observer *observer = &supervisor->observer;
    struct err err = {.status = ST_OK};

    observer->began_s = ev_now(supervisor->loop);
    if (spawn(supervisor, &err) != ST_OK) {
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
    start(supervisor);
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
