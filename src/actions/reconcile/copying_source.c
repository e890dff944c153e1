/*
 * copying_source.c - where a copy's messages come from, and which of the origin's they cover.
 *
 * See:   copying.h; include/farshore/core/formats/tail_record.h
 */

#include "copy_message.h"
#include "copying_impl.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/plan/plan_recovery.h"
#include "farshore/core/util/small_json.h"
#include "refused_stream.h"

#define CREATED_SKEW_NS (5 * NS_PER_S) /* each replica dates the stream by its own clock */
#define FAR_NS (20 * NS_PER_MS)        /* a round trip that is worth a thread */

enum fs_status copy_reader_open(struct copy_reader *reader, struct copying *copying,
                                const struct stream_range *range, bool is_own, struct err *err)
{
    const struct copying_options *options = &copying->options;
    *reader = (struct copy_reader){.copying = copying, .is_own = is_own};
    if (is_own && options->imports != NULL) {
        return import_reader_open(&reader->files, json_span_text(options->imports), range, err);
    }
    if (is_own && !range->is_bare && held_range_open(copying->held, range)) {
        reader->held = copying->held;
        return ST_OK;
    }
    reader->few = short_range_fetch(options->api, range);
    if (reader->few != NULL) {
        return ST_OK;
    }
    if (copying->closer.is_own == is_own) { /* the stream may allow only one more consumer */
        copying_await_closer(copying);
    }
    return stream_reader_open(&reader->stream, options->api, range, err);
}

enum fs_status copy_reader_next(struct copy_reader *reader, struct stream_message *out,
                                struct err *err)
{
    if (reader->held != NULL) {
        return held_range_next(reader->held, out);
    }
    if (reader->few != NULL) {
        return short_range_next(reader->few, out);
    }
    return reader->files != NULL ? import_reader_next(reader->files, out, err)
                                 : stream_reader_next(reader->stream, out, err);
}

static void *close_stream(void *reader)
{
    stream_reader_close(reader);
    return NULL;
}

/* False if the caller has to close the reader's stream. */
static bool start_closer(const struct copy_reader *reader)
{
    struct copying *copying = reader->copying;
    if (reader->stream == NULL || api_round_trip_ns(copying->options.api, NULL) < FAR_NS) {
        return false;
    }
    stream_reader_stop(reader->stream);
    copying_await_closer(copying);
    copying->closer.is_own = reader->is_own;
    copying->closer.has_thread =
        thread_start(&copying->closer.thread, close_stream, reader->stream, NULL) == ST_OK;
    return copying->closer.has_thread;
}

void copy_reader_close(struct copy_reader *reader)
{
    import_reader_close(reader->files);
    short_range_free(reader->few);
    if (!start_closer(reader)) {
        stream_reader_close(reader->stream);
    }
}

void copying_await_closer(struct copying *copying)
{
    if (copying->closer.has_thread) {
        pthread_join(copying->closer.thread, NULL);
        copying->closer.has_thread = false;
    }
}

void copying_release_held(struct copying *copying)
{
    held_range_free(copying->held);
    copying->held = NULL;
}

bool copying_is_of_deleted(const struct copying *copying)
{
    return copying->options.is_tail_mirror || copying->options.imports != NULL;
}

const char *copying_origin(const struct copying *copying)
{
    return copying->options.is_tail_mirror ? copying->options.successor : copying->options.stream;
}

static enum fs_status take_kept(void *context, const struct stream_message *message,
                                struct err *err)
{
    struct copying *copying = context;
    if (message->at_ns < copying->record.origin_created_ns - CREATED_SKEW_NS) {
        copying->earlier_refused_seq = message->seq;
        return ST_OK;
    }
    return stream_message_header(message, COPY_CONFLICT_MARK) == NULL ||
                   conditions_add_kept(copying->conditions, message)
               ? ST_OK
               : err_set(err, ST_NO_MEMORY, "out of memory for the messages' conditions");
}

enum fs_status copying_read_kept(struct copying *copying, struct err *err)
{
    const struct copying_options *options = &copying->options;
    return copying_is_of_deleted(copying) && !options->delivers
               ? refused_stream_walk(options->api, options->successor_region,
                                     copying_origin(copying), take_kept, copying, err)
               : ST_OK;
}

enum fs_status copying_identify(struct copying *copying, struct stream_message *message,
                                struct err *err)
{
    char id[COPY_ID_BYTES];
    if (!copying_is_of_deleted(copying) || !copy_make_republished_id(message, id) ||
        !copy_has_room(message, id, copying->most_bytes)) {
        return ST_OK;
    }
    strbuf_reset(&copying->headers);
    strbuf_put_bytes(&copying->headers, message->headers, message->header_bytes);
    copy_put_header(&copying->headers, COPY_ID, id);
    message->headers = copying->headers.text;
    message->header_bytes = copying->headers.length;
    return copying->headers.has_failed ? err_no_memory(err) : ST_OK;
}

struct stream_state copying_imported(const struct copying *copying)
{
    struct stream_state state = {0};
    for (struct json_list list = json_list(json_span_text(copying->options.imports), "");
         json_list_object(&list);) {
        uint64_t last_seq = plan_import_read_until(list.item);
        state.last_seq = last_seq > state.last_seq ? last_seq : state.last_seq;
        state.messages++; /* only a hint for the index, which grows */
    }
    return state;
}

enum fs_status copying_load_refused(struct copying *copying, struct err *err)
{
    struct copying_options *options = &copying->options;
    if (!options->delivers || copying->refused.path != NULL) {
        return ST_OK;
    }
    strbuf_reset(&copying->refused_folders);
    enum fs_status status = system_scratch_open(&copying->refused, NULL, err);
    if (status == ST_OK) {
        status = refused_stream_load(options->api, options->successor_region, options->recorded_in,
                                     &copying->refused, &copying->refused_folders, err);
    }
    if (status == ST_OK) {
        options->imports = copying->refused_folders.text;
    } else {
        system_scratch_close(&copying->refused);
    }
    return status;
}

/*
 * A consumer may be in no folder, because it was in memory or on another server. So
 * each durable one of the successor needs its acknowledgement too.
 */
static enum fs_status put_awaited(const struct copying *copying, struct json_out *out,
                                  struct err *err)
{
    const struct copying_options *options = &copying->options;
    bool is_named = false; /* a consumer without a leader is listed without its filter */
    TEXT_BUF(listed);
    TRY(api_list_consumers(options->api, options->successor_region, options->successor, &listed,
                           &is_named, err));
    for (struct json_list rows = json_list(json_span_buf(&listed), ""); json_list_object(&rows);) {
        struct json_span config = json_get(rows.item, "config");
        if (json_has(config, "durable_name")) {
            JSON_ADD(out, JSON_NESTED(NULL, JSON_SPAN("name", json_get(config, "durable_name")),
                                      JSON_SPAN("config", config)));
        }
    }
    return ST_OK;
}

enum fs_status copying_read_heads(struct copying *copying, struct err *err)
{
    const struct copying_options *options = &copying->options;
    const struct stream_range range = {.stream = options->successor};
    struct tail_record all = {.after_seq = options->successor_seq};
    const char *key = options->skips_most > 0 ? "readers" : "consumers";
    AUTO(copy_reader_close) struct copy_reader reader = {0};
    TEXT_BUF(consumers);
    struct json_out out = json_out(&consumers);
    struct json_list folders = json_list(json_span_text(options->imports), "");
    enum fs_status status = copy_reader_open(&reader, copying, &range, true, err);
    json_open(&out, NULL, '[');
    for (size_t i = 0; status == ST_OK && json_list_object(&folders); i++) {
        struct json_span head = import_reader_head(reader.files, i);
        struct tail_gaps gaps;
        (void)tail_gaps_read(folders.item, &gaps);
        tail_record_add_import(&all, plan_import_read_until(folders.item), &gaps);
        for (struct json_list rows = json_list(head, key); json_list_object(&rows);) {
            json_raw_span(&out, NULL, rows.item);
        }
    }
    copying->is_work_queue = stream_config_of(json_span_buf(&copying->config)).is_queue;
    if (status == ST_OK && consumers.length > 1 && !copying->is_work_queue) {
        status = put_awaited(copying, &out, err);
    }
    json_close(&out, ']');
    copying->gaps = all.gaps;
    copying->finished = 0;
    strbuf_reset(&copying->consumers);
    queue_group_consumers(json_span_buf(&consumers), &copying->consumers);
    TRY(status);
    if (consumers.has_failed || copying->consumers.has_failed) {
        return err_no_memory(err);
    }
    return ST_OK;
}

bool copying_reads_dropped(const struct copying *copying)
{
    return copying->options.imports != NULL && !copying->options.delivers &&
           copying->record.mirror_first_seq > 0;
}

/*
 * A copy is appended. So it would replace a subject's newer messages under a limit for each subject, and
 * would undo a purge, which moves the first sequence or leaves holes. A full stream's first sequence has
 * moved too, and there a copy would displace others.
 */
static bool may_copy_dropped(const struct copying *copying, const struct stream_state *successor)
{
    const struct stream_config config = stream_config_of(json_span_buf(&copying->config));
    bool has_removed = successor->first_seq > copying->record.mirror_first_seq ||
                       stream_state_holes(successor) > copying->record.holes;
    return !config.replaces_messages && !has_removed;
}

enum fs_status copying_read_readers(struct copying *copying, const struct stream_state *successor,
                                    struct err *err)
{
    const struct stream_range range = {.stream = copying->options.successor};
    AUTO(copy_reader_close) struct copy_reader reader = {0};
    strbuf_reset(&copying->readers);
    strbuf_reset(&copying->durables);
    if (!may_copy_dropped(copying, successor)) {
        return ST_OK;
    }
    struct json_out readers = json_out(&copying->readers), durables = json_out(&copying->durables);
    struct json_list folders = json_list(json_span_text(copying->options.imports), "");
    TRY(copy_reader_open(&reader, copying, &range, true, err));
    json_open(&readers, NULL, '[');
    for (size_t i = 0; json_list_object(&folders); i++) {
        for (struct json_list rows = json_list(import_reader_head(reader.files, i), "readers");
             json_list_object(&rows);) {
            json_raw_span(&readers, NULL, rows.item);
        }
    }
    json_close(&readers, ']');
    json_open(&durables, NULL, '[');
    TRY(put_awaited(copying, &durables, err));
    json_close(&durables, ']');
    return copying->readers.has_failed || copying->durables.has_failed ? err_no_memory(err) : ST_OK;
}

void copying_find_copies(struct copying *copying, uint64_t successor_last)
{
    const struct tail_record *record = &copying->record;
    bool is_unused = !record->is_reconciled && !record->is_late && record->imported_seq == 0 &&
                     record->mirrored_last == 0;
    uint64_t from = copying->copies_from > 0 ? copying->copies_from : record->copies_from;
    if (!copying_is_of_deleted(copying) || copying->options.delivers || !copying->has_record) {
        return;
    }
    /* Releases up to 0.7.0 did not note where their copies begin. */
    if (from == 0 && is_unused) {
        from = (copying->options.is_resumed ? copying->options.successor_seq : successor_last) + 1;
    }
    copying->copies_from = from <= successor_last ? from : successor_last + 1;
}

/* The stored record, with the place of the copies. */
static struct tail_record record_before(const struct copying *copying)
{
    struct tail_record record = copying->record;
    record.copies_from = copying->copies_from > 0 ? copying->copies_from : record.copies_from;
    return record;
}

/* The record once the source's messages are copied: all, or up to the origin's sequence `last`. */
static struct tail_record record_after(const struct copying *copying, bool is_all, uint64_t last)
{
    const struct tail_filter *filter = &copying->filter;
    struct tail_record record = record_before(copying);
    const struct stream_state files = copying_imported(copying);
    if (files.messages > 0) {
        tail_record_add_import(&record, is_all ? files.last_seq : last, &copying->gaps);
        if ((copying->options.skips_most > 0 && copying->finished > 0) || copying->passed > 0) {
            record.has_left_out = true;
            record.has_earlier = false; /* so that no release deletes a folder as recovered */
        }
        if (is_all) {
            (void)tail_record_add_replicas(&record, json_span_text(copying->options.imports));
        }
    } else if (copying->options.is_tail_mirror) {
        /* Unless it is full, it lacks only what the origin consumed or replaced at once. */
        bool has_gap = copying->is_full && filter->first_seq > filter->after_seq;
        tail_record_add_mirrored(&record, has_gap ? filter->first_seq : filter->after_seq + 1,
                                 is_all ? copying->mirrored_last : last);
    }
    record.is_reconciled = record.is_reconciled || is_all;
    return record;
}

static bool is_same_record(const struct tail_record *a, const struct tail_record *b)
{
    TEXT_BUF(first);
    TEXT_BUF(second);
    tail_record_put(a, &first);
    tail_record_put(b, &second);
    return !first.has_failed && text_equal(first.text, second.text);
}

enum fs_status copying_begin_across(struct copying *copying, bool is_queue, struct err *err)
{
    struct copying_options *options = &copying->options;
    const struct boundary_side fenced = {options->region, options->stream};
    const struct boundary_side successor = {options->successor_region, options->successor};
    bool is_named = false; /* a consumer without a leader counts as having acknowledged nothing */
    enum fs_status status =
        boundary_find(options->api, &fenced, &successor, &copying->boundary, err);
    options->successor_seq = copying->boundary.seq;
    copying->finished = 0;
    strbuf_reset(&copying->consumers);
    TRY(status);
    return is_queue ? api_list_consumers(options->api, options->region, options->stream,
                                         &copying->consumers, &is_named, err)
                    : ST_OK;
}

void copying_account(const struct copying *copying, struct copying_state *out)
{
    uint64_t next = copy_index_first_open(copying->index);
    if (copying->options.is_across_domains && copying->is_successor_queue &&
        out->counts.there > 0) {
        out->progress =
            (struct queue_progress){next > 0 ? next - 1 : copying->stream_read, copying->newest_ns};
        out->is_progress_stale = out->progress.seq != copying->progress.seq ||
                                 out->progress.at_ns != copying->progress.at_ns;
    }
    if (!copying_is_of_deleted(copying)) {
        return;
    }
    out->goal = record_after(copying, true, 0);
    out->record =
        next == 0 ? out->goal
                  : record_after(copying, false, copy_index_origin_before(copying->index, next));
    /* A mirror from a release without records gets one only with an import. */
    out->is_record_stale = copying->has_mirror && (copying->has_record || out->record.has_gates) &&
                           !is_same_record(&out->record, &copying->record);
    out->opening = record_before(copying);
    out->is_opening_stale = out->opening.copies_from != copying->record.copies_from;
    out->has_holder = copying->has_mirror;
    out->has_record = copying->has_record;
    if (!copying->options.delivers) {
        out->recovery = (struct plan_recovery){
            .missing = tail_record_missing(&out->goal) + copying->passed + copying->dropped,
            .unknown = tail_record_unknown(&out->goal),
            .is_open = tail_record_is_open(&out->goal),
            .knows_no_gates = !out->goal.has_gates && !out->goal.is_imported,
            .awaits_import = tail_record_awaits_import(&out->goal)};
    }
}
