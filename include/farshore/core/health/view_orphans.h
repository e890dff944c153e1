/*
 * view_orphans.h - farshore's mirrors of deleted and recreated streams.
 *
 * Texts are borrowed from the model until its next event.
 */
#ifndef FARSHORE_CORE_VIEW_ORPHANS_H
#define FARSHORE_CORE_VIEW_ORPHANS_H

#include <stddef.h>
#include <stdint.h>

struct model;

/* A mirror that is kept on purpose. view_mirrors() leaves it out. */
struct kept_mirror_view {
    const char *account, *stream, *origin, *region;
    int64_t deleted_at_ns; /* UTC */
    int64_t msgs;
};

/* Walk them: *at begins with 0; false at the end. */
bool view_kept_mirror(const struct model *model, size_t *at, struct kept_mirror_view *out);

/*
 * A digest of the work that `farshore orphans` may have; 0 if there seems to be none. This is only a
 * hint, and that command proves what it acts on.
 */
uint64_t view_orphan_work(const struct model *model, int64_t keep_ns);

#endif
