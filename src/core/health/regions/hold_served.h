/*
 * hold_served.h - was a region without URLs silent for the hold before farshore started?
 *
 * The hold normally counts only while farshore watches, because its connection or probes may reach
 * a region that other servers have lost. Without URLs and probes, all evidence comes from the other
 * servers, so the meta leader's last-seen time of each peer counts as the hold. G3 still requires
 * 10 s of observation.
 */
#ifndef FARSHORE_CORE_HOLD_SERVED_H
#define FARSHORE_CORE_HOLD_SERVED_H

#include "core/model/model_impl.h"

#define HOLD_LOOK_NS                                                                               \
    (10 * NS_PER_S) /* a sign of life is fresh for so long, or for a shorter hold */

/* is_running: the run may have announced the peers for its fences, which clears their offline flags. */
bool hold_is_served(const struct model *model, uint32_t region, bool is_running);

/* How long farshore must still observe until it would have seen a fresh sign of life. */
int64_t hold_look_left_ns(const struct model *model);

/* The age of the region's last sign of life that any witness saw; -1 none did. */
int64_t hold_life_age_ns(const struct model *model, uint32_t region);

/* The same without the probes. */
int64_t hold_nats_life_age_ns(const struct model *model, uint32_t region);

/* What the meta leader reports of its peers; NULL: there is no leader. */
const struct claim *hold_leader_claim(const struct model *model);

/* The meta group does not say where a peer is: one that never answered may be in the region. */
bool hold_may_be_in(const struct model *model, uint32_t region, const char *peer);

#endif
