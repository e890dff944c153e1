/*
 * prometheus_out.c - samples in Prometheus' text exposition format.
 */
#include "farshore/report/prometheus_out.h"

#include <string.h>

#include "farshore/base/duration.h"

struct prom_sample prom_count(int64_t number)
{
    return (struct prom_sample){true, false, number};
}

struct prom_sample prom_value(struct value value, bool is_ns)
{
    return (struct prom_sample){value.trust != TRUST_UNKNOWN, is_ns, value.number};
}

struct prom_sample prom_age(int64_t age_ns)
{
    return (struct prom_sample){age_ns >= 0, true, age_ns};
}

struct prom_sample prom_tri(enum tri value)
{
    return (struct prom_sample){value != TRI_UNKNOWN, false, value == TRI_YES};
}

static void put_label_value(struct strbuf *out, const char *text)
{
    for (const char *at = text != NULL ? text : ""; *at != '\0'; at++) {
        if (*at == '\\' || *at == '"') {
            strbuf_put_char(out, '\\');
        }
        if (*at == '\n') {
            strbuf_put(out, "\\n");
        } else {
            strbuf_put_char(out, *at);
        }
    }
}

void prom_sample(struct strbuf *out, const char *metric, const struct prom_labels *labels,
                 struct prom_sample sample)
{
    if (!sample.is_known) {
        return;
    }
    strbuf_put(out, metric);
    for (size_t i = 0; i < PROM_LABELS && labels != NULL && labels->names[i] != NULL; i++) {
        strbuf_put(out, i == 0 ? "{" : ",");
        strbuf_put(out, labels->names[i]);
        strbuf_put(out, "=\"");
        put_label_value(out, labels->values[i]);
        strbuf_put_char(out, '"');
    }
    strbuf_put(out, labels != NULL && labels->names[0] != NULL ? "} " : " ");
    if (!sample.is_ns) {
        strbuf_put_i64(out, sample.number);
    } else {
        bool is_negative = sample.number < 0;
        uint64_t ns = is_negative ? -(uint64_t)sample.number : (uint64_t)sample.number;
        strbuf_printf(out, "%s%llu.%09llu", is_negative ? "-" : "",
                      (unsigned long long)(ns / (uint64_t)NS_PER_S),
                      (unsigned long long)(ns % (uint64_t)NS_PER_S));
    }
    strbuf_put_char(out, '\n');
}

void prom_head(struct strbuf *out, const char *metric, const char *help,
               const struct name_table *words)
{
    strbuf_printf(out, "# HELP %s %s", metric, help);
    for (size_t i = 0; words != NULL && i < words->count; i++) {
        strbuf_printf(out, "%s%zu %s", i == 0 ? ": " : ", ", i, words->words[i]);
    }
    const char *suffix = strrchr(metric, '_');
    bool is_counter = suffix != NULL && strcmp(suffix, "_total") == 0;
    strbuf_printf(out, "\n# TYPE %s %s\n", metric, is_counter ? "counter" : "gauge");
}

void prom_single(struct strbuf *out, const char *metric, const char *help,
                 struct prom_sample sample)
{
    prom_head(out, metric, help, NULL);
    prom_sample(out, metric, NULL, sample);
}
