/*
 * test_text_file.c - every marked encoding gives the same text, and a refusal names its cause.
 */
#include "farshore/base/text_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "support/cmocka_all.h"

#define BYTES(text) text, sizeof(text) - 1
#define TEXT "a\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80\r\n"

/* `expected` is the text, or the error. */
static void check(const char *bytes, size_t count, size_t limit_bytes, enum fs_status status,
                  const char *expected)
{
    char path[] = P_tmpdir "/text-XXXXXX";
    struct err err = {0};
    struct strbuf text;
    int fd = mkstemp(path);
    assert_true(fd >= 0 && file_write_all(fd, bytes, count));
    close(fd);
    strbuf_init(&text, alloc_wiped());
    enum fs_status found = text_file_read(path, FILE_REGULAR, limit_bytes, &text, NULL, &err);
    unlink(path);
    assert_int_equal(found, status);
    assert_string_equal(status == ST_OK ? text.text : err.text, expected);
    assert_true(status != ST_OK || text.length == strlen(expected));
    strbuf_destroy(&text);
}

static void marked_encodings_give_the_same_text(void **state)
{
    (void)state;
    check(BYTES(TEXT), 99, ST_OK, TEXT);
    check(BYTES("\xef\xbb\xbf" TEXT), 99, ST_OK, TEXT);
    check(BYTES("\xff\xfe\x61\0\xe9\0\xac\x20\x3d\xd8\0\xde\r\0\n\0"), 99, ST_OK, TEXT);
    check(BYTES("\xfe\xff\0\x61\0\xe9\x20\xac\xd8\x3d\xde\0\0\r\0\n"), 99, ST_OK, TEXT);
    check(BYTES(""), 99, ST_OK, "");
    check(BYTES("\xff\xfe"), 99, ST_OK, "");
    check(BYTES("\xef\xbb\xbf"), 99, ST_OK, "");
    check(BYTES("caf\xe9"), 99, ST_OK, "caf\xe9");
}

static void other_encodings_are_refused(void **state)
{
    static const char invalid[] = "contains invalid UTF-16; save the file as UTF-8";
    static const char zero[] = "contains a zero byte; save the file as UTF-8";
    (void)state;
    check(BYTES("\xff\xfex\0\n"), 99, ST_INVALID, invalid);
    check(BYTES("\xff\xfe\x3d\xd8"), 99, ST_INVALID, invalid);
    check(BYTES("\xff\xfe\0\xde\x3d\xd8"), 99, ST_INVALID, invalid);
    check(BYTES("x\0y\0"), 99, ST_INVALID, zero);
    check(BYTES("\xff\xfe\0\0x\0\0\0"), 99, ST_INVALID, zero); /* UTF-32 */
}

static void the_limit_applies_before_and_after_decoding(void **state)
{
    static const char euros[] = "\xff\xfe\xac\x20\xac\x20\xac\x20";
    (void)state;
    check(BYTES("xyz"), 3, ST_OK, "xyz");
    check(BYTES("xyz"), 2, ST_FULL, "larger than the limit of 2 bytes");
    check(BYTES(euros), 9, ST_OK, "\xe2\x82\xac\xe2\x82\xac\xe2\x82\xac");
    check(BYTES(euros), 8, ST_FULL, "larger than the limit of 8 bytes");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(marked_encodings_give_the_same_text),
        cmocka_unit_test(other_encodings_are_refused),
        cmocka_unit_test(the_limit_applies_before_and_after_decoding),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
