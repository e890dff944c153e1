/*
 * status_regions.c - regions, their health signals (witnesses) and our own link, in `status`.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/events/outage_record.h"
#include "farshore/core/health/witness.h"
#include "farshore/core/views/view_account_api.h"
#include "section.h"

/* ---- witnesses ---- */

static void put_witness(struct json_out *out, const struct witness_view *row)
{
    json_open(out, NULL, '{');
    json_text(out, "name", row->name);
    json_text(out, "class", name_of(&names_witness_class, row->class));
    json_text(out, "says", name_of(&names_witness_says, row->says));
    json_age(out, "age_ms", row->age_ns);
    json_text(out, "detail", row->detail);
    json_text(out, "id", row->id);
    json_age(out, "life_age_ms", row->life_age_ns);
    json_bool(out, "dissent", row->is_dissent);
    json_close(out, '}');
}

static void put_witnesses(struct json_out *out, const struct model *model, size_t region)
{
    struct witness_view rows[WITNESSES_MOST];
    size_t count = view_witnesses(model, region, rows);
    json_open(out, "witnesses", '[');
    for (size_t i = 0; i < count; i++) {
        put_witness(out, &rows[i]);
    }
    json_close(out, ']');
}

static void put_controls(struct json_out *out, const struct model *model)
{
    struct witness_view rows[CONTROLS_MOST];
    size_t count = view_controls(model, rows);
    json_open(out, "controls", '[');
    for (size_t i = 0; i < count; i++) {
        put_witness(out, &rows[i]);
    }
    json_close(out, ']');
}

/* The ids of the witnesses that contradict the verdict. */
static void put_dissent(struct json_out *out, const struct model *model, size_t region)
{
    struct witness_view rows[WITNESSES_MOST];
    size_t count = view_witnesses(model, region, rows);
    json_open(out, "dissent", '[');
    for (size_t i = 0; i < count; i++) {
        if (rows[i].is_dissent) {
            json_text(out, NULL, rows[i].id);
        }
    }
    json_close(out, ']');
}

static void put_fence(struct json_out *out, const struct model *model, size_t region)
{
    struct fence_view fence;
    view_fence(model, region, &fence);
    json_open(out, "fence", '{');
    json_text(out, "window", name_of(&names_fence_window, fence.window));
    json_age(out, "left_ms", fence.left_ns);
    json_close(out, '}');
}

static void put_verdict(struct json_out *out, const struct model *model, size_t region)
{
    struct verdict_view row;
    view_verdict(model, region, &row);
    json_text(out, "confidence", name_of(&names_confidence, row.confidence));
    json_int(out, "agree", row.agree);
    json_int(out, "of", row.of);
    put_dissent(out, model, region);
    json_text(out, "change", row.change[0] != '\0' ? row.change : NULL);
    json_age(out, "hold_left_ms", row.hold_left_ns);
    json_age(out, "clear_left_ms", row.clear_left_ns);
    json_age(out, "silent_ms", row.silent_ns);
    struct death_view death = {.at_ns = 0};
    (void)view_death(model, region, &death);
    json_time(out, "died_at", death.at_ns);
    json_text(out, "recorded_by", death.host);
    put_fence(out, model, region);
}

static void print_witness_rows(struct table *table, const char *region,
                               const struct witness_view *rows, size_t count)
{
    static const char kubernetes[] = "kubernetes ";
    char says[CELL_BYTES];
    for (size_t i = 0; i < count; i++) {
        table_cell(table, region);
        table_cell(table, rows[i].id);
        table_cell(table, name_of(&names_witness_class, rows[i].class));
        table_cell(table, rows[i].name);
        (void)snprintf(says, sizeof(says), "%s%s", name_of(&names_witness_says, rows[i].says),
                       rows[i].is_dissent ? " (!)" : "");
        table_cell(table, says);
        cell_age(table, rows[i].age_ns);
        if (strncmp(rows[i].name, kubernetes, strlen(kubernetes)) == 0) {
            table_cell(table, "-"); /* an API server never counts as a sign of life */
        } else {
            cell_age(table, rows[i].life_age_ns);
        }
        table_cell(table, rows[i].detail);
    }
}

static void print_witnesses(const struct model *model, struct strbuf *out)
{
    static const char *const heads[] = {"REGION", "ID",          "CLASS",  "SIGNAL", "STATE",
                                        ">AGE",   ">LAST ALIVE", "DETAIL", NULL};
    struct witness_view rows[WITNESSES_MOST];
    struct table table;
    table_begin(&table, heads);
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        print_witness_rows(&table, region.name, rows, view_witnesses(model, i, rows));
    }
    print_witness_rows(&table, "(local)", rows, view_controls(model, rows));
    table_end(&table, out);
}

static void print_verdicts(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    const char *before = "\n";
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        struct verdict_view row;
        view_region(model, i, &region);
        view_verdict(model, i, &row);
        if ((row.of == 0 && row.change[0] == '\0') ||
            (!status_is_verbose(in) && region.verdict == VERDICT_OK)) {
            continue;
        }
        strbuf_printf(out, "%s%s: confidence %s", before, region.name,
                      name_of(&names_confidence, row.confidence));
        before = "";
        if (row.of > 0) {
            strbuf_printf(out, ", %u of %u signals agree%s%s", row.agree, row.of,
                          row.dissent[0] != '\0' ? ", disagreeing: " : "", row.dissent);
        }
        if (row.change[0] != '\0') {
            strbuf_printf(out, "; changes with: %s", row.change);
        }
        strbuf_put(out, "\n");
    }
}

/* Does any region have a witness, or our own link a control? */
static bool has_evidence(const struct model *model)
{
    struct witness_view rows[WITNESSES_MOST];
    bool has_any = view_controls(model, rows) > 0;
    for (size_t i = 0; i < view_regions(model) && !has_any; i++) {
        has_any = view_witnesses(model, i, rows) > 0;
    }
    return has_any;
}

static void text_verdicts(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    if (has_evidence(model)) {
        print_verdicts(in, out);
        if (status_is_verbose(in)) {
            strbuf_put(out, "\n");
            print_witnesses(model, out);
        }
    }
}

static const struct metric verdict_metrics[] = {
    {"farshore_region_confidence", "Confidence in the region's verdict", &names_confidence},
    {"farshore_region_witnesses_agree", "Health signals that agree with the verdict", NULL},
    {"farshore_region_witnesses", "Health signals that report a state", NULL},
    {"farshore_region_hold_left_seconds", "Time until the region is DOWN if it stays silent", NULL},
    {0},
};

static struct metric_row read_verdict(const struct model *model, size_t i)
{
    struct verdict_view row;
    struct region_view region;
    view_region(model, i, &region);
    view_verdict(model, i, &row);
    return (struct metric_row){
        .labels = {{"region", "role"}, {region.name, name_of(&names_region_role, region.role)}},
        .samples = {prom_count((int64_t)row.confidence), prom_count(row.agree), prom_count(row.of),
                    prom_age(row.hold_left_ns)},
    };
}

/* The label is the witness's name, because its id is only a position in a list. */
static void put_witness_metrics(const struct model *model, struct strbuf *out)
{
    struct witness_view rows[WITNESSES_MOST];
    prom_head(out, "farshore_witness_says", "What a health signal reports about the region",
              &names_witness_says);
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        size_t count = view_witnesses(model, i, rows);
        for (size_t w = 0; w < count; w++) {
            struct prom_labels labels = {
                {"region", "witness", "class", NULL},
                {region.name, rows[w].name, name_of(&names_witness_class, rows[w].class), NULL}};
            prom_sample(out, "farshore_witness_says", &labels, prom_count((int64_t)rows[w].says));
        }
    }
    prom_head(out, "farshore_control_says", "What a control of farshore's own connection reports",
              &names_witness_says);
    size_t count = view_controls(model, rows);
    for (size_t i = 0; i < count; i++) {
        struct prom_labels labels = {{"control", NULL, NULL, NULL},
                                     {rows[i].name, NULL, NULL, NULL}};
        prom_sample(out, "farshore_control_says", &labels, prom_count((int64_t)rows[i].says));
    }
}

static void metrics_verdicts(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    status_metrics(model, verdict_metrics, view_regions(model), read_verdict, out);
    prom_head(out, "farshore_region_fence_window",
              "Whether the region's streams can still be fenced", &names_fence_window);
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        struct fence_view fence;
        view_region(model, i, &region);
        view_fence(model, i, &fence);
        struct prom_labels labels = {{"region", NULL, NULL, NULL}, {region.name, NULL, NULL, NULL}};
        prom_sample(out, "farshore_region_fence_window", &labels,
                    prom_count((int64_t)fence.window));
    }
    put_witness_metrics(model, out);
}

const struct status_section section_verdicts = {
    .text = text_verdicts,
    .metrics = metrics_verdicts,
};

/* ---- regions ---- */

/* Which regions hold origins, and which only mirrors: bit i is region i. */
struct active {
    uint64_t origins, mirrors;
};

static uint64_t region_bit(const struct model *model, const char *region)
{
    for (size_t i = 0; region != NULL && i < view_regions(model) && i < 64; i++) {
        struct region_view row;
        view_region(model, i, &row);
        if (text_equal(row.name, region)) {
            return UINT64_C(1) << i;
        }
    }
    return 0;
}

static void find_active(const struct model *model, struct active *out)
{
    const char *last[2] = {NULL, NULL};
    uint64_t bits[2] = {0, 0};
    out->origins = 0;
    out->mirrors = 0;
    for (size_t i = 0; i < view_mirrors(model); i++) {
        struct mirror_view row;
        view_mirror(model, i, &row);
        if (!text_equal(row.origin_region, last[0])) {
            last[0] = row.origin_region;
            bits[0] = region_bit(model, last[0]);
        }
        if (!text_equal(row.region, last[1])) {
            last[1] = row.region;
            bits[1] = region_bit(model, last[1]);
        }
        out->origins |= bits[0];
        out->mirrors |= bits[1];
    }
}

static void json_regions(const struct status_input *in, struct json_out *out)
{
    const struct model *model = in->model;
    struct active active;
    find_active(model, &active);
    json_open(out, "regions", '[');
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view row;
        view_region(model, i, &row);
        uint64_t bit = i < 64 ? UINT64_C(1) << i : 0;
        enum tri is_active = (active.origins & bit) != 0   ? TRI_YES
                             : (active.mirrors & bit) != 0 ? TRI_NO
                                                           : TRI_UNKNOWN;
        json_open(out, NULL, '{');
        json_text(out, "name", row.name);
        json_text(out, "role", name_of(&names_region_role, row.role));
        json_tri(out, "active", is_active);
        json_text(out, "verdict", name_of(&names_verdict, row.verdict));
        json_time(out, "since", row.since_at_ns);
        json_age(out, "for_ms", row.for_ns);
        put_witnesses(out, model, i);
        json_text(out, "reason", row.reason);
        json_int_or_null(out, "servers_up", view_has_system_account(model), row.servers_up);
        json_int_or_null(out, "servers", view_has_system_account(model), row.servers);
        json_value(out, "clients", row.shown_clients);
        json_bool(out, "clients_include_own", row.shows_own_clients);
        json_text(out, "connection", name_of(&names_conn_state, row.conn));
        json_text(out, "connection_reason", row.conn_reason);
        json_text(out, "via", row.via);
        json_age(out, "streams_interval_ms", row.streams_interval_ns);
        json_bool(out, "slowed", row.is_slowed);
        put_verdict(out, model, i);
        json_age(out, "handed_on_ms", row.past_ns);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void print_regions(const struct model *model, struct strbuf *out)
{
    static const char *const heads[] = {"REGION",   "ROLE",     "VERDICT", ">SEEN FOR",
                                        ">SERVERS", ">CLIENTS", "WHY",     NULL};
    struct table table;
    table_begin(&table, heads);
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view row;
        view_region(model, i, &row);
        table_cell(&table, row.name);
        table_cell(&table, name_of(&names_region_role, row.role));
        table_cell(&table, name_of(&names_verdict, row.verdict));
        cell_clock(&table, row.for_ns);
        if (view_has_system_account(model)) {
            cell_ratio(&table, row.servers_up, row.servers);
        } else {
            table_cell(&table, "n/a");
        }
        cell_value(&table, row.shown_clients, number_print_grouped);
        table_cell(&table, row.reason);
    }
    table_end(&table, out);
}

static void text_regions(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (region.conn_reason != NULL) {
            strbuf_printf(out, "my connection to %s: %s (%s)\n", region.name,
                          name_of(&names_conn_state, region.conn), region.conn_reason);
        }
    }
    strbuf_put(out, "\n");
    print_regions(model, out);
}

static const struct metric region_metrics[] = {
    {"farshore_region_verdict", "Verdict on the region", &names_verdict},
    {"farshore_region_verdict_for_seconds", "Time since the region's verdict last changed", NULL},
    {"farshore_region_servers_up", "Servers of the region that respond", NULL},
    {"farshore_region_servers", "Known servers of the region", NULL},
    {"farshore_region_clients", "Client connections in the region, without those of farshore",
     NULL},
    {"farshore_region_connection_up", "State of farshore's connection to the region", NULL},
    {0},
};

static struct metric_row read_region(const struct model *model, size_t i)
{
    struct region_view row;
    view_region(model, i, &row);
    return (struct metric_row){
        .labels = {{"region", "role"}, {row.name, name_of(&names_region_role, row.role)}},
        .samples = {prom_count((int64_t)row.verdict),
                    prom_age(row.for_ns),
                    {view_has_system_account(model), false, row.servers_up},
                    {view_has_system_account(model), false, row.servers},
                    prom_value(row.shown_clients, false),
                    {row.is_configured, false, row.conn == CONN_UP}},
    };
}

static void metrics_regions(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    status_metrics(model, region_metrics, view_regions(model), read_region, out);
}

static void evaluate_regions(const struct model *model, struct judgement *out)
{
    for (size_t i = 0; i < view_regions(model); i++) {
        if (view_region_responds(model, i)) {
            return;
        }
    }
    status_raise(out, STATUS_UNKNOWN, "no configured region responds", "");
}

const struct status_section section_regions = {
    .json = json_regions,
    .text = text_regions,
    .metrics = metrics_regions,
    .judge = evaluate_regions,
};

/* ---- our own link ---- */

static void json_own_link(const struct status_input *in, struct json_out *out)
{
    const struct model *model = in->model;
    struct session_view session;
    view_session(model, &session);
    json_open(out, "own_link", '{');
    json_text(out, "state", name_of(&names_verdict, session.own_link));
    json_int(out, "connections_up", session.connections_up);
    json_int(out, "connections", session.connections_all);
    put_controls(out, model);
    json_close(out, '}');
}

/* Runs after the regions, because a region that is down also breaks our connection to it. */
static void evaluate_own_link(const struct model *model, struct judgement *out)
{
    struct witness_view controls[CONTROLS_MOST];
    char what[VIEW_REASON_BYTES] = "my connection is DEGRADED";
    size_t count = view_controls(model, controls);
    size_t failing = 0;
    struct session_view session;
    view_session(model, &session);
    for (size_t i = 0; i < count; i++) {
        if (controls[i].says == SAYS_SILENT || controls[i].says == SAYS_SICK) {
            snprintf(what, sizeof(what), "my connection is DEGRADED: %s %s", controls[i].name,
                     name_of(&names_witness_says, controls[i].says));
            failing++;
        }
    }
    if (failing > 1) {
        snprintf(what, sizeof(what), "my connection is DEGRADED: %zu of %zu controls fail", failing,
                 count);
    }
    if (session.own_link == VERDICT_DEGRADED) {
        status_raise(out, STATUS_WARNING, what, "");
    } else if (session.own_link == VERDICT_UNKNOWN) {
        status_raise(out, STATUS_UNKNOWN, "the state of my connection is not known yet", "");
    }
}

const struct status_section section_own_link = {
    .json = json_own_link,
    .judge = evaluate_own_link,
};
