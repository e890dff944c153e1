/*
 * test_dns_wire.c - what a message says, whatever its order; and none that leads astray.
 */
#include "farshore/net/dns_wire.h"

#include <string.h>

#include "support/cmocka_all.h"

/* A message in the making; a name that was written can be pointed at. */
struct message {
    uint8_t bytes[2048];
    size_t length;
};

static void put(struct message *message, const void *bytes, size_t count)
{
    assert_true(message->length + count <= sizeof(message->bytes));
    memcpy(message->bytes + message->length, bytes, count);
    message->length += count;
}

static void put_numbers(struct message *message, const char *form, const uint32_t *numbers)
{
    for (; *form != '\0'; form++, numbers++) {
        uint8_t bytes[4] = {(uint8_t)(*numbers >> 24), (uint8_t)(*numbers >> 16),
                            (uint8_t)(*numbers >> 8), (uint8_t)*numbers};
        size_t count = (size_t)(*form - '0');
        put(message, bytes + 4 - count, count);
    }
}

#define PUT(message, form, ...) put_numbers(message, form, (const uint32_t[]){__VA_ARGS__})

static void put_name(struct message *message, const char *name)
{
    while (*name != '\0') {
        size_t length = strcspn(name, ".");
        PUT(message, "1", (uint32_t)length);
        put(message, name, length);
        name += length + 1;
    }
    PUT(message, "1", 0);
}

/* A reply with its question for api.example.org. at offset 12. */
static struct message begin(unsigned flags, unsigned answers, unsigned authorities)
{
    struct message message = {.length = 0};
    PUT(&message, "222222", 7, 0x8000 | flags, 1, answers, authorities, 0);
    put_name(&message, "API.example.org.");
    PUT(&message, "22", WIRE_A, 1);
    return message;
}

#define ASKED 0xc00c /* a pointer to the question's name */

static void put_address(struct message *message, uint32_t owner, uint32_t ttl_s, uint32_t address)
{
    PUT(message, "222424", owner, WIRE_A, 1, ttl_s, 4, address);
}

static const struct wire_answer *read_answer(const struct message *message, struct strbuf *values)
{
    static struct wire_answer answer;
    strbuf_init(values, alloc_heap());
    assert_true(wire_answer_read(message->bytes, message->length, "api.example.org.", WIRE_A,
                                 &answer, values));
    return &answer;
}

static void a_set_is_the_same_in_any_order(void **state)
{
    (void)state;
    static const uint32_t orders[][4] = {
        {0xc000020a, 0xc0000201, 0xc6336414, 0xc0000201},
        {0xc6336414, 0xc0000201, 0xc0000201, 0xc000020a},
        {0xc0000201, 0xc000020a, 0xc0000201, 0xc6336414},
    };
    for (size_t i = 0; i < 3; i++) {
        struct message message = begin(0x0400, 4, 0);
        struct strbuf values;
        for (size_t k = 0; k < 4; k++) {
            put_address(&message, ASKED, 30 - (uint32_t)k, orders[i][k]);
        }
        const struct wire_answer *answer = read_answer(&message, &values);
        assert_string_equal(values.text, "192.0.2.1 192.0.2.10 198.51.100.20");
        assert_int_equal(answer->value_count, 3);
        assert_int_equal(answer->ttl_s, 27);
        assert_true(answer->header.is_authoritative);
        assert_false(answer->header.is_recursive);
        assert_int_equal(answer->header.id, 7);
        strbuf_destroy(&values);
    }
}

static void aliases_are_followed_within_the_answer(void **state)
{
    (void)state;
    struct message message = begin(0x0080, 4, 0);
    struct strbuf values;
    put_name(&message, "lb.example.net.");
    PUT(&message, "2242", WIRE_A, 1, 60, 4);
    PUT(&message, "4", 0xc0000201);
    put_name(&message, "other.example.net."); /* of nobody who was asked for */
    PUT(&message, "22424", WIRE_A, 1, 1, 4, 0xc0000202);
    size_t second = message.length;
    put_name(&message, "mid.example.net.");
    PUT(&message, "2242", WIRE_CNAME, 1, 20, 16);
    put_name(&message, "LB.example.net.");
    PUT(&message, "222422", ASKED, WIRE_CNAME, 1, 300, 2, 0xc000 | (uint32_t)second);
    const struct wire_answer *answer = read_answer(&message, &values);
    assert_string_equal(answer->name, "lb.example.net.");
    assert_string_equal(values.text, "192.0.2.1");
    assert_int_equal(answer->ttl_s, 20);
    assert_true(answer->header.is_recursive);
    strbuf_destroy(&values);
}

static void a_denial_has_serial_and_life(void **state)
{
    (void)state;
    struct message message = begin(0x0403, 0, 1);
    struct strbuf values;
    PUT(&message, "22242", 0xc010, WIRE_SOA, 1, 3600, 24);
    PUT(&message, "2244444", 0xc010, 0xc010, 2026122301, 2, 3, 4, 60);
    const struct wire_answer *answer = read_answer(&message, &values);
    assert_int_equal(answer->header.rcode, WIRE_NXDOMAIN);
    assert_int_equal(answer->value_count, 0);
    assert_int_equal(answer->serial, 2026122301);
    assert_int_equal(answer->ttl_s, 60);
    assert_string_equal(values.text, "");
    strbuf_destroy(&values);
}

static void names_that_circle_or_run_on_are_damage(void **state)
{
    (void)state;
    static const char *const names[] = {
        "\xc0\x21", /* itself */
        "\x01"
        "a\xc0\x21", /* a label, then itself */
        "\xc0",      /* half a pointer */
        "\x3f"
        "abc", /* longer than the message */
        "\x80"
        "abc", /* no kind of label */
    };
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        struct message message = begin(0, 1, 0);
        struct wire_answer answer;
        struct strbuf values;
        strbuf_init(&values, alloc_heap());
        assert_int_equal(message.length, 0x21);
        put(&message, names[i], strlen(names[i]));
        assert_false(wire_answer_read(message.bytes, message.length, "api.example.org.", WIRE_A,
                                      &answer, &values));
        assert_true(answer.header.is_damaged);
        strbuf_destroy(&values);
    }
}

static void every_cut_is_seen(void **state)
{
    (void)state;
    struct message message = begin(0, 2, 0);
    put_address(&message, ASKED, 30, 0xc0000201);
    put_address(&message, ASKED, 30, 0xc0000202);
    for (size_t length = 0; length <= message.length; length++) {
        struct wire_answer answer;
        struct strbuf values;
        strbuf_init(&values, alloc_heap());
        assert_int_equal(
            wire_answer_read(message.bytes, length, "api.example.org.", WIRE_A, &answer, &values),
            length == message.length);
        strbuf_destroy(&values);
    }
}

static void labels_are_shown_as_they_can_be_written(void **state)
{
    (void)state;
    static const uint8_t bytes[] = "\3a.b\4\\\xff \x1b\3Org\0";
    struct wire_reader in = {.bytes = bytes, .length = sizeof(bytes)};
    char name[WIRE_NAME_BYTES];
    size_t at = 0;
    assert_true(wire_name(&in, &at, name));
    assert_string_equal(name, "a\\.b.\\\\\\255\\032\\027.org.");
    assert_int_equal(at, 14);
    assert_true(wire_name(&in, &at, name));
    assert_string_equal(name, ".");
}

static void the_longest_name_has_room(void **state)
{
    (void)state;
    uint8_t bytes[300] = {0};
    struct wire_reader in = {.bytes = bytes, .length = sizeof(bytes)};
    char name[WIRE_NAME_BYTES];
    size_t at = 0;
    memset(bytes, 0xff, sizeof(bytes));
    bytes[0] = bytes[64] = bytes[128] = 63;
    bytes[192] = 61;
    bytes[254] = 0;
    assert_true(wire_name(&in, &at, name));
    assert_int_equal(at, 255);
    assert_int_equal(strlen(name), 4 * 250 + 4);
    at = 0;
    bytes[192] = 62;
    bytes[255] = 0;
    assert_false(wire_name(&in, &at, name));
}

static void types_and_rcodes_have_words(void **state)
{
    (void)state;
    char room[16];
    assert_int_equal(wire_type_of("AAAA"), 28);
    assert_int_equal(wire_type_of("TXT"), 0);

    assert_string_equal(wire_rcode_word(8, room), "NXRRSET");
    assert_string_equal(wire_rcode_word(17, room), "rcode 17");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_set_is_the_same_in_any_order),
        cmocka_unit_test(aliases_are_followed_within_the_answer),
        cmocka_unit_test(a_denial_has_serial_and_life),
        cmocka_unit_test(names_that_circle_or_run_on_are_damage),
        cmocka_unit_test(every_cut_is_seen),
        cmocka_unit_test(labels_are_shown_as_they_can_be_written),
        cmocka_unit_test(the_longest_name_has_room),
        cmocka_unit_test(types_and_rcodes_have_words),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
