/*
 * command_plan.c - `farshore plan VERB`: a dry run that performs every read and prints every
 * request.
 *
 * Why:   the operator must see what a failover would send, and what blocks it, before confirming.
 * How:   a session observes as `status` does, while a thread opens the operator's logins. Then the
 *        plan is built, the lock and the subjects' owners are fetched, and the guards are
 *        evaluated.
 * Rules: nothing is changed on any server or disk: the operator's logins only read, as in `check`.
 *        A signal ends the command without a plan.
 * See:   docs/guide/plan-and-run.md "Plans"
 */
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include <ev.h>

#include "commands.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/thread.h"
#include "farshore/connect/dns_records.h"
#include "farshore/connect/operator.h"
#include "farshore/failover/plan_gather.h"
#include "farshore/failover/plan_request.h"
#include "farshore/failover/plan_tails.h"
#include "farshore/failover/plan_wait.h"
#include "farshore/failover/saved_risks.h"
#include "farshore/net/nats_lib.h"
#include "farshore/report/plan_out.h"
#include "farshore/session/session.h"
#include "live_session.h"
#include "plan_progress.h"
#include "verb_options.h"

#define EXIT_NO_PLAN 3
#define OPENED_CHECK_S 0.005

struct plan_args {
    bool verbose;
};

struct plan_command {
    struct live_session live;
    const struct options *options;
    const struct plan_asked *asked;
    atomic_bool is_over; /* set on a signal, to cancel DNS provider requests */
    const struct config *config;
    pthread_t thread; /* opens link */
    bool has_thread;
    atomic_bool has_opened; /* the thread has ended */
    int64_t open_until_ns;  /* monotonic deadline for credential commands */
    int cancel_fd;
    struct operator_link *link;
    struct dns_records
        *records; /* also opened and read by the thread; NULL if DNS is not changed */
    struct dns_readings reported;
    struct plan_progress progress;
    enum fs_status status; /* of link */
    struct err err;
};

static void *open_entry(void *context)
{
    struct plan_command *cmd = context;
    const struct plan_request *request = &cmd->asked->request;
    const struct operator_options options = {
        .config = cmd->config,
        .name = "-",
        .run = "plan",
        /* for G34, G38 and G51 */
        .has_system = request->keeps_names || request->leaves_names_open ||
                      verb_has(request->verb, VERB_ONLY_FLAGS | VERB_ONLY_CLEARS | VERB_RECLAIMS |
                                                  VERB_RETIRES | VERB_REPAIRS),
        .cancel_fd = cmd->cancel_fd};
    cmd->status = operator_open(&cmd->link, &options, &cmd->err);
    if (cmd->link != NULL) {
        plan_fetch_ahead(operator_api(cmd->link), request->verb, cmd->config->lock.region);
    }
    if (verb_has(cmd->asked->request.verb, VERB_CHANGES_DNS) &&
        !cmd->asked->request.is_without_dns &&
        dns_records_open(&cmd->records, cmd->config, &cmd->is_over, NULL) == ST_OK) {
        dns_records_read(cmd->records, dns_wait_ns(cmd->asked->request.verb), &cmd->reported);
        if (dns_wants_warnings(cmd->asked->request.verb)) {
            dns_records_warning(cmd->records, &cmd->reported);
        }
    }
    atomic_store(&cmd->has_opened, true);
    return NULL;
}

static int print(const struct plan_command *cmd, const struct plan *plan,
                 const struct guard_report *report)
{
    TEXT_BUF(out);
    if (cmd->options->json) {
        plan_json(plan, report, &out);
        strbuf_put_char(&out, '\n');
    } else {
        const struct plan_args *args = cmd->options->own; /* NULL for `run --export` */
        plan_text(plan, report, args != NULL && args->verbose, &out);
    }
    saved_risks_write(plan, report, GUARD_STOP);
    if (!out.has_failed) {
        (void)fwrite(out.text, 1, out.length, stdout); /* main() reports a write error */
    }
    return out.has_failed ? EXIT_NO_PLAN : guard_exit_code(plan, report);
}

/* Print the plan with its tail counts, or export the tails. Long streams may take minutes. */
static int print_with_tails(struct plan_command *cmd, struct plan *plan,
                            const struct guard_report *report)
{
    struct api *api = cmd->link != NULL ? operator_api(cmd->link) : NULL;
    struct err err = cmd->err;
    if (cmd->options->export_file == NULL) {
        atomic_store(&cmd->progress.phase, PHASE_COUNTING);
        struct plan_tail *tails =
            api != NULL ? plan_tails_count(api, plan, &cmd->progress.tails) : NULL;
        plan_progress_stop(&cmd->progress);
        int code = print(cmd, plan, report);
        plan_tails_end(plan, tails);
        return code;
    }
    plan_progress_stop(&cmd->progress); /* the export prints a line for each stream */
    if (plan->lack != NULL) {
        (void)err_set(&err, ST_REFUSED, "%s", plan->lack);
    } else if (api != NULL &&
               plan_tails_export(api, plan, cmd->options->export_file, &err) == ST_OK) {
        return 0;
    }
    return command_fail(EXIT_NO_PLAN, "%s", err.text);
}

/* Returns the exit code. */
static int print_plan(struct plan_command *cmd)
{
    AUTO(plan_gathered_end) struct plan_gathered gathered = {0};
    struct guard_report report;
    const struct model *model = session_model(cmd->live.session);
    const struct plan_sources sources = {
        .options = cmd->options,
        .config = cmd->config,
        .asked = cmd->asked,
        .api = cmd->link != NULL ? operator_api(cmd->link) : NULL,
        .why_no_api = cmd->err.text[0] != '\0' ? cmd->err.text : NULL,
        .records = cmd->records,
        .reported = &cmd->reported,
        .listener = {.on_wait = plan_progress_say, .context = &cmd->progress}};
    atomic_store(&cmd->progress.phase, PHASE_QUERYING);
    plan_gather(model, &sources, &gathered);
    AUTO(plan_destroy_at) struct plan *plan =
        plan_make(model, &gathered.facts, &cmd->asked->request, alloc_heap());
    if (plan == NULL) {
        fputs("farshore: out of memory\n", stderr);
        return EXIT_NO_PLAN;
    }
    dns_records_print(cmd->records, plan);
    guard_evaluate(model, &gathered.facts, plan, GUARD_ALL, alloc_heap(), &report);
    guard_find_offer(model, &gathered.facts, &cmd->asked->request, plan, &report);
    int code = print_with_tails(cmd, plan, &report);
    guard_report_end(&report);
    return code;
}

/* Begin to open the operator's logins beside the session. */
static void start_opening(struct plan_command *cmd)
{
    cmd->open_until_ns = clock_mono_ns() + plan_look_ns(cmd->options);
    cmd->has_thread = nats_lib_open(&cmd->err) == ST_OK && /* before any thread needs it */
                      thread_start(&cmd->thread, open_entry, cmd, &cmd->err) == ST_OK;
}

/* Cancels credential commands that still run. */
static void end_opening(struct plan_command *cmd)
{
    if (cmd->has_thread) {
        if (cmd->cancel_fd >= 0) {
            system_event_raise(cmd->cancel_fd);
        }
        pthread_join(cmd->thread, NULL);
        cmd->has_thread = false;
    }
}

static void on_opened(struct ev_loop *loop, ev_timer *timer, int)
{
    struct plan_command *cmd = timer->data;
    if (atomic_load(&cmd->has_opened)) {
        ev_break(loop, EVBREAK_ALL);
    } else if (clock_mono_ns() >= cmd->open_until_ns && cmd->cancel_fd >= 0) {
        /* The loop keeps running, because a DNS provider that throttles may take much longer. */
        system_event_raise(cmd->cancel_fd);
    }
}

/* If the initial observation ended early, keep observing until the logins are open or time out. */
static void finish_opening(struct plan_command *cmd)
{
    if (cmd->has_thread && !cmd->live.is_interrupted && !atomic_load(&cmd->has_opened)) {
        ev_timer timer;
        ev_timer_init(&timer, on_opened, 0., OPENED_CHECK_S);
        timer.data = cmd;
        ev_timer_start(cmd->live.loop, &timer);
        ev_run(cmd->live.loop, 0);
        ev_timer_stop(cmd->live.loop, &timer);
    }
    atomic_store(&cmd->is_over, cmd->live.is_interrupted);
    end_opening(cmd);
}

/* Returns the exit code. */
static int wait_and_plan(struct plan_command *cmd)
{
    struct plan_wait wait;
    struct err err = {0};
    atomic_store(&cmd->progress.phase, PHASE_WAITING);
    plan_wait_begin(&wait, cmd->options, cmd->config, &cmd->asked->request,
                    cmd->link != NULL ? operator_api(cmd->link) : NULL);
    plan_wait_on_loop(&wait, cmd->live.loop, cmd->live.session, &cmd->live.is_interrupted);
    if (cmd->live.is_interrupted) {
        return EXIT_NO_PLAN;
    }
    if (plan_wait_result(&wait, &err) != ST_OK) {
        plan_progress_stop(&cmd->progress);
        return command_fail(EXIT_NO_PLAN, "%s", err.text);
    }
    return print_plan(cmd);
}

static int observe(const struct options *options, const struct config *config,
                   const struct plan_asked *asked)
{
    struct err err = {0};
    struct plan_command cmd = {
        .options = options, .asked = asked, .config = config, .cancel_fd = system_event_open()};
    const struct session_options session = {.config = config,
                                            .mode = "plan",
                                            .interval_ns = options->interval_ns,
                                            .is_brief = options->for_ns <= 0};
    plan_progress_start(&cmd.progress);
    enum fs_status status = live_session_open(&cmd.live, session, &err);
    if (status == ST_OK) {
        start_opening(&cmd);
        status = live_session_look(&cmd.live, plan_look_ns(options), options->for_ns > 0,
                                   plan_look_use(&asked->request), &err);
    }
    int code = EXIT_NO_PLAN;
    if (status != ST_OK) {
        (void)command_fail(code, "%s", err.text);
    } else {
        ev_run(cmd.live.loop, 0);
        finish_opening(&cmd);
        code = wait_and_plan(&cmd);
    }
    plan_progress_stop(&cmd.progress);
    end_opening(&cmd);
    dns_readings_end(&cmd.reported);
    dns_records_close(cmd.records);
    operator_close(cmd.link);
    live_session_close(&cmd.live);
    file_close(cmd.cancel_fd);
    return code;
}

int command_plan(const struct options *options)
{
    if (is_return(options)) {
        return command_return(options, false);
    }
    if (verb_check_options(options) != 0) {
        return EXIT_USAGE;
    }
    AUTO(config_destroy) struct config config = {0};
    AUTO(plan_ask_end) struct plan_asked asked = {0};
    struct err err = {0};
    if (plan_ask(options, &asked, &err) != ST_OK) {
        return usage_error("%s", err.text);
    }

    TRY_EXIT(load_config(options, &config));
    if (plan_query_config(options, &config, &asked, &err) != ST_OK) {
        return usage_error("%s", err.text);
    }
    return observe(options, &config, &asked);
}

int command_run_export(const struct options *options)
{
    bool is_reconcile = options->operand_count == 1 &&
                        strcmp(options->operands[0], names_plan_verb.words[VERB_RECONCILE]) == 0;
    return is_reconcile ? command_plan(options)
                        : usage_error("--export is only for `run reconcile`");
}

static const struct option_range moves_range = {1, PLAN_MOVES_MOST, "a number from 1 to 256"};
const struct option_range max_erase_range = {0, INT32_MAX, "a number of messages, from 0 on"};
static const struct option_spec plan_table[] = {
    {"--from", "REGION",
     "the region that has the streams, or that was failed over (default: found from the servers)",
     SHARED(from)},
    {"--to", "REGION",
     "the region that takes over (default: the one with the mirrors; for the Kubernetes verbs, the "
     "configured standby)",
     SHARED(to)},
    {"--region", "REGION", "the region that comes back (default: the one that was failed over)",
     SHARED(region)},
    {"--streams", "A,B",
     "only these streams of --from, as STREAM or ACCOUNT/STREAM; \\, is a comma in a name; may be "
     "repeated (default: all that have a mirror)",
     SHARED(stream_names)},
    {"--except", "A,B",
     "leave these streams behind, and do everything else, including DNS and workloads; may be "
     "repeated",
     SHARED(excepted)},
    {"--mirror", "NAME",
     "promote this mirror instead of the most complete one of its origin; may be repeated",
     SHARED(mirrors)},
    {"--create-empty", "STREAM",
     "create this stream, which has no usable mirror, without its messages; may be "
     "repeated",
     SHARED(empties)},
    {"--remove-server", "NAME",
     "remove this dead server from the meta group, even if that can erase what only it has",
     SHARED(remove_server)},
    {"--recipe", "NAME",
     "how mirrors are promoted: in-place, restore or sources (default: by server version)",
     SHARED(recipe)},
    {"--waive", "ID",
     "accept this guard's WARN; for one stream: G23:JOBS or G23:APP/JOBS; may be repeated",
     SHARED(waive)},
    {"--assert-death", "REASON",
     "treat the region as dead although it is not DOWN, after observing it for 11s; REASON is your "
     "evidence",
     SHARED(assert_death)},
    {"--stream-config", "FILE",
     "a dead origin's configuration, as `nats stream info --json` prints it; may be repeated",
     SHARED(stream_configs)},
    {"--import", "FILE",
     "also copy the messages in this file of `farshore gate export`; "
     "may be repeated",
     SHARED(imports)},
    {"--append-conflicts", NULL,
     "also append conditional messages (Nats-Expected-Last-*) that a write after the failover has "
     "overtaken",
     SHARED(append_conflicts)},
    {"--skip-finished", NULL,
     "for a stream that a failover created empty, leave out the messages that all its consumers "
     "had acknowledged",
     SHARED(skip_finished)},
    {"--keep-removed", NULL,
     "bring back the purged and deleted messages that the mirrors still have",
     SHARED(keep_removed)},
    {"--unknown-floors", "WHAT",
     "for a consumer whose ack floor is unknown: redeliver every message (default), or skip them",
     SHARED(unknown_floors)},
    {"--without-dns", NULL, "leave the DNS records as they are", SHARED(without_dns)},
    {"--without-kubernetes", NULL,
     "leave out the Kubernetes steps, so that DNS does not wait "
     "for them; also with --resume",
     SHARED(without_kubernetes)},
    {"--without-workloads", NULL,
     "pause the Kubernetes controllers, but restore, sync, refresh and scale nothing",
     SHARED(without_workloads)},
    {"--without-steps", NULL,
     "leave out the commands, HTTP calls and approvals of the "
     "configuration's `steps`",
     SHARED(without_steps)},
    {"--backup", "NAME", "the Velero backup to restore (default: the newest completed one)",
     SHARED(backup)},
    {"--max-erase", "N",
     "erase at most N messages, and leave out a mirror that needs more (default: as many "
     "as differ now)",
     SHARED(max_erase), .range = &max_erase_range},
    {"--keep-names", NULL,
     "streams keep their names (the default with failover.keep_names, or with gates)",
     SHARED(keep_names)},
    {"--no-keep-names", NULL, "the other mode: mirrors are promoted under their own names",
     SHARED(no_keep_names)},
    {"--parallel-moves", "N", "at most N streams move at a time (default 256)",
     SHARED(parallel_moves), .range = &moves_range},
    {"--json", NULL, "print JSON; see docs/reference/formats.md", SHARED(json)},
    {"--for", "TIME", "how long to observe first (default: as needed; for most verbs at most 3s)",
     SHARED(for_ns)},
    {0},
};
const struct option_group plan_options = {
    .table = plan_table, .match_rank = 10, .misplaced_rank = 10};

static const struct option_spec own_table[] = {
    {"--verbose", NULL, "also print every guard, stream and request",
     OPTION_IN(struct plan_args, verbose)},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct plan_args)};

const struct command cmd_plan = {
    .name = "plan",
    .arguments = "VERB",
    .summary = "preview a failover or another verb; changes nothing",
    .details = "A plan shows what the verb would do and lose, and which guards would block it\n"
               "(docs/reference/guards.md). It ends with the command that runs it. Exit codes:\n"
               "  0  the plan would run\n"
               "  1  the plan needs waivers\n"
               "  2  a guard says STOP\n"
               "  3  no plan could be made\n",
    .options = {&plan_options, &own_options},
    .needs_config_file = true,
    .has_verbs = true,
    .run = command_plan,
};
