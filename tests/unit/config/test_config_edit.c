/*
 * test_config_edit.c - a key is set, and the rest of the file stays as its author wrote it.
 */
#include "support/cmocka_all.h"

#include "farshore/config/config_edit.h"

/* Sets `view`, twice. With `after` NULL, the edit must be refused. */
static void expect_edit(const char *parent, const char *before, const char *after)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    strbuf_put(&text, before);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(config_edit_set(&text, parent, "view", "{a: b}", NULL),
                         after != NULL ? ST_OK : ST_INVALID);
        assert_string_equal(text.text, after != NULL ? after : before);
    }
    strbuf_destroy(&text);
}

static void comments_and_other_keys_stay(void **state)
{
    (void)state;
    expect_edit("/nats",
                "# Zürich 東京\nnats:\n  view: # one\n    # two\n    user: \"#é\" # three\n\n  # "
                "four\n  tls: {}\n",
                "# Zürich 東京\nnats:\n  # one\n  # two\n  # three\n  view: {a: b}\n\n  # four\n  "
                "tls: {}\n");
    expect_edit("", "view: x  # account \"A\"\n", "view: {a: b}\n");
    expect_edit("", "view: x  # account \"A\" is ours", "# account \"A\" is ours\nview: {a: b}");
}

static void every_style_of_value_is_replaced(void **state)
{
    (void)state;
    expect_edit("", "view:\n- x\n- y: z\nnext: 1\n", "view: {a: b}\nnext: 1\n");
    expect_edit("", "view:\n  creds: |\n    # secret\n\nnext: 1\n", "view: {a: b}\n\nnext: 1\n");
    expect_edit("", "view:\nnext: 1\n", "view: {a: b}\nnext: 1\n");
    expect_edit("", "x: &x {}\nview: *x\n", "x: &x {}\nview: {a: b}\n");
    expect_edit("/nats", "{\"nats\":{\"view\":{},\"x\":1}}", "{\"nats\":{view: {a: b},\"x\":1}}");
    expect_edit("/r/1", "view: 0\nr:\n- view: 1\n- view: 2\n",
                "view: 0\nr:\n- view: 1\n- view: {a: b}\n");
}

static void a_missing_key_is_added(void **state)
{
    (void)state;
    expect_edit("/nats", "nats:\r\n    x: view\r\n",
                "nats:\r\n    view: {a: b}\r\n    x: view\r\n");
    expect_edit("/nats", "nats: {x: 1}", "nats: {view: {a: b}, x: 1}");
    expect_edit("/nats", "nats: {}", "nats: {view: {a: b}, }");
}

static void a_text_that_cannot_be_edited_is_unchanged(void **state)
{
    (void)state;
    expect_edit("", "view: &v {}\nsys: *v\n", NULL);
    expect_edit("/nats", "x: &x {view: 1}\nnats: *x\n", NULL);
    expect_edit("", "view: 1\nx: [", NULL);
    expect_edit("", "", NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(comments_and_other_keys_stay),
                                       cmocka_unit_test(every_style_of_value_is_replaced),
                                       cmocka_unit_test(a_missing_key_is_added),
                                       cmocka_unit_test(a_text_that_cannot_be_edited_is_unchanged)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
