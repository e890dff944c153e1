/*
 * setup_tail.h - which origins get a tail mirror from `farshore setup --tail-mirrors`.
 *
 * Source  docs/guide/mirrors.md "Tail mirrors"
 */
#ifndef FARSHORE_SETUP_SETUP_TAIL_H
#define FARSHORE_SETUP_SETUP_TAIL_H

#include "farshore/setup/setup_mirror.h"

/*
 * List the origins, in any region, that have a mirror but no tail mirror that sources them.
 *
 * planned    the mirrors that the same run creates: their origins count too. May be NULL.
 * Returns    as setup_mirrors_find().
 */
bool setup_tails_find(const struct setup_facts *facts, const struct setup_mirrors *planned,
                      struct setup_mirrors *out);

/* Drop the rows of origins that gates and watchers protect. */
void setup_tails_drop_optional(struct setup_mirrors *tails);

/* The mirror that lags most, since any of them may be promoted; one in another region first. */
const struct ready_stream *setup_find_mirror(const struct setup_account *account,
                                             const struct ready_stream *origin);

/* Is it an application's stream that is neither a mirror nor fenced? */
bool setup_is_origin(const struct ready_stream *stream);

/* Append the config of the origin's tail mirror, which copies what follows mirrored_seq. */
enum fs_status setup_tail_config(const struct ready_stream *origin, uint64_t mirrored_seq,
                                 int64_t max_bytes, struct strbuf *out, struct err *err);

#endif
