/*
 * world.c - a folder, a session's model and a recorder over it, for the tests of record.
 */
#include "world.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/event_table.h"
#include "farshore/core/events/snapshot.h"
#include "support/cmocka_all.h"

#define PATIENCE 20000 /* looks of a millisecond */

static void put(void *context, const struct event *event)
{
    struct world *world = context;
    struct event rounded = *event;
    event_round(&rounded);
    event_encode(&rounded, &world->put);
    strbuf_put_char(&world->put, '\n');
    if (world->recorder != NULL) {
        world->sink.put(world->sink.context, &rounded);
    }
    model_apply(world->model, &rounded);
}

void world_begin(struct world *world)
{
    memset(world, 0, sizeof(*world));
    (void)snprintf(world->folder, sizeof(world->folder), "/tmp/farshore-record-XXXXXX");
    assert_non_null(mkdtemp(world->folder));
    world->model = model_create(alloc_heap(), NULL);
    strbuf_init(&world->put, alloc_heap());
    reference_init(&world->reference, (struct event_sink){world, put}, WORLD_BEGIN_NS, true);
}

static void remove_all(const char *folder)
{
    DIR *dir = opendir(folder);
    for (const struct dirent *row = dir != NULL ? readdir(dir) : NULL; row != NULL;
         row = readdir(dir)) {
        char path[2 * WORLD_PATH_BYTES];
        struct stat info;
        if (strcmp(row->d_name, ".") == 0 || strcmp(row->d_name, "..") == 0) {
            continue;
        }
        (void)snprintf(path, sizeof(path), "%s/%s", folder, row->d_name);
        if (lstat(path, &info) == 0 && S_ISDIR(info.st_mode)) {
            (void)chmod(path, 0700);
            remove_all(path);
        } else {
            (void)unlink(path);
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
    (void)rmdir(folder);
}

void world_end(struct world *world)
{
    (void)recorder_close(world->recorder, NULL);
    model_destroy(world->model);
    strbuf_destroy(&world->put);
    remove_all(world->folder);
}

static void snapshot(void *context, struct strbuf *lines)
{
    struct world *world = context;
    snapshot_write(world->model, lines);
    world->snapshots++;
}

static uint64_t digest(void *context)
{
    return model_digest(((struct world *)context)->model);
}

static void summary(void *context, struct strbuf *object)
{
    (void)context;
    strbuf_put(object, "{\"rg1\":\"OK\"}");
}

struct recorder_options world_options(struct world *world)
{
    return (struct recorder_options){
        .folder = world->folder,
        .head = {.program = "farshore",
                 .version = "1.2.3",
                 .mode = "live",
                 .context = "test \"place\"",
                 .config = "abc",
                 .host = "here",
                 .limits = "{\"regions\":16}"},
        .source = {.context = world, .snapshot = snapshot, .summary = summary, .digest = digest},
        .limits = {.retry_ns = 10 * NS_PER_MS}};
}

void world_open(struct world *world, const struct recorder_options *options)
{
    struct err err = {.status = ST_OK};
    assert_int_equal(recorder_open(options, &world->recorder, &err), ST_OK);
    world->sink = recorder_sink(world->recorder);
}

void world_await_writer(struct world *world)
{
    struct recorder_state state;
    recorder_sync(world->recorder); /* hands over the lines that the loop's side still has */
    for (int i = 0; i < PATIENCE; i++) {
        recorder_state(world->recorder, &state);
        if (state.buffer_bytes == 0 || state.health == RECORDER_FAILING) {
            return;
        }
        (void)usleep(1000);
    }
    fail_msg("the writer does not come to an end");
}

void world_await_synced(struct world *world)
{
    struct recorder_state state;
    for (int i = 0; i < PATIENCE; i++) {
        recorder_state(world->recorder, &state);
        if (state.synced_seq == world->reference.seq) {
            return;
        }
        (void)usleep(1000);
    }
    fail_msg("the last event is not synced");
}

void world_play(struct world *world, int seconds)
{
    if (world->reference.second == 0 && world->reference.seq == 0) {
        reference_begin(&world->reference);
    }
    for (int i = 0; i < seconds; i++) {
        reference_second(&world->reference);
        struct recorder_state state = {.buffer_bytes = 0};
        do {
            if (world->recorder != NULL) {
                recorder_state(world->recorder, &state);
            }
        } while (state.buffer_bytes > 1 << 20 && state.health != RECORDER_FAILING);
    }
}

void world_note(struct world *world, const char *text)
{
    struct event event = {.type = EVT_NOTE};
    event.u.note = (struct evt_note){.source = "test", .text = text};
    reference_put(&world->reference, &event);
}

void world_close(struct world *world, enum fs_status expected)
{
    struct recorder *recorder = world->recorder;
    if (expected == ST_OK) {
        world_await_writer(world); /* closing has no more than seconds for what is left */
    }
    world->recorder = NULL; /* whatever follows: it is gone */
    assert_int_equal(recorder_close(recorder, NULL), expected);
}

/* ---- files ---- */

static int is_frec(const struct dirent *row)
{
    const char *end = strstr(row->d_name, RECORDER_SUFFIX);
    return end != NULL && end[sizeof(RECORDER_SUFFIX) - 1] == '\0';
}

static size_t list(struct world *world, size_t index, char path[WORLD_PATH_BYTES])
{
    struct dirent **rows = NULL;
    int count = scandir(world->folder, &rows, is_frec, alphasort);
    for (int i = 0; i < count; i++) {
        if ((size_t)i == index) {
            (void)snprintf(path, WORLD_PATH_BYTES, "%.200s/%.255s", world->folder, rows[i]->d_name);
        }
        free(rows[i]);
    }
    free(rows);
    return count > 0 ? (size_t)count : 0;
}

size_t world_recordings(struct world *world)
{
    char path[WORLD_PATH_BYTES];
    return list(world, SIZE_MAX, path);
}

void world_path(struct world *world, size_t index, char path[WORLD_PATH_BYTES])
{
    assert_true(list(world, index, path) > index);
}

bool world_is_short(void)
{
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    return true;
#else
    return false;
#endif
}

char *read_whole_file(const char *path, size_t *bytes)
{
    FILE *file = fopen(path, "rbe");
    assert_non_null(file);
    assert_int_equal(fseek(file, 0, SEEK_END), 0);
    *bytes = (size_t)ftell(file);
    rewind(file);
    char *text = malloc(*bytes + 1);
    assert_int_equal(fread(text, 1, *bytes, file), *bytes);
    text[*bytes] = '\0';
    (void)fclose(file);
    return text;
}

void file_write(const char *path, const char *bytes, size_t count)
{
    FILE *file = fopen(path, "wbe");
    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, count, file), count);
    assert_int_equal(fclose(file), 0);
}

/* ---- reading ---- */

static bool on_head(void *context, const struct recording_head *head)
{
    struct received *heard = context;
    heard->heads++;
    strbuf_printf(&heard->log, "head %llu%s;", (unsigned long long)head->number,
                  head->has_snapshot ? " snapshot" : "");
    return true;
}

static bool on_state(void *context, const char *line, size_t length)
{
    struct received *heard = context;
    heard->states++;
    if (heard->model != NULL && heard->folds_state) {
        assert_int_equal(snapshot_read_line(heard->model, line, length, NULL), ST_OK);
    }
    return true;
}

static bool on_state_end(void *context, uint64_t digest_said)
{
    struct received *heard = context;
    heard->digest = digest_said;
    strbuf_put(&heard->log, "state;");
    if (heard->model != NULL && heard->folds_state) {
        assert_int_equal(snapshot_read_end(heard->model, NULL), ST_OK);
        assert_true(model_digest(heard->model) == digest_said);
        heard->folds_state = false;
    }
    return true;
}

static bool on_event(void *context, const struct event *event)
{
    struct received *heard = context;
    heard->count++;
    heard->last_seq = event->seq;
    event_encode(event, &heard->events);
    strbuf_put_char(&heard->events, '\n');
    if (heard->model != NULL) {
        model_apply(heard->model, event);
    }
    return heard->stop_after == 0 || heard->count < heard->stop_after;
}

static bool on_lost(void *context, uint64_t events)
{
    struct received *heard = context;
    heard->lost += events;
    strbuf_printf(&heard->log, "lost %llu;", (unsigned long long)events);
    return true;
}

void heard_begin(struct received *heard)
{
    memset(heard, 0, sizeof(*heard));
    strbuf_init(&heard->events, alloc_heap());
    strbuf_init(&heard->log, alloc_heap());
}

void heard_end(struct received *heard)
{
    strbuf_destroy(&heard->events);
    strbuf_destroy(&heard->log);
    model_destroy(heard->model);
}

struct recording_handler heard_handler(struct received *heard)
{
    return (struct recording_handler){.context = heard,
                                      .on_head = on_head,
                                      .on_state = on_state,
                                      .on_state_end = on_state_end,
                                      .on_event = on_event,
                                      .on_lost = on_lost};
}

void heard_all(struct received *heard, const char *path)
{
    struct recording *recording = NULL;
    struct err err = {.status = ST_OK};
    struct recording_handler handler = heard_handler(heard);
    if (recording_open(path, &recording, &err) != ST_OK) {
        strbuf_printf(&heard->log, "not opened: %s;", err.text);
        return;
    }
    for (size_t i = 0; i < recording_frame_count(recording); i++) {
        (void)recording_read(recording, i, &handler, NULL);
    }
    for (size_t i = 0; i < recording_problem_count(recording); i++) {
        const char *problem = recording_problem(recording, i);
        strbuf_printf(&heard->log, "problem: %s;", problem != NULL ? problem : "?");
    }
    recording_close(recording);
}
