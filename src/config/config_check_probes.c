/*
 * config_check_probes.c - defaults and cross-checks of probes and controls.
 *
 * Why:   a misconfigured probe never succeeds, which counts as evidence that its region is down.
 * How:   missing timings get the defaults below, so that `config show` prints the effective values.
 * Rules: pure. Rows may be incomplete (a member is NULL) after an earlier error. With the defaults
 *        a probe notices a silent region within 2.5 s (interval plus timeout), in time for SUSPECT
 *        within 3 s. A timeout may be at most two intervals, because a result is stale after three.
 * See:   docs/reference/configuration.md "Probes and controls"
 */
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/config/config.h"
#include "farshore/config/config_schema.h"
#include "farshore/core/events/events_probe.h"

#define INTERVAL_NS NS_PER_S
#define TIMEOUT_NS (1500 * NS_PER_MS)
#define SLOW_NS NS_PER_S

static void fill(struct config_timing *timing)
{
    if (timing->interval_ns == 0) {
        timing->interval_ns = INTERVAL_NS;
    }
    if (timing->timeout_ns == 0) {
        int64_t most_ns = 2 * timing->interval_ns;
        timing->timeout_ns = TIMEOUT_NS < most_ns ? TIMEOUT_NS : most_ns;
    }
    if (timing->slow_ns == 0) {
        timing->slow_ns = SLOW_NS < timing->timeout_ns ? SLOW_NS : timing->timeout_ns;
    }
}

void config_fill_probes(struct config *config)
{
    struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        struct config_probe *probes = regions[i].probes.rows;
        for (size_t k = 0; k < regions[i].probes.count; k++) {
            fill(&probes[k].timing);
        }
    }
    struct config_control *controls = config->controls.rows;
    for (size_t i = 0; i < config->controls.count; i++) {
        fill(&controls[i].timing);
    }
}

static void check_timing(const struct config_timing *timing, struct config_place place,
                         const char *what, struct config_problems *problems)
{
    if (timing->timeout_ns > 2 * timing->interval_ns) {
        config_problem_add(problems, CONFIG_ERROR, place,
                           "%s: timeout must be at most two intervals", what);
    }
    if (timing->slow_ns > timing->timeout_ns) {
        config_problem_add(problems, CONFIG_ERROR, place, "%s: slow must not be above timeout",
                           what);
    }
}

static void check_target(const struct config_ways *ways, struct config_place place,
                         const char *what, struct config_problems *problems)
{
    if (ways->url_place.line == 0 && ways->tcp_place.line == 0) {
        config_problem_add(problems, CONFIG_ERROR, place, "%s: give url or tcp", what);
    } else if (ways->url_place.line != 0 && ways->tcp_place.line != 0) {
        config_problem_add(problems, CONFIG_ERROR, ways->tcp_place,
                           "%s: give either url or tcp, not both", what);
    }
}

static void report_duplicate(const char *name, struct config_place place, struct config_place first,
                             const char *what, struct config_problems *problems)
{
    config_problem_add(problems, CONFIG_ERROR, place, "%s \"%s\" is already on line %u", what, name,
                       first.line);
}

/* With too long an interval, a live region would count as silent between two replies. */
static void check_interval(const struct config_probe *probe, int64_t interval_ns,
                           struct config_problems *problems)
{
    int64_t most_ns = interval_ns > PROBE_APART_NS ? interval_ns : PROBE_APART_NS;
    if (!probe->is_third_party && probe->timing.interval_ns > most_ns) {
        config_problem_add(problems, CONFIG_ERROR, probe->place,
                           "probes: a probe must run at least every 2 s, or as often as the "
                           "servers are polled: lower its interval, or set third_party");
    }
}

static void check_probe(const struct config_probe *probe, int64_t interval_ns,
                        struct config_problems *problems)
{
    check_interval(probe, interval_ns, problems);
    check_target(&probe->ways, probe->place, "probes", problems);
    check_timing(&probe->timing, probe->place, "probes", problems);
    if (probe->ways.tcp != NULL && (probe->expect != 0 || probe->expect_text != NULL)) {
        config_problem_add(
            problems, CONFIG_ERROR, probe->place,
            "probes: expect and expect_text need a url; a tcp probe has no response to check");
    }
}

static void check_region(const struct config *config, const struct config_region *region,
                         struct config_problems *problems)
{
    const struct config_probe *rows = region->probes.rows;
    if (region->probes.count > CONFIG_MAX_PROBES) {
        config_problem_add(problems, CONFIG_ERROR, rows[CONFIG_MAX_PROBES].place,
                           "there are %zu probes; the limit is %d for each region",
                           region->probes.count, CONFIG_MAX_PROBES);
    }
    for (size_t i = 0; i < region->probes.count; i++) {
        check_probe(&rows[i], config->interval_ns, problems);
        for (size_t k = 0; k < i && rows[i].name != NULL; k++) {
            if (rows[k].name != NULL && strcmp(rows[k].name, rows[i].name) == 0) {
                report_duplicate(config_shown(config, rows[i].name), rows[i].place, rows[k].place,
                                 "probe", problems);
                break;
            }
        }
    }
}

static void check_controls(const struct config *config, struct config_problems *problems)
{
    const struct config_control *rows = config->controls.rows;
    if (config->controls.count > CONFIG_MAX_PROBES) {
        config_problem_add(problems, CONFIG_ERROR, rows[CONFIG_MAX_PROBES].place,
                           "there are %zu controls; the limit is %d", config->controls.count,
                           CONFIG_MAX_PROBES);
    }
    for (size_t i = 0; i < config->controls.count; i++) {
        check_target(&rows[i].ways, rows[i].place, "controls", problems);
        check_timing(&rows[i].timing, rows[i].place, "controls", problems);
        for (size_t k = 0; k < i && rows[i].name != NULL; k++) {
            if (rows[k].name != NULL && strcmp(rows[k].name, rows[i].name) == 0) {
                report_duplicate(config_shown(config, rows[i].name), rows[i].place, rows[k].place,
                                 "control", problems);
                break;
            }
        }
    }
}

void config_check_probes(const struct config *config, struct config_problems *problems)
{
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        check_region(config, &regions[i], problems);
    }
    check_controls(config, problems);
}
