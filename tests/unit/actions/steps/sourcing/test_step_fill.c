/*
 * test_step_fill.c - FILL and ALIGN: wherever a run dies, no marker displaces a message, and the next
 * attempt leaves the owner's limits. FILL carries the ids whose window is open.
 *
 * The linker gives us the servers (CMakeLists.txt). They have a full mirror M, and its fenced source S.
 */
#include "support/cmocka_all.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "actions/steps/sourcing/recent_ids.h"
#include "actions/steps/step.h"
#include "actions/streams/stream_reader.h"
#include "farshore/actions/run.h"
#include "farshore/base/base64.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/carry.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/health/view_subjects.h"

#define HELD 3000 /* messages; the N-th has the id N, and is 100 s older than the next */
#define MIRROR(limits) "{\"name\":\"M\",\"mirror\":{\"name\":\"S\"}," limits "}"
#define OWN "\"max_msgs\":3000,\"max_bytes\":900000"
#define PLANNED(subject, seconds)                                                                  \
    "{\"subjects\":[\"" subject "\"]," OWN ",\"duplicate_window\":" #seconds "000000000}"

static struct {
    char config[1024];
    uint64_t last_seq, markers, reader_seq, reader_last, acks, source_seq;
    uint64_t account_bytes; /* the highest max_bytes that the account allows; 0 any */
    bool knows[HELD + 1], source_has_marker;
    const char *newcomer; /* the config of a consumer that appears with the first marker */
    bool has_newcomer;
    unsigned changes_left, changes, reads, infos;
    struct nats_event *gets[64]; /* the replies that wait */
    size_t get_count;
} fake;

static struct stream_config config_now(void)
{
    return stream_config_of_text(fake.config);
}

static void store_markers(uint64_t count)
{
    fake.markers += count;
    fake.has_newcomer = fake.has_newcomer || (count > 0 && fake.newcomer != NULL);
    fake.last_seq += count;
    assert_true(HELD + fake.markers <= config_now().max_msgs);
}

static enum fs_status respond(struct api_reply *reply, int64_t code)
{
    api_reply_end(reply);
    *reply = (struct api_reply){.outcome = code == 0 ? OUTCOME_OK : OUTCOME_REFUSED, .code = code};
    strbuf_init(&reply->body, alloc_heap());
    return ST_OK;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,misc-unused-parameters) */
#pragma GCC diagnostic ignored "-Wunused-parameter"
typeof(api_read) __wrap_api_read;
typeof(api_change) __wrap_api_change;
typeof(api_check_right) __wrap_api_check_right;
typeof(api_await_subject) __wrap_api_await_subject;
typeof(bulk_open_writer) __wrap_bulk_open_writer;
typeof(bulk_get) __wrap_bulk_get;
typeof(bulk_publish) __wrap_bulk_publish;
typeof(bulk_take) __wrap_bulk_take;
typeof(bulk_close) __wrap_bulk_close;
typeof(stream_reader_open) __wrap_stream_reader_open;
typeof(stream_reader_next) __wrap_stream_reader_next;
typeof(stream_reader_close) __wrap_stream_reader_close;

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    bool is_source = text_equal(request->subject, JS_STREAM_INFO "S");
    if (strstr(request->subject, "MSG.GET") != NULL) {
        (void)respond(reply, fake.source_has_marker ? 0 : 10037);
        strbuf_printf(&reply->body,
                      "{\"message\":{\"subject\":\"" SUBJECT_PARKING "S.align\",\"seq\":%" PRIu64
                      ",\"time\":\"2026-01-01T00:00:00Z\"}}",
                      fake.source_seq);
        return ST_OK;
    }
    (void)respond(reply, 0);
    fake.infos++;
    if (strstr(request->subject, "CONSUMER.LIST") != NULL) {
        strbuf_printf(&reply->body, "{\"total\":%d,\"offset\":0,\"limit\":256,\"consumers\":[",
                      fake.has_newcomer ? 1 : 0);
        if (fake.has_newcomer) {
            STRBUF_PUT(&reply->body, "{\"name\":\"new\",\"config\":", fake.newcomer, "}");
        }
        strbuf_put(&reply->body, "]}");
        return ST_OK;
    }
    strbuf_printf(&reply->body,
                  "{\"config\":%s,\"state\":{\"messages\":%" PRIu64
                  ",\"bytes\":300000,\"first_seq\":1,\"last_seq\":%" PRIu64 "}}",
                  is_source ? "{}" : fake.config, HELD + fake.markers,
                  is_source ? fake.source_seq : fake.last_seq);
    return ST_OK;
}

enum fs_status __wrap_api_check_right(const struct api_right *right, struct err *err)
{
    return fake.changes_left > 0 ? ST_OK : err_set(err, ST_IO, "the run is dead");
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    if (fake.changes_left == 0) {
        return err_set(err, ST_IO, "the run is dead");
    }
    fake.changes_left--;
    fake.changes++;
    if (text_equal(request->subject, JS_STREAM_UPDATE "M")) {
        if (fake.account_bytes > 0 &&
            stream_config_of_text(request->body).max_bytes > fake.account_bytes) {
            return respond(reply, 10047);
        }
        text_copy(fake.config, sizeof(fake.config), request->body);
        store_markers(0);
    } else if (text_equal(request->subject, JS_STREAM_PURGE "M")) {
        fake.markers = 0;
    } else if (text_equal(request->subject, JS_STREAM_PURGE "S")) {
        fake.source_has_marker = false;
    } else { /* ALIGN's marker, which the mirror copies */
        fake.source_has_marker = true;
        fake.last_seq = fake.source_seq++;
        store_markers(1);
    }
    return respond(reply, 0);
}

enum fs_status __wrap_api_await_subject(struct api *api, const char *region, const char *subject,
                                        struct api_reply *reply, struct err *err)
{
    assert_true(move_is_being_filled(config_now().raw));
    return ST_OK;
}

enum fs_status __wrap_bulk_open_writer(struct api *api, const char *region, uint64_t numbers,
                                       struct bulk **out, struct err *err)
{
    fake.acks = 0;
    return ST_OK;
}

enum fs_status __wrap_bulk_publish(struct bulk *bulk, const struct nats_outgoing *message,
                                   uint64_t number, struct err *err)
{
    bool *knows =
        &fake.knows[message->header_count > 0 ? strtoul(message->headers->value, NULL, 10) : 0];
    store_markers(message->copies > 0 ? message->copies : *knows ? 0 : 1);
    *knows = message->header_count > 0;
    fake.acks += number != NATS_UNNUMBERED ? 1 : 0;
    return ST_OK;
}

/* A small source, whose messages have their sequences as ids. */
enum fs_status __wrap_bulk_get(struct bulk *bulk, const char *stream, const char *subject,
                               uint64_t from, uint64_t number, struct err *err)
{
    char headers[64];
    struct strbuf encoded;
    struct nats_event *part = fake.gets[fake.get_count++] = calloc(1, sizeof(*part) + 256);
    assert_non_null(part);
    uint64_t seq = from <= 3 ? from : from < HELD - 1 ? HELD - 1 : from;
    int length =
        snprintf(headers, sizeof(headers), "NATS/1.0\r\nNats-Msg-Id: %" PRIu64 "\r\n\r\n", seq);
    strbuf_init(&encoded, alloc_heap());
    base64_put(&encoded, headers, (size_t)length, BASE64_STANDARD);
    part->number = number;
    part->length = (size_t)snprintf(part->bytes, 256,
                                    "{\"message\":{\"subject\":\"a.b\",\"seq\":%" PRIu64
                                    ",\"hdrs\":\"%s\",\"time\":\"2200-01-01T00:00:00Z\"}}",
                                    seq, encoded.text);
    strbuf_destroy(&encoded);
    return ST_OK;
}

enum fs_status __wrap_bulk_take(struct bulk *bulk, int64_t wait_ns, struct nats_event **out,
                                struct err *err)
{
    if (fake.get_count > 0) { /* the newest reply comes first */
        *out = fake.gets[--fake.get_count];
        return ST_OK;
    }
    assert_true(fake.acks-- > 0);
    *out = calloc(1, sizeof(**out) + 64);
    assert_non_null(*out);
    (*out)->length = (size_t)snprintf((*out)->bytes, 64, "{\"seq\":%" PRIu64 "}", fake.last_seq);
    return ST_OK;
}

void __wrap_bulk_close(struct bulk *bulk)
{
}

enum fs_status __wrap_stream_reader_open(struct stream_reader **out, struct api *api,
                                         const struct stream_range *range, struct err *err)
{
    fake.reader_seq = range->first;
    fake.reader_last = range->last;
    fake.reads += range->first <= range->last ? 1 : 0;
    return ST_OK;
}

enum fs_status __wrap_stream_reader_next(struct stream_reader *reader, struct stream_message *out,
                                         struct err *err)
{
    static char headers[64];
    uint64_t seq = fake.reader_seq++;
    int length = snprintf(headers, sizeof(headers), "Nats-Msg-Id%c%" PRIu64, 0, seq);
    *out =
        (struct stream_message){.seq = seq,
                                .at_ns = clock_wall_ns() - (HELD - (int64_t)seq) * 100 * NS_PER_S,
                                .headers = headers,
                                .header_bytes = (size_t)length + 1};
    return seq <= HELD && seq <= fake.reader_last ? ST_OK : ST_END;
}

void __wrap_stream_reader_close(struct stream_reader *reader)
{
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,misc-unused-parameters) */

/* ---- attempts ---- */

static const struct plan_step first = {.kind = DO_FILL,
                                       .stream = "M",
                                       .values = {{PLAN_COPIES, "{\"gap_seq\":15000}"},
                                                  {CARRY_REPLICATED, "3000"},
                                                  {CARRY_GAP_END, "15000"}},
                                       .value_count = 3};
static const struct plan_step first_of_070 = {.kind = DO_FILL,
                                              .stream = "M",
                                              .values = {{PLAN_COPIES, "{\"gap_seq\":15000}"}},
                                              .value_count = 1};
static const struct plan_step swap = {
    .kind = DO_FILL,
    .stream = "M",
    .expect = "S",
    .values = {{PLAN_INTERIM, "\"S\""}, {CARRY_REPLICATED, "2000"}, {CARRY_GAP_END, "2100"}},
    .value_count = 3};
static const struct plan_step align = {
    .kind = DO_ALIGN, .id = "align", .stream = "S", .expect = "M"};

static char text[ERR_TEXT_BYTES];
static struct step_handoff handoff;

static void begin(const char *config)
{
    memset(&fake, 0, sizeof(fake));
    text_copy(fake.config, sizeof(fake.config), config);
    fake.last_seq = fake.source_seq = HELD;
}

/* Each attempt is of a new plan, and has only this value of an earlier journal. */
static bool attempt(const struct plan_step *step, const char *body, unsigned changes,
                    const char *own_limits)
{
    struct step_value *values = NULL;
    struct step_ctx ctx = {.step = step, .values = &values, .body = body, .handoff = &handoff};
    struct api_reply reply = {0};
    struct err err = {0};
    fake.changes_left = changes;
    assert_true(own_limits == NULL || step_values_add(&values, step, "own_limits", own_limits));
    assert_int_equal(step_begin(&ctx, NULL), ST_OK);
    enum fs_status status = step_ops_of(step->kind)->execute(&ctx, &reply, &err);
    text_copy(text, sizeof(text), reply.text);
    api_reply_end(&reply);
    step_end(&ctx);
    step_values_free(&values);
    return status == ST_OK && fake.changes_left > 0;
}

static void expect_own_limits(void)
{
    assert_int_equal(config_now().max_msgs, HELD);
    assert_int_equal(config_now().max_bytes, 900000);
    assert_null(strstr(fake.config, "farshore.overrides"));
    assert_null(strstr(fake.config, "subject_transform"));
    assert_int_equal(fake.markers, 0);
}

static void expect_ids_from(unsigned oldest)
{
    for (unsigned id = 1; id <= HELD; id++) {
        assert_int_equal(fake.knows[id], id >= oldest);
    }
}

static void fill_ends_alike_wherever_a_run_dies(void **state)
{
    (void)state;
    const struct plan_step *const steps[] = {&first, &swap};
    for (size_t i = 0; i < 2; i++) {
        bool is_done = false;
        for (unsigned changes = 1; !is_done; changes++) {
            begin(MIRROR(OWN));
            is_done = attempt(steps[i], PLANNED("a.>", 900000), changes, NULL);
            assert_true(is_done || attempt(steps[i], PLANNED("a.>", 900000), UINT_MAX, NULL));
            expect_own_limits();
            expect_ids_from(HELD - CARRY_IDS_MOST + 1);
            assert_int_equal(fake.last_seq, (steps[i] == &first ? 15000 : HELD) + CARRY_IDS_MOST);
            assert_non_null(strstr(text, "message ids carried over: 2000"));
        }
    }
    assert_non_null(strstr(fake.config, "\"" CARRY_MIRRORED_KEY "\":\"3000\""));
}

static void an_id_whose_window_has_ended_is_not_carried(void **state)
{
    (void)state;
    begin(MIRROR(OWN));
    assert_true(attempt(&first, PLANNED("a.>", 550), UINT_MAX, NULL));
    expect_ids_from(HELD - 5);
    assert_int_equal(config_now().duplicate_window_ns, 550 * NS_PER_S);
}

static void a_swap_after_an_idle_gap_reads_and_changes_nothing(void **state)
{
    (void)state;
    begin(MIRROR(OWN));
    fake.last_seq = fake.source_seq = 2101;
    assert_true(attempt(&swap, PLANNED("a.>", 60), UINT_MAX, NULL));
    assert_int_equal(fake.reads + fake.changes, 0);
}

/* The copy would take those messages for duplicates when they are published to it later. */
static void a_swap_carries_no_id_of_a_message_that_its_copy_lacks(void **state)
{
    (void)state;
    bool is_done = false;
    for (unsigned changes = 1; !is_done; changes++) {
        begin(MIRROR(OWN));
        fake.last_seq = fake.source_seq = HELD - 100;
        is_done = attempt(&swap, PLANNED("a.>", 900000), changes, NULL);
        fake.source_seq = HELD; /* the fence was lifted */
        assert_true(attempt(&swap, PLANNED("a.>", 900000), UINT_MAX, NULL));
        for (unsigned id = HELD - 200; id <= HELD; id++) {
            assert_int_equal(fake.knows[id], id <= HELD - 100);
        }
    }
}

/* Read as a drain does that finds this state at first, and the last sequence HELD in the end. */
static void drain_and_swap(struct stream_state at_first, const char *body)
{
    struct plan_step steps[] = {{.kind = DO_DRAIN}, swap};
    const struct run_options options = {.steps = steps, .step_count = 2};
    const struct step_ctx ctx = {.step = steps, .options = &options, .handoff = &handoff};
    steps[1].body = body;
    begin(MIRROR(OWN));
    recent_ids_prefetch(&ctx, &(struct stream_info){.state = at_first});
    recent_ids_confirm(&ctx, HELD);
    assert_true(attempt(&steps[1], body, UINT_MAX, NULL));
    assert_null(handoff.ids);
}

static void a_swap_takes_the_ids_that_its_drain_has_read(void **state)
{
    (void)state;
    const struct stream_state whole = {.messages = HELD, .first_seq = 1, .last_seq = HELD};
    drain_and_swap(whole, PLANNED("a.>", 550));
    expect_ids_from(HELD - 5);
    assert_int_equal(fake.reads, 1);

    drain_and_swap((struct stream_state){.first_seq = HELD + 1, .last_seq = HELD},
                   PLANNED("a.>", 550));
    assert_int_equal(fake.infos + fake.changes, 0); /* without ids, writes wait for no request */

    drain_and_swap((struct stream_state){.messages = HELD, .last_seq = HELD - 1},
                   PLANNED("a.>", 550));
    expect_ids_from(HELD - 5);
    assert_int_equal(fake.reads, 2); /* a write was under way at the fence */
}

static void a_few_messages_around_a_gap_are_read_without_a_consumer(void **state)
{
    (void)state;
    drain_and_swap((struct stream_state){.messages = 5, .first_seq = 1, .last_seq = HELD},
                   PLANNED("a.>", 60));
    assert_non_null(strstr(text, "message ids carried over: 5"));
    assert_true(fake.knows[1] && fake.knows[3] && fake.knows[HELD - 1] && fake.knows[HELD]);
    assert_int_equal(fake.reads, 0);
}

static void a_full_copy_whose_subjects_cannot_be_reserved_gets_no_marker(void **state)
{
    (void)state;
    begin(MIRROR(OWN));
    assert_true(attempt(&swap, PLANNED("a", 60), UINT_MAX, NULL));
    expect_own_limits();
    expect_ids_from(HELD + 1);
    assert_non_null(strstr(text, "A RETRY MAY BE STORED TWICE"));
}

static void align_ends_alike_wherever_a_run_dies(void **state)
{
    (void)state;
    bool is_done = false;
    for (unsigned changes = 1; !is_done; changes++) {
        begin(MIRROR(OWN));
        fake.source_seq = HELD + 100;
        is_done = attempt(&align, "", changes, NULL);
        assert_true(is_done || attempt(&align, "", UINT_MAX, NULL));
        expect_own_limits();
        assert_int_equal(fake.last_seq, HELD + 101);
    }
}

static void align_needs_no_space_of_the_account_at_max_msgs(void **state)
{
    (void)state;
    begin(MIRROR(OWN));
    fake.account_bytes = config_now().max_bytes;
    fake.source_seq = HELD + 100;
    assert_true(attempt(&align, "", UINT_MAX, NULL));
    expect_own_limits();
    assert_null(strstr(text, "OLDEST MESSAGE"));
}

static void align_reports_that_its_marker_had_no_space(void **state)
{
    (void)state;
    begin(MIRROR("\"max_msgs\":9000,\"max_bytes\":300000"));
    fake.account_bytes = config_now().max_bytes;
    fake.source_seq = HELD + 100;
    assert_true(attempt(&align, "", UINT_MAX, NULL));
    assert_non_null(strstr(text, "OLDEST MESSAGE"));
}

static void align_reports_a_consumer_that_its_pause_has_missed(void **state)
{
    (void)state;
    const char *const newcomers[] = {"{}", "{\"filter_subject\":\"a.>\"}", NULL};
    for (size_t i = 0; i < 3; i++) {
        begin(MIRROR(OWN));
        fake.source_seq = HELD + 100;
        fake.newcomer = newcomers[i];
        assert_true(attempt(&align, "", UINT_MAX, NULL));
        assert_int_equal(strstr(text, "MAY HAVE GOT EMPTY MESSAGES") != NULL, i == 0);
    }
}

static void limits_that_farshore_070_has_raised_are_lowered(void **state)
{
    (void)state;
    begin("{\"subjects\":[\"_RESTORED.M.fill.>\"],\"subject_transform\":{\"dest\":\">\"},"
          "\"max_msgs\":13000,\"max_bytes\":1540000}");
    store_markers(5000);
    assert_true(attempt(&first_of_070, PLANNED("a.>", 60), UINT_MAX, NULL));
    expect_own_limits();
    assert_int_equal(fake.last_seq, 15000);

    begin(MIRROR("\"max_msgs\":3001,\"max_bytes\":900512"));
    assert_true(attempt(&align, "", UINT_MAX, "{" OWN "}"));
    expect_own_limits();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fill_ends_alike_wherever_a_run_dies),
        cmocka_unit_test(an_id_whose_window_has_ended_is_not_carried),
        cmocka_unit_test(a_swap_after_an_idle_gap_reads_and_changes_nothing),
        cmocka_unit_test(a_swap_carries_no_id_of_a_message_that_its_copy_lacks),
        cmocka_unit_test(a_swap_takes_the_ids_that_its_drain_has_read),
        cmocka_unit_test(a_few_messages_around_a_gap_are_read_without_a_consumer),
        cmocka_unit_test(a_full_copy_whose_subjects_cannot_be_reserved_gets_no_marker),
        cmocka_unit_test(align_ends_alike_wherever_a_run_dies),
        cmocka_unit_test(align_needs_no_space_of_the_account_at_max_msgs),
        cmocka_unit_test(align_reports_that_its_marker_had_no_space),
        cmocka_unit_test(align_reports_a_consumer_that_its_pause_has_missed),
        cmocka_unit_test(limits_that_farshore_070_has_raised_are_lowered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
