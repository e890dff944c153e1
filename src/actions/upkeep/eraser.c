/*
 * eraser.c - one turn of the eraser: compare the mirrors that have changed, choose, compare the chosen
 * ones again, and erase.
 *
 * Rules: only a comparison of the same turn justifies an erasure. A mirror with a problem rests, so that
 *        the others free the space.
 * See:   include/farshore/actions/eraser.h; tests/integration/setup/erase_removed.py
 */
#include "farshore/actions/eraser.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "eraser_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/created_time.h"
#include "farshore/core/formats/observer_warning.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define NEAR_PAUSE_NS NS_PER_S /* between two turns; the caller's tick adds up to a second */
#define CALM_PAUSE_NS (4 * NS_PER_S)
#define COMPARE_MOST_NS NS_PER_MINUTE    /* between two comparisons of a changing mirror */
#define COMPARE_PART 16                  /* and at most this part of copies.keep_deleted */
#define COMPARE_EACH_NS (50 * NS_PER_MS) /* and at least this for each mirror that is watched */
#define REST_FOR_GAP_NS (20 * NS_PER_US) /* so the lists of gaps take under 0.4 MB/s of the link */
#define REST_NS (5 * NS_PER_S)           /* after a failure, times the failures in a row */
#define REST_MOST_NS (5 * NS_PER_MINUTE)
#define FORGET_NS (10 * NS_PER_MINUTE) /* the hints come from samples, and so may flicker */
#define RELOAD_NS NS_PER_MINUTE        /* another observer may have been active meanwhile */
#define REPORT_NS (10 * NS_PER_MINUTE)
#define QUEUE_LEAST_NS (30 * NS_PER_S) /* until then, JOBS TAKEN may still claim a job */

constexpr int64_t COMPARE_SINGLES_NS = 8 * NS_PER_S; /* so that a single removal goes within 30 s */

struct eraser *eraser_open(void)
{
    return calloc(1, sizeof(struct eraser));
}

static void free_row(struct watched *row)
{
    removal_log_end(&row->log);
    removed_end(&row->removed);
    removed_memory_end(&row->gaps);
    free(row->info);
    free(row);
}

void eraser_close(struct eraser *eraser)
{
    if (eraser == NULL) {
        return;
    }
    for (size_t i = 0; i < eraser->count; i++) {
        free_row(eraser->rows[i]);
    }
    eraser_end_journal(eraser);
    free((void *)eraser->rows);
    free(eraser);
}

struct watched *eraser_find(struct eraser *eraser, const char *account_key, const char *name)
{
    uint64_t hash = hash_text(hash_text(HASH_SEED, account_key), name);
    for (size_t i = 0; i < eraser->count; i++) {
        struct watched *row = eraser->rows[i];
        if (row->hash == hash && text_equal(row->mirror.name, name) &&
            text_equal(row->mirror.account_key, account_key)) {
            return row;
        }
    }
    struct watched **rows = (struct watched **)reallocarray((void *)eraser->rows, eraser->count + 1,
                                                            sizeof(struct watched *));
    struct watched *row = rows != NULL ? calloc(1, sizeof(*row)) : NULL;
    eraser->rows = rows != NULL ? rows : eraser->rows;
    if (row != NULL) {
        row->hash = hash;
        row->listed_ns = clock_mono_ns();
        text_copy(row->mirror.account_key, sizeof(row->mirror.account_key), account_key);
        text_copy(row->mirror.name, sizeof(row->mirror.name), name);
        rows[eraser->count++] = row;
    }
    return row;
}

static void take_hints(struct eraser *eraser)
{
    int64_t now_ns = clock_mono_ns();
    size_t kept = 0;
    for (size_t i = 0; i < eraser->turn->mirror_count; i++) {
        const struct eraser_mirror *mirror = &eraser->turn->mirrors[i];
        struct watched *row = eraser_find(eraser, mirror->account_key, mirror->name);
        if (row != NULL) {
            row->mirror = *mirror;
            row->listed_ns = now_ns;
            if (!mirror->is_origin_steady) {
                single_removals_doubt(&row->singles);
            }
        }
    }
    for (size_t i = 0; i < eraser->count; i++) {
        struct watched *row = eraser->rows[i];
        row->is_listed = row->listed_ns == now_ns;
        if (now_ns - row->listed_ns > FORGET_NS) {
            free_row(row);
        } else {
            eraser->rows[kept++] = row;
        }
    }
    eraser->count = kept;
}

/* ---- comparing ---- */

/* A mirror that refuses messages needs space for those that it still lacks, so they count as stored. */
static void keep_info(struct watched *row, const struct stream_info *info)
{
    const struct copy_scan *scan = &row->removed.scan;
    const struct stream_state origin = stream_info_of(json_span_buf(&scan->origin_info.body)).state;
    int64_t lag = wide_minus(wide_signed(origin.last_seq), wide_signed(info->state.last_seq));
    int64_t lacking = info->config.discards_new ? wide_least(lag, wide_signed(origin.messages)) : 0;
    int64_t lacking_bytes =
        wide_scale(wide_signed(origin.bytes), lacking, wide_signed(origin.messages));
    TEXT_BUF(brief);
    JSON_PUT(
        &brief, JSON_SPAN("config", info->config.raw), JSON_SPAN("cluster", info->cluster.raw),
        JSON_NESTED("state",
                    JSON_INT("messages", wide_add(wide_signed(info->state.messages), lacking)),
                    JSON_INT("bytes", wide_add(wide_signed(info->state.bytes), lacking_bytes))));
    free(row->info);
    row->info = brief.has_failed ? NULL : strdup(brief.text);
}

/* A queue lacks its finished jobs, which no one has asked to erase. */
static bool may_erase_singles(const struct watched *row)
{
    return !row->mirror.is_of_queue &&
           !stream_info_of(json_span_text(row->info)).config.deny_delete;
}

static enum fs_status take_comparison(struct watched *row, struct err *err)
{
    const struct copy_scan *scan = &row->removed.scan;
    const struct stream_info info = stream_info_of(json_span_buf(&scan->mirror_info.body));
    if (!auto_mark_is_set(info.config.raw)) {
        return err_set(err, ST_REFUSED, "it lacks the metadata " AUTO_MARK_KEY);
    }
    if (llabs(info.created_ns - row->created_ns) > CREATED_BLUR_NS) {
        removal_log_end(&row->log);
        row->created_ns = info.created_ns;
    }
    const struct seq_range *first = scan->excess.count > 0 ? scan->excess.ranges : NULL;
    bool has_prefix = first != NULL && first->first == scan->mirror.first_seq;
    row->prefix_count = has_prefix ? wide_signed(first->last - first->first + 1) : 0;
    row->removed_count = wide_signed(scan->excess.total);
    row->average_bytes = removed_average_bytes(&row->removed);
    keep_info(row, &info);
    int64_t now_ns = clock_wall_ns();
    bool is_logged = removal_log_update(&row->log, &scan->excess, row->removed.known_seq,
                                        info.config.deny_delete, now_ns);
    if (!is_logged || row->info == NULL) {
        return err_no_memory(err);
    }
    bool has_middle = !row->removed.is_deleted && scan->origin.msgs > 0;
    single_removals_note(&row->singles, &row->log,
                         has_middle && may_erase_singles(row) ? scan->origin.first_seq : UINT64_MAX,
                         now_ns);
    return ST_OK;
}

static void compare(const struct eraser_turn *turn, struct watched *row)
{
    const struct eraser_mirror *mirror = &row->mirror;
    const struct copy_pair pair = {.api = api_in_account(turn->api, mirror->account_key),
                                   .account_key = mirror->account_key,
                                   .origin = {mirror->origin_region, mirror->origin},
                                   .mirror = {mirror->region, mirror->name}};
    if (row->is_fresh || atomic_load(turn->is_paused)) {
        return;
    }
    row->is_fresh = removed_read(&pair, &row->gaps, &row->removed, &row->problem) == ST_OK &&
                    take_comparison(row, &row->problem) == ST_OK;
    row->is_compared = row->is_fresh;
    row->compared_digest = mirror->digest;
    row->compared_ns = clock_mono_ns();
    row->rests_until_ns =
        row->compared_ns + wide_scale(wide_signed(row->removed.listed_gaps), REST_FOR_GAP_NS, 1);
}

static bool is_available(const struct watched *row)
{
    return row->is_listed && row->problem.status == ST_OK &&
           (row->is_fresh || clock_mono_ns() >= row->rests_until_ns);
}

static bool is_comparison_due(const struct eraser *eraser, const struct watched *row)
{
    if (!is_available(row) || !row->is_compared) {
        return is_available(row);
    }
    bool may_stall = stream_info_of(json_span_text(row->info)).config.rejects_when_full;
    int64_t pause_ns = eraser->is_near || may_stall
                           ? 0
                           : wide_least(eraser->turn->keep_ns / COMPARE_PART, COMPARE_MOST_NS);
    if (may_erase_singles(row)) {
        pause_ns = row->singles.is_doubted ? 0 : wide_least(pause_ns, COMPARE_SINGLES_NS);
    }
    pause_ns = wide_later(pause_ns, COMPARE_EACH_NS * (int64_t)eraser->turn->mirror_count);
    return (row->compared_digest != row->mirror.digest || row->singles.is_doubted) &&
           clock_mono_ns() - row->compared_ns >= pause_ns;
}

/* ---- erasing ---- */

static bool can_be_chosen(const struct eraser *, const struct watched *row)
{
    return is_available(row) && row->is_compared;
}

static bool is_chosen(const struct eraser *eraser, const struct watched *row)
{
    return can_be_chosen(eraser, row) &&
           (row->quota.until_ns != 0 || single_removals_are_due(&row->singles, clock_wall_ns()));
}

/* Without a system login, the leader's view of its followers has to do. */
static enum fs_status prove_replicas(const struct eraser_turn *turn, struct watched *row)
{
    const struct copy_scan *scan = &row->removed.scan;
    if (turn->server_count > 0) {
        return copy_prove_replicas(scan, &row->problem);
    }
    struct json_span replicas =
        json_get(json_span_buf(&scan->origin_info.body), "cluster.replicas");
    for (struct stream_peers peer = stream_peers_of(replicas); stream_peers_next(&peer);) {
        if (!peer.is_current) {
            return err_set(&row->problem, ST_AGAIN, "a replica of its origin is not current");
        }
    }
    return ST_OK;
}

static void select_sequences(const struct eraser_turn *turn, struct watched *row)
{
    compare(turn, row);
    if (!row->is_fresh) {
        return;
    }
    const struct copy_scan *scan = &row->removed.scan;
    int64_t latest_ns = clock_wall_ns() - QUEUE_LEAST_NS;
    if (stream_config_of(copy_config_of(&scan->origin_info)).removes_acked &&
        row->quota.until_ns > latest_ns) {
        row->quota = (struct removal_quota){latest_ns, UINT64_MAX};
    }
    single_removals_select(&row->singles, &scan->excess, clock_wall_ns(), &row->chosen);
    row->are_singles_chosen = row->chosen.count > 0;
    if (row->are_singles_chosen) {
        text_copy(row->cause, sizeof(row->cause), "single deletes");
    } else {
        row->stays_seq = removal_log_select(&row->log, row->quota, &row->chosen);
    }
    if (row->chosen.has_failed || (row->chosen.count > 0 && prove_replicas(turn, row) != ST_OK)) {
        seq_set_end(&row->chosen);
    }
}

static bool is_selected(const struct eraser *, const struct watched *row)
{
    return row->chosen.count > 0 && row->problem.status == ST_OK;
}

static void erase(const struct eraser_turn *turn, struct watched *row)
{
    if (eraser_send(turn, row, &row->problem) == ST_OK) {
        row->failures = 0;
    }
    row->is_compared = false;
    row->freed_bytes = wide_scale(wide_signed(row->erased), row->average_bytes, 1);
    row->freed_ns = clock_mono_ns();
}

/* ---- the log ---- */

static void report_singles(const struct eraser_turn *turn, const struct watched *row)
{
    bool is_overwritten = row->overwrites == row->chosen.total;
    if (row->erased > 0) {
        strbuf_printf(turn->info, "%s/%s: repeated %" PRIu64 " single %s of its origin, %s\n",
                      row->mirror.account, row->mirror.name, row->erased,
                      row->erased == 1 ? "delete" : "deletes",
                      is_overwritten ? "also on disk"
                                     : "beyond this hour's budget for overwriting");
    }
}

static void report_erased(const struct eraser_turn *turn, struct watched *row)
{
    bool is_early = row->cause[0] != '\0';
    row->unreported += row->erased;
    if (row->erased == 0 || clock_mono_ns() < row->next_report_ns[is_early]) {
        return;
    }
    strbuf_printf(is_early ? turn->warnings : turn->info,
                  "%s/%s: erased %" PRIu64 " removed %s %s copies.keep_deleted%s%s\n",
                  row->mirror.account, row->mirror.name, row->unreported,
                  row->unreported == 1 ? "message" : "messages", is_early ? "before" : "after",
                  is_early ? ", because " : "", row->cause);
    if (is_early) {
        (void)snprintf(turn->early, OBSERVER_WARNING_BYTES,
                       "removed messages of %.200s/%.255s were erased before copies.keep_deleted: "
                       "%.400s; raise that limit to keep them",
                       row->mirror.account, row->mirror.name, row->cause);
    }
    row->unreported = 0;
    row->next_report_ns[is_early] = clock_mono_ns() + REPORT_NS;
}

/* An election or a moment's lag is no news, so a problem is logged when it occurs again. */
static void report_problem(const struct eraser_turn *turn, struct watched *row)
{
    const char *text = row->problem.text;
    if (row->problem.status != ST_OK) {
        row->failures++;
        row->is_compared = false;
        row->rests_until_ns = clock_mono_ns() + wide_least(row->failures * REST_NS, REST_MOST_NS);
    } else if (row->is_fresh && row->removed.has_too_many_gaps) {
        text =
            "it or its origin has too many gaps to list, so only the messages before the origin's "
            "first one are erased. Run \"farshore plan repair\"";
    } else {
        row->failures = row->is_fresh && row->log.count == 0 ? 0 : row->failures;
        row->reported_problem = row->failures == 0 ? 0 : row->reported_problem;
        return;
    }
    uint64_t hash = hash_text(HASH_SEED, text);
    if (row->failures != 1 && hash != row->reported_problem) {
        strbuf_printf(turn->warnings, "%s/%s keeps removed messages: %s\n", row->mirror.account,
                      row->mirror.name, text);
        row->reported_problem = hash;
    }
}

/* ---- the turn ---- */

struct batch {
    const struct eraser_turn *turn;
    struct watched **rows;
    void (*work)(const struct eraser_turn *turn, struct watched *row);
};

static void work_on_row(void *context, size_t index)
{
    const struct batch *batch = context;
    batch->work(batch->turn, batch->rows[index]);
}

/* Move the rows that match to the front, and count them. */
static size_t gather(struct eraser *eraser,
                     bool (*matches)(const struct eraser *eraser, const struct watched *row))
{
    size_t count = 0;
    for (size_t i = 0; i < eraser->count; i++) {
        struct watched *row = eraser->rows[i];
        if (matches(eraser, row)) {
            eraser->rows[i] = eraser->rows[count];
            eraser->rows[count++] = row;
        }
    }
    return count;
}

static void work_on(struct eraser *eraser, size_t count,
                    void (*work)(const struct eraser_turn *turn, struct watched *row))
{
    for (size_t at = 0; at < count; at += ERASER_TOGETHER) {
        struct batch batch = {eraser->turn, eraser->rows + at, work};
        api_together(eraser->turn->api, count - at < ERASER_TOGETHER ? count - at : ERASER_TOGETHER,
                     work_on_row, &batch);
    }
}

static void erase_chosen(struct eraser *eraser)
{
    work_on(eraser, gather(eraser, is_chosen), select_sequences);
    for (size_t i = 0, count = gather(eraser, is_selected); i < count; i++) {
        struct watched *row = eraser->rows[i];
        uint64_t wanted = row->are_singles_chosen ? row->chosen.total : 0;
        row->overwrites = overwrite_budget_take(&eraser->budget, wanted, clock_wall_ns());
        (void)eraser_journal_choice(eraser, row, &row->problem);
    }
    size_t count = gather(eraser, is_selected);
    work_on(eraser, count, erase);
    for (size_t i = 0; i < count; i++) {
        eraser_journal_result(eraser, eraser->rows[i]);
    }
}

static void end_turn(const struct eraser_turn *turn, struct watched *row)
{
    if (row->are_singles_chosen) {
        report_singles(turn, row);
    } else {
        report_erased(turn, row);
    }
    report_problem(turn, row);
    if (row->is_fresh) {
        removal_log_shorten(&row->log, clock_wall_ns());
    }
    removed_end(&row->removed);
    seq_set_end(&row->chosen);
    err_reset(&row->problem);
    row->quota = (struct removal_quota){0};
    row->erased = 0;
    row->is_fresh = row->are_singles_chosen = false;
}

int64_t eraser_take_turn(struct eraser *eraser, const struct eraser_turn *turn)
{
    eraser->turn = turn;
    if (!eraser->is_loaded || clock_mono_ns() - eraser->ended_ns > RELOAD_NS) {
        eraser_load(eraser);
    }
    take_hints(eraser);
    work_on(eraser, gather(eraser, is_comparison_due), compare);
    eraser_choose(eraser, eraser->rows, gather(eraser, can_be_chosen));
    erase_chosen(eraser);
    for (size_t i = 0; i < eraser->count; i++) {
        end_turn(turn, eraser->rows[i]);
    }
    eraser_save(eraser);
    eraser->ended_ns = clock_mono_ns();
    eraser->turn = NULL;
    return eraser->is_near ? NEAR_PAUSE_NS
                           : wide_least(CALM_PAUSE_NS, turn->keep_ns / COMPARE_PART);
}
