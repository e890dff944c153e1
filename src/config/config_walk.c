/*
 * config_walk.c - fill struct config from a YAML document, using the tables of config_schema.c.
 *
 * Why:   all mistakes in a file should be reported at once, with position and nearest valid name.
 * How:   parse_map() walks a mapping along a table of keys; each kind of value has one function. A
 *        wrong value becomes a problem and leaves its member at the default.
 * Rules: a node is read once for each alias of it; config_yaml_load() has bounded that work. The
 *        text of a secret never enters a message.
 * See:   docs/reference/configuration.md; tests/unit/config/test_config_parse.c, test_config_forms.c
 */
#include "config_walk.h"

#include <string.h>

#include "farshore/base/suggest.h"
#include "farshore/base/text.h"
#include "farshore/core/util/alias.h"

void *config_walk_alloc(struct config_walk *walk, size_t bytes)
{
    void *block = config_alloc(walk->config, bytes);
    walk->has_no_memory = walk->has_no_memory || block == NULL;
    return block;
}

static const char *node_kind(const yaml_node_t *node)
{
    switch (node->type) {
    case YAML_SCALAR_NODE:
        return "a single value";
    case YAML_SEQUENCE_NODE:
        return "a list";
    case YAML_MAPPING_NODE:
        return "a mapping";
    case YAML_NO_NODE:
        break;
    }
    return "nothing";
}

/* The node of an index, with its merge keys resolved; NULL after a problem. key may be NULL. */
static yaml_node_t *take_node(struct config_walk *walk, int index, const struct config_key *key)
{
    yaml_node_t *node = yaml_document_get_node(walk->document, index);
    if (!config_yaml_check_tag(walk, node, key)) {
        return NULL;
    }
    if (node->type == YAML_MAPPING_NODE) {
        config_yaml_merge(walk, node);
    }
    return node;
}

static size_t entry_count(const yaml_node_t *node)
{
    return node->type == YAML_MAPPING_NODE
               ? (size_t)(node->data.mapping.pairs.top - node->data.mapping.pairs.start)
               : (size_t)(node->data.sequence.items.top - node->data.sequence.items.start);
}

/* ---- lists ---- */

/* Begin a list of at most CONFIG_MAX_ROWS rows; false if it has none, or after a problem. */
static bool begin_rows(struct config_walk *walk, const yaml_node_t *node,
                       const struct config_key *key, size_t count, size_t row_bytes,
                       struct config_list *out)
{
    if (count == 0 && key->is_required) {
        ERROR_AT(walk, node, "\"%s\" is empty", key->name);
    } else if (count > CONFIG_MAX_ROWS) {
        ERROR_AT(walk, node, "\"%s\" has %zu entries; the limit is %d", key->name, count,
                 CONFIG_MAX_ROWS);
    } else if (count > 0) {
        *out = (struct config_list){.rows = config_walk_alloc(walk, count * row_bytes)};
        return out->rows != NULL;
    }
    return false;
}

static bool expect_list(struct config_walk *walk, const yaml_node_t *node,
                        const struct config_key *key)
{
    if (node->type != YAML_SEQUENCE_NODE) {
        ERROR_AT(walk, node, "\"%s\" must be a list (one \"- \" on each line, or [a, b]), not %s",
                 key->name, node_kind(node));
    }
    return node->type == YAML_SEQUENCE_NODE;
}

static const char *add_text(struct config_walk *walk, const struct config_scalar *scalar,
                            const struct config_key *key, enum config_kind kind,
                            struct config_list *out)
{
    const char *text = config_scalar_text(walk, scalar, key, kind);
    if (text != NULL) {
        ((const char **)out->rows)[out->count++] = text;
    }
    return text;
}

/* Add NATS URLs that are separated by commas. Like the nats CLI, skip empty ones. */
static void split_urls(struct config_walk *walk, const yaml_node_t *node,
                       const struct config_scalar *scalar, const struct config_key *key,
                       struct config_list *out)
{
    struct config_scalar url = *scalar;
    const char *stop = scalar->text + scalar->length;
    size_t first = out->count;
    bool is_fine = true;
    for (const char *at = scalar->text; at <= stop && is_fine;) {
        at += strspn(at, " \n");
        const char *end = memchr(at, ',', (size_t)(stop - at));
        end = end != NULL ? end : stop;
        url.length = (size_t)(end - at);
        while (url.length > 0 && at[url.length - 1] == ' ') {
            url.length--;
        }
        memcpy(url.text, at, url.length);
        url.text[url.length] = '\0';
        at = end + 1;
        if (url.length == 0 && (end < stop || out->count > first)) {
            continue;
        }
        if (out->count == CONFIG_MAX_ROWS) {
            ERROR_AT(walk, node, "\"%s\" has more entries than the limit of %d", key->name,
                     CONFIG_MAX_ROWS);
            break;
        }
        const char *text = add_text(walk, &url, key, KIND_NATS_URL, out);
        if (node->type == YAML_SEQUENCE_NODE) {
            /* `config show` prints the entry as it was written once, and skips the "". */
            url.written_length = out->count == first + 1 ? scalar->written_length : 0;
            config_expand_remember(walk, &url, text, true);
            url.written_length = scalar->written_length;
        }
        is_fine = text != NULL;
    }
    explicit_bzero(&url, sizeof(url));
}

/* A single value in place of a list. */
static void parse_lone_text(struct config_walk *walk, const yaml_node_t *node,
                            const struct config_scalar *scalar, const struct config_key *key,
                            enum config_kind kind, struct config_list *out)
{
    if (kind == KIND_NATS_URL) {
        if (begin_rows(walk, node, key, CONFIG_MAX_ROWS, sizeof(const char *), out)) {
            split_urls(walk, node, scalar, key, out);
            config_expand_remember(walk, scalar, out, false);
        }
    } else if (key->is_arguments && strchr(scalar->text, ' ') != NULL) {
        ERROR_AT(walk, node,
                 "\"%s\" is run without a shell, so spaces do not separate arguments: write "
                 "[program, argument]",
                 key->name);
    } else if (strchr(scalar->text, ',') != NULL) {
        ERROR_AT(walk, node, "\"%s\" has a comma, so it may be one value or several: write [a, b]",
                 key->name);
    } else if (begin_rows(walk, node, key, 1, sizeof(const char *), out)) {
        config_expand_remember(walk, scalar, add_text(walk, scalar, key, kind, out), true);
    }
}

static void parse_texts(struct config_walk *walk, const yaml_node_t *node,
                        const struct config_key *key, enum config_kind kind,
                        struct config_list *out)
{
    struct config_scalar scalar;
    size_t count = node->type == YAML_SEQUENCE_NODE ? entry_count(node) : 0;
    bool may_grow = kind == KIND_NATS_URL && count > 0 && count < CONFIG_MAX_ROWS;
    if (node->type == YAML_SCALAR_NODE) {
        if (config_expand(walk, node, key, &scalar)) {
            parse_lone_text(walk, node, &scalar, key, kind, out);
        }
    } else if (expect_list(walk, node, key) &&
               begin_rows(walk, node, key, may_grow ? CONFIG_MAX_ROWS : count, sizeof(const char *),
                          out)) {
        for (size_t i = 0; i < count; i++) {
            const yaml_node_t *value = take_node(walk, node->data.sequence.items.start[i], key);
            if (value == NULL) {
                continue;
            }
            bool is_null = kind != KIND_TEXT && config_yaml_is_null(value);
            if (value->type != YAML_SCALAR_NODE || is_null) {
                ERROR_AT(walk, value, "an entry of \"%s\" must be %s, not %s", key->name,
                         config_kind_help(kind), is_null ? "null" : node_kind(value));
            } else if (!config_expand(walk, value, key, &scalar)) {
                continue;
            } else if (kind == KIND_NATS_URL) {
                split_urls(walk, node, &scalar, key, out);
            } else {
                config_expand_remember(walk, &scalar, add_text(walk, &scalar, key, kind, out),
                                       true);
            }
        }
    }
    explicit_bzero(&scalar, sizeof(scalar));
}

/* Keys are never expanded. */
static const char *parse_region_key(struct config_walk *walk, const yaml_node_t *name,
                                    const struct config_key *key)
{
    if (name->type != YAML_SCALAR_NODE || name->data.scalar.length >= CONFIG_SCALAR_BYTES) {
        ERROR_AT(walk, name, "a key of \"%s\" must be a region's name", key->name);
        return NULL;
    }
    struct config_scalar scalar = {.place = config_yaml_place(name->start_mark),
                                   .written = (const char *)name->data.scalar.value,
                                   .written_length = name->data.scalar.length,
                                   .length = name->data.scalar.length};
    memcpy(scalar.text, scalar.written, scalar.length);
    return config_scalar_text(walk, &scalar, key, KIND_NAME);
}

static void parse_targets(struct config_walk *walk, const yaml_node_t *node,
                          const struct config_key *key, struct config_list *out)
{
    if (node->type != YAML_MAPPING_NODE) {
        ERROR_AT(walk, node, "\"%s\" must be a mapping, not %s", key->name, node_kind(node));
        return;
    }
    if (!begin_rows(walk, node, key, entry_count(node), sizeof(struct config_target), out)) {
        return;
    }
    for (size_t i = 0; i < entry_count(node); i++) {
        const yaml_node_t *name = take_node(walk, node->data.mapping.pairs.start[i].key, key);
        const yaml_node_t *value = take_node(walk, node->data.mapping.pairs.start[i].value, key);
        const char *region = name != NULL ? parse_region_key(walk, name, key) : NULL;
        if (region != NULL && value != NULL && !config_yaml_is_null(value)) {
            struct config_target *row = (struct config_target *)out->rows + out->count++;
            row->place = config_yaml_place(name->start_mark);
            row->region = region;
            parse_texts(walk, value, key, KIND_TEXT, &row->values);
        } else if (region != NULL && value != NULL) {
            ERROR_AT(walk, name, "\"%s\" has no value for %s", key->name, region);
        }
    }
}

/* ---- mappings ---- */

static void parse_map(struct config_walk *walk, const yaml_node_t *node,
                      const struct config_map *map, void *base);

/* The index of a key in its table; map->count if it is unknown. */
static size_t find_key(const yaml_node_t *name, const struct config_map *map)
{
    size_t index = 0;
    while (index < map->count && !config_yaml_equals(name, map->keys[index].name)) {
        index++;
    }
    return index;
}

/* A single row in place of a list, as opposed to a mapping from names to rows. */
static bool is_lone_row(struct config_walk *walk, const yaml_node_t *node,
                        const struct config_key *key)
{
    if (key->kind == KIND_ONE_OR_ROWS) {
        return node->type != YAML_SEQUENCE_NODE;
    }
    return node->type == YAML_MAPPING_NODE && entry_count(node) > 0 &&
           find_key(yaml_document_get_node(walk->document, node->data.mapping.pairs.start->key),
                    key->map) < key->map->count;
}

static void parse_rows(struct config_walk *walk, const yaml_node_t *node,
                       const struct config_key *key, struct config_list *out)
{
    const struct config_nats *shared = &walk->config->nats;
    size_t bytes = key->map->bytes;
    if (is_lone_row(walk, node, key)) {
        if (begin_rows(walk, node, key, 1, bytes, out)) {
            parse_map(walk, node, key->map, out->rows);
            out->count = 1;
        }
    } else if (key->kind == KIND_ONE_OR_ROWS && entry_count(node) == 0 && out != &shared->observe &&
               out != &shared->operator_login.app) {
        ERROR_AT(walk, node,
                 "\"%s\" is empty, which may mean no login or the shared login: remove the key; a "
                 "region cannot turn a shared login off",
                 key->name);
    } else if (expect_list(walk, node, key) &&
               begin_rows(walk, node, key, entry_count(node), bytes, out)) {
        for (size_t i = 0; i < entry_count(node); i++) {
            const yaml_node_t *row = take_node(walk, node->data.sequence.items.start[i], key);
            if (row != NULL) {
                parse_map(walk, row, key->map, (char *)out->rows + out->count++ * bytes);
            }
        }
    }
}

/* Null and NULL are null too, except where version 0.1.0 accepted them as text. */
static bool is_unset(struct config_walk *walk, const yaml_node_t *node,
                     const struct config_key *key)
{
    if ((!config_yaml_equals(node, "Null") && !config_yaml_equals(node, "NULL")) ||
        node->data.scalar.style != YAML_PLAIN_SCALAR_STYLE) {
        return config_yaml_is_null(node);
    }
    bool is_text = key->kind == KIND_TEXT || key->kind == KIND_NAME || key->kind == KIND_PATH ||
                   key->kind == KIND_SUBJECT || key->kind == KIND_SECRET;
    if (is_text) {
        config_problem_add(walk->problems, CONFIG_WARNING, config_yaml_place(node->start_mark),
                           "\"%s\" is taken as text: write null in lower case for no value, or "
                           "put the text in quotes",
                           key->name);
    }
    return !is_text;
}

static void parse_value(struct config_walk *walk, const yaml_node_t *node,
                        const struct config_key *key, char *base)
{
    void *out = base + key->offset;
    struct config_place place = config_yaml_place(node->start_mark);
    if (is_unset(walk, node, key)) {
        if (key->is_required) {
            ERROR_AT(walk, node, "\"%s\" is empty; it must be %s", key->name,
                     key->kind == KIND_WORD ? key->help : config_kind_help(key->kind));
        } else if (strcmp(key->name, "tls") == 0) {
            ERROR_AT(walk, node,
                     "\"tls\" without a value may mean on or off: write tls: {} to require TLS, or "
                     "remove the key");
        }
        return;
    }
    if (key->place_offset != 0) {
        memcpy(base + key->place_offset, &place, sizeof(place));
    }
    if (key->kind == KIND_MAP) {
        parse_map(walk, node, key->map, out);
    } else if (key->kind == KIND_ROWS || key->kind == KIND_ONE_OR_ROWS) {
        parse_rows(walk, node, key, out);
    } else if (key->kind == KIND_LIST) {
        parse_texts(walk, node, key, key->item, out);
    } else if (key->kind == KIND_TARGETS) {
        parse_targets(walk, node, key, out);
    } else if (node->type == YAML_SCALAR_NODE) {
        config_scalar_store(walk, node, key, out);
    } else {
        ERROR_AT(walk, node, "\"%s\" must be %s, not %s", key->name, config_kind_help(key->kind),
                 node_kind(node));
    }
}

/*
 * Inside { }, a comma ends a value, so an unknown "key" may be the rest of a password.
 * follows_secret: the last known key before it takes a secret.
 */
static void report_unknown(struct config_walk *walk, const yaml_node_t *mapping,
                           yaml_node_pair_t pair, const struct config_map *map, bool follows_secret)
{
    const yaml_node_t *name = yaml_document_get_node(walk->document, pair.key);
    bool has_value = !config_yaml_equals(yaml_document_get_node(walk->document, pair.value), "");
    if (name->type != YAML_SCALAR_NODE) {
        ERROR_AT(walk, name, "a key in %s must be a name, not %s", map->name, node_kind(name));
        return;
    }
    const char *text = (const char *)name->data.scalar.value;
    if (map == &config_schema && strncmp(text, "x-", 2) == 0) {
        return; /* a place for anchors, as in Docker Compose */
    }
    if (strstr(text, "\u00a0") != NULL) {
        ERROR_AT(walk, name, "a key in %s has a no-break space: replace it with a space",
                 map->name);
        return;
    }
    const char *candidates[64];
    for (size_t i = 0; i < map->count; i++) {
        candidates[i] = map->keys[i].name;
    }
    char word[CONFIG_SHOWN_BYTES];
    size_t length =
        strcspn(text, ":= "); /* what follows is meant as the value, which may be a secret */
    (void)text_clean(word, sizeof(word), text, length);
    const char *near = suggest_nearest(word, candidates, map->count);
    bool is_typo = near != NULL && (has_value || strcmp(near, word) == 0);
    if (mapping->data.mapping.style == YAML_FLOW_MAPPING_STYLE && !is_typo &&
        (follows_secret || !has_value)) {
        ERROR_AT(walk, name,
                 "unknown key%s in %s (not shown: it may be part of a secret); inside { }, put a "
                 "value that has a comma in quotes",
                 has_value ? "" : " without a value", map->name);
    } else if (text[length] != '\0') {
        ERROR_AT(walk, name, "unknown key \"%s...\" in %s: a key ends with a colon and a space",
                 word, map->name);
    } else {
        ERROR_AT(walk, name, "unknown key \"%s\" in %s%s%s%s", word, map->name,
                 near != NULL ? "; did you mean \"" : "", near != NULL ? near : "",
                 near != NULL ? "\"?" : "");
    }
}

static void report_missing(struct config_walk *walk, const yaml_node_t *node,
                           const struct config_map *map, uint64_t seen)
{
    for (size_t i = 0; i < map->count; i++) {
        if (map->keys[i].is_required && (seen & (UINT64_C(1) << i)) == 0) {
            ERROR_AT(walk, node, "\"%s\" is missing in %s: %s", map->keys[i].name, map->name,
                     map->keys[i].help);
        }
    }
}

/* Also looks into merge keys, without changing the node. config_yaml_load() has bounded the depth. */
static bool has_key(struct config_walk *walk, const yaml_node_t *node, const char *wanted)
{
    for (size_t i = 0; node->type == YAML_MAPPING_NODE && i < entry_count(node); i++) {
        yaml_node_pair_t pair = node->data.mapping.pairs.start[i];
        const yaml_node_t *name = yaml_document_get_node(walk->document, pair.key);
        const yaml_node_t *value = yaml_document_get_node(walk->document, pair.value);
        bool is_merge = config_yaml_equals(name, "<<");
        if (config_yaml_equals(name, wanted) || (is_merge && has_key(walk, value, wanted))) {
            return true;
        }
        for (size_t k = 0; is_merge && value->type == YAML_SEQUENCE_NODE && k < entry_count(value);
             k++) {
            int item = value->data.sequence.items.start[k];
            if (has_key(walk, yaml_document_get_node(walk->document, item), wanted)) {
                return true;
            }
        }
    }
    return false;
}

/* Depth is that of the schema, so this recursion is bounded. */
static void parse_map(struct config_walk *walk, const yaml_node_t *node,
                      const struct config_map *map, void *base)
{
    struct config_place place = config_yaml_place(node->start_mark);
    memcpy(base, &place, sizeof(place));
    if (node->type != YAML_MAPPING_NODE) {
        ERROR_AT(walk, node, "%s must be a mapping (key: value), not %s", map->name,
                 node_kind(node));
        return;
    }
    uint64_t seen = 0;
    bool follows_secret = false;
    for (size_t i = 0; i < entry_count(node); i++) {
        yaml_node_pair_t pair = node->data.mapping.pairs.start[i];
        const yaml_node_t *name = take_node(walk, pair.key, NULL);
        if (name == NULL) {
            continue;
        }
        size_t index = find_key(name, map);
        if (index == map->count) {
            report_unknown(walk, node, pair, map, follows_secret);
            continue;
        }
        const struct config_key *key = &map->keys[index];
        follows_secret = key->source == SECRET_INLINE && strcmp(key->name, "user") != 0;
        uint64_t bit = UINT64_C(1) << index;
        if ((seen & bit) != 0) {
            ERROR_AT(walk, name, "\"%s\" is given twice in %s: merge the two into one", key->name,
                     map->name);
            continue;
        }
        seen |= bit;
        const yaml_node_t *value = yaml_document_get_node(walk->document, pair.value);
        if (key->only_with != NULL && !has_key(walk, value, key->only_with)) {
            place = config_yaml_place(value->start_mark);
            memcpy((char *)base + key->offset, &place, sizeof(place));
        } else if (take_node(walk, pair.value, key) != NULL) {
            parse_value(walk, value, key, base);
        }
    }
    report_missing(walk, node, map, seen);
}

/* expand_env also applies to the values above it. */
static void read_expand_env(struct config_walk *walk, const yaml_node_t *root)
{
    for (size_t i = 0; root->type == YAML_MAPPING_NODE && i < entry_count(root); i++) {
        yaml_node_pair_t pair = root->data.mapping.pairs.start[i];
        const yaml_node_t *value = yaml_document_get_node(walk->document, pair.value);
        if (config_yaml_equals(yaml_document_get_node(walk->document, pair.key), "expand_env") &&
            value->type == YAML_SCALAR_NODE) {
            (void)config_spelling_bool((const char *)value->data.scalar.value,
                                       &walk->config->expands_env);
        }
    }
}

/* A record's type may follow its targets, so those of a CNAME get their last dot after the walk. */
static void complete_cnames(const struct config_record *record)
{
    const struct config_target *targets = record->targets.rows;
    bool is_cname = strcmp(config_record_types.words[record->type], "CNAME") == 0;
    for (size_t i = 0; is_cname && i < record->targets.count; i++) {
        char **values = targets[i].values.rows;
        for (size_t k = 0; k < targets[i].values.count; k++) {
            if (strncmp(values[k], ALIAS_WORD, strlen(ALIAS_WORD)) != 0) {
                config_spelling_domain(values[k]);
            }
        }
    }
}

enum fs_status config_walk(struct config_walk *walk)
{
    const struct config_list *records = &walk->config->dns.records;
    const yaml_node_t *root = take_node(walk, 1, NULL);
    if (root != NULL) {
        read_expand_env(walk, root);
        parse_map(walk, root, &config_schema, walk->config);
    }
    for (size_t i = 0; i < records->count; i++) {
        complete_cnames((const struct config_record *)records->rows + i);
    }
    return walk->has_no_memory ? ST_NO_MEMORY : ST_OK;
}
