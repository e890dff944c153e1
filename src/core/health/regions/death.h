/*
 * death.h - when a region died: by this process's evidence, and by the shared record.
 */
#ifndef FARSHORE_CORE_DEATH_H
#define FARSHORE_CORE_DEATH_H

#include "core/model/model_impl.h"

/*
 * The last sign of life from any signal or process, or the end of a later period in which farshore
 * could not have observed one; NEVER. See also note_quiet().
 */
int64_t death_last_sign(const struct model *model, const struct region_row *row);

/* When our connection to the region was reset, if its signs of life ended with that; else NEVER. */
int64_t death_by_reset(const struct model *model, const struct region_row *row);

/* Is the region silent, without proof that its servers have ended? It may then be accepting writes. */
bool death_is_unproven(const struct model *model, uint32_t region);

/* fence_window.c: when the window closes by this process's evidence; NEVER if it has no such time. */
int64_t fence_closes_at(const struct model *model, uint32_t region);

#endif
