/*
 * plan_record.h - DNS records that a plan leads to another region: what they are, and what they become.
 *
 * Values are sets: sorted, each once. What may be written stands in the configuration, and nothing else is.
 */
#ifndef FARSHORE_CORE_PLAN_RECORD_H
#define FARSHORE_CORE_PLAN_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Where a record leads to in one region. */
struct plan_target {
    const char *region;
    const char *const *values;
    size_t value_count;
};

/* What its provider's own health checks say against leading a record to a target. */
struct plan_doubt {
    bool is_unwell; /* users would get another answer */
    char text[192]; /* "" nothing */
};

/* What a flip to a target brings back of the record set as it was before an earlier flip. */
struct plan_restore {
    const char *run; /* that flipped it away; NULL: only the values change, and only text counts */
    const char *const *values; /* the target's, but for those that were parked then */
    size_t value_count;
    int64_t ttl_s;
    const char *note, *detail; /* NULL none */
    bool is_warning;
    char text[320]; /* what is restored, or what is not and why; "": nothing worth saying */
};

/* A configured record, as its provider told it a moment ago: a part of the facts. */
struct plan_record {
    const char *name, *type,
        *provider;                     /* "api.example.org.", "A"; the provider's configured name */
    bool is_atomic;                    /* all of the provider's records change in one moment */
    bool is_compared;                  /* by the provider itself, as it changes them */
    const struct plan_target *targets; /* the only values that may be written */
    size_t target_count;
    const char *const
        *lacks;      /* of each target, why its provider cannot write it; NULL: it can. Or NULL */
    const char *why; /* it was not told; NULL: it was, and the rest counts */
    const char *const *values;
    size_t value_count; /* 0: there is no such record */
    int64_t ttl_s;
    const char *how; /* "simple", "failover", "switch", "weighted", "alias", "proxied", "pool" */
    bool is_proxied, is_flattened, is_private; /* as in struct record_set */
    const char *switch_id; /* of the health check that leads it by being inverted; NULL none */
    const char *detail;    /* a JSON object of the provider's driver; NULL none */
    const char *status;    /* the same, of what changes without an edit */
    int64_t age_ns;        /* since it was told */
    const struct plan_doubt *doubts;     /* one for each target; NULL: nobody was asked */
    const struct plan_restore *restores; /* one for each target; NULL: the history was not read */
};

/* Does each DNS answer have only a part of the values of a record of this kind (`how`)? */
bool plan_record_is_weighted(const struct plan_record *record);

/* The same in a plan, whose texts these are. */
struct plan_lead {
    const char *name, *type, *provider;
    const char *before, *after; /* JSON arrays of texts; NULL unknown */
    const char *how;
    int64_t ttl_s, age_ns;
    bool is_there;    /* it leads there already: no step is about it */
    bool is_compared; /* by its provider */
    bool is_alias; /* it has no TTL: old answers live as long as those of what it names (alias.h) */
    bool is_unwell;    /* its provider would answer with something else, and `doubt` says why */
    const char *doubt; /* NULL: nothing is known against it */
    const char
        *restore_run; /* the set becomes what it was before this run; NULL: only values change */
    const char *restore_text; /* of plan_restore; NULL none */
    bool has_restore_warning;
    const char *lack; /* why no step can be planned for it, in words; NULL: none */
};

/* Is the record's name the host of that URL? The one ends with a dot, the other does not. */
bool lead_is_host(const char *url, const char *name);

#endif
