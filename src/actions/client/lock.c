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
#include <time.h>
#include <unistd.h>

#include "api_impl.h"
#include "farshore/actions/own_regions.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/util/json_out.h"
#include "lock_impl.h"

#define ABANDONED_NS (600 * NS_PER_S) /* a heartbeat this old is probably abandoned */
#define ABANDONED_WATCH_NS                                                                         \
    (2 * LOCK_BEAT_NS)            /* then watch only this long, in case our clock is wrong */
#define TICK_NS (100 * NS_PER_MS) /* between two checks whether a heartbeat is due */
#define TAKE_RETRIES 5
#define NEAR_NS (20 * NS_PER_MS) /* a renewal this quick is left to the change that needs it */
#define RECALL_TRIPS 20

static const char *region_of(const struct lock *lock)
{
    return api_route_to(lock->api, lock->region[0] != '\0' ? lock->region : NULL);
}

void lock_print_value(const struct lock *lock, bool is_held, struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_bool(&json, "is_held", is_held);
    json_text(&json, "operator", lock->operator_);
    json_text(&json, "host", lock->host);
    json_text(&json, "run", lock->run);
    json_text(&json, "holding", lock->holding);
    json_uint(&json, "epoch", lock->epoch);
    json_time(&json, "at", clock_wall_ns());
    if (lock->is_regional) {
        json_bool(&json, "is_regional", true);
    }
    if (lock->mark.count > 0) {
        json_open(&json, "alone", '{');
        json_uint(&json, "count", lock->mark.count);
        json_text(&json, "run", lock->mark.run);
        json_text(&json, "operator", lock->mark.operator_);
        json_text(&json, "host", lock->mark.host);
        json_close(&json, '}');
    }
    json_close(&json, '}');
}

/* One compare-and-set write. ST_REFUSED: the key has another revision. */
static enum fs_status put_once(struct lock *lock, bool is_held, struct err *err)
{
    char number[NUMBER_TEXT_BYTES];
    API_REPLY(reply);
    int64_t begin_ns = clock_boot_ns();
    number_print_u64(number, lock->revision);
    TEXT_BUF(text);
    lock_print_value(lock, is_held, &text);
    const struct nats_header header = {"Nats-Expected-Last-Subject-Sequence", number};
    const struct api_request request = {.region = region_of(lock),
                                        .subject = lock->key.subject,
                                        .body = text.text,
                                        .headers = &header,
                                        .header_count = 1,
                                        .is_heartbeat = is_held && lock->confirmed_ns != 0,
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
        bool is_other = reply.code == JS_ERR_WRONG_LAST_SEQ || reply.code == JS_ERR_WRITE_IN_FLIGHT;
        TRY(err_set(err, is_other ? ST_REFUSED : ST_TIMEOUT,
                    "the lock bucket did not accept the write: %s", reply.text));
    }
    return status;
}

void lock_note_rival(struct lock *lock, const char *run)
{
    text_copy(lock->rival_run, sizeof(lock->rival_run), run);
    if (lock->rival != NULL) {
        text_copy(lock->rival, LOCK_WORD_BYTES, run);
    }
}

static void mark_lost(struct lock *lock, const struct lock_view *to)
{
    lock->confirmed_ns = 0;
    lock_note_rival(lock, to->run);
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
enum fs_status lock_put(struct lock *lock, bool is_held, struct err *err)
{
    struct lock_view view;
    if (lock->regions != NULL) {
        return lock_regions_put(lock, is_held, err);
    }
    for (unsigned i = 0; i < WAIT_LOCK_CONFLICT.attempts; i++) {
        enum fs_status status = put_once(lock, is_held, NULL);
        if (status != ST_REFUSED) {
            return status == ST_OK ? ST_OK
                                   : err_set(err, status, "cannot write to the lock bucket");
        }
        status = lock_read_key(lock->api, &lock->key, region_of(lock), lock->run, &view, err);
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
            wait_sleep(WAIT_LOCK_CONFLICT.pause_ns);
        }
    }
    return err_set(err, ST_TIMEOUT, "cannot determine which run holds the lock");
}

/* From afar, a lock that is in use is renewed before it goes stale, so that no change waits for that. */
static int64_t heartbeat_interval_ns(const struct lock *lock, int64_t took_ns)
{
    bool is_in_use = clock_boot_ns() - lock->checked_ns < LOCK_BEAT_NS;
    return is_in_use && took_ns > NEAR_NS ? LOCK_FRESH_NS - TICK_NS - 3 * took_ns / 2
                                          : LOCK_BEAT_NS;
}

static void *run_heartbeat(void *context)
{
    struct lock *lock = context;
    int64_t tried_ns = 0, took_ns = api_round_trip_ns(lock->api, NULL);
    LOCK_SCOPE(&lock->mutex);
    while (!lock->is_stopping && lock->lost[0] == '\0') {
        const struct timespec until = clock_after_ns(TICK_NS);
        int done = 0;
        while (!lock->is_stopping && done != ETIMEDOUT) {
            done = pthread_cond_timedwait(&lock->stop, &lock->mutex, &until);
        }
        int64_t now_ns = clock_boot_ns();
        if (!lock->is_stopping && now_ns - tried_ns >= LOCK_BEAT_NS &&
            now_ns - lock->confirmed_ns >= heartbeat_interval_ns(lock, took_ns)) {
            bool is_renewed = lock_put(lock, true, NULL) == ST_OK;
            took_ns = is_renewed ? clock_boot_ns() - now_ns : took_ns;
            tried_ns = is_renewed ? 0 : clock_boot_ns();
        }
    }
    return NULL;
}

/* ---- taking ---- */

static enum fs_status refuse(struct lock *lock, const struct lock_view *view, struct err *err)
{
    char age[DURATION_TEXT_BYTES] = "?";
    lock_note_rival(lock, view->run);
    if (view->age_ns >= 0) {
        duration_print_age(age, view->age_ns);
    }
    return err_set(err, ST_REFUSED, "%s on %s holds the lock for run %s, last seen %s ago",
                   view->operator_, view->host, view->run, age);
}

static bool may_take(const struct lock *lock, const struct lock_view *view)
{
    bool is_ours = strcmp(view->run, lock->run) == 0 && strcmp(view->host, lock->host) == 0;
    int64_t needed_ns = view->age_ns > ABANDONED_NS ? ABANDONED_WATCH_NS : LOCK_SILENCE_NS;
    bool is_still = lock->seen_ns != 0 && view->revision == lock->seen_revision &&
                    clock_boot_ns() - lock->seen_ns >= needed_ns;
    return !view->is_held || is_ours || is_still;
}

static enum fs_status check_view(enum fs_status status, const struct lock_view *view,
                                 struct err *err)
{
    TRY(status);
    if (view->state == LOCK_MISSING) {
        return err_set(err, ST_NOT_FOUND, "the lock bucket FARSHORE_LOCK does not exist: %s",
                       view->why);
    }
    return view->state == LOCK_SILENT
               ? err_set(err, ST_TIMEOUT, "the lock bucket does not respond: %s", view->why)
               : ST_OK;
}

static enum fs_status read_view(struct lock *lock, struct lock_view *view, struct err *err)
{
    return check_view(lock_read_key(lock->api, &lock->key, region_of(lock), lock->run, view, err),
                      view, err);
}

enum fs_status lock_watch(struct lock *lock, struct lock_view *view, struct err *err)
{
    TRY(read_view(lock, view, err));
    if (may_take(lock, view)) {
        return ST_OK;
    }
    bool is_first = lock->seen_ns == 0;
    bool is_brief = lock_run_is_brief(view->run) && !lock_run_is_brief(lock->run);
    if (is_first || (is_brief && view->revision != lock->seen_revision)) {
        lock->seen_ns = clock_boot_ns();
        lock->seen_revision = view->revision;
    }
    if (is_brief) {
        return ST_AGAIN;
    }
    bool is_alive = view->revision != lock->seen_revision ||
                    (view->age_ns >= 0 && view->age_ns < 2 * LOCK_BEAT_NS);
    if (is_first && !is_alive && lock->on_wait != NULL) {
        lock->on_wait(lock->context, view->run);
    }
    return is_alive ? refuse(lock, view, err) : ST_AGAIN;
}

enum fs_status lock_acquire(struct lock *lock, const struct permit *permit,
                            const struct lock_view *seen, struct err *err)
{
    struct lock_view view = seen != NULL ? *seen : (struct lock_view){0};
    struct wait wait = wait_begin(WAIT_LOCK_HOLDER);
    for (int tries = 0;; seen = NULL) {
        enum fs_status status = permit_check_valid(permit, err);
        if (status == ST_OK && seen == NULL) {
            status = lock_watch(lock, &view, err);
        }
        if (status == ST_AGAIN && wait_retry(&wait)) {
            continue;
        }
        TRY(status);
        lock->revision = view.revision;
        lock->mark = view.mark;
        status = lock_put(lock, true, tries < lock->retries ? NULL : err);
        if (status == ST_OK && lock->epoch != 0) {
            return ST_OK;
        }
        if (status == ST_OK) {
            lock->epoch = lock->revision;
            return lock_put(lock, true, err); /* write again to publish the epoch */
        }
        if (tries++ == lock->retries) {
            return status;
        }
        lock->lost[0] = '\0'; /* we lost a race, or read a lagging replica: read again */
        lock_note_rival(lock, "");
    }
}

static void destroy(struct lock *lock)
{
    lock_regions_free(lock->regions);
    pthread_cond_destroy(&lock->stop);
    pthread_mutex_destroy(&lock->mutex);
    free(lock);
}
DEFINE_AUTO(destroy, struct lock *)

void lock_init_sync(pthread_mutex_t *mutex, pthread_cond_t *cond)
{
    pthread_mutex_init(mutex, NULL);
    (void)system_condition_init(cond);
}

struct lock *lock_create(const struct lock_options *options)
{
    struct lock *lock = calloc(1, sizeof(*lock));
    if (lock == NULL) {
        return NULL;
    }
    lock_init_sync(&lock->mutex, &lock->stop);
    lock->retries = TAKE_RETRIES;
    lock->api = options->api;
    lock->on_wait = options->on_wait;
    lock->context = options->context;
    lock->rival = options->rival;
    lock->key = lock_key_of(LOCK_STREAM);
    if (options->subject != NULL) {
        text_copy(lock->key.subject, sizeof(lock->key.subject), options->subject);
    }
    text_copy(lock->region, sizeof(lock->region), options->region);
    text_copy(lock->operator_, sizeof(lock->operator_), options->operator_);
    text_copy(lock->host, sizeof(lock->host), options->host);
    text_copy(lock->run, sizeof(lock->run), options->run);
    return lock;
}

static enum fs_status take_any(struct lock *lock, const struct lock_options *options,
                               struct err *err)
{
    struct lock_streams streams;
    struct lock_view bucket;
    if (own_regions_are_many(options->api)) {
        return lock_set_take(lock, options, err);
    }
    if (options->is_regional && lock_list(lock->api, region_of(lock), &streams) == LAYOUT_REGIONS) {
        return lock_regions_take(lock, options, &streams, err);
    }
    enum lock_layout layout = options->subject == NULL ? lock_find(lock->api, region_of(lock),
                                                                   lock->run, &bucket, &streams)
                                                       : LAYOUT_BUCKET;
    if (layout == LAYOUT_NONE && bucket.state != LOCK_MISSING) {
        return err_set(err, ST_NOT_FOUND, LOCK_NO_STREAMS);
    }
    return layout == LAYOUT_REGIONS ? lock_regions_take(lock, options, &streams, err)
                                    : lock_acquire(lock, options->permit, NULL, err);
}

enum fs_status lock_take(struct lock **out, const struct lock_options *options, struct err *err)
{
    uint64_t random = 0;
    if (getentropy(&random, sizeof(random)) != 0) {
        return err_set_errno(err, ST_IO, errno, "cannot read random numbers");
    }
    AUTO(destroy_at) struct lock *lock = lock_create(options);
    if (lock == NULL) {
        return err_set(err, ST_NO_MEMORY, "lock: out of memory");
    }
    (void)snprintf(lock->holding, sizeof(lock->holding), "%016" PRIx64, random);
    TRY(take_any(lock, options, err));
    if (lock->set == NULL) {
        TRY(thread_start(&lock->thread, run_heartbeat, lock, err));
        lock->has_thread = true;
    }
    *out = TAKE(lock);
    return ST_OK;
}

/* ---- following ---- */

enum fs_status lock_follow(struct lock **out, const struct lock_options *options, uint64_t epoch,
                           struct err *err)
{
    struct lock *lock = lock_create(options);
    if (lock == NULL) {
        return err_set(err, ST_NO_MEMORY, "lock: out of memory");
    }
    lock->is_followed = true;
    lock->epoch = own_regions_are_many(options->api) ? 0 : epoch; /* each domain counts its own */
    *out = lock;
    return ST_OK;
}

bool lock_run_has_verb(const char *run, const char *verb)
{
    char part[LOCK_WORD_BYTES];
    (void)snprintf(part, sizeof(part), "-%s-", verb);
    return strstr(run, part) != NULL;
}

/* True if the verb in this run id never undoes a fence. */
static bool leaves_fences(const char *run)
{
    static const char *const verbs[] = {"failover",  "fence",  "reopen", "promote",
                                        "consumers", "rescue", "setup",  "canary"};
    for (size_t i = 0; i < ARRAY_COUNT(verbs); i++) {
        if (lock_run_has_verb(run, verbs[i])) {
            return true;
        }
    }
    return false;
}

/* Across domains, any one lock will do: a run takes all that respond. Stay with one while it responds. */
static enum fs_status read_any_view(struct lock *lock, struct lock_view *view, struct err *err)
{
    if (!own_regions_are_many(lock->api)) {
        return check_view(lock_read(lock->api, region_of(lock), lock->run, view, err), view, err);
    }
    if (own_region_responds(lock->api, lock->region) && read_view(lock, view, NULL) == ST_OK) {
        return ST_OK;
    }
    const struct own_regions regions = own_regions_responding(lock->api, NULL);
    enum fs_status status = ST_TIMEOUT;
    for (size_t i = 0; i < regions.count && status != ST_OK; i++) {
        if (!text_equal(lock->region, regions.names[i])) {
            text_copy(lock->region, sizeof(lock->region), regions.names[i]);
            lock->epoch = 0;
            lock->confirmed_ns = lock->changed_ns = 0;
        }
        status = read_view(lock, view, i + 1 == regions.count ? err : NULL);
    }
    return status;
}

static enum fs_status read_followed(struct lock *lock, struct lock_view *view, struct err *err)
{
    TRY(read_any_view(lock, view, err));
    if (lock->changed_ns == 0 || view->revision != lock->revision) {
        lock->revision = view->revision;
        lock->changed_ns = clock_boot_ns();
    }
    return ST_OK;
}

/*
 * May the lock's latest holder have undone fences since the last check? has_changed: since the last read.
 *
 * A read shows only the latest holder. After LOCK_SILENCE_NS without a read, other runs may have come
 * and gone unseen, so any other run's epoch counts, whatever its verb.
 */
static bool may_have_unfenced(const struct lock *lock, const struct lock_view *view,
                              bool has_changed, int64_t now_ns)
{
    bool is_first_check = lock->confirmed_ns == 0;
    int order = strcmp(view->run, lock->run); /* run ids sort by time */
    if (order == 0) {                         /* the same run, resumed */
        return false;
    }
    /* A domain that was dead during the run still has an earlier run's value. */
    bool is_left_over = order < 0 && !view->is_held;
    if (is_left_over && is_first_check && own_regions_are_many(lock->api)) {
        return false;
    }
    /* A run that was taken for dead may only have been paused, and keeps its epoch. */
    if (view->epoch == lock->epoch) {
        return has_changed && !leaves_fences(view->run);
    }
    bool was_away = is_first_check || now_ns - lock->confirmed_ns >= LOCK_SILENCE_NS;
    return was_away || !leaves_fences(view->run);
}

static enum fs_status check_followed(struct lock *lock, struct err *err)
{
    struct lock_view view;
    int64_t now = clock_boot_ns();
    uint64_t revision = lock->revision;
    enum fs_status status = read_followed(lock, &view, err);
    if (status != ST_OK) {
        return status == ST_NOT_FOUND ? ST_REFUSED : status;
    }
    if (may_have_unfenced(lock, &view, view.revision != revision, now)) {
        lock->epoch = view.epoch == lock->epoch ? 0 : lock->epoch; /* until lock_follow_on() */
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
    LOCK_SCOPE(&lock->mutex);
    TRY(read_followed(lock, &view, err));
    if (view.is_held && !leaves_fences(view.run) &&
        clock_boot_ns() - lock->changed_ns < LOCK_SILENCE_NS) {
        return err_set(err, ST_TIMEOUT, "run %s holds the lock", view.run);
    }
    lock->epoch = view.epoch;
    lock->confirmed_ns = clock_boot_ns();
    return ST_OK;
}

/* ---- holding ---- */

static void *run_extension(void *context)
{
    struct lock *lock = context;
    lock->extension.work(lock->extension.context);
    LOCK_SCOPE(&lock->mutex);
    lock->extension.is_running = false;
    pthread_cond_broadcast(&lock->stop);
    return NULL;
}

void lock_extend(struct lock *lock, void (*work)(void *context), void *context)
{
    pthread_mutex_lock(&lock->mutex);
    lock->extension.work = work;
    lock->extension.context = context;
    bool has_thread = thread_start(&lock->extension.thread, run_extension, lock, NULL) == ST_OK;
    lock->extension.has_thread = has_thread;
    lock->extension.is_running = has_thread;
    pthread_mutex_unlock(&lock->mutex);
    if (!has_thread) {
        work(context);
    }
}

void lock_await_extension(struct lock *lock)
{
    if (lock == NULL || !lock->extension.is_running) {
        return;
    }
    LOCK_SCOPE(&lock->mutex);
    while (lock->extension.is_running && !pthread_equal(lock->extension.thread, pthread_self())) {
        pthread_cond_wait(&lock->stop, &lock->mutex);
    }
}

/*
 * Under the mutex. Threads that have waited for one renewal share its result. If each made its own,
 * they would queue up on slow servers, with the heartbeat behind them.
 */
static enum fs_status renew_for_change(struct lock *lock, int64_t called_ns, struct err *err)
{
    int64_t age_ns = clock_boot_ns() - lock->confirmed_ns;
    bool is_shared = lock->confirmed_ns > called_ns - LOCK_FRESH_NS && age_ns < 2 * LOCK_WAIT_NS;
    if (is_shared) {
        return ST_OK;
    }
    if (lock->failed_ns <= called_ns) {
        struct err why = {0};
        why.status = lock_put(lock, true, &why);
        if (why.status == ST_OK) {
            return ST_OK;
        }
        lock->failure = why;
        lock->failed_ns = clock_boot_ns();
    }
    return err_set(err, lock->failure.status, "%s", lock->failure.text);
}

enum fs_status lock_check_in(struct lock *lock, const char *region, struct err *err)
{
    if (lock == NULL) {
        return err_set(err, ST_REFUSED, "the lock was not acquired");
    }
    if (lock->set != NULL) {
        return lock_set_check(lock->set, region, err);
    }
    lock_await_extension(lock);
    int64_t called_ns = clock_boot_ns();
    lock->checked_ns = called_ns;
    if (!lock->is_followed && called_ns - lock->confirmed_ns < LOCK_FRESH_NS) {
        return ST_OK;
    }
    LOCK_SCOPE(&lock->mutex);
    if (lock->lost[0] != '\0') {
        return err_set(err, ST_REFUSED, "%s", lock->lost);
    } else if (lock->is_followed) {
        TRY(check_followed(lock, err));
    } else {
        TRY(renew_for_change(lock, called_ns, err));
    }
    return ST_OK;
}

enum fs_status lock_check(struct lock *lock, struct err *err)
{
    return lock_check_in(lock, NULL, err);
}

bool lock_view_own(struct lock *lock, struct lock_view *out)
{
    if (lock == NULL || lock->set != NULL || lock->is_followed) {
        return false;
    }
    lock->checked_ns = clock_boot_ns();
    int64_t age_ns = lock->checked_ns - lock->confirmed_ns;
    if (age_ns >= LOCK_FRESH_NS || age_ns >= RECALL_TRIPS * api_round_trip_ns(lock->api, NULL)) {
        return false;
    }
    *out = (struct lock_view){.state = LOCK_OURS,
                              .is_held = true,
                              .age_ns = age_ns,
                              .epoch = lock->epoch,
                              .is_regional = lock_is_regional(lock)};
    text_copy(out->operator_, sizeof(out->operator_), lock->operator_);
    text_copy(out->host, sizeof(out->host), lock->host);
    text_copy(out->run, sizeof(out->run), lock->run);
    return true;
}

void lock_describe_gaps(struct lock *lock, struct strbuf *out)
{
    if (lock->set != NULL) {
        lock_set_describe(lock->set, out);
    }
}

enum fs_status lock_announce_regions(struct lock *lock, struct err *err)
{
    LOCK_SCOPE(&lock->mutex);
    lock->is_regional = true;
    return lock->lost[0] != '\0' ? err_set(err, ST_REFUSED, "%s", lock->lost)
                                 : lock_put(lock, true, err);
}

bool lock_is_regional(const struct lock *lock)
{
    return lock->regions != NULL;
}

uint64_t lock_epoch(const struct lock *lock)
{
    return lock->epoch;
}

static void stop(struct lock *lock)
{
    if (lock->extension.has_thread) {
        pthread_join(lock->extension.thread, NULL);
    }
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
        if (lock->set != NULL) {
            lock_set_end(lock->set, true);
        } else if (lock->lost[0] == '\0' && !lock->is_followed) {
            (void)lock_put(lock, false, NULL);
        }
        destroy(lock);
    }
}

void lock_leave(struct lock *lock)
{
    if (lock != NULL) {
        stop(lock);
        if (lock->set != NULL) {
            lock_set_end(lock->set, false);
        }
        destroy(lock);
    }
}
