/*
 * copying.c - find the messages that a fenced stream has and its successor lacks.
 *
 * How:   index the fenced stream's messages after the last replicated one, then compare the
 *        successor's messages from that point with the index. A later comparison reads only new
 *        messages, and none once nothing is missing. Payloads are read only where ids do not decide, or
 *        where they can be kept for the copy. A large successor is searched (copying_search.c).
 * Rules: a successor that is a bucket (bucket.h) counts from its start, so that an old value never
 *        overwrites a newer one. With "workqueue" or "interest" retention a stream's history is
 *        unknown, so it is refused unless the options allow it. After a power loss, a region may
 *        have lost replicated messages and reused their sequences; the new messages are recognised
 *        by being younger than the last replicated one. Server-generated messages
 *        (copy_is_by_server()) are skipped: a returned region keeps expiring keys and firing
 *        schedules, and so does the successor. schedule_table_decide() makes the exceptions.
 * See:   copy_index.h; docs/guide/reconcile.md "Reconcile"
 */
#include "copying.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "actions/streams/bucket.h"
#include "actions/streams/schedule_table.h"
#include "actions/streams/source_header.h"
#include "actions/streams/stored_message.h"
#include "copy_message.h"
#include "copying_impl.h"
#include "farshore/actions/pair_store.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/wall_clock.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/lifted_limits.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/plan/step_kind.h"
#include "replayed.h"
#include "subject_route.h"

#define SKEW_NS (10 * NS_PER_S) /* largest assumed clock skew; a failover takes longer */

struct copying *copying_new(const struct copying_options *options)
{
    struct copying *copying = calloc(1, sizeof(*copying));
    if (copying != NULL) {
        copying->options = *options;
        text_copy(copying->region, sizeof(copying->region), options->region);
        copying->options.region = copying->region;
        text_copy(copying->recorded_in, sizeof(copying->recorded_in),
                  options->recorded_in != NULL ? options->recorded_in : "");
        copying->options.recorded_in = copying->recorded_in;
        (void)tail_mirror_name(options->successor, copying->old_tail);
        strbuf_init(&copying->config, alloc_heap());
        strbuf_init(&copying->headers, alloc_heap());
        strbuf_init(&copying->own_config, alloc_heap());
        strbuf_init(&copying->consumers, alloc_heap());
        strbuf_init(&copying->readers, alloc_heap());
        strbuf_init(&copying->durables, alloc_heap());
        strbuf_init(&copying->refused_folders, alloc_heap());
        strbuf_init(&copying->stranded_schedules, alloc_heap());
    }
    return copying;
}

struct copying *copying_for_step(const struct plan_step *step, const struct copying_options *rest)
{
    char home[COPYING_REGION_BYTES]; /* where the fenced stream is; "" if unknown */
    char mirror[STREAM_NAME_BYTES];
    struct copying_options options = *rest;
    if (!json_get_text(json_span_text(plan_step_value(step, "home")), "", home, sizeof(home))) {
        home[0] = '\0';
    }
    bool is_recorded = json_get_text(json_span_text(plan_step_value(step, PLAN_RECORDED_IN)), "",
                                     mirror, sizeof(mirror));
    options.recorded_in = is_recorded ? mirror : NULL;
    options.imports = plan_step_value(step, PLAN_IMPORTS);
    options.delivers = plan_step_value(step, PLAN_DELIVERS) != NULL;
    options.stream = options.imports != NULL ? step->expect : step->stream;

    options.region = home;
    options.successor = step->expect;
    options.successor_region = step->region;
    options.successor_seq = json_u64(json_span_text(plan_step_value(step, PLAN_SUCCESSOR_SEQ)), "");
    options.is_tail_mirror = step->kind == DO_COPY && plan_step_value(step, PLAN_TAIL) != NULL;
    options.holds_conflicts = plan_step_value(step, PLAN_APPENDS) == NULL;
    options.skips_most = json_u64(json_span_text(plan_step_value(step, PLAN_SKIPS)), "");
    options.reads_queues = step_kind_has(step->kind, STEP_DELETES_ORIGIN);
    if (step->expect_region != NULL) {
        options.is_across_domains = options.reads_queues = true;
        options.region = step->region;
        options.successor_region = step->expect_region;
    }
    return copying_new(&options);
}

void copying_free(struct copying *copying)
{
    if (copying != NULL) {
        copying_forget(copying);
        strbuf_destroy(&copying->config);
        strbuf_destroy(&copying->headers);
        strbuf_destroy(&copying->own_config);
        strbuf_destroy(&copying->consumers);
        strbuf_destroy(&copying->readers);
        strbuf_destroy(&copying->durables);
        strbuf_destroy(&copying->refused_folders);
        strbuf_destroy(&copying->stranded_schedules);
        system_scratch_close(&copying->refused);
        free(copying);
    }
}

void copying_report_progress(struct copying *copying, const char *what, uint64_t done, uint64_t all)
{
    char text[ERR_TEXT_BYTES], first[NUMBER_TEXT_BYTES], second[NUMBER_TEXT_BYTES];
    int64_t now_ns = clock_mono_ns();
    copying->reported_ns = done <= 1 ? now_ns : copying->reported_ns;
    if (copying->options.on_status == NULL || now_ns - copying->reported_ns < NS_PER_S) {
        return;
    }
    copying->reported_ns = now_ns;
    number_print_grouped(first, (int64_t)done);
    number_print_grouped(second, (int64_t)(done > all ? done : all));
    (void)snprintf(text, sizeof(text), "%s of %s %s", first, second, what);
    copying->options.on_status(copying->options.context, text);
}

bool copying_is_stopping(const struct copying *copying)
{
    return copying->options.is_stopping != NULL && atomic_load(copying->options.is_stopping);
}

/* ---- STREAM.INFO of both streams ---- */

struct queried_stream {
    struct stream_state state;
    bool has_leader, is_fenced, is_mirror, keeps_all, keeps_newest, is_full, has_sources;
    bool
        replaces_increments; /* a counter's history is cut, and each increment counts all the same */
    int64_t created_ns;
    struct strbuf *config; /* if not NULL, receives the config */
};

static bool read_info(const struct strbuf *body, struct queried_stream *out)
{
    const struct stream_info info = stream_info_of(json_span_buf(body));
    if (!info.has_config || !info.has_state) {
        return false;
    }
    TEXT_BUF(restored);
    struct json_span raw = lifted_restore(info.config.raw, 0, &restored);
    const struct stream_config config = stream_config_of(raw);
    if (out->config != NULL) {
        strbuf_reset(out->config);
        strbuf_put_bytes(out->config, raw.text, raw.length);
    }
    out->state = info.state;
    out->created_ns = info.created_ns;
    out->has_leader = info.is_led;
    out->is_fenced = config.is_fenced || tail_mirror_is_held(raw, NULL);
    out->is_full = info.state.first_seq > 1 && config.max_bytes > 0 &&
                   info.state.bytes >= config.max_bytes / 2;
    out->is_mirror = config.is_mirror;
    out->has_sources = config.has_sources;
    out->keeps_all = config.retention == RETENTION_LIMITS;
    bool is_bucket = config_is_bucket(raw.text, raw.length);
    out->replaces_increments = is_bucket && config.allow_msg_counter;
    out->keeps_newest = is_bucket && !config.allow_msg_counter;
    return out->config == NULL || !out->config->has_failed;
}

static enum fs_status query_info(struct copying *copying, const char *region, const char *stream,
                                 bool may_be_queue, struct queried_stream *out, struct err *err)
{
    API_REPLY(reply);
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, stream)};
    TRY(api_read(copying->options.api, &request, &reply, err));
    enum fs_status status = ST_OK;
    if (reply.outcome != OUTCOME_OK) {
        status = reply.code == JS_ERR_NO_STREAM ? ST_NOT_FOUND : ST_TIMEOUT;
        (void)err_set(err, status, "%s: %.300s", stream, reply.text);
    } else if (!read_info(&reply.body, out)) {
        return err_set(err, ST_TIMEOUT, "STREAM.INFO returned no state for %s", stream);
    } else if (!out->has_leader) {
        return err_set(err, ST_TIMEOUT, "%s has no leader, so its contents are unknown", stream);
    } else if (!out->keeps_all && !may_be_queue) {
        return err_set(
            err, ST_REFUSED,
            "%s deletes consumed messages, so its history is unknown and cannot be compared",
            stream);
    }
    return status;
}

/* The mirror is absent while a work queue moves, and then nothing is recorded. */
static enum fs_status query_record(struct copying *copying, struct err *err)
{
    struct copying_options *options = &copying->options;
    TEXT_BUF(config);
    struct queried_stream mirror = {.config = &config};
    struct err why = {0};
    enum fs_status status = copying->recorded_in[0] == '\0'
                                ? ST_NOT_FOUND
                                : query_info(copying, options->successor_region,
                                             copying->recorded_in, true, &mirror, &why);
    if (status == ST_OK || status == ST_NOT_FOUND) {
        copying->has_mirror = status == ST_OK;
        copying->mirror_created_ns = mirror.created_ns;
        copying->has_record = tail_record_read_any(json_span_buf(&config), &copying->record);
        if (options->delivers && copying->has_record) {
            options->successor_seq = copying->record.after_seq;
        }
        copying->record.after_seq =
            copying->has_record ? copying->record.after_seq : options->successor_seq;
        copying->record = options->assumed != NULL ? *options->assumed : copying->record;
        status = ST_OK;
    }
    return status == ST_OK ? ST_OK : err_set(err, status, "%s", why.text);
}

static enum fs_status query_progress(struct copying *copying, struct err *err)
{
    const struct copying_options *options = &copying->options;
    API_REPLY(reply);
    struct json_span notes = {0};
    enum fs_status status =
        pair_store_read(options->api, options->successor_region, &reply, &notes, err);
    copying->progress = queue_progress_read(pair_note_find(notes, NOTE_COPIED, options->successor),
                                            json_span_buf(&copying->own_config));
    return status;
}

static enum fs_status query_own(struct copying *copying, struct queried_stream *out,
                                struct err *err)
{
    const struct copying_options *options = &copying->options;
    if (options->imports == NULL) {
        return query_info(copying, copying->read_region, options->stream, options->reads_queues,
                          out, err);
    }
    enum fs_status status = copying_load_refused(copying, err);
    *out = (struct queried_stream){
        .state = copying_imported(copying), .is_fenced = true, .keeps_all = true};
    return status;
}

enum query_part {
    QUERY_OWN,
    QUERY_RECORD,
    QUERY_SUCCESSOR,
    QUERY_PARTS
};

struct query {
    struct copying *copying;
    struct queried_stream *own, *successors;
    bool may_be_queue; /* the successor */
    enum fs_status statuses[QUERY_PARTS];
    struct err errs[QUERY_PARTS];
    bool was_denied[QUERY_PARTS]; /* only the thread of a request knows that */
    atomic_bool has_failed;
};

static void query_part(void *context, size_t part)
{
    struct query *query = context;
    struct copying *copying = query->copying;
    struct err *err = &query->errs[part];
    if (atomic_load(&query->has_failed)) {
        return;
    }
    query->statuses[part] =
        part == QUERY_OWN ? query_own(copying, query->own, err)
        : part == QUERY_RECORD
            ? query_record(copying, err)
            : query_info(copying, copying->options.successor_region, copying->options.successor,
                         query->may_be_queue, query->successors, err);
    if (query->statuses[part] != ST_OK) {
        query->was_denied[part] = api_was_denied(copying->options.api, err->text);
        atomic_store(&query->has_failed, true);
    }
}

/* Both streams and the record, in one round trip. */
static enum fs_status query_all(struct copying *copying, struct queried_stream *own,
                                struct queried_stream *successors, struct err *err)
{
    struct query query = {.copying = copying,
                          .own = own,
                          .successors = successors,
                          .may_be_queue =
                              copying_is_of_deleted(copying) || copying->options.reads_queues};
    api_together(copying->options.api, QUERY_PARTS, query_part, &query);
    for (size_t i = 0; i < QUERY_PARTS; i++) {
        if (query.was_denied[i]) {
            api_note_denial(copying->options.api, query.errs[i].text);
        }
        if (query.statuses[i] != ST_OK) {
            return err_set(err, query.statuses[i], "%s", query.errs[i].text);
        }
    }
    return ST_OK;
}

/* ---- reading ---- */

/* About how much a range holds, by the stream's average message. */
static uint64_t estimate_bytes(const struct stream_state *state, uint64_t first, uint64_t last)
{
    uint64_t count = last >= first ? last - first + 1 : 0;
    return count < state->messages ? state->bytes / state->messages * count : state->bytes;
}

struct stream_range copying_own_range(const struct copying *copying, uint64_t first, uint64_t last)
{
    return (struct stream_range){.region = copying->read_region,
                                 .stream = copying->options.stream,
                                 .first = first,
                                 .last = last,
                                 .bytes = estimate_bytes(&copying->state, first, last),
                                 .is_queue = copying->is_queue};
}

void copying_count_read(struct copying *copying)
{
    copying->read++;
    if (copying->options.read != NULL) {
        atomic_fetch_add(copying->options.read, 1);
    }
}

enum fs_status copying_scan(struct copying *copying, const struct copy_scan *scan, struct err *err)
{
    struct copy_reader reader;
    struct stream_message message = {0};
    const struct stream_range *range = &scan->range;
    if (range->first > range->last) {
        return ST_OK;
    }
    enum fs_status status = copy_reader_open(&reader, copying, range, scan->is_own, err);
    for (uint64_t first = 0; status == ST_OK;) {
        status = copying_is_stopping(copying)
                     ? err_set(err, ST_REFUSED, "stopped during the comparison")
                     : copy_reader_next(&reader, &message, err);
        if (status != ST_OK) {
            break;
        }
        held_range_add(scan->held, &message);
        status = scan->take(copying, &message, range->is_bare, err);
        *scan->read = status == ST_OK ? message.seq : *scan->read;
        copying_count_read(copying);
        first = first == 0 ? message.seq : first;
        copying_report_progress(copying, scan->what, message.seq - first + 1,
                                range->last >= first ? range->last - first + 1 : 0);
    }
    copy_reader_close(&reader);
    *scan->read = status == ST_END && *scan->read < range->last ? range->last : *scan->read;
    return status == ST_END ? ST_OK : status;
}

/* A key's delete marker is copied after its own TTL too, or the deleted value would stay. */
static bool is_expired(const struct copying *copying, const struct stream_message *message)
{
    const struct stream_message without_ttl = {.at_ns = message->at_ns};
    bool is_delete = stream_message_header(message, "KV-Operation") != NULL;
    int64_t expires_ns = copy_expires_ns(is_delete ? &without_ttl : message, copying->max_age_ns);
    return expires_ns != 0 && expires_ns <= wall_clock_earliest_ns();
}

/* A schedule is removed when it fires, so no comparison finds it, or its copy. */
static enum schedule_need decide_schedule(const struct copying *copying,
                                          const struct stream_message *message)
{
    return copying->schedules != NULL ? schedule_table_decide(copying->schedules, message)
                                      : SCHEDULE_UNRELATED;
}

static enum fs_status add_own(struct copying *copying, const struct stream_message *message,
                              struct stream_message *dated, struct err *err)
{
    const struct copying_options *options = &copying->options;
    uint64_t seq = options->is_tail_mirror ? tail_origin_seq(message) : message->seq;
    /* Long after a copy, the successor's limits may have removed it. What was left out stays so. */
    bool is_trusted = copying->is_successor_queue || options->assumed != NULL ||
                      copying->record.is_late || copying->record.has_left_out;
    bool is_recorded = copying->is_successor_queue && seq <= copying->progress.seq &&
                       message->at_ns <= copying->progress.at_ns;
    copying->newest_ns = message->at_ns > copying->newest_ns ? message->at_ns : copying->newest_ns;
    const struct copy_mark mark = {
        .origin_seq = seq,
        .label = options->label != NULL ? options->label(options->context, message->subject) : 0,
        .is_expired = is_expired(copying, message),
        .is_there = is_recorded || decide_schedule(copying, message) == SCHEDULE_SETTLED ||
                    (is_trusted && tail_record_covers(&copying->record, seq))};
    TRY(copying_identify(copying, dated, err));
    TRY(copy_index_add(copying->index, dated, err));
    copy_index_mark(copying->index, &mark);
    subject_search_add(copying->search, message->subject);
    if (copying->conditions != NULL && !conditions_add(copying->conditions, message, seq)) {
        return err_set(err, ST_NO_MEMORY, "out of memory for the messages' conditions");
    }
    return ST_OK;
}

/* A tail mirror replaces the header that shows the source, so there the subject decides. */
static bool is_sourced(const struct copying *copying, const struct stream_message *message)
{
    return copying->has_sources &&
           (copying->options.is_tail_mirror
                ? !subject_is_published(json_span_buf(&copying->config), message->subject)
                : copy_is_sourced(message));
}

/*
 * A queue that was created empty resumed each source after a saved position, so it never got the jobs that
 * were waiting before that. Nor can they be copied, because their subjects belong to the source.
 */
static bool is_passed_job(const struct copying *copying, const struct stream_message *message)
{
    struct source_header header;
    struct json_span consumers = json_span_buf(&copying->consumers);
    if (copying->options.imports == NULL || copying->options.successor_seq > 0 ||
        !copying->is_successor_queue ||
        !source_header_read(stream_message_header(message, SOURCE_HEADER), &header) ||
        queue_is_finished(consumers, copying->is_work_queue, message)) {
        return false;
    }
    struct json_list sources = json_list(json_span_buf(&copying->config), "sources");
    while (json_list_object(&sources)) {
        if (source_header_matches(&header, sources.item)) {
            return header.seq < json_u64(sources.item, "opt_start_seq");
        }
    }
    return false;
}

/* Of the replicated jobs, the failover has left out some that were given up. The folders still have them. */
static bool reads_given_up(const struct copying *copying)
{
    return copying->options.imports != NULL && !copying->options.delivers &&
           copying->record.given_up_until > 0;
}

/* Of the replicated messages, only those that the mirror dropped before a durable consumer had finished them. */
static bool takes_replicated(struct copying *copying, const struct stream_message *message)
{
    if (message->seq >= copying->record.mirror_first_seq || is_expired(copying, message)) {
        return false;
    }
    bool is_awaited = queue_is_awaited(json_span_buf(&copying->readers),
                                       json_span_buf(&copying->durables), message);
    if (!is_awaited || is_sourced(copying, message)) {
        copying->dropped++;
        return false;
    }
    return true;
}

static enum fs_status take_own(struct copying *copying, const struct stream_message *read,
                               bool is_bare, struct err *err)
{
    const struct stream_message stored = is_bare ? copy_without_payload(read) : *read;
    const struct stream_message *message = &stored;
    if (copying->after_ns != 0 && message->at_ns <= copying->after_ns) {
        return ST_OK;
    }
    const char *schedule = copying->schedules != NULL ? schedule_subject_of(message) : NULL;
    if (schedule != NULL && !schedule_table_knows(copying->schedules, schedule)) {
        strbuf_put_bytes(&copying->stranded_schedules, schedule, strlen(schedule) + 1);
        copying->lacks_schedules = true;
        return ST_OK;
    }
    if (reads_given_up(copying) && message->seq <= copying->options.successor_seq &&
        (message->seq > copying->record.given_up_until ||
         !queue_has_given_up(json_span_buf(&copying->consumers), message->seq))) {
        return ST_OK;
    }
    if (copying_reads_dropped(copying) && message->seq <= copying->options.successor_seq &&
        !takes_replicated(copying, message)) {
        return ST_OK;
    }
    struct stream_message dated = *message;
    enum fs_status status = copying->options.is_tail_mirror
                                ? tail_filter_take(&copying->filter, message, &dated.at_ns, err)
                                : ST_OK;
    if (status != ST_OK) {
        return status == ST_AGAIN ? ST_OK : status;
    }
    if (copying->options.is_tail_mirror && tail_origin_seq(message) > copying->mirrored_last) {
        copying->mirrored_last = tail_origin_seq(message);
    }
    if (is_passed_job(copying, message)) {
        copying->passed++;
        return ST_OK;
    }
    if ((!copying_is_of_deleted(copying) && replayed_take(copying->replayed, message)) ||
        (copy_is_by_server(message) && decide_schedule(copying, message) != SCHEDULE_NEEDED) ||
        is_sourced(copying, message)) {
        copying->by_server++;
        return ST_OK;
    }
    uint64_t most = copying->options.skips_most;
    if ((most == 0 || copying->finished < most) &&
        queue_is_finished(json_span_buf(&copying->consumers), copying->is_work_queue, message)) {
        copying->finished++;
        return ST_OK;
    }
    return add_own(copying, message, &dated, err);
}

/* Remember a replicated message, so that a replay of it is recognised. */
static enum fs_status take_before(struct copying *copying, const struct stream_message *message,
                                  bool, struct err *)
{
    (void)replayed_take(copying->replayed, message);
    return ST_OK;
}

static enum fs_status take_successors(struct copying *copying, const struct stream_message *message,
                                      bool is_bare, struct err *)
{
    copy_index_compare(copying->index, message, is_bare);
    if (message->seq >
        copying->successor_state.last_seq) { /* a bucket is read until it has caught up */
        copying->successor_state.last_seq = message->seq;
    }
    return ST_OK;
}

static enum fs_status take_payload(struct copying *copying, const struct stream_message *message,
                                   bool, struct err *)
{
    copy_index_supply(copying->index, message);
    return ST_OK;
}

/* Messages without an id are compared by their payloads, too. */
static enum fs_status compare_again(struct copying *copying, struct err *err)
{
    uint64_t read = 0, first = 0, last = 0;
    struct copy_scan scan = {.range = {.region = copying->options.successor_region,
                                       .stream = copying->options.successor,
                                       .is_queue = copying->is_successor_queue},
                             .what = "messages without an id compared",
                             .take = take_successors,
                             .read = &read};
    if (!copy_index_again(copying->index, &scan.range.first, &scan.range.last)) {
        return ST_OK;
    }
    scan.range.bytes = estimate_bytes(&copying->successor_state, scan.range.first, scan.range.last);
    enum fs_status status = ST_OK;
    if (copy_index_unread(copying->index, &first, &last)) {
        const struct copy_scan own = {.range = copying_own_range(copying, first, last),
                                      .what = "messages without an id read",
                                      .take = take_payload,
                                      .read = &read,
                                      .is_own = true};
        status = copying_scan(copying, &own, err);
    }
    if (status == ST_OK) {
        status = copying_scan(copying, &scan, err);
    }
    if (status != ST_OK) { /* the index is half matched, so start over */
        copying_forget(copying);
    }
    return status;
}

/*
 * Detect whether the fenced stream reused a replicated sequence for another message. If so,
 * *after_ns is the time of the last replicated message; otherwise 0. If the successor has dropped
 * that message, its next one is used, with SKEW_NS of tolerance because another region's clock
 * dated it.
 */
static enum fs_status find_overwritten(struct copying *copying, const struct stream_state *own,
                                       int64_t *after_ns, struct err *err)
{
    const struct copying_options *options = &copying->options;
    struct stored_message ours = {0}, theirs = {0};
    API_REPLY(reply);
    uint64_t last = own->last_seq < options->successor_seq ? own->last_seq : options->successor_seq;
    *after_ns = 0;
    if (last == 0 || own->messages == 0 || copying_is_of_deleted(copying)) {
        return ST_OK;
    }
    enum fs_status status = stored_message_query(options->api, copying->read_region,
                                                 options->stream, last, &reply, &ours, err);
    if (status == ST_OK && ours.seq <= options->successor_seq) {
        status = stored_message_query(options->api, options->successor_region, options->successor,
                                      options->successor_seq, &reply, &theirs, err);
    }
    int64_t skew_ns = theirs.seq == options->successor_seq ? 0 : SKEW_NS;
    if (status == ST_OK && theirs.seq >= options->successor_seq &&
        ours.at_ns > theirs.at_ns + skew_ns) {
        *after_ns = theirs.at_ns;
    }
    return status == ST_END ? ST_OK : status;
}

static enum fs_status read_replicated(struct copying *copying, struct err *err)
{
    uint64_t read = 0, replicated_seq = copying->replicated_seq;
    const struct copy_scan before = {
        .range = {.region = copying->read_region,
                  .stream = copying->options.stream,
                  .first = replicated_seq > REPLAYED_MOST ? replicated_seq - REPLAYED_MOST + 1 : 1,
                  .last = replicated_seq,
                  .is_bare = true},
        .what = "replicated messages read",
        .take = take_before,
        .read = &read,
        .is_own = true};
    enum fs_status status = copying_scan(copying, &before, err);
    if (status != ST_OK) {
        copying_forget(copying);
    }
    return status;
}

/* Choose the message of the fenced stream from which it is read. */
static void find_start(struct copying *copying, const struct queried_stream *own,
                       const struct queried_stream *successors)
{
    const struct copying_options *options = &copying->options;
    copying->filter = (struct tail_filter){.api = options->api,
                                           .tail = options->stream,
                                           .tail_region = copying->read_region,
                                           .stream = options->successor,
                                           .region = options->successor_region,
                                           .created_ns = successors->created_ns,
                                           .last_seq = successors->state.last_seq,
                                           .keeps_newest = successors->keeps_newest,
                                           .after_seq = options->successor_seq,
                                           .gap_seq = copying->record.gap_seq};
    if (options->is_tail_mirror) {
        uint64_t start = tail_filter_start(&copying->filter, &own->state);
        copying->replicated_seq = start > 0 ? start - 1 : 0;
    } else if (copying_reads_dropped(copying)) {
        copying->replicated_seq = tail_record_needed_after(&copying->record);
    } else {
        copying->replicated_seq =
            copying->after_ns == 0 && !reads_given_up(copying) ? options->successor_seq : 0;
    }
    copying->stream_read = copying->replicated_seq;
}

static enum fs_status create_index(struct copying *copying, const struct queried_stream *own,
                                   const struct queried_stream *successors, uint64_t tail_length,
                                   struct err *err)
{
    const struct copying_options *options = &copying->options;
    bool has_conditions = options->holds_conflicts && !successors->keeps_newest;
    /* There a queue's progress is one sequence, which cannot pass a message that stays behind. */
    bool holds_rest = !successors->keeps_all && (options->delivers || options->is_across_domains);
    const struct stream_config config = stream_config_of(json_span_buf(&copying->config));
    copying->conditions = has_conditions ? conditions_new(holds_rest) : NULL;
    copying->index = copy_index_new(&(struct copy_index_options){
        .stream = options->stream,
        .origin = options->is_tail_mirror ? options->successor : NULL,
        .old_tail = options->imports != NULL ? copying->old_tail : NULL,
        .expected = tail_length < own->state.messages ? tail_length : own->state.messages,
        .successor_seq = options->successor_seq,
        .keeps_newest = successors->keeps_newest,
        .has_counters = config.allow_msg_counter,
        .history = successors->keeps_all ? config.max_msgs_per_subject : 0,
        .live_seq = own->is_fenced ? successors->state.last_seq + 1 : 0,
        .most_bytes = copying->most_bytes,
        .doubts_names = options->delivers && !successors->keeps_newest,
        .conditions = copying->conditions});
    copying->replayed = replayed_new();
    bool lacks_conditions = has_conditions && copying->conditions == NULL;
    enum fs_status status = ST_OK;
    if (copying->index == NULL || copying->replayed == NULL || lacks_conditions) {
        status = err_set(err, ST_NO_MEMORY, "out of memory for the comparison");
    } else if (has_conditions && own->state.messages > 0) {
        status = copying_read_kept(copying, err);
    }
    if (status != ST_OK) {
        copying_forget(copying);
    }
    return status;
}

struct beginning {
    struct copying *copying;
    const struct queried_stream *own, *successors;
    uint64_t tail_length;
    enum fs_status status;
    struct err *err;
};

/* Either part may read from the servers. */
static void begin_part(void *context, size_t part)
{
    struct beginning *beginning = context;
    if (part == 0) {
        beginning->status = create_index(beginning->copying, beginning->own, beginning->successors,
                                         beginning->tail_length, beginning->err);
    } else {
        find_start(beginning->copying, beginning->own, beginning->successors);
    }
}

static enum fs_status begin(struct copying *copying, const struct queried_stream *own,
                            const struct queried_stream *successors, struct err *err)
{
    const struct copying_options *options = &copying->options;
    uint64_t tail_length = own->state.last_seq > options->successor_seq
                               ? own->state.last_seq - options->successor_seq
                               : 0;
    TRY(find_overwritten(copying, &own->state, &copying->after_ns, err));
    if (options->imports != NULL) {
        TRY(copying_read_heads(copying, err));
    }
    if (copying_reads_dropped(copying)) {
        TRY(copying_read_readers(copying, &successors->state, err));
    }
    copying->most_bytes = bulk_payload(options->api, options->successor_region);
    copying->by_server = copying->passed = copying->dropped = copying->mirrored_last = 0;
    copying->max_age_ns = (int64_t)stream_config_of(json_span_buf(&copying->config)).max_age_ns;
    copying->is_compared = copying->has_skipped = false;
    copying->has_sources =
        copying_is_of_deleted(copying) ? successors->has_sources : own->has_sources;
    copying->is_queue = !own->keeps_all;
    copying->is_successor_queue = !successors->keeps_all || successors->replaces_increments;
    copying->is_full = options->is_tail_mirror && own->is_full;
    copying->successor_read = successors->keeps_newest ? 0 : options->successor_seq;
    struct beginning beginning = {copying, own, successors, tail_length, ST_OK, err};
    api_together(options->api, 2, begin_part, &beginning);
    if (beginning.status != ST_OK) {
        return beginning.status;
    }
    if (!successors->keeps_newest && !copying->is_successor_queue) {
        copying_find_copies(copying, successors->state.last_seq);
    }
    copying->search = copying_may_search(copying, &successors->state) ? subject_search_new() : NULL;
    enum fs_status status = copying_read_schedules(copying, &successors->state, err);
    if (status != ST_OK) {
        copying_forget(copying);
        return status;
    }
    return tail_length > 0 && !copying->is_queue && !copying_is_of_deleted(copying)
               ? read_replicated(copying, err)
               : ST_OK;
}

/* Index what the fenced stream has gained. A queue's consumers may remove messages at any time. */
static enum fs_status read_own(struct copying *copying, struct err *err)
{
    struct copy_scan scan = {
        .range = copying_own_range(copying, copying->stream_read + 1,
                                   copying->state.messages > 0 ? copying->state.last_seq : 0),
        .what = "messages read",
        .take = take_own,
        .read = &copying->stream_read,
        .is_own = true};
    bool is_plain = copying->options.imports == NULL && !copying->is_queue;
    if (is_plain && copying->options.will_send && copying->is_fenced && copying->held == NULL) {
        scan.held = held_range_new(&scan.range);
    }
    scan.range.after_ns = copying->after_ns;
    scan.range.is_bare = is_plain && scan.held == NULL && scan.range.bytes > STREAM_SMALL_BYTES;
    enum fs_status status = copying_scan(copying, &scan, err);
    if (status == ST_OK && scan.held != NULL) {
        copying->held = scan.held;
    } else {
        held_range_free(scan.held);
    }
    return status;
}

static void end_search(struct copying *copying)
{
    subject_search_free(copying->search);
    copying->search = NULL;
}

/* Read what both streams have gained since the last comparison. */
static enum fs_status read_new(struct copying *copying, struct err *err)
{
    const struct copying_options *options = &copying->options;
    struct copy_scan successor = {.range = {.region = options->successor_region,
                                            .stream = options->successor,
                                            .first = copying->successor_read + 1,
                                            .last = copying->successor_state.last_seq,
                                            .is_queue = copying->is_successor_queue,
                                            .catches_up = copying->filter.keeps_newest,
                                            .is_bare = !copying->is_successor_queue},
                                  .what = "messages compared",
                                  .take = take_successors,
                                  .read = &copying->successor_read};
    struct copy_counts counts;
    successor.range.bytes =
        estimate_bytes(&copying->successor_state, successor.range.first, successor.range.last);
    TRY(read_own(copying, err));
    if (copying->lacks_schedules) {
        return ST_OK;
    }
    copy_index_trim(copying->index);
    copy_index_count(copying->index, &counts);
    /* What a queue still has proves nothing about a copy, but shows a write that a condition excludes. */
    bool has_conditions = conditions_exist(copying->conditions);
    if (copying->is_successor_queue ? has_conditions && counts.missing > 0
                                    : (copying->is_compared ? counts.missing : counts.all) > 0) {
        TRY(copying_search(copying, &successor, err));
    }
    TRY(compare_again(copying, err));
    if (has_conditions) {
        conditions_note_end(copying->conditions, copying->successor_state.last_seq);
        copy_index_find_conflicts(copying->index);
    }
    copying->is_compared = true;
    end_search(copying);
    return ST_OK;
}

static enum fs_status compare(struct copying *copying, struct err *err)
{
    const struct copying_options *options = &copying->options;
    struct queried_stream own = {.config = &copying->own_config},
                          successors = {.config = &copying->config};
    copying->read_region =
        options->is_across_domains || bulk_payload(options->api, options->region) > 0
            ? options->region
            : options->successor_region;
    enum fs_status status = query_all(copying, &own, &successors, err);
    if (status == ST_OK && successors.is_mirror) {
        status = err_set(err, ST_REFUSED, "%s is a mirror: nothing can be written to it",
                         options->successor);
    }
    bool has_grown = own.state.messages > 0 && own.state.last_seq > copying->stream_read;
    bool stays_fenced = copying->is_fenced && own.is_fenced;
    if (has_grown && !stays_fenced) {
        /* not fenced: new messages may match skipped ones of the successor */
        copying_forget(copying);
    }
    TRY(status);
    if (options->is_across_domains) {
        if (!successors.keeps_all) {
            TRY(query_progress(copying, err));
        }
        if (copying->index == NULL) {
            TRY(copying_begin_across(copying, !own.keeps_all, err));
        }
    }
    if (copying->index == NULL) {
        TRY(begin(copying, &own, &successors, err));
    }
    copying->state = own.state;
    copying->is_fenced = own.is_fenced;
    copying->successor_state = successors.state;
    return read_new(copying, err);
}

enum fs_status copying_compare(struct copying *copying, struct err *err)
{
    enum fs_status status = compare(copying, err);
    /* The first pass only finds the stranded schedules. An old stream that is not fenced may get more. */
    for (int pass = 0; copying->lacks_schedules; pass++) {
        copying->lacks_schedules = false;
        copying->reads_all_schedules = copying->reads_all_schedules || pass > 0;
        copying_forget(copying);
        if (status == ST_OK) {
            status = compare(copying, err);
        }
    }
    return status;
}

void copying_forget(struct copying *copying)
{
    copying_await_closer(copying);
    copying_release_held(copying);
    end_search(copying);
    copy_index_free(copying->index);
    replayed_free(copying->replayed);
    schedule_table_free(copying->schedules);
    copying->schedules = NULL;
    conditions_free(copying->conditions);
    copying->conditions = NULL;
    copying->index = NULL;
    copying->replayed = NULL;
}

enum fs_status copying_walk(struct copying *copying,
                            enum fs_status (*take)(void *context,
                                                   const struct stream_message *message,
                                                   enum copy_fate fate, struct err *err),
                            void *context, struct err *err)
{
    AUTO(copy_reader_close) struct copy_reader reader = {0};
    struct stream_message message;
    struct stream_range range =
        copying_own_range(copying, copying->replicated_seq + 1, copying->stream_read);
    range.after_ns = copying->after_ns;
    enum fs_status status = copy_reader_open(&reader, copying, &range, true, err);
    while (status == ST_OK) {
        status = copy_reader_next(&reader, &message, err);
        if (status == ST_OK && copy_index_has(copying->index, message.seq)) {
            status = take(context, &message, copy_index_fate(copying->index, message.seq), err);
        }
    }
    return status == ST_END ? ST_OK : status;
}

void copying_put_conflicts(const struct copying *copying, struct strbuf *out)
{
    copy_index_put_conflicts(copying->index, out);
}

void copying_count_labels(const struct copying *copying, struct copy_counts *out)
{
    copy_index_count_labels(copying->index, out);
}

void copying_state(const struct copying *copying, struct copying_state *out)
{
    const struct tail_filter *filter = &copying->filter;
    *out = (struct copying_state){.by_server = copying->by_server,
                                  .echoed = filter->copies,
                                  .copied = copying->copied,
                                  .copied_in_doubt = copying->copied_in_doubt,
                                  .renamed = copying->renamed,
                                  .overtaken = copying->overtaken,
                                  .is_refused_by_config = copying->is_refused_by_config,
                                  .held = copying->state,
                                  .successor_last = copying->successor_state.last_seq,
                                  .finished = copying->finished,
                                  .passed = copying->passed,
                                  .dropped = copying->dropped,
                                  .boundary = copying->boundary,
                                  .read = copying->read};
    if (copying->index != NULL) {
        copy_index_count(copying->index, &out->counts);
        out->lacks_conditions = copying->options.is_tail_mirror && copying->conditions != NULL &&
                                out->counts.missing > 0;
        copying_account(copying, out);
    }
}
