/*
 * canary_move.c - one switchover of the canary's stream, by the code of `farshore run switchover`.
 *
 * How:   a new session observes, then live_run plans, evaluates the guards and executes. It borrows the
 *        rehearsal's limited permit and its lock.
 * See:   failover/live_run.h; docs/tasks/drills.md "canary"
 */
#include <ev.h>
#include <stdio.h>
#include <stdlib.h>

#include "canary_impl.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/failover/live_run.h"
#include "farshore/session/session_first_look.h"

#define SIGNAL_POLL_S 0.05

struct move {
    struct drill *drill;
    struct live_run_order order;
    struct live_run_canary borrowed;
    struct plan_asked asked;
    struct first_look look;
    struct live_run *live;
    ev_timer signal_poll;
    char stream[ACCOUNT_BYTES + 64];
    char folder[DRILL_PATH_BYTES], recording[DRILL_PATH_BYTES];
    struct err err; /* why it did not end with DONE */
};

static void on_step(void *context, const struct run_news *news)
{
    const struct move *move = context;
    /* A step that a signal stopped advises --resume, which a rehearsal does not have. */
    if (news->has_ended && news->outcome == OUTCOME_REFUSED && drill_signal() != 0) {
        drill_log(move->drill, "  %s: interrupted", news->plan->id);
    } else if (news->has_ended) {
        drill_log(move->drill, "  %s %s: %s", names_outcome.words[news->outcome], news->plan->id,
                  news->text);
    }
}

static void on_waiting(void *context, const char *text)
{
    const struct move *move = context;
    drill_log(move->drill, "  %s", text);
}

static void on_ended(void *context, const struct live_run_end *end)
{
    struct move *move = context;
    if (end->result != RESULT_DONE && drill_signal() != 0) {
        (void)err_set(&move->err, ST_REFUSED, "interrupted");
    } else if (end->result != RESULT_DONE) {
        (void)err_set(&move->err, ST_REFUSED, "%s: %s", names_run_result.words[end->result],
                      end->text);
    }
    ev_break(move->order.loop, EVBREAK_ALL);
}

static void on_observed(void *context)
{
    struct move *move = context;
    if (live_run_begin(&move->live, &move->order, &move->err) != ST_OK) {
        ev_break(move->order.loop, EVBREAK_ALL);
    }
}

static void on_signal_poll(struct ev_loop *loop, ev_timer *timer, int)
{
    struct move *move = timer->data;
    if (drill_signal() != 0 && move->live != NULL) {
        live_run_stop(move->live);
    } else if (drill_signal() != 0) {
        (void)err_set(&move->err, ST_REFUSED, "interrupted");
        ev_break(loop, EVBREAK_ALL);
    }
}

/* Unlike a request from the command line, this one has no step that the configuration adds. */
static void make_request(struct move *move, const char *from, const char *to)
{
    const struct canary *canary = move->drill->own;
    const struct options *options = move->drill->settings->options;
    struct canary_progress progress;
    canary_load_progress(canary->load, &progress);
    (void)snprintf(move->stream, sizeof(move->stream), "%s/%s", canary->account->key,
                   progress.stream);
    move->asked.streams[0] = move->stream;
    move->asked.request = (struct plan_request){.verb = VERB_SWITCHOVER,
                                                .from = from,
                                                .to = to,
                                                .streams = move->asked.streams,
                                                .stream_count = 1,
                                                .recipe = RECIPE_BY_VERSION,
                                                .keeps_names = canary->mode->keeps_names,
                                                .is_without_dns = true,
                                                .is_without_kubernetes = true};
    for (size_t i = 0; i < options->waive.count; i++) {
        move->asked.waivers[i].id = options->waive.rows[i];
    }
    move->borrowed = (struct live_run_canary){.permit = canary->permit,
                                              .lock = canary->right.lock,
                                              .run = canary->run,
                                              .folder = move->folder};
    move->order.config = move->drill->settings->deployment;
    move->order.options = options;
    move->order.asked = &move->asked;
    move->order.canary = &move->borrowed;
    move->order.hooks = (struct live_run_hooks){
        .context = move, .on_progress = on_step, .waiting = on_waiting, .ended = on_ended};
}

static void run_loop(struct move *move)
{
    struct live_run_order *order = &move->order;
    const struct session_options session = {.loop = order->loop,
                                            .config = order->config,
                                            .mode = "run",
                                            .is_canary = true,
                                            .is_brief = true,
                                            .is_recorded = true,
                                            .record_file = move->recording};
    if (session_open(&session, &order->session, &move->err) != ST_OK) {
        return;
    }
    const struct first_look_options look = {.loop = order->loop,
                                            .session = order->session,
                                            .most_ns = plan_look_ns(order->options),
                                            .is_fixed = true, /* no observer knows these streams */
                                            .use = AGREE_FOR_PLAN,
                                            .done = on_observed,
                                            .context = move};
    ev_timer_init(&move->signal_poll, on_signal_poll, SIGNAL_POLL_S, SIGNAL_POLL_S);
    move->signal_poll.data = move;
    ev_timer_start(order->loop, &move->signal_poll);
    if (first_look_start(&move->look, &look, &move->err) == ST_OK &&
        session_start(order->session, &move->err) == ST_OK) {
        ev_run(order->loop, 0);
    }
    first_look_stop(&move->look);
    live_run_free(move->live);
    session_close(order->session);
}

static void add_to_report(const struct move *move, const struct drill_phase *phase)
{
    struct drill_report *report = move->drill->report;
    struct drill_run *run = &report->runs[report->run_count++];
    run->phase = phase->name;
    text_copy(run->run, sizeof(run->run), move->borrowed.run);
    (void)snprintf(run->journal, sizeof(run->journal), "%.4000s/%.64s.jsonl", move->folder,
                   move->borrowed.run);
}

DEFINE_AUTO(ev_loop_destroy, struct ev_loop *)

enum fs_status canary_move(struct drill *drill, const struct drill_phase *phase, const char *from,
                           const char *to, struct err *err)
{
    const struct canary *canary = drill->own;
    AUTO_FREE struct move *move = calloc(1, sizeof(*move));
    AUTO(ev_loop_destroy_at) struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    if (move == NULL || loop == NULL) {
        return err_no_memory(err);
    }
    move->drill = drill;
    move->order.loop = loop;
    TRY(dir_make_below(move->folder, sizeof(move->folder), canary->folder, phase->name, err));
    TRY(path_join(move->recording, sizeof(move->recording), move->folder, "recording.rec", err));
    make_request(move, from, to);
    run_loop(move);
    if (move->err.status != ST_OK) {
        return err_set(err, move->err.status, "%s", move->err.text);
    }
    add_to_report(move, phase);
    return ST_OK;
}
