/*
 * flip_history.h - what DNS record sets were before each flip, so that a flip back can restore them.
 *
 * The history has two sources: a message in FARSHORE_JOURNAL that every flip updates, and this
 * machine's journals.
 *
 * Owner   zero-initialise; flip_history_free() frees the entries and their texts.
 * Thread  any but the loop's: the shared copy is a request away.
 * Source  docs/develop/stored-formats.md "The DNS history"
 */
#ifndef FARSHORE_ACTIONS_FLIP_HISTORY_H
#define FARSHORE_ACTIONS_FLIP_HISTORY_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/actions/api.h"
#include "farshore/actions/journal_state.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/providers/record_set.h"

#define FLIP_HISTORY_VALUE "flips" /* name of the journal value with a flip's entries */
#define FLIP_HISTORY_DEPTH 8       /* flips retained per record set */
#define FLIP_HISTORY_BYTES ((size_t)256 << 10)
#define FLIP_DIGEST_BYTES 65

/* One flip of one record set. */
struct flip_entry {
    const char *run, *provider;
    int64_t at_ns;               /* UTC */
    struct record_change change; /* after.detail is set if the flip was itself a restore */
    /* flip_digest() of the set right after the flip. NULL: it was not read then, and the flip may
     * not have happened. */
    const char *result;
};

struct flip_history {
    struct flip_entry *entries; /* oldest first */
    size_t count;
    void *blocks;
};

void flip_history_free(struct flip_history *history);

/* Append the entries of a stored history. They replace those of the same run and record set; damaged
 * ones are left out. */
void flip_history_add(struct flip_history *history, struct json_span stored);

/* Add, in time order, the flips that a run sent and the history lacks. Reads 0.1.0 journals too. */
void flip_history_add_run(struct flip_history *history, const struct journal_state *logged);

/*
 * The flips of one record set, newest first, without those that evidently never happened.
 *
 * now  the set as it is; NULL: unknown.
 * out  receives at most FLIP_HISTORY_DEPTH entries; their number is returned.
 */
size_t flip_history_of(const struct flip_history *history, const char *provider, const char *name,
                       const char *type, const struct record_set *now,
                       const struct flip_entry **out);

/* Append the stored form. Fewer flips of each set are kept if it would exceed FLIP_HISTORY_BYTES. */
void flip_history_print(const struct flip_history *history, struct strbuf *out);

/* Add the shared history. region: whose connection to use; NULL any. ST_OK also if there is none. */
enum fs_status flip_history_fetch(struct flip_history *history, struct api *api, const char *region,
                                  struct err *err);

/* Add the entries of a stored history to the shared one. Returns as shared_value_change(). */
enum fs_status flip_history_share(const char *stored, struct api *api, const struct permit *permit,
                                  const char *region, struct err *err);

/* SHA-256 of a set's TTL and detail, in hex; "" without memory. */
void flip_digest(const struct record_set *set, char out[FLIP_DIGEST_BYTES]);

bool flip_has_same_values(const struct record_set *a, const struct record_set *b);

#endif
