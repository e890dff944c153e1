/*
 * record_writer.c - a program that records until it is killed; test_kill.c kills it.
 *
 * On standard output: one binary message for each sync that is done, and one for each event, with
 * the time at which it was put.
 *
 * Usage: record_writer FILE
 */
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/record/recorder.h"
#include "record_writer.h"

static int64_t now_ns(clockid_t id)
{
    struct timespec now;
    clock_gettime(id, &now);
    return (int64_t)now.tv_sec * NS_PER_S + now.tv_nsec;
}

static void tell(enum told_kind kind, uint64_t seq)
{
    struct reported told = {.kind = kind, .seq = seq, .mono_ns = now_ns(CLOCK_MONOTONIC)};
    ssize_t put = write(STDOUT_FILENO, &told, sizeof(told));
    (void)put; /* the killer's affair */
}

int main(int count, char **arguments)
{
    struct recorder_options options = {
        .file = count > 1 ? arguments[1] : NULL,
        .head = {.program = "record_writer", .mode = "test"},
        .limits = {.frame_ns = 700 * NS_PER_MS, .snapshot_events = 50}};
    struct recorder *recorder = NULL;
    struct recorder_state state;
    uint64_t synced = 0;
    char text[256];
    if (recorder_open(&options, &recorder, NULL) != ST_OK) {
        return 1;
    }
    struct event_sink sink = recorder_sink(recorder);
    memset(text, 'x', sizeof(text) - 1);
    text[sizeof(text) - 1] = '\0';
    for (uint64_t seq = 1;; seq++) {
        struct event event = {.type = seq % 7 == 0 ? EVT_NOTE : EVT_TICK,
                              .seq = seq,
                              .mono_ns = now_ns(CLOCK_MONOTONIC) / NS_PER_MS * NS_PER_MS,
                              .at_ns = now_ns(CLOCK_REALTIME)};
        if (event.type == EVT_NOTE) {
            text[seq % 200] = (char)('a' + seq % 26);
            event.u.note.text = text;
        } else {
            event.u.tick.late_ns = (int64_t)(seq % 90) * NS_PER_MS;
        }
        sink.put(sink.context, &event);
        tell(TOLD_PUT, seq);
        if (seq % 40 == 0) {
            recorder_sync(recorder);
        }
        recorder_state(recorder, &state);
        if (state.synced_seq > synced) {
            synced = state.synced_seq;
            tell(TOLD_SYNCED, synced);
        }
        (void)usleep(2000); /* it paces the program, nobody waits for it */
    }
}
