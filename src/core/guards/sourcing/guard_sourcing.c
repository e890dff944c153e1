/*
 * guard_sourcing.c - name the copies that would repeat or skip messages, and that no step can protect.
 *
 * Facts: a source on a 2.15 edge starts again whenever its origin has another creation time: after a failover
 *        that keeps the name, after any move across domains, and in the move of a stream with a split
 *        identity (split_identity.h). A mirror compares only sequences. The hub cannot see an edge's version.
 * See:   guard_names.c; docs/variants/other-topologies.md "Edges"; tests/unit/core/plan/sourcing/test_plan_sources.c
 */
#include "guard_sourcing.h"

#include <string.h>

#include "core/plan/logins/plan_accounts.h"
#include "core/plan/plan_index.h"
#include "core/plan/sourcing/plan_sources.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_edges.h"

/* The sources of the origin on edges, as in struct evt_edge_copies; NULL if none is known. */
static const char *find_edge_sources(const struct model *model, const char *account,
                                     const char *origin)
{
    struct edges_view view;
    for (size_t at = 0; view_edges_next(model, &at, &view);) {
        if (view.sources != NULL && text_equal(view.stream, origin) &&
            text_equal(view.account, account)) {
            return view.sources;
        }
    }
    return NULL;
}

#define MIRROR_FIRST "mirror the stream on the edge, and source that mirror"

static bool may_report_identities(const struct model *model)
{
    return versions_any_from(model, ROW_NONE, 2, 15, 0) != TRI_NO;
}

/* ---- edges ---- */

static bool find_copies(const struct model *model, const struct plan_stream *stream,
                        struct edges_view *out)
{
    struct edges_view view;
    *out = (struct edges_view){0};
    for (size_t at = 0; view_edges_next(model, &at, &view);) {
        /* For some minutes after a move, both regions have a row. */
        if (text_equal(view.stream, stream->origin) && text_equal(view.account, stream->account) &&
            view.count > out->count) {
            *out = view;
        }
    }
    return out->count > 0;
}

static uint32_t count_names(const char *names)
{
    uint32_t count = names != NULL ? 1 : 0;
    for (const char *at = names; at != NULL && (at = strchr(at + 1, ' ')) != NULL;) {
        count++;
    }
    return count;
}

static const char *join_names(struct guard_ctx *ctx, const char *first, const char *second)
{
    if (first != NULL && second != NULL) {
        return GUARD_JOIN(ctx, first, " ", second);
    }
    const char *either = first != NULL ? first : second;
    return either != NULL ? either : "";
}

const char *guard_name_edge_copies(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    struct edges_view copies;
    struct ready_number number;
    if (!find_copies(ctx->model, stream, &copies)) {
        return "";
    }
    const char *names = join_names(ctx, copies.sources, copies.mirrors);
    uint32_t named = count_names(copies.sources) + count_names(copies.mirrors);
    if (copies.count <= named) {
        return GUARD_JOIN(ctx, " (", names, ")");
    }
    return GUARD_JOIN(ctx, " (", names, named > 0 ? " and " : "",
                      ready_print(&number, copies.count - named), " whose names are unknown)");
}

/* Does the stream that has the origin's name after the run have another creation time? */
static bool is_replaced(const struct guard_ctx *ctx, const struct plan_stream *stream)
{
    if (verb_has(ctx->plan->verb, VERB_LOSES_MESSAGES)) {
        return stream->naming.has_name && !stream->is_relocated;
    }
    return strategy_is_across_domains(ctx->plan->strategy);
}

#define START_AFTER_LAST                                                                           \
    "Remove that source now. After the run, add it again with an opt_start_seq after its last "    \
    "message. Or accept the duplicates."

/* A failover that reclaims a name also recreates the mirror. */
static void report_repeats(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    const char *own = find_edge_sources(ctx->model, stream->account, stream->origin);
    const char *of_mirror = plan_reclaims(stream)
                                ? find_edge_sources(ctx->model, stream->account, stream->mirror)
                                : NULL;
    if (own == NULL && of_mirror == NULL) {
        return;
    }
    FIND_BY_STREAM(
        ctx, "edge-repeats", stream, GUARD_WARN, stream->origin,
        (" gets another creation time, so a source on an edge with nats-server 2.15 stores "
         "all its messages again: "),
        join_names(ctx, own, of_mirror));
    SET_REMEDY(ctx, START_AFTER_LAST);
    guard_day(ctx)->check = "edges";
    guard_day(ctx)->remedy = MIRROR_FIRST;
}

static void note_reconcile(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    FIND_REASON(ctx, "edge-ahead", stream->account, stream->origin, GUARD_GO, 0, "the copies of ",
                stream->origin, " on edges", guard_name_edge_copies(ctx, stream),
                (" keep the unreplicated messages that they have, and get those again from a "
                 "reconcile"));
    guard_set_note(ctx);
    SET_REMEDY(ctx, "Let the applications on those edges ignore a repeated message.");
    guard_day(ctx)->check = "edges";
    guard_day(ctx)->remedy = "let the applications on edges ignore a repeated message";
}

static void note_unlisted(struct guard_ctx *ctx, const char *account)
{
    FIND_REASON(ctx, "edges-unlisted", NULL, NULL, GUARD_GO, 0,
                "the copies on the edges of account ", account,
                " are not listed: a source on an edge with nats-server 2.15 stores all messages "
                "again");
    guard_set_note(ctx);
    SET_REMEDY(ctx, "Look for such sources on the edges, and remove them until the run has ended.");
    guard_day(ctx)->check = "edges";
    guard_day(ctx)->remedy = "instead of a source on an edge, " MIRROR_FIRST;
}

void guard_report_edge_copies(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const char *unlisted = NULL;
    struct edges_view copies;
    size_t first = 0;
    if (!view_edges_next(ctx->model, &first, &copies)) {
        return;
    }
    bool compares = may_report_identities(ctx->model);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->lack != NULL || !is_replaced(ctx, stream)) {
            continue;
        }
        if (compares) {
            report_repeats(ctx, stream);
        }
        if (verb_has(plan->verb, VERB_LOSES_MESSAGES) && find_copies(ctx->model, stream, &copies)) {
            note_reconcile(ctx, stream);
        }
        if (compares && unlisted == NULL &&
            view_edges_unlisted(ctx->model, plan->from, stream->account) > 0) {
            unlisted = stream->account;
        }
    }
    if (unlisted != NULL) {
        note_unlisted(ctx, unlisted);
    }
}

/* ---- other accounts and the dead region in a failover ---- */

/* The run pauses an importer that survives, and attaches one that it fails over. Both need a login. */
static bool is_out_of_reach(const struct guard_ctx *ctx, const struct stream_row *row)
{
    const struct plan_stream *moved = plan_find_stream(ctx->plan, row->account, row->stream);
    return row->region == model_find_region(ctx->model, ctx->plan->from)
               ? moved == NULL || moved->lack != NULL
               : plan_lacks_login(ctx->model, &ctx->facts->logins, row->account);
}

static void report_importers(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    struct split_reader reader;
    for (uint32_t at = 0;
         split_next_reader(ctx->model, stream->account, stream->origin, &at, &reader);) {
        if (!text_equal(reader.stream->account, stream->account) &&
            is_out_of_reach(ctx, reader.stream)) {
            FIND_BY_STREAM(ctx, "importer-repeats", stream, GUARD_WARN, stream->origin,
                           " gets another creation time, so ", reader.stream->stream,
                           " of account ", reader.stream->account,
                           " may store all its messages again");
            SET_REMEDY(ctx,
                       "Give farshore an operator.app login in that account. A sourcing stream "
                       "in the dead region also needs a mirror. Or accept the duplicates.");
            guard_day(ctx)->remedy = "add an operator.app login in each account that sources a "
                                     "stream, and mirror its sourcing streams in the primary";
            return;
        }
    }
}

static void note_silent_copy(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    bool has_all = stream->loss.is_known && stream->loss.high == 0;
    if (!has_all && json_is_true(json_span_text(stream->record), PLAN_COPIES ".has_unreachable")) {
        FIND_REASON(ctx, "copy-ahead", stream->account, stream->origin, GUARD_GO, 0, "a copy of ",
                    stream->origin,
                    (" that the run cannot read keeps the unreplicated messages that it has, and "
                     "gets those again from a reconcile"));
        guard_set_note(ctx);
        SET_REMEDY(ctx, "Let that copy's readers ignore a repeated message, or create the copy "
                        "again after the reconcile.");
    }
}

void guard_report_importers(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    bool may_repeat = ctx->model->sourcing.count > 0 && may_report_identities(ctx->model);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (!plan_reclaims(&plan->streams[i])) {
            continue;
        }
        if (may_repeat) {
            report_importers(ctx, &plan->streams[i]);
        }
        note_silent_copy(ctx, &plan->streams[i]);
    }
}

/* ---- sourcing streams in a move ---- */

#define SPLIT " has replicas with different creation times"

static void warn_of_split(struct guard_ctx *ctx, const struct plan_stream *stream, const char *kind,
                          const char *const *copy)
{
    FIND_BY_STREAM(ctx, kind, stream, GUARD_WARN, stream->origin, SPLIT,
                   ", so after its move old messages may be stored again by ",
                   guard_store_parts(ctx->report, copy));
}

static void report_split(struct guard_ctx *ctx, const struct plan_stream *stream,
                         const struct stream_row *origin)
{
    const struct stream_row *repaired = NULL, *unreachable = NULL;
    const char *edges = find_edge_sources(ctx->model, origin->account, origin->stream);
    struct split_reader reader;
    for (uint32_t at = 0;
         split_next_reader(ctx->model, origin->account, origin->stream, &at, &reader);) {
        if (plan_can_update(ctx->model, ctx->facts, reader.stream)) {
            repaired = reader.stream;
        } else {
            unreachable = reader.stream;
        }
    }
    if (unreachable != NULL) {
        warn_of_split(ctx, stream, "split-unreachable",
                      TEXT_PARTS(unreachable->stream, " of account ", unreachable->account));
        SET_REMEDY(ctx, "Give farshore an operator.app login in that account, so that the run "
                        "repairs the source. The sourcing stream's region must respond.");
    }
    if (edges != NULL) {
        warn_of_split(ctx, stream, "split-edge", TEXT_PARTS("its sources on edges: ", edges));
        SET_REMEDY(ctx, START_AFTER_LAST);
    }
    if (repaired != NULL) {
        FIND_REASON(ctx, "split-repaired", stream->account, stream->origin, GUARD_GO, 0,
                    stream->origin, SPLIT,
                    ", so the run gives the streams that source it, such as ", repaired->stream,
                    ", an opt_start_seq after their last messages");
        guard_set_note(ctx);
        SET_REMEDY(ctx, "Do not update those streams until they have a new message from that "
                        "source: without the setting, they store all its messages again.");
    }
}

/* The stream in the domain that the writes leave is replaced by a new mirror. */
static void report_domain_readers(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan *plan = ctx->plan;
    uint32_t left = model_find_region(
        ctx->model, verb_has(plan->verb, VERB_RETURNS_HOME) ? plan->to : plan->from);
    struct split_reader reader;
    for (uint32_t at = 0;
         split_next_reader(ctx->model, stream->account, stream->origin, &at, &reader);) {
        if (reader.api != NULL || reader.stream->region == left) {
            FIND_BY_STREAM(ctx, "source-repeats", stream, GUARD_WARN, stream->origin,
                           " gets another creation time, so a stream that sources it, such as ",
                           reader.stream->stream, ", may store all its messages again");
            SET_REMEDY(ctx, START_AFTER_LAST);
            return;
        }
    }
}

void guard_report_moved_sources(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    bool is_across =
        strategy_is_across_domains(plan->strategy) && may_report_identities(ctx->model);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct stream_row *origin = plan_moving_origin(ctx->model, plan, &plan->streams[i]);
        if (origin != NULL && split_restored_ns(ctx->model, origin) != 0) {
            report_split(ctx, &plan->streams[i], origin);
        } else if (is_across && plan->streams[i].lack == NULL) {
            report_domain_readers(ctx, &plan->streams[i]);
        }
    }
}

uint32_t ready_report_splits(struct ready_ctx *ctx)
{
    const struct model *model = ctx->model;
    uint32_t count = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        char name[READY_NAME_BYTES];
        struct split_reader reader;
        uint32_t at = 0;
        if (row->stream == NULL || split_restored_ns(model, row) == 0) {
            continue;
        }
        const char *copy = split_next_reader(model, row->account, row->stream, &at, &reader)
                               ? reader.stream->stream
                               : find_edge_sources(model, row->account, row->stream);
        if (copy != NULL) {
            ctx->cause.consequence =
                "The streams that source {streams} may store old messages again, even without a "
                "failover.";
            ITEM(ctx, READY_WARN,
                 ready_name_item(ctx, name, view_account_key(model, row->account), row->stream),
                 "its replicas have different creation times, so after a leader change or a "
                 "restart ",
                 copy, " may source it again");
            count++;
        }
    }
    if (count > 0) {
        ADD_REMEDY(ctx,
                   "move each stream with different creation times by `farshore plan failback` "
                   "or `switchover`, which repairs it, and restart none of its servers before");
    }
    return count;
}
