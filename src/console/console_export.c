/*
 * console_export.c - `:export`: write the post-mortem of the console's own recording.
 *
 * How:   a worker waits for `farshore export`. As a process of its own, that shares no memory with a
 *        console that may be running a failover, and can be cancelled whatever the disk does.
 * Rules: an existing file is never replaced, because it may have been edited.
 * See:   docs/tasks/review.md; tests/e2e/test_replay.py
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "console_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/subprocess.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/core/advice/view_incident.h"
#include "farshore/net/worker.h"

#define TIMEOUT_NS (30 * NS_PER_MINUTE)
#define LEAD_NS NS_PER_MINUTE
#define OUTPUT_BYTES 4096
#define EXIT_INCOMPLETE 1 /* of `farshore export`: the file was written, but events are missing */
#define EXIT_BAD_OPTION 64
#define ERROR_PREFIX "farshore: "

struct export_command {
    struct console *console;
    struct worker *worker;
    atomic_bool is_stopping;
    char recording[FILE_PATH_BYTES], file[FILE_PATH_BYTES];
    char from[DURATION_TEXT_BYTES]; /* just before the incident on the screen; "" none */
    int exit_status;
    struct err err;
};

/* The first clause of the error. The rest is advice about the command line. */
static void take_error(struct export_command *export, const char *text)
{
    text += strncmp(text, ERROR_PREFIX, strlen(ERROR_PREFIX)) == 0 ? strlen(ERROR_PREFIX) : 0;
    text_clean(export->err.text, sizeof(export->err.text), text, strcspn(text, ";\n"));
}

static void run_child(struct export_command *export)
{
    char program[FILE_PATH_BYTES];
    const char *const argv[] = {system_program_to_run(program),
                                "export",
                                "--format",
                                "markdown",
                                "--output",
                                export->file,
                                export->recording,
                                export->from[0] != '\0' ? "--from" : NULL,
                                export->from,
                                NULL};
    const struct subprocess child = {.name = "farshore export",
                                     .argv = argv,
                                     .timeout_ns = TIMEOUT_NS,
                                     .max_output_bytes = OUTPUT_BYTES,
                                     .is_stopping = &export->is_stopping};
    AUTO(subprocess_result_end) struct subprocess_result result = {0};
    if (subprocess_run(&child, &result, &export->err) == ST_REFUSED && result.errors.length > 0) {
        take_error(export, result.errors.text);
    }
    export->exit_status = result.exit_status;
}

static void run_export(void *context)
{
    struct export_command *export = context;
    run_child(export);
    if (export->exit_status == EXIT_BAD_OPTION &&
        export->from[0] != '\0') { /* the recording began later */
        export->from[0] = '\0';
        run_child(export);
    }
}

static void report_export(void *context)
{
    struct export_command *export = context;
    struct console *console = export->console;
    enum severity severity = export->exit_status == 0 ? SEV_INFO : SEV_WARN;
    char text[FILE_PATH_BYTES + ERR_TEXT_BYTES + 64];
    if (export->exit_status == 0) {
        (void)snprintf(text, sizeof(text), "wrote %s", export->file);
    } else if (export->exit_status == EXIT_INCOMPLETE) {
        (void)snprintf(text, sizeof(text), "wrote %s, but %s", export->file, export->err.text);
    } else {
        (void)snprintf(text, sizeof(text), "cannot export: %s", export->err.text);
    }
    session_note(console->session, severity, "post-mortem", text);
    ui_show_message(console->ui, severity, text);
    console->wants_draw = true;
    console_export_end(console);
}

static void choose_file(const char *typed, char out[FILE_PATH_BYTES])
{
    const time_t now = (time_t)(clock_wall_ns() / NS_PER_S);
    struct tm utc;
    if (typed[0] == '\0' && gmtime_r(&now, &utc) != NULL) {
        (void)strftime(out, FILE_PATH_BYTES, "post-mortem-%Y%m%dT%H%M%SZ.md", &utc);
    } else { /* "-" would be the standard output */
        (void)snprintf(out, FILE_PATH_BYTES, "%s%s", typed[0] == '-' ? "./" : "", typed);
    }
}

void console_export(struct console *console, const char *file)
{
    if (console->export != NULL) {
        ui_show_message(console->ui, SEV_WARN, "the previous export is still running");
        return;
    }
    struct export_command *export = console->export = calloc(1, sizeof(*export));
    if (export == NULL) {
        ui_show_message(console->ui, SEV_WARN, "cannot export: out of memory");
        return;
    }
    const struct worker_job job = {run_export, report_export, export};
    export->console = console;
    export->exit_status = -1;
    choose_file(file, export->file);
    struct incident_view incident;
    if (view_incident(session_model(console->session), &incident) &&
        incident.began_at_ns > LEAD_NS) {
        (void)time_print_iso(export->from, incident.began_at_ns - LEAD_NS);
    }
    ui_show_message(console->ui, SEV_INFO, "writing the post-mortem");
    enum fs_status status =
        session_record_path(console->session, export->recording, sizeof(export->recording))
            ? worker_start(&export->worker, console->loop_queue, &job, &export->err)
            : err_set(&export->err, ST_NOT_FOUND, "recording is off");
    if (status != ST_OK) {
        report_export(export);
    }
}

void console_export_end(struct console *console)
{
    if (console->export != NULL) {
        atomic_store(&console->export->is_stopping, true);
        worker_join(console->export->worker);
        free(console->export);
        console->export = NULL;
    }
}
