/*
 * view_alarms.h - alarms about single streams, which no region's verdict and no mirror's state shows.
 *
 * The first three are critical. Texts are borrowed from the model until its next event.
 * Source  docs/on-call/symptoms.md "Stream alarms"
 */
#ifndef FARSHORE_CORE_VIEW_ALARMS_H
#define FARSHORE_CORE_VIEW_ALARMS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"

#define ALARM_TEXT_BYTES 256

/* The most urgent first. */
enum alarm_kind {
    ALARM_TWO_WRITERS, /* both domains accept writes, or the stale copy of a bucket did */
    ALARM_NO_WRITES,   /* an origin accepts no writes, although its region responds */
    ALARM_JOBS_TAKEN,  /* a mirror takes, or may have taken, jobs of its work queue */
    ALARM_UNFINISHED,  /* a run began to move the stream, and no run is active */
    ALARM_MISPLACED,   /* the stream has no leader, because it moves to or from a silent region */
    ALARM_STOPPED,     /* a consumer has not been pulled since the old region returned */
    ALARM_WAITING,     /* clients wait on a consumer of a fenced stream */
    ALARM_ERASED,      /* the stale copy of any other stream accepted writes */
    ALARM_UNSURE,      /* a stale copy may have accepted writes */
    ALARM_WRONG_READS, /* the mirror of a deleted stream answers direct gets */
    ALARM_MOVED,       /* the stream changed region, and no run of farshore moved it */
    ALARM_UNPROTECTED, /* an origin and all its mirrors are in one region */
    ALARM_KINDS,
};
extern const struct name_table names_alarm_kind; /* in JSON and metrics: "CLIENTS WAITING" */

/* The alarm's name in text for people. */
const char *alarm_label(enum alarm_kind kind);

/* Why a stream accepts writes in two JetStream domains. */
enum writers_cause {
    WRITERS_NO_CAUSE,     /* the alarm is not about domains */
    WRITERS_NOT_FENCED,   /* the old origin of a promoted mirror has its subjects */
    WRITERS_FENCE_UNDONE, /* the loser was fenced, and has its subjects again */
    WRITERS_ACCIDENT,     /* the mirror was promoted without a run, beside its running origin */
    WRITERS_UNKNOWN,      /* so the loser is unknown too */
    WRITERS_CAUSES,
};
extern const struct name_table names_writers_cause; /* "not-fenced" */

struct alarm_view {
    enum alarm_kind kind;
    const char *account, *stream, *region;
    const char *consumer; /* ALARM_WAITING and ALARM_STOPPED; else NULL */
    const char *from;     /* the region that it left; NULL of ALARM_WAITING and ALARM_UNPROTECTED */
    const char *verb;     /* ALARM_UNFINISHED: of the run; else NULL */
    const char *why,
        *server;    /* ALARM_NO_WRITES: the cause, and the server that it ends with or NULL */
    int64_t writes; /* ALARM_TWO_WRITERS and ALARM_ERASED: at least so many; else 0 */
    bool
        has_grown; /* ALARM_UNSURE: the stale copy stored messages, which may be the server's own */
    /* With a cause, `stream` in `from` is the loser, or was the mirror; `region` has the other one. */
    enum writers_cause cause;
    const char
        *mirror; /* ALARM_JOBS_TAKEN, and ALARM_WRONG_READS, whose `region` has it; else NULL */
    const char *subject; /* ALARM_JOBS_TAKEN: that no consumer covers; NULL once all are covered */
    uint64_t from_seq;   /* ALARM_JOBS_TAKEN: no earlier job was taken */
    const char *floors;  /* ALARM_JOBS_TAKEN: see core/formats/queue_floors.h; NULL unknown */
    bool is_auto;        /* ALARM_WRONG_READS: the observer has created the mirror */
};

/* Is it about the harm of a return without a gate? */
bool alarm_is_of_return(enum alarm_kind kind);
enum severity severity_of_alarm(enum alarm_kind kind);

/* Does `farshore acknowledge` end it? Two domains that still accept writes must be fenced instead. */
bool alarm_can_be_acknowledged(const struct alarm_view *alarm);

/* What the operator should do; "" for the kinds that only NEXT has advice for. */
const char *alarm_remedy(const struct alarm_view *alarm);

/* Does a stream accept writes in two JetStream domains? This costs less than view_alarms(). */
bool view_has_two_writers(const struct model *model);

/* Walk all alarms in the order of their kinds: *at begins with 0; false at the end. */
bool view_alarm(const struct model *model, size_t *at, struct alarm_view *out);

struct alarms_view {
    uint32_t counts[ALARM_KINDS];
    struct alarm_view first[ALARM_KINDS]; /* of each kind whose count is not 0 */
    uint32_t all;
    enum alarm_kind worst; /* unless `all` is 0 */
};
void view_alarms(const struct model *model, struct alarms_view *out);

/* One line that names the stream, and ends with the count of `more` alarms of its kind. */
void alarm_print(char out[ALARM_TEXT_BYTES], const struct alarm_view *alarm, uint32_t more);

/* The alarms of one kind in few words, "UNPROTECTED ORDERS and 2 more streams"; "" if none. */
void alarms_print_brief(char out[ALARM_TEXT_BYTES], const struct alarms_view *alarms,
                        enum alarm_kind kind);

#endif
