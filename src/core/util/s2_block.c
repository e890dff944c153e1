/*
 * s2_block.c - decode S2's literals and back-references.
 *
 * Facts: a code's low two bits are its type; the other six hold its length, or the size of a length
 *        field. A copy with distance 0 repeats the previous distance, which is S2's extension to
 *        Snappy.
 * See:   snapshot_content.c; store_bytes.c; tests/fuzz/fuzz_actions_snapshot_content.c
 */
#include "farshore/core/util/s2_block.h"

#include <string.h>

struct decoder {
    const uint8_t *in;
    size_t at, length;
    uint8_t *out;
    size_t done, most;
    size_t distance; /* of the last copy */
};

/* Read a little-endian number of this many bytes. */
static bool take_number(struct decoder *decoder, size_t bytes, size_t *out)
{
    if (decoder->length - decoder->at < bytes) {
        return false;
    }
    *out = 0;
    for (size_t i = 0; i < bytes; i++) {
        *out |= (size_t)decoder->in[decoder->at++] << (8 * i);
    }
    return true;
}

static bool put_literal(struct decoder *decoder, unsigned code)
{
    size_t length = code;
    if (code >= 60 && !take_number(decoder, code - 59, &length)) {
        return false;
    }
    length++;
    if (length > decoder->length - decoder->at || length > decoder->most - decoder->done) {
        return false;
    }
    memcpy(decoder->out + decoder->done, decoder->in + decoder->at, length);
    decoder->at += length;
    decoder->done += length;
    return true;
}

static bool put_copy(struct decoder *decoder, size_t length)
{
    if (decoder->distance == 0 || decoder->distance > decoder->done ||
        length > decoder->most - decoder->done) {
        return false;
    }
    uint8_t *to = decoder->out + decoder->done;
    const uint8_t *from = to - decoder->distance;
    for (size_t i = 0; i < length; i++) { /* source and target may overlap */
        to[i] = from[i];
    }
    decoder->done += length;
    return true;
}

static bool put_short_copy(struct decoder *decoder, unsigned code)
{
    static const size_t beyond[] = {0, 4, 256, 65536};
    size_t distance = 0, length = code & 7, more = 0;
    if (!take_number(decoder, 1, &distance)) {
        return false;
    }
    distance |= (size_t)(code >> 3) << 8;
    if (distance != 0) {
        decoder->distance = distance;
    } else if (length > 4) {
        more = length - 4;
        if (!take_number(decoder, more, &length)) {
            return false;
        }
    }
    return put_copy(decoder, length + beyond[more] + 4);
}

bool s2_block_length(const uint8_t *in, size_t length, size_t most, size_t *out_length,
                     size_t *begin)
{
    uint64_t value = 0;
    for (size_t i = 0; i < length && i < 5; i++) {
        value |= (uint64_t)(in[i] & 0x7f) << (7 * i);
        if (in[i] < 0x80) {
            *out_length = (size_t)value;
            *begin = i + 1;
            return value <= most;
        }
    }
    return false;
}

bool s2_block_decode(const uint8_t *in, size_t length, uint8_t *out, size_t out_length)
{
    struct decoder decoder = {.in = in, .length = length, .out = out, .most = out_length};
    bool is_good = true;
    while (is_good && decoder.at < length) {
        unsigned kind = in[decoder.at] & 3, code = in[decoder.at] >> 2;
        decoder.at++;
        if (kind == 0) {
            is_good = put_literal(&decoder, code);
        } else if (kind == 1) {
            is_good = put_short_copy(&decoder, code);
        } else {
            is_good = take_number(&decoder, kind == 2 ? 2 : 4, &decoder.distance) &&
                      put_copy(&decoder, (size_t)code + 1);
        }
    }
    return is_good && decoder.done == out_length;
}
