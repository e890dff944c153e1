/*
 * kube_yaml.c - converts libyaml's events to JSON text.
 *
 * How:   an anchor is a range of the output, and an alias copies that range. So the limit on the
 *        output also bounds what aliases can expand to.
 * See:   tests/unit/net/kube/test_kubeconfig.c, tests/fuzz/fuzz_net_kubeconfig.c
 */
#include "kube_yaml.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/net/yaml_scan.h"

#define MAX_ANCHORS 1024

struct converter {
    struct strbuf *out;
    const char *problem;
    size_t line;
};

static void put_scalar(struct strbuf *out, const yaml_event_t *event, bool is_key)
{
    static const char *const nulls[] = {"", "~", "null", "Null", "NULL", NULL};
    const char *text = (const char *)event->data.scalar.value;
    bool is_typed = !is_key && event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
                    event->data.scalar.tag == NULL;
    enum json_token type = is_typed ? json_type(json_span_text(text), "") : JSON_STRING;
    if (is_typed && text_is_one_of(text, nulls)) {
        strbuf_put(out, "null");
    } else if ((type == JSON_NUMBER || type == JSON_TRUE || type == JSON_FALSE) &&
               json_is_valid(json_span_text(text))) {
        strbuf_put(out, text);
    } else {
        strbuf_put_json(out, text);
    }
}

/* Returns what is wrong, or NULL. */
static const char *put_event(struct strbuf *out, const struct yaml_step *step)
{
    static const char *const faults[] = {
        [YAML_NO_MEMORY] = "out of memory",
        [YAML_MANY_ANCHORS] = "there are more than 1024 anchors",
        [YAML_NO_ANCHOR] = "an alias (*name) has no anchor (&name) above it",
        [YAML_ALIAS_CYCLE] = "an alias is inside the value that it refers to",
    };
    const yaml_event_t *event = &step->event;
    struct yaml_anchor unnamed = {0}, *range = step->anchor != NULL ? step->anchor : &unnamed;
    strbuf_put_bytes(out, &step->separator, step->separator != '\0' ? 1 : 0);
    if (step->fault != YAML_FINE) {
        return faults[step->fault];
    }
    if (event->type == YAML_ALIAS_EVENT) {
        if (step->is_key && out->text[range->start] != '"') {
            return "a key must be a string";
        }
        if (strbuf_reserve(out, range->end - range->start)) {
            strbuf_put_bytes(out, out->text + range->start, range->end - range->start);
        }
    } else if (event->type == YAML_SCALAR_EVENT) {
        if (strlen((const char *)event->data.scalar.value) != event->data.scalar.length) {
            return "a value has a zero byte";
        }
        range->start = out->length;
        put_scalar(out, event, step->is_key);
        range->end = out->length;
    } else if (step->is_key || step->is_too_deep) {
        return step->is_key ? "a key must be a string" : "it is nested deeper than 32 levels";
    } else if (event->type == YAML_MAPPING_START_EVENT ||
               event->type == YAML_SEQUENCE_START_EVENT) {
        range->start = out->length;
        strbuf_put_char(out, event->type == YAML_MAPPING_START_EVENT ? '{' : '[');
    } else if (event->type == YAML_MAPPING_END_EVENT || event->type == YAML_SEQUENCE_END_EVENT) {
        strbuf_put_char(out, event->type == YAML_MAPPING_END_EVENT ? '}' : ']');
        range->end = out->length;
    }
    return NULL;
}

static bool convert_step(void *context, const struct yaml_step *step)
{
    struct converter *converter = context;
    converter->problem = put_event(converter->out, step);
    converter->line = step->event.start_mark.line + 1;
    if (converter->out->length > KUBE_YAML_MAX_BYTES) {
        converter->problem = "it expands to more than 16 MiB";
    }
    return converter->problem == NULL && !converter->out->has_failed &&
           step->event.type != YAML_DOCUMENT_END_EVENT;
}

enum fs_status kube_yaml_to_json(const char *text, size_t length, struct strbuf *out,
                                 struct err *err)
{
    if (json_is_valid(json_span(text, length))) { /* libyaml rejects some valid JSON */
        strbuf_put_bytes(out, text, length);
        return strbuf_check(out, err);
    }
    struct converter converter = {.out = out};
    enum fs_status status = yaml_scan(text, length, MAX_ANCHORS, convert_step, &converter, err);
    if (status != ST_OK) {
        return status == ST_FULL ? ST_INVALID : status;
    }
    if (converter.problem != NULL) {
        return err_set(err, ST_INVALID, "line %zu: %s", converter.line, converter.problem);
    }
    strbuf_put(out, out->length == 0 ? "null" : "");
    TRY(strbuf_check(out, err));
    return json_is_valid(json_span_buf(out))
               ? ST_OK
               : err_set(err, ST_INVALID, "its aliases are nested too deeply");
}

struct members {
    struct json_span found, merged;
};

/* The JSON reader's depth limit bounds the recursion. */
static struct json_span find_member(struct json_span mapping, const char *name)
{
    const struct json_field fields[] = {
        {name, JSON_AS_SPAN(struct members, found)},
        {"<<", JSON_AS_SPAN(struct members, merged)},
        {0},
    };
    struct members own = {0};
    if (!json_decode(mapping, fields, &own) || own.found.text != NULL || own.merged.text == NULL) {
        return own.found;
    }
    for (struct json_list list = json_list(own.merged, "");
         own.found.text == NULL && json_list_object(&list);) {
        own.found = find_member(list.item, name);
    }
    return own.found.text != NULL ? own.found : find_member(own.merged, name);
}

struct json_span kube_yaml_member(struct json_span mapping, const char *name)
{
    struct json_span found = find_member(mapping, name);
    return json_type(found, "") == JSON_NULL ? (struct json_span){0} : found;
}
