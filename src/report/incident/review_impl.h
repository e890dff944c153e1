/*
 * review_impl.h - what the files of review.h share while they collect.
 */
#ifndef FARSHORE_REPORT_REVIEW_IMPL_H
#define FARSHORE_REPORT_REVIEW_IMPL_H

#include "farshore/base/duration.h"
#include "review.h"

#define WATCH_SERVICES 64
#define WATCH_FAULTS 8
#define WATCH_NAMES 64 /* of DNS */

/* Something that takes writes or answers a probe. */
struct service {
    bool is_write, is_out;
    char *name, *region, *by;  /* by: the stream that took the last write */
    char *account_key;         /* of a subject; NULL unknown */
    bool is_older;             /* out since before the recording */
    struct instant good, from; /* last seen well; since when it is out */
    struct instant bad;        /* first seen failing, while it was never seen well */
};

struct fault_note {
    struct instant when;
    char words[96];
};

struct watch {
    struct instant begin;         /* of the span */
    struct review_incident *open; /* NULL: all is well */
    struct instant strays;        /* when they were looked at last */
    struct instant calm;          /* since when all regions are well again */
    bool is_doubted[REVIEW_REGIONS];
    bool was_alive[REVIEW_REGIONS]; /* a verdict said so */
    uint64_t lines;                 /* model_lines() that were taken */
    size_t mirrors;                 /* view_mirrors() before the event */
    struct service services[WATCH_SERVICES];
    size_t service_count;
    uint8_t leads[WATCH_NAMES]; /* where each name of DNS led last: region n as n + 1; 0 unknown */
    struct fault_note faults[WATCH_FAULTS]; /* a ring */
    uint64_t fault_count;
};

/* A new zeroed row of an array, or NULL when it is full or memory is out: then it is counted. */
void *tally_add(void *rows, struct tally *tally, size_t row_bytes, size_t most);

/* A copy on the heap; NULL stays NULL, and is what is left when memory is out. */
char *copy_text(const char *text);

static inline bool is_set(struct instant instant)
{
    return instant.at_ns != 0;
}

/* A recording may claim any time: differences stop at the ends instead of overflowing. */
static inline int64_t time_apart(int64_t later_ns, int64_t earlier_ns)
{
    int64_t apart_ns = 0;
    bool is_beyond = __builtin_sub_overflow(later_ns, earlier_ns, &apart_ns);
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

/* How bad a verdict is, for choosing the worst; 0 well or unknown. */
unsigned doubt_of(enum verdict verdict);

/* What review_take() does with events; review_gap.c has some from the index alone (is_told). */
void review_take_verdict(struct review *review, const struct model *model,
                         const struct evt_verdict *verdict, struct instant now, bool is_reported);
void review_take_mark(struct review *review, const char *text, struct instant now);
void review_take_line(struct review *review, struct review_line line); /* its text is taken over */

/* Does it change whether the region is in doubt? */
bool review_is_news(const struct review *review, const struct model *model, const char *region,
                    enum verdict verdict);

/* Verdicts of the model that no event told of. */
/* Is it in more doubt than the incident has seen it? No event may have told how it came to that. */
bool review_is_worse(const struct review_incident *incident, const char *region,
                     enum verdict verdict);

void review_take_present(struct review *review, const struct model *model);

/* ---- review_loss.c ---- */

/* What a promotion would lose now of streams whose origin lies in a region. */
void review_take_losses(struct review_incident *incident, const struct model *model,
                        const char *region, enum verdict verdict);
/* What streams that others took over have alone. */
void review_take_strays(struct review_incident *incident, const struct model *model);
/* What became of them. */
void review_end_losses(struct review_incident *incident, const struct model *model);
void review_free_losses(struct review_incident *incident);

/* ---- review_outage.c ---- */

/* Write probes, probes and configurations: who serves, and who does no more. */
void watch_services(struct watch *watch, const struct event *event, struct instant now);
/* Take what is still out into the incident that is open. */
void watch_end_services(struct watch *watch, struct instant now);
/* Time was left out in which nothing was out: it is no outage. */
void watch_skip(struct watch *watch);
void watch_destroy(struct watch *watch);
void review_free_outages(struct review_incident *incident);

/* ---- review_dns.c ---- */

/* Does a name lead elsewhere now? */
void watch_names(struct watch *watch, const struct model *model, const struct event *event,
                 struct instant now);

/* ---- review_region.c ---- */

/*
 * A verdict's change, or what a region's verdict is when the span begins.
 *
 * is_told  the index says so: the model is of another moment.
 */
void review_take_region(struct watch *watch, const struct model *model, size_t index,
                        enum verdict verdict, struct instant since, bool is_reported);
/* Is it concluded from a sign of life? */
bool review_is_life(enum verdict verdict);
/* Choose the region that fared worst, and with it the fault. */
void review_choose_main(const struct watch *watch, struct review_incident *incident);

#endif
