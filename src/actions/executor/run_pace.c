/*
 * run_pace.c - see run_pace.h.
 *
 * How:   the limit grows only while it is reached. A stream's load comes seconds after its start, so
 *        the growth slows down well before the servers do.
 * See:   tests/unit/actions/executor/test_run_pace.c
 */
#include "run_pace.h"

#define IDLE_NS (25 * NS_PER_MS)
#define SLOW_NS (150 * NS_PER_MS) /* some reads also cross the link between the regions */

void run_pace_adjust(struct run_pace *pace, int64_t delay_ns, int64_t now_ns)
{
    int64_t waited_ns = now_ns - pace->changed_ns;
    bool is_reached = pace->running >= pace->limit;
    size_t limit = pace->limit;
    if (delay_ns < IDLE_NS && is_reached && waited_ns >= RUN_PACE_TICK_NS) {
        limit += limit / 4;
    } else if (delay_ns < SLOW_NS && is_reached && waited_ns >= NS_PER_S) {
        limit += 1 + limit / 32;
    } else if (delay_ns >= SLOW_NS && pace->running > 0 && waited_ns >= NS_PER_S) {
        limit = (is_reached ? limit : pace->running) * 7 / 8;
    } else {
        return;
    }
    pace->limit = limit > RUN_PACE_LEAST ? limit : RUN_PACE_LEAST;
    pace->changed_ns = now_ns;
}
