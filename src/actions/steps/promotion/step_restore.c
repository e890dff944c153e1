/*
 * step_restore.c - below 2.12, promote a mirror by deleting it and restoring its snapshot.
 *
 * Why:   between DELETE and RESTORE, the snapshot on this disk is the region's only copy.
 * How:   each of the two directly follows an acknowledged no-op write of the meta group. A server
 *        drops a restore after 5 s without a chunk, but in a cluster the name stays taken
 *        permanently: by no stream, or by an empty one that its replicas create seconds later (seen
 *        on 2.9.10 and 2.11.17). 2.15 keeps a stream that has got all chunks but not the end of
 *        its restore, and never starts it. Each such leftover is deleted.
 * Rules: a restore is completed only if the bytes sent match the journal's hash. A leftover is
 *        deleted only if no client can have written to it, because it has a restored stream's
 *        placeholder subject.
 * See:   step_snapshot.c; docs/variants/older-servers.md "Snapshots"
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/bulk.h"
#include "actions/steps/moves/drain_mark.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/edit.h"
#include "step_snapshot.h"

#define IN_FLIGHT_MOST 8              /* unacknowledged chunks */
#define PART_WAIT_NS (4 * NS_PER_S)   /* the server drops the restore after 5 s */
#define DROPPED_NS (10 * NS_PER_S)    /* by then a server has dropped an abandoned restore */
#define STORED_BYTES_PER_S 20000000   /* assumed disk speed, if it had all chunks */
#define BEGIN_WAIT_NS (10 * NS_PER_S) /* the stream's Raft group has to form first */
#define END_WAIT_NS (60 * NS_PER_S)   /* plus the size divided by BYTES_PER_S */
#define BYTES_PER_S 5000000
#define CONFIRMED "restored" /* the step's value once the server has confirmed the end */
#define LEFTOVER "leftover_config"
/* Up to this API level (2.12), a server creates the stream only at the end of its restore. */
#define STAGING_LEVEL 3

/* ---- DELETE ---- */

static enum step_check check_deleted(struct step_ctx *ctx)
{
    API_REPLY(reply);
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &reply);
    if (checked == STEP_CHECK_YES) {
        return step_report(ctx, STEP_CHECK_NO, "the mirror still exists");
    } else if (checked == STEP_CHECK_NO && reply.code == JS_ERR_NO_STREAM) {
        checked = step_report(ctx, STEP_CHECK_YES, "the mirror is deleted");
    }
    return checked;
}

static enum fs_status execute_delete(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct snapshot_note note;
    const char *state = step_value(ctx, "state");
    API_REPLY(info);
    struct json_span config = {0};
    /* The snapshot is about to be the region's only copy, so it is read back from the disk, and the
     * mirror must not have changed since. The config is journaled first: if the run dies after the
     * delete, its resume restores the stream from those two, so it needs this machine's disk. */
    TRY(snapshot_find(ctx, &note, err));
    TRY(snapshot_verify(&note, err));
    TRY(snapshot_compare(ctx, state != NULL ? state : "", err));
    TRY(step_query_config(ctx, &info, &config, err));
    TRY(step_keep_config(ctx, config, err));
    TRY(step_prove(ctx, reply, err));
    return reply->outcome == OUTCOME_OK ? step_send(ctx, reply, err) : ST_OK;
}

/* ---- RESTORE ---- */

/* Render the restore with the config that the mirror had right before it was deleted, or its leftover. */
static enum fs_status fill_restore(struct step_ctx *ctx, struct strbuf *out, struct err *err)
{
    const char *fresh = step_own_value(ctx, LEFTOVER);
    fresh = fresh != NULL ? fresh : step_value(ctx, STEP_CONFIG);
    /* Use the plan's config if the mirror is not deleted yet, or for a reclaimed stream. */
    if (fresh == NULL || step_has_planned(ctx, PLAN_INTERIM)) {
        return step_fill(ctx, out, err);
    }
    TEXT_BUF(body);
    TEXT_BUF(config);
    TEXT_BUF(room);
    TRY(step_fill(ctx, &body, err));
    struct json_span planned = json_get(json_span_buf(&body), "config");
    if (planned.length == 0) {
        return err_set(err, ST_INVALID, "the restore has no config");
    }
    struct json_span own = step_correct(ctx, planned, json_span_text(fresh), &room);
    TRY(strbuf_check(&room, err));
    TRY(plan_renew(own.text, own.length, planned.text, planned.length, &config, err));
    const struct edit edit = {"config", config.text};
    return edit_object(body.text, body.length, &edit, 1, out, err);
}

/* Wait for one chunk's ack. A non-empty ack is an error, as text or JSON. */
static enum fs_status take_answer(struct bulk *bulk, struct err *err)
{
    AUTO_FREE struct nats_event *part = NULL;
    TRY(bulk_take(bulk, PART_WAIT_NS, &part, err));
    if (part->length > 0 || part->status >= 400) {
        char text[200];
        (void)text_clean(text, sizeof(text), part->bytes, part->length);
        return err_set(err, ST_REFUSED, "the server rejected the snapshot: %s (status %d)", text,
                       part->status);
    }
    return ST_OK;
}

static enum fs_status send_parts(struct step_ctx *ctx, struct bulk *bulk,
                                 const struct snapshot_note *note, const char *subject,
                                 struct err *err)
{
    AUTO(snapshot_file_close_at) struct snapshot_file *file = NULL;
    size_t in_flight = 0;
    AUTO_FREE char *room = malloc(SNAPSHOT_READ_BYTES);
    if (room == NULL) {
        return err_no_memory(err);
    }
    TRY(snapshot_file_open(&file, note->path, err));
    for (;;) {
        size_t count = 0;
        size_t most = bulk_most(bulk) < SNAPSHOT_READ_BYTES ? bulk_most(bulk) : SNAPSHOT_READ_BYTES;
        TRY(snapshot_file_get(file, room, most, &count, err));
        if (count == 0) {
            break;
        }
        TRY(bulk_send(bulk, &ctx->right, subject, room, count, err));
        in_flight++;
        if (in_flight == IN_FLIGHT_MOST) {
            TRY(take_answer(bulk, err));
            in_flight--;
        }
    }
    for (; in_flight > 0; in_flight--) {
        TRY(take_answer(bulk, err));
    }
    return snapshot_file_check(file, note->hash, err);
}

/* The subject to send the chunks to. False if the reply names none. */
static bool read_chunk_subject(const struct api_reply *reply, char out[NATS_SUBJECT_BYTES])
{
    return json_get_text(json_span_buf(&reply->body), "deliver_subject", out, NATS_SUBJECT_BYTES) &&
           out[0] != '\0';
}

static bool is_name_taken(const struct api_reply *reply)
{
    return reply->code == JS_ERR_RESTORE_NAME_IN_USE || reply->code == JS_ERR_NAME_IN_USE;
}

/* One restore attempt. *is_again is set if it failed in a way that a retry may fix. */
static enum fs_status attempt(struct step_ctx *ctx, const struct snapshot_note *note,
                              struct api_reply *reply, bool *is_again, struct err *err)
{
    const struct plan_step *step = ctx->step;
    char chunk_subject[NATS_SUBJECT_BYTES];
    AUTO(bulk_close_at) struct bulk *bulk = NULL;
    TEXT_BUF(body);
    *is_again = false;
    TRY(fill_restore(ctx, &body, err));
    const struct api_request begin = {.region = step->region,
                                      .subject = step->subject,
                                      .body = body.text,
                                      .wait_ns = BEGIN_WAIT_NS};
    const struct api_request end = {.region = step->region,
                                    .subject = chunk_subject,
                                    .wait_ns = END_WAIT_NS + note->bytes / BYTES_PER_S * NS_PER_S};
    TRY(bulk_open_writer(ctx->api, step->region, 1, &bulk, err));
    TRY(api_change(ctx->api, &ctx->right, &begin, reply, err));
    if (reply->outcome != OUTCOME_OK) {
        *is_again = is_name_taken(reply);
        return ST_OK;
    }
    ctx->was_sent = true;
    enum fs_status status =
        read_chunk_subject(reply, chunk_subject)
            ? send_parts(ctx, bulk, note, chunk_subject, err)
            : err_set(err, ST_CORRUPT, "the server returned no subject to send the snapshot to");
    *is_again = status == ST_IO || status == ST_TIMEOUT || status == ST_REFUSED;
    TRY(status);
    status = api_change(ctx->api, &ctx->right, &end, reply, err);
    *is_again = status == ST_OK && reply->status == NATS_STATUS_NO_RESPONDERS; /* it was dropped */
    TRY(status);
    return reply->outcome == OUTCOME_OK ? step_keep(ctx, CONFIRMED, "true", err) : ST_OK;
}

/* STREAM.INFO does not show whether a stream was started, so only a confirmed restore counts where
 * the server may have created it early. */
static enum step_check check_restored(struct step_ctx *ctx)
{
    TRY_CHECK(step_check_stream(ctx));
    const struct stream_info info = step_info_of(&ctx->info);
    TRY_CHECK(step_evaluate_info(ctx, info.raw));
    bool may_be_early =
        stream_config_api_level(&info.config) > STAGING_LEVEL && step_is_restored_apart(ctx);
    if (may_be_early && step_own_value(ctx, CONFIRMED) == NULL) {
        return step_report(ctx, STEP_CHECK_NO, "the server has not confirmed the restore");
    }
    return STEP_CHECK_YES;
}

/* True if the name is held only by the leftover of an aborted restore. */
static bool is_leftover(struct step_ctx *ctx)
{
    API_REPLY(reply);
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &reply);
    bool has_no_stream = checked == STEP_CHECK_NO && reply.code == JS_ERR_NO_STREAM;
    bool is_unused =
        checked == STEP_CHECK_YES && step_has_subjects(ctx, json_span_buf(&reply.body));
    return step_is_restored_apart(ctx) && (has_no_stream || is_unused);
}

/* An operator may have raised the leftover's limits, taking it for the restored stream. */
static enum fs_status keep_leftover_config(struct step_ctx *ctx, struct err *err)
{
    API_REPLY(reply);
    TEXT_BUF(config);
    if (step_query_stream(ctx, ctx->step->stream, &reply) == STEP_CHECK_YES) {
        struct json_span found = step_info_of(&reply).config.raw;
        strbuf_put_bytes(&config, found.text, found.length);
    }
    return config.length > 0 && !config.has_failed ? step_keep(ctx, LEFTOVER, config.text, err)
                                                   : ST_OK;
}

/* Delete the leftover to free the name. Anything in it is also in the snapshot. */
static enum fs_status delete_leftover(struct step_ctx *ctx, const struct snapshot_note *note,
                                      struct api_reply *reply, struct err *err)
{
    TRY(snapshot_verify(note, err));
    TRY(keep_leftover_config(ctx, err));
    TRY(step_prove(ctx, reply, err));
    /* A run that dies after the delete leaves the name free, and the resume restores the snapshot.
     */
    return reply->outcome == OUTCOME_OK
               ? step_change(ctx, JS_SUBJECT(JS_STREAM_DELETE, ctx->step->stream), NULL, reply, err)
               : ST_OK;
}

int64_t restore_dropped_ns(int64_t bytes)
{
    return DROPPED_NS + bytes / STORED_BYTES_PER_S * NS_PER_S;
}

static enum fs_status execute_restore(struct step_ctx *ctx, struct api_reply *reply,
                                      struct err *err)
{
    struct snapshot_note note;
    bool is_again = true;
    TRY(snapshot_find(ctx, &note, err));
    int64_t dropped_ns = restore_dropped_ns(note.bytes);
    struct wait wait = wait_begin_for(WAIT_RESTORE, WAIT_RESTORE.limit_ns + dropped_ns);
    int64_t free_ns = clock_mono_ns() + dropped_ns;
    enum fs_status status = ST_OK;
    while (is_again) {
        is_again = false;
        status = step_prove(ctx, reply, err);
        if (status == ST_OK && reply->outcome == OUTCOME_OK) {
            status = attempt(ctx, &note, reply, &is_again, err);
        }
        if (!is_again || wait_is_over(&wait)) {
            break;
        }
        bool is_taken = is_name_taken(reply);
        free_ns = is_taken ? free_ns : clock_mono_ns() + dropped_ns;
        (void)wait_pause(&wait);
        if (check_restored(ctx) == STEP_CHECK_YES) { /* restored by an earlier process */
            reply->outcome = OUTCOME_OK;
            return ST_OK;
        }
        /* A restore that a dead process began may still complete until the server drops it. Only
         * after that can the stream of this name be taken for a leftover. */
        if (is_taken && clock_mono_ns() >= free_ns && is_leftover(ctx)) {
            (void)delete_leftover(ctx, &note, reply, NULL);
        }
    }
    TRY(status);
    if (reply->outcome == OUTCOME_OK) {
        drain_mark_origin(ctx);
        restore_await_replicas(ctx);
    }
    return ST_OK;
}

const struct step_ops step_ops_delete = {
    .check = check_deleted,
    .execute = execute_delete,
    .timeout_ns = 20 * NS_PER_S,
    .drops = DROP_SAVED,
};

const struct step_ops step_ops_restore = {
    .check = check_restored,
    .execute = execute_restore,
    .render = fill_restore,
    .timeout_ns = 60 * NS_PER_S,
    .drops = DROP_SAVED,
};
