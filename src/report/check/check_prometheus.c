/*
 * check_prometheus.c - a readiness report in Prometheus' text exposition format.
 *
 * Rules: an unknown age has no sample. Results are numbers, explained in HELP.
 * See:   docs/reference/formats.md "Check"
 */
#include "farshore/report/check.h"
#include "farshore/report/prometheus_out.h"

#define MEANING "0 GO, 1 WARN, 2 STOP, 3 UNKNOWN"

static int64_t number_of(enum ready_result result)
{
    static const int64_t numbers[] = {0, 1, 3, 2};
    return numbers[result];
}

static struct prom_labels label_check(const char *id)
{
    return (struct prom_labels){{"check"}, {id}};
}

static void put_items(const struct ready_report *report, struct strbuf *out)
{
    prom_head(out, "farshore_check_items",
              "Items of a check (streams, servers, logins or directories) by result", NULL);
    for (size_t i = 0; i < report->count; i++) {
        int64_t counts[4] = {0, 0, 0, 0};
        for (uint32_t k = 0; k < report->checks[i].item_count; k++) {
            counts[report->checks[i].items[k].result]++;
        }
        for (unsigned k = 0; k < 4; k++) {
            struct prom_labels labels = {{"check", "result"},
                                         {report->checks[i].id, name_of(&names_ready_result, k)}};
            prom_sample(out, "farshore_check_items", &labels, prom_count(counts[k]));
        }
    }
}

void check_prometheus(const struct ready_report *report, const char *context, struct strbuf *out)
{
    struct prom_labels config = {{"config"}, {context}};
    prom_head(out, "farshore_check_info", "The configuration that was checked", NULL);
    prom_sample(out, "farshore_check_info", &config, prom_count(1));
    prom_single(out, "farshore_check_status", "Exit code of check: " MEANING,
                prom_count(ready_exit_code(report)));
    prom_head(out, "farshore_check_result", "Result of one check: " MEANING, NULL);
    for (size_t i = 0; i < report->count; i++) {
        struct prom_labels labels = label_check(report->checks[i].id);
        prom_sample(out, "farshore_check_result", &labels,
                    prom_count(number_of(report->checks[i].result)));
    }
    prom_head(out, "farshore_check_age_seconds", "Age of the oldest data that a check is based on",
              NULL);
    for (size_t i = 0; i < report->count; i++) {
        struct prom_labels labels = label_check(report->checks[i].id);
        prom_sample(out, "farshore_check_age_seconds", &labels, prom_age(report->checks[i].age_ns));
    }
    put_items(report, out);
}
