/*
 * review_gap.h - recovers what it can of unreadable events from the recording's index.
 *
 * Source: docs/develop/stored-formats.md "Recording", `incidents`
 */
#ifndef FARSHORE_REPORT_REVIEW_GAP_H
#define FARSHORE_REPORT_REVIEW_GAP_H

#include "farshore/record/player.h"
#include "farshore/report/review.h"

/* Record that the events between `from` and `to` (exclusive) are missing or unreadable. `model` is
 * the state after the gap, or before it if the gap ends the recording. */
void review_take_gap(struct review *review, const struct model *model,
                     const struct recording *recording, struct player_place from,
                     struct player_place to);

#endif
