/*
 * test_queue_progress.c - which jobs the consumers of an old queue have provably acknowledged.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/reconcile/queue_progress.h"

#define ROW(name, config, acked)                                                                   \
    "{\"name\":\"" name "\",\"config\":{" config "},\"acked\":[" acked "]}"

/* The finished ones of the messages 1 to 6 on the subject "a". */
static const char *finished(const char *consumers, bool is_exclusive)
{
    static char text[8];
    size_t length = 0;
    struct strbuf grouped;
    strbuf_init(&grouped, alloc_heap());
    queue_group_consumers(json_span_text(consumers), &grouped);
    for (uint64_t seq = 1; seq <= 6; seq++) {
        const struct stream_message message = {.seq = seq, .at_ns = 1, .subject = "a"};
        if (queue_is_finished(json_span_buf(&grouped), is_exclusive, &message)) {
            text[length++] = (char)('0' + seq);
        }
    }
    text[length] = '\0';
    strbuf_destroy(&grouped);
    return text;
}

static void one_replica_acknowledges_for_all(void **state)
{
    static const char rows[] = "[" ROW("x", "", "[1,1],[3,3]") "," ROW("y", "", "[1,2]") "," ROW(
        "x", "", "[1,2],[5,5]") "," ROW("y", "", "[1,4]") "]";
    (void)state;
    assert_string_equal(finished(rows, false), "123");
    assert_string_equal(finished(rows, true), "12345");
}

static void every_consumer_of_an_interest_stream_counts_if_it_receives_the_subject(void **state)
{
    (void)state;
    assert_string_equal(finished("[{\"name\":\"unread\"}," ROW("x", "", "[1,6]") "]", false), "");
    assert_string_equal(
        finished("[" ROW("x", "", "[1,2]") "," ROW("y", "\"filter_subject\":\"b\"", "") "]", false),
        "12");
}

static void passing_a_message_is_not_always_an_acknowledgement(void **state)
{
    (void)state;
    assert_string_equal(finished("[]", true), "");
    assert_string_equal(finished("[" ROW("x", "\"max_deliver\":3", "[1,6]") "]", true), "");
    assert_string_equal(finished("[" ROW("x", "\"max_deliver\":-1", "[1,2]") "]", true), "12");
    assert_string_equal(finished("[" ROW("x", "\"filter_subjects\":[\"b\"]", "[1,6]") "]", true),
                        "");
    assert_string_equal(finished("[" ROW("x", "\"deliver_policy\":\"new\"", "[1,6]") "]", false),
                        "");
    assert_string_equal(finished("[" ROW("x", "\"opt_start_seq\":4", "[1,5]") "]", false), "45");
}

static bool is_awaited(const char *readers, uint64_t seq)
{
    const struct stream_message message = {.seq = seq, .at_ns = 1, .subject = "a"};
    return queue_is_awaited(json_span_text(readers), json_span_text("[{\"name\":\"x\"}]"),
                            &message);
}

static void a_dropped_message_is_awaited_only_by_a_durable_that_had_not_passed_it(void **)
{
    const char *replicas = "[" ROW("x", "", "[1,1]") "," ROW("x", "", "[1,2],[4,4]") "]";
    assert_false(is_awaited(replicas, 2));
    assert_true(is_awaited(replicas, 3));
    assert_false(is_awaited(replicas, 4));
    assert_false(is_awaited("", 3));
    assert_false(is_awaited("[" ROW("ephemeral", "", "") "]", 3));
    assert_false(is_awaited("[" ROW("x", "\"filter_subject\":\"b\"", "") "]", 3));
    assert_false(is_awaited("[" ROW("x", "\"opt_start_seq\":4", "") "]", 3));
    assert_false(is_awaited("[" ROW("x", "\"max_deliver\":3", "[1,6]") "]", 3));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_dropped_message_is_awaited_only_by_a_durable_that_had_not_passed_it),
        cmocka_unit_test(one_replica_acknowledges_for_all),
        cmocka_unit_test(every_consumer_of_an_interest_stream_counts_if_it_receives_the_subject),
        cmocka_unit_test(passing_a_message_is_not_always_an_acknowledgement),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
