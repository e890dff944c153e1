/*
 * test_copy_index.c - which messages of a fenced stream its successor has, by ids, payloads and times.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "actions/reconcile/copy_index.h"
#include "farshore/base/duration.h"

#define DEATH_NS (INT64_C(1760000000) * NS_PER_S)
#define HEIR_SEQ 100

static struct copy_index *index_;
static struct copy_counts counts;

static struct stream_message message(uint64_t seq, double at_s, const char *subject, const char *id,
                                     const char *body)
{
    static char headers[2][128];
    static int turn;
    turn = 1 - turn;
    struct stream_message made = {.seq = seq,
                                  .at_ns = DEATH_NS + (int64_t)(at_s * 1e9),
                                  .subject = subject,
                                  .headers = headers[turn],
                                  .body = body,
                                  .length = strlen(body)};
    if (id != NULL) {
        made.header_bytes =
            (size_t)snprintf(headers[turn], sizeof(headers[turn]), "Nats-Msg-Id%c%s", 0, id) + 1;
    }
    return made;
}

static void begin_with(bool keeps_newest)
{
    copy_index_free(index_);
    index_ = copy_index_new(&(struct copy_index_options){.stream = "OLD",
                                                         .expected = 2,
                                                         .successor_seq = HEIR_SEQ,
                                                         .keeps_newest = keeps_newest,
                                                         .most_bytes = 1000});
    assert_non_null(index_);
}

static int begin(void **state)
{
    (void)state;
    begin_with(false);
    return 0;
}

static int end(void **state)
{
    (void)state;
    copy_index_free(index_);
    index_ = NULL;
    return 0;
}

static void add(uint64_t seq, double at_s, const char *subject, const char *id, const char *body)
{
    struct stream_message made = message(seq, at_s, subject, id, body);
    assert_int_equal(copy_index_add(index_, &made, NULL), ST_OK);
}

/* As it is done with servers: without payloads first, then what is wanted with them. */
static void compare(const struct stream_message *messages, size_t count)
{
    uint64_t first = 0, last = 0;
    for (size_t i = 0; i < count; i++) {
        struct stream_message bare = messages[i];
        char headers[256];
        int bytes = snprintf(headers + bare.header_bytes, sizeof(headers) - bare.header_bytes,
                             "Nats-Msg-Size%c%d", 0,
                             (int)bare.length); /* as servers tell it behind the others */
        memcpy(headers, bare.headers, bare.header_bytes);
        bare.headers = headers;
        bare.header_bytes += (size_t)bytes + 1;
        bare.body = "";
        bare.length = 0;
        copy_index_compare(index_, &bare, true);
    }
    if (copy_index_again(index_, &first, &last)) {
        for (size_t i = 0; i < count; i++) {
            if (messages[i].seq >= first && messages[i].seq <= last) {
                copy_index_compare(index_, &messages[i], false);
            }
        }
    }
    copy_index_count(index_, &counts);
}

static void compare_one(uint64_t seq, double at_s, const char *subject, const char *id,
                        const char *body)
{
    struct stream_message made = message(seq, at_s, subject, id, body);
    compare(&made, 1);
}

static void the_same_id_is_the_same_message(void **state)
{
    (void)state;
    add(101, 0, "a", "x-1", "1");
    add(102, 0, "a", "x-2", "2");
    add(105, 0, "a", "x-3", "3");
    compare_one(101, 60, "a", "x-2", "2"); /* sent again by its client */
    assert_int_equal(counts.all, 3);
    assert_int_equal(counts.there, 1);
    assert_int_equal(counts.missing, 2);
    assert_int_equal(copy_index_fate(index_, 102), COPY_THERE);
    assert_int_equal(copy_index_next(index_, 0), 101);
    assert_int_equal(copy_index_next(index_, 102), 105);
    assert_int_equal(copy_index_next(index_, 106), 0);
}

/* Ids are unique for a few minutes alone: counters begin anew, and each subject may have its own. */
static void an_id_alone_is_no_name(void **state)
{
    (void)state;
    add(101, 0, "a", "1", "old");
    add(102, 0, "b", "1", "old");
    compare_one(150, 9000, "a", "1", "another");
    compare_one(151, 9000, "c", "1", "old");
    assert_int_equal(counts.missing, 2);
    compare_one(152, 9000, "b", "1", "old");
    assert_int_equal(copy_index_fate(index_, 101), COPY_MISSING);
    assert_int_equal(copy_index_fate(index_, 102), COPY_THERE);
}

/* Its successor took another message of its id a moment ago, and calls the copy a duplicate. */
static void one_whose_id_is_taken_is_known_by_ours(void **state)
{
    (void)state;
    add(101, 0, "a", "1", "old");
    assert_true(copy_index_rename(index_, 101));
    assert_true(copy_index_is_renamed(index_, 101));
    assert_false(copy_index_rename(index_, 101));
    compare_one(99, -1, "a", "recon:OLD:101", "of another night");
    assert_int_equal(counts.missing, 1);
    compare_one(160, 9000, "a", "recon:OLD:101", "old");
    assert_int_equal(counts.missing, 0);
}

static void an_id_that_came_twice_is_there_once(void **state)
{
    (void)state;
    add(101, 0, "a", "x-1", "1");
    add(102, 200, "a", "x-1", "1");
    compare_one(101, 300, "a", "x-1", "1");
    assert_int_equal(counts.there, 2);
}

static void a_message_without_an_id_is_known_by_its_copy(void **state)
{
    (void)state;
    add(101, 0, "a", NULL, "1");
    add(102, 0, "a", NULL, "1");
    compare_one(300, 900, "a", "recon:OLD:102", "1");
    assert_int_equal(copy_index_fate(index_, 101), COPY_MISSING);
    assert_int_equal(copy_index_fate(index_, 102), COPY_THERE);
    compare_one(301, 901, "a", "recon:OLDER:101", "1");
    compare_one(302, 902, "a", "recon:OLD:101x", "1");
    assert_int_equal(counts.missing, 1);
}

static void what_both_captured_is_known_by_its_payload_and_time(void **state)
{
    (void)state;
    add(101, 0, "a", NULL, "early");
    add(102, 100, "a", NULL, "ping");
    add(103, 100.2, "a", NULL, "pong");
    add(104, 100.3, "b", NULL, "ping");
    const struct stream_message both[] = {message(201, 50, "a", NULL, "early"),
                                          message(202, 101.5, "a", NULL, "ping"),
                                          message(203, 104, "a", NULL, "pong")};
    compare(both, 3);
    assert_int_equal(counts.there, 1);
    assert_int_equal(copy_index_fate(index_, 102), COPY_THERE);
    assert_int_equal(counts.missing, 3);
    assert_int_equal(counts.in_doubt, 0);
}

/* A region that is cut off has its own clients, which send the same payloads as those of the other. */
static void a_payload_that_recurs_identifies_no_message(void **state)
{
    (void)state;
    add(101, 0, "votes", NULL, "up");
    add(102, 100, "votes", NULL, "up");
    add(103, 100.1, "votes", NULL, "up");
    const struct stream_message others[] = {message(201, 50, "votes", NULL, "up"),
                                            message(202, 100.5, "votes", NULL, "up"),
                                            message(203, 100.6, "votes", NULL, "up")};
    compare(others, 3);
    copy_index_doubt(index_, COPY_ALL_WITH_IDS);
    copy_index_count(index_, &counts);
    assert_int_equal(counts.missing, 3);
    assert_int_equal(counts.in_doubt, 2);
    compare_one(300, 900, "votes", "recon:OLD:102", "up");
    assert_int_equal(copy_index_fate(index_, 102), COPY_THERE);
    assert_int_equal(counts.missing, 2);
}

/* Both regions count on from the same value, so one of them can overtake the other. */
static void an_equal_sum_identifies_no_increment(void **state)
{
    (void)state;
    copy_index_free(index_);
    index_ = copy_index_new(&(struct copy_index_options){
        .stream = "OLD", .successor_seq = HEIR_SEQ, .has_counters = true});
    add(101, 100, "hits", NULL, "{\"val\":\"7\"}");
    compare_one(201, 100.5, "hits", NULL, "{\"val\":\"7\"}");
    assert_int_equal(counts.missing, 1);
    assert_int_equal(counts.in_doubt, 1);
}

static void one_that_has_no_room_for_an_id_is_known_by_its_payload(void **state)
{
    (void)state;
    char body[1000];
    memset(body, 'x', sizeof(body) - 1);
    body[sizeof(body) - 1] = '\0';
    add(101, 0, "a", NULL, body);
    add(102, 0, "a", NULL, "small");
    add(103, 0, "a", NULL, body);
    compare_one(201, 5000, "a", NULL, "small");
    compare_one(202, 5001, "a", NULL, body);
    assert_int_equal(copy_index_fate(index_, 101), COPY_THERE);
    assert_int_equal(copy_index_fate(index_, 102), COPY_MISSING);
    assert_int_equal(copy_index_fate(index_, 103), COPY_MISSING);
}

static void an_old_value_stays_behind_a_newer_one(void **state)
{
    (void)state;
    begin_with(true);
    add(101, 0, "kv.a", NULL, "1");
    add(102, 0, "kv.b", NULL, "1");
    add(103, 0, "kv.c", NULL, "1");
    add(104, 1, "kv.c", NULL, "2");
    const struct stream_message there[] = {
        message(40, -100, "kv.a", NULL, "0"), message(41, -100, "kv.b", NULL, "0"),
        message(150, 60, "kv.b", NULL, "9"), message(151, 61, "kv.d", NULL, "9"),
        message(152, 62, "kv.c", "recon:OLD:104", "2")};
    compare(there, 5);
    assert_int_equal(copy_index_fate(index_, 101), COPY_MISSING);
    assert_int_equal(copy_index_newest(index_, 101), 40);
    assert_int_equal(copy_index_fate(index_, 102), COPY_OLD);
    assert_int_equal(copy_index_fate(index_, 103), COPY_OLD);
    assert_int_equal(copy_index_fate(index_, 104), COPY_THERE);
    assert_true(copy_index_is_kin(index_, 103, 104));
    assert_false(copy_index_is_kin(index_, 101, 104));
    copy_index_settle(index_, 101, 160);
    assert_int_equal(copy_index_newest(index_, 101), 160);
    copy_index_count(index_, &counts);
    assert_int_equal(counts.old, 2);
    assert_int_equal(counts.there, 2);
    assert_int_equal(counts.missing, 0);
}

/* What ended there is the value from before. */
static void the_marker_of_an_ended_key_is_no_newer_value(void **state)
{
    (void)state;
    begin_with(true);
    add(101, 0, "kv.a", NULL, "1");
    struct stream_message marker = message(150, 60, "kv.a", NULL, "");
    marker.headers = "Nats-Marker-Reason\0MaxAge";
    marker.header_bytes = sizeof("Nats-Marker-Reason\0MaxAge");
    compare(&marker, 1);
    assert_int_equal(copy_index_fate(index_, 101), COPY_MISSING);
    assert_int_equal(copy_index_newest(index_, 101), 150);
}

static void many_subjects_keep_their_rows(void **state)
{
    (void)state;
    char subject[32];
    begin_with(true);
    for (uint64_t i = 0; i < 5000; i++) {
        (void)snprintf(subject, sizeof(subject), "kv.%d", (int)i);
        add(101 + i, 0, subject, NULL, "1");
    }
    compare_one(9000, 60, "kv.17", NULL, "2");
    assert_int_equal(counts.old, 1);
    assert_int_equal(copy_index_fate(index_, 118), COPY_OLD);
    assert_int_equal(copy_index_newest(index_, 118), 9000);
    assert_int_equal(copy_index_newest(index_, 119), 0);
}

static void begin_bucket(const char *stream, const char *origin, const char *old_tail)
{
    copy_index_free(index_);
    index_ = copy_index_new(&(struct copy_index_options){.stream = stream,
                                                         .origin = origin,
                                                         .old_tail = old_tail,
                                                         .successor_seq = HEIR_SEQ,
                                                         .keeps_newest = true});
}

static void a_tail_mirrors_copies_are_named_after_the_origin(void **state)
{
    uint64_t seq = 2;
    (void)state;
    begin_bucket("TAIL", "X", NULL);
    for (uint64_t i = 1; i <= 3; i++) {
        add(i, 0, (const char[]){(char)('a' + i), '\0'}, NULL, "1");
        copy_index_mark(index_, &(struct copy_mark){.origin_seq = 100 + i});
    }
    assert_string_equal(copy_index_name(index_, &seq), "X");
    assert_int_equal(seq, 102);
    compare_one(150, 900, "b", "recon:X:101", "1");
    compare_one(151, 900, "c", "recon:TAIL:2", "1"); /* from an earlier release */
    assert_int_equal(copy_index_next(index_, 0), 3);
    assert_int_equal(copy_index_origin_before(index_, 3), 102);
}

static void the_copy_of_an_older_value_is_no_newer_write(void **state)
{
    (void)state;
    begin_bucket("X", NULL, "TAIL");
    add(103, 0, "a", NULL, "3");
    add(104, 0, "b", NULL, "4");
    add(105, 0, "c", NULL, "5");
    compare_one(150, 900, "a", "recon:X:101", "1");
    compare_one(151, 900, "b", "recon:X:109", "9");
    compare_one(152, 900, "c", "recon:TAIL:7", "5");
    assert_int_equal(copy_index_fate(index_, 103), COPY_MISSING);
    assert_int_equal(copy_index_fate(index_, 104), COPY_OLD);
    assert_int_equal(copy_index_fate(index_, 105), COPY_THERE);
}

static void an_expired_value_does_not_bring_back_the_one_it_replaced(void **state)
{
    (void)state;
    begin_with(true);
    add(101, 0, "a", NULL, "1");
    add(102, 1, "a", NULL, "2");
    copy_index_mark(index_, &(struct copy_mark){.is_expired = true});
    assert_int_equal(copy_index_fate(index_, 101), COPY_OLD);
    assert_int_equal(copy_index_fate(index_, 102), COPY_EXPIRED);
}

static void only_payloads_near_the_successors_are_read(void **state)
{
    uint64_t first = 0, last = 0;
    struct stream_message own[] = {message(101, 0, "a", NULL, "one"),
                                   message(102, 0.5, "a", NULL, "two"),
                                   message(103, 30, "a", NULL, "two")};
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        struct stream_message bare = own[i];
        bare.body = NULL;
        assert_int_equal(copy_index_add(index_, &bare, NULL), ST_OK);
    }
    assert_false(copy_index_unread(index_, &first, &last));
    const struct stream_message theirs = message(101, 1, "a", NULL, "two");
    copy_index_compare(index_, &theirs, true);
    assert_true(copy_index_unread(index_, &first, &last) && first == 101 && last == 102);
    copy_index_supply(index_, &own[0]);
    copy_index_supply(index_, &own[1]);
    assert_false(copy_index_unread(index_, &first, &last));
    copy_index_compare(index_, &theirs, false);
    assert_true(copy_index_fate(index_, 101) == COPY_MISSING &&
                copy_index_fate(index_, 102) == COPY_THERE);
}

/* The old region's clock was a minute ahead. */
static void a_write_during_the_comparison_is_newer_by_any_clock(void **state)
{
    (void)state;
    copy_index_free(index_);
    index_ = copy_index_new(&(struct copy_index_options){
        .stream = "OLD", .successor_seq = HEIR_SEQ, .keeps_newest = true, .live_seq = 102});
    add(101, 60, "key", NULL, "old");
    compare_one(101, 10, "key", NULL, "new");
    assert_int_equal(counts.missing, 1);
    compare_one(102, 11, "key", NULL, "new");
    assert_int_equal(counts.old, 1);
}

/* The key went idle, busy, idle within a second, and only the last value was not replicated. */
static void a_repeated_value_is_not_the_replicated_one(void **state)
{
    char large[1000] = "";
    memset(large, 'x', sizeof(large) - 1);
    const struct {
        const char *id, *value;
    } kinds[] = {{NULL, "idle"}, {"w1-idle", "idle"}, {NULL, large}};
    (void)state;
    for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++) {
        begin_with(true);
        add(101, 1, "kv.w1", kinds[i].id, kinds[i].value);
        compare_one(99, 0, "kv.w1", kinds[i].id, kinds[i].value);
        compare_one(100, 0.5, "kv.w1", NULL, "busy");
        assert_int_equal(copy_index_fate(index_, 101), COPY_MISSING);
        assert_int_equal(copy_index_newest(index_, 101), 100);
    }
}

static void equal_chunks_of_an_object_are_different_messages(void **state)
{
    (void)state;
    begin_with(true);
    add(101, 0, "$O.files.C.a", NULL, "0000");
    add(102, 0, "$O.files.C.a", NULL, "0000");
    compare_one(100, 0, "$O.files.C.a", NULL, "0000");
    assert_int_equal(counts.missing, 2);
    compare_one(150, 900, "$O.files.C.a", "recon:OLD:101", "0000");
    assert_true(counts.there == 1 && copy_index_next(index_, 0) == 102);
}

static void a_tail_mirrors_own_sequence_names_no_replicated_message(void **state)
{
    (void)state;
    begin_bucket("TAIL", "X", NULL);
    add(100, 0, "a", NULL, "1");
    copy_index_mark(index_, &(struct copy_mark){.origin_seq = 101});
    compare_one(100, 0, "a", NULL, "1");
    assert_int_equal(counts.missing, 1);
}

/* The origin lost message 100 and reused its sequence. It still has 99. */
static void after_a_rollback_sequence_and_time_name_a_replicated_message(void **state)
{
    (void)state;
    begin_with(true);
    add(99, 0, "a", NULL, "1");
    add(100, 1, "b", NULL, "1");
    compare_one(99, 0, "a", NULL, "1");
    compare_one(100, 0.1, "b", NULL, "1");
    assert_int_equal(copy_index_fate(index_, 99), COPY_THERE);
    assert_int_equal(copy_index_fate(index_, 100), COPY_MISSING);
}

/* The run was interrupted after the first of two values that have the same id. */
static void a_copy_stands_only_for_the_value_that_it_names(void **state)
{
    static const char headers[] = "Nats-Msg-Id\0idle\0Farshore-Copy-Of\0recon:OLD:101";
    struct stream_message copy = message(150, 900, "a", NULL, "idle");
    (void)state;
    begin_with(true);
    add(101, 0, "a", "idle", "idle");
    add(102, 100, "a", "busy", "busy");
    add(103, 200, "a", "idle", "idle");
    copy.headers = headers;
    copy.header_bytes = sizeof(headers);
    compare(&copy, 1);
    assert_true(counts.there == 1 && counts.missing == 2);
}

static void a_moved_value_is_no_newer_write_unless_its_original_was(void **state)
{
    (void)state;
    static const struct {
        const char *moved;
        enum copy_fate fate;
    } rows[] = {{"100 1200", COPY_MISSING}, {"1150 1200", COPY_OLD}, {"100 1199", COPY_OLD}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        char headers[64];
        struct stream_message moved = message(1200, 1, "key", NULL, "same");
        moved.headers = headers;
        moved.header_bytes =
            (size_t)snprintf(headers, sizeof(headers), "Farshore-Moved%c%s", 0, rows[i].moved) + 1;
        begin_with(true);
        add(101, 0, "key", NULL, i == 0 ? "same" : "else");
        compare(&moved, 1);
        assert_int_equal(copy_index_fate(index_, 101), rows[i].fate);
        assert_int_equal(copy_index_newest(index_, 101), 1200);
    }
}

/* 101 and 102 are values, and 103 is the purge whose copy has removed their copies. */
static void a_copied_purge_brings_no_earlier_value_back(void **state)
{
    (void)state;
    for (int has_purge = 0; has_purge <= 1; has_purge++) { /* another source may end before it */
        begin_with(true);
        add(101, 0, "key", NULL, "one");
        add(102, 1, "key", NULL, "two");
        if (has_purge) {
            add(103, 2, "key", NULL, "");
        }
        const struct stream_message copy = message(1203, 900, "key", "recon:OLD:103", "");
        compare(&copy, 1);
        assert_true(counts.missing == 0 && counts.old == 2);
    }
}

/* The clocks may be wrong, so a value that only seems older than a purge is not rolled up. */
static void a_key_is_unwritten_until_a_client_writes_it(void **state)
{
    (void)state;
    begin_with(true);
    add(101, 60, "key", NULL, "one");
    add(102, 61, "key", NULL, "");
    const struct stream_message known[] = {message(100, -9, "key", NULL, "replicated"),
                                           message(1200, 900, "key", "recon:OLD:101", "one")};
    compare(known, 2);
    assert_true(copy_index_is_unwritten(index_, 102));
    const struct stream_message written = message(1201, 30, "key", NULL, "by a client");
    compare(&written, 1);
    assert_int_equal(copy_index_fate(index_, 102), COPY_MISSING);
    assert_false(copy_index_is_unwritten(index_, 102));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_payloads_near_the_successors_are_read, begin, end),
        cmocka_unit_test_setup_teardown(a_write_during_the_comparison_is_newer_by_any_clock, begin,
                                        end),
        cmocka_unit_test_setup_teardown(the_same_id_is_the_same_message, begin, end),
        cmocka_unit_test_setup_teardown(an_id_alone_is_no_name, begin, end),
        cmocka_unit_test_setup_teardown(one_whose_id_is_taken_is_known_by_ours, begin, end),
        cmocka_unit_test_setup_teardown(an_id_that_came_twice_is_there_once, begin, end),
        cmocka_unit_test_setup_teardown(a_message_without_an_id_is_known_by_its_copy, begin, end),
        cmocka_unit_test_setup_teardown(what_both_captured_is_known_by_its_payload_and_time, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_payload_that_recurs_identifies_no_message, begin, end),
        cmocka_unit_test_setup_teardown(an_equal_sum_identifies_no_increment, begin, end),
        cmocka_unit_test_setup_teardown(one_that_has_no_room_for_an_id_is_known_by_its_payload,
                                        begin, end),
        cmocka_unit_test_setup_teardown(an_old_value_stays_behind_a_newer_one, begin, end),
        cmocka_unit_test_setup_teardown(the_marker_of_an_ended_key_is_no_newer_value, begin, end),
        cmocka_unit_test_setup_teardown(a_tail_mirrors_copies_are_named_after_the_origin, begin,
                                        end),
        cmocka_unit_test_setup_teardown(the_copy_of_an_older_value_is_no_newer_write, begin, end),
        cmocka_unit_test_setup_teardown(an_expired_value_does_not_bring_back_the_one_it_replaced,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_repeated_value_is_not_the_replicated_one, begin, end),
        cmocka_unit_test_setup_teardown(equal_chunks_of_an_object_are_different_messages, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_tail_mirrors_own_sequence_names_no_replicated_message,
                                        begin, end),
        cmocka_unit_test_setup_teardown(
            after_a_rollback_sequence_and_time_name_a_replicated_message, begin, end),
        cmocka_unit_test_setup_teardown(a_copy_stands_only_for_the_value_that_it_names, begin, end),
        cmocka_unit_test_setup_teardown(a_moved_value_is_no_newer_write_unless_its_original_was,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_copied_purge_brings_no_earlier_value_back, begin, end),
        cmocka_unit_test_setup_teardown(a_key_is_unwritten_until_a_client_writes_it, begin, end),
        cmocka_unit_test_setup_teardown(many_subjects_keep_their_rows, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
