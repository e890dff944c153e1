/*
 * probe_subject.c - the subject on which a stream's write path is probed.
 *
 * Why:   clients publish to the same subject before and after a fence or a promotion.
 * How:   the subject comes from the first config that has one; parking subjects are skipped. After
 *        that only the leader can change it, because a returning server may have an old config.
 * See:   include/farshore/core/health/view_subjects.h; tests/unit/core/health/test_probe_subject.c
 */
#include "farshore/core/health/view_subjects.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/plan/plan_step.h"
#include "judge.h"
#include "stream_life.h"

/* ---- in the model ---- */

/* A run gives a stream such a subject, and no application publishes to it. */
static bool is_temporary(const char *subjects)
{
    static const char *const prefixes[] = {PLAN_RESTORED, SUBJECT_LENT, TAIL_MIRROR_HELD};
    for (size_t i = 0; i < ARRAY_COUNT(prefixes) && subjects != NULL; i++) {
        if (strncmp(subjects, prefixes[i], strlen(prefixes[i])) == 0) {
            return true;
        }
    }
    return false;
}

void subject_apply(struct model *model, struct stream_row *row, const char *server,
                   const char *subjects)
{
    char subject[SUBJECT_BYTES];
    enum subject_lack lack = subject_of_probe(subjects, subject);
    if (row->traits.is_sealed) { /* it refuses every write on purpose */
        model->subjects_revision += row->subject_lack != SUBJECT_UNSEEN ? 1 : 0;
        row->subject_lack = SUBJECT_UNSEEN;
        model_free_text(model, &row->subject);
        return;
    }
    bool is_leaders = row->is_from_leader && row->sample_server == model_find_server(model, server);
    bool has_own = lack == SUBJECT_KNOWN || lack == SUBJECT_UNFIT;
    if (is_temporary(subjects) || (row->subject != NULL && (!has_own || !is_leaders))) {
        return;
    }
    if (lack == SUBJECT_UNFIT) {
        model_free_text(model, &row->subject);
    }
    if (lack == SUBJECT_KNOWN && !text_equal(row->subject, subject)) {
        model_set_text(model, &row->subject, subject);
        model->subjects_revision++;
    }
    lack = row->subject != NULL ? SUBJECT_KNOWN : lack;
    model->subjects_revision += row->subject_lack != lack ? 1 : 0;
    row->subject_lack = lack;
}

void subject_want(struct model *model, struct stream_row *row)
{
    model->subjects_revision += row->wants_probe ? 0 : 1;
    row->wants_probe = true;
}

void subject_forget(struct model *model, struct stream_row *row)
{
    model->subjects_revision += row->wants_probe ? 1 : 0;
    row->wants_probe = false;
    row->subject_lack = SUBJECT_UNSEEN;
    model_free_text(model, &row->subject);
}

/* ---- the view ---- */

static bool is_listed(const struct subject_view *out, size_t count, const struct subject_view *row)
{
    for (size_t i = 0; row->subject != NULL && i < count; i++) {
        if (text_equal(out[i].subject, row->subject) && text_equal(out[i].account, row->account)) {
            return true;
        }
    }
    return false;
}

static size_t share_of(const struct subject_view *out, size_t count, const char *account)
{
    size_t share = 0;
    for (size_t i = 0; i < count; i++) {
        share += text_equal(out[i].account, account) ? 1 : 0;
    }
    return share;
}

/* The last row of the account that has the most rows. */
struct largest {
    size_t index, share; /* share 0: not computed for the present rows */
};

/* Put a row into a full list, in place of one of an account that has at least two rows more. */
static void share_out(struct subject_view *out, size_t most, const struct subject_view *row,
                      struct largest *largest)
{
    bool is_stale = largest->share == 0;
    for (size_t i = 0; is_stale && i < most; i++) {
        size_t share = share_of(out, most, out[i].account);
        *largest = share >= largest->share ? (struct largest){i, share} : *largest;
    }
    if (largest->share >= share_of(out, most, row->account) + 2) {
        memmove(&out[largest->index], &out[largest->index + 1],
                (most - 1 - largest->index) * sizeof(*out));
        out[most - 1] = *row;
        largest->share = 0;
    }
}

static bool is_mirror(const struct model *model, const struct stream_row *row)
{
    return row->mirror != ROW_NONE && !model->mirrors[row->mirror].is_gone;
}

static bool has_no_writer(const struct model *model, const struct stream_row *row)
{
    return stream_is_deleted(row) || stream_is_orphan(model, row);
}

size_t view_subjects(const struct model *model, const struct subject_filter *filter,
                     struct subject_view *out, size_t most)
{
    struct largest largest = {0};
    size_t count = 0;
    for (int pass = 0; pass < 2; pass++) {
        for (uint32_t i = 0; i < model->stream_count; i++) {
            const struct stream_row *row = &model->streams[i];
            if (!row->wants_probe || is_mirror(model, row) != (pass == 1) ||
                row->subject_lack == SUBJECT_UNSEEN || has_no_writer(model, row)) {
                continue;
            }
            const struct subject_view view = {
                .account = row->account,
                .stream = row->stream,
                .region = row->region != ROW_NONE ? model->regions[row->region].name : NULL,
                .subject = row->subject,
                .lack = row->subject_lack};
            if ((filter != NULL && !filter->is_wanted(filter->context, &view)) ||
                is_listed(out, count < most ? count : most, &view)) {
                continue;
            }
            if (count < most) {
                out[count] = view;
            } else {
                share_out(out, most, &view, &largest);
            }
            count++;
        }
    }
    return count;
}

uint64_t view_subjects_revision(const struct model *model)
{
    uint64_t deleted = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        deleted =
            row->wants_probe && has_no_writer(model, row) ? hash_u64(deleted + 1, i) : deleted;
    }
    /* A new account key may belong to a subject. */
    return model->subjects_revision + model->accounts.count + deleted;
}

size_t mqtt_count_streams(const struct model *model, const char *account)
{
    size_t count = 0;
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->stream != NULL && mqtt_is_stream(row->stream) &&
            (account == NULL || text_equal(row->account, account))) {
            count++;
        }
    }
    return count;
}
