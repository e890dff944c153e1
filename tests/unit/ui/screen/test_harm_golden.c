/*
 * test_harm_golden.c - the console and the wallboard after a return without a gate.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/ui/ui.h"
#include "support/core/names_world.h"
#include "support/ui/golden.h"

static void shoot(bool is_wall, int cols, int rows)
{
    const struct ui_options options = {.is_ascii = true, .is_wall = is_wall};
    char file[64];
    struct strbuf text;
    struct ui *ui;
    assert_int_equal(ui_create(&options, &ui, NULL), ST_OK);
    ui_resize(ui, cols, rows);
    (void)ui_draw(ui, world.model);
    strbuf_init(&text, alloc_heap());
    ui_dump(ui, &text);
    (void)snprintf(file, sizeof(file), "%sharm-%dx%d-ascii", is_wall ? "wall-" : "", cols, rows);
    golden_compare(file, &text);
    strbuf_destroy(&text);
    ui_destroy(ui);
}

static void the_harm_outlasts_the_stale_copies(void **state)
{
    (void)state;
    play_harmful_return();
    shoot(false, 120, 36);
    shoot(false, 80, 24);
    shoot(true, 120, 36);
    shoot(true, 80, 24);
}

static void the_details_of_a_stream_explain_its_alarm(void **state)
{
    const struct ui_options options = {.is_ascii = true};
    static const char keys[] = "/ORDERS\r\r";
    struct strbuf text;
    struct ui *ui;
    (void)state;
    play_harmful_return();
    assert_int_equal(ui_create(&options, &ui, NULL), ST_OK);
    ui_resize(ui, 80, 24);
    for (const char *key = keys; *key != '\0'; key++) {
        (void)ui_draw(ui, world.model);
        ui_input_bytes(ui, world.model, key, 1);
    }
    (void)ui_draw(ui, world.model);
    strbuf_init(&text, alloc_heap());
    ui_dump(ui, &text);
    assert_non_null(strstr(text.text, "stream ORDERS may lack acknowledged writes"));
    assert_non_null(strstr(text.text, "have the publishers resend"));
    assert_null(strstr(text.text, "applications that hold locks there,"));
    strbuf_destroy(&text);
    ui_destroy(ui);
}

static void the_headline_and_the_row_agree_on_a_deleted_mirror(void **state)
{
    struct strbuf text;
    struct ui *ui;
    (void)state;
    streams[MIRROR].name = NULL;
    pass(15);
    assert_int_equal(ui_create(&(struct ui_options){.is_ascii = true}, &ui, NULL), ST_OK);
    ui_resize(ui, 120, 36);
    (void)ui_draw(ui, world.model);
    strbuf_init(&text, alloc_heap());
    ui_dump(ui, &text);
    assert_non_null(strstr(text.text, "NO MIRROR"));
    assert_null(strstr(text.text, "mirror is LAST KNOWN"));
    assert_non_null(strstr(text.text, "has no mirror in rg2"));
    strbuf_destroy(&text);
    ui_destroy(ui);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_harm_outlasts_the_stale_copies, names_begin, names_end),
        cmocka_unit_test_setup_teardown(the_headline_and_the_row_agree_on_a_deleted_mirror,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(the_details_of_a_stream_explain_its_alarm, names_begin,
                                        names_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
