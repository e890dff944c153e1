/*
 * sourcing.h - the lag and potential loss of streams that source other streams.
 *
 * All functions are pure. Regions are row numbers.
 */
#ifndef FARSHORE_CORE_SOURCING_H
#define FARSHORE_CORE_SOURCING_H

#include "farshore/core/views/view_mirror.h"
#include "sourcing_rows.h"

/* If a source reports no lag, messages at least this old are assumed to have arrived. */
#define SOURCING_TRANSIT_NS (2 * INT64_C(1000000000))

/*
 * Estimate the origin's messages that no stream in region `to` has sourced yet. If out->is_known,
 * both bounds are valid; otherwise only `low` is. is_partial means that a filter or start position
 * permanently excludes messages. Returns false, with an unknown loss, if no stream in `to` is known
 * to source the origin.
 */
bool sourcing_loss(const struct model *model, const struct stream_row *origin, uint32_t to,
                   struct loss_view *out);

/* True if the stream has no subjects, and all its sources are in `to` or are sourced there. Such a
 * read stream has no messages of its own; sourcing_loss() of its sources covers what `to` lacks. */
bool sourcing_is_derived(const struct model *model, const struct stream_row *stream, uint32_t to);

/* A stream of the region `to` that sources this one; NULL if none. */
const struct stream_row *sourcing_copy_in(const struct model *model,
                                          const struct stream_row *origin, uint32_t to);

/* Does a source in `to` skip messages, because the origin was recreated or rolled back? */
bool sourcing_is_skipping(const struct model *model, const struct stream_row *origin, uint32_t to);

/* ---- one source ---- */

enum mirror_state sourcing_state(const struct model *model, const struct sourcing_row *row);

/* The server's lag, or more where the origin is known to have stored more since the last contact. */
int64_t sourcing_lag(const struct model *model, const struct sourcing_row *row);

/* As sourcing_loss(), of the messages that this source's filter matches. */
void sourcing_backlog(const struct model *model, const struct sourcing_row *row,
                      struct loss_view *out);

#endif
