/*
 * setup_erase.c - erase the chunks of replaced and deleted objects from the mirrors of object stores.
 *
 * Why:   the observer cannot read the metadata, so it keeps replaced chunks like any other removed message.
 * Rules: chunks are erased only if no metadata in the mirror refers to them, so an accidental purge of the origin
 *        is not repeated. An upload in progress has no metadata either. So the origin must have purged the chunks,
 *        and the mirror must then have caught up, before its metadata is read for the last time.
 *        A name is erased only if the mirror has its object under a later name, and the origin lacks it.
 * See:   setup_erase.h; tests/integration/setup/follow.py
 */
#include "farshore/setup/setup_erase.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/actions/eraser.h"
#include "farshore/actions/lock.h"
#include "farshore/actions/object_chunks.h"
#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"

#define STEP "erase"
#define OBJECTS_MOST 256 /* of one mirror in one turn */

struct object_eraser {
    const struct setup_creation *job;
    struct journal *journal;
    struct lock *lock;
    int64_t until_ns; /* monotonic; set when the lock is taken */
    bool has_more, has_failed;
    struct strbuf *out;
};

struct pair {
    struct object_store mirror, origin;
    struct object_ids chunks; /* in the mirror */
    struct object_metadata metadata;
    const char *unused[OBJECTS_MOST]; /* of `chunks` */
    size_t unused_count;
    int64_t read_at_ns; /* UTC, before the first read */
    uint64_t last_seq;  /* of the origin, after it lacked the unused chunks */
};

/* ---- the proof ---- */

/* Only a leader's numbers are current. */
static enum fs_status read_last_seq(const struct object_store *store, uint64_t *seq,
                                    struct err *err)
{
    API_REPLY(reply);
    const struct api_request request = {.region = store->region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, store->stream)};
    enum fs_status status = api_read(store->api, &request, &reply, err);
    const struct stream_info info = stream_info_of(json_span_buf(&reply.body));
    *seq = info.state.last_seq;
    TRY(status);
    if (reply.outcome != OUTCOME_OK || !info.is_led) {
        return err_set(err, ST_TIMEOUT, "the leader of %.200s does not respond%s%.200s",
                       store->stream, reply.text[0] != '\0' ? ": " : "", reply.text);
    }
    return ST_OK;
}

static enum fs_status await_mirror(struct pair *pair, struct err *err)
{
    uint64_t seq = 0;
    struct wait wait = wait_begin(WAIT_ERASE_CAUGHT_UP);
    TRY(read_last_seq(&pair->origin, &pair->last_seq, err));
    enum fs_status status = ST_OK;
    while (status == ST_OK && (status = read_last_seq(&pair->mirror, &seq, err)) == ST_OK &&
           seq < pair->last_seq) {
        if (!wait_retry(&wait)) {
            return err_set(err, ST_TIMEOUT, "the mirror is behind its origin");
        }
    }
    return status;
}

/* List the chunks that no metadata of the mirror refers to so far, and that the origin no longer has. */
static enum fs_status find_unused(struct pair *pair, struct err *err)
{
    TRY(object_list_chunks(&pair->mirror, &pair->chunks, err));
    TRY(object_read_metadata(&pair->mirror, &pair->metadata, err));
    enum fs_status status = ST_OK;
    for (size_t i = 0;
         status == ST_OK && i < pair->chunks.count && pair->unused_count < OBJECTS_MOST; i++) {
        const char *id = pair->chunks.rows[i];
        uint64_t seq = 0;
        int64_t at_ns = 0;
        if (!object_ids_have(&pair->metadata.ids, id) &&
            (status = object_find_chunk(&pair->origin, id, &seq, &at_ns, err)) == ST_OK &&
            seq == 0) {
            pair->unused[pair->unused_count++] = id;
        }
    }
    if (status != ST_OK || pair->unused_count == 0) {
        return status;
    }
    TRY(await_mirror(pair, err));
    return object_read_metadata(&pair->mirror, &pair->metadata, err);
}

/* ---- the lock and the journal ---- */

static enum fs_status begin_changes(struct object_eraser *eraser, struct err *err)
{
    const struct setup_creation *job = eraser->job;
    const struct lock_options locking = setup_lock_options(job);
    const struct plan_step step = {.kind = DO_PRUNE,
                                   .id = STEP,
                                   .title = "erase the chunks of replaced and deleted objects",
                                   .region = locking.region};
    char folder[FILE_PATH_BYTES];
    if (!state_folder(ERASER_JOURNALS_FOLDER, folder, sizeof(folder))) {
        return err_set(err, ST_IO, "no directory for the journal: set $HOME or $XDG_STATE_HOME");
    }
    enum fs_status status = eraser_begin_journal(&eraser->journal, folder, &job->head, &step, err);
    if (status == ST_OK) {
        status = lock_take(&eraser->lock, &locking, err);
    }
    eraser->until_ns = status == ST_OK ? clock_mono_ns() + job->hold_ns : 0;
    return status;
}

/* ---- one mirror ---- */

/* Take the lock, if need be. ST_END if this turn's time is over. */
static enum fs_status take_right(struct object_eraser *eraser, const struct pair *pair,
                                 struct api_right *out, struct err *err)
{
    enum fs_status status = eraser->lock == NULL ? begin_changes(eraser, err) : ST_OK;
    if (status == ST_OK && clock_mono_ns() >= eraser->until_ns) {
        status = ST_END;
    }
    eraser->has_more = eraser->has_more || status != ST_OK;
    *out = (struct api_right){.permit = eraser->job->permit,
                              .lock = eraser->lock,
                              .journal = eraser->journal,
                              .step = STEP,
                              .planned_ns = pair->read_at_ns,
                              .drop.claim = DROP_NAMED};
    return status;
}

static enum fs_status erase_old_names(struct object_eraser *eraser, const struct pair *pair,
                                      uint64_t *names, struct err *err)
{
    enum fs_status status = ST_OK;
    for (size_t i = 0; status == ST_OK && i < pair->metadata.old_count; i++) {
        const struct object_name *name = &pair->metadata.names[i];
        struct api_right right;
        uint64_t seq = 0;
        status = object_find_name(&pair->origin, name, &seq, err);
        if (status == ST_OK && seq != name->seq &&
            (status = take_right(eraser, pair, &right, err)) == ST_OK) {
            status = object_purge_name(&pair->mirror, &right, name, names, err);
        }
    }
    /* The next turn finds the chunks that only these names referred to. */
    eraser->has_more = eraser->has_more || *names > 0;
    return status;
}

static enum fs_status erase_unused(struct object_eraser *eraser, const struct pair *pair,
                                   size_t *objects, struct err *err)
{
    uint64_t chunks = 0;
    enum fs_status status = ST_OK;
    for (size_t i = 0; status == ST_OK && pair->last_seq > 0 && i < pair->unused_count; i++) {
        if (object_ids_have(&pair->metadata.ids, pair->unused[i])) {
            continue;
        }
        struct api_right right;
        status = take_right(eraser, pair, &right, err);
        if (status != ST_OK) {
            break;
        }
        uint64_t before = chunks;
        /* The purge ends at last_seq, up to which the metadata was read, so it spares any later
         * upload. The proof is not stored: after a kill, the next turn proves the rest again. */
        status = object_purge_chunks(&pair->mirror, &right, pair->unused[i], pair->last_seq,
                                     &chunks, err);
        *objects += chunks > before ? 1 : 0;
    }
    eraser->has_more = eraser->has_more || (pair->unused_count == OBJECTS_MOST && *objects > 0);
    return status;
}

/* A mirror with a filter or a transform may lack metadata that its origin has. */
static bool may_have_unused(const struct ready_stream *mirror, const struct ready_stream *origin)
{
    if (strncmp(origin->name, OBJECT_STORE_PREFIX, strlen(OBJECT_STORE_PREFIX)) != 0) {
        return false;
    }
    const struct stream_config config = stream_config_of_text(mirror->config);
    bool transforms =
        config.mirror.subject_transforms.length > 0 || config.subject_transform.length > 0;
    bool is_plain_copy = !mirror->is_filtered && !transforms;
    return mirror->msgs > origin->msgs && is_plain_copy && !config.deny_purge;
}

static enum fs_status erase_from_pair(struct object_eraser *eraser, struct pair *pair,
                                      size_t *objects, uint64_t *names, struct err *err)
{
    TRY(find_unused(pair, err));
    TRY(erase_old_names(eraser, pair, names, err));
    return erase_unused(eraser, pair, objects, err);
}

static void erase_from(struct object_eraser *eraser, const struct setup_account *account,
                       const struct ready_stream *mirror, const struct ready_stream *origin)
{
    struct api *api = eraser->job->api;
    const char *bucket = origin->name + strlen(OBJECT_STORE_PREFIX);
    struct pair pair = {
        .mirror = {api_in_account(api, account->key), mirror->region, mirror->name, bucket},
        .origin = {api_in_account(api, origin->account), origin->region, origin->name, bucket},
        .read_at_ns = clock_wall_ns()};
    struct err err = {0};
    size_t objects = 0;
    uint64_t names = 0;
    enum fs_status status = erase_from_pair(eraser, &pair, &objects, &names, &err);
    if (objects > 0) {
        strbuf_printf(eraser->out, "erased   %zu replaced or deleted %s from %s/%s\n", objects,
                      objects == 1 ? "object" : "objects", account->name, mirror->name);
    }
    if (names > 0) {
        strbuf_printf(eraser->out, "erased   %" PRIu64 " old object %s from %s/%s\n", names,
                      names == 1 ? "name" : "names", account->name, mirror->name);
    }
    if (status != ST_OK && status != ST_END) {
        eraser->has_failed = true;
        strbuf_printf(eraser->out, "unknown  %s/%s may keep replaced objects: %s\n", account->name,
                      mirror->name, err.text);
    }
    object_metadata_end(&pair.metadata);
    object_ids_end(&pair.chunks);
}

/* ---- all mirrors ---- */

static void erase_in(struct object_eraser *eraser, const struct setup_facts *facts,
                     const struct setup_account *account, const struct config_list *archives)
{
    if (account->list_error[0] != '\0') {
        eraser->has_failed = true;
        strbuf_printf(eraser->out, "unknown  mirrors of account %s: %s\n", account->name,
                      account->list_error);
    }
    for (size_t i = 0; i < account->stream_count; i++) {
        const struct ready_stream *mirror = &account->streams[i];
        const struct ready_stream *origin = setup_find_origin(facts, account, mirror);
        if (origin == NULL && mirror->origin != NULL &&
            setup_is_mirror_of(mirror, mirror->origin)) {
            /* beside it, since a failover */
            origin = ready_find_stream(&facts->inventory, account->key, mirror->origin);
        }
        if (origin == NULL || !may_have_unused(mirror, origin) || setup_is_own(mirror->name) ||
            setup_is_listed(archives, account, mirror->name)) {
            continue;
        }
        if (clock_mono_ns() >= eraser->until_ns) {
            eraser->has_more = true;
            return;
        }
        erase_from(eraser, account, mirror, origin);
    }
}

enum setup_exit setup_erase_replaced(const struct setup_creation *job,
                                     const struct config_list *archives, struct strbuf *out)
{
    struct object_eraser eraser = {.job = job, .until_ns = INT64_MAX, .out = out};
    for (const struct setup_state *one = job->state; one != NULL; one = one->far) {
        eraser.has_failed = eraser.has_failed || one->query_error[0] != '\0';
        for (size_t i = 0; i < one->facts.account_count; i++) {
            erase_in(&eraser, &one->facts, &one->facts.accounts[i], archives);
        }
    }
    if (eraser.journal != NULL) {
        const struct journal_answer outcome = {
            .outcome = eraser.has_failed ? OUTCOME_UNKNOWN : OUTCOME_OK, .text = ""};
        (void)journal_outcome(eraser.journal, STEP, &outcome, NULL);
        (void)journal_end(eraser.journal, !eraser.has_failed, "", NULL, NULL);
    }
    lock_give(eraser.lock);
    journal_close(eraser.journal);
    return eraser.has_failed ? SETUP_EXIT_UNKNOWN
           : eraser.has_more ? SETUP_EXIT_MISSING
                             : SETUP_EXIT_DONE;
}
