/*
 * subject_drift.h - do all servers of a stream have the same subjects?
 *
 * A fence changes a stream's subjects. A returning server may miss the change, and accept writes on
 * the old subjects once it leads, while its health check passes (seen on nats-server 2.15). Only
 * the server's local config reveals this.
 */
#ifndef FARSHORE_CORE_SUBJECT_DRIFT_H
#define FARSHORE_CORE_SUBJECT_DRIFT_H

#include <stdint.h>

struct evt_stream_config;
struct model;

/* One server's config of a stream came in. */
void subjects_apply(struct model *model, uint32_t stream, const struct evt_stream_config *event);

/*
 * A responding server of the region that has had stale subjects for more than two rounds of
 * configs; NULL if there is none. *stream (optional) then receives the stream's row.
 *
 * The first rule that applies decides: the last change by a running process is right; if all
 * servers started together, the earlier subjects are stale; the majority is right; the process that
 * started last is stale.
 */
const char *subjects_dissenter(const struct model *model, uint32_t region, uint32_t *stream);

void subjects_forget_stream(struct model *model, uint32_t stream);
void subjects_forget_server(struct model *model, uint32_t server);

#endif
