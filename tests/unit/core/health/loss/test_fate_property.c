/*
 * test_fate_property.c - for random deployments, the stated loss contains the true loss, and `check`
 * agrees with the plan.
 *
 * With a seed as its argument, it prints that deployment as requests for real servers instead.
 */
#include <stdlib.h>

#include "farshore/base/text.h"
#include "farshore/core/views/view_streams.h"
#include "support/cmocka_all.h"
#include "support/core/random_deployment.h"
#include "support/random.h"

#define SEEDS 400

static unsigned seed;
static uint32_t reasons_seen, ranges_seen;

/* What happens to a stream in the primary's last second. */
struct ending {
    int lag;       /* sampled writes that no mirror gets */
    int unsampled; /* writes after the last sample */
    enum ready_result by_day;
};

static bool is_origin(const struct store *store)
{
    return store->config.region == STORE_PRIMARY && store->config.origin == NULL;
}

static bool takes_writes(const struct store *store)
{
    return is_origin(store) && !store->is_sealed && !store->config.has_no_subjects;
}

static void expect(bool holds, const struct store *store, const char *what,
                   const struct stream_fate *fate, int truth)
{
    if (!holds) {
        fail_msg("seed %u, %s/%s: %s; stated %lld..%lld, true %d, mirror %s, reasons 0x%x", seed,
                 store->config.account, store->config.name, what, (long long)fate->loss.low,
                 (long long)fate->loss.high, truth, fate->mirror != NULL ? fate->mirror : "none",
                 fate->reasons);
    }
}

static const struct stream_fate *planned_fate(const struct plan *plan, const struct store *store)
{
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        if (text_equal(plan->fates[i].stream, store->config.name) &&
            text_equal(plan->fates[i].account, store->config.account)) {
            return &plan->fates[i];
        }
    }
    fail_msg("seed %u: the plan does not account for %s", seed, store->config.name);
    abort();
}

/* Returns the true loss. A write that a later one displaced on the origin may count or not. */
static int check_stream(const struct store_plan *made, const struct store *store,
                        const struct ending *ending)
{
    const struct stream_fate *fate = planned_fate(made->plan, store);
    const struct plan_stream *moved =
        plan_find_stream(made->plan, store->config.account, store->config.name);
    const char *copy = fate->action == FATE_SOURCED ? fate->sourcer : fate->mirror;
    int truth = store_missing(store, store_find(store->config.account, copy));
    bool displaces = store->config.max_msgs > 0 || store->config.max_per_subject > 0;
    int displaced = displaces ? ending->lag + ending->unsampled : 0;
    bool is_warned = store_guard_state(made, store) != GUARD_GO;
    expect(fate->loss.low <= truth + displaced, store, "the lower bound is too high", fate, truth);
    expect(!fate->loss.is_known || truth <= fate->loss.high, store, "the upper bound is too low",
           fate, truth);
    expect(fate->loss.is_known || is_warned, store, "an unknown loss has no warning", fate, truth);
    expect((moved != NULL && moved->lack == NULL) == (fate->action == FATE_PROMOTE), store,
           "the plan does otherwise", fate, truth);
    expect(moved == NULL || text_equal(moved->mirror, fate->mirror), store,
           "the plan has another mirror", fate, truth);
    if (ending->unsampled == 0) { /* else it is no longer the deployment that `check` saw */
        expect(is_warned == (ending->by_day != READY_GO), store, "check and plan disagree", fate,
               truth);
    }
    reasons_seen |= fate->reasons;
    ranges_seen += fate->loss.is_known && truth > 0 ? 1 : 0;
    return truth;
}

/* The table of streams is ordered by the brief views, and drawn from the full ones. */
static void check_briefs(void)
{
    const struct fate_options options = fate_as_configured(world.model);
    struct stream_fate full, brief;
    size_t next = 0;
    while (fate_next(world.model, &options, &next, &full)) {
        assert_true(view_fate_brief(world.model, next - 1, &options, &brief));
        assert_int_equal(brief.action, full.action);
        assert_int_equal(brief.reasons, full.reasons);
        assert_int_equal(brief.level, full.level);
        assert_ptr_equal(brief.mirror, full.mirror);
        assert_true(full.mirror != NULL ||
                    (brief.loss.low == full.loss.low && brief.loss.high == full.loss.high));
    }
    for (size_t i = 0; i < view_mirrors(world.model); i++) {
        struct mirror_view view;
        struct mirror_brief mirror;
        view_mirror(world.model, i, &view);
        view_mirror_brief(world.model, i, &mirror);
        assert_int_equal(mirror.is_healthy, view.state == MIRROR_CAUGHT_UP &&
                                                !view.is_unprotected && view.holes.number <= 0);
    }
}

static void check_deployment(void)
{
    struct test_random dice = {~(uint64_t)seed};
    struct ending endings[STORE_STREAMS] = {{0}};
    bool has_lag = test_random_below(&dice, 3) == 0;
    random_deployment(seed, test_random_below(&dice, 2) == 0);
    for (unsigned i = 0; has_lag && i < store_count; i++) {
        endings[i].lag = takes_writes(&stores[i]) ? (int)test_random_below(&dice, 3) : 0;
        store_fill(&stores[i], endings[i].lag);
    }
    store_seconds(1);
    check_briefs();
    const struct ready_report *report = store_check();
    for (unsigned i = 0; i < store_count; i++) {
        endings[i].by_day =
            is_origin(&stores[i]) ? store_check_result(report, &stores[i]) : READY_GO;
        endings[i].unsampled = takes_writes(&stores[i]) && test_random_below(&dice, 4) == 0;
        store_fill(&stores[i], endings[i].unsampled);
    }
    if (!has_lag && test_random_below(&dice, 2) == 0) {
        store_replicate(); /* the mirrors are ahead of their origins' last samples */
    }
    store_kill_primary();
    if (test_random_below(&dice, 2) == 0) {
        store_hand_over();
    }
    check_briefs();
    const struct store_plan *made = store_plan(NULL);
    int total = 0;
    if (made->plan->lack != NULL) {
        assert_int_equal(made->plan->stream_count, 0);
        return;
    }
    for (unsigned i = 0; i < store_count; i++) {
        total += is_origin(&stores[i]) ? check_stream(made, &stores[i], &endings[i]) : 0;
    }
    struct total_loss_view shown;
    view_total_loss(world.model, 0, &shown);
    assert_true(made->plan->loss.unknown > 0 || made->plan->loss.high < 0 ||
                total <= made->plan->loss.high);
    assert_int_equal(shown.low, made->plan->loss.low);
    assert_int_equal(shown.high, made->plan->loss.high);
}

static void stated_loss_contains_the_truth_and_check_agrees_with_the_plan(void **state)
{
    const uint32_t not_generated = 1u << FATE_ORIGIN_DELETED | 1u << FATE_EXTERNAL |
                                   1u << FATE_BUCKET | 1u << FATE_NO_LOGIN | 1u << FATE_EXCEPTED |
                                   1u << FATE_ROLLED_BACK | 1u << FATE_CHAINED |
                                   1u << FATE_NO_QUORUM | 1u << FATE_MIRROR_SEALED;
    const uint32_t in_test_sourcing = 1u << FATE_VIRTUAL | 1u << FATE_DERIVED |
                                      1u << FATE_SOURCE_PARTIAL | 1u << FATE_SOURCE_SKIPS;
    const uint32_t in_test_plan_empty = 1u << FATE_EMPTIED | 1u << FATE_EMPTIED_OVER;
    for (seed = 1; seed <= SEEDS; seed++) {
        store_begin(NULL);
        check_deployment();
        store_end(state);
    }
    assert_int_equal(reasons_seen | not_generated | in_test_sourcing | in_test_plan_empty,
                     (1u << FATE_REASONS) - 1);
    assert_true(ranges_seen > SEEDS);
}

int main(int count, char **words)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stated_loss_contains_the_truth_and_check_agrees_with_the_plan),
    };
    if (count == 2) {
        store_begin(stdout);
        random_deployment((unsigned)strtoul(words[1], NULL, 10), false);
        return store_end(NULL);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
