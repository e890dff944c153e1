/*
 * adopt_presets.c - create a stream together with its consumers, each at its ack floor.
 *
 * Why:   an application that declared a consumer first would start it at the first message.
 * How:   the stream is restored from a snapshot that has those consumers and no messages. If the
 *        servers refuse that, it is created without them, and ADOPT adds them later.
 * See:   step_adopt.c; actions/streams/empty_snapshot.h
 */
#include "step_adopt.h"

#include <stdio.h>
#include <string.h>

#include "actions/streams/empty_snapshot.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/stream_ref.h"
#include "step_snapshot.h"

#define NAME_TAKEN 10130

/* List the edits of a preset consumer's config. ADOPT undoes them, for which it needs the mark. */
static size_t list_presetting(const struct adoption *adoption, char expires[NUMBER_TEXT_BYTES],
                              struct edit out[CLOSING_EDITS + 2])
{
    struct step_ctx *ctx = adoption->ctx;
    size_t count = adopt_list_closing(adoption, "\"" PRESET_MARK "\"", expires, out);
    bool is_open = json_is_true(json_span_text(plan_step_value(ctx->step, PLAN_SERVES)), "") &&
                   !json_is_true(adoption->config, "mem_storage") &&
                   !json_is_text(json_span_text(ctx->body), "storage", "memory");
    count = is_open ? 1 : count;
    if (json_u64(adoption->config, "num_replicas") > 1) { /* the copy may begin with one replica */
        out[count++] = (struct edit){"num_replicas", "0"};
    }
    if (json_has(adoption->config, "durable_name") &&
        json_u64(adoption->config, "inactive_threshold") > 0) { /* it may have no clients yet */
        out[count++] = (struct edit){"inactive_threshold", NULL};
    }
    return is_open && count == 1 ? 0 : count;
}

/* Add a recorded consumer to the snapshot. */
static enum fs_status add_preset(struct step_ctx *ctx, struct json_span row,
                                 struct strbuf *snapshot, struct err *err)
{
    char name[STREAM_NAME_BYTES] = "", expires[NUMBER_TEXT_BYTES];
    struct edit edits[CLOSING_EDITS + 3];
    struct strbuf created, config;
    int64_t created_ns = 0;
    struct adoption adoption = {.ctx = ctx,
                                .name = name,
                                .config = json_get(row, "config"),
                                .start = json_get(row, PLAN_START),
                                .floor = json_u64(row, "ack_seq"),
                                .may_reuse =
                                    json_is_true(json_span_text(ctx->body), "allow_msg_ttl"),
                                .err = err};
    (void)json_get_text(row, "name", name, sizeof(name));
    text_copy(adoption.interim, sizeof(adoption.interim), ctx->step->expect);
    strbuf_init(&created, alloc_heap());
    strbuf_init(&config, alloc_heap());
    size_t count = list_presetting(&adoption, expires, edits);
    /* The next failover may derive its start from this time. */
    char time[DURATION_TEXT_BYTES];
    (void)json_get_i64(row, "created_ns", &created_ns);
    (void)time_print_iso(time, created_ns > 0 ? created_ns : NS_PER_S);
    strbuf_put_json(&created, time);
    edits[count++] = (struct edit){"Created", created.text};
    /* The interim stream's consumer of that name may be a reader, so it is ignored until ADOPT. */
    enum fs_status status = adopt_find_floor(&adoption, true);
    if (status == ST_OK) {
        status =
            edit_object(adoption.config.text, adoption.config.length, edits, count, &config, err);
    }
    if (status == ST_OK) {
        empty_snapshot_add_consumer(snapshot, name, json_span_buf(&config), adoption.floor);
    }
    strbuf_destroy(&config);
    strbuf_destroy(&created);
    return status;
}

/* A restore that did not finish leaves the name taken, by no stream. Delete that leftover, once a
 * stream that another client may be creating would have appeared. */
static enum fs_status free_name(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    clock_sleep_ns(restore_dropped_ns(0));
    bool is_leftover = step_query_stream(ctx, ctx->step->stream, reply) == STEP_CHECK_NO &&
                       reply->code == API_NO_STREAM;
    return is_leftover ? adopt_send_to_stream(ctx, "DELETE", NULL, reply, err) : ST_OK;
}

/* Returns ST_END if the servers do not restore the snapshot. */
static enum fs_status restore(struct step_ctx *ctx, const struct strbuf *snapshot,
                              struct api_reply *reply, struct err *err)
{
    char subject[NATS_SUBJECT_BYTES];
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    strbuf_printf(&body, "{\"config\":%s,\"state\":{}}", ctx->body);
    enum fs_status status = body.has_failed || snapshot->has_failed
                                ? err_set(err, ST_NO_MEMORY, "out of memory")
                                : adopt_send_to_stream(ctx, "RESTORE", body.text, reply, err);
    if (status == ST_OK && reply->outcome == OUTCOME_REFUSED && reply->code == NAME_TAKEN) {
        status = free_name(ctx, reply, err);
        status =
            status == ST_OK ? adopt_send_to_stream(ctx, "RESTORE", body.text, reply, err) : status;
    }
    strbuf_destroy(&body);
    if (status != ST_OK || reply->outcome != OUTCOME_OK) {
        return status == ST_OK && reply->outcome == OUTCOME_REFUSED ? ST_END : status;
    }
    ctx->was_sent = true;
    status = json_get_text(json_span_buf(&reply->body), "deliver_subject", subject, sizeof(subject))
                 ? empty_snapshot_send(ctx->api, &ctx->right, ctx->step->region, subject, snapshot,
                                       reply, err)
                 : ST_REFUSED;
    if (status == ST_REFUSED || (status == ST_OK && reply->outcome == OUTCOME_REFUSED)) {
        err_reset(err);
        status = free_name(ctx, reply, err);
        return status == ST_OK ? ST_END : status;
    }
    return status;
}

enum fs_status step_send_with_presets(struct step_ctx *ctx, struct api_reply *reply,
                                      struct err *err)
{
    const char *presets = plan_step_value(ctx->step, PLAN_PRESETS);
    struct strbuf snapshot;
    enum fs_status status = presets != NULL ? ST_OK : ST_END;
    strbuf_init(&snapshot, alloc_heap());
    for (struct json_list rows = json_list(json_span_text(presets), "");
         status == ST_OK && json_list_object(&rows);) {
        status = add_preset(ctx, rows.item, &snapshot, err);
    }
    if (status == ST_OK) {
        empty_snapshot_finish(&snapshot, ctx->step->stream);
        status = restore(ctx, &snapshot, reply, err);
    } else if (status == ST_REFUSED) { /* a consumer must not keep the stream from being created */
        err_reset(err);
        status = ST_END;
    }
    strbuf_destroy(&snapshot);
    return status == ST_END ? step_send(ctx, reply, err) : status;
}
