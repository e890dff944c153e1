/*
 * plan_readers.c - decide which consumers move with the writes ("followers"), and which stay with
 * the mirror ("readers").
 *
 * Why:   a mirror may have consumers of its own, for local clients. After a switchover both kinds
 *        are on the promoted stream, and switching back has to separate them again.
 * How:   the promoted stream's metadata records when its newest reader was created. Newer consumers
 *        are followers. Readers are recreated on the new mirror, each at its old position.
 * Facts: stream metadata needs 2.10 or later. On older servers readers cannot be identified, and
 *        G28 warns.
 * See:   plan_move.c; tests/unit/core/plan/test_plan_readers.c
 */
#include <string.h>

#include "consumer_text.h"
#include "core/plan/moves/plan_unfinished.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/views/view_kept.h"

/* ---- consumers in the facts ---- */

/* The marker row before a stream's consumers, or NULL if its consumers were not queried. */
static const struct plan_consumer *find_marker_row(const struct plan_facts *facts,
                                                   const struct plan_stream *pair, bool is_mirror)
{
    const char *stream = is_mirror ? pair->mirror : pair->origin;
    const char *region = is_mirror ? pair->mirror_region : pair->origin_region;
    size_t low = 0;
    size_t high = facts->consumer_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct plan_consumer *row = &facts->consumers[middle];
        int order = plan_compare_names(row->account, row->stream, pair->account, stream);
        order = order != 0 ? order : plan_compare_regions(row->region, region);
        order = order == 0 && row->consumer != NULL ? 1 : order;
        if (order == 0) {
            return row;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return NULL;
}

/* The same stream's next consumer, or NULL after the last. */
static const struct plan_consumer *next_of(const struct plan_facts *facts,
                                           const struct plan_consumer *row)
{
    const struct plan_consumer *next = row + 1;
    return next < facts->consumers + facts->consumer_count && next->consumer != NULL ? next : NULL;
}

/* The mirror's first consumer. NULL with ctx->raws: a mirror that this plan creates has none. */
static const struct plan_consumer *first_reader(const struct plan_ctx *ctx,
                                                const struct plan_stream *stream)
{
    const struct plan_consumer *row =
        ctx->raws == NULL ? find_marker_row(ctx->facts, stream, true) : NULL;
    return row != NULL ? next_of(ctx->facts, row) : NULL;
}

static const struct plan_consumer *first_consumer(const struct plan_ctx *ctx,
                                                  const struct plan_stream *stream)
{
    const struct plan_consumer *row = find_marker_row(ctx->facts, stream, false);
    return row != NULL ? next_of(ctx->facts, row) : NULL;
}

/* The time up to which the consumers of the origin, or of its mirror, are readers. INT64_MIN if not set.
 * Across domains it is a note, except where an earlier release promoted the stream. */
static int64_t read_mark_of(const struct plan_ctx *ctx, const struct plan_stream *stream,
                            bool is_mirror)
{
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    struct json_span mark = plan_find_mark(json_span_text(is_mirror ? raws.copy : raws.now));
    struct kept_config notes = {0};
    int64_t mark_ns = 0;
    if (mark.length == 0 &&
        view_kept_config_in(ctx->model, is_mirror ? stream->mirror_region : stream->origin_region,
                            stream->account, PAIR_NOTES, &notes)) {
        mark = pair_note_find(json_span_text(notes.raw), NOTE_READERS,
                              is_mirror ? stream->mirror : stream->origin);
    }
    return json_get_time(mark, "", &mark_ns) ? mark_ns : INT64_MIN;
}

static int64_t read_mark(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    return read_mark_of(ctx, stream, false);
}

/* Across domains, a pod in the standby declares the origin's consumer on the mirror. The move gives that
 * one the position of the origin's, so it is no reader. */
static bool is_declared_early(const struct plan_ctx *ctx, const struct plan_stream *stream,
                              const struct plan_consumer *reader)
{
    const struct plan_consumer *row =
        strategy_is_across_domains(ctx->plan->strategy) ? first_consumer(ctx, stream) : NULL;
    while (row != NULL && strcmp(row->consumer, reader->consumer) != 0) {
        row = next_of(ctx->facts, row);
    }
    return row != NULL;
}

/* Was the origin, which is demoted, itself the mirror until a client promoted it? */
static bool is_former_mirror(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct model *model = ctx->model;
    if (!plan_spans_domains(stream) || !stream->is_promoted || plan_continues(stream)) {
        return false;
    }
    uint32_t origin = plan_origin_row(model, stream), other = plan_mirror_row(model, stream);
    return origin != ROW_NONE && other != ROW_NONE && model->streams[other].created_ns > 0 &&
           model->streams[origin].created_ns > model->streams[other].created_ns;
}

/* Does this consumer of the origin stay with it when it becomes a mirror? */
static bool is_reader(const struct plan_ctx *ctx, const struct plan_stream *stream,
                      const struct plan_consumer *row, int64_t mark_ns)
{
    if (row->created_ns <= mark_ns || !is_former_mirror(ctx, stream)) {
        return row->created_ns <= mark_ns;
    }
    const struct plan_consumer *other = first_reader(ctx, stream);
    while (other != NULL && strcmp(other->consumer, row->consumer) != 0) {
        other = next_of(ctx->facts, other);
    }
    return other == NULL;
}

/* Collect the followers and check their fit. The caller calls consumer_set_end(). */
static void fit_followers(const struct plan_ctx *ctx, const struct plan_stream *stream,
                          struct consumer_set *out)
{
    const struct consumer_pair pair = {.account = stream->account,
                                       .origin = stream->origin,
                                       .mirror = stream->mirror,
                                       .origin_region = stream->origin_region,
                                       .mirror_region = stream->mirror_region,
                                       .mirror_config = plan_raws_of(ctx, stream).copy,
                                       .is_promoted = stream->is_promoted,
                                       .is_adopted = plan_spans_domains(stream)};
    int64_t mark_ns = read_mark(ctx, stream);
    consumer_set_begin(out, ctx->model, &pair, ctx->plan->alloc);
    for (const struct plan_consumer *row = first_consumer(ctx, stream); row != NULL;
         row = next_of(ctx->facts, row)) {
        if (row->created_ns > mark_ns) {
            consumer_set_add(out, row->consumer, row->raw);
        }
    }
    consumer_set_fit(out);
    ctx->plan->has_failed = ctx->plan->has_failed || out->has_failed;
}

/* ---- lists of names ---- */

static void put_listed(struct strbuf *list, const char *name)
{
    strbuf_put(list, list->length > 0 ? ", " : "");
    strbuf_put(list, name);
}

/* Keep the list, and free the buffer. NULL if it has no name. */
static const char *end_list(struct plan *plan, struct strbuf *list)
{
    bool has_any = list->length > 0;
    const char *kept = plan_keep_end(plan, list);
    return has_any ? kept : NULL;
}

/* ---- the stream ---- */

/* Refuse a move that would cost a consumer its position: there is time to fix the cause. */
static const char *lack_of_fit(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    static const enum consumer_issue fatal[] = {CONSUMER_NEEDS_ACKS, CONSUMER_OVERLAPS,
                                                CONSUMER_OVER_LIMIT, CONSUMER_STARTS_OVER};
    struct consumer_set set;
    struct strbuf text;
    fit_followers(ctx, stream, &set);
    strbuf_init(&text, ctx->plan->alloc);
    for (size_t i = 0; i < ARRAY_COUNT(fatal) && text.length == 0; i++) {
        if (consumer_issue_put(&set, fatal[i], &text) > 0) {
            strbuf_put(&text, "; first ");
            strbuf_put(&text, consumer_issue_remedy(fatal[i]));
        }
    }
    consumer_set_end(&set);
    const char *lack = plan_keep_end(ctx->plan, &text);
    return lack[0] != '\0' ? lack : NULL;
}

const char *plan_obstacle_of_consumers(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_facts *facts = ctx->facts;
    int64_t mark_ns = read_mark(ctx, stream);
    if (find_marker_row(facts, stream, false) == NULL ||
        (!stream->is_unpaired && find_marker_row(facts, stream, true) == NULL)) {
        return "its consumers were not reported yet";
    }
    const struct plan_consumer *reader = first_reader(ctx, stream);
    const struct plan_consumer *row = first_consumer(ctx, stream);
    while (reader != NULL && row != NULL) { /* both lists are sorted by name */
        int order = strcmp(reader->consumer, row->consumer);
        if (order == 0 && row->created_ns > mark_ns && !is_declared_early(ctx, stream, reader)) {
            return JOIN(ctx->plan, "the stream and its mirror both have a consumer ", row->consumer,
                        ": consumer names must be unique on a stream");
        }
        reader = order <= 0 ? next_of(facts, reader) : reader;
        row = order >= 0 ? next_of(facts, row) : row;
    }
    return lack_of_fit(ctx, stream);
}

void plan_take_readers(struct plan_ctx *ctx, struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const struct plan_facts *facts = ctx->facts;
    const struct plan_consumer *row = first_reader(ctx, stream);
    bool needs_origin = !stream->naming.is_reclaimed; /* a reclaimed origin may be dead */
    stream->has_unreported_consumers =
        (needs_origin && find_marker_row(facts, stream, false) == NULL) ||
        find_marker_row(facts, stream, true) == NULL;
    struct strbuf names;
    strbuf_init(&names, plan->alloc);
    for (; row != NULL; row = next_of(facts, row)) {
        if (!is_declared_early(ctx, stream, row)) {
            put_listed(&names, row->consumer);
        }
    }
    stream->readers = end_list(plan, &names);
}

bool plan_knows_consumers(const struct plan_ctx *ctx, const struct plan_stream *stream,
                          bool is_mirror)
{
    return find_marker_row(ctx->facts, stream, is_mirror) != NULL;
}

const char *plan_list_consumers(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan_array list = plan_array(ctx->plan);
    for (const struct plan_consumer *row = first_consumer(ctx, stream); row != NULL;
         row = next_of(ctx->facts, row)) {
        PLAN_ARRAY_ADD(&list, JSON_RAW("config", row->raw));
    }
    return plan_array_end(&list);
}

const char *plan_mark_readers(struct plan_ctx *ctx, const struct plan_stream *stream,
                              const char *config)
{
    struct plan *plan = ctx->plan;
    const struct plan_consumer *row =
        verb_has(plan->verb, VERB_MOVES_LIVE) ? first_reader(ctx, stream) : NULL;
    int64_t newest_ns = INT64_MIN;
    char text[DURATION_TEXT_BYTES];
    for (; row != NULL; row = next_of(ctx->facts, row)) {
        newest_ns = row->created_ns > newest_ns && !is_declared_early(ctx, stream, row)
                        ? row->created_ns
                        : newest_ns;
    }
    if (newest_ns == INT64_MIN) {
        return plan_edit_mark(plan, config, NULL);
    }
    /* round up to a millisecond */
    (void)time_print_iso(text, newest_ns + NS_PER_MS);
    return plan_edit_mark(plan, config, plan_quote(plan, text));
}

/* ---- steps ---- */

void plan_add_followers(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    AUTO(consumer_set_end) struct consumer_set set = {0};
    fit_followers(ctx, stream, &set);
    for (uint32_t i = 0; i < set.count; i++) {
        const struct consumer_fit *row = &set.rows[i];
        struct plan_step *step = plan_add_consumer(ctx, stream, stream->successor, row->name,
                                                   plan_adapt_consumer(plan, &set, row));
        plan_title_adapted(plan, &set, row, step);
        step->title = JOIN(plan, step->title,
                           "; deliver_policy becomes by_start_sequence: applications must bind to "
                           "it, not create or update it");
        step_add_text(plan, step, "origin", stream->origin);
        step->expect_region = stream->origin_region; /* where its position is read */
    }
}

const char *plan_list_followers(struct plan_ctx *ctx, const struct plan_stream *stream,
                                const char **names)
{
    struct plan *plan = ctx->plan;
    struct plan_array list = plan_array(plan);
    struct consumer_set set;
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    fit_followers(ctx, stream, &set);
    for (uint32_t i = 0; i < set.count; i++) {
        const struct consumer_fit *row = &set.rows[i];
        const char *config = plan_adapt_consumer(plan, &set, row);
        if (json_is_text(json_span_text(config), "pause_until", PLAN_HANDED_OVER)) {
            config = EDITED(plan, config, {"pause_until", NULL});
        }
        PLAN_ARRAY_ADD(&list, JSON_TEXT("name", row->name), JSON_RAW("config", config));
        put_listed(&text, row->name);
    }
    consumer_set_end(&set);
    *names = plan_keep_end(plan, &text);
    return plan_array_end_if_any(&list);
}

const char *plan_list_readers(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    int64_t mark_ns = read_mark(ctx, stream);
    const struct plan_consumer *row = first_consumer(ctx, stream);
    struct plan_array list = plan_array(plan);
    for (; row != NULL; row = next_of(ctx->facts, row)) {
        if (is_reader(ctx, stream, row, mark_ns)) {
            plan_array_add(&list, JSON_TEXT(NULL, row->consumer));
        }
    }
    return plan_array_end_if_any(&list);
}

void plan_add_readers(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    int64_t mark_ns = read_mark(ctx, stream);
    const struct plan_consumer *row = first_consumer(ctx, stream);
    for (; row != NULL; row = next_of(ctx->facts, row)) {
        if (is_reader(ctx, stream, row, mark_ns)) {
            struct plan_step *step =
                plan_add_consumer(ctx, stream, stream->origin, row->consumer, row->raw);
            step_goes_to_origin(step, stream);
            step_add_bool(ctx->plan, step, PLAN_READER, true);
        }
    }
}

/* ---- readers in the record of a move ---- */

/* True if the consumer was on the mirror before the origin went down, and so is a reader. */
static bool is_interim_reader(const struct plan_ctx *ctx, const struct plan_stream *stream,
                              const struct plan_consumer *row)
{
    uint32_t at = plan_origin_row(ctx->model, stream);
    if (!stream->is_promoted || at == ROW_NONE) {
        return !stream->is_promoted;
    }
    const struct stream_row *origin = &ctx->model->streams[at];
    for (uint32_t c = origin->first_consumer; c != ROW_NONE; c = ctx->model->consumers[c].next) {
        if (strcmp(ctx->model->consumers[c].name, row->consumer) == 0) {
            return false;
        }
    }
    return row->created_ns <
           (origin->end.away_at_ns != 0 ? origin->end.away_at_ns : origin->last_ts_ns);
}

/* The consumer's last sampled ack floor, or 0. The step that deletes its stream rereads it. */
static uint64_t sampled_floor(const struct model *model, const struct plan_consumer *row)
{
    uint32_t stream = plan_find_row(model, row->region, row->account, row->stream);
    uint32_t at = stream != ROW_NONE ? model->streams[stream].first_consumer : ROW_NONE;
    while (at != ROW_NONE && strcmp(model->consumers[at].name, row->consumer) != 0) {
        at = model->consumers[at].next;
    }
    return at != ROW_NONE ? model->consumers[at].ack_seq : 0;
}

void plan_put_readers(struct plan_ctx *ctx, const struct plan_stream *stream, bool is_mirror,
                      const char *key, struct json_out *out)
{
    int64_t mark_ns = read_mark_of(ctx, stream, is_mirror);
    json_open(out, key, '[');
    for (const struct plan_consumer *row = (is_mirror ? first_reader : first_consumer)(ctx, stream);
         row != NULL; row = next_of(ctx->facts, row)) {
        bool is_wanted =
            is_mirror ? row->created_ns <= mark_ns : is_reader(ctx, stream, row, mark_ns);
        if (verb_has(ctx->plan->verb, VERB_LOSES_MESSAGES) ? is_interim_reader(ctx, stream, row)
                                                           : is_wanted) {
            JSON_ADD(out, JSON_NESTED(NULL, JSON_TEXT("name", row->consumer),
                                      JSON_RAW("config", row->raw),
                                      JSON_UINT("ack_seq", sampled_floor(ctx->model, row))));
        }
    }
    json_close(out, ']');
}

const char *plan_list_recorded_readers(struct plan *plan, const struct plan_stream *stream,
                                       const char *key)
{
    struct plan_array list = plan_array(plan);
    for (struct json_list rows = json_list(json_span_text(stream->record), key);
         json_list_object(&rows);) {
        plan_array_add(&list, JSON_TEXT(NULL, plan_read_name(plan, rows.item, "name")));
    }
    return plan_array_end_if_any(&list);
}

void plan_add_recorded_readers(struct plan_ctx *ctx, const struct plan_stream *stream,
                               const char *key, const char *target, const char *id)
{
    struct plan *plan = ctx->plan;
    for (struct json_list rows = json_list(json_span_text(stream->record), key);
         json_list_object(&rows);) {
        const char *name = plan_read_name(plan, rows.item, "name");
        struct plan_step *step = plan_add_consumer(ctx, stream, target, name,
                                                   plan_read_object(plan, rows.item, "config"));
        step->id = JOIN(plan, plan_step_id(plan, id, stream), ".", name);
        if (target == stream->origin) {
            step_goes_to_origin(step, stream);
        }
        step_add_bool(plan, step, PLAN_READER, true);
        step_add_number(plan, step, "ack_seq", json_u64(rows.item, "ack_seq"));
    }
}
