/*
 * test_export_film.c - an incident as a film: frames, markers, and time that is cut where nothing was
 * news. Without a recorded screen; export_fixture.py has one with.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include <cjson/cJSON.h>

#include "farshore/base/duration.h"
#include "support/report/story.h"

struct seen {
    size_t frames, markers, bytes;
    double last_time;
    char first_marker[64];
};

static struct logged story;

static const struct export_format asciicast = {.name = "asciicast",
                                               .begin = export_cast_begin,
                                               .take = export_cast_take,
                                               .end = export_cast_end};

static void read_film(const char *text, struct seen *seen)
{
    memset(seen, 0, sizeof(*seen));
    seen->bytes = strlen(text);
    for (text = strchr(text, '\n') + 1; *text != '\0'; text = strchr(text, '\n') + 1) {
        cJSON *line = cJSON_ParseWithOpts(text, NULL, 0);
        assert_int_equal(cJSON_GetArraySize(line), 3);
        double time = cJSON_GetArrayItem(line, 0)->valuedouble;
        const char *code = cJSON_GetArrayItem(line, 1)->valuestring;
        assert_true(time >= seen->last_time);
        seen->last_time = time;
        seen->frames += code[0] == 'o' ? 1 : 0;
        if (code[0] == 'm' && seen->markers++ == 0) {
            strncpy(seen->first_marker, cJSON_GetArrayItem(line, 2)->valuestring,
                    sizeof(seen->first_marker) - 1);
        }
        cJSON_Delete(line);
    }
}

/* Film twenty seconds of calm, an outage, and calm again. */
static void film(int64_t idle_ns, struct seen *seen)
{
    struct export_job job = {
        .format = &asciicast, .file = "x.frec", .idle_ns = idle_ns, .cast_version = 2};
    strbuf_init(&job.text, alloc_heap());
    story_begin(&story);
    assert_int_equal(job.format->begin(&job, story.world.model, NULL), ST_OK);
    story.job = &job;
    story_run(&story, 20);
    story_fault(&story, "kill rg1");
    story_kill(&story);
    story_run(&story, 15);
    story_return(&story);
    story_run(&story, 60);
    story.job = NULL;
    job.format->end(&job, story.world.model);
    const char *keep = getenv("FS_KEEP_FILM");
    FILE *file = keep != NULL ? fopen(keep, "we") : NULL;
    if (file != NULL) {
        assert_int_equal(fwrite(job.text.text, 1, job.text.length, file), job.text.length);
        assert_int_equal(fclose(file), 0);
    }
    read_film(job.text.text, seen);
    strbuf_destroy(&job.text);
    story_end(&story);
}

static void a_film_has_a_frame_a_second_and_markers(void **state)
{
    struct seen seen;
    (void)state;
    film(0, &seen);
    assert_true(seen.last_time > 94 && seen.last_time < 99);
    assert_true(seen.frames > 90 && seen.frames < 140);
    assert_string_equal(seen.first_marker, "kill rg1");
    assert_true(seen.markers >= 4);
}

static void stretches_without_news_are_cut(void **state)
{
    struct seen seen;
    (void)state;
    film(2 * NS_PER_S, &seen);
    assert_true(seen.last_time < 40);
    assert_true(seen.markers >= 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_film_has_a_frame_a_second_and_markers),
        cmocka_unit_test(stretches_without_news_are_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
