/*
 * test_short_range.c - which ranges are read without a consumer, and that no message is missed or repeated.
 *
 * The linker gives us the stream's leader (CMakeLists.txt). It has the messages 3, 4 and 7.
 */
#include "support/cmocka_all.h"

#include "actions/reconcile/short_range.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/js_errors.h"

static unsigned requests;
static uint64_t silent_seq; /* its request gets no reply */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    uint64_t from = json_u64(json_span_text(request->body), "seq");
    (void)api, (void)err;
    requests++;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    if (from == silent_seq) {
        reply->outcome = OUTCOME_UNKNOWN;
    } else if (from > 7) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = JS_ERR_NO_MESSAGE;
    } else {
        int seq = from > 4 ? 7 : 3 + (from == 4);
        reply->outcome = OUTCOME_OK;
        strbuf_printf(&reply->body,
                      "{\"message\":{\"subject\":\"a\",\"seq\":%d,\"data\":\"aGk=\","
                      "\"time\":\"2026-01-01T00:00:00Z\"}}",
                      seq);
    }
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static struct stream_range range_of(uint64_t first, uint64_t last)
{
    return (struct stream_range){.stream = "S", .first = first, .last = last, .bytes = 100};
}

/* The sequences as the digits of a number; -1 if the range needs a consumer. */
static int64_t read_digits(struct stream_range range)
{
    struct short_range *messages = short_range_fetch(NULL, &range);
    struct stream_message message;
    int64_t digits = messages != NULL ? 0 : -1;
    while (messages != NULL && short_range_next(messages, &message) == ST_OK) {
        assert_int_equal(message.length, 2);
        assert_memory_equal(message.body, "hi", 2);
        digits = 10 * digits + (int64_t)message.seq;
    }
    short_range_free(messages);
    return digits;
}

static void each_message_of_the_range_comes_once_and_in_order(void **state)
{
    (void)state;
    assert_int_equal(read_digits(range_of(1, 8)), 347);
    assert_int_equal(read_digits(range_of(4, 6)), 4);
    assert_int_equal(read_digits(range_of(8, 9)), 0);
    assert_int_equal(read_digits(range_of(1, 10)), 347); /* long only with its gap */
    assert_int_equal(read_digits(range_of(8, 1000)), 0);
}

static void a_missing_reply_is_not_a_deleted_message(void **state)
{
    (void)state;
    silent_seq = 4;
    assert_int_equal(read_digits(range_of(1, 8)), -1);
    silent_seq = 0;
}

static void other_ranges_are_left_to_a_consumer(void **state)
{
    struct stream_range ranges[] = {range_of(3, 3 + SHORT_RANGE_MOST),
                                    range_of(3, 4),
                                    range_of(3, 4),
                                    range_of(3, 4),
                                    range_of(3, 4),
                                    range_of(3, 4)};
    (void)state;
    ranges[1].bytes = 0;
    ranges[2].bytes = STREAM_SMALL_BYTES + 1;
    ranges[3].catches_up = true;
    ranges[4].after_ns = 1;
    ranges[5].filters_of = json_span_text("{\"filter_subject\":\"a\"}");
    requests = 0;
    for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]); i++) {
        assert_int_equal(read_digits(ranges[i]), -1);
    }
    assert_int_equal(requests, 1); /* for a gap at the start of the long one */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_message_of_the_range_comes_once_and_in_order),
        cmocka_unit_test(a_missing_reply_is_not_a_deleted_message),
        cmocka_unit_test(other_ranges_are_left_to_a_consumer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
