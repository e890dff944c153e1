/*
 * service.h - the streams that view_service() counts, for the advice that restores them.
 */
#ifndef FARSHORE_CORE_SERVICE_H
#define FARSHORE_CORE_SERVICE_H

#include "core/health/recovery/still_down.h"

/* Could a failover to that region create the stream empty, because it has no mirror there? */
bool service_can_create_empty(const struct model *model, uint32_t stream, const char *to);

#endif
