/*
 * tsig.h - sign DNS messages with a shared key, and verify their answers (RFC 8945).
 */
#ifndef FARSHORE_PROVIDERS_TSIG_H
#define FARSHORE_PROVIDERS_TSIG_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "tsig_key.h"

#define TSIG_MAC_BYTES 64 /* of the longest algorithm */

/* One exchange: a request and the messages of its answer. tsig_end() wipes it. */
struct tsig {
    struct tsig_key key;
    uint8_t mac[TSIG_MAC_BYTES]; /* of the message that was signed last */
    size_t mac_bytes;
    unsigned answers;    /* signed messages verified so far */
    struct strbuf loose; /* unsigned messages since the last signed one */
    unsigned loose_count;
    uint16_t id;
};

enum tsig_result {
    TSIG_FINE,
    TSIG_NONE,  /* unsigned: allowed within a long answer, but not at its end */
    TSIG_WRONG, /* another key, altered in transit, or expired */
};

/* Arguments and result as of tsig_key_read(). */
enum fs_status tsig_begin(struct tsig *tsig, const struct tsig_settings *wish, const char *text,
                          struct err *err);
void tsig_end(struct tsig *tsig);

/* Append the signature to a whole message. */
bool tsig_sign(struct tsig *tsig, struct strbuf *message, int64_t wall_s);

/* Verify the next message. `error` gets its TSIG error (16 BADSIG, 17 BADKEY, 18 BADTIME), or 0. */
enum tsig_result tsig_verify(struct tsig *tsig, const void *bytes, size_t length, int64_t wall_s,
                             uint16_t *error);

#endif
