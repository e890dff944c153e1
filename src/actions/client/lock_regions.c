/*
 * lock_regions.c - hold the lock streams of a super-cluster's regions, as one lock.
 *
 * Why:   a lock in one region dies with it. Skipping a silent region's lock would give a partition two
 *        holders, so the meta group decides: the holder deletes that stream.
 * How:   the holder has the key of every lock stream that STREAM.NAMES lists. Only a holder adds or deletes
 *        one, so the list is read at the start, after a silence, and while a stream is being added.
 *        Keys are read, renewed and released side by side, but taken in the order of their names.
 * Rules: a stream is deleted only while another listed one is held. If two sides delete each other's,
 *        no run holds the lock; one side therefore pauses first. Call these functions with the mutex of
 *        the whole lock held, except for lock_regions_take() and those of lock.h.
 * See:   include/farshore/actions/lock.h; tests/integration/keep_names/either_region.py
 */
#include <stdlib.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "lock_impl.h"

#define BRIEF_NS (100 * NS_PER_MS) /* for the reply to a delete, including the round trip */

enum hold {
    HOLD_SILENT,
    HOLD_AWAITED,
    HOLD_OURS
};

struct member {
    struct lock *lock;
    enum hold hold;
    bool was_taken;
    int64_t seen_ns; /* when it last responded, or was listed first */
};

struct lock_regions {
    const struct permit *permit;
    char
        dead_stream[OWN_NAME_BYTES]; /* of the region that the caller knows to be dead; may be "" */
    const char *dropped_region;      /* see lock_dropped_region() */
    bool works_without_meta, awaits_rescue;
    bool must_list, is_growing, was_held;
    size_t count;
    struct member members[LOCK_STREAMS_MOST];
};

static size_t count_holds(const struct lock_regions *set, enum hold hold)
{
    size_t count = 0;
    for (size_t i = 0; i < set->count; i++) {
        count += set->members[i].hold == hold ? 1 : 0;
    }
    return count;
}

static bool has_all_that_respond(const struct lock_regions *set)
{
    return count_holds(set, HOLD_OURS) > 0 && count_holds(set, HOLD_AWAITED) == 0;
}

/* ---- the members ---- */

static int compare_members(const void *left, const void *right)
{
    return strcmp(((const struct member *)left)->lock->key.stream,
                  ((const struct member *)right)->lock->key.stream);
}

static struct member *find_member(struct lock_regions *set, const char *stream)
{
    for (size_t i = 0; i < set->count; i++) {
        if (strcmp(set->members[i].lock->key.stream, stream) == 0) {
            return &set->members[i];
        }
    }
    return NULL;
}

static enum fs_status add_member(struct lock *whole, const char *stream, struct err *err)
{
    struct lock_regions *set = whole->regions;
    struct lock *lock =
        lock_create(&(struct lock_options){.api = whole->api,
                                           .region = lock_region_of(whole->api, stream),
                                           .operator_ = whole->operator_,
                                           .host = whole->host,
                                           .run = whole->run,
                                           .on_wait = set->count == 0 ? whole->on_wait : NULL,
                                           .context = whole->context});
    if (lock == NULL) {
        return err_set(err, ST_NO_MEMORY, "lock: out of memory");
    }
    lock->key = lock_key_of(stream);
    lock->epoch = whole->epoch;
    lock->retries = 1;
    memcpy(lock->holding, whole->holding, sizeof(lock->holding));
    set->members[set->count++] = (struct member){.lock = lock, .seen_ns = clock_boot_ns()};
    qsort(set->members, set->count, sizeof(set->members[0]), compare_members);
    return ST_OK;
}

static bool is_listed(const struct lock_streams *list, const char *stream)
{
    for (size_t i = 0; i < list->count; i++) {
        if (strcmp(list->names[i], stream) == 0) {
            return true;
        }
    }
    return false;
}

/* ST_REFUSED if the list has none of the streams that were held: another run may have held the lock since. */
static enum fs_status take_list(struct lock *whole, const struct lock_streams *list,
                                struct err *err)
{
    struct lock_regions *set = whole->regions;
    size_t kept = 0;
    bool has_taken = false;
    for (size_t i = 0; i < set->count; i++) {
        if (is_listed(list, set->members[i].lock->key.stream)) {
            has_taken = has_taken || set->members[i].was_taken;
            set->members[kept++] = set->members[i];
        } else {
            lock_leave(set->members[i].lock);
        }
    }
    set->count = kept;
    if (set->was_held && !has_taken) {
        return err_set(err, ST_REFUSED, "the lock was lost: another run has deleted its stream");
    }
    for (size_t i = 0; i < list->count; i++) {
        if (find_member(set, list->names[i]) == NULL) {
            TRY(add_member(whole, list->names[i], err));
        }
    }
    return ST_OK;
}

/* The connection of a region whose stream is held, which is known to work. */
static const char *choose_route(const struct lock *whole)
{
    const struct lock_regions *set = whole->regions;
    for (size_t i = 0; i < set->count; i++) {
        if (set->members[i].hold == HOLD_OURS && set->members[i].lock->region[0] != '\0') {
            return set->members[i].lock->region;
        }
    }
    return whole->region[0] != '\0' ? whole->region : NULL;
}

/* ST_TIMEOUT without a meta leader. */
static enum fs_status list_members(struct lock *whole, struct err *err)
{
    struct lock_streams list;
    if (whole->regions->awaits_rescue ||
        lock_list(whole->api, choose_route(whole), &list) == LAYOUT_UNKNOWN) {
        return err_set(err, ST_TIMEOUT, "no meta leader lists the regions' lock streams");
    }
    whole->regions->must_list = whole->regions->is_growing;
    return take_list(whole, &list, err);
}

/* ---- writing ---- */

/* One request to each member. */
struct round {
    const struct lock_regions *set;
    struct result {
        enum fs_status status;
        struct lock_view view; /* of a key that is not ours yet */
        struct err why;
    } results[LOCK_STREAMS_MOST];
};

static void renew_or_watch(void *context, size_t index)
{
    struct round *round = context;
    const struct lock_regions *set = round->set;
    struct lock *lock = set->members[index].lock;
    struct result *result = &round->results[index];
    bool may_be_dead = set->count > 1 && strcmp(lock->key.stream, set->dead_stream) == 0;
    if (set->members[index].was_taken) {
        result->status = lock_put(lock, true, &result->why);
    } else if (may_be_dead && !lock_key_responds(lock->api, &lock->key, lock->region)) {
        result->status = err_set(&result->why, ST_TIMEOUT, "%s does not respond", lock->key.stream);
    } else {
        result->status = lock_watch(lock, &result->view, &result->why);
    }
}

/* ST_REFUSED if another run has one of the keys. ST_TIMEOUT unless all are ours. */
static enum fs_status write_members(struct lock *whole, struct err *err)
{
    struct lock_regions *set = whole->regions;
    struct round round = {.set = set};
    struct err last = {0};
    (void)err_set(&last, ST_TIMEOUT, "no region has a lock stream");
    api_together(whole->api, set->count, renew_or_watch, &round);
    for (size_t i = 0; i < set->count; i++) {
        struct member *member = &set->members[i];
        struct result *result = &round.results[i];
        enum fs_status status = result->status;
        if (status == ST_OK && !member->was_taken) {
            status = lock_acquire(member->lock, set->permit, &result->view, &result->why);
        }
        if (status == ST_REFUSED) {
            lock_note_rival(whole, member->lock->rival_run);
            return err_set(err, status, "%s", result->why.text);
        }
        member->hold = HOLD_SILENT;
        if (status == ST_OK || status == ST_AGAIN) {
            member->hold = status == ST_OK ? HOLD_OURS : HOLD_AWAITED;
            member->was_taken = status == ST_OK;
            member->seen_ns = clock_boot_ns();
        }
        if (status != ST_OK) {
            err_reset(&last);
            (void)err_set(&last, ST_TIMEOUT, "%.100s: %.300s", member->lock->key.stream,
                          status == ST_AGAIN ? "another run's heartbeat has not expired yet"
                                             : result->why.text);
        }
    }
    return set->count > 0 && count_holds(set, HOLD_OURS) == set->count
               ? ST_OK
               : err_set(err, ST_TIMEOUT, "%s", last.text);
}

/* Consoles and observers read the holder from the closed bucket. Nothing depends on this write. */
static void show_holder(const struct lock *whole, bool is_held)
{
    API_REPLY(reply);
    TEXT_BUF(text);
    lock_print_value(whole, is_held, &text);
    const struct api_request request = {.region = api_route_to(whole->api, choose_route(whole)),
                                        .subject = OWN_HOLDER_SUBJECT,
                                        .body = text.text,
                                        .is_unanswered = is_held,
                                        .wait_ns = LOCK_WAIT_NS / 2};
    if (!text.has_failed) {
        (void)api_send(whole->api, &request, &reply, NULL);
    }
}

/* ---- deleting a silent stream ---- */

/* NULL unless one is due, and all that respond are ours. */
static const struct member *find_due(const struct lock_regions *set)
{
    bool may_delete = has_all_that_respond(set);
    for (size_t i = 0; i < set->count && may_delete; i++) {
        const struct member *member = &set->members[i];
        if (member->hold == HOLD_SILENT &&
            (strcmp(member->lock->key.stream, set->dead_stream) == 0 ||
             clock_boot_ns() - member->seen_ns >= DELAY_LOCK_ELECTION_NS)) {
            return member;
        }
    }
    return NULL;
}

/* A request about a dead stream commits without a reply, so the list shows the result. */
static enum fs_status delete_stream(struct lock *whole, const char *stream, struct err *err)
{
    API_REPLY(reply);
    const char *region = api_route_to(whole->api, choose_route(whole));
    int64_t wait_ns = BRIEF_NS - api_round_trip_ns(whole->api, region);
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_STREAM_DELETE, stream),
                                        .wait_ns = wait_ns > 0 ? wait_ns : 1};
    TRY(permit_check_valid(whole->regions->permit, err));
    TRY(api_send(whole->api, &request, &reply, err));
    struct wait wait = wait_begin(WAIT_LOCK_DELETED);
    enum fs_status status = ST_OK;
    while (status == ST_OK && (status = list_members(whole, err)) == ST_OK &&
           find_member(whole->regions, stream) != NULL) {
        if (reply.is_unsent || !wait_retry(&wait)) {
            status =
                err_set(err, ST_TIMEOUT, "cannot delete %.100s, which does not respond: %.300s",
                        stream, reply.text);
        }
    }
    return status;
}

/* Call it when a stream is silent. ST_OK: the members are current, and may be written again. */
static enum fs_status settle_silence(struct lock *whole, struct err *err)
{
    char stream[OWN_NAME_BYTES];
    enum fs_status status = list_members(whole, err);
    const struct member *due = status == ST_OK ? find_due(whole->regions) : NULL;
    if (due != NULL && text_equal(due->lock->region, whole->region)) {
        wait_sleep(DELAY_LOCK_HOLDER_NS); /* a run in the lock region does not pause */
        status = list_members(whole, err);
        due = status == ST_OK ? find_due(whole->regions) : NULL;
    }
    if (due == NULL) {
        return status;
    }
    text_copy(stream, sizeof(stream), due->lock->key.stream);
    if (strcmp(stream, whole->regions->dead_stream) != 0) {
        whole->regions->dropped_region = lock_region_of(whole->api, stream);
    }
    /* The delete needs the meta quorum, so a holder that is cut off from it drops no other stream.
     * The stream has only the lock's value. If this process dies, the next holder finds it missing
     * from the list. */
    return delete_stream(whole, stream, err);
}

/* ---- the whole lock ---- */

/* The side with the meta quorum may have deleted such a stream, and taken the lock. */
static bool has_lost_contact(const struct lock_regions *set)
{
    for (size_t i = 0; i < set->count; i++) {
        if (set->members[i].hold == HOLD_SILENT && set->members[i].was_taken) {
            return true;
        }
    }
    return false;
}

static enum fs_status renew(struct lock *whole, struct err *err)
{
    struct lock_regions *set = whole->regions;
    struct err unlisted = {0}, why = {0};
    enum fs_status listed = set->must_list ? list_members(whole, &unlisted) : ST_OK;
    enum fs_status status = listed == ST_REFUSED ? listed : write_members(whole, &why);
    if (status == ST_TIMEOUT && listed == ST_OK && count_holds(set, HOLD_SILENT) > 0) {
        size_t before = set->count;
        listed = settle_silence(whole, &unlisted);
        if (listed == ST_OK && set->count != before) {
            err_reset(&why);
            status = write_members(whole, &why);
        }
    }
    if (status == ST_REFUSED || listed == ST_OK) {
        return status == ST_OK ? ST_OK : err_set(err, status, "%s", why.text);
    }
    bool lacks_meta_leader = listed == ST_TIMEOUT && (set->must_list || !has_lost_contact(set));
    bool is_excused = lacks_meta_leader && set->works_without_meta && has_all_that_respond(set);
    return is_excused ? ST_OK : err_set(err, listed, "%s", unlisted.text);
}

/* The index after the last member is the closed bucket. */
static void release_one(void *context, size_t index)
{
    const struct lock *whole = context;
    const struct lock_regions *set = whole->regions;
    if (index == set->count) {
        show_holder(whole, false);
    } else if (set->members[index].was_taken && set->members[index].lock->lost[0] == '\0') {
        (void)lock_put(set->members[index].lock, false, NULL);
    }
}

static void release(struct lock *whole)
{
    const struct lock_regions *set = whole->regions;
    api_together(whole->api, set->count + (set->was_held ? 1 : 0), release_one, whole);
}

enum fs_status lock_regions_put(struct lock *whole, bool is_held, struct err *err)
{
    struct lock_regions *set = whole->regions;
    struct lock_streams ours = {0};
    struct err why = {0};
    if (!is_held) {
        release(whole);
        return ST_OK;
    }
    enum fs_status status = renew(whole, &why);
    if (status != ST_OK) {
        text_copy(whole->lost, sizeof(whole->lost), status == ST_REFUSED ? why.text : "");
        whole->confirmed_ns = status == ST_REFUSED ? 0 : whole->confirmed_ns;
        return err_set(err, status, "%s", why.text);
    }
    int64_t confirmed_ns = clock_boot_ns();
    for (size_t i = 0; i < set->count; i++) {
        const struct lock *lock = set->members[i].lock;
        if (set->members[i].hold == HOLD_OURS) {
            confirmed_ns = lock->confirmed_ns < confirmed_ns ? lock->confirmed_ns : confirmed_ns;
            text_copy(ours.names[ours.count++], OWN_NAME_BYTES, lock->key.stream);
        }
    }
    whole->confirmed_ns = confirmed_ns;
    set->was_held = true;
    lock_remember(whole->api, &ours);
    show_holder(whole, true);
    return ST_OK;
}

enum fs_status lock_regions_take(struct lock *whole, const struct lock_options *options,
                                 const struct lock_streams *streams, struct err *err)
{
    struct lock_regions *set = calloc(1, sizeof(*set));
    struct err why = {0};
    if (set == NULL) {
        return err_set(err, ST_NO_MEMORY, "lock: out of memory");
    }
    *set = (struct lock_regions){.permit = options->permit,
                                 .works_without_meta = options->works_without_meta,
                                 .awaits_rescue = options->awaits_rescue,
                                 .must_list = !streams->is_listed};
    if (options->dead_region != NULL) {
        (void)own_name(set->dead_stream, OWN_LOCK_STREAM, options->dead_region);
    }
    whole->regions = set;
    whole->is_regional = true;
    whole->epoch =
        (uint64_t)(clock_wall_ns() / NS_PER_MS); /* each stream counts its own revisions */
    struct wait wait = wait_begin(WAIT_LOCK_TAKE);
    enum fs_status status = take_list(whole, streams, &why);
    if (status == ST_OK) {
        status = lock_regions_put(whole, true, &why);
    }
    while (status == ST_TIMEOUT && wait_retry(&wait)) {
        err_reset(&why);
        status = permit_check_valid(options->permit, &why);
        if (status == ST_OK) {
            status = lock_regions_put(whole, true, &why);
        }
    }
    if (status != ST_OK) {
        release(whole);
        return err_set(err, status, "%s%s", status == ST_TIMEOUT ? "cannot take the lock: " : "",
                       why.text);
    }
    return ST_OK;
}

void lock_regions_free(struct lock_regions *set)
{
    for (size_t i = 0; set != NULL && i < set->count; i++) {
        lock_leave(set->members[i].lock);
    }
    free(set);
}

void lock_note_rescue(struct lock *lock)
{
    LOCK_SCOPE(&lock->mutex);
    if (lock->regions != NULL) {
        lock->regions->awaits_rescue = false;
    }
}

void lock_expect_stream(struct lock *whole)
{
    LOCK_SCOPE(&whole->mutex);
    whole->regions->must_list = whole->regions->is_growing = true;
}

/* ST_AGAIN while the stream has another run's value. */
static enum fs_status try_adoption(struct lock *whole, const char *stream, struct err *err)
{
    LOCK_SCOPE(&whole->mutex);
    enum fs_status status = whole->lost[0] != '\0' ? err_set(err, ST_REFUSED, "%s", whole->lost)
                                                   : lock_regions_put(whole, true, err);
    const struct member *member = find_member(whole->regions, stream);
    if (member != NULL) {
        whole->regions->must_list = whole->regions->is_growing = false;
        status = status == ST_TIMEOUT && member->hold == HOLD_AWAITED ? ST_AGAIN : status;
    }
    return status;
}

/* Servers that have just returned give a new stream the old folder of its name, with the value of
 * the run that held the lock when they died. No step can run until that has expired. */
enum fs_status lock_adopt_stream(struct lock *whole, const char *stream, struct err *err)
{
    struct err why = {0};
    struct wait wait = wait_begin(WAIT_LOCK_TAKE);
    enum fs_status status = ST_AGAIN;
    while (status == ST_AGAIN && wait_next(&wait)) {
        err_reset(&why);
        status = try_adoption(whole, stream, &why);
    }
    return status == ST_OK ? ST_OK
                           : err_set(err, status == ST_AGAIN ? ST_TIMEOUT : status, "%s", why.text);
}

const char *lock_dropped_region(struct lock *lock)
{
    LOCK_SCOPE(&lock->mutex);
    return lock->regions != NULL ? lock->regions->dropped_region : NULL;
}

bool lock_has_meta_leader(struct lock *lock)
{
    struct lock_streams list;
    return lock_list(lock->api, lock->region[0] != '\0' ? lock->region : NULL, &list) !=
           LAYOUT_UNKNOWN;
}
