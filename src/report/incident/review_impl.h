/*
 * review_impl.h - what the files of review.h share while they collect.
 */
#ifndef FARSHORE_REPORT_REVIEW_IMPL_H
#define FARSHORE_REPORT_REVIEW_IMPL_H

#include <stdckdint.h>

#include "farshore/base/duration.h"
#include "farshore/report/review.h"

#define WATCH_SERVICES 1280 /* as many subjects and probes as the model holds */
#define WATCH_FAULTS 8
#define WATCH_NAMES 64 /* of DNS */

/* A subject that accepts writes, or a probed endpoint. */
struct service {
    bool is_write, is_out;
    char *name, *region, *by;  /* by: the stream that accepted the last write */
    char *error;               /* the last reply to a failed write; NULL none */
    char *account_key;         /* of a subject; NULL unknown */
    bool is_older;             /* out since before the recording */
    struct instant good, from; /* last success; start of the outage */
    struct instant bad;        /* first failure; of a write, since its last success */
    bool was_paused;           /* no probe was sent just before the failure at `bad` */
};

struct fault_note {
    struct instant when;
    char words[96];
};

/* A run of another process is reported after its first promotions, when the loss is out of view. */
struct latest_loss {
    struct failover_loss loss;
    size_t region;
    uint32_t mirrors;
};

/* A region that is DEGRADED. */
struct degraded {
    struct instant since; /* unset if it is not */
    size_t incident; /* once that has lasted for INCIDENT_LASTING_NS: its incident's index + 1 */
};

struct watch {
    struct latest_loss latest;
    struct instant begin;         /* of the span */
    struct review_incident *open; /* NULL if no incident is open */
    struct instant strays;        /* last check for split-brain writes */
    struct instant calm;          /* since when all is well again */
    bool is_failing; /* evt_harm.is_any_failing, unless those harms are only clearing */
    bool is_unhealthy[REVIEW_REGIONS]; /* unless it is only DEGRADED, and that lasts */
    struct degraded degraded[REVIEW_REGIONS];
    bool was_alive[REVIEW_REGIONS]; /* according to a verdict */
    uint64_t lines;                 /* model_lines() already copied */
    size_t mirrors;                 /* view_mirrors() before the event */
    struct service services[WATCH_SERVICES];
    size_t service_count;
    size_t service_at; /* of the last event; the next one is usually about this or the next row */
    uint8_t leads[WATCH_NAMES]; /* each DNS name's last target: region index + 1; 0 unknown */
    struct fault_note faults[WATCH_FAULTS]; /* a ring */
    uint64_t fault_count;
};

/*
 * Append a zeroed row. If the array is full or out of memory, count it in `more` and return NULL.
 */
void *tally_add(void *rows, struct tally *tally, size_t row_bytes, size_t most);

/* strdup() that accepts NULL. Returns NULL when out of memory. */
char *copy_text(const char *text);

static inline bool is_set(struct instant instant)
{
    return instant.at_ns != 0;
}

/* A recording may contain any time, so the difference saturates instead of overflowing. */
static inline int64_t time_apart(int64_t later_ns, int64_t earlier_ns)
{
    int64_t apart_ns = 0;
    bool is_beyond = ckd_sub(&apart_ns, later_ns, earlier_ns);
    return !is_beyond ? apart_ns : later_ns < earlier_ns ? INT64_MIN : INT64_MAX;
}

static inline int64_t instant_after(struct instant later, struct instant earlier)
{
    return time_apart(later.mono_ns, earlier.mono_ns);
}

static inline struct instant instant_before(struct instant instant, int64_t ns)
{
    return (struct instant){time_apart(instant.mono_ns, ns), time_apart(instant.at_ns, ns)};
}

struct instant instant_of(const struct model *model);

/* The index of a region in the model; SIZE_MAX if there is none. */
size_t review_find_region(const struct model *model, const char *name);

/* True for the log line of a step that went well; the tables of steps have these. */
bool review_is_step_line(const struct review_line *line);

/* Ranks verdicts: higher is worse; 0 is OK or unknown. */
unsigned verdict_rank(enum verdict verdict);

/* Event handlers. review_gap.c also calls them for index entries, with is_reported set. */
void review_take_verdict(struct review *review, const struct model *model,
                         const struct evt_verdict *verdict, struct instant now, bool is_reported);
void review_take_mark(struct review *review, const char *text, struct instant now);
void review_take_line(struct review *review, struct review_line line); /* takes over the text */

/* True if the verdict changes the region from healthy to unhealthy, or back. */
bool review_changes_health(const struct review *review, const struct model *model,
                           const char *region, enum verdict verdict);

/* True if the verdict is worse than any that the incident has recorded for the region. */
bool review_is_worse(const struct review_incident *incident, const char *region,
                     enum verdict verdict);

void review_take_present(struct review *review, const struct model *model);

/* Open or prolong an incident for a harm, by the rules of core/formats/incident.h. */
void review_follow_harm(struct review *review, const struct model *model,
                        const struct evt_harm *harm, struct instant now);

/* ---- review_problem.c ---- */

void review_take_harm(struct review *review, const struct model *model, const struct evt_harm *harm,
                      struct instant now);
/* Take the harms whose events were before the time range, or are missing. */
void review_take_present_harms(struct review *review, const struct model *model);
/* At the end of the time range, end the failures that only wait for verdict.clear. */
void review_end_cleared_harms(struct review *review, const struct model *model);
/* Let the problems decide each incident's lead, start and end, once the runs are assigned. */
void review_settle_problems(struct review *review);
/* Did a problem make applications fail? */
bool review_has_failure(const struct review_incident *incident);
void review_free_problems(struct review_incident *incident);

/* ---- review_loss.c ---- */

/* Record what a promotion would now lose of the streams whose origin is in the region. */
void review_take_losses(struct review_incident *incident, const struct model *model,
                        const char *region, enum verdict verdict);
/* Keep watch->latest up to date, until the first promotion. */
void review_follow_losses(struct watch *watch, const struct model *model);
/* Record the loss of the failover that begins in the open incident. False if unknown. */
bool review_take_failover_loss(struct watch *watch, const struct model *model,
                               const struct evt_run *run);
void review_forget_losses(struct watch *watch);
/* Record the messages that only the former origins hold. */
void review_take_strays(struct review_incident *incident, const struct model *model);
/* Record the mirrors' state at the end of the incident. */
void review_end_losses(struct review_incident *incident, const struct model *model);
void review_free_losses(struct review_incident *incident);

/* ---- review_outage.c ---- */

/* Track outages, injected faults and fences from an event. */
void watch_services(struct watch *watch, const struct event *event, struct instant now);
/* Add the ongoing outages that began before `until` to the open incident. */
void watch_end_services(struct watch *watch, struct instant until, struct instant now);
/* Reset after a skipped quiet period, so that it does not count as an outage. */
void watch_skip(struct watch *watch);
void watch_destroy(struct watch *watch);
void review_free_outages(struct review_incident *incident);

/* ---- review_dns.c ---- */

/* Detect a DNS flip. */
void watch_names(struct watch *watch, const struct model *model, const struct event *event,
                 struct instant now);

/* ---- review_region.c ---- */

/* Record a verdict change, or a region's verdict at the start of the time range. With is_reported,
 * the verdict comes from the index and the model is of a different time. */
void review_take_region(struct watch *watch, const struct model *model, size_t index,
                        enum verdict verdict, struct instant since, bool is_reported);
/* Note the servers that are down now, and those that are back, in the open incident. */
void review_take_servers(const struct watch *watch, const struct model *model);
/* True if the verdict implies a sign of life. */
bool review_is_life(enum verdict verdict);
/* Choose the worst affected region, which determines the fault time. */
void review_choose_main(const struct watch *watch, struct review_incident *incident);

#endif
