/*
 * test_replay_strip.c - a chart's outline from the index of a recording that a recorder wrote.
 */
#include "farshore/replay/replay_strip.h"
#include "replay/replay_outages.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/advice/chart.h"
#include "farshore/record/recorder.h"

#include "support/cmocka_all.h"
#include "support/record/world.h"

#define MONO_NS (1000 * NS_PER_S) /* of the first event */

struct logged {
    struct world world;
    struct event_sink sink;
    uint64_t seq;
    int64_t mono_ns;
    const char *summary;
};

static void put_summary(void *context, struct strbuf *object)
{
    strbuf_put(object, ((const struct logged *)context)->summary);
}

static void begin(struct logged *story)
{
    struct recorder_options options;

    memset(story, 0, sizeof(*story));
    world_begin(&story->world);
    options = world_options(&story->world);
    options.source = (struct recorder_source){.context = story, .summary = put_summary};
    world_open(&story->world, &options);
    story->mono_ns = MONO_NS;
    story->summary = "{\"verdicts\":{\"rg1\":\"OK\",\"rg 2\":\"OK\"},"
                     "\"loss\":{\"known\":true,\"low\":0,\"high\":12}}";
}

/* A tick each second. */
static void pass(struct logged *story, int seconds)
{
    for (int i = 0; i < seconds; i++) {
        struct event event = {.type = EVT_TICK,
                              .seq = ++story->seq,
                              .mono_ns = story->mono_ns,
                              .at_ns = WORLD_BEGIN_NS + story->mono_ns};
        story->world.sink.put(story->world.sink.context, &event);
        story->mono_ns += NS_PER_S;
    }
}

static void happen(struct logged *story, const char *kind, const char *text)
{
    recorder_incident(story->world.recorder, kind, text);
}

/* The first lane and the marks as text, with a character for each column of step_s seconds. */
static void expect(struct logged *story, int from_s, int step_s, const char *verdicts,
                   const char *marks)
{
    int columns = (int)strlen(verdicts);
    struct chart *chart = chart_create(alloc_heap());
    struct chart_cell cells[64] = {0};
    struct chart_axis axis;
    int64_t values[64];
    char path[WORLD_PATH_BYTES];
    char got[2][65] = {"", ""};
    struct recording *recording;

    world_path(&story->world, 0, path);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    replay_strip_outline(recording, chart);
    chart_axis_even(&axis, MONO_NS + from_s * NS_PER_S,
                    MONO_NS + (from_s + columns * step_s) * NS_PER_S, columns);
    if (chart_lanes(chart) > 0) {
        assert_string_equal(chart_lane_name(chart, 0), "rg1");
        (void)chart_lane(chart, 0, &axis, cells);
    }
    chart_curve(chart, CHART_MARKS, &axis, values);
    for (int i = 0; i < columns; i++) {
        got[0][i] =
            (char)(cells[i].is_recorded ? name_of(&names_verdict, cells[i].verdict)[0] : ' ');
        got[1][i] = values[i] > 0 ? 'm' : '.';
    }
    assert_string_equal(got[0], verdicts);
    assert_string_equal(got[1], marks);
    chart_destroy(chart);
    recording_close(recording);
}

static void verdicts_hold_between_their_changes(void **state)
{
    static struct logged story;

    (void)state;
    begin(&story);
    pass(&story, 31);
    happen(&story, "fault", "kill rg1");
    happen(&story, "verdict", "rg1 OK -> SUSPECT");
    pass(&story, 10);
    happen(&story, "verdict", "rg1 SUSPECT -> DOWN");
    story.summary = "{\"verdicts\":{\"rg1\":\"DOWN\",\"rg 2\":\"OK\"},"
                    "\"loss\":{\"known\":true,\"low\":0,\"high\":42}}";
    pass(&story, 70);
    happen(&story, "mark", "phone rings");
    pass(&story, 10);
    happen(&story, "action", "promote rg2");
    story.summary = "{\"verdicts\":{\"rg1\":\"DOWN\",\"rg 2\":\"OK\"},"
                    "\"loss\":{\"known\":false,\"low\":0,\"high\":null}}";
    pass(&story, 60);
    world_close(&story.world, ST_OK);
    /* 181 seconds: frames end after 60, 120, 180 and at the end. */
    expect(&story, 0, 10, "OOOSDDDDDDDDDDDDDD  ", "...........m........");
    /* A part of it, from 20 s on. */
    expect(&story, 20, 5, "OOSSD", ".....");
    world_end(&story.world);
}

static void nothing_known_is_not_well(void **state)
{
    static struct logged story;

    (void)state;
    begin(&story);
    story.summary = "{}";
    pass(&story, 30);
    world_close(&story.world, ST_OK);
    expect(&story, 0, 10, "    ", "....");
    world_end(&story.world);
}

static void one_outage_is_one_incident(void **state)
{
    static const char *const outage[] = {"rg1 OK -> DEGRADED", "rg1 DEGRADED -> SUSPECT",
                                         "rg1 SUSPECT -> DOWN", "rg1 DOWN -> OK"};
    static const int calm_s[] = {29, 31, 5}; /* after each outage */
    static struct logged story;
    char path[WORLD_PATH_BYTES];
    struct recording *recording;
    uint64_t down_seq[3];

    (void)state;
    begin(&story);
    pass(&story, 5);
    happen(&story, "verdict", "rg1 UNKNOWN -> OK");
    happen(&story, "mark", "before any incident");
    for (size_t i = 0; i < 3; i++) {
        pass(&story, i == 0 ? 1 : calm_s[i - 1]);
        for (size_t k = 0; k < 4; k++) {
            happen(&story, "verdict", outage[k]);
        }
        down_seq[i] = story.seq;
    }
    pass(&story, calm_s[2]);
    world_close(&story.world, ST_OK);
    world_path(&story.world, 0, path);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    assert_int_equal(replay_count_outages(recording, NULL, 0).count, 2);
    assert_int_equal(replay_count_outages(recording, NULL, 5).current, 0);
    assert_int_equal(replay_count_outages(recording, NULL, down_seq[0]).current, 1);
    assert_int_equal(replay_count_outages(recording, NULL, down_seq[1]).current, 1);
    assert_int_equal(replay_count_outages(recording, NULL, down_seq[2]).current, 2);
    recording_close(recording);
    world_end(&story.world);
}

static void an_outage_older_than_the_file_is_an_incident(void **state)
{
    static struct logged story;
    char path[WORLD_PATH_BYTES];
    struct recording *recording;

    (void)state;
    begin(&story);
    story.summary = "{\"verdicts\":{\"rg1\":\"DOWN\",\"rg 2\":\"OK\"}}";
    pass(&story, 130);
    world_close(&story.world, ST_OK);
    world_path(&story.world, 0, path);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    assert_int_equal(replay_count_outages(recording, NULL, 0).count, 1);
    recording_close(recording);
    world_end(&story.world);
}

static void a_region_that_stays_degraded_does_not_join_its_later_troubles(void **state)
{
    static struct logged story;
    char path[WORLD_PATH_BYTES];
    struct recording *recording;

    (void)state;
    begin(&story);
    pass(&story, 1);
    story.summary = "{\"verdicts\":{\"rg1\":\"DEGRADED\"}}";
    happen(&story, "verdict", "rg1 OK -> DEGRADED");
    pass(&story, 100);
    happen(&story, "problem", "one that joins it");
    pass(&story, 600);
    happen(&story, "problem", "the second");
    pass(&story, 200);
    happen(&story, "verdict", "rg1 DEGRADED -> SUSPECT");
    world_close(&story.world, ST_OK);
    world_path(&story.world, 0, path);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    assert_int_equal(replay_count_outages(recording, NULL, story.seq).current, 3);
    recording_close(recording);
    world_end(&story.world);
}

static void a_hole_stays_blank(void **state)
{
    static struct logged story;

    (void)state;
    begin(&story);
    pass(&story, 61);
    story.mono_ns += 100 * NS_PER_S; /* the machine slept */
    pass(&story, 20);
    world_close(&story.world, ST_OK);
    expect(&story, 0, 10, "OOOOOO          OO ", "...................");
    world_end(&story.world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(verdicts_hold_between_their_changes),
        cmocka_unit_test(nothing_known_is_not_well),
        cmocka_unit_test(one_outage_is_one_incident),
        cmocka_unit_test(an_outage_older_than_the_file_is_an_incident),
        cmocka_unit_test(a_region_that_stays_degraded_does_not_join_its_later_troubles),
        cmocka_unit_test(a_hole_stays_blank),
    };

    return cmocka_run_group_tests_name("app_past_strip", tests, NULL, NULL);
}
