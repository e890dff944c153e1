/*
 * test_jobs.c - walks the list of the observer's jobs, and asks those that take turns when they are due.
 */
#include <stdlib.h>

#include "farshore/base/array.h"
#include "observer/job.h"
#include "support/cmocka_all.h"

static const struct observer_job *const listed[] = {
#define JOB(name) &job_##name,
    OBSERVER_JOBS
#undef JOB
};

static void every_job_is_listed_once_and_has_work(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(listed); i++) {
        const struct observer_job *job = listed[i];
        bool takes_turns = job->is_due != NULL;
        assert_non_null(job->name);
        assert_true(takes_turns || job->open != NULL || job->tick != NULL || job->feed != NULL);
        assert_int_equal(job->run != NULL, takes_turns);
        assert_int_equal(job->finish != NULL, takes_turns);
        for (size_t other = 0; other < i; other++) {
            assert_ptr_not_equal(job, listed[other]);
        }
    }
}

/* It has no loop and no sink here, so a feed that started anything would crash. */
static void a_feed_can_be_ended_and_does_not_run_without_being_configured(void **state)
{
    (void)state;
    static const struct config config = {.failover.keep_names_place.line = 1}; /* it is false */
    const struct session_options options = {.config = &config, .is_observer = true};
    const struct feed_env env = {.options = &options, .config = &config};
    for (size_t i = 0; i < ARRAY_COUNT(listed); i++) {
        const struct session_feed *feed = listed[i]->feed;
        void *opened = NULL;
        if (feed != NULL) {
            assert_non_null(feed->close);
            assert_int_equal(feed->open(&env, &opened, NULL), ST_OK);
            assert_null(opened);
        }
    }
}

static bool is_due(const struct observer_job *job, struct job_moment now)
{
    static const struct config config = {.copies.repair_interval_ns = 1};
    const struct job_env env = {.config = &config};
    void *job_memory = calloc(1, job->state_bytes);
    assert_non_null(job_memory);
    bool result = job->is_due(job_memory, &env, &now);
    free(job_memory);
    return result;
}

static void an_observer_that_stands_by_expires_its_snapshots_and_repairs_nothing(void **state)
{
    (void)state;
    const struct job_moment standing_by = {.are_regions_ok = true, .is_thread_free = true};
    assert_true(is_due(&job_expiry, standing_by));
    assert_false(is_due(&job_repair, standing_by));
    assert_true(is_due(&job_repair, (struct job_moment){.is_calm = true, .may_start = true}));
}

static void snapshots_stay_during_an_outage_and_during_another_turn(void **state)
{
    (void)state;
    assert_false(is_due(&job_expiry, (struct job_moment){.is_thread_free = true}));
    assert_false(is_due(&job_expiry, (struct job_moment){.are_regions_ok = true}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_job_is_listed_once_and_has_work),
        cmocka_unit_test(a_feed_can_be_ended_and_does_not_run_without_being_configured),
        cmocka_unit_test(an_observer_that_stands_by_expires_its_snapshots_and_repairs_nothing),
        cmocka_unit_test(snapshots_stay_during_an_outage_and_during_another_turn),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
