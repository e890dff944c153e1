/*
 * config_expand.c - ${NAME} in values, and how an expanded value is kept out of what is printed.
 *
 * Variables are expanded after the YAML is parsed, so a variable cannot add keys, and its own text is
 * never expanded again. Any variable may hold a secret. The config therefore remembers how each
 * expanded value was written, and `config show` and messages print that instead.
 */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "config_walk.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"

#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ_"
#define NAME_CHARACTERS CAPITALS "abcdefghijklmnopqrstuvwxyz0123456789"
#define NAME_BYTES 128
#define MASKED_LEAST 4 /* a shorter text also occurs in a message by chance */

struct config_expansion {
    const struct config_expansion *next;
    const void *value;
    bool is_text;
    char written[];
};

#define PROBLEM(severity, ...) config_problem_add(walk->problems, severity, out->place, __VA_ARGS__)

/* The length of NAME if the text begins with ${NAME}, else 0. */
static size_t name_length(const char *text)
{
    size_t length = strncmp(text, "${", 2) == 0 ? strspn(text + 2, NAME_CHARACTERS) : 0;
    return length > 0 && length < NAME_BYTES && text[2 + length] == '}' ? length : 0;
}

static bool append(struct config_walk *walk, const struct config_key *key, const char *text,
                   size_t length, struct config_scalar *out)
{
    if (length >= sizeof(out->text) - out->length) {
        PROBLEM(CONFIG_ERROR, "\"%s\" is longer than the limit of %d bytes", key->name,
                CONFIG_MAX_TEXT);
        return false;
    }
    memcpy(out->text + out->length, text, length);
    out->length += length;
    out->text[out->length] = '\0';
    return true;
}

static bool is_named_like_secret(const char *name)
{
    static const char *const endings[] = {"PASSWORD", "PASS", "SECRET", "TOKEN", "KEY", "SEED"};
    for (size_t i = 0; i < ARRAY_COUNT(endings); i++) {
        size_t length = strlen(endings[i]);
        if (strlen(name) >= length && strcasecmp(name + strlen(name) - length, endings[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool append_variable(struct config_walk *walk, const struct config_key *key,
                            const char *name, struct config_scalar *out)
{
    if (key->source == SECRET_ENV && out->written_length == strlen(name) + 3) {
        PROBLEM(CONFIG_ERROR, "\"%s\" takes the name of a variable, not its value: write %s: %s",
                key->name, key->name, name);
        return false;
    }
    if (key->is_arguments && is_named_like_secret(name)) {
        PROBLEM(CONFIG_ERROR,
                "\"%s\": ${%.64s} is named like a secret, and every user can see a program's "
                "arguments; let the program read the variable, which it inherits",
                key->name, name);
        return false;
    }
    const char *value = walk->lookup != NULL ? walk->lookup(name) : NULL;
    if (value == NULL) {
        PROBLEM(CONFIG_ERROR, "\"%s\": the variable %s is not set", key->name, name);
        return false;
    }
    return append(walk, key, value, strlen(value), out);
}

static bool expand(struct config_walk *walk, const struct config_key *key,
                   struct config_scalar *out)
{
    bool is_fine = true;
    if (++walk->expansion_count > CONFIG_MAX_EXPANSIONS) {
        PROBLEM(CONFIG_ERROR, "more values contain ${NAME} than the limit of %d",
                CONFIG_MAX_EXPANSIONS);
        return false;
    }
    for (const char *at = out->written; is_fine && at < out->written + out->written_length;) {
        char name[NAME_BYTES];
        size_t length = name_length(at);
        if (length > 0) {
            (void)snprintf(name, sizeof(name), "%.*s", (int)length, at + 2);
            is_fine = append_variable(walk, key, name, out);
            at += length + 3;
        } else if (strncmp(at, "${", 2) == 0) {
            PROBLEM(CONFIG_ERROR,
                    "\"%s\": only ${NAME} is expanded, without defaults such as ${NAME:-x}; write "
                    "$${ for a literal ${",
                    key->name);
            is_fine = false;
        } else {
            bool is_escape = strncmp(at, "$${", 3) == 0;
            is_fine = append(walk, key, is_escape ? at + 1 : at, is_escape ? 2 : 1, out);
            out->has_literal = true;
            at += is_escape ? 3 : 1;
        }
    }
    return is_fine;
}

/* $NAME at the start or after a slash, as in $HOME/recordings. */
static bool has_bare_variable(const char *text)
{
    for (const char *at = strchr(text, '$'); at != NULL; at = strchr(at + 1, '$')) {
        if ((at == text || at[-1] == '/') && strspn(at + 1, CAPITALS) > 0) {
            return true;
        }
    }
    return false;
}

/* Warn about what looks like syntax and is taken as text. The value is never quoted. */
static void warn_if_literal(struct config_walk *walk, const yaml_node_t *node,
                            const struct config_key *key, const struct config_scalar *out)
{
    static const char *const quotes[] = {"“", "”", "‘", "’", "„", "«"};
    bool is_nats_name = key->item == KIND_STREAM; /* $G is an account */
    for (size_t i = 0; i < ARRAY_COUNT(quotes); i++) {
        if (node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
            strncmp(out->written, quotes[i], strlen(quotes[i])) == 0) {
            PROBLEM(CONFIG_WARNING,
                    "\"%s\" begins with a typographic quote, which is part of the value; YAML "
                    "quotes with \" or '",
                    key->name);
        }
    }
    if (key->source == SECRET_COMMAND) {
        return;
    }
    if (!out->is_expanded && strstr(out->written, "${") != NULL) {
        PROBLEM(CONFIG_WARNING,
                "\"%s\" contains ${…}, which is taken literally; set expand_env: true to expand it",
                key->name);
    } else if (!is_nats_name && has_bare_variable(out->written)) {
        PROBLEM(CONFIG_WARNING, "\"%s\" contains $NAME, which is taken literally; %s", key->name,
                key->source == SECRET_ENV ? "write the variable's name without the $"
                : walk->config->expands_env
                    ? "write ${NAME} to expand it"
                    : "write ${NAME} and set expand_env: true to expand it");
    }
}

bool config_expand(struct config_walk *walk, const yaml_node_t *node, const struct config_key *key,
                   struct config_scalar *out)
{
    yaml_scalar_style_t style = node->data.scalar.style;
    bool is_block = style == YAML_LITERAL_SCALAR_STYLE || style == YAML_FOLDED_SCALAR_STYLE;
    *out = (struct config_scalar){.place = config_yaml_place(node->start_mark),
                                  .written = (const char *)node->data.scalar.value,
                                  .written_length = node->data.scalar.length};
    while (is_block && out->written_length > 0 && out->written[out->written_length - 1] == '\n') {
        out->written_length--;
    }
    out->is_expanded = walk->config->expands_env && key->source != SECRET_COMMAND &&
                       strstr(out->written, "${") != NULL;
    out->has_literal = !out->is_expanded;
    warn_if_literal(walk, node, key, out);
    return out->is_expanded ? expand(walk, key, out)
                            : append(walk, key, out->written, out->written_length, out);
}

void config_expand_remember(struct config_walk *walk, const struct config_scalar *scalar,
                            const void *value, bool is_text)
{
    struct config_expansion *row =
        scalar->is_expanded && value != NULL
            ? config_walk_alloc(walk, sizeof(*row) + scalar->written_length + 1)
            : NULL;
    if (row != NULL) {
        row->next = walk->config->expansions;
        row->value = value;
        row->is_text = is_text;
        memcpy(row->written, scalar->written, scalar->written_length);
        walk->config->expansions = row;
    }
}

const char *config_written(const struct config *config, const void *value)
{
    for (const struct config_expansion *row = config->expansions; row != NULL; row = row->next) {
        if (row->value == value) {
            return row->written;
        }
    }
    return NULL;
}

const char *config_shown(const struct config *config, const char *text)
{
    const char *written = config_written(config, text);
    return written != NULL ? written : text;
}

/* The longest expanded text with which `text` begins. */
static const struct config_expansion *expansion_at(const struct config *config, const char *text)
{
    const struct config_expansion *found = NULL;
    size_t least = MASKED_LEAST;
    for (const struct config_expansion *row = config->expansions; row != NULL; row = row->next) {
        size_t length = row->is_text ? strlen(row->value) : 0;
        if (length >= least && strncmp(text, row->value, length) == 0) {
            found = row;
            least = length;
        }
    }
    return found;
}

void config_mask_problems(const struct config *config, struct config_problems *problems,
                          size_t first)
{
    for (size_t i = first; i < problems->count; i++) {
        char *text = problems->rows[i].text;
        TEXT_BUF(masked);
        for (const char *at = text; *at != '\0';) {
            const struct config_expansion *row = expansion_at(config, at);
            strbuf_put_bytes(&masked, row != NULL ? row->written : at,
                             row != NULL ? strlen(row->written) : 1);
            at += row != NULL ? strlen(row->value) : 1;
        }
        text_copy(text, sizeof(problems->rows[i].text), masked.text);
    }
}
