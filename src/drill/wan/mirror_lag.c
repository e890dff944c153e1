/*
 * mirror_lag.c - the drill mirror-lag: lag and RPO at rising rates, on a free and on a narrow link.
 *
 * Each rate starts without a backlog, so that the lag's growth belongs to that rate alone.
 * See: docs/tasks/drills.md "mirror-lag"
 */
#include <stdio.h>

#include "level.h"
#include "outlook.h"

#define LINK "rg1-rg2"
#define NORMAL_PER_S 100
#define RATES_MAX 4
#define SETTLE_NS (2 * NS_PER_S) /* until the samples are those of the new rate */
#define WINDOW_NS (10 * NS_PER_S)
#define NORMAL_TRIES 3

/* A message takes about 460 bytes on a gateway, so the link carries 2.7 times the normal rate. */
#define NARROW_BYTES_PER_MESSAGE 1250

struct link_plan {
    const char *name;
    bool is_narrow;
    int rates_per_s[RATES_MAX]; /* the first is the normal rate */
    size_t rate_count;
};

static const struct link_plan free_link = {"free", false, {NORMAL_PER_S, 400, 1600}, 3};
static const struct link_plan narrow_link = {"narrow", true, {NORMAL_PER_S, 200, 400, 800}, 4};

struct mirror_lag {
    struct level_feed feed;
    struct level level;
    int64_t normal_per_s; /* of all accounts together */
};

static const struct drill_column columns[] = {
    {"link", "link", DRILL_TEXT},
    {"requested_per_s", "requested", DRILL_PER_S},
    {"achieved_per_s", "achieved", DRILL_PER_S},
    {"lag_msgs", "lag in messages", DRILL_COUNT},
    {"lag_ms", "lag in time", DRILL_TIME},
    {"growth_msgs_per_s", "growth in messages", DRILL_PER_S},
    {"growth_per_minute_ms", "growth per minute", DRILL_TIME},
    {"rpo_ms", "RPO", DRILL_TIME},
    {"objective", "RPO objective", DRILL_TEXT},
    {0},
};

static void add_row(struct drill *drill, const struct link_plan *link, const struct window *window,
                    const struct outlook *outlook)
{
    char after[DRILL_VALUE_BYTES], text[DRILL_CELL_BYTES];
    bool is_projected = outlook->kind == OUTLOOK_WILL_BREAK;
    (void)snprintf(
        text, sizeof(text), "%s%s%s", outlook_text(outlook->kind), is_projected ? " after " : "",
        is_projected ? drill_value_text(after, DRILL_TIME, outlook->breaks_after_ns) : "");
    const struct drill_cell cells[] = {
        drill_text_cell(link->name),
        {.value = outlook->requested_per_s},
        {.value = outlook->achieved_per_s},
        {.value = window->max_lag_msgs},
        {.value = window->max_lag_ns},
        {.value = outlook->growth_msgs_per_s},
        {.value = outlook->growth_ns_per_s < 0 ? DRILL_UNKNOWN : 60 * outlook->growth_ns_per_s},
        {.value = window->max_rpo_ns},
        drill_text_cell(text),
    };
    drill_table_add(drill_table(drill->report, "rates", "Lag at each rate", columns), cells);
    drill_log(drill, "%-9s %lld messages per second: %s", "", (long long)outlook->requested_per_s,
              text);
}

static int64_t narrow_bytes_per_s(const struct drill *drill)
{
    const struct mirror_lag *own = drill->own;
    return own->normal_per_s * NARROW_BYTES_PER_MESSAGE;
}

/* bytes_per_s 0 is a free link. */
static enum fs_status set_load(struct drill *drill, int rate_per_s, int64_t bytes_per_s,
                               struct err *err)
{
    char rate[NUMBER_TEXT_BYTES], bytes[NUMBER_TEXT_BYTES];
    (void)number_print_i64(rate, rate_per_s);
    (void)number_print_i64(bytes, bytes_per_s);
    TRY(drill_fault(drill, err, "rate", rate, NULL));
    return drill_fault(drill, err, "bandwidth", LINK, bytes, NULL);
}

static enum fs_status drain_backlog(struct drill *drill, int64_t *took_ns, struct err *err)
{
    TRY(set_load(drill, NORMAL_PER_S, 0, err));
    return level_await_recovery(drill, took_ns, err);
}

static enum fs_status try_rate(struct drill *drill, const struct link_plan *link, int rate_per_s,
                               struct outlook *out, struct err *err)
{
    struct mirror_lag *own = drill->own;
    TRY(drain_backlog(drill, NULL, err));
    TRY(set_load(drill, rate_per_s, link->is_narrow ? narrow_bytes_per_s(drill) : 0, err));
    drill_pause(&drill->runner, SETTLE_NS);
    TRY(level_watch(drill, &own->feed, WINDOW_NS, &own->level, err));
    *out = outlook_evaluate(&own->level.window, own->level.writes.requested_per_s,
                            own->level.writes.achieved_per_s, drill_objective(drill, "rpo").value);
    return ST_OK;
}

static bool is_unmeasured(const struct outlook *outlook)
{
    return outlook->kind == OUTLOOK_UNKNOWN || outlook->kind == OUTLOOK_RATE_NOT_REACHED;
}

/* The drill's result depends on the normal rate, so a busy machine gets several tries. */
static enum fs_status measure_normal_rate(struct drill *drill, struct drill_phase *phase,
                                          const struct link_plan *link, struct outlook *out,
                                          struct err *err)
{
    const struct mirror_lag *own = drill->own;
    for (int i = 0; i < NORMAL_TRIES && is_unmeasured(out); i++) {
        TRY(try_rate(drill, link, NORMAL_PER_S, out, err));
    }
    add_row(drill, link, &own->level.window, out);
    if (is_unmeasured(out)) {
        return drill_cannot_measure(
            drill, err, "%s at the normal rate in %d tries; run the drill on a less busy machine",
            out->kind == OUTLOOK_UNKNOWN ? "the lag was unknown" : "the workload did not publish",
            NORMAL_TRIES);
    }
    drill_measure(drill->report, phase,
                  (struct drill_measurement){.name = "RPO at the normal rate",
                                             .value = own->level.window.max_rpo_ns,
                                             .objective = drill_objective(drill, "rpo")});
    return ST_OK;
}

static void report_link(struct drill *drill, struct drill_phase *phase,
                        const struct link_plan *link, const struct outlook *rates)
{
    const struct outlook *held = outlook_last_held(rates, link->rate_count);
    const struct outlook *broken = outlook_first_break(rates, link->rate_count);
    char summary[DRILL_TEXT_BYTES], bandwidth[DRILL_VALUE_BYTES];
    outlook_summarize(rates, link->rate_count, summary);
    drill_note(phase, "the RPO objective %s", summary);
    if (link->is_narrow) {
        drill_conclude(drill->report, "On a link of %s, it %s.",
                       drill_value_text(bandwidth, DRILL_BYTES_PER_S, narrow_bytes_per_s(drill)),
                       summary);
    } else {
        drill_conclude(drill->report, "On a free link, the RPO objective %s.", summary);
    }
    drill_measure(drill->report, phase,
                  (struct drill_measurement){.name = "highest rate that held",
                                             .value = held != NULL ? held->requested_per_s : 0,
                                             .unit = DRILL_PER_S,
                                             .better = DRILL_HIGHER});
    if (broken != NULL) {
        drill_measure(drill->report, phase,
                      (struct drill_measurement){.name = "rate that breaks the RPO",
                                                 .value = outlook_rate_per_s(broken),
                                                 .unit = DRILL_PER_S,
                                                 .better = DRILL_HIGHER});
    }
}

static enum fs_status run_link(struct drill *drill, struct drill_phase *phase,
                               const struct link_plan *link, struct err *err)
{
    const struct mirror_lag *own = drill->own;
    struct outlook rates[RATES_MAX] = {{.kind = OUTLOOK_UNKNOWN}};
    TRY(measure_normal_rate(drill, phase, link, &rates[0], err));
    for (size_t i = 1; i < link->rate_count; i++) {
        TRY(try_rate(drill, link, link->rates_per_s[i], &rates[i], err));
        add_row(drill, link, &own->level.window, &rates[i]);
    }
    report_link(drill, phase, link, rates);
    if (rates[0].kind == OUTLOOK_WILL_BREAK) {
        return err_set(err, ST_REFUSED,
                       "the lag grows steadily at the normal rate, so the RPO objective will break "
                       "(projected, not measured)");
    }
    return ST_OK;
}

static enum fs_status run_free(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    return run_link(drill, phase, &free_link, err);
}

static enum fs_status run_narrow(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    return run_link(drill, phase, &narrow_link, err);
}

static enum fs_status run_catch_up(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    const struct mirror_lag *own = drill->own;
    char backlog[DRILL_VALUE_BYTES];
    int64_t took_ns = DRILL_UNKNOWN;
    TRY(drain_backlog(drill, &took_ns, err));
    drill_note(phase, "the mirrors copied a backlog of %s messages",
               drill_value_text(backlog, DRILL_COUNT, own->level.window.max_lag_msgs));
    drill_measure(drill->report, phase,
                  (struct drill_measurement){.name = "catch-up time", .value = took_ns});
    return ST_OK;
}

static enum fs_status prepare(struct drill *drill, struct err *err)
{
    struct mirror_lag *own = drill->own;
    char normal[DRILL_VALUE_BYTES], objective[DRILL_VALUE_BYTES];
    struct json_span lab;
    TRY(drill_lab(drill, "status", &lab, err));
    own->normal_per_s = level_writes_between(lab, lab).requested_per_s;
    level_feed_start(drill, &own->feed);
    drill_conclude(drill->report, "The normal rate is %s, and the RPO objective is %s.",
                   drill_value_text(normal, DRILL_PER_S, own->normal_per_s),
                   drill_value_text(objective, DRILL_TIME, drill_objective(drill, "rpo").value));
    return ST_OK;
}

static const struct drill_objective_spec objectives[] = {DRILL_RPO, {0}};

static const struct drill_step phases[] = {
    {.name = "free", .summary = "raise the write rate on a free link", .run = run_free},
    {.name = "narrow", .summary = "raise the write rate on a narrow link", .run = run_narrow},
    {.name = "catch-up", .summary = "restore the link and the normal rate", .run = run_catch_up},
    {.name = "count", .summary = "look for every message", .run = level_count_messages},
    {0},
};

const struct drill_kind drill_mirror_lag = {
    .name = "mirror-lag",
    .title = "mirror lag at rising rates",
    .summary = "find the write rate at which the RPO objective breaks, on a free and a narrow link",
    .lab = {.rate_per_s = NORMAL_PER_S, .options = {"--no-dns"}},
    .objectives = objectives,
    .phases = phases,
    .own_bytes = sizeof(struct mirror_lag),
    .prepare = prepare,
};
