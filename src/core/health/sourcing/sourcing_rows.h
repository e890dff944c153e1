/*
 * sourcing_rows.h - find and add rows in the sorted table of stream sources.
 */
#ifndef FARSHORE_CORE_SOURCING_ROWS_H
#define FARSHORE_CORE_SOURCING_ROWS_H

#include "core/model/model_impl.h"

/* The row of a source, added when new; NULL when there is no room. Adding one moves others. */
struct sourcing_row *sourcing_take(struct model *model, const struct evt_source *source);

/* Validate a row that was read from a snapshot. */
bool sourcing_adopt(struct model *model, uint32_t row);

/* The rows whose origin is this stream: returns their number, and sets *first. */
uint32_t sourcing_find(const struct model *model, const struct stream_row *origin, uint32_t *first);

/* The streams at both ends; NULL for one that was never sampled. */
const struct stream_row *sourcing_origin(const struct model *model, const struct sourcing_row *row);
const struct stream_row *sourcing_stream(const struct model *model, const struct sourcing_row *row);

/*
 * Virtual streams: two regions each have a stream that sources a stream of the other, and no stream is
 * mirrored in another region.
 */
bool sourcing_is_virtual(const struct model *model);

#endif
