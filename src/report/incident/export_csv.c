/*
 * export_csv.c - the numbers of a moment as rows for spreadsheets.
 *
 * Why:   long form (a row a field) fits every pivot table, whatever regions and streams there are.
 * Rules: RFC 4180: lines end with CR LF. Spreadsheets run what begins with = + - @ as a formula, and
 *        a stream's name comes from outside: such a text gets a quote before it. What is unknown is
 *        an empty cell and never 0.
 * See:   docs/reference/formats.md "Exports"; https://owasp.org/www-community/attacks/CSV_Injection
 */
#include "export_csv.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/advice/kube_overview.h"
#include "farshore/core/health/witness.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/core/views/view_dns.h"
#include "farshore/report/export.h"
#include "review_net_loss.h"

struct csv {
    struct strbuf *out;
    char time[DURATION_TEXT_BYTES];
    struct strbuf subject; /* as a cell */
};

/* East Asian spreadsheets also treat the full-width forms of these characters as a formula. */
static bool is_formula(const char *text)
{
    static const char *const begins[] = {
        "=", "+", "-", "@", "\xef\xbc\x9d", "\xef\xbc\x8b", "\xef\xbc\x8d", "\xef\xbc\xa0"};
    for (size_t i = 0; i < ARRAY_COUNT(begins); i++) {
        if (strncmp(text, begins[i], strlen(begins[i])) == 0) {
            return true;
        }
    }
    return false;
}

void csv_text(struct strbuf *out, const char *text)
{
    text = text != NULL ? text : "";
    bool is_quoted = strpbrk(text, "\",\r\n") != NULL;
    strbuf_put(out, is_quoted ? "\"" : "");
    strbuf_put(out, is_formula(text) ? "'" : "");
    for (; *text != '\0'; text++) {
        strbuf_put(out, *text == '"' ? "\"" : "");
        strbuf_put_char(out, *text);
    }
    strbuf_put(out, is_quoted ? "\"" : "");
}

static void begin_row(struct csv *csv, const char *field)
{
    strbuf_put(csv->out, csv->time);
    strbuf_put_char(csv->out, ',');
    strbuf_put_bytes(csv->out, csv->subject.text, csv->subject.length);
    strbuf_put_char(csv->out, ',');
    strbuf_put(csv->out, field);
    strbuf_put_char(csv->out, ',');
}

static void end_row(struct csv *csv, enum trust trust)
{
    strbuf_put_char(csv->out, ',');
    strbuf_put(csv->out, name_of(&names_trust, trust));
    strbuf_put(csv->out, "\r\n");
}

static void put_word(struct csv *csv, const char *field, const char *word)
{
    begin_row(csv, field);
    csv_text(csv->out, word);
    end_row(csv, word != NULL ? TRUST_OK : TRUST_UNKNOWN);
}

static void put_value(struct csv *csv, const char *field, struct value value)
{
    begin_row(csv, field);
    if (value.trust != TRUST_UNKNOWN) {
        strbuf_put_i64(csv->out, value.number);
    }
    end_row(csv, value.trust);
}

static void put_ms(struct csv *csv, const char *field, struct value value)
{
    value.number /= NS_PER_MS;
    put_value(csv, field, value);
}

static void put_count(struct csv *csv, const char *field, int64_t count, bool is_known)
{
    put_value(csv, field,
              (struct value){.number = count, .trust = is_known ? TRUST_OK : TRUST_UNKNOWN});
}

/* Set the subject cell, such as "mirror APP/EVENTS". The first part is always a literal. */
static void name_subject(struct csv *csv, const char *const *parts)
{
    TEXT_BUF(text);
    for (size_t i = 0; parts[i] != NULL; i++) {
        strbuf_put(&text, parts[i]);
    }
    strbuf_reset(&csv->subject);
    csv_text(&csv->subject, text.text);
}
#define SUBJECT(csv, ...) name_subject((csv), TEXT_PARTS(__VA_ARGS__))

static void put_regions(struct csv *csv, const struct model *model)
{
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        SUBJECT(csv, "region ", region.name);
        put_word(csv, "verdict", name_of(&names_verdict, region.verdict));
        put_count(csv, "servers_up", region.servers_up, view_has_system_account(model));
        put_count(csv, "servers", region.servers, view_has_system_account(model));
        put_value(csv, "clients", region.clients);
    }
}

static void put_servers(struct csv *csv, const struct model *model)
{
    for (size_t i = 0; i < view_servers(model); i++) {
        struct server_view server;
        view_server(model, i, &server);
        SUBJECT(csv, "server ", server.name);
        put_word(csv, "state", name_of(&names_server_state, server.state));
        server.rtt_ns.number /= NS_PER_US;
        put_value(csv, "rtt_us", server.rtt_ns);
        put_value(csv, "connections", server.connections);
        put_value(csv, "slow_consumers", server.slow_consumers);
        put_value(csv, "cpu_milli_pct", server.cpu_milli_pct);
        put_value(csv, "mem_bytes", server.mem_bytes);
    }
}

static void put_links(struct csv *csv, const struct model *model)
{
    for (size_t i = 0; i < view_links(model); i++) {
        struct link_view link;
        view_link(model, i, &link);
        SUBJECT(csv, "gateway ", link.from, "->", link.to);
        put_word(csv, "state", name_of(&names_link_state, link.state));
        link.rtt_ns.number /= NS_PER_US;
        put_value(csv, "rtt_us", link.rtt_ns);
        put_value(csv, "msgs_per_s", link.msgs_per_s);
        put_value(csv, "pending_bytes", link.pending_bytes);
    }
}

static void put_mirrors(struct csv *csv, const struct model *model)
{
    for (size_t i = 0; i < view_mirrors(model); i++) {
        struct mirror_view mirror;
        view_mirror(model, i, &mirror);
        SUBJECT(csv, "mirror ", mirror.account, "/", mirror.stream);
        put_word(csv, "state", name_of(&names_mirror_state, mirror.state));
        put_value(csv, "lag_msgs", mirror.lag_msgs);
        put_ms(csv, "lag_ms", mirror.lag_ns);
        put_ms(csv, "contact_ms", mirror.contact_ns);
        put_value(csv, "rate_per_s", mirror.rate_per_s);
        put_value(csv, "last_seq", mirror.last_seq);
        put_value(csv, "origin_last_seq", mirror.origin_last_seq);
        put_count(csv, "loss_low", mirror.loss.low, mirror.loss.is_known);
        put_count(csv, "loss_high", mirror.loss.high,
                  mirror.loss.is_known && mirror.loss.high >= 0);
    }
}

static void put_writes(struct csv *csv, const struct model *model)
{
    for (size_t i = 0; i < view_writes(model); i++) {
        struct write_view write;
        view_write(model, i, &write);
        char name[VIEW_QUALIFIED_BYTES];
        SUBJECT(csv, "writes ",
                view_qualified(write.is_repeated ? write.account : NULL, write.subject, name),
                " through ", write.via);
        put_word(csv, "result",
                 write.age_ns >= 0 ? name_of(&names_write_result, write.result) : NULL);
        put_word(csv, "stream", write.stream);
        put_count(csv, "rtt_us", write.rtt_ns / NS_PER_US, write.rtt_ns >= 0);
    }
}

static void put_dns(struct csv *csv, const struct model *model)
{
    for (uint32_t i = 0; i < view_dns_count(model); i++) {
        struct dns_record_view record;
        view_dns_record(model, i, &record);
        SUBJECT(csv, "dns ", record.name, " ", record.type);
        put_word(csv, "verdict", name_of(&names_dns_verdict, record.verdict));
        put_word(csv, "region", record.region);
        put_word(csv, "values", record.values[0] != '\0' ? record.values : NULL);
        put_count(csv, "ttl_s", record.ttl_s, record.ttl_s >= 0);
        put_count(csv, "servers_agree", record.auth_agree, true);
        put_count(csv, "servers", record.auth_of, true);
        put_count(csv, "resolvers_agree", record.cache_agree, true);
        put_count(csv, "resolvers", record.cache_of, true);
        put_count(csv, "old_gone_ms", record.old_gone_ns / NS_PER_MS, record.old_gone_ns >= 0);
    }
}

/* A count inherits its list's trust. It is unknown if negative or if the CRD is not installed. */
static void put_listed(struct csv *csv, const char *field, const struct kube_list_view *list,
                       int64_t count)
{
    bool is_known = count >= 0 && list->state != KUBE_LIST_NOT_INSTALLED;
    put_value(csv, field,
              (struct value){.number = count, .trust = is_known ? list->trust : TRUST_UNKNOWN});
}

static void put_cluster(struct csv *csv, const struct kube_view *view, bool is_standby)
{
    const struct kube_workloads_view *workloads = &view->workloads;
    int64_t backup_ns = view->velero.last_good_age_ns;
    begin_row(csv, "api");
    if (view->api.state != KUBE_API_UNKNOWN) {
        csv_text(csv->out, name_of(&names_kube_api_state, view->api.state));
    }
    end_row(csv, view->api.state != KUBE_API_UNKNOWN ? view->api.trust : TRUST_UNKNOWN);
    put_count(csv, "age_ms", view->age_ns / NS_PER_MS, view->age_ns >= 0);
    put_listed(csv, "nodes_ready", &view->nodes.list, view->nodes.ready);
    put_listed(csv, "nodes", &view->nodes.list, view->nodes.of);
    put_listed(csv, "workloads_ready", &workloads->list, workloads->ready);
    put_listed(csv, "workloads", &workloads->list, workloads->of);
    put_listed(csv, "pods_ready", &workloads->list, workloads->pods_ready);
    put_listed(csv, "pods", &workloads->list, workloads->pods);
    if (is_standby) {
        put_listed(csv, "workloads_missing", &workloads->list, workloads->missing_in_standby);
        put_listed(csv, "pods_to_start", &workloads->list, workloads->to_start);
    }
    put_listed(csv, "backup_age_ms", &view->velero.list,
               backup_ns < 0 ? -1 : backup_ns / NS_PER_MS);
    put_listed(csv, "apps_synced", &view->argocd.list, view->argocd.synced);
    put_listed(csv, "apps_healthy", &view->argocd.list, view->argocd.healthy);
    put_listed(csv, "apps", &view->argocd.list, view->argocd.of);
    put_listed(csv, "secrets_ready", &view->secrets.list, view->secrets.ready);
    put_listed(csv, "secrets_stale", &view->secrets.list, view->secrets.stale);
    put_listed(csv, "secrets", &view->secrets.list, view->secrets.of);
}

static void put_kubernetes(struct csv *csv, const struct model *model)
{
    struct kube_overview overview;
    struct kube_view view;
    if (!kube_overview_read(model, &overview)) {
        return;
    }
    for (size_t i = 0; i < view_regions(model); i++) {
        if (!view_kube(model, i, &view)) {
            continue;
        }
        SUBJECT(csv, "kubernetes ", view.region);
        put_cluster(csv, &view, i == overview.pair.standby);
        if (i == overview.pair.standby) {
            put_word(csv, "readiness",
                     overview.readiness != KUBE_STANDBY_UNKNOWN
                         ? name_of(&names_kube_readiness, overview.readiness)
                         : NULL);
        }
    }
}

static void put_meta(struct csv *csv, const struct model *model)
{
    struct meta_view meta;
    struct total_loss_view loss;
    view_meta(model, &meta);
    SUBJECT(csv, "meta group");
    put_word(csv, "leader", meta.leader);
    put_value(csv, "alive", meta.alive);
    put_value(csv, "size", meta.size);
    put_value(csv, "quorum", meta.quorum);
    view_total_loss(model, SIZE_MAX, &loss);
    SUBJECT(csv, "all mirrors");
    put_count(csv, "loss_low", loss.low, loss.mirrors > loss.unknown);
    put_count(csv, "loss_high", loss.high, loss.mirrors > loss.unknown && loss.high >= 0);
    put_count(csv, "loss_unknown", loss.unknown, true);
}

void csv_head(struct strbuf *out)
{
    strbuf_put(out, "time,subject,field,value,trust\r\n");
}

void csv_sample(const struct model *model, struct strbuf *out)
{
    struct csv csv = {.out = out};
    strbuf_init(&csv.subject, alloc_heap());
    (void)time_print_iso(csv.time, model_at_ns(model));
    put_regions(&csv, model);
    put_servers(&csv, model);
    put_links(&csv, model);
    put_mirrors(&csv, model);
    put_writes(&csv, model);
    put_dns(&csv, model);
    put_kubernetes(&csv, model);
    put_meta(&csv, model);
    out->has_failed = out->has_failed || csv.subject.has_failed;
    strbuf_destroy(&csv.subject);
}

/* ---- a series ---- */

struct series {
    int64_t next_ns;
    struct review review; /* for the net loss */
};

/* Write a sample and schedule the next one. Intervals without events (a suspend) are skipped. */
static void put_sample(struct export_job *job, const struct model *model)
{
    struct series *series = job->state;
    int64_t now_ns = model_mono_ns(model);
    csv_sample(model, &job->text);
    series->next_ns += ((now_ns - series->next_ns) / job->every_ns + 1) * job->every_ns;
}

enum fs_status export_csv_begin(struct export_job *job, const struct model *model, struct err *err)
{
    struct series *series = calloc(1, sizeof(*series));
    if (series == NULL || review_begin(&series->review, model) != ST_OK) {
        free(series);
        return err_set(err, ST_NO_MEMORY, "no memory for a series");
    }
    job->state = series;
    series->next_ns = model_mono_ns(model);
    csv_head(&job->text);
    put_sample(job, model);
    return ST_OK;
}

enum fs_status export_csv_take(struct export_job *job, const struct model *model,
                               const struct event *event, struct err *)
{
    struct series *series = job->state;
    review_take(&series->review, model, event);
    if (model_mono_ns(model) >= series->next_ns) {
        put_sample(job, model);
    }
    return ST_OK;
}

static void put_net_loss(struct csv *csv, const struct net_loss *loss, bool lacks_events)
{
    for (enum net_part part = 0; part < NET_PARTS; part++) {
        char field[32];
        (void)snprintf(field, sizeof(field), "%.20s_low", name_of(&names_net_part, part));
        put_count(csv, field, loss->parts[part].low, true);
        (void)snprintf(field, sizeof(field), "%.20s_high", name_of(&names_net_part, part));
        put_count(csv, field, loss->parts[part].high, loss->parts[part].high >= 0);
    }
    put_word(csv, "final", loss->is_final && !lacks_events ? "true" : "false");
}

/* The last rows have the net loss of each failover. */
void export_csv_end(struct export_job *job, const struct model *model)
{
    AUTO_FREE struct series *series = job->state;
    struct csv csv = {.out = &job->text};
    strbuf_init(&csv.subject, alloc_heap());
    (void)time_print_iso(csv.time, model_at_ns(model));
    review_end(&series->review, model);
    for (size_t i = 0; i < series->review.incident_tally.count; i++) {
        const struct review_incident *incident = &series->review.incidents[i];
        struct net_loss loss;
        if (incident->failover != NULL && review_net_loss(&series->review, incident, &loss)) {
            SUBJECT(&csv, "net loss ", incident->failover->run);
            put_net_loss(&csv, &loss, job->lost > 0);
        }
    }
    strbuf_destroy(&csv.subject);
    review_destroy(&series->review);
}
