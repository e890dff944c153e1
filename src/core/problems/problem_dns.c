/*
 * problem_dns.c - a DNS record sends clients to the wrong region, or is missing, foreign or unknown.
 */
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_dns.h"
#include "search.h"

#define FLIP_SEEN_NS (12 * NS_PER_S) /* the model may learn of a flip one poll late */

static bool is_down(const struct model *model, const char *name)
{
    for (size_t i = 0; name != NULL && i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (text_equal(region.name, name)) {
            return region.verdict == VERDICT_DOWN;
        }
    }
    return false;
}

static void print_text(const struct model *model, const struct dns_record_view *record,
                       struct problem *problem)
{
    bool has_no_writes = record->has_no_writes == TRI_YES;
    const char *region = record->region == NULL && has_no_writes ? record->to : record->region;
    if (region == NULL) {
        PROBLEM_PRINT(problem->text, "DNS %.70s%s %s", record->name,
                      record->is_unpinned ? " only while a health check fails" : "",
                      name_of(&names_dns_verdict, record->verdict));
        return;
    }
    PROBLEM_PRINT(problem->text, "DNS %.70s points to %.40s%s", record->name, region,
                  has_no_writes            ? ", which accepts no writes"
                  : is_down(model, region) ? ", which is DOWN"
                  : record->is_detour      ? ", the standby; writes cross the gateway"
                  : record->is_unpinned    ? " only while a health check fails"
                                           : "");
}

static void print_title(const struct dns_total_view *total, struct problem *problem)
{
    static const char *const words[] = {
        [DNS_UNKNOWN] = "DNS UNKNOWN",
        [DNS_PRIMARY] = "DNS",
        [DNS_STANDBY] = "DNS",
        [DNS_MIXED] = "DNS MIXED",
        [DNS_EMPTY] = "DNS record MISSING",
        [DNS_FOREIGN] = "DNS points to an unknown address",
    };
    enum dns_verdict verdict = dns_total_verdict(total);
    PROBLEM_PRINT(problem->title, "%s%s%.40s",
                  total->has_no_writes && verdict == DNS_MIXED ? "DNS NO WRITES" : words[verdict],
                  total->region != NULL ? " points to " : "",
                  total->region != NULL ? total->region : "");
    PROBLEM_PRINT(problem->brief, "%s", problem->title);
}

/* All records are one problem, which names the worst. NULL if none is wrong. */
static struct problem *add_worst(const struct model *model, struct problem_search *search)
{
    struct dns_total_view total;
    view_dns_total(model, &total);
    for (uint32_t i = 0; total.severity >= SEV_UNKNOWN && i < total.records; i++) {
        struct dns_record_view record;
        view_dns_record(model, i, &record);
        if (record.severity == total.severity) {
            struct problem *problem = problem_add(search, record.severity, NULL);
            problem->harms = record.severity == SEV_CRIT ? HARMS_SERVICE : 0;
            print_text(model, &record, problem);
            print_title(&total, problem);
            return problem;
        }
    }
    return NULL;
}

static void find_misdirected(const struct model *model, struct problem_search *search)
{
    struct dns_alarm_view alarm;
    view_dns_alarm(model, &alarm);
    /* A run moves the streams before DNS. */
    if (alarm.is_raised == TRI_UNKNOWN || view_run_redirects_clients(model)) {
        problem_doubt(search);
    }
    struct problem *problem = alarm.records > 0 ? add_worst(model, search) : NULL;
    if (problem == NULL) {
        return;
    }
    PROBLEM_PRINT(problem->state, "%s", alarm.is_detour ? "DNS STANDBY" : "DNS NO WRITES");
    PROBLEM_PRINT(problem->cause, "The streams accept writes in %s%s%s",
                  alarm.home != NULL ? alarm.home : "another region",
                  alarm.failover[0] != '\0' ? "; " : "", alarm.failover);
    if (alarm.records > 1) {
        PROBLEM_PRINT(problem->hurts, "The clients of %u records are affected", alarm.records);
    }
}

const struct problem_kind problem_dns_misdirected = {
    .id = "dns-misdirected",
    .state = "DNS NO WRITES",
    .help = "DNS sends clients to a region that accepts no writes, or to a healthy standby.",
    .harms = HARMS_SERVICE,
    .find = find_misdirected,
    .is_instant = true,
    .webhook = {.event = "dns", .subject = "no-writes", .after_ns = FLIP_SEEN_NS},
};

static void find_wrong(const struct model *model, struct problem_search *search)
{
    struct dns_alarm_view alarm;
    view_dns_alarm(model, &alarm);
    if (alarm.records == 0) {
        (void)add_worst(model, search);
    }
}

const struct problem_kind problem_dns = {
    .id = "dns",
    .state = "DNS WRONG",
    .help = "A DNS record is missing, mixed or unknown, or points to a dead region or a foreign "
            "address.",
    .harms = HARMS_SERVICE,
    .find = find_wrong,
    .is_instant = true,
    .is_hidden_by_outage = true,
    .ends_at_once = true, /* each flip passes through it */
    .webhook = {.after_ns = PROBLEM_PATIENCE_NS},
};
