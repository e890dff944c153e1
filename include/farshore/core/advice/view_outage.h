/*
 * view_outage.h - what an outage has stopped, and where a failover has moved the streams.
 *
 * Computed on read, like view.h. Texts are borrowed from the model until its next event.
 */
#ifndef FARSHORE_CORE_VIEW_OUTAGE_H
#define FARSHORE_CORE_VIEW_OUTAGE_H

#include <stdint.h>

#include "farshore/core/advice/view_service.h"
#include "farshore/core/formats/run_outcome.h"
#include "farshore/core/model/model.h"

struct alarms_view;
struct next_view;

struct outage_view {
    struct service_view service;
    const char
        *failed_over_to; /* the region of the promoted streams; NULL: there was no failover */
    bool is_partial;     /* the former primary still has streams whose mirror is not promoted */
    bool is_unprotected; /* a promoted stream has no copy in another region */
    bool is_gated;       /* the failed-over region's gates set all its old streams aside */
    /* Where a run in progress is moving the streams; NULL none. */
    const char *failing_over_to, *failing_back_to, *switching_to;
    /* The region that has messages which no reconcile has copied, or may have; NULL none. */
    const char *stranded_in;
    struct message_range stranded; /* while failing over: all that the outage put at risk */
    const char *concern;           /* the next step's reason, to follow "but"; NULL none */
};

#define STRANDED_TEXT_BYTES 160
#define AT_RISK_LABEL "at risk: "

/* The label, and the messages that a running failover leaves behind. */
void outage_print_at_risk(char out[STRANDED_TEXT_BYTES], const struct outage_view *outage,
                          const char *label, bool is_short);

/* "140-265 messages stranded in rg1", briefly "140-265 stranded"; "" if there are none. While
 * failing over, they are "at risk". */
void outage_print_stranded(char out[STRANDED_TEXT_BYTES], const struct outage_view *outage,
                           bool is_short);

/*
 * view_next(), view_alarms() and the outage, from one walk over the streams. The outage is empty while the
 * next step is NEXT_NOTHING and no run is active. Unlike view_next(), this ignores blips (attention.h).
 */
void view_situation(const struct model *model, struct next_view *step, struct alarms_view *alarms,
                    struct outage_view *outage);

#endif
