/*
 * guard_import.c - G48: the messages in the gates' folders are imported before the streams move.
 *
 * See:   include/farshore/core/plan/plan_recovery.h; docs/guide/reconcile.md "Reconcile"
 */
#include "core/guards/guard_impl.h"
#include "farshore/core/formats/home_marker.h"

static void check_imported(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->recovery.awaits_import) {
            FIND_REASON(ctx, "not-imported", stream->account, stream->origin, GUARD_WARN, 0,
                        stream->name,
                        "'s unreplicated messages are in the gates' folders, and not every "
                        "replica's folder was imported",
                        home_marker_origin(stream->mirror) != NULL
                            ? "; it has no mirror to record that, so they cannot be imported later"
                            : "");
        }
    }
}

const struct guard guard_imported = {
    .id = "G48",
    .risk = "unimported",
    .title = "Folders set aside by gates",
    .judge = check_imported,
    .verbs = VERB_DEMOTES,
    .waiver = WAIVE_WARN,
    .accepts = "that messages stay missing until they are imported",
    .remedy =
        "Start the watcher of each returned server, or give the file of its `farshore gate "
        "export` with --import. Or continue with --waive G48: `farshore run reconcile` can still "
        "import the folders, until the next failover.",
    .console_remedy = "Start the watcher of each returned server, or type :{verb} import FILE "
                      "with its export. :reconcile can still import the folders until the next "
                      "failover.",
    .go = "No folder is left to import. Nothing is printed.",
    .warn = "The failover counted on gates, and the folders of a stream's replicas were not all "
            "imported.",
};
