/*
 * config_show.c - the effective configuration as YAML, with every secret masked.
 *
 * Why:   an operator should be able to see all settings, with defaults, and paste them into a
 *        ticket.
 * How:   the tables of config_schema.c are walked over the struct; unset keys are left out.
 * Rules: a secret, and a command that prints one, is shown as ***; its source is shown. A value
 *        that was expanded from ${NAME} is shown as the file has it.
 * See:   config.h
 */
#include <stdio.h>
#include <string.h>

#include "config_mask.h"
#include "config_steps_mask.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/config/config.h"
#include "farshore/config/config_schema.h"
#include "farshore/config/config_steps.h"
#include "farshore/config/secret.h"
#include "farshore/net/nats_secret.h"

static void put_indent(struct strbuf *out, unsigned depth)
{
    for (unsigned i = 0; i < depth; i++) {
        strbuf_put(out, "  ");
    }
}

static bool is_plain(const char *text)
{
    static const char first[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ/";
    static const char rest[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-$";
    static const char *const words[] = {"null", "true", "false", "yes", "no", "on", "off"};
    for (size_t i = 0; i < ARRAY_COUNT(words); i++) {
        if (strcmp(words[i], text) == 0) {
            return false;
        }
    }
    return text[0] != '\0' && strchr(first, text[0]) != NULL && strspn(text, rest) == strlen(text);
}

/* Hide what plans hide of a step, and more of each URL. */
static void put_masked(struct strbuf *out, typeof(step_mask_text) *mask, const char *text,
                       const char *context)
{
    TEXT_BUF(urls);
    TEXT_BUF(masked);
    config_mask_urls(&urls, text);
    mask(&masked, urls.text, context, NULL);
    /* A JSON string is a YAML one. */
    (is_plain(masked.text) ? strbuf_put : strbuf_put_json)(out, masked.text);
}

static void put_text(struct strbuf *out, const char *text)
{
    put_masked(out, step_mask_text, text, "");
}

static void put_duration(struct strbuf *out, int64_t ns)
{
    char text[DURATION_TEXT_BYTES];
    duration_print_exact(text, ns);
    strbuf_put(out, text);
}

static void put_size(struct strbuf *out, int64_t bytes)
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    size_t i = 0;
    while (i + 1 < ARRAY_COUNT(units) && bytes % 1024 == 0) {
        bytes /= 1024;
        i++;
    }
    strbuf_put_i64(out, bytes);
    strbuf_put(out, units[i]);
}

static void put_secret(struct strbuf *out, const struct config *config,
                       const struct config_key *key, const struct config_secret *secret)
{
    bool is_shown = strcmp(key->name, "user") == 0 || secret_has_public_name(secret, config->path);
    put_text(out, secret->written != NULL ? secret->written : is_shown ? secret->text : "***");
}

/* The value of an option such as --password is masked, in either form. */
static void put_argument(struct strbuf *out, const char *text, const char *before)
{
    size_t name = strcspn(text, "=:");
    bool is_variable = strstr(text, "${") != NULL;
    if (!is_variable && before[0] == '-' && text[0] != '-' &&
        before[strcspn(before, "=:")] == '\0' &&
        config_mask_is_secret_name(before, strlen(before))) {
        put_text(out, "***");
    } else if (!is_variable && text[name] != '\0' && config_mask_is_secret_name(text, name)) {
        char masked[CONFIG_MAX_TEXT + 1];
        (void)snprintf(masked, sizeof(masked), "%.*s***", (int)name + 1, text);
        put_text(out, masked);
    } else {
        put_masked(out, step_mask_text, text, before);
    }
}

static void put_texts(struct strbuf *out, const struct config *config,
                      const struct config_list *list, bool is_arguments)
{
    const char *const *rows = list->rows;
    strbuf_put(out, " [");
    for (size_t i = 0; i < list->count; i++) {
        const char *text = config_shown(config, rows[i]);
        if (text[0] == '\0') {
            continue; /* a further URL of the entry before */
        }
        strbuf_put(out, i > 0 ? ", " : "");
        if (is_arguments && i > 0) {
            put_argument(out, text, rows[i - 1]);
        } else {
            put_text(out, text);
        }
    }
    strbuf_put(out, "]\n");
}

static void put_targets(struct strbuf *out, const struct config *config,
                        const struct config_list *list, unsigned depth)
{
    const struct config_target *rows = list->rows;
    strbuf_put(out, "\n");
    for (size_t i = 0; i < list->count; i++) {
        put_indent(out, depth + 1);
        put_text(out, rows[i].region);
        strbuf_put(out, ":");
        put_texts(out, config, &rows[i].values, false);
    }
}

static bool is_set(const struct config_key *key, const char *base);

static bool has_member(const struct config_map *map, const char *name, const char *base)
{
    for (size_t i = 0; i < map->count; i++) {
        if (strcmp(map->keys[i].name, name) == 0) {
            return is_set(&map->keys[i], base);
        }
    }
    return false;
}

static bool has_members(const struct config_map *map, const char *base)
{
    for (size_t i = 0; i < map->count; i++) {
        if (is_set(&map->keys[i], base)) {
            return true;
        }
    }
    return false;
}

static bool is_set(const struct config_key *key, const char *base)
{
    const void *at = base + key->offset;
    switch (key->kind) {
    case KIND_INT:
    case KIND_DURATION:
    case KIND_SIZE:
        return *(const int64_t *)at != 0 || key->is_required || key->is_always_shown;
    case KIND_WORD:
        return true;
    case KIND_BOOL:
        /* Where the place is kept, false differs from an absent key. */
        return *(const bool *)at || key->is_always_shown ||
               (key->place_offset != 0 &&
                ((const struct config_place *)(const void *)(base + key->place_offset))->line != 0);
    case KIND_SECRET:
        return ((const struct config_secret *)at)->source == key->source;
    case KIND_LIST:
    case KIND_ROWS:
    case KIND_ONE_OR_ROWS:
    case KIND_TARGETS:
        return ((const struct config_list *)at)->count > 0 || key->is_always_shown;
    case KIND_MAP: /* an empty one can have a meaning: `tls: {}` turns TLS on */
        if (key->only_with != NULL) {
            return has_member(key->map, key->only_with, at);
        }
        return ((const struct config_place *)at)->line != 0 ||
               (!key->is_alternative && has_members(key->map, at));
    case KIND_TEXT:
    case KIND_NAME:
    case KIND_PATH:
    case KIND_NATS_URL:
    case KIND_WEB_URL:
    case KIND_PROVIDER_URL:
    case KIND_HOST_PORT:
    case KIND_ADDRESS:
    case KIND_RESOLVER:
    case KIND_DOMAIN:
    case KIND_SUBJECT:
    case KIND_STREAM:
    case KIND_NAMESPACE:
    case KIND_KUBE_NAME:
    case KIND_WORKLOAD:
    case KIND_KUBE_STEP:
    case KIND_PRICE:
        break;
    }
    return *(const char *const *)at != NULL;
}

static void put_map(struct strbuf *out, const struct config *config, const struct config_map *map,
                    const char *base, unsigned depth, bool is_row);

static void put_scalar(struct strbuf *out, const struct config *config,
                       const struct config_key *key, const void *at)
{
    strbuf_put(out, " ");
    if (key->kind == KIND_INT) {
        strbuf_put_i64(out, *(const int64_t *)at);
    } else if (key->kind == KIND_BOOL) {
        strbuf_put(out, *(const bool *)at ? "true" : "false");
    } else if (key->kind == KIND_DURATION) {
        put_duration(out, *(const int64_t *)at);
    } else if (key->kind == KIND_SIZE) {
        put_size(out, *(const int64_t *)at);
    } else if (key->kind == KIND_WORD) {
        strbuf_put(out, name_of(key->words, *(const unsigned *)at));
    } else if (key->kind == KIND_SECRET) {
        put_secret(out, config, key, at);
    } else {
        const char *text = config_shown(config, *(const char *const *)at);
        put_text(out, key->kind == KIND_PATH && nats_secret_name(text) != text ? "***" : text);
    }
    strbuf_put(out, "\n");
}

static void put_value(struct strbuf *out, const struct config *config, const struct config_key *key,
                      const char *base, unsigned depth)
{
    const char *at = base + key->offset;
    const struct config_list *list = (const void *)at;
    const char *written = key->kind != KIND_MAP ? config_written(config, at) : NULL;
    if (written != NULL) {
        strbuf_put(out, " ");
        put_text(out, written);
        strbuf_put(out, "\n");
    } else if (key == config_step_value_key) {
        const struct config_step_value *row = (const void *)base;
        strbuf_put(out, " ");
        put_masked(out, step_mask_value, config_shown(config, row->value), row->name);
        strbuf_put(out, "\n");
    } else if (key->kind == KIND_MAP && !has_members(key->map, at)) {
        strbuf_put(out, " {}\n");
    } else if (key->kind == KIND_MAP) {
        strbuf_put(out, "\n");
        put_map(out, config, key->map, at, depth + 1, false);
    } else if (key->kind == KIND_LIST) {
        put_texts(out, config, list, key->is_arguments);
    } else if (key->kind == KIND_TARGETS) {
        put_targets(out, config, list, depth);
    } else if (key->kind == KIND_ONE_OR_ROWS && list->count == 1) {
        strbuf_put(out, "\n");
        put_map(out, config, key->map, list->rows, depth + 1, false);
    } else if (key->kind == KIND_ROWS || key->kind == KIND_ONE_OR_ROWS) {
        strbuf_put(out, "\n");
        for (size_t i = 0; i < list->count; i++) {
            put_map(out, config, key->map, (const char *)list->rows + i * key->map->bytes,
                    depth + 2, true);
        }
    } else {
        put_scalar(out, config, key, at);
    }
}

/* A row's first key goes on the same line as its dash. */
static void put_map(struct strbuf *out, const struct config *config, const struct config_map *map,
                    const char *base, unsigned depth, bool is_row)
{
    bool is_first = is_row;
    for (size_t i = 0; i < map->count; i++) {
        if (!is_set(&map->keys[i], base)) {
            continue;
        }
        put_indent(out, is_first ? depth - 1 : depth);
        strbuf_put(out, is_first ? "- " : "");
        strbuf_put(out, map->keys[i].name);
        strbuf_put(out, ":");
        put_value(out, config, &map->keys[i], base, depth);
        is_first = false;
    }
}

void config_show(const struct config *config, struct strbuf *out)
{
    put_map(out, config, &config_schema, (const char *)config, 0, false);
}

static void put_help(struct strbuf *out, const struct config_map *map, unsigned depth)
{
    for (size_t i = 0; i < map->count; i++) {
        const struct config_key *key = &map->keys[i];
        int width = 24 - (int)(2 * depth);
        put_indent(out, depth + 1);
        strbuf_printf(out, "%-*s  %s%s\n", width, key->name, key->is_required ? "(required) " : "",
                      key->help);
        bool is_login = key->map != NULL && strcmp(key->name, "observe") == 0;
        bool is_operator = key->map != NULL && strcmp(key->name, "operator") == 0;
        if (depth == 0 && strcmp(key->name, "nats") == 0) {
            put_indent(out, depth + 2);
            strbuf_put(out, "tls, view, observe, operator: keys as in a region's nats\n");
        } else if (is_login || is_operator) {
            put_indent(out, depth + 2);
            strbuf_put(out, is_operator ? "sys, app: keys as in view\n" : "keys as in view\n");
        } else if (key->map != NULL) {
            put_help(out, key->map, depth + 1);
        }
    }
}

void config_print_keys(struct strbuf *out)
{
    put_help(out, &config_schema, 0);
}
