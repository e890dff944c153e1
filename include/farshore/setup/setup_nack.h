/*
 * setup_nack.h - mirrors as Stream objects of NACK, the NATS controller for Kubernetes.
 *
 * Source  docs/tasks/kubernetes.md "Mirrors as NACK objects"
 */
#ifndef FARSHORE_SETUP_SETUP_NACK_H
#define FARSHORE_SETUP_SETUP_NACK_H

#include "farshore/setup/setup_report.h"

struct setup_nack {
    const struct setup_state *state; /* after setup_fit() */
    const char *region;              /* only the mirrors in this one; NULL: both */
    bool has_existing;               /* also the mirrors that exist */
    bool is_stopped_by_runs;         /* kubernetes.nack is set */
};

/* Append YAML for `kubectl apply`. A comment names each stream that gets no object, and says why. */
void setup_nack_put(const struct setup_nack *nack, struct strbuf *out);

#endif
