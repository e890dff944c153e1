/*
 * upgrade_run.c - mark and replace the outdated mirrors, under the lock and with a journal.
 *
 * How:   a few mirrors at a time, so that their copies take little of the account and of the link. Each
 *        round decides without the lock, and if there is something to send, again with it.
 * Rules: the journal names no cluster, so that plans do not take it for a run that moved streams.
 * See:   setup_upgrade.h; upgrade_step.h; tests/integration/setup/quiet_mirrors.py
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "farshore/actions/job_copier.h"
#include "farshore/actions/link_pace.h"
#include "farshore/actions/mirror_link.h"
#include "farshore/actions/move_store.h"
#include "farshore/actions/queue_consumers.h"
#include "farshore/actions/run_copy.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/plan/relocate.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/wide.h"
#include "farshore/setup/setup_create.h"
#include "farshore/setup/setup_query.h"
#include "upgrade_find.h"
#include "upgrade_step.h"

#define STEP "upgrade"
#define BATCH_MOST 8
#define UNFED_NS (4 * NS_PER_S) /* an observer has found a new copy by then */
#define ATTEMPTS_MOST 5         /* a deleted stream holds its name and its space for a moment */

struct job {
    struct setup_upgrade *row;
    struct upgrade_reads reads;
    struct upgrade_step step;
    struct wait wait; /* since its last progress */
    int64_t progress_ns;
    uint64_t copied;              /* the sum of the last sequences of its two streams */
    unsigned attempts;            /* of the same step */
    struct job_copier *copier;    /* once this process feeds the queue's copy */
    char problem[ERR_TEXT_BYTES]; /* of the last attempt */
};

struct upgrader {
    const struct setup_creation *creation;
    struct setup_facts facts; /* queried after the missing mirrors were created */
    struct api_right right;
    struct link_pace *link;
    struct link_ticket ticket;
    int64_t reported_ns; /* 0 before the first report */
    size_t count;
    struct job jobs[BATCH_MOST];
};

static bool is_open(const struct job *job)
{
    return job->row->state == SETUP_MIRROR_MISSING;
}

static const char *name_of_step(const struct job *job)
{
    return job->step.is_of_copy ? job->row->copy : job->row->name;
}

/* ---- requests ---- */

/* False, with the job's problem, unless the servers confirmed it. */
static bool send_change(const struct upgrader *self, struct job *job, const char *subject,
                        const char *body)
{
    const struct setup_upgrade *row = job->row;
    const struct api_request request = {.region = row->region, .subject = subject, .body = body};
    struct api_right right = self->right;
    API_REPLY(reply);
    struct err err = {0};
    right.drop = (struct drop){DROP_COPY, row->origin->name, row->region};
    enum fs_status status = api_change(api_in_account(self->creation->api, row->account->key),
                                       &right, &request, &reply, &err);
    bool is_done = status == ST_OK && reply.outcome == OUTCOME_OK;
    text_copy(job->problem, sizeof(job->problem), status == ST_OK ? reply.text : err.text);
    return is_done;
}

/* A window without its copy would keep every finished job in the queue, so it goes first. */
static bool delete_stream(const struct upgrader *self, struct job *job, const char *name,
                          struct json_span config)
{
    struct err err = {0};
    if (queue_consumers_remove(api_in_account(self->creation->api, job->row->account->key),
                               &self->right, job->row->region, config, &err) != ST_OK) {
        text_copy(job->problem, sizeof(job->problem), err.text);
        return false;
    }
    return send_change(self, job, JS_SUBJECT(JS_STREAM_DELETE, name), NULL);
}

/* NULL for an absent value. */
static const char *text_of(struct json_span value, struct strbuf *room)
{
    strbuf_reset(room);
    strbuf_put_bytes(room, value.text, value.length);
    return value.length > 0 ? room->text : NULL;
}

/* The copy is placed as the mirror is, and takes over what runs have recorded there. */
static enum fs_status inherit(const struct stream_config *old, struct strbuf *config,
                              struct err *err)
{
    static const char *const keys[] = {PLAN_HOME, TAIL_RECORD_KEY, RELOCATE_NOTE};
    char replicas[NUMBER_TEXT_BYTES];
    TEXT_BUF(value);
    for (size_t i = 0; i < ARRAY_COUNT(keys); i++) {
        AUTO(strbuf_destroy) struct strbuf before = *config;
        strbuf_init(config, alloc_heap());
        const struct edit note = {keys[i], text_of(json_member(old->metadata, keys[i]), &value)};
        TRY(edit_metadata(before.text, before.length, &note, 1, config, err));
    }
    AUTO(strbuf_destroy) struct strbuf noted = *config;
    strbuf_init(config, alloc_heap());
    number_print_u64(replicas, old->num_replicas);
    const struct edit edits[] = {{"placement", text_of(old->placement.raw, &value)},
                                 {"num_replicas", replicas}};
    TRY(strbuf_check(&value, err));
    return edit_object(noted.text, noted.length, edits, ARRAY_COUNT(edits), config, err);
}

/* Where the account requires max_bytes, the copy and its pages each get half of the mirror's. */
static enum fs_status put_queue_copy(const struct job *job, struct setup_mirror *copy,
                                     struct err *err)
{
    const struct stream_config *old = &job->reads.now.mirror.config;
    struct json_span account = json_span_text(job->row->account->info);
    TEXT_BUF(named);
    if (account_tier_of(account, wide_signed(old->num_replicas)).needs_max_bytes) {
        copy->max_bytes = wide_signed(old->max_bytes / 2);
    }
    TRY(setup_mirror_config(copy->facts, copy->origin, &named, err));
    TRY(queue_copy_put(json_span_buf(&named), copy->origin->name, copy->name, &copy->config, err));
    TRY(inherit(old, &copy->config, err));
    return setup_complete_config(copy, &copy->config) ? ST_OK : err_no_memory(err);
}

static void create(const struct upgrader *self, struct job *job)
{
    const struct setup_upgrade *row = job->row;
    struct err err = {0};
    struct setup_mirror mirror = {.facts = &self->creation->state->facts,
                                  .account = row->account,
                                  .origin = row->origin,
                                  .region = row->region,
                                  .is_replacement = true};
    text_copy(mirror.name, sizeof(mirror.name), name_of_step(job));
    strbuf_init(&mirror.config, alloc_heap());
    enum fs_status status =
        row->yields_to_copy
            ? put_queue_copy(job, &mirror, &err)
            : upgrade_put_config(row, &job->reads.now, job->step.is_of_copy, &mirror.config, &err);
    if (status == ST_OK) {
        status = setup_create_mirror(self->creation, &self->right, &mirror, &err);
    }
    text_copy(job->problem, sizeof(job->problem), status == ST_OK ? mirror.why : err.text);
    strbuf_destroy(&mirror.config);
}

static void add_replicas(const struct upgrader *self, struct job *job)
{
    const struct upgrade_streams *now = &job->reads.now;
    struct json_span config = (job->step.is_of_copy ? &now->copy : &now->mirror)->config.raw;
    char count[NUMBER_TEXT_BYTES];
    number_print_u64(count,
                     (job->step.is_of_copy ? &now->mirror : &now->copy)->config.num_replicas);
    TEXT_BUF(body);
    if (edit_object(config.text, config.length, &(struct edit){"num_replicas", count}, 1, &body,
                    NULL) == ST_OK &&
        send_change(self, job, JS_SUBJECT(JS_STREAM_UPDATE, name_of_step(job)), body.text)) {
        (void)mirror_link_restore(api_in_account(self->creation->api, job->row->account->key),
                                  &self->right, job->row->region, name_of_step(job), NULL);
    }
}

/* All zero unless the stream responds. */
static struct stream_info read_stream(const struct upgrader *self, const struct setup_upgrade *row,
                                      const char *name, struct api_reply *reply)
{
    const struct api_request request = {.region = row->region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, name)};
    enum fs_status status =
        api_read(api_in_account(self->creation->api, row->account->key), &request, reply, NULL);
    return stream_info_of(status == ST_OK ? json_span_buf(&reply->body) : json_span_text(""));
}

static void mark(const struct upgrader *self, struct job *job, struct json_span config)
{
    struct setup_upgrade *row = job->row;
    TEXT_BUF(body);
    bool is_marked = auto_mark_put(config, &body, NULL) == ST_OK &&
                     send_change(self, job, JS_SUBJECT(JS_STREAM_UPDATE, row->name), body.text);
    row->state = is_marked ? SETUP_MIRROR_CREATED : SETUP_MIRROR_UNKNOWN;
    if (!is_marked) {
        (void)snprintf(row->why, sizeof(row->why), "the mark was not set: %.400s", job->problem);
    }
}

/* Until a consumer is back, the old mirror takes its queue's jobs, and then has their only copy. */
static bool may_have_taken_jobs(const struct upgrader *self, const struct job *job)
{
    struct ready_stream queue = *job->row->origin;
    struct ready_facts texts;
    int64_t created_ns = 0;
    if (!setup_is_work_queue(&queue) || job->step.is_of_copy) {
        return false;
    }
    ready_facts_begin(&texts, alloc_heap());
    queue.consumer_list = NULL;
    setup_query_consumers(api_in_account(self->creation->api, queue.account), &texts, &queue);
    struct json_span config = json_span_text(queue.config);
    bool may_have = queue.consumer_list == NULL ||
                    (queue_has_workers(config, json_span_text(job->row->origin->consumer_list)) &&
                     !queue_has_workers(config, json_span_text(queue.consumer_list)));
    for (struct json_list list = json_list(json_span_text(queue.consumer_list), "");
         json_list_object(&list);) {
        may_have = may_have || (!json_is_true(list.item, "config.sourcing") &&
                                json_get_time(list.item, "created", &created_ns) &&
                                created_ns > self->creation->state->upgrades.found_ns);
    }
    ready_facts_end(&texts);
    return may_have;
}

static void delete_tail(const struct upgrader *self, struct job *job,
                        const struct stream_config *old)
{
    struct setup_upgrade *row = job->row;
    const struct setup_upgrade *before =
        row > self->creation->state->upgrades.rows ? row - 1 : NULL;
    if ((before != NULL && before->origin == row->origin &&
         before->state != SETUP_MIRROR_CREATED) ||
        upgrade_is_in_run(&self->facts, row, job->problem) || may_have_taken_jobs(self, job)) {
        setup_upgrade_skip(row, "its queue still has a mirror, lacks a consumer, or is in a run");
    } else if (delete_stream(self, job, row->name, old->raw)) {
        row->state = SETUP_MIRROR_CREATED;
    } else {
        row->state = SETUP_MIRROR_UNKNOWN;
        (void)snprintf(row->why, sizeof(row->why), "its delete was not confirmed: %.400s",
                       job->problem);
    }
}

/* For the rows that need no move copy. */
static void change_in_place(void *context, size_t index)
{
    struct upgrader *self = context;
    struct job *job = &self->jobs[index];
    struct setup_upgrade *row = job->row;
    const struct stream_config config =
        read_stream(self, row, row->name, &job->reads.mirror).config;
    if (!(row->is_tail ? tail_mirror_has_source(config.raw, row->origin->name)
                       : stream_config_mirrors(&config, row->origin->name))) {
        row->state = SETUP_MIRROR_UNKNOWN;
        text_copy(row->why, sizeof(row->why), "it has changed or does not respond");
    } else if (row->yields_to_copy) {
        delete_tail(self, job, &config);
    } else {
        mark(self, job, config.raw);
    }
}

/* ---- one round ---- */

static void give_up(struct job *job, enum setup_mirror_state state, const char *what)
{
    job->row->state = state;
    (void)snprintf(job->row->why, sizeof(job->row->why), "%.150s %.300s; run setup again",
                   name_of_step(job), what);
}

/* The observer of 0.8.0, which still protects the queue's releases, feeds no copy. */
static void feed_copy(const struct upgrader *self, struct job *job)
{
    const struct setup_upgrade *row = job->row;
    struct err err = {0};
    const struct copier_round round = {.api =
                                           api_in_account(self->creation->api, row->account->key),
                                       .permit = self->right.permit,
                                       .queue = row->origin->name,
                                       .queue_region = row->region,
                                       .copy = row->copy,
                                       .region = row->region,
                                       .free_bytes = -1};
    job->copier = job->copier != NULL ? job->copier : job_copier_open();
    if (job->copier != NULL && job_copier_catch_up(job->copier, &round, &err) != ST_OK) {
        text_copy(job->problem, sizeof(job->problem), err.text);
    }
}

static void decide(void *context, size_t index)
{
    struct upgrader *self = context;
    struct job *job = &self->jobs[index];
    if (!is_open(job)) {
        return;
    }
    bool is_unfed = job->step.action == UPGRADE_WAIT && job->reads.now.copy.config.is_queue_copy &&
                    clock_mono_ns() - job->progress_ns > UNFED_NS;
    if (is_unfed || job->copier != NULL) {
        feed_copy(self, job);
    }
    const struct upgrade_step step = upgrade_query(self->creation->api, job->row, &job->reads);
    const struct upgrade_streams *now = &job->reads.now;
    uint64_t copied = (step.is_of_copy ? &now->copy : &now->mirror)->state.last_seq;
    bool is_new = step.action != job->step.action || step.is_of_copy != job->step.is_of_copy;
    if (is_new || copied > job->copied) {
        wait_restart(&job->wait);
        job->progress_ns = clock_mono_ns();
    }
    job->attempts = is_new ? 0 : job->attempts;
    job->copied = copied;
    job->step = step;
    if (step.action == UPGRADE_DONE) {
        job->row->state = SETUP_MIRROR_CREATED;
    } else if (step.action == UPGRADE_STOP) {
        setup_upgrade_skip(job->row, step.why);
    } else if (step.action == UPGRADE_WAIT && wait_is_over(&job->wait)) {
        give_up(job, SETUP_MIRROR_UNKNOWN,
                job->copier != NULL && job->problem[0] != '\0' ? job->problem : step.why);
    } else if (job->attempts >= ATTEMPTS_MOST) {
        char what[ERR_TEXT_BYTES];
        (void)snprintf(what, sizeof(what), "could not be %s: %.250s",
                       step.action == UPGRADE_DELETE ? "deleted" : "created", job->problem);
        give_up(job, SETUP_MIRROR_FAILED, what);
    }
}

static bool has_request(const struct job *job)
{
    return is_open(job) && job->step.action != UPGRADE_WAIT;
}

static void act(void *context, size_t index)
{
    struct upgrader *self = context;
    struct job *job = &self->jobs[index];
    if (!has_request(job)) {
        return;
    }
    decide(self, index);
    if (!has_request(job)) {
        return;
    }
    job->attempts++;
    if (upgrade_is_in_run(&self->facts, job->row, job->row->why)) {
        job->row->state = SETUP_MIRROR_SKIPPED;
    } else if (job->step.action == UPGRADE_CREATE) {
        create(self, job);
    } else if (job->step.action == UPGRADE_ADD_REPLICAS) {
        add_replicas(self, job);
    } else if (may_have_taken_jobs(self, job)) {
        job->step.action = UPGRADE_STOP;
        give_up(job, SETUP_MIRROR_FAILED,
                "may have taken jobs, because a consumer of its queue has changed; see \"farshore "
                "status\"");
    } else {
        /* The other stream has the messages, and api_change() checks again that the origin has too. */
        const struct upgrade_streams *now = &job->reads.now;
        (void)delete_stream(self, job, name_of_step(job),
                            (job->step.is_of_copy ? &now->copy : &now->mirror)->config.raw);
    }
}

/* A run may have begun and stopped while the lock was free. */
static enum fs_status work_locked(struct upgrader *self, void (*work)(void *context, size_t index),
                                  struct err *err)
{
    const struct lock_options locking = setup_lock_options(self->creation);
    TEXT_BUF(moves);
    enum fs_status status = lock_take(&self->right.lock, &locking, err);
    if (status == ST_OK) {
        status = move_store_read(locking.api, locking.region, &moves, err);
    }
    if (status == ST_OK) {
        self->facts.moves = moves.text;
        api_together(locking.api, self->count, work, self);
        self->facts.moves = NULL;
    }
    lock_give(self->right.lock);
    self->right.lock = NULL;
    return status;
}

/* A mirror that stays needs no copy beside it, between which a failover would have to choose. */
static bool has_spare_copy(const struct job *job)
{
    const struct upgrade_streams *now = &job->reads.now;
    return job->row->yields_to_copy && job->row->state != SETUP_MIRROR_CREATED &&
           job->step.action != UPGRADE_DELETE && now->mirror.config.is_mirror &&
           now->copy.config.is_queue_copy;
}

static void delete_spare_copy(void *context, size_t index)
{
    struct upgrader *self = context;
    struct job *job = &self->jobs[index];
    char pages[STREAM_NAME_BYTES];
    if (has_spare_copy(job) && !upgrade_is_in_run(&self->facts, job->row, job->problem) &&
        send_change(self, job, JS_SUBJECT(JS_STREAM_DELETE, job->row->copy), NULL) &&
        queue_copy_pages_name(job->row->copy, pages)) {
        (void)send_change(self, job, JS_SUBJECT(JS_STREAM_DELETE, pages), NULL);
    }
}

static void report(struct upgrader *self, const struct job *job)
{
    const struct upgrade_streams *now = &job->reads.now;
    char done[NUMBER_TEXT_BYTES], all[NUMBER_TEXT_BYTES], text[ERR_TEXT_BYTES];
    if (self->creation->on_progress == NULL || job->row->origin->bytes <= LINK_FIRST_WINDOW_BYTES ||
        clock_mono_ns() - self->reported_ns < 2 * NS_PER_S) {
        return;
    }
    number_print_bytes(
        done, wide_signed((job->step.is_of_copy ? &now->copy : &now->mirror)->state.bytes));
    number_print_bytes(all, wide_signed(now->origin.state.bytes));
    (void)snprintf(text, sizeof(text), "%s of %s into %.100s/%.255s", done, all,
                   job->row->account->name, name_of_step(job));
    self->creation->on_progress(text, self->reported_ns == 0);
    self->reported_ns = clock_mono_ns();
}

/* ---- batches ---- */

static enum fs_status replace_batch(struct upgrader *self, struct err *err)
{
    enum fs_status status = ST_OK;
    for (struct wait wait = wait_begin(WAIT_LINK_TURN); status == ST_OK; wait_pause(&wait)) {
        size_t open = 0, requests = 0, creates = 0;
        api_together(self->creation->api, self->count, decide, self);
        for (struct job *job = self->jobs; job < self->jobs + self->count; job++) {
            open += is_open(job) ? 1 : 0;
            requests += has_request(job) ? 1 : 0;
            creates += has_request(job) && job->step.action == UPGRADE_CREATE ? 1 : 0;
        }
        if (open == 0) {
            break;
        }
        /* The copy and the new mirror each cross the link, so each waits for a turn. */
        if (creates == 0 && requests > 0) {
            link_pace_leave(self->link, &self->ticket);
        }
        bool needs_turn = creates > 0 && self->ticket.bytes > LINK_NEGLIGIBLE_BYTES;
        if (requests > 0 &&
            (!needs_turn || link_pace_enter(self->link, &self->ticket, WAIT_LINK_TURN.limit_ns))) {
            status = work_locked(self, act, err);
        }
        report(self, &self->jobs[0]);
    }
    link_pace_leave(self->link, &self->ticket);
    for (size_t i = 0; status == ST_OK && i < self->count; i++) {
        if (has_spare_copy(&self->jobs[i])) {
            return work_locked(self, delete_spare_copy, err);
        }
    }
    return status;
}

static void add_job(struct upgrader *self, struct setup_upgrade *row)
{
    self->jobs[self->count++] =
        (struct job){.row = row,
                     .wait = row->yields_to_copy ? wait_begin(WAIT_COPY_FED)
                                                 : wait_begin(WAIT_MIRROR_RECONNECT)};
}

static void end_jobs(struct upgrader *self)
{
    while (self->count > 0) {
        struct job *job = &self->jobs[--self->count];
        upgrade_reads_end(&job->reads);
        job_copier_close(job->copier);
    }
}

/* Take several small replacements to one region, or one large one. */
static void choose_batch(struct upgrader *self, struct setup_room *room)
{
    const struct setup_upgrades *all = &self->creation->state->upgrades;
    self->ticket = (struct link_ticket){0};
    for (struct setup_upgrade *row = all->rows;
         row < all->rows + all->count && self->count < BATCH_MOST; row++) {
        char why[ERR_TEXT_BYTES] = "";
        int64_t bytes = wide_add(self->ticket.bytes, wide_count(row->origin->bytes));
        bool may_join = self->count == 0 || (bytes <= LINK_FIRST_WINDOW_BYTES &&
                                             text_equal(row->region, self->ticket.to));
        if (!setup_upgrade_replaces(row) || !may_join) {
            continue;
        }
        if (upgrade_book_copy(room, &self->facts, row, why)) {
            add_job(self, row);
            self->ticket = (struct link_ticket){.to = row->region, .bytes = bytes};
        } else if (self->count == 0) {
            row->state = SETUP_MIRROR_FAILED;
            (void)snprintf(row->why, sizeof(row->why), UPGRADE_MISFIT "%.400s", why);
        }
    }
}

static enum fs_status replace_all(struct upgrader *self, struct err *err)
{
    enum fs_status status = ST_OK;
    for (bool has_more = true; status == ST_OK && has_more;) {
        AUTO_FREE struct setup_room *room = setup_room_open(&self->facts);
        if (room == NULL) {
            return err_no_memory(err);
        }
        choose_batch(self, room);
        has_more = self->count > 0;
        status = replace_batch(self, err);
        end_jobs(self);
    }
    return status;
}

static bool changes_in_place(const struct setup_upgrade *row)
{
    return row->state == SETUP_MIRROR_MISSING && !setup_upgrade_replaces(row);
}

static bool has_freed_queue(const struct setup_upgrade *row)
{
    return row->state == SETUP_MIRROR_CREATED && row->yields_to_copy && !row->is_tail &&
           setup_is_work_queue(row->origin);
}

/* Otherwise a release in the next minutes would run those jobs again. */
static void remove_finished(void *context, size_t index)
{
    struct upgrader *self = context;
    struct setup_upgrade *row = self->jobs[index].row;
    struct err err = {0};
    if (queue_remove_finished(api_in_account(self->creation->api, row->account->key), &self->right,
                              row->region, row->origin->name, &err) != ST_OK) {
        (void)snprintf(row->why, sizeof(row->why),
                       "its last finished jobs stay in the queue for three minutes: %.400s",
                       err.text);
    }
}

static enum fs_status work_on_rows(struct upgrader *self,
                                   bool (*is_chosen)(const struct setup_upgrade *row),
                                   void (*work)(void *context, size_t index), struct err *err)
{
    const struct setup_upgrades *all = &self->creation->state->upgrades;
    enum fs_status status = ST_OK;
    for (size_t i = 0; status == ST_OK && i < all->count; i++) {
        if (is_chosen(&all->rows[i])) {
            add_job(self, &all->rows[i]);
        }
        if (self->count == BATCH_MOST || (self->count > 0 && i + 1 == all->count)) {
            status = work_locked(self, work, err);
            end_jobs(self);
        }
    }
    return status;
}

static enum fs_status query_and_upgrade(struct upgrader *self,
                                        const struct setup_creation *creation, struct err *err)
{
    TRY(setup_query(creation->api, &self->facts, err));
    TRY(replace_all(self, err));
    TRY(work_on_rows(self, changes_in_place, change_in_place, err));
    return work_on_rows(self, has_freed_queue, remove_finished, err);
}

static enum fs_status upgrade_all(struct upgrader *self, struct err *err)
{
    const struct setup_creation *creation = self->creation;
    const struct setup_facts *earlier = &creation->state->facts;
    const struct run_copy_options copying = {.api = creation->api,
                                             .permit = creation->permit,
                                             .region = earlier->lock_region,
                                             .run = creation->head.run,
                                             .path = journal_path(self->right.journal)};
    struct run_copy *copy = NULL;
    self->facts = (struct setup_facts){.primary = earlier->primary,
                                       .standby = earlier->standby,
                                       .lock_region = earlier->lock_region};
    self->link = link_pace_open(creation->api, earlier->primary, earlier->standby);
    (void)run_copy_begin(&copy, &copying, NULL); /* the local journal file is authoritative */
    enum fs_status status = query_and_upgrade(self, creation, err);
    bool is_done = status == ST_OK && setup_exit_code(creation->state) == SETUP_EXIT_DONE;
    const struct journal_answer outcome = {.outcome = is_done ? OUTCOME_OK : OUTCOME_REFUSED,
                                           .text = status == ST_OK ? "" : err->text};
    (void)journal_outcome(self->right.journal, STEP, &outcome, NULL);
    (void)journal_end(self->right.journal, is_done, outcome.text, NULL, NULL);
    (void)run_copy_end(copy, NULL);
    link_pace_close(self->link);
    setup_facts_end(&self->facts);
    return status;
}

enum fs_status setup_upgrades_run(const struct setup_creation *creation, struct err *err)
{
    struct upgrader self = {.creation = creation,
                            .right = {.permit = creation->permit, .step = STEP}};
    const struct plan_step step = {.kind = DO_SETUP,
                                   .id = STEP,
                                   .title = "mark and replace the outdated mirrors",
                                   .region = creation->state->facts.lock_region,
                                   .undo = "not needed: each origin keeps a complete mirror"};
    char folder[PATH_MAX];
    if (!state_folder("runs", folder, sizeof(folder))) {
        return err_set(err, ST_IO, "no directory for the journal: set $HOME or $XDG_STATE_HOME");
    }
    enum fs_status status =
        journal_begin(&self.right.journal, folder, &creation->head, &step, 1, err);
    if (status == ST_OK) {
        status = upgrade_all(&self, err);
    }
    journal_close(self.right.journal);
    return status;
}
