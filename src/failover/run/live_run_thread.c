/*
 * live_run_thread.c - the run's thread: connect, plan, check the confirmation, lock, and execute.
 *
 * Rules: no step is sent before the plan, guards, confirmation phrase, journal and lock have
 *        succeeded, in this order. A new run that fails before its first request is REFUSED.
 * See:   live_run.h; actions/run.h
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/config/config.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/plan/plan_outcome.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/core/views/view_topology.h"
#include "farshore/failover/fence_watchdog.h"
#include "farshore/session/user_name.h"
#include "live_run_impl.h"

#define PARALLEL_RESTORES 8
#define GUARD_EXTRA_NS (15 * NS_PER_S) /* added to the hold-down time, which a stall restarts */

static void find_actor(struct live_run *live)
{
    char host[64] = "";
    (void)gethostname(host, sizeof(host) - 1);
    user_name_read(live->user, sizeof(live->user));
    (void)text_clean(live->host, sizeof(live->host), host, strlen(host));
}

/*
 * A fence watchdog must not fence a reclaimed stream, so the run's id gets a verb that
 * leaves_fences() in lock.c does not list. A watchdog pauses while such a run holds the
 * lock, and then forgets the fences that it removed (lock.h).
 */
static void name_run(struct live_run *live, bool keeps_names)
{
    const struct journal_state *logged = live->order.logged;
    unsigned random = 0;
    (void)!getentropy(&random, sizeof(random));
    if (live->order.canary != NULL) {
        text_copy(live->run, sizeof(live->run), live->order.canary->run);
    } else if (logged != NULL) {
        text_copy(live->run, sizeof(live->run), logged->head.run);
    } else {
        enum plan_verb verb = live->order.asked->request.verb;
        const struct strategy *strategy =
            strategy_choose(config_is_across_domains(live->order.config), keeps_names);
        bool is_reclaiming = verb == VERB_FAILOVER && strategy_erases_origins(strategy);
        journal_make_run(live->run, clock_wall_ns(),
                         is_reclaiming ? "failover_reclaim" : names_plan_verb.words[verb], random);
    }
}

/* End the run before this process has sent any step. A resumed run stays resumable (STOPPED). */
static void refuse(struct live_run *live, const char *text)
{
    const struct journal_state *logged = live->order.logged;
    bool is_open = logged != NULL && logged->state == RUN_UNFINISHED;
    live->report.result = is_open ? RESULT_STOPPED : RESULT_REFUSED;
    text_copy(live->report.text, sizeof(live->report.text), text);
    if (is_open) {
        run_read_stop(logged, &live->report.stop);
    }
}

/* Check the typed confirmation phrase, and create the permit that allows writes. A resumed run
 * reuses the phrase in its journal. */
static enum fs_status make_permit(const struct live_run *live, struct permit **out,
                                  struct strbuf *sentence, struct err *err)
{
    const struct options *options = live->order.options;
    struct permit_grounds grounds = {.reason = options->reason};
    if (live->order.logged != NULL) {
        strbuf_put(sentence, live->order.logged->head.sentence);
        grounds.typed = sentence->text;
    } else if (live->has_short_phrase) {
        strbuf_put(sentence, options->confirm);
        grounds.typed = options->confirm;
    } else {
        plan_phrase(live->plan, live->facts.waivers, live->facts.waiver_count, sentence);
        grounds.typed = options->confirm;
    }
    grounds.sentence = sentence->text;
    TRY(strbuf_check(sentence, err));
    return live->order.canary != NULL ? ST_OK : permit_make(out, &grounds, err);
}

/* A resumed run plans only what is left, so it takes the outcome of its first plan from the journal. */
static const char *planned_outcome(const struct live_run *live, char buffer[RUN_OUTCOME_BYTES],
                                   struct outcome_counts *counts)
{
    if (live->order.logged != NULL) {
        const struct journal_head *head = &live->order.logged->head;
        *counts = outcome_counts_read(head->outcome_counts, head->outcome);
        return head->outcome;
    }
    *counts = plan_outcome_print(live->plan, buffer);
    return buffer[0] != '\0' ? buffer : NULL;
}

static enum fs_status write_head(const struct live_run *live, const char *sentence,
                                 const char *accepted, struct journal **out, struct err *err)
{
    char folder[PLACE_BYTES];
    char path[PLACE_BYTES + JOURNAL_RUN_BYTES + 8];
    char text[RUN_OUTCOME_BYTES], json[COUNTS_BYTES];
    struct outcome_counts counts;
    const char *outcome = planned_outcome(live, text, &counts);
    const struct options *options = live->order.options;
    const struct journal_head head = {.run = live->run,
                                      .verb = names_plan_verb.words[live->plan->verb],
                                      .from = live->plan->from,
                                      .to = live->plan->to,
                                      .hash = live->hash,
                                      .sentence = sentence,
                                      .accepted = accepted,
                                      .risks = live->risks.length > 0 ? live->risks.text : NULL,
                                      .reason = options->reason,
                                      .death = options->assert_death,
                                      .operator_ = live->user,
                                      .host = live->host,
                                      .copy = JOURNAL_COPY_AWAITED,
                                      .outcome = outcome,
                                      .outcome_counts = outcome_counts_json(&counts, json),
                                      .cluster = live->here.cluster[0] != '\0' ? live->here.cluster
                                                                               : NULL};
    if (live->order.canary != NULL) {
        text_copy(folder, sizeof(folder), live->order.canary->folder);
    } else if (!state_folder("runs", folder, sizeof(folder))) {
        return err_set(err, ST_IO, "no directory for the journal: set XDG_STATE_HOME or HOME");
    }
    (void)snprintf(path, sizeof(path), "%s/%s.jsonl", folder, live->run);
    return live->order.logged != NULL ? journal_resume(out, path, &head, err)
                                      : journal_begin(out, folder, &head, live->judged.steps,
                                                      live->judged.step_count, err);
}

static enum fs_status open_journal(const struct live_run *live, const char *sentence,
                                   struct journal **out, struct err *err)
{
    TEXT_BUF(accepted);
    guard_accepted_print(&live->accepted, &accepted);
    return accepted.has_failed || live->risks.has_failed
               ? err_no_memory(err)
               : write_head(live, sentence, accepted.text, out, err);
}

static void start_watchdog(void *context, char *text, size_t text_bytes)
{
    struct live_run *live = context;
    if (live->logged != NULL && fence_watchdog_count_fences(live->logged, STEP_NOT_STARTED) > 0 &&
        fence_watchdog_copy_fences(live->logged, STEP_NOT_STARTED, NULL) == 0) {
        text_copy(text, text_bytes, "no fence watchdog is needed, because the origins are deleted");
        return;
    }
    live->keeper = fence_watchdog_start(live->order.config, live->run, text, text_bytes);
    live->lacks_keeper = live->keeper == 0;
}

static void note_unfinished(void *context, const struct plan_step *step, const char *text)
{
    struct live_run *live = context;
    size_t length = 0;
    const char *stream = run_stream_of(step->id, &length);
    struct live_run_stream row = {strndup(stream, length), strdup(step->id), strdup(text)};
    struct live_run_stream *rows =
        realloc(live->unfinished, (live->unfinished_count + 1) * sizeof(*rows));
    live->unfinished = rows != NULL ? rows : live->unfinished;
    if (rows != NULL && row.stream != NULL && row.step != NULL && row.text != NULL) {
        rows[live->unfinished_count++] = row;
    } else {
        free(row.stream);
        free(row.step);
        free(row.text);
    }
}

/* If the fence watchdog failed to start, add a warning to the result: the fence could be lost. */
static void warn_if_no_watchdog(struct live_run *live)
{
    char *text = live->report.text;
    size_t length = strlen(text);
    if (live->lacks_keeper) {
        (void)snprintf(text + length, sizeof(live->report.text) - length,
                       "; NO FENCE WATCHDOG: run `farshore keep %s`", live->run);
    }
}

/* REFUSED normally means that nothing was sent, so say what was sent before the lock. */
static void note_early_changes(struct live_run *live)
{
    char *text = live->report.text;
    size_t length = strlen(text);
    if (live->has_created && live->report.result == RESULT_REFUSED) {
        (void)snprintf(text + length, sizeof(live->report.text) - length,
                       " (farshore's own streams were created; the rest of the plan was refused)");
    } else if (live->has_released && live->report.result == RESULT_REFUSED) {
        (void)snprintf(text + length, sizeof(live->report.text) - length,
                       " (only the dead region's connections were released)");
    }
}

/* Check the unfinished steps of an interrupted run against the servers. This only reads, so it
 * takes no lock and publishes nothing to other machines. */
static void reread(struct live_run *live, struct permit *permit, struct journal *journal)
{
    size_t provider_count = 0;
    const struct run_provider *providers = dns_records_providers(live->records, &provider_count);
    const struct run_options options = {
        .api = live->api,
        .journal = journal,
        .permit = permit,
        .steps = live->judged.steps,
        .step_count = live->judged.step_count,
        .logged = live->logged,
        .is_stopping = &live->is_stopping,
        .providers = providers,
        .provider_count = provider_count,
        .kubernetes = live->kubernetes,
        .custom = &live->custom,
        .has_no_system_account = live->order.config->has_no_system_account,
        .hooks = {.context = live, .on_progress = live_run_emit_step, .served = live_run_served}};
    live_run_emit_begin(live);
    run_reread(&options, &live->report);
    run_read_stop(live->logged, &live->report.stop);
}

static enum fs_status await_copy(void *context, bool is_required, struct err *err)
{
    const struct live_run *live = context;
    const struct options *options = live->order.options;
    bool is_decided = options->run_again.count + options->take_as_done.count > 0;
    return run_copy_await(live->copy, is_required && !is_decided, err);
}

/* True if the run still has work for the stream. A resumed run rebuilds its plan, which may include
 * streams whose steps are all done. */
static bool has_open_steps(const struct live_run *live, const struct plan_stream *stream)
{
    for (uint32_t i = 0; live->logged != NULL && i < live->judged.step_count; i++) {
        if (live->logged->steps[i].state != STEP_DONE &&
            plan_is_about(&live->judged.steps[i], stream)) {
            return true;
        }
    }
    return live->logged == NULL;
}

static struct run_moves list_moves(const struct live_run *live)
{
    const struct plan *plan = live->plan;
    if (live->order.canary != NULL || !verb_has(plan->verb, VERB_CHANGES_ROLES)) {
        return (struct run_moves){0};
    }
    struct run_moves moves = {.run = live->run, .region = live->lock_region, .rows = live->moves};
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->record != NULL && has_open_steps(live, stream)) {
            live->moves[moves.count++] =
                (struct run_move){stream->account_key, stream->origin, stream->record};
        }
    }
    return moves;
}

/* Use less parallelism if the plan restores streams under interim names. The servers that need this
 * apply deletes and creates slowly, and meanwhile reply with stale state. */
static size_t choose_parallel(const struct plan *plan)
{
    for (uint32_t i = 0; i < plan->step_count; i++) {
        if (plan->steps[i].kind == DO_RESTORE &&
            plan_step_value(&plan->steps[i], PLAN_INTERIM) != NULL) {
            return PARALLEL_RESTORES;
        }
    }
    return RUN_PARALLEL_DEFAULT;
}

/* An explicit --parallel limits the moves, too. */
static size_t choose_parallel_moves(const struct options *options)
{
    int moves = options->parallel_moves.is_given ? options->parallel_moves.value : PLAN_MOVES_MOST;
    bool is_lower = options->parallel.is_given && options->parallel.value < moves;
    return (size_t)(is_lower ? options->parallel.value : moves);
}

static void execute(struct live_run *live, const struct permit *permit, struct lock *lock,
                    struct journal *journal)
{
    char text[RUN_OUTCOME_BYTES];
    struct outcome_counts counts;
    const char *outcome = planned_outcome(live, text, &counts);
    const struct option_number *parallel = &live->order.options->parallel;
    TEXT_BUF(excepted);
    size_t provider_count = 0;
    const struct run_provider *providers = dns_records_providers(live->records, &provider_count);
    const struct run_options options = {
        .api = live->api,
        .lock = lock,
        .journal = journal,
        .permit = permit,
        .steps = live->judged.steps,
        .step_count = live->judged.step_count,
        .logged = live->logged,
        .parallel = parallel->is_given ? (size_t)parallel->value : choose_parallel(&live->judged),
        .parallel_moves = choose_parallel_moves(live->order.options),
        .from = live->judged.from,
        .to = live->judged.to,
        .moves = list_moves(live),
        .planned_ns = live->order.canary == NULL ? live->plan->made_ns : 0,
        .skips = live->order.options->skip.rows,
        .skip_count = live->order.options->skip.count,
        .excepted = live_run_list_excepted(live, &excepted) ? excepted.text : NULL,
        .is_aborting = live->order.options->abort,
        .has_no_system_account = live->order.config->has_no_system_account,
        .is_stopping = &live->is_stopping,
        .max_wait_ns = live->order.config->verdict.hold_ns + GUARD_EXTRA_NS,
        .providers = providers,
        .provider_count = provider_count,
        .kubernetes = live->kubernetes,
        .custom = &live->custom,
        .operator_ = live->user,
        .outcome = outcome,
        .outcome_counts = counts,
        .hooks = {.context = live,
                  .judge = live_run_evaluate,
                  .judge_death = live_run_evaluate_death,
                  .on_progress = live_run_emit_step,
                  .served = live_run_served,
                  .bytes = live_run_bytes,
                  .rank = live_run_rank,
                  .unfinished = note_unfinished,
                  .await_copy = await_copy,
                  .keep = start_watchdog}};
    live_run_outage_begin(live);
    run_steps(&options, &live->report);
    live_run_take_remedy(live);
    live_run_outage_end(live);
}

static void print_waiting(struct live_run *live, void *text)
{
    live->order.hooks.waiting(live->order.hooks.context, *(const char **)text);
}

void live_run_say_waiting(struct live_run *live, const char *text)
{
    if (live->order.hooks.waiting != NULL) {
        live_run_on_loop(live, print_waiting, (void *)&text);
    }
}

static void note_lock_wait(void *context, const char *run)
{
    struct live_run *live = context;
    char text[ERR_TEXT_BYTES];
    (void)snprintf(text, sizeof(text),
                   "run %s never released the lock: waiting up to %d s to be sure that it is dead",
                   run, (int)(LOCK_SILENCE_NS / NS_PER_S));
    live_run_say_waiting(live, text);
}

/* Take the lock and execute the steps. A run stores nothing on the servers before this call. */
static void lock_and_execute(struct live_run *live, struct permit *permit, struct journal *journal)
{
    struct err err = {0};
    struct lock *lock = NULL;
    struct lock_options lock_options = {.api = live->api,
                                        .region = live->lock_region,
                                        .operator_ = live->user,
                                        .host = live->host,
                                        .run = live->run,
                                        .permit = permit,
                                        .on_wait = note_lock_wait,
                                        .context = live,
                                        .acknowledges_split = live_run_acknowledges_split(live)};
    live_run_prepare_lock(live, &lock_options);
    if (live->has_released) {
        (void)journal_value(journal, "lock", "released_connections", "true", NULL);
    }
    if (live_run_setup(live, permit, journal, &err) != ST_OK ||
        lock_take(&lock, &lock_options, &err) != ST_OK) {
        if (live->order.logged == NULL) {
            (void)journal_end(journal, false, err.text, NULL, NULL);
        }
        refuse(live, err.text);
        return;
    }
    if (live->logged != NULL && live_run_settle(live, journal, &err) != ST_OK) {
        refuse(live, err.text);
        lock_give(lock);
        return;
    }
    live->had_lock = true;
    live_run_note_lock_gaps(live, lock, journal);
    live_run_own_begin(live, permit, lock, journal);
    live_run_share_begin(live, permit, lock, journal);
    live_run_emit_begin(live);
    execute(live, permit, lock, journal);
    warn_if_no_watchdog(live);
    live_run_find_unseen(live);
    live_run_own_end(live);
    live_run_note_lock_gaps(live, lock, NULL);
    live_run_share_end(live);
    lock_give(lock);
}

/* Set live->judged to the steps to execute: the plan's, or the journal's for a resumed run. */
static enum fs_status take_steps(struct live_run *live, struct plan_step **steps, struct err *err)
{
    const struct journal_state *logged = live->order.logged;
    live->moves = calloc(live->plan->stream_count + 1, sizeof(*live->moves));
    if (live->moves == NULL) {
        return err_no_memory(err);
    }
    if (logged != NULL) {
        *steps = alloc_zeroed(alloc_heap(), logged->step_count + 1, sizeof(**steps));
        if (*steps == NULL) {
            return err_no_memory(err);
        }
        for (size_t i = 0; i < logged->step_count; i++) {
            (*steps)[i] = logged->steps[i].plan;
        }
        plan_fill_account_keys(live->plan, *steps, logged->step_count);
        plan_take_up(live->plan, *steps, logged->step_count);
        live->judged = *live->plan;
        live->judged.steps = *steps;
        live->judged.step_count = (uint32_t)logged->step_count;
    } else {
        live->judged = *live->plan;
    }
    return run_check_steps(live->judged.steps, live->judged.step_count, err);
}

/* The providers get is_dns_cancelled, not is_stopping, so that a stop never aborts a DNS step that
 * has begun. */
static enum fs_status open_records(struct live_run *live, struct err *err)
{
    const struct plan_request *request = &live->order.asked->request;
    return verb_has(request->verb, VERB_CHANGES_DNS) && !request->is_without_dns
               ? dns_records_open(&live->records, live->order.config, &live->is_dns_cancelled, err)
               : ST_OK;
}

static enum fs_status connect_operator(struct live_run *live, struct err *err)
{
    const struct operator_options options = {.config = live->order.config,
                                             .name = live->user,
                                             .run = live->run,
                                             .has_system = true,
                                             .cancel_fd = -1};
    const struct config_region *region = session_lock_region(live->order.config);
    live->lock_region = region != NULL ? region->name : NULL;
    enum fs_status status = operator_open(&live->link, &options, err);
    live->api = status == ST_OK ? operator_api(live->link) : NULL;
    plan_fetch_ahead(live->api, live->order.asked->request.verb, live->lock_region);
    if (!live_run_await_session(live)) {
        return err_set(err, ST_END, "interrupted before the first step");
    }
    TRY(status);
    return open_records(live, err);
}

static void read_cluster_id(struct live_run *live, void *)
{
    const struct model *model = session_model(live->order.session);
    char created[PAST_CLUSTER_BYTES];
    plan_past_cluster(model, live->here.cluster);
    /* Each domain has a lock bucket, and a resumed run may have seen only the other one. */
    for (size_t i = 0; strategy_is_across_domains(model_strategy(model)) &&
                       live->order.logged != NULL && i < view_regions(model);
         i++) {
        (void)time_print_iso(created, view_stream_created_in(model, i, "KV_FARSHORE_LOCK"));
        if (plan_past_is_of_cluster(live->order.logged, created)) {
            text_copy(live->here.cluster, sizeof(live->here.cluster), created);
        }
    }
}

static bool is_lock_missing(const struct live_run *live)
{
    struct lock_view lock;
    return lock_read(live->api, live->lock_region, NULL, &lock, NULL) == ST_OK &&
           lock.state == LOCK_MISSING;
}

/* Identify the deployment by its lock bucket's creation time, and refuse to resume a run of another
 * one. A user's journals of all deployments share a folder, and region names repeat. */
static enum fs_status find_cluster(struct live_run *live, struct err *err)
{
    const struct journal_state *logged = live->order.logged;
    struct wait wait = wait_begin_stoppable(WAIT_DEPLOYMENT_ID, &live->is_stopping);
    live_run_on_loop(live, read_cluster_id, NULL);
    while (live->here.cluster[0] == '\0' && !wait_is_over(&wait) && !is_lock_missing(live)) {
        (void)wait_pause(&wait);
        live_run_on_loop(live, read_cluster_id, NULL);
    }
    char own[PAST_CLUSTER_BYTES];
    if (logged == NULL || !plan_past_cluster_of(logged, own) ||
        plan_past_is_of_cluster(logged, live->here.cluster)) {
        return ST_OK;
    }
    return err_set(err, ST_REFUSED,
                   live->here.cluster[0] == '\0'
                       ? "cannot verify that %s ran on these servers: the lock bucket's creation "
                         "time is unknown"
                       : "%s ran on other servers: the lock bucket here is a different one",
                   live->run);
}

static enum fs_status prepare_run(struct live_run *live, struct permit **permit,
                                  struct journal **journal, struct plan_step **steps,
                                  struct strbuf *sentence, struct err *err)
{
    TRY(connect_operator(live, err));
    TRY(find_cluster(live, err));
    TRY(live_run_plan(live, err));
    if (live->plan->verb == VERB_FAILOVER && live->plan->were_names_open &&
        live->plan->keeps_names) {
        name_run(live, true); /* nothing has stored the first id yet */
    }
    if (live->here.cluster[0] == '\0' && live->received.lock.state == LOCK_FREE) {
        TRY(find_cluster(live, err)); /* another run created the bucket while this one waited */
    }
    TRY(take_steps(live, steps, err));
    TRY(make_permit(live, permit, sentence, err));
    TRY(live_run_open_clusters(live, err));
    if (live->order.logged != NULL) {
        TRY(live_run_update_journal(live, *permit, err));
    }
    return open_journal(live, sentence->text, journal, err);
}

void live_run_work(struct live_run *live)
{
    struct err err = {0};
    struct permit *permit = NULL;
    struct journal *journal = NULL;
    struct plan_step *steps = NULL;
    TEXT_BUF(sentence);
    find_actor(live);
    name_run(live, live->order.asked->request.keeps_names);
    live->custom = live_run_custom(live);
    enum fs_status status = prepare_run(live, &permit, &journal, &steps, &sentence, &err);
    if (status == ST_OK) {
        live->logged = journal_taken_up(journal);
        if (live->order.canary != NULL) {
            live_run_emit_begin(live);
            execute(live, live->order.canary->permit, live->order.canary->lock, journal);
        } else {
            (live->order.options->reread ? reread : lock_and_execute)(live, permit, journal);
        }
    } else {
        refuse(live, err.text);
        live->report.result = status == ST_END ? RESULT_REFUSED : live->report.result;
    }
    note_early_changes(live);
    if (journal != NULL && !live->order.options->reread) {
        live_run_start_kube_watchdog(live, journal_path(journal));
    }
    live->logged = NULL;
    journal_close(journal);
    permit_free(permit);
    free(live->moves);
    plan_live_facts_end(&live->received);
    atomic_store(&live->is_dns_cancelled, true); /* cancels any timed-out read */
    dns_readings_end(&live->reported);
    dns_records_close(live->records);
    live->records = NULL;
    live_run_close_clusters(live);
    operator_close(live->link);
    if (steps != NULL) {
        alloc_release(alloc_heap(), steps, (live->order.logged->step_count + 1) * sizeof(*steps));
    }
}
