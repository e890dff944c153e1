/*
 * decode.h - decode NATS servers' replies and system events into typed events. Private to feeds.
 *
 * These are pure functions over bytes, so that fixtures and fuzzers can drive them. They run on
 * nats.c's delivery threads. The sink gets each event during the call, in the order of
 * core/events/event.h: parts before the event that closes them.
 * They read nats-server 2.9.10 to 2.15.2 (tests/fixtures/nats). Unknown members are ignored, and
 * known members of the wrong type keep their zero value.
 */
#ifndef FARSHORE_SRC_FEEDS_DECODE_H
#define FARSHORE_SRC_FEEDS_DECODE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/events/event.h"
#include "farshore/core/formats/jsz.h"

#define DECODE_NAME_BYTES JSZ_NAME_BYTES /* longer names end with an ellipsis */
#define DECODE_SUBJECTS_BYTES 4096       /* subjects of one stream together */
#define DECODE_RAW_BYTES ((size_t)49152) /* longest raw text that is kept */
#define DECODE_STREAMS 50000             /* in one reply */
#define DECODE_GATEWAYS 4096             /* connections in one reply */
#define DECODE_PEERS 1024
#define DECODE_REPLICAS 32 /* other servers of the cluster, in one reply */

/* What the decoder must know about the request. */
struct decode_context {
    enum ask_kind kind;
    const char *cluster; /* replies of other clusters are foreign; NULL accepts any */
    const char *via;
    int64_t rtt_ns;
    bool asked_leaders_only;
    bool asked_consumers; /* with asked_leaders_only: followers reply too, for their consumers */
    bool asked_copies;    /* the direct consumers too */
    bool keeps_raw;       /* for every config; else for mirrors and is_origin() streams */
    bool (*is_origin)(void *context, const char *account, const char *stream);
    void *origin_context;
    /* Filters a server's reply before the sink gets any of it. NULL accepts all. */
    bool (*is_wanted)(void *context, const struct jsz_server *server);
    /* The same for its body alone, so that the server still counts as alive. */
    bool (*is_current)(void *context, const struct jsz_server *server);
    void *wanted_context;
    /* Replaces the server's cluster by its region, where that is a tag or a single server; false if
     * it is in no region, and so unwanted. NULL: the cluster is the region. */
    bool (*place)(void *context, struct jsz_server *server, struct json_span tags);
    /* Is this the name or the id of a known server? NULL: every one is known. */
    bool (*is_server)(void *context, const char *name);
    void *place_context;
    bool lists_peers; /* a stream's leader, or without one each replica, names all replicas */
};

struct decode_result {
    bool has_server;        /* an envelope whose server is known */
    bool is_foreign;        /* of another cluster, or unwanted; the sink got nothing */
    bool is_broken;         /* not JSON, or truncated; the part before was reported */
    bool is_error;          /* the server returned an error, reported as a note */
    bool lacks_meta_leader; /* of a JSZ reply, from nats-server 2.15 on */
    struct jsz_server server;
    int64_t streams;           /* the server's own count; -1 if not reported */
    int64_t consumers;         /* the same, of a JSZ reply */
    int64_t max_pending_bytes; /* of a VARZ reply: what it buffers for one client; 0 not given */
    uint64_t identity;         /* of an advisory: hash of its id; 0 without */
};

/* A reply to a request of context->kind. */
void decode_reply(const char *text, size_t length, const struct decode_context *context,
                  const struct event_sink *out, struct decode_result *result);

/* A $SYS.SERVER.<id>.STATSZ push; context->kind is ASK_PUSH. */
void decode_stats_push(const char *text, size_t length, const struct decode_context *context,
                       const struct event_sink *out, struct decode_result *result);

/* A SHUTDOWN or LAMEDUCK push: the server's own description, bare or in an envelope. */
void decode_bye(const char *text, size_t length, enum bye_kind kind,
                const struct decode_context *context, const struct event_sink *out,
                struct decode_result *result);

/* A JetStream advisory of the system account. */
void decode_advisory(const char *text, size_t length, enum advisory_kind kind,
                     const struct event_sink *out, struct decode_result *result);

/* A reply to ACCOUNTZ for one account: one EVT_ACCOUNT_EXPIRY, if the server has loaded its JWT. */
void decode_accountz(const char *text, size_t length, const struct event_sink *out);

/* ---- shared by the decoders ---- */

/* One decode in progress. */
struct decode {
    const struct decode_context *context;
    const struct event_sink *out;
    struct decode_result *result;
    char *raw; /* scratch for raw texts */
    size_t raw_capacity;
};

/* `in` is positioned at the member "data" (or "statsz") of a known server's reply. */
void decode_jsz(struct decode *decode, struct json_reader *in);
void decode_gatewayz(struct decode *decode, struct json_reader *in);
void decode_peer_links(struct decode *decode, struct json_reader *in); /* LEAFZ or ROUTEZ */
void decode_raftz(struct decode *decode, struct json_reader *in);
void decode_statsz(struct decode *decode, struct json_reader *in, const char *raw);
void decode_varz(struct decode *decode, struct json_reader *in);

/* The events of one stream, and those of its consumers alone, as the result's server reports them. */
void decode_jsz_stream(struct decode *decode, const struct jsz_account *account,
                       const struct jsz_stream *stream);
void decode_jsz_consumers(struct decode *decode, const struct jsz_account *account,
                          const struct jsz_stream *stream);

/* evt_stream.raft as that server reports it; out, or NULL. */
const char *decode_raft_members(const struct jsz_stream *stream, const char *server,
                                char out[DECODE_SUBJECTS_BYTES]);

/* evt_stream.lost_leader as that server reports it. */
const char *decode_raft_lost_leader(const struct jsz_stream *stream, const char *server);

/* An EVT_SOURCE for each element; `stream` has the members that they share. */
void decode_sources(const struct decode *decode, struct json_span sources,
                    const struct evt_source *stream);

/* An EVT_EDGE_COPIES from the stream's leader, if its version lists them; `shared` names the stream. */
void decode_copies(const struct decode *decode, const struct jsz_stream *stream,
                   const struct evt_edge_copies *shared);

/* A NUL-terminated copy of raw bytes, valid until the next call, with invisible characters escaped; NULL when long or invalid. */
const char *decode_raw(struct decode *decode, struct json_span raw);

/* Report how many parts of a reply were over their limit, if any. */
void decode_put_lost(const struct decode *decode, const char *where, int64_t count);

void decode_put(const struct decode *decode, const struct event *event);
void decode_note(const struct decode *decode, const char *text);

/* NULL for "", else the text: absent texts are NULL in events. */
const char *decode_text_or_null(const char *text);

#endif
