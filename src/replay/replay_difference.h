/*
 * replay_difference.h - what differs between two states, as lines.
 */
#ifndef FARSHORE_REPLAY_REPLAY_DIFFERENCE_H
#define FARSHORE_REPLAY_REPLAY_DIFFERENCE_H

#include "farshore/core/model/model.h"
#include "farshore/replay/replay_list.h"

/*
 * Fill a list with the differences, the most important kinds first, and its title with both times.
 *
 * before, after  two models of one recording, in either order; the earlier one is shown left.
 */
void replay_difference(const struct model *before, const struct model *after,
                       struct replay_list *out);

#endif
