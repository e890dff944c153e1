/*
 * test_recorder.c - what is recorded is what is read; files, frames, losses and failures of the
 * disk.
 *
 * The linker gives us the disk's sync (CMakeLists.txt), so that a test can hold the writer in it.
 */
#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/core/events/model_copy.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/record/verify.h"
#include "support/cmocka_all.h"
#include "support/record/world.h"

static struct world world;
static struct received heard;
static atomic_bool is_disk_held;
static atomic_int syncs; /* that have begun */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int __real_fdatasync(int fd);
int __wrap_fdatasync(int fd);

int __wrap_fdatasync(int fd)
{
    syncs++;
    while (is_disk_held) {
        (void)usleep(1000);
    }
    return __real_fdatasync(fd);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static int begin(void **state)
{
    (void)state;
    world_begin(&world);
    heard_begin(&heard);
    return 0;
}

static int end(void **state)
{
    (void)state;
    is_disk_held = false;
    heard_end(&heard);
    world_end(&world);
    return 0;
}

static void assert_intact(const char *path, enum recording_verdict verdict)
{
    static struct recording_report report;
    assert_int_equal(recording_verify(path, &report, NULL), ST_OK);
    if (report.verdict != verdict) {
        print_error("%s: %s\n", path, report.problem[0]);
    }
    assert_int_equal(report.verdict, verdict);
}

static void what_is_recorded_is_what_is_read(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    options.limits.frame_ns = 60 * NS_PER_S;
    world_open(&world, &options);
    world_play(&world, 150);
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    heard.model = model_create(alloc_heap(), NULL);
    heard_all(&heard, path);
    assert_string_equal(heard.events.text, world.put.text);
    assert_true(model_digest(heard.model) == model_digest(world.model));
    assert_string_equal(heard.log.text, "head 0 snapshot;state;head 1;head 2;");
    assert_intact(path, RECORDING_INTACT);
}

static void write_copy(void *copy, struct strbuf *lines)
{
    snapshot_write(copy, lines);
}

static uint64_t digest_copy(void *copy)
{
    return model_digest(copy);
}

static void release_copy(void *copy)
{
    model_copy_free(copy);
}

static bool copy_model(void *context, struct recorder_snapshot *out)
{
    const struct model *copy = model_copy(((struct world *)context)->model, alloc_heap());
    *out =
        (struct recorder_snapshot){(void *)(uintptr_t)copy, write_copy, digest_copy, release_copy};
    return true;
}

static void assert_last_snapshot_goes_on(bool is_copied)
{
    char path[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    struct recording *recording = NULL;
    options.limits.frame_ns = 20 * NS_PER_S;
    options.source.copy = is_copied ? copy_model : NULL;
    world_open(&world, &options);
    world_play(&world, 420); /* above 65,536 events twice over */
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    size_t count = recording_frame_count(recording);
    size_t entry = recording_entry(recording, count - 1);
    assert_true(count == 21 && entry > 10 && entry < count);
    heard.model = model_create(alloc_heap(), NULL);
    heard.folds_state = true;
    struct recording_handler handler = heard_handler(&heard);
    for (size_t i = entry; i < count; i++) {
        assert_int_equal(recording_read(recording, i, &handler, NULL), ST_OK);
    }
    assert_true(model_digest(heard.model) == model_digest(world.model));
    recording_close(recording);
}

static void any_frame_with_a_snapshot_goes_on_to_the_same_state(void **state)
{
    (void)state;
    assert_last_snapshot_goes_on(false);
}

static void the_writer_makes_the_same_snapshots_from_copies(void **state)
{
    (void)state;
    assert_last_snapshot_goes_on(true);
    assert_int_equal(world.snapshots, 0); /* none was made on the loop's thread */
}

static void a_frame_in_the_middle_is_read_without_those_before(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    struct recording *recording = NULL;
    options.limits.frame_ns = 10 * NS_PER_S;
    world_open(&world, &options);
    world_play(&world, 60);
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    struct recording_handler handler = heard_handler(&heard);
    static const size_t order[] = {4, 2, 3, 5, 0, 5};
    for (size_t i = 0; i < sizeof(order) / sizeof(order[0]); i++) {
        const struct recording_frame *frame = recording_frame(recording, order[i]);
        strbuf_reset(&heard.events);
        heard.count = 0;
        assert_int_equal(recording_read(recording, order[i], &handler, NULL), ST_OK);
        assert_true(heard.count == frame->events && heard.last_seq == frame->last_seq);
        assert_non_null(strstr(world.put.text, heard.events.text));
    }
    recording_close(recording);
}

static void a_file_is_private_and_named_by_its_begin(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    char folder[WORLD_PATH_BYTES + 16];
    struct stat info;
    struct recorder_options options = world_options(&world);
    (void)snprintf(folder, sizeof(folder), "%s/a/b", world.folder);
    options.folder = folder;
    world_open(&world, &options);
    world_play(&world, 1);
    world_close(&world, ST_OK);
    assert_int_equal(stat(folder, &info), 0);
    assert_int_equal(info.st_mode & 0777, 0700);
    (void)snprintf(world.folder + strlen(world.folder), 8, "/a/b");
    world_path(&world, 0, path);
    world.folder[strlen(world.folder) - 4] = '\0';
    assert_int_equal(stat(path, &info), 0);
    assert_int_equal(info.st_mode & 0777, 0600);
    assert_non_null(strstr(path, "/20261125T000000Z-live-"));
}

static void the_head_says_what_the_recording_is(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    struct recording *recording = NULL;
    world_open(&world, &options);
    world_play(&world, 1);
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    const struct recording_head *head = recording_head(recording);
    assert_int_equal(head->format, 1);
    assert_string_equal(head->program, "farshore");
    assert_string_equal(head->version, "1.2.3");
    assert_string_equal(head->context, "test \"place\"");
    assert_string_equal(head->config_sha256, /* of "abc" */
                        "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    assert_string_equal(head->mode, "live");
    assert_string_equal(head->host, "here");
    assert_string_equal(head->limits, "{\"regions\":16}");
    assert_string_equal(head->prev_file, "");
    assert_true(head->first_seq == 1 && head->at_ns == WORLD_BEGIN_NS);
    recording_close(recording);
}

static void incidents_and_summary_stand_in_the_index(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    struct recording *recording = NULL;
    world_open(&world, &options);
    world_play(&world, 2);
    uint64_t seq = world.reference.seq;
    recorder_incident(world.recorder, "verdict", "rg1 DOWN \"\n\" \xc3\xa9");
    world_play(&world, 1);
    for (int i = 0; i < RECORDER_INCIDENTS + 5; i++) {
        recorder_incident(world.recorder, "mark", "again");
    }
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    const struct recording_frame *frame = recording_frame(recording, 0);
    assert_int_equal(frame->incident_count, RECORDER_INCIDENTS);
    assert_int_equal(frame->incidents_more, 6);
    assert_true(frame->incidents[0].seq == seq);
    assert_string_equal(frame->incidents[0].kind, "verdict");
    assert_string_equal(frame->incidents[0].text, "rg1 DOWN \"\\x0a\" \xc3\xa9");
    assert_string_equal(frame->summary, "{\"rg1\":\"OK\"}");
    assert_true(frame->events == world.reference.seq && frame->last_seq == world.reference.seq);
    recording_close(recording);
}

static void the_next_days_file_names_this_one(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    char first[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    struct recording *recording = NULL;
    world_open(&world, &options);
    world_play(&world, 3);
    world.reference.at_ns += 86400 * NS_PER_S;
    world_play(&world, 3);
    recorder_rotate(world.recorder);
    world_play(&world, 3);
    world_close(&world, ST_OK);
    assert_int_equal(world_recordings(&world), 3);
    world_path(&world, 0, first);
    for (size_t i = 0; i < 3; i++) {
        world_path(&world, i, path);
        assert_intact(path, RECORDING_INTACT);
        heard_all(&heard, path);
    }
    assert_string_equal(heard.events.text, world.put.text);
    world_path(&world, 1, path);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    assert_string_equal(recording_head(recording)->prev_file, strrchr(first, '/') + 1);
    recording_close(recording);
}

/* ---- losing ---- */

static void limit_file(rlim_t bytes)
{
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &limit), 0);
    limit.rlim_cur = bytes < limit.rlim_max ? bytes : limit.rlim_max;
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
}

static void await_health(enum recorder_health health, struct recorder_state *state)
{
    for (int i = 0; i < 20000; i++) {
        recorder_state(world.recorder, state);
        if (state->health == health) {
            return;
        }
        world_note(&world, "still here");
        (void)usleep(1000);
    }
    fail_msg("health does not become %d", (int)health);
}

static void a_full_disk_is_said_and_when_it_has_room_again_it_goes_on(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    struct recorder_state now;
    (void)signal(SIGXFSZ, SIG_IGN);
    world_open(&world, &options);
    world_play(&world, 10);
    world_await_writer(&world);
    recorder_state(world.recorder, &now);
    assert_int_equal(now.health, RECORDER_ON);
    uint64_t before = now.events;
    limit_file((rlim_t)now.bytes + 300);
    world_play(&world, 30);
    await_health(RECORDER_FAILING, &now);
    assert_non_null(strstr(now.reason, "File too large"));
    world_play(&world, 5); /* tries again, fails again */
    limit_file(RLIM_INFINITY);
    await_health(RECORDER_ON, &now);
    assert_int_equal(now.reason[0], '\0');
    assert_true(now.failures >= 1 && now.lost > 1000);
    world_play(&world, 10);
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    assert_intact(path, RECORDING_INTACT);
    heard_all(&heard, path);
    assert_true(heard.count >= before && heard.lost > 0);
    assert_int_equal(heard.count + heard.lost, world.reference.seq);
    assert_int_equal(heard.last_seq, world.reference.seq);
    assert_null(strstr(heard.log.text, "damaged"));
    assert_int_equal(world_recordings(&world), 1);
}

static void a_folder_that_cannot_be_made_is_no_end(void **state)
{
    (void)state;
    char folder[WORLD_PATH_BYTES + 16];
    struct recorder_options options = world_options(&world);
    struct recorder_state now;
    (void)snprintf(folder, sizeof(folder), "%s/file/below", world.folder);
    options.folder = folder;
    folder[strlen(folder) - 6] = '\0';
    file_write(folder, "x", 1);
    folder[strlen(folder)] = '/';
    world_open(&world, &options);
    world_play(&world, 1);
    await_health(RECORDER_FAILING, &now);
    assert_non_null(strstr(now.reason, "Not a directory"));
    assert_true(now.events == 0 && now.path[0] == '\0');
    folder[strlen(folder) - 6] = '\0';
    assert_int_equal(unlink(folder), 0);
    folder[strlen(folder)] = '/';
    await_health(RECORDER_ON, &now);
    assert_non_null(strstr(now.path, "/below/"));
    world_close(&world, ST_OK);
}

static void a_file_that_is_there_is_never_written_over(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES + 16];
    struct recorder_options options = world_options(&world);
    struct recorder_state now;
    size_t bytes = 0;
    (void)snprintf(path, sizeof(path), "%s/mine.frec", world.folder);
    file_write(path, "precious", 8);
    options.folder = NULL;
    options.file = path;
    world_open(&world, &options);
    world_play(&world, 1);
    await_health(RECORDER_FAILING, &now);
    assert_non_null(strstr(now.reason, "the file already exists"));
    world_close(&world, ST_IO);
    char *text = read_whole_file(path, &bytes);
    assert_string_equal(text, "precious");
    free(text);
}

static void a_device_that_is_full_loses_events_and_nothing_else(void **state)
{
    (void)state;
    struct recorder_options options = world_options(&world);
    struct recorder_state now;
    options.folder = "/dev/full/x";
    world_open(&world, &options);
    world_play(&world, 2);
    await_health(RECORDER_FAILING, &now);
    /* The writer reports the failed open first, and then counts the events that were queued. */
    for (int i = 0; i < 20000 && now.lost == 0; i++) {
        (void)usleep(1000);
        recorder_state(world.recorder, &now);
    }
    assert_true(now.lost > 0);
    world_close(&world, ST_IO);
}

/* ---- a disk that takes nothing ---- */

/* Returns once the writer is inside its first sync, where it stays while is_disk_held. */
static void hold_disk(void)
{
    syncs = 0;
    is_disk_held = true;
    world_note(&world, "the disk hangs");
    recorder_sync(world.recorder);
    for (int i = 0; i < 20000 && syncs == 0; i++) {
        (void)usleep(1000);
    }
    assert_int_equal(syncs, 1);
}

static void a_writer_that_cannot_come_after_costs_events_and_a_new_snapshot(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    struct recorder_state now;
    options.limits.buffer_bytes = 20000;
    world_open(&world, &options);
    hold_disk();
    reference_begin(&world.reference);
    for (int i = 0; i < 200; i++) {
        reference_second(&world.reference);
    }
    recorder_state(world.recorder, &now);
    is_disk_held = false;
    assert_true(now.failures > 0 && now.lost > 0);
    assert_true(now.buffer_bytes <= 20000 + 4096);
    await_health(RECORDER_ON, &now);
    world_await_writer(&world);
    world_note(&world, "the last one");
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    assert_intact(path, RECORDING_INTACT);
    heard_all(&heard, path);
    assert_int_equal(heard.count + heard.lost, world.reference.seq);
    assert_int_equal(heard.last_seq, world.reference.seq);
    assert_null(strstr(heard.log.text, "damaged"));
}

/* If one did, this test would never end. */
static void an_event_never_waits_for_the_disk(void **state)
{
    (void)state;
    struct recorder_options options = world_options(&world);
    world_open(&world, &options);
    reference_begin(&world.reference);
    hold_disk();
    for (int round = 0; round < 5; round++) {
        reference_second(&world.reference);
        recorder_sync(world.recorder);
    }
    assert_int_equal(syncs, 1);
    is_disk_held = false;
    world_await_synced(&world);
    world_close(&world, ST_OK);
}

/* ---- signals ---- */

/* How many threads of this process block it; a sanitizer has one of its own. */
static size_t blocking(int number)
{
    size_t count = 0;
    DIR *tasks = opendir("/proc/self/task");
    assert_non_null(tasks);
    for (struct dirent *task = readdir(tasks); task != NULL; task = readdir(tasks)) {
        char path[300];
        char line[256];
        (void)snprintf(path, sizeof(path), "/proc/self/task/%s/status", task->d_name);
        FILE *file = fopen(path, "re");
        while (file != NULL && fgets(line, sizeof(line), file) != NULL) {
            bool is_it = strncmp(line, "SigBlk:", 7) == 0;
            count += is_it && (strtoull(line + 7, NULL, 16) >> (number - 1) & 1) != 0 ? 1 : 0;
        }
        if (file != NULL) {
            (void)fclose(file);
        }
    }
    (void)closedir(tasks);
    return count;
}

static void a_crash_of_the_writer_reaches_the_handler(void **state)
{
    (void)state;
    struct recorder_options options = world_options(&world);
    size_t term = blocking(SIGTERM), segv = blocking(SIGSEGV), bus = blocking(SIGBUS);
    world_open(&world, &options);
    world_play(&world, 1);
    world_await_writer(&world);
    assert_int_equal(blocking(SIGTERM), term + 1);
    assert_int_equal(blocking(SIGSEGV), segv);
    assert_int_equal(blocking(SIGBUS), bus);
    world_close(&world, ST_OK);
}

/* ---- syncing ---- */

static void what_was_synced_is_in_the_file(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    world_open(&world, &options);
    world_play(&world, 5);
    world_note(&world, "a verdict");
    recorder_sync(world.recorder);
    world_await_synced(&world);
    world_path(&world, 0, path);
    heard_all(&heard, path); /* while it is being written */
    assert_string_equal(heard.events.text, world.put.text);
    assert_intact(path, RECORDING_TORN);
    world_close(&world, ST_OK);
}

static void syncs_that_wait_for_a_slow_disk_become_one(void **state)
{
    (void)state;
    struct recorder_options options = world_options(&world);
    world_open(&world, &options);
    hold_disk();
    for (int i = 0; i < 20; i++) {
        world_note(&world, "a verdict");
        recorder_sync(world.recorder);
    }
    is_disk_held = false;
    world_await_synced(&world);
    assert_int_equal(syncs, 2);
    world_close(&world, ST_OK);
}

static void options_that_make_no_sense_are_refused(void **state)
{
    (void)state;
    struct recorder_options options = world_options(&world);
    struct recorder *recorder = NULL;
    options.head.mode = "../x";
    assert_int_equal(recorder_open(&options, &recorder, NULL), ST_INVALID);
    options = world_options(&world);
    options.file = "also.frec";
    assert_int_equal(recorder_open(&options, &recorder, NULL), ST_INVALID);
    options.folder = options.file = NULL;
    assert_int_equal(recorder_open(&options, &recorder, NULL), ST_INVALID);
    assert_null(recorder);
    assert_int_equal(recorder_close(NULL, NULL), ST_OK);
}

/* Returns by how many bytes the recording has grown. */
static uint64_t report_consumers(int count)
{
    struct recorder_state before, after;
    char name[16];
    recorder_state(world.recorder, &before);
    for (int i = 0; i < count; i++) {
        (void)snprintf(name, sizeof(name), "d%d", i);
        const struct evt_consumer consumer = {.account = "APP",
                                              .stream = "DEVICES",
                                              .consumer = name,
                                              .created_ns = WORLD_BEGIN_NS + (int64_t)i * i * 7919};
        reference_put(&world.reference,
                      &(struct event){.type = EVT_CONSUMER, .u.consumer = consumer});
    }
    recorder_sync(world.recorder);
    world_await_synced(&world);
    recorder_state(world.recorder, &after);
    return after.bytes - before.bytes;
}

static void thousands_of_unchanged_consumers_take_almost_no_space(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    options.may_widen = true;
    world_open(&world, &options);
    uint64_t first = report_consumers(6000);
    (void)report_consumers(6000);
    (void)report_consumers(6000);
    assert_in_range(report_consumers(6000), 0, first / 50);
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    heard_all(&heard, path);
    assert_string_equal(heard.events.text, world.put.text);
    assert_intact(path, RECORDING_INTACT);
}

/* Over 128 KiB of lines that compress badly, and are the same each time. Returns the recording's size. */
static uint64_t put_round_of_notes(void)
{
    struct recorder_state recorded;
    uint64_t random = 7;
    for (int i = 0; i < 4000; i++) {
        char text[64];
        random = random * UINT64_C(6364136223846793005) + 1442695040888963407U;
        (void)snprintf(text, sizeof(text), "%020llu", (unsigned long long)random);
        world_note(&world, text);
    }
    recorder_sync(world.recorder);
    world_await_synced(&world);
    recorder_state(world.recorder, &recorded);
    return recorded.bytes;
}

static void a_large_deployment_does_not_store_distant_repeats_again(void **state)
{
    (void)state;
    struct recorder_options options = world_options(&world);
    uint64_t size = 0, first = 0, least = UINT64_MAX;
    world_open(&world, &options);
    for (int round = 0; round < 10; round++) {
        uint64_t grown = put_round_of_notes() - size;
        size += grown;
        first = round == 0 ? grown : first;
        least = grown < least ? grown : least;
    }
    assert_in_range(least, 0, first / 4);
    world_close(&world, ST_OK);
}

/* In a recording of 125,000 events. */
static uint64_t count_snapshots(bool is_observer)
{
    struct recorder_options options = world_options(&world);
    uint64_t before = world.snapshots;
    options.may_widen = is_observer;
    options.limits.frame_bytes = 20000;
    world_open(&world, &options);
    for (int i = 0; i < 125; i++) {
        (void)report_consumers(1000);
    }
    world_close(&world, ST_OK);
    return world.snapshots - before;
}

static void an_observer_writes_fewer_snapshots(void **state)
{
    (void)state;
    assert_int_equal(count_snapshots(false), 2);
    assert_int_equal(count_snapshots(true), 1);
}

#define ONE(test) cmocka_unit_test_setup_teardown(test, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ONE(what_is_recorded_is_what_is_read),
        ONE(thousands_of_unchanged_consumers_take_almost_no_space),
        ONE(an_observer_writes_fewer_snapshots),
        ONE(a_large_deployment_does_not_store_distant_repeats_again),
        ONE(any_frame_with_a_snapshot_goes_on_to_the_same_state),
        ONE(the_writer_makes_the_same_snapshots_from_copies),
        ONE(a_frame_in_the_middle_is_read_without_those_before),
        ONE(a_file_is_private_and_named_by_its_begin),
        ONE(the_head_says_what_the_recording_is),
        ONE(incidents_and_summary_stand_in_the_index),
        ONE(the_next_days_file_names_this_one),
        ONE(a_full_disk_is_said_and_when_it_has_room_again_it_goes_on),
        ONE(a_folder_that_cannot_be_made_is_no_end),
        ONE(a_file_that_is_there_is_never_written_over),
        ONE(a_device_that_is_full_loses_events_and_nothing_else),
        ONE(a_writer_that_cannot_come_after_costs_events_and_a_new_snapshot),
        ONE(an_event_never_waits_for_the_disk),
        ONE(what_was_synced_is_in_the_file),
        ONE(syncs_that_wait_for_a_slow_disk_become_one),
        ONE(a_crash_of_the_writer_reaches_the_handler),
        ONE(options_that_make_no_sense_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
