/*
 * tail_record.h - what a failover knew of a deleted origin's unreplicated messages, and which of
 * them `reconcile` has read since.
 *
 * A failover that keeps names stores it as JSON text in the metadata of the recreated mirror, where
 * any process finds it. All sequences are the deleted origin's.
 *
 * Source  docs/FORMATS.md "The record of the tail"
 */
#ifndef FARSHORE_CORE_TAIL_RECORD_H
#define FARSHORE_CORE_TAIL_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/json_decode.h"

#define TAIL_RECORD_KEY "farshore.tail"

struct tail_record {
    uint64_t after_seq;        /* the messages after this one were not replicated */
    uint64_t lost_at_least;    /* so many of them were known to exist at the failover */
    int64_t origin_created_ns; /* UTC; 0 if unknown */
    bool has_gates;            /* the failover counted on gates to set the origin's files aside */

    /* Set by reconcile. */
    bool is_reconciled;    /* a run has copied all that it was given */
    bool is_imported;      /* a run has read the origin itself, or the files of all its replicas */
    uint64_t imported_seq; /* the last sequence that the origin or its files supplied */
    uint64_t mirrored_first, mirrored_last; /* the sequences that the tail mirror had; 0 if none */
};

/* Read the record from a mirror's config. False, with out zeroed, if it is missing or malformed. */
bool tail_record_read(struct json_span mirror_config, struct tail_record *out);

/* The same from the record's own JSON object. */
bool tail_record_parse(struct json_span object, struct tail_record *out);

/* Append the record as a JSON object. */
void tail_record_put(const struct tail_record *record, struct strbuf *out);

/* Append a mirror's config with this record in its metadata. Returns as edit_object(). */
enum fs_status tail_record_store(const struct tail_record *record, struct json_span mirror_config,
                                 struct strbuf *out, struct err *err);

/* Note that the origin's files were read up to last_seq; is_whole: those of all its replicas. */
void tail_record_add_import(struct tail_record *record, uint64_t last_seq, bool is_whole);

/* Note that the tail mirror supplied these sequences. Nothing changes if last_seq is smaller. */
void tail_record_add_mirrored(struct tail_record *record, uint64_t first_seq, uint64_t last_seq);

/* True if a reconcile has read the message of this sequence. */
bool tail_record_covers(const struct tail_record *record, uint64_t seq);

/* A lower bound for the unreplicated messages that no reconcile has read. */
uint64_t tail_record_missing(const struct tail_record *record);

/* True if the gates' folders may hold messages that no reconcile has read. */
bool tail_record_awaits_import(const struct tail_record *record);

#endif
