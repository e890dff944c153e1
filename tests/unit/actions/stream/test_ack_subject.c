/*
 * test_ack_subject.c - both forms of the subject that acknowledges a consumer's message.
 */
#include "support/cmocka_all.h"

#include "farshore/actions/ack_subject.h"

static void assert_read(const char *subject)
{
    struct ack_subject ack;
    assert_true(ack_subject_read(subject, &ack));
    assert_int_equal(ack.consumer_bytes, 2);
    assert_memory_equal(ack.consumer, "c1", 2);
    assert_int_equal(ack.seq, 4711);
    assert_int_equal(ack.consumed, 12);
    assert_int_equal(ack.at_ns, INT64_C(1763867564123456789));
    assert_int_equal(ack.pending, 99);
}

static void old_and_new_subjects_are_read(void **state)
{
    (void)state;
    assert_read("$JS.ACK.ORDERS.c1.1.4711.12.1763867564123456789.99");
    assert_read("$JS.ACK._.AbCd.ORDERS.c1.1.4711.12.1763867564123456789.99");
    assert_read("$JS.ACK.hub.AbCd.ORDERS.c1.1.4711.12.1763867564123456789.99.x7");
}

static void others_are_refused(void **state)
{
    (void)state;
    static const char *const others[] = {
        "",
        "$JS.ACK.",
        "$JS.ACK.ORDERS",
        "_INBOX.a.1",
        "$JS.ACK.ORDERS.c1.1.4711.12.1763867564123456789",
        "$JS.ACK.a.ORDERS.c1.1.4711.12.1763867564123456789.99",
        "$JS.ACK.ORDERS.c1.1.x.12.1763867564123456789.99",
        "$JS.ACK.ORDERS.c1.1.4711.12.1763867564123456789.",
        "$JS.ACK.ORDERS.c1.1.99999999999999999999.12.1763867564123456789.99",
    };
    struct ack_subject ack;
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        assert_false(ack_subject_read(others[i], &ack));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(old_and_new_subjects_are_read),
        cmocka_unit_test(others_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
