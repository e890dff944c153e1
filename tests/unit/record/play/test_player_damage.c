/*
 * test_player_damage.c - what is good of a damaged recording is there, both ways, and the same
 * whichever way one came.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <zstd.h>

#include "farshore/base/duration.h"
#include "farshore/record/player.h"
#include "support/cmocka_all.h"
#include "support/record/world.h"

#define FRAMES 9 /* of 3 s; every third one has a snapshot */
#define EVENTS_MOST 20000

static struct world world;
static char path[WORLD_PATH_BYTES];
static char *bytes;
static size_t count;
static struct recording_frame frames[FRAMES];
static struct player *player;
static uint64_t seed = 1;

/* All places, in order. A digest is slow: 0 where none was taken. */
static struct {
    uint64_t seq, digest, missing;
} places[EVENTS_MOST];
static size_t place_count;

static uint64_t below(uint64_t limit)
{
    seed = seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (seed >> 33) % limit;
}

static int begin(void **state)
{
    (void)state;
    struct recording *recording = NULL;
    world_begin(&world);
    struct recorder_options options = world_options(&world);
    options.limits.frame_ns = 3 * NS_PER_S;
    options.limits.snapshot_events = 1500;
    world_open(&world, &options);
    world_play(&world, 27);
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    bytes = read_whole_file(path, &count);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    assert_int_equal(recording_frame_count(recording), FRAMES);
    for (size_t i = 0; i < FRAMES; i++) {
        frames[i] = *recording_frame(recording, i);
        assert_int_equal(frames[i].has_snapshot, i % 3 == 0);
    }
    recording_close(recording);
    return 0;
}

static int end(void **state)
{
    (void)state;
    free(bytes);
    world_end(&world);
    return 0;
}

static void take_place(void)
{
    struct player_place place = player_place(player);
    places[place_count].seq = place.seq;
    places[place_count].missing = place.missing;
    bool is_taken = place.missing > 0 || place_count % 13 == 0;
    places[place_count++].digest = is_taken ? model_digest(player_model(player)) : 0;
}

static void expect(size_t index)
{
    assert_int_equal(player_place(player).seq, places[index].seq);
    if (places[index].digest != 0) {
        assert_true(model_digest(player_model(player)) == places[index].digest);
    }
}

/* Every place of the file forward; then back and forth. */
static void walk(const char *text, size_t length)
{
    file_write(path, text, length);
    place_count = 0;
    assert_int_equal(player_open(path, &player, NULL), ST_OK);
    take_place();
    while (player_next(player, NULL, NULL) == ST_OK) {
        take_place();
    }
    for (int i = 0; i < 20; i++) {
        size_t index = (size_t)below(place_count);
        assert_int_equal(player_seek_seq(player, places[index].seq, NULL), ST_OK);
        expect(index);
        for (uint64_t steps = below(30); steps > 0 && index > 0; steps--) {
            assert_int_equal(player_prev(player, NULL), ST_OK);
            expect(--index);
        }
    }
    /* Over each gap, both ways. */
    for (size_t i = 1; i < place_count; i++) {
        if (places[i].missing == 0) {
            continue;
        }
        assert_int_equal(player_seek_seq(player, places[i].seq - 1, NULL), ST_OK);
        expect(i - 1);
        assert_int_equal(player_next(player, NULL, NULL), ST_OK);
        expect(i);
        assert_int_equal(player_prev(player, NULL), ST_OK);
        expect(i - 1);
    }
}

static void expect_seen(uint64_t events, uint64_t missing)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < place_count; i++) {
        sum += places[i].missing;
    }
    assert_int_equal(place_count, events);
    assert_int_equal(sum, missing);
    player_close(player);
}

static uint64_t events_of(size_t from, size_t to)
{
    uint64_t sum = 0;
    for (size_t i = from; i < to; i++) {
        sum += frames[i].events;
    }
    return sum;
}

static void a_whole_file_has_no_gap(void **state)
{
    (void)state;
    walk(bytes, count);
    assert_int_equal(recording_problem_count(player_recording(player)), 0);
    expect_seen(world.reference.seq, 0);
}

static void a_torn_tail_costs_only_itself(void **state)
{
    (void)state;
    for (size_t cut = 1; cut < 5; cut++) {
        walk(bytes, count - (size_t)frames[FRAMES - 1].bytes * cut / 5);
        assert_true(place_count >= events_of(0, FRAMES - 1));
        expect_seen(place_count, 0);
    }
}

static void a_missing_middle_is_stepped_over(void **state)
{
    (void)state;
    char *cut = malloc(count);
    size_t from = (size_t)frames[2].offset;
    size_t to = (size_t)frames[4].offset;
    memcpy(cut, bytes, from);
    memcpy(cut + from, bytes + to, count - to);
    walk(cut, from + count - to);
    free(cut);
    uint64_t missing = events_of(2, 6);
    expect_seen(world.reference.seq - missing, missing);
}

static void a_lost_begin_leaves_the_rest(void **state)
{
    (void)state;
    walk(bytes + 1000, count - 1000);
    assert_int_equal(player_first(player).seq, frames[3].first_seq);
    expect_seen(world.reference.seq - events_of(0, 3), 0);
}

/* Wherever a bit flips: what is read before and behind it is there, and always the same. */
static void flipped_bits_cost_what_they_hide(void **state)
{
    (void)state;
    char *flipped = malloc(count);
    for (size_t frame = 0; frame < 5; frame++) {
        for (int i = 0; i < (world_is_short() ? 1 : 4); i++) {
            memcpy(flipped, bytes, count);
            size_t at = (size_t)frames[frame].offset + below((uint64_t)frames[frame].bytes);
            flipped[at] ^= (char)(1 << below(8));
            walk(flipped, count);
            assert_true(place_count >= world.reference.seq - events_of(0, 3) - events_of(3, 6));
            assert_int_equal(places[place_count - 1].seq, world.reference.seq);
            player_close(player);
        }
    }
    free(flipped);
}

/* A frame's text, changed and squeezed anew: zstd finds nothing wrong with it. */
static size_t change_text(size_t frame, const char *from, const char *to, char *out)
{
    char *text = malloc(4 << 20);
    ZSTD_DCtx *out_of = ZSTD_createDCtx();
    ZSTD_inBuffer in = {bytes + frames[frame].offset, (size_t)frames[frame].bytes, 0};
    ZSTD_outBuffer whole = {text, 4 << 20, 0};
    assert_int_equal(ZSTD_decompressStream(out_of, &whole, &in), 0);
    text[whole.pos] = '\0';
    char *found = strstr(text, from);
    assert_non_null(found);
    memcpy(found, to, strlen(to));
    size_t before = (size_t)frames[frame].offset;
    size_t behind = before + (size_t)frames[frame].bytes;
    memcpy(out, bytes, before);
    size_t squeezed = ZSTD_compress(out + before, 1 << 20, text, whole.pos, 1);
    assert_false(ZSTD_isError(squeezed));
    memcpy(out + before + squeezed, bytes + behind, count - behind);
    ZSTD_freeDCtx(out_of);
    free(text);
    return before + squeezed + count - behind;
}

static void a_state_that_was_changed_is_none(void **state)
{
    (void)state;
    static const char *const changes[][2] = {{"\"revision\":", "\"revisiom\":"},
                                             {"\"of\":\"region\"", "\"of\":\"regiox\""},
                                             {"\"version\":\"", "\"version\":["}};
    char *other = malloc(count + (1 << 20));
    for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
        walk(other, change_text(3, changes[i][0], changes[i][1], other));
        /* The states of before go on: nothing else is missing. */
        assert_int_equal(places[place_count - 1].seq, world.reference.seq);
        assert_true(recording_problem_count(player_recording(player)) > 0 ||
                    player_is_foreign(player));
        player_close(player);
    }
    free(other);
}

static void what_has_no_event_yet_is_said_so(void **state)
{
    (void)state;
    struct err err = {.status = ST_OK};
    file_write(path, bytes, 1000); /* within the first compressed block */
    enum fs_status status = player_open(path, &player, &err);
    assert_true(status == ST_CORRUPT || status == ST_INVALID);
    assert_null(player);
    file_write(path, "no recording", 12);
    assert_int_equal(player_open(path, &player, NULL), ST_INVALID);
    assert_int_equal(player_open("/nowhere/x.frec", &player, NULL), ST_IO);
}

static void only_a_recording_that_is_being_written_has_just_started(void **state)
{
    static const char head[] = "{\"type\":\"frame\",\"format\":1,\"number\":0,\"first_seq\":1}\n";
    const size_t length = sizeof(head) - 1;
    /* An open zstd frame with one raw block. */
    uint8_t frame[128] = {
        0x28, 0xb5, 0x2f, 0xfd, 0, 0x58, (uint8_t)(length << 3), (uint8_t)(length >> 5)};
    (void)state;
    memcpy(frame + 9, head, length);
    file_write(path, (const char *)frame, 9 + length);
    assert_int_equal(player_open(path, &player, NULL), ST_CORRUPT);
    FILE *recorder = fopen(path, "r");
    assert_int_equal(flock(fileno(recorder), LOCK_EX), 0);
    assert_int_equal(player_open(path, &player, NULL), ST_AGAIN);
    assert_int_equal(fclose(recorder), 0);
}

#define ONE(test) cmocka_unit_test_setup_teardown(test, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ONE(a_whole_file_has_no_gap),
        ONE(a_torn_tail_costs_only_itself),
        ONE(a_missing_middle_is_stepped_over),
        ONE(a_lost_begin_leaves_the_rest),
        ONE(flipped_bits_cost_what_they_hide),
        ONE(a_state_that_was_changed_is_none),
        ONE(what_has_no_event_yet_is_said_so),
        ONE(only_a_recording_that_is_being_written_has_just_started),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
