/*
 * orders.h - clients of a lab's R1 stream and R1 lock bucket, which an unguarded return harms first.
 */
#ifndef FARSHORE_LAB_ORDERS_H
#define FARSHORE_LAB_ORDERS_H

#include "farshore/base/err.h"
#include "lab/env/layout.h"

/*
 * Run one job in a lab with --single-replica, and print its counts as a JSON object.
 *
 *   fill    publish orders that are mirrored, and that no consumer has read
 *   crash   cut rg1-rg2, publish orders that cannot be mirrored, kill rg1, and heal the link
 *   return  after a failover: start all of rg1 under clients, and count what harms them: acked,
 *           erased, old_deliveries, consumers_ended, locks_refused, locks_won
 *   count   missing and twice: of the orders of fill and crash
 *
 * Harm is no error. Thread: blocks for up to five minutes; nats.c's threads stay running.
 */
enum fs_status orders_run(const struct lab_layout *layout, const char *job, struct err *err);

#endif
