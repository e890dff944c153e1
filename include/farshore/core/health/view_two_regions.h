/*
 * view_two_regions.h - does failover.accept_two_regions apply now?
 *
 * Two regions cannot both keep the meta quorum without the other. A team can accept that, but only
 * for as long as a failover would leave a quorum that lasts. Whatever is unknown is not accepted.
 * All functions only read the model.
 */
#ifndef FARSHORE_CORE_VIEW_TWO_REGIONS_H
#define FARSHORE_CORE_VIEW_TWO_REGIONS_H

#include "farshore/core/model/model.h"

/* The value of failover.accept_two_regions, borrowed from the model; NULL without the key. */
const char *two_regions_reason(const struct model *model);

/*
 * True if one meta group has all its members up in two regions, and a failover would leave a quorum
 * that lasts. It does not depend on the key.
 *
 * removes_server  the plan of a failover would now remove one of the primary's servers.
 */
bool two_regions_are_acceptable(const struct model *model, bool removes_server);

/* The key is set, and the regions are acceptable according to the session's latest preview. */
bool two_regions_are_accepted(const struct model *model);

#endif
