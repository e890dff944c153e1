/*
 * mirror_link.h - keep a mirror connected to its origin after replicas were added to it.
 *
 * A message that reaches a mirror while its new replicas elect a leader disconnects it. If the same
 * server then wins, it never reconnects, and reports no lag and no error (2.10.27, 2.12.15).
 *
 * Thread  one run's.
 */
#ifndef FARSHORE_ACTIONS_MIRROR_LINK_H
#define FARSHORE_ACTIONS_MIRROR_LINK_H

#include "farshore/actions/api.h"

/*
 * Wait until the scaled-up mirror is in contact with its origin; step its leader down if it is not.
 *
 * Returns  ST_OK, also if the origin was deleted meanwhile; ST_TIMEOUT after 30 s without progress;
 *          as api_change().
 */
enum fs_status mirror_link_restore(struct api *api, const struct api_right *right,
                                   const char *region, const char *mirror, struct err *err);

#endif
