/*
 * view_incident.h - the stages of the current incident, from the outage until the streams have copies again.
 *
 * An incident begins when a region that has streams or mirrors is DOWN, or when no stream has a leader.
 * It ends when the region recovers without a
 * failover, or else when the failed-over streams are protected again, and stays in view for INCIDENT_SHOWN_NS.
 * Its clocks count from the region's death, or from the failures of applications that led up to it.
 * The observer hands its times to all other processes. Without one, a process that did not see a stage complete
 * knows its time only if the newest run shows it.
 * Texts are borrowed from the model until its next event.
 */
#ifndef FARSHORE_CORE_VIEW_INCIDENT_H
#define FARSHORE_CORE_VIEW_INCIDENT_H

#include <stdint.h>

#include "farshore/core/formats/names.h"

#define INCIDENT_SHOWN_NS (600 * INT64_C(1000000000))

struct model;

enum stage {
    STAGE_DETECTED,
    STAGE_FAILED_OVER,
    STAGE_APPLICATIONS,
    STAGE_BACK,
    STAGE_RECONCILED,
    STAGE_PROTECTED,
    STAGES,
};

enum stage_state {
    STAGE_PENDING,
    STAGE_DONE,
    STAGE_NOT_NEEDED, /* there is nothing to fail over, or the region recovered first */
    STAGE_PARTIAL,    /* done for some streams or applications */
    STAGE_STOPPED,    /* its run has stopped halfway */
    STAGE_UNKNOWN,
};

struct stage_view {
    enum stage_state state;
    int64_t after_ns;     /* STAGE_DONE: since the outage began; -1 unknown */
    int64_t objective_ns; /* objectives.stream_rto or api_rto; 0 none */
    int64_t left_out;     /* STAGE_DONE: except so many streams, which the operator left out */
    bool is_late;         /* it took, or is taking, longer than that */
    bool is_running;      /* the run that completes it is in progress */
    bool has_loss;        /* a partial reconcile: the rest is lost, so no run can complete it */
};

struct incident_view {
    const char *region;
    bool is_over;
    bool is_by_demote;    /* a demote takes the place of the failback */
    bool is_evacuation;   /* an evacuation takes the place of the failover */
    bool is_from_harm;    /* it began when applications failed, before the region died */
    int64_t began_at_ns;  /* UTC; 0 unknown */
    int64_t elapsed_ns;   /* since the outage began, or how long it lasted; -1 unknown */
    int64_t over_ns;      /* since it ended */
    int64_t objective_ns; /* the earliest one of a stage that is still awaited; 0 none */
    enum stage current;   /* STAGES once it is over */
    struct stage_view stages[STAGES];
};

/* False if there is no incident to show. */
bool view_incident(const struct model *model, struct incident_view *out);

#define STAGE_TEXT_BYTES 80

/* A stage's one name and one time, for every screen, the chart and the post-mortem: "failover" and
 * "0:45". The time is "?" unless the stage is done and its time is known. */
const char *incident_stage_name(const struct incident_view *incident, enum stage stage);
void incident_stage_time(char out[STAGE_TEXT_BYTES], const struct incident_view *incident,
                         enum stage stage);

/* Any other time since the outage began, in the same form: "12:03", "1:02:03"; "?" below 0. */
void incident_print_time(char out[STAGE_TEXT_BYTES], int64_t after_ns);

/* "failover 0:45", "[next: return]" or "[failover running]" for the current stage, "reconcile"; "" if it
 * is not needed. */
void incident_print_stage(char out[STAGE_TEXT_BYTES], const struct incident_view *incident,
                          enum stage stage, bool is_short);

/* "INCIDENT 0:31 of RTO 5:00", "INCIDENT 12:03", "INCIDENT over". */
void incident_print_clock(char out[STAGE_TEXT_BYTES], const struct incident_view *incident,
                          bool is_short);

/* SEV_OK done, SEV_INFO not begun, SEV_WARN current, partial or with streams left out, SEV_CRIT late or stopped. */
enum severity incident_stage_severity(const struct incident_view *incident, enum stage stage);

#endif
