/*
 * orphans.c - one turn on farshore's copies of deleted and recreated streams.
 *
 * How:   snapshots come first, because they need no lock, and a failover must not wait for one. Under
 *        the lock each stream is proved again, and changed. A large snapshot gets a turn of its own.
 * Rules: the servers hold all state, so any observer continues after a kill. A stream of an unfinished
 *        move stays as it is. What a mirror stores after its snapshot is from the new stream.
 * See:   core/formats/orphan.h; tests/integration/setup/orphans.py
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/move_store.h"
#include "farshore/actions/orphan_snapshots.h"
#include "farshore/actions/pair_store.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"
#include "orphans_impl.h"

#define LINES_MOST 20
#define PREPARE_NS (2 * NS_PER_S)
#define LARGE_BYTES (UINT64_C(32) << 20)

void orphans_report(struct orphans *self, enum upkeep_result result, const char *format, ...)
{
    static const char *const words[] = {[UPKEEP_DONE] = "done",
                                        [UPKEEP_PENDING] = "due",
                                        [UPKEEP_FAILED] = "failed",
                                        [UPKEEP_UNKNOWN] = "unknown"};
    char text[FILE_PATH_BYTES];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (self->lines++ < LINES_MOST || result > self->result) {
        strbuf_printf(self->upkeep->out, "%-8s %s\n", words[result], text);
    }
    self->result = result > self->result ? result : self->result;
}

static struct stream_info info_of(const struct orphan_copy *copy)
{
    return stream_info_of(json_span_buf(&copy->info.body));
}

static bool needs_snapshot(const struct orphan_copy *copy)
{
    return copy->action == ORPHAN_ARCHIVE && info_of(copy).state.messages > 0;
}

static bool has_work(const struct orphan *orphan)
{
    return orphan->copies[PART_MIRROR].action > ORPHAN_WAIT ||
           orphan->copies[PART_TAIL].action > ORPHAN_WAIT;
}

/* The tail mirror has no line of its own if the same happens to the mirror. */
static void report_action(struct orphans *self, const struct orphan *orphan, enum orphan_part part,
                          enum upkeep_result result)
{
    const struct orphan_copy *copy = &orphan->copies[part];
    bool is_done = result == UPKEEP_DONE;
    char time[DURATION_TEXT_BYTES];
    duration_print_exact(time, self->options->keep_ns);
    bool has_saved_jobs = queue_copy_is_pages(copy->name) && copy->snapshot != NULL;
    if (part == PART_TAIL && copy->action == orphan->copies[PART_MIRROR].action &&
        !has_saved_jobs) {
        return;
    }
    if (copy->action == ORPHAN_KEEP) {
        orphans_report(self, result, "%s/%s was deleted: %s %s for %s, and answers no direct gets",
                       orphan->account, orphan->origin, copy->name,
                       is_done ? "is kept" : "will be kept", time);
    } else if (copy->action == ORPHAN_EXPIRE) {
        orphans_report(self, result, "%s/%s was deleted over %s ago: %s %s deleted",
                       orphan->account, orphan->origin, time, copy->name,
                       is_done ? "is" : "will be");
    } else if (copy->action == ORPHAN_ARCHIVE) {
        orphans_report(self, result, "%s/%s was %s: %s %s%s", orphan->account, orphan->origin,
                       orphan->has_origin ? "created again" : "deleted", copy->name,
                       !is_done                 ? "will be saved as a snapshot, and deleted"
                       : copy->snapshot != NULL ? "is deleted, and its snapshot is in "
                                                : "was empty, and is deleted",
                       copy->snapshot != NULL ? copy->snapshot : "");
    }
}

/* ---- before the lock ---- */

static bool save_copy(struct orphans *self, const struct orphan *orphan, struct orphan_copy *copy)
{
    char path[FILE_PATH_BYTES];
    struct err err = {0};
    if (!needs_snapshot(copy)) {
        return true;
    }
    enum fs_status status =
        self->options->snapshots_folder == NULL
            ? err_set(&err, ST_REFUSED, "this machine has no lasting disk for it")
            : orphan_snapshots_save(api_in_account(self->upkeep->api, orphan->account_key),
                                    orphan->region, self->options->snapshots_folder,
                                    orphan->account_key, info_of(copy).raw, path, &err);
    if (status == ST_OK && (copy->snapshot = strdup(path)) == NULL) {
        status = err_no_memory(&err);
    }
    if (status != ST_OK) {
        orphans_report(self, UPKEEP_FAILED,
                       "%s/%s has a deleted stream's messages, and stays, because no snapshot can "
                       "be saved: %s. Save it with \"nats stream backup\", and delete it",
                       orphan->account, copy->name, err.text);
        return false;
    }
    copy->saved_created_ns = info_of(copy).created_ns;
    return info_of(copy).has_created;
}

static bool prove(struct orphans *self, struct orphan *orphan)
{
    struct err err = {0};
    if (orphans_prove(self, orphan, &err) != ST_OK) {
        orphans_report(self, UPKEEP_UNKNOWN, "%s/%s: %s", orphan->account, orphan->origin,
                       err.text);
    }
    return has_work(orphan);
}

/* Returns whether any stream is ready. *has_more: some are left for the next turn. */
static bool prepare(struct orphans *self, bool *has_more)
{
    int64_t until_ns = clock_mono_ns() + PREPARE_NS;
    bool is_any_ready = false;
    for (struct orphan *orphan = self->rows; orphan < self->rows + self->count; orphan++) {
        if (is_any_ready && (orphan->bytes > LARGE_BYTES || clock_mono_ns() > until_ns)) {
            *has_more = true;
            break;
        }
        orphan->is_ready = prove(self, orphan) &&
                           save_copy(self, orphan, &orphan->copies[PART_MIRROR]) &&
                           save_copy(self, orphan, &orphan->copies[PART_TAIL]);
        is_any_ready = is_any_ready || orphan->is_ready;
    }
    return is_any_ready;
}

/* ---- under the lock ---- */

static bool is_saved(const struct orphan_copy *copy)
{
    return !needs_snapshot(copy) ||
           (copy->snapshot != NULL && info_of(copy).created_ns == copy->saved_created_ns);
}

static bool is_moving(const struct orphan *orphan, const struct strbuf moves[2])
{
    for (size_t i = 0; i < 2; i++) {
        for (struct json_list list = json_list(json_span_buf(&moves[i]), "");
             json_list_object(&list);) {
            if (json_is_text(list.item, "move.stream", orphan->origin) ||
                json_is_text(list.item, "move.mirror", orphan->origin)) {
                return true;
            }
        }
    }
    return false;
}

/* A reservation would keep applications from creating the stream here after a failover. */
static enum fs_status release_subjects(struct api *api, const struct api_right *right,
                                       const struct orphan *orphan, struct err *err)
{
    API_REPLY(reply);
    TEXT_BUF(text);
    for (struct json_list list = json_list(json_span_text(orphan->reservations), "");
         json_list_string(&list);) {
        strbuf_reset(&text);
        JSON_PUT(&text, JSON_SPAN("subject", list.item));
        const struct api_request request = {
            .region = orphan->origin_region, .subject = JS_STREAM_NAMES, .body = text.text};
        TRY(api_read(api, &request, &reply, err));
        if (reply.outcome != OUTCOME_OK) {
            return err_set(err, ST_TIMEOUT, "STREAM.NAMES: %.400s", reply.text);
        } else if (json_u64(json_span_buf(&reply.body), "total") == 0) {
            strbuf_reset(&text);
            strbuf_printf(&text, "[%.*s]", (int)list.item.length, list.item.text);
            struct pair_change change = {.subjects = json_span_buf(&text),
                                         .reservation = PAIR_RELEASE};
            pair_store_change(api, right, orphan->region, &change, 1);
            if (change.status != ST_OK) {
                TRY(err_set(err, change.status, "%s", change.why));
            }
        }
    }
    return ST_OK;
}

/* A request without a reply is settled by reading the stream. */
static enum fs_status read_back(struct api *api, const struct orphan *orphan,
                                const struct orphan_copy *copy, const char *why, struct err *err)
{
    API_REPLY(reply);
    struct json_span info;
    enum fs_status status = upkeep_read(api, orphan->region, copy->name, &reply, &info, err);
    int64_t before_ns = orphan_read_time(info_of(copy).config.raw);
    bool is_done = copy->action == ORPHAN_KEEP
                       ? orphan_read_time(json_get(info, "config")) > before_ns
                       : info.length == 0;
    TRY(status);
    return !is_done ? err_set(err, ST_TIMEOUT, "%s", why) : ST_OK;
}

/* Why the change may remove the copy's messages. */
static enum drop_claim claim_of(const struct orphan_copy *copy)
{
    if (copy->action == ORPHAN_EXPIRE) {
        return DROP_ACCEPTED;
    }
    return copy->action != ORPHAN_KEEP && copy->snapshot != NULL ? DROP_SAVED : DROP_NOTHING;
}

static enum fs_status change(struct api *api, struct api_right right, const struct orphan *orphan,
                             const struct orphan_copy *copy, struct err *err)
{
    API_REPLY(reply);
    bool is_kept = copy->action == ORPHAN_KEEP;
    TEXT_BUF(text);
    if (is_kept) {
        TRY(orphan_put_kept(info_of(copy).raw, &text, err));
    } else if (copy->snapshot != NULL) {
        /* Journaled before the delete, so that the only copy can be found after a crash. */
        strbuf_put_json(&text, copy->snapshot);
        TRY(journal_value(right.journal, right.step, "snapshot_folder", text.text, err));
    }
    right.drop.claim = claim_of(copy);
    const struct api_request request = {
        .region = orphan->region,
        .subject = JS_SUBJECT(is_kept ? JS_STREAM_UPDATE : JS_STREAM_DELETE, copy->name),
        .body = is_kept ? text.text : NULL};
    TRY(api_change(api, &right, &request, &reply, err));
    if (reply.outcome != OUTCOME_OK) {
        if (reply.outcome != OUTCOME_UNKNOWN) {
            return err_set(err, ST_REFUSED, "%s", reply.text);
        }
        TRY(read_back(api, orphan, copy, reply.text, err));
    }
    return ST_OK;
}

static void act(struct orphans *self, const struct api_right *right, struct orphan *orphan)
{
    struct api *api = api_in_account(self->upkeep->api, orphan->account_key);
    struct err err = {0};
    enum fs_status status = lock_check_in(right->lock, orphan->origin_region, &err);
    if (status == ST_OK) {
        status = release_subjects(api, right, orphan, &err);
    }
    for (enum orphan_part part = 0; part < PARTS && status == ST_OK; part++) {
        if (orphan->copies[part].action > ORPHAN_WAIT &&
            (status = change(api, *right, orphan, &orphan->copies[part], &err)) == ST_OK) {
            report_action(self, orphan, part, UPKEEP_DONE);
        }
    }
    if (status != ST_OK) {
        orphans_report(self, status == ST_TIMEOUT ? UPKEEP_UNKNOWN : UPKEEP_FAILED,
                       "cannot change the copies of %s/%s: %s", orphan->account, orphan->origin,
                       err.text);
    }
}

static void act_on_all(struct orphans *self, const struct api_right *right,
                       const struct strbuf moves[2], bool *has_more)
{
    int64_t until_ns = clock_mono_ns() + LOCK_BRIEF_NS;
    for (struct orphan *orphan = self->rows; orphan < self->rows + self->count; orphan++) {
        if (!orphan->is_ready) {
            continue;
        }
        if (clock_mono_ns() > until_ns) {
            *has_more = true;
        } else if (is_moving(orphan, moves)) {
            orphans_report(self, UPKEEP_FAILED,
                           "%s/%s is in an unfinished move; \"farshore status\" names the verb "
                           "that finishes it",
                           orphan->account, orphan->origin);
        } else if (prove(self, orphan)) {
            /* Neither copy is changed before both have the snapshots that they need. After a crash
             * between the two changes, the next turn finds the remaining copy on the servers. */
            if (is_saved(&orphan->copies[PART_MIRROR]) && is_saved(&orphan->copies[PART_TAIL])) {
                act(self, right, orphan);
            } else {
                *has_more = true; /* the stream was created again in the meantime */
            }
        }
    }
}

static void take_turn(struct orphans *self)
{
    const struct upkeep *upkeep = self->upkeep;
    const struct plan_step step = {.kind = DO_SETUP,
                                   .id = "orphans",
                                   .title = "retire farshore's copies of deleted streams",
                                   .region = upkeep->lock_region};
    struct upkeep_hold hold = {.right.planned_ns = clock_wall_ns()};
    struct strbuf moves[2];
    struct err err = {0};
    bool has_more = false;
    if (!prepare(self, &has_more)) {
        return;
    }
    enum fs_status status = upkeep_hold(upkeep, &step, &hold, &err);
    for (size_t i = 0; i < 2; i++) {
        strbuf_init(&moves[i], alloc_heap());
        if (status == ST_OK && upkeep->regions[i] != NULL) {
            status = move_store_read(upkeep->api, upkeep->regions[i], &moves[i], &err);
        }
    }
    if (status == ST_OK) {
        act_on_all(self, &hold.right, moves, &has_more);
    } else {
        orphans_report(self, UPKEEP_UNKNOWN, "no mirror was changed: %s", err.text);
    }
    upkeep_release(&hold, self->result == UPKEEP_DONE, err.text);
    strbuf_destroy(&moves[0]);
    strbuf_destroy(&moves[1]);
    if (has_more) {
        strbuf_put(upkeep->out, "due      more streams are left for the next turn\n");
        self->result = self->result == UPKEEP_DONE ? UPKEEP_PENDING : self->result;
    }
}

static void preview(struct orphans *self)
{
    const char *folder = self->options->snapshots_folder;
    int64_t bytes = folder != NULL ? orphan_snapshots_bytes(folder, NULL) : 0;
    char size[NUMBER_TEXT_BYTES];
    for (struct orphan *orphan = self->rows; orphan < self->rows + self->count; orphan++) {
        if (prove(self, orphan)) {
            report_action(self, orphan, PART_MIRROR, UPKEEP_PENDING);
            report_action(self, orphan, PART_TAIL, UPKEEP_PENDING);
        }
    }
    number_print_bytes(size, bytes);
    strbuf_printf(self->upkeep->out, "kept     mirrors of deleted streams: %zu\n", self->waiting);
    if (bytes > 0) {
        strbuf_printf(self->upkeep->out, "kept     snapshots: %s in %s\n", size, folder);
    }
}

enum upkeep_result upkeep_orphans(const struct upkeep *upkeep,
                                  const struct orphans_options *options)
{
    struct orphans self = {.upkeep = upkeep, .options = options};
    if (orphans_find(&self)) {
        (upkeep->permit != NULL ? take_turn : preview)(&self);
    }
    if (self.lines > LINES_MOST) {
        strbuf_printf(upkeep->out, "%-8s up to %zu more lines are left out\n",
                      upkeep->permit != NULL ? "done" : "due", self.lines - LINES_MOST);
    }
    for (size_t i = 0; i < self.count; i++) {
        for (size_t part = 0; part < PARTS; part++) {
            api_reply_end(&self.rows[i].copies[part].info);
            free(self.rows[i].copies[part].snapshot);
        }
        free(self.rows[i].reservations);
    }
    free(self.rows);
    return self.result;
}
