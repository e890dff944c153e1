/*
 * config_walk_scalar.h - the state of a walk, and its numbers and words. Private to config_walk*.c.
 */
#ifndef FARSHORE_CONFIG_CONFIG_WALK_SCALAR_H
#define FARSHORE_CONFIG_CONFIG_WALK_SCALAR_H

#include <yaml.h>

#include "config.h"
#include "config_schema.h"
#include "farshore/base/text.h"

#define SHOWN_BYTES 65 /* of a wrong value in a message */

struct walk {
    struct config *config;
    struct config_problems *problems;
    yaml_document_t *document;
    bool *is_visited; /* by node */
    bool has_no_memory;
};

static inline struct config_place place_of(yaml_mark_t mark)
{
    struct config_place place = {(unsigned)mark.line + 1, (unsigned)mark.column + 1};
    return place;
}

#define ERROR_AT(walk, node, ...)                                                                  \
    config_problem_add((walk)->problems, CONFIG_ERROR, place_of((node)->start_mark), __VA_ARGS__)

static inline void shown(char *out, const yaml_node_t *node)
{
    text_clean(out, SHOWN_BYTES, (const char *)node->data.scalar.value, node->data.scalar.length);
}

/* Each stores the value of a scalar node, or adds a problem. */
void walk_int(struct walk *walk, const yaml_node_t *node, const struct config_key *key,
              int64_t *out);
void walk_bool(struct walk *walk, const yaml_node_t *node, const struct config_key *key, bool *out);
void walk_duration(struct walk *walk, const yaml_node_t *node, const struct config_key *key,
                   int64_t *out);
void walk_size(struct walk *walk, const yaml_node_t *node, const struct config_key *key,
               int64_t *out);
void walk_word(struct walk *walk, const yaml_node_t *node, const struct config_key *key,
               unsigned *out);

#endif
