/*
 * reduced_mirror.h - a mirror with a lowered max_bytes, because it shares its servers with its origin.
 *
 * Servers reserve a stream's whole max_bytes. If the standby cannot do that twice, a failover removes the
 * promoted mirror's limit, so that the new stream gets its owner's. It then recreates the mirror with what
 * fits, and notes both values in the mirror's metadata. A failback or demote restores the full one.
 *
 * See:   docs/guide/mirrors.md "Space for the second copy"
 */
#ifndef FARSHORE_CORE_REDUCED_MIRROR_H
#define FARSHORE_CORE_REDUCED_MIRROR_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/util/json_decode.h"

/* A member of a move record, and a named value of the CLONE step that recreates the mirror: its max_bytes. */
#define REDUCED_BYTES "mirror_bytes"
/* A named value of a TRIAL or CLONE step, which then first removes the max_bytes of `expect`. */
#define REDUCED_LIFTS "lifts"

#define REDUCED_HEADROOM_MOST (INT64_C(1) << 60) /* more than any max_bytes that servers reserve */

/* The lowest limit for a mirror of so many bytes that leaves `headroom` for more. */
int64_t reduced_limit(int64_t bytes, int64_t headroom);

/* The max_bytes that the mirror had; 0 if it was not reduced, or if its limit was changed since. */
int64_t reduced_read_full(struct json_span config);

/*
 * Append the config with this max_bytes and the note; unchanged if its own limit is not higher.
 * Both return as edit_object(), and err may be NULL.
 */
enum fs_status reduced_put(struct json_span config, int64_t max_bytes, struct strbuf *out,
                           struct err *err);
/* Append the config with its full max_bytes, and without the note. */
enum fs_status reduced_restore(struct json_span config, struct strbuf *out, struct err *err);

#endif
