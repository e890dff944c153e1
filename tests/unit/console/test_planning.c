/*
 * test_planning.c - a plan's form is built on a copy of the model, and is locked when its plan has expired.
 */
#include "support/cmocka_all.h"

#include <pthread.h>
#include <string.h>

#include "console/forms/forms_impl.h"
#include "farshore/base/clock.h"
#include "farshore/core/events/model_copy.h"
#include "support/core/sized_world.h"

static struct sized_world sized;
static struct forms forms;

static void *run_job(void *job)
{
    plan_job_run(job);
    return NULL;
}

/* The model takes events while the job runs, which ThreadSanitizer checks. */
static int begin(void **state)
{
    (void)state;
    struct plan_job *job = &forms.planning.job;
    pthread_t thread;
    sized_begin(&sized, 12, false, alloc_heap());
    sized_kill(&sized);
    job->model = model_copy(sized.world.model, alloc_heap());
    job->request = (struct plan_request){.verb = VERB_FAILOVER, .keeps_names = true};
    job->facts = sized.facts;
    job->progress = &forms.tails.progress;
    strbuf_init(&job->reasons, alloc_heap());
    strbuf_init(&job->risks, alloc_heap());
    assert_int_equal(pthread_create(&thread, NULL, run_job, job), 0);
    sized.world.is_alive[0] = true;
    sized_seconds(&sized, 5);
    assert_int_equal(pthread_join(thread, NULL), 0);
    model_copy_free(job->model);
    memcpy(forms.planning.pages, job->pages, sizeof(job->pages));
    return 0;
}

static int end(void **state)
{
    (void)state;
    planning_finish(&forms);
    sized_end(&sized);
    return 0;
}

static bool can_confirm(int64_t facts_age_ns, int64_t form_age_ns)
{
    forms.planning.has_pages = true;
    forms.query.fetched_boot_ns = clock_boot_ns() - facts_age_ns;
    forms.planning.shown_boot_ns = clock_boot_ns() - form_age_ns;
    return planning_fill(&forms);
}

static void a_fresh_form_is_of_the_model_as_it_was_copied(void **state)
{
    (void)state;
    bool is_confirmable = can_confirm(0, 0);
    assert_string_equal(forms.shown.locked, "");
    assert_true(is_confirmable);
    assert_non_null(strstr(forms.shown.wanted, "failover rg2 12 "));
}

static void a_form_is_locked_when_the_servers_or_the_worker_are_late(void **state)
{
    (void)state;
    assert_false(can_confirm(6 * NS_PER_MINUTE, 6 * NS_PER_MINUTE));
    assert_non_null(strstr(forms.shown.locked, "out of date: the servers"));
    assert_false(can_confirm(0, 6 * NS_PER_MINUTE));
    assert_non_null(strstr(forms.shown.locked, "out of date: the plan"));
}

static void an_old_form_says_so_and_can_be_confirmed(void **state)
{
    (void)state;
    assert_true(can_confirm(20 * NS_PER_S, 20 * NS_PER_S));
    assert_non_null(strstr(forms.shown.lines[forms.shown.line_count - 1].text, "out of date"));
}

static void a_form_that_is_left_open_queries_less_often(void **state)
{
    (void)state;
    forms.made_mono_ns = clock_mono_ns();
    forms.query.fetched_boot_ns = clock_boot_ns();
    assert_true(fact_query_is_due(&forms));
    forms.made_mono_ns -= FORMS_EAGER_NS;
    assert_false(fact_query_is_due(&forms));
    forms.query.fetched_boot_ns -= FORMS_IDLE_NS;
    assert_true(fact_query_is_due(&forms));
}

static void a_form_without_a_plan_has_nothing_to_confirm(void **state)
{
    (void)state;
    forms.planning.has_pages = false;
    assert_false(planning_fill(&forms));
    assert_string_equal(forms.shown.act, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fresh_form_is_of_the_model_as_it_was_copied),
        cmocka_unit_test(a_form_is_locked_when_the_servers_or_the_worker_are_late),
        cmocka_unit_test(a_form_without_a_plan_has_nothing_to_confirm),
        cmocka_unit_test(an_old_form_says_so_and_can_be_confirmed),
        cmocka_unit_test(a_form_that_is_left_open_queries_less_often),
    };
    return cmocka_run_group_tests(tests, begin, end);
}
