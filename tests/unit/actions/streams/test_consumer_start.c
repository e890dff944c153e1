/*
 * test_consumer_start.c - where a consumer started, in a stream whose message n was stored at second n.
 */
#include "support/cmocka_all.h"

#include "actions/streams/consumer_start.h"
#include "actions/streams/stored_message.h"
#include "farshore/base/duration.h"

#define EPOCH_NS (INT64_C(1700000000) * NS_PER_S)

static uint64_t gap_first, gap_last; /* these messages do not exist */
static uint64_t cursor, end;
static bool may_be_older;

static uint64_t next_from(uint64_t seq)
{
    return seq >= gap_first && seq <= gap_last ? gap_last + 1 : seq;
}

static int64_t time_of(uint64_t seq)
{
    return EPOCH_NS + (int64_t)seq * NS_PER_S;
}

typeof(stored_message_query) __wrap_stored_message_query;
typeof(stream_reader_open) __wrap_stream_reader_open;
typeof(stream_reader_next) __wrap_stream_reader_next;
typeof(stream_reader_close) __wrap_stream_reader_close;

enum fs_status __wrap_stored_message_query(struct api *api, const char *region, const char *stream,
                                           uint64_t from, struct api_reply *reply,
                                           struct stored_message *out, struct err *err)
{
    (void)api, (void)region, (void)stream, (void)reply, (void)err;
    *out = (struct stored_message){.seq = next_from(from), .at_ns = time_of(next_from(from))};
    return ST_OK;
}

enum fs_status __wrap_stream_reader_open(struct stream_reader **out, struct api *api,
                                         const struct stream_range *range, struct err *err)
{
    (void)out, (void)api, (void)err;
    cursor = range->first;
    end = range->last;
    return ST_OK;
}

enum fs_status __wrap_stream_reader_next(struct stream_reader *reader, struct stream_message *out,
                                         struct err *err)
{
    (void)reader, (void)err;
    uint64_t seq = next_from(cursor);
    *out = (struct stream_message){.seq = seq, .at_ns = time_of(seq)};
    cursor = seq + 1;
    return seq <= end ? ST_OK : ST_END;
}

void __wrap_stream_reader_close(struct stream_reader *reader)
{
    (void)reader;
}

#define NEW "{\"deliver_policy\":\"new\"}"
#define LAST "{\"deliver_policy\":\"last\"}"

/* The consumer was created just after second `created`, and has delivered up to message 1005. */
static uint64_t floor_of(const char *config, uint64_t created, uint64_t deliveries)
{
    const struct consumer_start start = {.config = json_span_text(config),
                                         .created_ns = time_of(created) + 1,
                                         .may_be_older = may_be_older,
                                         .delivered_seq = 1005,
                                         .deliveries = deliveries};
    uint64_t floor = UINT64_MAX;
    assert_int_equal(consumer_start_find(NULL, &start, &floor, NULL), ST_OK);
    return floor;
}

static void the_count_decides_within_what_the_times_allow(void **state)
{
    (void)state;
    assert_int_equal(floor_of(NEW, 1000, 5), 1000);
    assert_int_equal(floor_of(NEW, 1003, 5), 1000);  /* the meta leader's clock is ahead */
    assert_int_equal(floor_of(NEW, 1000, 2), 1000);  /* the origin erased three messages */
    assert_int_equal(floor_of(NEW, 1000, 500), 995); /* redeliveries */
    assert_int_equal(floor_of(NEW, 1000, 0), 995);
    assert_int_equal(floor_of(NEW, 0, 1005), 0);
    may_be_older = true;
    assert_int_equal(floor_of(NEW, 1000, 1005), 0);
    assert_int_equal(floor_of(NEW, 1000, 5), 1000);
    may_be_older = false;
}

static void the_policy_last_includes_one_message_of_any_age(void **state)
{
    (void)state;
    assert_int_equal(floor_of(LAST, 1000, 6), 999);
    gap_first = 11;
    gap_last = 1000;
    assert_int_equal(floor_of(LAST, 1000, 6), 9);
    assert_int_equal(floor_of(LAST, 1000, 500), 9);
    assert_int_equal(floor_of(NEW, 1000, 500), 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_count_decides_within_what_the_times_allow),
        cmocka_unit_test(the_policy_last_includes_one_message_of_any_age)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
