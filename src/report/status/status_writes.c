/*
 * status_writes.c - write probes in `status`.
 */
#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/core/health/witness.h"
#include "farshore/core/views/view_account.h"
#include "section.h"

static void json_writes(const struct status_input *in, struct json_out *out)
{
    const struct model *model = in->model;
    json_open(out, "writes", '[');
    for (size_t i = 0; i < view_writes(model); i++) {
        struct write_view row;
        view_write(model, i, &row);
        bool is_known = row.trust != TRUST_UNKNOWN;
        json_open(out, NULL, '{');
        json_text(out, "via", row.via);
        json_text(out, "subject", row.subject);
        json_text(out, "account", row.account);
        json_text(out, "account_key", row.account_key);
        json_text(out, "result", is_known ? name_of(&names_write_result, row.result) : NULL);
        json_text(out, "stream", row.stream);
        json_int_or_null(out, "code", is_known && row.code > 0, row.code);
        json_int_or_null(out, "rtt_us", row.rtt_ns >= 0, row.rtt_ns / 1000);
        json_age(out, "age_ms", row.age_ns);
        json_text(out, "trust", name_of(&names_trust, row.trust));
        json_text(out, "detail", row.detail);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void text_writes(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    static const char *const heads[] = {"WRITES TO", "THROUGH", "RESULT", "BY",
                                        ">RTT",      ">AGE",    "DETAIL", NULL};
    struct status_rows rows;
    char rtt[DURATION_TEXT_BYTES];
    char name[VIEW_QUALIFIED_BYTES];
    bool has_accounts = view_has_several_accounts(model);
    rows_begin(&rows, in, heads);
    for (size_t i = 0; i < view_writes(model); i++) {
        struct write_view row;
        view_write(model, i, &row);
        if (!rows_take(&rows, row.trust == TRUST_OK && row.result == WRITE_TAKEN)) {
            continue;
        }
        (void)snprintf(rtt, sizeof(rtt), "-");
        if (row.rtt_ns >= 0) {
            duration_print_rtt(rtt, row.rtt_ns);
        }
        table_cell(&rows.table, view_qualified(has_accounts || row.is_repeated ? row.account : NULL,
                                               row.subject, name));
        table_cell(&rows.table, row.via);
        table_cell(&rows.table,
                   row.trust == TRUST_UNKNOWN ? "-" : name_of(&names_write_result, row.result));
        table_cell(&rows.table, row.stream != NULL ? row.stream : "-");
        table_cell(&rows.table, rtt);
        cell_age(&rows.table, row.age_ns);
        table_cell(&rows.table, row.detail != NULL ? row.detail : "");
    }
    rows_end(&rows, "write probe", out);
}

static const struct metric write_metrics[] = {
    {"farshore_write_result", "Result of the write probe, a publish that stores nothing",
     &names_write_result},
    {"farshore_write_rtt_seconds", "Round-trip time of the write probe", NULL},
    {"farshore_write_age_seconds", "Time since the write probe's last result", NULL},
    {0},
};

static struct metric_row read_write(const struct model *model, size_t i)
{
    struct write_view row;
    view_write(model, i, &row);
    return (struct metric_row){
        .labels = {{"via", "subject", "stream", row.is_repeated ? "account" : NULL},
                   {row.via, row.subject, row.stream, row.account}},
        .samples = {{row.trust != TRUST_UNKNOWN, false, (int64_t)row.result},
                    prom_age(row.rtt_ns),
                    prom_age(row.age_ns)},
    };
}

static void metrics_writes(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    status_metrics(model, write_metrics, view_writes(model), read_write, out);
}

const struct status_section section_writes = {
    .json = json_writes,
    .text = text_writes,
    .metrics = metrics_writes,
};
