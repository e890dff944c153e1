/*
 * test_incident_line.c - the incident line at each width, and advice in the console's words.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "ui/advice/advice_words.h"
#include "ui/advice/incident_line.h"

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

static void all_six_stages_fit_a_narrow_screen(void **state)
{
    (void)state;
    assert_string_equal(
        drawn(incident_at(STAGE_FAILED_OVER, 20), 80),
        "0:21 of RTO 5:00  down 0:20  [failover]  apps  back  reconciled  protected");
    assert_string_equal(
        drawn(incident_at(STAGE_APPLICATIONS, 20), 80),
        "0:41 of RTO 5:00  down 0:20  failover 0:40  [apps]  back  reconciled  protected");
    assert_string_equal(
        drawn(incident_at(STAGE_RECONCILED, 20), 80),
        "T+1:21  down 0:20  failover 0:40  apps 1:00  back 1:20  [reconcile]  protected");
    assert_string_equal(
        drawn(incident_at(STAGES, 20), 80),
        "down 0:20  failover 0:40  apps 1:00  back 1:20  reconciled 1:40  protected 2:00");
}

static void a_wide_screen_has_the_full_words(void **state)
{
    (void)state;
    assert_string_equal(drawn(incident_at(STAGE_RECONCILED, 20), 119),
                        "INCIDENT 1:21  detected 0:20  failed over 0:40  apps working 1:00  "
                        "region back 1:20  [next: reconcile]  protected again");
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
        cmocka_unit_test(all_six_stages_fit_a_narrow_screen),
        cmocka_unit_test(a_wide_screen_has_the_full_words),
        cmocka_unit_test(what_is_late_and_what_is_next_stay_longest),
        cmocka_unit_test(shell_commands_become_keys_and_commands),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
