/*
 * versions.h - parse and compare versions of nats-server.
 */
#ifndef FARSHORE_CORE_VERSIONS_H
#define FARSHORE_CORE_VERSIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/core/names.h"

struct model;

struct version {
    int64_t major, minor, patch;
};

/* "2.12.1", with any suffix. False for NULL and for anything else. */
bool version_parse(const char *text, struct version *out);

/* Below, at or above 0, as strcmp(). */
int version_compare(const struct version *a, const struct version *b);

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

#endif
