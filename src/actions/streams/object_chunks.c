/*
 * object_chunks.c - see include/farshore/actions/object_chunks.h.
 */
#include "farshore/actions/object_chunks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/small_json.h"
#include "stream_reader.h"
#include "subject_list.h"

#define ID_BYTES 256
#define TOKEN_BYTES 4096 /* a server's default limit for a whole protocol line */
#define OBJECT_SUBJECT_BYTES (STREAM_NAME_BYTES + TOKEN_BYTES + 32)

/* ---- sets ---- */

static enum fs_status add_id(struct object_ids *ids, const char *id, struct err *err)
{
    if (ids->count == ids->capacity) {
        size_t capacity = 2 * ids->capacity + 64;
        char **rows = (char **)reallocarray((void *)ids->rows, capacity, sizeof(*rows));
        if (rows == NULL) {
            return err_no_memory(err);
        }
        ids->rows = rows;
        ids->capacity = capacity;
    }
    ids->rows[ids->count] = strdup(id);
    if (ids->rows[ids->count] == NULL) {
        return err_no_memory(err);
    }
    ids->count++;
    return ST_OK;
}

static void sort_ids(struct object_ids *ids)
{
    if (ids->count > 0) {
        qsort((void *)ids->rows, ids->count, sizeof(*ids->rows), text_compare_items);
    }
}

bool object_ids_have(const struct object_ids *ids, const char *id)
{
    return ids->count > 0 && bsearch((const void *)&id, (const void *)ids->rows, ids->count,
                                     sizeof(*ids->rows), text_compare_items) != NULL;
}

void object_ids_end(struct object_ids *ids)
{
    while (ids->count > 0) {
        free(ids->rows[--ids->count]);
    }
    free((void *)ids->rows);
    *ids = (struct object_ids){0};
}

/* ---- requests ---- */

/* A request body: {KEY: "$O.BUCKET.KIND.TOKEN", NUMBER_KEY: number}, without a number that is 0. */
struct body {
    const char *key, *kind, *token, *number_key;
    uint64_t number;
};

static void put_body(const struct object_store *store, const struct body *body, struct strbuf *text)
{
    char subject[OBJECT_SUBJECT_BYTES];
    (void)snprintf(subject, sizeof(subject), "$O.%s.%s.%s", store->bucket, body->kind, body->token);
    strbuf_init(text, alloc_heap());
    JSON_PUT(text, JSON_TEXT(body->key, subject),
             JSON_IF(body->number > 0, JSON_UINT(body->number_key, body->number)));
}

/* right is NULL for a read. That the stream has no such message is no error. */
static enum fs_status request(const struct object_store *store, const struct api_right *right,
                              const char *prefix, const struct body *body, struct api_reply *reply,
                              struct err *err)
{
    const char *subject = JS_SUBJECT(prefix, store->stream);
    AUTO(strbuf_destroy) struct strbuf text = {0};
    put_body(store, body, &text);
    const struct api_request message = {
        .region = store->region, .subject = subject, .body = text.text};
    TRY(strbuf_check(&text, err));
    TRY(right != NULL ? api_change(store->api, right, &message, reply, err)
                      : api_read(store->api, &message, reply, err));
    if (reply->outcome != OUTCOME_OK && reply->code != JS_ERR_NO_MESSAGE) {
        TRY(err_set(err, reply->is_denied ? ST_REFUSED : ST_TIMEOUT, "%.200s: %.250s", subject,
                    reply->text));
    }
    return ST_OK;
}

static enum fs_status find_last(const struct object_store *store, const char *kind,
                                const char *token, uint64_t *seq, int64_t *at_ns, struct err *err)
{
    API_REPLY(reply);
    const struct body body = {.key = "last_by_subj", .kind = kind, .token = token};
    enum fs_status status = request(store, NULL, JS_MSG_GET, &body, &reply, err);
    *seq = json_u64(json_span_buf(&reply.body), "message.seq");
    TRY(status);
    if (reply.outcome == OUTCOME_OK &&
        (*seq == 0 || !json_get_time(json_span_buf(&reply.body), "message.time", at_ns))) {
        return err_set(err, ST_REFUSED, "%.255s returned a message without a sequence or a time",
                       store->stream);
    }
    return ST_OK;
}

enum fs_status object_find_chunk(const struct object_store *store, const char *id, uint64_t *seq,
                                 int64_t *at_ns, struct err *err)
{
    return find_last(store, "C", id, seq, at_ns, err);
}

enum fs_status object_find_name(const struct object_store *store, const struct object_name *name,
                                uint64_t *seq, struct err *err)
{
    int64_t at_ns = 0;
    return find_last(store, "M", name->token, seq, &at_ns, err);
}

enum fs_status object_purge_chunks(const struct object_store *store, const struct api_right *right,
                                   const char *id, uint64_t last_seq, uint64_t *purged,
                                   struct err *err)
{
    API_REPLY(reply);
    const struct body body = {"filter", "C", id, "seq", last_seq > 0 ? last_seq + 1 : 0};
    enum fs_status status = request(store, right, JS_STREAM_PURGE, &body, &reply, err);
    *purged += json_u64(json_span_buf(&reply.body), "purged");
    return status;
}

enum fs_status object_purge_name(const struct object_store *store, const struct api_right *right,
                                 const struct object_name *name, uint64_t *purged, struct err *err)
{
    API_REPLY(reply);
    const struct body body = {"filter", "M", name->token, "seq", name->seq + 1};
    enum fs_status status = request(store, right, JS_STREAM_PURGE, &body, &reply, err);
    *purged += json_u64(json_span_buf(&reply.body), "purged");
    if (reply.code == JS_ERR_SEALED ||
        reply.code == JS_ERR_PURGE_FAILED) { /* no client can purge chunks either */
        err_reset(err);
        status = ST_OK;
    }
    return status;
}

/* ---- names ---- */

/* Reconcile may append copies out of order, but their ids end in the origin's sequence. 0 if it is no copy. */
static uint64_t copied_seq(const struct stream_message *message)
{
    const char *id = stream_message_header(message, "Farshore-Copy-Of");
    id = id != NULL ? id : stream_message_header(message, "Nats-Msg-Id");
    const char *number = id != NULL && strncmp(id, "recon:", 6) == 0 ? strrchr(id, ':') + 1 : "";
    uint64_t seq = 0;
    return number_parse_u64(number, strlen(number), &seq) ? seq : 0;
}

static enum fs_status add_name(const struct stream_message *message, const char *token,
                               const char *id, struct object_metadata *out, struct err *err)
{
    uint64_t copied = copied_seq(message);
    bool is_live = copied == 0 && out->live_seq > 0 && message->seq >= out->live_seq;
    if (is_live || id[0] == '\0' || strlen(token) >= TOKEN_BYTES || strpbrk(token, "*>") != NULL) {
        return ST_OK;
    }
    if (out->name_count == out->name_capacity) {
        size_t capacity = 2 * out->name_capacity + 64;
        struct object_name *names = reallocarray(out->names, capacity, sizeof(*names));
        if (names == NULL) {
            return err_no_memory(err);
        }
        out->names = names;
        out->name_capacity = capacity;
    }
    struct object_name *name = &out->names[out->name_count++];
    *name = (struct object_name){
        .token = strdup(token),
        .id = strdup(id),
        .seq = message->seq,
        .copied_seq = copied,
        .is_deleted = json_is_true(json_span(message->body, message->length), "deleted")};
    return name->token != NULL && name->id != NULL ? ST_OK : err_no_memory(err);
}

static int compare_by_id(const void *a, const void *b)
{
    const struct object_name *left = a, *right = b;
    int order = strcmp(left->id, right->id);
    return order != 0 ? order : (left->seq > right->seq) - (left->seq < right->seq);
}

static int compare_old_first(const void *a, const void *b)
{
    const struct object_name *left = a, *right = b;
    return left->is_old != right->is_old ? right->is_old - left->is_old
                                         : (left->seq < right->seq) - (left->seq > right->seq);
}

/* An ID belongs to the name of its last metadata, also if that says that the object is deleted. */
static void find_old_names(struct object_metadata *out)
{
    struct object_name *names = out->names;
    qsort(names, out->name_count, sizeof(*names), compare_by_id);
    out->old_count = 0;
    for (size_t first = 0, end = 0; first < out->name_count; first = end) {
        const struct object_name *last = &names[first];
        for (; end < out->name_count && text_equal(names[end].id, last->id); end++) {
            if (names[end].copied_seq == 0 || names[end].copied_seq >= last->copied_seq) {
                last = &names[end];
            }
        }
        for (size_t i = first; i < end; i++) {
            names[i].is_old = !text_equal(names[i].token, last->token);
            out->old_count += names[i].is_old ? 1 : 0;
        }
    }
    qsort(names, out->name_count, sizeof(*names), compare_old_first);
}

/* ---- lists ---- */

enum fs_status object_list_chunks(const struct object_store *store, struct object_ids *out,
                                  struct err *err)
{
    char filter[OBJECT_SUBJECT_BYTES];
    AUTO(subject_list_end) struct subject_list list = {0};
    (void)snprintf(filter, sizeof(filter), "$O.%s.C.*", store->bucket);
    const struct subject_query query = {store->api, store->region, store->stream, filter};
    TRY(subject_list_read(&query, &list, err));
    for (size_t i = 0; i < list.count; i++) {
        const char *subject = list.rows[i].subject;
        const char *id = subject + strnlen(subject, strlen(filter) - 1);
        if (id[0] != '\0' && strlen(id) < ID_BYTES / 2 && strpbrk(id, "*>") == NULL) {
            TRY(add_id(out, id, err));
        }
    }
    sort_ids(out);
    return ST_OK;
}

static enum fs_status take_metadata(const struct object_store *store,
                                    const struct stream_message *message,
                                    struct object_metadata *out, struct err *err)
{
    struct json_span object = json_span(message->body, message->length);
    char id[ID_BYTES];
    if (message->seq <= out->until_seq) {
        out->last_seq = message->seq;
        out->last_ns = message->at_ns;
    }
    if (!json_get_text(object, "nuid", id, sizeof(id))) {
        return ST_OK;
    }
    size_t prefix_length = strnlen(message->subject, strlen("$O..M.") + strlen(store->bucket));
    TRY(add_name(message, message->subject + prefix_length, id, out, err));
    return json_is_true(object, "deleted") ? ST_OK : add_id(&out->ids, id, err);
}

enum fs_status object_read_metadata(const struct object_store *store, struct object_metadata *out,
                                    struct err *err)
{
    struct stream_reader *reader = NULL;
    struct stream_message message;
    AUTO(strbuf_destroy) struct strbuf filter = {0};
    int64_t at_ns = 0;
    put_body(store, &(struct body){.key = "filter_subject", .kind = "M", .token = ">"}, &filter);
    /* Metadata that is rewritten meanwhile leaves the range, and may still refer to the same chunks. */
    struct stream_range range = {.region = store->region,
                                 .stream = store->stream,
                                 .first = out->read_seq + 1,
                                 .catches_up = true,
                                 .filters_of = json_span_buf(&filter)};
    enum fs_status status = filter.has_failed
                                ? err_no_memory(err)
                                : find_last(store, "M", ">", &range.last, &at_ns, err);
    if (status == ST_OK && range.last >= range.first) {
        status = stream_reader_open(&reader, store->api, &range, err);
        while (status == ST_OK && (status = stream_reader_next(reader, &message, err)) == ST_OK) {
            status = take_metadata(store, &message, out, err);
        }
        out->read_seq = status == ST_END ? range.last : out->read_seq;
        stream_reader_close(reader);
    }
    sort_ids(&out->ids);
    if (status == ST_END && out->name_count > 0) {
        find_old_names(out);
    }
    return status == ST_END ? ST_OK : status == ST_IO ? ST_TIMEOUT : status;
}

void object_metadata_end(struct object_metadata *metadata)
{
    for (size_t i = 0; i < metadata->name_count; i++) {
        free(metadata->names[i].token);
        free(metadata->names[i].id);
    }
    free(metadata->names);
    object_ids_end(&metadata->ids);
    *metadata =
        (struct object_metadata){.until_seq = metadata->until_seq, .live_seq = metadata->live_seq};
}

enum fs_status object_purge_old_names(const struct object_store *store,
                                      const struct api_right *right,
                                      struct object_metadata *metadata, size_t most,
                                      uint64_t *purged, struct err *err)
{
    TRY(object_read_metadata(store, metadata, err));
    for (size_t i = 0; i < metadata->old_count && i < most; i++) {
        /* The purge ends at the sequence that was read, so an object that a client has since stored
         * under this name stays. The renamed object keeps its last name and its chunks. */
        TRY(object_purge_name(store, right, &metadata->names[i], purged, err));
    }
    return ST_OK;
}

/* ---- what a reconcile's copies have replaced ---- */

static int compare_by_token(const void *a, const void *b)
{
    const struct object_name *left = a, *right = b;
    int order = strcmp(left->token, right->token);
    return order != 0 ? order : (left->seq > right->seq) - (left->seq < right->seq);
}

/* The names are in the order of compare_by_token(). */
static bool is_replaced(const struct object_metadata *metadata, size_t at)
{
    const struct object_name *names = metadata->names;
    return at + 1 < metadata->name_count && names[at + 1].copied_seq > 0 &&
           text_equal(names[at + 1].token, names[at].token);
}

/* Copied chunks stay, because a later comparison would take them for missing. */
static enum fs_status purge_replicated(const struct object_store *store,
                                       const struct api_right *right, const char *id,
                                       uint64_t live_seq, uint64_t *count, struct err *err)
{
    uint64_t seq = 0;
    int64_t at_ns = 0;
    TRY(object_find_chunk(store, id, &seq, &at_ns, err));
    if (seq == 0 || seq >= live_seq) {
        return ST_OK;
    }
    *count += right == NULL ? 1 : 0;
    return right != NULL ? object_purge_chunks(store, right, id, seq, count, err) : ST_OK;
}

/* Only IDs that had metadata are purged, so their uploads had ended. */
enum fs_status object_purge_replaced(const struct object_store *store,
                                     const struct api_right *right,
                                     struct object_metadata *metadata, uint64_t *count,
                                     struct err *err)
{
    AUTO(object_ids_end) struct object_ids ended = {0};
    AUTO(object_metadata_end) struct object_metadata left = {0};
    if (metadata->name_count == 0) {
        return ST_OK;
    }
    qsort(metadata->names, metadata->name_count, sizeof(*metadata->names), compare_by_token);
    for (size_t i = 0; i < metadata->name_count; i++) {
        const struct object_name *name = &metadata->names[i];
        if (is_replaced(metadata, i) || (name->is_deleted && name->copied_seq > 0)) {
            TRY(add_id(&ended, name->id, err));
        }
        if (is_replaced(metadata, i)) {
            *count += right == NULL ? 1 : 0;
            if (right != NULL) {
                TRY(object_purge_name(store, right, name, count, err));
            }
        }
    }
    /* Another name, or the copy itself, may still refer to the chunks. */
    if (ended.count > 0) {
        TRY(object_read_metadata(store, &left, err));
    }
    for (size_t i = 0; i < ended.count; i++) {
        if (!object_ids_have(&left.ids, ended.rows[i])) {
            TRY(purge_replicated(store, right, ended.rows[i], metadata->live_seq, count, err));
        }
    }
    return ST_OK;
}
