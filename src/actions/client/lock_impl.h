/*
 * lock_impl.h - the lock's stream, subject and value format, shared by the files lock*.c.
 */
#ifndef FARSHORE_ACTIONS_LOCK_IMPL_H
#define FARSHORE_ACTIONS_LOCK_IMPL_H

#include <pthread.h>
#include <stddef.h>

#include "farshore/actions/lock.h"

#define LOCK_STREAM "KV_FARSHORE_LOCK"
#define LOCK_SUBJECT "$KV.FARSHORE_LOCK.lock"
#define LOCK_WAIT_NS (2 * INT64_C(1000000000)) /* reply timeout */
#define LOCK_FRESH_NS INT64_C(1000000000) /* a heartbeat this recent proves that the lock is ours */
#define LOCK_POLL_NS INT64_C(500000000)

struct lock_set;

struct lock {
    pthread_mutex_t mutex;
    pthread_cond_t stop;
    pthread_t thread;
    bool has_thread, is_stopping;
    struct api *api;
    const char *subject;
    char region[LOCK_WORD_BYTES], operator_[LOCK_WORD_BYTES], host[LOCK_WORD_BYTES],
        run[LOCK_WORD_BYTES], holding[LOCK_WORD_BYTES];
    bool is_followed; /* only watched, not held (lock_follow()) */
    uint64_t revision, epoch;
    int64_t changed_ns;            /* if followed: when the revision last changed */
    int64_t confirmed_ns;          /* when the last successful write, or read if followed, began */
    char lost[ERR_TEXT_BYTES / 2]; /* why the lock was lost; "" while it is ours */
    int retries;                   /* of a write that takes it */
    uint64_t seen_revision;        /* of another holder, unchanged since seen_ns */
    int64_t seen_ns;
    void (*on_wait)(void *context, const char *run);
    void *context;
    struct lock_mark mark; /* written with each value */
    struct lock_set
        *set; /* across domains it has the regions' locks, and this one only the epoch */
};

/* lock_read() for the key with this subject. */
enum fs_status lock_read_key(struct api *api, const char *subject, const char *region,
                             const char *run, struct lock_view *out, struct err *err);

/* Fill out from the key's value. The caller has set out->revision, and out->age_ns to -1. */
void lock_decode(struct lock_view *out, const char *text, size_t length, const char *run);

/* ---- lock.c: the lock of one bucket ---- */

void lock_init_sync(pthread_mutex_t *mutex, pthread_cond_t *cond);
struct lock *lock_create(const struct lock_options *options);

/* Read it once. ST_OK: it may be taken; ST_AGAIN: its holder may be dead. Otherwise as lock_take(). */
enum fs_status lock_watch(struct lock *lock, struct lock_view *view, struct err *err);

/* As lock_take(), but without heartbeats. */
enum fs_status lock_acquire(struct lock *lock, const struct permit *permit, struct err *err);

/* Renew or release it. Returns as lock_check(). */
enum fs_status lock_put(struct lock *lock, bool is_held, struct err *err);

/* ---- lock_domains.c: the same functions as in lock.h, for the locks of all domains ---- */

enum fs_status lock_set_take(struct lock *whole, const struct lock_options *options,
                             struct err *err);
enum fs_status lock_set_check(struct lock_set *set, const char *region, struct err *err);
void lock_set_describe(struct lock_set *set, struct strbuf *out);
void lock_set_end(struct lock_set *set, bool should_release);

#endif
