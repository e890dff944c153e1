/*
 * player_part.c - load parts of frames onto tapes, and read snapshots.
 *
 * Why:   every snapshot is loaded, even when playing through it, so that a position's model does
 *        not depend on how it was reached.
 * How:   a part is read into the spare tape. The tapes swap only if it has a wanted event;
 *        otherwise the previous model is restored.
 * Rules: a damaged snapshot is ignored. One of another version is read as far as it is understood,
 *        and sets is_foreign.
 * See:   player.c; docs/develop/stored-formats.md "Recording"
 */
#include "farshore/base/assert.h"
#include "farshore/core/events/snapshot.h"
#include "player_impl.h"

struct fill_ctx {
    struct player *player;
    bool has_state;        /* the model is the frame's, as far as it was read */
    bool is_complete;      /* to its end */
    enum fs_status status; /* of its lines */
    struct err reason;
};

void part_forget(struct player *player)
{
    arena_reset(&player->memory);
    player->model = model_create(&player->memory.alloc, &player->limits);
    FS_ASSERT(player->model != NULL); /* an arena has room for an empty one */
}

/* ---- what a frame hands over ---- */

static bool begin_state(struct fill_ctx *fill_ctx)
{
    struct player *player = fill_ctx->player;
    if (!arena_save(&player->memory, &player->before)) {
        fill_ctx->status = ST_NO_MEMORY;
        return false;
    }
    part_forget(player);
    fill_ctx->has_state = true;
    return true;
}

/* Reject a snapshot whose lines are mixed with others. */
static bool reject_snapshot(struct fill_ctx *fill_ctx)
{
    fill_ctx->status = err_set(&fill_ctx->reason, ST_INVALID, "it is mixed with other lines");
    return true;
}

static bool take_state(void *context, const char *line, size_t length)
{
    struct fill_ctx *fill_ctx = context;
    if (fill_ctx->is_complete || fill_ctx->player->spare->count > 0) {
        return reject_snapshot(fill_ctx);
    }
    if (!fill_ctx->has_state && !begin_state(fill_ctx)) {
        return false;
    }
    if (fill_ctx->status == ST_OK) {
        fill_ctx->status =
            snapshot_read_line(fill_ctx->player->model, line, length, &fill_ctx->reason);
    }
    return fill_ctx->status != ST_NO_MEMORY;
}

static bool end_state(void *context, uint64_t digest)
{
    struct fill_ctx *fill_ctx = context;
    struct player *player = fill_ctx->player;
    if (!fill_ctx->has_state || fill_ctx->is_complete || fill_ctx->status != ST_OK) {
        return true;
    }
    fill_ctx->is_complete = true;
    fill_ctx->status = snapshot_read_end(player->model, &fill_ctx->reason);
    if (fill_ctx->status != ST_OK || digest == 0 || model_digest(player->model) == digest) {
        return true;
    }
    struct recording *recording = player->recording;
    if (!recording_is_untouched(recording, recording->cursor.slot)) {
        fill_ctx->status =
            err_set(&fill_ctx->reason, ST_CORRUPT, "its content differs from what was written");
    } else {
        player->is_foreign = true;
    }
    return true;
}

static bool take_event(void *context, const struct event *event)
{
    struct fill_ctx *fill_ctx = context;
    if (fill_ctx->has_state && !fill_ctx->is_complete) {
        (void)reject_snapshot(fill_ctx);
    }
    tape_put(fill_ctx->player->spare, event);
    return tape_has_room(fill_ctx->player->spare);
}

/* ---- which model goes on ---- */

static enum fs_status no_memory(struct err *err)
{
    return err_set(err, ST_NO_MEMORY, "no memory");
}

/* After a rejected snapshot, the frame's events are applied to the previous model. */
static enum fs_status settle_state(struct fill_ctx *fill_ctx, struct slot *slot, struct err *err)
{
    if (fill_ctx->status == ST_OK || fill_ctx->status == ST_NO_MEMORY) {
        return fill_ctx->status == ST_OK ? ST_OK : no_memory(err);
    }
    problems_add(&fill_ctx->player->recording->problems,
                 "the snapshot in frame %llu is damaged: %s",
                 (unsigned long long)slot->frame.number, fill_ctx->reason.text);
    slot->has_bad_state = true;
    if (fill_ctx->has_state) {
        arena_restore(&fill_ctx->player->memory, &fill_ctx->player->before);
        fill_ctx->has_state = false;
    }
    return ST_OK;
}

/* ---- parts ---- */

/* What became of an attempt to read. */
enum outcome {
    OUTCOME_LOADED, /* the spare tape holds events that are wanted */
    OUTCOME_BEYOND, /* all its events are beyond the aim */
    OUTCOME_EMPTY,  /* no event came */
};

static enum outcome outcome_of(const struct player *player, const struct aim *aim, size_t frame,
                               uint64_t first_index)
{
    if (player->spare->count == 0) {
        return OUTCOME_EMPTY;
    }
    return aim_is_beyond(aim, &player->spare->events[0], frame, first_index + 1) ? OUTCOME_BEYOND
                                                                                 : OUTCOME_LOADED;
}

static enum fs_status change_tapes(struct player *player, size_t frame, uint64_t first_index,
                                   bool is_broken, struct err *err)
{
    const struct recording *recording = player->recording;
    struct tape *tape = player->tape;
    player->tape = player->spare;
    player->spare = tape;
    player->frame = frame;
    player->first_index = first_index;
    player->is_broken = is_broken;
    player->has_more = recording->cursor.reader.is_stopped || recording->slots[frame].frame.is_open;
    player->at = player->near_at = 0;
    player->parts++;
    return arena_save(&player->memory, &player->base) ? ST_OK : no_memory(err);
}

/* Read into the spare tape; damage is no failure here. */
static enum fs_status fill_spare_tape(struct player *player, size_t frame, uint64_t first_index,
                                      const struct recording_handler *handler, bool *is_broken,
                                      struct err *err)
{
    struct err reason = {.status = ST_OK};
    struct recording *recording = player->recording;
    struct cursor *cursor = &recording->cursor;
    tape_clear(player->spare);
    enum fs_status status =
        first_index == 0 ? reading_begin(recording, cursor, frame, handler, &reason)
                         : reading_skip(recording, cursor, frame, first_index, handler, &reason);
    player->text_left -= cursor->reader.text_bytes;
    *is_broken = status == ST_CORRUPT;
    return status == ST_OK || status == ST_CORRUPT ? ST_OK
                                                   : err_set(err, status, "%s", reason.text);
}

static bool apply_event(void *context, const struct event *event)
{
    struct fill_ctx *fill_ctx = context;
    if (fill_ctx->has_state && !fill_ctx->is_complete) {
        (void)reject_snapshot(fill_ctx);
    }
    if (fill_ctx->status == ST_OK) {
        model_apply(fill_ctx->player->model, event);
    }
    return fill_ctx->status == ST_OK;
}

static bool stop_at_event(void *, const struct event *)
{
    return false;
}

bool part_pass(struct player *player, size_t frame, bool is_state_only)
{
    struct fill_ctx fill_ctx = {.player = player};
    bool has_state = player->entered == frame || player->recording->slots[frame].has_bad_state;
    const struct recording_handler handler = {.context = &fill_ctx,
                                              .on_state = has_state ? NULL : take_state,
                                              .on_state_end = end_state,
                                              .on_event =
                                                  is_state_only ? stop_at_event : apply_event};
    bool is_broken = false;
    player->entered = NO_SLOT;
    return fill_spare_tape(player, frame, 0, &handler, &is_broken, NULL) == ST_OK && !is_broken &&
           fill_ctx.status == ST_OK;
}

/* Read a frame from its start. */
static enum fs_status enter_frame(struct player *player, size_t frame, const struct aim *aim,
                                  enum outcome *outcome, bool *is_broken, struct err *err)
{
    struct slot *slot = &player->recording->slots[frame];
    struct fill_ctx fill_ctx = {.player = player};
    bool has_state = slot->has_bad_state || player->entered == frame;
    const struct recording_handler handler = {.context = &fill_ctx,
                                              .on_state = has_state ? NULL : take_state,
                                              .on_state_end = end_state,
                                              .on_event = take_event};
    player->entered = NO_SLOT;
    mark_prepare(player, frame);
    enum fs_status status = fill_spare_tape(player, frame, 0, &handler, is_broken, err);
    if (status == ST_OK) {
        status = settle_state(&fill_ctx, slot, err);
    }
    *outcome = status == ST_OK ? outcome_of(player, aim, frame, 0) : OUTCOME_EMPTY;
    if (*outcome != OUTCOME_LOADED) {
        if (fill_ctx.has_state) {
            arena_restore(&player->memory, &player->before);
        }
        return status;
    }
    mark_keep(player, frame);
    return change_tapes(player, frame, 0, *is_broken, err);
}

enum fs_status part_enter(struct player *player, size_t frame, bool is_broken,
                          const struct aim *aim, struct err *err)
{
    const struct recording *recording = player->recording;
    for (; frame < recording->count && frame <= aim->frame; frame++) {
        enum outcome outcome = OUTCOME_EMPTY;
        if (is_broken && !recording->slots[frame].frame.has_snapshot) {
            continue;
        }
        if (player->text_left < 0) {
            return err_set(err, ST_FULL, "that position is too far from a snapshot");
        }
        TRY(enter_frame(player, frame, aim, &outcome, &is_broken, err));
        if (outcome == OUTCOME_LOADED) {
            return ST_OK;
        }
        if (outcome == OUTCOME_BEYOND) {
            return ST_END;
        }
    }
    return ST_END;
}

enum fs_status part_next(struct player *player, const struct aim *aim, struct err *err)
{
    struct fill_ctx fill_ctx = {.player = player};
    const struct recording_handler handler = {.context = &fill_ctx, .on_event = take_event};
    uint64_t first_index = player->first_index + player->tape->count;
    bool is_broken = player->is_broken;
    if (player->frame >= player->recording->count) {
        return ST_END;
    }
    if (!is_broken && player->has_more) {
        enum fs_status status =
            fill_spare_tape(player, player->frame, first_index, &handler, &is_broken, err);
        enum outcome outcome = outcome_of(player, aim, player->frame, first_index);
        if (status != ST_OK || outcome == OUTCOME_BEYOND) {
            TRY(status);
            return ST_END;
        }
        if (outcome == OUTCOME_LOADED) {
            return change_tapes(player, player->frame, first_index, is_broken, err);
        }
    }
    return part_enter(player, player->frame + 1, is_broken, aim, err);
}

size_t part_entry(const struct player *player, size_t frame)
{
    const struct slot *slots = player->recording->slots;
    size_t at = frame < player->recording->count ? frame : player->recording->count - 1;
    while (at > 0 && (!slots[at].frame.has_snapshot || slots[at].has_bad_state ||
                      slots[at].frame.events == 0)) {
        at--;
    }
    return at;
}
