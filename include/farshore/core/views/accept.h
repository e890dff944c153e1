/*
 * accept.h - failover.accept: risks that a team has accepted beforehand, so that they need no waiver.
 *
 * Source  docs/reference/configuration.md "Accepted risks"
 */
#ifndef FARSHORE_CORE_ACCEPT_H
#define FARSHORE_CORE_ACCEPT_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"

struct model;

enum accept_risk {
    /* These are counted in messages, and need a limit. */
    RISK_REDELIVERY,
    RISK_LOSS,
    RISK_UNRECOVERABLE,
    RISK_EMPTY,

    RISK_CONSUMERS,
    RISK_RENAMED,
    RISK_UNMIRRORED_MOVE,
    RISK_FEATURES,
};
extern const struct name_table names_accept_risk; /* as in the configuration */

bool accept_is_counted(enum accept_risk risk);

struct accept_entry {
    const char *stream; /* as an entry of failover.priority (priority.h) */
    unsigned risk;      /* enum accept_risk */
    int64_t limit;      /* of a counted risk */
    const char *reason;
};

/* Borrowed from the configuration, whose rows are larger than an entry. Zero is the empty list. */
struct accept_list {
    const struct accept_entry *first;
    size_t count, row_bytes;
};

const struct accept_entry *accept_at(const struct accept_list *list, size_t index);

/* The first entry for this risk that matches the stream, or NULL. account is the display name. */
const struct accept_entry *accept_find(const struct model *model, const struct accept_list *list,
                                       enum accept_risk risk, const char *account,
                                       const char *stream);

/* Is the amount within the entry's limit? An unknown amount, -1, never is. entry may be NULL. */
bool accept_covers(const struct accept_entry *entry, int64_t amount);

#endif
