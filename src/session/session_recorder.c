/*
 * session_recorder.c - record a session's events, and report the recorder's health.
 *
 * Why:   an incident at 3 a.m. must be on record even if no operator thought of recording it.
 * How:   a sink passes each event to the recorder, and marks key events as incidents for the index.
 *        The recorder's health is polled at each tick, and changes are published.
 * Rules: a failed disk affects only the recording; it is shown, and prevents arming. The header has
 *        a hash of the configuration as `config show` prints it, without secrets.
 * See:   docs/develop/stored-formats.md "Recording"; include/farshore/record/recorder.h
 */
#include "session_recorder.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/config/state_folder.h"
#include "farshore/config/version.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/events/model_copy.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/core/formats/incident.h"
#include "farshore/core/problems/harms.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/views/view.h"
#include "farshore/record/recorder.h"

#define LARGE_ROWS 2000 /* a snapshot of more would take the loop about 10 ms */
#define PATH_BYTES 4096
#define NO_FOLDER "neither XDG_STATE_HOME nor HOME is set"

#define MANY_MIRRORS 1000
#define SAME_POLL_NS (2 * NS_PER_S)
#define STEP_SYNCS_MOST 50 /* per second; more would compete with the syncs of a run's journal */

struct session_recorder {
    struct bus *bus;
    struct recorder *recorder; /* NULL: there is no folder */
    struct event_sink sink;
    struct recorder_state published; /* in the last EVT_RECORDER */
    int64_t published_mono_ns;
    bool has_published;
    int64_t second; /* of the last step event; step_syncs counts the syncs within it */
    int step_syncs;
    int64_t next_loss_mono_ns;    /* an earlier summary has no loss */
    int64_t next_trouble_mono_ns; /* an earlier tick does not look for trouble */
};

static void put_snapshot(void *context, struct strbuf *lines)
{
    const struct session_recorder *recorder = context;
    snapshot_write(recorder->bus->model, lines);
}

static uint64_t digest(void *context)
{
    const struct session_recorder *recorder = context;
    return model_digest(recorder->bus->model);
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

static bool copy_large_model(void *context, struct recorder_snapshot *out)
{
    const struct model *model = ((const struct session_recorder *)context)->bus->model;
    const struct model *copy =
        model_rows(model) > LARGE_ROWS ? model_copy(model, alloc_heap()) : NULL;
    if (copy != NULL) {
        *out = (struct recorder_snapshot){(void *)(uintptr_t)copy, write_copy, digest_copy,
                                          release_copy};
    }
    return copy != NULL;
}

/* {"verdicts":{"rg1":"OK"},"loss":{"known":true,"low":0,"high":12}} */
static void put_summary(void *context, struct strbuf *object)
{
    struct session_recorder *recorder = context;
    const struct model *model = recorder->bus->model;
    struct total_loss_view loss;
    struct region_view region;
    struct json_out out = json_out_object(object);
    json_open(&out, "verdicts", '{');
    for (size_t i = 0; i < view_regions(model); i++) {
        view_region(model, i, &region);
        json_text(&out, region.name, name_of(&names_verdict, region.verdict));
    }
    json_close(&out, '}');
    /* One poll of thousands of streams fills several frames within moments, and one total serves them all. */
    if (view_mirrors(model) > MANY_MIRRORS && model_mono_ns(model) < recorder->next_loss_mono_ns) {
        json_close(&out, '}');
        return;
    }
    recorder->next_loss_mono_ns = model_mono_ns(model) + SAME_POLL_NS;
    view_total_loss(model, SIZE_MAX, &loss);
    json_open(&out, "loss", '{');
    json_bool(&out, "known", loss.mirrors > 0 && loss.unknown == 0 && loss.high >= 0);
    json_int(&out, "low", loss.low);
    json_int_or_null(&out, "high", loss.high >= 0, loss.high);
    json_close(&out, '}');
    json_close(&out, '}');
}

/* True while an incident cannot end, by the rules of core/formats/incident.h. */
static bool has_trouble(const struct model *model)
{
    struct region_view region;
    for (size_t i = 0; i < view_regions(model); i++) {
        view_region(model, i, &region);
        bool is_lasting = region.verdict == VERDICT_DEGRADED && region.for_ns > INCIDENT_LASTING_NS;
        if (region.verdict != VERDICT_OK && region.verdict != VERDICT_UNKNOWN &&
            region.verdict != VERDICT_RETIRED && !is_lasting) {
            return true;
        }
    }
    return harms_failure_age_ns(model, NULL) >= 0;
}

/* A post-mortem reads one file, so midnight must not divide an incident or a run. */
static void keep_incident_whole(struct session_recorder *recorder, const struct event *event,
                                bool is_indexed)
{
    bool is_due = event->type == EVT_TICK && event->mono_ns >= recorder->next_trouble_mono_ns;
    if (is_due) {
        recorder->next_trouble_mono_ns = event->mono_ns + NS_PER_S;
    }
    if (is_indexed || (is_due && has_trouble(recorder->bus->model))) {
        recorder_prolong(recorder->recorder, event->mono_ns + INCIDENT_CALM_NS);
    }
}

/* Add key events to the index, and sync the file after verdicts, marks, runs and steps. */
static void note_incident(struct session_recorder *recorder, const struct event *event)
{
    struct incident incident;
    bool is_indexed = incident_of(event, &incident);
    if (is_indexed) {
        recorder_incident(recorder->recorder, incident.kind, incident.text);
    }
    keep_incident_whole(recorder, event, is_indexed);
    bool has_begun = event->type == EVT_STEP && event->u.step.state != ACT_STEP_NOT_STARTED;
    if (has_begun && event->mono_ns / NS_PER_S != recorder->second) {
        recorder->second = event->mono_ns / NS_PER_S;
        recorder->step_syncs = 0;
    }
    if (event->type == EVT_VERDICT || event->type == EVT_MARK || event->type == EVT_RUN ||
        (has_begun && recorder->step_syncs++ < STEP_SYNCS_MOST)) {
        recorder_sync(recorder->recorder);
    }
}

static void put(void *context, const struct event *event)
{
    struct session_recorder *recorder = context;
    recorder->sink.put(recorder->sink.context, event);
    note_incident(recorder, event);
}

static enum fs_status open_recorder(struct session_recorder *recorder,
                                    const struct session_recorder_options *options,
                                    const char *folder, struct err *err)
{
    const struct model_limits limits = MODEL_LIMITS_DEFAULT;
    const struct config_recording *kept = &options->config->recording;
    char limits_text[160];
    TEXT_BUF(config);
    config_show(options->config, &config);
    (void)JSON_PRINT(limits_text, JSON_UINT("regions", limits.regions),
                     JSON_UINT("servers", limits.servers), JSON_UINT("streams", limits.streams),
                     JSON_UINT("mirrors", limits.mirrors),
                     JSON_UINT("log_lines", limits.log_lines));
    struct recorder_options own = {
        .folder = options->file == NULL ? folder : NULL,
        .file = options->file,
        .head = {.program = "farshore",
                 .version = FARSHORE_VERSION,
                 .mode = options->mode,
                 .context = options->config->name,
                 .config = config.text,
                 .host = options->host,
                 .limits = limits_text},
        .source = {.context = recorder,
                   .snapshot = put_snapshot,
                   .summary = put_summary,
                   .digest = digest,
                   .copy = copy_large_model},
        .limits = {.keep_ns = kept->keep_ns, .keep_bytes = kept->size_bytes},
        .is_hurried = text_equal(options->mode, "run"),
        .may_widen = text_equal(options->mode, "observe")};
    return recorder_open(&own, &recorder->recorder, err);
}

enum fs_status session_recorder_open(const struct session_recorder_options *options,
                                     struct session_recorder **out, struct err *err)
{
    char folder[PATH_BYTES] = "";
    enum fs_status status = ST_OK;
    struct session_recorder *recorder = calloc(1, sizeof(*recorder));
    if (recorder == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    recorder->bus = options->bus;
    if (options->file != NULL || recording_folder(options->config, folder, sizeof(folder))) {
        status = open_recorder(recorder, options, folder, err);
        if (status == ST_OK) {
            recorder->sink = recorder_sink(recorder->recorder);
            status = bus_add_sink(options->bus, (struct event_sink){recorder, put}, err);
        }
    }
    if (status != ST_OK) {
        (void)recorder_close(recorder->recorder, NULL);
        free(recorder);
        return status;
    }
    *out = recorder;
    return ST_OK;
}

static void read_state(struct session_recorder *recorder, struct recorder_state *out)
{
    if (recorder->recorder != NULL) {
        recorder_state(recorder->recorder, out);
        return;
    }
    *out = (struct recorder_state){.health = RECORDER_FAILING};
    text_copy(out->reason, sizeof(out->reason), NO_FOLDER);
}

/* A change of only the lost-event count is published at most once a second. */
static bool has_changed(const struct session_recorder *recorder, const struct recorder_state *now)
{
    const struct recorder_state *published = &recorder->published;
    int64_t mono_ns = model_mono_ns(recorder->bus->model);
    return !recorder->has_published || now->health != published->health ||
           strcmp(now->path, published->path) != 0 ||
           (now->lost != published->lost && mono_ns - recorder->published_mono_ns >= NS_PER_S);
}

void session_recorder_watch(struct session_recorder *recorder)
{
    struct recorder_state now;
    char file[256];
    char reason[256];
    if (recorder == NULL) {
        return;
    }
    read_state(recorder, &now);
    if (!has_changed(recorder, &now)) {
        return;
    }
    const char *name = path_name(now.path);
    text_clean(file, sizeof(file), name, strlen(name));
    text_clean(reason, sizeof(reason), now.reason, strlen(now.reason));
    struct event event = {.type = EVT_RECORDER,
                          .u.recorder = {.health = now.health,
                                         .file = file[0] != '\0' ? file : NULL,
                                         .reason = reason[0] != '\0' ? reason : NULL,
                                         .lost = (int64_t)now.lost}};
    recorder->published = now;
    recorder->published_mono_ns = model_mono_ns(recorder->bus->model);
    recorder->has_published = true;
    bus_put(recorder->bus, &event);
}

bool session_recorder_path(struct session_recorder *recorder, char *out, size_t out_bytes)
{
    struct recorder_state now;
    if (recorder == NULL || recorder->recorder == NULL) {
        return false;
    }
    recorder_state(recorder->recorder, &now);
    text_copy(out, out_bytes, now.path);
    return out[0] != '\0';
}

bool session_recorder_is_starting(struct session_recorder *recorder)
{
    struct recorder_state now;
    if (recorder == NULL) {
        return false;
    }
    read_state(recorder, &now);
    return now.health == RECORDER_STARTING;
}

bool session_recorder_is_sound(struct session_recorder *recorder, char *why, size_t why_bytes)
{
    struct recorder_state now;
    if (recorder == NULL) {
        text_copy(why, why_bytes, "recording is off (--no-record)");
        return false;
    }
    read_state(recorder, &now);
    text_copy(why, why_bytes,
              now.health == RECORDER_FAILING    ? now.reason
              : now.health == RECORDER_STARTING ? "the recording has not started yet"
                                                : "");
    return now.health == RECORDER_ON;
}

enum fs_status session_recorder_close(struct session_recorder *recorder, struct err *err)
{
    enum fs_status status = ST_OK;
    if (recorder != NULL) {
        status = recorder_close(recorder->recorder, err);
        free(recorder);
    }
    return status;
}
