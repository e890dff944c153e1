/*
 * attention.h - the one rule for when a warning deserves a person's attention.
 *
 * A DEGRADED verdict, or a mirror's warning, must add up to 10 s within a minute. Time that a run explains does not
 * count. A warning that was there from the first sample counts at once, because its age is unknown.
 * See docs/tasks/monitoring.md "What deserves attention".
 */
#ifndef FARSHORE_CORE_ATTENTION_H
#define FARSHORE_CORE_ATTENTION_H

#include <stdint.h>

/* All zero at first. */
struct attention {
    uint64_t seconds; /* bit 0: the warning is on; bit N: it was, at the Nth last full second */
    uint64_t second;  /* of the last update */
    bool is_quiet;    /* there is no warning, or it has not lasted */
};

/* The previous state is taken to have lasted until now. */
void attention_update(struct attention *attention, int64_t mono_ns, bool has_warning);

#endif
