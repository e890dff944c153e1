/*
 * plan_body.c - build the JSON of a plan's requests and records, and edit configs as raw text.
 *
 * Rules: a plan's hash covers its bodies byte for byte, so the order of members is part of it.
 * See:   tests/unit/core/plan/test_step_builder.c
 */
#include "plan_body.h"

#include <string.h>

#include "farshore/base/assert.h"
#include "plan_impl.h"

#define EDITS_MOST 32 /* that edit_object() takes */

const char *plan_quote(struct plan *plan, const char *text)
{
    struct strbuf quoted;
    strbuf_init(&quoted, plan->alloc);
    strbuf_put_json(&quoted, text);
    return plan_keep_end(plan, &quoted);
}

const char *plan_object(struct plan *plan, const struct json_item *items)
{
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    json_put_object(&text, items);
    return plan_keep_end(plan, &text);
}

const char *plan_placement(struct plan *plan, const char *cluster)
{
    return PLAN_JSON(plan, JSON_TEXT("cluster", cluster));
}

const char *plan_one_subject(struct plan *plan, const char *const *parts)
{
    struct plan_array subjects = plan_array(plan);
    plan_array_add(&subjects, JSON_TEXT(NULL, plan_join(plan, parts)));
    return plan_array_end(&subjects);
}

/* ---- arrays ---- */

struct plan_array plan_array(struct plan *plan)
{
    struct plan_array array = {.plan = plan};
    strbuf_init(&array.text, plan->alloc);
    strbuf_put_char(&array.text, '[');
    return array;
}

void plan_array_add(struct plan_array *array, struct json_item element)
{
    struct json_out out = {.buf = &array->text, .needs_comma = array->count++ > 0};
    JSON_ADD(&out, element);
}

const char *plan_array_end(struct plan_array *array)
{
    strbuf_put_char(&array->text, ']');
    return plan_keep_end(array->plan, &array->text);
}

const char *plan_array_end_if_any(struct plan_array *array)
{
    const char *text = plan_array_end(array);
    return array->count > 0 ? text : NULL;
}

/* ---- edits ---- */

const char *plan_edit(struct plan *plan, const char *raw, const struct edit *edits, size_t count)
{
    struct edit named[EDITS_MOST] = {{0}};
    size_t named_count = 0;
    struct strbuf text;
    FS_ASSERT(count <= EDITS_MOST);
    for (size_t i = 0; i < count; i++) {
        named[named_count] = edits[i];
        named_count += edits[i].name != NULL ? 1 : 0;
    }
    strbuf_init(&text, plan->alloc);
    if (edit_object(raw, strlen(raw), named, named_count, &text, NULL) != ST_OK) {
        plan->has_failed = true;
    }
    return plan_keep_end(plan, &text);
}

const char *plan_with_placeholder(struct plan *plan, const char *object, const char *member,
                                  const char *value)
{
    struct strbuf text;
    size_t end = strlen(object);
    while (end > 0 && object[end] != '}') {
        end--;
    }
    strbuf_init(&text, plan->alloc);
    strbuf_put_bytes(&text, object, end);
    struct json_out out = {.buf = &text, .needs_comma = true};
    STRBUF_PUT(json_out_key(&out, member), "{", value, "}");
    json_close(&out, '}');
    return plan_keep_end(plan, &text);
}

const char *plan_read_name(struct plan *plan, struct json_span record, const char *member)
{
    char name[STREAM_NAME_BYTES];
    return json_get_text(record, member, name, sizeof(name)) ? plan_keep(plan, name) : "";
}

const char *plan_read_object(struct plan *plan, struct json_span record, const char *member)
{
    const char *object = json_type(record, member) == JSON_OBJECT
                             ? plan_keep_json(plan, json_get(record, member))
                             : NULL;
    return object != NULL ? object : "{}";
}
