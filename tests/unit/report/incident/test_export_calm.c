/*
 * test_export_calm.c - hours without news are not read, and what is told is the same.
 *
 * A story is reviewed while it happens and recorded; the export of the recording must say what the
 * live review says, though it leaves most of the file out.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/core/formats/incident.h"
#include "farshore/record/recorder.h"
#include "support/report/story.h"

static struct logged story;
static struct recorder *recorder;
static char path[] = "/tmp/farshore-calm-XXXXXX/x.frec";
static struct recording_report report;

static void snapshot(void *context, struct strbuf *lines)
{
    snapshot_write(((struct logged *)context)->world.model, lines);
}

static uint64_t digest(void *context)
{
    return model_digest(((struct logged *)context)->world.model);
}

static void put(void *context, const struct event *event)
{
    struct event_sink sink = recorder_sink(recorder);
    struct recorder_state state = {.buffer_bytes = 0};
    struct incident incident;
    (void)context;
    sink.put(sink.context, event);
    if (incident_of(event, &incident)) {
        recorder_incident(recorder, incident.kind, incident.text);
    }
    do {
        recorder_state(recorder, &state);
    } while (state.buffer_bytes > 1 << 20); /* faster than life: the writer must come after */
}

/* Twenty minutes of calm, a kill, an hour of calm, a short doubt, calm; with marks in between. */
static void record(void)
{
    const struct recorder_options options = {
        .file = path,
        .head = {.program = "farshore", .version = "1", .mode = "live", .context = "test"},
        .source = {.context = &story, .snapshot = snapshot, .digest = digest},
        .limits = {.snapshot_events = 5000}};
    assert_int_equal(recorder_open(&options, &recorder, NULL), ST_OK);
    story_begin(&story);
    story.has_review = false;
    review_destroy(&story.review);
    story.world.recorder = (struct event_sink){NULL, put};
    world_put(&story.world, (struct event){.type = EVT_TICK});
    assert_int_equal(review_begin(&story.review, story.world.model), ST_OK);
    story.has_review = true;
    story_run(&story, 1200);
    story_fault(&story, "kill rg1");
    story_kill(&story);
    story_run(&story, 15);
    story_return(&story);
    story_run(&story, 1800);
    story_mark(&story, "half past");
    story_run(&story, 1800);
    story_kill(&story);
    story_run(&story, 3);
    story_return(&story);
    story_run(&story, 1200);
    assert_int_equal(recorder_close(recorder, NULL), ST_OK);
}

static char *export_all(struct export_job *job)
{
    char *text = NULL;
    size_t length = 0;
    assert_int_equal(player_open(path, &job->player, NULL), ST_OK);
    job->from_ns = player_first(job->player).mono_ns;
    job->to_ns = player_last(job->player).mono_ns;
    job->out = open_memstream(&text, &length);
    assert_int_equal(export_run(job, NULL), ST_OK);
    assert_int_equal(fclose(job->out), 0);
    return text;
}

static bool has_down(const struct recording_frame *frame)
{
    for (size_t i = 0; i < frame->incident_count; i++) {
        const struct recording_incident *incident = &frame->incidents[i];
        if (strcmp(incident->kind, "verdict") == 0 && strstr(incident->text, "DOWN") != NULL) {
            return true;
        }
    }
    return false;
}

/* Change bytes at the begin of the frame in which the region was first said to be DOWN: what lies before
 * a damage can be read. */
static void damage(const struct recording *recording)
{
    size_t i = 0;
    const struct recording_frame *frame = recording_frame(recording, 0);
    while (!has_down(frame)) {
        frame = recording_frame(recording, ++i);
        assert_non_null(frame);
    }
    FILE *file = fopen(path, "r+e");
    assert_non_null(file);
    assert_int_equal(fseek(file, (long)(frame->offset + 32), SEEK_SET), 0);
    assert_int_equal(fputs("damaged", file) >= 0 && fclose(file) == 0, true);
}

/* What comes behind the gap goes on from a snapshot; the index tells what the gap hides. */
static void a_damaged_frame_hides_no_verdict(const struct recording *recording)
{
    struct export_job job = {.format = &export_formats[1], .file = "x.frec", .report = &report};
    damage(recording);
    assert_int_equal(recording_verify_hashes(path, &report, NULL), ST_OK);
    assert_int_equal(report.verdict, RECORDING_BROKEN);
    char *text = export_all(&job);
    assert_true(job.lost > 0);
    const char *first = strstr(text, "\"worst\":\"DOWN\"");
    assert_non_null(first);
    assert_non_null(strstr(first, "known only from the file's index"));
    assert_non_null(strstr(first + 10, "\"worst\":\"SUSPECT\"")); /* the second one, as it was */
    assert_null(strstr(text, "\"end\":null"));
    free(text);
    player_close(job.player);
}

static void calm_hours_are_left_out_and_nothing_is_missing(void **state)
{
    struct strbuf live;
    struct export_job job = {.format = &export_formats[1], .file = "x.frec", .report = &report};
    const struct export_source source = {.file = "x.frec", .report = &report};
    (void)state;
    *strrchr(path, '/') = '\0';
    assert_non_null(mkdtemp(path));
    path[strlen(path)] = '/';
    record();
    strbuf_init(&live, alloc_heap());
    review_end(&story.review, story.world.model);
    export_json(&source, &story.review, &live);
    char *text = export_all(&job);
    assert_true(job.skipped > 10000);
    assert_int_equal(story.review.incident_tally.count, 2);
    assert_string_equal(text, live.text);
    free(text);
    strbuf_destroy(&live);
    a_damaged_frame_hides_no_verdict(player_recording(job.player));
    player_close(job.player);
    story.has_review = false;
    story_end(&story);
    (void)unlink(path);
    *strrchr(path, '/') = '\0';
    (void)rmdir(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(calm_hours_are_left_out_and_nothing_is_missing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
