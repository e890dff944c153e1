/*
 * readiness_contact.c - which mirrors are in contact with their origins, for all mirror checks.
 *
 * Why:   without contact, a mirror's completeness and lag are unknown, whatever the survey saw.
 * How:   one pass over the model's mirrors in the standby, then those that only the survey lists.
 * Rules: CAUGHT UP and BEHIND are GO. STALLED is STOP, because a failover would lose all newer
 *        messages. ASLEEP is WARN, because it reconnects by itself or after a nudge.
 * See:   docs/reference/concepts.md "Verdicts"; docs/reference/checks.md "Checks"
 */
#include "core/guards/readiness_impl.h"
#include "core/health/mirrors/orphans.h"

#include "core/model/model_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"

#define FEED_COPY "start the observer, which feeds a queue's copy, or read its log"

static bool is_any_stalled(const struct ready_ctx *ctx, bool is_queue_copy)
{
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *row = &ctx->facts->streams[i];
        if (row->is_queue_copy == is_queue_copy &&
            ready_contact_of(ctx, row).state == MIRROR_STALLED) {
            return true;
        }
    }
    return false;
}

/* The remedy for a state; NULL if the mirror is in contact. */
static const char *remedy_of(const struct ready_ctx *ctx, enum mirror_state state)
{
    switch (state) {
    case MIRROR_STALLED:
        /* If mirrors have stalled too, the link explains both. */
        return is_any_stalled(ctx, true) && !is_any_stalled(ctx, false)
                   ? FEED_COPY
                   : ctx->strategy->words->repair_mirror;
    case MIRROR_ASLEEP:
        return "the mirror reconnects by itself, or at once with `farshore run nudge`";
    case MIRROR_LAST_KNOWN:
        return "the mirror or its origin no longer responds: see `farshore status`; the lag is "
               "unknown until both respond";
    case MIRROR_UNKNOWN:
        return "the mirror's lag is not known yet: observe longer, e.g. --for 15s, or restore the "
               "origin's region if it is down";
    case MIRROR_BEHIND:
    case MIRROR_CAUGHT_UP:
        break;
    }
    return NULL;
}

enum ready_result ready_of_mirror(enum mirror_state state)
{
    switch (state) {
    case MIRROR_CAUGHT_UP:
    case MIRROR_BEHIND:
        return READY_GO;
    case MIRROR_ASLEEP:
        return READY_WARN;
    case MIRROR_STALLED:
        return READY_STOP;
    case MIRROR_UNKNOWN:
    case MIRROR_LAST_KNOWN:
        break;
    }
    return READY_UNKNOWN;
}

static bool is_of_standby(const struct ready_ctx *ctx, const struct mirror_view *mirror)
{
    return ctx->standby != NULL && text_equal(mirror->region, ctx->standby);
}

static bool is_orphan(const struct ready_ctx *ctx, size_t index)
{
    const struct model *model = ctx->model;
    const struct stream_row *origin = &model->streams[model->mirrors[model->shown[index]].origin];
    struct stream_fate fate;
    return origin->gone_mono_ns != NEVER && fate_of_origin(model, index, &ctx->failover, &fate) &&
           fate_has(&fate, FATE_ORIGIN_DELETED) && text_equal(fate.region, ctx->primary);
}

bool ready_view_mirror(const struct ready_ctx *ctx, size_t index, struct mirror_view *out)
{
    view_mirror(ctx->model, index, out);
    return is_of_standby(ctx, out) && !is_orphan(ctx, index);
}

static void count_in(struct ready_ctx *ctx, enum mirror_state state, const char *account,
                     const char *stream)
{
    struct ready_group *group = &ctx->contact.groups[state];
    if (group->count < READY_GROUP_NAMES) {
        group->accounts[group->count] = account;
        group->streams[group->count] = stream;
    }
    group->count++;
}

void ready_contact_begin(struct ready_ctx *ctx)
{
    const struct fs_alloc *alloc = ctx->report->alloc;
    const struct ready_facts *facts = ctx->facts;
    if (facts->stream_count > 0) {
        ctx->contact.states =
            alloc_zeroed(alloc, facts->stream_count, sizeof(*ctx->contact.states));
        ctx->report->has_failed = ctx->report->has_failed || ctx->contact.states == NULL;
    }
    for (size_t i = 0; i < view_mirrors(ctx->model); i++) {
        struct mirror_view mirror;
        bool has_origin = ready_view_mirror(ctx, i, &mirror);
        if (!is_of_standby(ctx, &mirror)) {
            continue;
        }
        const struct ready_stream *row = ready_find_stream_in(
            facts, mirror.region, ready_account_key(ctx, mirror.account), mirror.stream);
        if (row != NULL && ctx->contact.states != NULL) {
            ctx->contact.states[row - facts->streams] =
                (struct ready_contact_of){.is_seen = true,
                                          .is_orphan = !has_origin,
                                          .state = mirror.state,
                                          .origin_break = mirror.origin_break,
                                          .rewritten = mirror.rewritten,
                                          .ahead = mirror.ahead,
                                          .index = i};
        }
        if (has_origin) {
            count_in(ctx, mirror.state, mirror.account, mirror.stream);
        }
    }
    for (uint32_t i = 0; i < facts->stream_count; i++) {
        const struct ready_stream *row = &facts->streams[i];
        if (row->origin != NULL && ctx->contact.states != NULL &&
            orphans_is_kept(ctx->model, row->region, ready_account_name(ctx, row->account),
                            row->name)) {
            ctx->contact.states[i].is_orphan = true;
        }
        if (ready_is_mirror(ctx, row) && !ready_contact_of(ctx, row).is_seen) {
            count_in(ctx, MIRROR_UNKNOWN, ready_account_name(ctx, row->account), row->name);
        }
    }
}

void ready_contact_end(struct ready_ctx *ctx)
{
    alloc_release(
        ctx->report->alloc, ctx->contact.states,
        ctx->contact.states != NULL ? ctx->facts->stream_count * sizeof(*ctx->contact.states) : 0);
    ctx->contact.states = NULL;
}

struct ready_contact_of ready_contact_of(const struct ready_ctx *ctx,
                                         const struct ready_stream *mirror)
{
    return ctx->contact.states != NULL ? ctx->contact.states[mirror - ctx->facts->streams]
                                       : (struct ready_contact_of){.state = MIRROR_UNKNOWN};
}

/* Append "STALLED (APP/A, APP/B, APP/C +2 more): REMEDY". */
static void add_group_remedy(struct ready_ctx *ctx, enum mirror_state state)
{
    const struct ready_group *group = &ctx->contact.groups[state];
    struct ready_number more;
    REMEDY(ctx, ctx->check->remedy.length > 0 ? "; " : "", name_of(&names_mirror_state, state),
           " (");
    for (uint32_t i = 0; i < group->count && i < READY_GROUP_NAMES; i++) {
        char name[READY_NAME_BYTES];
        REMEDY(ctx, i > 0 ? ", " : "",
               ready_stream_name(name, group->accounts[i], group->streams[i]));
    }
    if (group->count > READY_GROUP_NAMES) {
        REMEDY(ctx, " +", ready_print(&more, (int64_t)group->count - READY_GROUP_NAMES), " more");
    }
    REMEDY(ctx, "): ", remedy_of(ctx, state));
}

void ready_contact_remedy(struct ready_ctx *ctx)
{
    static const enum mirror_state worst_first[] = {MIRROR_STALLED, MIRROR_LAST_KNOWN,
                                                    MIRROR_UNKNOWN, MIRROR_ASLEEP};
    for (size_t i = 0; i < ARRAY_COUNT(worst_first); i++) {
        if (ctx->contact.groups[worst_first[i]].count > 0) {
            add_group_remedy(ctx, worst_first[i]);
        }
    }
}
