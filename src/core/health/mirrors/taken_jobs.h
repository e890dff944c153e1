/*
 * taken_jobs.h - ALARM_JOBS_TAKEN: a mirror removes the jobs of a work queue that no consumer covers.
 *
 * The alarm outlasts its cause until it is acknowledged, because those jobs stay out of the queue.
 */
#ifndef FARSHORE_CORE_TAKEN_JOBS_H
#define FARSHORE_CORE_TAKEN_JOBS_H

#include "core/model/model_impl.h"

/* The queue's mirror that has the jobs, if the alarm is raised; else NULL. */
const struct stream_row *taken_jobs_holder(const struct model *model,
                                           const struct stream_row *queue);

/* A consumer is reported with this creation time. Call it before the row takes the report. */
void taken_jobs_note_consumer(struct model *model, const struct consumer_row *row,
                              int64_t created_ns);

/* Take over what another process has seen. */
void taken_jobs_inherit(struct model *model, struct stream_row *queue,
                        const struct evt_past_stream *event);

/* Once an interval. */
void taken_jobs_evaluate(struct model *model);

#endif
