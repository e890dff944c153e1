/*
 * test_hex.c - every byte is read back, and only digits are accepted.
 */
#include "farshore/base/hex.h"

#include <ctype.h>

#include "support/cmocka_all.h"

static void every_byte_is_read_back(void **state)
{
    char text[8];
    uint64_t value = 0;
    (void)state;
    for (unsigned i = 0; i < 256; i++) {
        const unsigned char byte = (unsigned char)i;
        hex_print(text, &byte, 1);
        assert_true(hex_parse(text, 2, &value) && value == i);
        assert_int_equal(hex_parse((const char *)&byte, 1, &value), isxdigit(byte) != 0);
    }
    hex_print(text, "\0\xab\xff", 3);
    assert_string_equal(text, "00abff");
    assert_true(hex_parse("FfffffffffffffEe", 16, &value) && value == UINT64_MAX - 0x11);
    assert_false(hex_parse("0x1", 3, &value));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_byte_is_read_back)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
