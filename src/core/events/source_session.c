/*
 * source_session.c - the session itself: its settings, its ticks, and the log of changes.
 *
 * The table "model" is the model's own single row. For the sake of the stored format it also has the
 * scalar state of the meta group, the recorder and the observer; a new source gets its own tables.
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/health/run_effects.h"
#include "farshore/base/array.h"
#include "farshore/core/model/log_parts.h"
#include "farshore/core/util/wide.h"
#include "source.h"

static void apply_start(struct model *model, const struct event *any)
{
    const struct evt_start *event = &any->u.start;
    model_set_text(model, &model->version, event->version);
    model_set_text(model, &model->mode, event->mode);
    model_set_text(model, &model->context, event->context);
    model_set_text(model, &model->operator_name, event->operator_name);
    model_set_text(model, &model->host, event->host);
}

static void apply_settings(struct model *model, const struct event *any)
{
    const struct evt_settings *event = &any->u.settings;
    int64_t interval_ns = event->interval_ns > 0 ? event->interval_ns : NS_PER_S;
    model->begun_mono_ns = model->begun_mono_ns == NEVER ? model->mono_ns : model->begun_mono_ns;
    model->interval_ns = wide_clamp(interval_ns, INTERVAL_MIN_NS, INTERVAL_MAX_NS);
    model->hold_ns = wide_count(event->hold_ns);
    model->clear_ns = wide_count(event->clear_ns);
    model->lag_warn_ns = wide_count(event->lag_warn_ns);
    model->rpo_ns = wide_count(event->rpo_ns);
    model->api_rto_ns = wide_count(event->api_rto_ns);
    model->stream_rto_ns = wide_count(event->stream_rto_ns);
    model_set_raw(model, &model->accept_loss, event->accept_loss);
    model_set_raw(model, &model->accept_empty, event->accept_empty);
    model_set_text(model, &model->accept_two_regions, event->accept_two_regions);
    model_set_raw(model, &model->accept_problems, event->accept_problems);
    model->keeps_names = event->keeps_names;
    model->lacks_keep_names = event->lacks_keep_names;
}

/* This process was stopped or suspended: draw no conclusions from that time, or from before it. */
static void note_stall(struct model *model)
{
    char gap[DURATION_TEXT_BYTES];
    duration_print_lag(gap, model->mono_ns - model->tick_mono_ns);
    model_note_gap(model, model->tick_mono_ns, model->mono_ns);
    model->refill_mono_ns = wide_clamp(model->mono_ns + DELIVERED_NS, 0, MONO_MAX_NS);
    model->judged_mirrors_ns = NEVER; /* evaluate the mirrors again at once */
    for (uint32_t i = 0; i < model->region_count; i++) {
        model->regions[i].watch_mono_ns = model->mono_ns;
        model->regions[i].silence_mono_ns = NEVER;
    }
    NOTE(model, SEV_UNKNOWN, "this process was suspended for ", gap,
         ": samples from that time are ignored");
}

/*
 * Ticks come several times a second, so a long gap is a stall. Queued events arrive before the next
 * tick, and must not be evaluated against the time that passed.
 *
 * While the loop only worked, its connections stayed up and their messages were queued. Nothing was polled, so
 * that time counts neither as silence nor towards the hold, but what was known before it stays valid.
 */
void session_find_stall(struct model *model, const struct event *event)
{
    int64_t busy_ns =
        event->type == EVT_TICK ? wide_clamp(event->u.tick.busy_ns, 0, MONO_MAX_NS) : 0;
    if (model->tick_mono_ns == NEVER) {
        return;
    }
    if (model->mono_ns - model->tick_mono_ns - busy_ns > GAP_NS) {
        note_stall(model);
        model->tick_mono_ns = model->mono_ns;
        judge_regions(model);
    } else if (busy_ns > 0) {
        model_note_gap(model, model->tick_mono_ns, model->mono_ns);
    }
}

static void apply_tick(struct model *model, const struct event *any)
{
    const struct evt_tick *event = &any->u.tick;
    int64_t suspended_ns = wide_clamp(event->suspended_ns, 0, MONO_MAX_NS);
    if (model->tick_mono_ns != NEVER && suspended_ns > GAP_NS) {
        /* Real time went on: samples are older by that much, and reply windows have closed. */
        model->slept_ns = wide_clamp(model->slept_ns + suspended_ns, 0, MONO_MAX_NS);
        model->mono_ns = wide_clamp(model->mono_ns + suspended_ns, 0, MONO_MAX_NS);
        note_stall(model);
    }
    model->tick_mono_ns = model->mono_ns;
    if (event->late_ns >= model->late_ns || model->mono_ns - model->late_mono_ns > 2 * STEP_NS) {
        model->late_ns = event->late_ns;
        model->late_mono_ns = model->mono_ns;
    }
    sources_tick(model);
}

static void apply_fault(struct model *model, const struct event *any)
{
    const struct evt_fault *event = &any->u.fault;
    const char *outcome = event->outcome != NULL ? event->outcome : "";
    NOTE(model, event->is_ok ? SEV_INFO : SEV_WARN, LOG_LAB_FAULT,
         event->words != NULL ? event->words : "?", outcome[0] != '\0' ? ": " : "", outcome);
}

static void apply_drop(struct model *model, const struct event *any)
{
    const struct evt_drop *event = &any->u.drop;
    model->overflow.queue += (uint64_t)wide_count(event->count);
}

static void apply_note(struct model *model, const struct event *any)
{
    const struct evt_note *event = &any->u.note;
    bool has_source = event->source != NULL;
    bool is_routine = event->severity == SEV_INFO && text_equal(event->source, NOTE_OF_WRITE_PROBE);
    struct change_row *line =
        NOTE_OF(model, is_routine ? TOPIC_ROUTINE : TOPIC_OTHER, event->severity,
                has_source ? event->source : "", has_source ? ": " : "",
                event->text != NULL ? event->text : "");
    run_effect_note(model, is_routine ? line : NULL, EFFECT_PROBED_STREAMS, 0);
}

/* ---- event types ---- */

static const struct event_field start_fields[] = {
    TEXT("program", start.program),
    TEXT("version", start.version),
    TEXT("mode", start.mode),
    TEXT("context", start.context),
    TEXT("operator_name", start.operator_name),
    TEXT("host", start.host),
};

static const struct event_field settings_fields[] = {
    I64("interval_ns", settings.interval_ns, UNIT_NS),
    I64("hold_ns", settings.hold_ns, UNIT_NS),
    I64("clear_ns", settings.clear_ns, UNIT_NS),
    I64("lag_warn_ns", settings.lag_warn_ns, UNIT_NS),
    I64("rpo_ns", settings.rpo_ns, UNIT_NS),
    I64("api_rto_ns", settings.api_rto_ns, UNIT_NS),
    I64("stream_rto_ns", settings.stream_rto_ns, UNIT_NS),
    TEXT("accept_loss", settings.accept_loss),
    BOOL("keeps_names", settings.keeps_names),
    TEXT("accept_empty", settings.accept_empty),
    TEXT("accept_two_regions", settings.accept_two_regions),
    TEXT("accept_problems", settings.accept_problems),
    BOOL("lacks_keep_names", settings.lacks_keep_names),
};

static const struct event_field tick_fields[] = {
    MOVES("late_ns", tick.late_ns, UNIT_NS, NS_PER_MS),
    I64("suspended_ns", tick.suspended_ns, UNIT_NS),
    I64("busy_ns", tick.busy_ns, UNIT_NS),
};

static const struct event_field drop_fields[] = {
    KEY_TEXT("where", drop.where),
    I64("count", drop.count, UNIT_COUNT),
};

static const struct event_field note_fields[] = {
    KEY_ENUM("severity", note.severity, names_severity),
    KEY_TEXT("source", note.source),
    TEXT("text", note.text),
};

static const struct event_field key_fields[] = {
    TEXT("key", key.key),
    TEXT("action", key.action),
};

static const struct event_field resize_fields[] = {
    I64("cols", resize.cols, UNIT_COUNT),
    I64("rows", resize.rows, UNIT_COUNT),
};

static const struct event_field fault_fields[] = {
    TEXT("words", fault.words),
    TEXT("outcome", fault.outcome),
    BOOL("is_ok", fault.is_ok),
};

static const struct event_info events[] = {
    {.type = EVT_START,
     .name = "start",
     BODY(start),
     FIELDS(start_fields),
     .apply = apply_start,
     .affects_mirrors = true},
    {.type = EVT_SETTINGS,
     .name = "settings",
     BODY(settings),
     FIELDS(settings_fields),
     .apply = apply_settings,
     .affects_mirrors = true},
    {.type = EVT_TICK, .name = "tick", BODY(tick), FIELDS(tick_fields), .apply = apply_tick},
    {.type = EVT_DROP, .name = "drop", BODY(drop), FIELDS(drop_fields), .apply = apply_drop},
    {.type = EVT_NOTE, .name = "note", BODY(note), FIELDS(note_fields), .apply = apply_note},
    {.type = EVT_KEY, .name = "key", BODY(key), FIELDS(key_fields)},
    {.type = EVT_RESIZE, .name = "resize", BODY(resize), FIELDS(resize_fields)},
    {.type = EVT_FAULT, .name = "fault", BODY(fault), FIELDS(fault_fields), .apply = apply_fault},
};

/* ---- tables ---- */

static const char *const tri_words[] = {
    [TRI_UNKNOWN] = "unknown", [TRI_NO] = "no", [TRI_YES] = "yes"};

const struct name_table names_tri = {tri_words, ARRAY_COUNT(tri_words)};

static uint32_t count_one(const struct model *, uint32_t)
{
    return 1;
}

static void *row_model(struct model *model, uint32_t, uint32_t)
{
    return model;
}

#define ROW struct model
static const struct state_field model_columns[] = {
    COLUMN("mono_ns", mono_ns, STATE_TIME),
    COLUMN("slept_ns", slept_ns, STATE_TIME),
    COLUMN("at_ns", at_ns, STATE_I64),
    COLUMN("tick_mono_ns", tick_mono_ns, STATE_TIME),
    COLUMN("judged_mirrors_ns", judged_mirrors_ns, STATE_TIME),
    COLUMN_ARRAY("gaps", gaps, STATE_TIME, GAPS * 2),
    COLUMN_BELOW("gap_next", gap_next, STATE_NUMBER, GAPS),
    COLUMN("changes", changes, STATE_U64),
    COLUMN("revision", revision, STATE_U64),
    COLUMN("lines", lines, STATE_U64),
    COLUMN("streams_revision", streams_revision, STATE_U64),
    COLUMN("subjects_revision", subjects_revision, STATE_U64),
    COLUMN("overflow_regions", overflow.regions, STATE_U64),
    COLUMN("overflow_servers", overflow.servers, STATE_U64),
    COLUMN("overflow_streams", overflow.streams, STATE_U64),
    COLUMN("overflow_mirrors", overflow.mirrors, STATE_U64),
    COLUMN("overflow_probes", overflow.probes, STATE_U64),
    COLUMN("overflow_dns", overflow.dns, STATE_U64),
    COLUMN("overflow_texts", overflow.texts, STATE_U64),
    COLUMN("overflow_queue", overflow.queue, STATE_U64), /* not memory: that differs by machine */
    COLUMN("version", version, STATE_TEXT),
    COLUMN("mode", mode, STATE_TEXT),
    COLUMN("context", context, STATE_TEXT),
    COLUMN("operator", operator_name, STATE_TEXT),
    COLUMN("host", host, STATE_TEXT),
    COLUMN("interval_ns", interval_ns, STATE_TIME),
    COLUMN("hold_ns", hold_ns, STATE_TIME),
    COLUMN("clear_ns", clear_ns, STATE_TIME),
    COLUMN("lag_warn_ns", lag_warn_ns, STATE_TIME),
    COLUMN("rpo_ns", rpo_ns, STATE_TIME),
    COLUMN("api_rto_ns", api_rto_ns, STATE_TIME),
    COLUMN("stream_rto_ns", stream_rto_ns, STATE_TIME),
    COLUMN("accept_loss", accept_loss, STATE_RAW),
    COLUMN("late_ns", late_ns, STATE_TIME),
    COLUMN("late_mono_ns", late_mono_ns, STATE_TIME),
    COLUMN("last_answer_mono_ns", last_answer_mono_ns, STATE_TIME),
    COLUMN("begun_mono_ns", begun_mono_ns, STATE_TIME),
    COLUMN("hearing_mono_ns", hearing_mono_ns, STATE_TIME),
    COLUMN("refill_mono_ns", refill_mono_ns, STATE_TIME),
    COLUMN("transition_count", transition_count, STATE_U64),
    COLUMN_REF("free_server", free_server, server_table),
    COLUMN_REF("free_stream", free_stream, stream_table),
    COLUMN_REF("free_mirror", free_mirror, mirror_table),
    COLUMN_ARRAY("contacts", contacts, STATE_TIME, 2 * CONTACT_REGIONS * CONTACT_REGIONS),
    COLUMN_REF("filling_server", meta.filling.server, server_table),
    COLUMN_REF("leader", meta.leader, server_table),
    COLUMN_REF("last_leader", meta.last_leader, server_table),
    COLUMN("meta_since_mono_ns", meta.since.mono_ns, STATE_TIME),
    COLUMN("meta_since_at_ns", meta.since.at_ns, STATE_I64),
    COLUMN_ENUM("has_quorum", meta.has_quorum, names_tri),
    COLUMN("meta_size", meta.size, STATE_I64),
    COLUMN("meta_quorum", meta.quorum, STATE_I64),
    COLUMN("meta_alive", meta.alive, STATE_I64),
    COLUMN("meta_sized_mono_ns", meta.sized_mono_ns, STATE_TIME),
    COLUMN("meta_judged_mono_ns", meta.judged_mono_ns, STATE_TIME),
    COLUMN("is_alive_counted", meta.is_alive_counted, STATE_BOOL),
    COLUMN_ENUM("recorder", recorder.health, names_recorder_health),
    COLUMN("recorder_since_mono_ns", recorder.since.mono_ns, STATE_TIME),
    COLUMN("recorder_since_at_ns", recorder.since.at_ns, STATE_I64),
    COLUMN("recorder_file", recorder.file, STATE_TEXT),
    COLUMN("recorder_reason", recorder.reason, STATE_TEXT),
    COLUMN("recorder_lost", recorder.lost, STATE_I64),
    COLUMN("mark", recorder.mark, STATE_TEXT),
    COLUMN("marked_mono_ns", recorder.marked.mono_ns, STATE_TIME),
    COLUMN("marked_at_ns", recorder.marked.at_ns, STATE_I64),
    COLUMN("screen", recorder.screen, STATE_RAW),
    COLUMN("observer_host", observer.host, STATE_TEXT),
    COLUMN("observer_version", observer.version, STATE_TEXT),
    COLUMN("observer_also", observer.also, STATE_TEXT),
    COLUMN("observer_trouble", observer.trouble, STATE_TEXT),
    COLUMN("observer_started_ns", observer.started_ns, STATE_I64),
    COLUMN("observer_mono_ns", observer.mono_ns, STATE_TIME),
    COLUMN_ENUM("observer_recording", observer.recording, names_recorder_health),
    COLUMN("observer_is_asked", observer.is_asked, STATE_BOOL),
    COLUMN_REF("observer_bucket", observer.bucket, stream_table),
    COLUMN_OF("survives", meta.survives, STATE_WORD, .count = 16, .names = &names_tri),
    COLUMN_ADDED("keeps_names", keeps_names, STATE_BOOL),
    COLUMN_ADDED("accept_empty", accept_empty, STATE_RAW),
    COLUMN_ADDED("acknowledged_ns", acknowledged_ns, STATE_I64),
    COLUMN_ADDED("observer_no_room", observer.warnings[WARNING_NO_ROOM], STATE_TEXT),
    COLUMN_ADDED("observer_work_queue", observer.warnings[WARNING_WORK_QUEUE], STATE_TEXT),
    COLUMN_ADDED("observer_over_budget", observer.warnings[WARNING_OVER_BUDGET], STATE_TEXT),
    COLUMN_ADDED("observer_has_seen_watcher", observer.has_seen_watcher, STATE_BOOL),
    COLUMN_ADDED("meta_is_size_guessed", meta.is_size_guessed, STATE_BOOL),
    COLUMN_ADDED("meta_was_rescued", meta.was_rescued, STATE_BOOL),
    COLUMN_ADDED("observer_serving_standby", observer.serving_standby, STATE_TEXT),
    COLUMN_ADDED("observer_has_dns_detour", observer.has_dns_detour, STATE_BOOL),
    COLUMN_ATTENTION(meta.attention),
    COLUMN_ADDED("observer_checked_at_ns", observer.checked_at_ns, STATE_I64),
    COLUMN_ADDED("observer_check_paused_at_ns", observer.check_paused_at_ns, STATE_I64),
    COLUMN_ADDED("observer_check_problem", observer.check_problem, STATE_TEXT),
    COLUMN_ADDED("observer_is_check_stop", observer.is_check_stop, STATE_BOOL),
    COLUMN_ADDED("observer_failing_webhook", observer.failing_webhook, STATE_TEXT),
    COLUMN_ADDED("accept_two_regions", accept_two_regions, STATE_TEXT),
    COLUMN_ADDED("observer_erased_early", observer.warnings[WARNING_ERASED_EARLY], STATE_TEXT),
    COLUMN_ADDED("accept_problems", accept_problems, STATE_RAW),
    COLUMN_ADDED("lacks_keep_names", lacks_keep_names, STATE_BOOL),
};
#undef ROW

static const struct state_table model_table = {
    .id = 0,
    .name = "model",
    FIELDS(model_columns),
    .row_bytes = sizeof(struct model),
    .count = count_one,
    .row = row_model,
};

/* Oldest first, so that the position of the ring does not matter. */
static void *row_log(struct model *model, uint32_t, uint32_t row)
{
    bool is_full = model->log_count == model->limits.log_lines;
    uint32_t first = is_full ? model->log_next : 0;
    return &model->log[(first + row) % model->log_count];
}

static void *add_log(struct model *model, uint32_t)
{
    struct change_row *row =
        model->log_count < model->limits.log_lines ? change_next_row(model) : NULL;
    if (row != NULL) {
        memset(row, 0, sizeof(*row));
    }
    return row;
}

#define ROW struct change_row
static const struct state_field log_columns[] = {
    COLUMN("said_at_ns", at_ns, STATE_I64),
    COLUMN_ENUM("severity", severity, names_severity),
    COLUMN_ARRAY("text", text, STATE_CHARS, CHANGE_TEXT_BYTES - 1),
    COLUMN_OF("topic", topic, STATE_NUMBER, .count = 1, .is_added = true, .is_derived = true),
    COLUMN_OF("state_at", state_at, STATE_NUMBER, .count = 1, .is_added = true, .is_derived = true),
    COLUMN_OF("region", region, STATE_NUMBER, .count = 1, .is_added = true, .is_derived = true),
    COLUMN_OF("number", number, STATE_U64, .count = 1, .is_added = true, .is_derived = true),
    COLUMN_OF("effect", effect, STATE_NUMBER, .count = 1, .is_added = true, .is_derived = true),
    COLUMN_OF("subject", subject, STATE_NUMBER, .count = 1, .is_added = true, .is_derived = true),
    COLUMN_OF("run", run, STATE_NUMBER, .count = 1, .is_added = true, .is_derived = true),
    COLUMN_OF("dropped", dropped, STATE_NUMBER, .count = 1, .is_added = true, .is_derived = true),
    COLUMN_OF("is_open", is_open, STATE_BOOL, .count = 1, .is_added = true, .is_derived = true),
    COLUMN_OF("is_news", is_news, STATE_BOOL, .count = 1, .is_added = true, .is_derived = true),
    COLUMN_OF("own_severity", own_severity, STATE_WORD, .count = 1, .names = &names_severity,
              .is_added = true, .is_derived = true),
};
#undef ROW

static const struct state_table log_table = {
    .id = 15,
    .name = "log",
    FIELDS(log_columns),
    ARRAY(struct model, log, log_count, log_capacity),
    .row = row_log,
    .add = add_log,
};

static void init(struct model *model)
{
    model->limits.log_lines = model->limits.log_lines > 0 ? model->limits.log_lines : 1;
    model->interval_ns = NS_PER_S;
    model->hold_ns = 60 * NS_PER_S;
    model->clear_ns = 120 * NS_PER_S;
    model->lag_warn_ns = 3 * NS_PER_MINUTE;
    model->tick_mono_ns = NEVER;
    model->judged_mirrors_ns = NEVER;
    model->last_answer_mono_ns = NEVER;
    model->hearing_mono_ns = NEVER;
    model->begun_mono_ns = NEVER;
    model->refill_mono_ns = NEVER;
}

const struct source source_session = {
    EVENTS(events),
    TABLES(&model_table, &log_table),
    .init = init,
};
