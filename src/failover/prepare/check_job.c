/*
 * check_job.c - a readiness check off the loop, for `:check` and for the observer.
 *
 * How:   a worker surveys the servers; a second one then evaluates its facts with a copy of the model.
 */
#include "farshore/failover/check_job.h"

#include <string.h>
#include <unistd.h>

#include "farshore/base/system.h"
#include "farshore/core/events/model_copy.h"
#include "farshore/core/guards/forecast.h"
#include "farshore/net/nats_lib.h"

static void run_survey(void *context)
{
    struct check_job *job = context;
    (void)check_survey(job->options.config, job->options.is_scheduled ? NULL : "not armed",
                       &job->is_stopping, job->cancel_fd, &job->inputs, &job->err);
}

static void run_checks(void *context)
{
    struct check_job *job = context;
    const char *primary = forecast_primary(job->copy);
    if (job->options.is_scheduled && primary != NULL &&
        !ready_has_untested_login(&job->inputs.facts)) {
        check_open_logins(job->options.config, primary, job->cancel_fd, &job->inputs);
    }
    check_evaluate(job->options.config, job->copy, &job->inputs, &job->report);
    operator_close(job->inputs.link); /* here, because it may block */
    job->inputs.link = NULL;
}

/* Wait for the worker, and free all but the report. */
static void end_job(struct check_job *job)
{
    worker_join(job->worker);
    job->is_running = false;
    if (job->cancel_fd >= 0) {
        close(job->cancel_fd);
    }
    check_inputs_end(&job->inputs);
    model_copy_free(job->copy);
}

static void finish(void *context)
{
    struct check_job *job = context;
    end_job(job);
    job->options.done(job->options.context, &job->report, job->err.text);
}

static void survey_done(void *context)
{
    struct check_job *job = context;
    const struct worker_job work = {run_checks, finish, job};
    worker_join(job->worker);
    job->worker = NULL;
    job->copy = model_copy(job->options.model, alloc_heap());
    enum fs_status status =
        job->copy != NULL ? worker_start(&job->worker, job->options.loop_queue, &work, &job->err)
                          : err_set(&job->err, ST_NO_MEMORY, "out of memory for the checks");
    if (status != ST_OK) {
        finish(job);
    }
}

void check_job_start(struct check_job *job, const struct check_job_options *options)
{
    const struct worker_job work = {run_survey, survey_done, job};
    memset(job, 0, sizeof(*job));
    job->is_running = true;
    job->options = *options;
    job->cancel_fd = system_event_open();
    check_inputs_begin(&job->inputs);
    job->inputs.facts.is_scheduled = options->is_scheduled;
    if (nats_lib_open(&job->err) != ST_OK ||
        worker_start(&job->worker, options->loop_queue, &work, &job->err) != ST_OK) {
        finish(job);
    }
}

void check_job_stop(struct check_job *job)
{
    if (job->is_running) {
        atomic_store(&job->is_stopping, true);
        if (job->cancel_fd >= 0) {
            system_event_raise(job->cancel_fd);
        }
        end_job(job);
        ready_report_end(&job->report);
    }
}
