/*
 * view_unmirrored.h - the origins, in either region, for which `farshore setup` may have work.
 *
 * This is only a hint: setup applies its own rules to the servers' current state.
 */
#ifndef FARSHORE_CORE_VIEW_UNMIRRORED_H
#define FARSHORE_CORE_VIEW_UNMIRRORED_H

#include <stddef.h>
#include <stdint.h>

struct model;

enum unmirrored_need {
    UNMIRRORED_MIRROR,
    UNMIRRORED_TAIL,     /* it has its mirror, but a failover would delete it without a gate */
    UNMIRRORED_REPLACED, /* its mirror is that of a deleted namesake, and not the observer's */
};

/* Texts are borrowed from the model until its next event. */
struct unmirrored_view {
    const char *account, *stream;
    const char *mirror, *mirror_region; /* NULL of UNMIRRORED_MIRROR */
    enum unmirrored_need need;
    uint64_t digest; /* changes with whatever setup's decision depends on, except for space */
};

/*
 * Walk those that a pattern names, and whose loss is not accepted: *at begins with 0; false at the end.
 * The patterns are as for coverage_accepts().
 */
bool view_unmirrored(const struct model *model, const char *const *patterns, size_t pattern_count,
                     size_t *at, struct unmirrored_view *out);

#endif
