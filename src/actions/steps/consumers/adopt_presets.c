/*
 * adopt_presets.c - create a stream together with its consumers, each at its ack floor.
 *
 * Why:   an application that declared a consumer first would start it at the first message.
 * How:   the stream is restored from a snapshot that has those consumers and no messages. If the
 *        servers refuse that, it is created without them, and ADOPT adds them later.
 *        The snapshot is a tar archive, which keeps creation times. If a consumer is in memory, it
 *        has the format of 2.15 instead, because only that keeps such a consumer's position.
 *        A queue with a copy gets its jobs in that format too, and is never created without them.
 * Facts: a server drops a restore after 5 s without a chunk, as when a run is killed or frozen, but
 *        the name stays taken. With one replica, no stream remains. With more, the other replicas
 *        elect a leader and copy the messages, without the consumers and without that server.
 *        In the format of 2.15, a stream with one replica may remain, which never starts to copy.
 *        The restoring server of a replicated stream does not take the creation time that the meta
 *        group has assigned (core/health/sourcing/split_identity.h). So the stream begins with one replica
 *        where it can, and otherwise the snapshot gets the time that the other replicas report.
 *        Only a tar archive can carry that time.
 * See:   step_adopt.c; actions/streams/empty_snapshot.h
 */
#include "step_adopt.h"

#include <stdio.h>
#include <string.h>

#include "actions/steps/mirrors/repair_impl.h"
#include "actions/steps/names/step_bridge.h"
#include "actions/steps/promotion/step_snapshot.h"
#include "actions/streams/empty_snapshot.h"
#include "actions/streams/stream_reader.h"
#include "copied_jobs.h"
#include "farshore/actions/run.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/saved_holes.h"
#include "farshore/core/plan/preset.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"

#define RESTORES_MOST 2
#define SILENT_NS (3 * NS_PER_S) /* a replica responds to its leader every second */
#define GATHER_NS (100 * NS_PER_MS)
#define TIME_BYTES 64

struct snapshot {
    struct strbuf bytes;
    bool is_archive;                /* it has the format of 2.15 */
    const struct copied_jobs *jobs; /* NULL unless the stream is restored from a queue's copy */
};

/* ---- the snapshot ---- */

/* True if the stream is later promoted through a snapshot. That has only the consumers of its
 * leader's server. */
static bool is_saved_later(const struct step_ctx *ctx)
{
    for (size_t i = 0; ctx->options != NULL && i < ctx->options->step_count; i++) {
        const struct plan_step *other = &ctx->options->steps[i];
        if (other->kind == DO_SNAPSHOT && text_equal(other->stream, ctx->step->stream) &&
            text_equal(other->account, ctx->step->account)) {
            return true;
        }
    }
    return false;
}

bool step_restores_presets(const struct step_ctx *ctx)
{
    return step_has_planned(ctx, COPY_RESTORES) ||
           (step_has_planned(ctx, PLAN_PRESETS) && !is_saved_later(ctx));
}

uint64_t adopt_count_presets(const struct step_ctx *ctx)
{
    uint64_t count = 0;
    for (struct json_list rows = json_list(step_planned(ctx, PLAN_PRESETS), "");
         json_list_object(&rows);) {
        count++;
    }
    return count;
}

/* True if the stream that is being created has other replicas, whose creation time it must get. */
static bool has_followers(const struct step_ctx *ctx)
{
    return stream_config_of(step_body(ctx)).num_replicas > 1 && step_restores_presets(ctx);
}

static bool needs_archive(const struct step_ctx *ctx)
{
    for (struct json_list rows = json_list(step_planned(ctx, PLAN_PRESETS), "");
         json_list_object(&rows);) {
        if (json_is_true(rows.item, PRESET_NEEDS_ARCHIVE)) {
            return true;
        }
    }
    return false;
}

static bool serves_during_copy(const struct step_ctx *ctx)
{
    return json_is_true(step_planned(ctx, PLAN_SERVES), "");
}

/* List the edits of a preset consumer's config. ADOPT undoes them, for which it needs the mark. */
static size_t list_presetting(const struct adoption *adoption, bool is_archived,
                              char expires[NUMBER_TEXT_BYTES], struct edit out[CLOSING_EDITS + 2])
{
    struct step_ctx *ctx = adoption->ctx;
    size_t count = adopt_list_closing(adoption, "\"" PRESET_MARK "\"", expires, out);
    bool is_in_memory = json_is_true(adoption->config, "mem_storage") ||
                        stream_config_of(step_body(ctx)).is_in_memory;
    bool is_at_floor = is_archived || !is_in_memory;
    bool is_open = (serves_during_copy(ctx) && is_at_floor) || bridge_pauses(ctx, adoption->name);
    count = is_open ? 1 : count;
    uint64_t replicas = json_u64(adoption->config, "num_replicas");
    /* The copy may begin with one replica. With 0, each of its servers has the consumer. */
    if (replicas > 1 || (replicas == 1 && is_saved_later(ctx))) {
        out[count++] = (struct edit){"num_replicas", "0"};
    }
    if (json_has(adoption->config, "durable_name") &&
        json_u64(adoption->config, "inactive_threshold") > 0) { /* it may have no clients yet */
        out[count++] = (struct edit){"inactive_threshold", NULL};
    }
    return is_open && count == 1 ? 0 : count;
}

/* List the consumer's jobs up to its floor. The finished ones were erased from the interim stream. */
static enum fs_status read_given_up(const struct adoption *adoption, struct snapshot_position *out)
{
    struct step_ctx *ctx = adoption->ctx;
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct stream_message job;
    const struct stream_range range = {.region = ctx->step->region,
                                       .stream = adoption->interim,
                                       .first = adoption->given_up_from,
                                       .last = adoption->floor,
                                       .is_bare = true,
                                       .filters_of = adoption->config};
    if (range.first == 0 || range.first > range.last) {
        return ST_OK;
    }
    enum fs_status status = stream_reader_open(&reader, ctx->api, &range, adoption->err);
    while (status == ST_OK && (status = stream_reader_next(reader, &job, adoption->err)) == ST_OK) {
        seq_set_add(&out->given_up, (struct seq_range){job.seq, job.seq, job.seq});
    }
    if (out->given_up.has_failed) {
        return err_no_memory(adoption->err);
    }
    return status == ST_END ? ST_OK : status;
}

/* Add a recorded consumer to the snapshot. */
static enum fs_status add_preset(struct step_ctx *ctx, struct json_span row,
                                 struct snapshot *snapshot, struct err *err)
{
    char name[STREAM_NAME_BYTES] = "", expires[NUMBER_TEXT_BYTES];
    struct edit edits[CLOSING_EDITS + 4];
    int64_t created_ns = 0;
    struct adoption adoption = {.ctx = ctx,
                                .name = name,
                                .config = json_get(row, "config"),
                                .start = json_get(row, PLAN_START),
                                .floor = json_u64(row, "ack_seq"),
                                .given_up_from = json_u64(row, HOLES_GIVEN_UP_FROM),
                                .may_reuse = stream_config_of(step_body(ctx)).allow_msg_ttl,
                                .err = err};
    (void)json_get_text(row, "name", name, sizeof(name));
    text_copy(adoption.interim, sizeof(adoption.interim), ctx->step->expect);
    TEXT_BUF(created);
    TEXT_BUF(config);
    size_t count = list_presetting(&adoption, snapshot->is_archive, expires, edits);
    if (bridge_pauses(ctx, name)) {
        edits[count++] = (struct edit){"pause_until", "\"" BRIDGE_PAUSED_UNTIL "\""};
    }
    /* The next failover may derive its start from this time. */
    char time[DURATION_TEXT_BYTES];
    (void)json_get_i64(row, "created_ns", &created_ns);
    (void)time_print_iso(time, created_ns > 0 ? created_ns : NS_PER_S);
    strbuf_put_json(&created, time);
    edits[count++] = (struct edit){"Created", created.text};
    /* The interim stream's consumer of that name may be a reader, so it is ignored until ADOPT. */
    enum fs_status status = adopt_find_floor(&adoption, true);
    struct snapshot_position position = {.floor = adoption.floor};
    if (status == ST_OK && snapshot->jobs != NULL) {
        copied_jobs_find_given_up(snapshot->jobs, row, &position);
        status = position.given_up.has_failed ? err_no_memory(err) : ST_OK;
    } else if (status == ST_OK) {
        status = read_given_up(&adoption, &position);
    }
    if (status == ST_OK) {
        status =
            edit_object(adoption.config.text, adoption.config.length, edits, count, &config, err);
    }
    if (status == ST_OK) {
        (snapshot->is_archive ? empty_archive_add_consumer : empty_snapshot_add_consumer)(
            &snapshot->bytes, name, json_span_buf(&config), &position);
    }
    seq_set_end(&position.given_up);
    return status;
}

/* ---- the creation time ---- */

/* From one server's JSZ reply. An older replica is left from another stream of that name. */
static bool read_created(struct json_span reply, const char *stream, char out[TIME_BYTES])
{
    int64_t now_ns = 0, created_ns = 0;
    (void)json_get_time(reply, "server.time", &now_ns);
    for (struct json_list accounts = json_list(reply, "data.account_details");
         json_list_object(&accounts);) {
        for (struct json_list rows = json_list(accounts.item, "stream_detail");
             json_list_object(&rows);) {
            struct json_span created = json_get(rows.item, "created");
            if (json_is_text(rows.item, "name", stream) && created.length < TIME_BYTES &&
                json_get_time(created, "", &created_ns) &&
                created_ns > now_ns - 2 * WAIT_RESTORE_ASSIGNED.limit_ns) {
                (void)snprintf(out, TIME_BYTES, "%.*s", (int)created.length, created.text);
                return true;
            }
        }
    }
    return false;
}

/* The time of a restore that waits for its snapshot, as JSON. NULL if no other replica reports it. */
static const char *query_created(struct step_ctx *ctx, char out[TIME_BYTES])
{
    API_REPLY(reply);
    bool is_found = false;
    const char *body =
        JSON_BODY(JSON_TEXT("account", plan_step_key(ctx->step)), JSON_BOOL("streams", true));
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .is_shared = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = body,
                                        .wait_ns = GATHER_NS};
    struct wait wait = wait_begin(WAIT_RESTORE_ASSIGNED);
    while (api_read(ctx->api, &request, &reply, NULL) == ST_OK && !reply.is_unsent) {
        struct json_lines lines = json_lines(json_span_buf(&reply.body));
        while (reply.outcome == OUTCOME_OK && !is_found && json_lines_next(&lines)) {
            is_found = read_created(lines.item, ctx->step->stream, out);
        }
        if (is_found || !wait_pause(&wait)) {
            break;
        }
    }
    return is_found ? out : NULL;
}

/* Complete the snapshot of these consumers, and send it. */
static enum fs_status send_snapshot(struct step_ctx *ctx, const char *subject,
                                    const struct snapshot *consumers, struct api_reply *reply,
                                    struct err *err)
{
    char created[TIME_BYTES];
    TEXT_BUF(tar);
    if (!consumers->is_archive) {
        strbuf_put_bytes(&tar, consumers->bytes.text, consumers->bytes.length);
        empty_snapshot_finish(&tar, ctx->step->stream,
                              has_followers(ctx) ? query_created(ctx, created) : NULL);
    }
    TRY(strbuf_check(&tar, err));
    return empty_snapshot_send(ctx->api, &ctx->right, ctx->step->region, subject,
                               consumers->is_archive ? &consumers->bytes : &tar, reply, err);
}

/* ---- the restore ---- */

/* True if a running server takes no part in the stream, as the one that dropped its restore. */
static bool has_lost_replica(const struct stream_info *info)
{
    for (struct stream_peers peer = stream_peers_of(info->cluster.replicas);
         stream_peers_next(&peer);) {
        bool is_silent = peer.active_ns == 0 || peer.active_ns > (uint64_t)SILENT_NS;
        if (is_silent && !peer.is_current && !peer.is_offline) {
            return true;
        }
    }
    return false;
}

/* True if the server has read a whole archive, but the end of its restore never came. */
static bool is_unstarted(const struct step_ctx *ctx, const struct stream_info *info)
{
    return needs_archive(ctx) && info->config.num_replicas == 1 && info->state.messages == 0 &&
           !json_has(info->raw, "mirror");
}

bool step_is_left_by_restore(struct step_ctx *ctx, const struct stream_info *info)
{
    char name[STREAM_NAME_BYTES];
    API_REPLY(reply);
    if (!stream_config_mirrors(&info->config, ctx->step->expect)) {
        return false;
    }
    if (json_member(info->config.metadata, COPY_RESTORING_KEY).length > 0) {
        return true;
    }
    if (!has_lost_replica(info)) {
        return is_unstarted(ctx, info);
    }
    bool is_left = false;
    struct json_list rows = json_list(step_planned(ctx, PLAN_PRESETS), "");
    while (!is_left && json_list_object(&rows) &&
           json_get_text(rows.item, "name", name, sizeof(name))) {
        is_left = step_query_consumer(ctx, ctx->step->stream, name, &reply) == STEP_CHECK_NO &&
                  reply.code == JS_ERR_NO_CONSUMER;
    }
    return is_left;
}

/* A restore that did not finish leaves the name taken. Delete that leftover, once a stream that
 * another client may be creating would have appeared. */
static enum fs_status free_name(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct stream_info info;
    wait_sleep(restore_dropped_ns(0));
    enum step_check checked = step_query_info(ctx, ctx->step->stream, reply, &info);
    if (checked == STEP_CHECK_NO_RESPONSE) { /* its other replicas may be electing a leader */
        return err_set(err, ST_TIMEOUT, "%.200s does not respond after a failed restore: %.200s",
                       ctx->step->stream, ctx->text);
    }
    bool is_leftover = checked == STEP_CHECK_YES ? step_is_left_by_restore(ctx, &info)
                                                 : reply->code == JS_ERR_NO_STREAM;
    /* A leftover is at most a mirror of a stream that still exists, and its consumers come from the
     * plan. A run that dies after the delete finds the name free, and restores again. */
    return is_leftover ? adopt_send_to_stream(ctx, JS_STREAM_DELETE, NULL, reply, err) : ST_OK;
}

/* One attempt. *is_taken is set if it, or an earlier one, may have left the name taken. */
static enum fs_status send_restore(struct step_ctx *ctx, const char *body,
                                   const struct snapshot *snapshot, struct api_reply *reply,
                                   bool *is_taken, struct err *err)
{
    char subject[NATS_SUBJECT_BYTES];
    enum fs_status status = adopt_send_to_stream(ctx, JS_STREAM_RESTORE, body, reply, err);
    if (status != ST_OK || reply->outcome != OUTCOME_OK) {
        *is_taken = status == ST_OK && reply->code == JS_ERR_RESTORE_NAME_IN_USE;
        return status;
    }
    ctx->was_sent = true;
    status = json_get_text(json_span_buf(&reply->body), "deliver_subject", subject, sizeof(subject))
                 ? send_snapshot(ctx, subject, snapshot, reply, err)
                 : ST_REFUSED;
    *is_taken = status == ST_REFUSED || (status == ST_OK && reply->outcome != OUTCOME_OK);
    return status;
}

/* Returns ST_END if the servers do not restore the snapshot. */
static enum fs_status restore(struct step_ctx *ctx, const struct snapshot *snapshot,
                              struct api_reply *reply, struct err *err)
{
    bool is_taken = true;
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_RAW("config", ctx->body), JSON_RAW("state", "{}"));
    if (body.has_failed || snapshot->bytes.has_failed) {
        return err_no_memory(err);
    }
    enum fs_status status = ST_OK;
    for (int i = 0; status == ST_OK && is_taken && i < RESTORES_MOST; i++) {
        status = send_restore(ctx, body.text, snapshot, reply, &is_taken, err);
        if (is_taken) {
            err_reset(err);
            status = free_name(ctx, reply, err);
        }
    }
    TRY(status);
    if (is_taken || reply->outcome == OUTCOME_REFUSED) {
        return ST_END;
    }
    if (reply->outcome == OUTCOME_OK && !serves_during_copy(ctx)) {
        restore_await_replicas(ctx); /* only servers from 2.12 on serve from the copy */
    }
    return ST_OK;
}

static void snapshot_end(struct snapshot *snapshot)
{
    strbuf_destroy(&snapshot->bytes);
}

static enum fs_status put_queue(struct step_ctx *ctx, struct snapshot *snapshot, struct err *err)
{
    char last[NUMBER_TEXT_BYTES];
    AUTO(copied_jobs_end) struct copied_jobs jobs = {0};
    step_show_status(ctx, "reading the jobs of %.200s", ctx->step->stream);
    TRY(copied_jobs_read(ctx, &jobs, err));
    empty_archive_begin(&snapshot->bytes, jobs.first_seq, jobs.next_seq, adopt_count_presets(ctx));
    enum fs_status status = ST_OK;
    snapshot->jobs = &jobs;
    for (struct json_list rows = json_list(step_planned(ctx, PLAN_PRESETS), "");
         status == ST_OK && json_list_object(&rows);) {
        status = add_preset(ctx, rows.item, snapshot, err);
    }
    snapshot->jobs = NULL;
    TRY(status);
    TRY(copied_jobs_put(&jobs, &snapshot->bytes, err));
    empty_archive_finish(&snapshot->bytes);
    number_print_u64(last, jobs.last_seq);
    return step_keep(ctx, COPIED_JOBS_LAST, last, err);
}

/* The stream is marked until its restore has ended, so a later run knows whether it has all jobs. */
static enum fs_status restore_queue(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    AUTO(snapshot_end) struct snapshot snapshot = {.is_archive = true};
    strbuf_init(&snapshot.bytes, alloc_heap());
    const char *config = ctx->body;
    TEXT_BUF(marked);
    TRY(edit_with_note(config, strlen(config), NULL, COPY_RESTORING_KEY, "true", &marked, err));
    TRY(put_queue(ctx, &snapshot, err));
    ctx->body = marked.text;
    enum fs_status status = restore(ctx, &snapshot, reply, err);
    ctx->body = config;
    if (status == ST_END && reply->outcome != OUTCOME_REFUSED) {
        return err_set(err, ST_TIMEOUT, "the servers did not restore the jobs of %.255s",
                       ctx->step->stream);
    }
    if (status != ST_OK || reply->outcome != OUTCOME_OK) {
        return status == ST_END ? ST_OK : status;
    }
    return step_change(ctx, JS_SUBJECT(JS_STREAM_UPDATE, ctx->step->stream), config, reply, err);
}

enum fs_status step_send_with_presets(struct step_ctx *ctx, struct api_reply *reply,
                                      struct err *err)
{
    if (step_has_planned(ctx, COPY_RESTORES)) {
        return restore_queue(ctx, reply, err);
    }
    const char *presets = plan_step_value(ctx->step, PLAN_PRESETS);
    struct snapshot snapshot = {.is_archive = needs_archive(ctx) && !has_followers(ctx)};
    enum fs_status status = presets != NULL ? ST_OK : ST_END;
    strbuf_init(&snapshot.bytes, alloc_heap());
    if (snapshot.is_archive) {
        empty_archive_begin(&snapshot.bytes, 0,
                            stream_config_of(step_body(ctx)).mirror.opt_start_seq,
                            adopt_count_presets(ctx));
    }
    for (struct json_list rows = json_list(json_span_text(presets), "");
         status == ST_OK && json_list_object(&rows);) {
        /* In a tar archive it would start at the first message, so its policy must require that. */
        bool is_misplaced = !snapshot.is_archive && json_is_true(rows.item, PRESET_NEEDS_ARCHIVE) &&
                            !json_is_true(rows.item, "is_preset");
        status = is_misplaced ? ST_OK : add_preset(ctx, rows.item, &snapshot, err);
    }
    if (status == ST_OK && snapshot.bytes.length == 0) {
        status = ST_END;
    }
    if (status == ST_OK && snapshot.is_archive) {
        empty_archive_finish(&snapshot.bytes);
    }
    if (status == ST_OK) {
        status = restore(ctx, &snapshot, reply, err);
    } else if (status == ST_REFUSED) { /* a consumer must not keep the stream from being created */
        err_reset(err);
        status = ST_END;
    }
    strbuf_destroy(&snapshot.bytes);
    return status == ST_END ? step_send(ctx, reply, err) : status;
}
