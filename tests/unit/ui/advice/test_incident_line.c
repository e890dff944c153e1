/*
 * test_incident_line.c - the incident line at each width, and advice in the console's words.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "ui/advice/advice_words.h"
#include "ui/advice/incident_line.h"
#include "ui/advice/sentence_fit.h"

/* Its first `done` stages are done, `pace_s` apart. */
static struct incident_view incident_at(enum stage done, int64_t pace_s)
{
    struct incident_view view = {.region = "rg1",
                                 .is_over = done == STAGES,
                                 .elapsed_ns = (done * pace_s + 1) * NS_PER_S,
                                 .objective_ns = done <= STAGE_APPLICATIONS ? 300 * NS_PER_S : 0,
                                 .current = done};
    for (enum stage i = 0; i < STAGES; i++) {
        view.stages[i].state = i < done ? STAGE_DONE : STAGE_PENDING;
        view.stages[i].after_ns = i < done ? (i + 1) * pace_s * NS_PER_S : -1;
    }
    return view;
}

static const char *drawn(struct incident_view view, int cols)
{
    static char text[256];
    struct theme theme;
    struct grid grid;

    theme_init(&theme);
    grid_init(&grid, alloc_heap());
    grid.is_ascii = true;
    assert_true(grid_resize(&grid, cols, 1));
    struct area area = grid_area(&grid, &theme);
    struct line line = line_begin(&area, 0);
    incident_line_draw(&line, &view);
    size_t used = 0;
    for (int x = 0; x < cols; x++) {
        text[x] = grid_cell(&grid, x, 0)->text[0];
        used = text[x] != ' ' ? (size_t)x + 1 : used;
    }
    text[used] = '\0';
    grid_destroy(&grid);
    return text;
}

static void a_narrow_screen_drops_only_the_oldest_stage(void **state)
{
    (void)state;
    assert_string_equal(
        drawn(incident_at(STAGE_FAILED_OVER, 20), 79),
        "0:21 of RTO 5:00  detected 0:20  [failover]  apps  return  reconcile  failback");
    assert_string_equal(drawn(incident_at(STAGE_RECONCILED, 20), 79),
                        "T+1:21  failover 0:40  apps 1:00  return 1:20  [reconcile]  failback");
    assert_string_equal(
        drawn(incident_at(STAGES, 20), 79),
        "OVER  failover 0:40  apps 1:00  return 1:20  reconcile 1:40  failback 2:00");
}

static void a_wide_screen_has_the_same_names(void **state)
{
    (void)state;
    assert_string_equal(drawn(incident_at(STAGE_RECONCILED, 20), 119),
                        "INCIDENT 1:21  detected 0:20  failover 0:40  apps 1:00  return 1:20  "
                        "[next: reconcile]  failback");
}

static void a_sentence_gives_up_only_as_much_of_a_name_as_it_must(void **state)
{
    static const char whole[] = "check mirror logistics-carrier-integration-events-fr-v2: stalled";
    struct theme theme;
    struct grid grid;
    (void)state;
    theme_init(&theme);
    grid_init(&grid, alloc_heap());
    assert_true(grid_resize(&grid, 80, 1));
    struct area area = grid_area(&grid, &theme);
    for (int cols = 20; cols <= 80; cols++) {
        char text[SEGMENT_BYTES];
        text_copy(text, sizeof(text), whole);
        sentence_fit(&area, text, cols);
        if (cols < 42 || cols >= (int)strlen(whole)) {
            assert_string_equal(text, whole);
        } else {
            assert_int_equal(grid_text_cols(text, false), cols);
            assert_non_null(strstr(text, "check mirror log"));
            assert_non_null(strstr(text, "v2: stalled"));
        }
    }
    grid_destroy(&grid);
}

static void what_is_late_and_what_is_next_stay_longest(void **state)
{
    struct incident_view view = incident_at(STAGE_RECONCILED, 1500);
    (void)state;
    view.stages[STAGE_FAILED_OVER].is_late = true;
    assert_string_equal(drawn(view, 46), "T+1:40:01  failover 50:00 LATE  [reconcile]");
    assert_string_equal(drawn(view, 14), "[reconcile]");
}

static void shell_commands_become_keys_and_commands(void **state)
{
    static const char *const rows[][2] = {
        {"reconnect it with `farshore plan nudge`: asleep", "reconnect it with [n]: asleep"},
        {"then run `farshore plan nudge`", "then press [n]"},
        {"`farshore plan return` shows how", ":return shows how"},
        {"`farshore run fence --from rg-2 --streams A`", ":fence from rg-2 A"},
        {"`farshore plan reconcile --import FILE`", ":reconcile import FILE"},
        {"`farshore plan failover --stream-config F`",
         "`farshore plan failover --stream-config F`"},
        {"`farshore plan repair`, `farshore keep`", "`farshore plan repair`, `farshore keep`"},
        {"cut off: `farshore plan nud", "cut off: `farshore plan nud"},
    };
    char text[96];
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_int_equal(advice_for_console(rows[i][0], "nudge", "[n]", text, sizeof(text)), i < 2);
        assert_string_equal(text, rows[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_narrow_screen_drops_only_the_oldest_stage),
        cmocka_unit_test(a_wide_screen_has_the_same_names),
        cmocka_unit_test(a_sentence_gives_up_only_as_much_of_a_name_as_it_must),
        cmocka_unit_test(what_is_late_and_what_is_next_stay_longest),
        cmocka_unit_test(shell_commands_become_keys_and_commands),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
