/*
 * test_input.c - bytes of a terminal become keys, pastes and answers, nothing else.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "ui/term/input.h"

static char seen[512];

static void on_key(void *context, const char *key)
{
    (void)context;
    strcat(strcat(seen, key), " ");
}

static void on_paste(void *context, const char *bytes, size_t count, size_t lost_bytes)
{
    char text[64];

    (void)context;
    (void)snprintf(text, sizeof(text), "paste(%.*s,%zu) ", (int)(count < 20 ? count : 20), bytes,
                   lost_bytes);
    strcat(seen, text);
}

static void on_mode(void *context, int mode, int setting)
{
    char text[32];

    (void)context;
    (void)snprintf(text, sizeof(text), "mode(%d,%d) ", mode, setting);
    strcat(seen, text);
}

static void on_stall(void *context, bool is_given_up)
{
    (void)context;
    strcat(seen, is_given_up ? "given-up " : "stalled ");
}

static void on_background(void *context, enum theme_background background)
{
    (void)context;
    on_key(NULL, background == BACKGROUND_LIGHT ? "light" : "dark");
}

static void on_mouse(void *context, enum input_mouse what, int x, int y)
{
    static const char *const names[] = {"click", "up", "down"};
    char text[32];

    (void)snprintf(text, sizeof(text), "%s(%d,%d)", names[what], x, y);
    on_key(context, text);
}

static const struct input_sink sink = {.key = on_key,
                                       .paste = on_paste,
                                       .stall = on_stall,
                                       .mode = on_mode,
                                       .background = on_background,
                                       .mouse = on_mouse};

static void expect(const char *bytes, const char *wanted)
{
    struct input input;

    input_init(&input);
    seen[0] = '\0';
    for (size_t i = 0; i < strlen(bytes); i++) {
        input_feed(&input, &sink, bytes + i, 1);
    }
    if (input_timeout_ms(&input) > 0) {
        input_expire(&input, &sink);
    }
    assert_string_equal(seen, wanted);
}

static void keys_have_names(void **state)
{
    (void)state;
    expect("P\r\t q", "P <Enter> <Tab> <Space> q ");
    expect("\033[A\033OB\033[5~\033[Z\033[15~\033[[A", "<Up> <Down> <PgUp> <S-Tab> <F5> <F1> ");
    expect("\x0c\x7f\xc3\xa9", "<Ctrl-l> <Backspace> \xc3\xa9 ");
}

static void a_lone_escape_is_a_key_after_its_wait(void **state)
{
    (void)state;
    expect("\033", "<Esc> ");
    expect("\033x", "<Alt-x> ");
}

static void a_paste_is_never_keys(void **state)
{
    (void)state;
    expect("\033[200~P\rX\033[201~j", "paste(P\rX,0) j ");
    expect("\033[200~yes", "stalled ");
}

static void feed(struct input *input, const char *bytes)
{
    input_feed(input, &sink, bytes, strlen(bytes));
}

static void a_paste_that_stands_still_is_never_keys(void **state)
{
    struct input input;

    (void)state;
    input_init(&input);
    seen[0] = '\0';
    feed(&input, "\033[200~kill r");
    for (int i = 0; i < 30; i++) {
        assert_true(input_timeout_ms(&input) > 0);
        input_expire(&input, &sink);
    }
    feed(&input, "g1 q\r\033");
    input_expire(&input, &sink); /* split inside of its end: not an <Esc> alone */
    feed(&input, "[201~j");
    assert_string_equal(seen, "stalled stalled paste(kill rg1 q\r,0) j ");
}

static void a_paste_without_end_gives_the_keys_back(void **state)
{
    struct input input;

    (void)state;
    input_init(&input);
    seen[0] = '\0';
    feed(&input, "\033[200~x");
    input_expire(&input, &sink);
    feed(&input, "j\033");
    input_expire(&input, &sink);
    feed(&input, "\033");
    input_expire(&input, &sink);
    feed(&input, "j");
    assert_string_equal(seen, "stalled stalled given-up j ");
    seen[0] = '\0';
    feed(&input, "\033[200~x");
    for (int seconds = 0; seconds < 60; seconds++) {
        input_expire(&input, &sink);
    }
    assert_int_equal(input_timeout_ms(&input), 0);
    feed(&input, "j");
    assert_string_equal(seen, "stalled given-up j ");
}

static void unknown_sequences_are_dropped(void **state)
{
    (void)state;
    expect("\033[99;5u\033]52;c;QQ==\007\033P1$r\033\\\xff\x80j", "j ");
    expect("\033[?2026;2$yj", "mode(2026,2) j ");
}

static void reports_are_never_keys(void **state)
{
    (void)state;
    expect("\033]11;rgb:ffff/ffff/ffff\033\\\033]11;rgb:0/0/0\007j", "light dark j ");
    expect("\033]11;X\rF q\007\033]11;\033\\\033]10;rgb:f/f/f\007j", "j ");
    expect("\033[<0;12;5M\033[<0;12;5m\033[<64;1;1M\033[<65;2;3M",
           "click(11,4) up(0,0) down(1,2) ");
    expect("\033[<2;1;1M\033[<0;0;0M\033[<0;99999999999999999999;1M\033[<0;1Mj", "j ");
    expect("\033[M XFj", "click(55,37) j ");
}

/* The bytes up to `at`, a stall, and the rest. */
static void expect_split(const char *bytes, size_t at, const char *wanted)
{
    struct input input;

    input_init(&input);
    seen[0] = '\0';
    input_feed(&input, &sink, bytes, at);
    input_expire(&input, &sink);
    feed(&input, bytes + at);
    assert_string_equal(seen, wanted);
}

static void a_report_that_stalls_anywhere_is_never_keys(void **state)
{
    static const char *const reports[][2] = {{"\033]11;rgb:FFFF/eeee/dddd\033\\j", "light j "},
                                             {"\033]11;rgb:1e/1e/1e\007j", "dark j "},
                                             {"\033[<0;12;5mj", "j "},
                                             {"\033[M XFj", "click(55,37) j "},
                                             {"\033[?2026;2$yj", "mode(2026,2) j "}};
    char with_escape[64];

    (void)state;
    for (size_t i = 0; i < sizeof(reports) / sizeof(reports[0]); i++) {
        (void)snprintf(with_escape, sizeof(with_escape), "<Esc> %s", reports[i][1]);
        expect_split(reports[i][0], 1, with_escape);
        for (size_t at = 2; at + 1 < strlen(reports[i][0]); at++) {
            expect_split(reports[i][0], at, reports[i][1]);
        }
    }
}

static void typing_goes_on_after_a_report_without_an_end(void **state)
{
    (void)state;
    expect_split("\033]11;rgb:ffXe", 11, "X e ");
    expect_split("\033]11;rgb:ff\033[A", 11, "<Up> ");
    expect_split("\033]j", 1, "<Esc> ] j ");
    expect_split("\033]j", 2, "j ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_have_names),
        cmocka_unit_test(a_lone_escape_is_a_key_after_its_wait),
        cmocka_unit_test(a_paste_is_never_keys),
        cmocka_unit_test(a_paste_that_stands_still_is_never_keys),
        cmocka_unit_test(a_paste_without_end_gives_the_keys_back),
        cmocka_unit_test(unknown_sequences_are_dropped),
        cmocka_unit_test(reports_are_never_keys),
        cmocka_unit_test(a_report_that_stalls_anywhere_is_never_keys),
        cmocka_unit_test(typing_goes_on_after_a_report_without_an_end),
    };

    return cmocka_run_group_tests_name("ui_input", tests, NULL, NULL);
}
