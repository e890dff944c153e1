/*
 * removal_log.c - see removal_log.h.
 *
 * See:   tests/unit/actions/upkeep/test_removal_log.c; docs/develop/stored-formats.md "State bucket"
 */
#include "removal_log.h"

#include <stdlib.h>

#include "actions/steps/mirrors/repair_impl.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"

#define BLUR_PART 16
#define BLUR_MOST_NS (NS_PER_MS << 22) /* 70 minutes */
#define SEQ_MOST (UINT64_C(1) << 62)   /* so that no sum overflows */
#define TIME_MOST_MS (INT64_MAX / 2 / NS_PER_MS)

/* Neighbours with one time merge, unless only one of them is confirmed. */
static bool append(struct removal_log *log, struct removal row)
{
    struct removal *last = log->count > 0 ? &log->rows[log->count - 1] : NULL;
    if (last != NULL && last->last + 1 == row.first && last->at_ns == row.at_ns &&
        last->last != log->known_seq) {
        last->last = row.last;
        return true;
    }
    if (log->count == log->capacity) {
        size_t capacity = 2 * log->capacity + 16;
        struct removal *rows = reallocarray(log->rows, capacity, sizeof(*rows));
        if (rows == NULL) {
            return false;
        }
        log->rows = rows;
        log->capacity = capacity;
    }
    log->rows[log->count++] = row;
    return true;
}

/* Each step divides the next, so rounding a time again and again moves it no further than the last step. */
static int64_t round_up(int64_t at_ns, int64_t now_ns)
{
    int64_t step_ns = NS_PER_MS;
    while (step_ns < BLUR_MOST_NS && 2 * step_ns <= (now_ns - at_ns) / BLUR_PART) {
        step_ns *= 2;
    }
    return wide_least(now_ns, (at_ns + step_ns - 1) / step_ns * step_ns);
}

struct update {
    struct removal_log new;
    const struct removal *old, *old_end;
    int64_t now_ns, least_ns;
    bool is_ordered, has_failed;
};

static void date_range(struct update *update, struct seq_range range)
{
    for (uint64_t seq = range.first; seq <= range.last;) {
        while (update->old < update->old_end && update->old->last < seq) {
            update->old++;
        }
        struct removal row = {seq, range.last, update->now_ns};
        const struct removal *old = update->old < update->old_end ? update->old : NULL;
        if (old != NULL && old->first <= seq) {
            row.last = old->last < row.last ? old->last : row.last;
            row.at_ns = wide_later(wide_least(old->at_ns, update->now_ns), update->least_ns);
        } else if (old != NULL && old->first <= row.last) {
            row.last = old->first - 1;
        }
        update->least_ns = update->is_ordered ? row.at_ns : 0;
        update->has_failed = update->has_failed || !append(&update->new, row);
        seq = row.last + 1;
    }
}

bool removal_log_update(struct removal_log *log, const struct seq_set *removed, uint64_t known_seq,
                        bool is_ordered, int64_t now_ns)
{
    struct update update = {.new.known_seq = known_seq,
                            .old = log->rows,
                            .old_end = log->count > 0 ? log->rows + log->count : log->rows,
                            .now_ns = now_ns,
                            .is_ordered = is_ordered};
    for (size_t i = 0; i < removed->count; i++) {
        date_range(&update, removed->ranges[i]);
    }
    for (; update.old < update.old_end; update.old++) { /* a later comparison may confirm these */
        struct removal row = *update.old;
        row.first = row.first > known_seq ? row.first : known_seq + 1;
        update.has_failed =
            update.has_failed || (row.first <= row.last && !append(&update.new, row));
    }
    removal_log_end(log);
    *log = update.new;
    if (update.has_failed) {
        removal_log_end(log);
    }
    return !update.has_failed;
}

void removal_log_shorten(struct removal_log *log, int64_t now_ns)
{
    size_t count = log->count;
    log->count = 0;
    for (size_t i = 0; i < count; i++) {
        struct removal row = log->rows[i];
        row.at_ns = round_up(row.at_ns, now_ns);
        (void)append(log, row); /* in place, so it needs no memory */
    }
}

void removal_log_end(struct removal_log *log)
{
    free(log->rows);
    *log = (struct removal_log){0};
}

/* ---- as JSON: three numbers for each row ---- */

void removal_log_put(const struct removal_log *log, size_t most, struct json_out *out,
                     const char *key)
{
    json_open(out, key, '[');
    for (size_t i = 0; i < log->count && i < most; i++) {
        const struct removal *row = &log->rows[i];
        json_uint(out, NULL, row->first);
        json_uint(out, NULL, row->last - row->first + 1);
        json_int(out, NULL, (row->at_ns + NS_PER_MS - 1) / NS_PER_MS);
    }
    json_close(out, ']');
}

static bool next_number(struct json_list *list, uint64_t most, uint64_t *out)
{
    return json_list_next(list) && json_get_u64(list->item, "", out) && *out > 0 && *out <= most;
}

void removal_log_read(struct removal_log *log, struct json_span rows)
{
    struct json_list list = json_list(rows, "");
    uint64_t first = 0, count = 0, at_ms = 0, last = 0;
    removal_log_end(log);
    while (next_number(&list, SEQ_MOST, &first) && next_number(&list, SEQ_MOST, &count) &&
           next_number(&list, TIME_MOST_MS, &at_ms) && first > last) {
        last = first + count - 1;
        if (!append(log, (struct removal){first, last, (int64_t)at_ms * NS_PER_MS})) {
            return;
        }
    }
}

/* ---- the choice ---- */

struct candidate {
    int64_t at_ns;
    uint64_t count;
    struct removal_source *source;
};

static int compare_times(const void *a, const void *b)
{
    const struct candidate *left = a, *right = b;
    if (left->at_ns != right->at_ns) {
        return left->at_ns > right->at_ns ? 1 : -1;
    }
    return (left->source > right->source) - (left->source < right->source);
}

static size_t count_confirmed(const struct removal_log *log)
{
    size_t count = log->count;
    while (count > 0 && log->rows[count - 1].last > log->known_seq) {
        count--;
    }
    return count;
}

/* How many of the source's messages its limits still want. */
static uint64_t count_wanted(struct removal_source *source)
{
    int64_t most = 0;
    for (size_t i = 0; i < source->limit_count; i++) {
        const struct removal_limit *limit = &source->limits[i];
        int64_t count = *limit->wanted > 0 ? (*limit->wanted - 1) / limit->each + 1 : 0;
        source->cause = count > most ? limit->wanted : source->cause;
        most = wide_later(most, count);
    }
    return (uint64_t)most;
}

static void take(const struct candidate *candidate, int64_t due_ns)
{
    struct removal_source *source = candidate->source;
    uint64_t count = candidate->at_ns <= due_ns ? candidate->count : count_wanted(source);
    count = count < candidate->count ? count : candidate->count;
    if (count == 0) {
        return;
    }
    for (size_t i = 0; i < source->limit_count; i++) {
        const struct removal_limit *limit = &source->limits[i];
        *limit->wanted = wide_minus(*limit->wanted, wide_scale(wide_signed(count), limit->each, 1));
    }
    count += source->quota.until_ns == candidate->at_ns ? source->quota.count : 0;
    source->quota = (struct removal_quota){candidate->at_ns, count};
}

static bool is_wanted(const struct removal_source *source)
{
    for (size_t i = 0; i < source->limit_count; i++) {
        if (*source->limits[i].wanted > 0) {
            return true;
        }
    }
    return false;
}

bool removal_choose(struct removal_source *sources, size_t count, int64_t due_ns)
{
    size_t most = 1, found = 0;
    for (size_t i = 0; i < count; i++) {
        most += sources[i].log->count;
    }
    AUTO_FREE struct candidate *candidates = reallocarray(NULL, most, sizeof(*candidates));
    if (candidates == NULL) {
        return false;
    }
    for (struct removal_source *source = sources; source < sources + count; source++) {
        int64_t until_ns = is_wanted(source) ? INT64_MAX : due_ns;
        for (size_t i = 0, rows = count_confirmed(source->log); i < rows; i++) {
            const struct removal *row = &source->log->rows[i];
            candidates[found] = (struct candidate){row->at_ns, row->last - row->first + 1, source};
            found += row->at_ns <= until_ns ? 1 : 0;
        }
    }
    qsort(candidates, found, sizeof(*candidates), compare_times);
    for (size_t i = 0; i < found; i++) {
        take(&candidates[i], due_ns);
    }
    return true;
}

uint64_t removal_log_select(const struct removal_log *log, struct removal_quota quota,
                            struct seq_set *out)
{
    uint64_t stays = UINT64_MAX, last = 0;
    for (size_t i = 0, rows = count_confirmed(log); i < rows; i++) {
        const struct removal *row = &log->rows[i];
        uint64_t all = row->last - row->first + 1, count = row->at_ns < quota.until_ns ? all : 0;
        if (row->at_ns == quota.until_ns) {
            count = quota.count < all ? quota.count : all;
            quota.count -= count;
        }
        if (count > 0) {
            last = row->first + count - 1;
            seq_set_add(out, (struct seq_range){row->first, last, row->first});
        }
        if (count < all && row->first + count < stays) {
            stays = row->first + count;
        }
    }
    return stays <= last ? stays : last + 1;
}
