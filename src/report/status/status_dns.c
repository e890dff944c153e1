/*
 * status_dns.c - what DNS tells the world, in each of status's forms.
 *
 * Rules: as in status_json.c, status_text.c and status_prometheus.c. Values are sets: their order never means anything.
 * See:   docs/STATUS.md "dns[]"
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/view_dns.h"
#include "report/format/prometheus_out.h"
#include "report/format/table.h"
#include "status_verdict.h"

#define CELL_BYTES 64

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

void status_json_dns(struct json_out *out, const struct model *model)
{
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
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void cell_tally(struct table *table, uint32_t agree, uint32_t of)
{
    char text[CELL_BYTES];
    (void)snprintf(text, sizeof(text), "%u/%u", agree, of);
    table_cell(table, text);
}

/* other: what a length below `least` means. */
static void cell_time(struct table *table, int64_t ns, int64_t least, const char *other)
{
    char text[DURATION_TEXT_BYTES];
    if (ns >= least) {
        (void)duration_print_age(text, ns);
    }
    table_cell(table, ns >= least ? text : other);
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

void status_text_dns(const struct model *model, struct strbuf *out)
{
    static const char *const heads[] = {"DNS RECORD", "TYPE",   "USERS TO",  "VERDICT",
                                        ">TTL",       "AUTH",   "RESOLVERS", ">OLD GONE IN",
                                        ">AGE",       "VALUES", "NOTE",      NULL};
    struct table table;
    if (view_dns_count(model) == 0) {
        return;
    }
    table_begin(&table, heads);
    for (uint32_t i = 0; i < view_dns_count(model); i++) {
        struct dns_record_view row;
        view_dns_record(model, i, &row);
        table_cell(&table, row.name);
        table_cell(&table, row.type);
        table_cell(&table, row.region);
        table_cell(&table, name_of(&names_dns_verdict, row.verdict));
        cell_ttl(&table, &row);
        cell_tally(&table, row.auth_agree, row.auth_of);
        cell_tally(&table, row.cache_agree, row.cache_of);
        cell_time(&table, row.old_gone_ns, 1, row.old_gone_ns == 0 ? "none" : "-");
        cell_time(&table, row.age_ns, 0, "never");
        table_cell(&table, row.values[0] != '\0' ? row.values : "-");
        table_cell(&table, row.note);
    }
    strbuf_put(out, "\n");
    table_end(&table, out);
}

static struct prom_sample verdict_of(const struct dns_record_view *row)
{
    return prom_count((int64_t)row->verdict);
}

static struct prom_sample ttl_of(const struct dns_record_view *row)
{
    return (struct prom_sample){row->ttl_s >= 0, false, row->ttl_s};
}

static struct prom_sample auth_agree_of(const struct dns_record_view *row)
{
    return prom_count(row->auth_agree);
}

static struct prom_sample auth_of(const struct dns_record_view *row)
{
    return prom_count(row->auth_of);
}

static struct prom_sample cache_agree_of(const struct dns_record_view *row)
{
    return prom_count(row->cache_agree);
}

static struct prom_sample cache_of(const struct dns_record_view *row)
{
    return prom_count(row->cache_of);
}

static struct prom_sample old_of(const struct dns_record_view *row)
{
    return prom_age(row->old_gone_ns);
}

static struct prom_sample age_of(const struct dns_record_view *row)
{
    return prom_age(row->age_ns);
}

static const struct {
    const char *name, *help;
    const struct name_table *words;
    struct prom_sample (*read)(const struct dns_record_view *row);
} dns_metrics[] = {
    {"farshore_dns_verdict", "where users of a name are sent", &names_dns_verdict, verdict_of},
    {"farshore_dns_ttl_seconds", "as the zone's servers have it", NULL, ttl_of},
    {"farshore_dns_servers_agree", "servers of the zone that have its values", NULL, auth_agree_of},
    {"farshore_dns_servers", "servers of the zone", NULL, auth_of},
    {"farshore_dns_resolvers_agree", "resolvers that have its values", NULL, cache_agree_of},
    {"farshore_dns_resolvers", "resolvers that are asked", NULL, cache_of},
    {"farshore_dns_old_answers_gone_seconds", "until the last old answer has run out; 0: none",
     NULL, old_of},
    {"farshore_dns_age_seconds", "of the oldest answer that counts", NULL, age_of},
};

void status_prometheus_dns(const struct model *model, struct strbuf *out)
{
    for (size_t m = 0; m < sizeof(dns_metrics) / sizeof(dns_metrics[0]); m++) {
        prom_head(out, dns_metrics[m].name, dns_metrics[m].help, dns_metrics[m].words);
        for (uint32_t i = 0; i < view_dns_count(model); i++) {
            struct dns_record_view row;
            view_dns_record(model, i, &row);
            struct prom_labels labels = {{"name", "type", "provider", NULL},
                                         {row.name, row.type, row.provider, NULL}};
            prom_sample(out, dns_metrics[m].name, &labels, dns_metrics[m].read(&row));
        }
    }
}
