/*
 * step_prune.c - PRUNE: purge an object store's old names, and the chunks that no object refers to.
 *
 * Why:   a client purges the chunks of an object that it replaces or deletes. A mirror copies no purge,
 *        so a copy of the mirror would be larger than the origin was, for good.
 * Rules: an upload writes its chunks first, and its metadata last. So chunks are purged only if other
 *        metadata follows them that came from the origin. If the mirror was behind, the newest chunks
 *        also stay: the metadata of their object may be among the messages that reconcile restores.
 *        Neither rule applies to chunks that the observer's sample lists as removed from the origin.
 * See:   plan_reclaim.c; tests/integration/keep_names/matrix.py
 */
#include <inttypes.h>
#include <string.h>

#include "actions/steps/step_state.h"
#include "farshore/actions/object_chunks.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/formats/saved_holes.h"
#include "farshore/core/util/stream_ref.h"

#define RECENT_NS (5 * NS_PER_MINUTE) /* an upload does not pause for longer */
#define URGENT_NAMES_MOST 32          /* applications wait for each of these purges */

static bool was_removed(const struct step_ctx *ctx, const char *id, uint64_t seq)
{
    struct holes_sample sample;
    if (seq == 0 || !holes_sample_read(step_planned(ctx, HOLES_SAMPLE), &sample)) {
        return false;
    }
    for (struct hole_subjects each = hole_subjects_of(&sample); hole_subjects_next(&each);) {
        const char *token = strrchr(each.subject, '.');
        if (seq <= each.last_seq && token != NULL && text_equal(token + 1, id)) {
            return true;
        }
    }
    struct hole_runs runs = hole_runs_of(&sample, seq);
    return hole_runs_next(&runs) && runs.first <= seq;
}

/* Purge the chunks of an ID that no object has, if they are old or the origin had purged them. */
static enum fs_status prune_chunks(struct step_ctx *ctx, const struct object_store *store,
                                   const struct object_metadata *metadata, const char *id,
                                   uint64_t *purged, struct err *err)
{
    uint64_t seq = 0;
    int64_t at_ns = 0;
    TRY(object_find_chunk(store, id, &seq, &at_ns, err));
    bool is_old = seq > 0 && seq < metadata->last_seq &&
                  (step_has_planned(ctx, "was_caught_up") || at_ns < metadata->last_ns - RECENT_NS);
    return (is_old || was_removed(ctx, id, seq))
               ? object_purge_chunks(store, &ctx->right, id, seq, purged, err)
               : ST_OK;
}

void step_purge_urgent_names(struct step_ctx *ctx, const char *stream, struct api_reply *reply)
{
    const struct object_store store = {ctx->api, ctx->step->region, stream,
                                       ctx->step->stream + strlen(OBJECT_STORE_PREFIX)};
    struct object_metadata metadata = {0};
    struct err err = {0};
    uint64_t purged = 0;
    enum fs_status status =
        object_purge_old_names(&store, &ctx->right, &metadata, URGENT_NAMES_MOST, &purged, &err);
    object_metadata_end(&metadata);
    (void)step_done(reply, "%" PRIu64 " old names of renamed objects were purged%s%.300s", purged,
                    status != ST_OK ? "; a later step tries again: " : "", err.text);
}

static enum fs_status execute_prune(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    if (step_has_planned(ctx, "only_names")) {
        step_purge_urgent_names(ctx, step->stream, reply);
        return ST_OK;
    }
    char name[STREAM_NAME_BYTES];
    text_copy(name, sizeof(name), step->stream);
    (void)step_planned_text(ctx, REHEARSAL_OF, name, sizeof(name));
    const struct object_store store = {ctx->api, step->region, step->stream,
                                       name + strlen(OBJECT_STORE_PREFIX)};
    struct object_metadata metadata = {.until_seq = step_planned_u64(ctx, PLAN_SUCCESSOR_SEQ)};
    struct object_ids chunks = {0};
    uint64_t purged = 0, names = 0;
    enum fs_status status =
        object_purge_old_names(&store, &ctx->right, &metadata, SIZE_MAX, &names, err);
    if (status == ST_OK && names > 0) { /* only an old name may have referred to some chunks */
        object_metadata_end(&metadata);
        status = object_read_metadata(&store, &metadata, err);
    }
    if (status == ST_OK && metadata.last_seq > 0) {
        status = object_list_chunks(&store, &chunks, err);
    }
    /* Names go before chunks, so a crash in between leaves only unused chunks, and no object
     * without its data. A resume reads both again, and purges the rest. */
    for (size_t i = 0; status == ST_OK && i < chunks.count; i++) {
        if (!object_ids_have(&metadata.ids, chunks.rows[i])) {
            status = prune_chunks(ctx, &store, &metadata, chunks.rows[i], &purged, err);
        }
    }
    object_ids_end(&chunks);
    object_metadata_end(&metadata);
    reply->code = 0;
    (void)step_done(reply,
                    "%" PRIu64 " chunks of replaced or deleted objects were purged, and %" PRIu64
                    " old names",
                    purged, names);
    return status;
}

const struct step_ops step_ops_prune = {.execute = execute_prune, .drops = DROP_NAMED};
