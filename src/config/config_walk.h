/*
 * config_walk.h - the steps of config_parse(): load the YAML, then walk it along the schema.
 */
#ifndef FARSHORE_CONFIG_CONFIG_WALK_H
#define FARSHORE_CONFIG_CONFIG_WALK_H

#include <stddef.h>

#include <yaml.h>

#include "farshore/config/config.h"
#include "farshore/config/config_schema.h"

#define CONFIG_SHOWN_BYTES 65    /* of a wrong value in a message */
#define CONFIG_SCALAR_BYTES 4096 /* of a value before it is checked or split at commas */

struct config_walk {
    struct config *config;
    struct config_problems *problems;
    yaml_document_t *document;
    config_getenv *lookup; /* NULL: no variable is set */
    size_t expansion_count;
    bool has_no_memory;
};

/* A single value. The text may be a secret; messages quote `written`, and wipe the struct after use. */
struct config_scalar {
    struct config_place place;
    const char *written; /* as in the file */
    size_t written_length;
    bool is_expanded;
    bool has_literal; /* some of the text comes from the file itself */
    size_t length;
    char text[CONFIG_SCALAR_BYTES];
};

#define ERROR_AT(walk, node, ...)                                                                  \
    config_problem_add((walk)->problems, CONFIG_ERROR, config_yaml_place((node)->start_mark),      \
                       __VA_ARGS__)

/* ---- config_parse.c ---- */

/* Zeroed bytes that live as long as the config; NULL on exhaustion. */
void *config_alloc(struct config *config, size_t bytes);

/* ---- config_yaml.c ---- */

/*
 * Load the one document of a text that is not empty, within the limits of nesting and aliases.
 * Returns ST_OK (call yaml_document_delete()), ST_INVALID with a problem, or ST_NO_MEMORY.
 */
enum fs_status config_yaml_load(const char *text, size_t length, yaml_document_t *out,
                                struct config_problems *problems);

/* Replace a mapping's merge keys (<<) by the keys that they add. */
void config_yaml_merge(struct config_walk *walk, yaml_node_t *mapping);

/* Does the node have only a standard tag? If not, adds an error. key may be NULL. */
bool config_yaml_check_tag(struct config_walk *walk, const yaml_node_t *node,
                           const struct config_key *key);

struct config_place config_yaml_place(yaml_mark_t mark);

/* Is the node a scalar with exactly this text? */
bool config_yaml_equals(const yaml_node_t *node, const char *text);

/* Is the node nothing, ~ or null, without quotes? */
bool config_yaml_is_null(const yaml_node_t *node);

/* ---- config_walk.c ---- */

/* Fill the config from the document's root; ST_OK also when there are problems. */
enum fs_status config_walk(struct config_walk *walk);

/* config_alloc() that sets has_no_memory. */
void *config_walk_alloc(struct config_walk *walk, size_t bytes);

/* ---- config_scalar.c ---- */

/* Store a scalar node in the member `out` as its key describes, or add a problem. */
void config_scalar_store(struct config_walk *walk, const yaml_node_t *node,
                         const struct config_key *key, void *out);

/*
 * The standard spelling of a value of a text kind, or NULL after a problem. The copy has room for one
 * more character.
 */
const char *config_scalar_text(struct config_walk *walk, const struct config_scalar *scalar,
                               const struct config_key *key, enum config_kind kind);

/* ---- config_expand.c ---- */

/* Read a scalar node, with its variables expanded where that applies. False after a problem. */
bool config_expand(struct config_walk *walk, const yaml_node_t *node, const struct config_key *key,
                   struct config_scalar *out);

/* If the scalar was expanded, make config_written() return its text in the file for `value`. */
void config_expand_remember(struct config_walk *walk, const struct config_scalar *scalar,
                            const void *value, bool is_text);

/* ---- config_spelling.c ---- */

bool config_spelling_bool(const char *text, bool *out);

/* These return NULL, or what is wrong ("" if the text has no likeness to such a value). */
const char *config_spelling_int(const char *text, int64_t *out);
const char *config_spelling_duration(const char *text, int64_t *out_ns);
const char *config_spelling_size(const char *text, int64_t *out_bytes, bool *is_decimal);

/* Add the last dot to a name of several labels. text has room for it. */
void config_spelling_domain(char *text);

#endif
