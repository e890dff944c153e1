/*
 * recent_ids.c - see recent_ids.h.
 *
 * Rules: writes wait for this, so a stream without recent messages is not read. A few messages are fetched
 *        together, because a consumer costs three round trips and two changes of the meta group.
 *        A swap reads the interim stream, because the copy of a queue has lost its finished jobs.
 *        It reads only what the copy has mirrored. With a later message's id, the copy would drop that
 *        message as a duplicate.
 * See:   step_fill.c
 */
#include "recent_ids.h"

#include <stdlib.h>
#include <string.h>

#include "actions/client/bulk.h"
#include "actions/reconcile/copy_message.h"
#include "actions/steps/names/step_unreserve.h"
#include "actions/streams/job_pages.h"
#include "actions/streams/stored_message.h"
#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/closed_mirror.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/small_json.h"

#define FEW_MESSAGES 64
#define FETCHES_MOST 3 /* round trips; each passes one gap */
#define ANSWER_NS (2 * NS_PER_S)

struct id_scan {
    struct api *api;
    struct stream_range range; /* what is left to read */
    int64_t since_ns;
    struct recent_ids *ids;
    size_t next; /* the place in ids->texts */
    struct err *err;
};

static enum fs_status add(struct id_scan *scan, const struct stream_message *message)
{
    struct recent_ids *ids = scan->ids;
    const char *id = stream_message_header(message, COPY_ID);
    if (id == NULL || id[0] == '\0' || message->at_ns <= scan->since_ns) {
        return ST_OK;
    }
    ids->texts = ids->texts != NULL ? ids->texts : (char **)calloc(CARRY_IDS_MOST, sizeof(char *));
    char *text = ids->texts != NULL ? strdup(id) : NULL;
    if (text == NULL) {
        return err_no_memory(scan->err);
    }
    free(ids->texts[scan->next]);
    ids->texts[scan->next] = text;
    scan->next = (scan->next + 1) % CARRY_IDS_MOST;
    ids->count += ids->count < CARRY_IDS_MOST ? 1 : 0;
    ids->longest = strlen(id) > ids->longest ? strlen(id) : ids->longest;
    return ST_OK;
}

/* A get returns the next message if its own is gone. Only the last get's is new then, and shows where to go on. */
static enum fs_status take_fetched(struct id_scan *scan, const struct nats_event *part,
                                   uint64_t seq, bool is_last)
{
    struct json_span reply = json_span(part->bytes, part->length);
    struct stream_message message = {.seq = scan->range.last + 1};
    enum fs_status status = ST_OK;
    TEXT_BUF(storage);
    if (json_u64(reply, "error.err_code") != JS_ERR_NO_MESSAGE &&
        !stored_message_decode(reply, &storage, &message)) {
        status =
            err_set(scan->err, ST_TIMEOUT, "%.255s did not return a message", scan->range.stream);
    } else if (message.seq <= scan->range.last && (is_last || message.seq == seq)) {
        status = add(scan, &message);
    }
    scan->range.first = is_last ? message.seq + 1 : scan->range.first;
    return status;
}

/* Fetch the start of the range, so many sequences at a time. */
static enum fs_status fetch_few(struct id_scan *scan, uint64_t most)
{
    const struct stream_range *range = &scan->range;
    AUTO(bulk_close_at) struct bulk *bulk = NULL;
    TRY(bulk_open_writer(scan->api, range->region, most, &bulk, scan->err));
    for (int round = 0; round < FETCHES_MOST && range->first <= range->last; round++) {
        uint64_t first = range->first, left = range->last - first + 1;
        uint64_t count = left < most ? left : most;
        for (uint64_t i = 0; i < count; i++) {
            TRY(bulk_get(bulk, range->stream, ">", first + i, i, scan->err));
        }
        for (uint64_t i = 0; i < count; i++) {
            AUTO_FREE struct nats_event *part = NULL;
            TRY(bulk_take(bulk, ANSWER_NS, &part, scan->err));
            TRY(take_fetched(scan, part, first + part->number, part->number == count - 1));
        }
    }
    return ST_OK;
}

static enum fs_status read_rest(struct id_scan *scan)
{
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct stream_message message;
    enum fs_status status = stream_reader_open(&reader, scan->api, &scan->range, scan->err);
    while (status == ST_OK && (status = stream_reader_next(reader, &message, scan->err)) == ST_OK) {
        status = add(scan, &message);
    }
    return status == ST_END ? ST_OK : status;
}

/* The part of a large job does not decode, so that job's id is left out. */
static enum fs_status take_page(void *context, struct page_id, struct json_span text, struct err *)
{
    TEXT_BUF(reply);
    TEXT_BUF(storage);
    for (struct json_lines lines = json_lines(text); json_lines_next(&lines);) {
        struct stream_message job;
        strbuf_reset(&reply);
        JSON_PUT(&reply, JSON_SPAN("message", lines.item));
        if (json_has(lines.item, "hdrs") &&
            stored_message_decode(json_span_buf(&reply), &storage, &job)) {
            TRY(add(context, &job));
        }
    }
    return ST_OK;
}

static uint64_t count_back(uint64_t seq)
{
    return seq > CARRY_IDS_MOST ? seq - CARRY_IDS_MOST + 1 : 1;
}

static int64_t window_start_ns(const struct step_ctx *ctx)
{
    return clock_wall_ns() - (int64_t)stream_config_of(step_body(ctx)).duplicate_window_ns;
}

/* What the reading needs of a STREAM.INFO. */
struct id_source {
    struct stream_state state;
    bool is_closed;
    bool has_pages; /* it is or was a queue's copy, so its older messages are there */
};

static struct id_source source_of(const struct stream_info *info)
{
    return (struct id_source){info->state, mirror_is_closed(info->config.raw),
                              queue_copy_is_or_was(info->config.raw)};
}

static enum fs_status read_ids(struct step_ctx *ctx, const char *stream, struct id_source source,
                               struct recent_ids *out, struct err *err)
{
    const struct stream_state *state = &source.state;
    /* The gap and the markers after it have no messages, so they do not count. */
    uint64_t unused = step_planned_u64(ctx, CARRY_GAP_END) + CARRY_IDS_MOST;
    uint64_t first = count_back(state->last_seq);
    uint64_t replicated = count_back(step_planned_u64(ctx, CARRY_REPLICATED));
    first = first <= unused && replicated < first ? replicated : first;
    struct id_scan scan = {.api = ctx->api,
                           .range = {.region = ctx->step->region,
                                     .stream = stream,
                                     .first = first > state->first_seq ? first : state->first_seq,
                                     .last = state->messages > 0 ? state->last_seq : 0,
                                     .is_bare = true,
                                     .is_closed = source.is_closed},
                           .since_ns = window_start_ns(ctx),
                           .ids = out,
                           .err = err};
    if (source.has_pages) {
        struct job_pages pages = {.api = ctx->api, .region = ctx->step->region, .copy = stream};
        TRY(job_pages_read_newest(&pages, (struct page_visitor){take_page, &scan}, err));
    }
    bool has_few = state->messages > 0 && state->messages <= FEW_MESSAGES &&
                   state->bytes <= STREAM_SMALL_BYTES;
    if (has_few) {
        TRY(fetch_few(&scan, state->messages));
    }
    return read_rest(&scan);
}

/* True if the interim stream got neither ids nor writes. ALIGN's marker is all that follows its gap then. */
static bool ends_with_gap(struct step_ctx *ctx, uint64_t last_seq)
{
    uint64_t gap_end = step_planned_u64(ctx, CARRY_GAP_END);
    API_REPLY(reply);
    struct stored_message next;
    return last_seq <= gap_end + 1 &&
           stored_message_query(ctx->api, ctx->step->region, ctx->step->expect,
                                step_planned_u64(ctx, CARRY_REPLICATED) + 1, &reply, &next,
                                NULL) == ST_END;
}

static enum fs_status read_interim(struct step_ctx *ctx, struct id_source source,
                                   struct recent_ids *out, struct err *err)
{
    return !source.has_pages && (source.state.last_seq < source.state.first_seq ||
                                 ends_with_gap(ctx, source.state.last_seq))
               ? ST_OK
               : read_ids(ctx, ctx->step->expect, source, out, err);
}

static struct id_source mirrored_part(const struct stream_info *interim,
                                      const struct stream_info *copy)
{
    struct id_source source = source_of(interim);
    uint64_t last_seq = copy->config.is_mirror ? copy->state.last_seq : 0;
    (void)step_read_mirrored(&copy->config, &last_seq);
    source.state.last_seq = last_seq < source.state.last_seq ? last_seq : source.state.last_seq;
    return source;
}

enum fs_status recent_ids_read(struct step_ctx *ctx, const struct stream_info *own,
                               struct recent_ids *out, struct err *err)
{
    enum fs_status status = ST_OK;
    if (!step_has_planned(ctx, CARRY_GAP_END)) {
        return ST_OK;
    }
    if (step_has_planned(ctx, PLAN_INTERIM)) {
        API_REPLY(reply);
        status = step_require(ctx, step_query_expected(ctx, &reply), err);
        const struct stream_info interim = step_info_of(&reply);
        if (status == ST_OK) {
            status = read_interim(ctx, mirrored_part(&interim, own), out, err);
        }
    } else if (source_of(own).has_pages || own->last_ns <= 0 ||
               own->last_ns > window_start_ns(ctx)) {
        status = read_ids(ctx, ctx->step->stream, source_of(own), out, err);
    }
    out->is_unread = status != ST_OK;
    return status;
}

void recent_ids_end(struct recent_ids *ids)
{
    for (size_t i = 0; i < ids->count; i++) {
        free(ids->texts[i]);
    }
    free((void *)ids->texts);
    *ids = (struct recent_ids){0};
}

/* ---- while the DRAIN waits ---- */

struct id_prefetch {
    pthread_t thread;
    struct step_ctx ctx; /* of the FILL */
    struct id_source source;
    struct recent_ids ids;
    bool is_read; /* set by the thread */
    bool is_confirmed;
};

static void *run_prefetch(void *context)
{
    struct id_prefetch *prefetch = context;
    prefetch->is_read =
        read_interim(&prefetch->ctx, prefetch->source, &prefetch->ids, NULL) == ST_OK;
    return NULL;
}

void recent_ids_prefetch(const struct step_ctx *ctx, const struct stream_info *fenced)
{
    const struct plan_step *fill = ctx->step + 1;
    if (ctx->handoff == NULL || step_index(ctx) + 1 >= ctx->options->step_count ||
        fill->kind != DO_FILL || plan_step_value(fill, PLAN_INTERIM) == NULL) {
        return;
    }
    struct id_prefetch *prefetch = ctx->handoff->ids == NULL ? calloc(1, sizeof(*prefetch)) : NULL;
    if (prefetch == NULL) {
        return;
    }
    prefetch->ctx =
        (struct step_ctx){.api = api_for_step(ctx->api, DO_FILL), .step = fill, .body = fill->body};
    prefetch->source = source_of(fenced);
    if (thread_start(&prefetch->thread, run_prefetch, prefetch, NULL) == ST_OK) {
        ctx->handoff->ids = prefetch;
    } else {
        free(prefetch);
    }
}

void recent_ids_confirm(const struct step_ctx *ctx, uint64_t last_seq)
{
    struct id_prefetch *prefetch = ctx->handoff != NULL ? ctx->handoff->ids : NULL;
    if (prefetch != NULL) {
        prefetch->is_confirmed =
            prefetch->ctx.step == ctx->step + 1 && prefetch->source.state.last_seq == last_seq;
    }
}

/* True if *out has all ids. The caller ends them in any case. */
static bool finish_prefetch(struct step_handoff *handoff, struct recent_ids *out)
{
    AUTO_FREE struct id_prefetch *prefetch = handoff != NULL ? handoff->ids : NULL;
    if (prefetch == NULL) {
        return false;
    }
    pthread_join(prefetch->thread, NULL);
    bool is_complete = prefetch->is_read && prefetch->is_confirmed;
    *out = prefetch->ids;
    handoff->ids = NULL;
    return is_complete;
}

bool recent_ids_take(const struct step_ctx *ctx, struct recent_ids *out)
{
    bool is_complete = finish_prefetch(ctx->handoff, out);
    if (!is_complete) {
        recent_ids_end(out);
    }
    return is_complete;
}

void recent_ids_discard(struct step_handoff *handoff)
{
    AUTO(recent_ids_end) struct recent_ids ids = {0};
    (void)finish_prefetch(handoff, &ids);
}
