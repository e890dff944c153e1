/*
 * test_empty_snapshot.c - the archive's structure. tests/integration/keep_names/consumers.py has servers restore it.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "actions/client/bulk.h"
#include "actions/streams/empty_snapshot.h"
#include "actions/streams/snapshot_content.h"

static struct strbuf snapshot;

/* The nth tar block, after the stream's identifier and the chunk's header. */
static const char *block(size_t n)
{
    assert_true(10 + (n + 1) * 520 <= snapshot.length);
    return snapshot.text + 10 + n * 520 + 8;
}

static void build(const char *name)
{
    strbuf_init(&snapshot, alloc_heap());
    empty_snapshot_add_consumer(&snapshot, name, json_span_text("{}"),
                                &(struct snapshot_position){.floor = 300});
    empty_snapshot_finish(&snapshot, "S", NULL);
}

static void it_has_the_floor_and_no_end_blocks(void **state)
{
    (void)state;
    struct snapshot_content *content = snapshot_content_new();
    build("c");
    assert_int_equal(snapshot_content_put(content, snapshot.text, snapshot.length, NULL), ST_OK);
    assert_int_equal(snapshot_content_end(content, NULL), ST_CORRUPT);
    assert_string_equal(block(3), "obs/c/o.dat");
    assert_memory_equal(block(4), "\x16\x02\0\xac\x02\0\xac\x02\0\0", 10);
    assert_string_equal(block(6), "{\"name\":\"S\"}");
    assert_int_equal(snapshot.length, 10 + 7 * 520);
    snapshot_content_free(content);
    strbuf_destroy(&snapshot);
}

static void a_job_that_was_given_up_at_the_floor_has_a_distance_from_it(void **state)
{
    (void)state;
    struct seq_range jobs[] = {{.first = 9, .last = 10}};
    const struct snapshot_position position = {10, {.ranges = jobs, .count = 1, .total = 2}};
    strbuf_init(&snapshot, alloc_heap());
    empty_snapshot_add_consumer(&snapshot, "c", json_span_text("{\"max_deliver\":3}"), &position);
    assert_memory_equal(block(4), "\x16\x02\0\x08\0\x0a\0\x02\x01\x03\x02\x03", 12);
    strbuf_destroy(&snapshot);
}

static void the_creation_time_keeps_its_nanoseconds(void **state)
{
    (void)state;
    strbuf_init(&snapshot, alloc_heap());
    empty_snapshot_finish(&snapshot, "S", "\"2026-01-02T03:04:05.123456789Z\"");
    assert_string_equal(block(1),
                        "{\"name\":\"S\",\"Created\":\"2026-01-02T03:04:05.123456789Z\"}");
    strbuf_destroy(&snapshot);
}

static void a_long_name_is_not_cut(void **state)
{
    (void)state;
    char name[256] = "";
    memset(name, 'n', 255);
    build(name);
    assert_int_equal(block(0)[156], 'L');
    assert_string_equal(block(1) + strlen("obs/") + 255, "/meta.inf");
    strbuf_destroy(&snapshot);
}

/* Replace the snapshot with the content of its S2 chunks. */
static void unframe(void)
{
    struct strbuf framed = snapshot;
    strbuf_init(&snapshot, alloc_heap());
    for (size_t at = 10, length = 0; at < framed.length; at += 4 + length) {
        const unsigned char *header = (const unsigned char *)framed.text + at;
        length = header[1] + 256U * header[2];
        strbuf_put_bytes(&snapshot, framed.text + at + 8, length - 4);
    }
    strbuf_destroy(&framed);
}

static void an_archive_has_its_start_the_floor_and_an_end_mark(void **state)
{
    static const char wanted[] =
        "NATSARC1\x0a\0\0\0\x2fstate.json{\"first_seq\":6,\"last_seq\":5,\"consumer_count\":1}"
        "\x0b\0\0\0\x55"
        "consumers/c{\"config\":{},\"state\":{\"delivered\":{\"stream_seq\":300},"
        "\"ack_floor\":{\"stream_seq\":300}}}\0\0\0\0\0";
    (void)state;
    strbuf_init(&snapshot, alloc_heap());
    empty_archive_begin(&snapshot, 0, 6, 1);
    empty_archive_add_consumer(&snapshot, "c", json_span_text("{}"),
                               &(struct snapshot_position){.floor = 300});
    empty_archive_finish(&snapshot);
    unframe();
    assert_int_equal(snapshot.length, sizeof(wanted) - 1);
    assert_memory_equal(snapshot.text, wanted, snapshot.length);
    strbuf_destroy(&snapshot);
}

static struct server {
    unsigned refused; /* the first so many chunks get this status */
    int status;
    unsigned sent;
    size_t received;
    bool is_ended;
} server;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);
enum fs_status __wrap_bulk_open_writer(struct api *api, const char *region, uint64_t numbers,
                                       struct bulk **out, struct err *err);
size_t __wrap_bulk_most(const struct bulk *bulk);
enum fs_status __wrap_bulk_send(struct bulk *bulk, const struct api_right *right,
                                const char *subject, const char *bytes, size_t length,
                                struct err *err);
enum fs_status __wrap_bulk_take(struct bulk *bulk, int64_t wait_ns, struct nats_event **out,
                                struct err *err);
void __wrap_bulk_close(struct bulk *bulk);

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api;
    (void)right;
    (void)request;
    (void)reply;
    (void)err;
    server.is_ended = true;
    return ST_OK;
}

enum fs_status __wrap_bulk_open_writer(struct api *api, const char *region, uint64_t numbers,
                                       struct bulk **out, struct err *err)
{
    (void)api;
    (void)region;
    (void)numbers;
    (void)err;
    *out = NULL;
    return ST_OK;
}

size_t __wrap_bulk_most(const struct bulk *bulk)
{
    (void)bulk;
    return 1000;
}

enum fs_status __wrap_bulk_send(struct bulk *bulk, const struct api_right *right,
                                const char *subject, const char *bytes, size_t length,
                                struct err *err)
{
    (void)bulk;
    (void)right;
    (void)subject;
    (void)err;
    if (++server.sent > server.refused) {
        assert_ptr_equal(bytes, snapshot.text + server.received);
        server.received += length;
    }
    return ST_OK;
}

enum fs_status __wrap_bulk_take(struct bulk *bulk, int64_t wait_ns, struct nats_event **out,
                                struct err *err)
{
    (void)bulk;
    (void)wait_ns;
    (void)err;
    *out = calloc(1, sizeof(**out));
    assert_non_null(*out);
    (*out)->status = server.sent > server.refused ? 0 : server.status;
    return ST_OK;
}

void __wrap_bulk_close(struct bulk *bulk)
{
    (void)bulk;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static void only_a_chunk_that_reached_nobody_is_sent_again(void **state)
{
    (void)state;
    build("c");
    server = (struct server){.refused = 2, .status = NATS_STATUS_NO_RESPONDERS};
    assert_int_equal(empty_snapshot_send(NULL, NULL, "rg2", "s", &snapshot, NULL, NULL), ST_OK);
    assert_true(server.is_ended && server.received == snapshot.length);
    server = (struct server){.refused = 1, .status = 400};
    assert_int_equal(empty_snapshot_send(NULL, NULL, "rg2", "s", &snapshot, NULL, NULL),
                     ST_REFUSED);
    assert_true(!server.is_ended && server.sent == 1);
    server = (struct server){.refused = 1000000, .status = NATS_STATUS_NO_RESPONDERS};
    assert_int_equal(empty_snapshot_send(NULL, NULL, "rg2", "s", &snapshot, NULL, NULL),
                     ST_REFUSED);
    assert_false(server.is_ended);
    strbuf_destroy(&snapshot);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_has_the_floor_and_no_end_blocks),
        cmocka_unit_test(a_job_that_was_given_up_at_the_floor_has_a_distance_from_it),
        cmocka_unit_test(the_creation_time_keeps_its_nanoseconds),
        cmocka_unit_test(a_long_name_is_not_cut),
        cmocka_unit_test(an_archive_has_its_start_the_floor_and_an_end_mark),
        cmocka_unit_test(only_a_chunk_that_reached_nobody_is_sent_again)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
