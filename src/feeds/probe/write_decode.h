/*
 * write_decode.h - decode the reply to a write probe. Private to feeds.
 *
 * Pure functions over bytes, as in decode.h.
 */
#ifndef FARSHORE_SRC_FEEDS_WRITE_DECODE_H
#define FARSHORE_SRC_FEEDS_WRITE_DECODE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/names_probe.h"
#include "feeds/decode/decode.h"

#define WRITE_TEXT_BYTES 160

/* Texts are clean; "" is absent. */
struct write_answer {
    enum write_result result; /* TAKEN, NO_RESPONDERS, ERROR or STORED */
    char stream[DECODE_NAME_BYTES];
    int64_t code; /* the API's; 0 none */
    char text[WRITE_TEXT_BYTES];
};

/* `status` is that of a server's status message, else 0. An unknown reply is an error. */
void write_decode(const char *data, size_t length, int status, struct write_answer *out);

/* The same for STREAM.INFO: TAKEN if the stream has a leader and subjects that are not a fence's. */
void write_decode_info(const char *data, size_t length, int status, struct write_answer *out);

/* A reply to STREAM.NAMES. */
struct write_listing {
    bool is_valid, is_empty;
    char first[DECODE_NAME_BYTES]; /* the first stream's name */
};
void write_decode_listing(const char *data, size_t length, struct write_listing *out);

/* A reply to $JS.API.INFO. */
struct write_usage {
    /* Not even a small message fits. Indexed by the replicas less one, and by is_in_memory. */
    bool is_full[ACCOUNT_TIERS][2];
};
void write_decode_usage(const char *data, size_t length, struct write_usage *out);

#endif
