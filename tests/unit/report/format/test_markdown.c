/*
 * test_markdown.c - text from outside is shown as it is, in lines, in tables and in code.
 */
#include "support/cmocka_all.h"

#include "farshore/report/markdown.h"

static void check(void (*put)(struct strbuf *, const char *), const char *text, const char *wanted)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    put(&out, text);
    assert_string_equal(out.text, wanted);
    strbuf_destroy(&out);
}

static void plain_text_stays_readable(void **state)
{
    (void)state;
    check(markdown_text, "region rg1 OK -> DOWN  (0/3 answer)",
          "region rg1 OK -> DOWN  (0/3 answer)");
    check(markdown_text, "AGENTESE_MIRROR 1,204 at 03:12:44Z",
          "AGENTESE_MIRROR 1,204 at 03:12:44Z");
    check(markdown_text, "größer – ü", "größer – ü");
    check(markdown_text, NULL, "");
}

static void what_means_something_is_escaped(void **state)
{
    (void)state;
    check(markdown_text, "a|b *c* `d` \\x1b", "a\\|b \\*c\\* \\`d\\` \\\\x1b");
    check(markdown_text, "<script> &amp; $x$ ~y~", "\\<script> \\&amp; \\$x\\$ \\~y\\~");
    check(markdown_text, "[a](b) ![c](d) hey!", "\\[a\\](b) \\!\\[c\\](d) hey!");
    check(markdown_text, "_a_ b_c", "\\_a\\_ b_c");
}

static void nobody_is_called_and_nothing_is_linked(void **state)
{
    (void)state;
    check(markdown_text, "@oncall #12 a @ b", "@<!-- -->oncall #<!-- -->12 a @ b");
    check(markdown_text, "http://a.example www.b.example", "http\\://a.example www\\.b.example");
}

static void names_are_code(void **state)
{
    (void)state;
    check(markdown_code, "agentese.>", "`agentese.>`");
    check(markdown_code, "a|b", "<code>a\\|b</code>");
    check(markdown_code, "a`b*", "<code>a\\`b\\*</code>");
    check(markdown_code, "", "");
    check(markdown_code, NULL, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(plain_text_stays_readable),
        cmocka_unit_test(what_means_something_is_escaped),
        cmocka_unit_test(nobody_is_called_and_nothing_is_linked),
        cmocka_unit_test(names_are_code),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
