/*
 * tail_record.h - what a failover knew of a deleted origin's unreplicated messages, and which of
 * them `reconcile` has read since.
 *
 * A failover that keeps names stores it as JSON text in the metadata of the recreated mirror, where
 * any process finds it. A failback or demote keeps it under another key while messages may still be
 * recovered. All sequences are the deleted origin's.
 *
 * Source  docs/develop/stored-formats.md "The record of the tail"
 */
#ifndef FARSHORE_CORE_TAIL_RECORD_H
#define FARSHORE_CORE_TAIL_RECORD_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/stream_ref.h"

#define TAIL_RECORD_KEY "farshore.tail"
#define TAIL_RECORD_LATE_KEY "farshore.unrecovered"
#define TAIL_REFUSED_PREFIX "FARSHORE_REFUSED_"
#define TAIL_GAPS_MOST 8
#define TAIL_REPLICAS_MOST 8

/* Sequences that set-aside folders lack. */
struct tail_gap {
    uint64_t first, last;
    bool is_unknown; /* the server may have deleted them itself */
};

/* In ascending order. */
struct tail_gaps {
    struct tail_gap rows[TAIL_GAPS_MOST];
    size_t count;
    bool is_open; /* later messages may be missing too: no watcher kept the links until the erase */
};

/* Add a gap after the others. If there is no room, the nearest two become one that is unknown. */
void tail_gaps_add(struct tail_gaps *gaps, struct tail_gap gap);

/* Write or read the members "gaps" and "open_ended". False if malformed; missing ones are empty. */
void tail_gaps_put(const struct tail_gaps *gaps, struct json_out *out);
bool tail_gaps_read(struct json_span object, struct tail_gaps *out);

/* Read [FIRST,LAST]. */
bool tail_read_range(struct json_span pair, uint64_t *first, uint64_t *last);

/* A replica whose folder was read: hashes of the folder's id and of its server's name, or 0. */
struct tail_replica {
    uint32_t id, server;
};

struct tail_record {
    uint64_t after_seq; /* the messages after this one were not replicated */
    uint64_t gap_seq;   /* the new stream was to leave the sequences up to here unused; 0 if none */
    uint64_t lost_at_least;    /* so many of them were known to exist at the failover */
    int64_t origin_created_ns; /* UTC; 0 if unknown */
    bool has_gates;            /* the failover counted on gates to set the origin's files aside */
    bool has_earlier;          /* the promoted mirror is known to have had all up to after_seq */
    uint64_t given_up_until;   /* the new queue may lack the given-up jobs up to this one; or 0 */
    /* The mirror began at mirror_first_seq, although the origin began earlier, at origin_first_seq. Both
     * are 0 unless the mirror had dropped messages in this way, as it does under a lower limit. */
    uint64_t origin_first_seq, mirror_first_seq;
    uint64_t holes;  /* with those: the unused sequences inside the new stream, at the run's end */
    bool is_drained; /* an evacuation read the fenced origin up to imported_seq */

    /* Set by reconcile. */
    bool is_reconciled;    /* a run has copied all that it was given */
    bool is_imported;      /* a run has read the origin itself, or the files of all its replicas */
    bool has_left_out;     /* a run has skipped finished messages, as its operator confirmed */
    uint64_t imported_seq; /* the last sequence that the origin or its files supplied */
    uint64_t mirrored_first, mirrored_last; /* the sequences that the tail mirror had; 0 if none */
    struct tail_gaps gaps;                  /* up to imported_seq: what no folder had */
    uint64_t replicas;                      /* of the origin, as its folders say; 0 if unknown */
    struct tail_replica read[TAIL_REPLICAS_MOST];
    size_t read_count;
    uint64_t copies_from; /* in the new stream, no copy has a lower sequence; 0 if not noted */
    int64_t written_ns;   /* UTC: a bucket's newest message from after the failover; 0 if none */

    bool is_late; /* it is stored under TAIL_RECORD_LATE_KEY */
};

/* How far the recovery is. */
enum tail_state {
    TAIL_NO_RECORD,
    TAIL_AWAITS_FOLDERS, /* a replica's folder was not read */
    TAIL_SHORT,          /* messages are missing, or may be */
    TAIL_WHOLE,          /* nothing is known to be missing */
};
#define TAIL_STATES (TAIL_WHOLE + 1)
enum tail_state tail_record_state(const struct tail_record *record);

/* Read the record from a mirror's config. False, with out zeroed, if it is missing or malformed. */
bool tail_record_read(struct json_span mirror_config, struct tail_record *out);

/* The same, but also a record that a failback or demote has kept. */
bool tail_record_read_any(struct json_span mirror_config, struct tail_record *out);

/* The same from the record's own JSON object. */
bool tail_record_parse(struct json_span object, struct tail_record *out);

/* Append the record as a JSON object. */
void tail_record_put(const struct tail_record *record, struct strbuf *out);

/* Append a mirror's config with this record in its metadata. Returns as edit_object(). */
enum fs_status tail_record_store(const struct tail_record *record, struct json_span mirror_config,
                                 struct strbuf *out, struct err *err);

/* Append a mirror's config without the record, or with it as a late one if it is not whole. */
enum fs_status tail_record_close(struct json_span mirror_config, struct strbuf *out,
                                 struct err *err);

/* Note that a folder was read up to last_seq, and had all but its gaps, which may be NULL. */
void tail_record_add_import(struct tail_record *record, uint64_t last_seq,
                            const struct tail_gaps *gaps);

/* Note that these folders (PLAN_IMPORTS) were read. Returns how many replicas that makes in all. */
uint64_t tail_record_add_replicas(struct tail_record *record, struct json_span folders);

/* True if the folder of this server is known to have been read. */
bool tail_record_has_server(const struct tail_record *record, const char *server);

/*
 * True if a reconcile or a drain has read all that a set-aside folder of this origin has, so that the folder
 * is no longer the only copy of any message. id and last_seq are those of the head of its export.
 */
bool tail_record_has_folder(const struct tail_record *record, const char *server, uint64_t id,
                            uint64_t last_seq);

/* Note that the tail mirror supplied these sequences. Nothing changes if last_seq is smaller. */
void tail_record_add_mirrored(struct tail_record *record, uint64_t first_seq, uint64_t last_seq);

/* Complete a planned record with the promoted mirror's first sequence, or 0, and the new stream's holes. */
void tail_record_note_start(struct tail_record *record, uint64_t first_seq, uint64_t holes);

/* A reconcile needs no message of a folder up to this sequence, except a queue's given-up jobs. */
uint64_t tail_record_needed_after(const struct tail_record *record);

/* True if a reconcile has read the message of this sequence. */
bool tail_record_covers(const struct tail_record *record, uint64_t seq);

/* A lower bound for the unreplicated messages that no reconcile has read. */
uint64_t tail_record_missing(const struct tail_record *record);

/* How many more sequences no source had, although the server may have deleted them itself. */
uint64_t tail_record_unknown(const struct tail_record *record);

/* True if no source is known to reach the origin's last message. */
bool tail_record_is_open(const struct tail_record *record);

/* True if the gates' folders may hold messages that no reconcile has read. */
bool tail_record_awaits_import(const struct tail_record *record);

/* The name of the stream that keeps what this one has refused. False if it would be too long. */
bool tail_refused_name(const char *stream, char out[STREAM_NAME_BYTES]);
bool tail_is_refused_name(const char *name);

#endif
