/*
 * lock_domains.c - hold the lock of each JetStream domain that responds, as one lock.
 *
 * Why:   no bucket spans two domains, and a failover must work while one of them is dead.
 * How:   each region's lock has a thread, which renews it, or takes it once the region responds.
 *        While one is lacking, the others carry the run's mark (core/formats/lock_value.h). A run that holds
 *        them all erases the marks, unless they show two runs that did not know of each other.
 * Rules: no lock is held while another is awaited, and they are taken in the order of their regions'
 *        names. A region's mutex is taken before the set's.
 * See:   include/farshore/actions/lock.h; tests/integration/domains/lock.py
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/own_regions.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "lock_impl.h"

struct side {
    struct lock_set *set;
    struct lock *lock;
    pthread_t thread;
    bool has_thread;
    bool was_taken; /* guarded by the lock's mutex; the members below by the set's */
    bool is_held, is_late;
    struct lock_mark mark; /* what the lock's value should carry */
};

struct lock_set {
    pthread_mutex_t mutex;
    pthread_cond_t stop;
    bool has_begun, is_stopping;
    const struct permit *permit;
    char lost[ERR_TEXT_BYTES]; /* why the run must stop; "" if it need not */
    size_t count;
    struct side sides[OWN_REGIONS_MOST];
};

/* ---- marks; call these with the set's mutex held ---- */

static bool find_split(const struct lock_set *set, char out[LOCK_SPLIT_BYTES])
{
    struct lock_mark marks[OWN_REGIONS_MOST];
    const char *regions[OWN_REGIONS_MOST];
    for (size_t i = 0; i < set->count; i++) {
        marks[i] = set->sides[i].mark;
        regions[i] = set->sides[i].lock->region;
    }
    return lock_marks_split(marks, regions, set->count, out);
}

static void update_marks(struct lock_set *set, bool acknowledges_split)
{
    char split[LOCK_SPLIT_BYTES];
    bool has_all = set->count > 1; /* a region without a login is not in the set */
    for (size_t i = 0; i < set->count; i++) {
        has_all = has_all && set->sides[i].is_held;
    }
    bool is_settled = has_all && (acknowledges_split || !find_split(set, split));
    for (size_t i = 0; i < set->count; i++) {
        struct side *side = &set->sides[i];
        if (is_settled) {
            side->mark = (struct lock_mark){0};
        } else if (!has_all && side->is_held) {
            lock_mark_add(&side->mark, side->lock->run, side->lock->operator_, side->lock->host);
        }
    }
}

/* ---- one region ---- */

static bool is_held(struct side *side)
{
    LOCK_SCOPE(&side->set->mutex);
    return side->is_held;
}

/* Record the result of a write or of an attempt to take the lock. Hold the lock's mutex. */
static void take_result(struct side *side, enum fs_status status, const struct err *why)
{
    struct lock_set *set = side->set;
    pthread_mutex_lock(&set->mutex);
    if (status == ST_OK && !side->was_taken) {
        side->was_taken = true;
        side->is_late = set->has_begun;
        side->mark = side->lock->mark;
    }
    if (status == ST_REFUSED && set->lost[0] == '\0') {
        text_copy(set->lost, sizeof(set->lost), why->text);
    }
    bool has_changed = side->is_held != (status == ST_OK);
    side->is_held = status == ST_OK;
    if (has_changed && set->has_begun) {
        update_marks(set, false);
    }
    pthread_mutex_unlock(&set->mutex);
    if (status == ST_OK || status == ST_TIMEOUT) {
        own_region_note(side->lock->api, side->lock->region, status == ST_TIMEOUT);
    }
}

/* Returns true if the lock's value lacks the mark that it should carry. Hold the lock's mutex. */
static bool load_mark(struct side *side)
{
    struct lock_mark *mark = &side->lock->mark;
    LOCK_SCOPE(&side->set->mutex);
    bool differs = mark->count != side->mark.count || strcmp(mark->run, side->mark.run) != 0;
    *mark = side->mark;
    return differs;
}

/* Take the lock, or renew it if its last write is older than fresh_ns. Hold the lock's mutex. */
static enum fs_status refresh(struct side *side, int64_t fresh_ns, struct err *err)
{
    struct lock *lock = side->lock;
    struct lock_view view;
    if (side->was_taken && !load_mark(side) && is_held(side) &&
        clock_boot_ns() - lock->confirmed_ns < fresh_ns) {
        return ST_OK;
    }
    if (!own_region_is_connected(lock->api, lock->region)) {
        return err_set(err, ST_TIMEOUT, "not connected");
    }
    if (side->was_taken) {
        return lock_put(lock, true, err);
    }
    struct wait wait = wait_begin(WAIT_LOCK_HOLDER);
    enum fs_status status = ST_OK;
    /* A brief run may have begun since await_holders(). It never waits, so this cannot deadlock. */
    do {
        status = lock_watch(lock, &view, err);
    } while (status == ST_AGAIN && !side->set->has_begun && lock_run_is_brief(view.run) &&
             wait_retry(&wait));
    if (status == ST_AGAIN) {
        return err_set(err, ST_TIMEOUT, "the heartbeat of run %s has not expired yet", view.run);
    }
    TRY(status);
    return lock_acquire(lock, side->set->permit, &view, err);
}

/* is_needed: also try a lock that is lacking. */
static enum fs_status confirm(struct side *side, bool is_needed, int64_t fresh_ns, struct err *err)
{
    struct err why = {0}, named = {0};
    enum fs_status status = ST_TIMEOUT;
    if (!is_needed && !is_held(side)) {
        return status; /* its thread may keep the mutex for the length of a timeout */
    }
    LOCK_SCOPE(&side->lock->mutex);
    if (is_needed || is_held(side)) {
        status = refresh(side, fresh_ns, &why);
        (void)err_set(&named, status, "the lock in %s: %.400s", side->lock->region, why.text);
        take_result(side, status, &named);
    }
    return status == ST_OK ? ST_OK : err_set(err, status, "%s", named.text);
}

static void *tend(void *context)
{
    struct side *side = context;
    struct lock_set *set = side->set;
    for (;;) {
        const struct timespec until = clock_after_ns(LOCK_BEAT_NS);
        pthread_mutex_lock(&set->mutex);
        for (int done = 0; !set->is_stopping && done != ETIMEDOUT;) {
            done = pthread_cond_timedwait(&set->stop, &set->mutex, &until);
        }
        bool is_over = set->is_stopping || (set->lost[0] != '\0' && !side->is_held);
        pthread_mutex_unlock(&set->mutex);
        if (is_over) {
            return NULL;
        }
        (void)confirm(side, true, LOCK_BEAT_NS / 2, NULL);
    }
}

/* ---- all regions ---- */

/* Renew the locks that are held, and return their number. The second round stores changed marks. */
static size_t confirm_held(struct lock_set *set)
{
    size_t held = 0;
    for (int round = 0; round < 2; round++) {
        held = 0;
        for (size_t i = 0; i < set->count; i++) {
            held += confirm(&set->sides[i], false, LOCK_FRESH_NS, NULL) == ST_OK ? 1 : 0;
        }
    }
    return held;
}

static enum fs_status check_not_lost(struct lock_set *set, struct err *err)
{
    LOCK_SCOPE(&set->mutex);
    return set->lost[0] != '\0' ? err_set(err, ST_REFUSED, "%s", set->lost) : ST_OK;
}

enum fs_status lock_set_check(struct lock_set *set, const char *region, struct err *err)
{
    struct err why = {0};
    if (check_not_lost(set, err) != ST_OK) {
        return ST_REFUSED;
    }
    bool has_it = region == NULL && confirm_held(set) > 0;
    for (size_t i = 0; i < set->count && !has_it; i++) {
        if (region == NULL || strcmp(region, set->sides[i].lock->region) == 0) {
            err_reset(&why);
            has_it = confirm(&set->sides[i], true, LOCK_FRESH_NS, &why) == ST_OK;
        }
    }
    has_it = has_it && confirm_held(set) > 0;
    if (check_not_lost(set, err) != ST_OK) {
        return ST_REFUSED;
    }
    return has_it ? ST_OK
                  : err_set(err, ST_TIMEOUT, "cannot confirm %.450s",
                            why.text[0] != '\0' ? why.text : "the lock of the region to change");
}

/* Wait until no region that responds has a holder that may be alive. ST_OK or ST_REFUSED. */
static enum fs_status await_holders(struct lock_set *set, struct err *err)
{
    struct wait wait = wait_begin(WAIT_LOCK_HOLDER);
    for (bool is_waiting = true; is_waiting && wait_next(&wait);) {
        is_waiting = false;
        if (permit_check_valid(set->permit, err) != ST_OK) {
            return ST_REFUSED;
        }
        for (size_t i = 0; i < set->count; i++) {
            struct lock *lock = set->sides[i].lock;
            struct lock_view view;
            struct err why = {0};
            enum fs_status status = own_region_responds(lock->api, lock->region)
                                        ? lock_watch(lock, &view, &why)
                                        : ST_TIMEOUT;
            if (status == ST_REFUSED) {
                return err_set(err, status, "the lock in %s: %.400s", lock->region, why.text);
            }
            is_waiting = is_waiting || status == ST_AGAIN;
        }
    }
    return ST_OK;
}

static enum fs_status take_responding(struct lock_set *set, const struct lock_options *options,
                                      struct err *err)
{
    const struct own_regions responding = own_regions_responding(options->api, options->region);
    struct err why = {0};
    enum fs_status status = ST_TIMEOUT;
    bool has_any = false;
    for (size_t i = 0, k = 0; i < set->count && k < responding.count && status != ST_REFUSED; i++) {
        if (text_equal(set->sides[i].lock->region, responding.names[k])) {
            k++;
            err_reset(&why);
            status = confirm(&set->sides[i], true, 0, &why);
            has_any = has_any || status == ST_OK;
        }
    }
    if (status == ST_REFUSED || !has_any) {
        return err_set(err, status, "%s", why.text);
    }
    pthread_mutex_lock(&set->mutex);
    set->has_begun = true;
    update_marks(set, options->acknowledges_split);
    pthread_mutex_unlock(&set->mutex);
    return lock_set_check(set, NULL, err);
}

static uint64_t choose_epoch(const struct lock_set *set, const char *region)
{
    uint64_t epoch = 0;
    for (size_t i = 0; i < set->count; i++) {
        const struct side *side = &set->sides[i];
        if (side->is_held && (epoch == 0 || text_equal(side->lock->region, region))) {
            epoch = side->lock->epoch;
        }
    }
    return epoch;
}

static enum fs_status create_sides(struct lock_set *set, const struct lock *whole,
                                   const struct lock_options *options, struct err *err)
{
    const struct own_regions all = own_regions_all(options->api, options->region);
    struct lock_options one = *options;
    for (; set->count < all.count; set->count++) {
        one.region = all.names[set->count];
        struct lock *lock = lock_create(&one);
        if (lock == NULL) {
            return err_set(err, ST_NO_MEMORY, "lock: out of memory");
        }
        memcpy(lock->holding, whole->holding, sizeof(lock->holding));
        lock->retries = 1; /* a bucket without a quorum must not hold up the other region */
        set->sides[set->count] = (struct side){.set = set, .lock = lock};
    }
    return ST_OK;
}

static enum fs_status take_sides(struct lock *whole, const struct lock_options *options,
                                 struct lock_set *set, struct err *err)
{
    TRY(create_sides(set, whole, options, err));
    TRY(await_holders(set, err));
    return take_responding(set, options, err);
}

enum fs_status lock_set_take(struct lock *whole, const struct lock_options *options,
                             struct err *err)
{
    struct lock_set *set = calloc(1, sizeof(*set));
    if (set == NULL) {
        return err_set(err, ST_NO_MEMORY, "lock: out of memory");
    }
    lock_init_sync(&set->mutex, &set->stop);
    set->permit = options->permit;
    enum fs_status status = take_sides(whole, options, set, err);
    whole->epoch = choose_epoch(set, options->region);
    for (size_t i = 0; i < set->count && status == ST_OK; i++) {
        status = thread_start(&set->sides[i].thread, tend, &set->sides[i], err);
        set->sides[i].has_thread = status == ST_OK;
    }
    if (status != ST_OK) {
        lock_set_end(set, true);
        return status;
    }
    whole->set = set;
    return ST_OK;
}

void lock_set_describe(struct lock_set *set, struct strbuf *out)
{
    char split[LOCK_SPLIT_BYTES];
    strbuf_put(out, set->count > 1 ? "" : "the run did not hold the other region's lock");
    LOCK_SCOPE(&set->mutex);
    for (size_t i = 0; i < set->count; i++) {
        const struct side *side = &set->sides[i];
        if (!side->is_held || side->is_late) {
            STRBUF_PUT(out, out->length > 0 ? "; " : "", "the run ",
                       side->is_held ? "began without" : "did not hold", " the lock in ",
                       side->lock->region);
        }
    }
    if (find_split(set, split)) {
        STRBUF_PUT(out, out->length > 0 ? "; " : "", split);
    }
}

/* A lock that cannot be released was lacking at the end, so a second round marks the others. */
static void release(struct lock_set *set)
{
    for (int round = 0; round < 2; round++) {
        for (size_t i = 0; i < set->count; i++) {
            struct side *side = &set->sides[i];
            if (side->is_held && (load_mark(side) || round == 0)) {
                struct err why = {0};
                take_result(side, lock_put(side->lock, false, &why), &why);
            }
        }
    }
}

void lock_set_end(struct lock_set *set, bool should_release)
{
    pthread_mutex_lock(&set->mutex);
    set->is_stopping = true;
    pthread_cond_broadcast(&set->stop);
    pthread_mutex_unlock(&set->mutex);
    for (size_t i = 0; i < set->count; i++) {
        if (set->sides[i].has_thread) {
            pthread_join(set->sides[i].thread, NULL);
        }
    }
    if (should_release) {
        release(set);
    }
    for (size_t i = 0; i < set->count; i++) {
        lock_leave(set->sides[i].lock);
    }
    pthread_cond_destroy(&set->stop);
    pthread_mutex_destroy(&set->mutex);
    free(set);
}
