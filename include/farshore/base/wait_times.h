/*
 * wait_times.h - how long runs, gates, setup, drills and discovery wait for each thing, and why.
 *
 * A WAIT_ row is for wait_begin(), and a DELAY_ for wait_sleep(). All numbers are milliseconds.
 * "Without progress" means that the caller restarts the wait whenever it sees some. Reply timeouts
 * and the ages at which something counts as stale are not waits, and are defined where they are used.
 */
#ifndef FARSHORE_BASE_WAIT_TIMES_H
#define FARSHORE_BASE_WAIT_TIMES_H

#include <stdint.h>

#include "farshore/base/duration.h"

#define WAIT_NO_LIMIT INT64_MAX

struct wait_time {
    int64_t limit_ns;
    int64_t pause_ns;      /* between two attempts */
    int64_t pause_most_ns; /* the pause doubles up to this; 0: it does not grow */
    unsigned attempts;     /* at most, including the first; 0: any number */
    bool is_strict;        /* no pause begins that would reach the limit */
};

#define WAIT_ROW(limit, pause, most, count, strict)                                                \
    ((struct wait_time){.limit_ns = (limit),                                                       \
                        .pause_ns = NS_PER_MS * (pause),                                           \
                        .pause_most_ns = NS_PER_MS * (most),                                       \
                        .attempts = (count),                                                       \
                        .is_strict = (strict)})
#define WAIT_UP_TO(limit, pause) WAIT_GROWING(limit, pause, 0)
#define WAIT_GROWING(limit, pause, most) WAIT_ROW(NS_PER_MS *(limit), pause, most, 0, false)
#define WAIT_STRICT(limit, pause, most) WAIT_ROW(NS_PER_MS *(limit), pause, most, 0, true)
#define WAIT_EVERY(pause) WAIT_ATTEMPTS(0, pause)
#define WAIT_ATTEMPTS(count, pause) WAIT_ATTEMPTS_GROWING(count, pause, 0)
#define WAIT_ATTEMPTS_GROWING(count, pause, most) WAIT_ROW(WAIT_NO_LIMIT, pause, most, count, false)

/* ---- elections: their times differ with what a longer wait would hold up ---- */

/* For an origin's leader before its unfence; writes fail meanwhile. */
#define WAIT_UNFENCE_LEADER WAIT_UP_TO(10000, 250)
/* For the leader of FARSHORE_PAIRS, new or after a server's death; steps wait for it. */
#define WAIT_RECORD_LEADER WAIT_UP_TO(10000, 50)
/* For the leader of one of farshore's streams, before that is restored as lost. */
#define WAIT_OWN_LEADER WAIT_UP_TO(15000, 250)
/* Longer than an election, because a stream without a leader is then failed over. */
#define WAIT_CANCELLED_LEADER WAIT_UP_TO(20000, 250)
/* For the meta leader to move: a step-down may need several elections. */
#define WAIT_META_LEADER WAIT_UP_TO(20000, 50)
/* For a leader to move off a server, whose slow disk can delay that by half a minute. Each pause
 * outlasts a prompt election. */
#define WAIT_RELIEVED WAIT_UP_TO(90000, 500)
/* For a meta leader before planning. The longest, because a plan without one stops. */
#define WAIT_PLAN_LEADER WAIT_UP_TO(30000, 500)
/* For a queue's consumer that is new or electing. Setup would otherwise leave the queue out. */
#define WAIT_QUEUE_LISTED WAIT_ATTEMPTS(3, 1000)
/* For a disrupted stream and its consumers to elect, and 15 s for it to shrink. */
#define WAIT_REJOIN WAIT_UP_TO(75000, 2000)
/* A lock stream that is silent for this long is not merely electing; the run waits meanwhile. */
#define DELAY_LOCK_ELECTION_NS (10000 * NS_PER_MS)

/* ---- the lock and farshore's own streams ---- */

/* For another holder's heartbeat to end or to expire, which lock_watch() limits. */
#define WAIT_LOCK_HOLDER WAIT_EVERY(500)
/* For a dead holder's heartbeat to expire, and for an election. */
#define WAIT_LOCK_TAKE WAIT_UP_TO(25000, 500)
/* Another `setup` may hold the lock, or be replacing it: twice a heartbeat's expiry. */
#define WAIT_LOCK_SETUP WAIT_UP_TO(30000, 500)
/* A lagging replica may return an old revision of the lock. */
#define WAIT_LOCK_CONFLICT WAIT_ATTEMPTS(5, 100)
/* A lagging replica may return an old value, and other processes write too. */
#define WAIT_VALUE_CONFLICT WAIT_ATTEMPTS(8, 100)
/* Deleting a dead lock stream commits without a reply; the failover waits for it. */
#define WAIT_LOCK_DELETED WAIT_UP_TO(5000, 100)
/* Deleting another dead stream of farshore's commits without a reply too. */
#define WAIT_OWN_DELETED WAIT_UP_TO(10000, 250)
/* For a new stream of farshore's to get its servers and a leader. */
#define WAIT_OWN_CREATED WAIT_STRICT(30000, 250, 0)
/* Without progress, for a restored stream of farshore's to copy its messages. */
#define WAIT_OWN_REFILLED WAIT_UP_TO(30000, 125)
/* The last steps of a switchover or failback move the stream of the run's records. */
#define WAIT_RECORDS_CLOSED WAIT_UP_TO(15000, 250)
/* For new connections, and for the election of the journal's stream. */
#define WAIT_JOURNAL_FETCHED WAIT_UP_TO(15000, 200)
/* Before the lock region's stream is deleted, so that two sides do not delete each other's. */
#define DELAY_LOCK_HOLDER_NS (2000 * NS_PER_MS)
/* Between attempts to publish a run's final state. */
#define DELAY_LAST_STATE_NS (200 * NS_PER_MS)

/* ---- a run and its guards ---- */

/* For a run's new connections to read the lock. */
#define WAIT_CONNECTED WAIT_UP_TO(10000, 200)
/* For a new session to discover all streams, and with them the lock's. */
#define WAIT_DEPLOYMENT_ID WAIT_UP_TO(5000, 100)
/* For the promoted streams to be reported; stream configs are polled every 10 s. */
#define WAIT_WRITERS WAIT_UP_TO(12000, 200)
/* Beyond the hold-down time, for fresh samples after this process was suspended. */
#define WAIT_SAMPLES WAIT_UP_TO(20000, 200)
/* A lagging replica may return an old value of the lock. */
#define WAIT_STALE_READ WAIT_UP_TO(3000, 200)
/* Before guards or a step are tried again. The run's options give the limit. */
#define WAIT_GUARDS WAIT_EVERY(250)
/* For a step's result, which is mostly there at once. The step gives the limit. */
#define WAIT_READ_BACK WAIT_GROWING(0, 1, 50)
/* For a meta leader, a connection or the origin's leader, which an undo needs. */
#define WAIT_ROLLBACK WAIT_UP_TO(20000, 250)
/* A long pause checks this often whether to stop. The caller gives its length. */
#define WAIT_STOPPABLE WAIT_EVERY(100)
/* For the announcement of dead servers as online to propagate. */
#define DELAY_ANNOUNCED_NS (100 * NS_PER_MS)
/* Until the polls have shown a stream that an application has just created in the standby. */
#define DELAY_NEW_STREAM_POLLED_NS (3000 * NS_PER_MS)

/* ---- requests that the servers refuse for a while ---- */

/* From 2.15 on, the servers refuse an update while they apply the previous one. */
#define WAIT_RECONFIGURING WAIT_UP_TO(30000, 500)
/* The meta group changes one peer at a time. */
#define WAIT_PEER_CHANGE WAIT_UP_TO(10000, 200)
/* After dead servers were flagged offline: until clients have given up their earlier requests, which
 * takes the libraries 5 s by default. */
#define WAIT_FLAGGED_OFFLINE WAIT_ATTEMPTS(3, 5500)
/* For the time at which a long run removes a dead server out of turn. The run's end gives the limit. */
#define WAIT_PEER_REMOVAL_DUE WAIT_EVERY(100)
/* For a removed server to be a member again. The plan gives the limit. */
#define WAIT_READMITTED WAIT_EVERY(1000)
/* A deleted origin's name and reservation, and those of trials, last a moment. */
#define WAIT_CREATE WAIT_UP_TO(15000, 250)
/* The trials of other streams briefly hold reservations. */
#define WAIT_CLONE_SPACE WAIT_UP_TO(15000, 200)
/* For an election, and for moved replicas to free their space. */
#define WAIT_RESIZE WAIT_UP_TO(15000, 500)
/* Before 2.12, a name stays taken until the meta leader has applied its delete. */
#define WAIT_NAME_FREED WAIT_ATTEMPTS_GROWING(11, 1, 512)
/* A deleted stream may still hold its name, and a new server is available after a minute. */
#define WAIT_MIRROR_CREATE WAIT_UP_TO(60000, 500)
/* For a new meta leader to learn of every server, or to apply the previous request. */
#define WAIT_TRIAL_PLACED WAIT_UP_TO(30000, 250)
/* For other trials to release their reservations, or for a trial's create to be applied. */
#define WAIT_TRIAL WAIT_UP_TO(5000, 250)
/* Beyond the time that a server needs to drop an abandoned restore. */
#define WAIT_RESTORE WAIT_UP_TO(45000, 500)
/* A stream's own leader confirms its restore, before a busy meta leader knows the stream. */
#define WAIT_RESTORE_KNOWN WAIT_UP_TO(20000, 200)
/* For the meta group to commit an application's update whose subjects overlap. */
#define WAIT_OVERLAP WAIT_UP_TO(3000, 200)
/* For a fence's subjects to be reserved between two updates of applications. */
#define WAIT_RESERVATION WAIT_UP_TO(20000, 200)
/* For the servers to forget any old meta leader. */
#define WAIT_RESCUE WAIT_UP_TO(60000, 600)
/* For the quorum of a rescue to end. The rescue's lifetime gives the limit. */
#define WAIT_RESCUE_LAPSED WAIT_EVERY(100)
/* For a stream's new subject to reach this connection's server. */
#define WAIT_SUBJECT WAIT_UP_TO(15000, 50)
/* The same for the subject of a marker; writes fail meanwhile. */
#define WAIT_PARKING_SUBJECT WAIT_UP_TO(3000, 100)
/* The same for the subject of a restore, which the server drops after 5 s. */
#define WAIT_CHUNK_SUBJECT WAIT_UP_TO(4000, 20)
/* For a watcher's server to store the config that grants a deletion. */
#define WAIT_WATCHER_GRANT WAIT_STRICT(10000, 50, 10000)
/* For a watcher's server to store the config that grants a fetch. */
#define WAIT_WATCHER_KEY WAIT_GROWING(10000, 20, 640)
/* Keeps two requests in order, because a meta leader works on several at once. */
#define DELAY_ORDER_NS (2 * NS_PER_MS)

/* ---- mirrors and copies ---- */

/* A server connects a new mirror after 100 to 200 ms, so earlier checks are mostly wasted. */
#define DELAY_MIRROR_CONNECT_NS (200 * NS_PER_MS)
/* For a mirror's first message. */
#define WAIT_MIRROR_START WAIT_UP_TO(10000, 20)
/* For a new mirror's leader to skip to its origin's first sequence. */
#define WAIT_MIRROR_SKIP WAIT_UP_TO(2000, 100)
/* For a new mirror to have its leader, replicas and messages. */
#define WAIT_MIRROR_CREATED WAIT_UP_TO(20000, 100)
/* For a new mirror to receive two heartbeats of its origin. */
#define WAIT_MIRROR_CONTACT WAIT_UP_TO(12000, 100)
/* Without progress, for a mirror that got its replicas to reconnect to its origin. */
#define WAIT_MIRROR_LINK WAIT_UP_TO(30000, 50)
/* Without progress, for a mirror that answers direct gets to catch up. */
#define WAIT_MIRROR_DIRECT WAIT_UP_TO(30000, 100)
/* For a copy's new replicas to join it, while its origin answers no direct gets. */
#define WAIT_CLONE_JOINED WAIT_UP_TO(30000, 20)
/* For a bucket's watchers to retry, which nats.go and nats.py do every 10 s, and to get a heartbeat. */
#define WAIT_WATCHES WAIT_UP_TO(20000, 300)
/* Without progress, for a mirror to catch up: it waits up to two minutes between attempts. */
#define WAIT_MIRROR_RECONNECT WAIT_UP_TO(180000, 100)
/* For an observer to find a queue's new copy, and to write its next page. */
#define WAIT_COPY_FED WAIT_UP_TO(30000, 100)
/* For the mirrors of a planned move to follow their origins. The run then ends without them. */
#define WAIT_MIRRORS_FOLLOW WAIT_GROWING(60000, 100, 800)
/* For a marker to be copied: a replicated mirror skips a gap one sequence at a time. */
#define WAIT_MIRROR_MARKER WAIT_UP_TO(20000, 10)
/* For all servers to drop a deleted mirror. Each query gathers replies, so none pauses. */
#define WAIT_MIRROR_GONE WAIT_UP_TO(10000, 0)
/* For a promoted stream to expire the messages that its new mirror lacks. */
#define WAIT_MIRROR_GAP WAIT_UP_TO(3000, 100)
/* For a mirror to have what its origin has, before their sequences are compared. */
#define WAIT_SCAN_CAUGHT_UP WAIT_UP_TO(5000, 100)
/* The same before replaced chunks are erased, which holds the lock. */
#define WAIT_ERASE_CAUGHT_UP WAIT_UP_TO(5000, 50)
/* A clone that copies nothing for this long has stalled. */
#define WAIT_CLONE_STALLED WAIT_UP_TO(10000, 200)
/* Two streams expire the same messages at slightly different times. */
#define WAIT_HISTORY WAIT_ATTEMPTS(20, 250)
/* Only a later comparison shows that a message has expired or was overwritten. */
#define WAIT_TAIL_SETTLED WAIT_ATTEMPTS_GROWING(8, 50, 3200)
/* Before 2.12, a mirror is gone while it is promoted. */
#define WAIT_OTHER_MIRROR WAIT_UP_TO(10000, 250)
/* For interest retention to remove the acknowledged messages. */
#define WAIT_CLEANUP WAIT_UP_TO(5000, 50)
/* By which a mirror's expiry may follow its origin's. */
#define DELAY_EXPIRY_NS (2000 * NS_PER_MS)

/* ---- replicas ---- */

/* For a follower to apply what its leader has. */
#define WAIT_FOLLOWER_AGREES WAIT_UP_TO(3000, 300)
/* Covers two repeated requests of a restored stream's followers; a large copy goes on. */
#define WAIT_FOLLOWERS WAIT_UP_TO(12000, 500)
/* Without progress, for the replicas of a restored stream's consumers. */
#define WAIT_CONSUMER_REPLICAS WAIT_UP_TO(15000, 500)
/* For the other replicas of a restore to exist. */
#define WAIT_RESTORE_ASSIGNED WAIT_UP_TO(2000, 50)
/* Without progress, for a stream to move to another region. */
#define WAIT_MOVE WAIT_UP_TO(180000, 100)
/* Without progress, behind the backlog of a run's own copies: servers repeat catch-ups there. */
#define WAIT_SLOW_LINK WAIT_UP_TO(300000, 100)
/* For a step's turn on the link, until its guards are evaluated again. */
#define WAIT_LINK_TURN WAIT_UP_TO(5000, 250)
/* For a new mirror's turn on the link, until setup gives up its lock for the wait. */
#define WAIT_LINK_TURN_LOCKED WAIT_UP_TO(2500, 100)
/* For a server to learn that a stream has moved away from it. */
#define WAIT_OLD_REPLICA WAIT_UP_TO(5000, 250)
/* For the servers to report the space that another move has freed. */
#define WAIT_MOVE_SPACE WAIT_UP_TO(3000, 1000)
/* For a restoring server to see the assignments of its consumers. */
#define DELAY_ASSIGNED_NS (1500 * NS_PER_MS)
/* Without another client's update, before a stream of one replica may move. */
#define DELAY_QUIET_NS (5000 * NS_PER_MS)

/* ---- consumers and clients ---- */

/* To create a consumer at the right position. */
#define WAIT_CONSUMER_POSITION WAIT_ATTEMPTS(10, 500)
/* For the acks of a consumer that has had the message which is about to move. */
#define WAIT_NEWEST_ACKED WAIT_UP_TO(2000, 50)
/* For each replica to apply a change of the limits, while writes wait. */
#define WAIT_REPLICAS_APPLIED WAIT_UP_TO(2000, 20)
/* For a stream's consumers to pause. */
#define WAIT_CONSUMERS_PAUSED WAIT_UP_TO(10000, 50)
/* For the acks of old messages, before a consumer's position is read. */
#define WAIT_ADOPTED_ACKS WAIT_UP_TO(5000, 20)
/* For the acks of all of a stream's consumers together, because writes fail meanwhile. */
#define WAIT_MOVED_ACKS WAIT_UP_TO(2000, 20)
/* For the acks of an interim consumer; its clients get no messages meanwhile. */
#define WAIT_BRIDGE_ACKS WAIT_UP_TO(3000, 25)
/* For the copy and its consumer to get where the interim consumer was. */
#define WAIT_BRIDGE_SETTLED WAIT_UP_TO(10000, 25)
/* The servers keep a pull request without a subscriber for 2 s. */
#define WAIT_BRIDGE_UNFILLED WAIT_UP_TO(4000, 25)
/* By default, the pull requests of clients expire after 30 s. */
#define WAIT_PULLS_EXPIRED WAIT_UP_TO(35000, 200)
/* For a second connection of a run, and for room in its send queue. */
#define WAIT_PULL_LISTENER WAIT_UP_TO(5000, 10)
/* For a consumer's next leader after a step-down, which takes some 20 ms unless the transfer fails. */
#define WAIT_CONSUMER_LEADER WAIT_UP_TO(10000, 100)
/* For clients to pull again after "409 Leadership Change". */
#define WAIT_PULLS_REPEATED WAIT_UP_TO(1000, 25)
/* For the observer to notice the run. Its status then decides how long to wait for a pull. */
#define WAIT_PULLS_SEEN WAIT_UP_TO(8000, 250)
/* Disconnected clients reconnect within 2 s by default. The plan gives the limit. */
#define WAIT_CLIENTS_GONE WAIT_EVERY(4000)
/* A replicated consumer reports a delivery once that is committed. */
#define DELAY_DELIVERY_NS (50 * NS_PER_MS)
/* For the last pull request that a bridge has repeated to arrive. */
#define DELAY_TRANSIT_NS (500 * NS_PER_MS)

/* ---- approvals ---- */

/* A bucket that was just created may be electing its leader. */
#define WAIT_APPROVAL_PUBLISHED WAIT_UP_TO(30000, 200)
/* For a person's decision. The step gives the limit. */
#define WAIT_APPROVAL_DECIDED WAIT_EVERY(200)
/* To close a request that was not decided; the run ends in any case. */
#define WAIT_APPROVAL_CLOSED WAIT_UP_TO(5000, 200)
/* For new connections to read the request, or for two heartbeats of its run. */
#define WAIT_APPROVAL_READ WAIT_UP_TO(6000, 200)
/* For the run to acknowledge a decision. */
#define WAIT_APPROVAL_ACKNOWLEDGED WAIT_UP_TO(20000, 200)

/* ---- watchdogs ---- */

/* To publish the streams' last sequences: leaders are elected while a region returns. */
#define WAIT_ENDS_PUBLISHED WAIT_ATTEMPTS(10, 2000)
/* Between polls while an origin of another domain may accept writes. */
#define DELAY_UNFENCED_NS (100 * NS_PER_MS)
/* Between polls once every origin is fenced. */
#define DELAY_FENCED_NS (500 * NS_PER_MS)
/* Between checks for a failover, while there is nothing to fence. */
#define DELAY_NO_FAILOVER_NS (1000 * NS_PER_MS)
/* Between checks of what a returned region's controllers have undone. */
#define DELAY_KUBE_ROUND_NS (500 * NS_PER_MS)

/* ---- the gate ---- */

/* For SIGSTOP to take effect on a watcher's server. */
#define WAIT_SERVER_STOPPED WAIT_UP_TO(1000, 1)
/* Between a gate's queries, while the other regions reply and the obstacle remains. */
#define DELAY_GATE_QUERY_NS (1000 * NS_PER_MS)

/* ---- discovery ---- */

/* After this much silence, no more replies are expected. */
#define WAIT_DISCOVERY_REPLY WAIT_UP_TO(2000, 10)
/* If no login connects, the servers may be starting. */
#define WAIT_DISCOVERY_LOGIN WAIT_UP_TO(3000, 10)

/* ---- drills ---- */

/* For a drill's stream or consumer to have a leader, or to be gone. */
#define WAIT_CANARY_STREAM WAIT_UP_TO(30000, 200)
/* For the canary's messages to be acknowledged and consumed again. */
#define WAIT_CANARY_FLOW WAIT_UP_TO(60000, 20)
/* Several times the ack_wait of the canary's consumer. */
#define WAIT_CANARY_DRAINED WAIT_UP_TO(30000, 20)
/* For the lock of a killed rehearsal to expire, and one heartbeat more. */
#define WAIT_CANARY_LOCK WAIT_UP_TO(18000, 250)
/* The lock of a killed rehearsal of streams looks alive for two heartbeats. */
#define WAIT_REHEARSAL_LOCK WAIT_UP_TO(9000, 500)
/* For the servers to respond to a read. */
#define WAIT_REHEARSAL_READ WAIT_UP_TO(10000, 200)
/* Servers report freed space about a second later. */
#define WAIT_REHEARSAL_SPACE WAIT_ATTEMPTS(4, 1000)
/* A fence watchdog checks each second whether its lab exists. */
#define WAIT_WATCHDOG_ENDED WAIT_UP_TO(10000, 50)
/* For a consumer's followers to apply the end of a pull request. */
#define DELAY_PULLS_FORGOTTEN_NS (200 * NS_PER_MS)
/* Between a rehearsal's checks for a real run, to which it gives way. */
#define DELAY_REAL_RUN_NS (250 * NS_PER_MS)
/* Between checks whether a drill's process has ended, or a signal has come. */
#define DELAY_CHILD_NS (50 * NS_PER_MS)
/* For other streams' copies to end, before a name swap pauses the writes. */
#define WAIT_FEWER_COPIES WAIT_UP_TO(20000, 50)

#endif
