/*
 * source_sourcing.c - the sources of streams, from JSZ replies and from another process.
 *
 * Rules: a lag is believed only from the second report in a row with contact: right after a reconnect, a
 *        server still reports the lag from before the outage.
 * See:   core/health/sourcing/sourcing.c draws the conclusions; tests/unit/core/health/sourcing/test_sourcing.c
 */
#include "core/health/judge.h"
#include "core/health/run_effects.h"
#include "core/health/sourcing/sourcing.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/wide.h"
#include "source.h"

#define SAMPLE_BLUR_NS NS_PER_S /* a sample may have been taken so long before it arrived */
#define BEHIND_CARRIES_NS (60 * NS_PER_S)

static const struct sourcing_mark no_mark = {0, NEVER};

static void evaluate_source(struct model *model, struct sourcing_row *row)
{
    enum mirror_state before = row->state;
    row->state = sourcing_state(model, row);
    if (row->state != before && before != MIRROR_UNKNOWN) {
        struct change_row *line =
            CHANGE(model, severity_of_mirror(row->state), "source ", row->origin, " of ",
                   row->stream, "  ", name_of(&names_mirror_state, before), " -> ",
                   name_of(&names_mirror_state, row->state));
        run_effect_note(model, line, EFFECT_SOURCE_STATE, (uint32_t)(row - model->sourcing.rows));
    }
}

static bool is_recreated(int64_t known_ns, const struct stream_row *stream)
{
    return known_ns != 0 && stream->created_ns != 0 && known_ns != stream->created_ns &&
           known_ns != stream->alias_created_ns;
}

/* A source continues after its last sequence, even if the origin was reset. */
static void note_identities(struct model *model, struct sourcing_row *row,
                            const struct stream_row *origin)
{
    const struct stream_row *stream = sourcing_stream(model, row);
    if (stream != NULL && is_recreated(row->stream_created_ns, stream)) {
        row->reached = row->next = row->cut = no_mark;
        row->is_origin_replaced = false;
    } else if (row->reached.seq > 0 && !row->is_origin_replaced &&
               (is_recreated(row->origin_created_ns, origin) ||
                origin->last_seq < row->reached.seq)) {
        row->is_origin_replaced = true;
        CHANGE(model, SEV_WARN, "stream ", row->origin, " was reset: ", row->stream,
               " skips the sequences that it sourced before");
    }
    row->stream_created_ns = stream != NULL ? stream->created_ns : row->stream_created_ns;
    row->origin_created_ns = origin->created_ns;
}

static void move_marks(struct sourcing_row *row, const struct stream_row *origin, bool is_caught_up)
{
    const struct sourcing_mark now = {origin->last_seq, origin->sample_mono_ns};
    if (is_caught_up && row->next.mono_ns != NEVER &&
        row->contact_mono_ns - row->next.mono_ns >= SOURCING_TRANSIT_NS) {
        row->reached = row->next;
        row->next = no_mark;
    }
    if (row->next.mono_ns == NEVER) {
        row->next = now;
    }
    if (row->cut.mono_ns != NEVER && row->contact_mono_ns > row->cut.mono_ns) {
        row->cut = no_mark;
    }
    if (row->cut.mono_ns == NEVER && !row->has_contact && row->contact_mono_ns != NEVER &&
        origin->is_from_leader && now.mono_ns - row->contact_mono_ns >= SAMPLE_BLUR_NS &&
        now.mono_ns <= row->report_mono_ns) {
        row->cut = now;
    }
}

static void take_report(struct model *model, struct sourcing_row *row,
                        const struct evt_source *event, int64_t mono_ns)
{
    bool has_contact =
        event->active_ns >= 0 && event->active_ns <= CONTACT_STALLED_NS && event->error == NULL;
    int64_t lag = wide_count(event->lag);
    row->is_lag_settled =
        row->report_mono_ns != NEVER && !has_contact && !row->has_contact && lag == row->lag;
    row->behind_mono_ns = lag == 0                       ? NEVER
                          : row->behind_mono_ns != NEVER ? row->behind_mono_ns
                                                         : mono_ns;
    row->has_contact = has_contact;
    row->lag = lag;
    row->report_mono_ns = mono_ns;
    row->taken_mono_ns = model->mono_ns;
    if (event->active_ns >= 0 && event->active_ns < MONO_MAX_NS) {
        row->contact_mono_ns = mono_ns - event->active_ns;
    }
    model_set_text(model, &row->transforms, event->transforms);
    model_set_text(model, &row->error, event->error);
}

static void apply_source(struct model *model, const struct event *any)
{
    const struct evt_source *event = &any->u.source;
    if (event->stream != NULL && tail_mirror_origin(event->stream) != NULL) {
        return; /* farshore's own, and the check `tails` watches it */
    }
    struct sourcing_row *row = sourcing_take(model, event);
    if (row == NULL) {
        return;
    }
    if (event->error != NULL && !text_equal(row->error, event->error)) {
        CHANGE(model, SEV_WARN, "source ", row->origin, " of ", row->stream, ": ", event->error);
    }
    bool had_contact = row->has_contact && row->state != MIRROR_LAST_KNOWN;
    take_report(model, row, event, model->mono_ns);
    const struct stream_row *origin = sourcing_origin(model, row);
    if (origin != NULL) {
        note_identities(model, row, origin);
        move_marks(row, origin, had_contact && row->has_contact && row->lag == 0);
    }
    evaluate_source(model, row);
}

static int64_t time_of(const struct model *model, int64_t age_ns)
{
    return model->mono_ns - wide_clamp(age_ns, 0, MONO_MAX_NS / 2);
}

/* This process's own observations take precedence. */
static void apply_past_source(struct model *model, const struct event *any)
{
    const struct evt_past_source *event = &any->u.past_source;
    struct sourcing_row *row = sourcing_take(model, &event->source);
    if (row == NULL) {
        return;
    }
    if (row->report_mono_ns == NEVER) {
        take_report(model, row, &event->source, time_of(model, event->age_ns));
        row->has_contact = false; /* only reports to this process count as consecutive */
    }
    /* Only a recent report says anything about the lag that this process sees. */
    if (row->behind_mono_ns != NEVER && event->behind_ns > 0 &&
        event->age_ns <= BEHIND_CARRIES_NS) {
        int64_t since_ns = time_of(model, wide_add(wide_count(event->age_ns), event->behind_ns));
        row->behind_mono_ns = since_ns < row->behind_mono_ns ? since_ns : row->behind_mono_ns;
    }
    if (event->reached_age_ns >= 0 &&
        time_of(model, event->reached_age_ns) > row->reached.mono_ns) {
        row->reached =
            (struct sourcing_mark){event->reached_seq, time_of(model, event->reached_age_ns)};
        row->origin_created_ns = event->origin_created_ns; /* the next report compares them */
        row->stream_created_ns = event->stream_created_ns;
    }
    if (event->is_origin_replaced &&
        (row->stream_created_ns == 0 || row->stream_created_ns == event->stream_created_ns)) {
        row->is_origin_replaced = true;
    }
}

/* ---- event types ---- */

#define SOURCE_FIELDS(body)                                                                        \
    KEY_TEXT("server", body.server), KEY_TEXT("account", body.account),                            \
        KEY_TEXT("stream", body.stream), KEY_TEXT("origin", body.origin),                          \
        KEY_TEXT("external", body.external), KEY_TEXT("filter", body.filter),                      \
        TEXT("transforms", body.transforms), MOVES("lag", body.lag, UNIT_MSGS, 1),                 \
        MOVES("active_ns", body.active_ns, UNIT_NS, NS_PER_MS), TEXT("error", body.error),         \
        TEXT("account_key", body.account_key)

static const struct event_field source_fields[] = {
    SOURCE_FIELDS(source),
};

static const struct event_field past_source_fields[] = {
    SOURCE_FIELDS(past_source.source),
    I64("age_ns", past_source.age_ns, UNIT_NS),
    I64("reached_age_ns", past_source.reached_age_ns, UNIT_NS),
    U64("reached_seq", past_source.reached_seq),
    I64("origin_created_ns", past_source.origin_created_ns, UNIT_UTC_NS),
    I64("stream_created_ns", past_source.stream_created_ns, UNIT_UTC_NS),
    BOOL("is_origin_replaced", past_source.is_origin_replaced),
    I64("behind_ns", past_source.behind_ns, UNIT_NS),
};

static const struct event_info events[] = {
    {.type = EVT_SOURCE,
     .name = "source",
     BODY(source),
     FIELDS(source_fields),
     .apply = apply_source,
     .is_apart = true,
     .affects_mirrors = true,
     HAS_ACCOUNT(source)},
    {.type = EVT_PAST_SOURCE,
     .name = "past_source",
     BODY(past_source),
     FIELDS(past_source_fields),
     .apply = apply_past_source,
     .is_apart = true,
     .affects_mirrors = true,
     HAS_ACCOUNT(past_source.source)},
};

/* ---- tables ---- */

#define ROW struct sourcing_row
static const struct state_field sourcing_columns[] = {
    COLUMN("account_key", account_key, STATE_TEXT),
    COLUMN("origin", origin, STATE_TEXT),
    COLUMN("external", external, STATE_TEXT),
    COLUMN("stream", stream, STATE_TEXT),
    COLUMN("filter", filter, STATE_TEXT),
    COLUMN("transforms", transforms, STATE_TEXT),
    COLUMN("error", error, STATE_TEXT),
    COLUMN("lag", lag, STATE_I64),
    COLUMN("report_mono_ns", report_mono_ns, STATE_TIME),
    COLUMN("contact_mono_ns", contact_mono_ns, STATE_TIME),
    COLUMN("taken_mono_ns", taken_mono_ns, STATE_TIME),
    COLUMN("behind_mono_ns", behind_mono_ns, STATE_TIME),
    COLUMN("has_contact", has_contact, STATE_BOOL),
    COLUMN("is_lag_settled", is_lag_settled, STATE_BOOL),
    COLUMN("is_origin_replaced", is_origin_replaced, STATE_BOOL),
    COLUMN("origin_created_ns", origin_created_ns, STATE_I64),
    COLUMN("stream_created_ns", stream_created_ns, STATE_I64),
    COLUMN("reached_seq", reached.seq, STATE_U64),
    COLUMN("reached_mono_ns", reached.mono_ns, STATE_TIME),
    COLUMN("next_seq", next.seq, STATE_U64),
    COLUMN("next_mono_ns", next.mono_ns, STATE_TIME),
    COLUMN("cut_seq", cut.seq, STATE_U64),
    COLUMN("cut_mono_ns", cut.mono_ns, STATE_TIME),
    COLUMN_ENUM("state", state, names_mirror_state),
};
#undef ROW

static const struct state_table sourcing_table = {
    .id = 25,
    .name = "source",
    FIELDS(sourcing_columns),
    ARRAY(struct model, sourcing.rows, sourcing.count, sourcing.capacity),
    LIMIT(limits.mirrors),
    .adopt = sourcing_adopt,
};

/* ---- sources that were removed ---- */

/* Its stream was deleted, or the stream's leader no longer lists it. */
static bool is_removed(const struct model *model, const struct sourcing_row *row)
{
    const struct stream_row *stream = sourcing_stream(model, row);
    if (stream == NULL || stream->gone_mono_ns != NEVER) {
        return model_age(model, row->taken_mono_ns) > MISSES * model->interval_ns;
    }
    return stream->is_from_leader && !stream->is_past &&
           stream->sample_mono_ns > row->taken_mono_ns &&
           stream->sample_mono_ns - row->taken_mono_ns >
               MISSES * judge_streams_interval(model, stream->region);
}

static void sweep(struct model *model)
{
    struct sourcing_table *table = &model->sourcing;
    uint32_t count = 0;
    for (uint32_t i = 0; i < table->count; i++) {
        if (is_removed(model, &table->rows[i])) {
            CHANGE(model, SEV_INFO, "stream ", table->rows[i].stream, " no longer sources ",
                   table->rows[i].origin);
            state_clear_row(model, &sourcing_table, &table->rows[i]);
        } else {
            evaluate_source(model, &table->rows[i]);
            table->rows[count++] = table->rows[i];
        }
    }
    table->count = count;
}

const struct source source_sourcing = {
    EVENTS(events),
    TABLES(&sourcing_table),
    .sweep = sweep,
};
