/*
 * move_store.c - read and write the records of unfinished moves.
 *
 * How:   the last message of one subject has all of them. A larger value is cut into parts, which are
 *        written first; that message then lists their sequences, so a reader never sees half of a value.
 *        Across domains each region has a copy, and the one with the latest `at` counts.
 * See:   include/farshore/actions/move_store.h; tests/integration/keep_names/resumed.py
 */
#include "farshore/actions/move_store.h"

#include <inttypes.h>
#include <stdio.h>

#include "actions/client/api_impl.h"
#include "farshore/actions/own_regions.h"
#include "farshore/actions/shared_value.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"
#include "journal_stream.h"

#define FORMAT 1
#define SUBJECT JOURNAL_SUBJECT_PREFIX "moves"
#define PART_SUBJECT JOURNAL_SUBJECT_PREFIX "moves-part"
#define PART_BYTES ((size_t)128 << 10)
#define ANSWER_NS (2 * NS_PER_S)
#define SUMMARY_MOST 500

static enum fs_status read_parts(struct api *api, const char *region, struct json_span value,
                                 struct strbuf *out, struct err *err)
{
    enum fs_status status = ST_OK;
    for (struct json_list parts = json_list(value, "parts");
         status == ST_OK && json_list_next(&parts);) {
        uint64_t wanted = json_u64(parts.item, ""), seq = wanted;
        status = journal_stream_next(api, region, PART_SUBJECT, &seq, out, err);
        if (status == ST_END || (status == ST_OK && seq != wanted)) {
            status = err_set(err, ST_CORRUPT,
                             "FARSHORE_JOURNAL has dropped message %" PRIu64
                             ", a part of the records of unfinished moves",
                             wanted);
        }
    }
    return status;
}

static enum fs_status put_moves(struct api *api, const char *region, struct json_span value,
                                struct strbuf *out, struct err *err)
{
    struct json_span moves = json_get(value, "moves");
    size_t before = out->length;
    if (json_u64(value, "format") > FORMAT) {
        return err_set(err, ST_UNSUPPORTED,
                       "a newer farshore has stored the records of unfinished moves");
    }
    strbuf_put_bytes(out, moves.length > 0 ? moves.text : "", moves.length);
    TRY(read_parts(api, region, value, out, err));
    moves = json_span(out->text + before, out->length - before);
    if (json_type(moves, "") != JSON_ARRAY || !json_is_valid(moves)) {
        return err_set(err, ST_CORRUPT, "the last message on " SUBJECT " is malformed");
    }
    return ST_OK;
}

enum fs_status move_store_read(struct api *api, const char *region, struct strbuf *out,
                               struct err *err)
{
    TEXT_BUF(value);
    enum fs_status status = journal_stream_newest(api, &region, SUBJECT, &value, err);
    if (status == ST_END) {
        strbuf_put(out, "[]");
        status = ST_OK;
    } else if (status == ST_OK) {
        status = put_moves(api, region, json_span_buf(&value), out, err);
    }
    return out->has_failed ? err_no_memory(err) : status;
}

struct writer {
    struct api *api;
    const struct permit *permit;
    const char *region;
    int64_t at_ns; /* 0 without domains */
};

/* seq may be NULL. */
static enum fs_status publish(const struct writer *writer, const char *subject,
                              const struct strbuf *body, uint64_t *seq, struct err *err)
{
    API_REPLY(reply);
    const struct api_request request = {.region = api_route_to(writer->api, writer->region),
                                        .subject = subject,
                                        .body = body->text,
                                        .wait_ns = ANSWER_NS};
    enum fs_status status = body->has_failed
                                ? err_no_memory(err)
                                : api_publish(writer->api, writer->permit, &request, &reply, err);
    if (status == ST_OK && reply.outcome != OUTCOME_OK) {
        status = err_set(err, reply.is_denied ? ST_REFUSED : ST_TIMEOUT,
                         "cannot publish to %s: %.300s", subject, reply.text);
    }
    if (seq != NULL) {
        *seq = json_u64(json_span_buf(&reply.body), "seq");
    }
    return status;
}

static enum fs_status write_parts(const struct writer *writer, struct json_span moves,
                                  struct json_out *out, struct err *err)
{
    enum fs_status status = ST_OK;
    TEXT_BUF(part);
    json_open(out, "parts", '[');
    for (size_t at = 0; status == ST_OK && at < moves.length; at += PART_BYTES) {
        uint64_t seq = 0;
        size_t left = moves.length - at;
        strbuf_reset(&part);
        strbuf_put_bytes(&part, moves.text + at, left < PART_BYTES ? left : PART_BYTES);
        status = publish(writer, PART_SUBJECT, &part, &seq, err);
        json_uint(out, NULL, seq);
    }
    json_close(out, ']');
    return status;
}

static void put_head(const struct writer *writer, struct json_out *out)
{
    json_int(out, "format", FORMAT);
    if (writer->at_ns != 0) {
        json_time(out, "at", writer->at_ns);
    }
}

static void put_summary(const struct writer *writer, struct json_span moves, struct strbuf *text)
{
    struct json_out out = json_out_object(text);
    struct move_head head;
    uint64_t count = 0;
    put_head(writer, &out);
    json_open(&out, "moves", '[');
    for (struct json_list rows = json_list(moves, ""); json_list_object(&rows);) {
        if (move_read_head(json_get(rows.item, "move"), &head) && count++ < SUMMARY_MOST) {
            JSON_ADD(&out, JSON_NESTED(
                               NULL, JSON_TEXT("verb", name_of(&names_plan_verb, head.verb)),
                               JSON_TEXT("from", head.from), JSON_TEXT("to", head.to),
                               JSON_TEXT("account", head.account),
                               JSON_TEXT("account_key", head.account_key),
                               JSON_TEXT("stream", head.stream), JSON_TEXT("mirror", head.mirror)));
        }
    }
    json_close(&out, ']');
    json_uint(&out, "count", count);
    json_close(&out, '}');
}

static enum fs_status write_copy(const struct writer *writer, struct json_span moves,
                                 struct err *err)
{
    TEXT_BUF(value);
    struct json_out out = json_out_object(&value);
    put_head(writer, &out);
    if (moves.length > PART_BYTES) {
        TRY(write_parts(writer, moves, &out, err));
    } else {
        json_raw_span(&out, "moves", moves);
    }
    json_close(&out, '}');
    TRY(publish(writer, SUBJECT, &value, NULL, err));
    strbuf_reset(&value);
    put_summary(writer, moves, &value);
    /* The summary only feeds the UNFINISHED alarm, and an older login may not write its key. */
    for (int i = 0; i < 3; i++) {
        if (publish(writer, shared_subject(SHARED_KEY_MOVES), &value, NULL, NULL) != ST_TIMEOUT) {
            break;
        }
    }
    return ST_OK;
}

/* Later than the newest copy, even if the clock of its writer was ahead. */
static int64_t next_time(struct api *api)
{
    const char *region = NULL;
    int64_t now_ns = clock_wall_ns(), last_ns = 0;
    TEXT_BUF(value);
    if (journal_stream_newest(api, &region, SUBJECT, &value, NULL) == ST_OK) {
        (void)json_get_time(json_span_buf(&value), "at", &last_ns);
    }
    return last_ns < now_ns - NS_PER_MS || last_ns > INT64_MAX - NS_PER_MS ? now_ns
                                                                           : last_ns + NS_PER_MS;
}

enum fs_status move_store_write(struct api *api, const struct permit *permit, const char *region,
                                struct json_span moves, struct err *err)
{
    struct writer writer = {api, permit, region, own_regions_are_many(api) ? next_time(api) : 0};
    const struct own_regions regions = own_regions_responding(api, region);
    enum fs_status status = ST_TIMEOUT;
    for (size_t i = 0; i < regions.count; i++) {
        writer.region = regions.names[i];
        enum fs_status own =
            write_copy(&writer, moves, i + 1 == regions.count && status != ST_OK ? err : NULL);
        status = status == ST_OK ? ST_OK : own;
    }
    return status;
}
