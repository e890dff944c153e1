/*
 * restarts.h - is a region in the middle of a rolling restart?
 *
 * The mirrors and gateways that used the stopped server reconnect by themselves, so their silence is no fault.
 */
#ifndef FARSHORE_CORE_RESTARTS_H
#define FARSHORE_CORE_RESTARTS_H

#include "core/model/model_impl.h"

/*
 * Has one of its servers announced a shutdown within this time, while another is up? No majority is
 * required, because the next server may stop before a poll has shown that the previous one is back.
 */
bool region_is_restarting(const struct model *model, uint32_t region, int64_t within_ns);

#endif
