/*
 * status_servers.c - servers, the links between regions, and the meta group, in `status`.
 */
#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/health/view_two_regions.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/core/views/view_rescue.h"
#include "farshore/core/views/view_topology.h"
#include "section.h"

/* ---- servers ---- */

static void json_servers(const struct status_input *in, struct json_out *out)
{
    const struct model *model = in->model;
    json_open(out, "servers", '[');
    for (size_t i = 0; i < view_servers(model); i++) {
        struct server_view row;
        view_server(model, i, &row);
        json_open(out, NULL, '{');
        json_text(out, "name", row.name);
        json_text(out, "region", row.region);
        json_text(out, "state", name_of(&names_server_state, row.state));
        json_text(out, "version", row.version);
        json_age(out, "age_ms", row.age_ns);
        json_time(out, "since", row.since_at_ns);
        json_value(out, "connections", row.connections);
        json_value(out, "slow_consumers", row.slow_consumers);
        json_value(out, "mem_bytes", row.mem_bytes);
        json_bool(out, "lameduck", row.is_lameduck);
        json_bool(out, "via_other", row.is_via_other);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void text_servers(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    static const char *const heads[] = {"SERVER", "REGION", "STATE", "VERSION", ">RTT",
                                        ">CONNS", ">SLOW",  ">AGE",  "NOTE",    NULL};
    struct status_rows rows;
    rows_begin(&rows, in, heads);
    for (size_t i = 0; i < view_servers(model); i++) {
        struct server_view row;
        view_server(model, i, &row);
        if (!rows_take(&rows, row.state == SERVER_UP && !row.is_lameduck && !row.is_via_other)) {
            continue;
        }
        table_cell(&rows.table, row.name);
        table_cell(&rows.table, row.region);
        table_cell(&rows.table, name_of(&names_server_state, row.state));
        table_cell(&rows.table, row.version);
        cell_value(&rows.table, row.rtt_ns, duration_print_rtt);
        cell_value(&rows.table, row.connections, number_print_grouped);
        cell_value(&rows.table, row.slow_consumers, number_print_grouped);
        cell_age(&rows.table, row.age_ns);
        table_cell(&rows.table, row.is_meta_leader ? "meta leader"
                                : row.is_lameduck  ? "lame duck"
                                : row.is_via_other ? "via another region"
                                                   : "");
    }
    rows_end(&rows, "server", out);
}

static const struct metric server_metrics[] = {
    {"farshore_server_state", "State of the server", &names_server_state},
    {"farshore_server_answer_age_seconds", "Time since the server last responded", NULL},
    {"farshore_server_connections", "Client connections of the server", NULL},
    {"farshore_server_slow_consumers", "Slow consumers since the server started", NULL},
    {"farshore_server_memory_bytes", "Memory that the server uses", NULL},
    {0},
};

static struct metric_row read_server(const struct model *model, size_t i)
{
    struct server_view row;
    view_server(model, i, &row);
    return (struct metric_row){
        .labels = {{"server", "region"}, {row.name, row.region}},
        .samples = {prom_count((int64_t)row.state), prom_age(row.age_ns),
                    prom_value(row.connections, false), prom_value(row.slow_consumers, false),
                    prom_value(row.mem_bytes, false)},
    };
}

static void metrics_servers(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    status_metrics(model, server_metrics, view_servers(model), read_server, out);
}

/* Mirrors may be missing until every server has reported its streams. */
static void evaluate_servers(const struct model *model, struct judgement *out)
{
    for (size_t i = 0; i < view_servers(model); i++) {
        struct server_view server;
        view_server(model, i, &server);
        if (server.has_jetstream && server.state == SERVER_UP && !server.has_listed_streams) {
            status_raise(out, STATUS_UNKNOWN, "streams not read yet", "");
            return;
        }
    }
}

const struct status_section section_servers = {
    .json = json_servers,
    .text = text_servers,
    .metrics = metrics_servers,
    .judge = evaluate_servers,
};

/* ---- links ---- */

static void json_links(const struct status_input *in, struct json_out *out)
{
    const struct model *model = in->model;
    json_open(out, "links", '[');
    for (size_t i = 0; i < view_links(model); i++) {
        struct link_view row;
        view_link(model, i, &row);
        json_open(out, NULL, '{');
        json_text(out, "from", row.from);
        json_text(out, "to", row.to);
        json_text(out, "state", name_of(&names_link_state, row.state));
        json_int(out, "servers_up", row.servers_up);
        json_int(out, "servers", row.servers);
        json_value_ms(out, "rtt_ms", row.rtt_ns);
        json_time(out, "since", row.since_at_ns);
        json_int_or_null(out, "rtt_us", row.rtt_ns.trust != TRUST_UNKNOWN,
                         row.rtt_ns.number / NS_PER_US);
        json_value(out, "msgs_per_s", row.msgs_per_s);
        json_value(out, "pending_bytes", row.pending_bytes);
        json_int(out, "servers_known", row.servers_known);
        json_text(out, "kind", name_of(&names_link_kind, view_link_kind(model, i)));
        json_bool(out, "indirect", view_link_is_indirect(model, i));
        json_value(out, "bytes_per_s", row.bytes_per_s);
        json_value_ms(out, "backlog_ms", row.backlog_ns);
        json_tri(out, "congested", row.is_congested);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void text_links(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    static const char *const heads[] = {"LINK",    "STATE",    ">SEEN FOR", ">OUTBOUNDS", ">RTT",
                                        ">MSGS/S", ">BYTES/S", ">PENDING",  ">BACKLOG",   NULL};
    struct status_rows rows;
    char text[160];
    rows_begin(&rows, in, heads);
    for (size_t i = 0; i < view_links(model); i++) {
        struct link_view row;
        view_link(model, i, &row);
        if (!rows_take(&rows, link_severity(&row) == SEV_OK || view_link_is_indirect(model, i))) {
            continue;
        }
        snprintf(text, sizeof(text), "%s->%s", row.from, row.to);
        table_cell(&rows.table, text);
        table_cell(&rows.table, view_link_is_indirect(model, i) ? "not direct" : link_label(&row));
        cell_clock(&rows.table, row.shown_for_ns);
        cell_ratio(&rows.table, row.servers_up, row.servers);
        cell_value(&rows.table, row.rtt_ns, duration_print_rtt);
        cell_value(&rows.table, row.msgs_per_s, number_print_grouped);
        cell_value(&rows.table, row.bytes_per_s, number_print_short);
        cell_value(&rows.table, row.pending_bytes, number_print_short);
        cell_value(&rows.table, row.backlog_ns, duration_print_lag);
    }
    rows_end(&rows, "link", out);
}

static const struct metric link_metrics[] = {
    {"farshore_link_state", "State of the gateway link", &names_link_state},
    {"farshore_link_servers_up", "Servers with an outbound gateway to the other region", NULL},
    {"farshore_link_servers", "Responding servers at the link's source", NULL},
    {"farshore_link_rtt_seconds", "Median round-trip time of the outbound gateways", NULL},
    {"farshore_link_throughput_bytes_per_second", "Bytes that leave the outbound gateways", NULL},
    {"farshore_link_backlog_seconds", "How long a message waits on the worst outbound gateway",
     NULL},
    {"farshore_link_congested", "1 while that backlog stays at 5 s or more", NULL},
    {0},
};

static struct metric_row read_link(const struct model *model, size_t i)
{
    struct link_view row;
    view_link(model, i, &row);
    return (struct metric_row){
        .labels = {{"from", "to"}, {row.from, row.to}},
        .samples = {prom_count((int64_t)row.state), prom_count(row.servers_up),
                    prom_count(row.servers), prom_value(row.rtt_ns, true),
                    prom_value(row.bytes_per_s, false), prom_value(row.backlog_ns, true),
                    prom_tri(row.is_congested)},
    };
}

static void metrics_links(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    status_metrics(model, link_metrics, view_links(model), read_link, out);
}

/* An unknown link is reported only if its region responds; otherwise the region's verdict covers
 * it. */
/* A single sample has no backlog in seconds, but this much is 5 s of 50 Mbit/s. */
#define UNMEASURED_PENDING_BYTES 32000000

static void evaluate_links(const struct model *model, struct judgement *out)
{
    char what[VIEW_REASON_BYTES];
    for (size_t i = 0; i < view_links(model); i++) {
        struct link_view link;
        view_link(model, i, &link);
        if (severity_of_link(link.state) >= SEV_WARN) {
            snprintf(what, sizeof(what), "link %s->%s", link.from, link.to);
            status_raise(out, STATUS_WARNING, what, link_label(&link));
        } else if (link.state == LINK_UP && link.is_congested == TRI_UNKNOWN &&
                   link.pending_bytes.number >= UNMEASURED_PENDING_BYTES) {
            snprintf(what, sizeof(what), "link %s->%s", link.from, link.to);
            status_raise(out, STATUS_WARNING, what, "possibly congested: --for 15s measures it");
        } else if (link.state == LINK_UNKNOWN && status_region_answers(model, link.from) &&
                   !view_link_is_indirect(model, i)) {
            snprintf(what, sizeof(what), "link %s->%s", link.from, link.to);
            status_raise(out, STATUS_UNKNOWN, what, name_of(&names_link_state, link.state));
        }
    }
}

const struct status_section section_links = {
    .json = json_links,
    .text = text_links,
    .metrics = metrics_links,
    .judge = evaluate_links,
};

/* ---- the meta group ---- */

static void put_advice(struct json_out *out, const struct model *model)
{
    struct quorum_advice advice;
    view_quorum_advice(model, &advice);
    json_text(out, "advice", advice.text[0] != '\0' ? advice.text : NULL);
    json_tri(out, "has_rescue", advice.has_rescue);
}

static void put_rescue(struct json_out *out, const struct model *model)
{
    struct rescue_view rescue;
    view_rescue(model, &rescue);
    json_open(out, "rescue", '{');
    json_tri(out, "is_active", rescue.is_active);
    json_bool(out, "is_alarm", rescue.is_alarm);
    json_age(out, "left_ms", rescue.left_ns);
    json_bool(out, "is_timed", rescue.is_timed);
    json_close(out, '}');
}

static void json_meta(const struct status_input *in, struct json_out *out)
{
    const struct model *model = in->model;
    struct meta_view meta;
    view_meta(model, &meta);
    json_open(out, "meta", '{');
    json_text(out, "leader", meta.leader);
    json_text(out, "region", meta.leader_region);
    json_value(out, "size", meta.size);
    json_value(out, "alive", meta.alive);
    json_value(out, "quorum", meta.quorum);
    json_tri(out, "has_quorum", meta.has_quorum);
    json_open(out, "survives_loss_of", '{');
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        json_tri(out, region.name, view_meta_survives(model, i));
    }
    json_close(out, '}');
    json_bool(out, "two_regions_accepted", two_regions_are_accepted(model));
    json_text(out, "last_leader", meta.last_leader);
    json_age(out, "leader_age_ms", meta.leader_age_ns);
    put_advice(out, model);
    put_rescue(out, model);
    json_close(out, '}');
}

static void put_value(struct strbuf *out, struct value value)
{
    if (value.trust == TRUST_UNKNOWN) {
        strbuf_put(out, "?");
    } else {
        strbuf_put_i64(out, value.number);
    }
}

static void text_meta(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    static const char *const words[] = {"unknown", "no", "yes"};
    struct meta_view meta;
    view_meta(model, &meta);
    if (!view_has_system_account(model) || view_domains(model) > 0 || meta.is_absent) {
        return; /* status_topology.c lists the domains */
    }
    if (!status_is_verbose(in) && meta.has_quorum == TRI_YES) {
        return; /* the line "meta group:" says what matters */
    }
    strbuf_put(out, "\n");
    strbuf_printf(out, "JetStream meta: leader %s", meta.leader != NULL ? meta.leader : "unknown");
    if (meta.leader_region != NULL) {
        strbuf_printf(out, " in %s", meta.leader_region);
    } else if (meta.last_leader != NULL) {
        strbuf_printf(out, " (was %s)", meta.last_leader);
    }
    strbuf_put(out, ", peers up ");
    put_value(out, meta.alive);
    strbuf_put(out, " of ");
    put_value(out, meta.size);
    strbuf_put(out, ", quorum needs ");
    put_value(out, meta.quorum);
    strbuf_printf(out, ": %s\n",
                  meta.has_quorum == TRI_YES  ? "held"
                  : meta.has_quorum == TRI_NO ? "LOST"
                                              : "unknown");
    strbuf_put(out, "would survive the loss of:");
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view row;
        view_region(model, i, &row);
        strbuf_printf(out, "%s %s %s", i > 0 ? "," : "", row.name,
                      words[view_meta_survives(model, i)]);
    }
    strbuf_put(out, "\n");
}

static void metrics_meta(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    struct meta_view meta;
    struct rescue_view rescue;
    view_meta(model, &meta);
    view_rescue(model, &rescue);
    prom_single(out, "farshore_meta_size", "Peers of the JetStream meta group",
                prom_value(meta.size, false));
    prom_single(out, "farshore_meta_alive", "Meta group peers that are up",
                prom_value(meta.alive, false));
    prom_single(out, "farshore_meta_quorum", "Meta group peers that a quorum needs",
                prom_value(meta.quorum, false));
    prom_single(out, "farshore_meta_has_quorum", "1 if the meta group has a quorum",
                prom_tri(meta.has_quorum));
    prom_single(
        out, "farshore_meta_rescue_alarm",
        "1 if the quorum will end with its rescue, and no failover is in progress",
        (struct prom_sample){rescue.is_active != TRI_UNKNOWN, false, rescue.is_alarm ? 1 : 0});
    prom_single(out, "farshore_meta_rescue_left_seconds",
                "The longest that the active rescue of the meta quorum can still last",
                prom_age(rescue.left_ns));
    prom_single(out, "farshore_meta_two_regions_accepted",
                "1 if accept_two_regions is set, and a failover would leave a quorum that lasts",
                prom_tri(two_regions_are_accepted(model) ? TRI_YES : TRI_NO));
    prom_head(out, "farshore_meta_survives_loss",
              "1 if the quorum would survive the loss of the region", NULL);
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view row;
        view_region(model, i, &row);
        struct prom_labels labels = {{"region", NULL, NULL, NULL}, {row.name, NULL, NULL, NULL}};
        prom_sample(out, "farshore_meta_survives_loss", &labels,
                    prom_tri(view_meta_survives(model, i)));
    }
}

/* Without JetStream on any known server there is no quorum to report. */
static bool has_jetstream(const struct model *model)
{
    for (size_t i = 0; i < view_servers(model); i++) {
        struct server_view server;
        view_server(model, i, &server);
        if (server.has_jetstream) {
            return true;
        }
    }
    return false;
}

static void evaluate_meta(const struct model *model, struct judgement *out)
{
    struct meta_view meta;
    char what[VIEW_REASON_BYTES];
    view_meta(model, &meta);
    if (meta.has_quorum == TRI_UNKNOWN && has_jetstream(model) && !meta.is_absent) {
        status_raise(out, STATUS_UNKNOWN, "JetStream quorum unknown", "");
    }
    if (view_has_mixed_domains(model)) {
        bool is_refused = view_topology_refusal(model) != NULL;
        status_raise(out, is_refused ? STATUS_CRITICAL : STATUS_WARNING, MIXED_DOMAINS_CAUSE, "");
    }
    for (size_t i = 0; i < view_regions(model) && view_shares_quorum(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (view_meta_survives(model, i) == TRI_UNKNOWN && meta.has_quorum == TRI_YES) {
            snprintf(what, sizeof(what), "whether the quorum survives the loss of %s", region.name);
            status_raise(out, STATUS_UNKNOWN, what, "is not known yet");
        }
    }
}

const struct status_section section_meta = {
    .json = json_meta,
    .text = text_meta,
    .metrics = metrics_meta,
    .judge = evaluate_meta,
};

static void evaluate_survival(const struct model *, struct judgement *out)
{
    const struct problem *problem = problems_find(out->problems, &problem_survival);
    if (problem != NULL) {
        status_raise_problem(out, problem);
    }
}

const struct status_section section_survival = {.judge = evaluate_survival};
