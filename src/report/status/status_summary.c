/*
 * status_summary.c - the exit code with its reason, and the model's overflow counts, in `status`.
 */
#include <stdio.h>

#include "farshore/base/duration.h"
#include "section.h"

/* ---- the summary ---- */

static void json_summary(const struct status_input *in, struct json_out *out)
{
    struct session_view session;
    view_session(in->model, &session);
    json_age(out, "data_age_ms", session.data_age_ns);
    json_int(out, "exit_code", (int64_t)in->result->code);
    json_text(out, "summary", in->result->why);
}

static void text_summary(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    struct session_view session;
    char when[DURATION_TEXT_BYTES] = "-";
    char age[DURATION_TEXT_BYTES] = "never";
    view_session(model, &session);
    if (model_at_ns(model) > 0) {
        time_print_iso(when, model_at_ns(model));
    }
    if (session.data_age_ns >= 0) {
        size_t length = duration_print_lag(age, session.data_age_ns);
        snprintf(age + length, sizeof(age) - length, " old");
    }
    strbuf_printf(out, "%s  %s  data %s\n", when, session.context != NULL ? session.context : "-",
                  age);
    if (status_is_verbose(in) || session.own_link != VERDICT_OK) {
        strbuf_printf(out, "my connection: %s (%u of %u connections up)\n",
                      name_of(&names_verdict, session.own_link), session.connections_up,
                      session.connections_all);
    }
}

static void metrics_summary(const struct status_input *in, struct strbuf *out)
{
    struct session_view session;
    view_session(in->model, &session);
    struct prom_labels info = {{"version", "config", NULL, NULL},
                               {session.version, session.context, NULL, NULL}};
    prom_head(out, "farshore_info",
              "The farshore version and configuration that produced these metrics", NULL);
    prom_sample(out, "farshore_info", &info, prom_count(1));
    prom_single(out, "farshore_status",
                "Exit code of status: 0 OK, 1 warning, 2 critical, 3 unknown",
                prom_count((int64_t)in->result->code));
    prom_head(out, "farshore_own_link", "Verdict on farshore's own connection", &names_verdict);
    prom_sample(out, "farshore_own_link", NULL, prom_count((int64_t)session.own_link));
    prom_single(out, "farshore_own_connections_up", "Connections of farshore that are up",
                prom_count(session.connections_up));
    prom_single(out, "farshore_own_connections", "Connections of farshore, one for each region",
                prom_count(session.connections_all));
    prom_single(out, "farshore_data_age_seconds", "Time since any server responded",
                prom_age(session.data_age_ns));
    prom_single(out, "farshore_objective_rpo_seconds", "The configuration's objectives.rpo",
                (struct prom_sample){session.rpo_ns > 0, true, session.rpo_ns});
    prom_single(out, "farshore_objective_lag_warn_seconds",
                "The configuration's objectives.lag_warn",
                (struct prom_sample){in->result->lag_warn_ns > 0, true, in->result->lag_warn_ns});
}

/* Runs first: a connection or credentials failure is the cause of all other unknowns. */
static void evaluate_summary(const struct model *model, struct judgement *out)
{
    char what[VIEW_REASON_BYTES * 2];
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (region.login_fault != NULL) {
            snprintf(what, sizeof(what), "nats.view of %s: %s", region.name, region.login_fault);
            status_raise(out, STATUS_UNKNOWN, what, "");
        }
    }
    if (out->is_blind) {
        status_raise(out, STATUS_UNKNOWN,
                     "my connection is down: the state of all regions is unknown", "");
    }
}

const struct status_section section_summary = {
    .json = json_summary,
    .text = text_summary,
    .metrics = metrics_summary,
    .judge = evaluate_summary,
};

/* ---- overflow ---- */

static void json_overflow(const struct status_input *in, struct json_out *out)
{
    struct model_overflow lost = model_overflow(in->model);
    json_open(out, "overflow", '{');
    json_int(out, "regions", (int64_t)lost.regions);
    json_int(out, "servers", (int64_t)lost.servers);
    json_int(out, "streams", (int64_t)lost.streams);
    json_int(out, "mirrors", (int64_t)lost.mirrors);
    json_int(out, "probes", (int64_t)lost.probes);
    json_int(out, "texts", (int64_t)lost.texts);
    json_int(out, "memory", (int64_t)lost.memory);
    json_int(out, "queue", (int64_t)lost.queue);
    json_int(out, "dns", (int64_t)lost.dns);
    json_close(out, '}');
}

static void text_overflow(const struct status_input *in, struct strbuf *out)
{
    struct model_overflow lost = model_overflow(in->model);
    if (lost.regions + lost.servers + lost.streams + lost.mirrors + lost.probes + lost.dns +
            lost.texts + lost.memory + lost.queue ==
        0) {
        return;
    }
    strbuf_printf(
        out,
        "\n"
        "over capacity, not tracked: %llu regions, %llu servers, %llu streams, %llu mirrors, %llu "
        "probes, %llu DNS rows, %llu raw texts; %llu allocations failed, %llu events dropped\n",
        (unsigned long long)lost.regions, (unsigned long long)lost.servers,
        (unsigned long long)lost.streams, (unsigned long long)lost.mirrors,
        (unsigned long long)lost.probes, (unsigned long long)lost.dns,
        (unsigned long long)lost.texts, (unsigned long long)lost.memory,
        (unsigned long long)lost.queue);
}

static void metrics_overflow(const struct status_input *in, struct strbuf *out)
{
    struct model_overflow lost = model_overflow(in->model);
    prom_single(out, "farshore_overflow_rows", "Rows dropped for lack of capacity since the start",
                prom_count((int64_t)(lost.regions + lost.servers + lost.streams + lost.mirrors +
                                     lost.probes + lost.dns + lost.texts + lost.memory)));
    prom_single(out, "farshore_dropped_events", "Events dropped before they reached the model",
                prom_count((int64_t)lost.queue));
}

static void evaluate_overflow(const struct model *model, struct judgement *out)
{
    struct model_overflow lost = model_overflow(model);
    uint64_t all = lost.regions + lost.servers + lost.streams + lost.mirrors + lost.probes +
                   lost.dns + lost.texts + lost.memory + lost.queue;
    if (all > 0) {
        status_raise(out, STATUS_WARNING, "some data was dropped: see overflow", "");
    }
}

const struct status_section section_overflow = {
    .json = json_overflow,
    .text = text_overflow,
    .metrics = metrics_overflow,
    .judge = evaluate_overflow,
};
