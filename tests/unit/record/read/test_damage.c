/*
 * test_damage.c - torn, flipped, cut and hostile files: the good part opens, the loss is said, and
 * verify tells what kind of loss it is.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zstd.h>

#include "farshore/base/duration.h"
#include "farshore/record/player.h"
#include "farshore/record/verify.h"
#include "record/format/entry.h"
#include "support/cmocka_all.h"
#include "support/record/world.h"

#define FRAMES 9 /* of 5 s; every third one has a snapshot */

static struct world world;
static struct received heard;
static char path[WORLD_PATH_BYTES];
static char *bytes;
static size_t count;
static struct recording_frame frames[FRAMES];
static struct recording_report report;

static int begin(void **state)
{
    (void)state;
    struct recording *recording = NULL;
    world_begin(&world);
    heard_begin(&heard);
    struct recorder_options options = world_options(&world);
    options.limits.frame_ns = 5 * NS_PER_S;
    options.limits.snapshot_events = 2500;
    world_open(&world, &options);
    world_play(&world, 45);
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    bytes = read_whole_file(path, &count);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    assert_int_equal(recording_frame_count(recording), FRAMES);
    for (size_t i = 0; i < FRAMES; i++) {
        frames[i] = *recording_frame(recording, i);
        frames[i].incidents = NULL;
        frames[i].summary = NULL;
        assert_int_equal(frames[i].has_snapshot, i % 3 == 0);
    }
    recording_close(recording);
    return 0;
}

static int end(void **state)
{
    (void)state;
    free(bytes);
    heard_end(&heard);
    world_end(&world);
    return 0;
}

static uint64_t events_of(size_t from, size_t to)
{
    uint64_t sum = 0;
    for (size_t i = from; i < to; i++) {
        sum += frames[i].events;
    }
    return sum;
}

static void look(const char *text, size_t length)
{
    file_write(path, text, length);
    heard_end(&heard);
    heard_begin(&heard);
    heard_all(&heard, path);
    assert_int_equal(recording_verify(path, &report, NULL), ST_OK);
}

/* Hashes alone find what was changed, too. */
static void assert_hashes_say_the_same(void)
{
    static struct recording_report quick;
    assert_int_equal(recording_verify_hashes(path, &quick, NULL), ST_OK);
    assert_int_equal(quick.verdict, report.verdict);
    assert_true(quick.frames == report.frames && quick.missing_frames == report.missing_frames);
    assert_string_equal(quick.last_sha256, report.last_sha256);
}

static void an_untouched_file_is_intact(void **state)
{
    (void)state;
    look(bytes, count);
    assert_int_equal(report.verdict, RECORDING_INTACT);
    assert_true(report.frames == FRAMES && report.events == world.reference.seq);
    assert_true(report.bytes == count && report.problems == 0 && report.torn_bytes == 0);
    assert_true(report.first_at_ns == WORLD_BEGIN_NS && strlen(report.last_sha256) == 64);
    assert_hashes_say_the_same();
}

/* Every length that a kill may leave: opens, and what is read is the begin of what was put. */
static void a_torn_tail_costs_only_itself(void **state)
{
    (void)state;
    uint64_t before = 0;
    size_t step = count / (world_is_short() ? 11 : 41);
    for (size_t length = (size_t)(frames[0].bytes / 2); length < count; length += step) {
        look(bytes, length);
        assert_true(heard.count >= before);
        before = heard.count;
        assert_memory_equal(heard.events.text, world.put.text, heard.events.length);
        assert_int_equal(report.verdict, RECORDING_TORN);
        assert_int_equal(report.chain_breaks + report.bad_frames + report.missing_frames, 0);
        assert_hashes_say_the_same();
    }
    assert_true(before > events_of(0, FRAMES - 1));
}

static void garbage_behind_the_end_is_said(void **state)
{
    (void)state;
    char *longer = malloc(count + 5000);
    memcpy(longer, bytes, count);
    for (size_t i = 0; i < 5000; i++) {
        longer[count + i] = (char)(i * 7 + i / 256);
    }
    look(longer, count + 5000);
    assert_int_equal(heard.count, world.reference.seq);
    assert_non_null(strstr(heard.log.text, "problem: 5000 bytes at byte"));
    assert_int_equal(report.verdict, RECORDING_BROKEN);
    free(longer);
}

static void a_flipped_bit_costs_its_frame_and_those_that_lean_on_it(void **state)
{
    (void)state;
    unsigned found = 0;
    for (size_t at = 40; at < (size_t)frames[1].bytes; at += (size_t)frames[1].bytes / 13) {
        char *flipped = malloc(count);
        memcpy(flipped, bytes, count);
        flipped[(size_t)frames[1].offset + at] ^= 4;
        look(flipped, count);
        free(flipped);
        /* What zstd does not see, the hash does. */
        assert_int_equal(report.verdict, RECORDING_BROKEN);
        assert_true(heard.count >= world.reference.seq - events_of(1, 3));
        found += strstr(heard.log.text, "problem: frame 1 is damaged") != NULL ? 1 : 0;
        assert_int_equal(heard.last_seq, world.reference.seq);
    }
    assert_true(found > 5);
}

static void a_flipped_bit_in_an_index_entry_costs_nothing(void **state)
{
    (void)state;
    size_t entry = (size_t)(frames[4].offset + frames[4].bytes);
    static const size_t places[] = {0, 5, 30, 200};
    for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
        char *flipped = malloc(count);
        memcpy(flipped, bytes, count);
        flipped[entry + places[i]] ^= 64;
        look(flipped, count);
        free(flipped);
        assert_string_equal(heard.events.text, world.put.text);
        assert_true(report.frames == FRAMES);
    }
}

static void a_missing_middle_is_told_by_the_numbers(void **state)
{
    (void)state;
    char *cut = malloc(count);
    size_t from = (size_t)frames[2].offset;
    size_t to = (size_t)frames[5].offset;
    memcpy(cut, bytes, from);
    memcpy(cut + from, bytes + to, count - to);
    look(cut, from + count - to);
    free(cut);
    assert_non_null(strstr(heard.log.text, "problem: frames 2 to 4 are missing"));
    /* Frame 5 leans on frames that are gone; 6 has a snapshot. */
    assert_int_equal(heard.count, world.reference.seq - events_of(2, 6));
    assert_int_equal(report.verdict, RECORDING_BROKEN);
    assert_true(report.missing_frames == 3 && report.frames == FRAMES - 3);
}

static void a_missing_middle_of_odd_bytes_is_no_end(void **state)
{
    (void)state;
    char *cut = malloc(count);
    size_t from = (size_t)frames[1].offset + 777;
    size_t to = (size_t)frames[4].offset + 1234;
    memcpy(cut, bytes, from);
    memcpy(cut + from, bytes + to, count - to);
    look(cut, from + count - to);
    free(cut);
    assert_true(heard.count >= world.reference.seq - events_of(1, 6));
    assert_int_equal(heard.last_seq, world.reference.seq);
    assert_int_equal(report.verdict, RECORDING_BROKEN);
}

static void what_stands_there_twice_counts_once(void **state)
{
    (void)state;
    char *twice = malloc(2 * count);
    memcpy(twice, bytes, count);
    memcpy(twice + count, bytes, count);
    look(twice, 2 * count);
    free(twice);
    assert_string_equal(heard.events.text, world.put.text);
    assert_int_equal(report.verdict, RECORDING_BROKEN);
    assert_true(report.frames == FRAMES && report.events == world.reference.seq);
    assert_non_null(
        strstr(heard.log.text, "problem: frame 0 is out of order, after frame 8: skipped"));
    assert_hashes_say_the_same();
}

static void a_lost_begin_leaves_the_rest(void **state)
{
    (void)state;
    look(bytes + 1000, count - 1000);
    assert_int_equal(heard.count, world.reference.seq - events_of(0, 3));
    assert_int_equal(report.verdict, RECORDING_BROKEN);
    assert_non_null(strstr(heard.log.text, "problem: the first 1 frames are missing"));
}

static void a_frame_that_was_exchanged_breaks_the_chain(void **state)
{
    (void)state;
    /* Frame 3's text, squeezed anew: every line is good, the bytes are others. */
    char *text = malloc(4 << 20);
    char *other = malloc(count + (1 << 20));
    ZSTD_DCtx *out_of = ZSTD_createDCtx();
    ZSTD_inBuffer in = {bytes + frames[3].offset, (size_t)frames[3].bytes, 0};
    ZSTD_outBuffer out = {text, 4 << 20, 0};
    assert_int_equal(ZSTD_decompressStream(out_of, &out, &in), 0);
    size_t before = (size_t)frames[3].offset;
    size_t behind = before + (size_t)frames[3].bytes;
    memcpy(other, bytes, before);
    size_t squeezed = ZSTD_compress(other + before, 1 << 20, text, out.pos, 1);
    assert_false(ZSTD_isError(squeezed));
    memcpy(other + before + squeezed, bytes + behind, count - behind);
    look(other, before + squeezed + count - behind);
    assert_string_equal(heard.events.text, world.put.text);
    assert_int_equal(report.verdict, RECORDING_BROKEN);
    assert_true(report.chain_breaks > 0 && report.bad_frames == 0);
    assert_hashes_say_the_same();
    ZSTD_freeDCtx(out_of);
    free(text);
    free(other);
}

static void a_file_without_any_index_is_read(void **state)
{
    (void)state;
    char *bare = malloc(count);
    size_t length = 0;
    for (size_t i = 0; i < FRAMES; i++) {
        memcpy(bare + length, bytes + frames[i].offset, (size_t)frames[i].bytes);
        length += (size_t)frames[i].bytes;
    }
    look(bare, length);
    free(bare);
    assert_string_equal(heard.events.text, world.put.text);
    assert_int_equal(report.chain_breaks + report.bad_frames, 0);
}

/* ---- clocks ---- */

static void clocks_that_jump_are_said(void **state)
{
    (void)state;
    struct world other;
    char own[WORLD_PATH_BYTES];
    world_begin(&other);
    struct recorder_options options = world_options(&other);
    options.limits.frame_ns = 5 * NS_PER_S;
    world_open(&other, &options);
    world_play(&other, 12);
    other.reference.at_ns -= 3200 * NS_PER_MS;
    world_play(&other, 12);
    other.reference.second += 3600; /* a laptop that slept */
    world_play(&other, 12);
    world_close(&other, ST_OK);
    world_path(&other, 0, own);
    heard_all(&heard, own);
    assert_string_equal(heard.events.text, other.put.text);
    assert_non_null(strstr(heard.log.text, "problem: the clock was set back by 3.2 s in frame 2"));
    assert_non_null(strstr(heard.log.text, "problem: a gap of 3600 s before frame 5"));
    assert_int_equal(recording_verify(own, &report, NULL), ST_OK);
    assert_int_equal(report.verdict, RECORDING_INTACT);
    world_end(&other);
}

/* ---- hostile and foreign ---- */

static size_t squeeze(char *out, size_t room, const char *text, size_t length)
{
    size_t size = ZSTD_compress(out, room, text, length, 3);
    assert_false(ZSTD_isError(size));
    return size;
}

#define HEAD(format)                                                                               \
    "{\"type\":\"frame\",\"format\":" format ",\"number\":0,\"snapshot\":true,\"first_seq\":1,"    \
    "\"mono_ns\":0,\"at_ns\":0}\n"

static void look_at_text(const char *text, size_t length)
{
    size_t room = ZSTD_compressBound(length);
    char *out = malloc(room);
    size_t size = squeeze(out, room, text, length);
    look(out, size);
    free(out);
}

static void an_older_minimal_file_opens(void **state)
{
    (void)state;
    static const char text[] = HEAD("1") "{\"type\":\"tick\",\"seq\":1}\n{\"type\":\"tick\",\"of\":"
                                         "[-250,1,0]}\n";
    look_at_text(text, sizeof(text) - 1);
    assert_int_equal(heard.count, 2);
    assert_null(strstr(heard.log.text, "damaged"));
}

static void a_newer_format_is_read_as_far_as_it_is_known_and_said(void **state)
{
    (void)state;
    static const char text[] = HEAD("7") "{\"type\":\"dream\",\"seq\":1,\"of\":\"sheep\"}\n"
                                         "{\"type\":\"tick\",\"late_ns\":5}\n"
                                         "{\"type\":\"end\",\"events\":2,\"last_seq\":2}\n";
    look_at_text(text, sizeof(text) - 1);
    assert_int_equal(heard.count, 1);
    assert_int_equal(heard.last_seq, 2);
    assert_non_null(strstr(heard.log.text, "has format 7, newer than this program's 2"));
    assert_non_null(strstr(heard.log.text, "has 1 events of a newer farshore"));
}

static void a_bomb_gives_no_more_than_its_limit(void **state)
{
    (void)state;
    size_t length = 80 << 20;
    char *text = malloc(length);
    static const char head[] = HEAD("1");
    memset(text, '\n', length);
    memcpy(text, head, sizeof(head) - 1);
    for (size_t at = sizeof(head) - 1; at + 20 < length; at += 20) {
        memcpy(text + at, "{\"type\":\"state\"   }\n", 20);
    }
    look_at_text(text, length);
    free(text);
    assert_int_equal(report.verdict, RECORDING_BROKEN);
    assert_non_null(strstr(heard.log.text, "more than 64 MiB of text"));
    assert_true(heard.states <= (64 << 20) / 20 && heard.states > 1 << 20);
}

static void a_line_without_end_is_passed_over(void **state)
{
    (void)state;
    size_t length = 40 << 20;
    char *text = malloc(length);
    static const char head[] =
        HEAD("1") "{\"type\":\"tick\",\"seq\":1}\n{\"type\":\"note\",\"text\":\"";
    memset(text, 'x', length);
    memcpy(text, head, sizeof(head) - 1);
    look_at_text(text, length);
    free(text);
    assert_int_equal(heard.count, 1);
    assert_int_equal(report.verdict, RECORDING_BROKEN);
}

static void control_bytes_never_come_through(void **state)
{
    (void)state;
    static const char text[] = HEAD("1") "{\"type\":\"note\",\"seq\":1,\"source\":\"a\x1b[2J\","
                                         "\"text\":\"\\u001b]0;x\\u0007\"}\n";
    look_at_text(text, sizeof(text) - 1);
    assert_int_equal(heard.count, 1);
    assert_null(strchr(heard.events.text, '\x1b'));
    assert_null(strchr(heard.events.text, '\x07'));
    assert_non_null(strstr(heard.events.text, "\\\\x1b]0;x\\\\x07"));
}

static void an_index_that_lies_is_found_out(void **state)
{
    (void)state;
    char *other = malloc(count);
    memcpy(other, bytes, count);
    char *entry = other + frames[2].offset + frames[2].bytes;
    char *events = strstr(entry + ENTRY_HEAD_BYTES, "\"events\":");
    assert_non_null(events);
    events[9] = events[9] == '1' ? '2' : '1';
    look(other, count);
    free(other);
    assert_string_equal(heard.events.text, world.put.text);
    assert_int_equal(report.verdict, RECORDING_BROKEN);
}

static void entries_all_the_way_down_end(void **state)
{
    (void)state;
    /* Many trailers that point anywhere: the search has an end. */
    size_t length = 1 << 20;
    char *text = malloc(length);
    for (size_t i = 0; i + 8 <= length; i += 8) {
        memcpy(text + i,
               "\x40\x00\x00\x00"
               "FRIX",
               8);
    }
    look(text, length);
    assert_int_equal(report.verdict, RECORDING_NONE);
    /* The same behind a good file. */
    char *both = malloc(count + length);
    memcpy(both, bytes, count);
    memcpy(both + count, text, length);
    look(both, count + length);
    assert_int_equal(heard.count, world.reference.seq);
    free(both);
    free(text);
}

#define ONE(test) cmocka_unit_test_setup_teardown(test, begin, end)

static void a_recording_that_began_with_a_fast_clock_is_dated_by_the_corrected_one(void **state)
{
    (void)state;
    struct world other;
    struct player *player = NULL;
    char own[WORLD_PATH_BYTES];
    world_begin(&other);
    struct recorder_options options = world_options(&other);
    world_open(&other, &options);
    world_play(&other, 1);
    other.reference.at_ns -= 120 * NS_PER_MINUTE;
    world_play(&other, 12);
    world_close(&other, ST_OK);
    world_path(&other, 0, own);
    assert_int_equal(player_open(own, &player, NULL), ST_OK);
    struct player_place first = player_first(player), last = player_last(player);
    assert_int_equal(last.at_ns - first.at_ns, last.mono_ns - first.mono_ns);
    assert_int_equal(player_mono_of(player, last.at_ns - NS_PER_S), last.mono_ns - NS_PER_S);
    player_close(player);
    assert_int_equal(recording_verify(own, &report, NULL), ST_OK);
    assert_int_equal(report.first_at_ns, first.at_ns);
    world_end(&other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ONE(an_untouched_file_is_intact),
        ONE(a_torn_tail_costs_only_itself),
        ONE(garbage_behind_the_end_is_said),
        ONE(a_flipped_bit_costs_its_frame_and_those_that_lean_on_it),
        ONE(a_flipped_bit_in_an_index_entry_costs_nothing),
        ONE(a_missing_middle_is_told_by_the_numbers),
        ONE(a_missing_middle_of_odd_bytes_is_no_end),
        ONE(what_stands_there_twice_counts_once),
        ONE(a_lost_begin_leaves_the_rest),
        ONE(a_frame_that_was_exchanged_breaks_the_chain),
        ONE(a_file_without_any_index_is_read),
        ONE(clocks_that_jump_are_said),
        ONE(an_older_minimal_file_opens),
        ONE(a_newer_format_is_read_as_far_as_it_is_known_and_said),
        ONE(a_bomb_gives_no_more_than_its_limit),
        ONE(a_line_without_end_is_passed_over),
        ONE(control_bytes_never_come_through),
        ONE(an_index_that_lies_is_found_out),
        ONE(entries_all_the_way_down_end),
        cmocka_unit_test(a_recording_that_began_with_a_fast_clock_is_dated_by_the_corrected_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
