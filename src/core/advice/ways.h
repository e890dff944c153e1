/*
 * ways.h - the ways out of a problem (view_ways.h), for NEXT's rules.
 */
#ifndef FARSHORE_CORE_WAYS_H
#define FARSHORE_CORE_WAYS_H

#include "next_step.h"

/* Fill in now->ways. The rest of the situation must have been read. */
void ways_read(const struct problem_list *list, struct situation *now);

/* Is this the cheapest way that helps, and this the region that has the problem? */
bool ways_choose(const struct next_region *region, enum way way);

/* Does a stream that refuses writes have a mirror that could take over? */
bool ways_have_mirror_of_refusing(const struct model *model);

void next_text_relieve(const struct next_region *region, struct next_view *out);
void next_text_evacuate(const struct next_region *region, struct next_view *out);

/* If only an evacuation helps, add it to advice about a repair, which after the hold opens its form. */
bool next_offer_evacuation(const struct situation *now, struct next_view *out);

#endif
