/*
 * command_run.c - `farshore run VERB`: the plan that `farshore plan` shows, made.
 *
 * Why:   what was confirmed is gone through by a program, at any hour, and goes on after a crash.
 * How:   a session observes first, as `plan` does; then running.h goes through it, and this file prints
 *        what it tells.
 * Rules: INT and TERM stop behind the present step; HUP stops nothing, for a terminal that is gone
 *        must not leave half a failover.
 * See:   running.h; docs/JOURNAL.md
 */
#include <signal.h>
#include <stdio.h>

#include <ev.h>

#include "commands.h"
#include "failover/run/running.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/view_gap.h"
#include "farshore/net/nats_lib.h"
#include "report/format/plain_out.h"

#define EXIT_STOPPED 2
#define EXIT_REFUSED 3
#define RUN_SIGNALS 4
#define REST_S 0.2

struct commanding {
    const struct options *options;
    const struct config *config;
    struct plan_asked *asked;
    struct journal_story *story; /* of --resume; NULL */
    struct ev_loop *loop;
    struct session *session;
    struct running *running; /* NULL before it begins */
    struct plain_out out;
    ev_timer look, rest; /* rest: of lines that the reader did not take yet */
    ev_signal signals[RUN_SIGNALS];
    int code;
    bool has_ended; /* its last line is printed */
};

/* ---- what people and programs see ---- */

/* Nobody may read any more, or not now: the run goes on. */
static void print(struct commanding *commanding, struct strbuf *line)
{
    strbuf_put_char(line, '\n');
    if (!line->has_failed) {
        strbuf_put_bytes(&commanding->out.text, line->text, text_drop_partial(line->text));
        (void)plain_out_send(&commanding->out);
    }
    strbuf_destroy(line);
}

static void on_rest(struct ev_loop *loop, ev_timer *timer, int events)
{
    struct commanding *commanding = timer->data;
    (void)loop;
    (void)events;
    (void)plain_out_send(&commanding->out);
}

/* How long nobody took the writes of a stream that has them back by this step; -1 it is about none. */
static int64_t gap_of(const struct commanding *commanding, const struct run_news *news)
{
    bool is_open = false;
    int64_t gap_ns =
        view_step_gap(session_model(commanding->session), RUN_HERE, (uint32_t)news->step, &is_open);
    return is_open ? -1 : gap_ns;
}

static void put_gap(const struct commanding *commanding, struct strbuf *line)
{
    struct gap_view gap;
    char text[GAP_TEXT_BYTES];
    if (!view_gap(session_model(commanding->session), RUN_HERE, &gap)) {
        return;
    }
    if (commanding->options->json) {
        strbuf_printf(line, ",\"writes\":{\"open\":%u,\"over\":%u", gap.open, gap.over);
        if (gap.over > 0) {
            strbuf_printf(line, ",\"median_ms\":%lld,\"worst_ms\":%lld,\"worst\":",
                          (long long)(gap.median_ns / NS_PER_MS),
                          (long long)(gap.worst_ns / NS_PER_MS));
            strbuf_put_json(line, gap.worst);
        }
        strbuf_put_char(line, '}');
    } else {
        gap_print(text, &gap);
        strbuf_printf(line, "\nWRITES  %s", text);
    }
}

static void on_told(void *context, const struct run_news *news)
{
    struct commanding *commanding = context;
    struct strbuf line;
    int64_t gap_ns = gap_of(commanding, news);
    bool is_waiting = !news->has_ended && news->text != NULL && news->plan->kind == DO_FLIP;
    if (!news->has_ended && (!is_waiting || commanding->options->json)) {
        return;
    }
    strbuf_init(&line, alloc_heap());
    if (is_waiting) {
        strbuf_printf(&line, "%-7s  %s: %s", "WAITING", news->plan->id, news->text);
    } else if (commanding->options->json) {
        strbuf_put(&line, "{\"step\":");
        strbuf_put_json(&line, news->plan->id);
        strbuf_put(&line, ",\"outcome\":");
        strbuf_put_json(&line, names_outcome.words[news->outcome]);
        strbuf_put(&line, ",\"code\":");
        strbuf_put_i64(&line, news->code);
        strbuf_put(&line, ",\"ms\":");
        strbuf_put_i64(&line, news->took_ns / NS_PER_MS);
        strbuf_put(&line, ",\"text\":");
        strbuf_put_json(&line, news->text);
        if (gap_ns >= 0) {
            strbuf_printf(&line, ",\"gap_ms\":%lld", (long long)(gap_ns / NS_PER_MS));
        }
        strbuf_put_char(&line, '}');
    } else {
        strbuf_printf(&line, "%-7s  %s: %s (%lld ms)", names_outcome.words[news->outcome],
                      news->plan->id, news->text, (long long)(news->took_ns / NS_PER_MS));
        if (gap_ns >= 0) {
            strbuf_printf(&line, ", %lld ms without writes", (long long)(gap_ns / NS_PER_MS));
        }
    }
    print(commanding, &line);
}

static void print_end(struct commanding *commanding, const struct running_end *end)
{
    struct strbuf line;
    strbuf_init(&line, alloc_heap());
    commanding->has_ended = true;
    commanding->code = end->result == RESULT_DONE      ? 0
                       : end->result == RESULT_STOPPED ? EXIT_STOPPED
                                                       : EXIT_REFUSED;
    if (commanding->options->json) {
        strbuf_put(&line, "{\"result\":");
        strbuf_put_json(&line, names_run_result.words[end->result]);
        strbuf_put(&line, ",\"run\":");
        strbuf_put_json(&line, end->run);
        strbuf_put(&line, ",\"text\":");
        strbuf_put_json(&line, end->text);
        if (end->remedy != NULL) {
            strbuf_put(&line, ",\"remedy\":");
            strbuf_put_json(&line, end->remedy);
        }
        if (end->keeper > 0) {
            strbuf_put(&line, ",\"keeper\":");
            strbuf_put_i64(&line, end->keeper);
        }
        put_gap(commanding, &line);
        strbuf_put_char(&line, '}');
    } else {
        strbuf_printf(&line, "%s  %s%s", names_run_result.words[end->result], end->text,
                      running_end_suffix(end));
        put_gap(commanding, &line);
        if (end->remedy != NULL) {
            strbuf_printf(&line, "\nRemedy: %s", end->remedy);
        }
        const char *next = verb_of(commanding->asked->request.verb)->when_done;
        if (end->result == RESULT_DONE && next != NULL) {
            strbuf_printf(&line, "\nNext: %s", next);
        }
        if (end->result == RESULT_STOPPED) {
            strbuf_put(&line, "\nTo go on: farshore run --resume ");
            strbuf_put_shell(&line, end->run);
            strbuf_put(&line, " --reason TEXT");
        }
    }
    print(commanding, &line);
}

static void on_ended(void *context, const struct running_end *end)
{
    struct commanding *commanding = context;
    print_end(commanding, end);
    ev_break(commanding->loop, EVBREAK_ALL);
}

static void on_waiting(void *context, const char *text)
{
    (void)context;
    fprintf(stderr, "farshore: %s\n", text);
}

/* It never began: programs get their last line all the same. */
static void say_refused(struct commanding *commanding, const char *why)
{
    if (commanding->options->json && !commanding->has_ended) {
        print_end(commanding,
                  &(struct running_end){.result = RESULT_REFUSED, .run = "", .text = why});
    }
}

/* ---- the loop ---- */

static void on_looked(struct ev_loop *loop, ev_timer *timer, int events)
{
    struct commanding *commanding = timer->data;
    struct err err = {0};
    const struct running_order order = {
        .loop = loop,
        .session = commanding->session,
        .config = commanding->config,
        .options = commanding->options,
        .asked = commanding->asked,
        .story = commanding->story,
        .hooks = {
            .context = commanding, .told = on_told, .waiting = on_waiting, .ended = on_ended}};
    (void)events;
    if (running_begin(&commanding->running, &order, &err) != ST_OK) {
        fprintf(stderr, "farshore: %s\n", err.text);
        say_refused(commanding, err.text);
        ev_break(loop, EVBREAK_ALL);
    }
}

static void on_signal(struct ev_loop *loop, ev_signal *signal, int events)
{
    struct commanding *commanding = signal->data;
    (void)events;
    if (signal->signum == SIGHUP) {
        return;
    }
    if (signal->signum == SIGTSTP) { /* perhaps between a fence and a promotion */
        fputs("farshore: a run is not suspended; Ctrl-C ends it in good order\n", stderr);
        return;
    }
    if (commanding->running != NULL) {
        running_stop(commanding->running);
    } else {
        ev_break(loop, EVBREAK_ALL);
    }
}

static void start_watchers(struct commanding *commanding)
{
    static const int numbers[RUN_SIGNALS] = {SIGINT, SIGTERM, SIGHUP, SIGTSTP};
    int64_t for_ns = plan_look_ns(commanding->options);
    for (size_t i = 0; i < RUN_SIGNALS; i++) {
        ev_signal_init(&commanding->signals[i], on_signal, numbers[i]);
        commanding->signals[i].data = commanding;
        ev_signal_start(commanding->loop, &commanding->signals[i]);
    }
    ev_timer_init(&commanding->look, on_looked, (double)for_ns / (double)NS_PER_S, 0.);
    commanding->look.data = commanding;
    ev_timer_start(commanding->loop, &commanding->look);
    ev_timer_init(&commanding->rest, on_rest, REST_S, REST_S);
    commanding->rest.data = commanding;
    ev_timer_start(commanding->loop, &commanding->rest);
}

/* From here on a signal ends who waits for a reader. */
static void stop_watchers(struct commanding *commanding)
{
    for (size_t i = 0; i < RUN_SIGNALS; i++) {
        ev_signal_stop(commanding->loop, &commanding->signals[i]);
    }
}

static void run(struct commanding *commanding)
{
    struct err err = {0};
    const struct session_options session = {.loop = commanding->loop,
                                            .config = commanding->config,
                                            .mode = "run",
                                            .is_recorded = true,
                                            .interval_ns = commanding->options->interval_ns};
    enum fs_status status = nats_lib_open(&err);
    status = status == ST_OK ? session_open(&session, &commanding->session, &err) : status;
    if (status == ST_OK) {
        start_watchers(commanding);
        status = session_start(commanding->session, &err);
    }
    if (status == ST_OK) {
        ev_run(commanding->loop, 0);
    } else {
        fprintf(stderr, "farshore: %s\n", err.text);
    }
    say_refused(commanding, status == ST_OK ? "it was ended before it began" : err.text);
    running_free(commanding->running);
    session_close(commanding->session);
    if (status == ST_OK) {
        stop_watchers(commanding);
    }
}

static int start(const struct options *options, const struct config *config,
                 struct plan_asked *asked)
{
    struct err err = {0};
    struct commanding commanding = {
        .options = options, .config = config, .asked = asked, .code = EXIT_REFUSED};
    if (options->resume != NULL &&
        running_find(options->resume, asked, &commanding.story, &err) != ST_OK) {
        return usage_error("%s", err.text);
    }
    for (size_t i = 0; i < options->skip.count; i++) {
        if (run_check_skip(commanding.story, options->skip.rows[i], &err) != ST_OK) {
            journal_story_free(commanding.story);
            return usage_error("--skip %s", err.text);
        }
    }
    commanding.loop = ev_loop_new(EVFLAG_AUTO);
    if (commanding.loop != NULL) {
        plain_out_begin(&commanding.out);
        run(&commanding);
        plain_out_end(&commanding.out, true);
        ev_loop_destroy(commanding.loop);
    } else {
        fputs("farshore: no event loop\n", stderr);
    }
    journal_story_free(commanding.story);
    return commanding.code;
}

/* A run goes on as it was confirmed: what would limit or guard another one must not seem to have been heard. */
static int check_resume(const struct options *options)
{
    const char *const given[] = {options->confirm, options->hash, options->from, options->to,
                                 options->recipe};
    bool is_any = options->without_dns || options->stream_names.count > 0;
    is_any = is_any || options->stream_configs.count > 0 || options->unknown_floors != NULL;
    for (size_t i = 0; i < sizeof(given) / sizeof(given[0]); i++) {
        is_any = is_any || given[i] != NULL;
    }
    return options->operand_count > 0 ? usage_error("--resume RUN takes no verb")
           : is_any ? usage_error("--resume RUN goes on as that run was confirmed: it takes no "
                                  "--confirm, --hash, --from, --to, --streams, --recipe, "
                                  "--stream-config, --unknown-floors and "
                                  "--without-dns; --skip STREAM leaves one out")
                    : 0;
}

static int check_words(const struct options *options)
{
    if (options->reason == NULL) {
        return usage_error("run needs --reason TEXT: it stands in the journal");
    }
    if ((options->skip.count > 0) + options->reread + options->abort > 1) {
        return usage_error("--skip, --reread and --abort: one of them");
    }
    if (options->resume != NULL) {
        return check_resume(options);
    }
    if (options->skip.count > 0 || options->reread || options->abort) {
        return usage_error("%s is for a run that was interrupted: --resume RUN",
                           options->skip.count > 0 ? "--skip"
                           : options->reread       ? "--reread"
                                                   : "--abort");
    }
    return options->confirm == NULL
               ? usage_error("run needs --confirm SENTENCE: `farshore plan` prints it")
               : 0;
}

int command_run(const struct options *options)
{
    if (is_return(options)) {
        return command_return(options, true);
    }
    struct config config = {0};
    static struct plan_asked asked;
    if (options->export_file != NULL) {
        return command_run_export(options);
    }
    int code = check_words(options);
    if (code == 0 && options->resume == NULL) {
        code = plan_ask(options, &asked);
    }
    code = code == 0 ? load_config(options, &config) : code;
    code = code == 0 ? plan_ask_regions(options, &config) : code;
    code = code == 0 ? start(options, &config, &asked) : code;
    plan_ask_end(&asked);
    config_destroy(&config);
    return code;
}
