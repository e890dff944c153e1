/*
 * gate_replies.h - what the running servers report to the gate: their streams and the meta group.
 *
 * The functions accept any bytes, and do no I/O.
 */
#ifndef FARSHORE_GATE_GATE_REPLIES_H
#define FARSHORE_GATE_GATE_REPLIES_H

#include "farshore/core/jsz.h"
#include "farshore/core/readiness_facts.h"

/* The request whose replies gate_replies_take() reads. */
#define GATE_SUBJECT "$SYS.REQ.SERVER.PING.JSZ"
#define GATE_BODY "{\"accounts\":true,\"streams\":true,\"config\":true,\"limit\":20000}"

struct gate_server {
    const char *name, *region, *leader; /* leader: the meta leader that it follows; "" if none */
};

/* A mirror that a failover from the gate's region has created. */
struct gate_mirror {
    const char *account, *origin;
    int64_t created_ns;
    bool has_after_seq;
    uint64_t after_seq; /* the old origin's messages after this one were not replicated */
};

struct gate_replies {
    const char *region, *name;      /* of the gate's server; borrowed, and name may be NULL */
    const struct strbuf *own_peers; /* optional, borrowed: gate_store's `peers` */
    bool has_other_domain;          /* a reply from outside that meta group was ignored */
    struct ready_facts others;      /* the streams of the other regions; it also owns all texts */
    struct gate_server *servers;
    struct gate_mirror *mirrors;
    size_t server_count, mirror_count;
    int64_t meta_size;
    /* From the meta leader's own reply. */
    const char *leader, *leader_version;
    const char *leader_peers; /* a JSON array */
    int64_t leader_time_ns;
};

void gate_replies_begin(struct gate_replies *replies, const char *region, const char *name);
void gate_replies_end(struct gate_replies *replies);

/* Take one server's reply; a second one of that server is ignored. Settle `others` afterwards. */
void gate_replies_take(struct gate_replies *replies, const char *text, size_t length);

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

/* Do the other regions follow one meta leader, and make up a quorum by themselves? */
bool gate_replies_have_quorum(const struct gate_replies *replies);

#endif
