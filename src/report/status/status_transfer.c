/*
 * status_transfer.c - the data transfer across the gateways and its cost, in `status`.
 */
#include <stdckdint.h>
#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/core/views/view_transfer.h"
#include "section.h"

#define NANOS_PER_MICRO 1000

static void json_amount(struct json_out *out, const char *key, int64_t micros)
{
    char text[TRANSFER_TEXT_BYTES];
    transfer_print_amount(text, micros, 6);
    json_raw(out, key, micros >= 0 ? text : "null");
}

static void json_projection(struct json_out *out, const struct transfer_view *view)
{
    bool is_known = view->trust != TRUST_UNKNOWN;
    json_text(out, "trust", name_of(&names_trust, view->trust));
    json_int(out, "window_ms", view->window_ns / NS_PER_MS);
    json_int_or_null(out, "day_bytes", is_known, view->day_bytes);
    json_int_or_null(out, "month_bytes", is_known, view->month_bytes);
    json_amount(out, "day_cost", view->day_micros);
    json_amount(out, "month_cost", view->month_micros);
    json_bool(out, "lower_bound", view->is_lower_bound);
    json_bool(out, "rough", view->is_rough);
}

static void json_transfer(const struct status_input *in, struct json_out *out)
{
    struct transfer_price price = view_transfer_price(in->model);
    struct transfer_view view;
    json_open(out, "transfer", '{');
    json_amount(out, "per_gb", price.per_gb_micros);
    json_text(out, "currency", price.currency);
    view_transfer_total(in->model, &view);
    json_projection(out, &view);
    json_open(out, "directions", '[');
    for (size_t i = 0; i < view_transfers(in->model); i++) {
        view_transfer(in->model, i, &view);
        json_open(out, NULL, '{');
        json_text(out, "from", view.from);
        json_text(out, "to", view.to);
        json_projection(out, &view);
        json_age(out, "age_ms", view.age_ns);
        json_int(out, "msgs", view.msgs);
        json_int(out, "payload_bytes", view.payload_bytes);
        json_int(out, "overhead_bytes", view.overhead_bytes);
        json_bool(out, "tls", view.has_tls);
        json_close(out, '}');
    }
    json_close(out, ']');
    json_close(out, '}');
}

static void text_row(struct table *table, const char *name, const struct transfer_view *view)
{
    struct transfer_texts texts;
    transfer_texts(view, &texts);
    table_cell(table, name);
    table_cell(table, texts.day);
    table_cell(table, texts.month);
    table_cell(table, texts.cost);
    table_cell(table, texts.window);
    table_cell(table, texts.accuracy);
}

static void text_transfer(const struct status_input *in, struct strbuf *out)
{
    static const char *const heads[] = {"TRANSFER",  ">PER DAY", ">PER MONTH", ">COST/MONTH",
                                        ">MEASURED", "NOTE",     NULL};
    struct table table;
    struct transfer_view view;
    char notes[TRANSFER_NOTES][TRANSFER_NOTE_BYTES];
    char name[2 * CELL_BYTES + 8];
    if (!status_is_verbose(in) || view_transfers(in->model) == 0) {
        return;
    }
    strbuf_put(out, "\n");
    table_begin(&table, heads);
    for (size_t i = 0; i < view_transfers(in->model); i++) {
        view_transfer(in->model, i, &view);
        snprintf(name, sizeof(name), "%.64s->%.64s", view.from, view.to);
        text_row(&table, name, &view);
    }
    view_transfer_total(in->model, &view);
    text_row(&table, "total", &view);
    table_end(&table, out);
    size_t count = transfer_notes(in->model, notes);
    for (size_t i = 0; i < count; i++) {
        strbuf_printf(out, "%s\n", notes[i]);
    }
}

static const struct metric transfer_metrics[] = {
    {"farshore_transfer_payload_bytes_total",
     "Headers and payloads sent across the gateways since this process started", NULL},
    {"farshore_transfer_messages_total",
     "Messages sent across the gateways since this process started", NULL},
    {"farshore_transfer_window_seconds", "Time over which the projections were measured", NULL},
    {"farshore_transfer_daily_bytes", "Projected transfer in a day, with estimated overhead", NULL},
    {"farshore_transfer_monthly_bytes", "Projected transfer in 30 days, with estimated overhead",
     NULL},
    {"farshore_transfer_monthly_cost", "Projected cost of 30 days; absent without cost.per_gb",
     NULL},
    {"farshore_transfer_lower_bound", "1 if some connections were not counted for the whole window",
     NULL},
    {"farshore_transfer_rough", "1 if small messages can make the error exceed 5 percent", NULL},
    {0},
};

static struct metric_row read_transfer(const struct model *model, size_t i)
{
    struct transfer_view view;
    view_transfer(model, i, &view);
    bool is_known = view.trust == TRUST_OK;
    int64_t nanos = 0; /* printed like seconds, with nine decimals */
    bool has_cost =
        is_known && view.month_micros >= 0 && !ckd_mul(&nanos, view.month_micros, NANOS_PER_MICRO);
    return (struct metric_row){
        .labels = {{"from", "to"}, {view.from, view.to}},
        .samples = {prom_count(view.watched_bytes),
                    prom_count(view.watched_msgs),
                    prom_age(view.window_ns),
                    {is_known, false, view.day_bytes},
                    {is_known, false, view.month_bytes},
                    {has_cost, true, nanos},
                    {is_known, false, view.is_lower_bound},
                    {is_known, false, view.is_rough}},
    };
}

static void metrics_transfer(const struct status_input *in, struct strbuf *out)
{
    status_metrics(in->model, transfer_metrics, view_transfers(in->model), read_transfer, out);
}

const struct status_section section_transfer = {
    .json = json_transfer,
    .text = text_transfer,
    .metrics = metrics_transfer,
};
