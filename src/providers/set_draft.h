/*
 * set_draft.h - sets of records, gathered value by value in any order.
 *
 *   struct set_draft draft;
 *   draft_begin(&draft, wanted, count);
 *   … draft_put(&draft, draft_find(&draft, name, type), value, length); draft_describe(&draft, set, &about); …
 *   return draft_end(&draft, out, err);
 *
 * An allocation that fails is said by draft_end().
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

/* The same for what changes are to be compared with. */
void draft_begin_changes(struct set_draft *draft, const struct record_change *changes,
                         size_t count);

/* The set of this name and type; DRAFT_NONE. However the name is written. */
size_t draft_find(const struct set_draft *draft, const char *name, const char *type);

/* One more value; cleaned, canonical, kept once. */
void draft_put(struct set_draft *draft, size_t set, const char *value, size_t length);

/* ttl_s, note, how, detail, status, is_proxied, is_flattened, is_private and switch_id of a set; the rest of about is not looked at. note is cleaned. */
void draft_describe(struct set_draft *draft, size_t set, const struct record_set *about);

/* Sort, and hand over. Frees the draft. ST_OK or ST_NO_MEMORY. */
enum fs_status draft_end(struct set_draft *draft, struct provider_sets *out, struct err *err);

/* Free it without that. */
void draft_drop(struct set_draft *draft);

#endif
