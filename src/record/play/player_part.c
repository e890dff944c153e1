/*
 * player_part.c - parts of frames onto tapes, and the states that frames begin with.
 *
 * Why:   a place's state must not depend on the way there: whoever passes the begin of a frame with a
 *        snapshot goes on from that, as whoever enters there does.
 * How:   a part is read into the spare tape. Only when an event came of it do the tapes change;
 *        else the model is put back, if a snapshot took its place.
 * Rules: a snapshot that was damaged is none. One that another version wrote is taken as far as it is
 *        understood, and that is said.
 * See:   player.c; docs/FORMATS.md "Recording"
 */
#include "farshore/base/assert.h"
#include "farshore/core/snapshot.h"
#include "player_impl.h"

struct filling {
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

static bool begin_state(struct filling *filling)
{
    struct player *player = filling->player;
    if (!arena_save(&player->memory, &player->before)) {
        filling->status = ST_NO_MEMORY;
        return false;
    }
    part_forget(player);
    filling->has_state = true;
    return true;
}

/* Where it does not belong: nothing of this frame's state is believed. */
static bool refuse(struct filling *filling)
{
    filling->status = err_set(&filling->reason, ST_INVALID, "it is mixed with other lines");
    return true;
}

static bool take_state(void *context, const char *line, size_t length)
{
    struct filling *filling = context;
    if (filling->is_complete || filling->player->spare->count > 0) {
        return refuse(filling);
    }
    if (!filling->has_state && !begin_state(filling)) {
        return false;
    }
    if (filling->status == ST_OK) {
        filling->status =
            snapshot_read_line(filling->player->model, line, length, &filling->reason);
    }
    return filling->status != ST_NO_MEMORY;
}

static bool end_state(void *context, uint64_t digest)
{
    struct filling *filling = context;
    struct player *player = filling->player;
    if (!filling->has_state || filling->is_complete || filling->status != ST_OK) {
        return true;
    }
    filling->is_complete = true;
    filling->status = snapshot_read_end(player->model, &filling->reason);
    if (filling->status != ST_OK || digest == 0 || model_digest(player->model) == digest) {
        return true;
    }
    struct recording *recording = player->recording;
    if (!recording_is_untouched(recording, recording->cursor.slot)) {
        filling->status =
            err_set(&filling->reason, ST_CORRUPT, "its content differs from what was written");
    } else {
        player->is_foreign = true;
    }
    return true;
}

static bool take_event(void *context, const struct event *event)
{
    struct filling *filling = context;
    if (filling->has_state && !filling->is_complete) {
        (void)refuse(filling);
    }
    tape_put(filling->player->spare, event);
    return tape_has_room(filling->player->spare);
}

/* ---- which model goes on ---- */

static enum fs_status no_memory(struct err *err)
{
    return err_set(err, ST_NO_MEMORY, "no memory");
}

/* A state that is refused is none: the model of before sees the frame's events. */
static enum fs_status settle_state(struct filling *filling, struct slot *slot, struct err *err)
{
    if (filling->status == ST_OK || filling->status == ST_NO_MEMORY) {
        return filling->status == ST_OK ? ST_OK : no_memory(err);
    }
    problems_add(&filling->player->recording->problems, "the snapshot in frame %llu is damaged: %s",
                 (unsigned long long)slot->frame.number, filling->reason.text);
    slot->has_bad_state = true;
    if (filling->has_state) {
        arena_restore(&filling->player->memory, &filling->player->before);
        filling->has_state = false;
    }
    return ST_OK;
}

/* ---- parts ---- */

/* What became of an attempt to read. */
enum outcome {
    CAME,    /* the spare tape holds events that are wanted */
    BEYOND,  /* it does not: all are later than the aim */
    NOTHING, /* no event came */
};

static enum outcome outcome_of(const struct player *player, const struct aim *aim, size_t frame,
                               uint64_t behind)
{
    if (player->spare->count == 0) {
        return NOTHING;
    }
    return aim_is_beyond(aim, &player->spare->events[0], frame, behind + 1) ? BEYOND : CAME;
}

static enum fs_status change_tapes(struct player *player, size_t frame, uint64_t behind,
                                   bool is_broken, struct err *err)
{
    const struct recording *recording = player->recording;
    struct tape *tape = player->tape;
    player->tape = player->spare;
    player->spare = tape;
    player->frame = frame;
    player->behind = behind;
    player->is_broken = is_broken;
    player->has_more = recording->cursor.reader.is_stopped || recording->slots[frame].frame.is_open;
    player->at = player->near_at = 0;
    player->parts++;
    return arena_save(&player->memory, &player->base) ? ST_OK : no_memory(err);
}

/* Read into the spare tape; damage is no failure here. */
static enum fs_status fill(struct player *player, size_t frame, uint64_t behind,
                           const struct recording_handler *handler, bool *is_broken,
                           struct err *err)
{
    struct err reason = {.status = ST_OK};
    struct recording *recording = player->recording;
    struct cursor *cursor = &recording->cursor;
    tape_clear(player->spare);
    enum fs_status status =
        behind == 0 ? reading_begin(recording, cursor, frame, handler, &reason)
                    : reading_behind(recording, cursor, frame, behind, handler, &reason);
    player->text_left -= cursor->reader.text_bytes;
    *is_broken = status == ST_CORRUPT;
    return status == ST_OK || status == ST_CORRUPT ? ST_OK
                                                   : err_set(err, status, "%s", reason.text);
}

static bool see_event(void *context, const struct event *event)
{
    struct filling *filling = context;
    if (filling->has_state && !filling->is_complete) {
        (void)refuse(filling);
    }
    if (filling->status == ST_OK) {
        model_apply(filling->player->model, event);
    }
    return filling->status == ST_OK;
}

static bool stop(void *context, const struct event *event)
{
    (void)context;
    (void)event;
    return false;
}

bool part_pass(struct player *player, size_t frame, bool is_state_only)
{
    struct filling filling = {.player = player};
    bool has_state = player->entered == frame || player->recording->slots[frame].has_bad_state;
    const struct recording_handler handler = {.context = &filling,
                                              .on_state = has_state ? NULL : take_state,
                                              .on_state_end = end_state,
                                              .on_event = is_state_only ? stop : see_event};
    bool is_broken = false;
    player->entered = NO_SLOT;
    return fill(player, frame, 0, &handler, &is_broken, NULL) == ST_OK && !is_broken &&
           filling.status == ST_OK;
}

/* A frame from its begin. */
static enum fs_status enter(struct player *player, size_t frame, const struct aim *aim,
                            enum outcome *outcome, bool *is_broken, struct err *err)
{
    struct slot *slot = &player->recording->slots[frame];
    struct filling filling = {.player = player};
    bool has_state = slot->has_bad_state || player->entered == frame;
    const struct recording_handler handler = {.context = &filling,
                                              .on_state = has_state ? NULL : take_state,
                                              .on_state_end = end_state,
                                              .on_event = take_event};
    player->entered = NO_SLOT;
    mark_prepare(player, frame);
    enum fs_status status = fill(player, frame, 0, &handler, is_broken, err);
    if (status == ST_OK) {
        status = settle_state(&filling, slot, err);
    }
    *outcome = status == ST_OK ? outcome_of(player, aim, frame, 0) : NOTHING;
    if (*outcome != CAME) {
        if (filling.has_state) {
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
        enum outcome outcome = NOTHING;
        if (is_broken && !recording->slots[frame].frame.has_snapshot) {
            continue;
        }
        if (player->text_left < 0) {
            return err_set(err, ST_FULL, "that position is too far from a snapshot");
        }
        enum fs_status status = enter(player, frame, aim, &outcome, &is_broken, err);
        if (status != ST_OK || outcome == CAME) {
            return status;
        }
        if (outcome == BEYOND) {
            return ST_END;
        }
    }
    return ST_END;
}

enum fs_status part_next(struct player *player, const struct aim *aim, struct err *err)
{
    struct filling filling = {.player = player};
    const struct recording_handler handler = {.context = &filling, .on_event = take_event};
    uint64_t behind = player->behind + player->tape->count;
    bool is_broken = player->is_broken;
    if (player->frame >= player->recording->count) {
        return ST_END;
    }
    if (!is_broken && player->has_more) {
        enum fs_status status = fill(player, player->frame, behind, &handler, &is_broken, err);
        enum outcome outcome = outcome_of(player, aim, player->frame, behind);
        if (status != ST_OK || outcome == BEYOND) {
            return status != ST_OK ? status : ST_END;
        }
        if (outcome == CAME) {
            return change_tapes(player, player->frame, behind, is_broken, err);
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
