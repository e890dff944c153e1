/*
 * run_moves.c - store the records of a run's moves before it begins, and drop them when they are finished.
 *
 * Rules: a failed write delays no fence and no promotion: only the steps that destroy what a record has
 *        wait for it. The records of other runs stay, unless this run has finished with their streams.
 * See:   include/farshore/actions/move_store.h; tests/integration/keep_names/resumed.py
 */
#include <stdlib.h>
#include <string.h>

#include "executor.h"
#include "farshore/actions/lock.h"
#include "farshore/actions/move_store.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/core/util/json_out.h"

/* One stream that the run is about. */
struct entry {
    const char *account_key, *stream;
    const struct run_move *move; /* NULL: the plan has no record for it */
    size_t lane;                 /* RUN_NONE: it has no step */
};

struct entries {
    struct entry *rows;
    size_t count;
};

static int compare(const void *left, const void *right)
{
    const struct entry *a = left, *b = right;
    int order = strcmp(a->stream, b->stream);
    return order != 0 ? order : strcmp(a->account_key, b->account_key);
}

static struct entry *find(const struct entries *entries, const char *account_key,
                          const char *stream)
{
    const struct entry key = {.account_key = account_key, .stream = stream};
    return bsearch(&key, entries->rows, entries->count, sizeof(key), compare);
}

/* Each stream of a step or a record, once and sorted. False without memory. */
static bool list_entries(const struct executor *exec, struct entries *out)
{
    const struct run_options *options = exec->options;
    struct entry *rows = calloc(options->step_count + options->moves.count + 1, sizeof(*rows));
    size_t count = 0;
    *out = (struct entries){rows, 0};
    for (size_t i = 0; rows != NULL && i < options->step_count; i++) {
        const struct plan_step *step = &options->steps[i];
        size_t lane = exec->graph.nodes[i].lane;
        if (lane != RUN_NONE && lane != RUN_LANE && step->stream != NULL && step->account != NULL) {
            rows[count++] = (struct entry){plan_step_key(step), step->stream, NULL, lane};
        }
    }
    for (size_t i = 0; rows != NULL && i < options->moves.count; i++) {
        const struct run_move *move = &options->moves.rows[i];
        rows[count++] = (struct entry){move->account_key, move->stream, move, RUN_NONE};
    }
    if (rows == NULL) {
        return false;
    }
    qsort(rows, count, sizeof(*rows), compare);
    for (size_t i = 0; i < count; i++) {
        struct entry *last = out->count > 0 ? &rows[out->count - 1] : NULL;
        if (last == NULL || compare(last, &rows[i]) != 0) {
            rows[out->count++] = rows[i];
        } else {
            last->move = rows[i].move != NULL ? rows[i].move : last->move;
            last->lane = rows[i].lane != RUN_NONE ? rows[i].lane : last->lane;
        }
    }
    return true;
}

static bool is_lane_finished(const struct executor *exec, size_t lane)
{
    for (size_t i = 0; i < exec->postponed.count; i++) {
        if (exec->graph.nodes[exec->postponed.steps[i]].lane == lane) {
            return false;
        }
    }
    return exec->lanes[lane].stopped == RUN_NONE;
}

/* True if the run has not changed the lane's stream. */
static bool is_lane_untouched(const struct executor *exec, size_t lane)
{
    const struct journal_state *logged = exec->options->logged;
    bool is_touched = exec->lanes[lane].has_sent;
    for (size_t i = exec->graph.lane_first[lane]; logged != NULL && i != RUN_NONE;
         i = exec->graph.nodes[i].next) {
        is_touched = is_touched || (logged->steps[i].state != STEP_NOT_STARTED &&
                                    step_kind_has(logged->steps[i].plan.kind, STEP_SENDS));
    }
    return !is_touched;
}

static bool is_over(const struct executor *exec, const struct entry *entry, struct json_span row)
{
    char run[JOURNAL_RUN_BYTES] = "", first[JOURNAL_RUN_BYTES] = "";
    const char *own = exec->options->moves.run;
    (void)json_get_text(row, "run", run, sizeof(run));
    (void)json_get_text(row, "begun_by", first, sizeof(first));
    if (entry->lane == RUN_NONE) {
        return entry->move != NULL && exec->halted == RUN_NONE;
    }
    /* Run ids sort by time. A resumed older run must not drop a newer run's record. */
    return (is_lane_finished(exec, entry->lane) && strcmp(run, own) <= 0) ||
           (strcmp(first, own) == 0 && is_lane_untouched(exec, entry->lane));
}

static void put_row(struct json_out *out, const char *run, struct json_span begun_by,
                    const char *record)
{
    json_open(out, NULL, '{');
    json_text(out, "run", run);
    if (begun_by.length > 0) {
        json_raw_span(out, "begun_by", begun_by);
    } else {
        json_text(out, "begun_by", run);
    }
    json_raw(out, "move", record);
    json_close(out, '}');
}

/* Write the stored moves, adding this run's (at its start) or dropping finished ones (end). */
static void merge(const struct executor *exec, struct entries *entries, struct json_span stored,
                  bool is_end, struct strbuf *text)
{
    const char *run = exec->options->moves.run;
    struct json_out out = json_out(text);
    struct move_head head;
    json_open(&out, NULL, '[');
    for (struct json_list rows = json_list(stored, ""); json_list_object(&rows);) {
        struct entry *entry = move_read_head(json_get(rows.item, "move"), &head)
                                  ? find(entries, head.account_key, head.stream)
                                  : NULL;
        if (entry != NULL && entry->move != NULL && !is_end) {
            put_row(&out, run, json_get(rows.item, "begun_by"), entry->move->record);
            entry->move = NULL;
        } else if (entry == NULL || !is_end || !is_over(exec, entry, rows.item)) {
            json_raw_span(&out, NULL, rows.item);
        }
    }
    for (size_t i = 0; !is_end && i < entries->count; i++) {
        if (entries->rows[i].move != NULL) {
            put_row(&out, run, json_span_text(NULL), entries->rows[i].move->record);
        }
    }
    json_close(&out, ']');
}

static enum fs_status update(const struct executor *exec, bool is_end, struct err *err)
{
    const struct run_options *options = exec->options;
    struct entries entries;
    TEXT_BUF(stored);
    TEXT_BUF(merged);
    enum fs_status status = list_entries(exec, &entries)
                                ? move_store_read(options->api, options->moves.region, &stored, err)
                                : err_no_memory(err);
    if (status == ST_CORRUPT) { /* corrupt records are unusable, so overwrite them */
        strbuf_reset(&stored);
        status = ST_OK;
    }
    if (status == ST_OK) {
        merge(exec, &entries, json_span_buf(&stored), is_end, &merged);
        status = merged.has_failed ? err_no_memory(err) : lock_check(options->lock, err);
    }
    if (status == ST_OK && (!text_equal(stored.text, merged.text) || exec->has_records)) {
        status = move_store_write(options->api, options->permit, options->moves.region,
                                  json_span_buf(&merged), err);
    }
    free(entries.rows);
    return status;
}

enum fs_status run_store_moves(void *executor, struct err *err)
{
    struct executor *exec = executor;
    struct err why = {0};
    enum fs_status status = ST_OK;
    LOCK_SCOPE(&exec->moves_mutex);
    if (exec->options->moves.count > 0 && !exec->has_records) {
        status = update(exec, false, &why);
        exec->has_records = status == ST_OK;
    }
    return status == ST_OK
               ? ST_OK
               : err_set(err, status == ST_TIMEOUT ? ST_TIMEOUT : ST_REFUSED,
                         "cannot store the stream's config on the servers first: %.350s", why.text);
}

/* A run that is stopped leaves this to its resume, because a failover may be waiting for the lock. */
void run_close_moves(const struct executor *exec)
{
    struct wait wait = wait_begin_stoppable(WAIT_RECORDS_CLOSED, exec->options->is_stopping);
    while (exec->options->moves.run != NULL && update(exec, true, NULL) == ST_TIMEOUT &&
           exec->has_records && wait_retry(&wait)) {
    }
}
