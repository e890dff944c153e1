/*
 * player_impl.h - a player: the tape that holds its place, and the model's memory.
 */
#ifndef FARSHORE_RECORD_PLAYER_IMPL_H
#define FARSHORE_RECORD_PLAYER_IMPL_H

#include "farshore/record/player.h"
#include "record/format/arena.h"
#include "record/read/recording_impl.h"
#include "tape.h"

/* Kept from the begin of a frame that was read, so that it can be entered again. */
struct mark {
    size_t frame;
    struct arena_copy model;
    struct arena_copy lines; /* what those of the frame leave out; nothing with a snapshot */
};

#define MARKS 24
#define MARKS_BYTES ((size_t)4 << 20) /* of all together */

struct player {
    struct recording *recording;
    struct model_limits limits;
    struct arena memory; /* the model's, and nobody else's */
    struct model *model;

    /* The place is event `at` of the tape, counted from 1; the model has seen it and no later one. */
    struct tape tapes[2];
    struct tape *tape, *spare; /* the next part is read into the spare one, and then they change */
    size_t frame;              /* that the tape is of */
    uint64_t behind;           /* events of the frame that stand before the tape's first */
    bool has_more;             /* behind the tape, as far as is known */
    bool is_broken;            /* the frame breaks off: only a snapshot leads further */
    size_t at;
    uint64_t parts; /* that the tape has held */

    struct arena_copy base;   /* the model before the tape's first event */
    struct arena_copy near;   /* and after near_at of them; 0 none */
    struct arena_copy before; /* while a state is read: the model that it may take the place of */
    size_t near_at;

    struct mark marks[MARKS];
    size_t mark_next;        /* the oldest one */
    struct arena_copy lines; /* of the frame that is being entered */
    struct arena_copy here;  /* the model, while it is used for another place */
    size_t looked_back;      /* a frame before which nothing more can be done; NO_SLOT none */
    size_t entered;          /* its state is there already; NO_SLOT none */

    size_t first_frame; /* the first place is this frame's first event */
    struct player_place first;
    uint64_t missing;
    bool is_foreign;
    int64_t text_left; /* that this call may still have decoded */
};

#define PLAYER_TEXT_BYTES (INT64_C(1) << 30) /* that one call may have decoded */

/* Let the model see the tape's next event. */
static inline void player_apply(struct player *player)
{
    model_apply(player->model, &player->tape->events[player->at++]);
}

/* Where to go: to the last event before the first one that is beyond it. */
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
 * Have the tape hold what comes behind its last event, which the model must have seen.
 *
 * Returns  ST_OK: at is 0; ST_END: nothing comes, or it is beyond the aim: all is as it was.
 */
enum fs_status part_next(struct player *player, const struct aim *aim, struct err *err);

/*
 * Have it begin with the first readable frame from this one on. Returns as part_next().
 *
 * is_broken  the way there is damaged: only a frame with a snapshot will do.
 */
enum fs_status part_enter(struct player *player, size_t frame, bool is_broken,
                          const struct aim *aim, struct err *err);

/* Have the model see all of a frame, which it must stand before, or only take its state; the tape
 * stays. False: damage. */
bool part_pass(struct player *player, size_t frame, bool is_state_only);

/* Forget the model: what comes next is judged from nothing, or from a snapshot. */
void part_forget(struct player *player);

/* ---- player_mark.c: frames that need not be folded to again ---- */

/* Before the player reads a frame from its begin; and once it stands there, before any event. */
void mark_prepare(struct player *player, size_t frame);
void mark_keep(struct player *player, size_t frame);

/* Stand before the last frame, of those up to this one, that is marked or has a snapshot. */
size_t mark_enter(struct player *player, size_t frame);

/* The same, and go on from there to this frame's begin if nothing on the way is damaged. */
size_t mark_pass(struct player *player, size_t frame);

/*
 * From a frame's first event to the last one of the frame before: that state is what the tape began
 * with, and nothing is folded. False: it is not so simple; the player stands somewhere up to there.
 */
bool mark_step_over(struct player *player);

/*
 * Whoever steps back event by event comes to the begin of a frame with a snapshot, and all since the
 * snapshot before must be folded to go on. Do a frame of that now, if it is near.
 */
void mark_look_back(struct player *player);

void mark_destroy(struct player *player);

/* The last frame at or before this one that a model can be built from. */
size_t part_entry(const struct player *player, size_t frame);

#endif
