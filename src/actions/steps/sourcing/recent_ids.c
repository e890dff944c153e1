/*
 * recent_ids.c - see recent_ids.h.
 *
 * Rules: writes wait for this, so a stream without recent messages is not read.
 *        A swap reads the interim stream, because the copy of a queue has lost its finished jobs.
 * See:   step_fill.c
 */
#include "recent_ids.h"

#include <stdlib.h>
#include <string.h>

#include "actions/reconcile/copy_message.h"
#include "actions/streams/stored_message.h"
#include "farshore/base/clock.h"

#define FEW_MESSAGES 4 /* take no more round trips by gets than through a consumer */

static enum fs_status add(struct recent_ids *ids, size_t *next, const char *id, struct err *err)
{
    ids->texts = ids->texts != NULL ? ids->texts : (char **)calloc(CARRY_IDS_MOST, sizeof(char *));
    char *text = ids->texts != NULL ? strdup(id) : NULL;
    if (text == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    free(ids->texts[*next]);
    ids->texts[*next] = text;
    *next = (*next + 1) % CARRY_IDS_MOST;
    ids->count += ids->count < CARRY_IDS_MOST ? 1 : 0;
    ids->longest = strlen(id) > ids->longest ? strlen(id) : ids->longest;
    return ST_OK;
}

static uint64_t count_back(uint64_t seq)
{
    return seq > CARRY_IDS_MOST ? seq - CARRY_IDS_MOST + 1 : 1;
}

static enum fs_status read_ids(struct step_ctx *ctx, const char *stream,
                               const struct stream_state *state, int64_t since_ns,
                               struct recent_ids *out, struct err *err)
{
    /* The gap and the markers after it have no messages, so they do not count. */
    uint64_t unused = step_planned_u64(ctx, CARRY_GAP_END) + CARRY_IDS_MOST;
    uint64_t first = count_back(state->last_seq);
    uint64_t replicated = count_back(step_planned_u64(ctx, CARRY_REPLICATED));
    const struct stream_range range = {
        .region = ctx->step->region,
        .stream = stream,
        .first = first <= unused && replicated < first ? replicated : first,
        .last = state->last_seq,
        .is_bare = true,
        .is_queue = state->messages <= FEW_MESSAGES && state->bytes <= STREAM_SMALL_BYTES};
    struct stream_reader *reader = NULL;
    struct stream_message message;
    size_t next = 0;
    enum fs_status status = stream_reader_open(&reader, ctx->api, &range, err);
    while (status == ST_OK && (status = stream_reader_next(reader, &message, err)) == ST_OK) {
        const char *id = stream_message_header(&message, COPY_ID);
        if (id != NULL && id[0] != '\0' && message.at_ns > since_ns) {
            status = add(out, &next, id, err);
        }
    }
    stream_reader_close(reader);
    return status == ST_END ? ST_OK : status;
}

/* True if the interim stream got neither ids nor writes. ALIGN's marker is all that follows its gap then. */
static bool ends_with_gap(struct step_ctx *ctx, uint64_t last_seq)
{
    uint64_t gap_end = step_planned_u64(ctx, CARRY_GAP_END);
    struct api_reply reply = {0};
    struct stored_message next;
    bool is_so = last_seq <= gap_end + 1 &&
                 stored_message_query(ctx->api, ctx->step->region, ctx->step->expect,
                                      step_planned_u64(ctx, CARRY_REPLICATED) + 1, &reply, &next,
                                      NULL) == ST_END;
    api_reply_end(&reply);
    return is_so;
}

enum fs_status recent_ids_read(struct step_ctx *ctx, const struct stream_info *own,
                               struct recent_ids *out, struct err *err)
{
    bool is_swap = step_has_planned(ctx, PLAN_INTERIM);
    int64_t since_ns =
        clock_wall_ns() - (int64_t)stream_config_of(step_body(ctx)).duplicate_window_ns;
    struct stream_state state = own->state;
    if (!step_has_planned(ctx, CARRY_GAP_END) ||
        (is_swap ? ends_with_gap(ctx, state.last_seq)
                 : state.messages == 0 || (own->last_ns > 0 && own->last_ns <= since_ns))) {
        return ST_OK;
    }
    enum fs_status status =
        is_swap ? step_require(ctx, step_query_expected_state(ctx, &state), err) : ST_OK;
    const char *stream = is_swap ? ctx->step->expect : ctx->step->stream;
    status = status == ST_OK ? read_ids(ctx, stream, &state, since_ns, out, err) : status;
    out->is_unread = status != ST_OK;
    return status;
}

void recent_ids_end(struct recent_ids *ids)
{
    for (size_t i = 0; i < ids->count; i++) {
        free(ids->texts[i]);
    }
    free((void *)ids->texts);
    *ids = (struct recent_ids){0};
}
