/*
 * transfer_overhead.h - the bytes on a gateway connection that the servers' counters leave out.
 */
#ifndef FARSHORE_CORE_TRANSFER_OVERHEAD_H
#define FARSHORE_CORE_TRANSFER_OVERHEAD_H

#include "core/model/model_impl.h"
#include "core/model/rows_transfer.h"
#include "farshore/core/views/view_transfer.h"

/* An estimate for the view's messages and payload, which were sent in the view's window. */
int64_t transfer_overhead(const struct model *model, const struct transfer_row *row,
                          const struct transfer_view *view);

#endif
