/*
 * closed_mirror.h - a promoted mirror that refuses new consumers while it is copied for its name.
 *
 * Why:   many clients look their stream up by subject. One that starts during the copy finds the promoted
 *        mirror. A consumer there would get all old messages, and would be deleted with that stream.
 * How:   the mirror gets a placeholder consumer, and its promotion sets max_consumers to 1. Its metadata
 *        keeps the earlier limit.
 * Facts: nats-server 2.15 does not count consumers that have `sourcing` against that limit, so the run
 *        sets that for its own.
 * See:   docs/reference/clients.md "Pods that start during a failover"
 */
#ifndef FARSHORE_CORE_CLOSED_MIRROR_H
#define FARSHORE_CORE_CLOSED_MIRROR_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/util/json_decode.h"

#define CLOSED_PLACEHOLDER "FARSHORE_PLACEHOLDER" /* the consumer's name */
#define CLOSED_BY_STEP "closes" /* a flag of the PROMOTE step that closes it, and of its BRIDGE */
#define CLOSED_EXEMPTION "sourcing"

bool mirror_is_closed(struct json_span config);

/* The max_consumers that the stream has when it is open; 0 for none. */
int64_t closed_read_limit(struct json_span config);

/* Append the config of the closed stream, or of the open one. Both return as edit_object(). */
enum fs_status closed_put(struct json_span config, struct strbuf *out, struct err *err);
enum fs_status closed_undo(struct json_span config, struct strbuf *out, struct err *err);

#endif
