/*
 * lifted_limits.h - remove the limits that delete messages from a stream's config, and restore them.
 *
 * STREAM.UPDATE replaces the whole config. An update of a dead stream is built from a saved config,
 * whose limits its owner may have raised since, and returning servers would apply the old ones. Such
 * an update therefore has no limits. The saved ones are noted in front of the description, which
 * every server version stores:
 *
 *     "farshore lifted the limits: at=1767225600000000000 max_msgs=20 retention=1; Orders"
 *
 * Whatever reads a fenced stream's config to learn what kind of stream it is uses lifted_restore().
 */
#ifndef FARSHORE_CORE_LIFTED_LIMITS_H
#define FARSHORE_CORE_LIFTED_LIMITS_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/util/json_decode.h"

enum lifted_limit {
    LIFTED_MSGS,
    LIFTED_BYTES,
    LIFTED_AGE,
    LIFTED_PER_SUBJECT,
    LIFTED_DISCARD_PER_SUBJECT, /* servers accept it only with a limit per subject */
    LIFTED_INTEREST,            /* interest retention; a work queue's cannot be changed */
    LIFTED_LIMITS,
};

#define LIFTED_BIT(limit) (1U << (limit))

struct lifted {
    int64_t at_ns;                  /* UTC */
    uint64_t limits[LIFTED_LIMITS]; /* 0: not lifted, or set again since. 1 for a flag. */
};

/* The config member, such as "max_msgs". */
const char *lifted_name(enum lifted_limit limit);

/* False if the config has no valid note. */
bool lifted_read(struct json_span config, struct lifted *out);

/*
 * Append the config without its limits, except the LIFTED_BIT()s in `except`. A config that has no
 * limits or is lifted already is appended unchanged. at_ns is the current time, UTC.
 *
 * Returns as edit_object(). err may be NULL.
 */
enum fs_status lifted_put(struct json_span config, int64_t at_ns, unsigned except,
                          struct strbuf *out, struct err *err);

/*
 * The config with its noted limits, except those in `except`, and without the note. The result is in
 * `buffer`, which must be empty. It is `config` itself if that has no note or cannot be edited.
 */
struct json_span lifted_restore(struct json_span config, unsigned except, struct strbuf *buffer);

#endif
