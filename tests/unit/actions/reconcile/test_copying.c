/*
 * test_copying.c - what a successor lacks, by what the servers say of its configuration.
 *
 * The linker gives us both streams, one message each (CMakeLists.txt). How messages are matched is
 * test_copy_index.c; with real servers it is tests/integration/actions/copies.py.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "actions/client/bulk.h"
#include "actions/reconcile/copying.h"
#include "actions/streams/stream_reader.h"
#include "farshore/base/duration.h"
#include "support/server_time.h"

static const char *subjects;     /* of the successor, JSON */
static int most_of_subject = -1; /* that the successor keeps; -1 all */
static const char *cluster;      /* of the fenced stream */
static uint64_t own_last;        /* the fenced stream's last message */
static char own_headers[64];     /* of that one: "name\0value\0" */
static size_t own_header_bytes;
static struct copying_state seen; /* by the last comparison */
static const struct stream_range *range;
static bool is_over;
static bool is_dropped;     /* the fenced stream's message is gone */
static int heir_first = 10; /* the successor's first message from 10 on */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
size_t __wrap_bulk_payload(struct api *api, const char *region);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_stream_reader_open(struct stream_reader **out, struct api *api,
                                         const struct stream_range *asked, struct err *err);
enum fs_status __wrap_stream_reader_next(struct stream_reader *reader, struct stream_message *out,
                                         struct err *err);
void __wrap_stream_reader_close(struct stream_reader *reader);

size_t __wrap_bulk_payload(struct api *api, const char *region)
{
    (void)api;
    (void)region;
    return 1 << 20;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    bool is_heir = strstr(request->subject, "INFO.HEIR") != NULL;
    (void)api;
    (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    if (strstr(request->subject, "MSG.GET") != NULL) {
        bool is_fenced = strstr(request->subject, "OLD") != NULL;
        bool is_own = is_fenced && own_last < 10;
        strbuf_printf(&reply->body,
                      "{\"message\":{\"seq\":%d,\"time\":\"1970-01-01T00:%s:00.5Z\"}}",
                      is_own      ? (int)own_last
                      : is_fenced ? 10
                                  : heir_first,
                      is_own ? "02" : "01");
        return ST_OK;
    }
    strbuf_printf(&reply->body,
                  "{%s\"config\":{\"subjects\":%s,\"retention\":\"limits\","
                  "\"max_msgs_per_subject\":%d},\"state\":{\"messages\":1,\"bytes\":1,"
                  "\"first_seq\":1,\"last_seq\":%d}}",
                  is_heir ? "" : cluster, is_heir ? subjects : "[\"_FENCED.OLD.>\"]",
                  most_of_subject, is_heir ? 11 : (int)own_last);
    return ST_OK;
}

enum fs_status __wrap_stream_reader_open(struct stream_reader **out, struct api *api,
                                         const struct stream_range *asked, struct err *err)
{
    (void)api;
    (void)err;
    *out = NULL;
    range = asked;
    is_over = false;
    return ST_OK;
}

/* The successor's is a minute younger. */
enum fs_status __wrap_stream_reader_next(struct stream_reader *reader, struct stream_message *out,
                                         struct err *err)
{
    bool is_heir = strcmp(range->stream, "HEIR") == 0;
    (void)reader;
    (void)err;
    bool is_before = !is_heir && range->last < own_last; /* of what both have nothing is told */
    if (is_over || is_before || (is_dropped && !is_heir)) {
        return ST_END;
    }
    is_over = true;
    *out = (struct stream_message){.seq = is_heir ? 11 : own_last,
                                   .at_ns = (is_heir ? 190 : 130) * NS_PER_S,
                                   .subject = "$O.files.M.a",
                                   .headers = is_heir ? "" : own_headers,
                                   .header_bytes = is_heir ? 0 : own_header_bytes,
                                   .body = is_heir ? "new" : "old",
                                   .length = 3};
    return ST_OK;
}

void __wrap_stream_reader_close(struct stream_reader *reader)
{
    (void)reader;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static const struct copying_options options = {.stream = "OLD",
                                               .region = "rg1",
                                               .successor = "HEIR",
                                               .successor_region = "rg2",
                                               .successor_seq = 10};

static struct copy_counts compare(const char *of_heir)
{
    struct copying *copying = copying_new(&options);
    subjects = of_heir;
    own_last = own_last == 0 ? 11 : own_last;
    cluster = "\"cluster\":{\"name\":\"rg1\",\"leader\":\"rg1-n1\"},";
    assert_int_equal(copying_compare(copying, NULL), ST_OK);
    copying_state(copying, &seen);
    copying_free(copying);
    return seen.counts;
}

static void a_stream_keeps_both(void **state)
{
    (void)state;
    assert_int_equal(compare("[\"events\"]").missing, 1);
}

/* Only where it is one that a key's history may have: a log may have a limit, too. */
static void a_limit_makes_a_bucket_of_a_stream_that_keeps_few(void **state)
{
    (void)state;
    most_of_subject = 64;
    assert_int_equal(compare("[\"events\"]").old, 1);
    most_of_subject = 100000;
    assert_int_equal(compare("[\"events\"]").missing, 1);
    assert_int_equal(compare("[\"$KV.things.>\"]").old, 1);
    most_of_subject = -1;
}

/* Its clients read the last message of a file's subject: an old one behind it would be the file. */
static void an_old_file_does_not_land_on_a_newer_one(void **state)
{
    (void)state;
    const struct copy_counts counts = compare("[\"$O.files.C.>\",\"$O.files.M.>\"]");
    assert_int_equal(counts.missing, 0);
    assert_int_equal(counts.old, 1);
}

static struct copy_counts compare_with(const char *header, const char *value)
{
    own_header_bytes =
        (size_t)snprintf(own_headers, sizeof(own_headers), "%s%c%s", header, 0, value) + 1;
    const struct copy_counts counts = compare("[\"events\"]");
    own_header_bytes = 0;
    return counts;
}

/* A returned region's server goes on ending keys and sending what was scheduled, as its successor does. */
static void what_the_old_server_wrote_by_itself_is_left_out(void **state)
{
    (void)state;
    assert_int_equal(compare_with("Nats-Marker-Reason", "MaxAge").all, 0);
    assert_int_equal(seen.by_server, 1);
    assert_int_equal(compare_with("Nats-Scheduler", "jobs.nightly").all, 0);
    assert_int_equal(seen.by_server, 1);
    assert_int_equal(compare_with("Nats-Schedule", "@every 1h").missing, 1);
    assert_int_equal(seen.by_server, 0);
}

/* Of two servers' stores that lost their power the end may be gone, and its numbers are given anew. */
static void a_stray_may_have_the_number_of_what_was_lost(void **state)
{
    (void)state;
    own_last = 9;
    const struct copy_counts counts = compare("[\"events\"]");
    own_last = 11;
    assert_int_equal(counts.all, 1);
    assert_int_equal(counts.missing, 1);
}

static void also_where_the_successor_has_dropped_that_number(void **state)
{
    (void)state;
    own_last = 9;
    heir_first = 11;
    const struct copy_counts counts = compare("[\"events\"]");
    own_last = 11;
    heir_first = 10;
    assert_int_equal(counts.missing, 1);
}

/* By age, or by a TTL, while others were copied. */
static void what_the_old_stream_dropped_is_missing_nowhere(void **state)
{
    struct copying *copying = copying_new(&options);
    (void)state;
    subjects = "[\"events\"]";
    assert_int_equal(copying_compare(copying, NULL), ST_OK);
    is_dropped = true;
    copying_forget(copying);
    assert_int_equal(copying_compare(copying, NULL), ST_OK);
    is_dropped = false;
    copying_state(copying, &seen);
    copying_free(copying);
    assert_int_equal(seen.counts.missing, 0);
}

/* Any replica answers for a stream that has no leader, and may lack what the others have. */
static void without_a_leader_nobody_knows_all_of_it(void **state)
{
    (void)state;
    struct copying *copying = copying_new(&options);
    struct err err = {0};
    cluster = "\"cluster\":{\"name\":\"rg1\",\"replicas\":[]},";
    subjects = "[\"events\"]";
    assert_int_equal(copying_compare(copying, &err), ST_TIMEOUT);
    assert_non_null(strstr(err.text, "OLD has no leader"));
    copying_free(copying);
}

/* The message was stored at 130 s, so by this machine's clock it is decades old. */
static void a_message_is_left_out_only_once_it_has_expired_on_every_server(void **state)
{
    (void)state;
    assert_int_equal(compare_with("Nats-TTL", "1h").missing, 1);
    server_time_is("rg1-n1", 3 * NS_PER_MINUTE);
    assert_int_equal(compare_with("Nats-TTL", "1h").missing, 1);
    server_time_is("rg2-n1", 120 * NS_PER_MINUTE);
    server_time_is("rg2-n2", 120 * NS_PER_MINUTE);
    assert_int_equal(compare_with("Nats-TTL", "1h").missing, 1);
    server_time_is("rg1-n1", 120 * NS_PER_MINUTE);
    assert_int_equal(compare_with("Nats-TTL", "1h").missing, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stream_keeps_both),
        cmocka_unit_test(a_limit_makes_a_bucket_of_a_stream_that_keeps_few),
        cmocka_unit_test(what_the_old_server_wrote_by_itself_is_left_out),
        cmocka_unit_test(without_a_leader_nobody_knows_all_of_it),
        cmocka_unit_test(a_stray_may_have_the_number_of_what_was_lost),
        cmocka_unit_test(also_where_the_successor_has_dropped_that_number),
        cmocka_unit_test(what_the_old_stream_dropped_is_missing_nowhere),
        cmocka_unit_test(an_old_file_does_not_land_on_a_newer_one),
        cmocka_unit_test(a_message_is_left_out_only_once_it_has_expired_on_every_server),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
