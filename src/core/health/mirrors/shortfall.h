/*
 * shortfall.h - the origin's messages that a mirror lacks before its own last sequence.
 */
#ifndef FARSHORE_CORE_SHORTFALL_H
#define FARSHORE_CORE_SHORTFALL_H

#include "core/model/rows_stream.h"

/* Both streams must have been sampled, and the origin not recreated or rolled back. */
struct shortfall shortfall_of(const struct model *model, const struct mirror_row *row);

/*
 * Note in the origin's row what the counts prove the mirror to lack. Once the origin has removed as many other
 * messages, they prove nothing any more.
 */
void shortfall_remember(struct model *model, const struct mirror_row *row);

/*
 * The origin's last sequence up to which the mirror is complete, apart from its shortfall. That is its own
 * last one, unless the origin ends in sequences without messages, as after a failover that left a gap: a
 * mirror passes those only with the next message.
 */
uint64_t shortfall_reached_seq(const struct model *model, const struct mirror_row *row);

#endif
