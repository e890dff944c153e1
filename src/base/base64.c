/*
 * base64.c - the one encoder of Base64.
 *
 * Why:   core and ui need it, and neither links OpenSSL.
 * See:   tests/unit/base/test_base64.c
 */
#include "farshore/base/base64.h"

#define ALNUM "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

size_t base64_print(char *out, const void *bytes, size_t count, enum base64_form form)
{
    const char *digits = form == BASE64_STANDARD ? ALNUM "+/" : ALNUM "-_";
    const unsigned char *in = bytes;
    size_t length = 0;
    for (size_t i = 0; i < count; i += 3) {
        unsigned bits = (unsigned)in[i] << 16;
        bits |= i + 1 < count ? (unsigned)in[i + 1] << 8 : 0;
        bits |= i + 2 < count ? in[i + 2] : 0;
        for (size_t digit = 0; digit < 4 && i + digit <= count; digit++) {
            out[length++] = digits[bits >> (18 - 6 * digit) & 63];
        }
    }
    while (form != BASE64_URL_UNPADDED && length % 4 != 0) {
        out[length++] = '=';
    }
    out[length] = '\0';
    return length;
}

void base64_put(struct strbuf *out, const void *bytes, size_t count, enum base64_form form)
{
    if (strbuf_reserve(out, (count + 2) / 3 * 4)) {
        out->length += base64_print(out->text + out->length, bytes, count, form);
    }
}
