/*
 * test_zone_text.c - a zone's lines can be read by the server that they came from.
 */
#include "providers/zone_text.h"

#include <string.h>

#include "support/cmocka_all.h"

/* Data of one record behind a name "mail.corp.test." at offset 0. */
static void assert_line(uint16_t type, const void *data, size_t bytes, const char *wanted)
{
    static const uint8_t name[] = "\4mail\4corp\4test";
    uint8_t all[256];
    struct strbuf out;
    struct wire_record record = {.name = "corp.test.", .type = type, .class = 1, .ttl_s = 60};
    memcpy(all, name, sizeof(name));
    memcpy(all + sizeof(name), data, bytes);
    struct wire_reader in = {.bytes = all, .length = sizeof(name) + bytes};
    record.data = sizeof(name);
    record.data_bytes = bytes;
    record.end = record.data + bytes;
    strbuf_init(&out, alloc_heap());
    zone_text_put(&out, &in, &record);
    assert_string_equal(out.text, wanted);
    strbuf_destroy(&out);
}

static void usual_types_have_their_words(void **state)
{
    (void)state;
    assert_line(WIRE_A, "\300\0\2\12", 4, "corp.test. 60 IN A 192.0.2.10\n");
    assert_line(15, "\0\12\300\0", 4, "corp.test. 60 IN MX 10 mail.corp.test.\n");
    assert_line(33, "\0\1\0\2\20\176\300\0", 8, "corp.test. 60 IN SRV 1 2 4222 mail.corp.test.\n");
    assert_line(16, "\3a\"b\2\\\377", 7, "corp.test. 60 IN TXT \"a\\\"b\" \"\\\\\\255\"\n");
    assert_line(WIRE_SOA, "\300\0\300\5\0\0\0\7\0\0\0\1\0\0\0\2\0\0\0\3\0\0\0\4", 24,
                "corp.test. 60 IN SOA mail.corp.test. corp.test. 7 1 2 3 4\n");
}

static void all_others_are_told_as_bytes(void **state)
{
    (void)state;
    assert_line(257, "\0\5issue", 7, "corp.test. 60 IN TYPE257 \\# 7 00056973737565\n");
    assert_line(WIRE_A, "\300\0\2", 3, "corp.test. 60 IN A \\# 3 c00002\n");
    assert_line(16, "\5a", 2, "corp.test. 60 IN TXT \\# 2 0561\n");
    assert_line(15, "\0\12\300\0x", 5, "corp.test. 60 IN MX \\# 5 000ac00078\n");
    assert_line(300, "", 0, "corp.test. 60 IN TYPE300 \\# 0\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(usual_types_have_their_words),
        cmocka_unit_test(all_others_are_told_as_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
