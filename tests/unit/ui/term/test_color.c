/*
 * test_color.c - contrast, small palettes, and the terminal's background.
 */
#include "support/cmocka_all.h"

#include "ui/term/color.h"

static int contrast_x100(uint8_t grey, enum theme_background background)
{
    struct theme_style style = {.foreground = {COLOR_KIND_RGB, 0, grey, grey, grey}};

    return (int)(color_contrast(&style, background) * 100 + 0.5);
}

static void contrast_is_that_of_wcag(void **state)
{
    (void)state;
    assert_int_equal(contrast_x100(0, BACKGROUND_LIGHT), 2100);
    assert_int_equal(contrast_x100(0x76, BACKGROUND_LIGHT), 454); /* the lightest grey of AA */
    assert_int_equal(contrast_x100(0xff, BACKGROUND_LIGHT), 100);
}

static void green_amber_and_red_survive_small_palettes(void **state)
{
    struct theme theme;

    (void)state;
    theme_init(&theme);
    for (enum theme_background on = 0; on < BACKGROUND_ANY; on++) {
        const struct theme_style *styles = theme_styles(&theme, on);
        for (int colors = 8; colors <= 16; colors += 8) {
            assert_int_equal(color_reduce(&styles[ROLE_CRIT], colors).foreground.index % 8, 1);
            assert_int_equal(color_reduce(&styles[ROLE_OK], colors).foreground.index % 8, 2);
            assert_int_equal(color_reduce(&styles[ROLE_WARN], colors).foreground.index % 8, 3);
            assert_true(color_reduce(&styles[ROLE_WARN], colors).foreground.index < colors);
            assert_int_equal(color_reduce(&styles[ROLE_MODE], colors).background.index, 4);
            struct theme_style rule = color_reduce(&styles[ROLE_RULE], colors);
            assert_int_equal(rule.foreground.kind, COLOR_KIND_DEFAULT); /* never black on black */
            assert_int_equal(rule.attributes, THEME_DIM);
        }
        assert_true((color_reduce(&styles[ROLE_WRITE], 0).attributes & THEME_REVERSE) != 0);
    }
}

static void a_report_names_the_background_or_nothing(void **state)
{
    static const char *const malformed[] = {
        "",          "?", "rgb:", "rgb:ff/ff", "rgb:ff/ff/", "rgb:ff/ff/ff/ff", "rgb:fffff/f/f",
        "rgb:f/f/fx"};

    (void)state;
    assert_int_equal(color_background_of_report("rgb:fdfd/f6f6/e3e3"), BACKGROUND_LIGHT);
    assert_int_equal(color_background_of_report("rgb:F/F/F"), BACKGROUND_LIGHT);
    assert_int_equal(color_background_of_report("rgb:00ff/00ff/00ff"), BACKGROUND_DARK);
    assert_int_equal(color_background_of_report("rgba:00/2b/36/ff"), BACKGROUND_DARK);
    for (size_t i = 0; i < sizeof(malformed) / sizeof(malformed[0]); i++) {
        assert_int_equal(color_background_of_report(malformed[i]), BACKGROUND_ANY);
    }
}

static void colorfgbg_names_the_background_or_nothing(void **state)
{
    (void)state;
    assert_int_equal(color_background_of_variable("0;15"), BACKGROUND_LIGHT);
    assert_int_equal(color_background_of_variable("0;default;7"), BACKGROUND_LIGHT);
    assert_int_equal(color_background_of_variable("15;0"), BACKGROUND_DARK);
    assert_int_equal(color_background_of_variable("15;default"), BACKGROUND_ANY);
    assert_int_equal(color_background_of_variable("15;"), BACKGROUND_ANY);
    assert_int_equal(color_background_of_variable(NULL), BACKGROUND_ANY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(contrast_is_that_of_wcag),
        cmocka_unit_test(green_amber_and_red_survive_small_palettes),
        cmocka_unit_test(a_report_names_the_background_or_nothing),
        cmocka_unit_test(colorfgbg_names_the_background_or_nothing),
    };

    return cmocka_run_group_tests_name("ui_color", tests, NULL, NULL);
}
