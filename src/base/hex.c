/*
 * hex.c - the one printer and parser of hexadecimal digits.
 *
 * Why:   strtoull() needs a NUL, and accepts blanks, a sign and "0x".
 * See:   tests/unit/base/test_hex.c
 */
#include "farshore/base/hex.h"

#include <string.h>

void hex_print(char *out, const void *bytes, size_t count)
{
    const unsigned char *in = bytes;
    for (size_t i = 0; i < count; i++) {
        *out++ = HEX_DIGITS[in[i] >> 4];
        *out++ = HEX_DIGITS[in[i] & 15];
    }
    *out = '\0';
}

bool hex_parse(const char *text, size_t count, uint64_t *out)
{
    static const char digits[] = HEX_DIGITS "0123456789ABCDEF";
    *out = 0;
    for (size_t i = 0; i < count; i++) {
        const char *digit = memchr(digits, text[i], sizeof(digits) - 1);
        if (digit == NULL) {
            return false;
        }
        *out = *out << 4 | (uint64_t)(digit - digits) % 16;
    }
    return true;
}
