/*
 * test_player.c - the state at a place is the fold up to it, whichever way one came.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/record/player.h"
#include "support/cmocka_all.h"
#include "support/record/world.h"

#define EVENTS_MOST 60000

static struct world world;
static char path[WORLD_PATH_BYTES];
static struct player *player;
static uint64_t seed = 1;

/* A straight fold of the file, by none of the player's means. */
static uint64_t digests[EVENTS_MOST]; /* by seq; 0 not taken */
static int64_t times[EVENTS_MOST];
static struct model *folded;
static uint64_t last_seq;
static uint64_t back_from, back_to;
static unsigned every; /* digests are slow: of every so manyth event */

static uint64_t below(uint64_t limit)
{
    seed = seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (seed >> 33) % limit;
}

static bool fold_state(void *context, const char *line, size_t length)
{
    (void)context;
    return snapshot_read_line(folded, line, length, NULL) == ST_OK;
}

static bool fold_event(void *context, const struct event *event)
{
    (void)context;
    model_apply(folded, event);
    assert_true(event->seq < EVENTS_MOST);
    last_seq = event->seq;
    times[last_seq] = event->mono_ns;
    digests[last_seq] = last_seq % every == 0 ? model_digest(folded) : 0;
    return true;
}

static void fold(void)
{
    struct recording *recording = NULL;
    struct recording_handler handler = {.on_state = fold_state, .on_event = fold_event};
    folded = model_create(alloc_heap(), NULL);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    for (size_t i = 0; i < recording_frame_count(recording); i++) {
        assert_int_equal(recording_read(recording, i, &handler, NULL), ST_OK);
        handler.on_state = NULL;
    }
    recording_close(recording);
    model_destroy(folded);
}

static void record(int64_t frame_ns, int64_t snapshot_events, int seconds)
{
    world_begin(&world);
    struct recorder_options options = world_options(&world);
    options.limits.frame_ns = frame_ns;
    options.limits.snapshot_events = snapshot_events;
    world_open(&world, &options);
    world_play(&world, seconds);
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    fold();
    assert_int_equal(player_open(path, &player, NULL), ST_OK);
}

static int begin_small_frames(void **state)
{
    (void)state;
    every = 5;
    back_from = UINT64_MAX;
    back_to = 1;
    record(3 * NS_PER_S, 1500, 20);
    return 0;
}

/* Frames that no tape holds as a whole. */
static int begin_large_frames(void **state)
{
    (void)state;
    every = 64;
    back_from = 17000; /* over the end of a tape */
    back_to = 15000;
    record(85 * NS_PER_S, 18000, 100);
    return 0;
}

static int end(void **state)
{
    (void)state;
    player_close(player);
    world_end(&world);
    return 0;
}

/* Stands the player there, and is it as if one had folded from the begin? */
static void expect(uint64_t seq)
{
    struct player_place place = player_place(player);
    assert_int_equal(place.seq, seq);
    assert_int_equal(place.mono_ns, times[seq]);
    assert_int_equal(player_event(player)->seq, seq);
    if (digests[seq] != 0) {
        assert_true(model_digest(player_model(player)) == digests[seq]);
    }
}

static void it_begins_at_the_first_event_and_ends_at_the_last(void **state)
{
    (void)state;
    expect(1);
    assert_int_equal(player_prev(player, NULL), ST_END);
    expect(1);
    uint64_t seq = 1;
    const struct event *event = NULL;
    while (player_next(player, &event, NULL) == ST_OK) {
        assert_ptr_equal(event, player_event(player));
        assert_int_equal(player_place(player).missing, 0);
        expect(++seq);
    }
    assert_int_equal(seq, last_seq);
    assert_int_equal(player_next(player, NULL, NULL), ST_END);
    expect(last_seq);
    assert_int_equal(player_last(player).seq, last_seq);
    assert_int_equal(player_last(player).mono_ns, times[last_seq]);
    assert_int_equal(player_first(player).seq, 1);
}

static void one_can_walk_back(void **state)
{
    (void)state;
    assert_int_equal(player_seek_seq(player, back_from, NULL), ST_OK);
    for (uint64_t seq = back_from < last_seq ? back_from : last_seq; seq > back_to; seq--) {
        expect(seq);
        assert_int_equal(player_prev(player, NULL), ST_OK);
    }
    expect(back_to);
    assert_int_equal(player_prev(player, NULL), back_to > 1 ? ST_OK : ST_END);
}

static void the_order_of_moves_does_not_matter(void **state)
{
    (void)state;
    for (int i = 0; i < 50; i++) {
        uint64_t seq = 1 + below(last_seq);
        seq = below(2) == 0 ? seq : seq - seq % every + (seq < every ? every : 0);
        assert_int_equal(player_seek_seq(player, seq, NULL), ST_OK);
        expect(seq);
        if (seq < last_seq) {
            assert_int_equal(player_next(player, NULL, NULL), ST_OK);
            expect(seq + 1);
            assert_int_equal(player_prev(player, NULL), ST_OK);
            expect(seq);
        }
        for (uint64_t back = below(30); back > 0 && seq > 1; back--) {
            assert_int_equal(player_prev(player, NULL), ST_OK);
            expect(--seq);
        }
    }
}

static void a_time_is_the_last_event_until_then(void **state)
{
    (void)state;
    int64_t length_ns = times[last_seq] - times[1];
    for (int i = 0; i < 30; i++) {
        int64_t mono_ns = times[1] + (int64_t)below((uint64_t)length_ns);
        assert_int_equal(player_seek(player, mono_ns, NULL), ST_OK);
        uint64_t seq = player_place(player).seq;
        expect(seq);
        assert_true(times[seq] <= mono_ns && (seq == last_seq || times[seq + 1] > mono_ns));
    }
    assert_int_equal(player_seek(player, INT64_MIN, NULL), ST_OK);
    expect(1);
    assert_int_equal(player_seek(player, INT64_MAX, NULL), ST_OK);
    expect(last_seq);
    assert_int_equal(player_seek_seq(player, 0, NULL), ST_OK);
    expect(1);
}

static void a_wall_clocks_time_is_found(void **state)
{
    (void)state;
    for (uint64_t seq = 1; seq <= last_seq; seq += last_seq / 20) {
        int64_t at_ns = WORLD_BEGIN_NS + times[seq] - times[1];
        int64_t mono_ns = player_mono_of(player, at_ns);
        assert_int_equal(mono_ns, times[seq]);
    }
    assert_int_equal(player_mono_of(player, 0), times[1]);
    assert_int_equal(player_mono_of(player, INT64_MAX), times[last_seq]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_begins_at_the_first_event_and_ends_at_the_last),
        cmocka_unit_test(one_can_walk_back),
        cmocka_unit_test(the_order_of_moves_does_not_matter),
        cmocka_unit_test(a_time_is_the_last_event_until_then),
        cmocka_unit_test(a_wall_clocks_time_is_found),
    };
    int failed = cmocka_run_group_tests_name("small frames", tests, begin_small_frames, end);
    if (!world_is_short()) {
        failed += cmocka_run_group_tests_name("large frames", tests, begin_large_frames, end);
    }
    return failed;
}
