/*
 * step_repair.c - REPAIR: erase from a mirror and a tail mirror what their origin has removed, and
 * give the mirror its origin's limits.
 *
 * Rules: the step scans again, and refuses if it finds more than was confirmed. Right before each
 *        request, the origin's leader must show that it is intact and lacks those messages.
 * Facts: a delete overwrites the message on disk, and a purge does not. A purge with a `seq` below 2
 *        empties the stream.
 * See:   core/plan/mirrors/plan_repair.c; tests/integration/keep_names/repair.py
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "actions/steps/step.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/plan/plan_repair.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "repair_impl.h"

#define DELETES_MOST 256 /* more messages are purged, where a purge can name them */

struct eraser {
    struct step_ctx *ctx;
    struct copy_scan *scan;
    struct copy_stream stream;
    const struct seq_set *excess;
    bool may_delete, may_purge;
    bool is_exact; /* a purge of a subject removes nothing but excess */
    uint64_t erased;
    struct api_reply *reply;
    struct err *err;
};

/* Write {"seq":SEQ,"KEY":SUBJECT}, without the subject if it is missing. */
static void put_body(struct strbuf *body, uint64_t seq, const char *key, struct json_span subject)
{
    strbuf_init(body, alloc_heap());
    JSON_PUT(body, JSON_UINT("seq", seq), JSON_IF(subject.length > 0, JSON_SPAN(key, subject)));
}

/* Get the stream's first message on the subject from that sequence on. ST_END: there is none. */
static enum fs_status query_next(struct eraser *eraser, struct copy_stream stream, uint64_t from,
                                 struct json_span subject, struct api_reply *reply)
{
    AUTO(strbuf_destroy) struct strbuf body = {0};
    put_body(&body, from, "next_by_subj", subject);
    TRY(strbuf_check(&body, eraser->err));
    return copy_query(&eraser->scan->pair, JS_MSG_GET, stream, body.text, reply, eraser->err);
}

/* ST_OK if the origin has no message on the subject from first to last; ST_AGAIN if it has one. */
static enum fs_status prove_absent(struct eraser *eraser, struct json_span subject, uint64_t first,
                                   uint64_t last)
{
    API_REPLY(reply);
    enum fs_status status = query_next(eraser, eraser->scan->pair.origin, first, subject, &reply);
    uint64_t found = json_u64(json_span_buf(&reply.body), "message.seq");
    if (status == ST_OK && found <= last) {
        return err_set(eraser->err, ST_AGAIN, "the origin has the message %" PRIu64 " after all",
                       found);
    }
    /* An origin that has lost everything gives the same reply. */
    if (status == ST_OK || status == ST_END) {
        return copy_prove_intact(eraser->scan, eraser->err);
    }
    return status;
}

static enum fs_status send_change(struct step_ctx *ctx, const char *prefix,
                                  struct copy_stream stream, const struct strbuf *body,
                                  struct api_reply *reply, struct err *err)
{
    const char *subject = JS_SUBJECT(prefix, stream.name);
    const struct api_request request = {
        .region = stream.region, .subject = subject, .body = body->text};
    if (step_is_stopping(ctx)) {
        return err_set(err, ST_REFUSED, "the repair was interrupted");
    }
    enum fs_status status = body->has_failed
                                ? err_no_memory(err)
                                : api_change(ctx->api, &ctx->right, &request, reply, err);
    ctx->was_sent = ctx->was_sent || (status == ST_OK && reply->outcome != OUTCOME_REFUSED);
    TRY(status);
    return reply->outcome != OUTCOME_OK
               ? err_set(err, ST_REFUSED, "%.200s: %.250s", subject, reply->text)
               : ST_OK;
}

/* Purge the copy's messages up to `last`: those of the subject, or all if it is missing. */
static enum fs_status purge(struct eraser *eraser, struct json_span subject, uint64_t last)
{
    AUTO(strbuf_destroy) struct strbuf body = {0};
    put_body(&body, last + 1, "filter", subject);
    TRY(send_change(eraser->ctx, JS_STREAM_PURGE, eraser->stream, &body, eraser->reply,
                    eraser->err));
    eraser->erased += json_u64(json_span_buf(&eraser->reply->body), "purged");
    return ST_OK;
}

static enum fs_status delete_one(struct eraser *eraser, uint64_t seq, uint64_t origin_seq)
{
    AUTO(strbuf_destroy) struct strbuf body = {0};
    if (!eraser->may_delete) {
        return err_set(eraser->err, ST_REFUSED,
                       "%.255s denies deletes, and no purge names only its message %" PRIu64
                       ". Delete the mirror, and run `farshore setup --mirrors`",
                       eraser->stream.name, seq);
    }
    enum fs_status status = prove_absent(eraser, json_span_text("\">\""), origin_seq, origin_seq);
    put_body(&body, seq, NULL, json_span(NULL, 0));
    TRY(status);
    TRY(send_change(eraser->ctx, JS_MSG_DELETE, eraser->stream, &body, eraser->reply, eraser->err));
    eraser->erased++;
    return ST_OK;
}

static enum fs_status erase_one(struct eraser *eraser, uint64_t seq, uint64_t origin_seq)
{
    API_REPLY(found);
    uint64_t before = eraser->erased;
    enum fs_status status = query_next(eraser, eraser->stream, seq, json_span(NULL, 0), &found);
    struct json_span subject = json_get(json_span_buf(&found.body), "message.subject");
    if (status == ST_OK && eraser->may_purge && subject.length > strlen("\"\"")) {
        status = prove_absent(eraser, subject, 1, origin_seq);
        if (status == ST_AGAIN) { /* the origin has older messages of the subject */
            err_reset(eraser->err);
            status = ST_OK;
        } else if (status == ST_OK) {
            status = purge(eraser, subject, seq);
        }
    }
    if (status == ST_OK && eraser->erased == before) {
        status = delete_one(eraser, seq, origin_seq);
    }
    return status == ST_END ? ST_OK : status; /* an earlier purge or a limit has removed it */
}

/* Purge what precedes the origin's first message. *ranges counts the ranges that this covers. */
static enum fs_status purge_head(struct eraser *eraser, size_t *ranges)
{
    const struct seq_set *excess = eraser->excess;
    const struct seq_range *last = NULL;
    for (*ranges = 0; eraser->may_purge && *ranges < excess->count &&
                      excess->ranges[*ranges].origin_first < eraser->scan->origin.first_seq;) {
        last = &excess->ranges[(*ranges)++];
    }
    if (last == NULL) {
        return ST_OK;
    }
    TRY(prove_absent(eraser, json_span_text("\">\""), 1,
                     last->origin_first + (last->last - last->first)));
    return purge(eraser, json_span(NULL, 0), last->last);
}

/* The newest messages go first, so that one purge removes all of a subject. */
static enum fs_status erase_all(struct eraser *eraser)
{
    const struct seq_set *excess = eraser->excess;
    size_t purged = 0;
    TRY(purge_head(eraser, &purged));
    for (size_t i = excess->count; i > purged; i--) {
        const struct seq_range *range = &excess->ranges[i - 1];
        for (uint64_t seq = range->last; seq >= range->first; seq--) {
            if (eraser->is_exact && eraser->erased >= excess->total) {
                return ST_OK;
            }
            TRY(erase_one(eraser, seq, range->origin_first + (seq - range->first)));
        }
    }
    return ST_OK;
}

/* settings: what the plan confirmed. They are applied only while the origin still has them. */
static enum fs_status update_mirror(struct step_ctx *ctx, struct copy_scan *scan,
                                    struct api_reply *reply, struct err *err)
{
    TEXT_BUF(settings);
    TEXT_BUF(config);
    TEXT_BUF(body);
    enum fs_status status = copy_prove_intact(scan, err);
    struct json_span mirror = copy_config_of(&scan->mirror_info);
    (void)copy_find_changes(scan, &settings, NULL);
    TRY(status);
    if (strcmp(settings.text, ctx->step->body) != 0) {
        return err_set(err, ST_REFUSED, "the limits have changed since the plan: plan again");
    }
    TRY(plan_read_config(mirror.text, mirror.length, &config, err));
    if (!copy_apply_settings(json_span_buf(&config), json_span_buf(&settings), &body)) {
        return err_set(err, ST_INVALID, "the mirror's config cannot be edited");
    }
    return send_change(ctx, JS_STREAM_UPDATE, scan->pair.mirror, &body, reply, err);
}

/* The servers copy the tail mirror's messages to its new replicas. */
static enum fs_status add_tail_replicas(struct step_ctx *ctx, const struct copy_scan *scan,
                                        const char *replicas, struct api_reply *reply,
                                        struct err *err)
{
    if (scan->tail[0] == '\0') {
        return err_set(err, ST_REFUSED, "the tail mirror has changed since the plan: plan again");
    }
    API_REPLY(info);
    TEXT_BUF(config);
    TEXT_BUF(body);
    const struct edit edit = {"num_replicas", replicas};
    enum fs_status status =
        copy_query(&scan->pair, JS_STREAM_INFO, copy_tail_of(scan), NULL, &info, err);
    struct json_span tail = copy_config_of(&info);
    TRY(status);
    TRY(plan_read_config(tail.text, tail.length, &config, err));
    TRY(edit_object(config.text, config.length, &edit, 1, &body, err));
    return send_change(ctx, JS_STREAM_UPDATE, copy_tail_of(scan), &body, reply, err);
}

/* ST_OK if the scan allows what the step was confirmed for. most is NULL if it may not erase. */
static enum fs_status check_scan(const struct copy_scan *scan, const char *most, struct err *err)
{
    uint64_t excess = scan->excess.total, tail_excess = scan->tail_excess.total;
    uint64_t found = excess > tail_excess ? excess : tail_excess;
    if (scan->obstacle.status != ST_OK && (most != NULL || !scan->is_trusted)) {
        return err_set(err, ST_REFUSED, "%.100s is not repaired: %.380s", scan->pair.mirror.name,
                       scan->obstacle.text);
    }
    if (most != NULL ? found > json_u64(json_span_text(most), "") : scan->keeps_more) {
        return err_set(err, ST_REFUSED,
                       "%.255s would now lose %" PRIu64 " messages, which is more than was "
                       "confirmed: plan again, with a higher --max-erase if its origin is busy",
                       scan->pair.mirror.name, found);
    }
    return ST_OK;
}

static enum fs_status execute_repair(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    const char *most = plan_step_value(step, PLAN_ERASES_MOST);
    const struct copy_rollback rollback = {
        json_u64(json_span_text(plan_step_value(step, PLAN_ROLLBACK_SEQ)), ""),
        wide_signed(json_u64(json_span_text(plan_step_value(step, PLAN_ROLLBACK_AT)), ""))};
    const struct copy_pair pair = {.api = ctx->api,
                                   .account_key = plan_step_key(step),
                                   .origin = {step_expect_region(step), step->expect},
                                   .mirror = {step->region, step->stream},
                                   .rollback = rollback,
                                   .with_tail = step_has_planned(ctx, PLAN_TAIL)};
    AUTO(copy_scan_end) struct copy_scan scan = {0};
    copy_scan(&pair, &scan);
    const struct stream_config config = step_info_of(&scan.mirror_info).config;
    struct eraser mirror = {ctx, &scan, pair.mirror, &scan.excess, .reply = reply, .err = err};
    struct eraser tail = {ctx,       &scan, copy_tail_of(&scan), &scan.tail_excess, .reply = reply,
                          .err = err};
    mirror.may_delete = !config.deny_delete;
    mirror.may_purge =
        !config.deny_purge && (!mirror.may_delete || scan.excess.total > DELETES_MOST);
    mirror.is_exact = !copy_drops_messages(config.raw);
    tail.may_delete = true;
    tail.may_purge = scan.tail_excess.total > DELETES_MOST;
    tail.is_exact = !copy_drops_messages(copy_config_of(&scan.origin_info));
    TRY(check_scan(&scan, most, err));
    /* The tail mirror goes first, because the mirror's excess says what to erase there: after a
     * crash the next scan still finds it. The limits go last, when they delete only what the
     * origin's own have. */
    if (most != NULL) {
        TRY(erase_all(&tail));
    }
    if (most != NULL) {
        TRY(erase_all(&mirror));
    }
    bool updates = step->body != NULL && scan.settings.length > 0;
    if (updates) {
        TRY(update_mirror(ctx, &scan, reply, err));
    }
    const char *replicas = plan_step_value(step, TAIL_MIRROR_REPLICAS);
    if (replicas != NULL) {
        TRY(add_tail_replicas(ctx, &scan, replicas, reply, err));
    }
    reply->code = 0;
    char of_tail[64] = "";
    if (!step_is_across_domains(ctx)) { /* across domains there are no tail mirrors */
        (void)snprintf(of_tail, sizeof(of_tail), ", and %" PRIu64 " from the tail mirror",
                       tail.erased);
    }
    (void)step_done(reply, "%" PRIu64 " erased from the mirror%s%s%s", mirror.erased, of_tail,
                    replicas != NULL ? ", which now has more replicas" : "",
                    updates ? "; the mirror has its origin's limits" : "");
    return ST_OK;
}

/* A repair holds the lock that a failover needs, so it does not wait for a silent origin. */
const struct step_ops step_ops_repair = {
    .execute = execute_repair, .is_never_retried = true, .drops = DROP_ACCEPTED};
