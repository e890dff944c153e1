/*
 * pair_store.h - read and change the notes and reservations of a JetStream domain (core/formats/pair_notes.h).
 *
 * `api` is a handle in the account of the streams.
 *
 * Thread  any but the event loop's. Concurrent changes of one account and region share one update.
 */
#ifndef FARSHORE_ACTIONS_PAIR_STORE_H
#define FARSHORE_ACTIONS_PAIR_STORE_H

#include "farshore/actions/api.h"
#include "farshore/core/formats/promoted.h"

enum pair_reservation {
    PAIR_UNCHANGED,
    PAIR_RESERVE,
    PAIR_RELEASE,
};

/* What to change for one stream. */
struct pair_change {
    const char *stream;
    struct json_span subjects; /* its owner's */
    bool is_in_memory;
    enum pair_reservation reservation;
    const char *kind, *note; /* the note is a JSON string; NULL writes none */
    /* If not empty, a NOTE_PROMOTED is written only if the stream of this STREAM.INFO has no record. */
    struct json_span unless_recorded;

    /* Set by pair_store_change(). ST_AGAIN: a stream has the subjects. ST_TIMEOUT: the outcome is unknown. */
    enum fs_status status;
    char why[ERR_TEXT_BYTES / 2];
};

/* Make these changes, each wholly or not at all, and create farshore's stream if they need it. */
void pair_store_change(struct api *api, const struct api_right *right, const char *region,
                       struct pair_change *changes, size_t count);

/* The config of farshore's stream, in reply; empty if there is no such stream. ST_TIMEOUT: no response. */
enum fs_status pair_store_read(struct api *api, const char *region, struct api_reply *reply,
                               struct json_span *notes, struct err *err);

/* promoted_find() for the stream of this STREAM.INFO. Returns ST_OK, ST_END without a record, or ST_TIMEOUT. */
enum fs_status pair_store_find_promotion(struct api *api, const char *region, struct json_span info,
                                         struct promoted *out, struct err *err);

#endif
