/*
 * store_consumers.h - what the consumers in a stream's folder (obs/NAME) have acknowledged.
 */
#ifndef FARSHORE_STORE_STORE_CONSUMERS_H
#define FARSHORE_STORE_STORE_CONSUMERS_H

#include "farshore/core/util/json_out.h"
#include "store_cipher.h"
#include "store_deleted.h"

/*
 * Write the member "consumers" of docs/reference/formats.md "The gate export", without those of mirrors. A
 * consumer whose files cannot be read is listed as having acknowledged nothing.
 *
 * given_up  gets the messages that have exceeded a consumer's max_deliver.
 */
void store_consumers_put(const struct store_folder *stream, struct json_out *out,
                         struct store_deleted *given_up);

/*
 * For a stream that keeps acknowledged messages, write the same list as "readers", and in "finished" how
 * many of the sequences from first to last they have acknowledged. The list needs its own name, because a
 * reconcile of any release leaves out what "consumers" have acknowledged.
 */
void store_readers_put(const struct store_folder *stream, uint64_t first, uint64_t last,
                       struct json_out *out);

#endif
