/*
 * hole_sampler.c - see include/farshore/actions/hole_sampler.h.
 *
 * How:   a failover can use only a sample whose last message the mirror has. So a sample is *pending* until
 *        the mirror is seen to have it, and the one before it stays until then. A pending sample is not
 *        replaced, or a mirror that always lags would never have a usable one.
 * Rules: a queue's consumers are listed before its gaps, so what it holds below their floors was given up.
 *        A mirror's samples outlive its hints, which end when a region fails.
 * See:   tests/integration/keep_names/removed.py
 */
#include "farshore/actions/hole_sampler.h"

#include <stdlib.h>
#include <string.h>

#include "actions/steps/mirrors/removed.h"
#include "farshore/actions/shared_value.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/saved_holes.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "purged_subjects.h"

#define TOGETHER 16
#define RUNS_MOST 20000 /* in one sample */
#define STORED_BYTES_MOST ((size_t)512 << 10)
#define REST_FOR_MIRROR_NS (50 * NS_PER_MS) /* for each one that has a hint */
#define REST_FOR_GAP_NS (200 * NS_PER_US)   /* so a stream's lists take 40 KB/s of the link */
#define REST_FOR_BYTE_NS (30 * NS_PER_US)   /* and so do its subjects and the stored value */
#define REST_FOR_FAILURE_NS (5 * NS_PER_S)
#define REST_MOST_NS NS_PER_MINUTE
#define RELOAD_NS NS_PER_MINUTE /* another observer may have been active meanwhile */
#define FORGET_NS (30 * 24 * 60 * NS_PER_MINUTE)
#define RELEASE_NS (30 * NS_PER_S) /* until then, JOBS TAKEN may still claim a job */

struct sampled {
    struct eraser_mirror mirror;
    char *usable, *pending; /* JSON; NULL if there is none */
    uint64_t content;       /* a hash of what the newer one says */
    uint64_t digest;        /* of the hint at that time */
    uint64_t removals;      /* a hash of what the origin had removed at the last partial sample */
    int64_t listed_ns, rests_until_ns;
    struct removed_memory gaps;
};

struct hole_sampler {
    const struct eraser_turn *turn;
    struct sampled *rows;
    size_t count, due[TOGETHER];
    int64_t loaded_until_ns, next_save_ns;
    uint64_t saved_hash;
};

struct hole_sampler *hole_sampler_open(void)
{
    return calloc(1, sizeof(struct hole_sampler));
}

static void drop_samples(struct sampled *row)
{
    free(row->usable);
    free(row->pending);
    row->usable = row->pending = NULL;
    row->content = row->removals = 0;
}

static void drop_rows(struct hole_sampler *sampler)
{
    while (sampler->count > 0) {
        struct sampled *row = &sampler->rows[--sampler->count];
        drop_samples(row);
        removed_memory_end(&row->gaps);
    }
}

void hole_sampler_close(struct hole_sampler *sampler)
{
    if (sampler != NULL) {
        drop_rows(sampler);
        free(sampler->rows);
        free(sampler);
    }
}

/* Find or add the mirror's row, which is valid until the next call. NULL without memory. */
static struct sampled *list_mirror(struct hole_sampler *sampler, const struct eraser_mirror *mirror)
{
    size_t at = 0;
    while (at < sampler->count &&
           !(text_equal(sampler->rows[at].mirror.name, mirror->name) &&
             text_equal(sampler->rows[at].mirror.account_key, mirror->account_key))) {
        at++;
    }
    if (at == sampler->count) {
        struct sampled *rows = reallocarray(sampler->rows, at + 1, sizeof(*rows));
        if (rows == NULL) {
            return NULL;
        }
        sampler->rows = rows;
        rows[sampler->count++] = (struct sampled){0};
    }
    sampler->rows[at].mirror = *mirror;
    sampler->rows[at].listed_ns = clock_mono_ns();
    return &sampler->rows[at];
}

/* ---- one sample ---- */

/* During and just after a release, a job that the queue lacks may be one that its mirror took. */
static bool is_in_release(const struct copy_scan *scan, struct json_span consumers)
{
    int64_t since_ns = wide_later(clock_wall_ns() - RELEASE_NS, scan->mirror.created_ns);
    for (struct json_list rows = json_list(consumers, ""); json_list_object(&rows);) {
        int64_t created_ns = 0;
        if (!consumer_is_of_mirror(json_get(rows.item, "config")) &&
            (!json_get_time(rows.item, "created", &created_ns) || created_ns > since_ns)) {
            return true;
        }
    }
    return !queue_has_workers(copy_config_of(&scan->origin_info), consumers);
}

static void put_floors(struct json_span consumers, struct json_out *out)
{
    uint64_t copied = UINT64_MAX; /* a queue also holds what a mirror has not acknowledged */
    for (struct json_list rows = json_list(consumers, ""); json_list_object(&rows);) {
        uint64_t floor = json_u64(rows.item, "ack_floor.stream_seq");
        if (consumer_is_of_mirror(json_get(rows.item, "config")) && floor < copied) {
            copied = floor;
        }
    }
    json_open(out, "floors", '{');
    for (struct json_list rows = json_list(consumers, ""); json_list_object(&rows);) {
        char name[STREAM_NAME_BYTES];
        /* Giving a job up does not move the reported ack floor. */
        bool has_open = json_u64(rows.item, "num_ack_pending") > 0;
        uint64_t floor =
            json_u64(rows.item, has_open ? "ack_floor.stream_seq" : "delivered.stream_seq");
        if (json_u64(rows.item, "config.max_deliver") > 0 &&
            json_get_text(rows.item, "name", name, sizeof(name))) {
            json_uint(out, name, floor < copied ? floor : copied);
        }
    }
    json_close(out, '}');
}

/* Returns how many there are after the origin's first message. */
static uint64_t put_holes(const struct seq_set *excess, uint64_t first_seq, struct json_out *out)
{
    uint64_t next = first_seq, listed = 0, unlisted = 0;
    size_t runs = 0;
    json_uint(out, "first_seq", first_seq);
    json_open(out, "holes", '[');
    for (size_t i = 0; i < excess->count; i++) {
        const struct seq_range *range = &excess->ranges[i];
        uint64_t count = range->last - range->first + 1;
        if (range->first >= first_seq && runs++ < RUNS_MOST) {
            JSON_ADD(out, JSON_UINT(NULL, range->first - next), JSON_UINT(NULL, count));
            next = range->last + 1;
            listed += count;
        } else if (range->first >= first_seq) {
            unlisted += count;
        }
    }
    json_close(out, ']');
    JSON_ADD(out, JSON_IF(unlisted > 0, JSON_UINT("unlisted", unlisted)));
    return listed + unlisted;
}

/* The stream may end in sequences that never had a message, and which no mirror reaches. */
static uint64_t find_last_needed(const struct removed *removed)
{
    const struct copy_scan *scan = &removed->scan;
    uint64_t last = removed->last_held_seq;
    uint64_t erased = scan->excess.count > 0 ? scan->excess.ranges[scan->excess.count - 1].last : 0;
    return last > erased ? last : erased;
}

/* Only a leader that has lost messages differs from its followers. A queue changes too often for that. */
static bool is_confirmed_by_replicas(const struct eraser_turn *turn, const struct copy_scan *scan)
{
    return turn->server_count == 0 ||
           stream_config_of(copy_config_of(&scan->origin_info)).removes_acked ||
           copy_prove_replicas(scan, &(struct err){0}) == ST_OK;
}

/* What a sample says stays true, unless the origin has got messages back. Zeroed if there is none. */
static struct holes_sample find_earlier(const struct sampled *row, const struct copy_scan *scan)
{
    const struct copy_state *origin = &scan->origin;
    struct holes_sample sample;
    bool is_true = holes_sample_read(json_span_text(row->usable), &sample) &&
                   holes_are_of(&sample, scan->mirror.created_ns) &&
                   origin->created_ns <= sample.at_ns && origin->first_seq >= sample.first_seq &&
                   origin->last_seq >= sample.last_seq &&
                   origin->last_seq - origin->msgs >= sample.ever_removed;
    return is_true ? sample : (struct holes_sample){0};
}

/* The comparison has found nothing after the origin's first message. */
static void keep_holes(const struct holes_sample *earlier, struct copy_scan *scan)
{
    for (struct hole_runs runs = hole_runs_of(earlier, scan->origin.first_seq);
         hole_runs_next(&runs);) {
        seq_set_add(&scan->excess, (struct seq_range){runs.first, runs.last, runs.first});
    }
}

/* False if the comparison must be repeated. `lists` is NULL unless the sample is partial. */
static bool take_comparison(const struct eraser_turn *turn, struct sampled *row,
                            const struct removed *removed, const struct subject_lists *lists,
                            struct json_span consumers)
{
    const struct copy_scan *scan = &removed->scan;
    const struct stream_config config = stream_config_of(copy_config_of(&scan->origin_info));
    const struct copy_state *origin = &scan->origin;
    TEXT_BUF(text);
    struct json_out out = json_out_object(&text);
    JSON_ADD(&out, JSON_TEXT("account", row->mirror.account_key),
             JSON_TEXT("mirror", row->mirror.name),
             JSON_INT("created_ns", scan->mirror.created_ns));
    uint64_t holes =
        put_holes(&scan->excess, origin->msgs > 0 ? origin->first_seq : origin->last_seq + 1, &out);
    uint64_t last_seq = find_last_needed(removed);
    if (lists != NULL) {
        const struct holes_sample earlier = find_earlier(row, scan);
        purged_subjects_put(scan, lists, &earlier, &out);
        last_seq = lists->origin_seq > last_seq ? lists->origin_seq : last_seq;
    }
    /* Without all the holes, finished jobs would pass for given-up ones. */
    if (config.is_queue && scan->excess.count <= RUNS_MOST && lists == NULL) {
        put_floors(consumers, &out);
    }
    /* A failover uses no sample from before its origin's creation. */
    uint64_t content = hash_u64(hash_text(HASH_SEED, text.text), (uint64_t)origin->created_ns);
    JSON_ADD(&out, JSON_UINT("last_seq", last_seq),
             JSON_UINT("ever_removed", origin->last_seq - origin->msgs),
             JSON_INT("at_ns", clock_wall_ns()));
    json_close(&out, '}');
    /* The model has an origin's first sequence, which is enough unless a lost write has moved it. */
    bool is_needed = holes > 0 || lists != NULL ||
                     (config.replaces_messages && scan->excess.total > 0) ||
                     (config.is_queue && origin->msgs > 0);
    bool is_done = !text.has_failed && (!is_needed || content == row->content);
    if (is_done && !is_needed) {
        drop_samples(row);
    } else if (!is_done && !text.has_failed && is_confirmed_by_replicas(turn, scan)) {
        row->pending = strdup(text.text);
        is_done = row->pending != NULL;
        row->content = is_done ? content : 0;
        row->removals = 0;
    }
    return is_done;
}

/* Where the gaps are too many to list, compare the subjects, but only after a further removal. */
static bool take_partial(const struct eraser_turn *turn, struct sampled *row,
                         struct removed *removed, uint64_t *reply_bytes)
{
    struct copy_scan *scan = &removed->scan;
    AUTO(subject_lists_end) struct subject_lists lists = {0};
    uint64_t removals = hash_u64(hash_u64(HASH_SEED, (uint64_t)scan->mirror.created_ns),
                                 scan->origin.last_seq - scan->origin.msgs);
    if (removals == row->removals) {
        return true;
    }
    enum fs_status status = stream_config_of(copy_config_of(&scan->mirror_info)).deny_purge
                                ? ST_OK
                                : subject_lists_query(scan, &lists, &(struct err){0});
    *reply_bytes = lists.reply_bytes;
    const struct holes_sample earlier = find_earlier(row, scan);
    keep_holes(&earlier, scan);
    bool is_done = status == ST_OK && !scan->excess.has_failed &&
                   take_comparison(turn, row, removed, &lists, (struct json_span){0});
    row->removals = is_done ? removals : 0;
    return is_done;
}

static void settle_pending(struct sampled *row, const struct copy_state *mirror)
{
    struct holes_sample sample;
    if (row->pending == NULL) {
        return;
    }
    if (!holes_sample_read(json_span_text(row->pending), &sample) ||
        !holes_are_of(&sample, mirror->created_ns)) {
        drop_samples(row);
    } else if (sample.last_seq <= mirror->last_seq) {
        free(row->usable);
        row->usable = row->pending;
        row->pending = NULL;
    }
}

static void sample_row(void *context, size_t index)
{
    const struct hole_sampler *sampler = context;
    const struct eraser_turn *turn = sampler->turn;
    struct sampled *row = &sampler->rows[sampler->due[index]];
    const struct eraser_mirror *mirror = &row->mirror;
    const struct copy_pair pair = {.api = api_in_account(turn->api, mirror->account_key),
                                   .account_key = mirror->account_key,
                                   .origin = {mirror->origin_region, mirror->origin},
                                   .mirror = {mirror->region, mirror->name}};
    AUTO(removed_end) struct removed removed = {0};
    struct err err = {0};
    uint64_t subjects_bytes = 0;
    TEXT_BUF(consumers);
    bool is_read =
        (!mirror->is_of_queue || api_list_consumers(pair.api, mirror->origin_region, mirror->origin,
                                                    &consumers, NULL, &err) == ST_OK) &&
        removed_read(&pair, &row->gaps, &removed, &err) == ST_OK && !removed.is_deleted;
    bool is_queue = stream_config_of(copy_config_of(&removed.scan.origin_info)).is_queue;
    if (is_read && !(is_queue && is_in_release(&removed.scan, json_span_buf(&consumers)))) {
        settle_pending(row, &removed.scan.mirror);
        if (row->pending == NULL &&
            (removed.has_too_many_gaps
                 ? take_partial(turn, row, &removed, &subjects_bytes)
                 : take_comparison(turn, row, &removed, NULL, json_span_buf(&consumers)))) {
            row->digest = mirror->digest;
        }
        settle_pending(row, &removed.scan.mirror);
    }
    int64_t rest_ns = wide_later(wide_scale(wide_signed(removed.listed_gaps), REST_FOR_GAP_NS, 1),
                                 is_read || removed.is_deleted ? 0 : REST_FOR_FAILURE_NS);
    rest_ns = wide_add(rest_ns, wide_scale(wide_signed(subjects_bytes), REST_FOR_BYTE_NS, 1));
    row->digest = removed.is_deleted ? mirror->digest : row->digest;
    row->rests_until_ns =
        clock_mono_ns() + wide_later(wide_least(rest_ns, REST_MOST_NS),
                                     REST_FOR_MIRROR_NS * (int64_t)turn->mirror_count);
}

/* ---- the stored value ---- */

static bool take_stored(void *context, const char *old, size_t old_bytes, struct strbuf *)
{
    struct hole_sampler *sampler = context;
    drop_rows(sampler);
    for (struct json_list list = json_list(json_span(old, old_bytes), HOLES_SAMPLES);
         json_list_object(&list);) {
        struct eraser_mirror mirror = {0};
        (void)json_get_text(list.item, "account", mirror.account_key, sizeof(mirror.account_key));
        (void)json_get_text(list.item, "mirror", mirror.name, sizeof(mirror.name));
        struct sampled *row = list_mirror(sampler, &mirror);
        if (row != NULL && row->usable == NULL) {
            *(row->pending == NULL ? &row->pending : &row->usable) =
                strndup(list.item.text, list.item.length);
        }
    }
    return false;
}

static bool put_stored(void *context, const char *, size_t, struct strbuf *out)
{
    const struct hole_sampler *sampler = context;
    struct json_out json = json_out_object(out);
    json_open(&json, HOLES_SAMPLES, '[');
    for (const struct sampled *row = sampler->rows;
         row != NULL && row < sampler->rows + sampler->count; row++) {
        const char *samples[] = {row->pending, row->usable};
        for (size_t i = 0; i < 2 && clock_mono_ns() - row->listed_ns < FORGET_NS; i++) {
            if (samples[i] != NULL && out->length + strlen(samples[i]) < STORED_BYTES_MOST) {
                json_raw(&json, NULL, samples[i]);
            }
        }
    }
    json_close(&json, ']');
    json_close(&json, '}');
    return true;
}

static void save(struct hole_sampler *sampler, struct shared_value value)
{
    TEXT_BUF(text);
    (void)put_stored(sampler, NULL, 0, &text);
    uint64_t hash = hash_text(HASH_SEED, text.text);
    value.make = put_stored;
    if (hash != sampler->saved_hash) {
        sampler->saved_hash = shared_value_change(&value, NULL) == ST_OK ? hash : 0;
        sampler->next_save_ns = clock_mono_ns() + (int64_t)text.length * REST_FOR_BYTE_NS;
    }
}

void hole_sampler_take_turn(struct hole_sampler *sampler, const struct eraser_turn *turn)
{
    const struct shared_value value = {.api = turn->api,
                                       .permit = turn->permit,
                                       .region = turn->lock_region,
                                       .key = SHARED_KEY_HOLES,
                                       .make = take_stored,
                                       .context = sampler};
    size_t due = 0;
    if (strategy_is_across_domains(api_strategy(turn->api)) ||
        (clock_mono_ns() >= sampler->loaded_until_ns && shared_value_read(&value, NULL) != ST_OK)) {
        return;
    }
    sampler->turn = turn;
    for (size_t i = 0; i < turn->mirror_count && !atomic_load(turn->is_paused); i++) {
        const struct sampled *row = list_mirror(sampler, &turn->mirrors[i]);
        if (row != NULL && row->digest != row->mirror.digest &&
            clock_mono_ns() >= row->rests_until_ns) {
            sampler->due[due++] = (size_t)(row - sampler->rows);
        }
        if (due == TOGETHER || (due > 0 && i + 1 == turn->mirror_count)) {
            api_together(turn->api, due, sample_row, sampler);
            due = 0;
        }
    }
    if (clock_mono_ns() >= sampler->next_save_ns && !atomic_load(turn->is_paused)) {
        save(sampler, value);
    }
    sampler->loaded_until_ns = clock_mono_ns() + RELOAD_NS;
    sampler->turn = NULL;
}
