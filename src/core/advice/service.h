/*
 * service.h - the streams that view_service() counts, for the advice that restores them.
 */
#ifndef FARSHORE_CORE_SERVICE_H
#define FARSHORE_CORE_SERVICE_H

#include "core/model/model_impl.h"

/* Is it an application's stream in that region, which nothing has replaced? */
bool service_depends_on(const struct stream_row *row, uint32_t region);

/* Could a failover to that region create the stream empty, because it has no mirror there? */
bool service_can_create_empty(const struct model *model, uint32_t stream, const char *to);

#endif
