/*
 * plan_members.h - read and edit stream config members, and list those that a mirror lacks.
 */
#ifndef FARSHORE_CORE_PLAN_MEMBERS_H
#define FARSHORE_CORE_PLAN_MEMBERS_H

#include "farshore/core/formats/setting_rules.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/plan/plan.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_decode.h"

/*
 * The number of config members that are SETTING_RESTORED. Servers reject most of them on a
 * mirror (seen on 2.15.3), and `republish` on a mirror would publish everything twice. The last
 * PLAN_SHARED_MEMBERS are optional on a mirror; without them, publishers would be rejected, or get
 * an ack instead of their service's reply.
 */
#define PLAN_PRIMARY_MEMBERS 9
#define PLAN_SHARED_MEMBERS 3
/* True if the mirror's config lacks this member, and a promotion may add it. */
bool plan_wants_member(const char *mirror, const char *name);
/* Must a promoted mirror lose this member if its origin lacks it? With no_ack, publishers would time out. */
bool plan_drops_member(const char *mirror, size_t mirror_bytes, const char *name);

/* List the edits that turn a config into a mirror's, and return their number. The caller sets the
 * value of edits[0], `mirror`. */
#define PLAN_MIRROR_EDITS (7 + PLAN_PRIMARY_MEMBERS)
size_t plan_mirror_edits(struct edit edits[PLAN_MIRROR_EDITS]);

/* True if the config has this member with a value other than null, false, 0 or empty. */
bool plan_is_set(const char *config, size_t config_bytes, const char *name);
bool plan_sets(const char *config, const char *name);
/* True unless the config states another retention. */
bool plan_retains_by_limits(const char *config);
/* A numeric config member, or 0 if it is missing or not a number. */
int64_t plan_read_number(const char *raw, const char *name);
/*
 * Metadata key on a promoted stream. Its value is a time: consumers created up to then read the
 * stream while it was a mirror (plan_readers.c). plan_edit_mark() sets it to `json`, or removes it
 * if that is NULL.
 */
#define PLAN_READERS "farshore.readers"
struct json_span plan_find_mark(struct json_span config);
/* A config with one member of its metadata set to a JSON value, or removed with NULL. */
const char *plan_edit_metadata(struct plan *plan, const char *config, const char *key,
                               const char *json);
const char *plan_edit_mark(struct plan *plan, const char *config, const char *json);

/* A config member's raw JSON, or NULL unless plan_is_set(). */
const char *plan_read_set(struct plan *plan, const char *config, const char *name);

#endif
