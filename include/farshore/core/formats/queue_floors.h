/*
 * queue_floors.h - the ack floors that a work queue's consumers had before its mirror took jobs.
 *
 * A filtered consumer's floor says nothing about other subjects, so each is stored with its filters:
 *
 *   {"since_ns":N,"consumers":[{"filter_subject":"a","ack_policy":"explicit","seq":7,"id":N}]}
 *
 * since_ns is when the list was made, in UTC. A consumer has an id for as long as it exists unchanged.
 */
#ifndef FARSHORE_CORE_QUEUE_FLOORS_H
#define FARSHORE_CORE_QUEUE_FLOORS_H

#include "farshore/core/util/json_decode.h"

/* Get the sequence up to which the subject's jobs are finished. False if no listed consumer covers it. */
bool queue_floors_find(struct json_span floors, const char *subject, uint64_t *seq);

/* 0 without a list. */
int64_t queue_floors_since_ns(struct json_span floors);

#endif
