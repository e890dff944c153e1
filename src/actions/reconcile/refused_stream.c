/*
 * refused_stream.c - keep on the servers what a stream has refused.
 *
 * How:   the messages are stored as one more folder of a gate export, cut into parts, so that neither their
 *        size nor their headers matter to the stream that holds them. A folder without its end is what an
 *        interrupted run left, and is ignored.
 * See:   refused_stream.h; tests/integration/keep_names/restored.py
 */
#include "refused_stream.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "copy_message.h"
#include "copying_impl.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"

#define SUBJECT_PREFIX "_REFUSED."
#define PART_BYTES ((size_t)256 << 10)
#define SPARE_BYTES (UINT64_C(64) << 10)
#define ANSWER_NS (10 * NS_PER_S)

/* ST_NOT_FOUND if the stream does not exist. */
static enum fs_status query_stream(struct api *api, const char *region, const char *name,
                                   struct api_reply *reply, struct err *err)
{
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, name)};
    TRY(api_read(api, &request, reply, err));
    if (reply->outcome == OUTCOME_OK) {
        return ST_OK;
    }
    return reply->code == JS_ERR_NO_STREAM
               ? ST_NOT_FOUND
               : err_set(err, ST_TIMEOUT, "%.100s: %.300s", name, reply->text);
}

enum fs_status refused_stream_delete(struct api *api, const struct api_right *right,
                                     const char *region, const char *name, struct api_reply *reply,
                                     struct err *err)
{
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_STREAM_DELETE, name)};
    struct api_right own = *right;
    own.drop = (struct drop){.claim = DROP_ACCEPTED};
    return api_change(api, &own, &request, reply, err);
}

/* ---- saving ---- */

struct saver {
    struct copying *copying;
    char name[STREAM_NAME_BYTES];
    struct bulk *writer;
    struct strbuf text, headers;
    size_t part_bytes;
    uint64_t number, messages, last_seq;
};

/* info is the STREAM.INFO of the stream so far. Its record begins again, because the new folder may be older. */
static enum fs_status put_config(const struct saver *saver, struct json_span info, uint64_t bytes,
                                 struct strbuf *out, struct err *err)
{
    const struct copying *copying = saver->copying;
    const struct stream_config present = stream_info_of(info).config;
    const struct stream_config successor = stream_config_of(json_span_buf(&copying->config));
    struct tail_record record = {.after_seq = copying->options.successor_seq, .is_late = true}, old;
    if (tail_record_read_any(present.raw, &old) && old.after_seq < record.after_seq) {
        record.after_seq = old.after_seq;
    }
    const char *subject = JS_SUBJECT(SUBJECT_PREFIX, copying_origin(copying), "*");
    TEXT_BUF(config);
    JSON_PUT(&config, JSON_TEXT("name", saver->name),
             JSON_TEXT("description", "farshore: refused messages, which reconcile can deliver"),
             JSON_LIST("subjects", JSON_TEXT(NULL, subject)), JSON_TEXT("storage", "file"),
             JSON_TEXT("discard", "new"),
             JSON_UINT("max_bytes", present.max_bytes + bytes + bytes / 8 + SPARE_BYTES),
             JSON_UINT("num_replicas", successor.num_replicas));
    TRY(strbuf_check(&config, err));
    return tail_record_store(&record, json_span_buf(&config), out, err);
}

/* Create the stream, or make room in it. */
static enum fs_status prepare(const struct saver *saver, const struct api_right *right,
                              uint64_t bytes, bool *is_new, struct err *err)
{
    const struct copying_options *options = &saver->copying->options;
    API_REPLY(reply);
    TEXT_BUF(body);
    enum fs_status status =
        query_stream(options->api, options->successor_region, saver->name, &reply, err);
    *is_new = status == ST_NOT_FOUND;
    if (status == ST_OK || *is_new) {
        status = put_config(saver, json_span_buf(&reply.body), bytes, &body, err);
    }
    const char *subject = JS_SUBJECT(*is_new ? JS_STREAM_CREATE : JS_STREAM_UPDATE, saver->name);
    const struct api_request request = {
        .region = options->successor_region, .subject = subject, .body = body.text};
    TRY(status);
    TRY(api_change(options->api, right, &request, &reply, err));
    if (reply.outcome != OUTCOME_OK) {
        return err_set(err, ST_REFUSED, "%.300s", reply.text);
    }
    return ST_OK;
}

static enum fs_status await_subject(const struct saver *saver, struct err *err)
{
    const struct copying_options *options = &saver->copying->options;
    const char *subject = JS_SUBJECT(SUBJECT_PREFIX, copying_origin(saver->copying), "head");
    API_REPLY(reply);
    return api_await_subject(options->api, options->successor_region, subject, &reply, err);
}

static enum fs_status publish(struct saver *saver, const char *kind, const char *bytes,
                              size_t length, struct err *err)
{
    const char *subject = JS_SUBJECT(SUBJECT_PREFIX, copying_origin(saver->copying), kind);
    AUTO_FREE struct nats_event *ack = NULL;
    struct api_reply reply = {0};
    const struct nats_outgoing message = {.subject = subject, .body = bytes, .body_bytes = length};
    TRY(bulk_publish(saver->writer, &message, saver->number++, err));
    TRY(bulk_take(saver->writer, ANSWER_NS, &ack, err));
    struct json_span body = json_span(ack->bytes, ack->length);
    bool is_our_reply = ack->status == 0 && ack->number + 1 == saver->number;
    bool is_stored = json_u64(body, "seq") > 0 && json_is_text(body, "stream", saver->name);
    if (!is_our_reply || !is_stored) {
        api_parse_reply(&reply, ack->bytes, ack->length);
        return err_set(err, ST_REFUSED, "a message was not stored: %.300s",
                       ack->status == NATS_STATUS_NO_RESPONDERS ? "no responders" : reply.text);
    }
    return ST_OK;
}

/* Send the text so far, and empty it. */
static enum fs_status flush(struct saver *saver, const char *kind, struct err *err)
{
    struct strbuf *text = &saver->text;
    enum fs_status status =
        text->has_failed || saver->headers.has_failed ? err_no_memory(err) : ST_OK;
    for (size_t at = 0; status == ST_OK && at < text->length; at += saver->part_bytes) {
        size_t left = text->length - at;
        status = publish(saver, kind, text->text + at,
                         left < saver->part_bytes ? left : saver->part_bytes, err);
    }
    strbuf_reset(text);
    return status;
}

/* A tail mirror's message as its origin had it. */
static struct stream_message restore(struct saver *saver, const struct stream_message *message)
{
    const struct tail_filter *filter = &saver->copying->filter;
    const char *name = NULL, *value = NULL;
    struct stream_message own = *message;
    own.seq = tail_origin_seq(message);
    if (filter->keeps_newest && own.at_ns >= filter->created_ns) { /* as tail_filter_take() */
        own.at_ns = filter->last_old_ns > 0 ? filter->last_old_ns : 1;
    }
    strbuf_reset(&saver->headers);
    for (size_t at = 0; stream_message_next(message, &at, &name, &value);) {
        if (strcmp(name, "Nats-Stream-Source") != 0) {
            copy_put_header(&saver->headers, name, value);
        }
    }
    own.headers = saver->headers.text;
    own.header_bytes = saver->headers.length;
    return own;
}

/* A conflict stays one, even when the write that caused it has expired or was consumed. */
static void mark_conflict(struct saver *saver, struct stream_message *message)
{
    if (message->headers != saver->headers.text) {
        strbuf_reset(&saver->headers);
        strbuf_put_bytes(&saver->headers, message->headers, message->header_bytes);
    }
    copy_put_header(&saver->headers, COPY_CONFLICT_MARK, "true");
    message->headers = saver->headers.text;
    message->header_bytes = saver->headers.length;
}

static struct json_out begin_line(struct saver *saver)
{
    struct json_out out = json_out_object(&saver->text);
    json_text(&out, "account_key", "");
    json_text(&out, "stream", copying_origin(saver->copying));
    return out;
}

static enum fs_status save_message(void *context, const struct stream_message *message,
                                   enum copy_fate fate, struct err *err)
{
    struct saver *saver = context;
    if (fate != COPY_MISSING && fate != COPY_CONFLICT) {
        return ST_OK;
    }
    struct stream_message own =
        saver->copying->options.is_tail_mirror ? restore(saver, message) : *message;
    if (own.seq <= saver->last_seq) {
        return err_set(err, ST_REFUSED, "the origin's sequence of message %" PRIu64 " is unknown",
                       message->seq);
    }
    if (own.seq <= saver->copying->earlier_refused_seq) { /* one would replace the other */
        return err_set(err, ST_REFUSED,
                       "%.255s has messages of an earlier failover with the same sequences",
                       saver->name);
    }
    if (fate == COPY_CONFLICT) {
        mark_conflict(saver, &own);
    }
    saver->last_seq = own.seq;
    saver->messages++;
    (void)begin_line(saver);
    size_t joint = saver->text.length;
    stream_message_put_line(&own, &saver->text);
    if (!saver->text.has_failed) {
        saver->text.text[joint] = ','; /* the message's object continues this one */
    }
    return saver->text.length >= saver->part_bytes ? flush(saver, "part", err) : ST_OK;
}

static enum fs_status save_folder(struct saver *saver, struct err *err)
{
    struct json_out head = begin_line(saver);
    JSON_ADD(&head, JSON_INT("folder", 1), JSON_TEXT("origin_created", "1970-01-01T00:00:01Z"),
             JSON_INT("after_seq", 0), JSON_INT("last_seq", 0), JSON_INT("replicas", 0));
    json_close(&head, '}');
    strbuf_put_char(&saver->text, '\n');
    TRY(flush(saver, "head", err));
    TRY(copying_walk(saver->copying, save_message, saver, err));
    TRY(flush(saver, "part", err));
    JSON_PUT(&saver->text, JSON_INT("end", 1), JSON_UINT("messages", saver->messages),
             JSON_UINT("last_seq", saver->last_seq));
    strbuf_put_char(&saver->text, '\n');
    return flush(saver, "end", err);
}

static enum fs_status write_folder(uint64_t bytes, const struct copying_options *options,
                                   struct saver *saver, struct err *err)
{
    TRY(await_subject(saver, err));
    TRY(bulk_open_writer(options->api, options->successor_region,
                         2 * (bytes / saver->part_bytes) + 8, &saver->writer, err));
    return save_folder(saver, err);
}

enum fs_status refused_stream_save(struct copying *copying, const struct api_right *right,
                                   uint64_t bytes, struct err *err)
{
    const struct copying_options *options = &copying->options;
    struct saver saver = {.copying = copying, .last_seq = options->successor_seq};
    bool is_new = false;
    if (!tail_refused_name(copying_origin(copying), saver.name)) {
        return err_set(err, ST_REFUSED, "the stream's name is too long");
    }
    saver.part_bytes = copying->most_bytes > 0 && copying->most_bytes < PART_BYTES
                           ? copying->most_bytes
                           : PART_BYTES;
    strbuf_init(&saver.text, alloc_heap());
    strbuf_init(&saver.headers, alloc_heap());
    enum fs_status status = prepare(&saver, right, bytes, &is_new, err);
    bool is_created = status == ST_OK && is_new;
    if (status == ST_OK) {
        status = write_folder(bytes, options, &saver, err);
    }
    /* Only a stream that this call has created goes: an older one may be the only copy of earlier
     * messages. The new messages are still in their source, also if the process dies here. */
    if (status != ST_OK && is_created) {
        API_REPLY(reply);
        (void)refused_stream_delete(options->api, right, options->successor_region, saver.name,
                                    &reply, NULL);
    }
    bulk_close(saver.writer);
    strbuf_destroy(&saver.text);
    strbuf_destroy(&saver.headers);
    return status;
}

/* ---- loading ---- */

static enum fs_status load_parts(struct stream_reader *reader, const struct system_scratch *file,
                                 struct json_out *out, struct err *err)
{
    struct stream_message part;
    enum fs_status status = ST_OK;
    for (off_t offset = 0; (status = stream_reader_next(reader, &part, err)) == ST_OK;) {
        const char *dot = strrchr(part.subject, '.');
        offset = text_equal(dot, ".head") ? lseek(file->fd, 0, SEEK_CUR) : offset;
        if (!file_write_all(file->fd, part.body, part.length)) {
            return err_set_errno(err, ST_IO, errno, "cannot write a temporary file");
        }
        if (text_equal(dot, ".end")) {
            uint64_t last_seq = json_u64(json_span(part.body, part.length), "last_seq");
            JSON_ADD(out, JSON_NESTED(NULL, JSON_TEXT("path", file->path),
                                      JSON_INT("offset", offset), JSON_UINT("last_seq", last_seq)));
        }
    }
    return status == ST_END ? ST_OK : status;
}

enum fs_status refused_stream_load(struct api *api, const char *region, const char *name,
                                   const struct system_scratch *file, struct strbuf *folders,
                                   struct err *err)
{
    API_REPLY(reply);
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct json_out out = json_out(folders);
    enum fs_status status = query_stream(api, region, name, &reply, err);
    const struct stream_info info = stream_info_of(json_span_buf(&reply.body));
    const struct stream_range range = {
        .region = region, .stream = name, .first = 1, .last = info.state.last_seq};
    if (status == ST_OK && !info.is_led) {
        status = err_set(err, ST_TIMEOUT, "%s has no leader, so its contents are unknown", name);
    }
    json_open(&out, NULL, '[');
    if (status == ST_OK && range.last > 0) {
        status = stream_reader_open(&reader, api, &range, err);
        if (status == ST_OK) {
            status = load_parts(reader, file, &out, err);
        }
    } else if (status == ST_NOT_FOUND) {
        status = ST_OK;
    }
    json_close(&out, ']');
    TRY(status);
    return strbuf_check(folders, err);
}

enum fs_status refused_stream_walk(struct api *api, const char *region, const char *origin,
                                   enum fs_status (*take)(void *context,
                                                          const struct stream_message *message,
                                                          struct err *err),
                                   void *context, struct err *err)
{
    char name[STREAM_NAME_BYTES];
    API_REPLY(reply);
    struct err why = {0};
    enum fs_status status = tail_refused_name(origin, name)
                                ? query_stream(api, region, name, &reply, &why)
                                : ST_NOT_FOUND;
    bool is_absent =
        status == ST_NOT_FOUND || reply.is_denied; /* such a login keeps none, either */
    if (status != ST_OK) {
        return is_absent ? ST_OK : err_set(err, status, "%s", why.text);
    }
    const struct stream_range range = {.stream = origin, .first = 1, .last = UINT64_MAX};
    AUTO(system_scratch_close) struct system_scratch file = {0};
    struct import_reader *reader = NULL;
    struct stream_message message;
    TEXT_BUF(folders);
    status = system_scratch_open(&file, NULL, err);
    if (status == ST_OK) {
        status = refused_stream_load(api, region, name, &file, &folders, err);
    }
    if (status == ST_OK) {
        status = import_reader_open(&reader, json_span_buf(&folders), &range, err);
    }
    while (status == ST_OK && (status = import_reader_next(reader, &message, err)) == ST_OK) {
        status = take(context, &message, err);
    }
    import_reader_close(reader);
    return status == ST_END ? ST_OK : status;
}
