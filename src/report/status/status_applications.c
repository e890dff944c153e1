/*
 * status_applications.c - in `status`, the applications that are back after a move, and the others.
 *
 * It never changes the exit code: an application may be missing for reasons of its own.
 */
#include "farshore/core/health/view_still_down.h"
#include "farshore/core/views/view_applications.h"
#include "section.h"

#define JSON_ROWS_MOST 1000

static void json_counts(const char *key, const struct application_counts *counts,
                        struct json_out *out)
{
    if (!counts->is_known) {
        json_text(out, key, NULL);
        return;
    }
    json_open(out, key, '{');
    json_time(out, "compared_with", counts->before_at_ns);
    json_bool(out, "partial", counts->is_partial);
    json_int(out, "before", counts->before);
    json_int(out, "back", counts->back);
    json_int(out, "missing", counts->missing);
    json_int(out, "unknown", counts->unknown);
    json_time(out, "last_back_at", counts->last_at_ns);
    json_close(out, '}');
}

static void json_row(const struct application_view *row, struct json_out *out)
{
    json_open(out, NULL, '{');
    json_text(out, "state", name_of(&names_application_state, row->state));
    json_text(out, "kind", name_of(&names_application_kind, row->kind));
    json_text(out, "account", row->account);
    json_text(out, "stream", row->stream);
    json_text(out, "name", row->name);
    json_int_or_null(out, "connections_before", row->is_connection, row->before);
    json_int_or_null(out, "connections", row->is_connection && row->state != APPLICATION_UNKNOWN,
                     row->now);
    json_int_or_null(out, "pending", row->pending >= 0, row->pending);
    json_time(out, "back_at", row->back_at_ns);
    json_text(out, "reason", row->reason[0] != '\0' ? row->reason : NULL);
    if (row->kind == APPLICATION_EDGE_COPY) {
        json_int(out, "copies_before", row->before);
        json_text(out, "mirrors", row->mirrors);
        json_text(out, "sources", row->sources);
    }
    json_close(out, '}');
}

static void json_applications(const struct status_input *in, struct json_out *out)
{
    struct applications_view view;
    struct application_view row;
    view_applications(in->model, &view);
    if (!view.has_move) {
        json_text(out, "applications", NULL);
        return;
    }
    uint32_t down = view_still_down(in->model, NULL);
    bool is_missing = view.missing > 0 || down > 0;
    json_open(out, "applications", '{');
    json_text(out, "state", is_missing ? "MISSING" : view.is_working ? "WORKING" : "UNKNOWN");
    json_text(out, "run", view.run);
    json_text(out, "from", view.from);
    json_text(out, "to", view.to);
    json_time(out, "moved_at", view.moved_at_ns);
    json_time(out, "working_at", view.working_at_ns);
    json_counts("consumers", &view.consumers, out);
    json_counts("clients", &view.clients, out);
    json_open(out, "list", '[');
    int64_t count = 0;
    for (size_t at = 0; view_application_next(in->model, &at, &row); count++) {
        if (count < JSON_ROWS_MOST) {
            json_row(&row, out);
        }
    }
    json_close(out, ']');
    json_int(out, "not_listed", count > JSON_ROWS_MOST ? count - JSON_ROWS_MOST : 0);
    json_counts("edges", &view.edges, out);
    json_counts("edge_copies", &view.copies, out);
    json_int(out, "streams_down", down);
    json_close(out, '}');
}

static void text_applications(const struct status_input *in, struct strbuf *out)
{
    static const char *const heads[] = {"APPLICATION", "KIND",   "ACCOUNT", "STREAM",
                                        "STATE",       "DETAIL", NULL};
    struct applications_view view;
    struct application_view row;
    struct status_rows rows;
    char text[APPLICATIONS_TEXT_BYTES];
    view_applications(in->model, &view);
    if (!view.has_move || (!view.is_recent && !status_is_verbose(in))) {
        return;
    }
    (void)view_applications_text(in->model, 0, text);
    strbuf_printf(out, "\napplications: %s\n", text);
    rows_begin(&rows, in, heads);
    for (size_t at = 0; view_application_next(in->model, &at, &row);) {
        if (rows_take(&rows, row.state > APPLICATION_FEWER)) {
            application_print_detail(text, &row);
            table_cell(&rows.table, row.name);
            table_cell(&rows.table, name_of(&names_application_kind, row.kind));
            table_cell(&rows.table, row.account);
            table_cell(&rows.table, row.is_connection ? "-" : row.stream);
            table_cell(&rows.table, name_of(&names_application_state, row.state));
            table_cell(&rows.table, text);
        }
    }
    rows_end(&rows, NULL, out);
}

const struct status_section section_applications = {
    .json = json_applications,
    .text = text_applications,
};
