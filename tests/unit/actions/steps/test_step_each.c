/*
 * test_step_each.c - how many items run at a time.
 *
 * The linker gives each thread a clock of its own, which only its items advance (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include "actions/steps/step_each.h"
#include "farshore/base/clock.h"

#define COUNT 400
#define SETTLED 200 /* from this item on, the width has followed the items' time */

static struct world {
    int64_t item_ns;
    size_t company; /* those items wait until so many have run at once */
    atomic_size_t running, most, done;
} world;

static thread_local int64_t now_ns;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int64_t __wrap_clock_mono_ns(void)
{
    return now_ns;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static bool work(void *context, size_t item)
{
    size_t running = ++world.running, most = world.most;
    (void)context;
    while (item >= SETTLED && running > most &&
           !atomic_compare_exchange_weak(&world.most, &most, running)) {
    }
    clock_sleep_ns(NS_PER_MS);
    for (int i = 0; item >= SETTLED && world.most < world.company && i < 10000; i++) {
        clock_sleep_ns(NS_PER_MS);
    }
    now_ns += world.item_ns;
    world.running--;
    world.done++;
    return true;
}

/* Returns the most items that ran at once in the end. */
static size_t run(int64_t item_ns, size_t company)
{
    atomic_int spare = STEP_SPARE_THREADS;
    world = (struct world){.item_ns = item_ns, .company = company};
    assert_int_equal(step_each(&spare, COUNT, work, NULL), COUNT);
    assert_int_equal(world.done, COUNT);
    assert_int_equal(spare, STEP_SPARE_THREADS);
    return world.most;
}

static void quick_items_use_all_threads(void **state)
{
    (void)state;
    assert_true(run(200 * NS_PER_MS, 100) >= 100);
}

static void slow_items_run_few_at_a_time(void **state)
{
    (void)state;
    assert_in_range(run(3 * NS_PER_S, 0), 1, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(quick_items_use_all_threads),
        cmocka_unit_test(slow_items_run_few_at_a_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
