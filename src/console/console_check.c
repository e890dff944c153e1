/*
 * console_check.c - `:check`: the readiness checks on a page of the console.
 *
 * Rules: the operator's logins are never opened here, so what needs them is NOT CHECKED.
 *        Only one survey runs at a time, and the last report stays until the next is ready.
 * See:   docs/guide/check.md "Check readiness"
 */
#include "console_impl.h"

static void show_report(struct console *console, const char *progress)
{
    struct ui_check check = {console->check_report.count > 0 ? &console->check_report : NULL,
                             progress};
    ui_set_check(console->ui, &check);
}

static void take_report(void *context, struct ready_report *report, const char *error)
{
    struct console *console = context;
    if (report->count > 0) {
        ready_report_end(&console->check_report);
        console->check_report = *report;
    }
    show_report(console, NULL);
    if (error[0] != '\0') {
        ui_show_message(console->ui, SEV_WARN, error);
    }
    console->wants_draw = true;
    console->is_urgent = true;
}

void console_check(struct console *console)
{
    const struct check_job_options options = {.config = console->options->config,
                                              .model = session_model(console->session),
                                              .loop_queue = console->loop_queue,
                                              .done = take_report,
                                              .context = console};
    ui_open_check(console->ui);
    if (!console->check_job.is_running) {
        show_report(console, "querying the servers; this takes a few seconds");
        check_job_start(&console->check_job, &options);
    }
}

void console_check_end(struct console *console)
{
    check_job_stop(&console->check_job);
    ready_report_end(&console->check_report);
}
