/*
 * print_bucket.c - decode stored values of FARSHORE_STATE and FARSHORE_LOCK, and print JSON lines:
 * each value's head and events as decoded, then the snapshot of the model that they give.
 *
 * Usage: print_bucket FILE...    a file whose name begins with "lock" is a value of FARSHORE_LOCK
 * Rules: make_fixtures.py also builds this against the released sources, for the expected output.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/core/formats/lock_value.h"
#include "state_value.h"

struct reading {
    struct model *model;
    struct strbuf out;
    uint64_t seq;
    int64_t at_ns;
};

static void apply(struct reading *reading, struct event event)
{
    event.seq = ++reading->seq;
    event.mono_ns = INT64_C(3600000000000); /* later than any age in a value */
    event.at_ns = reading->at_ns;
    model_apply(reading->model, &event);
}

static void take_event(void *context, const struct event *event)
{
    struct reading *reading = context;
    event_encode(event, &reading->out);
    strbuf_put_char(&reading->out, '\n');
    apply(reading, *event);
}

/* The values `verdicts` and `marks` are histories: state_read_body() passes none of their events on. */
static bool read_history(struct reading *reading, const char *body)
{
    static struct event_texts texts;
    for (const char *end = strchr(body, '\n'); end != NULL; end = strchr(body, '\n')) {
        struct event event;
        if (event_decode(body, (size_t)(end - body), &event, &texts, NULL) != ST_OK) {
            return false;
        }
        event_encode(&event, &reading->out);
        strbuf_put_char(&reading->out, '\n');
        body = end + 1;
    }
    return true;
}

static bool read_state(struct reading *reading, const char *name, const char *text, size_t length)
{
    struct state_head head;
    const char *body = NULL;
    int64_t unread = 0;
    if (state_read_head(text, length, &head, &body, NULL) != ST_OK) {
        return false;
    }
    strbuf_printf(&reading->out,
                  "{\"type\":\"head\",\"format\":%" PRId64 ",\"part\":%" PRId64
                  ",\"parts\":%" PRId64 ",\"at_ns\":%" PRId64 ",\"started_ns\":%" PRId64
                  ",\"writer\":\"%s\"}\n",
                  head.format, head.part, head.parts, head.at_ns, head.started_ns, head.writer);
    if (strcmp(name, "verdicts.jsonl") == 0 || strcmp(name, "marks.jsonl") == 0) {
        return read_history(reading, body);
    }
    reading->at_ns = head.at_ns;
    return state_read_body(body, length - (size_t)(body - text), 0,
                           &(struct event_sink){reading, take_event}, &unread) == ST_OK &&
           unread == 0;
}

static bool read_lock(struct reading *reading, const char *text, size_t length)
{
    struct lock_value lock;
    lock_value_read(text, length, &lock);
    strbuf_printf(
        &reading->out,
        "{\"type\":\"lock\",\"is_held\":%d,\"operator\":\"%s\",\"host\":\"%s\","
        "\"run\":\"%s\",\"holding\":\"%s\",\"epoch\":%" PRIu64 ",\"at_ns\":%" PRId64 "}\n",
        lock.is_held, lock.operator_, lock.host, lock.run, lock.holding, lock.epoch, lock.at_ns);
    return lock.epoch > 0;
}

static bool read_value(struct reading *reading, const char *path)
{
    static char text[256 << 10];
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    size_t length = fread(text, 1, sizeof(text) - 1, file);
    text[length] = '\0';
    (void)fclose(file);
    return strncmp(basename(path), "lock", 4) == 0
               ? read_lock(reading, text, length)
               : read_state(reading, basename(path), text, length);
}

int main(int argc, char **argv)
{
    struct reading reading = {.model = model_create(alloc_heap(), NULL)};
    int code = 0;
    strbuf_init(&reading.out, alloc_heap());
    for (int i = 1; i < argc; i++) {
        if (!read_value(&reading, argv[i])) {
            (void)fprintf(stderr, "%s: cannot decode the value\n", argv[i]);
            code = 1;
        }
    }
    snapshot_write(reading.model, &reading.out);
    (void)fputs(reading.out.text, stdout);
    strbuf_destroy(&reading.out);
    model_destroy(reading.model);
    return code;
}
