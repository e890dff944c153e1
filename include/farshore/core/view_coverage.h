/*
 * view_coverage.h - which of the primary's streams a failover would lose whole.
 */
#ifndef FARSHORE_CORE_VIEW_COVERAGE_H
#define FARSHORE_CORE_VIEW_COVERAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct model;

/* Texts are borrowed from the model until its next event. */
struct coverage_view {
    bool is_known;                 /* the standby's lists of streams have been read */
    uint32_t bare;                 /* streams of the primary that nothing in the standby copies */
    const char *account, *stream;  /* one of them; NULL none */
    const char *primary, *standby; /* NULL: no region has that role */
};

/*
 * Counts streams that are without a copy, at two looks at least (those made within the last minute
 * for 10 s or longer), and are neither farshore's own
 * nor listed under objectives.accept_loss.
 */
void view_coverage(const struct model *model, struct coverage_view *out);

/*
 * Does an entry of accept_loss speak of a stream?
 *
 * entry  "account/stream", `bytes` long; a last * takes any ending.
 * name   "account/stream". An entry may give the account's name or its key: callers try both.
 */
bool coverage_accepts(const char *entry, size_t bytes, const char *name);

/* How a stream of the standby copies another one, the more that is known the higher. */
enum coverage_copy {
    COPY_NONE,
    COPY_ELSEWHERE, /* mirrors one of that name in another domain or account: perhaps this one */
    COPY_SOURCING,  /* sources it, perhaps in part: filters are not read */
    COPY_MIRROR,
};

/* A stream that may be a copy; NULL where it has none. sources: names joined by blanks. */
struct coverage_copying {
    const char *account, *origin, *external, *sources;
};

/* The one rule for who copies a stream, for the watch and for a survey. */
enum coverage_copy coverage_copies(const struct coverage_copying *copy, const char *account,
                                   const char *stream);

/* Streams in which farshore itself keeps its lock, its state and its journal; and tail mirrors. */
bool coverage_is_own(const char *stream);

#endif
