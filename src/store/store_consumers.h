/*
 * store_consumers.h - what the consumers in a stream's folder (obs/NAME) have acknowledged.
 */
#ifndef FARSHORE_STORE_STORE_CONSUMERS_H
#define FARSHORE_STORE_STORE_CONSUMERS_H

#include "farshore/core/util/json_out.h"
#include "store_cipher.h"

/*
 * Write the member "consumers" of docs/reference/formats.md "The gate export", without those of mirrors. A
 * consumer whose files cannot be read is listed as having acknowledged nothing.
 */
void store_consumers_put(const struct store_folder *stream, struct json_out *out);

#endif
