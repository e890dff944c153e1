/*
 * copying_search.c - compare the index with only those messages of a large successor that can matter.
 *
 * Why:   the successor may have taken days of writes since the failover.
 * How:   a message without an id can match only its copy, or a message of about its time. The record of
 *        the tail says where the copies begin. A message with an id may have been retried at any time,
 *        and a key may have been written at any time, but only on the same subject.
 *        A condition has failed with the first foreign message in its scope.
 * Rules: the result is that of reading everything, with one exception. Where the subjects cannot be
 *        looked up, retries are sought only among the first messages, which cover the duplicate window.
 *        A restarted stream would have stored a later one twice too. The missing messages are then in doubt.
 *        The index gets each message as one without its payload, which may be repeated and come in any
 *        order, so each way may give up for the next.
 * Facts: servers find a message by its sequence, time or subject, but not by its id.
 * See:   copying_impl.h; docs/reference/reconcile.md "What a reconcile reads"
 */
#include "copying_impl.h"

#include <string.h>

#include "actions/streams/schedule_table.h"
#include "farshore/core/util/wide.h"

#define SEARCH_LEAST 20000 /* messages; fewer are read in about a second */
#define EARLY_LEAST 100000 /* first messages, which are read for retries */
#define EARLY_PER_MESSAGE                                                                          \
    20                   /* for each indexed one: then a search that costs too much is not needed */
#define COUNT_LEAST 1024 /* messages between two counts of the index */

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

/* True if no further message of the successor can change the result. */
static bool is_settled(const struct copying *copying)
{
    struct copy_counts counts;
    copy_index_find_conflicts(copying->index);
    copy_index_count(copying->index, &counts);
    return counts.there + counts.expired + counts.conflicting - counts.unkept == counts.all;
}

static enum fs_status take_copy(struct copying *copying, const struct stream_message *message,
                                bool is_bare, struct err *)
{
    copy_index_compare(copying->index, message, is_bare);
    bool is_due = copying->read % (COUNT_LEAST + copy_index_size(copying->index) / 8) == 0;
    return is_due && is_settled(copying) ? ST_END : ST_OK;
}

static enum fs_status take_in_span(struct copying *copying, const struct stream_message *message,
                                   bool is_bare, struct err *)
{
    copy_index_compare(copying->index, message, is_bare);
    return message->at_ns > copying->span_end_ns ? ST_END : ST_OK;
}

/* Read the times at which the successor may have stored the same publish as the old stream. */
static enum fs_status read_spans(struct copying *copying, struct copy_scan scan, struct err *err)
{
    scan.take = take_in_span;
    for (size_t i = 0;
         copy_index_span(copying->index, i, &scan.range.after_ns, &copying->span_end_ns); i++) {
        TRY(copying_scan(copying, &scan, err));
    }
    return ST_OK;
}

static enum fs_status take_early(struct copying *copying, const struct stream_message *message,
                                 bool is_bare, struct err *)
{
    copy_index_compare(copying->index, message, is_bare);
    bool is_enough = ++copying->early_count >= EARLY_LEAST &&
                     copying->early_count >= EARLY_PER_MESSAGE * copy_index_size(copying->index) &&
                     message->at_ns > copying->span_end_ns;
    copying->early_seq = is_enough ? message->seq : copying->early_seq;
    return is_enough ? ST_END : ST_OK;
}

/* Read the first messages, among which publishers' retries are. Sets early_seq. */
static enum fs_status read_early(struct copying *copying, struct copy_scan scan, struct err *err)
{
    const struct stream_config config = stream_config_of(json_span_buf(&copying->config));
    copying->span_end_ns = wide_add(copying->newest_ns, wide_signed(config.duplicate_window_ns));
    copying->early_count = 0;
    copying->early_seq = scan.range.last;
    scan.take = take_early;
    return copying_scan(copying, &scan, err);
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

static struct subject_query query_from(struct copying *copying, uint64_t first)
{
    const struct copying_options *options = &copying->options;
    const struct stream_state *state = &copying->successor_state;
    return (struct subject_query){.api = options->api,
                                  .region = options->successor_region,
                                  .stream = options->successor,
                                  .first = first,
                                  .messages = count_after(state, copying->successor_read),
                                  .message_bytes =
                                      state->messages > 0 ? state->bytes / state->messages : 0,
                                  .is_stopping = options->is_stopping,
                                  .take = take_found,
                                  .context = copying};
}

static bool search_subjects(struct copying *copying)
{
    const struct stream_config config = stream_config_of(json_span_buf(&copying->config));
    struct subject_query query = query_from(copying, copying->options.successor_seq + 1);
    query.keeps_one = config.max_msgs_per_subject == 1;
    /* A transform may store a copy under another subject. */
    return config.subject_transform.length == 0 && subject_search_run(copying->search, &query);
}

static void take_last_schedule(void *table, const struct stream_message *message)
{
    schedule_table_add_last(table, message);
}

/* A client may end a schedule by a message on any subject. So the successor is read until each stranded
 * schedule has ended there, unless the successor still has it. */
static bool ask_for_schedules(struct copying *copying)
{
    const struct strbuf *subjects = &copying->stranded_schedules;
    struct subject_search *search = subject_search_new();
    struct subject_query query = query_from(copying, copying->options.successor_seq + 1);
    bool has_memory = !subjects->has_failed;
    for (size_t at = 0; has_memory && at < subjects->length;
         at += strlen(subjects->text + at) + 1) {
        has_memory = schedule_table_ask(copying->schedules, subjects->text + at);
        subject_search_add(search, subjects->text + at);
    }
    query.keeps_one = true;
    query.take = take_last_schedule;
    query.context = copying->schedules;
    if (has_memory && subjects->length > 0) {
        (void)subject_search_run(search, &query);
    }
    subject_search_free(search);
    return has_memory;
}

enum fs_status copying_read_schedules(struct copying *copying, const struct stream_state *successor,
                                      struct err *err)
{
    const struct copying_options *options = &copying->options;
    const struct stream_range written = {.region = options->successor_region,
                                         .stream = options->successor,
                                         .first = options->successor_seq + 1,
                                         .last = successor->last_seq,
                                         .is_bare = true};
    enum fs_status status =
        schedule_table_of_successor(options->successor_seq, json_span_buf(&copying->config),
                                    successor->first_seq, &copying->schedules, err);
    if (copying->schedules == NULL) {
        return status;
    }
    if (copying->search == NULL || copying->reads_all_schedules || !ask_for_schedules(copying)) {
        (void)schedule_table_ask(copying->schedules, NULL);
    }
    return schedule_table_read(copying->schedules, options->api, &written, err);
}

static bool is_written(void *context, const char *scope)
{
    const struct copying *copying = context;
    return conditions_is_written(copying->conditions, scope);
}

/* Follow each condition's scope through the range, up to its first foreign message. */
static bool search_scopes(struct copying *copying, const struct stream_range *range)
{
    if (!conditions_exist(copying->conditions) || range->first > range->last) {
        return true;
    }
    struct subject_search *search = subject_search_new();
    struct subject_query query = query_from(copying, range->first);
    const char *scope = NULL;
    for (size_t at = 0; (scope = conditions_next_scope(copying->conditions, &at)) != NULL;) {
        subject_search_add(search, scope);
    }
    query.is_decided = is_written;
    query.last = range->last;
    bool is_done = subject_search_run(search, &query);
    subject_search_free(search);
    return is_done;
}

/* Compare with the messages before the first copy. */
static enum fs_status search_before(struct copying *copying, struct copy_scan scan, struct err *err)
{
    bool is_timed = copy_index_is_timed(copying->index);
    enum fs_status status = is_timed ? read_spans(copying, scan, err) : ST_OK;
    bool has_retries = is_timed || search_subjects(copying);
    if (status != ST_OK || (has_retries && search_scopes(copying, &scan.range))) {
        return status;
    }
    status = read_early(copying, scan, err);
    scan.range.first = copying->early_seq + 1;
    if (status != ST_OK || scan.range.first > scan.range.last) {
        return status;
    }
    if (!search_scopes(copying, &scan.range)) {
        return copying_scan(copying, &scan, err);
    }
    if (has_retries) {
        return ST_OK;
    }
    copying->has_skipped = true;
    copy_index_doubt(copying->index, COPY_ALL_WITH_IDS);
    return read_spans(copying, scan, err);
}

/* An earlier run's copies are mostly close together, so the rest of their range comes last. */
static enum fs_status search_around_copies(struct copying *copying, const struct copy_scan *whole,
                                           struct err *err)
{
    uint64_t read = 0;
    uint64_t near_seq = copying->copies_from + SEARCH_LEAST + 2 * copy_index_size(copying->index);
    struct copy_scan copies = *whole, before = *whole;
    copies.read = before.read = &read;
    copies.take = take_copy;
    copies.range.first = copying->copies_from;
    copies.range.last = near_seq < whole->range.last ? near_seq : whole->range.last;
    before.range.last = copying->copies_from - 1;
    TRY(copying_scan(copying, &copies, err));
    if (!is_settled(copying)) {
        TRY(search_before(copying, before, err));
    }
    copies.range.first = near_seq + 1;
    copies.range.last = whole->range.last;
    return !is_settled(copying) ? copying_scan(copying, &copies, err) : ST_OK;
}

void copying_note_duplicate(struct copying *copying, uint64_t seq, uint64_t stored_seq)
{
    copy_index_doubt(copying->index, seq);
    if (copying->has_skipped && stored_seq > 0) {
        bool is_first = copying->duplicates.first == 0 || stored_seq < copying->duplicates.first;
        copying->duplicates.first = is_first ? stored_seq : copying->duplicates.first;
        copying->duplicates.last =
            stored_seq > copying->duplicates.last ? stored_seq : copying->duplicates.last;
    }
}

/* A retry that the search has skipped is found after all, while the successor still knows its id. */
static enum fs_status read_duplicates(struct copying *copying, struct copy_scan scan,
                                      struct err *err)
{
    uint64_t read = 0;
    scan.read = &read;
    scan.range.first = copying->duplicates.first;
    scan.range.last = copying->duplicates.last;
    if (scan.range.first > 0) {
        TRY(copying_scan(copying, &scan, err));
    }
    copying->duplicates.first = copying->duplicates.last = 0;
    return ST_OK;
}

enum fs_status copying_search(struct copying *copying, const struct copy_scan *whole,
                              struct err *err)
{
    TRY(read_duplicates(copying, *whole, err));
    if (copying->search != NULL && copying->copies_from >= whole->range.first) {
        TRY(search_around_copies(copying, whole, err));
    } else if (copying->search == NULL || !search_subjects(copying) ||
               !search_scopes(copying, &whole->range)) {
        return copying_scan(copying, whole, err);
    }
    *whole->read = whole->range.last;
    return ST_OK;
}
