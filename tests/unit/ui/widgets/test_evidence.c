/*
 * test_evidence.c - verdicts, witnesses, loss and next step as they are drawn, from views alone.
 *
 * Goldens are in tests/golden/ui/views-*; FS_GOLDEN_UPDATE=1 writes them anew.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/base/duration.h"
#include "farshore/base/strbuf.h"

#include "support/ui/situations.h"
#include "ui/term/grid.h"
#include "ui/widgets/row_view.h"
#include "ui/widgets/screen.h"

enum look {
    LOOK_UTF8,
    LOOK_ASCII,
    LOOK_MONO
};

struct canvas {
    struct grid grid;
    struct theme theme;
    struct area area;
};

static void canvas_init(struct canvas *canvas, int cols, int rows, enum look look)
{
    theme_init(&canvas->theme);
    if (look == LOOK_MONO) {
        theme_make_mono(&canvas->theme);
    }
    grid_init(&canvas->grid, alloc_heap());
    assert_true(grid_resize(&canvas->grid, cols, rows));
    canvas->grid.is_ascii = look != LOOK_UTF8;
    canvas->area = grid_area(&canvas->grid, &canvas->theme);
}

static void compare(const char *path, const struct strbuf *got)
{
    char *wanted = calloc(1, 1 << 16);
    FILE *file;

    if (getenv("FS_GOLDEN_UPDATE") != NULL) {
        file = fopen(path, "wb");
        assert_non_null(file);
        assert_int_equal(fwrite(got->text, 1, got->length, file), got->length);
        fclose(file);
    }
    file = fopen(path, "rb");
    if (file != NULL) {
        wanted[fread(wanted, 1, (1 << 16) - 1, file)] = '\0';
        fclose(file);
    }
    if (strcmp(wanted, got->text) != 0) {
        print_error("%s differs; FS_GOLDEN_UPDATE=1 writes it anew. Got:\n%s\n", path, got->text);
    }
    assert_string_equal(wanted, got->text);
    free(wanted);
}

static void draw_quorum(const struct top_facts *facts, const struct area *area, int row)
{
    struct segment parts[QUORUM_SEGMENTS];
    struct line line = line_begin(area, row);

    top_quorum_segments(facts, parts);
    line_segments(&line, parts, QUORUM_SEGMENTS, 2);
}

/* Lines 2 and 3, the quorum, the panel in a few rows, then the page's blocks. */
static void draw_views(const struct situation_views *views, const struct area *area)
{
    struct area panel = area_part(area, 0, 3, area->cols, 4);
    int y = 8;

    top_verdict_draw(&views->top, area, 0);
    top_next_draw(&views->top, area, 1, false);
    draw_quorum(&views->top, area, 2);
    (void)evidence_rows_draw(&views->evidence, &panel);
    y = evidence_region_draw(&views->evidence, area, y);
    y = evidence_own_draw(&views->own, area, y);
    (void)evidence_write_draw(&views->write, area, y);
}

static void shoot(const struct situation_views *views, int cols, int rows, enum look look)
{
    static const char *const looks[] = {"utf8", "ascii", "mono"};
    struct canvas canvas;
    struct strbuf text;
    char path[512];

    canvas_init(&canvas, cols, rows, look);
    draw_views(views, &canvas.area);
    strbuf_init(&text, alloc_heap());
    if (look == LOOK_MONO) {
        grid_dump_roles(&canvas.grid, &text);
    } else {
        grid_dump(&canvas.grid, &text);
    }
    (void)snprintf(path, sizeof(path), "%s/views-%s-%dx%d-%s.txt", FS_GOLDEN_DIR, views->name, cols,
                   rows, looks[look]);
    compare(path, &text);
    strbuf_destroy(&text);
    grid_destroy(&canvas.grid);
}

static void every_situation_is_read_at_every_size(void **state)
{
    static struct situation_views views;

    (void)state;
    for (int i = 0; i < SITUATIONS; i++) {
        situation_make((enum situation)i, &views);
        for (int look = LOOK_UTF8; look <= LOOK_MONO; look++) {
            shoot(&views, 120, 36, (enum look)look);
            shoot(&views, 80, 36, (enum look)look);
            shoot(&views, 40, 12, (enum look)look);
        }
    }
}

static void nothing_leaves_its_cells_at_any_size(void **state)
{
    static struct situation_views views;

    (void)state;
    for (int i = 0; i < SITUATIONS; i++) {
        situation_make((enum situation)i, &views);
        for (int cols = 1; cols <= 130; cols++) {
            for (int rows = 1; rows <= 30; rows += 7) {
                struct canvas canvas;
                canvas_init(&canvas, cols, rows, LOOK_ASCII);
                draw_views(&views, &canvas.area);
                if (views.top.trouble > 0 || views.top.own_link == VERDICT_BLIND) {
                    assert_in_range(grid_cell(&canvas.grid, 0, 0)->role, ROLE_HEADLINE_UNKNOWN,
                                    ROLE_HEADLINE_CRIT);
                }
                grid_destroy(&canvas.grid);
            }
        }
    }
}

/* The text of a row of a canvas, trailing blanks and all. */
static const char *row_text(const struct canvas *canvas, int row)
{
    static char text[1024];

    text[0] = '\0';
    for (int x = 0; x < canvas->grid.cols; x++) {
        (void)strcat(text, grid_cell(&canvas->grid, x, row)->text);
    }
    return text;
}

static const char *verdict_line(const struct top_facts *facts, int cols)
{
    static char text[1024];
    struct canvas canvas;

    canvas_init(&canvas, cols, 1, LOOK_ASCII);
    top_verdict_draw(facts, &canvas.area, 0);
    (void)strcpy(text, row_text(&canvas, 0));
    grid_destroy(&canvas.grid);
    return text;
}

static const char *next_line(const struct top_facts *facts, int cols)
{
    static char text[1024];
    struct canvas canvas;

    canvas_init(&canvas, cols, 1, LOOK_ASCII);
    top_next_draw(facts, &canvas.area, 0, false);
    (void)strcpy(text, row_text(&canvas, 0));
    grid_destroy(&canvas.grid);
    return text;
}

static const char *quorum_line(const struct top_facts *facts, int cols)
{
    static char text[1024];
    struct canvas canvas;

    canvas_init(&canvas, cols, 1, LOOK_ASCII);
    draw_quorum(facts, &canvas.area, 0);
    (void)strcpy(text, row_text(&canvas, 0));
    grid_destroy(&canvas.grid);
    return text;
}

static void the_verdict_goes_last(void **state)
{
    static struct situation_views views;

    (void)state;
    situation_make(SITUATION_DOWN_WITH_DISSENT, &views);
    for (int cols = 14; cols <= 130; cols++) {
        const char *line = verdict_line(&views.top, cols);
        assert_true(strstr(line, "rg1 is DOWN for 00:38") != NULL ||
                    strstr(line, "rg1 DOWN 00:38") != NULL);
    }
    assert_non_null(strstr(verdict_line(&views.top, 120), "00:38, 5 of 6 signals agree"));
    assert_non_null(strstr(verdict_line(&views.top, 120), "confidence MEDIUM"));
    assert_non_null(strstr(verdict_line(&views.top, 80), "5/6 signals"));
}

static void further_regions_in_trouble_are_named_or_counted(void **state)
{
    static struct situation_views views;

    (void)state;
    situation_make(SITUATION_TWO_DOWN, &views);
    assert_non_null(strstr(verdict_line(&views.top, 120), "also rg3 DOWN, rg2 DEGRADED"));
    assert_non_null(strstr(verdict_line(&views.top, 40), "+2"));
    for (int cols = 22; cols < 130; cols++) { /* never silently left out */
        const char *line = verdict_line(&views.top, cols);
        assert_true(strstr(line, "+2") != NULL || strstr(line, "rg2 DEGRADED") != NULL);
    }
}

static void loss_is_never_zero_when_it_is_unknown(void **state)
{
    struct total_loss_view loss = {.mirrors = 12, .unknown = 12, .high = -1};
    char text[160];

    (void)state;
    assert_int_equal(total_loss_text(&loss, AT_RISK_LABEL, text, sizeof(text)), ROLE_UNKNOWN);
    assert_string_equal(text, "at risk: UNKNOWN (12 of 12 mirrors)");
    loss = (struct total_loss_view){.mirrors = 12, .unknown = 2, .low = 1204, .high = 1814};
    (void)total_loss_text(&loss, AT_RISK_LABEL, text, sizeof(text));
    assert_string_equal(text, "at risk: 1,204 messages (up to 1,814), 2 of 12 mirrors UNKNOWN");
    loss.high = -1;
    loss.unknown = 0;
    loss.growing_per_s = 320;
    (void)total_loss_text(&loss, AT_RISK_LABEL, text, sizeof(text));
    assert_string_equal(text, "at risk: 1,204 or more messages +320/s");
}

static void streams_lost_whole_are_said_whatever_is_known_of_the_rest(void **state)
{
    (void)state;
    char text[160];
    struct total_loss_view loss = {.mirrors = 2, .unknown = 2, .high = -1, .bare = 1};

    (void)total_loss_text(&loss, AT_RISK_LABEL, text, sizeof(text));
    assert_string_equal(text, "at risk: UNKNOWN (2 of 2 mirrors), 1 stream has no mirror");
    total_loss_brief(&loss, AT_RISK_LABEL, 80, text, sizeof(text));
    assert_string_equal(text, "at risk: UNKNOWN, 1 stream unmirrored");
    loss = (struct total_loss_view){.mirrors = 2, .low = 3, .high = 9, .bare = 4};
    (void)total_loss_text(&loss, AT_RISK_LABEL, text, sizeof(text));
    assert_string_equal(text, "at risk: 3 messages (up to 9), 4 streams have no mirror");
}

static void loss_is_shown_only_in_doubt_and_the_quorum_always(void **state)
{
    static struct situation_views views;

    (void)state;
    situation_make(SITUATION_WELL, &views);
    (void)strcpy(views.top.fatal, "rg1");
    for (int cols = 46; cols <= 130; cols++) {
        assert_non_null(strstr(quorum_line(&views.top, cols), "would NOT survive losing rg1"));
    }
    assert_null(strstr(verdict_line(&views.top, 120), "at risk"));
    situation_make(SITUATION_TWO_DOWN, &views);
    assert_non_null(strstr(verdict_line(&views.top, 120), "NO QUORUM"));
    assert_non_null(strstr(verdict_line(&views.top, 40), "NO QUORUM"));
    assert_non_null(strstr(verdict_line(&views.top, 200), "2 of 12 mirrors UNKNOWN"));
    assert_non_null(strstr(verdict_line(&views.top, 70), "at risk: 1,204+ msgs, 2 UNKNOWN"));
    situation_make(SITUATION_DOWN_WITH_DISSENT, &views);
    assert_non_null(
        strstr(verdict_line(&views.top, 120), "at risk: 1,204 messages (up to 1,814) +320/s"));
    assert_non_null(strstr(verdict_line(&views.top, 80), "at risk: 1,204-1,814 msgs, rising"));
    assert_non_null(strstr(verdict_line(&views.top, 40), "at risk: 1,204-1,814"));
    assert_non_null(strstr(quorum_line(&views.top, 80), "no further server may fail"));
    assert_null(strstr(next_line(&views.top, 200), "would lose")); /* the headline has it */
    assert_non_null(strstr(next_line(&views.top, 40), "fail over to rg2"));
}

static void a_partial_failover_keeps_what_is_still_at_risk(void **state)
{
    static struct situation_views views;

    (void)state;
    situation_make(SITUATION_DOWN_WITH_DISSENT, &views);
    views.top.outage = (struct outage_view){.service.in_outage = 39,
                                            .failed_over_to = "rg2",
                                            .is_partial = true,
                                            .is_unprotected = true,
                                            .stranded_in = "rg1",
                                            .stranded = {13, 36}};
    views.top.loss = (struct total_loss_view){.mirrors = 38, .bare = 1, .low = 618, .high = 1102};
    assert_non_null(strstr(verdict_line(&views.top, 80),
                           "partly failed over   13-36 stranded   at risk: 618-1,102 msgs"));
    assert_non_null(strstr(verdict_line(&views.top, 120), "1 stream unmirrored"));
    assert_non_null(strstr(verdict_line(&views.top, 45), "at risk: 618-1,102 msgs"));
}

static void an_alarm_of_the_return_names_a_stream_and_counts_the_others(void **state)
{
    static struct top_facts facts = {
        .own_link = VERDICT_OK,
        .regions = 3,
        .outage = {.failed_over_to = "ridge", .is_unprotected = true},
        .problems = {
            .shown = 1,
            .count = 1,
            .at = {{.kind = &problem_writes_unknown,
                    .severity = SEV_WARN,
                    .harms = HARMS_APPLICATION,
                    .title = "WRITES UNKNOWN customer-notification-email-jobs and 18 more streams",
                    .brief = "WRITES UNKNOWN customer...jobs +18"}}}};

    (void)state;
    assert_non_null(strstr(verdict_line(&facts, 120),
                           "WRITES UNKNOWN customer-notification-email-jobs and 18 more streams"));
    assert_non_null(strstr(verdict_line(&facts, 120), "see its details"));
    assert_non_null(strstr(verdict_line(&facts, 80), "jobs +18"));
    assert_non_null(strstr(verdict_line(&facts, 80), "failed over"));
    assert_non_null(strstr(verdict_line(&facts, 30), "WRITES UNKNOWN"));
}

static void a_step_that_is_cut_short_keeps_its_key_and_the_first_thing_to_do(void **state)
{
    static struct situation_views views;
    struct next_view *step = &views.top.step;

    (void)state;
    situation_make(SITUATION_DOWN_WITH_DISSENT, &views);
    assert_non_null(strstr(next_line(&views.top, 40), "NEXT  [n] fail over to rg2"));
    views.top.keys = (struct top_keys){.step = "[:nudge]"};
    step->left_ns = -1;
    step->kind = NEXT_NUDGE;
    (void)strcpy(step->text, "nudge ORDERS_MIRROR: in back-off since its origin returned");
    assert_non_null(strstr(next_line(&views.top, 40), "NEXT  [:nudge] nudge ORDERS_MIRROR  "));
    views.top.keys.step[0] = '\0';
    step->kind = NEXT_WAIT;
    (void)strcpy(step->text, "wait: rg1 is silent, but too few signals confirm it");
    assert_non_null(strstr(next_line(&views.top, 40), "NEXT  wait: rg1 is silent"));
    (void)strcpy(step->text, "repair rg1: 1/3 servers respond; write probes: 0/4 accept writes");
    assert_non_null(strstr(next_line(&views.top, 60), "NEXT  repair rg1: 1/3 servers respond  "));
}

static void who_disagrees_stays_when_rows_are_few(void **state)
{
    static struct situation_views views;
    struct canvas canvas;

    (void)state;
    situation_make(SITUATION_DOWN_WITH_DISSENT, &views);
    canvas_init(&canvas, 80, 1, LOOK_ASCII);
    assert_int_equal(evidence_rows_draw(&views.evidence, &canvas.area), 5);
    assert_non_null(strstr(row_text(&canvas, 0), "UP (!)"));
    grid_destroy(&canvas.grid);
}

static void a_finding_is_wrapped_and_never_cut(void **state)
{
    struct witness_view signal = {
        .detail = "lost: connection refused by each of the three configured addresses of rg1"};
    struct canvas canvas;

    (void)state;
    for (int cols = 40; cols <= 130; cols++) {
        canvas_init(&canvas, cols, 8, LOOK_ASCII);
        int rows = evidence_signal_draw(&signal, 1, 0, &canvas.area, 0);
        assert_non_null(strstr(row_text(&canvas, rows - 1), "rg1"));
        grid_destroy(&canvas.grid);
    }
}

static void a_countdown_is_never_shorter_than_it_is(void **state)
{
    struct verdict_view verdict = {.hold_left_ns = 1, .clear_left_ns = -1};
    char text[64];

    (void)state;
    countdown_text(&verdict, text, sizeof(text));
    assert_string_equal(text, "DOWN in 1s");
    verdict = (struct verdict_view){.hold_left_ns = -1, .clear_left_ns = 12 * NS_PER_S};
    countdown_text(&verdict, text, sizeof(text));
    assert_string_equal(text, "OK in 12s");
    verdict.clear_left_ns = -1;
    countdown_text(&verdict, text, sizeof(text));
    assert_string_equal(text, "");
}

static void a_loss_takes_the_fullest_form_that_fits(void **state)
{
    struct row_view view = {.row = &(struct mirror_row){.kind = ROW_OF_MIRROR},
                            .numbers = {.state = MIRROR_BEHIND,
                                        .loss = {.is_known = true,
                                                 .rpo_ns = -1,
                                                 .is_growing = true,
                                                 .low = 1204,
                                                 .high = 1814,
                                                 .growing_per_s = 320},
                                        .holes = {.number = 12, .trust = TRUST_OK}}};
    char text[160];

    (void)state;
    (void)row_fate_text(&view, 100, text, sizeof(text));
    assert_string_equal(text, "lose 1,204-1,814, 12 missing +320/s");
    (void)row_fate_text(&view, 33, text, sizeof(text));
    assert_string_equal(text, "lose 1204-1814, 12 missing +320/s");
    (void)row_fate_text(&view, 24, text, sizeof(text));
    assert_string_equal(text, "lose 1,204-1,814");
    view.numbers.holes.trust = TRUST_UNKNOWN;
    (void)row_fate_text(&view, 24, text, sizeof(text));
    assert_string_equal(text, "lose 1,204-1,814 +320/s");
    view.numbers.loss = (struct loss_view){.is_known = false};
    assert_int_equal(row_fate_text(&view, 24, text, sizeof(text)), ROLE_UNKNOWN);
    assert_string_equal(text, "loss unknown");
}

static bool is_red_after(int64_t life_age_ns)
{
    const struct witness_view signal = {
        .id = "W1", .name = "connection east", .says = SAYS_SILENT, .life_age_ns = life_age_ns};
    struct canvas canvas;
    bool is_red = false;
    canvas_init(&canvas, 120, 2, LOOK_UTF8);
    (void)evidence_signal_draw(&signal, 1, 0, &canvas.area, 0);
    for (int x = 0; x < 120; x++) {
        is_red = is_red || grid_cell(&canvas.grid, x, 0)->role == ROLE_CRIT;
    }
    grid_destroy(&canvas.grid);
    return is_red;
}

/* A rolling restart closes the console's own connection, which is back at once. */
static void a_signal_that_has_just_gone_silent_is_not_red(void **state)
{
    (void)state;
    assert_false(is_red_after(NS_PER_S));
    assert_true(is_red_after(3 * NS_PER_S));
    assert_true(is_red_after(-1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_situation_is_read_at_every_size),
        cmocka_unit_test(nothing_leaves_its_cells_at_any_size),
        cmocka_unit_test(the_verdict_goes_last),
        cmocka_unit_test(further_regions_in_trouble_are_named_or_counted),
        cmocka_unit_test(loss_is_never_zero_when_it_is_unknown),
        cmocka_unit_test(streams_lost_whole_are_said_whatever_is_known_of_the_rest),
        cmocka_unit_test(loss_is_shown_only_in_doubt_and_the_quorum_always),
        cmocka_unit_test(a_partial_failover_keeps_what_is_still_at_risk),
        cmocka_unit_test(an_alarm_of_the_return_names_a_stream_and_counts_the_others),
        cmocka_unit_test(a_step_that_is_cut_short_keeps_its_key_and_the_first_thing_to_do),
        cmocka_unit_test(a_finding_is_wrapped_and_never_cut),
        cmocka_unit_test(who_disagrees_stays_when_rows_are_few),
        cmocka_unit_test(a_countdown_is_never_shorter_than_it_is),
        cmocka_unit_test(a_loss_takes_the_fullest_form_that_fits),
        cmocka_unit_test(a_signal_that_has_just_gone_silent_is_not_red),
    };

    return cmocka_run_group_tests_name("ui_evidence", tests, NULL, NULL);
}
