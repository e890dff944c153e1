/*
 * region_return.h - the return of the dead region in the drill region-loss, and its audit.
 *
 * The audit needs a lab that keeps names and has --single-replica. In any other lab, the first two
 * functions do nothing.
 */
#ifndef FARSHORE_DRILL_REGION_RETURN_H
#define FARSHORE_DRILL_REGION_RETURN_H

#include "farshore/drill/drill.h"

/* Give the R1 consumers a backlog. */
enum fs_status region_return_prepare(struct drill *drill, struct err *err);

/* Kill the primary with acknowledged messages that no mirror and no tail mirror has. */
enum fs_status region_return_leave_tail(struct drill *drill, struct err *err);

/* With old servers a gate waits for a meta snapshot, which takes longer than the lab's --wait. */
void region_return_await_snapshot(struct drill *drill);

/* Start the old region. It fails if the return has harmed a client. */
enum fs_status region_return_start(struct drill *drill, struct drill_phase *phase, struct err *err);

/* It fails unless the R1 stream has each message from before the kill once. name is the measurement's. */
enum fs_status region_return_count_orders(struct drill *drill, const struct drill_phase *phase,
                                          const char *name, struct err *err);

/* Run `reconcile` with what the gates have set aside. It fails unless the tail is back. */
enum fs_status region_return_reconcile(struct drill *drill, struct drill_phase *phase,
                                       struct err *err);

/* ---- across domains ---- */

/* Stall the link for a moment, so that the primary dies with messages that no mirror has. */
enum fs_status region_return_stall_link(struct drill *drill, struct err *err);

/* After the kill: drop what the stalled link still holds, and repair the link for the return. */
enum fs_status region_return_heal_link(struct drill *drill, struct err *err);

/* Start all servers of the old region at once. */
enum fs_status region_return_start_domain(struct drill *drill, struct drill_phase *phase,
                                          struct err *err);

/* Wait for the failover's watchdog. It fails if the old region has accepted a write. */
enum fs_status region_return_await_fence(struct drill *drill, struct drill_phase *phase,
                                         struct err *err);

/* Run `reconcile`. It fails unless every acknowledged message is in the standby afterwards. */
enum fs_status region_return_reconcile_domain(struct drill *drill, struct drill_phase *phase,
                                              struct err *err);

#endif
