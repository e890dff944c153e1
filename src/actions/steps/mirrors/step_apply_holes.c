/*
 * step_apply_holes.c - APPLY_HOLES: erase from a mirror what its dead origin had removed.
 *
 * How:   the requests go in batches that share a round trip. Each may be repeated, so a resume starts over.
 * Rules: a mirror that refuses, or a login that may not erase, keeps no stream from failing over.
 * See:   core/plan/names/plan_holes.c; tests/integration/keep_names/removed.py
 */
#include <inttypes.h>
#include <stdlib.h>

#include "actions/client/bulk.h"
#include "actions/steps/step.h"
#include "farshore/actions/lock.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/saved_holes.h"

#define DELETES_TOGETHER 1024
#define GETS_TOGETHER 128 /* their replies have the payloads */
#define PURGES_TOGETHER 128
#define REPLY_NS (10 * NS_PER_S)
#define DELETE_DENIED "message delete not permitted"

struct erasing {
    struct step_ctx *ctx;
    struct bulk *bulk;
    bool is_by_subject;
    uint64_t seqs[DELETES_TOGETHER]; /* by the number of the request */
    size_t count, awaited;
    uint64_t erased;
    struct err *err;
};

static enum fs_status erase(struct erasing *self, uint64_t number, const char *subject)
{
    const struct api_erasure erasure = {.stream = self->ctx->step->stream,
                                        .seq = self->seqs[number],
                                        .is_purge = subject != NULL,
                                        .subject = subject};
    self->awaited++;
    self->ctx->was_sent = true;
    return bulk_erase(self->bulk, &self->ctx->right, &erasure, number, self->err);
}

static enum fs_status take_reply(struct erasing *self, const struct nats_event *event)
{
    char text[NATS_SUBJECT_BYTES] = "no response";
    struct json_span body = json_span(event->bytes, event->length);
    if (json_has(body, "message")) { /* a later message, if this one is gone already */
        bool is_there = json_u64(body, "message.seq") == self->seqs[event->number] &&
                        json_get_text(body, "message.subject", text, sizeof(text));
        return is_there ? erase(self, event->number, text) : ST_OK;
    }
    if (json_is_true(body, "success")) {
        self->erased += json_has(body, "purged") ? json_u64(body, "purged") : 1;
        return ST_OK;
    }
    (void)json_get_text(body, "error.description", text, sizeof(text));
    uint64_t code = json_u64(body, "error.err_code");
    if (code == JS_ERR_NO_MESSAGE || code == JS_ERR_NO_SEQUENCE ||
        (code == JS_ERR_DELETE_FAILED && !text_equal(text, DELETE_DENIED))) {
        return ST_OK;
    }
    return err_set(self->err, code == 0 || code == JS_ERR_NO_META_LEADER ? ST_TIMEOUT : ST_REFUSED,
                   "%.200s: %.200s", self->ctx->step->stream, text);
}

static enum fs_status flush(struct erasing *self)
{
    enum fs_status status = ST_OK;
    for (; status == ST_OK && self->awaited > 0; self->awaited--) {
        AUTO_FREE struct nats_event *event = NULL;
        status = bulk_take(self->bulk, REPLY_NS, &event, self->err);
        if (status == ST_OK) {
            status = take_reply(self, event);
        }
    }
    self->count = 0;
    step_show_status(self->ctx, "%" PRIu64 " removed messages are erased", self->erased);
    return status;
}

static enum fs_status add(struct erasing *self, uint64_t seq)
{
    uint64_t number = self->count++;
    self->seqs[number] = seq;
    self->awaited += self->is_by_subject ? 1 : 0;
    TRY(self->is_by_subject
            ? bulk_get(self->bulk, self->ctx->step->stream, ">", seq, number, self->err)
            : erase(self, number, NULL));
    bool is_full = self->count == (self->is_by_subject ? GETS_TOGETHER : DELETES_TOGETHER);
    return is_full ? flush(self) : ST_OK;
}

static enum fs_status purge_subjects(struct erasing *self, const struct holes_sample *sample)
{
    for (struct hole_subjects each = hole_subjects_of(sample); hole_subjects_next(&each);) {
        if (step_is_stopping(self->ctx)) {
            return err_set(self->err, ST_TIMEOUT, "the erasing was interrupted");
        }
        uint64_t number = self->count++;
        self->seqs[number] = each.last_seq;
        TRY(erase(self, number, each.subject));
        if (self->count == PURGES_TOGETHER) {
            TRY(flush(self));
        }
    }
    return flush(self);
}

static enum fs_status erase_runs(struct erasing *self, const struct holes_sample *sample,
                                 struct step_ctx *ctx)
{
    TRY(bulk_open_writer(ctx->api, ctx->step->region, DELETES_TOGETHER, &self->bulk, self->err));
    TRY(purge_subjects(self, sample));
    struct hole_runs runs = hole_runs_of(sample, step_planned_u64(ctx, HOLES_FROM));
    while (hole_runs_next(&runs)) {
        for (uint64_t seq = runs.first; seq <= runs.last; seq++) {
            if (step_is_stopping(ctx)) {
                return err_set(self->err, ST_TIMEOUT, "the erasing was interrupted");
            }
            TRY(add(self, seq));
        }
    }
    return flush(self);
}

static enum fs_status erase_holes(struct erasing *self, const struct holes_sample *sample)
{
    struct step_ctx *ctx = self->ctx;
    enum fs_status status = erase_runs(self, sample, ctx);
    bulk_close(self->bulk);
    return status;
}

static enum fs_status execute_apply_holes(struct step_ctx *ctx, struct api_reply *reply,
                                          struct err *err)
{
    struct erasing self = {.ctx = ctx, .err = err};
    struct holes_sample sample;
    enum fs_status status = step_require(ctx, step_check_stream(ctx), err);
    const struct stream_info info = step_info_of(&ctx->info);
    self.is_by_subject = info.config.deny_delete && step_has_planned(ctx, HOLES_BY_SUBJECT);
    if (status == ST_OK && !(holes_sample_read(step_planned(ctx, HOLES_SAMPLE), &sample) &&
                             holes_are_of(&sample, info.created_ns))) {
        status = err_set(err, ST_REFUSED, "the sample is of another stream of that name");
    }
    /* The sample names only sequences that the origin had removed. A run that dies here leaves some
     * of them in the mirror, and the resume erases all of them again. */
    if (status == ST_OK) {
        status = erase_holes(&self, &sample);
    }
    if ((status == ST_REFUSED || status == ST_INVALID) &&
        lock_check(ctx->right.lock, NULL) == ST_OK) {
        (void)step_done(reply, "REMOVED MESSAGES COME BACK, after %" PRIu64 " were erased: %.300s",
                        self.erased, err->text);
        err_reset(err);
        return ST_OK;
    }
    if (status == ST_IO || status == ST_FULL) {
        return ST_TIMEOUT; /* the step is tried again */
    }
    TRY(status);
    return step_done(reply, "%" PRIu64 " removed messages were erased", self.erased);
}

const struct step_ops step_ops_apply_holes = {.execute = execute_apply_holes, .drops = DROP_NAMED};
