/*
 * journal_stream.c - see journal_stream.h.
 *
 * Facts: the stream's leader answers STREAM.MSG.GET, so the reply is never stale, but it needs a
 *        meta leader. A direct get needs none, and any replica may answer it.
 * Rules: a region's copy may be far behind, so it is read only while no replica responds.
 */
#include "journal_stream.h"

#include <string.h>

#include "actions/client/api_impl.h"
#include "farshore/actions/own_regions.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/util/small_json.h"
#include "stored_message.h"

#define ANSWER_NS (2 * NS_PER_S)
#define STREAM "FARSHORE_JOURNAL"
#define NOT_FOUND 404

static enum fs_status take_message(const struct api_reply *reply, uint64_t *seq, struct strbuf *out,
                                   struct err *err)
{
    struct stream_message message;
    if (reply->code == JS_ERR_NO_MESSAGE) {
        return ST_END;
    }
    if (reply->code == JS_ERR_NO_STREAM) {
        return err_set(err, ST_REFUSED, "the stream FARSHORE_JOURNAL does not exist");
    }
    if (reply->outcome != OUTCOME_OK) {
        return err_set(err, reply->is_denied ? ST_REFUSED : ST_TIMEOUT,
                       "cannot read the stream FARSHORE_JOURNAL: %.300s", reply->text);
    }
    TEXT_BUF(storage);
    bool is_whole = stored_message_decode(json_span_buf(&reply->body), &storage, &message);
    if (is_whole) {
        strbuf_put_bytes(out, message.body, message.length);
        *seq = message.seq;
    }
    return is_whole ? ST_OK
                    : err_set(err, ST_CORRUPT, "a message of FARSHORE_JOURNAL cannot be decoded");
}

/* *seq 0: the last message. */
static enum fs_status get(struct api *api, const char *region, const char *stream,
                          const char *subject, uint64_t *seq, struct strbuf *out, struct err *err)
{
    API_REPLY(reply);
    const struct api_request request = {
        .region = api_route_to(api, region),
        .subject = JS_SUBJECT(JS_MSG_GET, stream),
        .body = JSON_BODY(JSON_IF(*seq > 0, JSON_UINT("seq", *seq)),
                          JSON_TEXT(*seq > 0 ? "next_by_subj" : "last_by_subj", subject)),
        .wait_ns = ANSWER_NS};
    TRY(api_read(api, &request, &reply, err));
    return take_message(&reply, seq, out, err);
}

/* The last message, from any replica. ST_TIMEOUT if none responds. out may be NULL. */
static enum fs_status get_directly(struct api *api, const char *region, const char *stream,
                                   const char *subject, struct strbuf *out)
{
    API_REPLY(reply);
    enum fs_status status = ST_TIMEOUT;
    const struct api_request request = {.region = api_route_to(api, region),
                                        .subject = JS_SUBJECT(JS_DIRECT_GET, stream, subject),
                                        .wait_ns = ANSWER_NS};
    if (api_read(api, &request, &reply, NULL) == ST_OK && reply.outcome == OUTCOME_OK) {
        status = ST_OK;
    } else if (reply.status == NOT_FOUND) {
        status = ST_END;
    }
    TRY(status);
    if (out != NULL) {
        strbuf_put_bytes(out, reply.body.text, reply.body.length);
    }
    return ST_OK;
}

/* Read the last message from a connected region's copy, whose name is then in `copy`. Otherwise as get_directly(). */
static enum fs_status get_from_copy(struct api *api, const char *subject, char copy[OWN_NAME_BYTES],
                                    struct strbuf *out)
{
    const struct own_regions regions = own_regions_configured(api);
    enum fs_status status = ST_TIMEOUT;
    for (size_t i = 0; i < regions.count && status == ST_TIMEOUT && !own_regions_are_many(api);
         i++) {
        if (own_region_is_connected(api, regions.names[i])) {
            status = get_directly(api, regions.names[i],
                                  own_name(copy, OWN_JOURNAL_COPY, regions.names[i]), subject, out);
        }
    }
    return status;
}

static bool is_unread(enum fs_status status)
{
    return status == ST_TIMEOUT || status == ST_REFUSED;
}

enum fs_status journal_stream_next(struct api *api, const char *region, const char *subject,
                                   uint64_t *seq, struct strbuf *out, struct err *err)
{
    char copy[OWN_NAME_BYTES];
    *seq = *seq > 0 ? *seq : 1;
    enum fs_status status = get(api, region, STREAM, subject, seq, out, err);
    if (is_unread(status) && get_directly(api, region, STREAM, subject, NULL) == ST_TIMEOUT &&
        get_from_copy(api, subject, copy, NULL) != ST_TIMEOUT) {
        status = get(api, region, copy, subject, seq, out, NULL);
    }
    return status;
}

enum fs_status journal_stream_last(struct api *api, const char *region, const char *subject,
                                   struct strbuf *out, struct err *err)
{
    char copy[OWN_NAME_BYTES];
    uint64_t seq = 0;
    enum fs_status status = get(api, region, STREAM, subject, &seq, out, err);
    if (!is_unread(status)) {
        return status;
    }
    enum fs_status other = get_directly(api, region, STREAM, subject, out);
    other = other == ST_TIMEOUT ? get_from_copy(api, subject, copy, out) : other;
    return other == ST_TIMEOUT ? status : other;
}

/* The last line of a message, which is a value or a piece of a journal. */
static struct json_span last_line(const struct strbuf *message)
{
    const char *feed =
        message->length > 1 ? memrchr(message->text, '\n', message->length - 1) : NULL;
    size_t skipped = feed != NULL ? (size_t)(feed - message->text) + 1 : 0;
    return json_span(message->text + skipped, message->length - skipped);
}

/* Lines of one journal can have the same time, and are numbered. */
static bool is_newer(const struct strbuf *message, const struct strbuf *other)
{
    struct json_span line = last_line(message), other_line = last_line(other);
    int64_t at_ns = 0, other_ns = 0;
    (void)json_get_time(line, "at", &at_ns);
    (void)json_get_time(other_line, "at", &other_ns);
    return at_ns != other_ns ? at_ns > other_ns : json_u64(line, "n") > json_u64(other_line, "n");
}

enum fs_status journal_stream_newest(struct api *api, const char **region, const char *subject,
                                     struct strbuf *out, struct err *err)
{
    const struct own_regions regions = own_regions_responding(api, *region);
    enum fs_status status = ST_TIMEOUT;
    struct err why = {0};
    TEXT_BUF(last);
    for (size_t i = 0; i < regions.count; i++) {
        strbuf_reset(&last);
        err_reset(&why);
        enum fs_status own = journal_stream_last(api, regions.names[i], subject, &last, &why);
        if (own == ST_TIMEOUT) {
            own_region_note(api, regions.names[i], true);
        }
        if (status == ST_OK ? own == ST_OK && is_newer(&last, out)
                            : own == ST_OK || status != ST_END) {
            status = own;
            *region = regions.names[i];
            strbuf_reset(out);
            strbuf_put_bytes(out, last.text, last.length);
            out->has_failed = out->has_failed || last.has_failed;
        }
    }
    return status == ST_OK || status == ST_END ? status : err_set(err, status, "%s", why.text);
}
