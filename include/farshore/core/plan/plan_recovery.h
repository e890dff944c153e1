/*
 * plan_recovery.h - where a deleted origin's unreplicated messages come from, and which are gone.
 *
 * See:   tail_record.h; docs/guide/reconcile.md "Reconcile"
 */
#ifndef FARSHORE_CORE_PLAN_RECOVERY_H
#define FARSHORE_CORE_PLAN_RECOVERY_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/util/json_out.h"

/* Named values of COPY steps. */
#define PLAN_RECORDED_IN "recorded_in" /* the mirror whose metadata has the record of the tail */
#define PLAN_IMPORTS                                                                               \
    "imports" /* [{its source, last_seq, replicas, gaps, written}]: read these, not `stream` */
#define PLAN_CONTINUED "continued" /* the next step reads the tail mirror, and reports the loss */
#define PLAN_DELIVERS "delivers"   /* `stream` keeps refused messages: read those, then delete it */
#define PLAN_APPENDS "appends_conflicts" /* copy a message although its condition has failed */
#define PLAN_REPEATS "repeats_at_most"   /* messages that a consumer had finished */
#define PLAN_SKIPS "skips_at_most"       /* leave out so many that all consumers had finished */

/*
 * The body of a CLEAR step has "folders": each with the members of watcher_folder_put(), the "id" and
 * "last_seq" of its export if it has one, and one of these two.
 */
#define PLAN_FOLDER_PROOF "proof"       /* the stream whose record of the tail must cover it */
#define PLAN_FOLDER_UNPROVED "unproved" /* why it may have messages that no stream has */
/* Its named values. */
#define PLAN_FREED_BYTES "freed_bytes"
#define PLAN_OPTIONAL "optional" /* the run goes on if the watcher refuses */

/* Upper bounds of the messages in a folder that the consumers of its stream had acknowledged. */
struct plan_finished {
    int64_t by_any, by_all;
    int64_t consumers; /* that the folder has; 0 in an older export */
    int64_t messages;  /* that may be finished if it lacks a consumer */
};

/* One replica's folder in a file of `farshore gate export`, or with a watcher. */
struct plan_import {
    const char *path; /* absolute; NULL with a watcher */
    const char *account_key, *stream;
    int64_t offset;     /* of its head line */
    int64_t created_ns; /* UTC, of the stream on that server */
    int64_t newest_ns;  /* UTC, of its newest message; 0 if it has none */
    uint64_t after_seq, last_seq, replicas;
    uint64_t stored_seq; /* the later messages are only in its Raft log, and may be uncommitted */
    uint64_t term;       /* of that log's last entry; 0 in an older export */
    const char *server, *stamp; /* the watcher's server, and the folder's name; NULL in a file */
    uint64_t id;                /* the same wherever this folder appears; 0 in an older export */
    uint64_t messages;          /* that its export has */
    bool is_incomplete;         /* the watcher cannot read all of it, so it proves nothing */
    struct tail_gaps gaps;
    struct plan_finished finished;
};

/* Up to which sequence a run reads this element of PLAN_IMPORTS. */
uint64_t plan_import_read_until(struct json_span folder);

/* Write the members that say where an element of PLAN_IMPORTS is. */
void plan_import_put_source(const struct plan_import *folder, struct json_out *out);

/* True if only a watcher has the messages of this element of PLAN_IMPORTS. */
bool plan_import_needs_fetch(struct json_span folders, struct json_span folder);

/* The most messages in one such folder; 0 if nothing is to be fetched. folders may be NULL. */
uint64_t plan_import_unfetched(const char *folders);

/* Follows the name of a bucket whose folders have messages from after the failover. */
#define PLAN_TWO_WRITERS                                                                           \
    " stored writes in both regions after the failover, so a lock may have had two holders"

/* What will still be missing after a plan or a step. */
struct plan_recovery {
    uint64_t missing; /* a lower bound */
    uint64_t unknown; /* further sequences that no source has, which the server may have deleted */
    bool is_open;     /* the folders may end before the old stream did */
    bool awaits_import;  /* the gates' folders were not all imported, and may have more */
    bool knows_no_gates; /* gates that were run by hand may still have the missing messages */
    bool is_uncounted;   /* a tail mirror must supply known messages, and was not read */
    bool reads_folders, reads_tail_mirror; /* the sources; set only for a plan's stream */
};

/* True if messages are missing, or may be. */
bool plan_recovery_is_short(const struct plan_recovery *recovery);

/* Append "3 or more messages are lost for good", or where they are. Nothing if none is missing. */
void plan_recovery_put(const struct plan_recovery *recovery, struct strbuf *out);

#endif
