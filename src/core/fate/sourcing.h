/*
 * sourcing.h - streams that source one another: how far they are, and what has not arrived.
 *
 * All functions are pure. Regions are row numbers.
 */
#ifndef FARSHORE_CORE_SOURCING_H
#define FARSHORE_CORE_SOURCING_H

#include "core/health/sourcing_rows.h"
#include "farshore/core/view_mirror.h"

/* A report without lag is taken to prove that what the origin stored so long before has arrived. */
#define SOURCING_TRANSIT_NS (2 * INT64_C(1000000000))

/*
 * The messages of a stream that no stream of the region `to` has sourced yet.
 *
 * out      is_known: the range contains the truth. Otherwise only `low` holds; is_partial says that filters or a
 *          start position leave out messages for good.
 * Returns  false, with an unknown loss, if no stream of `to` is known to source it.
 */
bool sourcing_loss(const struct model *model, const struct stream_row *origin, uint32_t to,
                   struct loss_view *out);

/*
 * Is this a stream without subjects, whose origins are all in `to` or sourced there? Such a read stream holds
 * nothing of its own: sourcing_loss() of its origins counts what `to` lacks.
 */
bool sourcing_is_derived(const struct model *model, const struct stream_row *stream, uint32_t to);

/* A stream of the region `to` that sources this one; NULL none. */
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
