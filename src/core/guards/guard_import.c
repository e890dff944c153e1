/*
 * guard_import.c - G48: the messages in the gates' folders are imported before their record goes.
 *
 * See:   include/farshore/core/plan_recovery.h; docs/OPERATIONS.md "Reconcile"
 */
#include "guard_impl.h"

static void check_imported(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->recovery.awaits_import) {
            FIND_REASON(ctx, "not-imported", stream->account, stream->origin, GUARD_WARN, 0,
                        stream->name,
                        "'s unreplicated messages are in the gates' folders, and not every "
                        "replica's folder was imported");
        }
    }
}

const struct guard guard_imported = {
    .id = "G48",
    .title = "Folders set aside by gates",
    .judge = check_imported,
    .verbs = VERB_DEMOTES,
    .waiver = WAIVE_WARN,
    .accepts = "the LOSS of messages that were not imported",
    .remedy = "Run `farshore gate export` on each returned server, and give all files with "
              "--import. If the folders are gone, accept the loss with --waive G48.",
    .go = "No folder is left to import. Nothing is printed.",
    .warn = "The failover counted on gates, and the folders of a stream's replicas were not all "
            "imported in one run. After a failback or demote they cannot be imported any more.",
};
