/*
 * s2_block.c - literals, and copies of what came before.
 *
 * Facts: two bits say what a code is; the other six its length, or where that stands. A copy that names no
 *        distance repeats the last one's: that is what S2 has and Snappy has not.
 * See:   snapshot_content.c; tests/fuzz/fuzz_actions_snapshot_content.c
 */
#include "s2_block.h"

#include <string.h>

struct decoding {
    const uint8_t *in;
    size_t at, length;
    uint8_t *out;
    size_t done, most;
    size_t distance; /* of the last copy */
};

/* The next bytes as a number, the lowest first. */
static bool take_number(struct decoding *decoding, size_t bytes, size_t *out)
{
    if (decoding->length - decoding->at < bytes) {
        return false;
    }
    *out = 0;
    for (size_t i = 0; i < bytes; i++) {
        *out |= (size_t)decoding->in[decoding->at++] << (8 * i);
    }
    return true;
}

static bool put_literal(struct decoding *decoding, unsigned code)
{
    size_t length = code;
    if (code >= 60 && !take_number(decoding, code - 59, &length)) {
        return false;
    }
    length++;
    if (length > decoding->length - decoding->at || length > decoding->most - decoding->done) {
        return false;
    }
    memcpy(decoding->out + decoding->done, decoding->in + decoding->at, length);
    decoding->at += length;
    decoding->done += length;
    return true;
}

static bool put_copy(struct decoding *decoding, size_t length)
{
    if (decoding->distance == 0 || decoding->distance > decoding->done ||
        length > decoding->most - decoding->done) {
        return false;
    }
    uint8_t *to = decoding->out + decoding->done;
    for (size_t i = 0; i < length; i++) { /* it may overlap itself */
        to[i] = to[i - decoding->distance];
    }
    decoding->done += length;
    return true;
}

static bool put_short_copy(struct decoding *decoding, unsigned code)
{
    static const size_t beyond[] = {0, 4, 256, 65536};
    size_t distance = 0, length = code & 7, more = 0;
    if (!take_number(decoding, 1, &distance)) {
        return false;
    }
    distance |= (size_t)(code >> 3) << 8;
    if (distance != 0) {
        decoding->distance = distance;
    } else if (length > 4) {
        more = length - 4;
        if (!take_number(decoding, more, &length)) {
            return false;
        }
    }
    return put_copy(decoding, length + beyond[more] + 4);
}

bool s2_block_length(const uint8_t *in, size_t length, size_t *out_length, size_t *begin)
{
    uint64_t value = 0;
    for (size_t i = 0; i < length && i < 5; i++) {
        value |= (uint64_t)(in[i] & 0x7f) << (7 * i);
        if (in[i] < 0x80) {
            *out_length = (size_t)value;
            *begin = i + 1;
            return value <= S2_BLOCK_MOST;
        }
    }
    return false;
}

bool s2_block_decode(const uint8_t *in, size_t length, uint8_t *out, size_t out_length)
{
    struct decoding decoding = {.in = in, .length = length, .out = out, .most = out_length};
    bool is_good = true;
    while (is_good && decoding.at < length) {
        unsigned kind = in[decoding.at] & 3, code = in[decoding.at] >> 2;
        decoding.at++;
        if (kind == 0) {
            is_good = put_literal(&decoding, code);
        } else if (kind == 1) {
            is_good = put_short_copy(&decoding, code);
        } else {
            is_good = take_number(&decoding, kind == 2 ? 2 : 4, &decoding.distance) &&
                      put_copy(&decoding, (size_t)code + 1);
        }
    }
    return is_good && decoding.done == out_length;
}
