/*
 * test_tsig.c - an answer is believed when it is signed for the very request, and not else.
 *
 * The answers are those of PowerDNS 4.7.3 and BIND 9.18 to the requests that are made here anew: same time, id and key.
 */
#include "providers/rfc2136/tsig.h"

#include <stdio.h>
#include <string.h>

#include "providers/rfc2136/dns_write.h"

#include "support/cmocka_all.h"

#define KEY "bG9vcGJhY2sgb25seSwgZm9yIHRlc3RzIGFsb25lISE="
#define ASKED_S 1798059083

/* A transfer in three messages, each of them signed. */
static const char first[] =
    "00078400000100010000000104636f727004746573740000fc0001c00c0006000100000e10004501610d6d69"
    "73636f6e6669677572656403646e730673657276657207696e76616c6964000a686f73746d6173746572c00c"
    "0000000700002a3000000e1000093a8000000e100d66617273686f72652d746573740000fa00ff0000000000"
    "3d0b686d61632d7368613235360000006b2c344b012c002094860fa68afe98f302a3b700bd2e59b6ebc77d61"
    "afc6c82815af21fb20da5af8000700000000";
static const char second[] =
    "00078400000100070000000104636f727004746573740000fc0001055f6e617473045f746370c00c00210001"
    "0000003c001500010002107e0361706904636f7270047465737400c03800010001000000050004c000020ac0"
    "0c010100010000003c000e0005697373756563612e74657374c00c000f00010000003c0009000a046d61696c"
    "c00cc00c0002000100000e100006036e7331c00cc00c001000010000003c00100b763d73706631202d616c6c"
    "03782279c092000100010000003c00047f0000010d66617273686f72652d746573740000fa00ff0000000000"
    "3d0b686d61632d7368613235360000006b2c344b012c0020261daf232c9d5ba7fd9c8cba2297d43009fefe96"
    "5ac288ad6222c670569fcfbe000700000000";
static const char third[] =
    "00078400000100010000000104636f727004746573740000fc0001c00c0006000100000e10004501610d6d69"
    "73636f6e6669677572656403646e730673657276657207696e76616c6964000a686f73746d6173746572c00c"
    "0000000700002a3000000e1000093a8000000e100d66617273686f72652d746573740000fa00ff0000000000"
    "3d0b686d61632d7368613235360000006b2c344b012c00203b07d30e6d4033448f2ceec5857980ef6b28bb82"
    "785ebb5cda6f0cc0a6bd0b6e000700000000";

/* NOTAUTH with BADSIG, which a server cannot sign. */
static const char bad[] =
    "0007800900010000000000010361706904636f7270047465737400000100010d66617273686f72652d746573"
    "740000fa00ff00000000001d0b686d61632d7368613235360000006b2c344d012c0000000700100000";

struct answer {
    uint8_t bytes[512];
    size_t length;
};

static struct answer read_hex(const char *hex)
{
    struct answer answer = {.length = strlen(hex) / 2};
    assert_true(answer.length <= sizeof(answer.bytes));
    for (size_t i = 0; i < answer.length; i++) {
        unsigned byte = 0;
        assert_int_equal(sscanf(hex + 2 * i, "%2x", &byte), 1);
        answer.bytes[i] = (uint8_t)byte;
    }
    return answer;
}

static void ask(struct tsig *tsig, const char *key, uint16_t type)
{
    struct strbuf message;
    strbuf_init(&message, alloc_heap());
    assert_int_equal(tsig_begin(tsig, &(struct tsig_settings){"farshore-test", NULL}, key, NULL),
                     ST_OK);
    assert_true(dns_begin(&message, 7, DNS_QUERY, "corp.test.", type));
    assert_true(tsig_sign(tsig, &message, ASKED_S));
    strbuf_destroy(&message);
}

static enum tsig_result hear(struct tsig *tsig, const char *hex)
{
    struct answer answer = read_hex(hex);
    uint16_t error = 0;
    return tsig_verify(tsig, answer.bytes, answer.length, ASKED_S + 1, &error);
}

static void each_message_of_a_transfer_is_verified(void **state)
{
    (void)state;
    struct tsig tsig;
    ask(&tsig, KEY, WIRE_AXFR);
    assert_int_equal(hear(&tsig, first), TSIG_FINE);
    assert_int_equal(hear(&tsig, second), TSIG_FINE);
    assert_int_equal(hear(&tsig, third), TSIG_FINE);
    tsig_end(&tsig);
}

static void one_that_is_left_out_is_missed(void **state)
{
    (void)state;
    struct tsig tsig;
    ask(&tsig, KEY, WIRE_AXFR);
    assert_int_equal(hear(&tsig, first), TSIG_FINE);
    assert_int_equal(hear(&tsig, third), TSIG_WRONG);
    tsig_end(&tsig);
}

static void an_answer_to_another_request_is_wrong(void **state)
{
    (void)state;
    struct tsig tsig;
    ask(&tsig, KEY, WIRE_SOA);
    assert_int_equal(hear(&tsig, first), TSIG_WRONG);
    tsig_end(&tsig);
    ask(&tsig, "YW5vdGhlciBrZXk=", WIRE_AXFR);
    assert_int_equal(hear(&tsig, first), TSIG_WRONG);
    tsig_end(&tsig);
}

static void no_byte_can_be_changed(void **state)
{
    (void)state;
    struct answer answer = read_hex(first);
    for (size_t i = 0; i < answer.length; i++) {
        struct tsig tsig;
        uint16_t error = 0;
        ask(&tsig, KEY, WIRE_AXFR);
        answer.bytes[i] ^= 1;
        bool is_id = i < 2; /* of this hop; the one that was signed stands in the signature */
        enum tsig_result result = tsig_verify(&tsig, answer.bytes, answer.length, ASKED_S, &error);
        assert_int_equal(result == TSIG_FINE, is_id);
        answer.bytes[i] ^= 1;
        tsig_end(&tsig);
    }
}

static void an_old_answer_is_wrong(void **state)
{
    (void)state;
    struct answer answer = read_hex(first);
    struct tsig tsig;
    uint16_t error = 0;
    ask(&tsig, KEY, WIRE_AXFR);
    assert_int_equal(tsig_verify(&tsig, answer.bytes, answer.length, ASKED_S + 302, &error),
                     TSIG_WRONG);
    assert_int_equal(tsig_verify(&tsig, answer.bytes, answer.length, ASKED_S + 299, &error),
                     TSIG_FINE);
    tsig_end(&tsig);
}

static void a_refusal_of_the_key_is_not_signed_and_says_why(void **state)
{
    (void)state;
    struct answer answer = read_hex(bad);
    struct tsig tsig;
    uint16_t error = 0;
    ask(&tsig, KEY, WIRE_A);
    assert_int_equal(tsig_verify(&tsig, answer.bytes, answer.length, ASKED_S, &error), TSIG_NONE);
    assert_int_equal(error, 16);
    tsig_end(&tsig);
}

static void what_is_no_key_is_refused_without_showing_it(void **state)
{
    (void)state;
    static const char *const wrong[] = {"", "!!!!", "====", "secret"};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        struct tsig tsig;
        struct err err = {0};
        assert_int_equal(
            tsig_begin(&tsig, &(struct tsig_settings){"farshore-test", NULL}, wrong[i], &err),
            ST_INVALID);
        assert_string_equal(err.text, "the TSIG key is not valid base64");
        tsig_end(&tsig);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_message_of_a_transfer_is_verified),
        cmocka_unit_test(one_that_is_left_out_is_missed),
        cmocka_unit_test(an_answer_to_another_request_is_wrong),
        cmocka_unit_test(no_byte_can_be_changed),
        cmocka_unit_test(an_old_answer_is_wrong),
        cmocka_unit_test(a_refusal_of_the_key_is_not_signed_and_says_why),
        cmocka_unit_test(what_is_no_key_is_refused_without_showing_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
