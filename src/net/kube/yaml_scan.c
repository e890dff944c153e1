/*
 * yaml_scan.c - the YAML scanner for both kubeconfig files and farshore's configuration.
 */
#include "farshore/net/yaml_scan.h"

#include <stdlib.h>
#include <string.h>

#define TAG_DIRECTIVE "%TAG"

struct level {
    struct yaml_anchor *anchor;
    size_t bytes, count; /* of its nodes so far; keys count too */
    unsigned height;
    bool is_mapping;
};

struct scan {
    struct level levels[YAML_SCAN_MAX_DEPTH + 2];
    unsigned depth;
    size_t anchor_count, max_anchors;
    struct yaml_anchor anchors[];
};

static enum yaml_fault add_anchor(struct scan *scan, const yaml_char_t *name,
                                  struct yaml_step *step)
{
    if (name == NULL || scan->anchor_count == scan->max_anchors) {
        return name == NULL ? YAML_FINE : YAML_MANY_ANCHORS;
    }
    step->anchor = &scan->anchors[scan->anchor_count++];
    step->anchor->name = strdup((const char *)name);
    return step->anchor->name != NULL ? YAML_FINE : YAML_NO_MEMORY;
}

static void end_node(struct scan *scan, struct yaml_anchor *anchor, size_t bytes, unsigned height)
{
    struct level *parent = &scan->levels[scan->depth];
    if (anchor != NULL) {
        anchor->bytes = bytes;
        anchor->height = height;
    }
    parent->bytes += bytes;
    parent->height = height >= parent->height ? height + 1 : parent->height;
}

static enum yaml_fault resolve_alias(struct scan *scan, struct yaml_step *step)
{
    for (size_t i = scan->anchor_count; i > 0; i--) {
        struct yaml_anchor *anchor = &scan->anchors[i - 1];
        if (strcmp(anchor->name, (const char *)step->event.data.alias.anchor) == 0) {
            step->anchor = anchor;
            step->is_too_deep = scan->depth + anchor->height > YAML_SCAN_MAX_DEPTH;
            end_node(scan, NULL, anchor->bytes, anchor->height);
            return anchor->bytes > 0 ? YAML_FINE : YAML_ALIAS_CYCLE;
        }
    }
    return YAML_NO_ANCHOR;
}

static void take_event(struct scan *scan, struct yaml_step *step)
{
    const yaml_event_t *event = &step->event;
    struct level *level = &scan->levels[scan->depth];
    bool is_mapping = event->type == YAML_MAPPING_START_EVENT;
    if (event->type == YAML_ALIAS_EVENT) {
        step->fault = resolve_alias(scan, step);
    } else if (event->type == YAML_SCALAR_EVENT) {
        step->fault = add_anchor(scan, event->data.scalar.anchor, step);
        end_node(scan, step->anchor, event->data.scalar.length + 1, 0);
    } else if (is_mapping || event->type == YAML_SEQUENCE_START_EVENT) {
        step->fault = add_anchor(
            scan, is_mapping ? event->data.mapping_start.anchor : event->data.sequence_start.anchor,
            step);
        scan->levels[++scan->depth] = (struct level){step->anchor, 1, 0, 1, is_mapping};
        step->is_too_deep = scan->depth > YAML_SCAN_MAX_DEPTH;
    } else {
        if (event->type == YAML_MAPPING_END_EVENT || event->type == YAML_SEQUENCE_END_EVENT) {
            scan->depth--;
            step->anchor = level->anchor;
            end_node(scan, level->anchor, level->bytes, level->height);
        }
        return;
    }
    step->is_key = level->is_mapping && level->count % 2 == 0;
    step->separator = level->count++ == 0 ? '\0' : level->is_mapping && !step->is_key ? ':' : ',';
}

static enum fs_status report_syntax(const yaml_parser_t *parser, struct err *err)
{
    if (parser->problem == NULL) {
        return err_no_memory(err);
    }
    if (parser->error == YAML_READER_ERROR) {
        return err_set(err, ST_INVALID, "not UTF-8 text at byte %zu: %s", parser->problem_offset,
                       parser->problem);
    }
    return err_set(err, ST_INVALID, "line %zu: invalid YAML: %s", parser->problem_mark.line + 1,
                   parser->problem);
}

/* libyaml compares each of these directives with all before it, and reports no event meanwhile. */
static size_t count_tag_directives(const char *text, size_t length)
{
    size_t count = 0;
    for (size_t at = 0; at + strlen(TAG_DIRECTIVE) <= length; at++) {
        count += text[at] == '%' && memcmp(text + at, TAG_DIRECTIVE, strlen(TAG_DIRECTIVE)) == 0;
    }
    return count;
}

enum fs_status yaml_scan(const char *text, size_t length, size_t max_anchors, yaml_visitor *visit,
                         void *context, struct err *err)
{
    enum fs_status status = ST_OK;
    yaml_parser_t parser;
    if (count_tag_directives(text, length) > YAML_SCAN_MAX_TAGS) {
        return err_set(err, ST_FULL, "the file has more %%TAG directives than the limit of %d",
                       YAML_SCAN_MAX_TAGS);
    }
    AUTO_FREE struct scan *scan = calloc(1, sizeof(*scan) + max_anchors * sizeof(scan->anchors[0]));
    if (scan == NULL || !yaml_parser_initialize(&parser)) {
        return err_no_memory(err);
    }
    scan->max_anchors = max_anchors;
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, length);
    for (bool has_more = true; has_more;) {
        struct yaml_step step = {0};
        if (!yaml_parser_parse(&parser, &step.event)) {
            status = report_syntax(&parser, err);
            break;
        }
        take_event(scan, &step);
        has_more = visit(context, &step) && step.fault == YAML_FINE &&
                   scan->depth <= YAML_SCAN_MAX_DEPTH && step.event.type != YAML_STREAM_END_EVENT;
        if (step.event.type == YAML_SCALAR_EVENT) {
            explicit_bzero(step.event.data.scalar.value, step.event.data.scalar.length);
        }
        yaml_event_delete(&step.event);
    }
    explicit_bzero(parser.buffer.start, (size_t)(parser.buffer.end - parser.buffer.start));
    explicit_bzero(parser.raw_buffer.start,
                   (size_t)(parser.raw_buffer.end - parser.raw_buffer.start));
    yaml_parser_delete(&parser);
    for (size_t i = 0; i < scan->anchor_count; i++) {
        free(scan->anchors[i].name);
    }
    return status;
}
