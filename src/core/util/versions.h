/*
 * versions.h - parse and compare versions of nats-server.
 */
#ifndef FARSHORE_CORE_VERSIONS_H
#define FARSHORE_CORE_VERSIONS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"

struct model;

struct version {
    int64_t major, minor, patch;
};

/* The newest minor version that farshore is tested with: NEWEST in tests/runner/tiers.py. */
#define VERSION_TESTED "2.15"

/* "2.12.1", with any suffix. False for NULL and for anything else. */
bool version_parse(const char *text, struct version *out);

/* Below, at or above 0, as strcmp(). */
int version_compare(const struct version *a, const struct version *b);

bool version_is_same_minor(const struct version *a, const struct version *b);

/* True for a minor version after VERSION_TESTED. */
bool version_is_untested(const struct version *version);

/* ---- of the servers in a model: core/model/server_rows.c ---- */

/*
 * Are all servers with JetStream that answer at least this version?
 *
 * skip  a region whose servers do not count; ROW_NONE none.
 *
 * TRI_UNKNOWN when none answers, or one's version is not known.
 */
enum tri versions_all_from(const struct model *model, uint32_t skip, int64_t major, int64_t minor,
                           int64_t patch);

/* Is any of them at least that? */
enum tri versions_any_from(const struct model *model, uint32_t skip, int64_t major, int64_t minor,
                           int64_t patch);

/* The texts of their lowest and highest version; NULL if none is known. */
void versions_range(const struct model *model, const char **lowest, const char **highest);

/* The oldest and the newest of the servers with JetStream that answer. The texts are borrowed. */
struct version_span {
    struct version oldest, newest;
    const char *oldest_text, *newest_text; /* NULL if no version is known */
    uint32_t known;                        /* servers with a known version */
};

/* region: only its servers count; ROW_NONE all. */
struct version_span versions_span(const struct model *model, uint32_t region);

/* True if they are known to run more than one minor version. */
bool versions_are_mixed(const struct model *model);

/* What advice to move a stream by hand begins with, if they do. */
#define VERSION_BEFORE_MOVE "once all servers run one minor version, "

/* Append the regions that lack the newest minor version, as in "east and arbiter to nats-server 2.15". */
#define VERSION_UPGRADE_BYTES 160
void versions_add_upgrade(const struct model *model, char out[VERSION_UPGRADE_BYTES]);

#endif
