/*
 * test_step_copy.c - what counts as progress of a copy, whose successor takes writes all the while.
 *
 * The linker gives us what comparing finds (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include "actions/reconcile/copying.h"
#include "actions/steps/step_state.h"

static struct copying_state found;
static enum fs_status end;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_copying_compare(struct copying *copying, struct err *err);
void __wrap_copying_state(const struct copying *copying, struct copying_state *out);

enum fs_status __wrap_copying_compare(struct copying *copying, struct err *err)
{
    (void)copying;
    (void)err;
    found.read += 100;
    return end;
}

void __wrap_copying_state(const struct copying *copying, struct copying_state *out)
{
    (void)copying;
    *out = found;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* Does a second look show progress? Something is missing all the while. */
static bool goes_on(enum fs_status status)
{
    const struct plan_step step = {.kind = DO_COPY, .stream = "OLD", .expect = "HEIR"};
    struct step_ctx ctx = {.step = &step,
                           .state = &(struct step_copy){.copying = (struct copying *)&found}};
    end = status;
    found = (struct copying_state){.counts = {.all = 1, .missing = 1}};
    assert_int_not_equal(step_ops_copy.check(&ctx), STEP_CHECK_YES);
    uint64_t before = ctx.progress;
    assert_int_not_equal(step_ops_copy.check(&ctx), STEP_CHECK_YES);
    return ctx.progress > before;
}

static void only_what_is_still_compared_makes_progress_by_reading(void **state)
{
    (void)state;
    assert_true(goes_on(ST_TIMEOUT)); /* it broke off, and goes on where it was */
    assert_false(goes_on(ST_OK));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_what_is_still_compared_makes_progress_by_reading),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
