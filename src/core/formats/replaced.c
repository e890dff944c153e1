/*
 * replaced.c - the entries of the record of replaced origins.
 *
 * See: include/farshore/core/formats/replaced.h; tests/unit/gate/test_gate.c
 */
#include "farshore/core/formats/replaced.h"

#include <string.h>

#include "farshore/base/hash.h"

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

struct replaced_entry replaced_entry_of(const char *account_key, const char *stream,
                                        const char *region)
{
    struct replaced_entry entry;
    uint64_t hash =
        hash_finish(hash_text(hash_text(hash_text(HASH_SEED, account_key), stream), region));
    for (size_t i = 0; i < REPLACED_ENTRY_BYTES; i++, hash >>= 6) {
        entry.text[i] = digits[hash & 63];
    }
    return entry;
}

struct json_span replaced_read(struct json_span config)
{
    struct json_span value = json_member(json_get(config, "metadata"), REPLACED_KEY);
    bool is_valid = json_type(value, "") == JSON_STRING &&
                    (value.length - 2) % REPLACED_ENTRY_BYTES == 0 &&
                    strspn(value.text + 1, digits) == value.length - 2;
    return is_valid ? json_span(value.text + 1, value.length - 2) : json_span_text(NULL);
}

bool replaced_has(struct json_span entries, struct replaced_entry entry)
{
    size_t low = 0, high = entries.length / REPLACED_ENTRY_BYTES;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order =
            memcmp(entries.text + middle * REPLACED_ENTRY_BYTES, entry.text, REPLACED_ENTRY_BYTES);
        if (order == 0) {
            return true;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return false;
}
