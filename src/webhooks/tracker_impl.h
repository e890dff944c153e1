/*
 * tracker_impl.h - the tracker's state, shared by its files.
 */
#ifndef FARSHORE_WEBHOOKS_TRACKER_IMPL_H
#define FARSHORE_WEBHOOKS_TRACKER_IMPL_H

#include "farshore/config/config_types.h"
#include "farshore/webhooks/tracker.h"

#define TRACKER_PENDING 128

/* A region, the observer's contact, a problem, or the runs: what one incident is about. */
struct topic {
    bool is_tracked; /* this process reported the present state; else that state is inherited */
    bool is_closed;  /* this process has resolved the incident at least once */
    /* A problem was posted without the bucket's confirmation, so no other observer may know of it. */
    bool is_unconfirmed;
    enum notice_severity severity, peak;
};

struct region_topic {
    struct topic topic;
    char name[NOTICE_NAME_BYTES];
    enum notice_audience audience;
    enum verdict verdict; /* reported last, or inherited; VERDICT_UNKNOWN if neither */
    int64_t inherited_at_ns;
    bool was_down; /* in this incident, so its verdict has waited for verdict.clear itself */
};

struct problem_topic {
    struct topic topic;
    const struct problem_kind *kind; /* the first with this event and subject; NULL: a free row */
    char subject[NOTICE_NAME_BYTES];
    char state[NOTICE_STATE_BYTES], text[PROBLEM_TEXT_BYTES]; /* as reported last */
    bool is_inherited; /* the previous observer has listed it */
    bool is_waiting;   /* for the kind's after_ns */
    int64_t waiting_mono_ns;
    int64_t seen_mono_ns; /* when its problem was last there */
};

struct check_topic {
    struct topic topic;
    uint64_t rows; /* a bit for each row of the check history that was reported */
};

struct pending_notice {
    struct notice notice;
    struct topic *topic;
    int64_t mono_ns, at_ns; /* when it was queued */
};

struct tracker {
    int64_t hold_ns;
    struct notice_sink sink;
    bool has_begun;
    int64_t begun_mono_ns;
    int64_t active_at_ns;      /* when this observer started, or was last on standby */
    int64_t predecessor_at_ns; /* the last write of another observer; 0 none */

    struct region_topic regions[2 * CONFIG_MAX_REGIONS]; /* one for each audience */
    size_t region_count;

    struct topic contact;
    bool has_no_contact;
    int64_t no_contact_mono_ns;

    struct problem_topic problems[2 * PROBLEMS_MOST];

    struct check_topic not_ready, at_risk;
    struct topic paused;

    struct topic runs;
    struct notice run; /* the last state of the newest run, whether or not it was posted */
    char approval[NOTICE_TEXT_BYTES]; /* the instruction of the approval that was reported last */
    bool is_run_silent;
    int64_t run_silent_mono_ns;

    struct pending_notice pending[TRACKER_PENDING];
    size_t pending_count;
};

/* ---- tracker_pending.c ---- */

/* Fill in the notice's peak, update the topic, and queue the notice until it may be posted. */
void tracker_report(struct tracker *tracker, const struct tracker_input *input, struct topic *topic,
                    struct notice *notice);

/* Post or discard the queued notices whose turn has come. */
void tracker_release(struct tracker *tracker, const struct tracker_input *input);

/* False while the active observer reports this topic instead. */
bool tracker_owns(const struct tracker_input *input, struct topic *topic);

/* ---- tracker_check.c ---- */

void tracker_update_check(struct tracker *tracker, const struct tracker_input *input);

/* ---- tracker_problems.c ---- */

void tracker_inherit_problem(struct tracker *tracker, const struct evt_problem *event);
void tracker_update_problems(struct tracker *tracker, const struct tracker_input *input);

/* Is this warning an effect of a posted problem that has gone only seconds ago? It will soon go too. */
bool tracker_is_aftermath(const struct tracker *tracker, const struct tracker_input *input,
                          const struct problem *effect);

/* ---- tracker_runs.c ---- */

void tracker_update_run(struct tracker *tracker, const struct tracker_input *input);

#endif
