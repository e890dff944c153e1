/*
 * stream_detail.c - the popup of a row in the table of streams: first what a failover would do, and why.
 */
#include "stream_detail.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

#include "spark.h"
#include "ui/widgets/row_view.h"

void detail_wrapped(struct detail *detail, const char *label, enum theme_role role,
                    const char *text)
{
    while (text[0] != '\0') {
        struct line line = detail_next(detail, label);
        char part[FATE_TEXT_BYTES];
        size_t length =
            words_that_fit(text, detail->area->cols - line.at - 1, detail->area->grid->is_ascii);
        length = length > 0 ? length : strcspn(text, " ");
        text_copy(part, length < sizeof(part) ? length + 1 : sizeof(part), text);
        line_put(&line, role, part);
        text += length;
        text += strspn(text, " ");
        label = "";
    }
}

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

static void put_lag_minute(struct detail *detail, const struct model *model, size_t mirror,
                           const struct row_view *view)
{
    struct line line = detail_next(detail, "lag, last 60s");
    char text[VALUE_TEXT_BYTES];
    struct minute lag;

    view_lag_minute(model, mirror, &lag);
    int64_t top = spark_lag_scale(&lag, &view->numbers.rate_per_s);
    line_spark(&line, row_spark_role(view), &lag, top);
    spark_scale_text(text, top);
    line_printf(&line, ROLE_DIM, "  scale 0-%s, ", text);
    line_glyph(&line, ROLE_DIM, GLYPH_SPARK_NONE);
    line_put(&line, ROLE_DIM, " = no data");
}

static void mirror_numbers(struct detail *detail, const struct mirror_view *view)
{
    detail_value(detail, "lag (messages)", FORM_COUNT, &view->lag_msgs);
    detail_value(detail, view->is_lag_at_least ? "lag time (min.)" : "lag time", FORM_LAG,
                 &view->lag_ns);
    detail_value(detail, "no contact for", FORM_AGE, &view->contact_ns);
    detail_value(detail, "write rate", FORM_RATE, &view->rate_per_s);
    detail_value(detail, "missing messages", FORM_COUNT, &view->holes);
    detail_value(detail, "mirror messages", FORM_COUNT, &view->msgs);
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

static void stream_facts(struct detail *detail, const struct stream_fate *fate)
{
    char count[NUMBER_TEXT_BYTES];

    (void)number_print_grouped(count, fate->msgs);
    detail_text(detail, "stream", fate->stream);
    detail_text(detail, "account", fate->account);
    detail_text(detail, "region", fate->region);
    detail_text(detail, "messages", fate->msgs >= 0 ? count : NULL);
}

static const char *meaning_of(const struct row_view *view)
{
    if (view->kind == ROW_OF_STREAM) {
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
    detail_wrapped(detail, "warning", ROLE_WARN,
                   view->is_unprotected ? "The origin and all of its mirrors are in one region."
                                        : "");
    detail_wrapped(detail, "server error", ROLE_WARN, view->error != NULL ? view->error : "");
    detail_wrapped(detail, "possible cause", ROLE_TEXT, view->hint != NULL ? view->hint : "");
}

void stream_detail(const struct screen *screen, const struct ui_identity *identity,
                   struct detail *detail)
{
    const struct mirror_rows *rows = screen->mirrors;
    size_t row = mirror_rows_find(rows, identity);
    struct source_view source;
    struct row_view view;

    if (row == rows->count) {
        detail_gone(detail);
        return;
    }
    row_view_read(rows, screen->model, row, &view);
    if (view.kind == ROW_OF_MIRROR) {
        detail_state(detail, view.severity, view.state, view.numbers.for_ns,
                     view.numbers.since_at_ns);
    } else {
        struct line line = detail_next(detail, "state");
        line_state(&line, view.severity, view.state);
    }
    detail_wrapped(detail, "", ROLE_DIM, meaning_of(&view));
    put_loss(detail,
             view.kind == ROW_OF_MIRROR   ? "loss if promoted"
             : view.kind == ROW_OF_SOURCE ? "not yet copied"
                                          : "loss in failover",
             &view);
    if (view.kind == ROW_OF_MIRROR) {
        put_causes(detail, &view.numbers);
    }
    if (view.has_fate) {
        put_fate(detail, &view.fate);
    }
    switch (view.kind) {
    case ROW_OF_MIRROR:
        put_lag_minute(detail, screen->model, rows->rows[row].index, &view);
        mirror_facts(detail, &view.numbers);
        break;
    case ROW_OF_SOURCE:
        view_source(screen->model, rows->rows[row].index, &source);
        source_facts(detail, &source);
        break;
    case ROW_OF_STREAM:
        stream_facts(detail, &view.fate);
        break;
    }
}
