/*
 * plan_members.h - members of streams' configs: which of them a mirror may have, and how they are read.
 */
#ifndef FARSHORE_CORE_PLAN_MEMBERS_H
#define FARSHORE_CORE_PLAN_MEMBERS_H

#include "farshore/core/edit.h"
#include "farshore/core/json_decode.h"
#include "farshore/core/plan.h"

/*
 * What only a stream that takes writes may have, as servers say (seen on 2.15.3), or should: a mirror
 * that republishes says everything twice. A promoted one gets them from its origin, and so it does the last
 * three, which a mirror may have but need not: its publishers would be refused, or get a reply that
 * is not their service's.
 */
#define PLAN_PRIMARY_MEMBERS 9
#define PLAN_SHARED_MEMBERS 3
extern const char *const plan_primary_members[PLAN_PRIMARY_MEMBERS];
/* Does a mirror lack this member, and may it have it once it is a stream? */
bool plan_wants_member(const char *mirror, const char *name);
/* Must a promoted mirror lose this member if its origin lacks it? With no_ack, publishers would time out. */
bool plan_drops_member(const char *mirror, size_t mirror_bytes, const char *name);

/* What makes the mirror of another stream of a config; `mirror` is NULL, and to be filled in. Returns how many. */
#define PLAN_MIRROR_EDITS (7 + PLAN_PRIMARY_MEMBERS)
size_t plan_mirror_edits(struct edit edits[PLAN_MIRROR_EDITS]);

/* Has a config this member, as something else than nothing, false or 0? */
bool plan_is_set(const char *config, size_t config_bytes, const char *name);
/* A number of a config; 0 when it is none. */
int64_t plan_read_number(const char *raw, const char *name);
/*
 * A member of a promoted stream's metadata: consumers that were made until then read it while it was a
 * mirror (plan_readers.c). json: its value; NULL: none. plan_edit_mark() returns the config with it.
 */
#define PLAN_READERS "farshore.readers"
struct json_span plan_find_mark(struct json_span config);
/* A config with one member of its metadata set to a JSON value, or removed with NULL. */
const char *plan_edit_metadata(struct plan *plan, const char *config, const char *key,
                               const char *json);
const char *plan_edit_mark(struct plan *plan, const char *config, const char *json);

/* A member's value as it stands; NULL when it is not set. */
const char *plan_read_set(struct plan *plan, const char *config, const char *name);

#endif
