/*
 * console_check.c - `:check`: the readiness checks on a page of the console.
 *
 * How:   a worker surveys the servers; a second one then evaluates its facts with a copy of the model.
 * Rules: the operator's logins are never opened here, so what needs them is NOT CHECKED.
 *        Only one survey runs at a time, and the last report stays until the next is ready.
 * See:   docs/tasks/check.md "Check readiness"
 */
#include <string.h>
#include <unistd.h>

#include "console_impl.h"
#include "farshore/base/system.h"
#include "farshore/core/model_copy.h"
#include "farshore/net/nats_lib.h"
#include "farshore/net/worker.h"

static void show_report(struct console *console, const char *progress)
{
    struct check_job *job = &console->check_job;
    struct ui_check check = {job->has_report ? &job->report : NULL, progress};
    ui_set_check(console->ui, &check);
}

static void run_survey(void *context)
{
    struct console *console = context;
    struct check_job *job = &console->check_job;
    job->status = check_survey(console->options->config, "not armed", &job->is_stopping,
                               job->cancel_fd, &job->inputs, &job->err);
}

static void run_checks(void *context)
{
    struct console *console = context;
    struct check_job *job = &console->check_job;
    check_evaluate(console->options->config, job->model, &job->inputs, &job->next);
}

/* Wait for the worker, and free all but the last report. */
static void end_job(struct check_job *job)
{
    worker_join(job->worker);
    job->worker = NULL;
    job->is_running = false;
    if (job->cancel_fd >= 0) {
        close(job->cancel_fd);
    }
    check_inputs_end(&job->inputs);
    model_copy_free(job->model);
    job->model = NULL;
}

static void show_result(struct console *console)
{
    show_report(console, NULL);
    if (console->check_job.status != ST_OK) {
        ui_show_message(console->ui, SEV_WARN, console->check_job.err.text);
    }
    console->wants_draw = true;
    console->is_urgent = true;
}

static void checks_done(void *context)
{
    struct console *console = context;
    struct check_job *job = &console->check_job;
    end_job(job);
    if (job->has_report) {
        ready_report_end(&job->report);
    }
    job->report = job->next;
    job->has_report = true;
    show_result(console);
}

static void survey_done(void *context)
{
    struct console *console = context;
    struct check_job *job = &console->check_job;
    const struct worker_job work = {run_checks, checks_done, console};
    worker_join(job->worker);
    job->worker = NULL;
    job->model = model_copy(session_model(console->session), alloc_heap());
    enum fs_status status = job->model != NULL
                                ? worker_start(&job->worker, console->loop_queue, &work, &job->err)
                                : err_set(&job->err, ST_NO_MEMORY, "out of memory for the checks");
    if (status != ST_OK) {
        job->status = status;
        end_job(job);
        show_result(console);
    }
}

void console_check(struct console *console)
{
    struct check_job *job = &console->check_job;
    ui_open_check(console->ui);
    if (job->is_running) {
        return;
    }
    memset(&job->err, 0, sizeof(job->err));
    atomic_store(&job->is_stopping, false);
    struct worker_job work = {run_survey, survey_done, console};
    enum fs_status status = nats_lib_open(&job->err);
    if (status == ST_OK) {
        job->cancel_fd = system_event_open();
        check_inputs_begin(&job->inputs);
        job->is_running = true;
        status = worker_start(&job->worker, console->loop_queue, &work, &job->err);
    }
    if (status != ST_OK) {
        if (job->is_running) {
            end_job(job);
        }
        ui_show_message(console->ui, SEV_WARN, job->err.text);
    }
    show_report(console, job->is_running ? "querying the servers; this takes a few seconds" : NULL);
}

void console_check_end(struct console *console)
{
    struct check_job *job = &console->check_job;
    if (job->is_running) {
        atomic_store(&job->is_stopping, true);
        if (job->cancel_fd >= 0) {
            system_event_raise(job->cancel_fd);
        }
        bool is_evaluating = job->model != NULL;
        end_job(job);
        if (is_evaluating) {
            ready_report_end(&job->next);
        }
    }
    if (job->has_report) {
        ready_report_end(&job->report);
        job->has_report = false;
    }
}
