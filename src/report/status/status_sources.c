/*
 * status_sources.c - the sources of streams in `status`.
 */
#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_sourcing.h"
#include "farshore/core/views/view_topology.h"
#include "section.h"

static void json_source(const struct model *model, const struct source_view *row,
                        struct json_out *out)
{
    json_open(out, NULL, '{');
    json_text(out, "account", row->account);
    json_text(out, "account_key", view_account_key(model, row->account));
    json_text(out, "stream", row->stream);
    json_text(out, "region", row->region);
    json_text(out, "origin", row->origin);
    json_text(out, "origin_region", row->origin_region);
    json_text(out, "external", row->external);
    json_text(out, "filter", row->filter);
    json_text(out, "transforms", row->transforms);
    json_text(out, "state", name_of(&names_mirror_state, row->state));
    json_value(out, "lag_msgs", row->lag_msgs);
    json_text(out, "lag_trust", name_of(&names_trust, row->lag_msgs.trust));
    json_value_ms(out, "behind_ms", row->behind_ns);
    json_value_ms(out, "contact_age_ms", row->contact_ns);
    json_value(out, "server_lag", row->server_lag);
    json_open(out, "unreplicated", '{');
    json_bool(out, "known", row->backlog.is_known);
    json_int_or_null(out, "low", row->backlog.is_known, row->backlog.low);
    json_int_or_null(out, "high", row->backlog.is_known, row->backlog.high);
    json_age(out, "sample_age_ms", row->backlog.sample_age_ns);
    json_close(out, '}');
    json_bool(out, "origin_replaced", row->is_origin_replaced);
    json_text(out, "error", row->error);
    json_close(out, '}');
}

static void json_sources(const struct status_input *in, struct json_out *out)
{
    json_open(out, "sources", '[');
    for (size_t i = 0; i < view_sources(in->model); i++) {
        struct source_view row;
        view_source(in->model, i, &row);
        json_source(in->model, &row, out);
    }
    json_close(out, ']');
}

static void cell_backlog(struct table *table, const struct source_view *row)
{
    char low[NUMBER_TEXT_BYTES], high[NUMBER_TEXT_BYTES];
    char text[2 * NUMBER_TEXT_BYTES + 32] = "unknown";
    if (row->backlog.is_known) {
        number_print_grouped(low, row->backlog.low);
        number_print_grouped(high, row->backlog.high);
        snprintf(text, sizeof(text), "%s-%s%s", low, high,
                 row->is_origin_replaced ? ", origin replaced" : "");
    }
    table_cell(table, text);
}

static void cell_stream(struct table *table, const char *name, const char *place)
{
    char text[VIEW_QUALIFIED_BYTES + 300];
    snprintf(text, sizeof(text), "%s (%.256s)", name, place != NULL ? place : "?");
    table_cell(table, text);
}

static bool has_several_accounts(const struct model *model)
{
    struct source_view first, last;
    view_source(model, 0, &first);
    view_source(model, view_sources(model) - 1, &last);
    return !text_equal(first.account, last.account);
}

static bool is_healthy(const struct source_view *source, int64_t lag_warn_ns)
{
    return !source->is_origin_replaced &&
           (source->state == MIRROR_CAUGHT_UP ||
            (source->state == MIRROR_BEHIND && source->behind_ns.number <= lag_warn_ns));
}

static void text_sources(const struct status_input *in, struct strbuf *out)
{
    static const char *const heads[] = {"STREAM",    "SOURCE",   "FILTER",       "STATE",
                                        ">LAG MSGS", ">CONTACT", "UNREPLICATED", NULL};
    const struct model *model = in->model;
    struct status_rows rows;
    char name[VIEW_QUALIFIED_BYTES];
    if (view_sources(model) == 0) {
        return;
    }
    bool has_accounts = has_several_accounts(model);
    rows_begin(&rows, in, heads);
    for (size_t i = 0; i < view_sources(model); i++) {
        struct source_view row;
        view_source(model, i, &row);
        if (!rows_take(&rows, is_healthy(&row, in->result->lag_warn_ns))) {
            continue;
        }
        cell_stream(&rows.table,
                    view_qualified(has_accounts ? row.account : NULL, row.stream, name),
                    row.region);
        cell_stream(&rows.table, row.origin,
                    row.external != NULL ? row.external : row.origin_region);
        table_cell(&rows.table, row.filter);
        table_cell(&rows.table, name_of(&names_mirror_state, row.state));
        cell_value(&rows.table, row.lag_msgs, number_print_grouped);
        cell_value(&rows.table, row.contact_ns, duration_print_age);
        cell_backlog(&rows.table, &row);
    }
    rows_end(&rows, "source", out);
}

static const struct metric source_metrics[] = {
    {"farshore_source_state", "State of the source", &names_mirror_state},
    {"farshore_source_lag_messages", "Lag of a stream's source; absent without contact", NULL},
    {"farshore_source_contact_age_seconds",
     "Time since the last message or heartbeat from the origin", NULL},
    {"farshore_source_unreplicated_low_messages", "Messages not yet sourced, lower bound", NULL},
    {"farshore_source_unreplicated_high_messages", "Messages not yet sourced, upper bound", NULL},
    {0},
};

static struct metric_row read_source(const struct model *model, size_t i)
{
    struct source_view row;
    view_source(model, i, &row);
    return (struct metric_row){
        .labels = {{"account", "stream", "origin", "external", "filter"},
                   {row.account, row.stream, row.origin, row.external != NULL ? row.external : "",
                    row.filter != NULL ? row.filter : ""}},
        .samples = {prom_count((int64_t)row.state),
                    {row.lag_msgs.trust == TRUST_OK, false, row.lag_msgs.number},
                    prom_value(row.contact_ns, true),
                    {row.backlog.is_known, false, row.backlog.low},
                    {row.backlog.is_known, false, row.backlog.high}},
    };
}

static void metrics_sources(const struct status_input *in, struct strbuf *out)
{
    status_metrics(in->model, source_metrics, view_sources(in->model), read_source, out);
}

/* Sources matter for a failover only with virtual streams. */
static void evaluate_sources(const struct model *model, struct judgement *out)
{
    char what[VIEW_REASON_BYTES];
    size_t count = view_topology(model) == TOPOLOGY_VIRTUAL_STREAMS ? view_sources(model) : 0;
    for (size_t i = 0; i < count && out->rank < RANK_EVENT; i++) {
        struct source_view row;
        view_source(model, i, &row);
        snprintf(what, sizeof(what), "source %.40s of %.40s", row.origin, row.stream);
        if (row.state == MIRROR_STALLED) {
            status_raise_event(out, what, name_of(&names_mirror_state, row.state));
        } else if (row.is_origin_replaced) {
            status_raise(out, STATUS_WARNING, what, "skips messages: its origin was reset");
        } else if (row.state == MIRROR_BEHIND && row.behind_ns.number > out->lag_warn_ns) {
            status_raise(out, STATUS_WARNING, what, "is over its lag limit");
        }
    }
}

const struct status_section section_sources = {
    .json = json_sources,
    .text = text_sources,
    .metrics = metrics_sources,
    .judge = evaluate_sources,
};
