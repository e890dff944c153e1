/*
 * store_checksum.c - HighwayHash-64, the checksum of the server's records and state files.
 */
#include "store_checksum.h"

#include <endian.h>
#include <openssl/sha.h>
#include <string.h>

#define PACKET_BYTES 32

static uint64_t swap_halves(uint64_t value)
{
    return value >> 32 | value << 32;
}

static void load_lanes(const uint8_t packet[PACKET_BYTES], uint64_t lanes[4])
{
    memcpy(lanes, packet, PACKET_BYTES);
    for (size_t i = 0; i < 4; i++) {
        lanes[i] = le64toh(lanes[i]);
    }
}

static void zipper_merge(const uint64_t from[2], uint64_t to[2])
{
    uint64_t a = from[0], b = from[1];
    to[0] += (((a & 0xff000000) | (b & 0xff00000000)) >> 24) |
             (((a & 0xff0000000000) | (b & 0xff000000000000)) >> 16) | (a & 0xff0000) |
             ((a & 0xff00) << 32) | ((b & 0xff00000000000000) >> 8) | (a << 56);
    to[1] += (((b & 0xff000000) | (a & 0xff00000000)) >> 24) | (b & 0xff0000) |
             ((b & 0xff0000000000) >> 16) | ((b & 0xff00) << 24) | ((a & 0xff000000000000) >> 8) |
             ((b & 0xff) << 48) | (a & 0xff00000000000000);
}

static void add_lanes(struct store_checksum *state, const uint64_t lanes[4])
{
    for (size_t i = 0; i < 4; i++) {
        state->v1[i] += lanes[i] + state->mul0[i];
        state->mul0[i] ^= (state->v1[i] & UINT32_MAX) * (state->v0[i] >> 32);
        state->v0[i] += state->mul1[i];
        state->mul1[i] ^= (state->v0[i] & UINT32_MAX) * (state->v1[i] >> 32);
    }
    for (size_t i = 0; i < 4; i += 2) {
        zipper_merge(state->v1 + i, state->v0 + i);
        zipper_merge(state->v0 + i, state->v1 + i);
    }
}

static void add_packet(struct store_checksum *state, const uint8_t packet[PACKET_BYTES])
{
    uint64_t lanes[4];
    load_lanes(packet, lanes);
    add_lanes(state, lanes);
}

/* Add the last 1 to 31 bytes. */
static void add_remainder(struct store_checksum *state, const uint8_t *bytes, size_t count)
{
    uint8_t packet[PACKET_BYTES] = {0};
    size_t odd = count & 3, whole = count - odd;
    for (size_t i = 0; i < 4; i++) {
        uint32_t low = (uint32_t)state->v1[i], high = (uint32_t)(state->v1[i] >> 32);
        state->v0[i] += ((uint64_t)count << 32) + count;
        state->v1[i] = (uint64_t)(high << count | high >> (32 - count)) << 32 |
                       (low << count | low >> (32 - count));
    }
    memcpy(packet, bytes, whole);
    if (count >= 16) {
        memcpy(packet + 28, bytes + count - 4, 4);
    } else if (odd != 0) {
        packet[16] = bytes[whole];
        packet[17] = bytes[whole + odd / 2];
        packet[18] = bytes[count - 1];
    }
    add_packet(state, packet);
}

struct store_checksum store_checksum_for(const char *name)
{
    struct store_checksum state = {
        .mul0 = {0xdbe6d5d5fe4cce2f, 0xa4093822299f31d0, 0x13198a2e03707344, 0x243f6a8885a308d3},
        .mul1 = {0x3bd39e10cb0ef593, 0xc0acf169b5f18a8c, 0xbe5466cf34e90c6c, 0x452821e638d01377},
    };
    uint8_t digest[SHA256_DIGEST_LENGTH] = {0};
    uint64_t key[4];
    (void)SHA256((const uint8_t *)name, strlen(name), digest);
    load_lanes(digest, key);
    for (size_t i = 0; i < 4; i++) {
        state.v0[i] = state.mul0[i] ^ key[i];
        state.v1[i] = state.mul1[i] ^ swap_halves(key[i]);
    }
    return state;
}

uint64_t store_checksum_of(struct store_checksum state, const struct store_bytes *parts,
                           size_t count)
{
    uint8_t packet[PACKET_BYTES];
    size_t filled = 0;
    for (size_t i = 0; i < count; i++) {
        for (struct store_bytes part = parts[i]; part.length > 0;) {
            size_t space = PACKET_BYTES - filled, step = part.length < space ? part.length : space;
            memcpy(packet + filled, store_take(&part, step).at, step);
            filled = (filled + step) % PACKET_BYTES;
            if (filled == 0) {
                add_packet(&state, packet);
            }
        }
    }
    if (filled > 0) {
        add_remainder(&state, packet, filled);
    }
    for (size_t round = 0; round < 4; round++) {
        add_lanes(&state, (const uint64_t[]){swap_halves(state.v0[2]), swap_halves(state.v0[3]),
                                             swap_halves(state.v0[0]), swap_halves(state.v0[1])});
    }
    return state.v0[0] + state.v1[0] + state.mul0[0] + state.mul1[0];
}

bool store_checksum_strip(const char *name, struct strbuf *file)
{
    if (file->length < 8) {
        return false;
    }
    struct store_bytes in = store_bytes_of(file), body = store_take(&in, file->length - 8);
    uint64_t stored = store_take_number(&in, 8);
    file->length = body.length;
    file->text[file->length] = '\0';
    return stored == store_checksum_of(store_checksum_for(name), &body, 1);
}
