/*
 * copying_search.c - compare the index with only those messages of a large successor that can matter.
 *
 * Why:   the successor may have taken days of writes since the failover.
 * How:   a message without an id can match only its copy, or a message of about its time. The record of
 *        the tail says where the copies begin. A message with an id may have been retried at any time,
 *        and a key may have been written at any time, but only on the same subject.
 * Rules: the result is that of reading everything. The index gets each message as one without its
 *        payload, which may be repeated and come in any order, so each way may give up for the next.
 * Facts: servers find a message by its sequence, time or subject, but not by its id.
 * See:   copying_impl.h; docs/reference/reconcile.md "What a reconcile reads"
 */
#include "copying_impl.h"

#define SEARCH_LEAST 20000 /* messages; fewer are read in about a second */
#define COUNT_LEAST 1024   /* messages between two counts of the index */

/* An upper bound for the successor's messages after this sequence. */
static uint64_t count_after(const struct stream_state *state, uint64_t seq)
{
    uint64_t count = state->last_seq > seq ? state->last_seq - seq : 0;
    return count < state->messages ? count : state->messages;
}

bool copying_may_search(const struct copying *copying, const struct stream_state *successor)
{
    /* After a rollback the index may have replicated messages, which are found only by reading them. */
    return !copying->is_successor_queue && copying->after_ns == 0 &&
           count_after(successor, copying->successor_read) > SEARCH_LEAST;
}

static bool is_all_there(const struct copying *copying)
{
    struct copy_counts counts;
    copy_index_count(copying->index, &counts);
    return counts.there + counts.expired == counts.all;
}

static enum fs_status take_copy(struct copying *copying, const struct stream_message *message,
                                bool is_bare, struct err *err)
{
    (void)err;
    copy_index_compare(copying->index, message, is_bare);
    bool is_due = copying->read % (COUNT_LEAST + copy_index_size(copying->index) / 8) == 0;
    return is_due && is_all_there(copying) ? ST_END : ST_OK;
}

static enum fs_status take_in_span(struct copying *copying, const struct stream_message *message,
                                   bool is_bare, struct err *err)
{
    (void)err;
    copy_index_compare(copying->index, message, is_bare);
    return message->at_ns > copying->span_end_ns ? ST_END : ST_OK;
}

/* Read the times at which the successor may have stored the same publish as the old stream. */
static enum fs_status read_spans(struct copying *copying, struct copy_scan scan, struct err *err)
{
    enum fs_status status = ST_OK;
    scan.take = take_in_span;
    for (size_t i = 0; status == ST_OK && copy_index_span(copying->index, i, &scan.range.after_ns,
                                                          &copying->span_end_ns);
         i++) {
        status = copying_scan(copying, &scan, err);
    }
    return status;
}

/* ST_AGAIN: a message that is not among the copies may be anywhere. */
static enum fs_status read_copies_and_spans(struct copying *copying, const struct copy_scan *whole,
                                            struct err *err)
{
    uint64_t read = 0;
    struct copy_scan copies = *whole, before = *whole;
    copies.read = before.read = &read;
    copies.take = take_copy;
    copies.range.first = copying->copies_from;
    before.range.last = copying->copies_from - 1;
    enum fs_status status = copying_scan(copying, &copies, err);
    if (status != ST_OK || is_all_there(copying)) {
        return status;
    }
    return copy_index_is_timed(copying->index) ? read_spans(copying, before, err) : ST_AGAIN;
}

static void take_found(void *context, const struct stream_message *message)
{
    struct copying *copying = context;
    /* The next comparison reads the later messages, but a key's value may be replaced by then. */
    if (message->seq <= copying->successor_state.last_seq || copying->filter.keeps_newest) {
        copy_index_compare(copying->index, message, true);
    }
    copying_count_read(copying);
}

static bool search_subjects(struct copying *copying)
{
    const struct copying_options *options = &copying->options;
    const struct stream_state *state = &copying->successor_state;
    const struct stream_config config = stream_config_of(json_span_buf(&copying->config));
    const struct subject_query query = {
        .api = options->api,
        .region = options->successor_region,
        .stream = options->successor,
        .first = options->successor_seq + 1,
        .messages = count_after(state, copying->successor_read),
        .message_bytes = state->messages > 0 ? state->bytes / state->messages : 0,
        .keeps_one = config.max_msgs_per_subject == 1,
        .is_stopping = options->is_stopping,
        .take = take_found,
        .context = copying};
    /* A transform may store a copy under another subject. */
    return config.subject_transform.length == 0 && subject_search_run(copying->search, &query);
}

enum fs_status copying_search(struct copying *copying, const struct copy_scan *whole,
                              struct err *err)
{
    /* A write to any subject may overtake a condition. */
    if (copying->search == NULL || conditions_exist(copying->conditions)) {
        return copying_scan(copying, whole, err);
    }
    enum fs_status status = copying->copies_from >= whole->range.first
                                ? read_copies_and_spans(copying, whole, err)
                                : ST_AGAIN;
    if (status == ST_AGAIN && !search_subjects(copying)) {
        return copying_scan(copying, whole, err);
    }
    if (status != ST_OK && status != ST_AGAIN) {
        return status;
    }
    *whole->read = whole->range.last;
    return ST_OK;
}
