/*
 * state_marks.c - pass the marks of all consoles to the observer, which records them.
 *
 * How:   the key has the newest marks, the oldest first. A console appends its own with compare-and-swap, and
 *        tries again until it reads them back. The observer polls the key.
 * See:   docs/develop/stored-formats.md "State bucket"
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/events/event_codec.h"
#include "state_impl.h"

#define VALUE_BYTES ((size_t)16 << 10)
#define TEXT_BYTES 400
#define RETRY_NS (2 * NS_PER_S)
#define BEFORE_START_NS (10 * NS_PER_MINUTE) /* an observer also takes the marks of its restart */

void state_marks_note(struct state_store *store, const struct event *event)
{
    char text[TEXT_BYTES], clock[DURATION_TEXT_BYTES];
    const char *note = event->u.mark.text != NULL ? event->u.mark.text : "";
    if (store->model != NULL || store->is_view || store->marks.unsent.length > VALUE_BYTES) {
        return;
    }
    (void)time_print_clock(clock, event->at_ns);
    (void)snprintf(text, sizeof(text), "%s at %s%s%s", store->user, clock,
                   note[0] != '\0' ? ": " : "", note);
    (void)text_drop_partial(text);
    struct event shared = *event;
    shared.u.mark.text = text;
    event_encode(&shared, &store->marks.unsent);
    strbuf_put_char(&store->marks.unsent, '\n');
    store->marks.due_ns = 0;
}

void state_marks_tick(struct state_store *store, int64_t now_ns)
{
    bool is_observer = store->model != NULL;
    if ((is_observer || store->marks.unsent.length > 0) && store->is_up && store->is_known &&
        now_ns >= store->marks.due_ns && store->open[STATE_MARKS][0] == 0) {
        store->marks.due_ns = now_ns + (is_observer            ? STATE_EVERY_NS
                                        : store->is_put_denied ? STATE_DENIED_NS
                                                               : RETRY_NS);
        (void)state_get(store, STATE_MARKS, 1);
    }
}

static size_t line_bytes(const char *line)
{
    size_t length = strcspn(line, "\n");
    return length + (line[length] != '\0' ? 1 : 0);
}

static bool has_line(const char *lines, const char *line)
{
    for (; *lines != '\0'; lines += line_bytes(lines)) {
        if (strncmp(lines, line, line_bytes(line)) == 0) {
            return true;
        }
    }
    return false;
}

/* The observer's part. It emits what the value before lacked. */
static void emit_new(struct state_store *store, const char *stored)
{
    AUTO_FREE struct event_texts *texts = malloc(sizeof(*texts));
    struct event event;
    if (texts == NULL) {
        return;
    }
    for (const char *line = stored; *line != '\0'; line += line_bytes(line)) {
        if (!has_line(store->marks.taken.text, line) &&
            event_decode(line, strcspn(line, "\n"), &event, texts, NULL) == ST_OK &&
            event.type == EVT_MARK && event.at_ns > store->started_ns - BEFORE_START_NS) {
            store->sink.put(store->sink.context, &event);
        }
    }
    strbuf_reset(&store->marks.taken);
    strbuf_put(&store->marks.taken, stored);
}

/* A console's part. A mark stays unsent until it has been read back. */
static void append_unsent(struct state_store *store, const char *stored, uint64_t seq)
{
    struct strbuf unsent;
    strbuf_init(&unsent, alloc_heap());
    for (const char *line = store->marks.unsent.text; *line != '\0'; line += line_bytes(line)) {
        strbuf_put_bytes(&unsent, line, has_line(stored, line) ? 0 : line_bytes(line));
    }
    strbuf_destroy(&store->marks.unsent);
    store->marks.unsent = unsent;
    if (unsent.length == 0) {
        return;
    }
    while (*stored != '\0' && strlen(stored) + unsent.length > VALUE_BYTES) {
        stored += line_bytes(stored);
    }
    state_parts_begin(&store->parts, store->limit);
    state_parts_put(&store->parts, stored, strlen(stored));
    state_parts_put(&store->parts, unsent.text, unsent.length);
    (void)state_put_parts(store, STATE_MARKS, (int64_t)seq);
}

void state_marks_answered(struct state_store *store, const struct state_answer *answer)
{
    pthread_mutex_lock(&store->mutex);
    AUTO_FREE char *read = store->marks_read;
    store->marks_read = NULL;
    pthread_mutex_unlock(&store->mutex);
    const char *stored = answer->result == STATE_ABSENT ? "" : read;
    if (!answer->request.is_put && stored != NULL && !store->is_stopped) {
        if (store->model != NULL) {
            emit_new(store, stored);
        } else {
            append_unsent(store, stored, answer->seq);
        }
    }
}
