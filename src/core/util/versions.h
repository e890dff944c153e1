/*
 * versions.h - what the versions of servers allow.
 */
#ifndef FARSHORE_CORE_VERSIONS_H
#define FARSHORE_CORE_VERSIONS_H

#include <stdint.h>

#include "farshore/core/model.h"
#include "farshore/core/names.h"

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

#endif
