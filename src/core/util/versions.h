/*
 * versions.h - parse and compare versions of nats-server.
 */
#ifndef FARSHORE_CORE_VERSIONS_H
#define FARSHORE_CORE_VERSIONS_H

#include <stdbool.h>
#include <stdint.h>

struct version {
    int64_t major, minor, patch;
};

/* "2.12.1", with any suffix. False for NULL and for anything else. */
bool version_parse(const char *text, struct version *out);

/* Below, at or above 0, as strcmp(). */
int version_compare(const struct version *a, const struct version *b);

#include "core/model/rows_server.h"

#endif
