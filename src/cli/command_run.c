/*
 * command_run.c - `farshore run VERB`: execute the plan that `farshore plan` shows.
 *
 * How:   a session observes first, as `plan` does. Then live_run.h executes the plan, and this file
 *        prints its progress.
 * Rules: SIGINT and SIGTERM stop the run after the steps in progress. SIGHUP is ignored, because a
 *        lost terminal must not leave a failover half done.
 * See:   live_run.h; docs/develop/stored-formats.md "Journal"
 */
#include <signal.h>
#include <stdio.h>

#include <ev.h>

#include "commands.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_gap.h"
#include "farshore/core/util/json_out.h"
#include "farshore/failover/live_run.h"
#include "farshore/net/nats_lib.h"
#include "farshore/report/command_out.h"
#include "farshore/report/guard_words.h"
#include "farshore/report/plain_out.h"
#include "farshore/report/plan_out.h"
#include "farshore/session/session_first_look.h"
#include "verb_options.h"

#define EXIT_STOPPED 2
#define EXIT_REFUSED 3
#define RUN_SIGNALS 4
#define REST_S 0.2

struct run_command {
    const struct options *options;
    const struct config *config;
    struct plan_asked *asked;
    struct journal_state *logged; /* the journal of --resume; else NULL */
    struct ev_loop *loop;
    struct session *session;
    struct live_run *live; /* NULL before it begins */
    struct plain_out out;
    struct first_look look;
    ev_timer rest; /* retries output that the reader has not consumed yet */
    ev_signal signals[RUN_SIGNALS];
    int code;
    bool has_ended; /* the last line was printed */
};

/* ---- output ---- */

/* Never blocks: a closed or slow output must not delay the run. */
static void print(struct run_command *cmd, struct strbuf *line)
{
    strbuf_put_char(line, '\n');
    if (!line->has_failed) {
        strbuf_put_bytes(&cmd->out.text, line->text, text_drop_partial(line->text));
        (void)plain_out_send(&cmd->out);
    }
    strbuf_destroy(line);
}

static void on_rest(struct ev_loop *, ev_timer *timer, int)
{
    struct run_command *cmd = timer->data;
    (void)plain_out_send(&cmd->out);
}

/* If this step restored a stream's writes, how long they were unavailable; otherwise -1. */
static int64_t gap_of(const struct run_command *cmd, const struct run_news *news)
{
    bool is_open = false;
    int64_t gap_ns =
        view_step_gap(session_model(cmd->session), RUN_HERE, (uint32_t)news->step, &is_open);
    return is_open ? -1 : gap_ns;
}

static void on_step_progress(void *context, const struct run_news *news)
{
    struct run_command *cmd = context;
    struct strbuf line;
    if (news->plan->kind == DO_APPROVAL && !news->has_ended && news->text != NULL &&
        cmd->options->json) { /* JSON has only outcomes, but an approval needs a person */
        fprintf(stderr, "farshore: %s: %s\n", news->plan->id, news->text);
    }
    bool is_waiting = !news->has_ended && news->text != NULL &&
                      (news->plan->kind == DO_COPY || news->plan->kind == DO_REJOIN ||
                       news->plan->kind == DO_REVERT || news->plan->link_to != NULL ||
                       step_kind_has(news->plan->kind, STEP_CHANGES_DNS | STEP_KEEPS_NAMES |
                                                           STEP_IN_KUBERNETES | STEP_CUSTOM));
    if (!news->has_ended && (!is_waiting || cmd->options->json)) {
        return;
    }
    int64_t gap_ns = is_waiting ? -1 : gap_of(cmd, news);
    strbuf_init(&line, alloc_heap());
    if (is_waiting) {
        strbuf_printf(&line, "%-7s  %s: %s", "WAITING", news->plan->id, news->text);
    } else if (cmd->options->json) {
        struct json_out out = json_out_object(&line);
        json_text(&out, "step", news->plan->id);
        json_text(&out, "outcome", names_outcome.words[news->outcome]);
        json_int(&out, "code", news->code);
        json_int(&out, "ms", news->took_ns / NS_PER_MS);
        json_text(&out, "text", news->text);
        if (gap_ns >= 0) {
            json_age(&out, "gap_ms", gap_ns);
        }
        json_close(&out, '}');
    } else {
        strbuf_printf(&line, "%-7s  %s: %s (%lld ms)", names_outcome.words[news->outcome],
                      news->plan->id, news->text, (long long)(news->took_ns / NS_PER_MS));
        if (gap_ns >= 0) {
            strbuf_printf(&line, ", %lld ms without writes", (long long)(gap_ns / NS_PER_MS));
        }
    }
    print(cmd, &line);
}

static void put_resume(const struct options *options, const char *run, struct strbuf *out)
{
    strbuf_put(out, "farshore run --resume ");
    strbuf_put_shell(out, run);
    strbuf_put(out, " --reason TEXT");
    command_put_config(options->config, out);
}

/* The plan that does the rest without the streams that stopped the run; nothing if none would help. */
static void put_replan(const struct live_run_end *end, struct strbuf *out)
{
    if (end->plan != NULL && end->stop->except[0] != '\0') {
        plan_put_except_command(end->plan, end->stop->except, out);
    }
}

/* gap: NULL where the run fenced no live stream. */
static void put_end_json(const struct live_run_end *end, const struct gap_view *gap,
                         const char *resume, const char *replan, struct strbuf *line)
{
    struct json_out out = json_out_object(line);
    json_text(&out, "result", names_run_result.words[end->result]);
    json_text(&out, "run", end->run);
    json_text(&out, "text", end->text);
    json_text_if_any(&out, "remedy", end->remedy);
    json_text_if_any(&out, "command", resume);
    json_text_if_any(&out, "plan_command", replan);
    if (end->keeper > 0) {
        json_int(&out, "keeper", end->keeper);
    }
    if (end->unfinished_count > 0) {
        json_open(&out, "unfinished", '[');
        for (size_t i = 0; i < end->unfinished_count; i++) {
            json_open(&out, NULL, '{');
            json_text(&out, "stream", end->unfinished[i].stream);
            json_text(&out, "step", end->unfinished[i].step);
            json_text(&out, "text", end->unfinished[i].text);
            json_close(&out, '}');
        }
        json_close(&out, ']');
    }
    if (gap != NULL) {
        json_open(&out, "writes", '{');
        json_uint(&out, "open", gap->open);
        json_uint(&out, "over", gap->over);
        if (gap->over > 0) {
            json_int(&out, "median_ms", gap->median_ns / NS_PER_MS);
            json_int(&out, "worst_ms", gap->worst_ns / NS_PER_MS);
            json_text(&out, "worst", gap->worst);
        }
        json_close(&out, '}');
    }
    json_close(&out, '}');
}

static void put_end_text(const struct live_run_end *end, const struct gap_view *gap,
                         const struct verb *verb, struct strbuf *line)
{
    strbuf_printf(line, "%s  ", names_run_result.words[end->result]);
    guard_put_number_last(end->text, line);
    strbuf_put(line, live_run_end_suffix(end));
    for (size_t i = 0; end->unfinished_count > 1 && i < end->unfinished_count; i++) {
        strbuf_put(line, "\n  ");
        guard_put_number_last(end->unfinished[i].text, line);
    }
    if (gap != NULL) {
        char text[GAP_TEXT_BYTES];
        gap_print(text, gap);
        strbuf_printf(line, "\nWRITES  %s", text);
    }
    if (end->remedy != NULL) {
        strbuf_printf(line, "\nWhat to do: %s", end->remedy);
    }
    if (end->result == RESULT_DONE && end->is_virtual) {
        strbuf_put(line, "\nNext: restore the old region; the sources then catch up by themselves");
        return;
    }
    if (verb == verb_of(VERB_FAILOVER) && end->strategy->words->after_failover != NULL) {
        if (end->result == RESULT_DONE) {
            strbuf_printf(line, "\nNext: %s", end->strategy->words->after_failover);
        }
        return;
    }
    const char *next =
        end->has_gates && verb->when_done_gated != NULL ? verb->when_done_gated : verb->when_done;
    if (end->result == RESULT_DONE && next != NULL) {
        strbuf_printf(line, "\nNext: %s", next);
    }
    if (end->result == RESULT_DONE && verb == verb_of(VERB_FAILOVER) &&
        strstr(end->run, "_reclaim-") == NULL) {
        strbuf_put(line, "\nClients that name a stream stay down: see `farshore plan reclaim`");
    }
    if (end->result == RESULT_STOPPED && end->unfinished_count > 0 && next != NULL &&
        verb != verb_of(VERB_EVACUATE)) {
        strbuf_printf(line, "\nIn any case: %s", next);
    }
}

static void print_end(struct run_command *cmd, const struct live_run_end *end)
{
    struct strbuf line;
    struct gap_view view;
    const struct gap_view *gap =
        view_gap(session_model(cmd->session), RUN_HERE, &view) ? &view : NULL;
    strbuf_init(&line, alloc_heap());
    cmd->has_ended = true;
    cmd->code = end->result == RESULT_DONE      ? 0
                : end->result == RESULT_STOPPED ? EXIT_STOPPED
                                                : EXIT_REFUSED;
    TEXT_BUF(resume);
    TEXT_BUF(replan);
    if (end->result == RESULT_STOPPED) {
        put_resume(cmd->options, end->run, &resume);
        put_replan(end, &replan);
    }
    if (cmd->options->json) {
        put_end_json(end, gap, resume.length > 0 ? resume.text : NULL,
                     replan.length > 0 ? replan.text : NULL, &line);
    } else {
        TEXT_BUF(text);
        put_end_text(end, gap, verb_of(cmd->asked->request.verb), &text);
        command_put_advice(cmd->options->config, text.text, &line);
        if (resume.length > 0 && end->dead_region != NULL) {
            strbuf_printf(&line, "\nTo resume if %s returns before a failover: %s",
                          end->dead_region, resume.text);
        } else if (replan.length > 0) {
            strbuf_printf(&line, "\nTo plan the rest without those streams: %s", replan.text);
            strbuf_printf(&line, "\nTo resume, once you have removed the cause: %s", resume.text);
        } else if (resume.length > 0) {
            strbuf_printf(&line, "\nTo resume: %s", resume.text);
        }
    }
    print(cmd, &line);
}

static void on_ended(void *context, const struct live_run_end *end)
{
    struct run_command *cmd = context;
    print_end(cmd, end);
    ev_break(cmd->loop, EVBREAK_ALL);
}

static void on_waiting(void *, const char *text)
{
    fprintf(stderr, "farshore: %s\n", text);
}

/* With --json, print a final result line even if the run never began. */
static void print_refusal(struct run_command *cmd, const char *why)
{
    if (cmd->options->json && !cmd->has_ended) {
        print_end(cmd, &(struct live_run_end){.result = RESULT_REFUSED, .run = "", .text = why});
    }
}

/* ---- the loop ---- */

/* The run connects while the session takes its first look. */
static enum fs_status begin_run(struct run_command *cmd, struct err *err)
{
    const struct live_run_order order = {.loop = cmd->loop,
                                         .is_early = true,
                                         .session = cmd->session,
                                         .config = cmd->config,
                                         .options = cmd->options,
                                         .asked = cmd->asked,
                                         .logged = cmd->logged,
                                         .hooks = {.context = cmd,
                                                   .on_progress = on_step_progress,
                                                   .waiting = on_waiting,
                                                   .ended = on_ended}};
    return live_run_begin(&cmd->live, &order, err);
}

static void on_looked(void *context)
{
    live_run_proceed(((struct run_command *)context)->live);
}

static void on_signal(struct ev_loop *, ev_signal *signal, int)
{
    struct run_command *cmd = signal->data;
    if (signal->signum == SIGHUP) {
        return;
    }
    if (signal->signum == SIGTSTP) { /* could pause between a fence and a promotion */
        fputs("farshore: a run cannot be suspended; Ctrl-C stops it after the steps in progress\n",
              stderr);
        return;
    }
    live_run_stop(cmd->live);
    on_waiting(cmd, "interrupted; the run stops after the steps in progress");
}

static void start_watchers(struct run_command *cmd)
{
    static const int numbers[RUN_SIGNALS] = {SIGINT, SIGTERM, SIGHUP, SIGTSTP};
    for (size_t i = 0; i < RUN_SIGNALS; i++) {
        ev_signal_init(&cmd->signals[i], on_signal, numbers[i]);
        cmd->signals[i].data = cmd;
        ev_signal_start(cmd->loop, &cmd->signals[i]);
    }
    ev_timer_init(&cmd->rest, on_rest, REST_S, REST_S);
    cmd->rest.data = cmd;
    ev_timer_start(cmd->loop, &cmd->rest);
}

static enum fs_status start_session(struct run_command *cmd, struct err *err)
{
    const struct first_look_options look = {.loop = cmd->loop,
                                            .session = cmd->session,
                                            .most_ns = plan_look_ns(cmd->options),
                                            .is_fixed = cmd->options->for_ns > 0,
                                            .use = plan_look_use(&cmd->asked->request),
                                            .done = on_looked,
                                            .context = cmd};
    TRY(first_look_start(&cmd->look, &look, err));
    TRY(session_start(cmd->session, err));
    return begin_run(cmd, err);
}

/* Restore default signal handling, so that a signal can end the final wait for a slow reader. */
static void stop_watchers(struct run_command *cmd)
{
    for (size_t i = 0; i < RUN_SIGNALS; i++) {
        ev_signal_stop(cmd->loop, &cmd->signals[i]);
    }
}

static void run(struct run_command *cmd)
{
    struct err err = {0};
    const struct session_options session = {.loop = cmd->loop,
                                            .config = cmd->config,
                                            .mode = "run",
                                            .is_recorded = true,
                                            .is_brief = cmd->options->for_ns <= 0,
                                            .interval_ns = cmd->options->interval_ns};
    enum fs_status status = nats_lib_open(&err);
    if (status == ST_OK) {
        status = session_open(&session, &cmd->session, &err);
    }
    if (status == ST_OK) {
        start_watchers(cmd);
        status = start_session(cmd, &err);
    }
    if (status == ST_OK) {
        ev_run(cmd->loop, 0);
    } else {
        fprintf(stderr, "farshore: %s\n", err.text);
    }
    print_refusal(cmd, status == ST_OK ? "interrupted before the first step" : err.text);
    first_look_stop(&cmd->look);
    live_run_free(cmd->live);
    session_close(cmd->session);
    if (status == ST_OK) {
        stop_watchers(cmd);
    }
}

static int start(const struct options *options, const struct config *config,
                 struct plan_asked *asked)
{
    struct err err = {0};
    struct run_command cmd = {
        .options = options, .config = config, .asked = asked, .code = EXIT_REFUSED};
    if (options->resume != NULL &&
        (nats_lib_open(&err) != ST_OK || live_run_fetch(config, options->resume, &err) != ST_OK ||
         live_run_find(options->resume, asked, &cmd.logged, &err) != ST_OK)) {
        return usage_error("%s", err.text);
    }
    for (size_t i = 0; i < options->skip.count; i++) {
        if (run_check_skip(cmd.logged, options->skip.rows[i], &err) != ST_OK) {
            journal_state_free(cmd.logged);
            return usage_error("--skip %s", err.text);
        }
    }
    if (cmd.logged != NULL && live_run_check_decisions(cmd.logged, options, &err) != ST_OK) {
        journal_state_free(cmd.logged);
        return usage_error("%s", err.text);
    }
    cmd.loop = ev_loop_new(EVFLAG_AUTO);
    if (cmd.loop != NULL) {
        plain_out_begin(&cmd.out);
        run(&cmd);
        plain_out_end(&cmd.out, true);
        ev_loop_destroy(cmd.loop);
    } else {
        fputs("farshore: cannot create an event loop\n", stderr);
    }
    journal_state_free(cmd.logged);
    return cmd.code;
}

/* A run resumes as it was confirmed, so reject planning options rather than ignore them. */
static int check_resume(const struct options *options)
{
    static const char *const planning[] = {"--from",
                                           "--to",
                                           "--streams",
                                           "--recipe",
                                           "--stream-config",
                                           "--unknown-floors",
                                           "--without-dns",
                                           "--keep-names",
                                           "--no-keep-names",
                                           "--mirror",
                                           "--create-empty",
                                           "--backup",
                                           "--import",
                                           "--remove-server",
                                           "--except",
                                           "--without-workloads",
                                           NULL};
    bool is_any = options->confirm != NULL || options->hash != NULL ||
                  options->planned_on != NULL ||
                  option_first_given(plan_options.table, options, planning) != NULL;
    return options->operand_count > 0 ? usage_error("--resume RUN takes no verb")
           : is_any
               ? usage_error("--resume RUN continues the run as it was confirmed, and takes no "
                             "--confirm, --hash, --planned-on, --from, --to, --streams, --except, "
                             "--recipe, "
                             "--mirror, --create-empty, --backup, --import, --stream-config, "
                             "--unknown-floors, --remove-server, "
                             "--without-workloads, --keep-names or "
                             "--without-dns; --skip STREAM leaves a stream out")
               : 0;
}

static int check_options(const struct options *options)
{
    if (options->reason == NULL) {
        return usage_error("run needs --reason TEXT, which is written to the journal");
    }
    if ((options->skip.count > 0) + options->reread + options->abort > 1) {
        return usage_error("give only one of --skip, --reread and --abort");
    }
    if (options->run_again.count + options->take_as_done.count > 0 &&
        (options->resume == NULL || options->reread || options->abort)) {
        return usage_error(
            "--run-again and --take-as-done need --resume RUN, without --reread or --abort");
    }
    if (options->resume != NULL && options->without_steps) {
        return usage_error(
            "--resume RUN takes no --without-steps; --take-as-done STEP passes over one step");
    }
    if (options->resume != NULL && (options->append_conflicts || options->skip_finished)) {
        return usage_error("%s is only for a new run",
                           options->skip_finished ? "--skip-finished" : "--append-conflicts");
    }
    if (options->resume != NULL && options->keep_removed) {
        return usage_error("--keep-removed is only for a new run");
    }
    if (options->resume != NULL && options->max_erase.is_given) {
        return usage_error("--max-erase is only for a new repair");
    }
    if (options->resume != NULL) {
        return check_resume(options);
    }
    if (options->skip.count > 0 || options->reread || options->abort) {
        return usage_error("%s needs --resume RUN", options->skip.count > 0 ? "--skip"
                                                    : options->reread       ? "--reread"
                                                                            : "--abort");
    }
    return options->confirm == NULL
               ? usage_error("run needs --confirm PHRASE: `farshore plan` prints it")
               : 0;
}

static int run_verb(const struct options *options)
{
    if (is_return(options)) {
        return command_return(options, true);
    }
    if (options->export_file != NULL) {
        return command_run_export(options);
    }
    AUTO(config_destroy) struct config config = {0};
    AUTO(plan_ask_end) struct plan_asked asked = {0};
    struct err err = {0};
    TRY_EXIT(check_options(options));
    TRY_EXIT(verb_check_options(options));
    if (options->resume == NULL && plan_ask(options, &asked, &err) != ST_OK) {
        return usage_error("%s", err.text);
    }
    TRY_EXIT(load_config(options, &config));
    if (plan_query_config(options, &config, &asked, &err) != ST_OK) {
        return usage_error("%s", err.text);
    }
    return start(options, &config, &asked);
}

static const struct option_range parallel_range = {1, RUN_PARALLEL_MOST, "a number from 1 to 256"};
static const struct option_spec run_table[] = {
    {"--confirm", "PHRASE", "the exact confirmation phrase that `farshore plan` prints",
     SHARED(confirm)},
    {"--reason", "TEXT", "the reason, which is written to the journal", SHARED(reason)},
    {"--hash", "H", "run only the plan with this hash", SHARED(hash)},
    {"--planned-on", "IDS", "run only if one of these servers is here; `farshore plan` prints them",
     SHARED(planned_on)},
    {"--parallel", "N", "work on up to N streams at a time (default 64); 1 runs the steps in order",
     SHARED(parallel), .range = &parallel_range},
    {"--export", "FILE", "write the missing messages to a new FILE as JSON lines, and send nothing",
     SHARED(export_file)},
    {"--resume", "RUN",
     "continue an interrupted run, on any machine; it needs no verb and no --confirm",
     SHARED(resume)},
    {"--skip", "STREAM",
     "with --resume: skip the steps of this STREAM or ACCOUNT/STREAM; may be repeated",
     SHARED(skip)},
    {"--run-again", "STEP",
     "with --resume: run this custom step although it may have run already; may be repeated",
     SHARED(run_again)},
    {"--take-as-done", "STEP",
     "with --resume: take this custom step as done, without running it; may be repeated",
     SHARED(take_as_done)},
    {"--abort", NULL,
     "with --resume: abort a switchover, and unfence the streams that are being moved",
     SHARED(abort)},
    {"--reread", NULL, "with --resume: only check the result of the UNSURE steps; nothing is sent",
     SHARED(reread)},
    {0},
};
static const struct option_group own_options = {
    .table = run_table, .match_rank = 11, .misplaced_rank = 11};

const struct command cmd_run = {
    .name = "run",
    .arguments = "VERB",
    .summary = "execute a plan, or resume a run that stopped",
    .details = "A run changes servers. Start with `farshore plan VERB`, which ends with the\n"
               "command to run. The guards are evaluated again before each step, and each\n"
               "request is journaled before it is sent (docs/develop/stored-formats.md). INT and\n"
               "TERM stop a run after its current steps; HUP does not. To continue a run that\n"
               "stopped, use `farshore run --resume RUN --reason TEXT`. Exit codes:\n"
               "  0  DONE\n"
               "  2  STOPPED: the journal says where\n"
               "  3  REFUSED: nothing was sent, except by the step `setup`, or to release a dead\n"
               "     region's connections\n",
    .options = {&own_options, &plan_options},
    .needs_config_file = true,
    .has_verbs = true,
    .run = run_verb,
};
