/*
 * lock.h - one run at a time across all machines.
 *
 * After own_spread() the lock is a key in a stream of each region. A run holds them all, and deletes the stream
 * of a silent region, so taking it needs a meta leader. Its epoch is the time at which it was taken.
 * Before that, it is the key `lock` of the bucket FARSHORE_LOCK.
 *
 * The bucket's stream needs its quorum, but the meta group does not. The bucket is created in
 * advance, and `farshore check` reports if it is missing. The holder writes a heartbeat every 3 s;
 * after 15 s without one, any run may take the lock. The epoch is the revision at which the lock
 * was taken, so it changes with every acquisition.
 *
 * Across JetStream domains each region has a lock. A run holds that of every region that responds, and
 * needs that of each region that it changes.
 *
 * Time    our clock may be wrong, so a timestamp alone never frees a lock. We must see its revision
 *         unchanged for 15 s, or for two heartbeat periods if the last heartbeat is very old.
 * Thread  any but the event loop's, because calls block. A separate thread writes the heartbeats.
 * Source  docs/reference/guards.md
 */
#ifndef FARSHORE_ACTIONS_LOCK_H
#define FARSHORE_ACTIONS_LOCK_H

#include <stdint.h>

#include "farshore/actions/permit.h"
#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/formats/lock_value.h"
#include "farshore/core/plan/plan_facts.h"

#define LOCK_BEAT_NS (3 * INT64_C(1000000000))
#define LOCK_SILENCE_NS (15 * INT64_C(1000000000)) /* expiry without a heartbeat */

struct api;
struct lock;

/* The lock's holder, as stored in the bucket. */
struct lock_view {
    enum lock_state state;
    bool is_held; /* not released; the state is still FREE if the heartbeat has expired */
    char operator_[LOCK_WORD_BYTES], host[LOCK_WORD_BYTES], run[LOCK_WORD_BYTES];
    char holding[LOCK_WORD_BYTES]; /* random token of this acquisition */
    int64_t age_ns;                /* our clock minus the heartbeat's timestamp; -1 if unknown */
    uint64_t revision, epoch;      /* 0 if none */
    char why[ERR_TEXT_BYTES];      /* the cause of MISSING or SILENT */
    struct lock_mark mark;
    bool is_regional; /* each region of the super-cluster has a lock stream */
    bool
        is_bucket_silent; /* then: the region of the original streams does not respond. Only if `run` was NULL */
    /* Across domains. If MISSING, `region` lacks the bucket. If FREE or OURS, `why` may name the locks
     * that do not respond, and then `region` has one that does; or else two runs: lock_marks_split(). */
    bool is_across_domains;
    char region[LOCK_WORD_BYTES];
    char silent_regions[ERR_TEXT_BYTES]; /* whose locks do not respond, each followed by a space */
};

/*
 * Read the lock without changing it.
 *
 * region  whose connection to use, or any other while that is down; NULL for any. Across domains,
 *         all that respond are read, and a held lock counts before a missing or a free one.
 * run     the run whose lock counts as OURS; may be NULL.
 */
enum fs_status lock_read(struct api *api, const char *region, const char *run,
                         struct lock_view *out, struct err *err);

/* Find out where the lock is, so that for a few seconds lock_read() takes one round trip instead of three.
 * lock_take() does not rely on it. */
void lock_read_ahead(struct api *api, const char *region);

struct lock_options {
    struct api *api;     /* outlives the lock */
    const char *region;  /* as for lock_read(); docs/reference/configuration.md `lock.region` */
    const char *subject; /* of another key, which locks something else; NULL: the run lock */
    const char *operator_, *host, *run;
    const struct permit *permit; /* outlives the lock */
    const char *dead_region; /* whose lock stream is deleted at once if it is silent; may be NULL */
    bool is_regional;        /* a read has just shown that the regions have lock streams */
    bool
        works_without_meta; /* while no meta leader responds, the lock streams that respond are enough */
    /* With works_without_meta: nothing is listed or deleted until lock_note_rescue(), because a leader
     * that has lost its quorum still responds for a while, and commits nothing. */
    bool awaits_rescue;
    bool acknowledges_split; /* erase the marks of two runs that each held one lock */
    /* Called when the wait for a holder that may be dead begins. May be NULL. */
    void (*on_wait)(void *context, const char *run);
    void *context;
    /* In a super-cluster, these LOCK_WORD_BYTES get the id of the run that holds the lock instead, or
     * that takes it away later. Read them when the lock is no longer held. May be NULL. */
    char *rival;
};

/*
 * Take the lock and hold it until lock_give(). Waits up to LOCK_SILENCE_NS for a holder that may be
 * dead. The same run on the same host retakes it at once: we hold the journal's file lock, so the
 * previous process is dead.
 *
 * Returns  ST_OK; ST_REFUSED if another run holds it (err names the run) or the permit is invalid;
 *          ST_NOT_FOUND without a bucket; ST_TIMEOUT if the bucket accepts no writes; ST_NO_MEMORY.
 */
enum fs_status lock_take(struct lock **out, const struct lock_options *options, struct err *err);

/*
 * Check that the lock is still ours. Writes a heartbeat unless one succeeded within the last
 * second.
 *
 * Returns  ST_OK; ST_REFUSED for NULL, or if another run has it (permanent, except for
 *          lock_follow()); ST_TIMEOUT if the bucket does not respond, and a later check may
 *          succeed.
 */
enum fs_status lock_check(struct lock *lock, struct err *err);

/* The same before a change in a region, which across domains needs that region's own lock. */
enum fs_status lock_check_in(struct lock *lock, const char *region, struct err *err);

/*
 * Call work(), which adds lock streams to the lock, on a thread of its own; at most once for a lock. A new
 * stream cannot be held at once, so until work() has returned, lock_check() waits for it on every other
 * thread. A run can thus read meanwhile, but changes nothing.
 */
void lock_extend(struct lock *lock, void (*work)(void *context), void *context);
void lock_await_extension(struct lock *lock); /* NULL is fine */

/* Describe the holder's own lock without a read. False unless a heartbeat has confirmed it within the
 * last few round trips, and within the last second. */
bool lock_view_own(struct lock *lock, struct lock_view *out);

/* Append which regions' locks the holder has lacked, and any two runs that each held one; or nothing. */
void lock_describe_gaps(struct lock *lock, struct strbuf *out);

/*
 * Watch the lock without holding it, so that the watchdog may resend a run's fences. lock_check()
 * then only reads. It returns ST_REFUSED once another run may have undone fences: after any run
 * other than failover, fence, reopen, promote, consumers, rescue, setup or canary, or after any run
 * at all if the lock was not read for LOCK_SILENCE_NS.
 *
 * options  run is the run that had this epoch; permit is not used.
 */
enum fs_status lock_follow(struct lock **out, const struct lock_options *options, uint64_t epoch,
                           struct err *err);

/*
 * After such an ST_REFUSED, resume watching from the lock's current state. The caller must then
 * query which fences remain.
 *
 * Returns  ST_OK; ST_TIMEOUT while such a run holds the lock or the bucket does not respond;
 *          ST_NOT_FOUND without a bucket.
 */
enum fs_status lock_follow_on(struct lock *lock, struct err *err);

/* Is this the id of a run of that verb? */
bool lock_run_has_verb(const char *run, const char *verb);

/* Is it a stream in each region of a super-cluster? */
bool lock_is_regional(const struct lock *lock);

/* The region whose lock stream this holder has deleted for its silence, except dead_region; or NULL. */
const char *lock_dropped_region(struct lock *lock);

/* Call it once the meta group has a quorum, if the lock was taken with awaits_rescue. */
void lock_note_rescue(struct lock *lock);

/* Query whether a meta leader responds, which a lock that works_without_meta does not prove. */
bool lock_has_meta_leader(struct lock *lock);

uint64_t lock_epoch(const struct lock *lock);

/* Release the lock if it is still ours, and free it. NULL is fine. */
void lock_give(struct lock *lock);

/* Free the handle without releasing the lock, for a run that will be resumed. Other runs must wait
 * until the heartbeat expires. */
void lock_leave(struct lock *lock);

#endif
