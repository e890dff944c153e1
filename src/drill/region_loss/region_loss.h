/*
 * region_loss.h - the phases of region-loss, for other drills that need a failover.
 *
 * Times count from the kill, so that phase must be a drill's first. The failover's phase must be named
 * "failover", and needs the objective stream_rto. region_loss_verify() needs api_rto and rpo.
 */
#ifndef FARSHORE_DRILL_REGION_LOSS_H
#define FARSHORE_DRILL_REGION_LOSS_H

#include "farshore/drill/drill.h"

enum fs_status region_loss_kill(struct drill *drill, struct drill_phase *phase, struct err *err);
enum fs_status region_loss_verdict(struct drill *drill, struct drill_phase *phase, struct err *err);
enum fs_status region_loss_failover(struct drill *drill, struct drill_phase *phase,
                                    struct err *err);
enum fs_status region_loss_dns(struct drill *drill, struct drill_phase *phase, struct err *err);
enum fs_status region_loss_verify(struct drill *drill, struct drill_phase *phase, struct err *err);

/* Run the verb in words, which returns the writes to the primary, and measure the clients. */
enum fs_status region_loss_move_back(struct drill *drill, struct drill_phase *phase,
                                     const char *const *words, struct err *err);
void region_loss_conclude(struct drill *drill);

#endif
