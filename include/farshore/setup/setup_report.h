/*
 * setup_report.h - what `farshore setup` found and did, as lines for people and as an exit code.
 */
#ifndef FARSHORE_SETUP_SETUP_REPORT_H
#define FARSHORE_SETUP_SETUP_REPORT_H

#include "farshore/actions/own_streams.h"
#include "farshore/core/views/accept.h"
#include "farshore/setup/setup_mirror.h"
#include "farshore/setup/setup_upgrade.h"

enum setup_exit {
    SETUP_EXIT_DONE,
    SETUP_EXIT_MISSING, /* and its creation was not confirmed */
    SETUP_EXIT_FAILED,
    SETUP_EXIT_UNKNOWN,
};

/* A lock stream and two copies in each region (setup_spread.h). */
struct setup_spread {
    bool is_needed, was_complete;
    enum setup_mirror_state state;
    int missing[2]; /* of the three streams, in the lock region and in the other one */
    char why[ERR_TEXT_BYTES];
};

struct setup_state {
    struct setup_facts facts;
    /* Across domains this is the standby's state, and `far` the primary's. */
    struct setup_state *far;
    char query_error
        [ERR_TEXT_BYTES]; /* across domains: why this region is unknown; "" it is known */
    struct own_stream_report own[OWN_STREAM_COUNT];
    struct setup_spread spread;
    struct setup_mirrors mirrors, tails;
    struct setup_mirrors reservations; /* across domains */
    struct setup_upgrades upgrades;    /* with --mirrors, in a super-cluster */
    bool wants_mirrors;                /* --mirrors */
    bool wants_tails;                  /* --tail-mirrors */
    bool skips_optional_tails;         /* those that gates and watchers make unnecessary */
    bool is_unattended;                /* the budget applies, and a failover's space is spared */
    int64_t share;                     /* copies.auto_mirror_share */
    struct config_list may_take_jobs;  /* copies.auto_mirror_may_take_jobs */
    bool erases_origins;               /* strategy_erases_origins() */
    bool lacks_catchup_limit;          /* link.max_outstanding_catchup is not set */
    int64_t tail_bytes;                /* --tail-mirror-size; 0 not given */
    struct config_list patterns;       /* --streams; none: every stream */
    struct config_list adopted;        /* --adopt */
    struct accept_list accept;         /* failover.accept */
    const char *folders;               /* where `setup folders` has written; NULL: it has not */
    /* From setup_fit(). */
    unsigned own_servers;        /* the replicas of farshore's own new streams */
    int64_t own_bytes;           /* the most that each reserves; 0 not decided */
    const char *shortages;       /* warning lines about the space for a failover; may be NULL */
    char excess[ERR_TEXT_BYTES]; /* if unattended: a limit whose budget is exceeded; "" none */
};

/* Missing things that a confirmation would create. Tail mirrors and reservations count as mirrors. */
size_t setup_missing_own(const struct setup_state *state);
size_t setup_missing_mirrors(const struct setup_state *state);
size_t setup_missing_upgrades(const struct setup_state *state);
bool setup_is_spread_missing(const struct setup_state *state);
bool setup_is_missing(const struct setup_state *state); /* any of those, here or in `far` */

/* Append one line for each of farshore's streams, each missing mirror and each caveat. */
void setup_report(const struct setup_state *state, struct strbuf *out);

/* Append only the lines of what does not fit, and of the mirrors that are about to be replaced. */
void setup_report_misfits(const struct setup_state *state, struct strbuf *out);

/* Append only the lines about single streams that setup_report_warnings() does not sum up, and about what
 * hides streams that a pattern may name. */
void setup_report_streams(const struct setup_state *state, struct strbuf *out);

/* Does failover.accept let a failover create the origin empty? */
bool setup_may_be_empty(const struct setup_state *state, const struct setup_mirror *row);

/* The worst of all lines. */
enum setup_exit setup_exit_code(const struct setup_state *state);

/* Append the commands to run next. config is the value of --config, or NULL. */
void setup_report_next(const struct setup_state *state, const char *config, struct strbuf *out);

#endif
