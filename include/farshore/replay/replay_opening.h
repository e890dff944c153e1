/*
 * replay_opening.h - open a recording off the loop: its disk may be slow, or hang.
 *
 * Thread: loop thread only.
 */
#ifndef FARSHORE_REPLAY_REPLAY_OPENING_H
#define FARSHORE_REPLAY_REPLAY_OPENING_H

#include "farshore/replay/replay.h"

struct replay_opening;

/* Start the thread. Copies the path; options.at must be NULL. Fails with ST_NO_MEMORY or ST_IO. */
enum fs_status replay_opening_start(const struct replay_open_options *options,
                                    struct replay_opening **out, struct err *err);

/* Wait up to wait_ms; true if the result is ready. */
bool replay_opening_is_done(struct replay_opening *opening, int wait_ms);

/* Take the result of replay_open() once it is ready, and free the opening. */
enum fs_status replay_opening_take(struct replay_opening *opening, struct replay **out,
                                   struct err *err);

/* Give it up; a thread that still hangs after wait_ms is left behind. NULL is fine. */
void replay_opening_end(struct replay_opening *opening, int wait_ms);

#endif
