/*
 * view_coverage.h - which of the primary's streams a failover would lose whole.
 */
#ifndef FARSHORE_CORE_VIEW_COVERAGE_H
#define FARSHORE_CORE_VIEW_COVERAGE_H

#include <stddef.h>
#include <stdint.h>

struct model;

/* Texts are borrowed from the model until its next event. */
struct coverage_view {
    bool is_known;                 /* the standby's lists of streams have been read */
    uint32_t bare;                 /* streams of the primary that nothing in the standby copies */
    const char *account, *stream;  /* one of them; NULL none */
    const char *shown_account;     /* its account, or NULL if no other account has streams */
    const char *primary, *standby; /* NULL: no region has that role */
};

/*
 * Counts the streams whose fate (fate.h) is to be lost, unless that is recent or accepted.
 */
void view_coverage(const struct model *model, struct coverage_view *out);

/*
 * Does an entry of accept_loss match a stream?
 *
 * entry  "account/stream", `bytes` long; a final * matches any ending.
 * name   "account/stream". An entry may have the account's name or its key, so callers try both.
 */
bool coverage_accepts(const char *entry, size_t bytes, const char *name);

/* Is the name in a list of names joined by blanks, which may be NULL? */
bool coverage_lists(const char *list, const char *name);

/* Streams in which farshore itself keeps its lock, its state and its journal; and tail mirrors. */
bool coverage_is_own(const char *stream);

#endif
