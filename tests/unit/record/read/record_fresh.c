/*
 * record_fresh.c - records some minutes of the reference deployment and prints what it put.
 *
 * Usage: record_fresh FILE
 */
#include <stdio.h>
#include <string.h>

#include "bench/reference.h"
#include "farshore/base/duration.h"
#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/event_table.h"
#include "farshore/record/recorder.h"

#define SECONDS 90

static void put(void *context, const struct event *event)
{
    const struct event_sink *sink = context;
    struct event rounded = *event;
    struct strbuf line;
    event_round(&rounded);
    strbuf_init(&line, alloc_heap());
    event_encode(&rounded, &line);
    puts(line.text);
    strbuf_destroy(&line);
    sink->put(sink->context, &rounded);
}

int main(int count, char **arguments)
{
    static struct reference reference;
    struct recorder_options options = {
        .file = count > 1 ? arguments[1] : NULL,
        .head = {.program = "record_fresh", .mode = "test"},
        .limits = {.frame_ns = 20 * NS_PER_S, .snapshot_events = 10000, .buffer_bytes = 64 << 20}};
    struct recorder *recorder = NULL;
    if (recorder_open(&options, &recorder, NULL) != ST_OK) {
        return 1;
    }
    struct event_sink sink = recorder_sink(recorder);
    reference_init(&reference, (struct event_sink){&sink, put}, INT64_C(1795564800000000000), true);
    reference_begin(&reference);
    for (int i = 0; i < SECONDS; i++) {
        reference_second(&reference);
    }
    return recorder_close(recorder, NULL) == ST_OK ? 0 : 1;
}
