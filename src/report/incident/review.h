/*
 * review.h - what happened in a span of a recording, as facts that every printer shares.
 *
 * review_begin(), then review_take() after each event was applied, then review_end(): the same for a
 * file, a live session or a test. Nothing here prints. An incident begins when a region's verdict is
 * in doubt and ends when all have been well for INCIDENT_CALM_NS. Memory is bounded: what is beyond
 * the limits is counted in `more`.
 *
 * Owner  the caller; review_end() gives nothing back, review_destroy() does.
 * Source docs/FORMATS.md "Exports"
 */
#ifndef FARSHORE_REPORT_REVIEW_H
#define FARSHORE_REPORT_REVIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/status.h"
#include "farshore/core/event.h"
#include "farshore/core/view.h"
#include "review_action.h"
#include "review_kube.h"

#define REVIEW_LEAD_NS (2 * NS_PER_MINUTE) /* of lines before the first doubt */
#define REVIEW_REGIONS 16
#define REVIEW_INCIDENTS 64

/* A line of the log, or what the operator did. */
struct review_line {
    struct instant when;
    enum severity severity;
    bool is_main; /* belongs into a timeline, not only into the full log */
    char *text;
};

struct review_change {
    struct instant when;
    char *region, *inputs;
    enum verdict before, after;
    enum confidence confidence;
    int64_t before_for_ns;
};

/* What a promotion would have lost of one stream at `losses_at`. */
struct review_loss {
    char *account, *account_key, *stream, *origin;
    char *origin_region;
    bool is_known, is_rpo_at_least;
    int64_t low, high;       /* messages; high < 0: unknown */
    int64_t rpo_ns;          /* age of the first message lost; -1 unknown */
    bool is_there;           /* at the end, still a mirror of an origin in that region */
    enum mirror_state state; /* then */
    int64_t lag;             /* then, in messages; -1 unknown */
};

/* A stream that others took over, and what it alone has since: of each the most that was seen. */
struct review_stray {
    char *account, *account_key, *stream, *successor;
    int64_t strays, tail; /* written to it since its return; never copied before; -1 unknown */
};

/* Something that users need and that was away: a subject that takes writes, a region's probe. */
struct review_outage {
    char *account_key; /* of a subject; NULL unknown */
    bool is_write;
    bool is_older;       /* out already when the recording began; `from` is the first look then */
    char *name, *region; /* subject or probe; region of the probe, NULL for a write */
    struct instant from, to;
    int64_t out_ns;       /* all absences together */
    char *before, *after; /* streams that took the writes; NULL for a probe */
};

/* One region's way through an incident. */
struct review_region {
    char *name;
    enum region_role role;
    enum verdict worst;
    bool is_older;                                /* never seen alive before it: no `life` */
    struct instant life;                          /* the last sign of it before the worst */
    struct instant doubted, worst_at, down, well; /* of each the first, of well the last */
    struct instant fault;                         /* what the lab broke there */
    char *fault_words;
    int64_t clients; /* connections before; -1 unknown */
};

enum fault_basis {
    FAULT_INJECTED, /* the lab's own word */
    FAULT_SILENCE,  /* the last sign of life */
    FAULT_BEFORE,   /* it was out already when the recording began: then, or earlier */
    FAULT_DOUBT     /* no better witness than the first doubt */
};

struct review_incident {
    struct instant begin, end; /* first doubt; all well again, never while it goes on */
    bool is_older;             /* it went on when the span began */
    struct review_region regions[REVIEW_REGIONS];
    size_t region_count;
    size_t main;          /* the region that fared worst */
    struct instant fault; /* what all offsets count from */
    enum fault_basis basis;
    struct instant fenced, promoted, flipped;
    struct instant losses_at;
    enum verdict losses_verdict;
    struct review_line *lines;
    struct review_change *changes;
    struct review_loss *losses;
    struct review_stray *strays;
    struct review_outage *outages;
    struct tally line_tally, main_tally, minor_tally; /* lines: all, and those of each rank */
    bool has_accounts;                                /* several: streams are named with theirs */
    struct review_kube *kube_begin, *kube_end;        /* NULL without Kubernetes */
    struct tally change_tally, loss_tally, outage_tally, stray_tally;
};

struct review {
    char *version, *mode, *context, *operator_name, *host;
    int64_t hold_ns, lag_warn_ns, rpo_ns, api_rto_ns, stream_rto_ns; /* 0: not told */
    struct instant begin, end;
    struct instant missing_from,
        missing_to; /* all events that are lost lie between; not set: none */
    uint64_t events;
    struct review_incident *incidents;
    struct review_line *marks; /* of the whole span */
    struct review_line *calm;  /* the newest lines outside of incidents */
    struct tally incident_tally, mark_tally, calm_tally;
    struct review_action *actions; /* of the whole span */
    struct tally action_tally;
    bool has_writes, has_probes;  /* write probes, and probes of regions, were there at all */
    struct review_kube *kube_end; /* at the end of the span; NULL without Kubernetes */
    struct watch *watch;          /* what is remembered while it collects */
};

/* The model as it is before the first event of the span. ST_NO_MEMORY. */
enum fs_status review_begin(struct review *review, const struct model *model);
void review_take(struct review *review, const struct model *model, const struct event *event);

/* A mark that a reviewer left beside the recording, at this place: no event tells of it. */
void review_take_note(struct review *review, const struct model *model, const char *text);
void review_end(struct review *review, const struct model *model);

/* Nothing goes on that the next events could belong to: those without news may be left out. */
bool review_is_calm(const struct review *review);

/* So many events were left out; the model is that behind them. */
void review_skip(struct review *review, const struct model *model, uint64_t events);
void review_destroy(struct review *review);

/* The worst one, of several the longest; NULL without any. */
const struct review_incident *review_worst(const struct review *review);

#endif
