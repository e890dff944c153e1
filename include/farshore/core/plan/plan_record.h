/*
 * plan_record.h - the DNS records that a plan points to another region.
 *
 * Value lists are sorted and unique. Only values from the configuration are ever written.
 */
#ifndef FARSHORE_CORE_PLAN_RECORD_H
#define FARSHORE_CORE_PLAN_RECORD_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names_dns.h"

/* The values that point a record to one region. */
struct plan_target {
    const char *region;
    const char *const *values;
    size_t value_count;
};

/* What the DNS provider's own health checks report about a target. */
struct plan_warning {
    bool is_unwell; /* the provider considers it unhealthy, and would serve other values */
    enum dns_answering answering; /* as in struct record_warning */
    char text[320];               /* "" if there is no problem */
};

/* What a flip back to this target restores of the record set from before an earlier flip. */
struct plan_restore {
    const char *run; /* the earlier flip; if NULL, only values change and only `text` is valid */
    /* the target's values, without the parked ones */
    const char *const *values;
    size_t value_count;
    int64_t ttl_s;
    const char *note, *detail; /* NULL if none */
    bool is_warning;
    char text[320]; /* what is restored, or what is not and why; may be "" */
};

/* A configured DNS record, as just read from its provider. Part of struct plan_facts. */
struct plan_record {
    const char *name, *type, *provider; /* provider: its name in the configuration */
    bool is_atomic;                     /* the provider changes all of its records atomically */
    bool is_compared; /* the provider itself checks the old values (compare-and-swap) */
    const struct plan_target *targets; /* the only values that may be written */
    size_t target_count;
    const char *const
        *lacks; /* per target, why the provider cannot write it, or NULL; the array may be NULL */
    const char *why; /* why the read failed; the members below are valid only if NULL */
    const char *const *values;
    size_t value_count; /* 0 if the record does not exist */
    int64_t ttl_s;
    const char *how;                           /* as in struct record_set */
    bool is_proxied, is_flattened, is_private; /* as in struct record_set */
    const char *switch_id; /* id of the health check that is inverted to switch it, or NULL */
    const char *detail;    /* driver-specific JSON object, or NULL */
    const char *status;    /* like `detail`, for state that changes without an edit */
    int64_t age_ns;        /* since the record was read */
    const struct plan_warning *doubts;   /* one per target; NULL if health was not queried */
    const struct plan_warning *current;  /* about `values`; NULL if health was not queried */
    const struct plan_restore *restores; /* one for each target; NULL: the history was not read */
};

/* True if, given the record's `how`, each DNS answer contains only some of its values. */
bool plan_record_is_weighted(const struct plan_record *record);

/* The planned change of one DNS record. The plan owns the strings. */
struct plan_lead {
    const char *name, *type, *provider;
    const char *before, *after; /* JSON arrays of strings; NULL if unknown */
    const char *how;
    int64_t ttl_s, age_ns;
    bool is_there;    /* it already points to the target, so it needs no step */
    bool is_compared; /* as in struct plan_record */
    bool is_alias;    /* it has no TTL of its own; the alias target's TTL applies (alias.h) */
    bool is_unwell; /* the provider considers the target unhealthy, and would serve other values */
    const char *doubt;        /* the provider's health warning, or NULL */
    const char *restore_run;  /* the record set is restored to its state before this run; or NULL */
    const char *restore_text; /* plan_restore.text, or NULL */
    bool has_restore_warning;
    bool pins;          /* the flip gives both records of a failover pair the target's values */
    bool is_to_primary; /* the target is the configuration's primary region */
    bool is_diverted;   /* health checks make the provider answer with other values than `before` */
    enum dns_answering answering; /* before the flip */
    const char *health; /* which record answers now, and why; NULL if that was not queried */
    const char *lack;   /* why this record cannot be planned; NULL if it can */
};

/* True if the record gets a step. */
static inline bool lead_will_change(const struct plan_lead *lead)
{
    return lead->lack == NULL && !lead->is_there;
}

#endif
