/*
 * config_yaml.c - the YAML of a configuration: limits, syntax errors, documents, tags and merge keys.
 *
 * libyaml's loader takes minutes over deep nesting or many anchors, and a few aliases can expand to
 * billions of values. So the events are scanned against the limits before a document is built. An
 * alias inside its own anchor is refused there too, which makes every later walk finite.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "config_walk.h"
#include "farshore/base/array.h"
#include "farshore/net/yaml_scan.h"

static_assert(CONFIG_MAX_DEPTH == YAML_SCAN_MAX_DEPTH, "the scanner checks the depth");

struct config_place config_yaml_place(yaml_mark_t mark)
{
    return (struct config_place){(unsigned)mark.line + 1, (unsigned)mark.column + 1};
}

bool config_yaml_equals(const yaml_node_t *node, const char *text)
{
    return node->type == YAML_SCALAR_NODE && node->data.scalar.length == strlen(text) &&
           memcmp(node->data.scalar.value, text, node->data.scalar.length) == 0;
}

bool config_yaml_is_null(const yaml_node_t *node)
{
    return (config_yaml_equals(node, "") || config_yaml_equals(node, "~") ||
            config_yaml_equals(node, "null")) &&
           node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
}

/* ---- syntax errors ---- */

static bool has(const char *text, size_t length, const char *part)
{
    return memmem(text, length, part, strlen(part)) != NULL;
}

/* The likely cause of an error on a line (from 0), as the end of a message. */
static const char *hint_for_line(const char *text, size_t length, size_t line)
{
    const char *end = text + length;
    const char *next = memchr(text, '\n', length);
    const char *before = text; /* a key whose colon has no real space fails on the next line */
    for (; line > 0 && next != NULL; line--) {
        before = text;
        text = next + 1;
        next = memchr(text, '\n', (size_t)(end - text));
    }
    length = (size_t)((next != NULL ? next : end) - text);
    size_t indent = 0;
    while (indent < length && (text[indent] == ' ' || text[indent] == '-')) {
        indent++;
    }
    if (indent < length && text[indent] == '\t') {
        return "; the line is indented with a tab, and YAML needs spaces";
    }
    if (has(text, length, "```")) {
        return "; remove the Markdown code fence";
    }
    if (has(before, (size_t)(text - before) + length, "\u00a0")) {
        return "; this line or the one above has a no-break space: replace it with a space";
    }
    if (has(text, length, "“") || has(text, length, "”") || has(text, length, "‘")) {
        return "; the line has typographic quotes: replace them with \" or '";
    }
    return has(text, length, "${") ? "; inside { } or [ ], put \"${NAME}\" in quotes" : "";
}

static void report_encoding(const yaml_parser_t *parser, const char *text, size_t length,
                            struct config_problems *problems)
{
    struct config_place place = {1, 1};
    for (size_t i = 0; i < parser->problem_offset && i < length; i++) {
        place.line += text[i] == '\n' ? 1 : 0;
        place.column = text[i] == '\n' ? 1 : place.column + 1;
    }
    config_problem_add(problems, CONFIG_ERROR, place,
                       "not UTF-8 text at byte %zu: %s; save the file as UTF-8",
                       parser->problem_offset, parser->problem);
}

static enum fs_status report_syntax(const yaml_parser_t *parser, const char *text, size_t length,
                                    struct config_problems *problems)
{
    struct config_place place = config_yaml_place(parser->problem_mark);
    if (parser->error == YAML_MEMORY_ERROR || parser->problem == NULL) {
        return ST_NO_MEMORY;
    }
    const char *hint = hint_for_line(text, length, parser->problem_mark.line);
    if (parser->error == YAML_READER_ERROR) {
        report_encoding(parser, text, length, problems);
    } else if (parser->context != NULL) {
        config_problem_add(problems, CONFIG_ERROR, place,
                           "invalid YAML: %s (%s that began on line %zu)%s", parser->problem,
                           parser->context, parser->context_mark.line + 1, hint);
    } else {
        config_problem_add(problems, CONFIG_ERROR, place, "invalid YAML: %s%s", parser->problem,
                           hint);
    }
    return ST_INVALID;
}

/* ---- limits ---- */

struct limits {
    struct config_problems *problems;
    size_t alias_bytes;
    enum fs_status status;
};

/* An alias is not named in messages: it may be a password that begins with a star. */
static bool check_step(void *context, const struct yaml_step *step)
{
    struct limits *limits = context;
    struct config_place place = config_yaml_place(step->event.start_mark);
    bool is_alias = step->event.type == YAML_ALIAS_EVENT;
    limits->alias_bytes += is_alias && step->anchor != NULL ? step->anchor->bytes : 0;
    limits->status = ST_INVALID;
    if (is_alias && step->fault != YAML_FINE) {
        config_problem_add(limits->problems, CONFIG_ERROR, place,
                           step->fault == YAML_NO_ANCHOR
                               ? "this alias (*name) has no anchor (&name) above it; "
                                 "put a value that begins with * in quotes"
                               : "this alias is inside the value that it refers to");
    } else if (limits->alias_bytes > CONFIG_MAX_ALIAS_BYTES) {
        config_problem_add(limits->problems, CONFIG_ERROR, place,
                           "the aliases expand to more than the limit of %d bytes",
                           CONFIG_MAX_ALIAS_BYTES);
    } else if (step->is_too_deep) {
        config_problem_add(limits->problems, CONFIG_ERROR, place,
                           "the file is nested deeper than %d levels", CONFIG_MAX_DEPTH);
    } else if (step->fault == YAML_MANY_ANCHORS) {
        config_problem_add(limits->problems, CONFIG_ERROR, place,
                           "the file has more anchors (&name) than the limit of %d",
                           CONFIG_MAX_ANCHORS);
    } else {
        limits->status = step->fault == YAML_NO_MEMORY ? ST_NO_MEMORY : ST_OK;
    }
    return limits->status == ST_OK;
}

/* A syntax error ends the scan with ST_OK and *is_yaml false; the load reports it. */
static enum fs_status check_limits(const char *text, size_t length,
                                   struct config_problems *problems, bool *is_yaml)
{
    struct limits limits = {.problems = problems, .status = ST_OK};
    struct err err = {.status = ST_OK};
    enum fs_status status = yaml_scan(text, length, CONFIG_MAX_ANCHORS, check_step, &limits, &err);
    *is_yaml = status == ST_OK;
    if (status == ST_FULL) {
        config_problem_add(problems, CONFIG_ERROR, (struct config_place){1, 1}, "%s", err.text);
        return ST_INVALID;
    }
    return status == ST_NO_MEMORY ? status : limits.status;
}

/* ---- documents ---- */

/* The next document that is not empty; ST_NOT_FOUND at the end, ST_INVALID if the parser fails. */
static enum fs_status load_next(yaml_parser_t *parser, yaml_document_t *out)
{
    while (yaml_parser_load(parser, out)) {
        const yaml_node_t *root = yaml_document_get_root_node(out);
        bool is_end = root == NULL;
        if (!is_end && !config_yaml_is_null(root)) {
            return ST_OK;
        }
        yaml_document_delete(out);
        if (is_end) {
            return ST_NOT_FOUND;
        }
    }
    return ST_INVALID;
}

static enum fs_status load_single(const char *text, size_t length, yaml_document_t *out,
                                  struct config_problems *problems)
{
    yaml_parser_t parser;
    yaml_document_t second;
    if (!yaml_parser_initialize(&parser)) {
        return ST_NO_MEMORY;
    }
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, length);
    enum fs_status status = load_next(&parser, out);
    enum fs_status next = status;
    if (status == ST_OK) {
        next = load_next(&parser, &second);
    }
    if (status == ST_NOT_FOUND) {
        config_problem_add(problems, CONFIG_ERROR, (struct config_place){1, 1},
                           "the file is empty");
        status = ST_INVALID;
    } else if (next == ST_OK) {
        config_problem_add(
            problems, CONFIG_ERROR,
            config_yaml_place(yaml_document_get_root_node(&second)->start_mark),
            "a second YAML document begins here (after ---); the file must have only one");
        yaml_document_delete(&second);
    } else if (next == ST_INVALID) {
        if (status == ST_OK) {
            yaml_document_delete(out);
        }
        status = report_syntax(&parser, text, length, problems);
    }
    yaml_parser_delete(&parser);
    return status;
}

/* YAML allows tabs on an empty line and before a comment, but libyaml does not. */
static void blank_idle_tabs(char *text, size_t length)
{
    for (size_t start = 0; start < length;) {
        size_t end = start + strspn(text + start, " \t");
        if (end == length || text[end] == '#' || text[end] == '\r' || text[end] == '\n') {
            memset(text + start, ' ', end - start);
        }
        const char *next = memchr(text + end, '\n', length - end);
        start = next != NULL ? (size_t)(next - text) + 1 : length;
    }
}

enum fs_status config_yaml_load(const char *text, size_t length, yaml_document_t *out,
                                struct config_problems *problems)
{
    bool is_yaml = false;
    TRY(check_limits(text, length, problems, &is_yaml));
    if (is_yaml) {
        return load_single(text, length, out, problems);
    }
    AUTO_FREE char *copy = calloc(1, length + 1);
    if (copy == NULL) {
        return ST_NO_MEMORY;
    }
    memcpy(copy, text, length);
    blank_idle_tabs(copy, length);
    enum fs_status status = check_limits(copy, length, problems, &is_yaml);
    if (status == ST_OK) {
        status = load_single(copy, length, out, problems);
    }
    explicit_bzero(copy, length);
    return status;
}

/* ---- tags and merge keys ---- */

/* Tags of YAML and of other programs. Any other "tag" may be a password, and is not quoted. */
static bool is_common_tag(const char *tag)
{
    static const char *const tags[] = {"binary", "null",    "omap", "pairs",  "set", "env",
                                       "file",   "include", "ref",  "secret", "sub", "vault"};
    for (size_t i = 0; i < ARRAY_COUNT(tags); i++) {
        if (strcasecmp(tag, tags[i]) == 0) {
            return true;
        }
    }
    return false;
}

bool config_yaml_check_tag(struct config_walk *walk, const yaml_node_t *node,
                           const struct config_key *key)
{
    static const char prefix[] = "tag:yaml.org,2002:";
    static const char *const harmless[] = {"str", "int", "float", "bool",
                                           "seq", "map", "merge", "timestamp"};
    const char *tag = (const char *)node->tag;
    bool is_standard = strncmp(tag, prefix, strlen(prefix)) == 0;
    tag += is_standard ? strlen(prefix) : 0;
    for (size_t i = 0; is_standard && i < ARRAY_COUNT(harmless); i++) {
        if (strcmp(tag, harmless[i]) == 0) {
            return true;
        }
    }
    if (is_standard && strcmp(tag, "null") == 0 && config_yaml_is_null(node)) {
        return true;
    }
    if (config_yaml_equals(node, "") || !is_common_tag(tag + (tag[0] == '!' ? 1 : 0))) {
        ERROR_AT(walk, node, "YAML reads a value that begins with ! as a tag: put it in quotes");
    } else {
        ERROR_AT(walk, node, "the YAML tag %s%s is not supported: %s", is_standard ? "!!" : "", tag,
                 key != NULL && key->kind == KIND_SECRET
                     ? "use a key that ends in _env, _file or _command"
                     : "write the value out, or use ${NAME} with expand_env: true");
    }
    return false;
}

static size_t pair_count(const yaml_node_t *mapping)
{
    return (size_t)(mapping->data.mapping.pairs.top - mapping->data.mapping.pairs.start);
}

static bool has_key(yaml_document_t *document, const yaml_node_t *mapping, size_t count, int key)
{
    const yaml_node_t *name = yaml_document_get_node(document, key);
    for (size_t i = 0; i < count && name->type == YAML_SCALAR_NODE; i++) {
        if (config_yaml_equals(
                yaml_document_get_node(document, mapping->data.mapping.pairs.start[i].key),
                (const char *)name->data.scalar.value)) {
            return true;
        }
    }
    return false;
}

static void merge_from(struct config_walk *walk, yaml_node_t *mapping, yaml_node_t *source)
{
    yaml_document_t *document = walk->document;
    if (!config_yaml_check_tag(walk, source, NULL)) {
        return;
    }
    if (source->type != YAML_MAPPING_NODE) {
        ERROR_AT(walk, source, "the merge key << needs a mapping or a list of mappings");
        return;
    }
    config_yaml_merge(walk, source);
    size_t own = pair_count(mapping);
    if (own > CONFIG_MAX_ROWS) {
        ERROR_AT(walk, mapping, "this mapping has more keys than the limit of %d", CONFIG_MAX_ROWS);
        return;
    }
    for (size_t i = 0; i < pair_count(source); i++) {
        yaml_node_pair_t pair = source->data.mapping.pairs.start[i];
        if (!has_key(document, mapping, own, pair.key) &&
            !yaml_document_append_mapping_pair(document, (int)(mapping - document->nodes.start) + 1,
                                               pair.key, pair.value)) {
            walk->has_no_memory = true;
        }
    }
}

/* The mapping's own keys win, then the earlier source. The nesting limit bounds the recursion. */
void config_yaml_merge(struct config_walk *walk, yaml_node_t *mapping)
{
    yaml_node_pair_t *kept = mapping->data.mapping.pairs.start;
    yaml_node_t *sources = NULL;
    for (const yaml_node_pair_t *pair = kept; pair < mapping->data.mapping.pairs.top; pair++) {
        const yaml_node_t *name = yaml_document_get_node(walk->document, pair->key);
        if (!config_yaml_equals(name, "<<")) {
            *kept++ = *pair;
        } else if (sources == NULL) {
            sources = yaml_document_get_node(walk->document, pair->value);
        } else {
            ERROR_AT(walk, name, "the merge key << is given twice: write <<: [*first, *second]");
        }
    }
    mapping->data.mapping.pairs.top = kept;
    if (sources != NULL && sources->type != YAML_SEQUENCE_NODE) {
        merge_from(walk, mapping, sources);
    } else if (sources != NULL && config_yaml_check_tag(walk, sources, NULL)) {
        for (const yaml_node_item_t *item = sources->data.sequence.items.start;
             item < sources->data.sequence.items.top; item++) {
            merge_from(walk, mapping, yaml_document_get_node(walk->document, *item));
        }
    }
}
