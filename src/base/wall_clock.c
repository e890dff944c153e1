/*
 * wall_clock.c - one estimate of the NATS servers' time for the whole process.
 *
 * Why:   messages, saved state and journals carry the times of other machines. The servers' time is
 *        the only one that every process can read, and the one by which messages expire.
 * How:   a clock is kept as its offset from the boot clock, so setting this machine's clock changes
 *        nothing. A server stamps its reply between the request and the reply's arrival, which bounds
 *        its offset. The median of those bounds counts, so a minority of servers cannot move the time.
 * Rules: the time moves only if it is provably wrong, because a run compares its own stamps. With a
 *        right clock it is therefore exactly this machine's.
 * See:   docs/develop/architecture.md "Time"; tests/unit/base/test_wall_clock.c
 */
#include "farshore/base/wall_clock.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/system.h"
#include "farshore/base/thread.h"

#define SERVERS 512
#define TOLERANCE_NS (250 * NS_PER_MS)
#define SETTLE_NS (250 * NS_PER_MS) /* for the other servers to outvote the first that replied */
#define VOTE_NS (30 * NS_PER_S)     /* a server that is silent for longer has no vote */

struct server_clock {
    uint64_t name_hash;
    int64_t low_ns, high_ns; /* the bounds of its offset */
    int64_t seen_mono_ns;
};

static struct {
    _Atomic int64_t offset_ns, earliest_ns, latest_ns; /* offsets; 0 before the first reply */
    _Atomic int64_t settled_mono_ns;
    pthread_mutex_t mutex; /* for the rest */
    struct server_clock servers[SERVERS];
    size_t count;
    int64_t suspended_ns, woke_mono_ns;
} wall = {.mutex = PTHREAD_MUTEX_INITIALIZER};

/* The server's row, which may be new or replace that of the server that is silent for longest. */
static struct server_clock *find_server(const char *name)
{
    uint64_t hash = hash_text(HASH_SEED, name);
    struct server_clock *oldest = &wall.servers[0];
    for (size_t i = 0; i < wall.count; i++) {
        if (wall.servers[i].name_hash == hash) {
            return &wall.servers[i];
        }
        oldest = wall.servers[i].seen_mono_ns < oldest->seen_mono_ns ? &wall.servers[i] : oldest;
    }
    struct server_clock *row = wall.count < SERVERS ? &wall.servers[wall.count++] : oldest;
    *row = (struct server_clock){.name_hash = hash, .low_ns = INT64_MIN, .high_ns = INT64_MAX};
    return row;
}

static int compare_offsets(const void *left, const void *right)
{
    int64_t a = *(const int64_t *)left, b = *(const int64_t *)right;
    return (a > b) - (a < b);
}

/* Preemption between the two reads lowers the difference, so take the largest of three. */
static int64_t read_local_offset(void)
{
    int64_t most_ns = INT64_MIN;
    for (int i = 0; i < 3; i++) {
        int64_t local_ns = wall_clock_local_ns();
        int64_t offset_ns = local_ns - system_boot_clock_ns();
        most_ns = offset_ns > most_ns ? offset_ns : most_ns;
    }
    return most_ns;
}

/* This machine's clock is preferred within the bounds, so it decides between two equal groups. */
static void follow(int64_t low_ns, int64_t high_ns, int64_t mono_ns)
{
    int64_t local_ns = read_local_offset();
    int64_t offset_ns = wall.offset_ns != 0 ? wall.offset_ns : local_ns;
    if (low_ns <= local_ns && local_ns <= high_ns) {
        low_ns = high_ns = local_ns;
    }
    if (offset_ns < low_ns - TOLERANCE_NS || offset_ns > high_ns + TOLERANCE_NS) {
        offset_ns = low_ns + (high_ns - low_ns) / 2;
        wall.settled_mono_ns = mono_ns + SETTLE_NS;
    }
    wall.offset_ns = offset_ns;
}

/* A silent server still counts for the earliest time, because it may have stamped the message. */
static void count_votes(int64_t mono_ns)
{
    int64_t lows[SERVERS], highs[SERVERS], earliest_ns = INT64_MAX;
    size_t votes = 0;
    for (size_t i = 0; i < wall.count; i++) {
        const struct server_clock *row = &wall.servers[i];
        earliest_ns = row->low_ns < earliest_ns ? row->low_ns : earliest_ns;
        if (mono_ns - row->seen_mono_ns <= VOTE_NS) {
            lows[votes] = row->low_ns;
            highs[votes++] = row->high_ns;
        }
    }
    FS_ASSERT(votes > 0);
    qsort(lows, votes, sizeof(lows[0]), compare_offsets);
    qsort(highs, votes, sizeof(highs[0]), compare_offsets);
    wall.earliest_ns = earliest_ns;
    wall.latest_ns = lows[votes - 1];
    follow(lows[(votes - 1) / 2], highs[votes / 2], mono_ns);
}

void wall_clock_note(const char *server, int64_t at_ns, int64_t sent_mono_ns,
                     int64_t received_mono_ns)
{
    LOCK_SCOPE(&wall.mutex);
    int64_t suspended_ns = clock_suspended_ns();
    if (wall.count > 0 && suspended_ns - wall.suspended_ns > TOLERANCE_NS) {
        wall.woke_mono_ns = clock_mono_ns(); /* earlier replies may have waited all that time */
    }
    wall.suspended_ns = suspended_ns;
    if (at_ns > 0 && at_ns < INT64_MAX / 2 && sent_mono_ns >= wall.woke_mono_ns) {
        struct server_clock *row = find_server(server);
        int64_t low_ns = at_ns - (received_mono_ns + suspended_ns);
        int64_t high_ns = at_ns - (sent_mono_ns + suspended_ns);
        bool has_moved = low_ns > row->high_ns || high_ns < row->low_ns;
        row->low_ns = has_moved || low_ns > row->low_ns ? low_ns : row->low_ns;
        row->high_ns = has_moved || high_ns < row->high_ns ? high_ns : row->high_ns;
        row->seen_mono_ns = received_mono_ns;
        count_votes(received_mono_ns);
    }
}

int64_t clock_wall_ns(void)
{
    return wall.offset_ns != 0 ? system_boot_clock_ns() + wall.offset_ns : wall_clock_local_ns();
}

bool wall_clock_is_settled(void)
{
    return wall.offset_ns != 0 && clock_mono_ns() >= wall.settled_mono_ns;
}

int64_t wall_clock_earliest_ns(void)
{
    return wall.offset_ns != 0 ? system_boot_clock_ns() + wall.earliest_ns : 0;
}

int64_t wall_clock_latest_ns(void)
{
    return wall.latest_ns > wall.offset_ns ? system_boot_clock_ns() + wall.latest_ns
                                           : clock_wall_ns();
}

int64_t wall_clock_local_lag_ns(void)
{
    int64_t lag_ns = clock_wall_ns() - wall_clock_local_ns();
    return lag_ns > TOLERANCE_NS ? lag_ns : 0;
}
