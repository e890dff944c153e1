/*
 * yaml_scan.h - walk libyaml's events, with their nesting tracked and their aliases resolved.
 */
#ifndef FARSHORE_NET_YAML_SCAN_H
#define FARSHORE_NET_YAML_SCAN_H

#include <yaml.h>

#include "farshore/base/err.h"

#define YAML_SCAN_MAX_DEPTH 32
#define YAML_SCAN_MAX_TAGS 256

enum yaml_fault {
    YAML_FINE,
    YAML_NO_MEMORY,
    YAML_MANY_ANCHORS,
    YAML_NO_ANCHOR,
    YAML_ALIAS_CYCLE
};

struct yaml_anchor {
    char *name;
    size_t bytes; /* expanded: each node counts its text plus 1; 0 until the node has ended */
    unsigned height;
    size_t start, end; /* for the visitor's use */
};

struct yaml_step {
    yaml_event_t event;
    enum yaml_fault fault;
    struct yaml_anchor *anchor; /* of the node that begins or ends, or of an alias; may be NULL */
    bool is_key, is_too_deep;   /* an alias counts with the height of its anchor */
    char separator;             /* ':' before a mapping's value, ',' before other siblings, or 0 */
};

/* Returns false to stop. A fault, or a collection that is too deep, stops the scan in any case. */
typedef bool yaml_visitor(void *context, const struct yaml_step *step);

/* Scalars and libyaml's buffers are wiped. Returns ST_OK, ST_NO_MEMORY, ST_INVALID (syntax) or ST_FULL (tags). */
enum fs_status yaml_scan(const char *text, size_t length, size_t max_anchors, yaml_visitor *visit,
                         void *context, struct err *err);

#endif
