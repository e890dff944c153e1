/*
 * job_pruner.c - remove the jobs that a queue no longer has from the pages of its copy.
 *
 * How:   most jobs leave from the queue's start. For the others it asks the cheaper question: which sequences
 *        the queue lacks, or which of the copied jobs it has.
 * See:   job_copier_impl.h; tests/integration/keep_names/queue_copy.py
 */
#include "job_copier_impl.h"

#include <stdlib.h>

#include "actions/streams/message_gets.h"
#include "farshore/core/formats/info_lists.h"
#include "farshore/core/util/json_lines.h"

constexpr uint64_t GAPS_PER_GET = 100; /* a list of so many costs as much as getting one job */
constexpr size_t PROBES_MOST = 256;
constexpr uint64_t PROBED_BYTES = 2 << 20;

/* A job is gone unless it is from `first` to `last`, and not among `gaps`. */
struct pruning {
    struct job_copier *copier;
    uint64_t first, last;
    uint64_t *gaps; /* ascending */
    size_t gap_count;
    const struct message_get *probes;
    struct held_page *next; /* the pages are visited in their order */
};

static void pruning_end(struct pruning *pruning)
{
    free(pruning->gaps);
}

static int compare_seqs(const void *a, const void *b)
{
    uint64_t one = *(const uint64_t *)a, other = *(const uint64_t *)b;
    return (one > other) - (one < other);
}

static bool is_gone(const struct pruning *pruning, uint64_t seq)
{
    return seq < pruning->first || seq > pruning->last ||
           (pruning->gap_count > 0 &&
            bsearch(&seq, pruning->gaps, pruning->gap_count, sizeof(seq), compare_seqs) != NULL);
}

static size_t count_left(const struct pruning *pruning, const struct held_page *page)
{
    size_t count = 0;
    for (size_t i = 0; i < page->count; i++) {
        count += is_gone(pruning, page->seqs[i]) ? 0 : 1;
    }
    return count;
}

/* ---- which jobs are gone ---- */

static enum fs_status list_gaps(struct pruning *pruning, struct err *err)
{
    API_REPLY(reply);
    struct stream_info queue;
    TRY(copier_query_queue(pruning->copier, "{\"deleted_details\":true}", &reply, &queue, err));
    pruning->first = queue.state.first_seq;
    pruning->gaps = calloc(queue.num_deleted + 1, sizeof(*pruning->gaps));
    if (pruning->gaps == NULL) {
        return err_no_memory(err);
    }
    for (struct json_list gaps = json_list(queue.raw_state, "deleted");
         pruning->gap_count < queue.num_deleted && json_list_next(&gaps);) {
        pruning->gaps[pruning->gap_count++] = json_u64(gaps.item, "");
    }
    qsort(pruning->gaps, pruning->gap_count, sizeof(*pruning->gaps), compare_seqs);
    return ST_OK;
}

static enum fs_status note_probe(void *context, size_t index, struct json_span job, struct err *)
{
    struct pruning *pruning = context;
    if (job.length == 0) {
        pruning->gaps[pruning->gap_count++] = pruning->probes[index].from;
    }
    return ST_OK;
}

/* Get some of the copied jobs, after those that the previous call got. *is_complete: these were all. */
static enum fs_status probe_jobs(struct pruning *pruning, uint64_t each_bytes, bool *is_complete,
                                 struct err *err)
{
    struct job_copier *copier = pruning->copier;
    struct message_get rows[PROBES_MOST];
    size_t count = 0;
    bool has_more = false;
    uint64_t after = copier->probed;
    for (size_t i = 0; i < copier->held_count; i++) {
        const struct held_page *page = &copier->held[i];
        for (size_t k = 0; k < page->count && !has_more; k++) {
            if (page->seqs[k] <= after || is_gone(pruning, page->seqs[k])) {
                continue;
            }
            has_more = count == PROBES_MOST || count * each_bytes > PROBED_BYTES;
            if (!has_more) {
                after = page->seqs[k];
                rows[count++] = (struct message_get){.from = after};
            }
        }
    }
    *is_complete = copier->probed == 0 && !has_more;
    copier->probed = has_more ? after : 0;
    pruning->probes = rows;
    pruning->gaps = calloc(count + 1, sizeof(*pruning->gaps));
    const struct message_gets gets = {copier->round->api, copier->round->queue_region,
                                      copier->round->queue, note_probe, pruning};
    enum fs_status status =
        pruning->gaps != NULL ? message_gets_send(&gets, rows, count, err) : err_no_memory(err);
    pruning->probes = NULL;
    return status;
}

static enum fs_status find_gaps(struct pruning *pruning, const struct stream_info *queue,
                                bool *is_complete, struct err *err)
{
    const struct job_copier *copier = pruning->copier;
    const struct stream_state *state = &queue->state;
    uint64_t held = 0;
    for (size_t i = 0; i < copier->held_count; i++) {
        held += copier->held[i].id.part == 0 ? count_left(pruning, &copier->held[i]) : 0;
    }
    *is_complete = true;
    if (held == 0 || queue->num_deleted == 0 ||
        state->messages >= held + (state->last_seq - copier->cursor)) {
        return ST_OK;
    }
    size_t payload = bulk_payload(copier->round->api, copier->round->queue_region);
    return queue->num_deleted <= GAPS_PER_GET * held &&
                   info_gaps_fit(queue->num_deleted, state->last_seq, payload)
               ? list_gaps(pruning, err)
               : probe_jobs(pruning, state->bytes / state->messages, is_complete, err);
}

/* ---- the pages ---- */

static enum fs_status rewrite_page(void *context, struct page_id id, struct json_span text,
                                   struct err *err)
{
    struct pruning *pruning = context;
    TEXT_BUF(left);
    for (struct json_lines lines = json_lines(text); json_lines_next(&lines);) {
        if (!is_gone(pruning, json_u64(lines.item, "seq"))) {
            strbuf_put_bytes(&left, lines.item.text, lines.item.length);
            strbuf_put_char(&left, '\n');
        }
    }
    TRY(strbuf_check(&left, err));
    while (pruning->next->id.key != id.key || pruning->next->id.part != id.part) {
        pruning->next++;
    }
    TRY(job_pages_write(&pruning->copier->pages, id, json_span_buf(&left), err));
    pruning->next->count = 0;
    return left.length > 0 ? copier_index_page(pruning->next, json_span_buf(&left), err) : ST_OK;
}

static void forget_empty_pages(struct job_copier *copier)
{
    size_t kept = 0;
    for (size_t i = 0; i < copier->held_count; i++) {
        if (copier->held[i].count > 0) {
            copier->held[kept++] = copier->held[i];
        } else {
            free(copier->held[i].seqs);
        }
    }
    copier->held_count = kept;
}

static enum fs_status remove_jobs(struct pruning *pruning, struct err *err)
{
    struct job_copier *copier = pruning->copier;
    AUTO_FREE struct page_id *changed = calloc(copier->held_count + 1, sizeof(*changed));
    size_t count = 0;
    if (changed == NULL) {
        return err_no_memory(err);
    }
    for (size_t i = 0; i < copier->held_count; i++) {
        struct held_page *page = &copier->held[i];
        size_t left = count_left(pruning, page);
        if (left < page->count && i + 1 == copier->held_count) {
            strbuf_reset(&copier->newest);
        }
        if (left == 0) {
            TRY(job_pages_write(&copier->pages, page->id, json_span(NULL, 0), err));
            page->count = 0;
        } else if (left < page->count) {
            changed[count++] = page->id;
        }
    }
    pruning->next = copier->held;
    TRY(job_pages_read(&copier->pages, changed, count, (struct page_visitor){rewrite_page, pruning},
                       err));
    TRY(job_pages_settle(&copier->pages, err));
    forget_empty_pages(copier);
    return ST_OK;
}

enum fs_status copier_trim(struct job_copier *copier, struct err *err)
{
    return remove_jobs(&(struct pruning){.copier = copier, .last = copier->cursor}, err);
}

enum fs_status copier_prune(struct job_copier *copier, const struct stream_info *queue,
                            bool *is_complete, struct err *err)
{
    uint64_t first = queue->state.messages > 0 ? queue->state.first_seq : queue->state.last_seq + 1;
    AUTO(pruning_end) struct pruning pruning = {
        .copier = copier, .first = first, .last = copier->cursor};
    TRY(find_gaps(&pruning, queue, is_complete, err));
    return remove_jobs(&pruning, err);
}
