/*
 * lock_impl.h - the lock's stream, subject and value format, shared by the files lock*.c.
 */
#ifndef FARSHORE_ACTIONS_LOCK_IMPL_H
#define FARSHORE_ACTIONS_LOCK_IMPL_H

#include <pthread.h>
#include <stdatomic.h>
#include <stddef.h>

#include "api_impl.h"
#include "farshore/actions/lock.h"

#define LOCK_STREAM "KV_FARSHORE_LOCK"
#define LOCK_SUBJECT "$KV.FARSHORE_LOCK.lock"
#define LOCK_WAIT_NS (2 * INT64_C(1000000000)) /* reply timeout */
#define LOCK_FRESH_NS INT64_C(1000000000) /* a heartbeat this recent proves that the lock is ours */
#define LOCK_PROMPT_NS INT64_C(500000000) /* a replica that is alive responds within this */

#define LOCK_NO_STREAMS "no region has a lock stream: run `farshore setup`"
#define LOCK_NO_KEY 404 /* the status of a direct get */

struct lock_set;
struct lock_regions;

/* Where a lock's value is stored. */
struct lock_key {
    char stream[OWN_NAME_BYTES], subject[OWN_NAME_BYTES];
};

struct lock {
    pthread_mutex_t mutex;
    pthread_cond_t stop;
    pthread_t thread;
    bool has_thread, is_stopping;
    struct {
        pthread_t thread;
        bool has_thread;
        atomic_bool is_running; /* `stop` is also signalled when this ends */
        void (*work)(void *context);
        void *context;
    } extension; /* lock_extend() */
    struct api *api;
    struct lock_key key;
    char region[LOCK_WORD_BYTES], operator_[LOCK_WORD_BYTES], host[LOCK_WORD_BYTES],
        run[LOCK_WORD_BYTES], holding[LOCK_WORD_BYTES];
    bool is_followed; /* only watched, not held (lock_follow()) */
    uint64_t revision, epoch;
    int64_t changed_ns; /* if followed: when the revision last changed */
    /* When the last successful write, or read if followed, began; 0 once the lock is lost. This and
     * checked_ns need no mutex, so that no check waits for a heartbeat that is under way. */
    _Atomic int64_t confirmed_ns;
    _Atomic int64_t checked_ns;    /* the last lock_check() */
    char lost[ERR_TEXT_BYTES / 2]; /* why the lock was lost; "" while it is ours */
    struct err failure; /* of the last renewal that failed for a lock_check(), at failed_ns */
    int64_t failed_ns;
    int retries;            /* of a write that takes it */
    uint64_t seen_revision; /* of another holder, unchanged since seen_ns */
    int64_t seen_ns;
    void (*on_wait)(void *context, const char *run);
    void *context;
    char rival_run[LOCK_WORD_BYTES]; /* the run that it was last refused for, or lost to */
    char *rival;                     /* as in lock_options; gets a copy of rival_run */
    bool is_regional; /* written with each value: readers must look for the regions' lock streams */
    struct lock_regions *regions; /* if not NULL, it has the keys, and this lock none */
    struct lock_mark mark;        /* written with each value */
    struct lock_set
        *set; /* across domains it has the regions' locks, and this one only the epoch */
};

/* Send the direct get for a key. */
enum fs_status lock_get(struct api *api, const struct lock_key *key, const char *region,
                        int64_t wait_ns, struct api_reply *reply, struct err *err);

/* lock_read() for one key. */
enum fs_status lock_read_key(struct api *api, const struct lock_key *key, const char *region,
                             const char *run, struct lock_view *out, struct err *err);

/* Fill out from the key's value. The caller has set out->revision, and out->age_ns to -1. */
void lock_decode(struct lock_view *out, const char *text, size_t length, const char *run);

/* ---- lock.c: the lock of one bucket ---- */

void lock_init_sync(pthread_mutex_t *mutex, pthread_cond_t *cond);
struct lock *lock_create(const struct lock_options *options);

/* Read it once. ST_OK: it may be taken; ST_AGAIN: its holder may be dead, or is brief. Otherwise as lock_take(). */
enum fs_status lock_watch(struct lock *lock, struct lock_view *view, struct err *err);

/* As lock_take(), but without heartbeats. seen: what lock_watch() has just accepted, or NULL. */
enum fs_status lock_acquire(struct lock *lock, const struct permit *permit,
                            const struct lock_view *seen, struct err *err);

/* Renew or release it. Returns as lock_check(). */
enum fs_status lock_put(struct lock *lock, bool is_held, struct err *err);

void lock_note_rival(struct lock *lock, const char *run);
void lock_print_value(const struct lock *lock, bool is_held, struct strbuf *out);

/* Store in the bucket's value that it is about to be closed. Returns as lock_check(). */
enum fs_status lock_announce_regions(struct lock *lock, struct err *err);

/* ---- lock_layout.c ---- */

enum lock_layout {
    LAYOUT_UNKNOWN, /* no meta leader responds */
    LAYOUT_NONE,    /* the bucket is missing or closed, and no region has a lock stream */
    LAYOUT_BUCKET,
    LAYOUT_REGIONS,
};

/* The run lock's key in a region's lock stream; for any other name, in the bucket. */
struct lock_key lock_key_of(const char *stream);

/* The configured region that a lock stream is named after; NULL none. */
const char *lock_region_of(struct api *api, const char *stream);

/* Does a replica answer a direct get at once? */
bool lock_key_responds(struct api *api, const struct lock_key *key, const char *region);

/* Query the meta leader, through `region` or else another. */
enum lock_layout lock_list(struct api *api, const char *region, struct lock_streams *out);

/* Read the bucket, and list the streams unless its value shows that it is open. Never LAYOUT_UNKNOWN: without a
 * meta leader, out has the stream of each configured region. */
enum lock_layout lock_find(struct api *api, const char *region, const char *run,
                           struct lock_view *bucket, struct lock_streams *out);

/* For two heartbeats, spare the reads of this process the list. After that, lock_recall() gives none. */
void lock_remember(struct api *api, const struct lock_streams *streams);
void lock_recall(struct api *api, struct lock_streams *out);

/* ---- lock_regions.c: the lock streams of a super-cluster's regions ---- */

enum fs_status lock_regions_take(struct lock *whole, const struct lock_options *options,
                                 const struct lock_streams *streams, struct err *err);
enum fs_status lock_regions_put(struct lock *whole, bool is_held, struct err *err);
void lock_regions_free(struct lock_regions *set);

/* Call these before and after creating a region's lock stream. Between them every renewal reads the list, because a
 * create without a reply may be applied at any time. */
void lock_expect_stream(struct lock *whole);
enum fs_status lock_adopt_stream(struct lock *whole, const char *stream, struct err *err);

/* ---- lock_domains.c: the same functions as in lock.h, for the locks of all domains ---- */

enum fs_status lock_set_take(struct lock *whole, const struct lock_options *options,
                             struct err *err);
enum fs_status lock_set_check(struct lock_set *set, const char *region, struct err *err);
void lock_set_describe(struct lock_set *set, struct strbuf *out);
void lock_set_end(struct lock_set *set, bool should_release);

#endif
