/*
 * schedule_table.h - the message schedules of a stream, and what has become of each.
 *
 * A schedule is the last message with Nats-Schedule on its subject. A message that it fires names that
 * subject in Nats-Scheduler. With `Nats-Schedule-Next: purge` such a message ends the schedule, which
 * is also how a client cancels one.
 *
 * Source  nats-server server/scheduler.go
 * Thread  schedule_table_add() and schedule_table_read() may run on many threads at once.
 */
#ifndef FARSHORE_ACTIONS_SCHEDULE_TABLE_H
#define FARSHORE_ACTIONS_SCHEDULE_TABLE_H

#include "stream_reader.h"

#define SCHEDULE_HEADER "Nats-Schedule"
/* On a schedule that farshore has published again: "SEQ STREAM_ID", with the client's sequence. */
#define SCHEDULE_REARMED "Farshore-Rearmed"
/* On a missed firing that farshore has published. Servers refuse Nats-Scheduler from a client. */
#define SCHEDULE_MADE_UP "Farshore-Scheduler"

/* A sequence of 0 means that no such message was read. Times are UTC. */
struct schedule {
    char *subject;
    uint64_t seq, oldest_seq; /* of the newest and the oldest schedule on the subject */
    uint64_t client_seq;      /* at which a client published the newest one */
    uint64_t rearmed_in;      /* the STREAM_ID of SCHEDULE_REARMED; 0 without that header */
    int64_t stored_ns;
    int64_t due_ns;   /* of "@at"; 0 if it repeats */
    int64_t every_ns; /* of "@every"; else 0 */
    uint64_t ended_seq, made_up_seq;
    uint64_t fired_seq; /* of the newest firing of a repeating schedule */
    int64_t next_ns;    /* the next time that this firing announced */
    bool is_asked,
        is_open; /* see schedule_table_ask(); an open one may depend on an unread message */
};

struct schedule_table;

/* With only_stored, messages come in order, and those about a schedule that was not read are ignored.
 * NULL without memory. */
struct schedule_table *schedule_table_new(bool only_stored);
void schedule_table_free(struct schedule_table *table);

/* False without memory. */
bool schedule_table_add(struct schedule_table *table, const struct stream_message *message);
/* Add the messages of a range; a successor's only while a schedule is open. Returns as stream_reader_next(), but no ST_END. */
enum fs_status schedule_table_read(struct schedule_table *table, struct api *api,
                                   const struct stream_range *range, struct err *err);

/* The rows, ordered by `seq`. Nothing may be added afterwards. */
const struct schedule *schedule_table_sort(struct schedule_table *table, size_t *count);

bool schedule_is_pending(const struct schedule *schedule);

/* The sequence before which the subject has only ended or replaced schedules; 0 if it has none. */
uint64_t schedule_stale_before(const struct schedule *schedule);

/* True if a repeating schedule was due after since_ns, the time of the last replicated message (0 if
 * unknown), and has not fired since. False if that cannot be known. */
bool schedule_has_missed(const struct schedule *schedule, int64_t since_ns, int64_t now_ns);

enum schedule_need {
    SCHEDULE_UNRELATED, /* the message neither sets nor ends a schedule */
    SCHEDULE_NEEDED,
    SCHEDULE_SETTLED, /* the successor has fired, cancelled or replaced the schedule, or will fire it */
};

/*
 * Begin the table of what a successor has stored since the failover, for schedule_table_decide().
 *
 * config   the successor's, like first_seq.
 * out      NULL if the successor allows no schedules, or is a queue, whose history is unknown.
 */
enum fs_status schedule_table_of_successor(uint64_t replicated_seq, struct json_span config,
                                           uint64_t first_seq, struct schedule_table **out,
                                           struct err *err);

/* Have the reading go on until the fate of this schedule is known; with NULL, to its end. False without memory. */
bool schedule_table_ask(struct schedule_table *table, const char *subject);
/* Add the last message of a subject, which spares the reading if it is a schedule. */
void schedule_table_add_last(struct schedule_table *table, const struct stream_message *message);
/* After the reading: can schedule_table_decide() judge the messages about this schedule? */
bool schedule_table_knows(const struct schedule_table *table, const char *subject);

/* The subject of the schedule that the message sets or ends; NULL if it does neither. */
const char *schedule_subject_of(const struct stream_message *message);

/* Decide about an unreplicated message of the old origin. Call it for each one, in order. */
enum schedule_need schedule_table_decide(struct schedule_table *table,
                                         const struct stream_message *message);

#endif
