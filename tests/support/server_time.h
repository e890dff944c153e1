/*
 * server_time.h - let a test without servers learn their time.
 */
#ifndef FARSHORE_TESTS_SUPPORT_SERVER_TIME_H
#define FARSHORE_TESTS_SUPPORT_SERVER_TIME_H

#include "farshore/base/clock.h"
#include "farshore/base/wall_clock.h"

/* The server reports this time. Call it before the test moves a monotonic clock of its own. */
static inline void server_time_is(const char *server, int64_t at_ns)
{
    int64_t mono_ns = clock_mono_ns();
    wall_clock_note(server, at_ns, mono_ns, mono_ns);
}

/* A server agrees with this machine's clock. */
static inline void server_time_is_local(void)
{
    int64_t sent_ns = clock_mono_ns(), at_ns = wall_clock_local_ns();
    wall_clock_note("n1", at_ns, sent_ns, clock_mono_ns());
}

#endif
