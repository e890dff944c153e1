/*
 * info_lists.h - whether a list in a reply to STREAM.INFO is small enough to be requested.
 *
 * The servers copy each API response into an audit advisory, and a leaf node that is subscribed to those closes
 * its connection at a message over its own max_payload. That is not known here, so no list may exceed the
 * default either, whatever the hub allows.
 *
 * max_payload  in bytes, of the server that is asked; 0 if it is unknown.
 */
#ifndef FARSHORE_CORE_INFO_LISTS_H
#define FARSHORE_CORE_INFO_LISTS_H

#include <stddef.h>
#include <stdint.h>

/* A list of `count` entries, which have each_bytes with their separator. */
bool info_list_fits(uint64_t count, size_t each_bytes, size_t max_payload);

/* The list of deleted_details, for a stream with so many gaps. */
bool info_gaps_fit(uint64_t gaps, uint64_t last_seq, size_t max_payload);

#endif
