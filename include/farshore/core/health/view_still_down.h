/*
 * view_still_down.h - the applications' streams that a failover has left, and that are down.
 *
 * Such a stream is down with its region, or has no leader in a region that still responds.
 * Mirrors and farshore's own streams never count. Texts are borrowed from the model until its next event.
 */
#ifndef FARSHORE_CORE_VIEW_STILL_DOWN_H
#define FARSHORE_CORE_VIEW_STILL_DOWN_H

#include <stddef.h>
#include <stdint.h>

struct model;

struct still_down {
    const char *account, *stream, *region;
};

/* Iterate. *at starts at 0; false at the end. */
bool view_still_down_next(const struct model *model, size_t *at, struct still_down *out);

/* Returns their number, and the first in *first if there is one. `first` may be NULL. */
uint32_t view_still_down(const struct model *model, struct still_down *first);

/* Is each stream that was left behind known to be up? That of a silent region is neither up nor down. */
bool view_still_down_is_over(const struct model *model);

/* Is it the name that farshore gives the mirror of a known stream, which accepts writes outside `region`? */
bool view_is_named_as_mirror(const struct model *model, const char *account, const char *stream,
                             const char *region);

#endif
