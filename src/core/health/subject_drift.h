/*
 * subject_drift.h - do all servers of a stream hold the same subjects?
 *
 * A fence changes the subjects of a stream. A server that returned may never learn of it and go on
 * taking writes on the old ones once it leads, while its health says ok (facts on nats-server 2.15,
 * 2.3): its own config is the only thing that tells.
 */
#ifndef FARSHORE_CORE_SUBJECT_DRIFT_H
#define FARSHORE_CORE_SUBJECT_DRIFT_H

#include <stdbool.h>
#include <stdint.h>

struct evt_stream_config;
struct model;

/* One server's config of a stream came in. */
void subjects_apply(struct model *model, uint32_t stream, const struct evt_stream_config *event);

/*
 * The server of a region that keeps other subjects of a stream than it should, for longer than two
 * rounds of configs, and still answers; NULL when there is none.
 *
 * *stream  its row; left alone when NULL is returned. May be NULL.
 *
 * Which one of two is wrong: a running process that changed knows the last word. Else, when all
 * started together, the subjects that were known before are the old ones; else most are right; else
 * the process that started last is wrong.
 */
const char *subjects_dissenter(const struct model *model, uint32_t region, uint32_t *stream);

void subjects_forget_stream(struct model *model, uint32_t stream);
void subjects_forget_server(struct model *model, uint32_t server);

#endif
