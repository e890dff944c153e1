/*
 * priority.h - failover.priority: the streams that come first in a plan.
 *
 * An entry is ACCOUNT/STREAM, with the account's name or key; a final * matches any ending.
 */
#ifndef FARSHORE_CORE_PRIORITY_H
#define FARSHORE_CORE_PRIORITY_H

#include <stddef.h>

struct model;

struct stream_priority {
    const char *const *entries; /* borrowed; the most urgent one first */
    size_t count;
};

/* account is the display name; stream may be NULL. */
bool priority_matches(const struct model *model, const char *entry, const char *account,
                      const char *stream);

/* Does any entry of the list match? */
bool priority_lists(const struct model *model, const struct stream_priority *list,
                    const char *account, const char *stream);

/* Does the entry match any stream of the model, in whichever region? */
bool priority_is_matched(const struct model *model, const char *entry);

#endif
