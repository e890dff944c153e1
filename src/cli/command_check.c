/*
 * command_check.c - `farshore check`: would a failover work now?
 *
 * Why:   what makes a failover fail is there weeks before; this says it in one look.
 * How:   a session observes as `status` does while a survey asks on a thread of its own; when both
 *        are done the readiness checks judge what they found.
 * Rules: nothing is changed on any server. A signal ends it without a report.
 * See:   docs/SETUP.md "Check readiness"
 */
#include <stdio.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <ev.h>

#include "commands.h"
#include "farshore/base/thread.h"
#include "farshore/net/nats_lib.h"
#include "live_session.h"
#include "report/status/check.h"
#include "report/status/status.h"

struct checking {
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
    struct ready_facts facts;
};

static void *survey_entry(void *context)
{
    struct checking *checking = context;
    checking->status = check_survey(checking->config, NULL, &checking->is_stopping,
                                    checking->cancel_fd, &checking->facts, &checking->err);
    ev_async_send(checking->live.loop, &checking->surveyed);
    return NULL;
}

static void on_surveyed(struct ev_loop *loop, ev_async *async, int events)
{
    struct checking *checking = async->data;
    (void)loop;
    (void)events;
    checking->is_surveyed = true;
}

/* Returns the exit code. */
static int print_report(struct checking *checking)
{
    struct ready_report report;
    struct strbuf out;
    const char *name = checking->config->name;
    ready_judge(session_model(checking->live.session), &checking->facts, alloc_heap(), &report);
    strbuf_init(&out, alloc_heap());
    if (checking->options->json) {
        check_json(&report, name, &out);
        strbuf_put_char(&out, '\n');
    } else if (checking->options->prometheus) {
        check_prometheus(&report, name, &out);
    } else {
        check_text(&report, name, &out);
    }
    if (!out.has_failed) {
        (void)fwrite(out.text, 1, out.length, stdout); /* main says when it did not get there */
    }
    int code = out.has_failed ? STATUS_UNKNOWN : ready_exit_code(&report);
    strbuf_destroy(&out);
    ready_report_end(&report);
    return code;
}

/* Observe and survey at the same time. Returns the exit code. */
static int run(struct checking *checking)
{
    struct err err = {0};
    struct live_session *live = &checking->live;
    int64_t for_ns =
        checking->options->for_ns > 0 ? checking->options->for_ns : LIVE_SESSION_DEFAULT_NS;
    ev_async_init(&checking->surveyed, on_surveyed);
    checking->surveyed.data = checking;
    ev_async_start(live->loop, &checking->surveyed);
    if (nats_lib_open(&err) != ST_OK || /* here, before threads of two kinds want it */
        live_session_start(live, for_ns, &err) != ST_OK ||
        thread_start(&checking->thread, survey_entry, checking, &err) != ST_OK) {
        return command_fail(STATUS_UNKNOWN, "%s", err.text);
    }
    ev_run(live->loop, 0);
    while (!live->is_interrupted && !checking->is_surveyed) {
        ev_run(live->loop, EVRUN_ONCE);
    }
    atomic_store(&checking->is_stopping, true);
    if (checking->cancel_fd >= 0) {
        (void)eventfd_write(checking->cancel_fd, 1);
    }
    pthread_join(checking->thread, NULL);
    if (live->is_interrupted) {
        return STATUS_UNKNOWN;
    }
    if (checking->status != ST_OK) {
        fprintf(stderr, "farshore: %s\n", checking->err.text);
    }
    return print_report(checking);
}

static int check(const struct options *options, struct config *config)
{
    struct err err = {0};
    struct checking checking = {
        .options = options, .config = config, .cancel_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    const struct session_options session = {.config = config,
                                            .mode = "check",
                                            .has_no_writes = true, /* it asks by reads alone */
                                            .interval_ns = options->interval_ns};
    ready_facts_begin(&checking.facts, alloc_heap());
    int code = live_session_open(&checking.live, session, &err) == ST_OK
                   ? run(&checking)
                   : command_fail(STATUS_UNKNOWN, "%s", err.text);
    live_session_close(&checking.live);
    ready_facts_end(&checking.facts);
    if (checking.cancel_fd >= 0) {
        close(checking.cancel_fd);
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
        "and tests the operator's logins and the DNS providers' credentials.\nPrints one line for "
        "each check (GO, WARN, STOP or UNKNOWN) with its evidence,\n"
        "then each problem and its remedy. Changes nothing.\n"
        "Exit codes:\n"
        "  0  every check is GO\n"
        "  1  WARN: a failover would work, but has a cost or a risk\n"
        "  2  STOP: a failover would fail, or lose data whose loss was not accepted\n"
        "  3  UNKNOWN: a check could not be completed\n" HELP_WITHOUT_FILE,
    .options = {&report_options, &discovery_options},
    .run = run_check,
};
