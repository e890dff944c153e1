/*
 * plan_waivers.h - a list of waivers as the ids of the findings that they accept, in guard order.
 */
#ifndef FARSHORE_CORE_PLAN_WAIVERS_H
#define FARSHORE_CORE_PLAN_WAIVERS_H

#include "farshore/core/plan/plan.h"

struct waiver_ids {
    const struct fs_alloc *alloc;
    const char **ids; /* as plan_waiver_id() spells them; each once */
    uint32_t count, capacity;
    struct text_chunk *texts;
    bool has_failed; /* out of memory: some are missing */
};

/* Overwrite *out. Free it with waiver_ids_end(), which also accepts a zeroed struct. */
void waiver_ids_begin(struct waiver_ids *out, const struct plan *plan,
                      const struct plan_waiver *waivers, size_t count,
                      const struct fs_alloc *alloc);
bool waiver_ids_has(const struct waiver_ids *set, const char *id);
void waiver_ids_end(struct waiver_ids *set);

#endif
