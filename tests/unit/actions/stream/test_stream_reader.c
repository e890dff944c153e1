/*
 * test_stream_reader.c - is a stream's end its end, or that of a replica which is behind?
 *
 * The linker gives us the replica that has the consumer, and the stream's leader (CMakeLists.txt). With real
 * servers it is tests/integration/actions/copies.py.
 */
#include "support/cmocka_all.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/bulk.h"
#include "actions/streams/stream_reader.h"

static struct world {
    uint64_t begin;       /* the first message that the consumer sends */
    uint64_t held;        /* the last one that its replica has */
    uint64_t later;       /* so many more it has after a silence */
    uint64_t last;        /* the last that the leader has */
    bool is_leader_quiet; /* it does not answer */
    bool
        is_limited; /* the account has only the tier R3, and the stream and the server set limits */
    const char *filters; /* the range's; the leader's messages have the subject "a" */
    uint64_t too_old;    /* if not 0, the range starts at a time after this message's */
    size_t other_readers;
    uint64_t sent, silences;
    uint64_t pulled, pull_bytes; /* the messages of all requests, and the last one's max_bytes */
    char reply[128];
} world;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_send(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_bulk_open_large_reader(struct api *api, const char *region, struct bulk **out,
                                             struct err *err);
enum fs_status __wrap_bulk_pull(struct bulk *bulk, const char *stream, const char *consumer,
                                const char *body, struct err *err);
enum fs_status __wrap_bulk_take(struct bulk *bulk, int64_t wait_ns, struct nats_event **out,
                                struct err *err);
void __wrap_bulk_close(struct bulk *bulk);
size_t __wrap_bulk_peers(const struct bulk *bulk);

enum fs_status __wrap_api_send(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api;
    (void)err;
    struct json_span config = json_get(json_span_text(request->body), "config");
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->code = !world.is_limited || config.length == 0         ? 0
                  : json_u64(config, "num_replicas") != 3         ? 10120
                  : json_u64(config, "inactive_threshold") > 5000 ? 10153
                                                                  : 0;
    reply->outcome = reply->code == 0 ? OUTCOME_OK : OUTCOME_REFUSED;
    strbuf_printf(&reply->body,
                  "{\"name\":\"C\",\"num_pending\":%" PRIu64
                  ",\"delivered\":{\"stream_seq\":%" PRIu64 "},\"config\":{\"max_batch\":%d,"
                  "\"num_replicas\":3,\"consumer_limits\":{\"inactive_threshold\":5000}}}",
                  world.held + 1 > world.begin ? world.held + 1 - world.begin : 0, world.too_old,
                  world.is_limited ? 2 : 0);
    return ST_OK;
}

/* The next message from a number on. */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    uint64_t from = 0;
    (void)api;
    (void)err;
    assert_string_equal(request->subject, "$JS.API.STREAM.MSG.GET.S");
    assert_int_equal(sscanf(request->body, "{\"seq\":%" SCNu64, &from), 1);
    strbuf_init(&reply->body, alloc_heap());
    if (world.is_leader_quiet) {
        reply->outcome = OUTCOME_UNKNOWN;
    } else if (from > world.last ||
               json_is_text(json_span_text(request->body), "next_by_subj", "b") ||
               json_is_text(json_span_text(request->body), "next_by_subj", "c")) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = 10037;
    } else {
        reply->outcome = OUTCOME_OK;
        strbuf_printf(&reply->body,
                      "{\"message\":{\"subject\":\"a\",\"seq\":%" PRIu64
                      ",\"time\":\"2026-12-18T00:00:00Z\"}}",
                      from);
    }
    return ST_OK;
}

enum fs_status __wrap_bulk_open_large_reader(struct api *api, const char *region, struct bulk **out,
                                             struct err *err)
{
    (void)api;
    (void)region;
    (void)err;
    *out = (struct bulk *)&world;
    return ST_OK;
}

enum fs_status __wrap_bulk_pull(struct bulk *bulk, const char *stream, const char *consumer,
                                const char *body, struct err *err)
{
    (void)bulk;
    (void)stream;
    (void)consumer;
    assert_in_range(json_u64(json_span_text(body), "batch"), 1, world.is_limited ? 2 : 5);
    world.pulled += json_u64(json_span_text(body), "batch");
    world.pull_bytes = json_u64(json_span_text(body), "max_bytes");
    (void)err;
    return ST_OK;
}

enum fs_status __wrap_bulk_take(struct bulk *bulk, int64_t wait_ns, struct nats_event **out,
                                struct err *err)
{
    uint64_t seq = world.begin + world.sent;
    (void)bulk;
    (void)wait_ns;
    (void)err;
    if (seq > world.held) {
        world.held += world.later;
        world.later = 0;
        world.silences++;
        return ST_TIMEOUT;
    }
    struct nats_event *part = calloc(1, sizeof(*part) + 1);
    world.sent++;
    (void)snprintf(world.reply, sizeof(world.reply),
                   "$JS.ACK.S.C.1.%" PRIu64 ".%" PRIu64 ".1000.%" PRIu64, seq, world.sent,
                   world.held - seq);
    part->reply = world.reply;
    part->subject = "a";
    part->headers = "";
    *out = part;
    return ST_OK;
}

void __wrap_bulk_close(struct bulk *bulk)
{
    (void)bulk;
}

size_t __wrap_bulk_peers(const struct bulk *bulk)
{
    (void)bulk;
    return 1 + world.other_readers;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* Read 11 to 15. Returns how it ended. */
static enum fs_status read_all(const struct world *begin, uint64_t *first, uint64_t *last)
{
    const struct stream_range range = {.region = "rg1",
                                       .stream = "S",
                                       .first = 11,
                                       .last = 15,
                                       .after_ns = begin->too_old > 0 ? 1 : 0,
                                       .filters_of = json_span_text(begin->filters)};
    struct stream_reader *reader = NULL;
    struct stream_message message;
    struct err err = {0};
    world = *begin;
    *first = *last = 0;
    assert_int_equal(stream_reader_open(&reader, NULL, &range, &err), ST_OK);
    enum fs_status status = stream_reader_next(reader, &message, &err);
    while (status == ST_OK) {
        *first = *first == 0 ? message.seq : *first;
        *last = message.seq;
        status = stream_reader_next(reader, &message, &err);
    }
    stream_reader_close(reader);
    return status;
}

static void where_the_end_was_deleted_nothing_is_left(void **state)
{
    uint64_t first = 0, last = 0;
    (void)state;
    assert_int_equal(read_all(&(struct world){.begin = 11, .held = 13, .last = 13}, &first, &last),
                     ST_END);
    assert_int_equal(last, 13);
}

static void messages_that_the_filters_exclude_are_not_waited_for(void **state)
{
    static const char *const filters[] = {"{\"filter_subject\":\"b\"}",
                                          "{\"filter_subjects\":[\"b\",\"c\"]}"};
    struct world filtered = {.begin = 11, .held = 13, .last = 15};
    uint64_t first = 0, last = 0;
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        filtered.filters = filters[i];
        assert_int_equal(read_all(&filtered, &first, &last), ST_END);
        assert_int_equal(world.silences, 0);
    }
    filtered.filters = "{\"filter_subjects\":[\"b\",\"a\"]}";
    assert_int_equal(read_all(&filtered, &first, &last), ST_TIMEOUT);
}

static void messages_before_the_start_time_are_not_waited_for(void **state)
{
    struct world old = {.begin = 16, .held = 15, .last = 15, .too_old = 15};
    uint64_t first = 0, last = 0;
    (void)state;
    assert_int_equal(read_all(&old, &first, &last), ST_END);
    assert_int_equal(world.silences, 0);
    old.too_old = old.held = 13; /* the replica is behind */
    assert_int_equal(read_all(&old, &first, &last), ST_TIMEOUT);
}

/* Servers give a consumer of one replica to any of the stream's. */
static void the_end_of_a_replica_that_is_behind_is_not_the_end(void **state)
{
    uint64_t first = 0, last = 0;
    (void)state;
    assert_int_equal(read_all(&(struct world){.begin = 11, .held = 13, .last = 15}, &first, &last),
                     ST_TIMEOUT);
    assert_int_equal(
        read_all(&(struct world){.begin = 11, .held = 13, .last = 13, .is_leader_quiet = true},
                 &first, &last),
        ST_TIMEOUT);
}

static void the_consumer_fits_the_tier_and_the_limits(void **state)
{
    uint64_t first = 0, last = 0;
    (void)state;
    const struct world limited = {.begin = 11, .held = 15, .last = 15, .is_limited = true};
    assert_int_equal(read_all(&limited, &first, &last), ST_END);
    assert_int_equal(last, 15);
}

static void nothing_beyond_the_range_is_requested(void **state)
{
    uint64_t first = 0, last = 0;
    (void)state;
    assert_int_equal(
        read_all(&(struct world){.begin = 11, .held = 9000, .last = 9000}, &first, &last), ST_END);
    assert_int_equal(world.pulled, 5);
    const struct world old = {.begin = 16, .held = 9000, .last = 9000, .too_old = 15};
    assert_int_equal(read_all(&old, &first, &last), ST_END);
    assert_int_equal(world.pulled, 0);
}

static void readers_divide_one_window(void **state)
{
    uint64_t first = 0, last = 0;
    struct world shared = {.begin = 11, .held = 15, .last = 15};
    (void)state;
    assert_int_equal(read_all(&shared, &first, &last), ST_END);
    uint64_t alone = world.pull_bytes;
    shared.other_readers = 3;
    assert_int_equal(read_all(&shared, &first, &last), ST_END);
    assert_int_equal(world.pull_bytes * 4, alone);
}

static void it_is_waited_for(void **state)
{
    uint64_t first = 0, last = 0;
    (void)state;
    assert_int_equal(
        read_all(&(struct world){.begin = 11, .held = 13, .later = 2, .last = 15}, &first, &last),
        ST_END);
    assert_int_equal(last, 15);
}

/* Where a replica is so far behind that it lacks the first message, 2.9 begins with the next that it gets. */
static void what_comes_before_the_first_is_passed_over(void **state)
{
    uint64_t first = 0, last = 0;
    (void)state;
    assert_int_equal(
        read_all(&(struct world){.begin = 9, .held = 8, .later = 7, .last = 15}, &first, &last),
        ST_END);
    assert_int_equal(first, 11);
    assert_int_equal(last, 15);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(where_the_end_was_deleted_nothing_is_left),
        cmocka_unit_test(messages_that_the_filters_exclude_are_not_waited_for),
        cmocka_unit_test(messages_before_the_start_time_are_not_waited_for),
        cmocka_unit_test(the_end_of_a_replica_that_is_behind_is_not_the_end),
        cmocka_unit_test(the_consumer_fits_the_tier_and_the_limits),
        cmocka_unit_test(nothing_beyond_the_range_is_requested),
        cmocka_unit_test(readers_divide_one_window),
        cmocka_unit_test(it_is_waited_for),
        cmocka_unit_test(what_comes_before_the_first_is_passed_over),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
