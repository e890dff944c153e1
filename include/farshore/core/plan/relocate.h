/*
 * relocate.h - what a planned move keeps of a placement that names no cluster.
 *
 * The servers move a stream only if its placement changes, but applications create their streams
 * with the config that they have always had. A "declared" placement is the owner's own, as a JSON
 * object, if it names no cluster: {} for none, or {"tags":[...]}. The stream has it after each move.
 *
 * Source  docs/develop/stored-formats.md "Placements in a mirror's metadata"
 */
#ifndef FARSHORE_CORE_RELOCATE_H
#define FARSHORE_CORE_RELOCATE_H

/* The declared placement: a member of PLAN_HOME, of RELOCATE_NOTE and of a move's record, and a
 * named value of a MOVE step. */
#define RELOCATE_DECLARED "declared"

/* The max_bytes of the tail mirror that a move creates at its end: a member of the move's record. A
 * failover that interrupts the move passes it on in its own record, and then in PLAN_HOME. */
#define RELOCATE_TAIL_BYTES "tail_bytes"

/* A named value of a mirror's MOVE step: its origin, which must not be in the same region. */
#define RELOCATE_APART_FROM "apart_from"

/* A named value of a MOVE step, if a server may be older than 2.15: the stream's number of
 * replicas. On such servers an application's update can harm a move. */
#define RELOCATE_OLD_SERVERS "old_servers"
/* The consumers that keep an interest stream's messages during such a move (step_relocate.h). Each
 * lands on half of the servers, so 1 in 4096 servers gets none. */
#define RELOCATE_ANCHORS 12
#define RELOCATE_ANCHOR_PREFIX "FARSHORE_MOVE_"
/* A named value of a MOVE: how many watchers respond, if any reports a disk of the target region. */
#define RELOCATE_WATCHERS "watchers"

/* Metadata key on a mirror, with JSON in a string: what the next move needs, and neither stream's
 * placement shows. Unlike PLAN_HOME, it does not mean that a move is unfinished. */
#define RELOCATE_NOTE "farshore.placements"

#endif
