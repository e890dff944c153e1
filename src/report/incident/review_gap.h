/*
 * review_gap.h - what happened while nothing could be read: the index of a recording still tells.
 *
 * Source docs/FORMATS.md "Recording", `incidents`
 */
#ifndef FARSHORE_REPORT_REVIEW_GAP_H
#define FARSHORE_REPORT_REVIEW_GAP_H

#include "farshore/record/player.h"
#include "review.h"

/*
 * The events after `from` and before `to` are lost, or cannot be read.
 *
 * model  as it is behind them; where nothing comes behind them, as it was before.
 */
void review_take_gap(struct review *review, const struct model *model,
                     const struct recording *recording, struct player_place from,
                     struct player_place to);

#endif
