/*
 * command_status.c - `farshore status`: observe briefly, print the state, and exit with its code.
 *
 * Why:   scripts and alerting need the console's conclusions without its screen.
 * How:   a session runs on its own loop; --watch prints just before the loop sleeps.
 * Rules: a closed output ends the command quietly. The exit code reflects the final state.
 * See:   docs/reference/formats.md "Status"
 */
#include <stdio.h>

#include <ev.h>

#include "commands.h"
#include "farshore/base/duration.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/failover/watchdogs.h"
#include "farshore/report/status.h"
#include "live_session.h"

#define FIRST_NS NS_PER_S /* --watch: longest wait for initial data before printing */

struct status_args {
    bool watch, verbose;
};

#define OWN(member) OPTION_IN(struct status_args, member)

static const struct option_spec own_table[] = {
    {"--watch", NULL, "print the status at each interval, and at once when a state changes",
     OWN(watch)},
    {"--verbose", NULL, "also print what is healthy: every signal, server, link and stream",
     OWN(verbose)},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct status_args),
                                                .match_rank = 6,
                                                .misplaced_rank = 1};

struct status_ctx {
    struct live_session live;
    const struct options *options;
    int64_t lag_warn_ns;
    ev_timer poll;
    ev_tstamp began_s;
    ev_prepare before_sleep;
    uint64_t printed_changes;
    bool is_due; /* --watch: print before the loop sleeps */
    bool has_printed;
};

/* Watchdogs are this machine's processes, so they are no part of the deployment's model. */
static void put_watchdogs_json(struct json_out *out)
{
    AUTO(watchdogs_free) struct watchdogs found = {0};
    if (watchdogs_find(NULL, &found, NULL) != ST_OK) {
        json_raw(out, "watchdogs", "null");
    } else {
        json_open(out, "watchdogs", '[');
        for (size_t i = 0; i < found.count; i++) {
            json_open(out, NULL, '{');
            json_text(out, "run", found.rows[i].run);
            json_int(out, "pid", found.rows[i].pid);
            json_close(out, '}');
        }
        json_close(out, ']');
    }
}

static void put_watchdogs_text(struct strbuf *out)
{
    AUTO(watchdogs_free) struct watchdogs found = {0};
    struct err err = {0};
    if (watchdogs_find(NULL, &found, &err) != ST_OK) {
        strbuf_printf(out, "\nwatchdogs on this machine: unknown: %s\n", err.text);
    } else if (found.count > 0) {
        strbuf_put(out, "\nwatchdogs on this machine (`farshore keep --stop RUN` ends one):\n");
        for (size_t i = 0; i < found.count; i++) {
            strbuf_printf(out, "  run %s: process %d\n", found.rows[i].run, (int)found.rows[i].pid);
        }
    }
}

static void print_now(struct status_ctx *status_ctx)
{
    const struct model *model = session_model(status_ctx->live.session);
    TEXT_BUF(out);
    if (status_ctx->options->json) {
        struct json_out json = json_out_object(&out);
        status_json(model, status_ctx->lag_warn_ns, status_ctx->options->config, &json);
        put_watchdogs_json(&json);
        json_close(&json, '}');
        strbuf_put_char(&out, '\n');
    } else if (status_ctx->options->prometheus) {
        status_prometheus(model, status_ctx->lag_warn_ns, &out);
    } else {
        strbuf_put(&out, status_ctx->has_printed ? "\n" : "");
        const struct status_args *args = status_ctx->options->own;
        status_text(model, status_ctx->lag_warn_ns, status_ctx->options->config, args->verbose,
                    &out);
        put_watchdogs_text(&out);
    }
    bool is_written = !out.has_failed && fwrite(out.text, 1, out.length, stdout) == out.length &&
                      fflush(stdout) == 0;
    status_ctx->has_printed = true;
    status_ctx->is_due = false;
    status_ctx->printed_changes = model_changes(model);
    if (!is_written) {
        ev_break(status_ctx->live.loop, EVBREAK_ALL);
    }
}

static void on_poll(struct ev_loop *, ev_timer *timer, int)
{
    struct status_ctx *status_ctx = timer->data;
    status_ctx->is_due = true;
}

/* Delay the first output, or it would show UNKNOWN for what the observer's state and the standby's
 * mirrors reveal a moment later. */
static bool is_ready_to_print(struct status_ctx *status_ctx)
{
    struct coverage_view coverage;
    view_coverage(session_model(status_ctx->live.session), &coverage);
    int64_t waited_ns =
        (int64_t)((ev_now(status_ctx->live.loop) - status_ctx->began_s) * (double)NS_PER_S);
    return status_ctx->has_printed || waited_ns >= FIRST_NS ||
           (coverage.is_known && session_is_ready(status_ctx->live.session));
}

static void on_before_sleep(struct ev_loop *, ev_prepare *prepare, int)
{
    struct status_ctx *status_ctx = prepare->data;
    if (!is_ready_to_print(status_ctx)) {
        return;
    }
    if (status_ctx->is_due ||
        model_changes(session_model(status_ctx->live.session)) != status_ctx->printed_changes) {
        print_now(status_ctx);
    }
}

static void start_watch(struct status_ctx *status_ctx, int64_t interval_ns)
{
    struct ev_loop *loop = status_ctx->live.loop;
    double interval_s = (double)interval_ns / (double)NS_PER_S;
    status_ctx->began_s = ev_now(loop);
    status_ctx->printed_changes = model_changes(session_model(status_ctx->live.session));
    ev_timer_init(&status_ctx->poll, on_poll, interval_s, interval_s);
    status_ctx->poll.data = status_ctx;
    ev_timer_start(loop, &status_ctx->poll);
    ev_prepare_init(&status_ctx->before_sleep, on_before_sleep);
    status_ctx->before_sleep.data = status_ctx;
    ev_prepare_start(loop, &status_ctx->before_sleep);
}

static int observe(const struct options *options, struct config *config)
{
    const struct status_args *args = options->own;
    struct err err = {0};
    char why[256];
    struct status_ctx status_ctx = {.options = options,
                                    .lag_warn_ns = config->objectives.lag_warn_ns};
    bool is_fixed = options->for_ns > 0;
    const struct session_options session = {.config = config,
                                            .mode = "status",
                                            .interval_ns = options->interval_ns,
                                            .shows_next = args->watch,
                                            .is_brief = !is_fixed && !args->watch};
    enum fs_status status = live_session_open(&status_ctx.live, session, &err);
    if (status == ST_OK && args->watch) {
        start_watch(&status_ctx,
                    options->interval_ns > 0 ? options->interval_ns : config->interval_ns);
        status = live_session_start(&status_ctx.live, options->for_ns, &err);
    } else if (status == ST_OK) {
        status = live_session_look(&status_ctx.live,
                                   is_fixed ? options->for_ns : LIVE_SESSION_DEFAULT_NS, is_fixed,
                                   AGREE_FOR_STATUS, &err);
    }
    if (status == ST_OK) {
        ev_run(status_ctx.live.loop, 0);
        if (!args->watch) {
            session_check_next(status_ctx.live.session);
            print_now(&status_ctx); /* main() reports a broken output */
        }
    }
    int code = status == ST_OK ? (int)status_evaluate(session_model(status_ctx.live.session),
                                                      status_ctx.lag_warn_ns, why, sizeof(why))
                               : command_fail(STATUS_UNKNOWN, "%s", err.text);
    live_session_close(&status_ctx.live);
    return code;
}

static int run_status(const struct options *options)
{
    const struct status_args *args = options->own;
    if (options->operand_count > 0) {
        return usage_error("status: unexpected argument '%s'", options->operands[0]);
    }
    if (options->json && options->prometheus) {
        return usage_error("status prints --json or --prometheus, not both");
    }
    if (args->watch && options->prometheus) {
        return usage_error("--prometheus cannot be used with --watch");
    }
    return with_config(options, CONFIG_OR_DISCOVERED_VIEW, observe);
}

const struct command cmd_status = {
    .name = "status",
    .summary = "print the current state once",
    .details =
        "Observes the deployment for 3 s, or until its replies confirm a running observer, and "
        "prints\n"
        "what is wrong, the next step, and the watchdogs that run on this machine. Exit codes:\n"
        "  0  everything is healthy\n"
        "  1  warning: a region is DEGRADED or SUSPECT, a control fails, a mirror lags or is "
        "incomplete,\n"
        "     DNS is inconsistent, or the quorum would not survive the loss of a region\n"
        "  2  critical: DOWN, PARTITION, UNREACHABLE-FROM-HERE or FLAPPING, the quorum is lost, a\n"
        "     DNS record is missing, or a stream has the alarm SPLIT BRAIN, NO WRITES or JOBS "
        "TAKEN\n"
        "  3  unknown: BLIND or UNKNOWN, or no configured server responds\n"
        "These are the common causes; docs/reference/formats.md has all.\n" HELP_WITHOUT_FILE,
    .options = {&report_options, &own_options, &discovery_options},
    .run = run_status,
};
