/*
 * stream_detail.c - the popup of a row in the table of streams: first what a failover would do, and why.
 */
#include "stream_detail.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/views/view_streams.h"

#include "service_cells.h"
#include "spark.h"
#include "ui/widgets/row_view.h"

#define SCALE_COLS 16 /* "  scale 0-500k" and the margin */

void detail_time(struct detail *detail, const char *label, int64_t at_ns)
{
    char text[DURATION_TEXT_BYTES];

    (void)time_print_iso(text, at_ns);
    detail_text(detail, label, at_ns > 0 ? text : NULL);
}

static void put_loss(struct detail *detail, const char *label, const struct row_view *view)
{
    struct line line = detail_next(detail, label);
    char text[160];
    enum theme_role role = row_loss_text(view, (int)sizeof(text), text, sizeof(text));

    line_put(&line, role, text);
    if (view->numbers.loss.sample_age_ns >= 0) {
        line_put(&line, ROLE_DIM, "   origin sampled ");
        line_age(&line, ROLE_DIM, 0, view->numbers.loss.sample_age_ns);
        line_put(&line, ROLE_DIM, " ago");
    }
}

static void put_fate(struct detail *detail, const struct stream_fate *fate)
{
    char text[FATE_TEXT_BYTES];
    bool has_successor = fate->action == FATE_PROMOTE || fate->action == FATE_PROMOTED;

    (void)snprintf(text, sizeof(text), "%s: %s%s%s", fate->stream, fate_action_text(fate->action),
                   has_successor ? " to " : "", has_successor ? fate->mirror : "");
    detail_wrapped(detail, "in a failover", ROLE_TEXT, text);
    for (enum fate_reason reason = 0; reason < FATE_REASONS; reason++) {
        bool is_note = fate_level_of(fate, reason) == FATE_NOTE;
        if (fate_has(fate, reason)) {
            fate_explain(fate, reason, text);
            detail_wrapped(detail, is_note ? "note" : "warning", is_note ? ROLE_TEXT : ROLE_WARN,
                           text);
            detail_wrapped(detail, "to prevent", ROLE_DIM, is_note ? "" : fate_remedy(reason));
        }
    }
}

static void put_server_lag(struct detail *detail, const struct value *lag)
{
    detail_value(detail, "lag per server", FORM_COUNT, lag);
    detail_wrapped(detail, "", ROLE_DIM,
                   "NATS stops updating this number when the origin is unreachable.");
}

static void put_spark(struct detail *detail, const char *label, enum theme_role role,
                      const struct trend *trend, const struct trend_view *view, int64_t top)
{
    struct line line = detail_next(detail, label);
    char text[VALUE_TEXT_BYTES];

    line_spark(&line, role, line_left(&line) - SCALE_COLS, trend, view, top);
    spark_scale_text(text, top);
    line_printf(&line, ROLE_DIM, "  scale 0-%s", text);
}

static void put_history(struct detail *detail, const struct screen *screen,
                        const struct row_view *view)
{
    const char *span = chart_span_name(screen->state->chart_span);
    char label[32], time[DURATION_TEXT_BYTES];
    struct trend_view trend;

    if (view->row->stream_index == VIEW_NO_STREAM) {
        return;
    }
    spark_read(screen->model, screen->state, view->row->stream_index, &trend);
    if (spark_peak(&trend.lag) >= 0) {
        (void)snprintf(label, sizeof(label), "lag, last %s", span);
        put_spark(detail, label, row_spark_role(view), &trend.lag, &trend, spark_lag_scale(&trend));
    }
    if (spark_peak(&trend.writes) >= 0) {
        (void)snprintf(label, sizeof(label), "writes/s, %s", span);
        put_spark(detail, label, ROLE_SPARK, &trend.writes, &trend,
                  spark_scale(spark_peak(&trend.writes)));
    }
    if (trend.ended_at_ns != 0) {
        struct line line = detail_next(detail, "");
        (void)time_print_clock(time, trend.ended_at_ns);
        line_printf(&line, ROLE_DIM, "The bars end at %s, with the last data.", time);
    }
}

static void mirror_numbers(struct detail *detail, const struct mirror_view *view)
{
    detail_value(detail, "lag (messages)", FORM_COUNT, &view->lag_msgs);
    detail_value(detail, view->is_lag_at_least ? "lag time (min.)" : "lag time", FORM_LAG,
                 &view->lag_ns);
    detail_value(detail, "no contact for", FORM_AGE, &view->contact_ns);
    detail_value(detail, "write rate", FORM_RATE, &view->rate_per_s);
    detail_value(detail, "missing messages", FORM_COUNT, &view->holes);
    detail_value(detail, view->is_queue_copy ? "jobs (min.)" : "mirror messages", FORM_COUNT,
                 &view->msgs);
    detail_value(detail, "mirror last seq", FORM_COUNT, &view->last_seq);
    detail_value(detail, "origin last seq", FORM_COUNT, &view->origin_last_seq);
    put_server_lag(detail, &view->server_lag);
}

static void put_stream(struct detail *detail, const char *label, const char *stream,
                       const char *region)
{
    struct line line = detail_next(detail, label);

    line_printf(&line, ROLE_TEXT, "%s in %s", stream == NULL ? "?" : stream,
                region == NULL ? "an unknown region" : region);
}

static void mirror_facts(struct detail *detail, const struct mirror_view *view)
{
    struct line line;

    detail_text(detail, "account", view->account);
    put_stream(detail, "origin", view->origin, view->origin_region);
    put_stream(detail, "mirror", view->stream, view->region);
    if (view->origin_break != ORIGIN_WHOLE) {
        detail_wrapped(detail, "warning", ROLE_WARN, row_break_text(view->origin_break));
        detail_wrapped(detail, "", ROLE_DIM,
                       "The mirror has messages that the origin no longer has.");
    }
    if (view->loss.rpo_ns >= 0) {
        line = detail_next(detail, "loss window");
        char rpo[DURATION_TEXT_BYTES];
        (void)duration_print_lag(rpo, view->loss.rpo_ns);
        line_printf(&line, ROLE_TEXT, "%s%s", view->loss.is_rpo_at_least ? "at least " : "", rpo);
    }
    mirror_numbers(detail, view);
}

static void source_facts(struct detail *detail, const struct source_view *view)
{
    detail_text(detail, "stream", view->stream);
    detail_text(detail, "account", view->account);
    detail_text(detail, "region", view->region);
    detail_text(detail, "origin", view->origin);
    detail_text(detail, "origin region", view->origin_region);
    detail_text(detail, "external API", view->external);
    detail_wrapped(detail, "filter", ROLE_TEXT,
                   view->filter != NULL ? view->filter : "all subjects");
    detail_wrapped(detail, "transforms to", ROLE_TEXT,
                   view->transforms != NULL ? view->transforms : "");
    detail_value(detail, "lag (messages)", FORM_COUNT, &view->lag_msgs);
    detail_value(detail, "behind for", FORM_LAG, &view->behind_ns);
    detail_value(detail, "no contact for", FORM_AGE, &view->contact_ns);
    put_server_lag(detail, &view->server_lag);
    detail_wrapped(detail, "server error", ROLE_WARN, view->error != NULL ? view->error : "");
}

static void stream_facts(struct detail *detail, const struct row_view *view)
{
    char count[NUMBER_TEXT_BYTES];

    detail_text(detail, "stream", view->row->stream);
    detail_text(detail, "account", view->row->account);
    detail_text(detail, "region", view->row->region);
    if (view->has_fate) {
        (void)number_print_grouped(count, view->fate.msgs);
        detail_text(detail, "messages", view->fate.msgs >= 0 ? count : NULL);
    }
}

static void put_copy(struct detail *detail, const char *label, const char *name, const char *region,
                     enum mirror_state state)
{
    char text[2 * UI_NAME_BYTES];

    (void)snprintf(text, sizeof(text), "%s in %s, %s", name,
                   region != NULL ? region : "an unknown region",
                   name_of(&names_mirror_state, state));
    detail_wrapped(detail, label, state == MIRROR_CAUGHT_UP ? ROLE_TEXT : ROLE_WARN, text);
}

/* The mirrors and sources whose numbers the row does not show. */
static void put_other_copies(struct detail *detail, const struct model *model,
                             const struct mirror_row *row)
{
    for (size_t i = 0; i < view_mirrors(model); i++) {
        struct mirror_brief mirror;
        if (view_mirror_origin(model, i) == row->stream_index &&
            (row->kind != ROW_OF_MIRROR || row->index != i)) {
            view_mirror_brief(model, i, &mirror);
            put_copy(detail, "other mirror", mirror.stream, mirror.region, mirror.state);
        }
    }
    for (size_t i = 0; i < view_sources(model) && row->stream_index != VIEW_NO_STREAM; i++) {
        struct source_view source;
        if (view_source_origin(model, i) == row->stream_index &&
            (row->kind != ROW_OF_SOURCE || row->index != i)) {
            view_source(model, i, &source);
            put_copy(detail, "sourced by", source.stream, source.region, source.state);
        }
    }
}

static const char *meaning_of(const struct row_view *view)
{
    if (view->row->life != LIFE_UNKNOWN) {
        return life_info(view->row->life)->meaning;
    }
    if (view->row->kind == ROW_OF_STREAM ||
        strcmp(view->row->state, name_of(&names_mirror_state, view->numbers.state)) != 0) {
        return ""; /* its fate explains it */
    }
    switch (view->numbers.state) {
    case MIRROR_CAUGHT_UP:
        return "Replication keeps up with the origin.";
    case MIRROR_BEHIND:
        return "Replication is running, but it is lagging.";
    case MIRROR_STALLED:
        return "Replication has stopped, although the origin responds.";
    case MIRROR_ASLEEP:
        return "The origin is back, but the mirror is still in its reconnect back-off.";
    case MIRROR_LAST_KNOWN:
        return "Lag cannot be measured now. Numbers with ~ are the last known ones.";
    case MIRROR_UNKNOWN:
        break;
    }
    return "Lag is unknown: no server has reported both streams.";
}

static void put_causes(struct detail *detail, const struct mirror_view *view)
{
    detail_wrapped(detail, "server error", ROLE_WARN, view->error != NULL ? view->error : "");
    detail_wrapped(detail, "possible cause", ROLE_TEXT, view->hint != NULL ? view->hint : "");
}

static void put_state(struct detail *detail, const struct row_view *view)
{
    const struct mirror_row *row = view->row;
    const char *of_copy = name_of(&names_mirror_state, view->numbers.state);
    bool is_of_copy = row->kind != ROW_OF_STREAM && strcmp(row->state, of_copy) == 0;
    char progress[64];

    if (row->kind == ROW_OF_MIRROR && is_of_copy) {
        detail_state(detail, row->severity, row->state, view->numbers.for_ns,
                     view->numbers.since_at_ns);
    } else {
        struct line line = detail_next(detail, "state");
        line_state(&line, row->severity, row->state);
        if (row->kind != ROW_OF_STREAM && !is_of_copy) {
            line_printf(&line, ROLE_DIM, "   replication: %s", of_copy);
        }
    }
    detail_wrapped(detail, "", ROLE_DIM, meaning_of(view));
    enum theme_role role = row_progress_text(row, progress, sizeof(progress));
    detail_wrapped(detail, "steps in the run", role, progress);
}

/* What a region's return or a mirror has done to the stream or its consumers, which its state may not show. */
static void put_harm(struct detail *detail, const struct model *model, const struct mirror_row *row)
{
    char text[ALARM_TEXT_BYTES];
    struct alarm_view alarm;
    enum alarm_kind shown = ALARM_KINDS;

    for (size_t at = 0; view_alarm(model, &at, &alarm);) {
        if (alarm.kind != shown && alarm_remedy(&alarm)[0] != '\0' &&
            text_equal(alarm.stream, row->stream) && text_equal(alarm.account, row->account)) {
            shown = alarm.kind;
            alarm_print(text, &alarm, 0);
            detail_wrapped(detail, alarm_label(alarm.kind),
                           role_of_severity(severity_of_alarm(alarm.kind)), text);
            detail_wrapped(detail, "what to do", ROLE_TEXT, alarm_remedy(&alarm));
        }
    }
}

/* The row's columns about service, which a narrow screen shortens or drops. */
static void put_service(struct detail *detail, const struct screen *screen,
                        const struct mirror_row *row)
{
    struct service_cells cells;

    service_cells_read(screen, row, &cells);
    struct line line = detail_next(detail, "writes");
    line_put(&line, cells.writes.role, cells.writes.text);
    line_put(&line, ROLE_DIM, cells.full.text[0] != '\0' ? "   full " : "");
    line_put(&line, cells.full.role, cells.full.text);
    detail_wrapped(detail, "readers", cells.readers.role, cells.readers.text);
}

void stream_detail(const struct screen *screen, const struct ui_identity *identity,
                   struct detail *detail)
{
    const struct mirror_rows *rows = screen->mirrors;
    size_t position = mirror_rows_find(rows, identity);
    struct source_view source;
    struct row_view view;

    if (position == rows->count) {
        detail_gone(detail);
        return;
    }
    row_view_read(rows, screen->model, position, &view);
    const struct mirror_row *row = view.row;
    put_state(detail, &view);
    put_harm(detail, screen->model, row);
    if (row->note == NULL) {
        put_loss(detail,
                 row->kind == ROW_OF_MIRROR ? "loss if promoted"
                 : view.has_fate            ? "loss in failover"
                                            : "not yet copied",
                 &view);
    }
    if (row->kind == ROW_OF_MIRROR) {
        put_causes(detail, &view.numbers);
    }
    if (view.has_fate) {
        put_fate(detail, &view.fate);
    }
    put_service(detail, screen, row);
    put_other_copies(detail, screen->model, row);
    put_history(detail, screen, &view);
    switch (row->kind) {
    case ROW_OF_MIRROR:
        mirror_facts(detail, &view.numbers);
        break;
    case ROW_OF_SOURCE:
        view_source(screen->model, row->index, &source);
        source_facts(detail, &source);
        break;
    case ROW_OF_STREAM:
        stream_facts(detail, &view);
        break;
    }
}
