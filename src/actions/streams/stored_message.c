/*
 * stored_message.c - get one message of a stream from the stream's leader.
 *
 * Facts: a consumer may run on any replica, but only the leader answers STREAM.MSG.GET.
 * See:   stored_message.h
 */
#include "stored_message.h"

#include <inttypes.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/net/nats_secret.h"

#define SUBJECT_BYTES 4096
#define ANSWER_NS (2 * NS_PER_S)

static bool read_message(const struct strbuf *body, struct stored_message *out)
{
    struct json_span message = json_get(json_span_buf(body), "message");
    struct json_span headers = json_get(message, "hdrs"); /* base64 in quotes */
    out->seq = json_u64(message, "seq");
    if (headers.length > 2) {
        out->headers = headers.text + 1;
        out->header_bytes = headers.length - 2;
    }
    return json_get_time(message, "time", &out->at_ns) && out->seq > 0;
}

enum fs_status stored_message_match(struct api *api, const char *region, const char *stream,
                                    uint64_t from, struct json_span filter, struct api_reply *reply,
                                    struct stored_message *out, struct err *err)
{
    char body[SUBJECT_BYTES + 96];
    *out = (struct stored_message){0};
    filter = filter.length > 2 && filter.text[0] == '"' && filter.length < SUBJECT_BYTES
                 ? filter
                 : json_span_text("\">\"");
    (void)JSON_PRINT(body, JSON_UINT("seq", from), JSON_SPAN("next_by_subj", filter));
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_MSG_GET, stream),
                                        .body = body,
                                        .wait_ns = ANSWER_NS};
    TRY(api_read(api, &request, reply, err));
    if (reply->outcome == OUTCOME_REFUSED && reply->code == JS_ERR_NO_MESSAGE) {
        return ST_END;
    }
    return reply->outcome == OUTCOME_OK && read_message(&reply->body, out)
               ? ST_OK
               : err_set(err, ST_TIMEOUT, "cannot read message %" PRIu64 " of %s: %.200s", from,
                         stream, reply->text);
}

enum fs_status stored_message_query(struct api *api, const char *region, const char *stream,
                                    uint64_t from, struct api_reply *reply,
                                    struct stored_message *out, struct err *err)
{
    return stored_message_match(api, region, stream, from, json_span_text(NULL), reply, out, err);
}

bool stored_message_put_bytes(struct json_span value, struct strbuf *out)
{
    return value.length <= 2 ||
           (value.text[0] == '"' && nats_secret_decode(out, value.text + 1, value.length - 2));
}

/* Convert "NATS/1.0\r\nName: value\r\n\r\n" to "Name\0value\0". */
static bool put_headers(const struct strbuf *block, struct strbuf *out)
{
    const char *line = block->length > 0 ? strstr(block->text, "\r\n") : NULL;
    if (block->length > 0 && (line == NULL || strlen(block->text) != block->length)) {
        return false;
    }
    for (const char *end = NULL; line != NULL && (end = strstr(line + 2, "\r\n")) != NULL;
         line = end) {
        const char *name = line + 2, *colon = memchr(name, ':', (size_t)(end - name));
        if (colon == NULL) {
            return end == name;
        }
        const char *value = colon + 1 + strspn(colon + 1, " \t");
        strbuf_put_bytes(out, name, (size_t)(colon - name));
        strbuf_put_bytes(out, "", 1);
        strbuf_put_bytes(out, value, (size_t)(end - value));
        strbuf_put_bytes(out, "", 1);
    }
    return true;
}

bool stored_message_decode(struct json_span reply, struct strbuf *storage,
                           struct stream_message *out)
{
    struct json_span message = json_get(reply, "message");
    char subject[SUBJECT_BYTES];
    *out = (struct stream_message){.seq = json_u64(message, "seq")};
    if (!json_get_text(message, "subject", subject, sizeof(subject)) ||
        !stream_name_is_intact(subject) || !json_get_time(message, "time", &out->at_ns)) {
        return false;
    }
    strbuf_reset(storage);
    strbuf_put_bytes(storage, subject, strlen(subject) + 1);
    size_t headers_at = storage->length;
    TEXT_BUF_IN(block, storage->alloc);
    bool is_whole = stored_message_put_bytes(json_get(message, "hdrs"), &block) &&
                    !block.has_failed && put_headers(&block, storage);
    size_t body_at = storage->length;
    if (!is_whole || !stored_message_put_bytes(json_get(message, "data"), storage) ||
        storage->has_failed) {
        return false;
    }
    out->subject = storage->text;
    out->headers = storage->text + headers_at;
    out->header_bytes = body_at - headers_at;
    out->body = storage->text + body_at;
    out->length = storage->length - body_at;
    return true;
}

enum fs_status stored_message_fetch(struct api *api, const char *region, const char *stream,
                                    uint64_t from, struct strbuf *storage,
                                    struct stream_message *out, struct err *err)
{
    API_REPLY(reply);
    struct stored_message found;
    TRY(stored_message_query(api, region, stream, from, &reply, &found, err));
    if (!stored_message_decode(json_span_buf(&reply.body), storage, out)) {
        return err_set(err, ST_CORRUPT, "message %" PRIu64 " of %s cannot be decoded", found.seq,
                       stream);
    }
    return ST_OK;
}
