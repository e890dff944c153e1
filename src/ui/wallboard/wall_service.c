/*
 * wall_service.c - the wallboard's first question: are applications served, and from where?
 *
 * How:   the rules are tried in order, and the first that applies gives the answer. SERVING is last,
 *        so it needs a region that responds, and no known fault between its streams and the clients.
 * Rules: words and colour follow only the service, and each word has one colour.
 * See:   tests/unit/ui/wallboard/test_wall_recorded.c
 */
#include <stdio.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_probes.h"
#include "farshore/core/views/view_applications.h"

#include "ui/widgets/dns.h"
#include "wall.h"

#define APPLICATION_NAMES 2 /* of those that are missing */

struct service_ctx {
    const struct screen *screen;
    const struct wall_facts *facts;
    const struct wall_region *home;
    struct wall_answer *out;
};

/* These four return true, for the rule that has given the answer. */
static bool answer(const struct service_ctx *ctx, enum severity severity, const char *word)
{
    ctx->out->severity = severity;
    ctx->out->word = word;
    return true;
}

static bool answer_with_place(const struct service_ctx *ctx, enum severity severity,
                              const char *word, const char *preposition, const char *region)
{
    (void)snprintf(ctx->out->sign, sizeof(ctx->out->sign), "%s %s %s", word, preposition, region);
    ctx->out->has_place = true;
    return answer(ctx, severity, word);
}

/* Some or all applications are not served, for this reason. */
static bool answer_failing(const struct service_ctx *ctx, bool is_total, const char *reason)
{
    wall_text_add(&ctx->out->text, ROLE_TEXT, 0, "Applications are %s served: %s",
                  is_total ? "not" : "only partly", reason);
    wall_text_brief(&ctx->out->text, "%s", reason);
    return answer(ctx, SEV_CRIT, is_total ? "NOT SERVING" : "PARTLY SERVING");
}

static bool answer_unknown(const struct service_ctx *ctx, const char *reason)
{
    wall_text_add(&ctx->out->text, ROLE_TEXT, 0,
                  "It is unknown whether applications are served: %s", reason);
    wall_text_brief(&ctx->out->text, "%s", reason);
    text_copy(ctx->out->sign, sizeof(ctx->out->sign), "SERVICE UNKNOWN");
    return answer(ctx, SEV_UNKNOWN, "UNKNOWN");
}

static bool has_no_data(const struct service_ctx *ctx)
{
    int64_t age_ns = ctx->screen->session.data_age_ns;
    struct wall_text *text = &ctx->out->text;
    char age[DURATION_TEXT_BYTES];

    if (ctx->facts->has_data && ctx->home != NULL) {
        return false;
    }
    (void)duration_print_age(age, age_ns);
    wall_text_add(text, ROLE_TEXT, 0, "no server has answered %s%s: %s",
                  age_ns < 0 ? "yet" : "for ", age_ns < 0 ? "" : age,
                  "it is unknown whether applications are served");
    wall_text_brief_clause(text, ":");
    return answer(ctx, SEV_UNKNOWN, "NO DATA");
}

static bool is_split(const struct service_ctx *ctx)
{
    if (ctx->facts->top.moved.state != MOVED_SPLIT && !view_has_two_writers(ctx->screen->model)) {
        return false;
    }
    wall_text_add(&ctx->out->text, ROLE_TEXT, 0,
                  "Two regions accept the same writes: keep clients away from the old one");
    wall_text_brief_clause(&ctx->out->text, ":");
    return answer(ctx, SEV_CRIT, "SPLIT BRAIN");
}

static bool is_moving(const struct service_ctx *ctx)
{
    const struct run_view *run = &ctx->facts->run;
    bool is_failover = (run->traits & RUN_FAILS_OVER) != 0;
    bool is_failback = (run->traits & RUN_RETURNS_HOME) != 0;

    if (run->run == NULL || run->to == NULL || ctx->facts->top.acting.needs_approval ||
        !(is_failover || is_failback || (run->traits & RUN_MOVES_LIVE) != 0)) {
        return false;
    }
    wall_text_add(&ctx->out->text, ROLE_TEXT, 0, "Applications are moving to %s; %s", run->to,
                  is_failover ? "a stream accepts no writes until it has moved"
                              : "writes pause while their stream moves");
    wall_text_brief_clause(&ctx->out->text, ";");
    return answer_with_place(ctx, SEV_WARN,
                             is_failover   ? "FAILING OVER"
                             : is_failback ? "FAILING BACK"
                                           : "SWITCHING",
                             "TO", run->to);
}

/* A region that is cut off from the others still serves its own clients. */
static bool is_up(const struct wall_region *region)
{
    enum verdict verdict = region->view.verdict;
    return verdict == VERDICT_OK || (region->has_responded && region->view.conn != CONN_LOST &&
                                     region->view.servers_up > 0 &&
                                     (verdict == VERDICT_DEGRADED || verdict == VERDICT_PARTITION));
}

static bool is_dead(const struct wall_region *region)
{
    return region->view.verdict == VERDICT_DOWN || region->view.verdict == VERDICT_RETIRED;
}

static bool is_home_lost(const struct service_ctx *ctx)
{
    const struct region_view *home = &ctx->home->view;
    char reason[SEGMENT_BYTES];

    if (is_up(ctx->home)) {
        return false;
    }
    (void)snprintf(reason, sizeof(reason), "%s is %s",
                   home->verdict == VERDICT_BLIND ? "my connection" : home->name,
                   verdict_word(home->verdict));
    /* A board that started later may not know of a failover, which leaves no mirror. */
    if (is_dead(ctx->home) && ctx->facts->pair[1] != NULL && ctx->screen->mirrors->mirrors == 0 &&
        ctx->facts->top.outage.service.in_outage == 0) {
        (void)snprintf(reason, sizeof(reason), "%s is %s, and its streams are not known",
                       home->name, verdict_word(home->verdict));
        return answer_unknown(ctx, reason);
    }
    return is_dead(ctx->home) ? answer_failing(ctx, true, reason) : answer_unknown(ctx, reason);
}

static bool are_streams_failing(const struct service_ctx *ctx)
{
    const struct top_facts *top = &ctx->facts->top;
    size_t all = ctx->screen->mirrors->all;
    const struct service_view *service = &top->outage.service;
    uint32_t stopped = ctx->facts->stretch.stopped;
    uint32_t unfinished = top->alarms.counts[ALARM_UNFINISHED];
    char reason[SEGMENT_BYTES];

    if (top->moved.state == MOVED_UNSERVED) {
        (void)snprintf(reason, sizeof(reason), "%s is fenced, and no mirror is promoted",
                       top->moved.region);
        return answer_failing(ctx, true, reason);
    }
    if (service->down > 0) {
        (void)snprintf(reason, sizeof(reason), "writes are failing on %s", service->names);
        return answer_failing(ctx, service->down - service->in_outage >= all && all > 0, reason);
    }
    if (stopped > 0) {
        (void)snprintf(reason, sizeof(reason), "writes are failing on %u stream%s", stopped,
                       stopped == 1 ? "" : "s");
        return answer_failing(ctx, false, reason);
    }
    if (unfinished > 0) {
        (void)snprintf(reason, sizeof(reason), "a run has left %u stream%s UNFINISHED", unfinished,
                       unfinished == 1 ? "" : "s");
        /* A stream that the servers are moving goes on accepting writes. */
        bool is_move =
            (run_traits_of(top->alarms.first[ALARM_UNFINISHED].verb) & RUN_MOVES_LIVE) != 0;
        return is_move ? answer_unknown(ctx, reason) : answer_failing(ctx, false, reason);
    }
    return false;
}

/* Streams that a failover left out work again once their region is back, if clients can reach them. */
static bool are_streams_apart(const struct service_ctx *ctx)
{
    const struct wall_region *former = ctx->facts->pair[0];

    if (!ctx->facts->top.outage.is_partial) {
        return false;
    }
    if (ctx->facts->top.has_domains || former->view.verdict == VERDICT_PARTITION) {
        return answer_failing(ctx, false, "some streams have not failed over");
    }
    return !is_up(former) &&
           answer_unknown(ctx, "some streams are in a region that does not respond");
}

static bool is_dns_wrong(const struct service_ctx *ctx)
{
    const struct dns_total_view *dns = &ctx->facts->top.dns;
    bool is_missing = dns->verdict == DNS_EMPTY && dns->severity == SEV_CRIT;
    bool is_total = false;
    char reason[SEGMENT_BYTES];

    for (size_t i = 0; i < ctx->facts->regions; i++) {
        const struct wall_region *region = &ctx->facts->region[i];
        is_total = is_total || (text_equal(region->view.name, dns->region) && is_dead(region));
    }
    if (!dns->has_no_writes && !is_missing && !is_total) {
        return false;
    }
    (void)snprintf(reason, sizeof(reason), "DNS points to %s, but the streams are in %s",
                   dns->region != NULL ? dns->region : "another region", ctx->home->view.name);
    return answer_failing(ctx, is_total, is_missing ? "a DNS record is missing" : reason);
}

/* DNS may send the clients to a standby, which passes their writes on. */
static const struct wall_region *region_of_clients(const struct service_ctx *ctx)
{
    for (size_t i = 0; i < ctx->facts->regions; i++) {
        const struct wall_region *region = &ctx->facts->region[i];
        if (ctx->facts->top.dns.is_detour &&
            text_equal(region->view.name, ctx->facts->top.dns.region)) {
            return region;
        }
    }
    return ctx->home;
}

static bool are_applications_failing(const struct service_ctx *ctx)
{
    const struct incident_view *incident = &ctx->facts->top.incident;
    const struct model *model = ctx->screen->model;
    struct applications_view applications;
    struct probes_view probes;
    char reason[APPLICATIONS_TEXT_BYTES];

    view_probes(model, region_of_clients(ctx)->index, &probes);
    if (probes.name != NULL) {
        (void)snprintf(reason, sizeof(reason), "the probe %s %s in %s", probes.name,
                       probes.failing > 0 ? "fails" : "gets no response",
                       region_of_clients(ctx)->view.name);
        return probes.failing > 0 ? answer_failing(ctx, probes.working + probes.silent == 0, reason)
                                  : answer_unknown(ctx, reason);
    }
    view_applications(model, &applications);
    if (!ctx->facts->has_failed_over || incident->is_over || applications.missing == 0 ||
        ctx->facts->top.has_just_failed_over ||
        incident->stages[STAGE_APPLICATIONS].state == STAGE_DONE) {
        return false;
    }
    (void)view_applications_text(model, APPLICATION_NAMES, reason);
    (void)answer_failing(ctx, false, reason);
    wall_text_brief(&ctx->out->text, "%u application%s not back in %s", applications.missing,
                    applications.missing == 1 ? " is" : "s are", ctx->home->view.name);
    return true;
}

/* The rules above have judged the regions: one that is cut off may still serve. */
static bool has_problem(const struct service_ctx *ctx)
{
    const struct problem_list *list = &ctx->facts->top.problems;
    char text[PROBLEM_TEXT_BYTES];

    for (const struct problem *one = list->at; one < list->at + list->shown; one++) {
        if ((one->harms & HARMS_SERVICE) == 0 || one->kind == &problem_region ||
            one->severity < SEV_WARN) {
            continue;
        }
        if (one->severity == SEV_CRIT) {
            return answer_failing(ctx, one->is_total, one->text);
        }
        problem_print_title(one, text);
        wall_text_add(&ctx->out->text, ROLE_TEXT, 0, "Applications are served, but %s", text);
        wall_text_brief(&ctx->out->text, "%s", one->brief);
        return answer(ctx, SEV_WARN, "IMPAIRED");
    }
    return false;
}

/* In these topologies no region is the streams' only home. */
static bool is_active_everywhere(const struct wall_facts *facts)
{
    return facts->top.topology == TOPOLOGY_STRETCH_CLUSTER ||
           facts->top.topology == TOPOLOGY_VIRTUAL_STREAMS;
}

static bool is_served_everywhere(const struct service_ctx *ctx)
{
    const struct wall_facts *facts = ctx->facts;
    size_t up = 0, all = 0;

    for (size_t i = 0; i < facts->regions && is_active_everywhere(facts); i++) {
        bool has_clients = facts->region[i].view.role != ROLE_ARBITER;
        all += has_clients ? 1 : 0;
        up += has_clients && is_up(&facts->region[i]) ? 1 : 0;
    }
    if (up < 2) {
        return false;
    }
    wall_text_add(&ctx->out->text, ROLE_TEXT, 0, "Applications are served from %zu of %zu regions",
                  up, all);
    return answer(ctx, SEV_OK, "SERVING");
}

static bool is_served(const struct service_ctx *ctx)
{
    const char *region = region_of_clients(ctx)->view.name;
    struct wall_text *text = &ctx->out->text;
    struct applications_view applications;
    char since[DURATION_TEXT_BYTES];

    view_applications(ctx->screen->model, &applications);
    bool is_known =
        applications.is_working && applications.is_recent && text_equal(applications.to, region);
    if (is_known) {
        (void)time_print_clock(since, applications.moved_at_ns);
        wall_text_add(text, ROLE_TEXT, 0,
                      "Applications are served from %s since %s; no application is missing", region,
                      since);
        wall_text_brief(text, "Applications are served from %s; none is missing", region);
    } else {
        wall_text_add(text, ROLE_TEXT, 0, "Applications are served from %s%s", region,
                      ctx->facts->has_failed_over &&
                              ctx->facts->top.incident.stages[STAGE_APPLICATIONS].state !=
                                  STAGE_DONE
                          ? "; whether all are back is unknown"
                          : "");
        wall_text_brief(text, "Served from %s", region);
    }
    return answer_with_place(ctx, SEV_OK, "SERVING", "FROM", region);
}

void wall_service_read(const struct screen *screen, const struct wall_facts *facts,
                       struct wall_answer *out)
{
    static bool (*const rules[])(const struct service_ctx *) = {
        has_no_data,         is_split,
        is_moving,           is_home_lost,
        are_streams_failing, are_streams_apart,
        is_dns_wrong,        are_applications_failing,
        has_problem,         is_served_everywhere,
        is_served,
    };
    struct service_ctx ctx = {screen, facts, facts->home, out};

    for (size_t i = 0; i < facts->regions && is_active_everywhere(facts); i++) {
        bool is_better = ctx.home != NULL && !is_up(ctx.home) && is_up(&facts->region[i]) &&
                         facts->region[i].view.role != ROLE_ARBITER;
        ctx.home = is_better ? &facts->region[i] : ctx.home;
    }
    *out = (struct wall_answer){.word = ""};
    for (size_t i = 0; i < ARRAY_COUNT(rules) && !rules[i](&ctx); i++) {
    }
}
