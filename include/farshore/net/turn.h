/*
 * turn.h - keep slow jobs of the event loop in separate iterations, so that their times do not add up.
 */
#ifndef FARSHORE_NET_TURN_H
#define FARSHORE_NET_TURN_H

struct ev_loop;

/*
 * Should a slow job that is due wait, because this iteration has already run long? It never has to wait more
 * than a few times in a row.
 *
 * waits  how often it has; starts at 0, and is updated.
 * Thread the loop's.
 */
bool turn_defers(struct ev_loop *loop, unsigned *waits);

#endif
