/*
 * prometheus_out.h - samples in Prometheus' text exposition format.
 *
 * What is unknown has no sample. Seconds are printed exactly and never through a double.
 */
#ifndef FARSHORE_REPORT_PROMETHEUS_OUT_H
#define FARSHORE_REPORT_PROMETHEUS_OUT_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/views/view.h"

#define PROM_LABELS 5

struct prom_sample {
    bool is_known;
    bool is_ns; /* printed as seconds */
    int64_t number;
};

struct prom_labels {
    const char *names[PROM_LABELS];
    const char *values[PROM_LABELS];
};

struct prom_sample prom_count(int64_t number);
struct prom_sample prom_value(struct value value, bool is_ns);
struct prom_sample prom_age(int64_t age_ns); /* below 0: unknown */
struct prom_sample prom_tri(enum tri value);

/* A name that ends in _total is a counter. `words`, if given, lists the enum codes in HELP. */
void prom_head(struct strbuf *out, const char *metric, const char *help,
               const struct name_table *words);

/* labels may be NULL. An unknown sample prints nothing. */
void prom_sample(struct strbuf *out, const char *metric, const struct prom_labels *labels,
                 struct prom_sample sample);

/* A metric with one sample and no label. */
void prom_single(struct strbuf *out, const char *metric, const char *help,
                 struct prom_sample sample);

#endif
