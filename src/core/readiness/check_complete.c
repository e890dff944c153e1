/*
 * check_complete.c - has each mirror all that its origin has, up to its own last message?
 *
 * Why:   a failover promotes the mirror as it is: what the origin has and it has not is lost.
 * How:   what the origin went through is the model's (origin_break.c): one that was made again, or
 *        thrown back, holds other messages under the same sequences, however near the counts are.
 *        A console that came later sees only a mirror that is ahead of its origin.
 * Rules: holes are told by counts (holes.c), so that they hold under load. Gaps that may all be the
 *        origin's own deleted messages are GO, and said: streams that keep a value for each key
 *        have them on both sides. A purge is no loss: the mirror has more than its origin.
 * See:   tests/unit/core/readiness/test_readiness_complete.c
 */
#include "core/model/holes.h"
#include "readiness_impl.h"

/* ---- what its origin went through ---- */

/* An origin whose messages are others than its mirror's; false when it is not. */
static bool judge_break(struct ready_ctx *ctx, const struct ready_stream *mirror,
                        const struct ready_contact_of *contact, const char *name)
{
    struct ready_number count;
    enum ready_result least = ready_of_mirror(contact->state);
    if (contact->origin_break == ORIGIN_RECREATED) {
        ITEM(ctx, READY_STOP, name, "its origin ", mirror->origin,
             " was made again: it holds other messages than the mirror does");
    } else if (contact->origin_break == ORIGIN_THROWN_BACK && contact->rewritten > 0) {
        ITEM(ctx, READY_STOP, name, "its origin ", mirror->origin,
             " lost its newest messages and wrote ", ready_print(&count, contact->rewritten),
             " others in their place, which the mirror has not");
    } else if (contact->origin_break == ORIGIN_THROWN_BACK) {
        ITEM(ctx, least > READY_WARN ? least : READY_WARN, name, "its origin ", mirror->origin,
             " lost its newest messages: the mirror has them, and will not take what the origin "
             "writes in their place");
    } else if (contact->ahead > 0) {
        ITEM(ctx, least > READY_UNKNOWN ? least : READY_UNKNOWN, name, "holds ",
             ready_print(&count, contact->ahead), " messages that its origin ", mirror->origin,
             " has not: what that wrote since it lost them is not in the mirror, and not known");
    } else {
        return false;
    }
    ctx->has_break = true;
    return true;
}

/* ---- one mirror ---- */

/* Some are missing, or may be. */
static void put_holes(struct ready_ctx *ctx, const char *name, const struct ready_stream *origin,
                      const struct holes *holes)
{
    struct ready_number low;
    struct ready_number high;
    ready_print(&low, holes->low);
    ready_print(&high, holes->high);
    if (holes->low == holes->high) {
        ITEM(ctx, READY_WARN, name, "lacks ", low.text, " messages of ", origin->name,
             " beside its lag");
    } else if (holes->low > 0) {
        ITEM(ctx, READY_WARN, name, "lacks at least ", low.text, " messages of ", origin->name,
             " beside its lag, at most ", high.text);
    } else if (holes->head > 0) {
        ready_print(&high, holes->head);
        ITEM(ctx, READY_UNKNOWN, name, "begins ", high.text, " messages after ", origin->name,
             ": dropped by limits of its own, or never copied");
    } else {
        ITEM(ctx, READY_GO, name, "whole by counts: it has no more gaps than ", origin->name,
             " has deleted messages");
    }
}

static void judge_complete(struct ready_ctx *ctx, const struct ready_stream *mirror)
{
    char name[READY_NAME_BYTES];
    const struct ready_stream *origin = ready_origin_of(ctx, mirror);
    struct ready_contact_of contact = ready_contact_of(ctx, mirror);
    ready_name_item(ctx, name, mirror->account, mirror->name);
    if (judge_break(ctx, mirror, &contact, name)) {
        return;
    }
    if (origin == NULL || (!origin->is_leader && !ready_has_region(ctx, origin->region))) {
        ITEM(ctx, READY_UNKNOWN, name, "its origin ", mirror->origin, " told nothing");
        return;
    }
    if (mirror->is_filtered) {
        ITEM(ctx, READY_WARN, name, "takes a part of ", origin->name,
             " alone (filter or transforms): counts do not tell what it lacks");
        return;
    }
    enum ready_result result = ready_of_mirror(contact.state);
    struct holes holes;
    holes_between(&(struct holes_side){origin->first_seq, origin->last_seq, origin->msgs},
                  contact.origin_first_seq,
                  &(struct holes_side){mirror->first_seq, mirror->last_seq, mirror->msgs}, &holes);
    if (result != READY_GO) {
        struct ready_number missing;
        bool has_holes = holes.low > 0;
        ITEM(ctx, result, name, name_of(&names_mirror_state, contact.state),
             ": what it lacks by now cannot be told", has_holes ? "; it lacked " : "",
             has_holes ? ready_print(&missing, holes.low) : "",
             has_holes ? " messages beside its lag before" : "");
    } else if (holes.high > 0) {
        ctx->has_holes = ctx->has_holes || holes.low > 0 || holes.head > 0;
        put_holes(ctx, name, origin, &holes);
    } else {
        bool is_purged = contact.origin_break == ORIGIN_PURGED;
        ITEM(ctx, READY_GO, name, "whole up to its last message",
             is_purged ? "; its origin was purged, and it still has what that dropped" : "");
    }
}

static void check_complete(struct ready_ctx *ctx)
{
    if (!ready_each_mirror(ctx, judge_complete)) {
        return;
    }
    ready_say_counts(ctx, "mirrors have every message up to their last one");
    if (ctx->has_break) {
        REMEDY(ctx, "save what the mirror alone has (nats stream backup MIRROR), then delete the "
                    "mirror and make it again, so that it copies what its origin has now");
    }
    if (ctx->has_holes) {
        REMEDY(ctx, ctx->check->remedy.length > 0 ? "; " : "",
               "before 2.10 a mirror loses messages around deleted ones: delete the mirror and "
               "make it again while the origin lives; which are missing tells the list `deleted` "
               "of both: nats req '$JS.API.STREAM.INFO.NAME' '{\"deleted_details\":true}'");
    }
    ready_contact_remedy(ctx);
}

const struct ready_check_def ready_check_complete = {
    .id = "complete",
    .title = "mirrors are complete",
    .run = check_complete,
};
