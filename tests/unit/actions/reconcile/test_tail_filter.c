/*
 * test_tail_filter.c - a deleted origin's messages are told from the others in its tail mirror.
 *
 * The linker gives us the new stream (CMakeLists.txt): it has "new" under the sequences 101 and 103.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "actions/reconcile/tail_filter.h"
#include "actions/streams/stored_message.h"

#define CREATED_NS 1000

static unsigned requests;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    uint64_t from = json_u64(json_span_text(request->body), "seq");
    (void)api;
    (void)err;
    requests++;
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = from <= 103 ? OUTCOME_OK : OUTCOME_REFUSED;
    reply->code = from <= 103 ? 0 : 10037;
    strbuf_printf(&reply->body,
                  "{\"message\":{\"subject\":\"a\",\"seq\":%d,\"data\":\"bmV3\",\"time\":\"2026-01-"
                  "01T00:00:00Z\"}}",
                  from <= 101 ? 101 : 103);
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static struct tail_filter filter;
static int64_t dated_ns;

static enum fs_status take(int origin_seq, int64_t at_ns, const char *body)
{
    char headers[64];
    int length =
        snprintf(headers, sizeof(headers), "Nats-Stream-Source%cX %d > >", '\0', origin_seq);
    const struct stream_message message = {.at_ns = at_ns,
                                           .subject = "a",
                                           .headers = headers,
                                           .header_bytes = (size_t)length + 1,
                                           .body = body,
                                           .length = strlen(body)};
    return tail_filter_take(&filter, &message, &dated_ns, NULL);
}

static int begin(void **state)
{
    (void)state;
    filter = (struct tail_filter){
        .stream = "X", .created_ns = CREATED_NS, .last_seq = 104, .after_seq = 100};
    requests = 0;
    return 0;
}

static void old_messages_count_from_the_first_unreplicated_one(void **state)
{
    (void)state;
    assert_int_equal(take(100, 10, "old"), ST_AGAIN);
    assert_int_equal(take(101, 20, "new"),
                     ST_OK); /* whatever the new stream has under its sequence */
    assert_true(dated_ns == 20 && filter.first_seq == 100 && requests == 0);
}

static void copies_from_the_new_stream_are_left_out_after_one_request(void **state)
{
    (void)state;
    assert_int_equal(take(101, CREATED_NS + 1, "new"), ST_AGAIN);
    assert_int_equal(take(102, CREATED_NS + 2, "any"), ST_AGAIN);
    assert_true(filter.copies == 2 && requests == 1);
}

static void one_that_the_new_stream_has_consumed_is_a_copy(void **state)
{
    assert_int_equal(take(102, CREATED_NS + 1, "any"), ST_AGAIN);
    begin(state);
    assert_int_equal(take(104, CREATED_NS + 1, "any"), ST_AGAIN);
}

static void writes_to_the_returning_origin_count(void **state)
{
    (void)state;
    assert_int_equal(take(101, CREATED_NS + 1, "stray"), ST_OK);
    assert_int_equal(take(105, CREATED_NS + 2, "stray"), ST_OK); /* past the new stream's end */
    assert_true(filter.copies == 0 && dated_ns == CREATED_NS + 2);
}

static void a_write_whose_sequence_is_in_the_new_streams_gap_counts(void **state)
{
    (void)state;
    filter.gap_seq = 102;
    assert_int_equal(take(102, CREATED_NS + 1, "stray"), ST_OK);
    assert_int_equal(take(104, CREATED_NS + 2, "any"), ST_AGAIN);
}

static void writes_that_go_on_into_the_markers_after_the_gap_count(void **state)
{
    (void)state;
    filter.gap_seq = 103;
    assert_int_equal(take(103, CREATED_NS + 1, "stray"), ST_OK);
    assert_int_equal(take(104, CREATED_NS + 2, "any"), ST_OK);
}

static void a_payload_that_was_not_read_is_fetched(void **state)
{
    static const char headers[] = "Nats-Stream-Source\0X 101 > >";
    struct stream_message bare = {.seq = 101,
                                  .at_ns = CREATED_NS + 1,
                                  .subject = "a",
                                  .headers = headers,
                                  .header_bytes = sizeof(headers),
                                  .length = 4};
    (void)state;
    filter.tail = "TAIL";
    assert_int_equal(tail_filter_take(&filter, &bare, &dated_ns, NULL), ST_OK);
    assert_int_equal(requests, 1); /* the sizes differ */
    bare.length = 3;
    assert_int_equal(tail_filter_take(&filter, &bare, &dated_ns, NULL), ST_AGAIN);
    assert_int_equal(requests, 3);
}

static void in_a_bucket_they_never_pass_for_the_newest_value(void **state)
{
    (void)state;
    filter.keeps_newest = true;
    assert_int_equal(take(100, 10, "old"), ST_AGAIN);
    assert_int_equal(take(101, CREATED_NS + 1, "stray"), ST_OK);
    assert_int_equal(dated_ns, 10);
}

static void a_fetched_message_keeps_its_headers_and_every_byte(void **state)
{
    static const char reply[] = "{\"message\":{\"subject\":\"jobs.mail\",\"seq\":7,\"hdrs\":"
                                "\"TkFUUy8xLjANCk5hdHMtTXNnLUlkOiBhLTENCkVtcHR5Og0KDQo=\","
                                "\"data\":\"AAFq/w==\",\"time\":\"2026-01-01T00:00:00Z\"}}";
    struct strbuf storage;
    struct stream_message message;
    (void)state;
    strbuf_init(&storage, alloc_heap());
    assert_true(stored_message_decode(json_span_text(reply), &storage, &message));
    assert_string_equal(message.subject, "jobs.mail");
    assert_string_equal(stream_message_header(&message, "Nats-Msg-Id"), "a-1");
    assert_string_equal(stream_message_header(&message, "Empty"), "");
    assert_int_equal(message.length, 4);
    assert_memory_equal(message.body, "\0\1j\xff", 4);
    strbuf_destroy(&storage);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(old_messages_count_from_the_first_unreplicated_one, begin),
        cmocka_unit_test_setup(copies_from_the_new_stream_are_left_out_after_one_request, begin),
        cmocka_unit_test_setup(one_that_the_new_stream_has_consumed_is_a_copy, begin),
        cmocka_unit_test_setup(writes_to_the_returning_origin_count, begin),
        cmocka_unit_test_setup(a_write_whose_sequence_is_in_the_new_streams_gap_counts, begin),
        cmocka_unit_test_setup(writes_that_go_on_into_the_markers_after_the_gap_count, begin),
        cmocka_unit_test_setup(a_payload_that_was_not_read_is_fetched, begin),
        cmocka_unit_test_setup(in_a_bucket_they_never_pass_for_the_newest_value, begin),
        cmocka_unit_test(a_fetched_message_keeps_its_headers_and_every_byte),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
