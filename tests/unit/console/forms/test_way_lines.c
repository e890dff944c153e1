/*
 * test_way_lines.c - the form of one way out has a line for each of the others.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "console/forms/plan_job.h"
#include "support/core/sick_world.h"

static struct strbuf text;

static int begin(void **state)
{
    strbuf_init(&text, alloc_heap());
    return sick_begin(state);
}

static int end(void **state)
{
    strbuf_destroy(&text);
    return names_end(state);
}

/* The lines about other ways. operand may be NULL. */
static const char *other_ways(enum plan_verb verb, const char *operand)
{
    static struct plan_job job;
    job = (struct plan_job){
        .model = world.model,
        .request = {.verb = verb, .streams = &operand, .stream_count = operand != NULL ? 1 : 0}};
    strbuf_init(&job.reasons, alloc_heap());
    strbuf_init(&job.risks, alloc_heap());
    strbuf_reset(&text);
    plan_job_run(&job);
    const struct ui_form *form = &job.pages[PLAN_PAGE_SUMMARY];
    for (const struct ui_form_line *line = form->lines; line < form->lines + form->line_count;
         line++) {
        if (strcmp(line->mark, "Or") == 0 || strcmp(line->mark, "No help") == 0) {
            STRBUF_PUT(&text, line->mark, " ", line->text, "\n");
        }
    }
    assert_string_equal(form->lines[form->line_count - 1].mark, "Checks");
    plan_destroy(job.plan);
    free(job.offered);
    strbuf_destroy(&job.reasons);
    strbuf_destroy(&job.risks);
    return text.text;
}

static void planned_work_has_no_other_ways(void **state)
{
    (void)state;
    assert_string_equal(other_ways(VERB_RELIEVE, "rg1-n1"), "");
}

static void a_switchover_away_from_a_slow_server_names_the_cheaper_way(void **state)
{
    (void)state;
    pass_slowly(6);
    assert_non_null(strstr(other_ways(VERB_SWITCHOVER, NULL),
                           "Or :relieve rg1-n1: you lose no messages; takes roughly "));
}

static void a_dead_region_has_only_one_way(void **state)
{
    (void)state;
    kill_rg1();
    assert_string_equal(other_ways(VERB_FAILOVER, NULL), "");
    assert_non_null(strstr(other_ways(VERB_RELIEVE, "rg2-n1"), "Or :failover: you lose "));
}

static void a_way_that_cannot_help_says_why(void **state)
{
    (void)state;
    pass_slowly(6);
    const char *lines = other_ways(VERB_RELIEVE, "rg1-n1");
    assert_non_null(strstr(lines, "Or wait: you lose no messages; takes as long as the repair\n"));
    assert_non_null(strstr(lines, "Or :evacuate: you lose no messages: each stream rejects writes "
                                  "until its mirror has them all; takes roughly "));
    assert_non_null(strstr(lines, "No help flip: the streams would stay in rg1\n"));
    assert_non_null(strstr(lines, "No help switchover: it would wait for the slow server\n"));
    assert_non_null(strstr(lines, "No help failover: rg1 is "));
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        ONE(planned_work_has_no_other_ways),
        ONE(a_switchover_away_from_a_slow_server_names_the_cheaper_way),
        ONE(a_dead_region_has_only_one_way),
        ONE(a_way_that_cannot_help_says_why),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
