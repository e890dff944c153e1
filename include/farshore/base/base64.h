/*
 * base64.h - bytes as Base64 (RFC 4648). nats_secret_decode() reads it. Thread: any.
 */
#ifndef FARSHORE_BASE_BASE64_H
#define FARSHORE_BASE_BASE64_H

#include "farshore/base/strbuf.h"

enum base64_form {
    BASE64_STANDARD,
    BASE64_URL,          /* with - and _ for + and / */
    BASE64_URL_UNPADDED, /* as in a JWT */
};

/* out needs 4 bytes for every 3 or fewer, and one for the NUL. Returns the length. */
size_t base64_print(char *out, const void *bytes, size_t count, enum base64_form form);

void base64_put(struct strbuf *out, const void *bytes, size_t count, enum base64_form form);

#endif
