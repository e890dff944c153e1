/*
 * job_copier.c - see job_copier.h.
 *
 * Rules: the copy's last sequence advances only after the pages up to it are stored.
 *        A queue that is younger than its copy, or ends before it, has lost its jobs, and the pages keep them.
 * Facts: a purge up to a sequence after an empty stream's end moves that end, at the cost of one Raft entry.
 * See:   tests/integration/keep_names/queue_copy.py
 */
#include "farshore/actions/job_copier.h"

#include <stdlib.h>
#include <string.h>

#include "actions/streams/job_batch.h"
#include "actions/streams/message_gets.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/wide.h"
#include "job_copier_impl.h"

constexpr int64_t READ_BYTES = 2 << 20;   /* in one round */
constexpr int64_t BUDGET_BYTES = 1 << 30; /* a failover holds the pages in memory */
constexpr int64_t LINE_BYTES = 128;       /* of a job's line, beside its bytes in base64 */
constexpr size_t JOINED_BYTES = 8 << 10;  /* a smaller page gets the next jobs too */
constexpr uint64_t WINDOW_LEAST = 16;
constexpr uint64_t BACKLOG_JOBS = 256;
constexpr int64_t BATCH_RETRY_NS = 60 * NS_PER_S;
constexpr int64_t PRUNE_NS = NS_PER_S;
constexpr int64_t PRUNE_SHARE = 4; /* the pause after a slow removal is so many times as long */
constexpr int64_t BUDGET_NS = NS_PER_S;

struct job_copier *job_copier_open(void)
{
    struct job_copier *copier = calloc(1, sizeof(*copier));
    if (copier != NULL) {
        strbuf_init(&copier->newest, alloc_heap());
        copier->window = MESSAGE_GETS_MOST;
    }
    return copier;
}

static void forget_pages(struct job_copier *copier)
{
    job_pages_end(&copier->pages);
    for (size_t i = 0; i < copier->held_count; i++) {
        free(copier->held[i].seqs);
    }
    copier->held_count = 0;
    copier->is_open = false;
    copier->seen = copier->pruned = (struct stream_state){0};
    strbuf_reset(&copier->newest);
}

void job_copier_close(struct job_copier *copier)
{
    if (copier != NULL) {
        forget_pages(copier);
        strbuf_destroy(&copier->newest);
        free(copier->held);
        free(copier);
    }
}

/* ---- the two streams ---- */

static enum fs_status query(const struct job_copier *copier, const struct api_request *request,
                            struct api_reply *reply, struct stream_info *out, struct err *err)
{
    TRY(api_read(copier->round->api, request, reply, err));
    *out = stream_info_of(json_span_buf(&reply->body));
    if (reply->outcome == OUTCOME_OK && out->has_state && out->is_led) {
        return ST_OK;
    }
    enum fs_status status = reply->code == JS_ERR_NO_STREAM ? ST_END : ST_TIMEOUT;
    return err_set(err, reply->is_denied ? ST_REFUSED : status, "%.300s",
                   reply->outcome == OUTCOME_OK ? "a stream has no leader" : reply->text);
}

enum fs_status copier_query_queue(struct job_copier *copier, const char *body,
                                  struct api_reply *reply, struct stream_info *out, struct err *err)
{
    const struct api_request request = {.region = copier->round->queue_region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, copier->round->queue),
                                        .body = body};
    TRY(query(copier, &request, reply, out, err));
    if (out->created_ns > copier->copy_created_ns || out->config.is_mirror) {
        return err_set(err, ST_END, "the queue was created again");
    }
    return out->state.last_seq < copier->cursor
               ? err_set(err, ST_TIMEOUT, "the queue ends before its copy")
               : ST_OK;
}

static enum fs_status query_copy(struct job_copier *copier, struct api_reply *reply,
                                 struct stream_info *out, struct err *err)
{
    const struct copier_round *round = copier->round;
    const struct api_request request = {.region = round->region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, round->copy)};
    TRY(query(copier, &request, reply, out, err));
    if (!out->config.is_queue_copy || !stream_config_mirrors(&out->config, round->queue)) {
        return err_set(err, ST_END, "the copy was promoted");
    }
    /* Only another process can have advanced it past the cursor. */
    if (out->created_ns != copier->copy_created_ns || out->state.last_seq > copier->cursor) {
        bool is_overtaken = copier->is_open && out->created_ns == copier->copy_created_ns;
        forget_pages(copier);
        if (is_overtaken) {
            return err_set(err, ST_AGAIN, "another observer writes the pages");
        }
    }
    if (!copier->is_open) {
        copier->copy_created_ns = out->created_ns;
        copier->cursor = out->state.last_seq;
    }
    return ST_OK;
}

/* A failover may have promoted the copy during the round, and its new jobs must not be purged. */
static enum fs_status advance_copy(struct job_copier *copier, struct err *err)
{
    const struct copier_round *round = copier->round;
    API_REPLY(reply);
    struct stream_info copy;
    TRY(query_copy(copier, &reply, &copy, err));
    const struct api_erasure purge = {
        .region = round->region, .stream = round->copy, .seq = copier->cursor, .is_purge = true};
    if (copy.state.last_seq == copier->cursor) {
        return ST_OK;
    }
    TRY(api_erase(round->api, round->permit, &purge, &reply, err));
    return reply.outcome == OUTCOME_OK
               ? ST_OK
               : err_set(err, reply.is_denied ? ST_REFUSED : ST_TIMEOUT, "%s", reply.text);
}

/* ---- the index of the pages ---- */

enum fs_status copier_index_page(struct held_page *page, struct json_span text, struct err *err)
{
    bool is_part = page->id.part > 0 || text.text[text.length - 1] != '\n';
    size_t count = 0;
    for (struct json_lines lines = json_lines(text); json_lines_next(&lines);) {
        count++;
    }
    uint64_t *seqs = reallocarray(page->seqs, count + 1, sizeof(*seqs));
    if (seqs == NULL) {
        return err_no_memory(err);
    }
    *page = (struct held_page){.id = page->id, .bytes = text.length, .seqs = seqs};
    for (struct json_lines lines = json_lines(text); json_lines_next(&lines);) {
        seqs[page->count++] = is_part ? page->id.key : json_u64(lines.item, "seq");
    }
    return ST_OK;
}

static enum fs_status hold_page(void *context, struct page_id id, struct json_span text,
                                struct err *err)
{
    struct job_copier *copier = context;
    if (text.length == 0) {
        return ST_OK;
    }
    if (copier->held_count == copier->held_capacity) {
        size_t capacity = 2 * copier->held_capacity + 16;
        struct held_page *held = reallocarray(copier->held, capacity, sizeof(*held));
        if (held == NULL) {
            return err_no_memory(err);
        }
        copier->held = held;
        copier->held_capacity = capacity;
    }
    copier->held[copier->held_count] = (struct held_page){.id = id};
    return copier_index_page(&copier->held[copier->held_count++], text, err);
}

static enum fs_status open_pages(struct job_copier *copier, struct err *err)
{
    TRY(job_pages_read_all(&copier->pages, (struct page_visitor){hold_page, copier}, err));
    TRY(copier_trim(copier, err));
    copier->is_open = true;
    return ST_OK;
}

/* ---- the budget ---- */

static void read_account(struct job_copier *copier, const struct stream_config *copy)
{
    API_REPLY(reply);
    const struct api_request request = {.region = copier->round->region,
                                        .subject = JS_ACCOUNT_INFO};
    if (clock_mono_ns() < copier->budget_due_ns ||
        api_read(copier->round->api, &request, &reply, NULL) != ST_OK ||
        reply.outcome != OUTCOME_OK) {
        return;
    }
    int64_t replicas = wide_later(wide_signed(copy->num_replicas), 1);
    int64_t bytes =
        account_tier_of(json_span_buf(&reply.body), replicas).free_bytes[copy->is_in_memory];
    copier->account_free_bytes = bytes >= 0 ? bytes / replicas : -1;
    copier->budget_due_ns = clock_mono_ns() + BUDGET_NS;
}

/* A quarter of what is free, so that even many copies never fill an account or a server. Its usage may lack the last pages. */
static int64_t count_spare_bytes(struct job_copier *copier, const struct stream_config *copy)
{
    int64_t held = 0, most = BUDGET_BYTES;
    for (size_t i = 0; i < copier->held_count; i++) {
        held += (int64_t)copier->held[i].bytes;
    }
    if (copy->max_bytes > 0) { /* the servers have reserved that, and removals need some of it */
        most = wide_least(most, wide_signed(copy->max_bytes - copy->max_bytes / 8));
    } else {
        read_account(copier, copy);
        const int64_t spaces[] = {copier->account_free_bytes, copier->round->free_bytes};
        for (size_t i = 0; i < 2; i++) {
            most = spaces[i] >= 0 ? wide_least(most, spaces[i] / 4) : most;
        }
    }
    return job_pages_can_list(&copier->pages, copier->held_count) ? wide_minus(most, held) : 0;
}

/* ---- new jobs ---- */

struct adding {
    struct job_copier *copier;
    struct strbuf page; /* it replaces the last page if it began as copier->newest */
    uint64_t key, found;
    uint64_t refused_seq; /* of the first job beyond spare_bytes; 0 if there is none */
    int64_t spare_bytes;
    size_t part_bytes;
    bool joins, has_news;
};

static void adding_end(struct adding *adding)
{
    strbuf_destroy(&adding->page);
}

static enum fs_status write_page(struct adding *adding, struct err *err)
{
    struct job_copier *copier = adding->copier;
    const struct strbuf *page = &adding->page;
    TRY(strbuf_check(page, err));
    if (adding->joins && adding->has_news) {
        free(copier->held[--copier->held_count].seqs);
    }
    struct page_id id = {adding->key, 0};
    for (size_t at = 0; adding->has_news && at < page->length;
         at += adding->part_bytes, id.part++) {
        size_t left = page->length - at;
        struct json_span part =
            json_span(page->text + at, left < adding->part_bytes ? left : adding->part_bytes);
        TRY(hold_page(copier, id, part, err));
        TRY(job_pages_write(&copier->pages, id, part, err));
    }
    strbuf_reset(&copier->newest);
    if (page->length < JOINED_BYTES && page->length < adding->part_bytes) {
        strbuf_put_bytes(&copier->newest, page->text, page->length);
    }
    strbuf_reset(&adding->page);
    adding->joins = adding->has_news = false;
    return strbuf_check(&copier->newest, err);
}

static enum fs_status add_job(void *context, size_t, struct json_span job, struct err *err)
{
    struct adding *adding = context;
    if (job.length == 0 || adding->refused_seq != 0) {
        return ST_OK;
    }
    adding->spare_bytes -= (int64_t)job.length + 1;
    if (adding->spare_bytes < 0) {
        adding->refused_seq = json_u64(job, "seq");
        return ST_OK;
    }
    if (adding->page.length > 0 && adding->page.length + job.length >= adding->part_bytes) {
        TRY(write_page(adding, err));
    }
    adding->key = adding->page.length > 0 ? adding->key : json_u64(job, "seq");
    strbuf_put_bytes(&adding->page, job.text, job.length);
    strbuf_put_char(&adding->page, '\n');
    adding->has_news = true;
    adding->found++;
    return ST_OK;
}

static enum fs_status note_next(void *context, size_t, struct json_span job, struct err *)
{
    *(uint64_t *)context = job.length > 0 ? json_u64(job, "seq") : UINT64_MAX;
    return ST_OK;
}

/* The first sequence after the cursor that may have a job. One request skips a long run of finished ones. */
static enum fs_status find_start(struct job_copier *copier, const struct stream_info *queue,
                                 uint64_t *out, struct err *err)
{
    const struct copier_round *round = copier->round;
    const struct stream_state *state = &queue->state;
    *out = state->first_seq > copier->cursor ? state->first_seq : copier->cursor + 1;
    *out = state->messages > 0 ? *out : UINT64_MAX;
    if (queue->num_deleted < WINDOW_LEAST || *out > state->last_seq ||
        state->last_seq - *out < copier->window) {
        return ST_OK;
    }
    const struct message_gets gets = {round->api, round->queue_region, round->queue, note_next,
                                      out};
    return message_gets_send(&gets, &(struct message_get){">", *out}, 1, err);
}

/* A get of a finished job counts as an API error, so those shrink the window. */
static enum fs_status get_each(struct adding *adding, uint64_t first, uint64_t count,
                               struct err *err)
{
    struct job_copier *copier = adding->copier;
    const struct copier_round *round = copier->round;
    struct message_get rows[MESSAGE_GETS_MOST];
    for (uint64_t i = 0; i < count; i++) {
        rows[i] = (struct message_get){.from = first + i};
    }
    const struct message_gets gets = {round->api, round->queue_region, round->queue, add_job,
                                      adding};
    TRY(message_gets_send(&gets, rows, count, err));
    uint64_t window = 4 * adding->found < count ? copier->window / 2 : 2 * copier->window;
    copier->window = (uint64_t)wide_clamp(wide_signed(window), WINDOW_LEAST, MESSAGE_GETS_MOST);
    return ST_OK;
}

/* Append a backlog's next jobs, and return the last sequence that they cover; 0 if they must be got one by one. */
static uint64_t get_batch(struct job_copier *copier, const struct stream_info *queue,
                          uint64_t first, struct strbuf *out)
{
    const struct copier_round *round = copier->round;
    const struct job_batch batch = {round->api, round->queue_region,   round->queue,
                                    first,      queue->state.last_seq, READ_BYTES};
    uint64_t last = 0;
    if (!queue->config.allow_direct || batch.last - first < BACKLOG_JOBS ||
        clock_mono_ns() < copier->batch_due_ns) {
        return 0;
    }
    if (job_batch_get(&batch, out, &last, NULL) != ST_OK) {
        copier->batch_due_ns = clock_mono_ns() + BATCH_RETRY_NS;
        return 0;
    }
    copier->pruned = (struct stream_state){0}; /* a replica may still have finished jobs */
    return last;
}

/* Copy the jobs among so many sequences, or those of one batch. */
static enum fs_status copy_jobs(struct job_copier *copier, const struct stream_info *queue,
                                uint64_t first, uint64_t count, int64_t spare_bytes,
                                struct err *err)
{
    AUTO(adding_end) struct adding adding = {.copier = copier,
                                             .spare_bytes = spare_bytes,
                                             .part_bytes = job_pages_part_bytes(&copier->pages),
                                             .joins = copier->newest.length > 0};
    strbuf_init(&adding.page, alloc_heap());
    strbuf_put_bytes(&adding.page, copier->newest.text, copier->newest.length);
    adding.key = adding.joins ? copier->held[copier->held_count - 1].id.key : 0;
    TEXT_BUF(batch);
    uint64_t last = get_batch(copier, queue, first, &batch);
    for (struct json_lines lines = json_lines(json_span_buf(&batch));
         last != 0 && json_lines_next(&lines);) {
        TRY(add_job(&adding, 0, lines.item, err));
    }
    if (last == 0) {
        TRY(get_each(&adding, first, count, err));
        last = first + count - 1;
    }
    TRY(write_page(&adding, err));
    TRY(job_pages_settle(&copier->pages, err));
    copier->cursor = adding.refused_seq != 0 ? adding.refused_seq - 1 : last;
    return ST_OK;
}

static enum fs_status add_jobs(struct job_copier *copier, const struct stream_info *queue,
                               const struct stream_config *copy, bool *lacks_space, struct err *err)
{
    const struct stream_state *state = &queue->state;
    uint64_t first = 0;
    TRY(find_start(copier, queue, &first, err));
    if (first > state->last_seq) {
        copier->cursor = state->last_seq;
        return ST_OK;
    }
    int64_t each =
        wide_add(wide_scale(wide_signed(state->bytes / state->messages), 4, 3), LINE_BYTES);
    int64_t count =
        wide_least(wide_signed(state->last_seq - first + 1), wide_signed(copier->window));
    count = wide_least(count, wide_later(READ_BYTES / each, 1));
    int64_t spare_bytes = count_spare_bytes(copier, copy);
    count = wide_least(count, spare_bytes / each);
    copier->cursor = first - 1;
    if (count > 0) {
        TRY(copy_jobs(copier, queue, first, (uint64_t)count, spare_bytes, err));
    }
    *lacks_space = copier->cursor < first;
    return ST_OK;
}

/* ---- a round ---- */

static bool is_same(const struct stream_state *one, const struct stream_state *other)
{
    return one->first_seq == other->first_seq && one->last_seq == other->last_seq &&
           one->messages == other->messages;
}

static enum fs_status prune_if_due(struct job_copier *copier, const struct stream_info *queue,
                                   struct err *err)
{
    int64_t begun_ns = clock_mono_ns();
    bool is_complete = false;
    if (begun_ns < copier->prune_due_ns || is_same(&queue->state, &copier->pruned)) {
        return ST_OK;
    }
    TRY(copier_prune(copier, queue, &is_complete, err));
    copier->pruned = is_complete ? queue->state : copier->pruned;
    copier->prune_due_ns =
        begun_ns + wide_later(PRUNE_NS, PRUNE_SHARE * (clock_mono_ns() - begun_ns));
    return ST_OK;
}

static enum fs_status follow(struct job_copier *copier, enum copier_state *out, struct err *err)
{
    API_REPLY(copy_reply);
    API_REPLY(queue_reply);
    struct stream_info copy, queue;
    TRY(query_copy(copier, &copy_reply, &copy, err));
    if (copy.state.last_seq <
        copier->cursor) { /* a purge needs a meta leader, and a page does not */
        TRY(advance_copy(copier, err));
    }
    TRY(copier_query_queue(copier, NULL, &queue_reply, &queue, err));
    if (!copier->is_open) {
        TRY(open_pages(copier, err));
    }
    uint64_t before = copier->cursor;
    bool lacks_space = false;
    if (before < queue.state.last_seq) {
        TRY(add_jobs(copier, &queue, &copy.config, &lacks_space, err));
    }
    if (copier->cursor > before) {
        TRY(advance_copy(copier, err));
    }
    TRY(prune_if_due(copier, &queue, err));
    bool is_idle = is_same(&queue.state, &copier->seen) && is_same(&queue.state, &copier->pruned);
    copier->seen = queue.state;
    *out = lacks_space                             ? COPIER_NO_SPACE
           : copier->cursor < queue.state.last_seq ? COPIER_BEHIND
           : is_idle                               ? COPIER_IDLE
                                                   : COPIER_FOLLOWS;
    return ST_OK;
}

enum fs_status job_copier_take_round(struct job_copier *copier, const struct copier_round *round,
                                     enum copier_state *out, struct err *err)
{
    copier->round = round;
    copier->pages.api = round->api;
    copier->pages.region = round->region;
    copier->pages.copy = round->copy;
    enum fs_status status = follow(copier, out, err);
    /* The index still holds after a failed read, so a dead queue does not make every round read all pages. */
    if (status != ST_OK &&
        (copier->pages.is_unsure || !copier->is_open || status == ST_NO_MEMORY)) {
        forget_pages(copier);
    }
    return status;
}

enum fs_status job_copier_catch_up(struct job_copier *copier, const struct copier_round *round,
                                   struct err *err)
{
    enum copier_state state = COPIER_BEHIND;
    TRY(job_copier_take_round(copier, round, &state, err)); /* the first one reads all pages */
    for (int64_t until_ns = clock_mono_ns() + NS_PER_S;
         state == COPIER_BEHIND && clock_mono_ns() < until_ns;) {
        TRY(job_copier_take_round(copier, round, &state, err));
    }
    return state == COPIER_NO_SPACE
               ? err_set(err, ST_FULL, "its pages have used their share of the free space")
               : ST_OK;
}

/* The pages of an earlier copy of that name stay, and the first round empties them. */
enum fs_status job_copier_create_pages(struct api *api, const struct api_right *right,
                                       const char *region, struct json_span config, struct err *err)
{
    char name[STREAM_NAME_BYTES] = "";
    API_REPLY(reply);
    TEXT_BUF(pages);
    if (!stream_config_of(config).is_queue_copy) {
        return ST_OK;
    }
    TRY(queue_copy_put_pages(config, &pages, err));
    (void)json_get_text(json_span_buf(&pages), "name", name, sizeof(name));
    const struct api_request request = {
        .region = region, .subject = JS_SUBJECT(JS_STREAM_CREATE, name), .body = pages.text};
    TRY(api_change(api, right, &request, &reply, err));
    if (reply.outcome == OUTCOME_OK || reply.code == JS_ERR_NAME_IN_USE) {
        return ST_OK;
    }
    return err_set(err, reply.outcome == OUTCOME_REFUSED ? ST_REFUSED : ST_TIMEOUT,
                   "cannot create %.200s: %.250s", name, reply.text);
}
