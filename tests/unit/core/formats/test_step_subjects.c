/*
 * test_step_subjects.c - the subjects that step kinds declare.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/formats/step_subjects.h"
#include "support/core/plan_world.h"

static void every_placeholder_has_a_value(void **state)
{
    (void)state;
    const struct subject_names names = {"S", "E", "C", "A", "O", "I", "T", "F", "P", "R", "U"};
    const struct step_subjects *declared = NULL;
    char subject[PERMISSION_SUBJECT_BYTES];
    size_t count = 0;
    for (; (declared = step_subjects_at(count)) != NULL; count++) {
        for (const struct step_subject *entry = declared->list; entry->pattern != NULL; entry++) {
            assert_true(step_subject_fill(entry->pattern, &names, subject));
            assert_null(strpbrk(subject, "{} "));
        }
    }
    assert_int_equal(count, PLAN_KINDS + 4);
    assert_true(step_subject_fill("a.{expect}.{consumer}.>", &names, subject));
    assert_string_equal(subject, "a.E.C.>");
    assert_false(step_subject_fill("a.{tail}", &(struct subject_names){.stream = "S"}, subject));
}

static void a_kind_includes_its_own_subjects_and_the_reads_of_planning(void **state)
{
    (void)state;
    assert_true(step_subjects_include(DO_FENCE, "$JS.API.STREAM.UPDATE.A"));
    assert_true(step_subjects_include(DO_FENCE, "$JS.API.CONSUMER.LIST.A"));
    assert_false(step_subjects_include(DO_FENCE, "$JS.API.STREAM.DELETE.A"));
    assert_false(step_subjects_include(DO_FENCE, "orders.new"));
    assert_true(step_subjects_include(DO_COPY, "$KV.CONFIG.key"));
    assert_false(step_subjects_include(DO_COPY, "$JS.API.STREAM.RESTORE.A"));
}

static void check_plan(const struct plan *plan, size_t *count)
{
    char subject[PERMISSION_SUBJECT_BYTES];
    for (const struct plan_step *step = plan->steps; step < plan->steps + plan->step_count;
         step++) {
        const struct step_subjects *declared = step_subjects_of(step->kind);
        const struct subject_names names = {.stream = step->stream, .consumer = step->consumer};
        bool is_declared = step->subject == NULL || declared->probes;
        for (const struct step_subject *entry = declared->list;
             !is_declared && entry->pattern != NULL; entry++) {
            is_declared = step_subject_fill(entry->pattern, &names, subject) &&
                          permission_covers(subject, step->subject);
        }
        if (!is_declared) {
            fail_msg("%s does not declare %s", step->id, step->subject);
        }
        (*count)++;
    }
}

static void planned_requests_are_declared_with_their_stream(void **state)
{
    static const char *const versions[] = {"2.10.27", "2.15.2"};
    size_t count = 0;
    for (size_t i = 0; i < 8; i++) {
        plan_world_begin(versions[i % 2], 7);
        plan_world_consumer("worker", 5, 5, "{\"durable_name\":\"worker\"}");
        if ((i & 2) != 0) {
            plan_world_kill(false);
        }
        for (enum plan_verb verb = 0; verb < VERBS; verb++) {
            const struct plan_request request = {
                .verb = verb, .keeps_names = i >= 4 && verb_has(verb, VERB_TAKES_KEEP_NAMES)};
            struct plan *plan = plan_make(world.model, &plan_world_told, &request, alloc_heap());
            check_plan(plan, &count);
            plan_destroy(plan);
        }
        plan_world_end(state);
    }
    assert_true(count > 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_placeholder_has_a_value),
        cmocka_unit_test(a_kind_includes_its_own_subjects_and_the_reads_of_planning),
        cmocka_unit_test(planned_requests_are_declared_with_their_stream),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
