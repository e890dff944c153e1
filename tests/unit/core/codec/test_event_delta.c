/*
 * test_event_delta.c - events as lines that leave out what has not changed: what is read is what
 * was written, over all types, limits and failures of memory.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/events/event_delta.h"
#include "farshore/core/events/event_table.h"
#include "support/cmocka_all.h"

static struct event_texts texts;

/* ---- events by the tables ---- */

static uint64_t dice = 1;

static unsigned roll(unsigned sides)
{
    dice = dice * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (unsigned)(dice >> 33) % sides;
}

/* Few values, so that kinds meet again; boundaries among them, and steps apart. */
static void set_field(struct event *event, const struct event_field *field)
{
    static const int64_t numbers[] = {0,          1,          -1,        INT64_MAX, INT64_MIN,
                                      1000000000, 1001000000, 999999000, 100000000, 100100000,
                                      7000000,    7000001,    12};
    static const char *const words[] = {NULL,       "",    "a",   "\"\\/ \xc3\xa9 \xf0\x9f\x98\x80",
                                        "\\x1b[0m", "rg1", "rg2", "rg3"};
    char *at = (char *)event + field->offset;
    bool flag = roll(2) == 1;
    unsigned word = field->kind == FIELD_ENUM ? roll((unsigned)field->names->count) : 0;
    switch (field->kind) {
    case FIELD_BOOL:
        memcpy(at, &flag, sizeof(flag));
        return;
    case FIELD_I64:
    case FIELD_U64:
        memcpy(at, &numbers[roll(13)], sizeof(int64_t));
        return;
    case FIELD_ENUM:
        memcpy(at, &word, sizeof(word));
        return;
    case FIELD_TEXT:
        memcpy(at, &words[roll(8)], sizeof(words[0]));
        return;
    }
}

/* Change some of an event: a new kind, or a new state of an old one. */
static void change(struct event *event)
{
    const struct event_info *info = event_info(event->type);
    for (size_t i = 0; i < info->field_count; i++) {
        bool is_key = info->fields[i].part == FIELD_KEY || info->fields[i].part == FIELD_TELLER;
        if (roll(is_key ? 12 : 4) == 0) {
            set_field(event, &info->fields[i]);
        }
    }
}

static void stamp(struct event *event, const struct event *before)
{
    static const int64_t steps[] = {0, 0, 0, 1000000, 3000000, 250000000, 1, -5000000};
    event->seq = before->seq + (roll(20) == 0 ? 5 : 1);
    event->mono_ns = before->mono_ns + steps[roll(8)];
    event->at_ns = event->mono_ns + (roll(40) == 0 ? INT64_MIN / 2 : INT64_C(1700000000000000000));
}

static void assert_same(const struct event *a, const struct event *b)
{
    const struct event_info *info = event_info(a->type);
    assert_int_equal(a->type, b->type);
    assert_true(a->seq == b->seq && a->mono_ns == b->mono_ns && a->at_ns == b->at_ns);
    for (size_t i = 0; i < info->field_count; i++) {
        const struct event_field *field = &info->fields[i];
        const char *at_a = (const char *)a + field->offset;
        const char *at_b = (const char *)b + field->offset;
        const char *text_a = NULL;
        const char *text_b = NULL;
        size_t bytes = field->kind == FIELD_BOOL   ? sizeof(bool)
                       : field->kind == FIELD_ENUM ? sizeof(unsigned)
                                                   : sizeof(int64_t);
        if (field->kind != FIELD_TEXT) {
            assert_memory_equal(at_a, at_b, bytes);
            continue;
        }
        memcpy(&text_a, at_a, sizeof(text_a));
        memcpy(&text_b, at_b, sizeof(text_b));
        assert_int_equal(text_a == NULL, text_b == NULL);
        if (text_a != NULL) {
            assert_string_equal(text_a, text_b);
        }
    }
}

/* ---- lines ---- */

/* Read all lines and hold the events against those that were written. */
static void assert_returns(const struct strbuf *lines, const struct event *events, size_t count)
{
    struct event_delta *delta = event_delta_create(alloc_heap());
    size_t read = 0;
    for (size_t at = 0; at < lines->length;) {
        const char *end = memchr(lines->text + at, '\n', lines->length - at);
        struct event event;
        struct err err = {0};
        enum fs_status status;
        assert_non_null(end);
        size_t length = (size_t)(end - lines->text) - at;
        assert_int_equal(event_delta_line(delta, lines->text + at, length, &err), ST_OK);
        while ((status = event_delta_next(delta, &event, &texts, &err)) == ST_OK) {
            assert_true(read < count);
            assert_same(&event, &events[read++]);
        }
        assert_string_equal(err.text, "");
        assert_int_equal(status, ST_END);
        at += length + 1;
    }
    assert_int_equal(read, count);
    event_delta_destroy(delta);
}

static void write_all(struct event_delta *delta, const struct event *events, size_t count,
                      struct strbuf *lines)
{
    for (size_t i = 0; i < count; i++) {
        event_delta_write(delta, &events[i], lines);
    }
    event_delta_end(delta, lines);
    assert_false(lines->has_failed);
}

#define MANY 20000

static void play_dice(struct event *events, uint64_t seed)
{
    static struct event last[EVENT_TYPES];
    struct event before = {.seq = 41, .mono_ns = 1000000};
    memset(last, 0, sizeof(last));
    dice = seed;
    for (size_t i = 0; i < MANY; i++) {
        unsigned type = roll(3) == 0 ? roll(EVENT_TYPES) : (unsigned)EVT_STREAM;
        last[type].type = (enum event_type)type;
        change(&last[type]);
        stamp(&last[type], &before);
        before = events[i] = last[type];
    }
}

static void what_is_read_is_what_was_written(void **state)
{
    (void)state;
    struct event *events = calloc(MANY, sizeof(*events));
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct strbuf lines;
        struct event_delta *delta = event_delta_create(alloc_heap());
        strbuf_init(&lines, alloc_heap());
        play_dice(events, seed);
        write_all(delta, events, MANY, &lines);
        assert_returns(&lines, events, MANY);
        event_delta_destroy(delta);
        strbuf_destroy(&lines);
    }
    free(events);
}

static struct event stream(const char *server, const char *name, uint64_t last_seq)
{
    struct event event = {.type = EVT_STREAM, .seq = 7, .mono_ns = 1000000, .at_ns = 5000000};
    event.u.stream = (struct evt_stream){.server = server,
                                         .cluster = "rg1",
                                         .account = "APP",
                                         .stream = name,
                                         .first_seq = 1,
                                         .last_seq = last_seq,
                                         .msgs = (int64_t)last_seq,
                                         .bytes = 640,
                                         .last_ts_ns = 3000000};
    return event;
}

static void stamp_after(struct event *event, const struct event *before, int64_t ms)
{
    event->seq = before->seq + 1;
    event->mono_ns = before->mono_ns + ms * NS_PER_MS;
    event->at_ns = before->at_ns + ms * NS_PER_MS;
}

static void lines_look_as_documented(void **state)
{
    (void)state;
    struct strbuf lines;
    struct event_delta *delta = event_delta_create(alloc_heap());
    struct event events[6] = {stream("rg1-n1", "A", 10), stream("rg1-n2", "A", 10),
                              stream("rg1-n1", "A", 13), stream("rg1-n2", "A", 13),
                              stream("rg1-n1", "A", 13), stream("rg1-n1", "A", 14)};
    for (size_t i = 1; i < 6; i++) {
        stamp_after(&events[i], &events[i - 1], i == 2 ? 998 : 0);
    }
    for (size_t i = 2; i < 6; i++) {
        events[i].u.stream.bytes = 900;
    }
    events[5].u.stream.leader = "rg1-n3";
    strbuf_init(&lines, alloc_heap());
    write_all(delta, events, 6, &lines);
    assert_string_equal(
        lines.text,
        "{\"type\":\"stream\",\"seq\":7,\"mono_ns\":1000000,\"at_ns\":5000000,\"server\":\"rg1-"
        "n1\","
        "\"cluster\":\"rg1\",\"account\":\"APP\",\"stream\":\"A\",\"leader\":null,\"is_leader\":"
        "false,"
        "\"msgs\":10,\"bytes\":640,\"first_seq\":1,\"last_seq\":10,\"last_ts_ns\":3000000,"
        "\"deleted\":0,\"consumers\":0,\"created_ns\":0,\"account_key\":null,\"peers\":null,"
        "\"raft\":null,\"lost_leader\":null,\"group\":null,\"is_sole\":false}\n"
        /* The others of a stream's servers say only what is their own. */
        "{\"type\":\"stream\",\"server\":\"rg1-n2\",\"cluster\":\"rg1\",\"account\":\"APP\","
        "\"stream\":\"A\",\"is_leader\":false,\"account_key\":null,\"peers\":null,\"raft\":null,"
        "\"lost_leader\":null,\"group\":null,\"is_sole\":false}\n"
        /* 998 ms pass, kind 1 moves; then kind 2 as before; then kind 1 as before. */
        "{\"type\":\"stream\",\"of\":[-998,1,[3,260,3],0,0]}\n"
        "{\"type\":\"stream\",\"server\":\"rg1-n1\",\"account\":\"APP\",\"stream\":\"A\","
        "\"leader\":\"rg1-n3\",\"by\":[1,0,1]}\n");
    assert_returns(&lines, events, 6);
    event_delta_destroy(delta);
    strbuf_destroy(&lines);
}

static void time_that_passes_moves_no_clock(void **state)
{
    (void)state;
    struct strbuf lines;
    struct event_delta *delta = event_delta_create(alloc_heap());
    struct event events[3] = {
        {.type = EVT_GATEWAY, .seq = 1}, {.type = EVT_GATEWAY}, {.type = EVT_GATEWAY}};
    for (int i = 0; i < 3; i++) {
        events[i].u.gateway = (struct evt_gateway){.server = "s", .uptime_ns = (7 + i) * NS_PER_S};
    }
    stamp_after(&events[1], &events[0], 1004);
    stamp_after(&events[2], &events[1], 993);
    strbuf_init(&lines, alloc_heap());
    write_all(delta, events, 3, &lines);
    assert_non_null(strstr(lines.text, "{\"type\":\"gateway\",\"of\":[-1004,1,0,-993,0]}\n"));
    assert_returns(&lines, events, 3);
    event_delta_destroy(delta);
    strbuf_destroy(&lines);
}

static void a_frame_that_begins_knows_nothing(void **state)
{
    (void)state;
    struct strbuf lines;
    struct event_delta *delta = event_delta_create(alloc_heap());
    struct event event = stream("rg1-n1", "A", 10);
    strbuf_init(&lines, alloc_heap());
    for (int frame = 0; frame < 2; frame++) {
        strbuf_reset(&lines);
        event_delta_reset(delta);
        write_all(delta, &event, 1, &lines);
    }
    assert_returns(&lines, &event, 1);
    event_delta_destroy(delta);
    strbuf_destroy(&lines);
}

/* ---- limits ---- */

static void kinds_beyond_the_limit_are_complete_lines(void **state)
{
    (void)state;
    size_t count = 3 * DELTA_KINDS;
    struct event *events = calloc(count, sizeof(*events));
    char (*names)[16] = calloc(count, sizeof(*names));
    struct strbuf lines;
    struct event_delta *delta = event_delta_create(alloc_heap());
    strbuf_init(&lines, alloc_heap());
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "s%zu", i % (count / 2));
        events[i] = stream(names[i], i % 3 == 0 ? names[i] : "A", i);
        if (i > 0) {
            stamp_after(&events[i], &events[i - 1], 1);
        }
    }
    write_all(delta, events, count, &lines);
    assert_returns(&lines, events, count);
    event_delta_destroy(delta);
    strbuf_destroy(&lines);
    free(names);
    free(events);
}

static void long_texts_are_always_written(void **state)
{
    (void)state;
    static char text[DELTA_TEXT_BYTES + 2];
    struct strbuf lines;
    struct event_delta *delta = event_delta_create(alloc_heap());
    struct event events[4];
    strbuf_init(&lines, alloc_heap());
    memset(text, 'x', sizeof(text) - 1);
    for (size_t i = 0; i < 4; i++) {
        events[i] = (struct event){.type = EVT_NOTE, .seq = i};
        events[i].u.note.text = i < 3 ? text : text + 1; /* the last one just fits */
    }
    write_all(delta, events, 4, &lines);
    assert_true(lines.length > 4 * DELTA_TEXT_BYTES);
    assert_returns(&lines, events, 4);
    event_delta_destroy(delta);
    strbuf_destroy(&lines);
}

static void texts_are_kept_up_to_their_limit(void **state)
{
    (void)state;
    size_t count = 2 * DELTA_TEXTS_BYTES / DELTA_TEXT_BYTES;
    struct event *events = calloc(2 * count, sizeof(*events));
    char (*names)[16] = calloc(count, sizeof(*names));
    char *text = malloc(DELTA_TEXT_BYTES);
    struct strbuf lines;
    struct event_delta *delta = event_delta_create(alloc_heap());
    strbuf_init(&lines, alloc_heap());
    memset(text, 'x', DELTA_TEXT_BYTES);
    text[DELTA_TEXT_BYTES - 1] = '\0';
    for (size_t i = 0; i < 2 * count; i++) {
        events[i] = (struct event){.type = EVT_STATS, .seq = i};
        (void)snprintf(names[i % count], sizeof(names[0]), "s%zu", i % count);
        events[i].u.stats.server = names[i % count];
        events[i].u.stats.raw = text;
    }
    write_all(delta, events, 2 * count, &lines);
    /* Twice what is kept: the second time about half is left out. */
    assert_true(lines.length > count * DELTA_TEXT_BYTES * 5 / 4);
    assert_true(lines.length < count * DELTA_TEXT_BYTES * 7 / 4);
    assert_returns(&lines, events, 2 * count);
    event_delta_destroy(delta);
    strbuf_destroy(&lines);
    free(text);
    free(names);
    free(events);
}

/* ---- memory ---- */

struct failing {
    unsigned calls;
    bool is_on;
};

static void *resize_sometimes(void *context, void *block, size_t old_bytes, size_t new_bytes)
{
    struct failing *failing = context;
    if (failing->is_on && new_bytes > old_bytes && ++failing->calls % 3 == 0) {
        return NULL;
    }
    return alloc_heap()->resize(NULL, block, old_bytes, new_bytes);
}

static void a_writer_without_memory_says_so_until_a_frame_begins(void **state)
{
    (void)state;
    struct failing failing = {0};
    const struct fs_alloc alloc = {resize_sometimes, &failing};
    struct event *events = calloc(MANY, sizeof(*events));
    struct strbuf lines;
    struct event_delta *delta = event_delta_create(&alloc);
    size_t failures = 0;
    strbuf_init(&lines, alloc_heap());
    play_dice(events, 9);
    for (size_t i = 0, first = 0; i < 2000; i++) {
        failing.is_on = i % 50 > 40;
        event_delta_write(delta, &events[i], &lines);
        event_delta_end(delta, &lines);
        bool has_failed = lines.has_failed;
        failures += has_failed ? 1 : 0;
        if (!has_failed && i % 50 == 40) {
            assert_returns(&lines, events + first, i + 1 - first);
        }
        if (has_failed || i % 50 == 40) {
            strbuf_reset(&lines);
            event_delta_reset(delta);
            first = i + 1;
        }
    }
    assert_true(failures > 0);
    event_delta_destroy(delta);
    strbuf_destroy(&lines);
    free(events);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_read_is_what_was_written),
        cmocka_unit_test(lines_look_as_documented),
        cmocka_unit_test(time_that_passes_moves_no_clock),
        cmocka_unit_test(a_frame_that_begins_knows_nothing),
        cmocka_unit_test(kinds_beyond_the_limit_are_complete_lines),
        cmocka_unit_test(long_texts_are_always_written),
        cmocka_unit_test(texts_are_kept_up_to_their_limit),
        cmocka_unit_test(a_writer_without_memory_says_so_until_a_frame_begins),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
