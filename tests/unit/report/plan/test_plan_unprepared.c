/*
 * test_plan_unprepared.c - the printed plan when nothing was prepared, and the options that shape it.
 *
 * FS_GOLDEN_UPDATE=1 writes the file anew; say in the commit what a reader now sees.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/failover/plan_files.h"
#include "farshore/report/plan_out.h"
#include "support/core/unseen_world.h"

#define GOLDEN FS_GOLDEN_DIR "/unprepared.txt"

static void compare(const struct strbuf *out)
{
    static char text[1 << 16];
    bool is_update = getenv("FS_GOLDEN_UPDATE") != NULL;
    FILE *file = fopen(GOLDEN, is_update ? "w" : "r");
    if (file == NULL) {
        fail_msg(GOLDEN " is missing; FS_GOLDEN_UPDATE=1 writes it");
        return;
    }
    if (is_update) {
        assert_int_equal(fwrite(out->text, 1, out->length, file), out->length);
    } else {
        assert_true(fread(text, 1, sizeof(text) - 1, file) > 0);
        assert_string_equal(out->text, text);
    }
    assert_int_equal(fclose(file), 0);
}

static void the_plan_says_how_to_go_on(void **state)
{
    const struct options options = {.config = "my files/farshore.yaml",
                                    .assert_death = "it's on fire",
                                    .for_ns = 1500 * NS_PER_MS,
                                    .unknown_floors = "skip"};
    struct plan_request request = {.verb = VERB_FAILOVER};
    struct plan_files *files = NULL;
    struct guard_report report;
    struct strbuf out;
    (void)state;
    unseen_world_begin(20);
    assert_int_equal(plan_files_read(&options, &request, &files, NULL), ST_OK);
    struct plan *plan = plan_make(world.model, &unseen_world_listed, &request, alloc_heap());
    guard_evaluate(world.model, &unseen_world_listed, plan, GUARD_ALL, alloc_heap(), &report);
    strbuf_init(&out, alloc_heap());
    plan_text(plan, &report, false, &out);
    compare(&out);
    strbuf_destroy(&out);
    guard_report_end(&report);
    plan_destroy(plan);
    plan_files_free(files);
}

static void wrong_options_are_usage_errors(void **state)
{
    static const struct {
        enum plan_verb verb;
        struct options options;
    } cases[] = {
        {VERB_FAILOVER, {.unknown_floors = "drop"}},
        {VERB_FAILOVER, {.stream_configs = {.rows = {"APP=" GOLDEN ".absent"}, .count = 1}}},
        {VERB_FAILOVER, {.stream_configs = {.rows = {FS_GOLDEN_DIR}, .count = 1}}},
        {VERB_FAILOVER, {.stream_configs = {.rows = {GOLDEN}, .count = 1}}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct plan_request request = {.verb = cases[i].verb};
        struct plan_files *files = NULL;
        assert_int_equal(plan_files_read(&cases[i].options, &request, &files, NULL), ST_INVALID);
        plan_files_free(files);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(the_plan_says_how_to_go_on, plan_world_end),
        cmocka_unit_test(wrong_options_are_usage_errors),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
