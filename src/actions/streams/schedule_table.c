/*
 * schedule_table.c - find a stream's message schedules in the headers of its messages.
 *
 * How:   each row keeps the highest sequence of each kind of message, so the order of reading does not
 *        matter.
 * See:   schedule_table.h; tests/unit/actions/streams/test_schedule_table.c
 */
#include "schedule_table.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/wide.h"

#define SCHEDULER "Nats-Scheduler"
#define NEXT "Nats-Schedule-Next"
#define SKEW_NS (10 * NS_PER_S) /* largest assumed clock skew between regions */
#define SLOTS_LEAST 64

/* A hash table with open addressing. A free slot has no subject. */
struct schedule_table {
    pthread_mutex_t mutex;
    struct schedule *slots;
    size_t count, capacity;
    bool only_stored;
    bool is_whole;           /* all of a range is read */
    size_t open_count;       /* of the rows with is_open */
    uint64_t replicated_seq; /* of a successor, like the next */
    bool is_complete;        /* its limits have removed no message after that one */
};

struct schedule_table *schedule_table_new(bool only_stored)
{
    struct schedule_table *table = malloc(sizeof(*table));
    struct schedule *slots = calloc(SLOTS_LEAST, sizeof(*slots));
    if (table == NULL || slots == NULL) {
        free(table);
        free(slots);
        return NULL;
    }
    *table = (struct schedule_table){.mutex = PTHREAD_MUTEX_INITIALIZER,
                                     .slots = slots,
                                     .capacity = SLOTS_LEAST,
                                     .only_stored = only_stored,
                                     .is_whole = true};
    return table;
}

void schedule_table_free(struct schedule_table *table)
{
    if (table != NULL) {
        for (size_t i = 0; i < table->capacity; i++) {
            free(table->slots[i].subject);
        }
        free(table->slots);
        free(table);
    }
}

/* The subject's row, or the free slot for it. */
static struct schedule *find_slot(struct schedule *slots, size_t capacity, const char *subject)
{
    size_t at = hash_finish(hash_text(HASH_SEED, subject)) & (capacity - 1);
    while (slots[at].subject != NULL && strcmp(slots[at].subject, subject) != 0) {
        at = (at + 1) & (capacity - 1);
    }
    return &slots[at];
}

static bool grow(struct schedule_table *table)
{
    struct schedule *slots = calloc(2 * table->capacity, sizeof(*slots));
    if (slots == NULL) {
        return false;
    }
    for (size_t i = 0; i < table->capacity; i++) {
        if (table->slots[i].subject != NULL) {
            *find_slot(slots, 2 * table->capacity, table->slots[i].subject) = table->slots[i];
        }
    }
    free(table->slots);
    table->slots = slots;
    table->capacity *= 2;
    return true;
}

/* The subject's row, which is added if needed. NULL without memory. */
static struct schedule *take_row(struct schedule_table *table, const char *subject)
{
    if (2 * table->count >= table->capacity && !grow(table)) {
        return NULL;
    }
    struct schedule *row = find_slot(table->slots, table->capacity, subject);
    if (row->subject == NULL) {
        row->subject = strdup(subject);
        table->count += row->subject != NULL ? 1 : 0;
    }
    return row->subject != NULL ? row : NULL;
}

/* ---- headers ---- */

/* What follows the prefix; NULL if the text starts otherwise. */
static const char *after(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

static void read_pattern(struct schedule *row, const char *pattern)
{
    const char *at = after(pattern, "@at "), *every = after(pattern, "@every ");
    row->due_ns = row->every_ns = 0;
    if (at != NULL) { /* servers accept years that 64 bits cannot hold */
        bool is_read = time_parse_rfc3339(at, strlen(at), &row->due_ns);
        row->due_ns = is_read ? wide_later(row->due_ns, 1) : at[0] < '2' ? 1 : INT64_MAX;
    } else if (every != NULL && !duration_parse(every, strlen(every), &row->every_ns)) {
        row->every_ns = 0;
    }
}

static void note_schedule(struct schedule *row, const struct stream_message *message)
{
    const char *mark = stream_message_header(message, SCHEDULE_REARMED);
    const char *space = mark != NULL ? strchr(mark, ' ') : NULL;
    if (row->oldest_seq == 0 || message->seq < row->oldest_seq) {
        row->oldest_seq = message->seq;
    }
    if (message->seq <= row->seq) {
        return;
    }
    row->seq = message->seq;
    row->stored_ns = message->at_ns;
    read_pattern(row, stream_message_header(message, SCHEDULE_HEADER));
    if (space == NULL || !number_parse_u64(mark, (size_t)(space - mark), &row->client_seq) ||
        !number_parse_u64(space + 1, strlen(space + 1), &row->rearmed_in)) {
        row->client_seq = message->seq;
        row->rearmed_in = 0;
    }
}

static bool is_ending(const struct stream_message *message)
{
    return text_equal(stream_message_header(message, NEXT), "purge");
}

static void note_firing(struct schedule *row, const struct stream_message *message)
{
    const char *next = stream_message_header(message, NEXT);
    int64_t next_ns = 0;
    if (next == NULL) {
        row->made_up_seq = message->seq > row->made_up_seq ? message->seq : row->made_up_seq;
    } else if (is_ending(message)) {
        row->ended_seq = message->seq > row->ended_seq ? message->seq : row->ended_seq;
    } else if (message->seq > row->fired_seq && time_parse_rfc3339(next, strlen(next), &next_ns)) {
        row->fired_seq = message->seq;
        row->next_ns = next_ns;
    }
}

static void close_row(struct schedule_table *table, struct schedule *row, bool is_known)
{
    if (is_known && row->is_open) {
        row->is_open = false;
        table->open_count--;
    }
}

bool schedule_table_add(struct schedule_table *table, const struct stream_message *message)
{
    const char *scheduler = stream_message_header(
        message, stream_message_header(message, NEXT) != NULL ? SCHEDULER : SCHEDULE_MADE_UP);
    bool has_memory = true;
    LOCK_SCOPE(&table->mutex);
    if (stream_message_header(message, SCHEDULE_HEADER) != NULL) {
        struct schedule *row = take_row(table, message->subject);
        has_memory = row != NULL;
        if (row != NULL) {
            note_schedule(row, message);
            close_row(table, row, row->client_seq > table->replicated_seq);
        }
    }
    if (scheduler != NULL &&
        (!table->only_stored ||
         find_slot(table->slots, table->capacity, scheduler)->subject != NULL)) {
        struct schedule *row = take_row(table, scheduler);
        has_memory = has_memory && row != NULL;
        if (row != NULL) {
            note_firing(row, message);
            close_row(table, row, row->ended_seq > 0);
        }
    }
    return has_memory;
}

static bool needs_more(const struct schedule_table *table)
{
    return table->is_whole || table->open_count > 0;
}

enum fs_status schedule_table_read(struct schedule_table *table, struct api *api,
                                   const struct stream_range *range, struct err *err)
{
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct stream_message message;
    enum fs_status status =
        needs_more(table) ? stream_reader_open(&reader, api, range, err) : ST_END;
    while (status == ST_OK && needs_more(table) &&
           (status = stream_reader_next(reader, &message, err)) == ST_OK) {
        if (!schedule_table_add(table, &message)) {
            status = err_no_memory(err);
        }
    }
    return status == ST_END ? ST_OK : status;
}

/* Free slots go last. */
static int compare(const void *left, const void *right)
{
    const struct schedule *a = left, *b = right;
    if (a->subject == NULL || b->subject == NULL) {
        return (a->subject == NULL) - (b->subject == NULL);
    }
    return a->seq < b->seq ? -1 : a->seq > b->seq;
}

const struct schedule *schedule_table_sort(struct schedule_table *table, size_t *count)
{
    qsort(table->slots, table->capacity, sizeof(*table->slots), compare);
    *count = table->count;
    return table->slots;
}

/* ---- one schedule ---- */

bool schedule_is_pending(const struct schedule *schedule)
{
    return schedule->seq > schedule->ended_seq;
}

uint64_t schedule_stale_before(const struct schedule *schedule)
{
    if (!schedule_is_pending(schedule)) {
        return schedule->seq > 0 ? schedule->seq + 1 : 0;
    }
    return schedule->oldest_seq < schedule->seq ? schedule->seq : 0;
}

bool schedule_has_missed(const struct schedule *schedule, int64_t since_ns, int64_t now_ns)
{
    bool has_fired = schedule->fired_seq > schedule->seq;
    if (schedule->due_ns != 0 || schedule->made_up_seq > schedule->seq) {
        return false;
    }
    if (has_fired && schedule->next_ns > since_ns) {
        return schedule->next_ns <= now_ns;
    }
    /* Its newest firings may have expired or been consumed, but none was later than since_ns. */
    int64_t from_ns = wide_count(has_fired ? schedule->next_ns : schedule->stored_ns);
    if (schedule->every_ns <= 0 || from_ns > since_ns || since_ns <= 0) {
        return false;
    }
    int64_t last_ns = since_ns - (since_ns - from_ns) % schedule->every_ns;
    return wide_add(last_ns, schedule->every_ns) <= now_ns;
}

/* ---- reconcile ---- */

enum fs_status schedule_table_of_successor(uint64_t replicated_seq, struct json_span config,
                                           uint64_t first_seq, struct schedule_table **out,
                                           struct err *err)
{
    const struct stream_config successor = stream_config_of(config);
    bool has_limits = successor.max_msgs > 0 || successor.max_bytes > 0 || successor.max_age_ns > 0;
    *out = NULL;
    if (!successor.allow_msg_schedules || successor.retention != RETENTION_LIMITS) {
        return ST_OK;
    }
    *out = schedule_table_new(false);
    if (*out == NULL) {
        return err_no_memory(err);
    }
    (*out)->is_whole = false;
    (*out)->replicated_seq = replicated_seq;
    (*out)->is_complete =
        successor.max_msgs_per_subject == 0 && (!has_limits || first_seq <= replicated_seq + 1);
    return ST_OK;
}

bool schedule_table_ask(struct schedule_table *table, const char *subject)
{
    struct schedule *row = subject != NULL ? take_row(table, subject) : NULL;
    table->is_whole = table->is_whole || subject == NULL;
    if (row != NULL && !row->is_asked) {
        row->is_asked = row->is_open = true;
        table->open_count++;
    }
    return row != NULL || subject == NULL;
}

/* Whatever ends a schedule purges its subject, so nothing has ended one that is still there. */
void schedule_table_add_last(struct schedule_table *table, const struct stream_message *message)
{
    if (stream_message_header(message, SCHEDULE_HEADER) != NULL &&
        (message->seq <= table->replicated_seq || schedule_table_add(table, message))) {
        close_row(table, find_slot(table->slots, table->capacity, message->subject), true);
    }
}

bool schedule_table_knows(const struct schedule_table *table, const char *subject)
{
    return table->is_whole || find_slot(table->slots, table->capacity, subject)->is_asked;
}

const char *schedule_subject_of(const struct stream_message *message)
{
    return stream_message_header(message, SCHEDULE_HEADER) != NULL ? message->subject
           : is_ending(message) ? stream_message_header(message, SCHEDULER)
                                : NULL;
}

enum schedule_need schedule_table_decide(struct schedule_table *table,
                                         const struct stream_message *message)
{
    const char *pattern = stream_message_header(message, SCHEDULE_HEADER);
    const char *subject = schedule_subject_of(message);
    if (subject == NULL) {
        return SCHEDULE_UNRELATED;
    }
    struct schedule *row = take_row(table, subject);
    if (row == NULL) { /* without memory, lose no schedule and repeat no firing */
        return pattern != NULL ? SCHEDULE_NEEDED : SCHEDULE_SETTLED;
    }
    if (row->ended_seq > 0 || row->client_seq > table->replicated_seq) {
        return SCHEDULE_SETTLED;
    }
    if (pattern != NULL) { /* from now on, the successor has this one */
        row->seq = row->seq > 0 ? row->seq : message->seq;
        read_pattern(row, pattern);
        return SCHEDULE_NEEDED;
    }
    if (row->seq > 0) { /* only a cancellation ends it before its time */
        return row->due_ns == 0 || message->at_ns < row->due_ns - SKEW_NS ? SCHEDULE_NEEDED
                                                                          : SCHEDULE_SETTLED;
    }
    /* The successor never had the schedule, unless it has removed its own firing. */
    return table->is_complete && stream_message_header(message, "Nats-TTL") == NULL &&
                   stream_message_header(message, "Nats-Rollup") == NULL
               ? SCHEDULE_NEEDED
               : SCHEDULE_SETTLED;
}
