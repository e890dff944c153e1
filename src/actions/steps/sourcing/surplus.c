/*
 * surplus.c - collect the messages that only the other copies of a dead origin have.
 *
 * How:   a mirror has the origin's sequences. A sourcing stream has each in a header, and stored
 *        the wanted messages after the time of the promoted mirror's last one.
 * Rules: each message gets the id that `reconcile` would give it, so that it is not copied twice.
 * See:   step_fill.c
 */
#include "surplus.h"

#include <stdlib.h>
#include <string.h>

#include "actions/client/bulk.h"
#include "actions/reconcile/copy_message.h"
#include "actions/reconcile/subject_route.h"
#include "actions/streams/source_header.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/stream_ref.h"

#define MEMORY_BYTES ((size_t)64 << 20) /* for each stream that is filled at the same time */
#define SKEW_NS (10 * NS_PER_S)         /* largest assumed clock skew between regions */

struct reading {
    struct step_ctx *ctx;
    struct surplus *surplus;
    uint64_t after_seq;
    int64_t after_ns;
    bool is_mirror, renames; /* of the copy that is being read */
    bool has_sources;        /* of the origin */
    struct strbuf subject, headers;
};

static enum fs_status store(struct reading *reading, const struct stream_message *message,
                            struct err *err)
{
    struct surplus *surplus = reading->surplus;
    size_t subject_bytes = reading->subject.length + 1, header_bytes = reading->headers.length;
    size_t bytes = subject_bytes + header_bytes + message->length;
    if (surplus->bytes + bytes > MEMORY_BYTES) {
        return ST_OK;
    }
    if (surplus->count == surplus->capacity) {
        size_t capacity = 2 * surplus->capacity + 64;
        struct surplus_message *grown = realloc(surplus->messages, capacity * sizeof(*grown));
        surplus->messages = grown != NULL ? grown : surplus->messages;
        surplus->capacity = grown != NULL ? capacity : surplus->capacity;
    }
    char *text = surplus->count < surplus->capacity && !reading->subject.has_failed &&
                         !reading->headers.has_failed
                     ? malloc(bytes)
                     : NULL;
    if (text == NULL) {
        return err_no_memory(err);
    }
    memcpy(text, reading->subject.text, subject_bytes);
    if (header_bytes > 0) {
        memcpy(text + subject_bytes, reading->headers.text, header_bytes);
    }
    if (message->length > 0) {
        memcpy(text + subject_bytes + header_bytes, message->body, message->length);
    }
    surplus->messages[surplus->count++] = (struct surplus_message){
        message->seq, text,           text + subject_bytes, text + subject_bytes + header_bytes,
        header_bytes, message->length};
    surplus->bytes += bytes + sizeof(*surplus->messages);
    return ST_OK;
}

/* Set reading->subject to the one in the origin. False if the message cannot be restored. */
static bool find_subject(struct reading *reading, const struct stream_message *message,
                         const struct source_header *header)
{
    strbuf_reset(&reading->subject);
    if (reading->is_mirror) {
        strbuf_put(&reading->subject, message->subject);
        return !reading->renames;
    }
    if (header->subject.length > 0) {
        strbuf_put_bytes(&reading->subject, header->subject.text, header->subject.length);
    } else if (header->filters.length == 0 || source_field_is(header->destinations, ">")) {
        strbuf_put(&reading->subject, message->subject);
    }
    /* The copy lacks the header of a message that the origin had sourced, and will source again. */
    return reading->subject.length > 0 &&
           (!reading->has_sources ||
            subject_is_published(step_body(reading->ctx), reading->subject.text));
}

static enum fs_status take(struct reading *reading, struct stream_message *message, struct err *err)
{
    const struct plan_step *step = reading->ctx->step;
    const char *source = stream_message_header(message, SOURCE_HEADER);
    struct source_header header = {0};
    if (!reading->is_mirror) {
        if (!source_header_read(source, &header) || !source_field_is(header.stream, step->expect)) {
            return ST_OK;
        }
        message->seq = header.seq;
    }
    if (message->seq <= reading->after_seq) {
        return ST_OK;
    }
    if (message->seq > reading->surplus->last_seq) {
        reading->surplus->last_seq = message->seq;
    }
    if (copy_is_by_server(message) || !find_subject(reading, message, &header)) {
        return ST_OK;
    }
    strbuf_reset(&reading->headers);
    copy_put_headers(message, step->expect, bulk_payload(reading->ctx->api, step->region), false,
                     &reading->headers);
    if (reading->is_mirror && source != NULL) { /* the origin continues after it */
        copy_put_header(&reading->headers, SOURCE_HEADER, source);
    }
    return store(reading, message, err);
}

static enum fs_status read_range(struct reading *reading, const struct stream_range *range,
                                 struct err *err)
{
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct stream_message message;
    if (range->first > range->last) {
        return ST_OK;
    }
    enum fs_status status = stream_reader_open(&reader, reading->ctx->api, range, err);
    while (status == ST_OK) {
        status = stream_reader_next(reader, &message, err);
        if (status == ST_OK) {
            status = take(reading, &message, err);
        }
    }
    return status == ST_END ? ST_OK : status;
}

static enum fs_status read_copy(struct reading *reading, struct json_span copy, struct err *err)
{
    char name[STREAM_NAME_BYTES] = "";
    API_REPLY(reply);
    (void)json_get_text(copy, "name", name, sizeof(name));
    bool has_responded = step_query_stream(reading->ctx, name, &reply) == STEP_CHECK_YES;
    const struct stream_info info = step_info_of(&reply);
    reading->is_mirror = json_is_text(copy, "kind", "mirror");
    reading->renames = info.config.mirror.subject_transforms.length > 0;
    bool is_by_time = !reading->is_mirror && reading->after_ns > SKEW_NS;
    const struct stream_range range = {.region = reading->ctx->step->region,
                                       .stream = name,
                                       .first = reading->is_mirror ? reading->after_seq + 1 : 1,
                                       .last = info.state.last_seq,
                                       .after_ns = is_by_time ? reading->after_ns - SKEW_NS : 0,
                                       .is_queue = info.config.retention != RETENTION_LIMITS,
                                       .filters_of = copy};
    if (reading->is_mirror && range.last > reading->surplus->last_seq) {
        reading->surplus->last_seq = range.last;
    }
    return has_responded ? read_range(reading, &range, err) : ST_TIMEOUT;
}

static int compare(const void *left, const void *right)
{
    const struct surplus_message *a = left, *b = right;
    return a->seq < b->seq ? -1 : a->seq > b->seq;
}

enum fs_status surplus_read(struct step_ctx *ctx, uint64_t after_seq, int64_t after_ns,
                            struct surplus *out, struct err *err)
{
    struct json_span copies = step_planned(ctx, PLAN_COPIES);
    struct reading reading = {.ctx = ctx,
                              .surplus = out,
                              .after_seq = after_seq,
                              .after_ns = after_ns,
                              .has_sources = json_is_true(step_planned(ctx, "has_sources"), "")};
    bool has_unread = json_is_true(copies, "has_unreachable");
    struct wait wait = wait_begin(WAIT_OTHER_MIRROR); /* for all copies together */
    enum fs_status status = ST_OK;
    *out = (struct surplus){0};
    strbuf_init(&reading.subject, alloc_heap());
    strbuf_init(&reading.headers, alloc_heap());
    for (struct json_list list = json_list(copies, "reachable");
         status != ST_NO_MEMORY && json_list_object(&list);) {
        do {
            status = read_copy(&reading, list.item, NULL);
        } while (status != ST_OK && status != ST_NO_MEMORY && wait_retry(&wait));
        has_unread = has_unread || status != ST_OK;
    }
    strbuf_destroy(&reading.subject);
    strbuf_destroy(&reading.headers);
    uint64_t highest = has_unread ? json_u64(copies, "highest_seq") : 0;
    out->last_seq = highest > out->last_seq ? highest : out->last_seq;
    uint64_t gap_seq = json_u64(copies, PLAN_GAP_SEQ);
    out->last_seq = gap_seq > out->last_seq ? gap_seq : out->last_seq;
    /* The mirror lacks a drained origin's last sequences if their messages were removed. */
    uint64_t drained =
        json_u64(json_span_text(step_value_of(ctx, ctx->step->expect, STEP_DRAINED)), "last_seq");
    out->last_seq =
        drained > out->last_seq && !step_has_planned(ctx, PLAN_INTERIM) ? drained : out->last_seq;
    out->is_unbounded = has_unread && highest == 0;
    if (out->count > 0) {
        qsort(out->messages, out->count, sizeof(*out->messages), compare);
    }
    return status == ST_NO_MEMORY ? err_set(err, status, "out of memory") : ST_OK;
}

void surplus_end(struct surplus *surplus)
{
    for (size_t i = 0; i < surplus->count; i++) {
        free(surplus->messages[i].subject);
    }
    free(surplus->messages);
    *surplus = (struct surplus){0};
}
