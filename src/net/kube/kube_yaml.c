/*
 * kube_yaml.c - converts libyaml's events to JSON text.
 *
 * How:   an anchor is a range of the output, and an alias copies that range. So the limit on the
 *        output also bounds what aliases can expand to.
 * Rules: scalars may be secrets, and are wiped before libyaml frees them.
 * See:   tests/unit/net/kube/test_kubeconfig.c, tests/fuzz/fuzz_net_kubeconfig.c
 */
#include "kube_yaml.h"

#include <stdlib.h>
#include <string.h>

#include <yaml.h>

#define MAX_DEPTH 32
#define MAX_ANCHORS 1024

struct anchor {
    char *name;
    size_t start, end; /* end is 0 until the node has ended */
};

struct level {
    bool is_mapping;
    size_t count; /* of its nodes so far, keys included */
    struct anchor *anchor;
};

struct converter {
    struct strbuf *out;
    struct level levels[MAX_DEPTH + 1];
    unsigned depth;
    struct anchor anchors[MAX_ANCHORS];
    size_t anchor_count;
};

static bool is_one_of(const char *text, const char *const *words)
{
    while (*words != NULL && strcmp(*words, text) != 0) {
        words++;
    }
    return *words != NULL;
}

static void put_scalar(struct strbuf *out, const yaml_event_t *event, bool is_key)
{
    static const char *const nulls[] = {"", "~", "null", "Null", "NULL", NULL};
    const char *text = (const char *)event->data.scalar.value;
    bool is_typed = !is_key && event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
                    event->data.scalar.tag == NULL;
    enum json_token type = is_typed ? json_type(json_span_text(text), "") : JSON_STRING;
    if (is_typed && is_one_of(text, nulls)) {
        strbuf_put(out, "null");
    } else if ((type == JSON_NUMBER || type == JSON_TRUE || type == JSON_FALSE) &&
               json_is_valid(json_span_text(text))) {
        strbuf_put(out, text);
    } else {
        strbuf_put_json(out, text);
    }
}

/* These return what is wrong, or NULL. */
static const char *put_alias(struct converter *converter, const char *name, bool is_key)
{
    struct strbuf *out = converter->out;
    for (size_t i = converter->anchor_count; i > 0; i--) {
        const struct anchor *anchor = &converter->anchors[i - 1];
        if (strcmp(anchor->name, name) != 0) {
            continue;
        }
        if (anchor->end == 0) {
            return "an alias is inside the value that it refers to";
        }
        if (is_key && out->text[anchor->start] != '"') {
            return "a key must be a string";
        }
        if (strbuf_reserve(out, anchor->end - anchor->start)) {
            strbuf_put_bytes(out, out->text + anchor->start, anchor->end - anchor->start);
        }
        return NULL;
    }
    return "an alias (*name) has no anchor (&name) above it";
}

static const char *begin_anchor(struct converter *converter, const yaml_event_t *event,
                                struct anchor **out)
{
    const yaml_char_t *name = event->type == YAML_SCALAR_EVENT ? event->data.scalar.anchor
                              : event->type == YAML_MAPPING_START_EVENT
                                  ? event->data.mapping_start.anchor
                                  : event->data.sequence_start.anchor;
    if (name == NULL) {
        return NULL;
    }
    if (converter->anchor_count == MAX_ANCHORS) {
        return "there are more than 1024 anchors";
    }
    char *copy = strdup((const char *)name);
    if (copy == NULL) {
        return "out of memory";
    }
    *out = &converter->anchors[converter->anchor_count++];
    **out = (struct anchor){.name = copy, .start = converter->out->length};
    return NULL;
}

static void end_anchor(const struct converter *converter, struct anchor *anchor)
{
    if (anchor != NULL) {
        anchor->end = converter->out->length;
    }
}

static const char *put_node(struct converter *converter, const yaml_event_t *event)
{
    struct level *level = &converter->levels[converter->depth];
    bool is_key = level->is_mapping && level->count % 2 == 0;
    struct anchor *anchor = NULL;
    if (level->count++ > 0) {
        strbuf_put_char(converter->out, level->is_mapping && !is_key ? ':' : ',');
    }
    if (event->type == YAML_ALIAS_EVENT) {
        return put_alias(converter, (const char *)event->data.alias.anchor, is_key);
    }
    const char *problem = begin_anchor(converter, event, &anchor);
    if (problem != NULL) {
        return problem;
    }
    if (event->type == YAML_SCALAR_EVENT) {
        if (strlen((const char *)event->data.scalar.value) != event->data.scalar.length) {
            return "a value has a zero byte";
        }
        put_scalar(converter->out, event, is_key);
        end_anchor(converter, anchor);
        return NULL;
    }
    if (is_key || converter->depth == MAX_DEPTH) {
        return is_key ? "a key must be a string" : "it is nested deeper than 32 levels";
    }
    bool is_mapping = event->type == YAML_MAPPING_START_EVENT;
    converter->levels[++converter->depth] =
        (struct level){.is_mapping = is_mapping, .anchor = anchor};
    strbuf_put_char(converter->out, is_mapping ? '{' : '[');
    return NULL;
}

static const char *put_event(struct converter *converter, const yaml_event_t *event)
{
    const char *problem = NULL;
    if (event->type == YAML_MAPPING_END_EVENT || event->type == YAML_SEQUENCE_END_EVENT) {
        strbuf_put_char(converter->out, event->type == YAML_MAPPING_END_EVENT ? '}' : ']');
        end_anchor(converter, converter->levels[converter->depth--].anchor);
    } else if (event->type == YAML_SCALAR_EVENT || event->type == YAML_ALIAS_EVENT ||
               event->type == YAML_MAPPING_START_EVENT ||
               event->type == YAML_SEQUENCE_START_EVENT) {
        problem = put_node(converter, event);
    }
    return converter->out->length > KUBE_YAML_MAX_BYTES ? "it expands to more than 16 MiB"
                                                        : problem;
}

static enum fs_status report_syntax(const yaml_parser_t *parser, struct err *err)
{
    if (parser->problem == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    if (parser->error == YAML_READER_ERROR) {
        return err_set(err, ST_INVALID, "not UTF-8 text at byte %zu: %s", parser->problem_offset,
                       parser->problem);
    }
    return err_set(err, ST_INVALID, "line %zu: invalid YAML: %s", parser->problem_mark.line + 1,
                   parser->problem);
}

static enum fs_status convert(struct converter *converter, yaml_parser_t *parser, struct err *err)
{
    for (bool is_over = false; !is_over && !converter->out->has_failed;) {
        yaml_event_t event;
        if (!yaml_parser_parse(parser, &event)) {
            return report_syntax(parser, err);
        }
        const char *problem = put_event(converter, &event);
        size_t line = event.start_mark.line + 1;
        is_over = event.type == YAML_DOCUMENT_END_EVENT || event.type == YAML_STREAM_END_EVENT;
        if (event.type == YAML_SCALAR_EVENT) {
            explicit_bzero(event.data.scalar.value, event.data.scalar.length);
        }
        yaml_event_delete(&event);
        if (problem != NULL) {
            return err_set(err, ST_INVALID, "line %zu: %s", line, problem);
        }
    }
    strbuf_put(converter->out, converter->out->length == 0 ? "null" : "");
    if (converter->out->has_failed) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    return json_is_valid(json_span_buf(converter->out))
               ? ST_OK
               : err_set(err, ST_INVALID, "its aliases are nested too deeply");
}

enum fs_status kube_yaml_to_json(const char *text, size_t length, struct strbuf *out,
                                 struct err *err)
{
    if (json_is_valid(json_span(text, length))) { /* libyaml rejects some valid JSON */
        strbuf_put_bytes(out, text, length);
        return out->has_failed ? err_set(err, ST_NO_MEMORY, "out of memory") : ST_OK;
    }
    yaml_parser_t parser;
    struct converter *converter = calloc(1, sizeof(*converter));
    if (converter == NULL || !yaml_parser_initialize(&parser)) {
        free(converter);
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    converter->out = out;
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, length);
    enum fs_status status = convert(converter, &parser, err);
    explicit_bzero(parser.buffer.start, (size_t)(parser.buffer.end - parser.buffer.start));
    explicit_bzero(parser.raw_buffer.start,
                   (size_t)(parser.raw_buffer.end - parser.raw_buffer.start));
    yaml_parser_delete(&parser);
    for (size_t i = 0; i < converter->anchor_count; i++) {
        free(converter->anchors[i].name);
    }
    free(converter);
    return status;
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
