/*
 * gate_replies.h - what the running servers report to the gate: their streams and the meta group.
 *
 * The functions accept any bytes, and do no I/O.
 */
#ifndef FARSHORE_GATE_GATE_REPLIES_H
#define FARSHORE_GATE_GATE_REPLIES_H

#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/guards/readiness_facts.h"
#include "farshore/gate/gate_record.h"

/* The request whose replies gate_replies_take() reads. */
#define GATE_SUBJECT SYS_PING_JSZ
#define GATE_BODY                                                                                  \
    "{\"accounts\":true,\"streams\":true,\"config\":true,\"raft\":true,\"limit\":20000}"

struct gate_server {
    const char *name, *region, *leader; /* leader: the meta leader that it follows; "" if none */
    int64_t most_replicas;              /* of any stream that it runs */
};

/* The first member of the rows that are sorted by it. */
struct gate_name {
    const char *account, *stream; /* the account's key */
};

/* A stream as one server has it: a running server's replica, or an entry of the local meta state. */
struct gate_replica {
    struct gate_name name;
    const char *group;  /* its Raft group's random name; "" if unknown */
    int64_t created_ns; /* 0 if unknown */
    const char *region; /* "" if unknown */
    /* Of a running one: */
    bool is_elsewhere; /* it is not in the gate's region */
    bool has_leader, has_subjects;
    int64_t replicas;   /* as configured */
    uint64_t version;   /* a hash of the settings that a failover changes */
    const char *record; /* a journal's record of replaced origins; NULL for other streams */
    /* Of a local entry: */
    const char *origin; /* the stream that it copies; "" if none */
    size_t order;       /* of the meta state's entries */
    bool has_tail,
        is_tail_late; /* it is a mirror with a tail record; late: a failback has kept that */
    uint64_t after_seq;
    int64_t origin_created_ns; /* of the tail record; 0 if unknown */
};

/* The record that a failover from the gate's region left on a mirror, or on a home marker. */
struct gate_mirror {
    struct gate_name name;       /* of the origin */
    struct gate_replica replica; /* that has the record */
    int64_t created_ns;
    int64_t origin_created_ns; /* 0 if unknown */
    bool has_after_seq;
    uint64_t after_seq; /* the old origin's messages after this one were not replicated */
};

struct gate_replies {
    const char *region, *name;      /* of the gate's server; borrowed, and name may be NULL */
    const struct strbuf *own_peers; /* optional, borrowed: gate_store's `peers` */
    const char *own_leader;    /* optional, borrowed: that meta group's leader in the last round */
    bool has_other_domain;     /* a reply from outside that meta group was ignored */
    struct ready_facts others; /* the streams of the other regions; it also owns all texts */
    struct gate_server *servers;
    struct gate_mirror *mirrors;
    struct gate_replica *replicas;
    size_t server_count, mirror_count, replica_count;
    struct gate_records records; /* those of the own region are listed without their entries */
    int64_t meta_size;
    bool
        has_old_server; /* one would apply the meta log entry by entry, and start old streams again */
    /* From the meta leader's own reply. */
    const char *leader;
    const char *leader_peers; /* a JSON array */
    int64_t leader_time_ns;
};

void gate_replies_begin(struct gate_replies *replies, const char *region, const char *name);
void gate_replies_end(struct gate_replies *replies);

/* Take one server's reply; a second one of that server is ignored. */
void gate_replies_take(struct gate_replies *replies, const char *text, size_t length);

/* After the last reply, and before any search for a stream. */
void gate_replies_settle(struct gate_replies *replies);

/* Sort rows that begin with a struct gate_name. */
void gate_sort(void *rows, size_t count, size_t size);

/* The first sorted row of that name, and in *found how many there are. NULL if there is none. */
const void *gate_find(const void *rows, size_t count, size_t size, struct gate_name name,
                      size_t *found);

/* NULL if no server of that name has replied. */
const struct gate_server *gate_replies_find(const struct gate_replies *replies, const char *name);

/* The servers of the other regions that have replied. */
int64_t gate_replies_count_others(const struct gate_replies *replies);

/*
 * Has every server replied that can? Only then does an unlisted stream prove anything.
 *
 * is_final  no more replies are awaited. Without a meta leader, half of the meta group then counts
 *           as all, because the others may be waiting for this region to restore the quorum.
 */
bool gate_replies_are_complete(const struct gate_replies *replies, bool is_final);

/* Are the responding servers of the other regions a majority, with or without a leader? */
bool gate_replies_have_majority(const struct gate_replies *replies);

/* Does the own region run already, while the meta group lacks a leader that one more server allows? */
bool gate_replies_await_server(const struct gate_replies *replies);

#endif
