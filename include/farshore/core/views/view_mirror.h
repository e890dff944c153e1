/*
 * view_mirror.h - a mirror's lag, contact and limits, and what a failover would lose.
 *
 * Rules and lifetimes: view.h, which includes this.
 */
#ifndef FARSHORE_CORE_VIEW_MIRROR_H
#define FARSHORE_CORE_VIEW_MIRROR_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"
#include "farshore/core/util/allowance.h"
#include "farshore/core/views/view_value.h"

/* Why a mirror is over its limits. */
enum mirror_limit {
    LIMIT_KEPT,
    LIMIT_STATE,        /* it copies nothing, or is not known */
    LIMIT_MESSAGES,     /* metadata: lag-critical */
    LIMIT_SEEN,         /* metadata: seen-critical */
    LIMIT_TIME,         /* objectives.lag_warn */
    LIMIT_BAD,          /* its metadata cannot be read as limits */
    LIMIT_UNDETERMINED, /* already lagging when first seen, so the full lag is unknown */
    LIMIT_BREAK,        /* its origin was rolled back or recreated */
};

/* Messages that a mirror lacks although its last sequence is beyond them. */
struct shortfall {
    int64_t low, high;
    bool has_head;     /* some are older than the mirror's first */
    const char *limit; /* a mirror setting that keeps fewer messages; NULL none */
};

struct loss_view {
    bool is_known;
    bool is_partial;          /* unknown because the mirror has a filter */
    bool is_shared;           /* from the outage's record, so every process has the same figure */
    bool is_own_estimate;     /* the origin's region is DOWN, and the figure is not shared */
    bool is_growing;          /* the origin still accepted writes at the last sample */
    int64_t low, high;        /* messages; high < 0: unknown. low also holds if !is_known */
    struct shortfall missing; /* of those, what is not lag */
    int64_t growing_per_s;    /* 0 unless is_growing */
    int64_t may_grow_per_s;   /* by which `high` rises while the silent origin may be up; else 0 */
    int64_t in_silence;       /* the part of `high` for that, which no record holds */
    struct allowance unseen;  /* the part of `high` that follows only from the write rate */
    int64_t region_per_s;     /* the peak write rate of the origin's region; 0 unknown */
    int64_t sample_age_ns;    /* of the origin's last sample; -1 never */
    int64_t rpo_ns;           /* age, at the last contact, of the first message lost; -1 unknown */
    bool is_rpo_at_least;     /* older than the history reaches: rpo_ns is a lower bound */
};

struct mirror_view {
    const char *account, *stream, *origin, *region,
        *origin_region; /* origin_region NULL: not seen */
    enum mirror_state state;
    int64_t for_ns, since_at_ns;
    struct value lag_msgs;   /* origin's last_seq − mirror's; never the server's own lag */
    struct value lag_ns;     /* from the origin's own sequence history */
    bool is_lag_at_least;    /* older than the history reaches: lag_ns is a lower bound */
    struct value contact_ns; /* since the last contact with the origin; UNKNOWN: never */
    struct value server_lag; /* what the server says: frozen when the origin dies */
    struct value rate_per_s; /* origin's writes */
    struct value holes;      /* missing messages apart from the lag, at least */
    struct value msgs, last_seq, origin_last_seq;
    struct loss_view loss;
    enum origin_break origin_break; /* a change to the origin that was not mirrored */
    int64_t rewritten;              /* after a rollback: sequences that the origin reused */
    int64_t ahead;                  /* messages by which it is ahead of a later origin sample */
    int64_t lag_limit_msgs;         /* of its metadata (core/formats/monitor.h); -1 none */
    int64_t seen_limit_ns;
    bool is_queue_copy;  /* then `msgs` is the least number of waiting jobs that its pages have */
    bool is_unprotected; /* the origin and all its mirrors are in one region */
    bool has_bad_limit;  /* a limit in its metadata is invalid */
    const char *error;   /* the server's, NULL none */
    const char *hint;    /* a likely cause, if no server reports one; NULL none */
};

size_t view_mirrors(const struct model *model);
void view_mirror(const struct model *model, size_t index, struct mirror_view *out);

/* As view_mirror() without loss and hint, which cost more than all the rest: for sorting many rows. */
void view_mirror_lag(const struct model *model, size_t index, struct mirror_view *out);

/*
 * Is a mirror over its limits? By its stream's metadata where that has some, else by the objective.
 *
 * lag_warn_ns  the objective (objectives.lag_warn).
 */
enum mirror_limit view_mirror_limit(const struct mirror_view *mirror, int64_t lag_warn_ns);

/* Only the state, for counting many rows. */
enum mirror_state view_mirror_state(const struct model *model, size_t index);

#endif
