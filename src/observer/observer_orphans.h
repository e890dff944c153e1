/*
 * observer_orphans.h - decide when an observer runs `farshore orphans`, and log the result.
 *
 * Thread: one at a time. Times are monotonic.
 */
#ifndef FARSHORE_OBSERVER_ORPHANS_H
#define FARSHORE_OBSERVER_ORPHANS_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/names.h"

/* Zero-initialise, and set the first two members. */
struct observer_orphans {
    void (*note)(void *context, enum severity severity, const char *text);
    void *context;
    uint64_t tried;  /* the digest of the work that the last child has seen; 0 none */
    uint64_t warned; /* a digest of the last child's warnings */
    int64_t earliest_ns, retry_ns, backoff_ns;
    struct strbuf output; /* of the child, until finish() */
};

/* Call it every second, with view_orphan_work(). After true, fill `output` and call finish(). */
bool observer_orphans_is_due(struct observer_orphans *self, uint64_t work, int64_t now_ns);

/* Log the output, but not the same warnings twice in a row, and schedule the next child. */
void observer_orphans_finish(struct observer_orphans *self, int64_t now_ns);

#endif
