/*
 * step_each.c - a few threads, each of which takes the next item.
 *
 * How:   the calling thread works too, so the work ends even if no thread can be started. Before
 *        each of its items it starts the threads that have become free.
 * Rules: each quick item admits one more at a time, and each slow one admits one fewer. Hundreds of
 *        replicated consumers at once can keep busy servers from holding their meta leader.
 * See:   step_each.h; tests/unit/actions/steps/test_step_each.c
 */
#include "step_each.h"

#include <stdlib.h>

#include "farshore/base/clock.h"
#include "farshore/base/thread.h"

#define OWN_THREADS 3 /* need no spare one, so that a large stream cannot slow the small ones */
#define WIDTH_FIRST 32
#define WIDTH_LEAST (OWN_THREADS + 1)
#define WIDTH_MOST (WIDTH_LEAST + STEP_SPARE_THREADS)
#define SLOW_NS (1500 * NS_PER_MS)

struct each {
    bool (*work)(void *context, size_t item);
    void *context;
    size_t count;
    atomic_size_t next;
    atomic_bool has_stopped;
    pthread_mutex_t mutex; /* guards the rest, and every change of the two above */
    pthread_cond_t changed;
    size_t running, width; /* items in progress, and how many may be */
};

/* Wait until an item may begin. False if none is left. */
static bool begin_item(struct each *each, size_t *item)
{
    LOCK_SCOPE(&each->mutex);
    while (each->running >= each->width && each->next < each->count && !each->has_stopped) {
        pthread_cond_wait(&each->changed, &each->mutex);
    }
    bool has_item = each->next < each->count && !each->has_stopped;
    if (has_item) {
        *item = each->next++;
        each->running++;
    }
    if (!has_item ||
        each->running < each->width) { /* the next thread that waits is not held either */
        pthread_cond_signal(&each->changed);
    }
    return has_item;
}

/* False if no item is left. */
static bool do_next(struct each *each)
{
    size_t item = 0;
    if (!begin_item(each, &item)) {
        return false;
    }
    int64_t begin_ns = clock_mono_ns();
    bool goes_on = each->work(each->context, item);
    bool is_slow = clock_mono_ns() - begin_ns > SLOW_NS;
    LOCK_SCOPE(&each->mutex);
    each->has_stopped = each->has_stopped || !goes_on;
    each->running--;
    each->width += !is_slow && each->width < WIDTH_MOST ? 1 : 0;
    each->width -= is_slow && each->width > WIDTH_LEAST ? 1 : 0;
    return true;
}

static void *do_rest(void *each)
{
    while (do_next(each)) {
    }
    return NULL;
}

/* Start the call's thread with this number, if the run has one left. */
static bool start_helper(struct each *each, atomic_int *spare, size_t number, pthread_t *out)
{
    int cost = number < OWN_THREADS ? 0 : 1;
    if ((atomic_fetch_sub(spare, cost) > 0 || cost == 0) &&
        thread_start(out, do_rest, each, NULL) == ST_OK) {
        return true;
    }
    atomic_fetch_add(spare, cost);
    return false;
}

size_t step_each(atomic_int *spare, size_t count, bool (*work)(void *context, size_t item),
                 void *context)
{
    struct each each = {.work = work,
                        .context = context,
                        .count = count,
                        .mutex = PTHREAD_MUTEX_INITIALIZER,
                        .changed = PTHREAD_COND_INITIALIZER,
                        .width = WIDTH_FIRST};
    pthread_t threads[OWN_THREADS + STEP_SPARE_THREADS];
    size_t started = 0;
    do {
        while (spare != NULL && started < OWN_THREADS + STEP_SPARE_THREADS &&
               each.next + 1 < count && started + 1 < count && !each.has_stopped &&
               start_helper(&each, spare, started, &threads[started])) {
            started++;
        }
    } while (do_next(&each));
    while (started > 0) {
        pthread_join(threads[--started], NULL);
        atomic_fetch_add(spare, started < OWN_THREADS ? 0 : 1);
    }
    pthread_cond_destroy(&each.changed);
    pthread_mutex_destroy(&each.mutex);
    return each.next;
}

/* ---- the objects of an array ---- */

struct each_row {
    const struct step_ctx *ctx;
    const struct step_rows *rows;
    struct json_span *items;
    atomic_bool was_sent;
    pthread_mutex_t mutex; /* guards the rest */
    size_t failed;         /* the first row that failed; SIZE_MAX if none */
    enum fs_status status;
    struct err err;
};

static bool do_row(void *context, size_t item)
{
    struct each_row *each = context;
    struct step_ctx ctx = *each->ctx;
    struct err err = {0};
    enum fs_status status = each->rows->work(&ctx, each->items[item], each->rows->context, &err);
    if (ctx.was_sent) {
        each->was_sent = true;
    }
    pthread_mutex_lock(&each->mutex);
    if (status != ST_OK && item < each->failed) {
        each->failed = item;
        each->status = status;
        each->err = err;
    }
    pthread_mutex_unlock(&each->mutex);
    return status == ST_OK || each->rows->tries_all;
}

enum fs_status step_each_row(struct step_ctx *ctx, const struct step_rows *rows, struct err *err)
{
    size_t count = 0;
    for (struct json_list list = json_list(rows->rows, ""); json_list_object(&list);) {
        count++;
    }
    struct each_row each = {.ctx = ctx,
                            .rows = rows,
                            .items = calloc(count + 1, sizeof(*each.items)),
                            .mutex = PTHREAD_MUTEX_INITIALIZER,
                            .failed = SIZE_MAX};
    if (each.items == NULL) {
        return err_no_memory(err);
    }
    count = 0;
    for (struct json_list list = json_list(rows->rows, ""); json_list_object(&list);) {
        each.items[count++] = list.item;
    }
    (void)step_each(ctx->spare_threads, count, do_row, &each);
    ctx->was_sent = ctx->was_sent || each.was_sent;
    free(each.items);
    pthread_mutex_destroy(&each.mutex);
    return each.failed == SIZE_MAX ? ST_OK : err_set(err, each.status, "%s", each.err.text);
}
