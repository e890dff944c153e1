/*
 * wall_facts.c - read the wallboard's facts from the model, once for each frame.
 *
 * How:   regions are kept in the model's order, and also sorted by severity. The loss is that of
 *        the region at risk, else that of the primary.
 * Rules: unknown values are marked here; the drawing code only prints them.
 * See:   ARCHITECTURE.md; tests/unit/ui/wallboard/test_wall.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/view_watchers.h"

#include "ui/widgets/dns.h"
#include "wall.h"

/* The two regions shown side by side: the primary and the standby, else in configured order. */
static void pick_pair(struct wall_facts *facts)
{
    static const enum region_role roles[2] = {ROLE_PRIMARY, ROLE_STANDBY};

    for (size_t side = 0; side < 2; side++) {
        facts->pair[side] = facts->regions;
        for (size_t i = facts->regions; i-- > 0;) {
            facts->pair[side] = facts->region[i].view.role == roles[side] ? i : facts->pair[side];
        }
    }
    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; i < facts->regions && facts->pair[side] == facts->regions; i++) {
            facts->pair[side] = i != facts->pair[1 - side] ? i : facts->regions;
        }
    }
}

/* True if the region's data might have to be given up. */
static bool is_at_risk(enum verdict verdict)
{
    return verdict == VERDICT_UNKNOWN || (verdict >= VERDICT_SUSPECT && verdict <= VERDICT_DOWN);
}

bool wall_is_moved(const struct wall_region *region)
{
    return region->view.verdict == VERDICT_OK && severity_of_moved(region->moved.state) > SEV_OK;
}

enum severity wall_severity(const struct wall_region *region)
{
    return wall_is_moved(region) ? severity_of_moved(region->moved.state)
                                 : severity_of_verdict(region->view.verdict);
}

bool wall_has_headline(const struct wall_facts *facts)
{
    return facts->moved.severity == SEV_CRIT;
}

static void read_regions(const struct model *model, struct wall_facts *out)
{
    out->all_regions = view_regions(model);
    out->regions = out->all_regions < WALL_REGIONS ? out->all_regions : WALL_REGIONS;
    for (size_t i = 0; i < out->regions; i++) {
        struct wall_region *region = &out->region[i];
        view_region(model, i, &region->view);
        view_verdict(model, i, &region->verdict);
        view_moved(model, i, &region->moved);
        region->has_responded = out->has_data && region->view.via != NULL;
    }
    size_t count = 0;
    for (int severity = SEV_CRIT; severity >= SEV_OK; severity--) {
        for (size_t i = 0; i < out->regions; i++) {
            if (wall_severity(&out->region[i]) == (enum severity)severity) {
                out->order[count++] = i;
            }
        }
    }
    out->worst = count > 0 && wall_severity(&out->region[out->order[0]]) != SEV_OK ? out->order[0]
                                                                                   : SIZE_MAX;
    pick_pair(out);
}

/* The loss of a region's origins; if the primary's were never seen, the loss of all mirrors. */
static bool take_loss(const struct model *model, size_t region, struct wall_facts *out)
{
    view_total_loss(model, region, &out->loss);
    if (out->loss.mirrors == 0 && out->loss.high < 0 &&
        out->region[region].view.role == ROLE_PRIMARY) {
        view_total_loss(model, SIZE_MAX, &out->loss);
    }
    return out->loss.mirrors > 0 || out->loss.high >= 0 || out->loss.is_unbounded;
}

/* Without an observer the origins may never have been seen: then only the last run shows a failover. */
static bool has_run_failed_over(const struct model *model, const struct wall_region *from,
                                const struct wall_region *to)
{
    struct run_view run;

    return !from->has_responded && view_last_run(model, &run) && run.state == ACT_DONE &&
           (run.traits & RUN_FAILS_OVER) != 0 && text_equal(run.to, to->view.name);
}

static void read_stranded(const struct model *model, struct wall_failover *out)
{
    struct step_view step;
    struct alarms_view alarms;
    struct outage_view outage;

    view_situation(model, &step, &alarms, &outage);
    outage_print_stranded(out->stranded, &outage, false);
    outage_print_stranded(out->stranded_brief, &outage, true);
}

static void read_failover(const struct model *model, struct wall_facts *out)
{
    struct total_loss_view left, promoted;

    if (out->pair[0] >= out->regions || out->pair[1] >= out->regions) {
        return;
    }
    const struct wall_region *from = &out->region[out->pair[0]];
    const struct wall_region *to = &out->region[out->pair[1]];
    if (!view_has_failed_over(model, out->pair[0]) && !has_run_failed_over(model, from, to)) {
        return;
    }
    view_total_loss(model, out->pair[0], &left);
    view_total_loss(model, out->pair[1], &promoted);
    out->failover =
        (struct wall_failover){.to = to->view.name,
                               .is_partial = left.mirrors > 0,
                               .is_unprotected = left.mirrors == 0 && promoted.mirrors == 0};
    read_stranded(model, &out->failover);
}

static void read_loss(const struct model *model, const struct mirror_rows *mirrors,
                      struct wall_facts *out)
{
    bool has_failed_over = out->failover.to != NULL && !out->failover.is_partial;

    if (has_failed_over) {
        out->has_loss_risk = take_loss(model, out->pair[1], out) &&
                             is_at_risk(out->region[out->pair[1]].view.verdict);
    }
    for (size_t i = 0; i < out->regions && !out->has_loss_risk && !has_failed_over; i++) {
        size_t region = out->order[i];
        out->has_loss_risk =
            is_at_risk(out->region[region].view.verdict) && take_loss(model, region, out);
    }
    if (!out->has_loss_risk && !has_failed_over && out->pair[0] < out->regions) {
        (void)take_loss(model, out->pair[0], out);
        out->has_loss_risk = is_at_risk(out->region[out->pair[0]].view.verdict);
    }
    for (size_t i = 0; i < out->regions; i++) {
        const struct wall_region *region = &out->region[i];
        bool holds_mirrors = mirrors->region != NULL
                                 ? text_equal(mirrors->region, region->view.name)
                                 : region->view.role == ROLE_STANDBY;
        if (holds_mirrors && !region->has_responded) {
            out->loss_silent = region->view.name;
        }
    }
    bool is_last_known =
        mirrors->states[MIRROR_LAST_KNOWN] > 0 &&
        mirrors->states[MIRROR_LAST_KNOWN] + mirrors->states[MIRROR_UNKNOWN] == mirrors->mirrors &&
        !mirrors->has_sources;
    out->contact_ns = is_last_known && out->loss_silent == NULL ? out->loss.sample_age_ns : -1;
}

/* A region has been silent since before this wallboard started, and no observer said for how long. */
static bool has_missed_outage(const struct wall_facts *facts)
{
    for (size_t i = 0; i < facts->regions; i++) {
        const struct region_view *view = &facts->region[i].view;
        if (view->verdict >= VERDICT_SUSPECT && view->verdict <= VERDICT_DOWN &&
            view->via == NULL && view->clients.trust == TRUST_UNKNOWN) {
            return facts->observer.host == NULL;
        }
    }
    return false;
}

/* The single most urgent notice. Other facts have their own place on the board. */
static void read_notice(const struct screen *screen, struct wall_facts *out)
{
    struct meta_view meta;
    struct dns_total_view dns;
    struct alarms_view alarms;
    char lost[120], watchers[WATCHER_WARNING_BYTES];

    view_alarms(screen->model, &alarms);
    out->unprotected = alarms.counts[ALARM_UNPROTECTED];
    view_meta(screen->model, &meta);
    view_dns_total(screen->model, &dns);
    lost_text(screen->model, lost, sizeof(lost));
    if (meta.has_quorum == TRI_NO && out->has_data) {
        text_copy(out->notice, sizeof(out->notice),
                  "The JetStream meta group has NO QUORUM: no mirror can be promoted");
        out->notice_severity = SEV_CRIT;
    } else if (out->own_link == VERDICT_BLIND) {
        text_copy(out->notice, sizeof(out->notice),
                  "My connection is down (BLIND): the state of every region is unknown");
        out->notice_severity = SEV_CRIT;
    } else if (dns.verdict == DNS_EMPTY && dns.severity == SEV_CRIT) {
        (void)dns_error_text(&dns, out->notice, sizeof(out->notice));
        out->notice_severity = SEV_CRIT;
    } else if (out->has_data && has_missed_outage(out)) {
        text_copy(out->notice, sizeof(out->notice),
                  "No observer seen: the outage may be older than shown. Check a console.");
        out->notice_severity = SEV_WARN;
    } else if (alarms.all > 0 && out->has_data) {
        char text[ALARM_TEXT_BYTES];
        alarm_print(text, &alarms.first[alarms.worst], alarms.counts[alarms.worst] - 1);
        text_copy(out->notice, sizeof(out->notice), text);
        out->notice_severity = severity_of_alarm(alarms.worst);
    } else if (out->has_data && view_watcher_warning(screen->model, watchers)) {
        text_copy(out->notice, sizeof(out->notice), watchers);
        out->notice_severity = SEV_WARN;
    } else if (lost[0] != '\0') {
        text_copy(out->notice, sizeof(out->notice), lost + strspn(lost, "! "));
        out->notice_severity = SEV_WARN;
    } else if (out->observer.state == OBSERVER_ALIVE && out->observer.host == NULL &&
               out->observer.trouble != NULL) {
        (void)snprintf(out->notice, sizeof(out->notice), "No observer seen: %.140s",
                       out->observer.trouble);
        out->notice_severity = SEV_WARN;
    } else if (out->all_regions > out->regions) {
        (void)snprintf(out->notice, sizeof(out->notice), "%zu regions are not shown",
                       out->all_regions - out->regions);
        out->notice_severity = SEV_WARN;
    }
}

/* The region that DNS points to, if it is unhealthy. */
static const struct wall_region *troubled_region(const struct wall_facts *facts, const char *name)
{
    for (size_t i = 0; name != NULL && i < facts->regions; i++) {
        enum severity severity = severity_of_verdict(facts->region[i].view.verdict);
        if (text_equal(facts->region[i].view.name, name) && severity >= SEV_WARN) {
            return &facts->region[i];
        }
    }
    return NULL;
}

/* "rg1 is DOWN; 4 of 4 name servers, TTL 60s", "2 of 4 name servers; see api.example.org". */
static void users_note(const struct wall_facts *facts, const struct dns_total_view *total,
                       char *out, size_t out_bytes)
{
    const struct wall_region *region = troubled_region(facts, total->region);
    char left[DURATION_TEXT_BYTES];
    char cause[64] = "";
    char end[64] = "";
    char worst[64] = "";

    if (region != NULL) {
        (void)snprintf(cause, sizeof(cause), "%.40s is %s; ", total->region,
                       verdict_word(region->view.verdict));
    } else if (total->worst != NULL && total->old_gone_ns <= 0) {
        (void)strcpy(worst, "; see ");
        dns_bare_text(total->worst, worst + strlen(worst), sizeof(worst) - strlen(worst));
    }
    if (total->old_gone_ns > 0) {
        (void)duration_print_age(left, total->old_gone_ns);
        (void)snprintf(end, sizeof(end), ", cached answers expire in %s", left);
    } else if (total->ttl_s >= 0) {
        (void)snprintf(end, sizeof(end), ", TTL %llds", (long long)total->ttl_s);
    }
    if (total->is_hidden || total->is_from_api) {
        (void)snprintf(out, out_bytes, "%s%s%s", cause,
                       total->is_hidden ? "target not visible in DNS" : "from the provider's API",
                       worst);
        return;
    }
    (void)snprintf(out, out_bytes, "%s%u of %u name servers%s%s", cause, total->agree, total->of,
                   end, worst);
}

static void read_users(const struct model *model, struct wall_facts *out)
{
    static const char *const words[] = {
        [DNS_UNKNOWN] = NULL,  [DNS_PRIMARY] = NULL,    [DNS_STANDBY] = NULL,
        [DNS_MIXED] = "MIXED", [DNS_EMPTY] = "NOWHERE", [DNS_FOREIGN] = "FOREIGN",
    };
    struct wall_users *users = &out->users;
    struct dns_total_view total;

    view_dns_total(model, &total);
    users->is_watched = total.is_watched;
    users->severity = total.severity;
    users->where = total.region != NULL ? total.region : words[dns_total_verdict(&total)];
    if (total.is_watched) {
        users_note(out, &total, users->note, sizeof(users->note));
    }
}

/* One step per half interval, so that each poll's reply advances the indicator. */
static unsigned beat_of(const struct model *model, const struct session_view *session)
{
    int64_t step_ns = session->interval_ns / 2;

    if (session->data_age_ns < 0 || step_ns <= 0) {
        return 0;
    }
    return (unsigned)((model_mono_ns(model) - session->data_age_ns) / step_ns % WALL_BEATS);
}

void wall_facts_read(const struct screen *screen, struct wall_facts *out)
{
    const struct session_view *session = &screen->session;

    memset(out, 0, sizeof(*out));
    out->has_data =
        session->data_age_ns >= 0 && session->data_age_ns <= WALL_MISSES * session->interval_ns;
    out->beat = beat_of(screen->model, session);
    out->own_link = session->own_link;
    view_moved_problem(screen->model, &out->moved);
    read_regions(screen->model, out);
    read_users(screen->model, out);
    out->has_kube = kube_overview_read(screen->model, &out->kube);
    view_observer(screen->model, &out->observer);
    read_failover(screen->model, out);
    read_loss(screen->model, screen->mirrors, out);
    read_notice(screen, out);
}

void wall_title(const struct model *model, char *out, size_t out_bytes)
{
    struct session_view session;

    view_session(model, &session);
    if (session.data_age_ns >= 0 && session.data_age_ns <= WALL_MISSES * session.interval_ns) {
        top_title(model, out, out_bytes);
    } else {
        (void)snprintf(out, out_bytes, "NO DATA %s",
                       session.context == NULL ? "" : session.context);
    }
}
