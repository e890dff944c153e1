/*
 * jsz.h - the one decoder of a server's JSZ reply: its meta group, accounts, streams and consumers.
 *
 * A reply may be megabytes, so no tree is built: jsz_read() walks it once and calls a visitor. Names
 * are clean (base/text.h) and "" when missing; one that is too long ends in an ellipsis. Spans point
 * into the reply. STREAM.INFO and CONSUMER.INFO have the shape of a stream and of a consumer here.
 *
 * Source: nats-server server/monitor.go (JSInfo, StreamDetail), 2.9.10 to 2.15.2.
 * Thread: any. Memory: none.
 */
#ifndef FARSHORE_CORE_JSZ_H
#define FARSHORE_CORE_JSZ_H

#include <stdint.h>

#include "farshore/core/util/json_decode.h"

#define JSZ_NAME_BYTES 256 /* a stream name has at most 255 bytes */

/* The server tag with which a server declares that it starts through `farshore gate`. */
#define GATE_SERVER_TAG "farshore:gate"

/* The "server" member of every reply in the system account. */
struct jsz_server {
    char name[JSZ_NAME_BYTES], id[JSZ_NAME_BYTES], cluster[JSZ_NAME_BYTES];
    char host[JSZ_NAME_BYTES], domain[JSZ_NAME_BYTES];
    char version[64];
    struct json_span tags; /* points into the reply */
    bool has_jetstream;
    bool has_gate;   /* it has GATE_SERVER_TAG */
    uint64_t seq;    /* counts the server's own system messages */
    int64_t time_ns; /* UTC by its own clock; 0 unknown */
};

extern const struct json_field jsz_server_fields[];

/* The envelope of such a reply, with its body unparsed. */
struct jsz_reply {
    struct jsz_server server;
    struct json_span data, statsz;
};

/* False if the text is not a complete object; out has what came before the error. */
bool jsz_decode_reply(struct json_span text, struct jsz_reply *out);

/* The meta group as this server sees it. */
/* How the name of a peer begins that the server does not know yet (nats-server jetstream_cluster.go). */
#define JSZ_NAMELESS "Server name unknown at this time"

struct jsz_meta {
    char leader[JSZ_NAME_BYTES];
    int64_t size, quorum_needed, pending;
    bool is_rescued;        /* a rescue has lowered quorum_needed */
    struct json_span peers; /* array, for jsz_read_peer() */
};

/* What a reply says of the server as a whole. A number that it does not give is -1. */
struct jsz_summary {
    bool is_disabled; /* JetStream is off, and nothing is listed */
    bool has_meta;
    struct jsz_meta meta;
    int64_t streams, consumers;
    struct json_span limits;            /* the server's JetStream limits; not given by 2.10 */
    int64_t accounts, accounts_total;   /* in this reply; on the server */
    int64_t used_bytes, reserved_bytes; /* of the file store; 0 when not given */
    int64_t limit_bytes;
    int64_t memory_bytes, memory_limit_bytes;
};

struct jsz_account {
    char name[JSZ_NAME_BYTES];
    char key[JSZ_NAME_BYTES]; /* the public key in operator mode, else the name again */
    /* In all regions. The limits are those of an account without tiers; no limit is nearly 2^64. */
    uint64_t file_bytes, file_limit_bytes, memory_bytes, memory_limit_bytes;
};

/* Any function may be NULL. What they are given is valid until they return. */
struct jsz_visitor {
    void *context;
    void (*on_meta)(void *context, const struct jsz_meta *meta);
    /* Before an account's streams. Returns whether they are wanted. */
    bool (*on_account)(void *context, const struct jsz_account *account);
    /* The reader is before one stream: read it, by jsz_read_stream() or as a span. */
    void (*on_stream)(void *context, const struct jsz_account *account, struct json_reader *in);
    /* After the streams of an account that was wanted. */
    void (*on_account_end)(void *context, const struct jsz_account *account);
};

/*
 * Walk the reader's next value, which is the "data" of a reply or the body of /jsz.
 *
 * Returns  false when it is no object or breaks off; what came before that has been visited.
 */
bool jsz_read(struct json_reader *in, const struct jsz_visitor *visitor, struct jsz_summary *out);
bool jsz_decode(struct json_span data, const struct jsz_visitor *visitor, struct jsz_summary *out);

struct jsz_peer {
    char name[JSZ_NAME_BYTES];
    bool is_current, is_offline;
    int64_t active_ns, lag;
};

/* Decode the reader's next value, an element of a Raft group's "replicas". False when it has no name. */
bool jsz_read_peer(struct json_reader *in, struct jsz_peer *out);

struct jsz_state {
    struct json_span raw;
    int64_t messages, bytes, deleted, consumers, first_ns, last_ns;
    uint64_t first_seq, last_seq;
};

/* What a stream mirrors, from its config or from its state. */
struct jsz_mirror {
    char name[JSZ_NAME_BYTES];
    char external_api[JSZ_NAME_BYTES]; /* prefix of an origin in another account or domain */
    bool is_external;
    bool is_filtered;           /* it copies only some subjects, or changes them; config only */
    char error[JSZ_NAME_BYTES]; /* this and the numbers: state only */
    int64_t lag, active_ns;     /* active_ns is -1 when not given */
};

struct jsz_stream {
    char name[JSZ_NAME_BYTES];
    int64_t created_ns;
    bool has_cluster; /* false on a server on its own */
    char cluster[JSZ_NAME_BYTES], leader[JSZ_NAME_BYTES], group[JSZ_NAME_BYTES];
    struct json_span replicas; /* array of the group's servers but the leader */
    struct jsz_state state;
    bool has_mirror;
    struct jsz_mirror mirror;
    struct json_span config;    /* the server's own bytes; never print it again from jsz_config */
    struct json_span consumers; /* array */
    struct json_span direct_consumers; /* array: those of its mirrors and sourcing streams */
    struct json_span sources;          /* array: the state of each source */
};

/* Decode the reader's next value. False if it is not a complete object, or has no name. */
bool jsz_read_stream(struct json_reader *in, struct jsz_stream *out);

/* Does this server lead the stream? */
bool jsz_is_leader(const struct jsz_stream *stream, const char *server);

struct jsz_config {
    char retention[32], storage[32];
    int64_t replicas;
    int64_t max_consumers;    /* -1 no limit */
    struct jsz_mirror mirror; /* its name is "" in an origin */
    struct json_span subjects, sources, metadata;
};

/* False when the config is missing or no object; out then has the defaults. */
bool jsz_decode_config(struct json_span config, struct jsz_config *out);

/* evt_consumer.clients of a mirror's consumer. That event has no numbers, and means that it is in use. */
#define JSZ_CLIENTS_OF_MIRROR "mirror"

struct jsz_consumer {
    char name[JSZ_NAME_BYTES], leader[JSZ_NAME_BYTES];
    bool has_cluster;
    bool is_durable;    /* an application's, and consumer_outlives_client() */
    bool is_ephemeral;  /* consumer_is_ephemeral() */
    bool is_push_bound; /* a subscriber receives from it */
    int64_t created_ns, unacked, pending, redelivered;
    int64_t now_ns;                  /* by the server's clock; 0 before 2.10 */
    int64_t delivered_ns;            /* its last delivery, likewise; 0 none */
    int64_t waiting;                 /* pull requests */
    uint64_t delivered_seq, ack_seq; /* of the stream */
    uint64_t deliveries;             /* with 0, delivered_seq is only where it starts */
    uint64_t acked_deliveries;       /* the consumer sequence of its ack floor */
    struct json_span config;
};

/* Decode the reader's next value. False if it is not a complete object, or has no config. */
bool jsz_read_consumer(struct json_reader *in, struct jsz_consumer *out);

#endif
