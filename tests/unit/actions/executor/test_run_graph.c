/*
 * test_run_graph.c - lanes, batches and stages of plans.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/executor/run_graph.h"
#include "farshore/base/strbuf.h"

#define STEP(of_kind, of_id, of_stream)                                                            \
    {.kind = (of_kind), .id = (of_id), .account = "APP", .stream = (of_stream)}

/* Each step's lane as a digit; a blank between batches, and a bar between stages. */
static void assert_graph(const struct plan_step *steps, size_t count, const char *expected)
{
    struct run_graph graph;
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    assert_true(run_graph_make(&graph, steps, count));
    for (size_t i = 0; i < graph.batch_count; i++) {
        const struct run_batch *batch = &graph.batches[i];
        strbuf_put(&text, i == 0 ? "" : batch->begins_stage ? "|" : " ");
        for (size_t k = batch->first; k < batch->end; k++) {
            strbuf_printf(&text, "%zu", graph.nodes[k].lane);
        }
    }
    assert_string_equal(text.text, expected);
    strbuf_destroy(&text);
    run_graph_end(&graph);
}

#define ASSERT_GRAPH(steps, expected)                                                              \
    assert_graph((steps), sizeof(steps) / sizeof((steps)[0]), (expected))

static void a_failover_has_barriers_only_at_the_steps_of_the_whole_run(void **state)
{
    const struct plan_step steps[] = {
        STEP(DO_RESCUE, "rescue", NULL),
        STEP(DO_ANNOUNCE, "announce.n1", NULL),
        STEP(DO_FENCE, "fence.A", "A"),
        STEP(DO_FENCE, "fence.B", "B"),
        STEP(DO_KEEP, "keep", NULL),
        STEP(DO_PROMOTE, "promote.A", "MA"),
        STEP(DO_PROMOTE, "promote.B", "MB"),
        STEP(DO_CONSUMER, "consumer.A.B", "MA"),
        STEP(DO_VERIFY, "verify.A", "MA"),
        STEP(DO_VERIFY, "verify.B", "MB"),
        STEP(DO_FLIP, "flip.route53", NULL),
        STEP(DO_FOLLOW, "follow.FARSHORE_JOURNAL", "FARSHORE_JOURNAL"),
        STEP(DO_FOLLOW, "follow.KV_FARSHORE_LOCK", "KV_FARSHORE_LOCK")};
    (void)state;
    ASSERT_GRAPH(steps, "0|0|1 2|0|1 2 11 2|0|0|0");
}

static void a_pair_stays_one_lane_when_its_roles_are_reversed(void **state)
{
    const struct plan_step steps[] = {
        STEP(DO_HOLD, "hold.A", "TAIL_A"),   STEP(DO_HOLD, "hold.B", "TAIL_B"),
        STEP(DO_ERASE, "erase.A", "A"),      STEP(DO_FENCE, "fence.MA", "MA"),
        STEP(DO_PROMOTE, "promote.MA", "A"), STEP(DO_ERASE, "erase.B", "B"),
        STEP(DO_PROMOTE, "promote.MB", "B"), STEP(DO_PROVE, "prove.MA", "KV_FARSHORE_LOCK"),
        STEP(DO_REMOVE, "remove.MA", "MA"),  STEP(DO_PROVE, "prove.MB", "KV_FARSHORE_LOCK")};
    (void)state;
    ASSERT_GRAPH(steps, "1 2|111 22 11 2");
}

static void one_name_in_two_accounts_is_two_lanes(void **state)
{
    const struct plan_step steps[] = {STEP(DO_FENCE, "fence.APP/A", "A"),
                                      {.kind = DO_FENCE,
                                       .id = "fence.other.account/A",
                                       .account = "other.account",
                                       .stream = "A"},
                                      STEP(DO_PROMOTE, "promote.APP/A", "MA")};
    (void)state;
    ASSERT_GRAPH(steps, "1 2 1");
}

static void every_comparison_ends_before_the_first_fence(void **state)
{
    struct plan_step steps[] = {STEP(DO_DRAIN, "compare.A", "A"), STEP(DO_DRAIN, "compare.B", "B"),
                                STEP(DO_FENCE, "fence.B", "B"), STEP(DO_DRAIN, "drain.B", "B"),
                                STEP(DO_FENCE, "fence.A", "A")};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        steps[i].values[steps[i].value_count++] = (struct plan_value){PLAN_BEFORE, "true"};
    }
    ASSERT_GRAPH(steps, "1 2|22 1");
    assert_graph(steps, 0, "");
}

#define KUBE(of_kind, more)                                                                        \
    {.kind = (of_kind),                                                                            \
     .id = "kube-step.shop/web",                                                                   \
     .body =                                                                                       \
         "{\"api\":\"a/v1\",\"resource\":\"r\",\"namespace\":\"shop\",\"name\":\"web\"" more "}"}

/* PHASE@POSITION of each Kubernetes step; "?" marks an optional one, and "!" one that needs the streams. */
static void assert_phases(const struct plan_step *steps, size_t count, const char *expected)
{
    struct run_graph graph;
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    assert_true(run_graph_make(&graph, steps, count));
    for (size_t i = 0; i < graph.kube_count; i++) {
        const struct run_kube_node *node = &graph.kube[i];
        assert_int_equal(graph.nodes[node->step].kube, i);
        strbuf_printf(&text, "%s%zu@%zu%s%s", i > 0 ? " " : "", node->phase, node->position,
                      node->is_optional ? "?" : "", node->needs_streams ? "!" : "");
    }
    assert_string_equal(text.text, expected);
    strbuf_destroy(&text);
    run_graph_end(&graph);
}

static void kubernetes_steps_start_after_the_rescue_and_add_no_barrier(void **state)
{
    const struct plan_step steps[] = {
        STEP(DO_RESCUE, "rescue", NULL), KUBE(DO_KUBE_FREEZE, ",\"optional\":true"),
        KUBE(DO_KUBE_FREEZE, ""),        STEP(DO_FENCE, "fence.A", "A"),
        KUBE(DO_KUBE_REFRESH, ""),       STEP(DO_FENCE, "fence.B", "B"),
        STEP(DO_KEEP, "keep", NULL),     STEP(DO_PROMOTE, "promote.A", "MA"),
        KUBE(DO_KUBE_SCALE, ""),         KUBE(DO_KUBE_SCALE, ""),
        KUBE(DO_KUBE_READY, ""),         STEP(DO_FLIP, "flip.route53", NULL),
        KUBE(DO_KUBE_UNFREEZE, ""),      STEP(DO_ERASE, "erase.A", "A")};
    (void)state;
    ASSERT_GRAPH(steps, "0|1 2|0|1|0|1");
    assert_phases(steps, 14, "0@1? 0@1 1@1 2@1 2@1 3@1 4@13!");
}

static void a_freeze_waits_for_the_comparisons_and_an_unfreeze_for_the_streams(void **state)
{
    struct plan_step steps[] = {KUBE(DO_KUBE_FREEZE, ""), STEP(DO_DRAIN, "compare.A", "A"),
                                STEP(DO_FENCE, "fence.A", "A"), KUBE(DO_KUBE_UNFREEZE, ""),
                                STEP(DO_ERASE, "erase.A", "A")};
    (void)state;
    steps[1].values[steps[1].value_count++] = (struct plan_value){PLAN_BEFORE, "true"};
    ASSERT_GRAPH(steps, "1|1|1");
    assert_phases(steps, 5, "0@2 1@4!");
}

static void each_wave_of_freezes_is_a_phase_and_a_verify_follows_the_unfreezes(void **state)
{
    const struct plan_step steps[] = {KUBE(DO_KUBE_FREEZE, ""),
                                      KUBE(DO_KUBE_FREEZE, ",\"wave\":2"),
                                      KUBE(DO_KUBE_FREEZE, ",\"wave\":2,\"optional\":true"),
                                      STEP(DO_FENCE, "fence.A", "A"),
                                      KUBE(DO_KUBE_HOLD, ""),
                                      KUBE(DO_KUBE_SCALE, ""),
                                      STEP(DO_FLIP, "flip.route53", NULL),
                                      KUBE(DO_KUBE_UNFREEZE, ""),
                                      KUBE(DO_KUBE_VERIFY, "")};
    (void)state;
    assert_phases(steps, 9, "0@0 1@0 1@0? 2@0 3@0 4@8! 5@9!");
}

static void a_stream_gets_its_sources_when_those_have_their_names(void **state)
{
    struct plan_step steps[] = {STEP(DO_CLONE, "mirror.LARGE", "LARGE"),
                                STEP(DO_CLONE, "mirror.A", "A"), STEP(DO_CLONE, "mirror.B", "B"),
                                STEP(DO_CLONE, "mirror.SUM", "SUM"),
                                STEP(DO_ATTACH, "attach.SUM", "SUM")};
    struct run_graph graph;
    (void)state;
    steps[2].account = "OTHER";
    steps[4].body =
        "{\"sources\":[{\"name\":\"A\"},{\"name\":\"B\",\"external\":{}},{\"name\":\"C\"}]}";
    ASSERT_GRAPH(steps, "1 2 3 4 4");
    assert_true(run_graph_make(&graph, steps, sizeof(steps) / sizeof(steps[0])));
    assert_int_equal(graph.batches[4].source_count, 2);
    assert_int_equal(graph.batches[4].sources[0], 1);
    assert_int_equal(graph.batches[4].sources[1], 2);
    run_graph_end(&graph);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failover_has_barriers_only_at_the_steps_of_the_whole_run),
        cmocka_unit_test(a_pair_stays_one_lane_when_its_roles_are_reversed),
        cmocka_unit_test(one_name_in_two_accounts_is_two_lanes),
        cmocka_unit_test(a_stream_gets_its_sources_when_those_have_their_names),
        cmocka_unit_test(every_comparison_ends_before_the_first_fence),
        cmocka_unit_test(kubernetes_steps_start_after_the_rescue_and_add_no_barrier),
        cmocka_unit_test(a_freeze_waits_for_the_comparisons_and_an_unfreeze_for_the_streams),
        cmocka_unit_test(each_wave_of_freezes_is_a_phase_and_a_verify_follows_the_unfreezes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
