/*
 * stream_detail.c - the popup of a row in the table of streams: first what a failover would do, and why.
 */
#include "stream_detail.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

#include "ui/widgets/row_view.h"

/* A sentence, on as many lines as it needs. */
static void put_sentence(struct detail *detail, const char *label, enum theme_role role,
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

static void put_loss(struct detail *detail, const char *label, const struct row_view *view)
{
    struct line line = detail_next(detail, label);
    char text[160];
    enum theme_role role = row_fate_text(view, (int)sizeof(text), text, sizeof(text));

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
    put_sentence(detail, "in a failover", ROLE_TEXT, text);
    for (enum fate_reason reason = 0; reason < FATE_REASONS; reason++) {
        bool is_note = fate_level_of(fate, reason) == FATE_NOTE;
        if (fate_has(fate, reason)) {
            fate_explain(fate, reason, text);
            put_sentence(detail, is_note ? "note" : "warning", is_note ? ROLE_TEXT : ROLE_WARN,
                         text);
            put_sentence(detail, "remedy", ROLE_DIM, is_note ? "" : fate_remedy(reason));
        }
    }
}

static void mirror_numbers(struct detail *detail, const struct mirror_view *view)
{
    struct line line;

    detail_value(detail, "lag", FORM_COUNT, &view->lag_msgs);
    detail_value(detail, view->is_lag_at_least ? "lag time, least" : "lag time", FORM_LAG,
                 &view->lag_ns);
    detail_value(detail, "last contact", FORM_AGE, &view->contact_ns);
    detail_value(detail, "origin writes", FORM_RATE, &view->rate_per_s);
    detail_value(detail, "holes", FORM_COUNT, &view->holes);
    detail_value(detail, "messages", FORM_COUNT, &view->msgs);
    detail_value(detail, "last sequence", FORM_COUNT, &view->last_seq);
    detail_value(detail, "origin's last", FORM_COUNT, &view->origin_last_seq);
    detail_value(detail, "server says lag", FORM_COUNT, &view->server_lag);
    line = detail_next(detail, "");
    line_put(&line, ROLE_DIM, "(frozen by the server when the origin dies: never the lag above)");
}

static void mirror_facts(struct detail *detail, const struct mirror_view *view)
{
    char text[160];
    struct line line;

    detail_text(detail, "stream", view->stream);
    detail_text(detail, "account", view->account);
    detail_text(detail, "region", view->region);
    (void)snprintf(text, sizeof(text), "%s in %s", view->origin == NULL ? "?" : view->origin,
                   view->origin_region == NULL ? "? (not seen)" : view->origin_region);
    detail_text(detail, "origin", text);
    if (view->origin_break != ORIGIN_WHOLE) {
        line = detail_next(detail, "origin was");
        line_put(&line, ROLE_WARN, name_of(&names_origin_break, view->origin_break));
        line_put(&line, ROLE_DIM, "   since then the mirror holds what its origin does not");
    }
    if (view->loss.rpo_ns >= 0) {
        line = detail_next(detail, "loss in time");
        char rpo[DURATION_TEXT_BYTES];
        (void)duration_print_lag(rpo, view->loss.rpo_ns);
        line_printf(&line, ROLE_TEXT, "%s%s", view->loss.is_rpo_at_least ? "at least " : "", rpo);
    }
    mirror_numbers(detail, view);
    line = detail_next(detail, "lag, last 60s");
    line_history(&line, view->history);
    line_put(&line, ROLE_DIM, "  each 5s, the oldest first; 9 = the most");
    detail_text(detail, "server's error", view->error);
    if (view->hint != NULL) {
        detail_text(detail, "it may be", view->hint);
    }
}

static void source_facts(struct detail *detail, const struct source_view *view)
{
    detail_text(detail, "stream", view->stream);
    detail_text(detail, "account", view->account);
    detail_text(detail, "region", view->region);
    detail_text(detail, "origin", view->origin);
    detail_text(detail, "origin's region", view->origin_region);
    detail_text(detail, "external API", view->external);
    put_sentence(detail, "filter", ROLE_TEXT, view->filter != NULL ? view->filter : "all subjects");
    put_sentence(detail, "transforms to", ROLE_TEXT,
                 view->transforms != NULL ? view->transforms : "");
    detail_value(detail, "lag", FORM_COUNT, &view->lag_msgs);
    detail_value(detail, "behind for", FORM_LAG, &view->behind_ns);
    detail_value(detail, "last contact", FORM_AGE, &view->contact_ns);
    detail_value(detail, "server says lag", FORM_COUNT, &view->server_lag);
    put_sentence(detail, "", ROLE_DIM,
                 "(the server freezes it when it loses contact with the origin)");
    detail_text(detail, "server's error", view->error);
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
    put_loss(detail,
             view.kind == ROW_OF_MIRROR   ? "if promoted now"
             : view.kind == ROW_OF_SOURCE ? "unreplicated"
                                          : "if failed over",
             &view);
    if (view.has_fate) {
        put_fate(detail, &view.fate);
    }
    switch (view.kind) {
    case ROW_OF_MIRROR:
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
