/*
 * spike.c - what held and what farshore reported at each level of the drill latency-spike.
 */
#include "spike.h"

#include "outlook.h"

static const struct drill_column held_columns[] = {
    {"latency_ms", "latency", DRILL_TIME},
    {"achieved_per_s", "writes", DRILL_PER_S},
    {"failed_writes", "failed writes", DRILL_COUNT},
    {"lag_msgs", "lag in messages", DRILL_COUNT},
    {"lag_ms", "lag in time", DRILL_TIME},
    {"rpo_ms", "RPO", DRILL_TIME},
    {"quorum", "meta quorum", DRILL_TEXT},
    {"recovery_ms", "recovery", DRILL_TIME},
    {0},
};

static const struct drill_column reported_columns[] = {
    {"latency_ms", "latency", DRILL_TIME},        {"watched_ms", "watched", DRILL_TIME},
    {"verdicts", "verdicts", DRILL_TEXT},         {"links", "links", DRILL_TEXT},
    {"rtt_ms", "gateway RTT", DRILL_TIME},        {"mirrors", "mirrors", DRILL_TEXT},
    {"write_probes", "write probes", DRILL_TEXT}, {"exit_code", "worst exit code", DRILL_COUNT},
    {"summary", "its reason", DRILL_TEXT},        {0},
};

enum spike_result spike_evaluate(const struct level *level)
{
    const struct window *window = &level->window;
    if (window->down_lines > 0) {
        return SPIKE_FALSE_DOWN;
    }
    if (window->longest_run_ns < SPIKE_WATCH_NS || window->max_rpo_ns == DRILL_UNKNOWN) {
        return SPIKE_NOT_WATCHED;
    }
    return level->writes.achieved_per_s == 0 ? SPIKE_NO_WRITES : SPIKE_MEASURED;
}

static const char *quorum_text(const struct window *window)
{
    if (window->has_lost_quorum) {
        return "lost at times";
    }
    return window->has_unknown_quorum || window->lines == 0 ? "unknown at times" : "held";
}

static const char *writes_text(const struct level_writes *writes)
{
    if (writes->achieved_per_s == DRILL_UNKNOWN) {
        return "unknown";
    }
    if (writes->failed > 0) {
        return "failed at times";
    }
    return outlook_is_rate_reached(writes->requested_per_s, writes->achieved_per_s) ? "held"
                                                                                    : "slowed";
}

void spike_report(struct drill_report *report, struct drill_phase *phase, int64_t latency_ns,
                  const struct level *level, int64_t recovery_ns)
{
    const struct window *window = &level->window;
    const struct drill_cell held[] = {
        {.value = latency_ns},
        {.value = level->writes.achieved_per_s},
        {.value = level->writes.failed},
        {.value = window->max_lag_msgs},
        {.value = window->max_lag_ns},
        {.value = window->max_rpo_ns},
        drill_text_cell(quorum_text(window)),
        {.value = recovery_ns},
    };
    const struct drill_cell reported[] = {
        {.value = latency_ns},
        {.value = window->last_ns - window->first_ns},
        drill_text_cell(window->verdicts),
        drill_text_cell(window->links),
        {.value = window->rtt_ns},
        drill_text_cell(window->mirrors),
        drill_text_cell(window->probes),
        {.value = window->worst_exit_code},
        drill_text_cell(window->worst_summary),
    };
    drill_table_add(drill_table(report, "held", "What held", held_columns), held);
    drill_table_add(drill_table(report, "reported", "What farshore reported", reported_columns),
                    reported);
    drill_note(phase, "writes %s; meta quorum %s; verdicts %s", writes_text(&level->writes),
               quorum_text(window), window->verdicts);
}

void spike_conclude(struct drill_report *report, const struct window *whole)
{
    char down[DRILL_VALUE_BYTES], lines[DRILL_VALUE_BYTES], span[DRILL_VALUE_BYTES];
    if (whole->lines == 0) {
        return;
    }
    drill_conclude(report, "A region was DOWN in %s of %s status updates over %s.",
                   whole->down_lines > 0 ? drill_value_text(down, DRILL_COUNT, whole->down_lines)
                                         : "none",
                   drill_value_text(lines, DRILL_COUNT, whole->lines),
                   drill_value_text(span, DRILL_TIME, whole->last_ns - whole->first_ns));
    drill_conclude(report, "The verdicts were: %s. Meta quorum: %s.", whole->verdicts,
                   quorum_text(whole));
    if (whole->worst_exit_code == 0) {
        drill_conclude(report, "The exit code of farshore status stayed 0, so an alert on that "
                               "code would not have fired.");
    } else {
        drill_conclude(report, "The worst exit code of farshore status was %lld: %s.",
                       (long long)whole->worst_exit_code, whole->worst_summary);
    }
}
