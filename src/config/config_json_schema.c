/*
 * config_json_schema.c - a JSON Schema from the tables of config_schema.c.
 *
 * How:   each table is one definition, named by the path of the first key that uses it.
 * Rules: an editor must not mark a file that farshore accepts, so the schema allows every form of
 *        config_walk.c. It may allow more: `config check` has the exact rules.
 * See:   docs/reference/installation.md; tests/e2e/test_schema.py; scripts/man.py builds farshore.yaml(5) from it
 */
#include "farshore/config/config_json_schema.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/config/config_schema.h"
#include "farshore/core/util/json_out.h"

#define DEFINITIONS_MAX 48
#define PATH_BYTES 96

/* With expand_env, any value may be ${NAME}. */
#define OR_VARIABLE "|\\$\\{"

struct definition {
    const struct config_map *map;
    char path[PATH_BYTES];
};

struct writer {
    struct json_out json;
    struct strbuf text; /* of the string that is being built */
    struct definition definitions[DEFINITIONS_MAX];
    size_t count;
};

static const char *definition_of(const struct writer *writer, const struct config_map *map)
{
    for (size_t i = 0; i < writer->count; i++) {
        const struct config_map *known = writer->definitions[i].map;
        if (known->keys == map->keys && known->count == map->count) {
            return writer->definitions[i].path;
        }
    }
    return NULL;
}

static void collect_definitions(struct writer *writer, const struct config_map *map,
                                const char *parent)
{
    for (const struct config_key *key = map->keys; key < map->keys + map->count; key++) {
        if (key->map != NULL && definition_of(writer, key->map) == NULL) {
            char path[PATH_BYTES];
            FS_ASSERT(writer->count < DEFINITIONS_MAX);
            (void)snprintf(path, sizeof(path), "%.60s%s%.30s", parent, parent[0] != '\0' ? "." : "",
                           key->name);
            writer->definitions[writer->count].map = key->map;
            memcpy(writer->definitions[writer->count++].path, path, sizeof(path));
            collect_definitions(writer, key->map, path);
        }
    }
}

/* Write the string that was built as a member, and begin the next one. */
static void flush_text(struct writer *writer, const char *name)
{
    json_text(&writer->json, name, writer->text.text);
    strbuf_reset(&writer->text);
}

/* ---- what an editor shows ---- */

static void put_bound(struct strbuf *out, const char *lead, enum config_kind kind, int64_t value)
{
    char text[NUMBER_TEXT_BYTES + DURATION_TEXT_BYTES];
    if (value == 0) {
        return;
    }
    if (kind == KIND_DURATION) {
        duration_print_rtt(text, value);
    } else if (kind == KIND_SIZE) {
        number_print_bytes(text, value);
    } else {
        number_print_i64(text, value);
    }
    char *tenths = strstr(text, ".0");
    if (tenths != NULL && !isdigit((unsigned char)tenths[2])) {
        memmove(tenths, tenths + 2, strlen(tenths + 2) + 1);
    }
    strbuf_printf(out, "%s%s", lead, text);
}

static void put_description(struct writer *writer, const struct config_key *key)
{
    struct strbuf *text = &writer->text;
    strbuf_put(text, key->help);
    if (key->kind == KIND_LIST) {
        strbuf_printf(text, "\n\nA list; each entry is %s.", config_kind_help(key->item));
    } else if (key->kind == KIND_ROWS) {
        strbuf_put(text, "\n\nA list of mappings.");
    } else if (key->kind == KIND_TARGETS) {
        strbuf_put(text, "\n\nA mapping from a region's name to a list of values.");
    } else if (key->map == NULL && key->words == NULL) {
        strbuf_printf(text, "\n\nThe value is %s", config_kind_help(key->kind));
        if (key->least != key->most) {
            put_bound(text, ", at least ", key->kind, key->least);
            put_bound(text, " and at most ", key->kind, key->most);
        }
        strbuf_put(text, ".");
    }
    flush_text(writer, "description");
}

/*
 * The help of a duration or a size has its default in parentheses, as the first part that starts with a
 * digit: "(60s)", "(exec; 30s)", "(1m; an approval 15m)". With "(never)" there is none: that is no value.
 */
static void put_default(struct writer *writer, const struct config_key *key)
{
    if (key->kind == KIND_BOOL && key->place_offset == 0) { /* else its absence has a meaning */
        json_bool(&writer->json, "default", false);
    } else if (key->kind == KIND_DURATION || key->kind == KIND_SIZE) {
        for (const char *at = strrchr(key->help, '('); at != NULL && *at != ')';
             at = strpbrk(at, ";)")) {
            at += 1 + strspn(at + 1, " ");
            if (isdigit((unsigned char)*at)) {
                strbuf_put_bytes(&writer->text, at, strcspn(at, ";)"));
                flush_text(writer, "default");
                return;
            }
        }
    }
}

/* ---- the forms of a value ---- */

static void put_types(struct writer *writer, const char *types, bool may_be_empty)
{
    strbuf_printf(json_out_key(&writer->json, "type"), "[%s%s]", types,
                  may_be_empty ? ",\"null\"" : "");
}

/* JSON Schema has no flag for a pattern that ignores case. */
static void put_any_case_pattern(struct writer *writer, const struct name_table *words)
{
    for (size_t i = 0; i < words->count; i++) {
        strbuf_put(&writer->text, i == 0 ? "^(" : "|");
        for (const char *c = words->words[i]; *c != '\0'; c++) {
            if (isalpha((unsigned char)*c)) {
                strbuf_printf(&writer->text, "[%c%c]", tolower((unsigned char)*c),
                              toupper((unsigned char)*c));
            } else {
                strbuf_put_char(&writer->text, *c);
            }
        }
    }
    strbuf_put(&writer->text, ")$" OR_VARIABLE);
    flush_text(writer, "pattern");
}

/* Editors suggest the values of the enum, and the pattern accepts their other spellings. */
static void put_enum(struct writer *writer, const struct config_key *key)
{
    struct json_out *json = &writer->json;
    json_open(json, "anyOf", '[');
    json_open(json, NULL, '{');
    json_open(json, "enum", '[');
    for (size_t i = 0; i < key->words->count; i++) {
        json_text(json, NULL, key->words->words[i]);
    }
    json_close(json, ']');
    json_close(json, '}');
    json_open(json, NULL, '{');
    put_types(writer, "\"string\"", !key->is_required);
    put_any_case_pattern(writer, key->words);
    json_close(json, '}');
    json_close(json, ']');
}

/* farshore reads `password: 1234` as text, and so null in a list of texts. */
#define TEXT_TYPES "\"string\",\"number\",\"boolean\""
#define TEXT_ITEMS "{\"type\":[" TEXT_TYPES ",\"null\"]}"

static void put_scalar(struct writer *writer, const struct config_key *key)
{
    static const char *const bool_words[] = {"true", "false", "yes", "no", "on",
                                             "off",  "y",     "n",   "1",  "0"};
    static const struct name_table bools = {bool_words, ARRAY_COUNT(bool_words)};
    struct json_out *json = &writer->json;
    if (key->kind == KIND_BOOL) {
        put_types(writer, "\"boolean\",\"string\",\"integer\"", !key->is_required);
        json_int(json, "minimum", 0);
        json_int(json, "maximum", 1);
        put_any_case_pattern(writer, &bools);
    } else if (key->kind == KIND_INT) {
        put_types(writer, "\"integer\",\"string\"", !key->is_required);
        json_int(json, "minimum", key->least);
        json_int(json, "maximum", key->most);
        json_text(json, "pattern", "^[+0-9._]" OR_VARIABLE);
    } else if (key->kind == KIND_DURATION) {
        put_types(writer, "\"string\"", !key->is_required);
        json_text(json, "pattern", "^[P+0-9._].*[a-zA-Z]" OR_VARIABLE);
    } else if (key->kind == KIND_SIZE) {
        put_types(writer, "\"string\",\"number\"", !key->is_required);
        json_text(json, "pattern", "^[+0-9._]" OR_VARIABLE);
    } else {
        put_types(writer, TEXT_TYPES, !key->is_required);
    }
}

static void put_reference(struct writer *writer, const char *name, const struct config_map *map)
{
    json_open(&writer->json, name, '{');
    strbuf_printf(&writer->text, "#/definitions/%s", definition_of(writer, map));
    flush_text(writer, "$ref");
    json_close(&writer->json, '}');
}

/* A mapping, a list of them where the key takes one, or nothing. */
static void put_mappings(struct writer *writer, const struct config_key *key)
{
    struct json_out *json = &writer->json;
    json_open(json, "anyOf", '[');
    if (key->kind != KIND_MAP) {
        json_open(json, NULL, '{');
        json_text(json, "type", "array");
        put_reference(writer, "items", key->map);
        json_close(json, '}');
    }
    put_reference(writer, NULL, key->map);
    if (key->only_with != NULL) { /* anything else is ignored */
        strbuf_printf(json_out_key(json, NULL),
                      "{\"not\":{\"type\":\"object\",\"required\":[\"%s\"]}}", key->only_with);
    } else if (!key->is_required) {
        json_raw(json, NULL, "{\"type\":\"null\"}");
    }
    json_close(json, ']');
}

static void put_key(struct writer *writer, const struct config_key *key)
{
    struct json_out *json = &writer->json;
    json_open(json, key->name, '{');
    put_description(writer, key);
    put_default(writer, key);
    if (key->map != NULL) {
        put_mappings(writer, key);
    } else if (key->words != NULL) {
        put_enum(writer, key);
    } else if (key->kind == KIND_LIST) {
        put_types(writer, "\"array\"," TEXT_TYPES, !key->is_required);
        json_raw(json, "items", TEXT_ITEMS);
    } else if (key->kind == KIND_TARGETS) {
        json_text(json, "type", "object");
        json_raw(json, "additionalProperties", "{\"items\":" TEXT_ITEMS "}");
    } else {
        put_scalar(writer, key);
    }
    json_close(json, '}');
}

static void put_map(struct writer *writer, const struct config_map *map)
{
    struct json_out *json = &writer->json;
    json_text(json, "type", "object");
    json_bool(json, "additionalProperties", false);
    json_open(json, "required", '[');
    for (size_t i = 0; i < map->count; i++) {
        if (map->keys[i].is_required) {
            json_text(json, NULL, map->keys[i].name);
        }
    }
    json_close(json, ']');
    json_open(json, "properties", '{');
    for (size_t i = 0; i < map->count; i++) {
        put_key(writer, &map->keys[i]);
    }
    json_raw(json, "<<", "{\"description\":\"a YAML merge key\"}");
    json_close(json, '}');
}

/* ---- the document ---- */

/* Put each member of an object on its own line; arrays stay on theirs. */
static void put_indented(struct strbuf *out, const char *json)
{
    int depth = 0;
    int array_depth = 0;
    bool is_in_string = false;
    for (const char *c = json; *c != '\0'; c++) {
        if (is_in_string) {
            is_in_string = *c != '"';
            if (*c == '\\' && c[1] != '\0') {
                strbuf_put_char(out, *c++);
            }
            strbuf_put_char(out, *c);
            continue;
        }
        is_in_string = *c == '"';
        array_depth += (*c == '[') - (*c == ']');
        depth += (*c == '{') - (*c == '}');
        if (array_depth == 0 && *c == '}') {
            strbuf_printf(out, "\n%*s}", 2 * depth, "");
        } else if (array_depth == 0 && (*c == '{' || *c == ',')) {
            strbuf_printf(out, "%c\n%*s", *c, 2 * depth, "");
        } else {
            strbuf_printf(out, "%c%s", *c, *c == ':' || *c == ',' ? " " : "");
        }
    }
    strbuf_put(out, "\n");
}

void config_put_json_schema(struct strbuf *out)
{
    TEXT_BUF(compact);
    struct writer writer = {.json = json_out_object(&compact)};
    struct json_out *json = &writer.json;
    strbuf_init(&writer.text, alloc_heap());
    collect_definitions(&writer, &config_schema, "");
    json_text(json, "$schema", "http://json-schema.org/draft-07/schema#");
    json_text(json, "title", "farshore configuration");
    put_map(&writer, &config_schema);
    json_raw(json, "patternProperties", "{\"^x-\":{\"description\":\"a place for YAML anchors\"}}");
    json_open(json, "definitions", '{');
    for (size_t i = 0; i < writer.count; i++) {
        json_open(json, writer.definitions[i].path, '{');
        put_map(&writer, writer.definitions[i].map);
        json_close(json, '}');
    }
    json_close(json, '}');
    json_close(json, '}');
    put_indented(out, compact.text);
    out->has_failed = out->has_failed || compact.has_failed || writer.text.has_failed;
    strbuf_destroy(&writer.text);
}
