/*
 * test_run_outcome.c - the outcome of a completed run, from the tallies that its steps have journaled.
 */
#include "support/cmocka_all.h"

#include "actions/executor/executor.h"
#include "actions/reconcile/copy_tally.h"
#include "farshore/base/array.h"
#include "farshore/core/formats/run_outcome.h"

#define COPY(of_id, of_stream)                                                                     \
    .kind = DO_COPY, .id = (of_id), .account = "APP", .stream = (of_stream)

static const struct plan_step steps[] = {
    {COPY("import.A", "A"), .values = {{PLAN_CONTINUED, "true"}}, .value_count = 1},
    {COPY("copy.A", "A")},
    {COPY("copy.B", "B")},
};

/* A state of NULL stands for a step that left no tally. */
static void expect(const char *planned, const struct copying_state *import_a,
                   const struct copying_state *copy_a, const struct copying_state *copy_b,
                   const char *expected)
{
    const struct copying_state *const states[] = {import_a, copy_a, copy_b};
    const struct run_options options = {.steps = steps,
                                        .step_count = ARRAY_COUNT(steps),
                                        .outcome = planned,
                                        .outcome_counts = outcome_counts_read(NULL, planned)};
    struct run_report report = {0};
    struct executor exec;
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    assert_true(executor_begin(&exec, &options, &report));
    for (size_t i = 0; i < ARRAY_COUNT(steps); i++) {
        if (states[i] != NULL) {
            const struct copy_tally tally = copy_tally_of(states[i]);
            strbuf_put(&text, copy_tally_json(&tally, (char[COUNTS_BYTES]){0}));
            assert_true(
                step_values_add(executor_values_of(&exec, i), &steps[i], STEP_TALLY, text.text));
            strbuf_reset(&text);
        }
    }
    run_put_outcome(&exec, &text);
    assert_string_equal(text.text, expected);
    const struct outcome_counts in_text = outcome_counts_read(NULL, expected);
    assert_string_equal(report.counts, outcome_counts_json(&in_text, (char[COUNTS_BYTES]){0}));
    strbuf_destroy(&text);
    executor_end(&exec);
}

static const struct copying_state nothing;

static void a_message_in_both_the_folders_and_the_tail_mirror_counts_once(void **state)
{
    const struct copying_state folders = {
        .counts = {.there = 2000, .old = 7}, .copied = 2000, .recovery = {.missing = 9}};
    const struct copying_state tail = {.counts = {.there = 2009, .old = 7}, .copied = 9};
    const struct copying_state other = {
        .counts = {.there = 103, .expired = 2}, .copied = 100, .finished = 1};
    (void)state;
    expect(NULL, &folders, &tail, &other,
           "2 streams reconciled, 2,109 messages recovered, 3 already present, 10 not needed, "
           "0 lost");
}

static void a_conflict_that_two_steps_of_a_stream_see_counts_once(void **state)
{
    const struct copying_state three = {.counts = {.conflicting = 3}};
    const struct copying_state two = {.counts = {.conflicting = 2}};
    (void)state;
    expect(NULL, &three, &two, &two,
           "2 streams reconciled, 0 messages recovered, 5 conflicting, 0 lost");
}

static void nothing_is_called_0_lost_while_a_message_may_be_missing(void **state)
{
    static const struct {
        struct plan_recovery recovery;
        const char *text;
    } rows[] = {
        {{.missing = 3}, "2 streams reconciled, 0 messages recovered, 3 or more lost"},
        {{.unknown = 3}, "2 streams reconciled, 0 messages recovered, an unknown number lost"},
        {{.is_open = true}, "2 streams reconciled, 0 messages recovered, an unknown number lost"},
        {{.awaits_import = true},
         "2 streams reconciled, 0 messages recovered, more may be stranded"},
        {{.missing = 3, .awaits_import = true},
         "2 streams reconciled, 0 messages recovered, 3 or more still stranded"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        const struct copying_state short_one = {.recovery = rows[i].recovery};
        expect(NULL, &nothing, &short_one, &nothing, rows[i].text);
        expect(NULL, &nothing, &nothing, &short_one, rows[i].text);
    }
}

static void a_step_of_an_older_version_makes_the_count_unknown(void **state)
{
    const struct copying_state copied = {.counts = {.there = 5}, .copied = 5};
    (void)state;
    expect(NULL, &copied, &nothing, NULL,
           "2 streams reconciled, an unknown number of messages recovered");
}

static void a_failback_mentions_messages_only_if_it_has_news_of_them(void **state)
{
    const struct copying_state before = {.counts = {.there = 5}};
    const struct copying_state refused = {.counts = {.there = 1, .missing = 4}, .copied = 1};
    (void)state;
    expect("2 streams failed back", &before, &nothing, &before, "2 streams failed back");
    expect("2 streams failed back", &nothing, &nothing, &refused,
           "2 streams failed back, 1 message recovered, 4 refused, 0 lost");
}

static void expect_remarks(struct plan_recovery of_a, struct plan_recovery of_b,
                           const char *expected)
{
    const struct copying_state states[] = {{.recovery = of_a}, {.recovery = of_b}};
    const struct run_options options = {.steps = steps + 1, .step_count = ARRAY_COUNT(states)};
    struct run_report report = {0};
    struct executor exec;
    struct strbuf text;
    char outcome[RUN_OUTCOME_BYTES];
    strbuf_init(&text, alloc_heap());
    assert_true(executor_begin(&exec, &options, &report));
    for (size_t i = 0; i < ARRAY_COUNT(states); i++) {
        const struct copy_tally tally = copy_tally_of(&states[i]);
        const struct plan_step *step = &options.steps[i];
        strbuf_put(&text, copy_tally_json(&tally, (char[COUNTS_BYTES]){0}));
        assert_true(step_values_add(executor_values_of(&exec, i), step, STEP_TALLY, text.text));
        if (plan_recovery_is_short(&states[i].recovery)) {
            assert_true(
                step_values_add(executor_values_of(&exec, i), step, STEP_UNRECOVERED, "true"));
        }
        strbuf_reset(&text);
    }
    run_report_done(&exec);
    assert_string_equal(run_outcome_split(report.text, outcome), expected);
    strbuf_destroy(&text);
    executor_end(&exec);
}

static void a_stream_that_is_not_fully_reconciled_is_named_with_what_is_left(void **state)
{
    const struct plan_recovery whole = {0}, lost = {.missing = 17}, open = {.is_open = true};
    const struct plan_recovery unread = {.missing = 17, .awaits_import = true};
    (void)state;
    expect_remarks(whole, whole, "");
    expect_remarks(whole, lost,
                   "1 STREAM IS NOT FULLY RECONCILED: messages of B are lost, unless "
                   "a gate's folder that was not imported has them");
    expect_remarks(unread, unread,
                   "2 STREAMS ARE NOT FULLY RECONCILED: reconcile A and 1 more with the folders "
                   "that were not read");
    expect_remarks(open, unread,
                   "2 STREAMS ARE NOT FULLY RECONCILED: reconcile B with the folders that were "
                   "not read, and messages of A may be lost");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stream_that_is_not_fully_reconciled_is_named_with_what_is_left),
        cmocka_unit_test(a_message_in_both_the_folders_and_the_tail_mirror_counts_once),
        cmocka_unit_test(a_conflict_that_two_steps_of_a_stream_see_counts_once),
        cmocka_unit_test(nothing_is_called_0_lost_while_a_message_may_be_missing),
        cmocka_unit_test(a_step_of_an_older_version_makes_the_count_unknown),
        cmocka_unit_test(a_failback_mentions_messages_only_if_it_has_news_of_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
