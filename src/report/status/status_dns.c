/*
 * status_dns.c - where DNS sends users, in `status`. Values are sets: their order means nothing.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/views/view_dns.h"
#include "section.h"

/* "192.0.2.10 192.0.2.11" as an array. */
static void put_values(struct json_out *out, const char *values)
{
    char value[256];
    json_open(out, "values", '[');
    while (*values != '\0') {
        size_t length = strcspn(values, " ");
        (void)snprintf(value, sizeof(value), "%.*s", (int)length, values);
        json_text(out, NULL, value);
        values += length + strspn(values + length, " ");
    }
    json_close(out, ']');
}

static void put_tally(struct json_out *out, const char *key, uint32_t agree, uint32_t of)
{
    json_open(out, key, '{');
    json_int(out, "agree", agree);
    json_int(out, "of", of);
    json_close(out, '}');
}

static void json_dns(const struct status_input *in, struct json_out *out)
{
    const struct model *model = in->model;
    json_open(out, "dns", '[');
    for (uint32_t i = 0; i < view_dns_count(model); i++) {
        struct dns_record_view row;
        view_dns_record(model, i, &row);
        json_open(out, NULL, '{');
        json_text(out, "name", row.name);
        json_text(out, "type", row.type);
        json_text(out, "provider", row.provider);
        json_text(out, "verdict", name_of(&names_dns_verdict, row.verdict));
        put_values(out, row.values);
        json_int_or_null(out, "ttl", row.ttl_s >= 0, row.ttl_s);
        put_tally(out, "auth", row.auth_agree, row.auth_of);
        put_tally(out, "resolvers", row.cache_agree, row.cache_of);
        json_age(out, "old_answers_gone_ms", row.old_gone_ns);
        json_age(out, "age_ms", row.age_ns);
        json_text(out, "basis", name_of(&names_dns_basis, row.basis));
        json_raw(out, "no_writes",
                 row.has_no_writes == TRI_UNKNOWN ? "null"
                 : row.has_no_writes == TRI_YES   ? "true"
                                                  : "false");
        if (row.answering != DNS_PAIR_NONE) {
            json_open(out, "failover", '{');
            json_text(out, "answering", name_of(&names_dns_answering, row.answering));
            json_text(out, "text", row.failover);
            json_close(out, '}');
        }
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void cell_ttl(struct table *table, const struct dns_record_view *row)
{
    char text[CELL_BYTES] = "-";
    if (row->ttl_s >= 0) {
        (void)snprintf(text, sizeof(text), "%llds%s", (long long)row->ttl_s,
                       row->trust == TRUST_OK ? "" : "~");
    }
    table_cell(table, text);
}

static const enum status_exit exit_codes[] = {
    [SEV_OK] = STATUS_OK,        [SEV_INFO] = STATUS_OK,       [SEV_UNKNOWN] = STATUS_UNKNOWN,
    [SEV_WARN] = STATUS_WARNING, [SEV_CRIT] = STATUS_CRITICAL,
};

static void text_dns(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    static const char *const heads[] = {"DNS RECORD", "TYPE",   "POINTS TO", "VERDICT",
                                        ">TTL",       "AUTH",   "RESOLVERS", ">OLD CACHED FOR",
                                        ">AGE",       "VALUES", "NOTE",      NULL};
    struct status_rows rows;
    if (view_dns_count(model) == 0) {
        return;
    }
    rows_begin(&rows, in, heads);
    for (uint32_t i = 0; i < view_dns_count(model); i++) {
        struct dns_record_view row;
        view_dns_record(model, i, &row);
        if (!rows_take(&rows, exit_codes[row.severity] == STATUS_OK)) {
            continue;
        }
        table_cell(&rows.table, row.name);
        table_cell(&rows.table, row.type);
        table_cell(&rows.table, row.region);
        table_cell(&rows.table, name_of(&names_dns_verdict, row.verdict));
        cell_ttl(&rows.table, &row);
        cell_ratio(&rows.table, row.auth_agree, row.auth_of);
        cell_ratio(&rows.table, row.cache_agree, row.cache_of);
        if (row.old_gone_ns > 0) {
            cell_age(&rows.table, row.old_gone_ns);
        } else {
            table_cell(&rows.table, row.old_gone_ns == 0 ? "none" : "-");
        }
        cell_age(&rows.table, row.age_ns);
        table_cell(&rows.table, row.values[0] != '\0' ? row.values : "-");
        table_cell(&rows.table, row.note[0] == '\0' && row.remark != NULL ? row.remark : row.note);
    }
    rows_end(&rows, "DNS record", out);
    for (uint32_t i = 0; i < view_dns_count(model); i++) {
        struct dns_record_view row;
        view_dns_record(model, i, &row);
        if (row.answering != DNS_PAIR_NONE &&
            (status_is_verbose(in) || exit_codes[row.severity] != STATUS_OK)) {
            strbuf_printf(out, "%s %s: %s\n", row.name, row.type, row.failover);
        }
    }
}

static const struct metric dns_metrics[] = {
    {"farshore_dns_verdict", "Where the DNS record points", &names_dns_verdict},
    {"farshore_dns_ttl_seconds", "TTL of the record on its authoritative servers", NULL},
    {"farshore_dns_servers_agree", "Authoritative servers that have the record's current values",
     NULL},
    {"farshore_dns_servers", "Authoritative servers of the record's zone", NULL},
    {"farshore_dns_resolvers_agree", "Resolvers that have the record's current values", NULL},
    {"farshore_dns_resolvers", "Resolvers that are queried", NULL},
    {"farshore_dns_old_answers_gone_seconds",
     "Time until the last cached old answer expires; 0 if there is none", NULL},
    {"farshore_dns_age_seconds", "Age of the oldest answer that the verdict is based on", NULL},
    {0},
};

static struct metric_row read_dns(const struct model *model, size_t i)
{
    struct dns_record_view row;
    view_dns_record(model, (uint32_t)i, &row);
    return (struct metric_row){
        .labels = {{"name", "type", "provider"}, {row.name, row.type, row.provider}},
        .samples = {prom_count((int64_t)row.verdict),
                    {row.ttl_s >= 0, false, row.ttl_s},
                    prom_count(row.auth_agree),
                    prom_count(row.auth_of),
                    prom_count(row.cache_agree),
                    prom_count(row.cache_of),
                    prom_age(row.old_gone_ns),
                    prom_age(row.age_ns)},
    };
}

static const struct metric status_metrics_dns[] = {
    {"farshore_dns_status",
     "The record's part in the exit code of status: 0 OK, 1 warning, 2 critical, 3 unknown", NULL},
    {"farshore_dns_no_writes", "1 if the record sends clients to a region that accepts no writes",
     NULL},
    {"farshore_dns_failover_answering", "Which record of a failover pair answers",
     &names_dns_answering},
    {0},
};

static struct metric_row read_status(const struct model *model, size_t i)
{
    struct dns_record_view row;
    view_dns_record(model, (uint32_t)i, &row);
    return (struct metric_row){
        .labels = {{"name", "type", "provider"}, {row.name, row.type, row.provider}},
        .samples = {prom_count((int64_t)exit_codes[row.severity]),
                    {row.has_no_writes != TRI_UNKNOWN, false, row.has_no_writes == TRI_YES ? 1 : 0},
                    {row.answering != DNS_PAIR_NONE, false, (int64_t)row.answering}},
    };
}

static struct metric_row read_target(const struct model *model, size_t i)
{
    struct dns_record_view row;
    view_dns_record(model, (uint32_t)i, &row);
    const char *region = row.region != NULL ? row.region : row.to;
    return (struct metric_row){
        .labels = {{"name", "type", "provider", "region"},
                   {row.name, row.type, row.provider, region}},
        .samples = {{region != NULL, false, 1}},
    };
}

static void metrics_dns(const struct status_input *in, struct strbuf *out)
{
    static const struct metric target[] = {
        {"farshore_dns_points_to", "1 for the region that the record points at", NULL},
        {0},
    };
    const struct model *model = in->model;
    status_metrics(model, dns_metrics, view_dns_count(model), read_dns, out);
    status_metrics(model, status_metrics_dns, view_dns_count(model), read_status, out);
    status_metrics(model, target, view_dns_count(model), read_target, out);
}

const struct status_section section_dns = {
    .json = json_dns,
    .text = text_dns,
    .metrics = metrics_dns,
};
