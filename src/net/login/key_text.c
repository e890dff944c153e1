/*
 * key_text.c - the text form of NATS keys and seeds.
 *
 * How:   base32 without padding of the bytes, followed by their CRC-16/XMODEM, low byte first.
 * Rules: nothing is copied to a buffer here, as the bytes may be a seed.
 * See:   tests/unit/lab/auth/test_credentials.c
 */
#include "farshore/net/key_text.h"

#include <string.h>

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

static uint16_t crc16(const uint8_t *bytes, size_t count)
{
    unsigned crc = 0;
    for (size_t i = 0; i < count; i++) {
        crc ^= (unsigned)bytes[i] << 8;
        for (int bit = 0; bit < 8; bit++) {
            crc = (crc & 0x8000) != 0 ? (crc << 1) ^ 0x1021 : crc << 1;
        }
        crc &= 0xffff;
    }
    return (uint16_t)crc;
}

void key_text_encode(char *out, const uint8_t *bytes, size_t count)
{
    uint16_t crc = crc16(bytes, count);
    uint32_t bits = 0;
    unsigned held = 0;
    for (size_t i = 0; i < count + 2; i++) {
        uint32_t byte = i < count ? bytes[i] : ((uint32_t)crc >> (8 * (i - count))) & 0xFFU;
        bits = bits << 8 | byte;
        held += 8;
        while (held >= 5) {
            held -= 5;
            *out++ = alphabet[bits >> held & 31];
        }
    }
    if (held > 0) {
        *out++ = alphabet[bits << (5 - held) & 31];
    }
    *out = '\0';
}

bool key_text_decode(uint8_t *out, size_t count, const char *text)
{
    uint32_t bits = 0;
    unsigned held = 0;
    unsigned crc = 0;
    for (size_t used = 0; used < count + 2; text++) {
        const char *found = *text == '\0' ? NULL : strchr(alphabet, *text);
        if (found == NULL) {
            return false;
        }
        bits = bits << 5 | (uint32_t)(found - alphabet);
        held += 5;
        if (held < 8) {
            continue;
        }
        held -= 8;
        if (used < count) {
            out[used] = (uint8_t)(bits >> held);
        } else {
            crc |= (bits >> held & 0xff) << (8 * (used - count));
        }
        used++;
    }
    return crc == crc16(out, count);
}
