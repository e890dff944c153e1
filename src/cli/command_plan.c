/*
 * command_plan.c - `farshore plan VERB`: a dry run that makes every read and prints every request.
 *
 * Why:   what a failover would send, and what would stop it, must be seen before it is confirmed.
 * How:   a session observes as `status` does, while a thread opens the operator's logins. Then core
 *        makes the plan, the servers are asked for the lock and the subjects' owners, and core judges
 *        the guards.
 * Rules: nothing is changed on any server or disk: the operator's logins only read, as in `check`. A
 *        signal ends it without a plan.
 * See:   docs/PLAN.md
 */
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <ev.h>

#include "commands.h"
#include "connect/dns_records.h"
#include "connect/operator.h"
#include "failover/prepare/plan_query.h"
#include "failover/prepare/plan_request.h"
#include "failover/prepare/plan_tails.h"
#include "failover/prepare/plan_wait.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/thread.h"
#include "farshore/net/nats_lib.h"
#include "report/plan/plan_out.h"
#include "session/session.h"

#define EXIT_NO_PLAN 3

struct plan_command {
    struct ev_loop *loop;
    struct session *session;
    const struct options *options;
    const struct plan_asked *asked;
    ev_timer end;
    ev_signal signals[3];
    bool is_interrupted;
    atomic_bool is_over;     /* the same, for who waits for a provider */
    const char *export_file; /* write what successors lack there and print no plan; NULL */
    const struct config *config;
    pthread_t thread; /* opens link */
    bool has_thread;
    int cancel_fd;
    struct operator_link *link;
    struct dns_records
        *records; /* opened and read by the thread, too; NULL: no record is concerned */
    struct dns_told told;
    enum fs_status status; /* of link */
    struct err err;
};

static void *open_entry(void *context)
{
    struct plan_command *cmd = context;
    const struct operator_options options = {
        .config = cmd->config, .name = "-", .run = "plan", .cancel_fd = cmd->cancel_fd};
    cmd->status = operator_open(&cmd->link, &options, &cmd->err);
    if (verb_has(cmd->asked->request.verb, VERB_CHANGES_DNS) &&
        !cmd->asked->request.is_without_dns &&
        dns_records_open(&cmd->records, cmd->config, &cmd->is_over, NULL) == ST_OK) {
        dns_records_read(cmd->records, dns_wait_ns(cmd->asked->request.verb), &cmd->told);
        if (verb_has(cmd->asked->request.verb, VERB_ONLY_DNS)) {
            dns_records_doubt(cmd->records, &cmd->told);
        }
    }
    return NULL;
}

/* What the servers say of the plan; where no login can ask, why. */
static void hear(struct plan_command *cmd, const struct plan *plan, struct plan_heard *heard,
                 struct plan_facts *facts)
{
    if (cmd->link != NULL) {
        plan_hear(operator_api(cmd->link), plan, cmd->config->lock.region, NULL, NULL, heard);
        plan_take_heard(heard, facts);
    } else {
        facts->lock.why = cmd->err.text[0] != '\0' ? cmd->err.text : NULL;
    }
}

static void on_end(struct ev_loop *loop, ev_timer *timer, int events)
{
    (void)timer;
    (void)events;
    ev_break(loop, EVBREAK_ALL);
}

static void on_signal(struct ev_loop *loop, ev_signal *signal, int events)
{
    struct plan_command *cmd = signal->data;
    (void)events;
    cmd->is_interrupted = true;
    atomic_store(&cmd->is_over, true);
    ev_break(loop, EVBREAK_ALL);
}

static void start_watchers(struct plan_command *cmd)
{
    static const int numbers[3] = {SIGINT, SIGTERM, SIGHUP};
    int64_t for_ns = plan_look_ns(cmd->options);
    for (size_t i = 0; i < 3; i++) {
        ev_signal_init(&cmd->signals[i], on_signal, numbers[i]);
        cmd->signals[i].data = cmd;
        ev_signal_start(cmd->loop, &cmd->signals[i]);
    }
    ev_timer_init(&cmd->end, on_end, (double)for_ns / (double)NS_PER_S, 0.);
    ev_timer_start(cmd->loop, &cmd->end);
}

/* With all that the servers say of it; NULL without memory. */
static struct plan *make_heard_plan(struct plan_command *cmd, struct plan_heard *heard,
                                    struct plan_facts *facts)
{
    const struct model *model = session_model(cmd->session);
    const struct plan_request *request = &cmd->asked->request;
    struct plan *plan = plan_make(model, facts, request, alloc_heap());
    if (plan != NULL) {
        hear(cmd, plan, heard, facts);
    }
    if (plan_heard_more(heard)) { /* it lacked them */
        plan_destroy(plan);
        plan = plan_make(model, facts, request, alloc_heap());
    }
    return plan;
}

static int print(const struct plan_command *cmd, const struct plan *plan,
                 const struct guard_report *report)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    if (cmd->options->json) {
        plan_json(plan, report, &out);
        strbuf_put_char(&out, '\n');
    } else {
        plan_text(plan, report, &out);
    }
    if (!out.has_failed) {
        (void)fwrite(out.text, 1, out.length, stdout); /* main says when it did not get there */
    }
    int code = out.has_failed ? EXIT_NO_PLAN : guard_exit_code(plan, report);
    strbuf_destroy(&out);
    return code;
}

/* What no plan says beside its steps: it may take minutes where streams are long. */
static int print_with_tails(struct plan_command *cmd, struct plan *plan,
                            const struct guard_report *report)
{
    struct api *api = cmd->link != NULL ? operator_api(cmd->link) : NULL;
    struct err err = cmd->err;
    if (cmd->export_file == NULL) {
        struct plan_tail *tails = api != NULL ? plan_tails_count(api, plan) : NULL;
        int code = print(cmd, plan, report);
        plan_tails_end(plan, tails);
        return code;
    }
    if (plan->lack != NULL) {
        (void)err_set(&err, ST_REFUSED, "%s", plan->lack);
    } else if (api != NULL && plan_tails_export(api, plan, cmd->export_file, &err) == ST_OK) {
        return 0;
    }
    fprintf(stderr, "farshore: %s\n", err.text);
    return EXIT_NO_PLAN;
}

/* Returns the exit code. */
static int print_plan(struct plan_command *cmd)
{
    struct plan_heard heard = {0};
    struct plan_here here = {0};
    struct plan_facts facts;
    struct guard_report report;
    const struct model *model = session_model(cmd->session);
    plan_past_cluster(model, here.cluster);
    plan_take_facts(cmd->options, cmd->asked, clock_wall_ns(), &here, &facts);
    facts.is_dry = true;
    dns_take_told(&cmd->told, &facts);
    struct plan *plan = make_heard_plan(cmd, &heard, &facts);
    if (plan == NULL) {
        fputs("farshore: no memory\n", stderr);
        plan_heard_end(&heard);
        plan_here_end(&here);
        return EXIT_NO_PLAN;
    }
    dns_records_print(cmd->records, plan);
    guard_judge(model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    int code = print_with_tails(cmd, plan, &report);
    guard_report_end(&report);
    plan_destroy(plan);
    plan_heard_end(&heard);
    plan_here_end(&here);
    return code;
}

/* Begin to open the operator's logins beside the session. */
static void start_opening(struct plan_command *cmd)
{
    cmd->has_thread = nats_lib_open(&cmd->err) == ST_OK && /* here, before two threads want it */
                      thread_start(&cmd->thread, open_entry, cmd, &cmd->err) == ST_OK;
}

/* A command that still runs is not waited for. */
static void end_opening(struct plan_command *cmd)
{
    if (cmd->has_thread) {
        if (cmd->cancel_fd >= 0) {
            (void)eventfd_write(cmd->cancel_fd, 1);
        }
        pthread_join(cmd->thread, NULL);
        cmd->has_thread = false;
    }
}

static void wait_for_facts(struct plan_command *cmd)
{
    struct plan_wait wait;
    plan_wait_begin(&wait, cmd->options, cmd->config, &cmd->asked->request,
                    cmd->link != NULL ? operator_api(cmd->link) : NULL);
    plan_wait_on_loop(&wait, cmd->loop, cmd->session, &cmd->is_interrupted);
}

static int observe(struct plan_command *cmd, const struct config *config)
{
    struct err err = {0};
    struct session_options session = {.loop = cmd->loop,
                                      .config = config,
                                      .mode = "plan",
                                      .interval_ns = cmd->options->interval_ns};
    enum fs_status status = session_open(&session, &cmd->session, &err);
    if (status == ST_OK) {
        start_watchers(cmd);
        start_opening(cmd);
        status = session_start(cmd->session, &err);
    }
    int code = EXIT_NO_PLAN;
    if (status != ST_OK) {
        fprintf(stderr, "farshore: %s\n", err.text);
    } else {
        ev_run(cmd->loop, 0);
        end_opening(cmd);
        wait_for_facts(cmd);
        code = cmd->is_interrupted ? EXIT_NO_PLAN : print_plan(cmd);
    }
    end_opening(cmd);
    dns_told_end(&cmd->told);
    dns_records_close(cmd->records);
    operator_close(cmd->link);
    session_close(cmd->session);
    return code;
}

static int make(const struct options *options, const struct config *config,
                const struct plan_asked *asked)
{
    struct plan_command cmd = {.options = options,
                               .export_file = options->export_file,
                               .asked = asked,
                               .config = config,
                               .cancel_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                               .loop = ev_loop_new(EVFLAG_AUTO)};
    if (cmd.loop == NULL) {
        fputs("farshore: no event loop\n", stderr);
        return EXIT_NO_PLAN;
    }
    int code = observe(&cmd, config);
    ev_loop_destroy(cmd.loop);
    if (cmd.cancel_fd >= 0) {
        close(cmd.cancel_fd);
    }
    return code;
}

int command_plan(const struct options *options)
{
    if (is_return(options)) {
        return command_return(options, false);
    }
    struct config config = {0};
    struct plan_asked asked;
    int code = plan_ask(options, &asked);
    code = code == 0 ? load_config(options, &config) : code;
    code = code == 0 ? plan_ask_regions(options, &config) : code;
    code = code == 0 ? make(options, &config, &asked) : code;
    plan_ask_end(&asked);
    config_destroy(&config);
    return code;
}

int command_run_export(const struct options *options)
{
    bool is_reconcile = options->operand_count == 1 &&
                        strcmp(options->operands[0], names_plan_verb.words[VERB_RECONCILE]) == 0;
    return is_reconcile ? command_plan(options)
                        : usage_error("--export is for `run reconcile`: what it would copy");
}
