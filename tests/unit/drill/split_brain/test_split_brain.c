/*
 * test_split_brain.c - the drill must notice a failover that was not refused, or for another reason.
 */
#include "support/cmocka_all.h"

#include "drill/split_brain/split_brain.h"

#define GUARD(id, state, waivable)                                                                 \
    "{\"guards\":[{\"id\":\"G7\",\"state\":\"GO\"},{\"id\":\"" id "\",\"state\":\"" state          \
    "\",\"waivable\":" waivable "}]}"
#define END(result, text) "{\"result\":\"" result "\",\"text\":\"" text "\"}"

static struct drill_report report;

static enum fs_status check_plan(const char *plan, int code)
{
    drill_report_init(&report, "split-brain", "split brain");
    return split_brain_check_plan(&report, "failover", json_span_text(plan), code, NULL);
}

static void only_a_stop_of_the_verdict_guard_counts(void **state)
{
    (void)state;
    assert_int_equal(check_plan(GUARD("G1", "STOP", "false"), 2), ST_OK);
    assert_int_equal(report.tables[0].row_count, 1);
    assert_int_equal(check_plan(GUARD("G1", "STOP", "false"), 0), ST_CORRUPT);
    assert_int_equal(check_plan(GUARD("G1", "STOP", "true"), 2), ST_CORRUPT);
    assert_int_equal(check_plan(GUARD("G1", "WARN", "false"), 2), ST_CORRUPT);
    assert_int_equal(check_plan(GUARD("G11", "STOP", "false"), 2), ST_CORRUPT);
}

static void only_a_run_that_it_refused_before_any_step_counts(void **state)
{
    static const struct {
        const char *output;
        int code;
        enum fs_status status;
    } cases[] = {
        {END("REFUSED", "G1 Region verdict"), 3, ST_OK},
        {END("REFUSED", "G11 Confirmation phrase"), 3, ST_CORRUPT},
        {END("STOPPED", "G1 Region verdict"), 2, ST_CORRUPT},
        {"{\"step\":\"fence\"}\n" END("REFUSED", "G1 Region verdict"), 3, ST_CORRUPT},
        {"", 3, ST_CORRUPT},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(split_brain_check_run("failover", cases[i].output, cases[i].code, NULL),
                         cases[i].status);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_stop_of_the_verdict_guard_counts),
        cmocka_unit_test(only_a_run_that_it_refused_before_any_step_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
