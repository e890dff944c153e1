/*
 * probe_judge.h - evaluate a probe's response against its expectations. Pure.
 */
#ifndef FARSHORE_FEEDS_PROBE_JUDGE_H
#define FARSHORE_FEEDS_PROBE_JUDGE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names_probe.h"
#include "farshore/net/http.h"

#define PROBE_DETAIL_BYTES 128

struct probe_expect {
    int64_t status;   /* 0: any of 200 to 399; negative: any */
    const char *text; /* NULL any */
    int64_t timeout_ns, slow_ns;
};

struct probe_finding {
    enum probe_result result;
    int64_t status;                  /* 0 none */
    int64_t rtt_ns;                  /* until the peer answered or refused; -1 if neither */
    char detail[PROBE_DETAIL_BYTES]; /* clean; may be "" */
};

void probe_evaluate(const struct probe_expect *wish, const struct http_answer *answer,
                    struct probe_finding *out);

#endif
