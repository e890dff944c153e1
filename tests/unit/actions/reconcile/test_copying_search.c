/*
 * test_copying_search.c - a comparison with a large successor reads little, and misses nothing.
 *
 * The linker gives us a folder with the stranded messages, and a successor whose messages are computed
 * from their sequences (CMakeLists.txt). With real servers it is tests/bench/reconcile_cost.py.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/bulk.h"
#include "actions/reconcile/copying_impl.h"
#include "actions/reconcile/import_file.h"
#include "actions/reconcile/refused_stream.h"
#include "actions/reconcile/short_range.h"
#include "farshore/base/base64.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/util/small_json.h"

#define REPLICATED 100
#define STRANDED 50
#define LAST 300000  /* of the successor, which stores a message each second */
#define EARLY 100000 /* messages that are read for retries on a busy subject */
#define FEW 2000     /* messages and lookups */
#define DEATH_S 1000

/* Differs from the ordinary messages. */
struct special {
    uint64_t seq;
    const char *subject, *id, *body;
    const char *header; /* instead of the id: names and values, each with a zero byte */
    size_t header_bytes;
};

static struct {
    bool is_bucket, has_ids, shares_subject, is_resumed, refuses_lookups, allows_schedules;
    const char *header, *value; /* of each stranded message */
    int64_t window_s;
    struct tail_record record;
    struct special specials[STRANDED + 1];
    size_t special_count;
    uint64_t next, last, work;
    uint64_t conflicting; /* as expected */
    struct nats_event *replies[STRANDED];
    size_t reply_count;
} world;
static struct copying_state state;

static struct stream_message make(uint64_t seq, int64_t at_s, const char *subject, const char *id,
                                  const char *body)
{
    static char headers[64];
    int length = id != NULL ? snprintf(headers, sizeof(headers), "Nats-Msg-Id%c%s", 0, id) + 1 : 0;
    return (struct stream_message){seq,  at_s * NS_PER_S, subject, headers, (size_t)length,
                                   body, strlen(body)};
}

static struct stream_message stranded(uint64_t seq)
{
    static char subject[32], id[32], body[32];
    (void)snprintf(subject, sizeof(subject), "s.%d", world.shares_subject ? 0 : (int)seq);
    (void)snprintf(id, sizeof(id), "id-%d", (int)seq);
    (void)snprintf(body, sizeof(body), "v%d", (int)seq);
    struct stream_message message = make(seq, DEATH_S, subject, world.has_ids ? id : NULL, body);
    if (world.header != NULL) {
        static char headers[160];
        memcpy(headers, message.headers, message.header_bytes);
        message.header_bytes += (size_t)snprintf(headers + message.header_bytes, 96, "%s%c%s",
                                                 world.header, 0, world.value) +
                                1;
        message.headers = headers;
    }
    return message;
}

static struct stream_message stored(uint64_t seq)
{
    int64_t at_s = DEATH_S + (int64_t)seq - REPLICATED;
    for (size_t i = 0; i < world.special_count; i++) {
        const struct special *special = &world.specials[i];
        if (special->seq == seq && special->header != NULL) {
            struct stream_message message = make(seq, at_s, special->subject, NULL, "");
            message.headers = special->header;
            message.header_bytes = special->header_bytes;
            return message;
        }
        if (special->seq == seq) {
            return make(seq, at_s, special->subject, special->id, special->body);
        }
    }
    return make(seq, at_s, "s.0", NULL, "other");
}

/* 0 if the subject has no such message. */
static uint64_t look_up(const char *subject, uint64_t from)
{
    uint64_t found = 0;
    if (strcmp(subject, "s.0") == 0 || strcmp(subject, ">") == 0) {
        return from == BULK_LAST ? LAST : from;
    }
    for (size_t i = 0; i < world.special_count && (found == 0 || from == BULK_LAST); i++) {
        const struct special *special = &world.specials[i];
        found =
            special->seq >= from && strcmp(special->subject, subject) == 0 ? special->seq : found;
    }
    return found;
}

static void put_base64(struct json_out *out, const char *key, const char *text)
{
    struct strbuf encoded;
    strbuf_init(&encoded, alloc_heap());
    base64_put(&encoded, text, strlen(text), BASE64_STANDARD);
    json_text(out, key, encoded.text);
    strbuf_destroy(&encoded);
}

static void put_reply(const struct stream_message *message, struct strbuf *text)
{
    char headers[96];
    struct json_out out = json_out_object(text);
    json_open(&out, "message", '{');
    json_text(&out, "subject", message->subject);
    json_uint(&out, "seq", message->seq);
    json_time(&out, "time", message->at_ns);
    if (message->header_bytes > 0) {
        (void)snprintf(headers, sizeof(headers), "NATS/1.0\r\n%s: %s\r\n\r\n", message->headers,
                       stream_message_header(message, message->headers));
        put_base64(&out, "hdrs", headers);
    }
    put_base64(&out, "data", message->body);
    json_close(&out, '}');
    json_close(&out, '}');
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,misc-unused-parameters) */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-parameter"
typeof(api_read) __wrap_api_read;
typeof(api_round_trip_ns) __wrap_api_round_trip_ns;
typeof(bulk_payload) __wrap_bulk_payload;
typeof(bulk_open_writer) __wrap_bulk_open_writer;
typeof(bulk_close) __wrap_bulk_close;
typeof(bulk_peers) __wrap_bulk_peers;
typeof(bulk_get) __wrap_bulk_get;
typeof(bulk_take) __wrap_bulk_take;
typeof(short_range_fetch) __wrap_short_range_fetch;
typeof(stream_reader_open) __wrap_stream_reader_open;
typeof(stream_reader_next) __wrap_stream_reader_next;
typeof(stream_reader_close) __wrap_stream_reader_close;
typeof(import_reader_open) __wrap_import_reader_open;
typeof(import_reader_next) __wrap_import_reader_next;
typeof(import_reader_head) __wrap_import_reader_head;
typeof(import_reader_close) __wrap_import_reader_close;
typeof(refused_stream_walk) __wrap_refused_stream_walk;

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    struct strbuf config;
    const char *plain = JSON_BODY(JSON_TEXT("retention", "limits"),
                                  JSON_INT("max_msgs_per_subject", world.is_bucket ? 5 : -1),
                                  JSON_INT("duplicate_window", world.window_s * NS_PER_S),
                                  JSON_BOOL("allow_msg_schedules", world.allows_schedules));
    strbuf_init(&config, alloc_heap());
    if (strstr(request->subject, "MIRROR") != NULL) {
        assert_int_equal(tail_record_store(&world.record, json_span_text(plain), &config, NULL),
                         ST_OK);
    } else {
        strbuf_put(&config, plain);
    }
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    strbuf_printf(&reply->body,
                  "{\"config\":%s,\"state\":{\"messages\":%d,\"bytes\":%d,\"first_seq\":1,"
                  "\"last_seq\":%d}}",
                  config.text, LAST, LAST * 50, LAST);
    strbuf_destroy(&config);
    return ST_OK;
}

int64_t __wrap_api_round_trip_ns(struct api *api, const char *region)
{
    return NS_PER_MS;
}

size_t __wrap_bulk_payload(struct api *api, const char *region)
{
    return 1 << 20;
}

enum fs_status __wrap_bulk_open_writer(struct api *api, const char *region, uint64_t numbers,
                                       struct bulk **out, struct err *err)
{
    return ST_OK;
}

void __wrap_bulk_close(struct bulk *bulk)
{
    while (world.reply_count > 0) {
        free(world.replies[--world.reply_count]);
    }
}

size_t __wrap_bulk_peers(const struct bulk *bulk)
{
    return 100; /* so that the window is smaller than a round */
}

enum fs_status __wrap_bulk_get(struct bulk *bulk, const char *stream, const char *subject,
                               uint64_t from, uint64_t number, struct err *err)
{
    uint64_t seq = look_up(subject, from);
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    if (seq == 0 || world.refuses_lookups) {
        strbuf_printf(&text, "{\"error\":{\"err_code\":%d}}",
                      seq == 0 ? 10037 : JS_ERR_NO_META_LEADER);
    } else {
        const struct stream_message message = stored(seq);
        put_reply(&message, &text);
    }
    struct nats_event *part = calloc(1, sizeof(*part) + text.length + 1);
    assert_non_null(part);
    part->number = number;
    part->length = text.length;
    memcpy(part->bytes, text.text, text.length);
    world.replies[world.reply_count++] = part;
    world.work++;
    strbuf_destroy(&text);
    return ST_OK;
}

/* The newest reply comes first. */
enum fs_status __wrap_bulk_take(struct bulk *bulk, int64_t wait_ns, struct nats_event **out,
                                struct err *err)
{
    assert_true(world.reply_count > 0);
    *out = world.replies[--world.reply_count];
    return ST_OK;
}

struct short_range *__wrap_short_range_fetch(struct api *api, const struct stream_range *range)
{
    return NULL;
}

enum fs_status __wrap_stream_reader_open(struct stream_reader **out, struct api *api,
                                         const struct stream_range *range, struct err *err)
{
    int64_t by_time = range->after_ns / NS_PER_S - DEATH_S + REPLICATED;
    world.next = by_time > (int64_t)range->first ? (uint64_t)by_time : range->first;
    world.last = range->last;
    return ST_OK;
}

enum fs_status __wrap_stream_reader_next(struct stream_reader *reader, struct stream_message *out,
                                         struct err *err)
{
    if (world.next > world.last) {
        return ST_END;
    }
    *out = stored(world.next++);
    world.work++;
    return ST_OK;
}

void __wrap_stream_reader_close(struct stream_reader *reader)
{
}

enum fs_status __wrap_import_reader_open(struct import_reader **out, struct json_span folders,
                                         const struct stream_range *range, struct err *err)
{
    *out = (struct import_reader *)&world;
    world.next = range->first;
    return ST_OK;
}

enum fs_status __wrap_import_reader_next(struct import_reader *reader, struct stream_message *out,
                                         struct err *err)
{
    *out = stranded(world.next++);
    return out->seq <= REPLICATED + STRANDED ? ST_OK : ST_END;
}

struct json_span __wrap_import_reader_head(const struct import_reader *reader, size_t index)
{
    return json_span_text("{}");
}

void __wrap_import_reader_close(struct import_reader *reader)
{
}

enum fs_status __wrap_refused_stream_walk(
    struct api *api, const char *region, const char *origin,
    enum fs_status (*take)(void *context, const struct stream_message *message, struct err *err),
    void *context, struct err *err)
{
    return ST_OK;
}
#pragma GCC diagnostic pop
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,misc-unused-parameters) */

static int begin(void **unused)
{
    (void)unused;
    memset(&world, 0, sizeof(world));
    world.record.after_seq = REPLICATED;
    return 0;
}

/* In ascending order. */
static void store(uint64_t seq, const char *subject, const char *id, const char *body)
{
    world.specials[world.special_count++] = (struct special){seq, subject, id, body, NULL, 0};
}

static void store_copies(uint64_t first, int count)
{
    static char ids[STRANDED][32];
    for (int i = 0; i < count; i++) {
        (void)snprintf(ids[i], sizeof(ids[i]), "recon:S:%d", REPLICATED + 1 + i);
        store(first + (uint64_t)i, "s.0", ids[i], "copy");
    }
}

static struct copying *new_copying(void)
{
    return copying_new(&(struct copying_options){.stream = "S",
                                                 .region = "rg1",
                                                 .successor = "S",
                                                 .successor_region = "rg2",
                                                 .successor_seq = REPLICATED,
                                                 .imports = "[{\"last_seq\":150}]",
                                                 .recorded_in = "S_MIRROR",
                                                 .holds_conflicts = true,
                                                 .is_resumed = world.is_resumed});
}

/* Compare twice, as a run does. */
static void expect(uint64_t there, uint64_t old, uint64_t most_work)
{
    struct copying *copying = new_copying();
    world.work = 0;
    assert_int_equal(copying_compare(copying, NULL), ST_OK);
    assert_int_equal(copying_compare(copying, NULL), ST_OK);
    copying_state(copying, &state);
    copying_free(copying);
    assert_int_equal(state.counts.there, there);
    assert_int_equal(state.counts.old, old);
    assert_int_equal(state.counts.missing, STRANDED - there - old - world.conflicting);
    assert_int_equal(state.counts.conflicting, world.conflicting);
    assert_in_range(world.work, 0, most_work);
}

static void without_ids_only_the_same_seconds_are_read(void **unused)
{
    (void)unused;
    world.shares_subject = true;
    store(REPLICATED + 2, "s.0", NULL, "v103");
    store(REPLICATED + 3, "s.0", NULL, "v104");
    expect(1, 0, FEW);
    assert_true(state.is_opening_stale && !state.opening.is_reconciled);
    assert_true(state.opening.copies_from == LAST + 1 && state.goal.copies_from == LAST + 1);
}

static void a_later_run_reads_only_the_copies(void **unused)
{
    (void)unused;
    world.shares_subject = true;
    world.record.copies_from = 50000;
    store_copies(50000, STRANDED);
    expect(STRANDED, 0, FEW);
    assert_false(state.is_opening_stale);
}

static void a_killed_runs_copies_are_found(void **unused)
{
    (void)unused;
    world.shares_subject = true;
    world.record.copies_from = LAST - 500;
    store_copies(LAST - 500, 20);
    expect(20, 0, FEW);
}

static void copies_that_an_earlier_release_did_not_note_are_found(void **unused)
{
    (void)unused;
    world.shares_subject = world.is_resumed = true;
    store_copies(50000, 20);
    expect(20, 0, LAST + FEW);
    assert_int_equal(state.opening.copies_from, REPLICATED + 1);
    world.is_resumed = false;
    world.record.imported_seq = REPLICATED + 20;
    expect(20, 0, LAST + FEW);
    assert_false(state.is_opening_stale);
}

static void a_late_retry_is_found_by_its_subject(void **unused)
{
    (void)unused;
    world.has_ids = true;
    store(90, "s.102", "id-102", "v102"); /* replicated, so another message */
    store(60000, "s.101", "id-7", "v007");
    store(70000, "s.101", "id-101", "v101");
    store(80000, "s.101", "id-8", "v008");
    expect(1, 0, FEW);
    world.refuses_lookups = true;
    assert_int_equal(state.counts.in_doubt, 0);
    expect(1, 0, EARLY + FEW);
}

static void a_retry_is_found_among_the_first_messages_of_a_busy_subject(void **unused)
{
    (void)unused;
    world.has_ids = world.shares_subject = true;
    store(70000, "s.0", "id-101", "v101");
    store(200000, "s.0", "id-102", "v102");
    expect(1, 0, EARLY + FEW);
    assert_int_equal(state.counts.in_doubt, STRANDED - 1);
    world.window_s = 250000;
    expect(2, 0, LAST);
    world.window_s = LAST;
    expect(2, 0, LAST + FEW);
    assert_int_equal(state.counts.in_doubt, 0);
}

static void a_skipped_retry_is_found_when_the_successor_names_it(void **unused)
{
    (void)unused;
    world.has_ids = world.shares_subject = true;
    store(LAST - 5, "s.0", "id-102", "v102");
    struct copying *copying = new_copying();
    assert_int_equal(copying_compare(copying, NULL), ST_OK);
    assert_int_equal(copy_index_fate(copying->index, 102), COPY_MISSING);
    copying_note_duplicate(copying, 102, LAST - 5);
    assert_int_equal(copying_compare(copying, NULL), ST_OK);
    assert_int_equal(copy_index_fate(copying->index, 102), COPY_THERE);
    copying_free(copying);
}

static void a_later_run_finds_retries_and_copies_without_reading_what_followed(void **unused)
{
    static char ids[STRANDED][32], bodies[STRANDED][32];
    (void)unused;
    world.has_ids = world.shares_subject = true;
    world.record.copies_from = 150000;
    for (int i = 0; i < STRANDED; i++) {
        (void)snprintf(ids[i], sizeof(ids[i]), "id-%d", REPLICATED + 1 + i);
        (void)snprintf(bodies[i], sizeof(bodies[i]), "v%d", REPLICATED + 1 + i);
        store(i == 0 ? 500 : 150000 + (uint64_t)i, "s.0", ids[i], bodies[i]);
    }
    expect(STRANDED, 0, EARLY + 20000 + FEW);
}

static void a_conditions_subject_is_looked_up(void **unused)
{
    (void)unused;
    world.header = CONDITION_OF_SUBJECT;
    world.value = "0";
    store(90, "s.101", NULL, "replicated");
    store(250000, "s.102", NULL, "newer");
    world.conflicting = 1;
    expect(0, 0, FEW);
    world.has_ids = true;
    store(260000, "s.103", "id-103", "v103");
    expect(1, 0, FEW);
    world.refuses_lookups = true;
    expect(1, 0, LAST + FEW);
    assert_int_equal(state.counts.in_doubt, 0);
}

static void a_condition_on_the_whole_stream_fails_with_the_first_write(void **unused)
{
    (void)unused;
    world.header = CONDITION_OF_STREAM;
    world.value = "100";
    world.conflicting = STRANDED;
    expect(0, 0, FEW);
    world.has_ids = world.shares_subject = true;
    expect(0, 0, EARLY + FEW);
}

static void schedules_are_read_only_for_a_stranded_schedule(void **unused)
{
    (void)unused;
    world.allows_schedules = true;
    expect(0, 0, FEW);
    world.header = "Nats-Schedule";
    world.value = "@every 1h";
    expect(0, 0, LAST + FEW);
    assert_true(world.work > LAST - REPLICATED);
}

static void a_stranded_schedule_is_followed_only_until_its_fate_is_known(void **unused)
{
    static const char pending[] = "Nats-Schedule\0@every 2h";
    static const char cancel[] = "Nats-Scheduler\0s.101\0Nats-Schedule-Next\0purge";
    static char subjects[STRANDED][32];
    (void)unused;
    world.allows_schedules = true;
    world.header = "Nats-Schedule";
    world.value = "@every 1h";
    world.specials[world.special_count++] =
        (struct special){1000, "s.0", NULL, "", cancel, sizeof(cancel)};
    for (int i = 1; i < STRANDED; i++) { /* clients have replaced the others, much later */
        (void)snprintf(subjects[i], sizeof(subjects[i]), "s.%d", REPLICATED + 1 + i);
        world.specials[world.special_count++] = (struct special){
            LAST - 100 + (uint64_t)i, subjects[i], NULL, "", pending, sizeof(pending)};
    }
    expect(STRANDED, 0, 1000 + FEW);
    world.specials[0].seq = LAST - 200;
    expect(STRANDED, 0, LAST + FEW);
    world.refuses_lookups = true;
    expect(STRANDED, 0, LAST + FEW);
}

static void only_a_buckets_stranded_keys_are_read(void **unused)
{
    (void)unused;
    world.is_bucket = true;
    store(REPLICATED, "s.101", NULL, "v101"); /* replicated, so another message */
    store(REPLICATED + 1, "s.102", NULL, "v102");
    store(50000, "s.103", "recon:S:103", "v103");
    store(60000, "s.103", NULL, "newer");
    store(70000, "s.104", NULL, "newer");
    expect(2, 1, FEW);
    assert_false(state.is_opening_stale);
    world.refuses_lookups = true;
    expect(2, 1, LAST + FEW);
}

#define TEST(name) cmocka_unit_test_setup(name, begin)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(without_ids_only_the_same_seconds_are_read),
        TEST(a_later_run_reads_only_the_copies),
        TEST(a_killed_runs_copies_are_found),
        TEST(copies_that_an_earlier_release_did_not_note_are_found),
        TEST(a_late_retry_is_found_by_its_subject),
        TEST(a_retry_is_found_among_the_first_messages_of_a_busy_subject),
        TEST(a_skipped_retry_is_found_when_the_successor_names_it),
        TEST(a_later_run_finds_retries_and_copies_without_reading_what_followed),
        TEST(a_conditions_subject_is_looked_up),
        TEST(a_condition_on_the_whole_stream_fails_with_the_first_write),
        TEST(schedules_are_read_only_for_a_stranded_schedule),
        TEST(a_stranded_schedule_is_followed_only_until_its_fate_is_known),
        TEST(only_a_buckets_stranded_keys_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
