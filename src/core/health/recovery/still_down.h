/*
 * still_down.h - which streams are down with their region.
 */
#ifndef FARSHORE_CORE_STILL_DOWN_H
#define FARSHORE_CORE_STILL_DOWN_H

#include "core/model/model_impl.h"
#include "farshore/core/health/view_still_down.h"

/* Is it an application's stream in that region, which nothing has replaced? */
bool service_depends_on(const struct stream_row *row, uint32_t region);

/* Are the region's streams down because the region is? */
bool service_is_out(const struct model *model, uint32_t region);

/* Is it one of the streams of view_still_down()? */
bool stream_is_still_down(const struct model *model, const struct stream_row *row);

#endif
