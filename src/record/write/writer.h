/*
 * writer.h - the recorder's own thread: compresses, hashes, writes.
 *
 * Owner: recorder.c starts and joins it; what both touch is relay.h.
 */
#ifndef FARSHORE_RECORD_WRITER_H
#define FARSHORE_RECORD_WRITER_H

#include <pthread.h>

#include "farshore/base/err.h"
#include "farshore/record/recorder.h"
#include "outfile.h"
#include "record/format/compress.h"
#include "record/format/entry.h"
#include "relay.h"

struct incident {
    uint64_t seq;
    uint32_t at, bytes; /* in the frame's incident text */
};

/* The frame that is being written, or that was torn by a failed write. */
struct writer_frame {
    bool is_open;
    uint64_t number;
    bool has_snapshot;
    uint64_t snapshot_frame;
    int64_t offset;
    struct reach first;
    struct reach last;   /* of the events that are in the file */
    uint64_t events;     /* in the file */
    uint64_t line_bytes; /* of those events, before compression */
    struct strbuf incident_text;
    struct incident incidents[RECORDER_INCIDENTS];
    size_t incident_count;
    uint64_t incidents_more;
};

struct writer {
    struct relay relay;
    pthread_t thread;
    /* Copies of the options. */
    char *folder, *path, *mode, *config;
    bool is_hurried;
    struct strbuf head; /* JSON members of a frame's first line, each after a comma */
    struct recorder_limits limits;
    /* The thread's own. */
    struct outfile file;
    struct compressor compressor;
    struct strbuf taken; /* from the relay */
    struct strbuf text;  /* a line that is being made */
    struct writer_frame frame;
    char config_sha256[SHA256_TEXT_BYTES]; /* "" without a configuration */
    uint64_t next_number;
    uint64_t snapshot_frame; /* number of the last one with a snapshot */
    char prev_sha256[SHA256_TEXT_BYTES];
    char prev_file[OUTFILE_NAME_BYTES]; /* the file before a rotation, or "" */
    char prev_file_sha256[SHA256_TEXT_BYTES];
    uint64_t lost;    /* lost events that the file does not note yet */
    bool is_sync_due; /* requested by one of the taken messages */
    bool is_failing;
    int64_t retry_ns; /* CLOCK_MONOTONIC */
    uint64_t frames_since_retain;
};

enum fs_status writer_start(const struct recorder_options *options, struct writer **out,
                            struct err *err);

/* After the thread ended. */
void writer_destroy(struct writer *writer);

#endif
