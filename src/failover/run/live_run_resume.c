/*
 * live_run_resume.c - find the journal of an interrupted run, on this machine or on the servers.
 *
 * See: live_run.h; actions/run_continue.h
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/actions/run_continue.h"
#include "farshore/base/wait.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/util/stream_ref.h"
#include "live_run_impl.h"

#define PATH_BYTES (PLACE_BYTES + 512)

/* Build the journal's path. False if `run` is not a valid id, or there is no state folder. */
static bool path_of(const char *run, char *out, size_t out_bytes)
{
    char folder[PLACE_BYTES];
    if (strchr(run, '/') != NULL || !state_folder("runs", folder, sizeof(folder))) {
        return false;
    }
    (void)snprintf(out, out_bytes, "%s/%.400s.jsonl", folder, run);
    return true;
}

static bool is_keeping_names(const struct journal_state *logged)
{
    for (size_t i = 0; i < logged->step_count; i++) {
        if (step_kind_has(logged->steps[i].plan.kind, STEP_KEEPS_NAMES)) {
            return true;
        }
    }
    return false;
}

enum fs_status live_run_find(const char *run, struct plan_asked *asked, struct journal_state **out,
                             struct err *err)
{
    char path[PATH_BYTES];
    unsigned verb = 0;
    *out = NULL;
    if (!path_of(run, path, sizeof(path))) {
        return err_set(err, ST_NOT_FOUND, "there is no run %s", run);
    }
    struct err why = {0};
    enum fs_status status = journal_read(path, out, &why);
    if (status != ST_OK) {
        return err_set(err, status, "cannot read run %s: %s", run, why.text);
    }
    const struct journal_head *head = &(*out)->head;
    if (head->sentence == NULL || !name_value(&names_plan_verb, head->verb, &verb)) {
        journal_state_free(*out);
        *out = NULL;
        return err_set(
            err, ST_INVALID,
            "%s is not a farshore run: its journal has no known verb or confirmation phrase", run);
    }
    asked->request.verb = (enum plan_verb)verb;
    asked->request.keeps_names = is_keeping_names(*out);
    asked->request.leaves_names_open = false;
    asked->request.from = head->from;
    asked->request.to = head->to;
    return ST_OK;
}

enum fs_status live_run_give_up(const char *run, const struct journal_head *who,
                                struct journal_state **out, struct err *err)
{
    char path[PATH_BYTES];
    struct journal *journal = NULL;
    *out = NULL;
    if (!path_of(run, path, sizeof(path))) {
        return err_set(err, ST_NOT_FOUND, "there is no run %s", run);
    }
    TRY(journal_read(path, out, err));
    const struct journal_head head = {
        .operator_ = who->operator_, .host = who->host, .reason = "given up"};
    enum fs_status status = journal_resume(&journal, path, &head, err);
    if (status == ST_OK) {
        status = journal_end(journal, false, "given up by its operator", NULL, err);
    }
    journal_close(journal);
    if (status != ST_OK) {
        journal_state_free(*out);
        *out = NULL;
    }
    return status;
}

enum fs_status live_run_fetch(const struct config *config, const char *run, struct err *err)
{
    char path[PATH_BYTES];
    AUTO(operator_close_at) struct operator_link *link = NULL;
    struct err why = {0};
    if (!path_of(run, path, sizeof(path)) || access(path, F_OK) == 0) {
        return ST_OK;
    }
    const struct operator_options options = {
        .config = config, .name = "-", .run = "resume", .cancel_fd = -1};
    enum fs_status status = operator_open(&link, &options, &why);
    if (status == ST_OK) {
        const struct run_source source = {operator_api(link), config->lock.region, run, path};
        struct wait wait = wait_begin(WAIT_JOURNAL_FETCHED);
        do {
            status = run_fetch_journal(&source, &why);
        } while (status == ST_TIMEOUT && wait_retry(&wait));
    }
    return status == ST_OK
               ? ST_OK
               : err_set(err, status,
                         "this machine has no journal of run %.100s, and %.250s; `farshore plan "
                         "VERB` needs none, and plans what remains",
                         run, why.text);
}

/* A resumed run is planned again without its options, so that plan also has the streams that it left out. */
static bool list_without_steps(const struct live_run *live, struct strbuf *out)
{
    const struct plan *plan = live->plan;
    AUTO_FREE bool *has_steps = calloc(plan->stream_count + 1, sizeof(*has_steps));
    bool has_cutover = false;
    if (has_steps == NULL) {
        return false;
    }
    for (size_t i = 0; i < live->judged.step_count; i++) {
        const struct plan_step *step = &live->judged.steps[i];
        const struct plan_stream *stream = plan_find_stream_of(plan, step);
        has_steps[stream != NULL ? (size_t)(stream - plan->streams) : plan->stream_count] = true;
        has_cutover = has_cutover || step_kind_has(step->kind, STEP_CHANGES_DNS);
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (!has_steps[i]) {
            STRBUF_PUT(out, out->length > 0 ? "," : "", plan->streams[i].account_key, "/");
            stream_ref_put(out, plan->streams[i].origin);
        }
    }
    return out->length == 0 || has_cutover; /* a run of chosen streams must not grow a DNS flip */
}

bool live_run_list_excepted(const struct live_run *live, struct strbuf *out)
{
    const struct plan_request *request = &live->order.asked->request;
    if (!verb_takes_except(request->verb) || request->stream_count > 0 ||
        live->order.options->abort) {
        return false;
    }
    for (size_t i = 0; i < request->excepted_count; i++) {
        strbuf_put(out, i > 0 ? "," : "");
        stream_ref_put(out, request->excepted[i]);
    }
    return (live->logged == NULL || list_without_steps(live, out)) && !out->has_failed;
}

enum fs_status live_run_update_journal(struct live_run *live, const struct permit *permit,
                                       struct err *err)
{
    char path[PATH_BYTES];
    const struct run_source source = {live->api, live->lock_region, live->run, path};
    AUTO(journal_state_free_at) struct journal_state *logged = NULL;
    if (!path_of(live->run, path, sizeof(path))) {
        return ST_OK;
    }
    enum fs_status status = run_fetch_journal(&source, err);
    bool has_ended = journal_read(path, &logged, NULL) == ST_OK && logged->state != RUN_UNFINISHED;
    if (has_ended && !live->order.options->reread) {
        live_run_share_ended(live, permit, logged);
    }
    if (has_ended && live->order.logged->state == RUN_UNFINISHED) {
        bool is_done = logged->state == RUN_DONE;
        return err_set(err, ST_END, "the run was %s on another machine",
                       is_done ? "finished" : "given up");
    }
    /* If the servers' copy is unavailable, use the local journal; live_run_settle() corrects it. */
    return status == ST_IO || status == ST_NO_MEMORY ? status : ST_OK;
}

enum fs_status live_run_settle(const struct live_run *live, struct journal *journal,
                               struct err *err)
{
    const struct run_source source = {live->api, live->lock_region, live->run,
                                      journal_path(journal)};
    if (run_is_outdated(&source)) {
        return err_set(err, ST_REFUSED,
                       "another machine has continued the run just now: resume it again");
    }
    return run_settle(live->api, journal, live->judged.steps, err);
}
