/*
 * audit_apps.h - the part of `lab audit` that only a lab with --keep-names has.
 */
#ifndef FARSHORE_LAB_AUDIT_APPS_H
#define FARSHORE_LAB_AUDIT_APPS_H

#include <nats/nats.h>

#include "audit.h"
#include "farshore/core/util/json_out.h"

/*
 * Compare the work queue and the buckets with the worker's files in lab_dir.
 *
 * Returns  ST_OK, whatever was lost; an error when a file or a stream cannot be read.
 */
enum fs_status audit_apps_read(natsConnection *nc, jsCtx *js, const char *lab_dir,
                               struct audit_apps *out, struct err *err);

/* finished and queued are message ids, each ended by a newline. Exposed for tests. */
void audit_jobs_add_up(struct audit_run *runs, size_t count, const char *finished,
                       const char *queued, struct audit_jobs *out);

/* The number of losses and wrong reads. */
uint64_t audit_apps_failures(const struct audit_apps *apps);

/* As members of an open JSON object, and as text. Both write nothing unless apps->is_present. */
void audit_apps_put(struct json_out *out, const struct audit_apps *apps);
void audit_apps_print(const struct audit_apps *apps);

#endif
