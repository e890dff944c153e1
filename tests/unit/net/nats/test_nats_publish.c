/*
 * test_nats_publish.c - what leaves is copied whole with its headers, or refused.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/net/nats_lib.h"
#include "net/nats/nats_publish.h"

static void a_message_is_copied_with_its_headers(void **state)
{
    (void)state;
    struct publish filled;
    const struct nats_header headers[] = {{"A", "1"}, {"Long-Name", ""}};
    const struct nats_outgoing message = {.subject = "a.b",
                                          .reply = "_INBOX.x.1",
                                          .body = "{}",
                                          .headers = headers,
                                          .header_count = 2};
    assert_true(publish_fill(&filled, &message));
    assert_string_equal(filled.subject, "a.b");
    assert_string_equal(filled.reply, "_INBOX.x.1");
    assert_string_equal(filled.body, "{}");
    assert_true(filled.has_reply);
    assert_int_equal(filled.header_count, 2);
    assert_memory_equal(filled.headers, "A\0001\0Long-Name\0", 15);
}

static void absent_parts_are_empty(void **state)
{
    (void)state;
    struct publish filled;
    assert_true(publish_fill(&filled, &(struct nats_outgoing){.subject = "a"}));
    assert_false(filled.has_reply);
    assert_string_equal(filled.body, "");
    assert_int_equal(filled.header_count, 0);
}

static void what_does_not_fit_is_refused_whole(void **state)
{
    (void)state;
    struct publish filled;
    char text[NATS_SUBJECT_BYTES + 1];
    memset(text, 'x', sizeof(text) - 1);
    text[sizeof(text) - 1] = '\0';
    struct nats_header header = {"N", text};
    assert_false(publish_fill(&filled, &(struct nats_outgoing){.subject = text}));
    assert_false(publish_fill(&filled, &(struct nats_outgoing){.subject = "a", .reply = text}));
    struct nats_outgoing message = {.subject = "a", .headers = &header, .header_count = 1};
    assert_false(publish_fill(&filled, &message));
    text[NATS_HEADERS_BYTES - 3] = '\0'; /* "N\0" and this one's NUL fill it */
    assert_true(publish_fill(&filled, &message));
    text[NATS_HEADERS_BYTES - 3] = 'x';
    text[NATS_HEADERS_BYTES - 2] = '\0';
    assert_false(publish_fill(&filled, &message));
}

static void a_long_body_has_memory_of_its_own(void **state)
{
    (void)state;
    struct publish filled;
    char *text = malloc(NATS_BODY_MOST_BYTES + 1);
    assert_non_null(text);
    memset(text, 'x', NATS_BODY_MOST_BYTES);
    text[NATS_BODY_MOST_BYTES] = '\0';
    const struct nats_outgoing message = {.subject = "a", .body = text};
    assert_false(publish_fill(&filled, &message));
    text[NATS_BODY_MOST_BYTES - 1] = '\0';
    assert_true(publish_fill(&filled, &message));
    assert_string_equal(filled.large, text);
    assert_string_equal(filled.body, "");
    publish_free(&filled);
    assert_null(filled.large);
    text[NATS_BODY_BYTES - 1] = '\0';
    assert_true(publish_fill(&filled, &message));
    assert_null(filled.large);
    assert_string_equal(filled.body, text);
    free(text);
}

static void a_stored_message_leaves_with_all_that_it_has(void **state)
{
    (void)state;
    static const char packed[] = "A\0one\0A\0two\0Odd\0\xff";
    struct publish filled;
    char subject[2 * NATS_SUBJECT_BYTES];
    char room[64];
    const char *value = NULL;
    memset(subject, 's', sizeof(subject) - 1);
    subject[sizeof(subject) - 1] = '\0';
    const struct nats_header header = {"B", "three"};
    assert_int_equal(nats_lib_open(NULL), ST_OK);
    assert_true(publish_fill(&filled, &(struct nats_outgoing){.subject = subject,
                                                              .reply = "_INBOX.x.1",
                                                              .body = "a\0b",
                                                              .body_bytes = 3,
                                                              .headers = &header,
                                                              .header_count = 1,
                                                              .packed = packed,
                                                              .packed_bytes = sizeof(packed)}));
    assert_string_equal(filled.reply, "_INBOX.x.1");
    assert_string_equal(natsMsg_GetSubject(filled.whole), subject);
    assert_int_equal(natsMsg_GetDataLength(filled.whole), 3);
    assert_memory_equal(natsMsg_GetData(filled.whole), "a\0b", 3);
    assert_int_equal(natsMsgHeader_Get(filled.whole, "Odd", &value), NATS_OK);
    assert_string_equal(value, "\xff");
    const struct nats_message back = {.whole = filled.whole};
    size_t length = nats_message_headers(&back, room, sizeof(room));
    assert_int_equal(length, sizeof(packed) + 8);
    assert_non_null(memmem(room, length, "A\0one\0A\0two", 12));
    assert_int_equal(nats_message_headers(&back, room, 3), length);
    publish_free(&filled);
    assert_null(filled.whole);
}

static void a_message_without_headers_has_none(void **state)
{
    (void)state;
    struct publish filled;
    char room[4];
    assert_true(publish_fill(&filled, &(struct nats_outgoing){.subject = "a", .packed = ""}));
    const struct nats_message back = {.whole = filled.whole};
    assert_int_equal(nats_message_headers(&back, room, sizeof(room)), 0);
    assert_int_equal(nats_message_headers(&(struct nats_message){0}, room, sizeof(room)), 0);
    publish_free(&filled);
}

/* After a stall, what follows a dropped message would be stored before it. */
static void what_keeps_an_order_does_not_overtake(void **state)
{
    const struct publish first = {.queued_ns = clock_mono_ns() - 2 * NS_PER_S, .order = 7};
    const int64_t fresh_ns = clock_mono_ns() + NS_PER_MINUTE;
    const struct publish second = {.queued_ns = fresh_ns, .order = 7};
    const struct publish other = {.queued_ns = fresh_ns, .order = 8};
    const struct publish unordered = {.queued_ns = fresh_ns};
    uint64_t broken_order = 0;
    (void)state;
    assert_false(publish_is_stale(&second, broken_order));
    assert_true(publish_is_stale(&first, broken_order));
    publish_note_dropped(&first, &broken_order);
    assert_true(publish_is_stale(&second, broken_order));
    assert_false(publish_is_stale(&other, broken_order));
    assert_false(publish_is_stale(&unordered, broken_order));
    publish_note_dropped(&unordered, &broken_order);
    assert_true(publish_is_stale(&second, broken_order));
}

static size_t fill_queue(struct publish_queue *queue, const struct nats_outgoing *message)
{
    for (size_t count = 0;; count++) {
        struct publish *publish = malloc(sizeof(*publish));
        assert_true(publish_fill(publish, message));
        if (!publish_queue_put(queue, publish)) {
            publish_free(publish);
            free(publish);
            return count;
        }
    }
}

static void a_full_transfer_leaves_room_for_many_requests(void **state)
{
    static char body[PUBLISH_QUEUE_BYTES / 4];
    struct publish_queue queue = {0};
    (void)state;
    assert_int_equal(fill_queue(&queue, &(struct nats_outgoing){.subject = "part", .order = 1}),
                     32);
    assert_int_equal(fill_queue(&queue, &(struct nats_outgoing){.subject = "long",
                                                                .body = body,
                                                                .body_bytes = sizeof(body)}),
                     4);
    assert_int_equal(fill_queue(&queue, &(struct nats_outgoing){.subject = "short", .body = "{}"}),
                     988);
    for (size_t i = 0; i < 1024; i++) {
        struct publish *publish = publish_queue_take(&queue);
        assert_string_equal(publish->subject, i < 32 ? "part" : i < 36 ? "long" : "short");
        publish_free(publish);
        free(publish);
    }
    assert_null(publish_queue_take(&queue));
    assert_int_equal(queue.body_bytes, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_full_transfer_leaves_room_for_many_requests),
        cmocka_unit_test(a_message_is_copied_with_its_headers),
        cmocka_unit_test(what_keeps_an_order_does_not_overtake),
        cmocka_unit_test(absent_parts_are_empty),
        cmocka_unit_test(what_does_not_fit_is_refused_whole),
        cmocka_unit_test(a_long_body_has_memory_of_its_own),
        cmocka_unit_test(a_stored_message_leaves_with_all_that_it_has),
        cmocka_unit_test(a_message_without_headers_has_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
