/*
 * command_check.c - `farshore check`: would a failover work now?
 *
 * Why:   the causes of a failed failover usually exist weeks earlier.
 * How:   a session observes as `status` does, while another thread surveys the servers. Then the
 *        failover is planned as if the primary died now, and the checks evaluate all three results.
 * Rules: nothing is changed on any server. A signal ends the command without a report.
 * See:   docs/guide/check.md "Check readiness"
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <ev.h>

#include "commands.h"
#include "farshore/base/system.h"
#include "farshore/base/thread.h"
#include "farshore/core/guards/forecast.h"
#include "farshore/failover/check_survey.h"
#include "farshore/net/nats_lib.h"
#include "farshore/report/check.h"
#include "farshore/report/status.h"
#include "live_session.h"

struct check_args {
    bool verbose;
};

static const struct option_spec own_table[] = {
    {"--verbose", NULL, "print every check with its evidence, also those that passed",
     OPTION_IN(struct check_args, verbose)},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct check_args),
                                                .match_rank = 6,
                                                .misplaced_rank = 1};

struct check_ctx {
    struct live_session live;
    const struct options *options;
    const struct config *config;
    ev_async surveyed;
    pthread_t thread;
    atomic_bool is_stopping;
    int cancel_fd;
    bool is_surveyed;
    enum fs_status status; /* of the survey */
    struct err err;
    const char *primary; /* a copy of its name, for the thread */
    struct check_inputs inputs;
};

static void *survey_entry(void *context)
{
    struct check_ctx *check_ctx = context;
    check_ctx->status = check_survey(check_ctx->config, NULL, &check_ctx->is_stopping,
                                     check_ctx->cancel_fd, &check_ctx->inputs, &check_ctx->err);
    ev_async_send(check_ctx->live.loop, &check_ctx->surveyed);
    return NULL;
}

static void *logins_entry(void *context)
{
    struct check_ctx *check_ctx = context;
    check_open_logins(check_ctx->config, check_ctx->primary, check_ctx->cancel_fd,
                      &check_ctx->inputs);
    ev_async_send(check_ctx->live.loop, &check_ctx->surveyed);
    return NULL;
}

static void on_surveyed(struct ev_loop *, ev_async *async, int)
{
    struct check_ctx *check_ctx = async->data;
    check_ctx->is_surveyed = true;
}

/* Only a terminal gets colour and wrapped lines. */
static struct check_style find_style(const struct options *options)
{
    struct check_style style = {.config_path = options->config};
    struct winsize size;
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0) {
        const char *term = getenv("TERM"), *no_color = getenv("NO_COLOR");
        style.columns = size.ws_col;
        style.has_color = !options->no_color && (no_color == NULL || no_color[0] == '\0') &&
                          term != NULL && term[0] != '\0' && strcmp(term, "dumb") != 0;
    }
    return style;
}

/* Returns the exit code. */
static int print_report(struct check_ctx *check_ctx)
{
    AUTO(ready_report_end) struct ready_report report = {0};
    const char *name = check_ctx->config->name;
    const struct check_args *args = check_ctx->options->own;
    check_evaluate(check_ctx->config, session_model(check_ctx->live.session), &check_ctx->inputs,
                   &report);
    TEXT_BUF(out);
    if (check_ctx->options->json) {
        check_json(&report, name, &out);
        strbuf_put_char(&out, '\n');
    } else if (check_ctx->options->prometheus) {
        check_prometheus(&report, name, &out);
    } else if (args->verbose) {
        check_table(&report, name, &out);
    } else {
        const struct check_style style = find_style(check_ctx->options);
        check_text(&report, name, &style, &out);
    }
    if (!out.has_failed) {
        (void)fwrite(out.text, 1, out.length, stdout); /* main() reports a write error */
    }
    return out.has_failed ? STATUS_UNKNOWN : ready_exit_code(&report);
}

/* Keep observing until the thread has ended. A signal cancels it. */
static void await_thread(struct check_ctx *check_ctx)
{
    while (!check_ctx->live.is_interrupted && !check_ctx->is_surveyed) {
        ev_run(check_ctx->live.loop, EVRUN_ONCE);
    }
    if (check_ctx->live.is_interrupted) {
        atomic_store(&check_ctx->is_stopping, true);
        if (check_ctx->cancel_fd >= 0) {
            system_event_raise(check_ctx->cancel_fd);
        }
    }
    pthread_join(check_ctx->thread, NULL);
    check_ctx->is_surveyed = false;
}

/* A late reply must not make a check UNKNOWN that one more poll would decide. */
static void await_evidence(struct check_ctx *check_ctx)
{
    const struct model *model = session_model(check_ctx->live.session);
    while (!check_ctx->live.is_interrupted && check_ctx->options->for_ns <= 0 &&
           agreement_is_confirming(model, AGREE_FOR_PLAN)) {
        ev_run(check_ctx->live.loop, EVRUN_ONCE);
    }
}

/* Observe and survey at the same time. Returns the exit code. */
static int run(struct check_ctx *check_ctx)
{
    struct err err = {0};
    struct live_session *live = &check_ctx->live;
    int64_t for_ns =
        check_ctx->options->for_ns > 0 ? check_ctx->options->for_ns : LIVE_SESSION_DEFAULT_NS;
    ev_async_init(&check_ctx->surveyed, on_surveyed);
    check_ctx->surveyed.data = check_ctx;
    ev_async_start(live->loop, &check_ctx->surveyed);
    if (nats_lib_open(&err) != ST_OK || /* before any thread needs it */
        live_session_start(live, for_ns, &err) != ST_OK ||
        thread_start(&check_ctx->thread, survey_entry, check_ctx, &err) != ST_OK) {
        return command_fail(STATUS_UNKNOWN, "%s", err.text);
    }
    ev_run(live->loop, 0);
    await_thread(check_ctx);
    check_ctx->primary =
        ready_text(&check_ctx->inputs.facts, forecast_primary(session_model(live->session)));
    if (!live->is_interrupted && check_ctx->primary != NULL) {
        if (thread_start(&check_ctx->thread, logins_entry, check_ctx, &err) != ST_OK) {
            return command_fail(STATUS_UNKNOWN, "%s", err.text);
        }
        await_thread(check_ctx);
    }
    await_evidence(check_ctx);
    if (live->is_interrupted) {
        return STATUS_UNKNOWN;
    }
    if (check_ctx->status != ST_OK) {
        fprintf(stderr, "farshore: %s\n", check_ctx->err.text);
    }
    return print_report(check_ctx);
}

static int check(const struct options *options, struct config *config)
{
    struct err err = {0};
    struct check_ctx check_ctx = {
        .options = options, .config = config, .cancel_fd = system_event_open()};
    const struct session_options session = {.config = config,
                                            .mode = "check",
                                            .has_no_writes = true, /* `check` only reads */
                                            .is_brief = true,
                                            .interval_ns = options->interval_ns};
    check_inputs_begin(&check_ctx.inputs);
    int code = live_session_open(&check_ctx.live, session, &err) == ST_OK
                   ? run(&check_ctx)
                   : command_fail(STATUS_UNKNOWN, "%s", err.text);
    live_session_close(&check_ctx.live);
    check_inputs_end(&check_ctx.inputs);
    if (check_ctx.cancel_fd >= 0) {
        close(check_ctx.cancel_fd);
    }
    return code;
}

static int run_check(const struct options *options)
{
    if (options->operand_count > 0) {
        return usage_error("check: unexpected argument '%s'", options->operands[0]);
    }
    if (options->json && options->prometheus) {
        return usage_error("check prints --json or --prometheus, not both");
    }
    return with_config(options, CONFIG_OR_DISCOVERED_ALL, check);
}

const struct command cmd_check = {
    .name = "check",
    .summary = "check whether a failover would work now",
    .details =
        "Observes the deployment for a few seconds, queries every stream, consumer, store and "
        "clock,\n"
        "and tests the operator's logins and the DNS providers' credentials.\nPlans the failover "
        "as if the primary died now, and evaluates its guards.\nPrints what to fix, the worst "
        "first: each problem's consequence, what it\n"
        "concerns, and its fix. One line counts the checks that passed.\n"
        "Changes nothing, except that it stores its\n"
        "test of the link between JetStream domains.\n"
        "Exit codes:\n"
        "  0  every check is GO\n"
        "  1  WARN: a failover would work, but has a cost or a risk\n"
        "  2  STOP: a failover would fail, or lose data whose loss was not accepted\n"
        "  3  UNKNOWN: a check could not be completed\n" HELP_WITHOUT_FILE,
    .options = {&report_options, &own_options, &discovery_options},
    .run = run_check,
};
