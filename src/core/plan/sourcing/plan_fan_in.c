/*
 * plan_fan_in.c - steps that keep an origin's other copies and readers whole through a failover.
 *
 * Why:   another mirror of an origin, a stream that sources it, or a client that keeps its own
 *        position may have messages that the promoted mirror lacks. It would skip the new messages
 *        that get those sequences, and a copy would receive its own again from `reconcile`.
 * How:   FILL puts those messages into the mirror before it accepts writes, and leaves the sequences
 *        unused that a copy in the dead region, or a reader (plan_gap.c), may have. A stream with
 *        `sources` gets its name back without them, and ATTACH adds them when those have their
 *        names. RELINK keeps the surviving sourcing streams away from the new stream while that is
 *        incomplete. A source in another account is known only by its name, and cannot be read for
 *        FILL.
 * Rules: all steps are built from the move record, which also fixes the end of a gap once. Whether a
 *        stream has a FILL does not depend on its loss, because the plan's hash covers the steps.
 * See:   src/actions/steps; docs/variants/special-streams.md "Sources and other copies";
 *        tests/unit/core/plan/names/test_plan_reclaim.c
 */
#include <string.h>

#include "core/health/sourcing/sourcing_rows.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/moves/plan_move_copy.h"
#include "core/plan/moves/plan_unfinished.h"
#include "core/plan/plan_index.h"
#include "core/plan/plan_select.h"
#include "core/plan/promotion/plan_evacuate.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/plan/plan_source_values.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_streams.h"
#include "plan_carry.h"
#include "plan_gap.h"
#include "plan_sources.h"

#define UNREPLICATED_MOST 500000 /* reserving more sequences would delay the first write too long */

/* ---- finding the copies ---- */

struct search {
    struct plan_ctx *ctx;
    const struct plan_stream *stream;
    struct plan_array reachable, importers;
    const char *ahead;       /* the first copy that may have more than the mirror */
    const char *unreachable; /* the first copy that is not failed over, and does not respond */
    const char
        *starting_over; /* the first such copy that would source the new stream from its start */
    bool may_have_more; /* the origin may have had more than the mirror */
};

/* The origin's subjects if the copy stores its messages under them, else NULL. */
static const char *find_filters(const struct search *search, const struct stream_row *copy)
{
    const struct stream_config own =
        stream_config_of_text(plan_raws_of(search->ctx, search->stream).own);
    bool is_renamed =
        copy->raw_config == NULL || own.subject_transform.length > 0 || own.has_sources;
    for (struct json_list list = json_list(json_span_text(copy->raw_config), "sources");
         json_list_object(&list);) {
        is_renamed = is_renamed || (json_is_text(list.item, "name", search->stream->origin) &&
                                    json_has(list.item, "subject_transforms"));
    }
    return is_renamed ? NULL : search->stream->subjects;
}

/* holder has the messages of the sourcing stream: it is that stream, or one of its mirrors. */
static void put_sourced(struct search *search, const struct stream_row *sourcing,
                        const struct stream_row *holder)
{
    PLAN_ARRAY_ADD(&search->reachable, JSON_TEXT("name", holder->stream),
                   JSON_TEXT("kind", holder == sourcing ? "sourcing" : "mirror-of-sourcing"),
                   JSON_RAW("filter_subjects", find_filters(search, sourcing)));
}

/* Such a stream resumes its sources after their saved positions. */
static bool is_created_empty(struct plan_ctx *ctx, const struct stream_row *row)
{
    struct stream_fate fate;
    return plan_is_asked(ctx, row) && plan_fate_of(ctx, row, &fate) && fate.action == FATE_EMPTY;
}

static void take_sourcing(struct search *search, const struct stream_row *row)
{
    struct plan_ctx *ctx = search->ctx;
    const struct model *model = ctx->model;
    const char *name = JOIN(ctx->plan, "the sourcing stream ", row->stream);
    bool has_mirror = false;
    search->ahead = search->ahead == NULL && search->may_have_more ? name : search->ahead;
    if (plan_copy_responds(ctx, row)) {
        put_sourced(search, row, row);
        return;
    }
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        if (!model->mirrors[m].is_gone && plan_copy_responds(ctx, mirror)) {
            put_sourced(search, row, mirror);
            has_mirror = has_mirror || (mirror->region == ctx->to && !model->mirrors[m].is_partial);
        }
    }
    if (!has_mirror || !plan_is_asked(ctx, row)) {
        search->unreachable = search->unreachable != NULL ? search->unreachable : name;
        if (search->starting_over == NULL && !is_created_empty(ctx, row)) {
            search->starting_over = name;
        }
    }
}

static void take_mirror(struct search *search, uint32_t index)
{
    struct plan_ctx *ctx = search->ctx;
    const struct stream_row *row = &ctx->model->streams[index];
    if (text_equal(row->stream, search->stream->mirror) ||
        plan_supersedes(ctx, search->stream, row)) {
        return;
    }
    const char *name = JOIN(ctx->plan, "the mirror ", row->stream);
    bool is_ahead = row->last_seq > plan_replicated_seq(ctx, search->stream) ||
                    (!plan_copy_responds(ctx, row) && search->may_have_more);
    search->ahead = search->ahead == NULL && is_ahead ? name : search->ahead;
    if (!plan_copy_responds(ctx, row)) {
        search->unreachable = search->unreachable != NULL ? search->unreachable : name;
        return;
    }
    PLAN_ARRAY_ADD(&search->reachable, JSON_TEXT("name", row->stream), JSON_TEXT("kind", "mirror"),
                   JSON_INT("replicas", view_stream_replicas(ctx->model, index)));
}

/* After its region's death, only its config shows that a stream mirrors the origin. */
static bool is_dead_mirror(const struct search *search, const struct stream_row *row)
{
    struct json_span mirror = json_get(json_span_text(row->raw_config), "mirror");
    return !plan_copy_responds(search->ctx, row) && !json_has(mirror, "external") &&
           json_is_text(mirror, "name", search->stream->origin);
}

static void find_copies(struct search *search)
{
    const struct model *model = search->ctx->model;
    const struct plan_stream *stream = search->stream;
    uint32_t origin = model_find_stream(model, stream->account, stream->origin);
    for (uint32_t m = origin != ROW_NONE ? model->streams[origin].first_mirror : ROW_NONE;
         m != ROW_NONE; m = model->mirrors[m].sibling) {
        if (!model->mirrors[m].is_gone) {
            take_mirror(search, model->mirrors[m].stream);
        }
    }
    /* A move that was interrupted may have left a stream paused. */
    const char *paused = JOIN(search->ctx->plan, PLAN_PAUSED, stream->origin);
    uint32_t count = 0;
    const uint32_t *sourcing = plan_sourcing_rows(search->ctx, &count);
    for (uint32_t i = 0; i < count; i++) {
        const struct stream_row *row = &model->streams[sourcing[i]];
        if (!text_equal(row->account, stream->account)) {
            continue;
        }
        if (row->sources == NULL) {
            if (is_dead_mirror(search, row)) {
                take_mirror(search, sourcing[i]);
            }
        } else if (coverage_lists(row->sources, stream->origin) ||
                   coverage_lists(row->sources, paused)) {
            take_sourcing(search, row);
        }
    }
}

/*
 * The streams of other accounts that source the origin. No report says where an API prefix leads, so a
 * source of that name counts if it has lost contact. A wrong guess only pauses it during the copy.
 */
static void find_importers(struct search *search)
{
    struct plan_ctx *ctx = search->ctx;
    const struct model *model = ctx->model;
    const struct stream_row *last = NULL;
    for (uint32_t i = 0; i < model->sourcing.count; i++) {
        const struct sourcing_row *source = &model->sourcing.rows[i];
        const struct stream_row *row =
            source->external != NULL && text_equal(source->origin, search->stream->origin)
                ? sourcing_stream(model, source)
                : NULL;
        if (row == NULL || row == last || row->gone_mono_ns != NEVER ||
            text_equal(row->account, search->stream->account) ||
            (source->has_contact && plan_copy_responds(ctx, row))) {
            continue;
        }
        last = row;
        if (search->may_have_more) {
            const char *name =
                JOIN(ctx->plan, "the sourcing stream ", row->stream, " of account ", row->account);
            search->ahead = search->ahead != NULL ? search->ahead : name;
            search->unreachable = search->unreachable != NULL ? search->unreachable : name;
        }
        if (plan_copy_responds(ctx, row) &&
            !plan_lacks_login(model, &ctx->facts->logins, row->account)) {
            PLAN_ARRAY_ADD(&search->importers, JSON_TEXT("name", row->stream),
                           JSON_TEXT("account", row->account),
                           JSON_TEXT("account_key", view_account_key(model, row->account)),
                           JSON_TEXT("api", source->external));
        }
    }
}

/* Why the run cannot keep a copy whole, as a sentence. NULL if it can. */
static const char *find_harm(const struct search *search, bool is_bounded)
{
    struct plan_ctx *ctx = search->ctx;
    const struct plan_stream *stream = search->stream;
    const char *copy = is_bounded ? NULL : search->unreachable;
    const char *why = " by an unknown or very large number of messages";
    if (stream->is_promoted) {
        copy = search->ahead;
        why = ", which already accepts writes";
    } else if (stream_config_of_text(plan_raws_of(ctx, stream).copy).deny_purge) {
        copy = search->ahead;
        why = ", which has deny_purge";
    }
    if (copy != NULL) {
        return JOIN(ctx->plan, copy, " may be ahead of ", stream->mirror, why,
                    ", and would skip that many messages of the new ", stream->origin);
    }
    if (search->starting_over != NULL &&
        versions_any_from(ctx->model, ROW_NONE, 2, 15, 0) == TRI_YES) {
        return JOIN(ctx->plan, search->starting_over,
                    " is not failed over, and will receive all of ", stream->origin,
                    " a second time when its region returns");
    }
    return NULL;
}

void plan_take_other_copies(struct plan_ctx *ctx, struct plan_stream *stream, int64_t unreplicated)
{
    struct plan *plan = ctx->plan;
    bool is_bounded = unreplicated >= 0 && unreplicated <= UNREPLICATED_MOST;
    struct search search = {.ctx = ctx,
                            .stream = stream,
                            .reachable = plan_array(plan),
                            .importers = plan_array(plan),
                            .may_have_more = unreplicated != 0};
    find_copies(&search);
    find_importers(&search);
    bool has_gap = plan_choose_gap(ctx, stream);
    bool has_copies =
        search.reachable.count + search.importers.count > 0 || search.unreachable != NULL;
    int64_t margin = is_bounded ? GAP_FACTOR * unreplicated + GAP_MARGIN : 0;
    int64_t highest_seq = wide_add(wide_signed(plan_replicated_seq(ctx, stream)), margin);
    const char *copies =
        PLAN_JSON(plan, JSON_RAW("reachable", plan_array_end(&search.reachable)),
                  JSON_RAW("importers", plan_array_end(&search.importers)),
                  plan_gap_member(ctx, stream), JSON_BOOL(PLAN_PAUSES_CONSUMERS, true),
                  JSON_BOOL("has_unreachable", search.unreachable != NULL),
                  JSON_IF(is_bounded, JSON_INT("highest_seq", highest_seq)),
                  plan_carry_member(ctx, stream, has_copies));
    stream->naming.copies = has_copies || has_gap ? copies : NULL;
    stream->naming.ahead = find_harm(&search, is_bounded);
}

/* ---- steps ---- */

static struct json_list list_copies(const struct plan_stream *stream)
{
    return json_list(json_span_text(stream->record), PLAN_COPIES ".reachable");
}

/* Ends the mirroring, publishes what only the origin's other copies have, and leaves the gap. */
DEFINE_STEP_KIND(fill, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_COMMITS_PROMOTION);

void plan_add_fill(struct plan_ctx *ctx, const struct plan_stream *stream,
                   const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    const char *name = stream->successor;
    const char *copies =
        plan_keep_json(plan, json_get(json_span_text(stream->record), PLAN_COPIES));
    /* The second promotion of a reclaim has ctx->raws, and its mirror is complete. */
    if (copies == NULL || ctx->raws != NULL) {
        return;
    }
    struct json_list reachable = list_copies(stream);
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_FILL, "fill",
                json_list_object(&reachable)
                    ? JOIN(plan, "add to ", name, " the messages that only other copies of ",
                           stream->origin, " have, and skip the sequences that they may have")
                    : JOIN(plan, "advance ", name, " past the sequences that readers of ",
                           stream->origin, " may have"));
    step_sends(plan, step, JS_STREAM_UPDATE, name,
               plan_promoted_config(ctx, stream, stream->subjects, raws));
    step->expect = stream->origin;
    step_add_json(plan, step, PLAN_COPIES, copies);
    step_add_bool(plan, step, "has_sources", plan_sets(raws->own, "sources"));
    step_add_number(plan, step, PLAN_GAP, (uint64_t)stream->naming.gap.sequences);
    plan_put_carried_ids(plan, stream, step);
    if (stream->recipe == RECIPE_IN_PLACE) { /* it then reserves a living origin's subjects */
        plan_put_origin_servers(ctx, stream, step);
    }
}

/* STREAM.UPDATE of a sourcing stream that changes the name of one of its sources. */
DEFINE_STEP_KIND(relink, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_NEEDS_RECORD);

/* The step stays in the origin's account, and so in its lane. */
void plan_aim_at_sourcing(struct plan *plan, struct plan_step *step, struct json_span row)
{
    const char *name = plan_read_name(plan, row, "name");
    if (json_has(row, "account")) {
        step_extend_id(plan, step, plan_read_name(plan, row, "account"));
        step_add_json(plan, step, "importer", plan_keep_json(plan, row));
    } else {
        step->expect = name;
    }
    step_extend_id(plan, step, name);
}

struct plan_step *plan_add_relink(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  struct json_span row, const char *id, bool is_pause,
                                  const char *until)
{
    struct plan *plan = ctx->plan;
    const char *own = stream->origin, *paused = JOIN(plan, PLAN_PAUSED, own);
    const char *name = plan_read_name(plan, row, "name");
    const char *label = json_has(row, "account")
                            ? JOIN(plan, name, " of account ", plan_read_name(plan, row, "account"))
                            : name;
    struct plan_step *step =
        is_pause
            ? STEP_OF(ctx, stream, DO_RELINK, id, "stop ", label, " from sourcing ", own, until)
            : STEP_OF(ctx, stream, DO_RELINK, id, "let ", label, " source ", own, " again");
    step->stream = own;
    step->subject = JOIN(plan, JS_STREAM_UPDATE, name);
    step->body = PLAN_JSON(plan, JSON_TEXT("from", is_pause ? own : paused),
                           JSON_TEXT("to", is_pause ? paused : own));
    step->undo = "change the name of the source back";
    plan_aim_at_sourcing(plan, step, row);
    return step;
}

static void add_relink(struct plan_ctx *ctx, const struct plan_stream *stream, struct json_span row,
                       bool is_pause)
{
    (void)plan_add_relink(ctx, stream, row, is_pause ? "pause-source" : "resume-source", is_pause,
                          " until the new stream is complete");
}

static void add_relinks(struct plan_ctx *ctx, const struct plan_stream *stream, bool is_pause)
{
    for (struct json_list rows = list_copies(stream); json_list_object(&rows);) {
        if (json_is_text(rows.item, "kind", "sourcing")) {
            add_relink(ctx, stream, rows.item, is_pause);
        }
    }
    for (struct json_list rows =
             json_list(json_span_text(stream->record), PLAN_COPIES ".importers");
         json_list_object(&rows);) {
        add_relink(ctx, stream, rows.item, is_pause);
    }
}

/* A mirror whose origin was away waits up to two minutes between its attempts. */
static void add_nudges(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    for (struct json_list rows = list_copies(stream); json_list_object(&rows);) {
        if (!json_is_text(rows.item, "kind", "mirror") || json_u64(rows.item, "replicas") == 1) {
            continue;
        }
        const char *name = plan_read_name(plan, rows.item, "name");
        step_extend_id(plan, plan_add_nudge(ctx, stream, "nudge", name), name);
    }
}

/* For each source that this plan fails over, the last sequence that its mirror received. */
static const char *list_replicated(struct plan_ctx *ctx, const struct plan_stream *stream,
                                   const char *config)
{
    struct plan *plan = ctx->plan;
    struct plan_array sources = plan_array(plan);
    for (struct json_list rows = json_list(json_span_text(config), "sources");
         json_list_object(&rows);) {
        const struct plan_stream *source =
            plan_find_stream(plan, stream->account, plan_read_name(plan, rows.item, "name"));
        if (source != NULL && plan_has_steps(source, STEPS_MIRROR) &&
            source->naming.emptied == EMPTY_NOT_CHOSEN) {
            PLAN_ARRAY_ADD(&sources, JSON_TEXT("name", source->origin),
                           JSON_UINT("seq", plan_replicated_seq(ctx, source)));
        }
    }
    return plan_array_end(&sources);
}

/* STREAM.UPDATE that gives a stream its origin's sources, and removes its temporary subject. */
DEFINE_STEP_KIND(attach, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_AFTER_NAMES);

static void add_attach(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const char *config = plan_raws_of(ctx, stream).own;
    if (!plan_sets(config, "sources")) {
        return;
    }
    struct plan_step *step = STEP_OF(ctx, stream, DO_ATTACH, "attach", "give ", stream->origin,
                                     " its sources, each after its last copied message");
    step_sends(plan, step, JS_STREAM_UPDATE, stream->origin, plan_keep(plan, config));
    step->expect = stream->mirror;
    step->undo = "remove the sources from the stream's config";
    step_add_json(plan, step, PLAN_REPLICATED, list_replicated(ctx, stream, config));
    if (stream->naming.emptied != EMPTY_NOT_CHOSEN) {
        step->expect = stream->origin;
        step_add_json(
            plan, step, PLAN_POSITIONS,
            plan_keep_json(plan, json_get(json_span_text(stream->record), PLAN_POSITIONS)));
    }
}

void plan_add_fan_in(struct plan_ctx *ctx, const struct plan_stream *stream,
                     enum fan_in_phase phase)
{
    switch (phase) {
    case FAN_IN_BEFORE_ERASE:
        add_relinks(ctx, stream, true);
        break;
    case FAN_IN_AFTER_SWAP:
        add_relinks(ctx, stream, false);
        plan_add_mirror_relinks(ctx, stream, true);
        break;
    case FAN_IN_AFTER_NAMES:
        add_attach(ctx, stream);
        break;
    case FAN_IN_LAST:
        plan_add_mirror_relinks(ctx, stream, false);
        add_nudges(ctx, stream);
        break;
    }
}
