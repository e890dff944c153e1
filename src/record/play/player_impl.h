/*
 * player_impl.h - a player: the tape that holds its place, and the model's memory.
 */
#ifndef FARSHORE_RECORD_PLAYER_IMPL_H
#define FARSHORE_RECORD_PLAYER_IMPL_H

#include "farshore/record/player.h"
#include "record/format/arena.h"
#include "record/read/recording_impl.h"
#include "tape.h"

/* A checkpoint at the start of a frame that was read, for re-entering it. */
struct mark {
    size_t frame;
    struct arena_copy model;
    struct arena_copy lines; /* the delta codec's cache; empty with a snapshot */
};

#define MARKS 24
#define MARKS_BYTES ((size_t)4 << 20) /* of all together */

struct player {
    struct recording *recording;
    struct model_limits limits;
    struct arena memory; /* used only by the model */
    struct model *model;

    /* The place is event `at` of the tape, counted from 1; the model has seen it and no later one. */
    struct tape tapes[2];
    struct tape *tape, *spare; /* the next part is read into spare; then they swap */
    size_t frame;              /* that the tape is of */
    uint64_t first_index;      /* events of the frame before the tape's first */
    bool has_more;             /* the frame may continue after the tape */
    bool is_broken;            /* the frame is damaged: resume at a snapshot */
    size_t at;
    uint64_t parts; /* counts tape swaps */

    struct arena_copy base;   /* the model before the tape's first event */
    struct arena_copy near;   /* and after near_at of them; 0 none */
    struct arena_copy before; /* the model to restore if a snapshot is rejected */
    size_t near_at;

    struct mark marks[MARKS];
    size_t mark_next;        /* the oldest one */
    struct arena_copy lines; /* of the frame that is being entered */
    struct arena_copy here;  /* the model, while it is used for another place */
    size_t looked_back;      /* mark_look_back() is done for this frame, or NO_SLOT */
    size_t entered;          /* its state is loaded already, or NO_SLOT */

    size_t first_frame; /* the first place is this frame's first event */
    struct player_place first;
    uint64_t missing;
    bool is_foreign;
    uint64_t lines_before; /* player_lines_before() */
    int64_t text_left;     /* the remaining decoding budget of this call */
};

#define PLAYER_TEXT_BYTES (INT64_C(1) << 30) /* decoding budget per call */

/* Apply the tape's next event to the model. */
static inline void player_apply(struct player *player)
{
    player->lines_before = model_lines(player->model);
    model_apply(player->model, &player->tape->events[player->at++]);
}

/* A seek target. The player stops before the first event that is beyond it. */
struct aim {
    enum {
        AIM_END,
        AIM_MONO,
        AIM_SEQ,
        AIM_COUNT
    } by;
    int64_t mono_ns;
    uint64_t seq;
    uint64_t count; /* events of the frame */
    size_t frame;   /* no later one is entered */
};

/* count: the event's place in its frame, from 1. */
bool aim_is_beyond(const struct aim *aim, const struct event *event, size_t frame, uint64_t count);

/* ---- player_part.c: what is read into tapes ---- */

/*
 * Load the next events into the tape. The model must have applied all current ones.
 *
 * Returns ST_OK, and `at` is 0; ST_END, with nothing changed, if no event is left within the aim.
 */
enum fs_status part_next(struct player *player, const struct aim *aim, struct err *err);

/*
 * Load the tape from the first readable frame at or after this one. Returns as part_next().
 *
 * is_broken  earlier data is damaged, so the frame must have a snapshot.
 */
enum fs_status part_enter(struct player *player, size_t frame, bool is_broken,
                          const struct aim *aim, struct err *err);

/* Apply the next frame, or only its snapshot, to the model, bypassing the tape. False on damage. */
bool part_pass(struct player *player, size_t frame, bool is_state_only);

/* Reset the model to empty. */
void part_forget(struct player *player);

/* ---- player_mark.c: checkpoints ---- */

/* Call mark_prepare() before reading a frame, and mark_keep() before applying its first event. */
void mark_prepare(struct player *player, size_t frame);
void mark_keep(struct player *player, size_t frame);

/* Position the model before the last frame, up to this one, that has a mark or a snapshot. */
size_t mark_enter(struct player *player, size_t frame);

/* The same, then replay to the start of this frame unless there is damage in between. */
size_t mark_pass(struct player *player, size_t frame);

/* Fast path for stepping back across a frame boundary, which reuses the tape's base model. On
 * false, the position is undefined but not later than before. */
bool mark_step_over(struct player *player);

/* Stepping back across a snapshot needs a replay from the previous one. This does one frame of that
 * in advance. */
void mark_look_back(struct player *player);

void mark_destroy(struct player *player);

/* The last frame at or before this one that a model can be built from. */
size_t part_entry(const struct player *player, size_t frame);

#endif
