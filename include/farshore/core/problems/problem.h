/*
 * problem.h - the one list of what is wrong now, which every screen, report, metric and webhook reads.
 *
 * A kind of problem is a `struct problem_kind` in src/core/problems, and one line of problem_list.h.
 * Its `find` only says what is wrong at this moment. The list adds the rest:
 *
 *   start     a problem that returns within verdict.clear is the same problem, with its first start
 *   hiding    a cause hides its effects, and takes over their severity and harm
 *   accepted  a warning that verdict.accept names is listed, but counts nowhere
 *   sharing   the observer's heartbeat carries the problems that other processes cannot find
 *
 * See: docs/reference/problems.md; tests/unit/console/test_problem_outputs.c
 */
#ifndef FARSHORE_CORE_PROBLEM_H
#define FARSHORE_CORE_PROBLEM_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"

#define PROBLEMS_MOST 32
#define PROBLEMS_OF_KIND_MOST 6
#define PROBLEM_ID_BYTES 32
#define PROBLEM_STATE_BYTES 24
#define PROBLEM_NAME_BYTES 128
#define PROBLEM_TEXT_BYTES 256
#define PROBLEM_DETAIL_BYTES 768
#define PROBLEM_COMES_AND_GOES "(comes and goes)"

/* Bits. The wallboard's first sign follows the first, and its second sign the second. */
enum problem_harm {
    HARMS_SERVICE = 1,     /* applications fail now */
    HARMS_PROTECTION = 2,  /* a failover would fail, or lose more than it should */
    HARMS_APPLICATION = 4, /* only some applications, which may be their own matter */
    HARMS_ALL = 7,
};

struct problem_kind;
struct problem_search;

/* Plain data, so it can be copied. Each text is "" if it is unknown or does not apply. */
struct problem {
    /* ---- set by problem_add() ---- */
    const struct problem_kind *kind;
    char subject[PROBLEM_NAME_BYTES]; /* identifies it within its kind: "east", "SHOP/ORDERS" */
    enum severity severity;           /* SEV_UNKNOWN, SEV_WARN or SEV_CRIT */

    /* ---- the kind's defaults, which `find` may change ---- */
    char state[PROBLEM_STATE_BYTES];
    uint32_t harms;        /* enum problem_harm */
    enum tri moving_helps; /* would a move to the standby end it? */

    /* ---- set by `find`; only `text` is required ---- */
    char text[PROBLEM_TEXT_BYTES];   /* "account BILLING is full: 301 of 300 MiB" */
    char title[PROBLEM_TEXT_BYTES];  /* for the headline, if that is not `text` */
    char brief[PROBLEM_NAME_BYTES];  /* for narrow screens; by default its state and subject */
    char cause[PROBLEM_TEXT_BYTES];  /* from evidence, or the server's own words */
    char hurts[PROBLEM_NAME_BYTES];  /* whom: "5 streams refuse writes" */
    char remedy[PROBLEM_TEXT_BYTES]; /* what to do, without a final full stop */
    char region[PROBLEM_NAME_BYTES], account[PROBLEM_NAME_BYTES]; /* where; for `hides` */
    int64_t for_ns; /* if the evidence has an age; the list makes it the time since the start */
    bool is_total;  /* with HARMS_SERVICE: no application is served */
    bool is_outage; /* its region is silent, which hides the kinds with is_hidden_by_outage */
    bool outlasts_outage; /* no outage explains it, although its kind has is_hidden_by_outage */
    bool is_blip;         /* too brief for people, or a run intends it; only `status` counts it */
    bool spares_pager; /* if critical, it is red on screens but a warning for pagers and scripts */

    /* ---- set by the list ---- */
    int64_t since_at_ns; /* UTC */
    uint32_t returns;    /* how often it has come back */
    uint32_t more;       /* further problems of its kind, for which the list has no room */
    bool is_clearing;    /* it is gone, but not yet for verdict.clear */
    bool is_shared;      /* only the observer has found it */
    bool is_accepted;
    const struct problem_kind *hidden_by; /* NULL: no other problem explains it */
};

struct problem_kind {
    const char *id;    /* "account-full": in JSON, metrics, recordings and verdict.accept */
    const char *state; /* "FULL" */
    const char *help;  /* one sentence for the manual: when is it raised? */
    uint32_t harms;    /* enum problem_harm */
    enum tri moving_helps;

    /* Call problem_add() for each subject that has the problem now. It reads only the model. */
    void (*find)(const struct model *model, struct problem_search *search);
    /* Does `cause`, which is of this kind, explain `effect`, which is of another? May be NULL. */
    bool (*hides)(const struct problem *cause, const struct problem *effect);

    int64_t lasting_ns;       /* it is a blip until it is this old */
    bool is_instant;          /* `find` is cheap, and runs at each read; else once an interval */
    bool is_shared;           /* it needs probes or history that another process may lack */
    bool is_hidden_by_outage; /* a silent region explains it */
    bool ends_at_once;        /* it cannot come and go, so it does not wait for verdict.clear */
    bool has_own_exit_code;   /* `status` lists it, but judges that subject by a rule of its own */

    /* For webhooks. A kind that sets none of these is posted as the event "problem". */
    struct {
        const char *event, *subject; /* of the dedup key; kinds with the same are one incident */
        int64_t after_ns;            /* how long it must last first */
        bool is_posted_elsewhere;    /* another event reports it, with more detail */
    } webhook;
};

/* All kinds, the most urgent first; ends with NULL. */
extern const struct problem_kind *const problem_kinds[];

/* Its bit in a set of kinds. */
uint64_t problem_kind_bit(const struct problem_kind *kind);

/* NULL for an id that this version does not know. */
const struct problem_kind *problem_kind_of(const char *id);

/*
 * The first `shown` deserve a person's attention, the worst first. The others are hidden, accepted, blips,
 * or clearing. One that is clearing stays among the first, as a warning, if it keeps coming back.
 */
struct problem_list {
    size_t shown, count;
    uint64_t in_doubt; /* a bit for each of problem_kinds */
    struct problem at[PROBLEMS_MOST];
};

void view_problems(const struct model *model, struct problem_list *out);

/* Could a problem of this instant kind be there unseen? Then its absence does not prove its end. */
bool problems_are_in_doubt(const struct problem_list *list, const struct problem_kind *kind);

/* Is it critical for pagers and for the exit code of `status`? */
static inline bool problem_pages(const struct problem *problem)
{
    return problem->severity == SEV_CRIT && !problem->spares_pager;
}

/* The worst shown problem with one of these harms; NULL none. */
const struct problem *problems_worst(const struct problem_list *list, uint32_t harms);

/* The worst problem of a kind that is there now and not accepted, even if it is not shown; NULL none. */
const struct problem *problems_find(const struct problem_list *list,
                                    const struct problem_kind *kind);

/* For the headline: the title or else the text, and whether the problem comes and goes. */
void problem_print_title(const struct problem *problem, char out[PROBLEM_TEXT_BYTES]);

/* "CAUSE. HURTS. Moving to the standby will not help. REMEDY.", as far as these are known. */
void problem_print_detail(const struct problem *problem, char *out, size_t out_bytes);

#endif
