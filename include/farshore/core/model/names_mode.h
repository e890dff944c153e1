/*
 * names_mode.h - whether a failover keeps the streams' names. Everything that depends on it asks here.
 *
 * Source  docs/variants/names-not-kept.md "When names are not kept"
 */
#ifndef FARSHORE_CORE_NAMES_MODE_H
#define FARSHORE_CORE_NAMES_MODE_H

#include "farshore/core/formats/names.h"

struct model;

struct names_evidence {
    enum tri wanted;     /* by an option or failover.keep_names; TRI_UNKNOWN: by neither */
    enum tri left_with;  /* did the streams leave with their names? TRI_UNKNOWN: they are at home */
    const char *version; /* the oldest server's; NULL or "" unknown */
    bool has_gates;      /* every server of the configured primary is known to have one */
};

struct names_mode {
    bool are_kept;
    const char *why_not; /* a clause; NULL if they are kept, or not wanted */
};

struct names_mode names_decide(const struct names_evidence *evidence);

/* The same by a model, which has the observer's saved facts about the servers that are dead. */
struct names_mode names_mode_of(const struct model *model, enum tri wanted);

/* The decision for the model's own configuration, as of its last tick. */
bool view_keeps_names(const struct model *model);

/*
 * What the names of a mirror in the configured primary and of its origin say about how that has left. A
 * mirror is named after its origin, so a promoted one has the longer name. TRI_UNKNOWN if they are unrelated.
 */
enum tri names_left_with(const char *origin, const char *mirror);

#endif
