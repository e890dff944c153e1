/*
 * bench_recording.c - what a recording costs: MiB an hour, processor time of loop and writer, time
 * to open, and to be at any moment. Prints, asserts nothing: machines differ.
 *
 * Usage: bench_recording [HOURS] [busy] [FILE]     24 hours of calm streams, a file that is removed
 *        bench_recording repeat SOURCE SECONDS FILE
 *
 * `repeat` records the events of SOURCE again as an observer, and repeats their last SECONDS until FILE has
 * a whole period from one snapshot to the next. A live observer can need hours for that.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/core/events/event_table.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/core/model/model.h"
#include "farshore/record/player.h"
#include "farshore/record/recorder.h"
#include "farshore/record/recording.h"
#include "farshore/record/verify.h"
#include "reference.h"

#define BEGIN_NS (INT64_C(1795564800) * NS_PER_S) /* a midnight */
#define SEEKS 100
#define WALK 100000             /* events: over several snapshots */
#define WAIT_BYTES 16384        /* a few seconds, so that buffers stay as small as in life */
#define BURST_BYTES (128 << 10) /* more than the loop collects before it hands its lines over */

struct bench {
    struct model *model;
    struct recorder *recorder;
    struct event_sink sink;
    struct reference reference;
    unsigned snapshots;
};

static int64_t clock_of(clockid_t id)
{
    struct timespec now;
    clock_gettime(id, &now);
    return (int64_t)now.tv_sec * NS_PER_S + now.tv_nsec;
}

/* Private memory; the libraries' shared pages do not count. */
static void print_memory(const char *what)
{
    char line[256];
    FILE *file = fopen("/proc/self/status", "re");
    while (file != NULL && fgets(line, sizeof(line), file) != NULL) {
        if (strncmp(line, "RssAnon:", 8) == 0) {
            printf("%s: %s", what, line);
        }
    }
    if (file != NULL) {
        (void)fclose(file);
    }
}

static void snapshot(void *context, struct strbuf *lines)
{
    struct bench *bench = context;
    bench->snapshots++;
    snapshot_write(bench->model, lines);
}

static uint64_t digest(void *context)
{
    return model_digest(((struct bench *)context)->model);
}

static void summary(void *context, struct strbuf *object)
{
    (void)context;
    strbuf_put(object,
               "{\"verdicts\":{\"rg1\":\"OK\",\"rg2\":\"OK\",\"rg3\":\"OK\"},\"worst_lag\":0}");
}

static void put(void *context, const struct event *event)
{
    struct bench *bench = context;
    struct event rounded = *event;
    event_round(&rounded);
    bench->sink.put(bench->sink.context, &rounded);
    model_apply(bench->model, &rounded);
}

/* Faster than life: let the writer come after. */
static void wait_for_writer(struct bench *bench, int64_t most_bytes)
{
    struct recorder_state state;
    for (recorder_state(bench->recorder, &state); state.buffer_bytes > most_bytes;
         recorder_state(bench->recorder, &state)) {
        (void)usleep(1000);
    }
}

/* period_ns  of repeated events, or 0. No frame is longer, because the compressor would find the repeats. */
static bool begin_recording(struct bench *bench, const char *path, int64_t period_ns)
{
    struct recorder_options options = {
        .file = path,
        .head = {.program = "farshore", .version = "bench", .mode = "live", .context = "bench"},
        .source = {.context = bench, .snapshot = snapshot, .summary = summary, .digest = digest},
        .limits = {.frame_ns = period_ns},
        .may_widen = period_ns > 0};
    struct err err = {.status = ST_OK};
    bench->model = model_create(alloc_heap(), NULL);
    if (recorder_open(&options, &bench->recorder, &err) != ST_OK) {
        (void)fprintf(stderr, "%s\n", err.text);
        return false;
    }
    bench->sink = recorder_sink(bench->recorder);
    return true;
}

static bool record(struct bench *bench, const char *path, int64_t seconds, bool is_busy)
{
    struct err err = {.status = ST_OK};
    struct recorder_state state;
    if (!begin_recording(bench, path, 0)) {
        return false;
    }
    reference_init(&bench->reference, (struct event_sink){bench, put}, BEGIN_NS, is_busy);
    reference_begin(&bench->reference);
    for (int64_t i = 0; i < seconds; i++) {
        reference_second(&bench->reference);
        if (i % 600 == 599) {
            recorder_incident(bench->recorder, "mark", "ten minutes");
        }
        wait_for_writer(bench, WAIT_BYTES);
    }
    int64_t loop_ns = clock_of(CLOCK_THREAD_CPUTIME_ID);
    recorder_state(bench->recorder, &state);
    print_memory("recording, model and all");
    bool is_good = recorder_close(bench->recorder, &err) == ST_OK;
    int64_t writer_ns = clock_of(CLOCK_PROCESS_CPUTIME_ID) - clock_of(CLOCK_THREAD_CPUTIME_ID);
    printf("%llu events, %llu lost; loop (making events, model and all) %.3f %% of a core, writer "
           "%.3f %%\n",
           (unsigned long long)bench->reference.seq, (unsigned long long)state.lost,
           100.0 * (double)loop_ns / (double)(seconds * NS_PER_S),
           100.0 * (double)writer_ns / (double)(seconds * NS_PER_S));
    model_destroy(bench->model);
    return is_good;
}

/* ---- being anywhere ---- */

struct times {
    int64_t worst_ns, sum_ns;
    unsigned count, failures;
};

static void take_time(struct times *times, int64_t begin_ns, enum fs_status status)
{
    int64_t took_ns = clock_of(CLOCK_THREAD_CPUTIME_ID) - begin_ns;
    times->worst_ns = took_ns > times->worst_ns ? took_ns : times->worst_ns;
    times->sum_ns += took_ns;
    times->count++;
    times->failures += status != ST_OK ? 1 : 0;
}

static void print_times(const char *what, const struct times *times)
{
    printf("%s, %u times: mean %.2f ms, worst %.1f ms, %u failed\n", what, times->count,
           (double)times->sum_ns / 1e6 / (double)times->count, (double)times->worst_ns / 1e6,
           times->failures);
}

static void step_back(struct player *player, unsigned steps, struct times *times)
{
    for (unsigned i = 0; i < steps; i++) {
        int64_t begin_ns = clock_of(CLOCK_THREAD_CPUTIME_ID);
        take_time(times, begin_ns, player_prev(player, NULL));
    }
}

static void play(const char *path)
{
    struct player *player = NULL;
    struct times seeks = {.count = 0};
    struct times steps = {.count = 0};
    struct times walk = {.count = 0};
    uint64_t random = 7;
    if (player_open(path, &player, NULL) != ST_OK) {
        return;
    }
    int64_t first_ns = player_first(player).mono_ns;
    int64_t length_ns = player_last(player).mono_ns - first_ns;
    for (int i = 0; i < SEEKS; i++) {
        random = random * UINT64_C(6364136223846793005) + 1442695040888963407U;
        int64_t begin_ns = clock_of(CLOCK_THREAD_CPUTIME_ID);
        take_time(&seeks, begin_ns,
                  player_seek(player, first_ns + (int64_t)(random >> 1) % length_ns, NULL));
        step_back(player, 20, &steps);
    }
    step_back(player, WALK, &walk);
    print_times("go to a random moment", &seeks);
    print_times("then an event back", &steps);
    print_times("an event back, on and on", &walk);
    print_memory("playing");
    player_close(player);
}

static void read_back(const char *path)
{
    struct recording *recording = NULL;
    struct err err = {.status = ST_OK};
    for (int i = 0; i < 2; i++) {
        recording_close(recording);
        int64_t begin_ns = clock_of(CLOCK_THREAD_CPUTIME_ID);
        if (recording_open(path, &recording, &err) != ST_OK) {
            (void)fprintf(stderr, "%s\n", err.text);
            return;
        }
        printf("open: %.1f ms, %zu frames, %zu problems\n",
               (double)(clock_of(CLOCK_THREAD_CPUTIME_ID) - begin_ns) / 1e6,
               recording_frame_count(recording), recording_problem_count(recording));
    }
    int64_t begin_ns = clock_of(CLOCK_THREAD_CPUTIME_ID);
    size_t frames = recording_frame_count(recording);
    frames = frames < 60 ? frames : 60;
    for (size_t i = 0; i < frames; i++) {
        (void)recording_read(recording, i, NULL, NULL);
    }
    printf("read a frame: %.1f ms\n",
           (double)(clock_of(CLOCK_THREAD_CPUTIME_ID) - begin_ns) / 1e6 / (double)frames);
    print_memory("reading");
    recording_close(recording);
    play(path);
}

static void verify(const char *path)
{
    struct recording_report report;
    int64_t begin_ns = clock_of(CLOCK_THREAD_CPUTIME_ID);
    if (recording_verify(path, &report, NULL) == ST_OK) {
        printf("verify: %.1f s, verdict %d, %llu events, %llu problems\n",
               (double)(clock_of(CLOCK_THREAD_CPUTIME_ID) - begin_ns) / 1e9, (int)report.verdict,
               (unsigned long long)report.events, (unsigned long long)report.problems);
    }
}

/* ---- an observer's day, from a few seconds of it ---- */

/* Record the player's event and all after it, as if they came shift_ns later. */
static void record_rest(struct bench *bench, struct player *player, int64_t shift_ns, uint64_t *seq)
{
    do {
        struct event event = *player_event(player);
        event.seq = ++*seq;
        event.mono_ns += shift_ns;
        event.at_ns += shift_ns;
        put(bench, &event);
        wait_for_writer(bench, BURST_BYTES);
    } while (player_next(player, NULL, NULL) == ST_OK);
}

static bool record_repeated(struct bench *bench, struct player *player, int64_t period_ns)
{
    int64_t from_ns = player_last(player).mono_ns - period_ns;
    uint64_t seq = 0;
    record_rest(bench, player, 0, &seq);
    unsigned wanted = bench->snapshots + 2;
    for (int64_t shift_ns = period_ns; bench->snapshots < wanted; shift_ns += period_ns) {
        if (player_seek(player, from_ns, NULL) != ST_OK ||
            player_next(player, NULL, NULL) != ST_OK) {
            return false;
        }
        record_rest(bench, player, shift_ns, &seq);
    }
    return true;
}

/* The size of the time between the last two snapshots, and the slowest seek, which is to its end. */
static bool print_last_period(const char *path)
{
    struct player *player = NULL;
    struct times seek = {.count = 0};
    if (player_open(path, &player, NULL) != ST_OK) {
        return false;
    }
    const struct recording *recording = player_recording(player);
    size_t last = recording_entry(recording, recording_frame_count(recording) - 1);
    const struct recording_frame *end = recording_frame(recording, last);
    const struct recording_frame *begin =
        recording_frame(recording, recording_entry(recording, last - 1));
    double seconds = (double)(end->first_mono_ns - begin->first_mono_ns) / 1e9;
    printf("%.1f MiB a day, %.0f events a second, a snapshot every %.0f s\n",
           (double)(end->offset - begin->offset) / (1 << 20) * 86400 / seconds,
           (double)(end->first_seq - begin->first_seq) / seconds, seconds);
    int64_t begin_ns = clock_of(CLOCK_THREAD_CPUTIME_ID);
    take_time(&seek, begin_ns, player_seek_seq(player, end->first_seq - 1, NULL));
    print_times("go to the event before a snapshot", &seek);
    player_close(player);
    return true;
}

static bool repeat(struct bench *bench, const char *source, int64_t period_ns, const char *path)
{
    struct player *player = NULL;
    struct err err = {.status = ST_OK};
    if (player_open(source, &player, &err) != ST_OK) {
        (void)fprintf(stderr, "%s\n", err.text);
        return false;
    }
    bool is_good =
        begin_recording(bench, path, period_ns) && record_repeated(bench, player, period_ns);
    is_good = recorder_close(bench->recorder, NULL) == ST_OK && is_good;
    model_destroy(bench->model);
    player_close(player);
    return is_good && print_last_period(path);
}

int main(int count, char **arguments)
{
    static struct bench bench;
    if (count == 5 && strcmp(arguments[1], "repeat") == 0) {
        int64_t period_ns = strtol(arguments[3], NULL, 10) * NS_PER_S;
        return period_ns > 0 && repeat(&bench, arguments[2], period_ns, arguments[4]) ? 0 : 1;
    }
    char folder[] = "/tmp/bench_recording_XXXXXX";
    char own[64];
    double hours = count > 1 ? strtod(arguments[1], NULL) : 24;
    bool is_busy = count > 2 && strcmp(arguments[2], "busy") == 0;
    const char *path = count > 3 ? arguments[3] : own;
    struct stat info = {.st_size = 0};
    if (count <= 3 && mkdtemp(folder) == NULL) {
        return 1;
    }
    (void)snprintf(own, sizeof(own), "%s/reference.frec", folder);
    if (!record(&bench, path, (int64_t)(hours * 3600), is_busy) || stat(path, &info) != 0) {
        return 1;
    }
    printf("%.2f MiB an hour (%s streams)\n", (double)info.st_size / hours / (1 << 20),
           is_busy ? "busy" : "calm");
    read_back(path);
    verify(path);
    if (count <= 3) {
        (void)unlink(path);
        (void)rmdir(folder);
    }
    return 0;
}
