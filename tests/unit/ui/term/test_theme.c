/*
 * test_theme.c - themes and keymaps: good lines hold, bad ones are named.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/ui/builtin.h"
#include "farshore/ui/keymap.h"
#include "farshore/ui/theme.h"

static void a_bad_theme_line_costs_only_itself(void **state)
{
    static const char text[] = "color sev.crti red default\ncolor sev.ok #10ff20 default bold\n"
                               "glyph cursor \"ab\" \">\"\n";
    struct problems problems = {.count = 0};
    struct theme theme;

    (void)state;
    theme_init(&theme);
    assert_int_equal(theme_parse(&theme, "t", text, strlen(text), &problems), ST_INVALID);
    assert_int_equal(problems.count, 2);
    assert_string_equal(problems.text[0],
                        "t:1: unknown role \"sev.crti\"; did you mean \"sev.crit\"?");
    assert_string_equal(problems.text[1], "t:3: glyph \"cursor\" must take 1 column");
    assert_int_equal(theme.styles[ROLE_OK].foreground.kind, COLOR_KIND_RGB);
    assert_int_equal(theme.styles[ROLE_OK].attributes, THEME_BOLD);
}

static void block_letters_take_no_reverse_video(void **state)
{
    static const char text[] = "color big.crit #ff0000 default bold reverse\n"
                               "color big.ok green default bold\n";
    struct problems problems = {.count = 0};
    struct theme theme;

    (void)state;
    theme_init(&theme);
    assert_int_equal(theme_parse(&theme, "t", text, strlen(text), &problems), ST_INVALID);
    assert_int_equal(problems.count, 1);
    assert_string_equal(
        problems.text[0],
        "t:1: role \"big.crit\" cannot use reverse: its block letters would vanish");
    assert_int_equal(theme.styles[ROLE_BIG_CRIT].attributes & THEME_REVERSE, 0);
    assert_int_equal(theme.styles[ROLE_BIG_OK].attributes, THEME_BOLD);
}

static void a_keymap_moves_keys_and_names_what_is_wrong(void **state)
{
    static const char text[] = "bind main <Ctrl-P> promote # danger\nbind main P none\n"
                               "bind main x promot\nbind mian x help\n";
    struct problems problems = {.count = 0};
    struct keymap keymap;

    (void)state;
    keymap_init(&keymap);
    assert_int_equal(keymap_lookup(&keymap, KEYS_MAIN, "P"), ACTION_NATS_FAILOVER);
    assert_int_equal(keymap_parse(&keymap, "k", text, strlen(text), &problems), ST_INVALID);
    assert_int_equal(keymap_lookup(&keymap, KEYS_MAIN, "P"), ACTION_NONE);
    assert_int_equal(keymap_lookup(&keymap, KEYS_MAIN, "<Ctrl-p>"), action_by_name("promote"));
    assert_int_equal(problems.count, 2);
    assert_string_equal(problems.text[0],
                        "k:3: unknown action \"promot\"; did you mean \"promote\"?");
    assert_string_equal(problems.text[1], "k:4: unknown table \"mian\"; did you mean \"main\"?");
}

static void danger_is_a_class_of_the_action(void **state)
{
    (void)state;
    for (int i = ACTION_ARM; i <= ACTION_NATS_FAILOVER; i++) {
        assert_int_equal(action_describe((enum action)i).class, ACTION_DANGER);
    }
}

static void load(struct theme *theme, const char *text)
{
    theme_init(theme);
    assert_int_equal(theme_parse(theme, "t", text, strlen(text), NULL), ST_OK);
}

static void every_shipped_theme_is_legible(void **state)
{
    struct theme theme;

    (void)state;
    for (size_t i = 0; builtin_theme(i) != NULL; i++) {
        bool is_aaa = strcmp(builtin_theme(i)->name, "high-contrast") == 0;
        load(&theme, builtin_theme(i)->text);
        for (enum theme_background on = 0; on < BACKGROUND_ANY; on++) {
            for (enum theme_role role = 0; role < ROLES; role++) {
                struct theme_contrast contrast = theme_contrast(
                    &theme, theme.pinned == BACKGROUND_ANY ? on : theme.pinned, role);
                double wanted = !is_aaa ? contrast.minimum : contrast.minimum > 3 ? 7 : 4.5;
                if (contrast.ratio < wanted) {
                    fail_msg("%s: %s has %.2f", builtin_theme(i)->name, theme_role_name(role),
                             contrast.ratio);
                }
            }
        }
    }
}

static void a_theme_follows_the_terminal_unless_it_names_one_background(void **state)
{
    struct theme theme;

    (void)state;
    load(&theme, "color key 1 default\nbackground light\ncolor key 2 default\n");
    assert_int_equal(theme_styles(&theme, BACKGROUND_DARK)[ROLE_KEY].foreground.index, 1);
    assert_int_equal(theme_styles(&theme, BACKGROUND_LIGHT)[ROLE_KEY].foreground.index, 2);
    load(&theme, "background light\ncolor key 2 default\n");
    assert_int_equal(theme_styles(&theme, BACKGROUND_DARK)[ROLE_KEY].foreground.index, 2);
}

static void a_headline_that_is_not_set_follows_its_severity(void **state)
{
    struct theme theme;

    (void)state;
    load(&theme, "color sev.warn blue default\ncolor sev.crit white red\n"
                 "color headline.ok cyan default reverse\ncolor sev.ok green default\n");
    assert_int_equal(theme.styles[ROLE_HEADLINE_WARN].foreground.index, 4);
    assert_int_equal(theme.styles[ROLE_HEADLINE_WARN].attributes, THEME_BOLD | THEME_REVERSE);
    assert_int_equal(theme.light_styles[ROLE_HEADLINE_CRIT].background.index, 1);
    assert_int_equal(theme.light_styles[ROLE_HEADLINE_CRIT].attributes, THEME_BOLD);
    assert_int_equal(theme.styles[ROLE_HEADLINE_OK].foreground.index, 6);
}

static void a_line_ends_with_lf_crlf_or_cr(void **state)
{
    static const char text[] = "# a\rcolor key 1 default\r\n\n\033[1m# b\r";
    struct problems problems = {.count = 0};
    struct theme theme;

    (void)state;
    theme_init(&theme);
    assert_int_equal(theme_parse(&theme, "t", text, strlen(text), &problems), ST_INVALID);
    assert_int_equal(theme.styles[ROLE_KEY].foreground.index, 1);
    assert_string_equal(problems.text[0],
                        "t:4: the line contains a terminal escape code; remove it");
}

static void no_shipped_keymap_leaves_an_action_without_a_key(void **state)
{
    struct keymap standard;
    struct keymap keymap;

    (void)state;
    keymap_init(&standard);
    for (size_t i = 1; builtin_keymap(i) != NULL; i++) {
        const char *text = builtin_keymap(i)->text;
        keymap_init(&keymap);
        assert_int_equal(keymap_parse(&keymap, "k", text, strlen(text), NULL), ST_OK);
        for (size_t k = 0; k < standard.count; k++) {
            const struct key_binding *binding = &standard.bindings[k];
            assert_non_null(keymap_key_for(&keymap, binding->table, binding->action));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bad_theme_line_costs_only_itself),
        cmocka_unit_test(block_letters_take_no_reverse_video),
        cmocka_unit_test(a_keymap_moves_keys_and_names_what_is_wrong),
        cmocka_unit_test(danger_is_a_class_of_the_action),
        cmocka_unit_test(every_shipped_theme_is_legible),
        cmocka_unit_test(a_theme_follows_the_terminal_unless_it_names_one_background),
        cmocka_unit_test(a_headline_that_is_not_set_follows_its_severity),
        cmocka_unit_test(a_line_ends_with_lf_crlf_or_cr),
        cmocka_unit_test(no_shipped_keymap_leaves_an_action_without_a_key),
    };

    return cmocka_run_group_tests_name("ui_theme", tests, NULL, NULL);
}
