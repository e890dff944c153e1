/*
 * test_lifecycle.c - the rules of a stream's state, and the table of its transitions.
 *
 * FS_GOLDEN_UPDATE=1 writes docs/reference/states.md anew.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/base/array.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/model/strategy.h"

static const struct strategy *const strategies[] = {&strategy_names_kept, &strategy_names_not_kept,
                                                    &strategy_domains};

static bool exists_in(const struct strategy *strategy, enum life_state state)
{
    return !strategy_is_across_domains(strategy) || !life_is(state, LIFE_NEEDS_SUPER_CLUSTER);
}

/* depth: the verbs that may still follow one another. */
static bool reaches_writes(const struct strategy *strategy, enum life_state state, int depth)
{
    bool is_so = life_is(state, LIFE_WRITABLE);
    for (enum plan_verb verb = 0; verb < VERBS && depth > 0 && !is_so; verb++) {
        is_so = life_next(strategy, verb, state) != NULL &&
                reaches_writes(strategy, life_path(strategy, verb, state).end, depth - 1);
    }
    return is_so;
}

/* Unknown is a lack of evidence, which NEXT names (test_advice_mirrors.c), and no state of the servers. */
static void only_a_lost_or_deleted_stream_has_no_way_to_writes(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(strategies); i++) {
        struct strbuf list;
        strbuf_init(&list, alloc_heap());
        for (enum life_state life = LIFE_UNKNOWN + 1; life < LIFE_STATES; life++) {
            if (exists_in(strategies[i], life) && !reaches_writes(strategies[i], life, 3)) {
                STRBUF_PUT(&list, life_info(life)->name, ", ");
            }
        }
        /* Across domains, no meta leader would refuse a second writer if the origin came back. */
        assert_string_equal(list.text, strategy_is_across_domains(strategies[i])
                                           ? "lost, orphaned, deleted, "
                                           : "lost, deleted, ");
        strbuf_destroy(&list);
    }
}

static void no_dead_end_has_a_living_copy(void **state)
{
    (void)state;
    for (unsigned at = 0; at < STREAM_ROLES * STREAM_ROLES * 2; at++) {
        const struct life_evidence evidence = {at % STREAM_ROLES, at / STREAM_ROLES % STREAM_ROLES,
                                               at / STREAM_ROLES / STREAM_ROLES * FACT_AT_GOAL};
        enum life_state life = life_state_of(&evidence);
        /* Only a stream with the origin's name can be a stranger. */
        if ((life == LIFE_LOST || life == LIFE_DELETED) && evidence.mirror != STREAM_IS_STRANGER) {
            assert_true(evidence.origin != STREAM_IS_WRITER && evidence.origin != STREAM_IS_FENCED);
            assert_true(evidence.mirror != STREAM_IS_WRITER && evidence.mirror != STREAM_IS_FENCED);
            assert_int_not_equal(evidence.mirror, STREAM_IS_MIRROR);
        }
    }
}

static void every_row_is_of_a_verb_and_of_states_that_its_strategy_has(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(strategies); i++) {
        for (unsigned at = 0; at < LIFE_STATES * VERBS; at++) {
            const struct life_transition *row = life_next(strategies[i], at % VERBS, at / VERBS);
            if (row != NULL) {
                assert_true(strategy_has_verb(strategies[i], at % VERBS));
                assert_true(exists_in(strategies[i], row->state) &&
                            exists_in(strategies[i], row->goal));
                /* life_path() would not return from a cycle. */
                assert_int_not_equal(life_path(strategies[i], at % VERBS, row->state).steps, 0);
            }
        }
    }
}

static void every_state_follows_from_some_evidence_and_silence_is_unknown(void **state)
{
    bool is_reached[LIFE_STATES] = {0};
    (void)state;
    for (unsigned at = 0; at < STREAM_ROLES * STREAM_ROLES * 32; at++) {
        const struct life_evidence evidence = {at % STREAM_ROLES, at / STREAM_ROLES % STREAM_ROLES,
                                               at / STREAM_ROLES / STREAM_ROLES};
        bool is_silent =
            evidence.origin == STREAM_IS_UNKNOWN ||
            (evidence.mirror == STREAM_IS_UNKNOWN && (evidence.facts & FACT_EMPTIED) == 0);
        is_reached[life_state_of(&evidence)] = true;
        assert_int_equal(life_state_of(&evidence) == LIFE_UNKNOWN, is_silent);
    }
    for (enum life_state life = 0; life < LIFE_STATES; life++) {
        assert_true(is_reached[life]);
    }
}

static void a_failover_ends_as_its_strategy_says(void **state)
{
    (void)state;
    assert_int_equal(life_path(&strategy_names_kept, VERB_FAILOVER, LIFE_DOWN).end,
                     LIFE_UNPROTECTED);
    assert_int_equal(life_path(&strategy_names_not_kept, VERB_FAILOVER, LIFE_DOWN).end,
                     LIFE_PROMOTED);
    assert_int_equal(life_path(&strategy_domains, VERB_FAILOVER, LIFE_DOWN).steps,
                     STEPS_PROMOTE | STEPS_OPEN);
    for (size_t i = 0; i < ARRAY_COUNT(strategies); i++) {
        enum life_state after = life_path(strategies[i], VERB_FAILOVER, LIFE_DOWN).end;
        assert_int_equal(life_path(strategies[i], VERB_FAILBACK, after).end, LIFE_PROTECTED);
        assert_int_equal(life_path(strategies[i], VERB_SWITCHOVER, LIFE_PROTECTED).end,
                         LIFE_PROTECTED);
    }
}

static void a_stream_with_one_subject_of_its_own_is_not_fenced(void **state)
{
    static const struct {
        const char *subjects, *config;
        bool is_fenced;
    } cases[] = {
        {"_FENCED.X.>", "{\"subjects\":[\"_FENCED.X.>\"]}", true},
        {"_FENCED.X.> x._FENCED_", "{\"subjects\":[\"_FENCED.X.>\",\"x._FENCED_\"]}", true},
        {"_FENCED.X.> x.>", "{\"subjects\":[\"_FENCED.X.>\",\"x.>\"]}", false},
        {"x.> _FENCED.X.>", "{\"subjects\":[\"x.>\",\"_FENCED.X.>\"]}", false},
        {NULL, "{}", false}};
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        enum stream_role role =
            stream_role_of(&strategy_names_kept, json_span_text(cases[i].config));
        assert_int_equal(subjects_are_fenced(cases[i].subjects), cases[i].is_fenced);
        assert_int_equal(role == STREAM_IS_FENCED, cases[i].is_fenced);
    }
}

/* ---- the manual's page ---- */

static void put_edge(const struct strategy *strategy, const struct life_transition *row,
                     struct strbuf *out)
{
    static const char *const steps[] = {"fence",
                                        "unfence",
                                        "promote",
                                        "open",
                                        "reconcile",
                                        "delete the old origin",
                                        "recreate it as a copy",
                                        "fence, drain and promote",
                                        "delete the fenced stream",
                                        "recreate the mirror",
                                        "move",
                                        "cancel the move",
                                        "create a mirror"};
    const char *separator = " (";
    strbuf_printf(out, "    s%d --> s%d: %s", row->state, row->goal,
                  steps[__builtin_ctz(row->steps)]);
    for (enum plan_verb verb = 0; verb < VERBS; verb++) {
        if (life_next(strategy, verb, row->state) == row) {
            STRBUF_PUT(out, separator, name_of(&names_plan_verb, verb));
            separator = ", ";
        }
    }
    strbuf_put(out, ")\n");
}

static void put_diagram(const struct strategy *strategy, struct strbuf *out)
{
    bool is_shown[LIFE_STATES] = {0};
    strbuf_printf(out,
                  "\n## %c%s\n\n```mermaid\nstateDiagram-v2\n    s%d --> s%d: the region dies\n",
                  strategy->name[0] & ~0x20, strategy->name + 1, LIFE_PROTECTED, LIFE_DOWN);
    for (unsigned at = 0; at < LIFE_STATES * VERBS; at++) {
        const struct life_transition *row = life_next(strategy, at % VERBS, at / VERBS);
        if (row != NULL && (unsigned)__builtin_ctz(row->verbs) == at % VERBS) {
            put_edge(strategy, row, out);
            is_shown[row->state] = is_shown[row->goal] = true;
        }
    }
    for (enum life_state life = 0; life < LIFE_STATES; life++) {
        if (is_shown[life]) {
            strbuf_printf(out, "    s%d: %s\n", life, life_info(life)->name);
        }
    }
    strbuf_put(out, "```\n");
}

static void put_page(struct strbuf *out)
{
    strbuf_put(
        out,
        "# The states of a stream\n\n"
        "This page is generated from the table that plans and resumed runs follow. A stream "
        "is a pair: the origin, which has the name that applications use, and\n"
        "its mirror. A verb takes its arrows from the stream's state on, so an interrupted "
        "run goes on where it stopped. [Plan and run](../guide/plan-and-run.md) describes the\n"
        "verbs.\n\n| state | meaning | writes work |\n|---|---|---|\n");
    for (enum life_state life = 0; life < LIFE_STATES; life++) {
        bool is_unsure = life == LIFE_UNKNOWN || life_is(life, LIFE_HALFWAY | LIFE_UNEXPECTED);
        const char *otherwise = is_unsure ? "not reliably" : "no";
        strbuf_printf(out, "| %s | %s | %s |\n", life_info(life)->name, life_info(life)->meaning,
                      life_is(life, LIFE_WRITABLE) ? "yes" : otherwise);
    }
    strbuf_put(out, "\n`farshore status` reports a stream between erased and remirroring, or "
                    "moving, as UNFINISHED once its run has ended.\n\n"
                    "Each arrow says what its steps do, and in brackets which verbs take it. A "
                    "state without an arrow into it follows from an outage, an interrupted run or\n"
                    "another client, and one that no diagram shows has no verb. Once an origin is "
                    "erased, a failover gives the name back even with `--no-keep-names`.\n");
    for (size_t i = 0; i < ARRAY_COUNT(strategies); i++) {
        put_diagram(strategies[i], out);
    }
}

static void the_page_of_states_is_up_to_date(void **state)
{
    static char page[1 << 16];
    struct strbuf text;
    bool is_update = getenv("FS_GOLDEN_UPDATE") != NULL;
    FILE *file = fopen(FS_DOCS "/reference/states.md", is_update ? "w" : "r");
    (void)state;
    assert_non_null(file);
    strbuf_init(&text, alloc_heap());
    put_page(&text);
    if (is_update) {
        assert_int_equal(fwrite(text.text, 1, text.length, file), text.length);
    } else {
        assert_true(fread(page, 1, sizeof(page) - 1, file) > 0);
        assert_string_equal(page, text.text);
    }
    assert_int_equal(fclose(file), 0);
    strbuf_destroy(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_lost_or_deleted_stream_has_no_way_to_writes),
        cmocka_unit_test(no_dead_end_has_a_living_copy),
        cmocka_unit_test(every_row_is_of_a_verb_and_of_states_that_its_strategy_has),
        cmocka_unit_test(every_state_follows_from_some_evidence_and_silence_is_unknown),
        cmocka_unit_test(a_failover_ends_as_its_strategy_says),
        cmocka_unit_test(a_stream_with_one_subject_of_its_own_is_not_fenced),
        cmocka_unit_test(the_page_of_states_is_up_to_date),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
