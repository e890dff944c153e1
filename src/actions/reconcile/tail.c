/*
 * tail.c - count or export the messages that a successor lacks, without copying them.
 *
 * How:   compare both streams as a copy does, then reread the fenced stream's tail, with each
 *        message's result known.
 * See:   copying.h; docs/OPERATIONS.md "Reconcile"
 */
#include "farshore/actions/tail.h"

#include <stdlib.h>
#include <string.h>

#include "copy_message.h"
#include "copying.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/json_out.h"

#define SLOTS (4 * PLAN_TAIL_SUBJECTS) /* hash table size; a power of two */

static struct copying *begin_copying(struct api *api, const struct plan_step *step,
                                     const struct tail_record *assumed)
{
    const struct copying_options options = {.api = api_in_account(api, plan_step_key(step)),
                                            .assumed = assumed};
    return copying_for_step(step, &options);
}

struct counter {
    struct plan_tail *tail;
    uint16_t slots[SLOTS]; /* row + 1; 0 free */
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

static enum fs_status count_one(void *context, const struct stream_message *message,
                                enum copy_fate fate, struct err *err)
{
    struct counter *counter = context;
    char subject[1024];
    (void)err;
    (void)text_clean(subject, sizeof(subject), message->subject, strlen(message->subject));
    struct plan_tail_subject *row = find_row(counter, subject);
    if (row != NULL) {
        row->messages++;
        row->there += fate == COPY_THERE ? 1 : 0;
    } else {
        counter->tail->others++;
    }
    return ST_OK;
}

static int compare_rows(const void *a, const void *b)
{
    const struct plan_tail_subject *first = a, *second = b;
    return first->messages != second->messages ? (first->messages > second->messages ? -1 : 1)
                                               : strcmp(first->subject, second->subject);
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
                                 struct tail_record *record, struct plan_tail *out)
{
    struct err err = {0};
    struct copying_state state = {0};
    struct copying *copying = begin_copying(api, step, is_assumed ? record : NULL);
    struct counter *counter = calloc(1, sizeof(*counter));
    *out = (struct plan_tail){.account = step->account,
                              .account_key = plan_step_key(step),
                              .stream = source_of(step),
                              .is_import = plan_step_value(step, PLAN_IMPORTS) != NULL,
                              .is_continued = plan_step_value(step, PLAN_CONTINUED) != NULL,
                              .is_refused = plan_step_value(step, PLAN_DELIVERS) != NULL,
                              .successor = step->expect,
                              .name = tail_name(step)};
    out->subjects = calloc(PLAN_TAIL_SUBJECTS, sizeof(*out->subjects));
    enum fs_status status = copying == NULL || counter == NULL || out->subjects == NULL
                                ? err_set(&err, ST_NO_MEMORY, "out of memory")
                                : copying_compare(copying, &err);
    if (status == ST_OK && counter != NULL) {
        counter->tail = out;
        copying_state(copying, &state);
        out->messages = state.counts.all;
        out->missing = state.counts.missing;
        out->there = state.counts.there;
        out->old = state.counts.old;
        out->expired = state.counts.expired;
        out->recovery = state.recovery;
        *record = state.goal;
        out->by_server = state.by_server;
        out->finished = state.finished;
        status = copying_walk(copying, true, count_one, counter, &err);
        qsort(out->subjects, out->subject_count, sizeof(*out->subjects), compare_rows);
    }
    uint64_t unfetched = plan_import_unfetched(plan_step_value(step, PLAN_IMPORTS));
    if (unfetched > 0) {
        out->is_unfetched = true;
        out->messages = out->missing = unfetched > out->messages ? unfetched : out->messages;
        out->there = out->old = out->expired = out->finished = 0;
    }
    text_copy(out->why, sizeof(out->why), status == ST_OK ? "" : err.text);
    free(counter);
    copying_free(copying);
    return status;
}

enum fs_status tail_count(struct api *api, const struct plan_step *step, struct plan_tail *out)
{
    return count_step(api, step, false, &(struct tail_record){0}, out);
}

size_t tail_count_all(struct api *api, const struct plan_step *steps, size_t count,
                      struct plan_tail *out)
{
    struct tail_record record = {0};
    size_t counted = 0;
    bool is_assumed = false;
    for (size_t i = 0; i < count; i++) {
        if (steps[i].kind == DO_COPY) {
            struct plan_tail *tail = &out[counted++];
            is_assumed = count_step(api, &steps[i], is_assumed, &record, tail) == ST_OK &&
                         tail->is_continued;
        }
    }
    return counted;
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
    size_t joint = exporter->line.length;
    stream_message_put_line(message, &exporter->line);
    if (!exporter->line.has_failed) {
        exporter->line.text[joint] = ','; /* the message's object continues this one */
    }
    exporter->count++;
    return exporter->line.has_failed
               ? err_set(err, ST_NO_MEMORY, "out of memory")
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
    struct copying *copying = begin_copying(api, step, NULL);
    strbuf_init(&exporter.line, alloc_heap());
    enum fs_status status = copying == NULL ? err_set(err, ST_NO_MEMORY, "out of memory")
                                            : copying_compare(copying, err);
    status = status == ST_OK ? copying_walk(copying, false, export_one, &exporter, err) : status;
    *count = exporter.count;
    strbuf_destroy(&exporter.line);
    copying_free(copying);
    return status;
}
