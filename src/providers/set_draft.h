/*
 * set_draft.h - record sets, gathered value by value in any order.
 *
 *   struct set_draft draft;
 *   draft_begin(&draft, wanted, count);
 *   draft_put(&draft, draft_find(&draft, name, type), value, length);
 *   draft_describe(&draft, set, &about);
 *   return draft_end(&draft, out, err); (this reports any failed allocation)
 */
#ifndef FARSHORE_PROVIDERS_SET_DRAFT_H
#define FARSHORE_PROVIDERS_SET_DRAFT_H

#include "farshore/providers/provider.h"

#define DRAFT_NONE SIZE_MAX

struct draft_set;
struct draft_value;

struct set_draft {
    struct strbuf texts;
    struct draft_set *sets;
    size_t count;
    struct draft_value *values;
    size_t value_count, value_capacity;
    bool has_failed;
};

/* A set for each of wanted, in this order, without values. */
void draft_begin(struct set_draft *draft, const struct record_set *wanted, size_t count);

/* The same for the `before` of each change. */
void draft_begin_changes(struct set_draft *draft, const struct record_change *changes,
                         size_t count);

/* The set of this name, in any spelling, and type; else DRAFT_NONE. */
size_t draft_find(const struct set_draft *draft, const char *name, const char *type);

/* Add a value; it is cleaned, normalized and deduplicated. */
void draft_put(struct set_draft *draft, size_t set, const char *value, size_t length);

/* Copy all of `about` except its name, type and values. The note is cleaned. */
void draft_describe(struct set_draft *draft, size_t set, const struct record_set *about);

/* Sort, and hand over. Frees the draft. ST_OK or ST_NO_MEMORY. */
enum fs_status draft_end(struct set_draft *draft, struct provider_sets *out, struct err *err);

/* Free the draft without a result. */
void draft_drop(struct set_draft *draft);

#endif
