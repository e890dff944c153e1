/*
 * canary.c - `farshore drill canary`: a switchover and its reversal on the real deployment, with a stream
 * that exists only for this.
 *
 * Rules: the lock is held from before the first change until after the last, so that leftovers are
 *        never the streams of a rehearsal that still runs.
 * See:   docs/tasks/drills.md "canary"; tests/integration/drills/canary.py
 */
#include <stdio.h>

#include "canary_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/net/nats_lib.h"

#define FLOW_MESSAGES (CANARY_RATE_PER_S / 2)
#define CLOSE_MS 500

static const struct api_right *right_for(struct canary *canary, const char *step)
{
    canary->right.step = step;
    return &canary->right;
}

/* Wait until new messages are both acknowledged and consumed, which closes any gap. */
static enum fs_status await_flow(const struct canary *canary, struct canary_progress *out,
                                 struct err *err)
{
    struct wait wait = wait_begin(WAIT_CANARY_FLOW);
    canary_load_progress(canary->load, out);
    uint64_t goal = out->acked + FLOW_MESSAGES;
    while (out->acked < goal || out->consumed < goal) {
        if (drill_signal() != 0) {
            return err_set(err, ST_REFUSED, "interrupted");
        }
        if (!wait_retry(&wait)) {
            return out->acked < goal
                       ? err_set(err, ST_TIMEOUT, "writes still fail after 60 s: %.300s",
                                 out->error)
                       : err_set(err, ST_TIMEOUT, "the consumer has not caught up after 60 s");
        }
        canary_load_progress(canary->load, out);
    }
    return ST_OK;
}

/* ---- phases ---- */

static enum fs_status remove_leftovers(struct canary *canary, struct err *err)
{
    const struct api_right *right = right_for(canary, CANARY_STEP_LEFTOVERS);
    enum fs_status status = ST_OK;
    for (size_t i = 0; status == ST_OK && canary->leftovers > 0 && i < canary->facts.account_count;
         i++) {
        const struct setup_account *account = &canary->facts.accounts[i];
        if (account->has_login) {
            status = canary_remove(api_in_account(canary->root, account->key), right, false, err);
        }
    }
    return journal_status(canary->right.journal, canary->right.step, status, err);
}

static enum fs_status run_create(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct canary *canary = drill->own;
    struct canary_progress progress;
    TRY(remove_leftovers(canary, err));
    canary->has_created = true;
    enum fs_status status =
        canary_create(canary->api, right_for(canary, CANARY_STEP_CREATE), &canary->site, err);
    if (journal_status(canary->right.journal, canary->right.step, status, err) != ST_OK) {
        return status;
    }
    drill_note(phase, "created both streams in the account %s; leftover streams deleted: %u",
               canary->account->name, canary->leftovers);
    status = canary_load_start(&canary->load, canary->api, canary->permit, &canary->site, err);
    TRY(status);
    return await_flow(canary, &progress, err);
}

static enum fs_status move(struct drill *drill, struct drill_phase *phase, const char *from,
                           const char *to, struct err *err)
{
    struct canary *canary = drill->own;
    struct canary_progress progress;
    canary_load_reset_gaps(canary->load);
    TRY(canary_move(drill, phase, from, to, err));
    TRY(await_flow(canary, &progress, err));
    if (progress.write_gap_ns > canary->write_gap_ns) {
        canary->write_gap_ns = progress.write_gap_ns;
    }
    drill_measure(drill->report, phase,
                  (struct drill_measurement){.name = "write gap",
                                             .value = progress.write_gap_ns,
                                             .objective = drill_objective(drill, "stream_rto")});
    drill_measure(drill->report, phase,
                  (struct drill_measurement){.name = "consumer gap",
                                             .value = progress.read_gap_ns,
                                             .objective = drill_objective(drill, "stream_rto")});
    drill_note(phase, "%s accepts the writes in %s", progress.stream, to);
    return ST_OK;
}

static enum fs_status run_out(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    const struct canary *canary = drill->own;
    return move(drill, phase, canary->site.primary, canary->site.standby, err);
}

static enum fs_status run_back(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    const struct canary *canary = drill->own;
    return move(drill, phase, canary->site.standby, canary->site.primary, err);
}

static enum fs_status run_audit(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct canary *canary = drill->own;
    const struct canary_counts *counts = &canary->counts;
    TRY(canary_load_audit(canary->load, &canary->counts, err));
    const struct drill_measurement rows[] = {
        {.name = "acknowledged", .value = counts->acked, .better = DRILL_NEITHER},
        {.name = "publish retries", .value = counts->resent, .better = DRILL_NEITHER},
        {.name = "lost", .value = counts->lost, .objective = DRILL_LIMIT(0)},
        {.name = "stored twice", .value = counts->duplicates},
        {.name = "never consumed", .value = counts->missed, .objective = DRILL_LIMIT(0)},
        {.name = "consumed twice", .value = counts->redelivered}};
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        struct drill_measurement row = rows[i];
        row.unit = DRILL_COUNT;
        drill_measure(drill->report, phase, row);
    }
    drill_note(phase, "%lld of %lld acknowledged messages are stored, and %lld were consumed",
               (long long)(counts->acked - counts->lost), (long long)counts->acked,
               (long long)(counts->acked - counts->missed));
    return ST_OK;
}

static enum fs_status run_remove(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct canary *canary = drill->own;
    canary_load_free(canary->load);
    canary->load = NULL;
    if (!canary->has_created) {
        drill_note(phase, "no stream was created");
        return ST_OK;
    }
    enum fs_status status =
        canary_remove(canary->api, right_for(canary, CANARY_STEP_REMOVE), true, err);
    canary->is_clean = status == ST_OK;
    drill_note(phase, "both streams are deleted");
    return journal_status(canary->right.journal, canary->right.step, status, err);
}

/* ---- before and after ---- */

static void close_all(struct canary *canary, bool has_passed, const char *text)
{
    canary_load_free(canary->load);
    if (canary->right.journal != NULL) {
        (void)journal_end(canary->right.journal, has_passed, text, NULL, NULL);
    }
    journal_close(canary->right.journal);
    lock_give(canary->right.lock);
    permit_free(canary->permit);
    if (canary->link != NULL) {
        operator_close(canary->link);
        (void)nats_lib_close(CLOSE_MS, NULL);
    }
    setup_facts_end(&canary->facts);
    *canary = (struct canary){0};
}

static enum fs_status confirm_and_scan(struct drill *drill, struct canary *canary, struct err *err)
{
    TRY(canary_preflight(canary, drill->settings, err));
    TRY(canary_confirm(canary, drill->settings->options, err));
    return canary_scan(canary, err);
}

static enum fs_status prepare(struct drill *drill, struct err *err)
{
    struct canary *canary = drill->own;
    struct drill_report *report = drill->report;
    enum fs_status status = confirm_and_scan(drill, canary, err); /* again, under the lock */
    if (status != ST_OK) {
        close_all(canary, false, err->text);
        return status;
    }
    text_copy(report->from, sizeof(report->from), canary->site.primary);
    text_copy(report->to, sizeof(report->to), canary->site.standby);
    text_copy(report->server, sizeof(report->server), canary->facts.lowest_version);
    text_copy(report->folder, sizeof(report->folder), canary->folder);
    (void)snprintf(report->setup, sizeof(report->setup), "account %.200s, %s",
                   canary->account->name, canary->mode->setup);
    report->names = canary->mode->names;
    report->rate_per_s = CANARY_RATE_PER_S;
    return ST_OK;
}

static void store_result(struct drill *drill)
{
    struct canary *canary = drill->own;
    struct err err = {0};
    struct canary_result result = {.at_ns = clock_wall_ns(),
                                   .gap_ms = canary->write_gap_ns / NS_PER_MS};
    text_copy(result.run, sizeof(result.run), canary->run);
    text_copy(result.operator_, sizeof(result.operator_), canary->user);
    text_copy(result.account, sizeof(result.account), canary->account->name);
    TEXT_BUF(body);
    canary_result_print(&result, &body);
    enum fs_status status = canary_store_result(canary->root, right_for(canary, CANARY_STEP_STORE),
                                                CANARY_RESULT_SUBJECT, &body, &err);
    if (journal_status(canary->right.journal, canary->right.step, status, &err) != ST_OK) {
        drill_conclude(drill->report, "`farshore check` may not show this rehearsal: %s.",
                       err.text);
    }
}

static void finish(struct drill *drill)
{
    struct canary *canary = drill->own;
    enum drill_result result = drill_result(drill->report);
    if (result == DRILL_RESULT_PASSED) {
        char gap[DRILL_VALUE_BYTES];
        drill_conclude(
            drill->report,
            "The stream moved to %s and back without loss. Writes paused for at most %s.",
            canary->site.standby, drill_value_text(gap, DRILL_TIME, canary->write_gap_ns));
        store_result(drill);
    } else if (drill_signal() != 0) {
        drill_conclude(drill->report, "The rehearsal was interrupted. It cannot be resumed; start "
                                      "a new one.");
    } else {
        drill_conclude(drill->report, "A rehearsal cannot be resumed; start a new one.");
    }
    if (canary->has_created && !canary->is_clean) {
        drill_conclude(drill->report, "The streams " CANARY_STREAM " and " CANARY_MIRROR
                                      " may still exist. The next rehearsal deletes them.");
    }
    close_all(canary, result == DRILL_RESULT_PASSED, drill_result_name(result));
}

const struct drill_kind drill_canary = {
    .name = "canary",
    .title = "a switchover of a canary stream on the real deployment",
    .summary = "move a temporary stream to the standby and back, on the real deployment",
    .is_live = true,
    .options = (const char *const[]){"--confirm", "--reason", "--account", "--waive", NULL},
    .objectives = (const struct drill_objective_spec[]){DRILL_STREAM_RTO, {0}},
    .phases =
        (const struct drill_step[]){
            {"create", "create the stream, its mirror and its consumer", .run = run_create},
            {"move", "switch the stream over to the standby", .run = run_out},
            {"move-back", "switch the stream back", .run = run_back},
            {"audit", "count lost and duplicated messages", .run = run_audit},
            {"remove", "delete the streams", .run = run_remove, .is_cleanup = true},
            {0}},
    .own_bytes = sizeof(struct canary),
    .prepare = prepare,
    .finish = finish,
};
