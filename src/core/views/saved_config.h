/*
 * saved_config.h - whether what was saved about a dead region's stream still counts.
 *
 * A stream's config and consumers count only if a farshore process watched its region until the outage.
 * The region may have outlived the observer, or the console whose recording was loaded, and applications
 * may have changed anything since. Plans, guards and NEXT all decide that here.
 */
#ifndef FARSHORE_CORE_SAVED_CONFIG_H
#define FARSHORE_CORE_SAVED_CONFIG_H

#include <stdint.h>

#include "farshore/core/model/model.h"

/*
 * For how long the region outlived the config that the model has of this row, if that makes the config
 * outdated. Else 0: also for ROW_NONE, without a config, and while the region is up and can be asked.
 */
int64_t saved_config_outdated_ns(const struct model *model, uint32_t stream);

/* For how long the row's region outlived a sample of this age. -1 if it is still up. */
int64_t saved_sample_outlived_ns(const struct model *model, uint32_t stream, int64_t age_ns);

/* True if the row has a config that is not outdated. */
bool saved_config_counts(const struct model *model, uint32_t stream);

/* True if a failover can get a dead stream's config from the meta leader instead. */
bool saved_config_is_replaceable(const struct model *model);

/* Did this process, or the one that saved its state, watch the region until it died? */
bool saved_state_is_current(const struct model *model, uint32_t region);

#endif
