/*
 * lock.c - take the lock, renew it with heartbeats, and detect its loss.
 *
 * Why:   two operators on two machines must never act at once, even during a network partition.
 * How:   every write is a compare-and-set on the revision. A write without a reply may have been
 *        stored; a read settles that, because each acquisition has a random token.
 * Rules: no change is sent unless the lock is known to be ours. Taking it needs a permit; renewing
 *        and releasing do not.
 * See:   include/farshore/actions/lock.h; api_change() checks the lock before each request
 */
#include "farshore/actions/lock.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "api_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/json_out.h"
#include "lock_impl.h"

#define FRESH_NS NS_PER_S             /* a heartbeat this recent proves that the lock is ours */
#define ABANDONED_NS (600 * NS_PER_S) /* a heartbeat this old is probably abandoned */
#define ABANDONED_WATCH_NS                                                                         \
    (2 * LOCK_BEAT_NS) /* then watch only this long, in case our clock is wrong */
#define POLL_NS (500 * NS_PER_MS)
#define RETRY_NS (100 * NS_PER_MS)
#define TRIES 5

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
};

static const char *region_of(const struct lock *lock)
{
    return api_route_to(lock->api, lock->region[0] != '\0' ? lock->region : NULL);
}

static void put_value(const struct lock *lock, bool is_held, struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_bool(&json, "is_held", is_held);
    json_text(&json, "operator", lock->operator_);
    json_text(&json, "host", lock->host);
    json_text(&json, "run", lock->run);
    json_text(&json, "holding", lock->holding);
    json_uint(&json, "epoch", lock->epoch);
    json_time(&json, "at", clock_wall_ns());
    json_close(&json, '}');
}

/* One compare-and-set write. ST_REFUSED: the key has another revision. */
static enum fs_status put_once(struct lock *lock, bool is_held, struct err *err)
{
    char number[NUMBER_TEXT_BYTES];
    struct strbuf text;
    struct api_reply reply = {0};
    int64_t begin_ns = clock_boot_ns();
    number_print_u64(number, lock->revision);
    strbuf_init(&text, alloc_heap());
    put_value(lock, is_held, &text);
    const struct nats_header header = {"Nats-Expected-Last-Subject-Sequence", number};
    const struct api_request request = {.region = region_of(lock),
                                        .subject = lock->subject,
                                        .body = text.text,
                                        .headers = &header,
                                        .header_count = 1,
                                        .wait_ns = LOCK_WAIT_NS};
    enum fs_status status = text.has_failed ? err_set(err, ST_NO_MEMORY, "lock: out of memory")
                                            : api_send(lock->api, &request, &reply, err);
    uint64_t seq = status == ST_OK && reply.outcome == OUTCOME_OK
                       ? json_u64(json_span_buf(&reply.body), "seq")
                       : 0;
    if (seq > 0) {
        lock->revision = seq;
        lock->confirmed_ns = begin_ns;
    } else if (status == ST_OK) {
        bool is_other = reply.code == 10071 || reply.code == 10164;
        status = err_set(err, is_other ? ST_REFUSED : ST_TIMEOUT,
                         "the lock bucket did not accept the write: %s", reply.text);
    }
    strbuf_destroy(&text);
    api_reply_end(&reply);
    return status;
}

static void mark_lost(struct lock *lock, const struct lock_view *to)
{
    if (to->holding[0] == '\0') {
        text_copy(lock->lost, sizeof(lock->lost), "the lock was lost: its key is empty");
    } else {
        (void)snprintf(lock->lost, sizeof(lock->lost), "the lock was taken by %s on %s, run %s",
                       to->operator_, to->host, to->run);
    }
}

/* Write the lock, retrying conflicts until the key is known to have another holder. A conflict may
 * come from our own unacknowledged write, whose revision we then adopt. A lagging replica may
 * return an old revision, so that read is repeated. */
static enum fs_status put(struct lock *lock, bool is_held, struct err *err)
{
    struct lock_view view;
    for (int i = 0; i < TRIES; i++) {
        enum fs_status status = put_once(lock, is_held, NULL);
        if (status != ST_REFUSED) {
            return status == ST_OK ? ST_OK
                                   : err_set(err, status, "cannot write to the lock bucket");
        }
        status = lock_read_key(lock->api, lock->subject, region_of(lock), lock->run, &view, err);
        if (status != ST_OK || view.state == LOCK_SILENT || view.state == LOCK_MISSING) {
            return err_set(err, ST_TIMEOUT, "the lock bucket does not respond: %s", view.why);
        }
        if (view.revision > lock->revision && strcmp(view.holding, lock->holding) != 0) {
            mark_lost(lock, &view);
            return err_set(err, ST_REFUSED, "%s", lock->lost);
        }
        if (view.revision > lock->revision) {
            lock->revision = view.revision;
        } else {
            clock_sleep_ns(RETRY_NS);
        }
    }
    return err_set(err, ST_TIMEOUT, "cannot determine which run holds the lock");
}

static void *run_heartbeat(void *context)
{
    struct lock *lock = context;
    pthread_mutex_lock(&lock->mutex);
    while (!lock->is_stopping && lock->lost[0] == '\0') {
        const struct timespec until = clock_after_ns(LOCK_BEAT_NS);
        int done = 0;
        while (!lock->is_stopping && done != ETIMEDOUT) {
            done = pthread_cond_timedwait(&lock->stop, &lock->mutex, &until);
        }
        if (!lock->is_stopping && clock_boot_ns() - lock->confirmed_ns >= LOCK_BEAT_NS / 2) {
            (void)put(lock, true, NULL);
        }
    }
    pthread_mutex_unlock(&lock->mutex);
    return NULL;
}

/* ---- taking ---- */

static enum fs_status refuse(const struct lock_view *view, struct err *err)
{
    char age[DURATION_TEXT_BYTES] = "?";
    if (view->age_ns >= 0) {
        duration_print_age(age, view->age_ns);
    }
    return err_set(err, ST_REFUSED, "%s on %s holds the lock for run %s, last seen %s ago",
                   view->operator_, view->host, view->run, age);
}

static bool may_take(const struct lock *lock, const struct lock_view *view, uint64_t seen_revision,
                     int64_t seen_ns)
{
    bool is_ours = strcmp(view->run, lock->run) == 0 && strcmp(view->host, lock->host) == 0;
    int64_t needed_ns = view->age_ns > ABANDONED_NS ? ABANDONED_WATCH_NS : LOCK_SILENCE_NS;
    bool is_still =
        seen_ns != 0 && view->revision == seen_revision && clock_boot_ns() - seen_ns >= needed_ns;
    return !view->is_held || is_ours || is_still;
}

static enum fs_status read_view(struct lock *lock, struct lock_view *view, struct err *err)
{
    enum fs_status status =
        lock_read_key(lock->api, lock->subject, region_of(lock), lock->run, view, err);
    if (status != ST_OK) {
        return status;
    }
    if (view->state == LOCK_MISSING) {
        return err_set(err, ST_NOT_FOUND, "the lock bucket FARSHORE_LOCK does not exist: %s",
                       view->why);
    }
    return view->state == LOCK_SILENT
               ? err_set(err, ST_TIMEOUT, "the lock bucket does not respond: %s", view->why)
               : ST_OK;
}

static enum fs_status take(struct lock *lock, const struct permit *permit, struct err *err)
{
    struct lock_view view;
    uint64_t seen_revision = 0;
    int64_t seen_ns = 0;
    int tries = 0;
    for (;;) {
        enum fs_status status = permit_check_valid(permit, err);
        status = status == ST_OK ? read_view(lock, &view, err) : status;
        if (status != ST_OK) {
            return status;
        }
        if (may_take(lock, &view, seen_revision, seen_ns)) {
            lock->revision = view.revision;
            status = put(lock, true, tries < TRIES ? NULL : err);
            if (status == ST_OK) {
                lock->epoch = lock->revision;
                return put(lock, true, err); /* write again to publish the epoch */
            }
            if (tries++ == TRIES) {
                return status;
            }
            lock->lost[0] = '\0'; /* we lost a race, or read a lagging replica: read again */
            continue;
        }
        if (seen_ns == 0) {
            seen_ns = clock_boot_ns();
            seen_revision = view.revision;
        }
        if (view.revision != seen_revision ||
            (view.age_ns >= 0 && view.age_ns < 2 * LOCK_BEAT_NS)) {
            return refuse(&view, err);
        }
        clock_sleep_ns(POLL_NS);
    }
}

static void destroy(struct lock *lock)
{
    pthread_cond_destroy(&lock->stop);
    pthread_mutex_destroy(&lock->mutex);
    free(lock);
}

static struct lock *create_lock(const struct lock_options *options)
{
    pthread_condattr_t clock;
    struct lock *lock = calloc(1, sizeof(*lock));
    if (lock == NULL) {
        return NULL;
    }
    pthread_mutex_init(&lock->mutex, NULL);
    pthread_condattr_init(&clock);
    pthread_condattr_setclock(&clock, CLOCK_MONOTONIC);
    pthread_cond_init(&lock->stop, &clock);
    pthread_condattr_destroy(&clock);
    lock->api = options->api;
    lock->subject = options->subject != NULL ? options->subject : LOCK_SUBJECT;
    text_copy(lock->region, sizeof(lock->region), options->region);
    text_copy(lock->operator_, sizeof(lock->operator_), options->operator_);
    text_copy(lock->host, sizeof(lock->host), options->host);
    text_copy(lock->run, sizeof(lock->run), options->run);
    return lock;
}

enum fs_status lock_take(struct lock **out, const struct lock_options *options, struct err *err)
{
    uint64_t random = 0;
    if (getrandom(&random, sizeof(random), 0) != (ssize_t)sizeof(random)) {
        return err_set_errno(err, ST_IO, errno, "cannot read random numbers");
    }
    struct lock *lock = create_lock(options);
    if (lock == NULL) {
        return err_set(err, ST_NO_MEMORY, "lock: out of memory");
    }
    (void)snprintf(lock->holding, sizeof(lock->holding), "%016" PRIx64, random);
    enum fs_status status = take(lock, options->permit, err);
    if (status == ST_OK) {
        status = thread_start(&lock->thread, run_heartbeat, lock, err);
        lock->has_thread = status == ST_OK;
    }
    if (status != ST_OK) {
        destroy(lock);
        return status;
    }
    *out = lock;
    return ST_OK;
}

/* ---- following ---- */

enum fs_status lock_follow(struct lock **out, const struct lock_options *options, uint64_t epoch,
                           struct err *err)
{
    struct lock *lock = create_lock(options);
    if (lock == NULL) {
        return err_set(err, ST_NO_MEMORY, "lock: out of memory");
    }
    lock->is_followed = true;
    lock->epoch = epoch;
    *out = lock;
    return ST_OK;
}

/* True if the verb in this run id never undoes a fence. */
static bool leaves_fences(const char *run)
{
    static const char *const verbs[] = {"-failover-",  "-fence-",  "-reopen-", "-promote-",
                                        "-consumers-", "-rescue-", "-setup-",  "-canary-"};
    for (size_t i = 0; i < ARRAY_COUNT(verbs); i++) {
        if (strstr(run, verbs[i]) != NULL) {
            return true;
        }
    }
    return false;
}

static enum fs_status read_followed(struct lock *lock, struct lock_view *view, struct err *err)
{
    enum fs_status status = read_view(lock, view, err);
    if (status == ST_OK && (lock->changed_ns == 0 || view->revision != lock->revision)) {
        lock->revision = view->revision;
        lock->changed_ns = clock_boot_ns();
    }
    return status;
}

/* A read shows only the latest holder. After LOCK_SILENCE_NS without a read, other runs may have
 * come and gone unseen, so any other run's epoch is refused, whatever its verb. */
static enum fs_status check_followed(struct lock *lock, struct err *err)
{
    struct lock_view view;
    int64_t now = clock_boot_ns();
    bool was_away = lock->confirmed_ns == 0 || now - lock->confirmed_ns >= LOCK_SILENCE_NS;
    enum fs_status status = read_followed(lock, &view, err);
    if (status != ST_OK) {
        return status == ST_NOT_FOUND ? ST_REFUSED : status;
    }
    bool is_own = strcmp(view.run, lock->run) == 0; /* the same run, resumed */
    if (view.epoch != lock->epoch && !is_own && (was_away || !leaves_fences(view.run))) {
        return err_set(err, ST_REFUSED, "the lock was taken by %s on %s, run %s", view.operator_,
                       view.host, view.run);
    }
    lock->epoch = view.epoch;
    lock->confirmed_ns = now;
    return ST_OK;
}

enum fs_status lock_follow_on(struct lock *lock, struct err *err)
{
    struct lock_view view;
    pthread_mutex_lock(&lock->mutex);
    enum fs_status status = read_followed(lock, &view, err);
    if (status == ST_OK && view.is_held && !leaves_fences(view.run) &&
        clock_boot_ns() - lock->changed_ns < LOCK_SILENCE_NS) {
        status = err_set(err, ST_TIMEOUT, "run %s holds the lock", view.run);
    }
    if (status == ST_OK) {
        lock->epoch = view.epoch;
        lock->confirmed_ns = clock_boot_ns();
    }
    pthread_mutex_unlock(&lock->mutex);
    return status;
}

/* ---- holding ---- */

enum fs_status lock_check(struct lock *lock, struct err *err)
{
    if (lock == NULL) {
        return err_set(err, ST_REFUSED, "the lock was not acquired");
    }
    enum fs_status status = ST_OK;
    pthread_mutex_lock(&lock->mutex);
    if (lock->lost[0] != '\0') {
        status = err_set(err, ST_REFUSED, "%s", lock->lost);
    } else if (lock->is_followed) {
        status = check_followed(lock, err);
    } else if (clock_boot_ns() - lock->confirmed_ns >= FRESH_NS) {
        status = put(lock, true, err);
    }
    pthread_mutex_unlock(&lock->mutex);
    return status;
}

uint64_t lock_epoch(const struct lock *lock)
{
    return lock->epoch;
}

static void stop(struct lock *lock)
{
    pthread_mutex_lock(&lock->mutex);
    lock->is_stopping = true;
    pthread_cond_broadcast(&lock->stop);
    pthread_mutex_unlock(&lock->mutex);
    if (lock->has_thread) {
        pthread_join(lock->thread, NULL);
    }
}

void lock_give(struct lock *lock)
{
    if (lock != NULL) {
        stop(lock);
        if (lock->lost[0] == '\0' && !lock->is_followed) {
            (void)put(lock, false, NULL);
        }
        destroy(lock);
    }
}

void lock_leave(struct lock *lock)
{
    if (lock != NULL) {
        stop(lock);
        destroy(lock);
    }
}
