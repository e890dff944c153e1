/*
 * plan_body.h - build the JSON of a plan's requests and records, and edit configs as raw text.
 *
 * The plan owns every result. A failure sets plan->has_failed.
 */
#ifndef FARSHORE_CORE_PLAN_BODY_H
#define FARSHORE_CORE_PLAN_BODY_H

#include "farshore/core/plan/plan.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"

/* Quote the text as a JSON string. */
const char *plan_quote(struct plan *plan, const char *text);

/* An object of small_json.h's items. A placeholder is a raw value: JSON_RAW("state", "{state}"). */
const char *plan_object(struct plan *plan, const struct json_item *items);
#define PLAN_JSON(plan, ...) plan_object((plan), JSON_ITEMS(__VA_ARGS__))

/* A config's `placement` in one cluster. */
const char *plan_placement(struct plan *plan, const char *cluster);

/* A config's `subjects` with one subject, which is joined from its parts. */
const char *plan_one_subject(struct plan *plan, const char *const *parts);
#define ONE_SUBJECT(plan, ...) plan_one_subject((plan), TEXT_PARTS(__VA_ARGS__))

/* ---- an array whose elements come from a loop ---- */

struct plan_array {
    struct plan *plan;
    struct strbuf text;
    size_t count;
};

struct plan_array plan_array(struct plan *plan);

/* The element has no key, and is not one that is omitted. */
void plan_array_add(struct plan_array *array, struct json_item element);
#define PLAN_ARRAY_ADD(array, ...) plan_array_add((array), JSON_NESTED(NULL, __VA_ARGS__))

/* Each array ends with one of these. For an empty one they return "[]", and NULL. */
const char *plan_array_end(struct plan_array *array);
const char *plan_array_end_if_any(struct plan_array *array);

/* Read a string or an object from a record. A missing one gives "" or "{}". */
const char *plan_read_name(struct plan *plan, struct json_span record, const char *member);
const char *plan_read_object(struct plan *plan, struct json_span record, const char *member);

/* ---- edits ---- */

/* As edit_object(), except that an edit without a name is skipped. Returns "" on failure. */
const char *plan_edit(struct plan *plan, const char *raw, const struct edit *edits, size_t count);

/* EDITED(plan, config, {"mirror", NULL}, EDIT_IF(is_queue, "retention", "\"limits\"")) */
#define EDITED(plan, raw, ...)                                                                     \
    plan_edit((plan), (raw), (const struct edit[]){__VA_ARGS__},                                   \
              sizeof((const struct edit[]){__VA_ARGS__}) / sizeof(struct edit))
#define EDIT_IF(condition, name, value) ((struct edit){(condition) ? (name) : NULL, (value)})

/* Add the placeholder "member":{value} to a JSON object that lacks the member. */
const char *plan_with_placeholder(struct plan *plan, const char *object, const char *member,
                                  const char *value);

#endif
