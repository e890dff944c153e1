/*
 * plan_select.c - resolve the names in --streams, --except and --waive against the streams of a plan, and
 * order those by failover.priority.
 *
 * Rules: a bare name that fits streams of several accounts selects none of them.
 * See:   include/farshore/core/util/stream_ref.h; tests/unit/core/plan/test_plan_select.c
 */
#include "plan_select.h"

#include <string.h>

#include "core/plan/moves/plan_relocate.h"
#include "core/util/line.h"
#include "farshore/base/text.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/views/view_account.h"
#include "plan_index.h"

#define HALF_MOVED_NAMED 3

bool plan_is_excepted(const struct plan_ctx *ctx, const char *account, const char *stream)
{
    for (size_t i = 0; i < ctx->request->excepted_count; i++) {
        if (stream_ref_matches(ctx->request->excepted[i], account,
                               view_account_key(ctx->model, account), stream)) {
            return true;
        }
    }
    return false;
}

bool plan_may_except(const struct plan_ctx *ctx, const struct stream_row *row)
{
    if (!verb_has(ctx->plan->verb, VERB_MOVES_LIVE | VERB_DEMOTES) || row->account == NULL ||
        row->gone_mono_ns != NEVER || row->mirror != ROW_NONE) {
        return false;
    }
    if (!verb_has(ctx->plan->verb, VERB_AFTER_FAILOVER)) {
        return row->region == ctx->from;
    }
    /* A promoted mirror goes by the name of its fenced origin. */
    return row->region == ctx->to ? !plan_is_successor(ctx->model, row)
                                  : row->region == ctx->from && row->successor != NULL;
}

/* The origins that a reference names. An unfinished move may have deleted the origin. */
static uint32_t count_origins(const struct plan_ctx *ctx, const char *ref)
{
    uint32_t origins = 0, moves = 0;
    for (uint32_t i = 0; i < ctx->plan->fate_count; i++) {
        const struct stream_fate *fate = &ctx->plan->fates[i];
        const char *key = view_account_key(ctx->model, fate->account);
        origins += stream_ref_matches(ref, fate->account, key, fate->stream) ? 1 : 0;
    }
    for (uint32_t i = 0; i < ctx->model->stream_count; i++) {
        const struct stream_row *row = &ctx->model->streams[i];
        if (row->account != NULL &&
            stream_ref_matches(ref, row->account, view_account_key(ctx->model, row->account),
                               row->stream) &&
            plan_may_except(ctx, row)) {
            origins++;
        }
    }
    for (size_t i = 0; i < ctx->facts->moves.count; i++) {
        const struct move_head *move = &ctx->facts->moves.rows[i].head;
        const char *account = view_account_name(ctx->model, move->account_key);
        moves += stream_ref_matches(ref, account, move->account_key, move->stream) ? 1 : 0;
    }
    return origins > 0 ? origins : moves;
}

static void name_half_moved(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    uint32_t count = 0;
    for (size_t i = 0; i < ctx->facts->moves.count; i++) {
        const struct move_head *move = &ctx->facts->moves.rows[i].head;
        const char *account = view_account_name(ctx->model, move->account_key);
        if (account != NULL && plan_is_excepted(ctx, account, move->stream) &&
            count++ < HALF_MOVED_NAMED) {
            plan->half_moved =
                JOIN(plan, count > 1 ? plan->half_moved : "", count > 1 ? ", " : "", move->stream);
        }
    }
    if (count > HALF_MOVED_NAMED) {
        plan->half_moved = JOIN(plan, plan->half_moved, " and ",
                                plan_print(plan, count - HALF_MOVED_NAMED), " more");
    }
}

void plan_check_exceptions(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    name_half_moved(ctx);
    if (ctx->request->excepted_count > 0 && ctx->request->stream_count > 0) {
        plan->lack = "choose either the streams that move, or those that are excepted";
    }
    for (size_t i = 0; i < ctx->request->excepted_count && plan->lack == NULL; i++) {
        const char *ref = ctx->request->excepted[i];
        uint32_t count = count_origins(ctx, ref);
        if (count != 1) {
            plan->lack = JOIN(
                plan, "cannot except ", plan_keep_clean(plan, ref), ": ", plan_present_region(plan),
                count == 0 ? " has no origin of that name"
                           : " has that name in several accounts; write ACCOUNT/NAME");
        }
    }
}

bool plan_is_named(const struct plan_ctx *ctx, const char *account, const char *key,
                   const char *stream)
{
    const struct plan_request *request = ctx->request;
    for (size_t i = 0; i < request->stream_count; i++) {
        if (stream_ref_matches(request->streams[i], account, key, stream)) {
            return true;
        }
    }
    return request->stream_count == 0 && !coverage_is_own(stream) &&
           !plan_is_excepted(ctx, account, stream);
}

bool plan_is_asked(const struct plan_ctx *ctx, const struct stream_row *row)
{
    return plan_is_named(ctx, row->account, view_account_key(ctx->model, row->account),
                         row->stream);
}

const char *plan_join_asked(struct plan *plan, const struct plan_request *request)
{
    if (request->stream_count == 0 ||
        verb_has(request->verb, VERB_ONLY_DNS | VERB_ONLY_KUBERNETES | VERB_NAMES_SERVER)) {
        return NULL;
    }
    struct strbuf list;
    strbuf_init(&list, plan->alloc);
    for (size_t i = 0; i < request->stream_count; i++) {
        strbuf_put(&list, i > 0 ? "," : "");
        stream_ref_put(&list, request->streams[i]);
    }
    return plan_keep_end(plan, &list);
}

/* The name under which the reference matches the stream; NULL when it does not. */
static const char *matching_name(const struct plan *plan, const struct plan_stream *stream,
                                 const char *ref)
{
    if (stream_ref_matches(ref, stream->account, stream->account_key, stream->origin)) {
        return stream->origin;
    }
    return verb_has(plan->verb, VERB_LISTS_MIRRORS) &&
                   stream_ref_matches(ref, stream->account, stream->account_key, stream->mirror)
               ? stream->mirror
               : NULL;
}

struct ref_search {
    const struct plan *plan;
    const char *ref;
    const struct plan_stream *first; /* if set, streams of its account do not count */
};

static bool is_match(const struct plan_stream *stream, const void *context)
{
    const struct ref_search *search = context;
    return matching_name(search->plan, stream, search->ref) != NULL &&
           (search->first == NULL || !text_equal(search->first->account, stream->account));
}

/* The first stream that the reference matches; NULL if none. */
static const struct plan_stream *find(const struct plan *plan, const char *ref, bool *is_ambiguous)
{
    const char *slash = strrchr(ref, '/');
    const char *name = slash != NULL ? slash + 1 : ref;
    struct ref_search search = {plan, ref, NULL};
    search.first = plan_find_named(plan, name, is_match, &search);
    *is_ambiguous = search.first != NULL && plan_find_named(plan, name, is_match, &search) != NULL;
    return search.first;
}

static void put_candidates(const struct plan *plan, const char *ref, struct strbuf *out)
{
    const char *account = NULL;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        const char *name = matching_name(plan, stream, ref);
        if (name != NULL && !text_equal(account, stream->account)) {
            strbuf_put_parts(out, (const char *const[]){account != NULL ? ", " : "",
                                                        stream->account, "/", name, NULL});
            account = stream->account;
        }
    }
}

bool plan_resolve(struct plan *plan, const char *ref)
{
    bool is_ambiguous = false;
    bool is_found = find(plan, ref, &is_ambiguous) != NULL;
    if (is_ambiguous) {
        struct strbuf text;
        strbuf_init(&text, plan->alloc);
        strbuf_put(&text, plan_keep_clean(plan, ref));
        strbuf_put(&text, " is a stream in several accounts; name one of: ");
        put_candidates(plan, ref, &text);
        plan->lack = plan_keep_end(plan, &text);
    }
    return is_found;
}

const struct plan_stream *plan_waived_stream(const struct plan *plan, const char *waiver)
{
    const char *colon = strchr(waiver, ':');
    bool is_ambiguous = false;
    const struct plan_stream *stream = colon != NULL ? find(plan, colon + 1, &is_ambiguous) : NULL;
    return is_ambiguous ? NULL : stream;
}

bool plan_put_waiver_candidates(const struct plan *plan, const char *waiver, struct strbuf *out)
{
    const char *colon = strchr(waiver, ':');
    bool is_ambiguous = false;
    if (colon != NULL && find(plan, colon + 1, &is_ambiguous) != NULL && is_ambiguous) {
        put_candidates(plan, colon + 1, out);
    }
    return is_ambiguous;
}

void plan_waiver_id(const struct plan *plan, const char *waiver, char *out, size_t out_bytes)
{
    const struct plan_stream *stream = plan_waived_stream(plan, waiver);
    line_set(out, out_bytes, waiver);
    char *colon = strchr(out, ':');
    if (stream != NULL && stream->name != NULL && colon != NULL) {
        colon[1] = '\0';
        line_add(out, out_bytes, stream->name);
    }
}

/* A switchover swaps origin and mirror, so the name of either one matches. */
static uint32_t rank_of(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct stream_priority *priority = &ctx->request->priority;
    uint32_t rank = 0;
    while (
        rank < priority->count &&
        !priority_matches(ctx->model, priority->entries[rank], stream->account, stream->origin) &&
        !priority_matches(ctx->model, priority->entries[rank], stream->account, stream->mirror)) {
        rank++;
    }
    return rank;
}

static void find_unmatched(struct plan_ctx *ctx)
{
    const struct stream_priority *priority = &ctx->request->priority;
    struct plan *plan = ctx->plan;
    for (size_t i = 0; i < priority->count; i++) {
        if (!priority_is_matched(ctx->model, priority->entries[i])) {
            const char *entry = plan_keep_clean(plan, priority->entries[i]);
            plan->unmatched =
                plan->unmatched != NULL ? JOIN(plan, plan->unmatched, ", ", entry) : entry;
        }
    }
}

void plan_order_streams(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    size_t ranks = ctx->request->priority.count;
    find_unmatched(ctx);
    if (ranks == 0 || plan->stream_count == 0) {
        return;
    }
    struct plan_stream *before = alloc_zeroed(plan->alloc, plan->stream_count, sizeof(*before));
    if (before == NULL) {
        plan->has_failed = true;
        return;
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        before[i] = plan->streams[i];
        before[i].rank = rank_of(ctx, &before[i]);
    }
    uint32_t count = 0;
    for (size_t rank = 0; rank <= ranks; rank++) {
        for (uint32_t i = 0; i < plan->stream_count; i++) {
            if (before[i].rank == rank) {
                plan->streams[count++] = before[i];
            }
        }
    }
    alloc_release(plan->alloc, before, plan->stream_count * sizeof(*before));
}

bool plan_is_origin_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct plan_stream *streams = rows;
    return plan_compare_names(streams[a].account, streams[a].origin, streams[b].account,
                              streams[b].origin) < 0;
}

bool plan_is_mirror_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct plan_stream *streams = rows;
    return plan_compare_names(streams[a].account, streams[a].mirror, streams[b].account,
                              streams[b].mirror) < 0;
}
