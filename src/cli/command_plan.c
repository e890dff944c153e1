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

struct planning {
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
    struct planning *planning = context;
    const struct operator_options options = {
        .config = planning->config, .name = "-", .run = "plan", .cancel_fd = planning->cancel_fd};
    planning->status = operator_open(&planning->link, &options, &planning->err);
    if (verb_has(planning->asked->request.verb, VERB_CHANGES_DNS) &&
        !planning->asked->request.is_without_dns &&
        dns_records_open(&planning->records, planning->config, &planning->is_over, NULL) == ST_OK) {
        dns_records_read(planning->records, dns_wait_ns(planning->asked->request.verb),
                         &planning->told);
        if (verb_has(planning->asked->request.verb, VERB_ONLY_DNS)) {
            dns_records_doubt(planning->records, &planning->told);
        }
    }
    return NULL;
}

/* What the servers say of the plan; where no login can ask, why. */
static void hear(struct planning *planning, const struct plan *plan, struct plan_heard *heard,
                 struct plan_facts *facts)
{
    if (planning->link != NULL) {
        plan_hear(operator_api(planning->link), plan, planning->config->lock.region, NULL, NULL,
                  heard);
        plan_take_heard(heard, facts);
    } else {
        facts->lock.why = planning->err.text[0] != '\0' ? planning->err.text : NULL;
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
    struct planning *planning = signal->data;
    (void)events;
    planning->is_interrupted = true;
    atomic_store(&planning->is_over, true);
    ev_break(loop, EVBREAK_ALL);
}

static void start_watchers(struct planning *planning)
{
    static const int numbers[3] = {SIGINT, SIGTERM, SIGHUP};
    int64_t for_ns = plan_look_ns(planning->options);
    for (size_t i = 0; i < 3; i++) {
        ev_signal_init(&planning->signals[i], on_signal, numbers[i]);
        planning->signals[i].data = planning;
        ev_signal_start(planning->loop, &planning->signals[i]);
    }
    ev_timer_init(&planning->end, on_end, (double)for_ns / (double)NS_PER_S, 0.);
    ev_timer_start(planning->loop, &planning->end);
}

/* With all that the servers say of it; NULL without memory. */
static struct plan *make_heard_plan(struct planning *planning, struct plan_heard *heard,
                                    struct plan_facts *facts)
{
    const struct model *model = session_model(planning->session);
    const struct plan_request *request = &planning->asked->request;
    struct plan *plan = plan_make(model, facts, request, alloc_heap());
    if (plan != NULL) {
        hear(planning, plan, heard, facts);
    }
    if (plan_heard_more(heard)) { /* it lacked them */
        plan_destroy(plan);
        plan = plan_make(model, facts, request, alloc_heap());
    }
    return plan;
}

static int print(const struct planning *planning, const struct plan *plan,
                 const struct guard_report *report)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    if (planning->options->json) {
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
static int print_with_tails(struct planning *planning, struct plan *plan,
                            const struct guard_report *report)
{
    struct api *api = planning->link != NULL ? operator_api(planning->link) : NULL;
    struct err err = planning->err;
    if (planning->export_file == NULL) {
        struct plan_tail *tails = api != NULL ? plan_tails_count(api, plan) : NULL;
        int code = print(planning, plan, report);
        plan_tails_end(plan, tails);
        return code;
    }
    if (plan->lack != NULL) {
        (void)err_set(&err, ST_REFUSED, "%s", plan->lack);
    } else if (api != NULL && plan_tails_export(api, plan, planning->export_file, &err) == ST_OK) {
        return 0;
    }
    fprintf(stderr, "farshore: %s\n", err.text);
    return EXIT_NO_PLAN;
}

/* Returns the exit code. */
static int print_plan(struct planning *planning)
{
    struct plan_heard heard = {0};
    struct plan_here here = {0};
    struct plan_facts facts;
    struct guard_report report;
    const struct model *model = session_model(planning->session);
    plan_past_cluster(model, here.cluster);
    plan_take_facts(planning->options, planning->asked, clock_wall_ns(), &here, &facts);
    facts.is_dry = true;
    dns_take_told(&planning->told, &facts);
    struct plan *plan = make_heard_plan(planning, &heard, &facts);
    if (plan == NULL) {
        fputs("farshore: no memory\n", stderr);
        plan_heard_end(&heard);
        plan_here_end(&here);
        return EXIT_NO_PLAN;
    }
    dns_records_print(planning->records, plan);
    guard_judge(model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    int code = print_with_tails(planning, plan, &report);
    guard_report_end(&report);
    plan_destroy(plan);
    plan_heard_end(&heard);
    plan_here_end(&here);
    return code;
}

/* Begin to open the operator's logins beside the session. */
static void start_opening(struct planning *planning)
{
    planning->has_thread =
        nats_lib_open(&planning->err) == ST_OK && /* here, before two threads want it */
        thread_start(&planning->thread, open_entry, planning, &planning->err) == ST_OK;
}

/* A command that still runs is not waited for. */
static void end_opening(struct planning *planning)
{
    if (planning->has_thread) {
        if (planning->cancel_fd >= 0) {
            (void)eventfd_write(planning->cancel_fd, 1);
        }
        pthread_join(planning->thread, NULL);
        planning->has_thread = false;
    }
}

static void wait_for_facts(struct planning *planning)
{
    struct plan_wait wait;
    plan_wait_begin(&wait, planning->options, planning->config, &planning->asked->request,
                    planning->link != NULL ? operator_api(planning->link) : NULL);
    plan_wait_on_loop(&wait, planning->loop, planning->session, &planning->is_interrupted);
}

static int observe(struct planning *planning, const struct config *config)
{
    struct err err = {0};
    struct session_options session = {.loop = planning->loop,
                                      .config = config,
                                      .mode = "plan",
                                      .interval_ns = planning->options->interval_ns};
    enum fs_status status = session_open(&session, &planning->session, &err);
    if (status == ST_OK) {
        start_watchers(planning);
        start_opening(planning);
        status = session_start(planning->session, &err);
    }
    int code = EXIT_NO_PLAN;
    if (status != ST_OK) {
        fprintf(stderr, "farshore: %s\n", err.text);
    } else {
        ev_run(planning->loop, 0);
        end_opening(planning);
        wait_for_facts(planning);
        code = planning->is_interrupted ? EXIT_NO_PLAN : print_plan(planning);
    }
    end_opening(planning);
    dns_told_end(&planning->told);
    dns_records_close(planning->records);
    operator_close(planning->link);
    session_close(planning->session);
    return code;
}

static int make(const struct options *options, const struct config *config,
                const struct plan_asked *asked)
{
    struct planning planning = {.options = options,
                                .export_file = options->export_file,
                                .asked = asked,
                                .config = config,
                                .cancel_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                                .loop = ev_loop_new(EVFLAG_AUTO)};
    if (planning.loop == NULL) {
        fputs("farshore: no event loop\n", stderr);
        return EXIT_NO_PLAN;
    }
    int code = observe(&planning, config);
    ev_loop_destroy(planning.loop);
    if (planning.cancel_fd >= 0) {
        close(planning.cancel_fd);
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
