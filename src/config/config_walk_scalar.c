/*
 * config_walk_scalar.c - numbers, durations, sizes and words of a configuration, within their bounds.
 */
#include "config_walk_scalar.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/suggest.h"

void walk_int(struct walk *walk, const yaml_node_t *node, const struct config_key *key,
              int64_t *out)
{
    const char *text = (const char *)node->data.scalar.value;
    int64_t value = 0;
    if (node->data.scalar.style != YAML_PLAIN_SCALAR_STYLE ||
        !number_parse_i64(text, node->data.scalar.length, &value)) {
        char word[SHOWN_BYTES];
        shown(word, node);
        ERROR_AT(walk, node, "\"%s\" must be a whole number, not \"%s\"", key->name, word);
    } else if (value < key->least || value > key->most) {
        ERROR_AT(walk, node, "\"%s\" must be from %lld to %lld, not %lld", key->name,
                 (long long)key->least, (long long)key->most, (long long)value);
    } else {
        *out = value;
    }
}

void walk_bool(struct walk *walk, const yaml_node_t *node, const struct config_key *key, bool *out)
{
    const char *text = (const char *)node->data.scalar.value;
    char word[SHOWN_BYTES];
    size_t length = node->data.scalar.length;
    *out = length == 4 && memcmp(text, "true", 4) == 0;
    if (!*out && (length != 5 || memcmp(text, "false", 5) != 0)) {
        shown(word, node);
        ERROR_AT(walk, node, "\"%s\" must be true or false, not \"%s\"", key->name, word);
    }
}

void walk_duration(struct walk *walk, const yaml_node_t *node, const struct config_key *key,
                   int64_t *out)
{
    char word[SHOWN_BYTES];
    char bound[DURATION_TEXT_BYTES];
    int64_t value = 0;
    shown(word, node);
    if (!duration_parse((const char *)node->data.scalar.value, node->data.scalar.length, &value)) {
        ERROR_AT(walk, node, "\"%s\" must be a duration such as 90s or 5m, not \"%s\"", key->name,
                 word);
    } else if (value < key->least) {
        duration_print_rtt(bound, key->least);
        ERROR_AT(walk, node, "\"%s\" must be at least %s, not %s", key->name, bound, word);
    } else if (key->most > 0 && value > key->most) {
        duration_print_rtt(bound, key->most);
        ERROR_AT(walk, node, "\"%s\" must be at most %s, not %s", key->name, bound, word);
    } else {
        *out = value;
    }
}

void walk_size(struct walk *walk, const yaml_node_t *node, const struct config_key *key,
               int64_t *out)
{
    char word[SHOWN_BYTES];
    char bound[NUMBER_TEXT_BYTES];
    int64_t value = 0;
    shown(word, node);
    number_print_bytes(bound, key->least);
    if (!number_parse_bytes((const char *)node->data.scalar.value, node->data.scalar.length,
                            &value) ||
        value < key->least) {
        ERROR_AT(walk, node, "\"%s\" must be a size such as 4GiB, at least %s, not \"%s\"",
                 key->name, bound, word);
    } else {
        *out = value;
    }
}

void walk_word(struct walk *walk, const yaml_node_t *node, const struct config_key *key,
               unsigned *out)
{
    char word[SHOWN_BYTES];
    shown(word, node);
    const char *text = (const char *)node->data.scalar.value;
    if (strlen(text) == node->data.scalar.length && name_value(key->words, text, out)) {
        return;
    }
    const char *near = suggest_nearest(word, key->words->words, key->words->count);
    ERROR_AT(walk, node, "\"%s\" must be %s, not \"%s\"%s%s%s", key->name, key->help, word,
             near != NULL ? "; did you mean \"" : "", near != NULL ? near : "",
             near != NULL ? "\"?" : "");
}
