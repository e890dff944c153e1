/*
 * fuzz_core_verdict.c - any words in any order: never OK without a word of life, never downable
 * against one, and the same conclusion when they are turned around.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/duration.h"
#include "farshore/core/health/witness.h"

#define WORD_BYTES 4
#define FRESH_NS (5 * NS_PER_S / 2)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct witness_word take_word(const uint8_t *bytes)
{
    return (struct witness_word){.class = (enum witness_class)(bytes[0] % 4),
                                 .says = (enum witness_says)(bytes[1] % 4),
                                 .source = bytes[2],
                                 .is_main = bytes[2] % 2 == 0,
                                 .life_age_ns = bytes[3] == 255 ? -1 : bytes[3] * NS_PER_S / 10};
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct witness_word words[WITNESSES_MOST];
    struct witness_word turned[WITNESSES_MOST];
    size_t count = 0;
    bool is_alive = false;
    bool is_said = false;
    bool is_blind = size % WORD_BYTES == 1;
    for (size_t at = 0; at + WORD_BYTES <= size && count < WITNESSES_MOST; at += WORD_BYTES) {
        struct witness_word word = take_word(data + at);
        bool is_life = word.says == SAYS_UP || word.says == SAYS_SICK;
        bool is_fresh = word.life_age_ns >= 0 && word.life_age_ns <= FRESH_NS;
        is_alive = is_alive || (word.class == CLASS_A && is_life && is_fresh);
        is_said = is_said || (word.class != CLASS_CONTROL && word.says != SAYS_NOTHING);
        words[count++] = word;
    }
    for (size_t i = 0; i < count; i++) {
        turned[i] = words[count - 1 - i];
    }
    struct conclusion found = verdict_conclude(words, count, is_blind, FRESH_NS);
    struct conclusion again = verdict_conclude(turned, count, is_blind, FRESH_NS);
    FS_ASSERT(found.verdict == again.verdict && found.is_downable == again.is_downable);
    FS_ASSERT(found.verdict != VERDICT_OK || is_alive);
    FS_ASSERT(!found.is_downable || !is_alive);
    FS_ASSERT(found.verdict != VERDICT_DOWN && found.verdict != VERDICT_FLAPPING);
    FS_ASSERT(is_said || found.verdict == (is_blind ? VERDICT_BLIND : VERDICT_UNKNOWN));
    return 0;
}
