/*
 * player.h - seek and step through a recording, with the model at each position.
 *
 * A position ("place") is an event, and its model includes that event. The model depends only on
 * the file and the position, not on how it was reached. After damage the player resumes at the next
 * readable snapshot, and place.missing counts the skipped events.
 *
 *     for (status = player_open(path, &player, err); status == ST_OK;
 *          status = player_next(player, NULL, err)) {
 *         use(player_event(player), player_model(player));
 *     }
 *
 * Thread  one at a time.
 * Memory  bounded by the model's limits, whatever the file contains.
 */
#ifndef FARSHORE_RECORD_PLAYER_H
#define FARSHORE_RECORD_PLAYER_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/events/event.h"
#include "farshore/core/model/model.h"
#include "farshore/record/recording.h"

struct player;

struct player_place {
    uint64_t seq;
    int64_t mono_ns, at_ns;
    uint64_t missing; /* events just before this one that the file lacks */
};

/*
 * Open a recording at its first event. Free with player_close().
 *
 * Returns as recording_open(); ST_AGAIN if it has no events yet; ST_CORRUPT if none is readable.
 */
enum fs_status player_open(const char *path, struct player **out, struct err *err);
void player_close(struct player *player);
DEFINE_AUTO(player_close, struct player *)

/* The model at the current position. Any call that moves may invalidate the pointer. */
const struct model *player_model(const struct player *player);

/* The event of the place, never NULL; it lives with its texts until the next call that moves. */
const struct event *player_event(const struct player *player);

/* model_lines() just before that event. It may differ from the number after the event before, because a
 * snapshot brings the log of the program that wrote it. */
uint64_t player_lines_before(const struct player *player);

/* Frames, incidents, head and problems. Damage found while playing is added to the problems. */
const struct recording *player_recording(const struct player *player);

/* True once a snapshot of another farshore version was read. Its unknown parts are ignored, so
 * details may differ from the original screen. */
bool player_is_foreign(const struct player *player);

struct player_place player_place(const struct player *player);

/* The first and last position. The last one advances with player_follow(). */
struct player_place player_first(const struct player *player);
struct player_place player_last(const struct player *player);

/*
 * Advance by one event.
 *
 * event  receives player_event(); may be NULL.
 * Returns ST_OK; ST_END at the last event; ST_IO, ST_NO_MEMORY.
 */
enum fs_status player_next(struct player *player, const struct event **event, struct err *err);

/* Go back by one event: ST_END at the first one. Else as player_next(). */
enum fs_status player_prev(struct player *player, struct err *err);

/*
 * Go to the last event at or before a time; to the first one when all are later.
 *
 * Returns  ST_OK; ST_IO, ST_NO_MEMORY.
 */
enum fs_status player_seek(struct player *player, int64_t mono_ns, struct err *err);

/* The same by the event's number. */
enum fs_status player_seek_seq(struct player *player, uint64_t seq, struct err *err);

/* Convert a wall-clock time to a monotonic one for player_seek(), clamped to the recording. If the
 * clock passed that time twice, either one is returned. */
int64_t player_mono_of(struct player *player, int64_t at_ns);

/*
 * Check whether the file has grown, and advance player_last().
 *
 * Returns ST_OK; ST_END when nothing was added; ST_CORRUPT when the file became shorter; ST_IO.
 */
enum fs_status player_follow(struct player *player, struct err *err);

#endif
