/*
 * advice_text_mirrors.c - advice about mirrors and tail mirrors that are missing or broken.
 *
 * Rules: as in advice_text.c.
 */
#include <string.h>

#include "advice_text.h"
#include "core/model/model_impl.h"
#include "core/util/shell_word.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/health/fate.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_kept.h"

/* The model keeps no config of such a stream, so only `check` can tell whether `setup` would skip it. */
static bool is_work_queue(const struct model *model, const struct coverage_view *bare)
{
    uint32_t at = model != NULL ? model_find_stream(model, bare->account, bare->stream) : ROW_NONE;
    return at != ROW_NONE && model->streams[at].traits.is_work_queue;
}

static bool is_small_queue(const struct model *model, const struct coverage_view *bare)
{
    if (!is_work_queue(model, bare)) {
        return false;
    }
    const struct fate_options options = fate_as_configured(model);
    struct stream_fate fate;
    return stream_fate(model, model_find_stream(model, bare->account, bare->stream), &options,
                       &fate) &&
           fate.emptied == EMPTY_FOR_LIMIT;
}

void next_text_bare(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    struct observer_view observer = {0};
    char name[VIEW_QUALIFIED_BYTES];
    if (now->model != NULL) {
        view_observer(now->model, &observer);
    }
    out->setup = "--mirrors";
    SAY(out, "create a mirror of ");
    next_say_names(out, view_qualified(now->coverage.shown_account, now->coverage.stream, name),
                   now->coverage.bare);
    SAY(out, " in ", now->coverage.standby, ": a failover from ", region->name,
        now->coverage.bare > 1 ? " would lose all their messages" : " would lose all its messages");
    if (is_small_queue(now->model, &now->coverage)) {
        COST(out, "the queue's limit is too small for a mirror: raise it, install the gates, or "
                  "list the queue in failover.accept with the risk `empty`");
        return;
    }
    if (observer.warnings[WARNING_NO_ROOM] != NULL) {
        COST(out, "the observer's budget is used up: raise the account's limit or "
                  "copies.auto_mirror_share, or ");
    } else if (observer.warnings[WARNING_WORK_QUEUE] != NULL) {
        COST(out, "a mirror can take a work queue's jobs: to accept that, set "
                  "copies.auto_mirror_may_take_jobs, or ");
    } else if (is_work_queue(now->model, &now->coverage)) {
        COST(out, "run `farshore check` for the fix, because `setup --mirrors` skips a work queue "
                  "that a mirror would harm; or ");
    } else {
        COST(out, "run `farshore setup --mirrors`, or ");
    }
    COST(out, "list streams that may be lost under objectives.accept_loss");
}

void next_text_tailless(const struct next_region *region, struct next_view *out)
{
    out->setup = "--tail-mirrors";
    SAY(out, "run `farshore setup --tail-mirrors`: there is no tail mirror of ");
    next_say_names(out, region->tailless.first, region->tailless.count);
    out->is_cost_loss = true;
    COST(out, "until then a failover may lose the unreplicated messages for good");
}

static void cost_recreating(const char *mirror, struct next_view *out)
{
    COST(out, "run `nats stream rm ", shell_word_is_plain(mirror) ? mirror : "MIRROR",
         "`, then `farshore setup --mirrors`");
}

/* A restart replays the entry that stopped the replica, so it helps only if the disk was at fault. */
void next_text_broken(const struct next_region *region, struct next_view *out)
{
    bool has_origin = region->verdict == VERDICT_OK && region->is_broken_origin_up;
    out->region = region->target;
    SAY(out, has_origin ? "delete mirror " : "check the server log for mirror ");
    next_say_names(out, region->broken.first, region->broken.count);
    SAY(out, has_origin ? " and create it again" : "", ": it has no quorum, and its replica on ",
        region->broken_server, " has stopped");
    if (has_origin) {
        cost_recreating(region->broken.first, out);
        COST(out, "; until then ", region->broken_origin.stream,
             " cannot be failed over with its messages");
    } else {
        COST(out, "a restart helps only after a disk fault; otherwise wait for ", region->name,
             ", or give up the messages with `farshore plan failover --create-empty STREAM`");
    }
}

/* The deletion may have been meant, so the step has no command to paste. */
void next_text_stranded(const struct next_region *region, struct next_view *out)
{
    const struct stranded *stranded = &region->now->stranded;
    SAY(out, "move ");
    next_say_names(out, stranded->stream, stranded->count);
    SAY(out, " out of ", region->name,
        ": the clients that left with the other streams cannot reach ",
        stranded->count > 1 ? "them" : "it");
    COST(out, "run `farshore plan switchover --from ",
         shell_word_is_plain(region->name) ? region->name : "REGION", " --streams ",
         shell_word_is_plain(stranded->stream) ? stranded->stream : "STREAM",
         "`, or list local streams under objectives.accept_loss");
}

void next_text_orphaned(const struct next_region *region, struct next_view *out)
{
    const struct strategy *strategy = region->now->strategy;
    const char *origin = region->now->orphaned, *home = region->now->orphaned_region->name;
    SAY(out, "find out why ");
    next_say_names(out, origin, 1);
    SAY(out, " was deleted: only its mirror remains");
    if (life_next(strategy, VERB_PROMOTE, LIFE_ORPHANED) == NULL) {
        COST(out, "before you create the stream again, save the mirror with `nats stream "
                  "backup`, delete it, and remove its reserved subject with `nats stream "
                  "edit " PAIR_NOTES "`");
        return;
    }
    COST(out, "to restore it, run `farshore plan ",
         life_next(strategy, VERB_RECLAIM, LIFE_ORPHANED) != NULL ? "reclaim" : "promote",
         " --streams ", shell_word_is_plain(origin) ? origin : "STREAM", " --from ",
         shell_word_is_plain(home) ? home : "REGION", "`; otherwise ");
    COST(out, region->now->is_orphan_marked ? "run `farshore orphans --yes`"
                                            : "delete the mirror and any tail mirror");
}

void next_text_leaderless(const struct next_region *region, struct next_view *out)
{
    out->region = region->target;
    SAY(out, "check the server logs for mirror ");
    next_say_names(out, region->leaderless.first, region->leaderless.count);
    SAY(out, ": it has no leader");
    COST(out, "until then it copies nothing; if this lasts, ");
    cost_recreating(region->leaderless.first, out);
}

void next_text_empty_broken(const struct next_region *region, struct next_view *out)
{
    out->plan = "failover";
    out->creates_empty = true;
    out->account = region->broken_origin.account;
    out->stream = region->broken_origin.stream;
    SAY(out, "run `farshore plan failover --create-empty ");
    next_say_names(out, out->stream, 1);
    SAY(out, "`: its mirror has no quorum, and holds no message");
    COST(out, "the stream starts empty, without the messages that only its origin has");
}

void next_text_unmirrored(const struct next_region *region, struct next_view *out)
{
    char name[VIEW_QUALIFIED_BYTES];
    bool is_one = region->unmirrored == 1;
    out->verb = "failover";
    out->creates_empty = true;
    out->skips_others = region->remaining.count > 0;
    out->account = region->unmirrored_names[0].account;
    out->stream = region->unmirrored_names[0].stream;
    memcpy(out->more, region->unmirrored_names + 1, sizeof(out->more));
    SAY(out, "create ");
    next_say_names(out, view_qualified(out->account, out->stream, name), region->unmirrored);
    SAY(out, " empty in ", region->successor->name,
        is_one ? ", without its messages" : ", without their messages",
        is_one ? ": it is down, and has no mirror" : ": they are down, and have no mirror");
    COST(out, "to keep those messages, wait for ", region->name);
}
