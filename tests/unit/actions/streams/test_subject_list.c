/*
 * test_subject_list.c - no reply exceeds max_payload, and a larger list is read from the messages.
 */
#include "support/cmocka_all.h"

#include <stdio.h>

#include "actions/client/bulk.h"
#include "actions/streams/stream_reader.h"
#include "actions/streams/subject_list.h"
#include "farshore/core/util/small_json.h"

constexpr size_t MAX_PAYLOAD = (size_t)1 << 20;

/* Each subject has two messages. All but the last `short_count` have `width` digits. */
static struct {
    unsigned count, short_count, next;
    int width;
    size_t largest_reply;
} server;
static struct subject_list list;
static struct err err;
static const struct subject_query query = {.region = "east", .stream = "A", .filter = ">"};

static const char *subject_at(unsigned index)
{
    static char subject[512];
    bool is_short = index + server.short_count >= server.count;
    (void)snprintf(subject, sizeof(subject), "s.%0*u", is_short ? 1 : server.width, index);
    return subject;
}

typeof(api_read) __wrap_api_read;
enum fs_status __wrap_api_read(struct api *, const struct api_request *request,
                               struct api_reply *reply, struct err *)
{
    uint64_t offset = json_u64(json_span_text(request->body), "offset");
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    strbuf_printf(&reply->body, "{\"total\":%u,\"state\":{\"first_seq\":1,\"subjects\":{",
                  server.count);
    for (uint64_t i = offset; i < server.count && i < offset + 100000; i++) {
        strbuf_printf(&reply->body, "%s\"%s\":2", i > offset ? "," : "", subject_at((unsigned)i));
    }
    strbuf_put(&reply->body, "}}}");
    if (reply->body.length > server.largest_reply) {
        server.largest_reply = reply->body.length;
    }
    reply->outcome = OUTCOME_OK;
    return ST_OK;
}

typeof(bulk_payload) __wrap_bulk_payload;
size_t __wrap_bulk_payload(struct api *, const char *)
{
    return MAX_PAYLOAD;
}

typeof(stream_reader_open) __wrap_stream_reader_open;
enum fs_status __wrap_stream_reader_open(struct stream_reader **, struct api *,
                                         const struct stream_range *range, struct err *)
{
    assert_true(range->is_bare);
    return ST_OK;
}

typeof(stream_reader_next) __wrap_stream_reader_next;
enum fs_status __wrap_stream_reader_next(struct stream_reader *, struct stream_message *out,
                                         struct err *)
{
    *out = (struct stream_message){.subject = subject_at(server.next % server.count)};
    return server.next++ < 2 * server.count ? ST_OK : ST_END;
}

typeof(stream_reader_close) __wrap_stream_reader_close;
void __wrap_stream_reader_close(struct stream_reader *)
{
}

static void serve(unsigned count, int width, unsigned short_count)
{
    server = (typeof(server)){.count = count, .width = width, .short_count = short_count};
    err_reset(&err);
}

static int end(void **)
{
    subject_list_end(&list);
    return 0;
}

static void a_list_that_fits_is_complete_and_reads_no_message(void **)
{
    static const unsigned counts[] = {0, 1, 64, 65, 20000};
    for (size_t i = 0; i < sizeof(counts) / sizeof(*counts); i++) {
        serve(counts[i], 20, 0);
        assert_int_equal(subject_list_read(&query, &list, &err), ST_OK);
        assert_true(list.count == counts[i] && server.next == 0);
        assert_int_equal(subject_list_find(&list, subject_at(0)), counts[i] > 0 ? 2 : 0);
        assert_int_equal(subject_list_find(&list, "other"), 0);
    }
}

static void a_larger_list_is_not_requested_even_if_it_ends_in_short_subjects(void **)
{
    static const unsigned cases[][3] = {{50000, 20, 0}, {150000, 1, 0}, {10000, 200, 100}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        serve(cases[i][0], (int)cases[i][1], cases[i][2]);
        assert_int_equal(subject_list_query(&query, &list, &err), ST_FULL);
        assert_true(server.largest_reply < MAX_PAYLOAD && list.count == 0);
    }
}

static void a_larger_list_is_counted_from_the_messages(void **)
{
    serve(50000, 20, 0);
    assert_int_equal(subject_list_read(&query, &list, &err), ST_OK);
    assert_true(list.count == 50000 && server.largest_reply < MAX_PAYLOAD);
    for (size_t i = 0; i < list.count; i++) {
        assert_int_equal(list.rows[i].messages, 2);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_list_that_fits_is_complete_and_reads_no_message, end),
        cmocka_unit_test_teardown(a_larger_list_is_not_requested_even_if_it_ends_in_short_subjects,
                                  end),
        cmocka_unit_test_teardown(a_larger_list_is_counted_from_the_messages, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
