/*
 * mirror_faults.h - the settings by which a mirror drops or refuses messages that its origin keeps.
 *
 * `setup` creates no such mirror, but a team may have. `check` names each fault, and a failover corrects
 * those that an update can change. Both read one table. Pure; configs are the servers' own JSON.
 *
 * Source  docs/reference/mirrors.md "Mirrors that you made yourself"
 */
#ifndef FARSHORE_CORE_MIRROR_FAULTS_H
#define FARSHORE_CORE_MIRROR_FAULTS_H

#include <stddef.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_decode.h"

struct mirror_fault {
    const char *field;  /* a member of the config */
    const char *effect; /* what the mirror does, as a clause without its subject */
    bool is_corrected;  /* by a failover, before the mirror accepts writes */
    bool is_editable;   /* an update is remedy enough; else the mirror must be created again */
};

/* The next fault, or NULL. *at begins with 0. There is none if either config is missing. */
const struct mirror_fault *mirror_next_fault(struct json_span origin, struct json_span mirror,
                                             size_t *at);

/* Append "max_msgs is 10 instead of unlimited". */
void mirror_put_fault(const struct mirror_fault *fault, struct json_span origin,
                      struct json_span mirror, struct strbuf *out);

/*
 * The mirror's config with the faults corrected that a failover corrects. This removes no message.
 *
 * Returns `mirror` itself if there is none, and otherwise the text of `room`, which must be empty.
 *         room->has_failed is set if the config cannot be edited.
 */
struct json_span mirror_correct(struct json_span origin, struct json_span mirror,
                                struct strbuf *room);

#endif
