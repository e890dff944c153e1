/*
 * test_loss_play.c - a region is simulated message by message and killed at any moment; the range
 * that the model then gives must hold what the origin had and the mirror had not.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "support/core/mirror_world.h"

#define BEGAN_NS (1000 * NS_PER_S)

/* Messages by a time, at a rate that bursts: nine tenths of a second's writes in its last tenth. */
static uint64_t written_by(int64_t now_ns, uint64_t rate, bool bursts)
{
    uint64_t ms = now_ns > BEGAN_NS ? (uint64_t)((now_ns - BEGAN_NS) / WORLD_MS) : 0;
    if (!bursts) {
        return ms * rate / 1000;
    }
    uint64_t rest = ms % 1000;
    uint64_t calm = rest < 900 ? rest * rate / 9000 : rate / 10;
    uint64_t burst = rest < 900 ? 0 : (rest - 900) * rate * 9 / 1000;
    return ms / 1000 * rate + calm + burst;
}

struct play {
    uint64_t rate;
    bool bursts;
    int64_t way_ns; /* one way of the WAN: what a mirror lags behind */
    int64_t rtt_ns; /* of our asks */
    int64_t dies_ns;
};

static bool is_dead(const struct play *play)
{
    return world.now_ns >= play->dies_ns;
}

static uint64_t origin_at(const struct play *play, int64_t now_ns)
{
    return written_by(now_ns < play->dies_ns ? now_ns : play->dies_ns, play->rate, play->bursts);
}

/* What left the origin before it died still arrives, one way later. */
static uint64_t mirror_at(const struct play *play, int64_t now_ns)
{
    int64_t sent_ns = now_ns - play->way_ns;
    return sent_ns <= BEGAN_NS ? 0 : origin_at(play, sent_ns);
}

/* The origin's answer describes the moment half a round trip ago, if it was alive then. */
static void ask(const struct play *play)
{
    int64_t written_ns = world.now_ns - play->rtt_ns / 2;
    bool has_answered = written_ns < play->dies_ns && !is_dead(play);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = has_answered;
    }
    world_round(&world);
    if (has_answered) {
        origin_is_at(origin_at(play, written_ns));
    }
    int64_t last_heard_ns = play->dies_ns + play->way_ns;
    int64_t silent_ns = world.now_ns > last_heard_ns ? world.now_ns - last_heard_ns : 0;
    mirror_is_at(mirror_at(play, world.now_ns), silent_ns);
}

/*
 * Dies at dies_ns; checked each 100 ms from the death on, for ten seconds.
 */
static void check_play(const struct play *play)
{
    world_begin(&world, 7);
    world.leader = 6;
    for (int64_t step = 0; world.now_ns < play->dies_ns + 10 * NS_PER_S; step++) {
        if (step % 10 == 0) {
            ask(play);
        } else {
            world_tick(&world);
        }
        if (world.now_ns >= play->dies_ns) {
            uint64_t truth = origin_at(play, world.now_ns) - mirror_at(play, world.now_ns);
            struct loss_view loss = mirror().loss;
            if (!loss.is_known || loss.low > (int64_t)truth || loss.high < (int64_t)truth) {
                fail_msg("rate %d, %d ms after: %d..%d, but it is %d", (int)play->rate,
                         (int)((world.now_ns - play->dies_ns) / WORLD_MS), (int)loss.low,
                         (int)loss.high, (int)truth);
            }
        }
        world_pass(&world, 100 * WORLD_MS);
    }
    world_end(&world);
}

static void the_range_holds_the_truth_whenever_the_region_dies(void **state)
{
    (void)state;
    static const uint64_t rates[] = {1, 200, 2000};
    static const int64_t ways_ms[] = {0, 40, 250, 700};
    for (size_t r = 0; r < 3; r++) {
        for (size_t w = 0; w < 4; w++) {
            for (int64_t phase = 0; phase < 30; phase++) {
                struct play play = {.rate = rates[r],
                                    .bursts = phase % 2 == 1,
                                    .way_ns = ways_ms[w] * WORLD_MS,
                                    .rtt_ns = (phase % 3) * 30 * WORLD_MS,
                                    .dies_ns = BEGAN_NS + 9 * NS_PER_S + phase * 33 * WORLD_MS};
                check_play(&play);
            }
        }
    }
}

/* ---- blindness of our own, of a region that is dead ---- */

#define RATE 1000

struct dead {
    uint64_t written, mirrored;
    int64_t heard_ns; /* when the mirror last heard its origin */
};

static void die(struct dead *dead, unsigned lag)
{
    world_begin(&world, 7);
    world.leader = 6;
    *dead = (struct dead){.written = 1000};
    for (unsigned i = 0; i < 6; i++) {
        second_of(&dead->written, RATE);
    }
    dead->mirrored = dead->written - lag;
    dead->heard_ns = world.now_ns;
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_conn(&world, "rg1", CONN_LOST);
}

static void watch(const struct dead *dead, unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        world_second(&world);
        mirror_is_at(dead->mirrored, world.now_ns - dead->heard_ns);
    }
}

/* Every connection is gone, or this process stands still. */
static void be_blind(unsigned seconds, bool stands_still)
{
    static const char *const regions[] = {"rg2", "rg3"};
    if (stands_still) {
        world_pass(&world, seconds * NS_PER_S);
        return;
    }
    for (size_t i = 0; i < 2; i++) {
        world.is_deaf[i + 1] = true;
        world_conn(&world, regions[i], CONN_LOST);
    }
    world_seconds(&world, seconds);
    for (size_t i = 0; i < 2; i++) {
        world.is_deaf[i + 1] = false;
        world_conn(&world, regions[i], CONN_UP);
    }
}

static void assert_holds(const struct dead *dead)
{
    int64_t truth = (int64_t)(dead->written - dead->mirrored);
    struct loss_view loss = mirror().loss;
    if (!loss.is_known || loss.low > truth || loss.high < truth) {
        fail_msg("%d..%d, but it is %d", (int)loss.low, (int)loss.high, (int)truth);
    }
}

static void our_own_blindness_adds_nothing_to_what_a_dead_region_wrote(void **state)
{
    (void)state;
    for (unsigned seconds = 1; seconds <= 14; seconds++) {
        for (unsigned lag = 0; lag <= 1800; lag += 900) {
            struct dead dead;
            die(&dead, lag);
            watch(&dead, 8);
            int64_t before = mirror().loss.high;
            for (unsigned times = 0; times < 4; times++) {
                be_blind(seconds, (times + seconds) % 2 == 0);
                watch(&dead, 6);
                assert_holds(&dead);
                assert_int_equal(mirror().loss.high, before);
            }
            world_end(&world);
        }
    }
}

/* It dies in the middle of the blindness: nobody but its mirror, which hears it, knows of it. */
static void what_a_region_wrote_while_we_were_blind_is_in_the_range(void **state)
{
    (void)state;
    for (unsigned seconds = 1; seconds <= 14; seconds++) {
        for (unsigned cut = 0; cut <= seconds; cut++) { /* the mirror hears it no more from then */
            struct dead dead;
            die(&dead, 0);
            be_blind(seconds, seconds % 2 == 0);
            dead.written += (uint64_t)RATE * seconds;
            dead.mirrored += (uint64_t)RATE * cut;
            dead.heard_ns += cut * NS_PER_S;
            for (unsigned times = 0; times < 3; times++) {
                watch(&dead, 6);
                assert_holds(&dead);
                be_blind(3, false);
            }
            world_end(&world);
        }
    }
}

/* Dead, then back for a part of a blindness: its mirror heard it at its begin. */
static void a_region_that_came_back_unseen_by_us_is_in_the_range(void **state)
{
    (void)state;
    for (unsigned seconds = 3; seconds <= 60; seconds += 3) {
        struct dead dead;
        die(&dead, 100);
        watch(&dead, 8);
        dead.heard_ns = world.now_ns + 2 * NS_PER_S;
        be_blind(seconds, seconds % 2 == 0);
        dead.written += (uint64_t)RATE * (seconds - 2);
        watch(&dead, 6);
        assert_holds(&dead);
        world_end(&world);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_range_holds_the_truth_whenever_the_region_dies),
        cmocka_unit_test(our_own_blindness_adds_nothing_to_what_a_dead_region_wrote),
        cmocka_unit_test(what_a_region_wrote_while_we_were_blind_is_in_the_range),
        cmocka_unit_test(a_region_that_came_back_unseen_by_us_is_in_the_range),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
