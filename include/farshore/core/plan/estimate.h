/*
 * estimate.h - how long a plan will take, from its steps' sizes and the deployment's rates.
 *
 * An estimate is only displayed. No step, waiver, hash or confirmation phrase depends on it.
 *
 * Source  docs/reference/formats.md "Estimate"
 */
#ifndef FARSHORE_CORE_ESTIMATE_H
#define FARSHORE_CORE_ESTIMATE_H

#include <stdint.h>

#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/plan/plan.h"

/* How much the executor does at a time. Each is at least 1. */
struct estimate_limits {
    int64_t streams, moves; /* at most PLAN_MOVES_MOST */
    int64_t consumers;      /* that are created side by side */
    int64_t large_copies;   /* of ESTIMATE_LARGE_BYTES or more */
};

#define ESTIMATE_STREAMS 64
#define ESTIMATE_CONSUMERS 128
#define ESTIMATE_LARGE_BYTES (INT64_C(96) << 20)
#define ESTIMATE_LINK_LARGE_BYTES INT64_C(32000000) /* from here on, the bandwidth matters */
extern const struct estimate_limits estimate_default_limits; /* those of `farshore run` */

struct estimate_time {
    int64_t ns;      /* not rounded */
    bool is_partial; /* a part is unknown, so `ns` is only the time of the rest */
};

enum estimate_basis {
    ESTIMATE_BUILT_IN,
    ESTIMATE_MEASURED,
    ESTIMATE_MIXED, /* earlier runs had only some of the plan's kinds of steps */
};

struct estimate {
    struct phases phases;
    struct estimate_time times[PHASES]; /* by how much each phase lengthens the run */
    int64_t timeouts_ns[PHASES];        /* of a phase's unknown part; 0 if it has no timeout */
    struct estimate_time total;
    int64_t
        compaction_ns; /* of the total: the wait before streams that were just failed over can move */
    bool resumes_writes;            /* the plan promotes streams whose region is dead */
    struct estimate_time writes;    /* until the last of them accepts writes */
    struct estimate_time consumers; /* the latest estimate_stream.consumers of those streams */
    bool has_noticed_copy;          /* so applications depend on the run's process for a while */
    /* For how long clients may use the old addresses after the DNS phase; 0 without one, -1 unknown. */
    int64_t dns_ttl_ns;
    enum estimate_basis basis;
    int64_t link_bytes[2]; /* that cross the link to the plan's `to`, and to its `from` */
    bool is_link_partial;  /* some of those are unknown, and left out */
};

/* True if so much crosses the link that its bandwidth decides the time. */
bool estimate_needs_link(const struct estimate *estimate);

/* Of the link, in bytes a second and for each direction: as configured, or else measured. 0 unknown. */
int64_t estimate_bandwidth(const struct plan *plan);

/* Pure. If memory runs out, the phases are still counted, and their times are unknown. */
void estimate_plan(const struct plan *plan, const struct estimate_limits *limits,
                   const struct fs_alloc *alloc, struct estimate *out);

/* When the applications of one stream work again. The times count from the run's first step. */
struct estimate_stream {
    bool is_failed_over; /* the rest is valid only then */
    bool is_copied;      /* it gets its name by a copy of its promoted mirror */
    bool is_copy_long;   /* it takes more than 5 s, or an unknown time */
    bool is_noticed;     /* the copy is long, or is bridged */
    bool awaits_copy;    /* `consumers` is after that copy */
    bool bridges_gets;
    struct estimate_time writes;           /* it first accepts writes */
    struct estimate_time bridged;          /* its bridged consumers work */
    struct estimate_time complete;         /* every kind of client works */
    struct estimate_time consumers;        /* its durable consumers work, and a bucket's gets */
    uint32_t consumer_count;               /* durable ones */
    uint32_t bridged_count, waiting_count; /* of those, if it is copied */
};

/* estimate_plan(), which also returns a row for each of the plan's streams; NULL if there is none, or
 * memory runs out. The caller releases them with estimate_streams_free(). */
struct estimate_stream *estimate_streams(const struct plan *plan,
                                         const struct estimate_limits *limits,
                                         const struct fs_alloc *alloc, struct estimate *out);
void estimate_streams_free(const struct plan *plan, const struct fs_alloc *alloc,
                           struct estimate_stream *rows);

/* Append the clients that wait for the copy of the stream, as "consumer audit (it takes no acks),
 * ordered consumers". */
void estimate_put_waiting(const struct plan_stream *planned, const struct estimate_stream *stream,
                          bool has_ephemerals, struct strbuf *out);

/* Round up to whole seconds, and from 20 s on to steps of at most a quarter of the value. */
int64_t estimate_round(int64_t ns);

/* Collects the steps of one finished run. All zero before the first. */
struct rate_meter {
    int64_t sums_ns[PLAN_KINDS], counts[PLAN_KINDS];
    struct metered_copies {
        int64_t bytes, first_ns, last_ns;
        enum plan_kind kind;
    } copies[COPY_ROUTES];
    const char *link_to;               /* of the first large copy across the link; borrowed */
    bool has_both_ways;                /* another went the opposite way */
    int64_t largest_bytes, largest_ns; /* the largest of them, and its time */
};

/* Add a step that did its work, rather than find it done. The times may be any numbers. */
void rate_meter_add(struct rate_meter *meter, const struct plan_step *step, int64_t took_ns,
                    int64_t ended_at_ns);

/* Set the rates that are not set yet, so call it for the newest run first. */
void rate_meter_end(const struct rate_meter *meter, struct measured_rates *rates);

/* By how long the gap in a stream's sequences delays its writes. */
int64_t estimate_gap_ns(const struct plan *plan, const struct plan_stream *stream);

#endif
