/*
 * tail.c - count or export the messages that a successor lacks, without copying them.
 *
 * How:   compare both streams as a copy does. An export then rereads the fenced stream's tail, with
 *        each message's result known.
 * See:   copying.h; docs/guide/reconcile.md "Reconcile"
 */
#include "farshore/actions/tail.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "copy_message.h"
#include "copying.h"
#include "farshore/base/hash.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/util/json_out.h"

#define SLOTS (4 * PLAN_TAIL_SUBJECTS) /* hash table size; a power of two */
#define WORKERS 32

static_assert(PLAN_TAIL_SUBJECTS < COPY_LABELS, "each row needs a label");

struct counter {
    struct plan_tail *tail;
    uint16_t slots[SLOTS]; /* row + 1; 0 free */
    struct copy_counts counts[COPY_LABELS];
};

static struct plan_tail_subject *find_row(struct counter *counter, const char *subject)
{
    struct plan_tail *tail = counter->tail;
    size_t at = (size_t)hash_finish(hash_text(HASH_SEED, subject)) & (SLOTS - 1);
    while (counter->slots[at] != 0) {
        struct plan_tail_subject *row = &tail->subjects[counter->slots[at] - 1];
        if (strcmp(row->subject, subject) == 0) {
            return row;
        }
        at = (at + 1) & (SLOTS - 1);
    }
    char *copy = tail->subject_count < PLAN_TAIL_SUBJECTS ? strdup(subject) : NULL;
    if (copy == NULL) {
        return NULL;
    }
    tail->subjects[tail->subject_count] = (struct plan_tail_subject){.subject = copy};
    counter->slots[at] = (uint16_t)++tail->subject_count;
    return &tail->subjects[tail->subject_count - 1];
}

/* A message's label is its subject's row, or PLAN_TAIL_SUBJECTS without one. */
static uint16_t label_subject(void *context, const char *raw)
{
    struct counter *counter = context;
    char subject[1024];
    (void)text_clean(subject, sizeof(subject), raw, strlen(raw));
    const struct plan_tail_subject *row = find_row(counter, subject);
    return (uint16_t)(row != NULL ? row - counter->tail->subjects : PLAN_TAIL_SUBJECTS);
}

static int compare_rows(const void *a, const void *b)
{
    const struct plan_tail_subject *first = a, *second = b;
    return first->messages != second->messages ? (first->messages > second->messages ? -1 : 1)
                                               : strcmp(first->subject, second->subject);
}

static void count_subjects(const struct copying *copying, struct counter *counter)
{
    struct plan_tail *tail = counter->tail;
    copying_count_labels(copying, counter->counts);
    for (size_t i = 0; i < tail->subject_count; i++) {
        tail->subjects[i].messages = counter->counts[i].all;
        tail->subjects[i].there = counter->counts[i].there;
        tail->subjects[i].conflicting = counter->counts[i].conflicting;
    }
    tail->others = counter->counts[PLAN_TAIL_SUBJECTS].all;
    qsort(tail->subjects, tail->subject_count, sizeof(*tail->subjects), compare_rows);
}

const char *tail_name(const struct plan_step *step)
{
    const char *dot = step->id != NULL ? strchr(step->id, '.') : NULL;
    return dot != NULL ? dot + 1 : step->stream;
}

/* The stream that the step's messages are from. */
static const char *source_of(const struct plan_step *step)
{
    return plan_step_value(step, PLAN_IMPORTS) != NULL ? step->expect : step->stream;
}

/* *record is the one to assume, if is_assumed, and receives the one after the step. */
static enum fs_status count_step(struct api *api, const struct plan_step *step, bool is_assumed,
                                 struct tail_record *record, struct plan_tail *out,
                                 struct tail_progress *progress)
{
    struct err err = {0};
    struct copying_state state = {0};
    AUTO_FREE struct counter *counter = calloc(1, sizeof(*counter));
    struct copying *copying = copying_for_step(
        step, &(struct copying_options){.api = api_in_account(api, plan_step_key(step)),
                                        .assumed = is_assumed ? record : NULL,
                                        .label = label_subject,
                                        .context = counter,
                                        .read = &progress->read});
    *out = (struct plan_tail){.account = step->account,
                              .account_key = plan_step_key(step),
                              .stream = source_of(step),
                              .is_import = plan_step_value(step, PLAN_IMPORTS) != NULL,
                              .is_continued = plan_step_value(step, PLAN_CONTINUED) != NULL,
                              .is_refused = plan_step_value(step, PLAN_DELIVERS) != NULL,
                              .successor = step->expect,
                              .name = tail_name(step)};
    out->subjects = calloc(PLAN_TAIL_SUBJECTS, sizeof(*out->subjects));
    enum fs_status status = ST_NO_MEMORY;
    if (copying != NULL && counter != NULL && out->subjects != NULL) {
        counter->tail = out;
        status = copying_compare(copying, &err);
    } else {
        (void)err_set(&err, status, "out of memory");
    }
    if (status == ST_OK) {
        copying_state(copying, &state);
        out->messages = state.counts.all;
        out->missing = state.counts.missing;
        out->in_doubt = state.counts.in_doubt;
        out->there = state.counts.there;
        out->old = state.counts.old;
        out->expired = state.counts.expired;
        out->conflicting = state.counts.conflicting;
        out->lacks_conditions = state.lacks_conditions;
        out->recovery = state.recovery;
        *record = state.goal;
        out->by_server = state.by_server;
        out->finished = state.finished;
        count_subjects(copying, counter);
    }
    while (status != ST_OK && out->subjects != NULL && out->subject_count > 0) {
        free(out->subjects[--out->subject_count].subject);
    }
    uint64_t unfetched = json_u64(json_span_text(plan_step_value(step, "most_watched")), "");
    if (unfetched > 0 && plan_import_unfetched(plan_step_value(step, PLAN_IMPORTS)) > 0) {
        out->is_unfetched = true;
        out->messages = out->missing = unfetched > out->messages ? unfetched : out->messages;
        out->there = out->old = out->expired = out->finished = out->conflicting = out->in_doubt = 0;
    }
    uint64_t repeats = json_u64(json_span_text(plan_step_value(step, PLAN_REPEATS)), "");
    repeats = repeats > out->finished ? repeats - out->finished : 0;
    out->repeats = repeats < out->missing ? repeats : out->missing;
    text_copy(out->why, sizeof(out->why), status == ST_OK ? "" : err.text);
    copying_free(copying);
    return status;
}

enum fs_status tail_count(struct api *api, const struct plan_step *step, struct plan_tail *out)
{
    return count_step(api, step, false, &(struct tail_record){0}, out, &(struct tail_progress){0});
}

struct counting {
    struct api *api;
    const struct plan_step *steps;
    size_t count;
    struct plan_tail *out;
    struct tail_progress *progress;
    atomic_size_t next; /* the first chain that no thread has taken */
};

/* A chain is a stream's COPY steps, each of which assumes the record that the one before leaves. */
static void *count_chains(void *context)
{
    struct counting *counting = context;
    struct tail_record record = {0};
    size_t taken = atomic_fetch_add(&counting->next, 1), chain = 0;
    struct plan_tail *tail = counting->out;
    bool is_assumed = false;
    for (size_t i = 0; i < counting->count; i++) {
        const struct plan_step *step = &counting->steps[i];
        if (step->kind != DO_COPY) {
            continue;
        }
        bool is_last = plan_step_value(step, PLAN_CONTINUED) == NULL;
        if (chain == taken) {
            is_assumed = count_step(counting->api, step, is_assumed, &record, tail,
                                    counting->progress) == ST_OK &&
                         !is_last;
        }
        if (chain == taken && is_last) {
            atomic_fetch_add(&counting->progress->counted, 1);
            taken = atomic_fetch_add(&counting->next, 1);
        }
        chain += is_last ? 1 : 0;
        tail++;
    }
    return NULL;
}

size_t tail_count_all(struct api *api, const struct plan_step *steps, size_t count,
                      struct plan_tail *out, struct tail_progress *progress)
{
    struct counting counting = {api, steps, count, out, progress, 0};
    pthread_t threads[WORKERS - 1]; /* the calling thread is a worker too */
    size_t copies = 0, chains = 0, started = 0;
    for (size_t i = 0; i < count; i++) {
        copies += steps[i].kind == DO_COPY ? 1 : 0;
        chains +=
            steps[i].kind == DO_COPY && plan_step_value(&steps[i], PLAN_CONTINUED) == NULL ? 1 : 0;
    }
    atomic_store(&progress->streams, chains);
    while (started + 1 < WORKERS && started + 1 < chains &&
           thread_start(&threads[started], count_chains, &counting, NULL) == ST_OK) {
        started++;
    }
    (void)count_chains(&counting);
    while (started > 0) {
        pthread_join(threads[--started], NULL);
    }
    return copies;
}

void tail_progress_print(const struct tail_progress *progress, char *out, size_t out_bytes)
{
    char read[NUMBER_TEXT_BYTES];
    number_print_grouped(read, (int64_t)atomic_load(&progress->read));
    (void)snprintf(out, out_bytes, "%zu of %zu streams done, %s messages read",
                   atomic_load(&progress->counted), atomic_load(&progress->streams), read);
}

void tail_end(struct plan_tail *tail)
{
    for (size_t i = 0; i < tail->subject_count; i++) {
        free(tail->subjects[i].subject);
    }
    free(tail->subjects);
    *tail = (struct plan_tail){0};
}

struct exporter {
    enum fs_status (*put)(void *context, const char *line, size_t length, struct err *err);
    void *context;
    const struct plan_step *step;
    struct strbuf line;
    uint64_t count;
};

static enum fs_status export_one(void *context, const struct stream_message *message,
                                 enum copy_fate fate, struct err *err)
{
    struct exporter *exporter = context;
    if (fate == COPY_THERE) {
        return ST_OK;
    }
    strbuf_reset(&exporter->line);
    struct json_out out = json_out_object(&exporter->line);
    json_text(&out, "account", exporter->step->account);
    json_text(&out, "account_key", plan_step_key(exporter->step));
    json_text(&out, "stream", source_of(exporter->step));
    if (fate == COPY_CONFLICT || fate == COPY_KEPT_CONFLICT) {
        json_bool(&out, "conflicting", true);
    }
    size_t joint = exporter->line.length;
    stream_message_put_line(message, &exporter->line);
    if (!exporter->line.has_failed) {
        exporter->line.text[joint] = ','; /* the message's object continues this one */
    }
    exporter->count++;
    return exporter->line.has_failed
               ? err_no_memory(err)
               : exporter->put(exporter->context, exporter->line.text, exporter->line.length, err);
}

enum fs_status tail_export(struct api *api, const struct plan_step *step,
                           enum fs_status (*put)(void *context, const char *line, size_t length,
                                                 struct err *err),
                           void *context, uint64_t *count, struct err *err)
{
    struct exporter exporter = {.put = put, .context = context, .step = step};
    if (plan_import_unfetched(plan_step_value(step, PLAN_IMPORTS)) > 0) {
        *count = 0;
        return err_set(
            err, ST_UNSUPPORTED,
            "watchers send their messages only to a confirmed run; to export those of %.100s, give "
            "the servers' `farshore gate export` files with --import",
            step->expect);
    }
    struct copying *copying = copying_for_step(
        step, &(struct copying_options){.api = api_in_account(api, plan_step_key(step))});
    strbuf_init(&exporter.line, alloc_heap());
    enum fs_status status = copying == NULL ? err_no_memory(err) : copying_compare(copying, err);
    if (status == ST_OK) {
        status = copying_walk(copying, export_one, &exporter, err);
    }
    *count = exporter.count;
    strbuf_destroy(&exporter.line);
    copying_free(copying);
    return status;
}
