/*
 * check_mirrors.c - are the mirrors in contact, within the lag limit, and free to take over?
 *
 * How:   states and lags come from the model; streams and their subjects come from the survey.
 * See:   check_complete.c for missing messages
 */
#include <string.h>

#include "core/guards/readiness_impl.h"
#include "farshore/base/text.h"

/* ---- each mirror ---- */

bool ready_need_mirrors(struct ready_ctx *ctx)
{
    if (ctx->check->item_count > 0) {
        return true;
    }
    ready_raise_for(ctx, READY_UNKNOWN, READY_NO_MIRRORS);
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
    bool has_responded = mirror->contact_ns.trust != TRUST_UNKNOWN;
    ready_note_age(ctx, mirror->contact_ns.age_ns);
    ready_name_item(ctx, name, ready_account_key(ctx, mirror->account), mirror->stream);
    if (mirror->is_queue_copy && mirror->state == MIRROR_STALLED) {
        ITEM(ctx, READY_STOP, name, "STALLED, it does not get the new jobs of ", mirror->origin);
        return;
    }
    ITEM(ctx, ready_of_mirror(mirror->state), name, name_of(&names_mirror_state, mirror->state),
         ", last contact with its origin ",
         has_responded ? ready_print_time(&contact, mirror->contact_ns.number) : "never",
         has_responded ? " ago" : "", mirror->error != NULL ? ": " : "",
         mirror->error != NULL ? mirror->error : "");
}

/* Evaluate every known mirror of the standby. Without any, reports UNKNOWN and returns false. */
static bool each_view(struct ready_ctx *ctx,
                      void (*judge_one)(struct ready_ctx *ctx, const struct mirror_view *mirror))
{
    char name[READY_NAME_BYTES];
    for (size_t i = 0; i < view_mirrors(ctx->model); i++) {
        struct mirror_view mirror;
        if (ready_view_mirror(ctx, i, &mirror)) {
            judge_one(ctx, &mirror);
        }
    }
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *row = &ctx->facts->streams[i];
        if (ready_is_mirror(ctx, row) && !ready_contact_of(ctx, row).is_seen) {
            ITEM(ctx, READY_UNKNOWN, ready_name_item(ctx, name, row->account, row->name),
                 "UNKNOWN: the inventory scan found it, but it has not been sampled yet");
        }
    }
    if (ctx->check->item_count == 0) {
        ready_raise_for(ctx, READY_UNKNOWN,
                        ready_has_region(ctx, ctx->standby) ? READY_NO_MIRRORS
                                                            : (struct ready_cause){0});
        EVIDENCE(ctx, "no mirror was seen in the standby");
        return false;
    }
    return true;
}

static void check_fresh(struct ready_ctx *ctx)
{
    if (each_view(ctx, judge_fresh)) {
        ready_report_counts(ctx, "mirrors are in contact with their origins");
        ready_contact_remedy(ctx);
    }
}

const struct ready_check_def ready_check_fresh = {
    .id = "fresh",
    .title = "mirrors are in contact with their origins",
    .consequence = "If {primary} fails, the newest messages will be lost, because {mirrors} "
                   "stopped copying them.",
    .unknown = COULD_NOT_CHECK("whether the mirrors are copying new messages"),
    .run = check_fresh,
};

/* Check the limits in the stream's metadata. Returns true after reporting a violation. */
static bool violates_metadata_limits(struct ready_ctx *ctx, const char *name,
                                     const struct mirror_view *mirror,
                                     const struct ready_stream *row)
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
        ITEM(ctx, READY_WARN, name, "last contact with its origin ",
             ready_print_time(&is, mirror->contact_ns.number),
             " ago; its metadata seen-critical is ",
             ready_print_time(&limit, row->seen_critical_ns));
        return true;
    }
    if (row->peer_expect > 0 && row->peers != row->peer_expect) {
        ctx->cause = (struct ready_cause){
            .consequence =
                "After a failover, {mirrors} will not have the expected number of replicas.",
            .fix = "run `nats stream edit MIRROR --replicas N`, or correct the metadata"};
        ITEM(ctx, READY_WARN, name, "has ", ready_print(&is, row->peers),
             " replicas; its metadata peer-expect is ", ready_print(&limit, row->peer_expect));
        return true;
    }
    if (row->has_bad_monitor) {
        ctx->cause = (struct ready_cause){
            .consequence = "The lag of {mirrors} can exceed your limits unnoticed.",
            .fix = "correct the metadata with `nats stream edit MIRROR`"};
        ITEM(ctx, READY_WARN, name, "its io.nats.monitor.* metadata has invalid limits");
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
    const struct ready_stream *row =
        ready_find_stream_in(ctx->facts, mirror->region, key, mirror->stream);
    ready_name_item(ctx, name, key, mirror->stream);
    enum ready_result contact = ready_of_mirror(mirror->state);
    bool is_known = mirror->lag_ns.trust != TRUST_UNKNOWN;
    if (contact == READY_GO && !is_known) {
        ITEM(ctx, READY_UNKNOWN, name, "its lag is not known yet");
        return;
    }
    if (contact != READY_GO) {
        bool is_counted = contact != READY_UNKNOWN && mirror->lag_msgs.trust != TRUST_UNKNOWN;
        ctx->cause.follows = "fresh";
        ITEM(ctx, contact, name, name_of(&names_mirror_state, mirror->state),
             is_counted ? ", " : ": its lag is unknown",
             is_counted ? ready_print(&lag, mirror->lag_msgs.number) : "",
             !is_counted                    ? ""
             : mirror->lag_msgs.number == 1 ? " message behind, and receiving nothing"
                                            : " messages behind, and receiving nothing");
        return;
    }
    ready_note_age(ctx, mirror->lag_ns.age_ns);
    if (row != NULL && violates_metadata_limits(ctx, name, mirror, row)) {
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
        ITEM(ctx, READY_UNKNOWN, name, "behind since before this check began, by ",
             ready_print_time(&lag, mirror->lag_ns.number), " or more: observe longer");
        return;
    }
    ITEM(ctx, READY_GO, name, ready_print(&lag, mirror->lag_msgs.number),
         mirror->lag_msgs.number == 1 ? " message behind" : " messages behind");
}

static void check_lag(struct ready_ctx *ctx)
{
    if (!each_view(ctx, judge_lag)) {
        return;
    }
    ready_report_counts(ctx, "mirrors are within their limits");
    if (ready_count(ctx, READY_WARN) > ctx->contact.groups[MIRROR_ASLEEP].count) {
        REMEDY(ctx, "find out what slows the ", ctx->strategy->words->lagging,
               " or the mirror; a failover now would lose the messages not yet mirrored");
    }
    ready_contact_remedy(ctx);
}

const struct ready_check_def ready_check_lag = {
    .id = "lag",
    .title = "mirrors are within the lag objective",
    .consequence = "If {primary} fails, more messages may be lost than your limits allow.",
    .unknown = COULD_NOT_CHECK("how far the mirrors are behind"),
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
    const struct ready_finding *overlap = ready_find_finding(ctx, origin, "G8", NULL);
    if (overlap != NULL) {
        ITEM(ctx, overlap->result, name, overlap->text);
    } else if (subjects_are_fenced(origin->subjects)) {
        ctx->has_fenced = true;
        ITEM(ctx, READY_UNKNOWN, name, "its origin ", origin->name, " is fenced (",
             origin->subjects,
             "): its original subjects are only in the run's journal, and may be in use");
    } else {
        ITEM(ctx, READY_GO, name, "free: ", origin->subjects != NULL ? origin->subjects : "(none)");
    }
}

static void check_subjects(struct ready_ctx *ctx)
{
    if (!ready_each_mirror(ctx, judge_subjects)) {
        return;
    }
    ready_report_counts(ctx, "mirrors could take over their origins' subjects");
    if (ctx->has_fenced) {
        REMEDY(ctx, "unfence the fenced origins, or resume the run that fenced them");
    }
    const char *region = ready_unknown_region(ctx);
    if (region != NULL && ctx->check->result == READY_GO) {
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "; streams of ", region, " are not all known");
    }
    ready_need_plan(ctx);
}

const struct ready_check_def ready_check_subjects = {
    .id = "subjects",
    .title = "no other stream has the subjects that a promotion needs",
    .consequence = "If {primary} fails, the failover will be refused, because another stream has "
                   "the same subjects.",
    .unknown = COULD_NOT_CHECK("whether the mirrors could take over their origins' subjects"),
    .run = check_subjects,
};
