/*
 * check_mirrors.c - are the mirrors there, fresh, near, and free to take over?
 *
 * Why:   a failover promotes what is there: a stream without a mirror is lost.
 * How:   states and lags are the model's (they are asked each second); what streams exist, and what
 *        they capture, is the survey's.
 * See:   check_complete.c for whether they are whole
 */
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/view_coverage.h"
#include "readiness_impl.h"

/* ---- coverage ---- */

static bool is_accepted(const struct ready_ctx *ctx, const struct ready_stream *origin)
{
    char by_name[READY_NAME_BYTES];
    char by_key[READY_NAME_BYTES];
    ready_stream_name(by_name, ready_account_name(ctx, origin->account), origin->name);
    ready_stream_name(by_key, origin->account, origin->name);
    for (size_t i = 0; i < ctx->facts->accept_loss_count; i++) {
        const char *entry = ctx->facts->accept_loss[i];
        if (coverage_accepts(entry, strlen(entry), by_name) ||
            coverage_accepts(entry, strlen(entry), by_key)) {
            return true;
        }
    }
    return false;
}

/* The origin's mirror, if all its mirrors are in its own region. */
static const struct ready_stream *only_local_mirror(const struct ready_ctx *ctx,
                                                    const struct ready_stream *origin)
{
    const struct ready_stream *mirror = ready_any_mirror(ctx, origin);
    return mirror != NULL && text_equal(mirror->region, origin->region) ? mirror : NULL;
}

static void put_unprotected(struct ready_ctx *ctx, enum ready_result result,
                            const struct ready_stream *origin, const struct ready_stream *mirror)
{
    char name[READY_NAME_BYTES];
    ITEM(ctx, result, ready_name_item(ctx, name, origin->account, origin->name),
         "unprotected: the stream and its mirror ", mirror->name, " are both in ", origin->region);
}

/* A failover that keeps names leaves each stream beside its mirror. Returns how many there are. */
static uint32_t judge_outside_primary(struct ready_ctx *ctx)
{
    uint32_t before = ctx->check->item_count;
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *origin = &ctx->facts->streams[i];
        const struct ready_stream *local = only_local_mirror(ctx, origin);
        if (!text_equal(origin->region, ctx->primary) && local != NULL &&
            ready_is_application(ctx, origin) && !is_accepted(ctx, origin)) {
            put_unprotected(ctx, READY_WARN, origin, local);
        }
    }
    return ctx->check->item_count - before;
}

static void judge_coverage(struct ready_ctx *ctx, const struct ready_stream *origin)
{
    const struct ready_stream *local = only_local_mirror(ctx, origin);
    char name[READY_NAME_BYTES];
    enum coverage_copy how;
    const struct ready_stream *copy = ready_copy_of(ctx, origin, &how);
    ready_name_item(ctx, name, origin->account, origin->name);
    if (how == COPY_MIRROR && !copy->is_filtered) {
        ITEM(ctx, READY_GO, name, "mirror ", copy->name);
    } else if (ready_is_fenced(origin)) {
        ctx->has_fenced = true;
        ITEM(ctx, READY_WARN, name,
             "fenced: who took its place has its writes; fail back, or "
             "demote it");
    } else if (how == COPY_MIRROR && !is_accepted(ctx, origin)) {
        ITEM(ctx, READY_STOP, name, "mirror ", copy->name,
             " takes a part of it alone (filter or transforms): the rest would be lost");
    } else if (is_accepted(ctx, origin)) {
        ITEM(ctx, READY_GO, name, "no mirror; its loss is accepted by the configuration");
    } else if (how == COPY_SOURCING) {
        ITEM(ctx, READY_WARN, name, "sourced by ", copy->name,
             ": not judged, it may take a part alone, and no recipe promotes it");
    } else if (how == COPY_ELSEWHERE) {
        ITEM(ctx, READY_UNKNOWN, name, copy->name, " mirrors a stream of that name through ",
             copy->external, ": whether it is this one is not known");
    } else if (!ready_has_region(ctx, ctx->standby)) {
        ITEM(ctx, READY_UNKNOWN, name, "no mirror is known in ", ctx->standby,
             ", of which not all is known");
    } else if (local != NULL) {
        ctx->has_unprotected = true;
        put_unprotected(ctx, READY_STOP, origin, local);
    } else {
        ITEM(ctx, READY_STOP, name, "no mirror in ", ctx->standby, ": it would be lost whole");
    }
}

static void judge_primary(struct ready_ctx *ctx)
{
    struct ready_number lost;
    struct ready_number all;
    if (!ready_need_region(ctx, ctx->primary)) {
        return;
    }
    if (!ready_tells_anything(ctx, ctx->standby)) { /* a mirror that is known covers */
        (void)ready_need_region(ctx, ctx->standby);
        return;
    }
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        if (ready_is_origin(ctx, &ctx->facts->streams[i])) {
            judge_coverage(ctx, &ctx->facts->streams[i]);
        }
    }
    uint32_t stops = ready_count(ctx, READY_STOP);
    EVIDENCE(ctx, ready_print(&all, ctx->check->item_count), " streams in ", ctx->primary, ", ",
             ready_print(&lost, stops), " without a mirror and not accepted");
    ready_say_unknown(ctx, ", ");
    if (ready_count(ctx, READY_WARN) > 0) {
        EVIDENCE(ctx, ", ", ready_print(&lost, ready_count(ctx, READY_WARN)),
                 " only sourced, or fenced: not judged");
    }
    if (ctx->has_fenced) {
        REMEDY(ctx, "`farshore run failback` brings fenced streams home, with all that they hold");
    } else if (stops > 0 || ready_count(ctx, READY_WARN) > 0) {
        REMEDY(ctx, "create their mirrors in ", ctx->standby,
               " with `farshore setup --mirrors`, or list them under objectives.accept_loss");
    }
}

static void check_coverage(struct ready_ctx *ctx)
{
    struct ready_number number;
    judge_primary(ctx);
    if (ctx->has_unprotected) {
        ADD_REMEDY(ctx,
                   "move a mirror that is beside its origin: nats stream edit MIRROR --cluster ");
        strbuf_put_shell(&ctx->check->remedy, ctx->standby);
    }
    uint32_t count = ctx->primary != NULL ? judge_outside_primary(ctx) : 0;
    if (count > 0) {
        EVIDENCE(ctx, "; ", ready_print(&number, count),
                 " unprotected, in one region with the mirror");
        ADD_REMEDY(ctx, "once ", ctx->primary,
                   " is back, `farshore plan failback` moves the unprotected streams there, ",
                   "and `farshore plan demote` their mirrors");
    }
}

const struct ready_check_def ready_check_coverage = {
    .id = "coverage",
    .title = "every stream of the primary has a mirror",
    .run = check_coverage,
};

/* ---- each mirror ---- */

bool ready_need_mirrors(struct ready_ctx *ctx)
{
    if (ctx->check->item_count > 0) {
        return true;
    }
    ready_raise(ctx, READY_UNKNOWN);
    EVIDENCE(ctx, "there is no mirror in ", ctx->standby);
    REMEDY(ctx, "create a mirror of each stream of the primary: `farshore setup --mirrors`");
    return false;
}

bool ready_each_mirror(struct ready_ctx *ctx,
                       void (*judge_one)(struct ready_ctx *ctx, const struct ready_stream *mirror))
{
    if (!ready_need_region(ctx, ctx->standby)) {
        return false;
    }
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        if (ready_is_mirror(ctx, &ctx->facts->streams[i])) {
            judge_one(ctx, &ctx->facts->streams[i]);
        }
    }
    return ready_need_mirrors(ctx);
}

/* ---- fresh and lag: from the model ---- */

static void judge_fresh(struct ready_ctx *ctx, const struct mirror_view *mirror)
{
    char name[READY_NAME_BYTES];
    struct ready_number contact;
    bool is_heard = mirror->contact_ns.trust != TRUST_UNKNOWN;
    ready_rests_on(ctx, mirror->contact_ns.age_ns);
    ITEM(ctx, ready_of_mirror(mirror->state),
         ready_name_item(ctx, name, ready_account_key(ctx, mirror->account), mirror->stream),
         name_of(&names_mirror_state, mirror->state), ", heard of its origin ",
         is_heard ? ready_print_time(&contact, mirror->contact_ns.number) : "never",
         is_heard ? " ago" : "", mirror->error != NULL ? ": " : "",
         mirror->error != NULL ? mirror->error : "");
}

/* Every mirror of the standby that the model or the survey knows; false, and said, for none. */
static bool each_view(struct ready_ctx *ctx,
                      void (*judge_one)(struct ready_ctx *ctx, const struct mirror_view *mirror))
{
    char name[READY_NAME_BYTES];
    for (size_t i = 0; i < view_mirrors(ctx->model); i++) {
        struct mirror_view mirror;
        view_mirror(ctx->model, i, &mirror);
        if (ready_is_of_standby(ctx, &mirror)) {
            judge_one(ctx, &mirror);
        }
    }
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *row = &ctx->facts->streams[i];
        if (ready_is_mirror(ctx, row) && !ready_contact_of(ctx, row).is_seen) {
            ITEM(ctx, READY_UNKNOWN, ready_name_item(ctx, name, row->account, row->name),
                 "UNKNOWN: the survey lists it, and no sample of it has come");
        }
    }
    if (ctx->check->item_count == 0) {
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "no mirror was seen in the standby");
        return false;
    }
    return true;
}

static void check_fresh(struct ready_ctx *ctx)
{
    if (each_view(ctx, judge_fresh)) {
        ready_say_counts(ctx, "mirrors hear their origins");
        ready_contact_remedy(ctx);
    }
}

const struct ready_check_def ready_check_fresh = {
    .id = "fresh",
    .title = "mirrors hear their origins",
    .run = check_fresh,
};

/* The operators' own limits, where the stream's metadata gives them. True when one is broken. */
static bool break_own_limits(struct ready_ctx *ctx, const char *name,
                             const struct mirror_view *mirror, const struct ready_stream *row)
{
    struct ready_number is;
    struct ready_number limit;
    if (row->lag_critical > 0 && mirror->lag_msgs.trust != TRUST_UNKNOWN &&
        mirror->lag_msgs.number >= row->lag_critical) {
        ITEM(ctx, READY_WARN, name, ready_print(&is, mirror->lag_msgs.number),
             " messages behind; its metadata lag-critical is ",
             ready_print(&limit, row->lag_critical));
        return true;
    }
    if (row->seen_critical_ns > 0 && mirror->contact_ns.trust != TRUST_UNKNOWN &&
        mirror->contact_ns.number >= row->seen_critical_ns) {
        ITEM(ctx, READY_WARN, name, "heard of its origin ",
             ready_print_time(&is, mirror->contact_ns.number),
             " ago; its metadata seen-critical is ",
             ready_print_time(&limit, row->seen_critical_ns));
        return true;
    }
    if (row->peer_expect > 0 && row->peers != row->peer_expect) {
        ITEM(ctx, READY_WARN, name, "has ", ready_print(&is, row->peers),
             " replicas; its metadata peer-expect is ", ready_print(&limit, row->peer_expect));
        return true;
    }
    if (row->has_bad_monitor) {
        ITEM(ctx, READY_WARN, name, "its metadata io.nats.monitor.* cannot be read as limits");
        return true;
    }
    return false;
}

static void judge_lag(struct ready_ctx *ctx, const struct mirror_view *mirror)
{
    char name[READY_NAME_BYTES];
    struct ready_number lag;
    struct ready_number limit;
    const char *key = ready_account_key(ctx, mirror->account);
    const struct ready_stream *row = ready_find_stream(ctx->facts, key, mirror->stream);
    ready_name_item(ctx, name, key, mirror->stream);
    enum ready_result contact = ready_of_mirror(mirror->state);
    bool is_known = mirror->lag_ns.trust != TRUST_UNKNOWN;
    if (contact == READY_GO && !is_known) {
        ITEM(ctx, READY_UNKNOWN, name, "its lag cannot be told yet");
        return;
    }
    if (contact != READY_GO) {
        bool is_counted = contact != READY_UNKNOWN && mirror->lag_msgs.trust != TRUST_UNKNOWN;
        ITEM(ctx, contact, name, name_of(&names_mirror_state, mirror->state),
             is_counted ? ", " : ": its lag cannot be told",
             is_counted ? ready_print(&lag, mirror->lag_msgs.number) : "",
             is_counted ? " messages behind and it hears of no more" : "");
        return;
    }
    ready_rests_on(ctx, mirror->lag_ns.age_ns);
    if (row != NULL && break_own_limits(ctx, name, mirror, row)) {
        return;
    }
    bool is_metered = row != NULL && row->lag_critical > 0;
    if (!is_metered && mirror->lag_ns.number > ctx->facts->lag_warn_ns) {
        ITEM(ctx, READY_WARN, name, mirror->is_lag_at_least ? "at least " : "",
             ready_print_time(&lag, mirror->lag_ns.number), " behind; objectives.lag_warn is ",
             ready_print_time(&limit, ctx->facts->lag_warn_ns));
        return;
    }
    if (!is_metered && mirror->is_lag_at_least && mirror->lag_msgs.number > 0) {
        ITEM(ctx, READY_UNKNOWN, name, "behind since before we looked, ",
             ready_print_time(&lag, mirror->lag_ns.number), " at least: observe longer");
        return;
    }
    ITEM(ctx, READY_GO, name, ready_print(&lag, mirror->lag_msgs.number), " messages behind");
}

static void check_lag(struct ready_ctx *ctx)
{
    if (!each_view(ctx, judge_lag)) {
        return;
    }
    ready_say_counts(ctx, "mirrors are within their limits");
    if (ready_count(ctx, READY_WARN) > ctx->contact.groups[MIRROR_ASLEEP].count) {
        REMEDY(ctx, "find what slows the link or the mirror; a failover now loses the lag");
    }
    ready_contact_remedy(ctx);
}

const struct ready_check_def ready_check_lag = {
    .id = "lag",
    .title = "mirrors are within the lag objective",
    .run = check_lag,
};

/* ---- subjects ---- */

static void judge_subjects(struct ready_ctx *ctx, const struct ready_stream *mirror)
{
    char name[READY_NAME_BYTES];
    const struct ready_stream *origin = ready_origin_of(ctx, mirror);
    ready_name_item(ctx, name, mirror->account, mirror->name);
    if (origin == NULL || !origin->has_config) {
        ITEM(ctx, READY_UNKNOWN, name, "the subjects of its origin ", mirror->origin,
             " are not known");
        return;
    }
    const struct ready_stream *const skip[2] = {origin, mirror};
    const struct ready_stream *other =
        ready_find_overlap(ctx->facts, mirror->account, origin->subjects, skip);
    if (other != NULL) {
        ITEM(ctx, READY_STOP, name, "its future subjects ", origin->subjects, " overlap ",
             other->subjects, " of ", other->name, " in ",
             other->region != NULL ? other->region : "?");
    } else if (ready_is_fenced(origin)) {
        ctx->has_fenced = true;
        ITEM(ctx, READY_UNKNOWN, name, "its origin ", origin->name, " is fenced (",
             origin->subjects, "): its own subjects stand in the run's journal, and may be taken");
    } else {
        ITEM(ctx, READY_GO, name, "free: ", origin->subjects != NULL ? origin->subjects : "(none)");
    }
}

static void check_subjects(struct ready_ctx *ctx)
{
    if (!ready_each_mirror(ctx, judge_subjects)) {
        return;
    }
    ready_say_counts(ctx, "mirrors would find their subjects free");
    if (ready_count(ctx, READY_STOP) > 0) {
        REMEDY(ctx, "take the subjects from the other stream: no server refuses the overlap "
                    "across domains, and both would store every message");
    }
    if (ctx->has_fenced) {
        REMEDY(ctx, ctx->check->remedy.length > 0 ? "; " : "",
               "give a fenced origin its subjects back, or go on with the run that fenced it");
    }
    const char *region = ready_unknown_region(ctx);
    if (region != NULL && ctx->check->result == READY_GO) {
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "; streams of ", region, " are not all known");
    }
}

const struct ready_check_def ready_check_subjects = {
    .id = "subjects",
    .title = "subjects are free for the mirrors",
    .run = check_subjects,
};
