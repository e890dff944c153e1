/*
 * attention.c - see attention.h, and tests/unit/core/health/test_run_effects.c.
 */
#include "farshore/core/util/attention.h"

#include "farshore/base/duration.h"

#define LASTING_S 10
#define WINDOW_S 60

static int count_bits(uint64_t bits)
{
    int count = 0;
    for (; bits != 0; bits &= bits - 1) {
        count++;
    }
    return count;
}

void attention_update(struct attention *attention, int64_t mono_ns, bool has_warning)
{
    const uint64_t window = ((UINT64_C(1) << WINDOW_S) - 1) << 1;
    uint64_t second = (uint64_t)(mono_ns / NS_PER_S), past = attention->seconds;
    for (uint64_t i = 0; i < second - attention->second && i < WINDOW_S; i++) {
        past = past << 1 | (past & 1);
    }
    past &= window;
    attention->second = second;
    attention->seconds = past | (has_warning ? 1 : 0);
    attention->is_quiet = !has_warning || (attention->is_quiet && count_bits(past) < LASTING_S);
}
