/*
 * test_export.c - what an incident looks like in each format, byte for byte.
 *
 * FS_GOLDEN_UPDATE=1 writes the files anew; say in the commit what a reader now sees.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cjson/cJSON.h>

#include "farshore/report/export.h"
#include "support/report/story.h"

static struct logged story;
static struct strbuf out;

static const struct recording_report good = {
    .verdict = RECORDING_INTACT,
    .last_sha256 = "1ce5e6126c0995d6696a790732c47bb9f5e57a54b9c129b58f3c1fcb4cc124e5"};
static const struct recording_report bad = {
    .verdict = RECORDING_BROKEN, .problems = 1, .problem = {"frame 17 is damaged: 1,204 events"}};
static const struct export_source whole = {.file = "20261123T031244Z-live-0af3.frec",
                                           .report = &good};
static const struct export_source torn = {.file = "x_y.frec", .lost = 1204, .report = &bad};

static void compare(const char *name)
{
    char path[512];
    (void)snprintf(path, sizeof(path), "%s/%s", FS_GOLDEN_DIR, name);
    assert_false(out.has_failed);
    if (getenv("FS_GOLDEN_UPDATE") != NULL) {
        FILE *file = fopen(path, "we");
        assert_non_null(file);
        assert_int_equal(fwrite(out.text, 1, out.length, file), out.length);
        assert_int_equal(fclose(file), 0);
    }
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        fail_msg("%s is missing; FS_GOLDEN_UPDATE=1 writes it", path);
        return;
    }
    char *text = calloc(1, out.length + 2);
    assert_non_null(text);
    size_t length = fread(text, 1, out.length + 1, file);
    text[length] = '\0';
    (void)fclose(file);
    if (strcmp(text, out.text) != 0) {
        print_error("%s differs; this is what is printed now:\n%s\n", name, out.text);
    }
    assert_string_equal(out.text, text);
    free(text);
}

static void check_both(const struct export_source *source, const char *name)
{
    char file[64];
    strbuf_init(&out, alloc_heap());
    export_markdown(source, &story.review, &out);
    (void)snprintf(file, sizeof(file), "%s.md", name);
    compare(file);
    strbuf_reset(&out);
    export_json(source, &story.review, &out);
    cJSON *tree = cJSON_Parse(out.text);
    assert_non_null(tree);
    cJSON_Delete(tree);
    (void)snprintf(file, sizeof(file), "%s.json", name);
    compare(file);
    strbuf_destroy(&out);
}

static void an_incident_is_told_from_fault_to_calm(void **state)
{
    (void)state;
    story_begin(&story);
    story_tell(&story);
    check_both(&whole, "incident");
    story_end(&story);
}

static void an_outage_that_goes_on_says_so(void **state)
{
    (void)state;
    story_begin(&story);
    story_kill(&story);
    story_run(&story, 20);
    story.has_review = false;
    review_end(&story.review, story.world.model);
    check_both(&torn, "unfinished");
    story_end(&story);
}

static void a_calm_span_is_no_incident(void **state)
{
    (void)state;
    story_begin(&story);
    story_mark(&story, "shift begins");
    story.has_review = false;
    review_end(&story.review, story.world.model);
    check_both(&whole, "calm");
    story_end(&story);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_incident_is_told_from_fault_to_calm),
        cmocka_unit_test(an_outage_that_goes_on_says_so),
        cmocka_unit_test(a_calm_span_is_no_incident),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
