/*
 * view_outage.h - what an outage has stopped, and where a failover has moved the streams.
 *
 * Computed on read, like view.h. Texts are borrowed from the model until its next event.
 */
#ifndef FARSHORE_CORE_VIEW_OUTAGE_H
#define FARSHORE_CORE_VIEW_OUTAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/core/model.h"

struct alarms_view;
struct step_view;

struct outage_view {
    /* Streams in a DOWN region that nothing has replaced. Mirrors and farshore's own are left out. */
    uint32_t failing;
    const char
        *failed_over_to; /* the region of the promoted streams; NULL: there was no failover */
    bool is_partial;     /* the former primary still has streams whose mirror is not promoted */
    bool is_unprotected; /* a promoted stream has no copy in another region */
};

/*
 * view_step(), view_alarms() and the outage, from one walk over the streams. The outage is empty while the
 * next step is STEP_NOTHING.
 */
void view_situation(const struct model *model, struct step_view *step, struct alarms_view *alarms,
                    struct outage_view *outage);

#endif
