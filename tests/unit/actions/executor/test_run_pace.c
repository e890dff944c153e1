/*
 * test_run_pace.c - the number of streams in flight, against servers whose delay grows with it.
 */
#include "support/cmocka_all.h"

#include <stdio.h>

#include "actions/executor/run_pace.h"
#include "farshore/actions/run.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/run_totals.h"

/* The limit after a minute in which `waiting` streams want a place. */
static size_t settle(int64_t base_ms, int64_t each_ms, size_t waiting)
{
    struct run_pace pace = {.limit = RUN_PACE_FIRST};
    for (int64_t now_ns = 0; now_ns < NS_PER_MINUTE; now_ns += 10 * NS_PER_MS) {
        pace.running = waiting < pace.limit ? waiting : pace.limit;
        run_pace_adjust(&pace, (base_ms + each_ms * (int64_t)pace.running) * NS_PER_MS, now_ns);
    }
    return pace.limit;
}

static void the_limit_follows_what_the_servers_can_do(void **state)
{
    (void)state;
    assert_in_range(settle(0, 10, 256), 12, 16);
    assert_in_range(settle(0, 2, 256), 60, 80);
    assert_true(settle(1, 0, 256) >= 256);
}

static void servers_that_stay_slow_still_get_work(void **state)
{
    (void)state;
    assert_int_equal(settle(900, 0, 256), RUN_PACE_LEAST);
}

static void a_distant_region_does_not_count_as_slow(void **state)
{
    (void)state;
    assert_true(settle(80, 0, 100) >= 100);
}

static void a_limit_that_is_not_reached_does_not_grow(void **state)
{
    (void)state;
    assert_int_equal(settle(1, 0, 5), RUN_PACE_FIRST);
}

/* ---- in a run ---- */

#define STREAMS (RUN_PACE_FIRST + 8)

static int64_t servers_delay_ns;
static size_t company; /* each step waits until so many have begun */
static atomic_size_t begun, running;
static atomic_bool was_exceeded;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
typeof(api_delay_ns) __wrap_api_delay_ns;
typeof(journal_outcome) __wrap_journal_outcome;
typeof(journal_end) __wrap_journal_end;

int64_t __wrap_api_delay_ns(const struct api *api)
{
    (void)api;
    return servers_delay_ns;
}

enum fs_status __wrap_journal_outcome(struct journal *journal, const char *step,
                                      const struct journal_answer *outcome, struct err *err)
{
    (void)journal, (void)step, (void)outcome, (void)err;
    return ST_OK;
}

enum fs_status __wrap_journal_end(struct journal *journal, bool is_done, const char *text,
                                  const char *counts, struct err *err)
{
    (void)counts;
    (void)journal, (void)is_done, (void)text, (void)err;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* The guards are the work, and refuse in the end, so that no server is needed. */
static enum fs_status judge(void *context, size_t step, bool *is_of_stream, struct err *err)
{
    struct wait wait = wait_begin(WAIT_UP_TO(20000, 100));
    (void)context, (void)step;
    if (++running > RUN_PACE_FIRST) {
        was_exceeded = true;
    }
    begun++;
    while (wait_pause(&wait) && begun < company) {
    }
    running--;
    *is_of_stream = true;
    return err_set(err, ST_REFUSED, "a guard");
}

static int64_t no_bytes(void *context, size_t step)
{
    (void)context, (void)step;
    return 0;
}

static void assert_paced(enum plan_kind kind, int64_t delay_ms, bool is_paced)
{
    struct plan_step steps[STREAMS];
    char ids[STREAMS][16];
    struct run_report report;
    for (int i = 0; i < STREAMS; i++) {
        (void)snprintf(ids[i], sizeof(ids[i]), "step.S%d", i);
        steps[i] = (struct plan_step){.kind = kind, .id = ids[i], .account = "APP"};
    }
    servers_delay_ns = delay_ms * NS_PER_MS;
    company = is_paced ? RUN_PACE_LEAST : STREAMS;
    begun = 0;
    was_exceeded = false;
    run_steps(&(struct run_options){.steps = steps,
                                    .step_count = STREAMS,
                                    .parallel = STREAMS,
                                    .parallel_moves = STREAMS,
                                    .hooks = {.judge = judge, .bytes = no_bytes}},
              &report);
    assert_int_equal(begun, STREAMS);
    assert_int_equal(was_exceeded, !is_paced);
}

static void slow_servers_hold_back_moves_and_copies_but_no_promotion(void **state)
{
    (void)state;
    assert_paced(DO_MOVE, 900, true);
    assert_paced(DO_CLONE, 900, true);
    assert_paced(DO_PROMOTE, 900, false);
}

static void prompt_servers_get_more_moves_before_any_has_ended(void **state)
{
    (void)state;
    assert_paced(DO_MOVE, 1, false);
}

/* ---- the link ---- */

static atomic_bool has_link, is_stopping;
static atomic_size_t waiting_step;
static char last_outcome[ERR_TEXT_BYTES];

/* The second stream begins once the first has the link. */
static enum fs_status follow_first(void *context, size_t step, bool *is_of_stream, struct err *err)
{
    (void)context, (void)is_of_stream, (void)err;
    for (struct wait wait = wait_begin(WAIT_UP_TO(20000, 10));
         step > 0 && !has_link && wait_pause(&wait);) {
    }
    return ST_OK;
}

/* The first stream keeps the link until the other's step has ended. */
static void hold_link(void *context, char *text, size_t text_bytes)
{
    (void)context, (void)text, (void)text_bytes;
    has_link = true;
    for (struct wait wait = wait_begin(WAIT_UP_TO(20000, 10)); has_link && wait_pause(&wait);) {
    }
}

static void stop_when_waiting(void *context, const struct run_news *news)
{
    (void)context;
    if (text_equal(news->text, STEP_AWAITS_LINK)) {
        waiting_step = news->step;
        is_stopping = true;
    } else if (news->has_ended && news->step > 0) {
        text_copy(last_outcome, sizeof(last_outcome), news->text);
        has_link = false;
    }
}

static void a_queue_waits_for_the_link_before_it_loses_its_mirror_and_can_be_stopped(void **state)
{
    const struct plan_step steps[] = {
        {.kind = DO_KEEP, .id = "move.A", .account = "APP", .link_to = "west", .link_bytes = -1},
        {.kind = DO_DELETE_MIRROR, .id = "delete-mirror.B", .account = "APP"},
        {.kind = DO_KEEP, .id = "source.B", .account = "APP"},
        {.kind = DO_MOVE, .id = "move.B", .account = "APP", .link_to = "west", .link_bytes = 1},
    };
    struct run_report report;
    (void)state;
    run_steps(&(struct run_options){.steps = steps,
                                    .step_count = 4,
                                    .parallel = 2,
                                    .from = "east",
                                    .to = "west",
                                    .is_stopping = &is_stopping,
                                    .hooks = {.judge = follow_first,
                                              .keep = hold_link,
                                              .on_progress = stop_when_waiting,
                                              .bytes = no_bytes}},
              &report);
    assert_int_equal(waiting_step, 1);
    assert_string_equal(last_outcome,
                        "interrupted while it waited (other copies were using the link)");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_limit_follows_what_the_servers_can_do),
        cmocka_unit_test(servers_that_stay_slow_still_get_work),
        cmocka_unit_test(a_distant_region_does_not_count_as_slow),
        cmocka_unit_test(a_limit_that_is_not_reached_does_not_grow),
        cmocka_unit_test(slow_servers_hold_back_moves_and_copies_but_no_promotion),
        cmocka_unit_test(a_queue_waits_for_the_link_before_it_loses_its_mirror_and_can_be_stopped),
        cmocka_unit_test(prompt_servers_get_more_moves_before_any_has_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
