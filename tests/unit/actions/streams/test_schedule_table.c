/*
 * test_schedule_table.c - which schedules are pending, which have missed a firing, and which a
 * reconcile copies. Message n was stored at second n of 1970.
 */
#include "support/cmocka_all.h"

#include <stdio.h>

#include "actions/streams/schedule_table.h"
#include "farshore/base/duration.h"

#define MESSAGE(number, on, text)                                                                  \
    ((struct stream_message){.seq = (uint64_t)(number),                                            \
                             .at_ns = (number) * NS_PER_S,                                         \
                             .subject = (on),                                                      \
                             .headers = (text),                                                    \
                             .header_bytes = sizeof(text)})
#define AT_MINUTE_9 "Nats-Schedule\0@at 1970-01-01T00:09:00Z"
#define REARMED AT_MINUTE_9 "\0Farshore-Rearmed\0003 77"
#define EVERY_MINUTE "Nats-Schedule\0@every 1m"
#define ENDS "Nats-Scheduler\0a\0Nats-Schedule-Next\0purge"
#define FIRES_UNTIL_121 "Nats-Scheduler\0a\0Nats-Schedule-Next\0001970-01-01T00:02:01Z"
#define LIMITS "{\"allow_msg_schedules\":true,\"retention\":\"limits\""

static struct schedule_table *table;

typeof(stream_reader_open) __wrap_stream_reader_open;
typeof(stream_reader_next) __wrap_stream_reader_next;
typeof(stream_reader_close) __wrap_stream_reader_close;

enum fs_status __wrap_stream_reader_open(struct stream_reader **out, struct api *api,
                                         const struct stream_range *range, struct err *err)
{
    (void)out, (void)api, (void)range, (void)err;
    return ST_OK;
}

enum fs_status __wrap_stream_reader_next(struct stream_reader *reader, struct stream_message *out,
                                         struct err *err)
{
    (void)reader, (void)out, (void)err;
    return ST_END;
}

void __wrap_stream_reader_close(struct stream_reader *reader)
{
    (void)reader;
}

static int end(void **state)
{
    (void)state;
    schedule_table_free(table);
    table = NULL;
    return 0;
}

/* A successor that has replicated 10 messages. */
static void begin(const char *config, uint64_t first_seq)
{
    (void)end(NULL);
    assert_int_equal(
        schedule_table_of_successor(10, json_span_text(config), first_seq, &table, NULL), ST_OK);
}

static void add(struct stream_message message)
{
    assert_true(schedule_table_add(table, &message));
}

static enum schedule_need decide(struct stream_message message)
{
    return schedule_table_decide(table, &message);
}

static const struct schedule *only_row(void)
{
    size_t count = 0;
    const struct schedule *rows = schedule_table_sort(table, &count);
    assert_int_equal(count, 1);
    return rows;
}

static void an_ended_schedule_is_stale_in_any_order_of_reading(void **state)
{
    (void)state;
    begin(LIMITS "}", 1);
    add(MESSAGE(5, "out", ENDS));
    add(MESSAGE(2, "a", AT_MINUTE_9));
    assert_false(schedule_is_pending(only_row()));
    assert_int_equal(schedule_stale_before(only_row()), 3);
}

static void a_later_schedule_on_the_subject_is_pending(void **state)
{
    (void)state;
    begin(LIMITS "}", 1);
    add(MESSAGE(2, "a", AT_MINUTE_9));
    add(MESSAGE(5, "out", ENDS));
    add(MESSAGE(6, "a", REARMED));
    assert_true(schedule_is_pending(only_row()));
    assert_int_equal(schedule_stale_before(only_row()), 6);
    assert_int_equal(only_row()->client_seq, 3);
    assert_int_equal(only_row()->rearmed_in, 77);
    assert_int_equal(only_row()->due_ns, 540 * NS_PER_S);
}

static void many_schedules_are_sorted_by_sequence(void **state)
{
    size_t count = 0;
    (void)state;
    begin(LIMITS "}", 1);
    for (int i = 500; i > 0; i--) {
        char subject[16];
        (void)snprintf(subject, sizeof(subject), "a.%d", i);
        add(MESSAGE(i, subject, AT_MINUTE_9));
    }
    const struct schedule *rows = schedule_table_sort(table, &count);
    assert_int_equal(count, 500);
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(rows[i].seq, i + 1);
    }
}

static bool has_missed(int64_t since_s, int64_t now_s)
{
    return schedule_has_missed(only_row(), since_s * NS_PER_S, now_s * NS_PER_S);
}

static void a_firing_is_missed_only_after_the_last_replicated_message(void **state)
{
    (void)state;
    begin(LIMITS "}", 1);
    add(MESSAGE(1, "a", EVERY_MINUTE));
    add(MESSAGE(61, "out", FIRES_UNTIL_121));
    assert_false(has_missed(100, 120));
    assert_true(has_missed(100, 122));
    assert_true(has_missed(0, 122));
    assert_false(has_missed(130, 180)); /* the firing at 121 was consumed */
    assert_true(has_missed(130, 182));

    begin(LIMITS "}", 1);
    add(MESSAGE(1, "a", EVERY_MINUTE));
    assert_true(has_missed(1, 62));
    assert_false(has_missed(0, 62));

    begin(LIMITS "}", 1);
    add(MESSAGE(1, "a", EVERY_MINUTE));
    add(MESSAGE(62, "out", "Farshore-Scheduler\0a"));
    assert_false(has_missed(1, 63));
}

static void a_schedule_is_not_copied_once_it_has_fired_or_was_replaced(void **state)
{
    (void)state;
    begin(LIMITS "}", 1);
    assert_int_equal(decide(MESSAGE(11, "a", "Other\0header")), SCHEDULE_UNRELATED);
    add(MESSAGE(11, "a", REARMED));
    assert_int_equal(decide(MESSAGE(11, "a", AT_MINUTE_9)), SCHEDULE_NEEDED);
    add(MESSAGE(12, "out", ENDS));
    assert_int_equal(decide(MESSAGE(11, "a", AT_MINUTE_9)), SCHEDULE_SETTLED);
    add(MESSAGE(13, "b", AT_MINUTE_9));
    assert_int_equal(decide(MESSAGE(12, "b", AT_MINUTE_9)), SCHEDULE_SETTLED);
}

static void a_firing_is_copied_only_if_the_successor_never_had_its_schedule(void **state)
{
    (void)state;
    begin(LIMITS "}", 1);
    assert_int_equal(decide(MESSAGE(540, "out", ENDS)), SCHEDULE_NEEDED);
    assert_int_equal(decide(MESSAGE(541, "a", AT_MINUTE_9)), SCHEDULE_NEEDED);
    assert_int_equal(decide(MESSAGE(542, "out", ENDS)), SCHEDULE_SETTLED);
    begin(LIMITS ",\"max_msgs\":5}", 20);
    assert_int_equal(decide(MESSAGE(540, "out", ENDS)), SCHEDULE_SETTLED);
    begin("{\"allow_msg_schedules\":true,\"retention\":\"workqueue\"}", 1);
    assert_null(table);
}

static void a_cancellation_is_copied(void **state)
{
    (void)state;
    begin(LIMITS "}", 1);
    add(MESSAGE(11, "a", REARMED));
    assert_int_equal(decide(MESSAGE(12, "out", ENDS)), SCHEDULE_NEEDED);
}

#define TEST(name) cmocka_unit_test_teardown(name, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_ended_schedule_is_stale_in_any_order_of_reading),
        TEST(a_later_schedule_on_the_subject_is_pending),
        TEST(many_schedules_are_sorted_by_sequence),
        TEST(a_firing_is_missed_only_after_the_last_replicated_message),
        TEST(a_schedule_is_not_copied_once_it_has_fired_or_was_replaced),
        TEST(a_firing_is_copied_only_if_the_successor_never_had_its_schedule),
        TEST(a_cancellation_is_copied),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
