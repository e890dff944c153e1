/*
 * view_observer.c - the observer that saves state in the standby, and when it last wrote.
 *
 * Why:   a console that starts during an outage depends on the observer, so a missing one must be
 *        noticed beforehand.
 * How:   from its heartbeat, if readable. Otherwise, and always on a wallboard, from the last write
 *        to the bucket's stream, which read-only credentials can see.
 * See:   include/farshore/core/views/view_kept.h; docs/guide/observer.md "The observer"
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/state_trouble.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/core/views/view_run.h"
#include "farshore/core/views/view_topology.h"

static const char *const state_words[] = {
    [OBSERVER_UNKNOWN] = "UNKNOWN",
    [OBSERVER_NONE] = "NONE",
    [OBSERVER_OLD] = "OLD",
    [OBSERVER_ALIVE] = "ALIVE",
};

const struct name_table names_observer_state = {state_words, ARRAY_COUNT(state_words)};

static const char *const warning_names[] = {
    [WARNING_NO_ROOM] = "no-room",
    [WARNING_WORK_QUEUE] = "work-queue",
    [WARNING_OVER_BUDGET] = "over-budget",
    [WARNING_ERASED_EARLY] = "erased-early",
};

const struct name_table names_observer_warning = {warning_names, OBSERVER_WARNINGS};

/* The bucket as the servers of its region list it; NULL while none does. */
static const struct stream_row *listed_bucket(const struct model *model, uint32_t bucket)
{
    const struct stream_row *row = bucket != ROW_NONE ? &model->streams[bucket] : NULL;
    bool is_there = row != NULL && row->account != NULL && text_equal(row->stream, STATE_BUCKET) &&
                    row->sample_mono_ns != NEVER && row->gone_mono_ns == NEVER;
    return is_there ? row : NULL;
}

/* Each JetStream domain has one, and the one that was written last counts. */
static const struct stream_row *bucket_of(const struct model *model)
{
    const struct stream_row *best = listed_bucket(model, model->observer.bucket);
    uint32_t count = model_is_across_domains(model) ? model->stream_count : 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct stream_row *row = listed_bucket(model, i);
        best = row != NULL && (best == NULL || row->last_ts_ns > best->last_ts_ns) ? row : best;
    }
    return best;
}

/* Why the last read got no response at all; NULL if it did. */
static const char *silence_of(const struct observer_row *row)
{
    const char *trouble = row->host == NULL ? row->trouble : NULL;
    return text_equal(trouble, STATE_TROUBLE_SILENT)        ? STATE_TROUBLE_SILENT
           : text_equal(trouble, STATE_TROUBLE_UNCONNECTED) ? STATE_TROUBLE_UNCONNECTED
                                                            : NULL;
}

const char *view_state_trouble(const struct model *model)
{
    const struct observer_row *row = &model->observer;
    const struct stream_row *bucket = row->host == NULL ? bucket_of(model) : NULL;
    /* A failed read is repeated within 10 s, so it may be older than a new bucket. */
    if (bucket == NULL || wide_minus(model->at_ns, bucket->created_ns) <= OBSERVER_LATE_NS) {
        return NULL;
    }
    return text_equal(row->trouble, STATE_TROUBLE_NO_BUCKET)
               ? "bucket FARSHORE_STATE exists, but has no responders"
               : silence_of(row);
}

static enum observer_state state_of(const struct model *model, const struct stream_row *bucket,
                                    int64_t age_ns)
{
    if (age_ns >= 0 && age_ns <= OBSERVER_OLD_NS) {
        return OBSERVER_ALIVE;
    }
    bool is_listed = bucket != NULL && model_age(model, bucket->sample_mono_ns) <=
                                           MISSES * judge_streams_interval(model, bucket->region);
    if (bucket != NULL && !is_listed) {
        return OBSERVER_UNKNOWN; /* it may write where we do not see it */
    }
    if (age_ns >= 0) {
        return OBSERVER_OLD;
    }
    uint32_t standby = model_region_of_role(model, ROLE_STANDBY);
    bool is_missing = standby != ROW_NONE && judge_has_reported(model, standby);
    bool is_read = model->observer.is_asked && silence_of(&model->observer) == NULL;
    return is_listed || is_missing || is_read ? OBSERVER_NONE : OBSERVER_UNKNOWN;
}

static void put_text(struct observer_view *out)
{
    char age[DURATION_TEXT_BYTES] = "";
    bool is_failing = out->recording == RECORDER_FAILING;
    out->text[0] = '\0';
    if (out->age_ns >= 0) {
        (void)duration_print_age(age, out->age_ns);
    }
    if (out->state == OBSERVER_UNKNOWN || out->state == OBSERVER_NONE) {
        LINE_ADD(out->text, sizeof(out->text), out->state == OBSERVER_NONE ? "none" : "unknown");
        LINE_ADD(out->text, sizeof(out->text),
                 out->age_ns >= 0 ? ", the state bucket was last written " : "", age);
        LINE_ADD(out->text, sizeof(out->text), out->age_ns >= 0 ? " ago" : "");
        LINE_ADD(out->text, sizeof(out->text), out->trouble != NULL ? ": " : "",
                 out->trouble != NULL ? out->trouble : "");
        return;
    }
    LINE_ADD(out->text, sizeof(out->text), out->host != NULL ? "on " : "",
             out->host != NULL ? out->host : "one");
    LINE_ADD(out->text, sizeof(out->text),
             out->state == OBSERVER_OLD ? ", SILENT: last saved " : ", saved ", age);
    LINE_ADD(out->text, sizeof(out->text), " ago", is_failing ? ", its recording is FAILING" : "");
    LINE_ADD(out->text, sizeof(out->text), out->trouble != NULL ? ": " : "",
             out->trouble != NULL ? out->trouble : "");
    LINE_ADD(out->text, sizeof(out->text), out->also != NULL ? "; a standby observer is on " : "",
             out->also != NULL ? out->also : "");
}

void view_observer(const struct model *model, struct observer_view *out)
{
    const struct observer_row *row = &model->observer;
    const struct stream_row *bucket = bucket_of(model);
    int64_t age_ns = row->mono_ns != NEVER ? wide_count(model->mono_ns - row->mono_ns) : -1;
    const char *unreachable = view_state_trouble(model);
    struct run_view run;
    /* Runs write to the bucket too. If the bucket names no observer, the writer was a run. */
    bool is_by_run = row->is_asked && row->host == NULL &&
                     (view_run(model, RUN_HERE, &run) || view_run(model, RUN_ELSEWHERE, &run));
    /* An observer writes several keys, and each of the two live drills one. */
    bool is_by_drill =
        bucket != NULL &&
        (bucket->msgs == 1 || (bucket->msgs == 2 && row->is_asked && row->host == NULL));
    /* The heartbeat is read every 10 s. If it is overdue, another process has written to the bucket. */
    bool is_overdue = row->host != NULL && age_ns > OBSERVER_OLD_NS;
    if (bucket != NULL && bucket->last_seq > 0 && bucket->last_ts_ns > 0 && !is_by_run &&
        !is_by_drill && !is_overdue) {
        int64_t written_ns = wide_count(wide_add(model->at_ns, -bucket->last_ts_ns));
        age_ns = age_ns < 0 || written_ns < age_ns ? written_ns : age_ns;
    }
    *out = (struct observer_view){.state = state_of(model, bucket, age_ns),
                                  .age_ns = age_ns,
                                  .host = row->host,
                                  .version = row->version,
                                  .also = row->also,
                                  .started_ns = row->started_ns,
                                  .recording = row->recording,
                                  .trouble = unreachable != NULL ? unreachable : row->trouble};
    for (size_t i = 0; out->state == OBSERVER_ALIVE && i < OBSERVER_WARNINGS; i++) {
        out->warnings[i] = row->warnings[i];
    }
    out->failing_webhook = out->state == OBSERVER_ALIVE ? row->failing_webhook : NULL;
    bool is_sick = out->state == OBSERVER_OLD ||
                   (out->state == OBSERVER_ALIVE && row->recording == RECORDER_FAILING);
    out->severity = is_sick                          ? SEV_WARN
                    : out->state == OBSERVER_ALIVE   ? SEV_OK
                    : out->state == OBSERVER_UNKNOWN ? SEV_UNKNOWN
                                                     : SEV_INFO;
    put_text(out);
}
