/*
 * step_prune.c - PRUNE: purge the chunks that no object of an object store refers to.
 *
 * Why:   a client purges the chunks of an object that it replaces or deletes. A mirror copies no purge,
 *        so a copy of the mirror would be larger than the origin was, for good.
 * Rules: an upload writes its chunks first, and its metadata last. So chunks are purged only if other
 *        metadata follows them that came from the origin. If the mirror was behind, the newest chunks
 *        also stay: the metadata of their object may be among the messages that reconcile restores.
 * See:   plan_reclaim.c; tests/integration/keep_names/matrix.py
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/streams/stream_reader.h"
#include "farshore/base/text.h"
#include "farshore/core/json_out.h"
#include "farshore/core/rehearsal.h"
#include "farshore/core/stream_ref.h"
#include "step.h"

#define RECENT_NS (5 * NS_PER_MINUTE) /* an upload does not pause for longer */
#define NO_MESSAGE 10037

struct pruner {
    struct step_ctx *ctx;
    char prefix[STEP_SUBJECT_BYTES / 2]; /* "$O.BUCKET." */
    char **used;                         /* the ids of the objects' chunks; sorted */
    size_t used_count, used_capacity;
    uint64_t last_seq; /* of the last metadata that came from the origin; 0 if none */
    int64_t last_ns;
    uint64_t purged;
    struct api_reply *reply;
    struct err *err;
};

static bool note_object(struct pruner *pruner, const struct stream_message *message)
{
    struct json_span object = json_span(message->body, message->length);
    char id[STEP_SUBJECT_BYTES / 4];
    if (json_is_true(object, "deleted") || !json_get_text(object, "nuid", id, sizeof(id))) {
        return true;
    }
    if (pruner->used_count == pruner->used_capacity) {
        size_t capacity = 2 * pruner->used_capacity + 64;
        char **used = (char **)realloc((void *)pruner->used, capacity * sizeof(*used));
        if (used == NULL) {
            return false;
        }
        pruner->used = used;
        pruner->used_capacity = capacity;
    }
    pruner->used[pruner->used_count] = strdup(id);
    return pruner->used[pruner->used_count] != NULL && ++pruner->used_count > 0;
}

static void put_filter(const struct pruner *pruner, const char *key, const char *rest,
                       struct json_out *out)
{
    char subject[STEP_SUBJECT_BYTES];
    (void)snprintf(subject, sizeof(subject), "%s%s", pruner->prefix, rest);
    json_text(out, key, subject);
}

static enum fs_status read_objects(struct pruner *pruner, uint64_t last_seq)
{
    const struct plan_step *step = pruner->ctx->step;
    uint64_t replicated = json_u64(json_span_text(plan_step_value(step, PLAN_SUCCESSOR_SEQ)), "");
    struct stream_reader *reader = NULL;
    struct stream_message message;
    struct strbuf filter;
    strbuf_init(&filter, alloc_heap());
    struct json_out out = json_out_object(&filter);
    put_filter(pruner, "filter_subject", "M.>", &out);
    json_close(&out, '}');
    const struct stream_range range = {.region = step->region,
                                       .stream = step->stream,
                                       .first = 1,
                                       .last = last_seq,
                                       .filters_of = json_span_buf(&filter)};
    enum fs_status status = stream_reader_open(&reader, pruner->ctx->api, &range, pruner->err);
    while (status == ST_OK &&
           (status = stream_reader_next(reader, &message, pruner->err)) == ST_OK) {
        status = note_object(pruner, &message)
                     ? ST_OK
                     : err_set(pruner->err, ST_NO_MEMORY, "out of memory");
        if (message.seq <= replicated) {
            pruner->last_seq = message.seq;
            pruner->last_ns = message.at_ns;
        }
    }
    stream_reader_close(reader);
    strbuf_destroy(&filter);
    if (pruner->used_count > 0) {
        qsort((void *)pruner->used, pruner->used_count, sizeof(*pruner->used), text_compare_items);
    }
    return status == ST_END ? ST_OK : status == ST_IO ? ST_TIMEOUT : status;
}

/* A request about the step's stream whose body names a subject, and perhaps an offset. */
static enum fs_status request(struct pruner *pruner, const char *verb, const char *key,
                              const char *rest, uint64_t offset, struct api_reply *reply)
{
    struct step_ctx *ctx = pruner->ctx;
    char subject[STEP_SUBJECT_BYTES];
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    struct json_out out = json_out_object(&body);
    put_filter(pruner, key, rest, &out);
    if (offset > 0) {
        json_uint(&out, "offset", offset);
    }
    json_close(&out, '}');
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.%s.%s", verb, ctx->step->stream);
    const struct api_request message = {
        .region = ctx->step->region, .subject = subject, .body = body.text};
    enum fs_status status = body.has_failed ? err_set(pruner->err, ST_NO_MEMORY, "out of memory")
                            : strcmp(verb, "PURGE") == 0
                                ? api_change(ctx->api, &ctx->right, &message, reply, pruner->err)
                                : api_read(ctx->api, &message, reply, pruner->err);
    strbuf_destroy(&body);
    if (status == ST_OK && reply->outcome != OUTCOME_OK && reply->code != NO_MESSAGE) {
        status = err_set(pruner->err, reply->is_denied ? ST_REFUSED : ST_TIMEOUT, "%.200s: %.250s",
                         subject, reply->text);
    }
    return status;
}

/* Purge the chunks of subject `rest` ("C.ID") and set *is_purged, if they are unused and old. */
static enum fs_status prune_chunks(struct pruner *pruner, const char *rest, bool *is_purged)
{
    const char *id = rest + strlen("C.");
    int64_t at_ns = 0;
    if (pruner->used_count > 0 &&
        bsearch((const void *)&id, (void *)pruner->used, pruner->used_count, sizeof(*pruner->used),
                text_compare_items) != NULL) {
        return ST_OK;
    }
    enum fs_status status = request(pruner, "MSG.GET", "last_by_subj", rest, 0, pruner->reply);
    struct json_span last = json_get(json_span_buf(&pruner->reply->body), "message");
    bool is_old = json_get_time(last, "time", &at_ns) && json_u64(last, "seq") < pruner->last_seq &&
                  (plan_step_value(pruner->ctx->step, "was_caught_up") != NULL ||
                   at_ns < pruner->last_ns - RECENT_NS);
    if (status != ST_OK || !is_old) {
        return status;
    }
    status = request(pruner, "PURGE", "filter", rest, 0, pruner->reply);
    *is_purged = status == ST_OK;
    pruner->purged += json_u64(json_span_buf(&pruner->reply->body), "purged");
    return status;
}

/* One page of the subjects of chunks. *offset moves past those that stay; *is_last: there is no further page. */
static enum fs_status prune_page(struct pruner *pruner, uint64_t *offset, bool *is_last)
{
    struct api_reply page = {0};
    char subject[STEP_SUBJECT_BYTES / 2];
    size_t length = strlen(pruner->prefix);
    uint64_t first = *offset, count = 0;
    enum fs_status status = request(pruner, "INFO", "subjects_filter", "C.*", *offset, &page);
    struct json_reader in = json_reader(json_get(json_span_buf(&page.body), "state.subjects"));
    for (bool is_open = status == ST_OK && json_next(&in) == JSON_OBJECT;
         is_open && status == ST_OK && json_key(&in); count++) {
        bool is_purged = false;
        bool is_whole =
            in.token_length < sizeof(subject) && json_token_exact(&in, subject) > length + 2;
        (void)json_read_span(&in);
        status = is_whole ? prune_chunks(pruner, subject + length, &is_purged) : ST_OK;
        *offset += is_purged ? 0 : 1;
    }
    *is_last = count == 0 || first + count >= json_u64(json_span_buf(&page.body), "total");
    api_reply_end(&page);
    return status;
}

static enum fs_status execute_prune(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct pruner pruner = {.ctx = ctx, .reply = reply, .err = err};
    uint64_t offset = 0;
    char store[STREAM_NAME_BYTES];
    text_copy(store, sizeof(store), ctx->step->stream);
    (void)json_get_text(json_span_text(plan_step_value(ctx->step, REHEARSAL_OF)), "", store,
                        sizeof(store));
    (void)snprintf(pruner.prefix, sizeof(pruner.prefix), "$O.%.240s.", store + strlen("OBJ_"));
    enum fs_status status = request(&pruner, "MSG.GET", "last_by_subj", "M.>", 0, reply);
    uint64_t last_seq = json_u64(json_span_buf(&reply->body), "message.seq");
    status = status == ST_OK && last_seq > 0 ? read_objects(&pruner, last_seq) : status;
    for (bool is_last = pruner.last_seq == 0; status == ST_OK && !is_last;) {
        status = prune_page(&pruner, &offset, &is_last);
    }
    while (pruner.used_count > 0) {
        free(pruner.used[--pruner.used_count]);
    }
    free((void *)pruner.used);
    reply->outcome = OUTCOME_OK;
    reply->code = 0;
    (void)snprintf(reply->text, sizeof(reply->text),
                   "%" PRIu64 " chunks of replaced or deleted objects were purged", pruner.purged);
    return status;
}

const struct step_ops step_ops_prune = {.execute = execute_prune, .drops = DROP_NAMED};
