/*
 * review.h - the facts of a time range of a recording, shared by all summary formats.
 *
 * Call review_begin(), review_take() after each event is applied, and review_end(). An incident
 * begins with an unhealthy verdict or a lasting problem. It ends when all regions have been healthy, and no
 * application has failed, for INCIDENT_CALM_NS, or for INCIDENT_APART_NS before the next one.
 * Memory is bounded: rows beyond the limits are only counted, in `more`.
 *
 * Owner: the caller, who frees the review with review_destroy().
 * Source: docs/reference/formats.md "Exports"
 */
#ifndef FARSHORE_REPORT_REVIEW_H
#define FARSHORE_REPORT_REVIEW_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/status.h"
#include "farshore/core/advice/view_service.h"
#include "farshore/core/events/event.h"
#include "farshore/core/views/view.h"
#include "farshore/report/review_action.h"
#include "farshore/report/review_kube.h"

#define REVIEW_LEAD_NS (2 * NS_PER_MINUTE) /* of log kept from before an incident */
#define REVIEW_REGIONS 16
#define REVIEW_INCIDENTS 64
#define REVIEW_TITLE_BYTES 256

/* A line of the log, or what the operator did. */
struct review_line {
    struct instant when;
    enum severity severity;
    enum change_topic topic;
    bool is_main;     /* shown in the timeline as well as the full log */
    bool is_intended; /* a completed step of a run, or its effect */
    bool is_key;      /* the operator pressed the key of a dangerous action */
    uint64_t number;  /* as in change_view; 0 if the line is not from the model's log */
    char *text;
};

struct review_change {
    struct instant when;
    char *region, *inputs;
    enum verdict before, after;
    enum confidence confidence;
    int64_t before_for_ns;
    enum blip blip; /* of either end of a DEGRADED */
};

/* What a promotion would have lost of one stream at one moment. */
struct review_loss {
    char *account, *account_key, *stream, *origin;
    char *origin_region;
    bool is_known, is_rpo_at_least;
    bool lacks_older;        /* the mirror may lack messages before its last one */
    int64_t low, high;       /* messages; high < 0: unknown */
    struct allowance unseen; /* as in loss_view */
    int64_t rpo_ns;          /* age of the first message lost; -1 unknown */
    bool is_there;           /* at the end, still a mirror of an origin in that region */
    enum mirror_state state; /* at the end */
    int64_t lag;             /* at the end, in messages; -1 unknown */
};

/* A former origin and the messages that only it holds. Each count is the maximum seen. */
struct review_stray {
    char *account, *account_key, *stream, *successor;
    int64_t strays, tail; /* written since its return; never replicated; -1 unknown */
};

/* An outage of a subject that accepts writes, or of a region's probe. */
struct review_outage {
    char *account_key; /* of a subject; NULL unknown */
    bool is_write;
    bool is_older;       /* failing before the recording; `from` is the first check */
    char *name, *region; /* subject or probe; region of the probe, NULL for a write */
    struct instant from, to;
    int64_t out_ns;       /* total time unavailable */
    char *before, *after; /* streams that accepted the writes; NULL for a probe */
    char *error;          /* the server's last reply to a failed write; NULL none */
};

/* A problem that did lasting harm, as in evt_harm. */
struct review_problem {
    char *kind, *subject, *text, *cause, *hurts;
    struct instant start, found, end; /* `end` is unset while it lasts */
    bool is_failing;
    bool has_got_worse; /* at `end` it went on as a failure, in another row */
    enum tri moving_helps;
};

/* A server that was down, or had shut down, during an incident. */
struct review_server {
    char *name;
    struct instant last_reply; /* before its first outage */
    struct instant back;       /* after its last outage; unset while it is down */
    uint32_t outages;
};

/* The streams that a failover left behind, while they were down. */
struct review_left_behind {
    char first[REVIEW_TITLE_BYTES];
    uint32_t count;      /* 0: there were none */
    struct instant back; /* of the last one; unset while any is down */
};

/* One region's history during an incident. */
struct review_region {
    char *name;
    enum region_role role;
    enum verdict worst;
    enum verdict lasting; /* the worst that was more than brief, if any was; names the incident */
    bool is_older;        /* never seen alive: `life` is unset */
    struct instant life;  /* last sign of life before `worst` */
    struct instant unhealthy, worst_at, down, well; /* first occurrence; for `well`, the last */
    struct instant fault;                           /* when the lab injected a fault */
    char *fault_words;
    int64_t clients;       /* connections before; -1 unknown */
    int64_t shown_clients; /* the same as the screens showed them, without farshore's own */
};

enum fault_basis {
    FAULT_INJECTED, /* reported by the lab */
    FAULT_SILENCE,  /* the last sign of life */
    FAULT_BEFORE,   /* the outage began before the recording */
    FAULT_HARM,     /* the start of a lasting problem */
    FAULT_UNHEALTHY /* the first unhealthy verdict */
};

/* The loss that a failover's plan shows, read from the model when the run began. */
struct failover_loss {
    struct instant at; /* unset: unknown */
    bool is_wider;     /* it counts more mirrors than the run moved */
    int64_t low, high; /* messages; high < 0: unknown */
    struct review_loss *rows;
    struct tally tally;
};

struct review_incident {
    struct instant begin, end; /* `end` is unset while the incident is open */
    bool is_older;             /* already open at the start of the time range */
    enum blip blip;            /* the least of its verdicts'; people count it only with BLIP_NONE */
    struct review_region regions[REVIEW_REGIONS];
    size_t region_count;
    size_t main;         /* index of the worst affected region; its name is NULL if there is none */
    struct instant well; /* since when its regions are healthy again */
    struct review_server *servers;
    struct review_left_behind left_behind;
    struct review_problem *problems;
    struct tally server_tally, problem_tally;
    const struct review_problem *lead; /* set by review_end(); NULL if it is about a region */
    struct instant fault;              /* what all offsets count from */
    enum fault_basis basis;
    struct instant fenced, promoted, flipped;
    struct instant losses_at;
    enum verdict losses_verdict;
    struct failover_loss failover_loss;
    size_t failover_index; /* of the run that failover_loss is about, in review.actions */
    const struct review_action *failover; /* set by review_end(); NULL if none was run */
    struct review_line *lines;
    struct review_change *changes;
    struct review_loss *losses;
    struct review_stray *strays;
    struct review_outage *outages;
    struct tally line_tally, main_tally, minor_tally; /* lines: all, and those of each rank */
    bool has_accounts;                                /* stream names need their account */
    struct review_kube *kube_begin, *kube_end;        /* NULL without Kubernetes */
    struct tally change_tally, loss_tally, outage_tally, stray_tally;
};

struct review {
    char *version, *mode, *context, *operator_name, *host;
    int64_t hold_ns, lag_warn_ns, rpo_ns, api_rto_ns, stream_rto_ns; /* 0 if unknown */
    struct instant begin, end;
    struct instant missing_from, missing_to; /* bounds of all missing events; unset if none */
    struct instant refolded;                 /* when the lines' is_intended was last read again */
    uint64_t events;
    struct review_incident *incidents;
    const struct review_incident *chosen; /* the only one to print; NULL none */
    struct review_line *marks;            /* of the whole span */
    struct review_line *calm;             /* the newest lines outside of incidents */
    struct tally incident_tally, mark_tally, calm_tally;
    struct review_action *actions; /* of the whole span */
    struct tally action_tally;
    bool has_writes, has_probes;  /* the recording has write probes; region probes */
    bool cannot_see_runs;         /* its login could not read the runs of other processes */
    struct review_kube *kube_end; /* at the end of the span; NULL without Kubernetes */
    struct service_view service;  /* at the end of the span */
    struct chart *chart;          /* of the whole span; see farshore/core/advice/chart.h */
    struct watch *watch;          /* state used only while collecting */
};

/* `model` is the state before the first event of the time range. May return ST_NO_MEMORY. */
enum fs_status review_begin(struct review *review, const struct model *model);
/* The next event's log lines are those after this number. A snapshot of another version changes it. */
void review_set_lines(struct review *review, uint64_t lines);
void review_take(struct review *review, const struct model *model, const struct event *event);

/* Add a mark from the marks file at the current position. Such marks have no event. */
void review_take_note(struct review *review, const struct model *model, const char *text);
void review_end(struct review *review, const struct model *model);

/* True if no incident is open and no run is in progress, so that routine events may be skipped. */
bool review_is_calm(const struct review *review);

/* Account for skipped events. `model` is the state after them. */
void review_skip(struct review *review, const struct model *model, uint64_t events);
void review_destroy(struct review *review);

/* The incidents that are more than a run's intended effects, including those beyond the limit. */
size_t review_count_incidents(const struct review *review);

/* Choose the incident whose fault is nearest to this time, in UTC. Call it after review_end(). */
void review_choose(struct review *review, int64_t at_ns);

/* "region east DOWN", or the text of its leading problem. */
void review_print_title(const struct review_incident *incident, char out[REVIEW_TITLE_BYTES]);

/* True if the incident's streams were moved by an evacuation, and not by a failover. */
bool review_is_evacuated(const struct review_incident *incident);

/* "evacuation" or "failover". */
const char *review_move_name(const struct review_incident *incident);

/* The chosen incident, or else the worst: by a failover, then by harm, then by length. NULL if there is none. */
const struct review_incident *review_worst(const struct review *review);

#endif
