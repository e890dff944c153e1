/*
 * test_base64.c - each form, with every length of the last group.
 */
#include "farshore/base/base64.h"

#include <string.h>

#include "support/cmocka_all.h"

static void each_form_has_its_digits_and_padding(void **state)
{
    static const char *const rows[][4] = {{"", "", "", ""},
                                          {"f", "Zg==", "Zg==", "Zg"},
                                          {"foo", "Zm9v", "Zm9v", "Zm9v"},
                                          {"foo\xfb\xff", "Zm9v+/8=", "Zm9v-_8=", "Zm9v-_8"}};
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        for (enum base64_form form = BASE64_STANDARD; form <= BASE64_URL_UNPADDED; form++) {
            struct strbuf out;
            strbuf_init(&out, alloc_heap());
            strbuf_put(&out, ">");
            base64_put(&out, rows[i][0], strlen(rows[i][0]), form);
            assert_string_equal(out.text + 1, rows[i][1 + form]);
            assert_int_equal(out.length, strlen(out.text));
            strbuf_destroy(&out);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_form_has_its_digits_and_padding)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
