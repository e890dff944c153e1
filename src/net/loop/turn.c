/*
 * turn.c - decide whether a slow job waits for the event loop's next iteration.
 */
#include "farshore/net/turn.h"

#include <ev.h>

#define LONG_S 0.005
#define VERY_LONG_S 0.015 /* a job that has waited once waits again only for this */
#define WAITS_MOST 3

bool turn_defers(struct ev_loop *loop, unsigned *waits)
{
    double spent_s = ev_time() - ev_now(loop);
    bool defers = *waits < WAITS_MOST && spent_s > (*waits == 0 ? LONG_S : VERY_LONG_S);
    *waits = defers ? *waits + 1 : 0;
    return defers;
}
