/*
 * wall_clock.h - how clock_wall_ns() learns the NATS servers' time, and the other readings of UTC.
 *
 * Stamp and compare with clock_wall_ns(), unless one of the functions here names your purpose.
 *
 * Thread: any.
 */
#ifndef FARSHORE_BASE_WALL_CLOCK_H
#define FARSHORE_BASE_WALL_CLOCK_H

#include <stdint.h>

/* This machine's own clock, which may jump: for TLS, TSIG, signed requests and the times of files. */
int64_t wall_clock_local_ns(void);

/*
 * Take the time at_ns that a server of the deployment put into its reply. The other two times are
 * those of the request and the reply on this machine. A time that is 0 or absurd is ignored.
 */
void wall_clock_note(const char *server, int64_t at_ns, int64_t sent_mono_ns,
                     int64_t received_mono_ns);

/* True once a server has reported its time, except for a moment after each correction. */
bool wall_clock_is_settled(void);

/* A time that every server has reached: only this proves that a message has expired. 0 unknown. */
int64_t wall_clock_earliest_ns(void);

/* The time of the server that is furthest ahead, which is the first to expire a message. */
int64_t wall_clock_latest_ns(void);

/* How far this machine's clock, which dates its files, is behind the servers; 0 if it is not. */
int64_t wall_clock_local_lag_ns(void);

#endif
