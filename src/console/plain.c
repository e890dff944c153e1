/*
 * plain.c - the console without a screen: a line per change of state.
 *
 * Why:   screen readers, pipes, logs, and machines without a terminal.
 * How:   before the loop sleeps, new lines of the model's log are printed with their time. The
 *        whole state is printed once, 3 s after the start.
 * Rules: a closed output ends the program, unless it is an observer. A slow reader blocks nothing:
 *        lines wait in the model's log, which reports how many it had to drop.
 * See:   docs/reference/farshore.1
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <ev.h>

#include "farshore/base/duration.h"
#include "farshore/console/console.h"
#include "farshore/core/views/view.h"
#include "farshore/observer/observer.h"
#include "farshore/report/plain_lines.h"
#include "farshore/report/plain_out.h"
#include "farshore/report/status.h"
#include "farshore/session/session.h"
#include "notify.h"

#define FIRST_REPORT_S 3.

struct plain {
    struct ev_loop *loop;
    struct session *session;
    const struct console_options *options;
    ev_prepare before_sleep;
    ev_timer first_report;
    ev_signal signals[3];
    struct plain_lines lines;
    struct plain_out out;
    struct observer *observer; /* NULL: it only watches */
};

/* Exit if the output is closed. An observer continues, as its main job is to save state. */
static void send_lines(struct plain *plain)
{
    if (plain_out_send(&plain->out) == ST_IO && !plain->options->is_observer) {
        ev_break(plain->loop, EVBREAK_ALL);
    }
}

static void on_first_report(struct ev_loop *, ev_timer *timer, int)
{
    static const char *const words[] = {"OK", "WARNING", "CRITICAL", "UNKNOWN"};
    static const enum severity severities[] = {SEV_OK, SEV_WARN, SEV_CRIT, SEV_UNKNOWN};
    struct plain *plain = timer->data;
    const struct model *model = session_model(plain->session);
    int64_t at_ns = model_at_ns(model);
    char why[VIEW_REASON_BYTES * 2];
    char text[VIEW_REASON_BYTES * 2 + 64];
    struct strbuf *out = &plain->out.text;
    plain_lines_print(&plain->lines, model, out);
    plain_state_print(model, out);
    enum status_exit code =
        status_evaluate(model, plain->options->config->objectives.lag_warn_ns, why, sizeof(why));
    snprintf(text, sizeof(text), "state %s: %s", words[code], why);
    plain_line_print(out, at_ns, severities[code], text);
    send_lines(plain);
}

static void on_before_sleep(struct ev_loop *, ev_prepare *prepare, int)
{
    struct plain *plain = prepare->data;
    if (plain_out_is_free(&plain->out)) {
        plain_lines_print(&plain->lines, session_model(plain->session), &plain->out.text);
    }
    send_lines(plain);
}

static void on_signal(struct ev_loop *loop, ev_signal *, int)
{
    ev_break(loop, EVBREAK_ALL);
}

static void start_watchers(struct plain *plain)
{
    static const int numbers[3] = {SIGINT, SIGTERM, SIGHUP};
    for (size_t i = 0; i < 3; i++) {
        ev_signal_init(&plain->signals[i], on_signal, numbers[i]);
        ev_signal_start(plain->loop, &plain->signals[i]);
    }
    ev_prepare_init(&plain->before_sleep, on_before_sleep);
    plain->before_sleep.data = plain;
    ev_prepare_start(plain->loop, &plain->before_sleep);
    ev_timer_init(&plain->first_report, on_first_report, FIRST_REPORT_S, 0.);
    plain->first_report.data = plain;
    ev_timer_start(plain->loop, &plain->first_report);
}

static void print_banner(struct plain *plain)
{
    char text[256];
    const struct config *config = plain->options->config;
    snprintf(text, sizeof(text), "farshore %s %s: %zu region%s, %s",
             plain->options->is_observer ? "observes" : "watches", config->name,
             config->regions.count, config->regions.count == 1 ? "" : "s",
             plain->options->is_observer ? "and publishes their state" : "read-only");
    plain_line_print(&plain->out.text, model_at_ns(session_model(plain->session)), SEV_INFO, text);
    send_lines(plain);
}

static void print_address(struct plain *plain)
{
    char address[LISTEN_ADDRESS_TEXT_BYTES];
    char text[LISTEN_ADDRESS_TEXT_BYTES + 64];
    const struct listen_address *listen = observer_address(plain->observer);
    if (listen == NULL) {
        return;
    }
    snprintf(text, sizeof(text), "serving /metrics and /healthz on http://%s",
             listen_address_print(listen, address));
    plain_line_print(&plain->out.text, model_at_ns(session_model(plain->session)), SEV_INFO, text);
    send_lines(plain);
}

/* The loop has ended, so the lines that closing the webhooks logs must be printed here. */
static void stop_observer(struct plain *plain, bool has_run)
{
    observer_stop_jobs(plain->observer);
    bool has_webhooks =
        plain->observer != NULL && plain->options->config->notifications.webhooks.count > 0;
    if (has_run && has_webhooks) {
        plain_lines_print(&plain->lines, session_model(plain->session), &plain->out.text);
        send_lines(plain);
    }
}

static enum fs_status open_observer(struct plain *plain, struct err *err)
{
    const struct observer_options options = {.loop = plain->loop,
                                             .config = plain->options->config,
                                             .listen = plain->options->listen,
                                             .check_interval_ns =
                                                 plain->options->check_interval_ns};
    if (!plain->options->is_observer) {
        return ST_OK;
    }
    return observer_open(&options, &plain->observer, err);
}

int plain_run(const struct console_options *options)
{
    struct err err = {0};
    struct plain plain = {.options = options, .loop = ev_loop_new(EVFLAG_AUTO)};
    if (plain.loop == NULL) {
        fputs("farshore: cannot create the event loop\n", stderr);
        return 1;
    }
    struct session_options session = {.loop = plain.loop,
                                      .config = options->config,
                                      .mode = options->mode,
                                      .shows_next = true,
                                      .interval_ns = options->options->interval_ns,
                                      .has_no_writes = options->is_wall,
                                      .is_view_only = options->is_wall,
                                      .is_observer = options->is_observer,
                                      .is_recorded = !options->options->no_record,
                                      .record_file = options->options->record};
    plain_out_begin(&plain.out);
    enum fs_status status = open_observer(&plain, &err);
    if (status == ST_OK) {
        status = session_open(&session, &plain.session, &err);
    }
    if (status == ST_OK && options->is_observer) {
        status = observer_start_jobs(plain.observer, plain.session, &err);
    }
    if (status == ST_OK) {
        start_watchers(&plain);
        print_banner(&plain);
        print_address(&plain);
        status = session_start(plain.session, &err);
    }
    struct notify notify = {0};
    if (status == ST_OK) {
        notify_begin(&notify, plain.loop);
        ev_run(plain.loop, 0);
        notify_end(&notify);
    } else {
        fprintf(stderr, "farshore: %s\n", err.text);
    }
    stop_observer(&plain, status == ST_OK);
    session_close(plain.session);
    observer_close(plain.observer);
    plain_out_end(&plain.out, false);
    ev_loop_destroy(plain.loop);
    return status == ST_OK ? 0 : 1;
}

int console_or_plain(const struct console_options *options)
{
    if (options->options->plain) {
        return plain_run(options);
    }
    if (!isatty(STDOUT_FILENO) || !isatty(STDIN_FILENO)) {
        fputs("farshore: the output is not a terminal: printing a line per change (--plain)\n",
              stderr);
        return plain_run(options);
    }
    int code = console_run(options);
    if (code == CONSOLE_NO_SCREEN) {
        fputs("farshore: printing a line per change (--plain)\n", stderr);
        code = plain_run(options);
    }
    return code;
}
