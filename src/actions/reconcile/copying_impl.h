/*
 * copying_impl.h - the state that copying.c and the other files of a copy share.
 */
#ifndef FARSHORE_ACTIONS_COPYING_IMPL_H
#define FARSHORE_ACTIONS_COPYING_IMPL_H

#include <pthread.h>
#include <stdio.h>

#include "copying.h"
#include "farshore/base/system.h"
#include "farshore/core/util/stream_ref.h"
#include "held_range.h"
#include "import_file.h"
#include "short_range.h"
#include "subject_search.h"
#include "tail_filter.h"

struct copying {
    struct copying_options options;
    char region[COPYING_REGION_BYTES];
    char recorded_in[STREAM_NAME_BYTES], old_tail[STREAM_NAME_BYTES];
    struct strbuf config;      /* the successor's */
    struct strbuf headers;     /* backs the result of copying_identify() */
    struct tail_record record; /* as the mirror has it */
    bool has_record, has_mirror;
    int64_t mirror_created_ns; /* which was after the name swap */
    uint64_t mirrored_last;    /* the highest of the origin's sequences in a tail mirror */
    int64_t max_age_ns;
    const char *read_region;          /* whose connection reads the fenced stream */
    struct copy_index *index;         /* NULL before the first comparison */
    struct replayed *replayed;        /* has the same lifetime as the index */
    struct schedule_table *schedules; /* likewise: the successor's; NULL if it cannot have any */
    struct conditions *conditions;    /* likewise; NULL for a bucket, or without holds_conflicts */
    struct subject_search
        *search;         /* until the first comparison ends; NULL: read all of the successor */
    int64_t span_end_ns; /* of the span that the search is reading */
    uint64_t early_count, early_seq; /* how many first messages the search has read, and the last */
    struct {
        uint64_t first, last;
    } duplicates;     /* the successor's messages that acks have named since the comparison */
    bool has_skipped; /* the search has left out messages that may be retries */
    struct strbuf stranded_schedules; /* their subjects, each with a zero byte */
    bool lacks_schedules;             /* `schedules` was read without one of them */
    bool reads_all_schedules;         /* that has happened twice */
    uint64_t copies_from;             /* as in the record of the tail, which may not have it yet */
    struct held_range *held;          /* of the fenced stream, until the next copy; may be NULL */
    uint64_t earlier_refused_seq; /* the last refused message of an earlier failover; 0 if none */
    struct stream_state state, successor_state;
    uint64_t replicated_seq; /* messages up to this sequence were replicated */
    int64_t after_ns;        /* if not 0, this time marks the replicated ones instead */
    uint64_t stream_read, successor_read; /* the last sequences that were read */
    uint64_t read, copied, copied_in_doubt, renamed, overtaken, by_server;
    int64_t reported_ns;
    size_t most_bytes; /* the max_payload of the successor's servers */
    bool is_fenced;
    bool is_compared; /* the index has been compared with the successor once */
    bool is_refused_by_config;
    bool is_queue; /* the fenced stream deletes consumed messages, so no consumer may read it */
    bool is_successor_queue;   /* the successor deletes consumed messages */
    bool is_full;              /* a tail mirror that has dropped its oldest messages */
    bool has_sources;          /* the old stream takes messages from other streams */
    struct tail_filter filter; /* of a tail mirror */
    struct tail_gaps gaps;     /* what all of the imported folders lack */
    struct system_scratch
        refused; /* with options.delivers: has the folders, once they are loaded */
    struct strbuf refused_folders;
    struct strbuf consumers; /* of an old queue, or with skips_most; for queue_is_finished() */
    uint64_t finished, passed;
    /* For the messages that the mirror had dropped; both lists are empty if none may be copied. */
    struct strbuf readers, durables; /* of the folders, and of the successor */
    uint64_t dropped;                /* those that are not copied, and so are lost */
    bool is_work_queue;
    struct {
        pthread_t thread;
        bool has_thread, is_own;
    } closer; /* deletes the last reader's consumer */
    /* Across domains: */
    struct boundary boundary;
    struct strbuf own_config;       /* of the fenced stream */
    struct queue_progress progress; /* as own_config has it, if the successor is a queue */
    int64_t newest_ns;              /* of the indexed messages */
};

/* True if the folders are read for messages that the mirror had dropped before its promotion. */
bool copying_reads_dropped(const struct copying *copying);

/* Then, after copying_read_heads(): load `readers` and `durables`. */
enum fs_status copying_read_readers(struct copying *copying, const struct stream_state *successor,
                                    struct err *err);

/* Reads the fenced stream, its imported folders, or the successor. */
struct copy_reader {
    struct copying *copying;
    bool is_own;
    struct stream_reader *stream;
    struct held_range *held; /* the copying's */
    struct short_range *few;
    struct import_reader *files;
};
/* is_own: the range is of the fenced stream. Close the reader after a failure, too. */
enum fs_status copy_reader_open(struct copy_reader *reader, struct copying *copying,
                                const struct stream_range *range, bool is_own, struct err *err);
enum fs_status copy_reader_next(struct copy_reader *reader, struct stream_message *out,
                                struct err *err);
/* Far from the servers, it does not wait until the consumer is deleted. copying_await_closer() does. */
void copy_reader_close(struct copy_reader *reader);
void copying_await_closer(struct copying *copying);

struct copy_scan {
    struct stream_range range;
    const char *what;
    /* ST_END: the rest of the range is not needed. */
    enum fs_status (*take)(struct copying *copying, const struct stream_message *message,
                           bool is_bare, struct err *err);
    uint64_t *read; /* receives the last sequence that was read */
    bool is_own;
    struct held_range *held; /* receives the messages; may be NULL */
};

enum fs_status copying_scan(struct copying *copying, const struct copy_scan *scan, struct err *err);

/* Count one more message as read, for the progress. */
void copying_count_read(struct copying *copying);

/* Before the first message is indexed: true if the successor is worth copying->search. */
bool copying_may_search(const struct copying *copying, const struct stream_state *successor);

/* Compare as the scan of the successor would, but with copying->search read only what can matter. */
enum fs_status copying_search(struct copying *copying, const struct copy_scan *whole,
                              struct err *err);

/* Read copying->schedules. With copying->search, that covers only copying->stranded_schedules. */
enum fs_status copying_read_schedules(struct copying *copying, const struct stream_state *successor,
                                      struct err *err);

/* The successor has rejected the copy of message seq, because its message stored_seq has that id. */
void copying_note_duplicate(struct copying *copying, uint64_t seq, uint64_t stored_seq);

/* Before the first comparison with a successor that is no bucket or queue: set copying->copies_from. */
void copying_find_copies(struct copying *copying, uint64_t successor_last);

/* Give back the memory of copying->held. */
void copying_release_held(struct copying *copying);

/* The messages from first to last of the fenced stream, with their payloads. */
struct stream_range copying_own_range(const struct copying *copying, uint64_t first, uint64_t last);

/* True if the fenced stream was deleted, and its messages come from a tail mirror or from files. */
bool copying_is_of_deleted(const struct copying *copying);

/* The stream that accepted the messages. Those that are refused wait under its name. */
const char *copying_origin(const struct copying *copying);

/* Before the first message is indexed: add the conflicts that earlier steps or runs have kept. */
enum fs_status copying_read_kept(struct copying *copying, struct err *err);

/* Give a republished message the id with which its original's copy may be republished again. */
enum fs_status copying_identify(struct copying *copying, struct stream_message *message,
                                struct err *err);

/* What the imported folders hold, as a stream's state. */
struct stream_state copying_imported(const struct copying *copying);

/* With options.delivers: take the folders from the stream of refused messages, once. */
enum fs_status copying_load_refused(struct copying *copying, struct err *err);

/*
 * Before the first comparison with folders: take their gaps and consumers. The record then covers the
 * finished jobs, so that they are not taken from the tail mirror either.
 */
enum fs_status copying_read_heads(struct copying *copying, struct err *err);

/* Fill in the members of out that are about the record of the tail. */
void copying_account(const struct copying *copying, struct copying_state *out);

/* Across domains, before the first comparison: find the boundary, and a fenced queue's consumers. */
enum fs_status copying_begin_across(struct copying *copying, bool is_queue, struct err *err);

/* Report progress, at most once a second, and not in the first second after a `done` of 1. */
void copying_report_progress(struct copying *copying, const char *what, uint64_t done,
                             uint64_t all);
bool copying_is_stopping(const struct copying *copying);

#endif
