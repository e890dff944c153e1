/*
 * config_scalar.c - a single YAML value into its member of struct config.
 *
 * Each function stores the value, or adds a problem and leaves the default. A message quotes a value
 * only as the file has it, and never quotes a secret.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "config_mask.h"
#include "config_walk.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/suggest.h"
#include "farshore/base/text.h"

#define DEFAULT_SCHEME "nats://"

struct store {
    struct config_walk *walk;
    const struct config_key *key;
    const struct config_scalar *scalar;
    const char *text; /* "" if the scalar has a zero byte */
    char shown[CONFIG_SHOWN_BYTES];
};

#define PROBLEM(severity, ...)                                                                     \
    config_problem_add(store->walk->problems, severity, store->scalar->place, __VA_ARGS__)

static void report_form(const struct store *store, const char *cause)
{
    PROBLEM(CONFIG_ERROR, "\"%s\" must be %s, not \"%s\"%s%s", store->key->name,
            config_kind_help(store->key->kind), store->shown, cause[0] != '\0' ? ": " : "", cause);
}

static void store_int(const struct store *store, int64_t *out)
{
    const struct config_key *key = store->key;
    int64_t value = 0;
    const char *cause = config_spelling_int(store->text, &value);
    if (cause != NULL) {
        report_form(store, cause);
    } else if (value < key->least || value > key->most) {
        PROBLEM(CONFIG_ERROR, "\"%s\" must be from %lld to %lld, not %s", key->name,
                (long long)key->least, (long long)key->most, store->shown);
    } else {
        *out = value;
    }
}

static void store_duration(const struct store *store, int64_t *out)
{
    const struct config_key *key = store->key;
    char bound[DURATION_TEXT_BYTES];
    int64_t value = 0;
    const char *cause = config_spelling_duration(store->text, &value);
    if (cause != NULL) {
        report_form(store, cause);
    } else if (value < key->least || (key->most > 0 && value > key->most)) {
        duration_print_rtt(bound, value < key->least ? key->least : key->most);
        PROBLEM(CONFIG_ERROR, "\"%s\" must be at %s %s, not %s", key->name,
                value < key->least ? "least" : "most", bound, store->shown);
    } else {
        *out = value;
    }
}

static void store_size(const struct store *store, int64_t *out)
{
    char bound[NUMBER_TEXT_BYTES];
    int64_t value = 0;
    bool is_decimal = false;
    const char *cause = config_spelling_size(store->text, &value, &is_decimal);
    if (cause != NULL) {
        report_form(store, cause);
    } else if (value < store->key->least) {
        number_print_bytes(bound, store->key->least);
        PROBLEM(CONFIG_ERROR, "\"%s\" must be at least %s, not %s (without a unit it is bytes)",
                store->key->name, bound, store->shown);
    } else {
        *out = value;
        if (is_decimal) {
            PROBLEM(CONFIG_NOTE,
                    "\"%s\": %s is read in powers of 1000; write MiB or GiB for powers of 1024",
                    store->key->name, store->shown);
        }
    }
}

static void store_word(const struct store *store, unsigned *out)
{
    const struct name_table *words = store->key->words;
    for (unsigned i = 0; i < words->count; i++) {
        if (strcasecmp(words->words[i], store->text) == 0) {
            *out = i;
            return;
        }
    }
    const char *near = suggest_nearest(store->shown, words->words, words->count);
    PROBLEM(CONFIG_ERROR, "\"%s\" must be %s, not \"%s\"%s%s%s", store->key->name, store->key->help,
            store->shown, near != NULL ? "; did you mean \"" : "", near != NULL ? near : "",
            near != NULL ? "\"?" : "");
}

/* A command may be a script of several lines. */
static const char *secret_problem(const struct config_scalar *scalar, enum secret_source source)
{
    char line[CONFIG_SCALAR_BYTES];
    for (size_t i = 0; i <= scalar->length; i++) {
        line[i] = scalar->text[i];
        if (source == SECRET_COMMAND && (line[i] == '\n' || line[i] == '\t')) {
            line[i] = ' ';
        }
    }
    const char *problem = config_value_problem(KIND_SECRET, line, scalar->length);
    explicit_bzero(line, sizeof(line));
    return problem;
}

static void store_secret(const struct store *store, struct config_secret *out)
{
    const struct config_key *key = store->key;
    const struct config_scalar *scalar = store->scalar;
    struct config *config = store->walk->config;
    const char *problem = secret_problem(scalar, key->source);
    if (out->source != SECRET_NONE) {
        PROBLEM(CONFIG_ERROR, "\"%s\": the same value is already on line %u; remove one", key->name,
                out->place.line);
        return;
    }
    if (problem != NULL) {
        PROBLEM(CONFIG_ERROR, "\"%s\" is not usable: %s", key->name, problem);
        return;
    }
    char *copy = config_walk_alloc(store->walk, scalar->length + 1);
    if (copy == NULL) {
        return;
    }
    memcpy(copy, scalar->text, scalar->length);
    bool is_secret = key->source == SECRET_INLINE && strcmp(key->name, "user") != 0;
    if (!is_secret) { /* a password is shown as ***, and its literal part is secret too */
        config_expand_remember(store->walk, scalar, copy, true);
    } else if (scalar->has_literal && config->inline_secret.line == 0) {
        config->inline_secret = scalar->place;
    }
    *out = (struct config_secret){.source = key->source,
                                  .text = copy,
                                  .place = scalar->place,
                                  .written = config_written(config, copy)};
}

static void lower(char *text, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        text[i] = (char)tolower((unsigned char)text[i]);
    }
}

/* text has room for DEFAULT_SCHEME. */
static void respell(char *text, const struct config_key *key, enum config_kind kind)
{
    const char *scheme_end = strstr(text, "://");
    size_t length = strlen(text);
    bool is_url = kind == KIND_NATS_URL || kind == KIND_WEB_URL || kind == KIND_PROVIDER_URL;
    if (key->ignores_case || (kind == KIND_RESOLVER && strcasecmp(text, "system") == 0)) {
        lower(text, length);
    } else if (is_url && scheme_end != NULL) {
        lower(text, (size_t)(scheme_end - text));
    } else if (kind == KIND_NATS_URL && strspn(text, "0123456789") < length) {
        memmove(text + strlen(DEFAULT_SCHEME), text, length + 1);
        memcpy(text, DEFAULT_SCHEME, sizeof(DEFAULT_SCHEME) - 1);
    } else if (kind == KIND_DOMAIN) {
        config_spelling_domain(text);
    }
}

/* Validate a text with placeholders, treating their braces as letters. */
static const char *template_problem(enum config_kind kind, const char *template)
{
    char text[CONFIG_MAX_TEXT + 1];
    text_copy(text, sizeof(text), template);
    for (char *at = strpbrk(text, "{}"); at != NULL; at = strpbrk(at, "{}")) {
        *at = 'x';
    }
    return config_value_problem(kind, text, strlen(text));
}

const char *config_scalar_text(struct config_walk *walk, const struct config_scalar *scalar,
                               const struct config_key *key, enum config_kind kind)
{
    char shown[CONFIG_SHOWN_BYTES];
    const char *problem = config_value_problem(KIND_TEXT, scalar->text, scalar->length);
    if (problem == NULL) {
        char *copy = config_walk_alloc(walk, scalar->length + sizeof(DEFAULT_SCHEME));
        if (copy == NULL) {
            return NULL;
        }
        memcpy(copy, scalar->text, scalar->length);
        respell(copy, key, kind);
        problem = key->has_placeholders ? template_problem(kind, copy)
                                        : config_value_problem(kind, copy, strlen(copy));
        if (problem == NULL) {
            return copy;
        }
    }
    config_mask_value(kind, scalar->written, scalar->written_length, shown, sizeof(shown));
    config_problem_add(walk->problems, CONFIG_ERROR, scalar->place,
                       "\"%s\" must be %s, not \"%s\": %s", key->name, config_kind_help(kind),
                       shown, problem);
    return NULL;
}

static void store_value(const struct store *store, void *out)
{
    enum config_kind kind = store->key->kind;
    if (kind == KIND_INT) {
        store_int(store, out);
    } else if (kind == KIND_BOOL) {
        if (!config_spelling_bool(store->text, out)) {
            report_form(store, "");
        }
    } else if (kind == KIND_DURATION) {
        store_duration(store, out);
    } else if (kind == KIND_SIZE) {
        store_size(store, out);
    } else if (kind == KIND_WORD) {
        store_word(store, out);
    } else if (kind == KIND_SECRET) {
        store_secret(store, out);
        return;
    } else {
        const char **text = out;
        *text = config_scalar_text(store->walk, store->scalar, store->key, kind);
        config_expand_remember(store->walk, store->scalar, *text, true);
        return;
    }
    config_expand_remember(store->walk, store->scalar, out, false);
}

void config_scalar_store(struct config_walk *walk, const yaml_node_t *node,
                         const struct config_key *key, void *out)
{
    struct config_scalar scalar;
    struct store store = {.walk = walk, .key = key, .scalar = &scalar};
    if (config_expand(walk, node, key, &scalar)) {
        store.text = strlen(scalar.text) == scalar.length ? scalar.text : "";
        config_mask_value(key->kind, scalar.written, scalar.written_length, store.shown,
                          sizeof(store.shown));
        store_value(&store, out);
    }
    explicit_bzero(&scalar, sizeof(scalar));
    explicit_bzero(&store, sizeof(store));
}
