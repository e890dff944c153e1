/*
 * run_history.c - facts for a plan from this machine's journals.
 *
 * Why:   a fenced stream reports only its parking subject. Its original subjects are in the journal
 *        of the run that fenced it, in the undo request.
 * How:   a run's id starts with its time, so descending file names give the newest run first.
 * Rules: a user's journals of all deployments share a folder; other deployments' are skipped.
 * See:   docs/develop/stored-formats.md "Journal"
 */
#include "farshore/session/run_history.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/created_time.h"
#include "farshore/core/formats/lock_value.h"
#include "farshore/core/plan/estimate.h"
#include "farshore/core/plan/step_kind.h"
#include "farshore/core/plan/verb.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/core/views/view_run.h"

#define PATH_BYTES 4096

void plan_past_cluster(const struct model *model, char out[PAST_CLUSTER_BYTES])
{
    int64_t created_ns = view_deployment_created(model);
    out[0] = '\0';
    if (created_ns > 0) {
        (void)time_print_iso(out, created_ns);
    }
}

static int is_journal(const struct dirent *entry)
{
    size_t length = strlen(entry->d_name);
    return length > 6 && strcmp(entry->d_name + length - 6, ".jsonl") == 0;
}

static int newest_first(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*b)->d_name, (*a)->d_name);
}

static bool has_original(const struct plan_past *past, const struct plan_step *step)
{
    for (size_t i = 0; i < past->original_count; i++) {
        if (strcmp(past->originals[i].stream, step->stream) == 0 &&
            strcmp(past->originals[i].account, step->account) == 0 &&
            text_equal(past->originals[i].region, step->region)) {
            return true;
        }
    }
    return false;
}

static void take_originals(struct plan_past *past, const struct journal_state *logged)
{
    for (size_t i = 0; i < logged->step_count; i++) {
        const struct plan_step *step = &logged->steps[i].plan;
        if (step_kind_has(step->kind, STEP_FENCES) && logged->steps[i].state != STEP_NOT_STARTED &&
            step->account != NULL && step->stream != NULL && step->undo_body != NULL &&
            past->original_count < PAST_ORIGINALS_MOST && !has_original(past, step)) {
            past->originals[past->original_count++] =
                (struct plan_original){step->account, step->stream, step->undo_body, step->region};
        }
    }
}

/* A step that sent nothing, although its kind sends, found its work done. */
static void take_rates(struct plan_past *past, const struct journal_state *logged)
{
    struct rate_meter meter = {0};
    for (size_t i = 0; logged->state == RUN_DONE && i < logged->step_count; i++) {
        const struct journal_step *step = &logged->steps[i];
        if (step->state == STEP_DONE &&
            (step->sent > 0 || step_kind_has(step->plan.kind, STEP_SENDS_NOTHING))) {
            rate_meter_add(&meter, &step->plan, wide_scale(step->took_ms, NS_PER_MS, 1),
                           step->ended_at_ns);
        }
    }
    rate_meter_end(&meter, &past->measured);
}

/* The journal of a setup names its cluster only here, because it is no run that moved streams. */
static void take_setup_rate(struct plan_past *past, const struct journal_state *logged,
                            const char *cluster)
{
    int64_t *rate = &past->measured.bytes_per_s[COPY_BETWEEN_REGIONS];
    for (size_t i = 0; logged->step_count > 0 && i < logged->steps[0].value_count; i++) {
        const struct journal_value *value = &logged->steps[0].values[i];
        struct json_span json = json_span_text(value->json);
        if (*rate == 0 && text_equal(value->name, MEASURED_LINK_VALUE) &&
            json_is_text(json, "cluster", cluster)) {
            *rate = wide_signed(json_u64(json, "bytes_per_s"));
        }
    }
}

bool plan_past_cluster_of(const struct journal_state *logged, char out[PAST_CLUSTER_BYTES])
{
    const struct journal_step *setup = logged->step_count > 0 ? &logged->steps[0] : NULL;
    text_copy(out, PAST_CLUSTER_BYTES, logged->head.cluster);
    for (size_t i = 0; setup != NULL && setup->plan.kind == DO_SETUP && i < setup->value_count;
         i++) {
        if (strcmp(setup->values[i].name, PAST_CLUSTER_VALUE) == 0) {
            (void)json_get_text(json_span_text(setup->values[i].json), "", out, PAST_CLUSTER_BYTES);
        }
    }
    return out[0] != '\0';
}

bool plan_past_is_of_cluster(const struct journal_state *logged, const char *cluster)
{
    char own[PAST_CLUSTER_BYTES];
    int64_t own_ns = 0, cluster_ns = 0;
    return plan_past_cluster_of(logged, own) &&
           (strcmp(own, cluster) == 0 ||
            (time_parse_rfc3339(own, strlen(own), &own_ns) &&
             time_parse_rfc3339(cluster, strlen(cluster), &cluster_ns) &&
             own_ns <= wide_add(cluster_ns, CREATED_BLUR_NS) &&
             cluster_ns <= wide_add(own_ns, CREATED_BLUR_NS)));
}

void plan_past_read(const char *folder, const char *cluster, struct plan_past *out)
{
    AUTO_FREE struct dirent **names = NULL;
    int count = scandir(folder, &names, is_journal, newest_first);
    memset(out, 0, sizeof(*out));
    for (int i = 0; i < count; i++) {
        char path[PATH_BYTES];
        struct journal_state *logged = NULL;
        /* An observer writes a journal for each new stream, and none of those names a cluster. */
        if (out->run_count < PAST_RUNS_MOST && !lock_run_is_brief(names[i]->d_name) &&
            path_join(path, sizeof(path), folder, names[i]->d_name, NULL) == ST_OK &&
            journal_read(path, &logged, NULL) == ST_OK) {
            /* An observer's repairs would crowd out the runs that moved streams. */
            if (plan_past_is_of_cluster(logged, cluster) &&
                !verb_name_has(logged->head.verb, VERB_REPAIRS)) {
                out->runs[out->run_count++] = logged;
                take_originals(out, logged);
                take_rates(out, logged);
            } else {
                take_setup_rate(out, logged, cluster);
                journal_state_free(logged);
            }
        }
        free(names[i]);
    }
}

void plan_past_end(struct plan_past *past)
{
    for (size_t i = 0; i < past->run_count; i++) {
        journal_state_free(past->runs[i]);
    }
    memset(past, 0, sizeof(*past));
}

/* False for a run whose requests were all refused, or that changed only leaders, offline flags or
 * Kubernetes objects. Such a run moved no stream and left no move half done. */
static bool has_moved(const struct journal_state *logged)
{
    bool has_sent = logged->state != RUN_STOPPED;
    for (size_t i = 0; i < logged->step_count && !has_sent; i++) {
        has_sent = logged->steps[i].plan.kind != DO_SETUP &&
                   logged->steps[i].sent > logged->steps[i].refused;
    }
    return has_sent &&
           !verb_name_has(logged->head.verb, VERB_ONLY_ELECTS | VERB_ONLY_FLAGS | VERB_ONLY_CLEARS |
                                                 VERB_ONLY_KUBERNETES);
}

/* Find a command or HTTP step that a recent run to `target` started. The search stops at the newest
 * run that moved to another region. */
static const char *find_custom_step(const struct plan_past *past, const char *target)
{
    for (size_t i = 0; i < past->run_count; i++) {
        const struct journal_state *logged = past->runs[i];
        const char *from = logged->head.from, *to = logged->head.to;
        run_switch_route(logged->head.verb, &from, &to);
        if (has_moved(logged) && !text_equal(to, target)) {
            return NULL;
        }
        for (size_t k = 0; k < logged->step_count; k++) {
            const struct journal_step *step = &logged->steps[k];
            if ((step->plan.kind == DO_COMMAND || step->plan.kind == DO_HTTP) &&
                step->state != STEP_NOT_STARTED && text_equal(to, target)) {
                return step->plan.id;
            }
        }
    }
    return NULL;
}

void plan_take_past(const struct plan_past *past, int64_t at_ns, struct plan_facts *facts)
{
    size_t newest = 0;
    facts->measured = &past->measured;
    facts->originals = past->originals;
    facts->original_count = past->original_count;
    while (newest < past->run_count && !has_moved(past->runs[newest])) {
        newest++;
    }
    if (newest == past->run_count) {
        return;
    }
    const struct journal_state *last = past->runs[newest];
    const char *from = last->head.from;
    const char *to = last->head.to;
    run_switch_route(last->head.verb, &from, &to);
    facts->last_run = (struct plan_last_run){
        .run = last->head.run,
        .from = from,
        .to = to,
        .age_ns = at_ns > last->last_at_ns ? at_ns - last->last_at_ns : 0,
        .is_unfinished = last->state == RUN_UNFINISHED,
        .needs_both_regions = (run_traits_of(last->head.verb) & RUN_RELOCATES_STREAMS) != 0,
        .custom_step = find_custom_step(past, to)};
}
