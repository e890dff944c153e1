/*
 * title.c - the terminal's title.
 *
 * Why:   only the title of a hidden window is visible, and healthy regions do not imply healthy
 *        mirrors or a quorum.
 * How:   a few words on the worst warning of screen lines 2 and 3.
 * See:   top.c
 */
#include <stdio.h>

#include "farshore/base/duration.h"

#include "farshore/core/health/view_two_regions.h"
#include "farshore/core/views/view_stretch.h"
#include "farshore/core/views/view_topology.h"
#include "ui/widgets/dns.h"
#include "ui/widgets/screen.h"
#include "ui/widgets/top.h"

/* The worst state of mirrors, in the order of line 2. */
static enum severity mirrors_trouble(const struct model *model, char *out, size_t out_bytes)
{
    enum mirror_state state = MIRROR_CAUGHT_UP;
    size_t count = view_mirror_warning(model, &state);

    if (count == 0) {
        return SEV_OK;
    }
    (void)snprintf(out, out_bytes, "%zu %s %s", count, count == 1 ? "mirror" : "mirrors",
                   name_of(&names_mirror_state, state));
    return SEV_WARN;
}

/* What is wrong although every region is OK, in few words; SEV_OK and "" for nothing. */
static enum severity title_trouble(const struct model *model, char *out, size_t out_bytes)
{
    struct meta_view meta;
    struct region_view region;
    struct dns_total_view dns;
    struct alarms_view alarms;

    view_meta(model, &meta);
    view_dns_total(model, &dns);
    if (meta.has_quorum == TRI_NO) {
        (void)snprintf(out, out_bytes, "NO META QUORUM");
        return SEV_CRIT;
    }
    if (dns.severity == SEV_CRIT) {
        return dns_error_text(&dns, out, out_bytes);
    }
    view_alarms(model, &alarms);
    bool is_critical = alarms.all > 0 && severity_of_alarm(alarms.worst) == SEV_CRIT;
    if (!is_critical && mirrors_trouble(model, out, out_bytes) != SEV_OK) {
        return SEV_WARN;
    }
    if (alarms.all > 0) {
        char brief[ALARM_TEXT_BYTES];
        alarms_print_brief(brief, &alarms, alarms.worst);
        (void)snprintf(out, out_bytes, "%.80s", brief);
        return severity_of_alarm(alarms.worst);
    }
    if (meta.silent > 0) {
        (void)snprintf(out, out_bytes, "%lld of %lld JetStream peers not responding",
                       (long long)meta.silent, (long long)meta.size.number);
        return SEV_WARN;
    }
    struct stretch_view stretch;
    view_stretch(model, &stretch);
    if (stretch.severity >= SEV_WARN) {
        (void)snprintf(out, out_bytes, "%.80s", stretch.trouble);
        return stretch.severity;
    }
    for (size_t i = 0; i < view_regions(model) && view_topology(model) != TOPOLOGY_SINGLE_CLUSTER;
         i++) {
        if (view_meta_survives(model, i) == TRI_NO && !two_regions_are_accepted(model)) {
            view_region(model, i, &region);
            (void)snprintf(out, out_bytes, "no quorum if %.40s fails", region.name);
            return SEV_WARN;
        }
    }
    char watchers[WATCHER_WARNING_BYTES];
    if (view_watcher_warning(model, watchers)) {
        (void)snprintf(out, out_bytes, "%.80s", watchers);
        return SEV_WARN;
    }
    return dns_error_text(&dns, out, out_bytes);
}

void top_title(const struct model *model, char *out, size_t out_bytes)
{
    struct region_view worst;
    struct session_view session;
    char clock[DURATION_TEXT_BYTES];
    size_t index = worst_region(model);

    struct moved_problem moved;
    char trouble[96] = "";

    view_session(model, &session);
    view_moved_problem(model, &moved);
    enum severity severity = index == SIZE_MAX && moved.severity != SEV_CRIT
                                 ? title_trouble(model, trouble, sizeof(trouble))
                                 : SEV_OK;
    if (moved.severity == SEV_CRIT ||
        (moved.region != NULL && index == SIZE_MAX && severity != SEV_CRIT)) {
        (void)duration_print_clock(clock, moved.for_ns);
        (void)snprintf(out, out_bytes, "%s %s %s %s", moved.severity == SEV_CRIT ? "!!" : "!",
                       moved_label(moved.state), moved.region, clock);
        return;
    }
    if (index == SIZE_MAX) {
        (void)snprintf(out, out_bytes, "%s %s %s",
                       view_regions(model) == 0  ? "?"
                       : severity == SEV_CRIT    ? "!!"
                       : severity == SEV_WARN    ? "!"
                       : severity == SEV_UNKNOWN ? "?"
                                                 : "OK",
                       trouble[0] != '\0' ? trouble : "farshore",
                       session.context == NULL ? "" : session.context);
        return;
    }
    view_region(model, index, &worst);
    (void)duration_print_clock(clock, worst.for_ns);
    (void)snprintf(out, out_bytes, "%s %s %s %s",
                   region_alarm(&worst) == SEV_CRIT   ? "!!"
                   : region_alarm(&worst) == SEV_WARN ? "!"
                                                      : "?",
                   worst.name, verdict_word(worst.verdict), clock);
}
