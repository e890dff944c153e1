/*
 * orphans.h - mirrors whose origin was deleted or recreated: those that are kept, and ALARM_WRONG_READS.
 */
#ifndef FARSHORE_CORE_ORPHANS_H
#define FARSHORE_CORE_ORPHANS_H

#include "core/model/model_impl.h"
#include "farshore/core/formats/orphan.h"

/* Has the observer noted in this mirror or tail mirror that its origin was deleted? */
static inline bool orphans_is_noted(const struct stream_row *copy)
{
    return copy->traits.is_auto && orphan_is_noted(copy->traits.deleted_at_ns, copy->created_ns);
}

/* Is it the mirror or tail mirror of this name that the observer keeps? */
bool orphans_is_kept(const struct model *model, const char *region, const char *account,
                     const char *stream);

/* After a report of the mirror's config: hide it or show it again. */
void orphans_note_mirror(struct model *model, uint32_t mirror);

/* Once an interval. */
void orphans_evaluate(struct model *model);

#endif
